//! The canary Ingress. The user's own is never changed.

use std::collections::BTreeMap;

use engine::traffic::{IngressClass, Split, Targets};
use resources::rollout::traffic::{COOKIE_HEADER, ValueMatchType};
use serde_json::{Map, Value, json};

use super::{Part, Share, generated, items, remove, text};

pub(super) const API_VERSION: &str = "networking.k8s.io/v1";

/// Annotation with the step whose matches apply.
const STEP: &str = "sluice.dev/canary-step";
const MSE: &str = "mse.ingress.kubernetes.io/";
const NGINX: &str = "nginx.ingress.kubernetes.io/";
const ALB: &str = "alb.ingress.kubernetes.io/";
/// The prefixes that the controllers read. Higress and MSE read several.
const PREFIXES: [&str; 4] = [NGINX, ALB, MSE, "higress.io/"];

fn prefix(class: IngressClass) -> &'static str {
    match class {
        IngressClass::Nginx | IngressClass::Higress | IngressClass::Mse => NGINX,
        IngressClass::AliyunAlb => ALB,
    }
}

/// The canary Ingress for `share`; `None` if that needs none.
pub(super) fn canary(
    stable: &Value,
    existing: Option<&Value>,
    targets: &Targets,
    class: IngressClass,
    share: &Share,
) -> Option<Value> {
    // A Pod passes ALB's readiness gate only once an Ingress leads to it.
    let registers = class == IngressClass::AliyunAlb && share.weight.is_some();
    let mut canary =
        copy(stable, existing, targets).filter(|_| share.sends_requests() || registers)?;
    let wanted = canary["metadata"]["annotations"].as_object_mut()?;
    let subset = wanted.get_mut(&format!("{MSE}service-subset"));
    if let Some(subset) = subset.filter(|_| class == IngressClass::Mse) {
        *subset = json!("gray");
    }
    wanted.extend(annotations(class, share).into_iter().map(|(key, value)| (key, json!(value))));
    Some(canary)
}

/// The canary Ingress before its class has given it a share; `None` if there can be none.
pub(super) fn copy(stable: &Value, existing: Option<&Value>, targets: &Targets) -> Option<Value> {
    let mut rules = rules(stable, &targets.service);
    if rules.is_empty() || is_canary(stable) {
        return None;
    }
    for path in rules.iter_mut().filter_map(|it| it["http"]["paths"].as_array_mut()).flatten() {
        path["backend"]["service"]["name"] = json!(targets.canary_service()?);
    }
    let mut wanted = annotations_of(stable, |key| affects_routing(key) && !sets_share(key));
    let mut new =
        existing.cloned().unwrap_or_else(|| generated::beside(stable, API_VERSION, "Ingress"));
    generated::copy_metadata(&mut new, stable, Part::Ingress);
    wanted.extend(annotations_of(&new, |key| !affects_routing(key)));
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

fn annotations_of(ingress: &Value, is_wanted: impl Fn(&str) -> bool) -> Map<String, Value> {
    let mut all = ingress["metadata"]["annotations"].as_object().cloned().unwrap_or_default();
    all.retain(|key, _| is_wanted(key));
    all
}

/// Such an annotation of the canary Ingress is repaired, whoever has changed it.
fn affects_routing(key: &str) -> bool {
    [STEP, "kubernetes.io/ingress.class"].contains(&key)
        || PREFIXES.iter().any(|it| key.starts_with(it))
}

fn sets_share(key: &str) -> bool {
    key == STEP
        || PREFIXES.iter().filter_map(|it| key.strip_prefix(it)).any(|it| it.starts_with("canary"))
}

/// Whether it only takes requests from another Ingress.
pub(super) fn is_canary(ingress: &Value) -> bool {
    PREFIXES.iter().any(|prefix| {
        let value = text(&ingress["metadata"]["annotations"][format!("{prefix}canary")]);
        // As Go reads a boolean.
        matches!(value, "true" | "True" | "TRUE" | "t" | "T" | "1")
    })
}

/// Whether `other` is a canary for a path of `stable` that leads to the Service.
pub(super) fn competes(other: &Value, stable: &Value, service: &str) -> bool {
    let ours = rules(stable, service);
    is_canary(other)
        && places(items(&other["spec"]["rules"])).any(|it| places(&ours).any(|our| our == it))
}

/// The host, path and type of each path.
fn places(rules: &[Value]) -> impl Iterator<Item = [&str; 3]> {
    rules.iter().flat_map(|rule| {
        let paths = items(&rule["http"]["paths"]).iter();
        paths.map(move |it| [&rule["host"], &it["path"], &it["pathType"]].map(text))
    })
}

/// Whether a path leads to the Service.
pub(super) fn leads_to(ingress: &Value, service: &str) -> bool {
    !rules(ingress, service).is_empty()
}

/// What a canary Ingress sends to the canary Service.
pub(super) fn split(canary: &Value, class: IngressClass) -> Split {
    let annotations = &canary["metadata"]["annotations"];
    let number = |key: &str| {
        text(&annotations[format!("{}{key}", prefix(class))]).parse::<u32>().ok().map(u64::from)
    };
    // Sluice writes no total, but OpenKruise Rollouts copies the user's.
    let total = number("canary-weight-total").filter(|it| *it > 0).unwrap_or(100);
    let percent = |weight: u64| u8::try_from((100 * weight.min(total)).div_ceil(total)).ok();
    let weight = number("canary-weight").and_then(percent);
    let rules_of = text(&annotations[STEP]).parse().ok();
    Split { weight: weight.or(rules_of.is_none().then_some(0)), rules_of }
}

/// The user's rules, with only the paths that lead to the Service.
fn rules(stable: &Value, service: &str) -> Vec<Value> {
    let narrowed = |rule: &Value| {
        let mut paths = items(&rule["http"]["paths"]).to_vec();
        paths.retain(|path| path["backend"]["service"]["name"] == service);
        (!paths.is_empty()).then(|| {
            let mut rule = rule.clone();
            rule["http"]["paths"] = paths.into();
            rule
        })
    };
    items(&stable["spec"]["rules"]).iter().filter_map(narrowed).collect()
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
            let (how, value) = match condition.type_ {
                // Higress puts the value into a regular expression.
                ValueMatchType::Exact if class == IngressClass::Higress => {
                    ("value", escaped(&condition.value))
                }
                ValueMatchType::Exact => ("value", condition.value.clone()),
                ValueMatchType::RegularExpression => ("pattern", condition.value.clone()),
            };
            set(by, &condition.name);
            set(&format!("{by}-{how}"), &value);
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

/// The regular expression that matches just `value`.
fn escaped(value: &str) -> String {
    let escape = |it: char| r"\.+*?()|[]{}^$".contains(it).then_some('\\');
    value.chars().flat_map(|it| escape(it).into_iter().chain([it])).collect()
}
