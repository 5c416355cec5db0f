//! A Rollout's traffic, in words.

use api::batches::traffic::Share;
use engine::traffic::Targets;

/// For a table's cell: `20% traffic`, `matched traffic` or `20%+matched traffic`.
pub(super) fn brief(share: &Share) -> String {
    match (share.weight.unwrap_or(0), share.matches.is_empty()) {
        (weight, true) => format!("{weight}% traffic"),
        (0, false) => "matched traffic".to_owned(),
        (weight, false) => format!("{weight}%+matched traffic"),
    }
}

/// The user's objects as kubectl names them, the Service first.
pub fn objects(targets: &Targets) -> Vec<String> {
    let route = targets.http_route.iter().map(|name| format!("httproute/{name}"));
    let ingress = targets.ingress.iter().map(|it| format!("ingress/{}", it.name));
    [format!("service/{}", targets.service)].into_iter().chain(route).chain(ingress).collect()
}
