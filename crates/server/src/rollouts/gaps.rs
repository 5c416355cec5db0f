//! Says what keeps a cluster's rollouts from being known as they are now.

use release::model::{GapKind, RolloutGap};

use crate::fleet::{ClusterRollouts, ScopeRollouts};

/// The gaps in those scopes that are wanted. `None` is the scope of all namespaces.
pub(super) fn of(
    name: &str,
    cluster: &ClusterRollouts,
    is_wanted: impl Fn(Option<&str>) -> bool,
) -> Vec<RolloutGap> {
    let scopes = cluster.scopes().map(|(scope, it)| (scope.as_deref(), it));
    let scopes: Vec<_> = scopes.filter(|(scope, _)| is_wanted(*scope)).collect();
    let gap = |namespace: Option<&str>, (kind, message)| RolloutGap {
        cluster: name.to_owned(),
        namespace: namespace.map(str::to_owned),
        kind,
        message,
    };
    let is_dark = |it: &ScopeRollouts| it.silent || it.feeds().all(|(_, feed)| !feed.is_listed);
    if let Some(error) = &cluster.error
        && let Some((_, scope)) = scopes.iter().find(|(_, it)| is_dark(it))
    {
        return vec![gap(None, silence(name, scope, Some(error)))];
    }
    let mut gaps = Vec::new();
    for (namespace, scope) in &scopes {
        let place = match namespace {
            Some(namespace) => format!("the namespace {namespace} of {name}"),
            None => format!("all namespaces of {name}"),
        };
        gaps.extend(of_scope(&place, scope).map(|it| gap(*namespace, it)));
    }
    let is_empty = !scopes.is_empty() && scopes.iter().all(|(_, it)| it.entries.is_empty());
    if gaps.is_empty() && cluster.lacks_crds && is_empty {
        let message = format!(
            "{name} does not have Sluice's resources. `sluice install` prints the manifests."
        );
        gaps.push(gap(None, (GapKind::NotInstalled, message)));
    }
    gaps
}

fn of_scope(place: &str, scope: &ScopeRollouts) -> Option<(GapKind, String)> {
    let feeds: Vec<_> = scope.feeds().collect();
    let forbidden = feeds.iter().filter(|(_, it)| it.is_forbidden);
    let forbidden: Vec<_> = forbidden.map(|(feed, _)| feed.source().title).collect();
    if !forbidden.is_empty() {
        let message = format!(
            "The permission to list and watch {} in {place} is missing. Without it, rollouts are \
             left out or shown without their Pods. Grant it to the account that Sluice uses there.",
            forbidden.join(", ")
        );
        return Some((GapKind::Forbidden, message));
    }
    let mut dark = feeds.iter().map(|it| &it.1).filter(|it| scope.silent || !it.is_listed);
    match dark.clone().find_map(|it| it.error.as_ref()) {
        None if !scope.silent => {
            dark.next().map(|_| (GapKind::Starting, format!("Still reading {place}.")))
        }
        error => Some(silence(place, scope, error)),
    }
}

fn silence(place: &str, scope: &ScopeRollouts, error: Option<&String>) -> (GapKind, String) {
    let cause = error.map(|it| format!(": {}", it.trim_end_matches('.'))).unwrap_or_default();
    let shown = match scope.entries.is_empty() {
        true => "Its rollouts are not known".to_owned(),
        false => format!("Its rollouts are shown as they were at {}", scope.last_answer),
    };
    (GapKind::Silent, format!("There is no answer from {place}{cause}. {shown}."))
}
