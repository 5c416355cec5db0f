//! Finds the rules that a canary Ingress can say, but that its controller drops without a word.
//!
//! They are no part of [`read`](super::read), so a stored Rollout that has them can still be rolled back.

use engine::traffic::IngressClass;

use super::rules::{COOKIE_HEADER, RequestMatch, ValueMatch, ValueMatchType};
use super::{GATEWAY, step, weight};
use crate::finding::Finding;
use crate::rollout::spec::{CanaryStep, CanaryStrategy};

/// What ingress-nginx allows in any canary annotation, besides letters and digits.
const PLAIN: &str = "-._~/:";
/// What it also allows in a pattern.
const IN_PATTERNS: &str = r"^$[](){}*+?|&=\";

/// An error for each rule of the strategy at `path` that `class` drops, from step `first` on.
pub fn dropped(
    settings: &CanaryStrategy,
    path: &str,
    class: IngressClass,
    first: u32,
) -> Vec<Finding> {
    let mut out = Vec::new();
    let steps = (1..).zip(settings.steps.iter().flatten());
    for (number, step) in steps.filter(|(number, _)| *number >= first) {
        let path = format!("{path}.steps[{}].matches", number - 1);
        let matches = step::read(&step.common, "", &mut Vec::new()).unwrap_or_default().matches;
        match class {
            IngressClass::Nginx => {
                out.extend(matches.iter().enumerate().filter_map(|(index, it)| {
                    by_nginx(it.headers.first()?, &format!("{path}[{index}].headers[0]"))
                }));
            }
            IngressClass::Higress => out.extend(by_higress(step, &matches, &path)),
            IngressClass::AliyunAlb | IngressClass::Mse => {}
        }
    }
    out
}

fn by_nginx(header: &ValueMatch, path: &str) -> Option<Finding> {
    let refused = |text: &str, also: &str| {
        text.chars()
            .find(|&it| !(it.is_ascii_alphanumeric() || PLAIN.contains(it) || also.contains(it)))
    };
    let error = |field: &str, text: &str, sign: char, remedy: &str| {
        let words = format!(
            "ingress-nginx ignores {text:?} because of the {sign:?}; {remedy}, or {GATEWAY}"
        );
        Finding::error(format!("{path}.{field}"), words)
    };
    if let Some(sign) = refused(&header.name, "") {
        return Some(error("name", &header.name, sign, "use another header"));
    }
    let is_exact = header.type_ == ValueMatchType::Exact;
    let sign = refused(&header.value, if is_exact { " " } else { IN_PATTERNS })?;
    let escaped = format!("\\x{:02x}", u32::from(sign));
    let remedy = match sign {
        _ if header.name == COOKIE_HEADER => "use another cookie".to_owned(),
        _ if !sign.is_ascii() => "use another value".to_owned(),
        _ if is_exact => format!("use the type RegularExpression and write it as {escaped}"),
        ',' => format!("write a comma as {escaped} and a{{1,3}} as aa?a?"),
        _ => format!("write it as {escaped}"),
    };
    Some(error("value", &header.value, sign, &remedy))
}

/// Higress reads only the first of header, cookie and weight.
fn by_higress(step: &CanaryStep, matches: &[RequestMatch], path: &str) -> Option<Finding> {
    // In v1alpha1 the share is a `weight`.
    let share = weight(step, "", &mut Vec::new()).map(u64::from);
    let share = share.or_else(|| step.rest.get("weight")?.as_u64()).unwrap_or(0);
    let headers = || matches.iter().flat_map(|it| &it.headers);
    let has = |cookie| headers().any(|it| (it.name == COOKIE_HEADER) == cookie);
    let what = if has(true) && has(false) {
        "a cookie beside a header"
    } else if share > 0 && headers().next().is_some() {
        "a share of the traffic beside matches"
    } else {
        return None;
    };
    Some(Finding::error(path, format!("Higress ignores {what}; keep one of them in this step")))
}
