//! Reads the list `trafficRoutings`, and refuses entries that would undo each other's writes.

use engine::traffic::Targets;
use jiff::SignedDuration;
use serde_json::Value;

use super::targets;
use crate::finding::Finding;

/// The entries of the list at `path`, and the longest grace period; `None` if it is empty or unreadable.
pub(crate) fn read(
    list: &[Value],
    path: &str,
    out: &mut Vec<Finding>,
) -> Option<(Vec<Targets>, SignedDuration)> {
    let (mut entries, mut longest) = (Vec::new(), None);
    for (index, entry) in list.iter().enumerate() {
        let path = format!("{path}[{index}]");
        let Some((entry, grace)) = targets::read(entry, &path, out) else { continue };
        let conflict = entries.iter().find_map(|earlier| conflict(earlier, &entry));
        out.extend(
            conflict.or_else(|| repetition(&entry)).map(|words| Finding::error(path, words)),
        );
        push(&mut entries, entry);
        longest = longest.max(Some(grace));
    }
    (entries.len() == list.len()).then_some(entries).zip(longest)
}

/// Appends an entry, and notes whether it repeats an Ingress.
pub(super) fn push(entries: &mut Vec<Targets>, mut entry: Targets) {
    if let Some(ingress) = &mut entry.ingress {
        let mut earlier = entries.iter().flat_map(|it| &it.ingress);
        ingress.is_repeated = earlier.any(|it| it.name == ingress.name);
    }
    entries.push(entry);
}

fn conflict(earlier: &Targets, entry: &Targets) -> Option<String> {
    let service = &entry.service;
    if earlier.service != *service {
        let names = |it: &Targets| [Some(it.service.clone()), it.canary_service()];
        let shared = names(entry).into_iter().find(|it| names(earlier).contains(it))??;
        return Some(format!(
            "needs Service {shared}, and so does the entry of Service {}; give each entry Services of its own",
            earlier.service
        ));
    }
    let how = if earlier.canary != entry.canary {
        "with another previewService; name the same in both".to_owned()
    } else if !(earlier.has_routes() && entry.has_routes()) {
        "and one of its entries has no route; remove that one".to_owned()
    } else {
        let (kind, name) = routes(entry).find(|it| routes(earlier).any(|other| other == *it))?;
        format!("with {kind} {name}; name that only once")
    };
    Some(format!("repeats Service {service} {how}"))
}

/// A route that two providers would write, or one twice.
fn repetition(entry: &Targets) -> Option<String> {
    let (kind, name) =
        routes(entry).find(|it| routes(entry).filter(|other| other == it).count() > 1)?;
    Some(format!("names {kind} {name} twice; remove one"))
}

/// Their kinds and names.
fn routes(entry: &Targets) -> impl Iterator<Item = (&str, &String)> {
    let http = entry.http_route.iter().map(|name| ("HTTPRoute", name));
    http.chain(entry.grpc_route.iter().map(|name| ("GRPCRoute", name)))
        .chain(entry.ingress.iter().map(|it| ("Ingress", &it.name)))
        .chain(entry.references.iter().map(|it| (it.kind.as_str(), &it.name)))
}
