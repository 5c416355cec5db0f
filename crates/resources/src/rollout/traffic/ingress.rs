//! Refuses the rules that the annotations of a canary Ingress cannot express.
//!
//! They hold one header and one cookie, which are alternatives. The class `mse` adds one query parameter,
//! which must fit together with the header.

use engine::traffic::IngressClass;

use super::GATEWAY;
use super::rules::{COOKIE_HEADER, RequestMatch, StepRules, ValueMatchType};
use crate::finding::Finding;

pub(super) fn check(rules: &StepRules, class: IngressClass, step: &str, out: &mut Vec<Finding>) {
    let mut refuse = |path: String, what: &str| {
        let words = format!("an Ingress of the class {} cannot {what}; {GATEWAY}", class.name());
        out.push(Finding::error(format!("{step}.{path}"), words));
    };
    let is_mse = class == IngressClass::Mse;
    for (index, found) in rules.matches.iter().enumerate() {
        let at = format!("matches[{index}]");
        if found.path.is_some() {
            refuse(format!("{at}.path"), "match a path");
        }
        if found.headers.len() > 1 {
            refuse(format!("{at}.headers[1]"), "require several headers at once");
        }
        match found.query_params.len() {
            0 => {}
            _ if !is_mse => refuse(format!("{at}.queryParams"), "match query parameters"),
            _ if is_cookie(found) => {
                refuse(format!("{at}.queryParams"), "require a cookie and a query parameter");
            }
            1 => {}
            _ => refuse(format!("{at}.queryParams[1]"), "require several query parameters"),
        }
        if is_cookie(found) && found.headers.iter().any(|it| it.type_ != ValueMatchType::Exact) {
            refuse(format!("{at}.headers[0].type"), "find a cookie by a regular expression");
        }
        if rules.matches[..index].iter().any(|earlier| is_cookie(earlier) == is_cookie(found)) {
            refuse(at, "have several matches, except one on a header and one on a cookie");
        }
    }
    let Some(changes) = &rules.header_changes else { return };
    if !is_mse {
        return refuse("requestHeaderModifier".to_owned(), "change headers");
    }
    for (key, count) in [("add", changes.add.len()), ("remove", changes.remove.len())] {
        if count > 0 {
            refuse(
                format!("requestHeaderModifier.{key}"),
                &format!("{key} headers, only set them"),
            );
        }
    }
}

fn is_cookie(found: &RequestMatch) -> bool {
    found.headers.first().is_some_and(|header| header.name == COOKIE_HEADER)
}
