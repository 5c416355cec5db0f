//! Names and API paths of the served resources.

use objects::Front;

/// The kind as kubectl writes it before a name.
pub fn word(front: Front) -> &'static str {
    front.plural().trim_end_matches('s')
}

/// The path of a namespace's RolloutChecks.
pub fn rollout_checks(namespace: &str) -> String {
    format!(
        "/apis/{}/namespaces/{namespace}/{}",
        resources::checks::API_VERSION,
        resources::checks::PLURAL
    )
}

/// The path of the collection in one namespace, or in all.
pub fn collection(front: Front, namespace: Option<&str>) -> String {
    let scope = namespace.map(|name| format!("namespaces/{name}/")).unwrap_or_default();
    format!("/apis/{}/{scope}{}", front.api_version(), front.plural())
}
