//! The list of rollouts, from memory.

use std::collections::BTreeSet;

use release::model::{ListQuery, RolloutCounts, RolloutKind, RolloutList, RolloutQuery, passes};
use release::{Caller, Refusal};
use view::Activity;

use super::row::LocatedEntry;
use super::{Rollouts, gaps};

/// Those that need somebody first, then by urgency, name, namespace and cluster.
type Rank<'a> = (bool, Activity, &'a str, &'a str, RolloutKind, &'a str);

impl Rollouts {
    /// One page of the rollouts that the caller may see.
    ///
    /// # Errors
    /// The page token is not from this list.
    pub fn list(&self, caller: &Caller, query: &RolloutQuery) -> Result<RolloutList, Refusal> {
        let after = query.page_token.as_deref().map(read_token).transpose()?;
        let mut list = RolloutList::default();
        if !caller.permissions.may_view_rollouts(None) {
            return Ok(list);
        }
        let may_view = |namespace: Option<&str>| caller.permissions.may_view_rollouts(namespace);
        let text = query.q.as_ref().map(|it| it.trim().to_lowercase());
        let (index, mut namespaces, mut found) =
            (self.fleet.rollouts(), BTreeSet::new(), Vec::new());
        for (name, cluster) in &index.clusters {
            if cluster.scopes().any(|(scope, _)| may_view(scope.as_deref())) {
                list.clusters.push(name.clone());
            }
            if passes(&query.cluster, name) {
                let is_wanted = |scope: Option<&str>| {
                    may_view(scope) && scope.is_none_or(|it| passes(&query.namespace, it))
                };
                list.gaps.extend(gaps::of(name, cluster, is_wanted));
            }
            for (_, scope) in cluster.scopes() {
                for (key, entry) in scope.entries.iter().filter(|(key, _)| may_view(Some(&key.0))) {
                    let at = LocatedEntry { name, cluster, scope, key, entry };
                    let (activity, needs_you) = (at.activity().0, self.needs_you(at));
                    namespaces.insert(&key.0);
                    if !matches(at, query, text.as_deref()) {
                        list.counts.needs_you_hidden += u32::from(needs_you);
                        continue;
                    }
                    count(&mut list.counts, activity, needs_you);
                    let rank: Rank<'_> = (!needs_you, activity, &key.1, &key.0, key.2, name);
                    let is_shown =
                        passes(&query.activity, &activity) && (needs_you || !query.needs_you);
                    if is_shown && Some(rank) > after {
                        found.push((rank, at));
                    }
                }
            }
        }
        let size = ListQuery { limit: query.limit, ..ListQuery::default() }.page_size();
        if found.len() > size {
            let (_, (last, _), _) = found.select_nth_unstable_by_key(size - 1, |it| it.0);
            list.next_page_token = Some(token(*last));
            found.truncate(size);
        }
        found.sort_unstable_by_key(|it| it.0);
        list.items = found.into_iter().map(|(_, at)| self.row(caller, at)).collect();
        list.namespaces = namespaces.into_iter().cloned().collect();
        Ok(list)
    }
}

fn matches(at: LocatedEntry<'_>, query: &RolloutQuery, text: Option<&str>) -> bool {
    let rollout = &at.entry.rollout;
    let fields: [&str; 5] =
        [&at.key.1, &rollout.workload, &at.key.0, &rollout.summary.version, at.name];
    passes(&query.cluster, at.name)
        && passes(&query.namespace, &at.key.0)
        && text.is_none_or(|text| fields.iter().any(|it| it.to_lowercase().contains(text)))
}

fn count(counts: &mut RolloutCounts, activity: Activity, needs_you: bool) {
    counts.all += 1;
    counts.needs_you += u32::from(needs_you);
    *match activity {
        Activity::Stuck => &mut counts.stuck,
        Activity::Unready => &mut counts.unready,
        Activity::Approval => &mut counts.approval,
        Activity::Paused => &mut counts.paused,
        Activity::Moving => &mut counts.moving,
        Activity::Idle => &mut counts.idle,
    } += 1;
}

/// The cluster comes last, because only its name may have a slash.
fn token((is_calm, activity, name, namespace, kind, cluster): Rank<'_>) -> String {
    format!("{is_calm}/{activity}/{name}/{namespace}/{kind}/{cluster}")
}

fn read_token(token: &str) -> Result<Rank<'_>, Refusal> {
    let mut parts = token.splitn(6, '/');
    let mut read = || {
        let (is_calm, activity) =
            (parts.next()?.parse().ok()?, Activity::from_name(parts.next()?)?);
        let (name, namespace) = (parts.next()?, parts.next()?);
        let kind = RolloutKind::from_name(parts.next()?)?;
        Some((is_calm, activity, name, namespace, kind, parts.next()?))
    };
    read().ok_or_else(|| {
        Refusal::invalid("/pageToken", "The page token is not from this list.")
            .with_remedy("Start again without it.")
    })
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;
    use proptest::sample::select;
    use proptest::test_runner::RngSeed;

    use super::*;

    proptest! {
        #![proptest_config(ProptestConfig { rng_seed: RngSeed::Fixed(1), ..Default::default() })]

        #[test]
        fn a_token_is_read_as_it_was_written(
            is_calm: bool,
            activity in select(Activity::ALL),
            kind in select(RolloutKind::ALL),
            name in "[a-z.-]{1,9}",
            cluster in "[a-z:/@é]{0,12}",
        ) {
            let rank = (is_calm, activity, name.as_str(), "shop", kind, cluster.as_str());
            let written = token(rank);
            prop_assert_eq!(read_token(&written), Ok(rank));
            prop_assert!(read_token(&written[1..]).is_err());
        }
    }
}
