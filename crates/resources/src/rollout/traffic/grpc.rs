//! A step's matches in a GRPCRoute, which knows services and methods instead of paths.

use super::rules::{PathMatch, PathMatchType, StepRules};
use crate::finding::Finding;

impl PathMatch {
    /// The service and the method of the gRPC calls that fit, each `None` for any. A call's path is
    /// `/SERVICE/METHOD`. The whole is `None` if a GRPCRoute cannot select the same calls.
    pub fn grpc_method(&self) -> Option<[Option<&str>; 2]> {
        let path = self.value.strip_prefix('/')?;
        let path = match self.type_ {
            PathMatchType::PathPrefix if path.is_empty() => return Some([None, None]),
            PathMatchType::PathPrefix => path.trim_end_matches('/'),
            PathMatchType::Exact if path.contains('/') => path,
            PathMatchType::Exact | PathMatchType::RegularExpression => return None,
        };
        let (service, method) = path.split_once('/').map_or((path, None), |it| (it.0, Some(it.1)));
        service.split('.').chain(method).all(is_identifier).then_some([Some(service), method])
    }
}

/// As in Protocol Buffers. The API server refuses other names.
fn is_identifier(name: &str) -> bool {
    name.starts_with(|it: char| !it.is_ascii_digit())
        && name.chars().all(|it| it.is_ascii_alphanumeric() || it == '_')
}

pub(super) fn check(rules: &StepRules, step: &str, out: &mut Vec<Finding>) {
    for (index, found) in rules.matches.iter().enumerate() {
        if !found.query_params.is_empty() {
            let words = "a GRPCRoute cannot match query parameters; match a header instead";
            out.push(Finding::error(format!("{step}.matches[{index}].queryParams"), words));
        }
        if found.path.as_ref().is_some_and(|it| it.grpc_method().is_none()) {
            let words = "a GRPCRoute matches a service or a method; use a PathPrefix such as \
                         /shop.Cart, or an Exact path such as /shop.Cart/Checkout";
            out.push(Finding::error(format!("{step}.matches[{index}].path"), words));
        }
    }
}
