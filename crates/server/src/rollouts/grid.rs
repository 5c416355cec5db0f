//! A rollout's Pods, as the grid that releases have too.

use release::model::{PodDetail, PodGrid};
use verbs::detail::workload::{PodView, RevisionView};

/// `is_troubled` says that the rollout is stuck or unready, so a Pod that is down is not just starting.
pub(super) fn grid(workload: &str, revisions: &[RevisionView], is_troubled: bool) -> PodGrid {
    let all = revisions.iter().flat_map(|revision| {
        revision.pods.iter().map(|pod| (pod, revision.roles.contains(&"update")))
    });
    let mut pods: Vec<_> = all.collect();
    // Ordinals in their order.
    pods.sort_by_key(|(pod, _)| (pod.name.len(), &pod.name));
    let mut name = workload;
    // A long name is cut short in the names of its Pods.
    while pods.iter().any(|(pod, _)| suffix(pod, name).is_none())
        && let Some((shorter, _)) = name.rsplit_once('-')
    {
        name = shorter;
    }
    let mut grid = PodGrid { name: name.to_owned(), ..PodGrid::default() };
    for (index, (pod, is_new)) in (0..).zip(pods) {
        let (letter, count) = match pod.state.as_str() {
            "Ready" if pod.leaked => ('l', &mut grid.counts.leaked),
            "Ready" if is_new => ('n', &mut grid.counts.new),
            "Ready" => ('o', &mut grid.counts.old),
            "Terminating" => ('m', &mut grid.counts.moving),
            "Pending" | "Starting" | "NotReady" | "NotPassing" if !is_troubled => {
                ('m', &mut grid.counts.moving)
            }
            _ => ('b', &mut grid.counts.broken),
        };
        *count += 1;
        grid.pods.push(letter);
        grid.suffixes.push(suffix(pod, name).unwrap_or(&pod.name).to_owned());
        if let Some(node) = &pod.node {
            grid.nodes.entry(node.clone()).or_default().push(index);
        }
        let message = match letter {
            'n' | 'o' => continue,
            'l' => "came back updated before its turn".to_owned(),
            _ if pod.message.is_empty() => pod.state.clone(),
            _ => format!("{}: {}", pod.state, pod.message),
        };
        // An old Pod may have been fine for weeks after its creation.
        let since = is_new.then(|| pod.created.into());
        grid.details.push(PodDetail { index, node: pod.node.clone(), since, message });
    }
    grid
}

fn suffix<'a>(pod: &'a PodView, name: &str) -> Option<&'a str> {
    pod.name.strip_prefix(name)?.strip_prefix('-')
}

#[cfg(test)]
mod tests {
    use super::*;

    fn revision(role: &'static str, pods: &[(&str, &str)]) -> RevisionView {
        let pod = |(name, state): &(&str, &str)| PodView {
            name: (*name).to_owned(),
            uid: String::new(),
            node: None,
            ready: *state == "Ready",
            state: (*state).to_owned(),
            message: String::new(),
            restarts: None,
            leaked: false,
            batch: None,
            created: jiff::Timestamp::UNIX_EPOCH,
        };
        RevisionView {
            name: String::new(),
            number: 1,
            version: String::new(),
            image: String::new(),
            roles: vec![role],
            created: None,
            pods: pods.iter().map(pod).collect(),
        }
    }

    #[test]
    fn a_pod_that_starts_is_broken_only_in_a_troubled_rollout() {
        let new = [("db-10", "Ready"), ("db-9", "Starting"), ("db-8", "CrashLoopBackOff")];
        let all = [revision("update", &new), revision("stable", &[("db-7", "Ready")])];
        assert_eq!([false, true].map(|it| grid("db", &all, it).pods), ["obmn", "obbn"]);
        assert_eq!(grid("db", &all, false).suffixes, ["7", "8", "9", "10"]);
    }

    #[test]
    fn names_that_were_cut_short_can_be_put_together() {
        let grid =
            grid("log-collector", &[revision("update", &[("log-collx7k2p", "Ready")])], false);
        assert_eq!(format!("{}-{}", grid.name, grid.suffixes[0]), "log-collx7k2p");
    }
}
