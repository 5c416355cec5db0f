//! A rollout's Pods, as the grid that releases have too.

use release::model::PodGrid;
use verbs::detail::workload::{PodView, RevisionView};
use view::grid::{Colour, GridCell};

/// `is_troubled` says that the rollout is stuck or unready, so a Pod that is down is not just starting.
/// `is_rejected` says that its template is held back, so no stable Pod is new.
pub(super) fn grid(
    workload: &str,
    revisions: &[RevisionView],
    is_troubled: bool,
    is_rejected: bool,
) -> PodGrid {
    let all = revisions.iter().flat_map(|revision| {
        let is = |role| revision.roles.contains(&role);
        let is_new = is("update") && !(is_rejected && is("stable"));
        revision.pods.iter().map(move |pod| (pod, is_new))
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
    for (pod, is_new) in pods {
        let is_overdue = is_troubled && pod.state.is_coming_up();
        let colour = Colour::of_ready(is_new, pod.leaked).with_health(&pod.state, is_overdue);
        let message = match colour {
            Colour::New | Colour::Old => None,
            Colour::Leaked => Some("came back updated before its turn".to_owned()),
            _ if pod.message.is_empty() => Some(pod.state.to_string()),
            _ => Some(format!("{}: {}", pod.state, pod.message)),
        };
        // An old Pod may have been fine for weeks after its creation.
        let since = is_new.then_some(pod.created);
        grid.push(GridCell { colour, node: pod.node.clone(), message, since });
        grid.suffixes.push(suffix(pod, name).unwrap_or(&pod.name).to_owned());
    }
    grid
}

fn suffix<'a>(pod: &'a PodView, name: &str) -> Option<&'a str> {
    pod.name.strip_prefix(name)?.strip_prefix('-')
}

#[cfg(test)]
mod tests {
    use view::pod::PodHealth::{self, Ready, Starting, Trouble};

    use super::*;

    fn revision(role: &'static str, pods: &[(&str, PodHealth)]) -> RevisionView {
        let pod = |(name, state): &(&str, PodHealth)| PodView {
            name: (*name).to_owned(),
            uid: String::new(),
            node: None,
            ready: *state == Ready,
            state: state.clone(),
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
        let new =
            [("db-10", Ready), ("db-9", Starting), ("db-8", Trouble("CrashLoopBackOff".into()))];
        let all = [revision("update", &new), revision("stable", &[("db-7", Ready)])];
        assert_eq!([false, true].map(|it| grid("db", &all, it, false).pods), ["obmn", "obbn"]);
        assert_eq!(grid("db", &all, false, false).suffixes, ["7", "8", "9", "10"]);
    }

    #[test]
    fn names_that_were_cut_short_can_be_put_together() {
        let grid =
            grid("log-collector", &[revision("update", &[("log-collx7k2p", Ready)])], false, false);
        assert_eq!(format!("{}-{}", grid.name, grid.suffixes[0]), "log-collx7k2p");
    }
}
