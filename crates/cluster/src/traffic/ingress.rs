//! The canary Ingress. The user's own is never changed.

use std::collections::BTreeMap;

use api::batches::traffic::{COOKIE_HEADER, ValueMatchType};
use engine::traffic::{IngressClass, Split};
use serde_json::{Value, json};

use super::{Share, canary_name, generated, items, remove, text};

pub(super) const API_VERSION: &str = "networking.k8s.io/v1";

/// Annotation with the step whose matches apply.
const STEP: &str = "sluice.dev/canary-step";
const MSE: &str = "mse.ingress.kubernetes.io/";
const NGINX: &str = "nginx.ingress.kubernetes.io/";
const ALB: &str = "alb.ingress.kubernetes.io/";
/// Prefixes of the annotations that follow the user's edits. Others are copied once: controllers write there.
const FOLLOWED: [&str; 6] = [NGINX, ALB, MSE, "higress.io/", "kubernetes.io/ingress.class", STEP];

fn prefix(class: IngressClass) -> &'static str {
    match class {
        IngressClass::Nginx | IngressClass::Higress | IngressClass::Mse => NGINX,
        IngressClass::AliyunAlb => ALB,
    }
}

/// The canary Ingress for `share`; `None` if that sends no request.
pub(super) fn canary(
    stable: &Value,
    existing: Option<&Value>,
    service: &str,
    class: IngressClass,
    share: &Share,
) -> Option<Value> {
    let rules = rules(stable, service);
    if rules.is_empty() || (share.weight.unwrap_or(0) == 0 && share.rules.matches.is_empty()) {
        return None;
    }
    let mut new = generated::beside(stable, API_VERSION, "Ingress");
    let mut wanted = new["metadata"]["annotations"].as_object().cloned().unwrap_or_default();
    wanted.retain(|key, _| !key.starts_with(&format!("{}canary", prefix(class))));
    let subset = wanted.get_mut(&format!("{MSE}service-subset"));
    if let Some(subset) = subset.filter(|_| class == IngressClass::Mse) {
        *subset = json!("gray");
    }
    wanted.extend(annotations(class, share).into_iter().map(|(key, value)| (key, json!(value))));
    if let Some(existing) = existing {
        let is_followed = |key: &String| FOLLOWED.iter().any(|it| key.starts_with(it));
        let kept = existing["metadata"]["annotations"].as_object().into_iter().flatten();
        wanted.retain(|key, _| is_followed(key));
        wanted
            .extend(kept.filter(|(key, _)| !is_followed(key)).map(|(k, v)| (k.clone(), v.clone())));
        new = existing.clone();
    }
    new["metadata"]["annotations"] = wanted.into();
    let mut spec = stable["spec"].clone();
    remove(&mut spec, "defaultBackend");
    spec["rules"] = rules.into();
    // The API server gives a new Ingress the default class, which an older one may lack.
    if spec["ingressClassName"].is_null() && new["spec"]["ingressClassName"].is_string() {
        spec["ingressClassName"] = new["spec"]["ingressClassName"].take();
    }
    new["spec"] = spec;
    Some(new)
}

/// Whether a path leads to the Service.
pub(super) fn leads_to(ingress: &Value, service: &str) -> bool {
    !rules(ingress, service).is_empty()
}

/// What a canary Ingress sends to the canary Service.
pub(super) fn split(canary: &Value, class: IngressClass) -> Split {
    let annotations = &canary["metadata"]["annotations"];
    let weight = text(&annotations[format!("{}canary-weight", prefix(class))]).parse().ok();
    let rules_of = text(&annotations[STEP]).parse().ok();
    Split { weight: weight.or(rules_of.is_none().then_some(0)), rules_of }
}

/// The user's rules, with only the paths that lead to the Service, and those turned to the canary Service.
fn rules(stable: &Value, service: &str) -> Vec<Value> {
    let turned = |rule: &Value| {
        let mut paths = items(&rule["http"]["paths"]).to_vec();
        paths.retain(|path| path["backend"]["service"]["name"] == service);
        for path in &mut paths {
            path["backend"]["service"]["name"] = json!(canary_name(service));
        }
        (!paths.is_empty()).then(|| {
            let mut rule = rule.clone();
            rule["http"]["paths"] = paths.into();
            rule
        })
    };
    items(&stable["spec"]["rules"]).iter().filter_map(turned).collect()
}

/// Validation has refused the rules that these cannot hold.
fn annotations(class: IngressClass, share: &Share) -> BTreeMap<String, String> {
    let mut all = BTreeMap::new();
    let mut set = |key: &str, value: &str| {
        all.insert(format!("{}{key}", prefix(class)), value.to_owned());
    };
    set("canary", "true");
    if let Some(weight) = share.weight {
        set("canary-weight", &weight.to_string());
    }
    if class == IngressClass::AliyunAlb {
        set("order", "1");
    }
    for one in &share.rules.matches {
        let headers = one.headers.iter().map(|it| ("canary-by-header", it));
        for (by, condition) in
            headers.chain(one.query_params.iter().map(|it| ("canary-by-query", it)))
        {
            if by == "canary-by-header" && condition.name == COOKIE_HEADER {
                set(COOKIE_HEADER, &condition.value);
                continue;
            }
            let how = match condition.type_ {
                ValueMatchType::Exact => "value",
                ValueMatchType::RegularExpression => "pattern",
            };
            set(by, &condition.name);
            set(&format!("{by}-{how}"), &condition.value);
        }
    }
    all.extend(share.step.map(|step| (STEP.to_owned(), step.to_string())));
    if let Some(changes) =
        share.rules.header_changes.as_ref().filter(|_| class == IngressClass::Mse)
    {
        let lines: Vec<String> =
            changes.set.iter().map(|it| format!("{} {}", it.name, it.value)).collect();
        all.insert(format!("{MSE}request-header-control-update"), lines.join("\n"));
    }
    all
}
