//! Sums up the networks of several entries of `trafficRoutings`, which all follow one routing.

use super::{Network, Routing};

impl Network {
    /// A change is in effect once it is in every entry, and what is left in any entry has to be restored.
    ///
    /// The Pods are those of the first entry. Rules count them in [each](Self::each).
    pub fn of_entries(mut entries: Vec<Self>) -> Self {
        if entries.len() < 2 {
            return entries.pop().unwrap_or_default();
        }
        let all = || entries.iter();
        let mut warnings = Vec::new();
        for warning in all().flat_map(|it| &it.warnings) {
            if !warnings.contains(warning) {
                warnings.push(warning.clone());
            }
        }
        let splits = all().filter_map(|it| it.found.split);
        Self {
            in_sync: all().all(|it| it.in_sync),
            found: Routing {
                pin: all().find_map(|it| it.found.pin.clone()),
                canary: all().find_map(|it| it.found.canary.clone()),
                split: splits.max_by_key(|it| (it.percent(), it.rules_of)),
            },
            // Only the problem of an entry that needs a write holds an ending up.
            problem: all().filter(|it| !it.in_sync).chain(all()).find_map(|it| it.problem.clone()),
            refusal: all().find_map(|it| it.refusal.clone()),
            looking_up: all().any(|it| it.looking_up),
            warnings,
            unverified: all().any(|it| it.unverified),
            route_generations: all().flat_map(|it| it.route_generations.clone()).collect(),
            script_changes: all().flat_map(|it| it.script_changes.clone()).collect(),
            unconfirmed: all().find_map(|it| it.unconfirmed.clone()),
            stable_pods: entries[0].stable_pods.clone(),
            canary_pods: entries[0].canary_pods.clone(),
            other_pods: entries[0].other_pods,
            blind: all().any(|it| it.blind),
            taken: all().any(|it| it.taken),
            entries,
        }
    }

    /// The network of each entry, in their order.
    pub fn each(&self) -> std::slice::Iter<'_, Self> {
        if self.entries.is_empty() {
            std::slice::from_ref(self).iter()
        } else {
            self.entries.iter()
        }
    }
}
