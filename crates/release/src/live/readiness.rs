//! Since when a workload has lacked ready Pods. Its status has only the present count.

use std::time::Duration;

use super::PodSet;
use crate::model::Moment;

/// A crash loop is ready between its crashes, so a shortage that returns within this time goes on.
const RELAPSE: Duration = Duration::from_secs(60);

/// What the server has seen of a workload's ready Pods since it began to watch.
#[derive(Clone, Copy, Debug, Default)]
pub struct Readiness {
    /// Since when any Pod has been missing, without a break.
    unready_since: Option<Moment>,
    shortage: Option<Shortage>,
}

/// A time in which the workload was [short](PodSet::is_short).
#[derive(Clone, Copy, Debug)]
struct Shortage {
    since: Moment,
    ended: Option<Moment>,
}

impl Readiness {
    pub(super) fn next(self, set: &PodSet, now: Moment) -> Self {
        let shortage = match (set.is_short(), self.recent(now)) {
            (true, it) => Some(Shortage { since: it.map_or(now, |it| it.since), ended: None }),
            (false, it) => it.map(|it| Shortage { ended: it.ended.or(Some(now)), ..it }),
        };
        let is_unready = Some(set.ready) < set.replicas;
        Self { unready_since: self.unready_since.or(Some(now)).filter(|_| is_unready), shortage }
    }

    fn recent(self, now: Moment) -> Option<Shortage> {
        self.shortage.filter(|it| it.ended.is_none_or(|end| now.since(end) < RELAPSE))
    }

    /// Since when some Pod has not been ready, if that is at least `least` ago.
    pub(crate) fn unready_for(self, least: Duration, now: Moment) -> Option<Moment> {
        self.unready_since.filter(|since| now.since(*since) >= least)
    }

    /// The start of a shortage that has lasted `least`, and goes on or has only just ended.
    pub(crate) fn short_for(self, least: Duration, now: Moment) -> Option<Moment> {
        let Shortage { since, ended } = self.recent(now)?;
        (ended.unwrap_or(now).since(since) >= least).then_some(since)
    }
}
