//! What `--wait` waits for, judged cluster by cluster.

use release::ErrorCode;
use release::model::{
    ClusterResult, ReleaseOutcome, ReleasePolicy, ReleaseState, ReleaseVerb, ReleaseView,
    TargetView, passes,
};

/// What a command asked of a release. By default, that every cluster reaches the phase.
#[derive(Debug, Default)]
pub(crate) struct Goal {
    /// A pause, rollback or cancellation, and the clusters that it is for.
    stop: Option<(ReleaseVerb, Vec<String>)>,
}

/// How a wait stands.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Verdict {
    Reached,
    Failed,
    /// It goes on by itself, or somebody has paused it and will decide.
    UnderWay,
    /// Some cluster lags, and nothing moves there.
    Stalled,
    /// Only a person can make it go on, although nobody has asked it to stop here.
    StoppedShort,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Arrival {
    There,
    NotYet,
    Never,
}

impl Goal {
    /// The goal of an accepted verb. `chosen` is its `--cluster`.
    pub(super) fn of(
        verb: ReleaseVerb,
        chosen: &[String],
        results: &[ClusterResult],
        release: &ReleaseView,
    ) -> Self {
        // To resume or retry a rollback is to ask for its end.
        let accepted = results.iter().filter(|it| it.code.is_none() && passes(chosen, &it.cluster));
        let accepted = Vec::from_iter(accepted.map(|it| it.cluster.clone()));
        let rolls_back =
            |name: &String| release.targets.iter().any(|it| it.cluster == *name && it.rolling_back);
        if verb.goes_on() && !accepted.is_empty() && accepted.iter().all(rolls_back) {
            return Self { stop: Some((ReleaseVerb::Rollback, accepted)) };
        }
        let stops = !verb.goes_on();
        let concerned = results.iter().filter(|it| {
            passes(chosen, &it.cluster)
                && !matches!(
                    it.code,
                    Some(ErrorCode::Finished | ErrorCode::NotLatest | ErrorCode::RanBefore)
                )
        });
        Self { stop: stops.then(|| (verb, concerned.map(|it| it.cluster.clone()).collect())) }
    }

    /// Whether it is to move Pods to the release's version.
    pub(super) fn goes_on(&self) -> bool {
        self.stop.is_none()
    }

    /// `enough` is the number of clusters that must get there, if not all.
    pub(super) fn judge(&self, release: &ReleaseView, enough: Option<usize>) -> Verdict {
        use ReleaseState::{Failed, Paused, Running, Waiting};
        let verdict = self.judge_clusters(release, enough);
        if !self.goes_on() {
            return verdict;
        }
        let any = |has: fn(&TargetView) -> bool| release.targets.iter().any(has);
        let is_automatic = release.policy.as_ref().is_some_and(ReleasePolicy::promotes);
        // No wait would help: after a freeze, nothing starts by itself.
        let is_frozen =
            any(|it| it.reason.code.is_freeze()) && !matches!(release.state, Running | Failed);
        let needs_person =
            release.why_manual.is_some() && matches!(release.state, Waiting | Paused);
        match verdict {
            Verdict::Reached if !is_automatic => verdict,
            Verdict::Failed if any(|it| it.rolling_back) && !is_frozen => verdict,
            _ if is_frozen || needs_person => Verdict::StoppedShort,
            // A phase is not its goal. Its promotion is due, or waits for a cluster that lags.
            Verdict::Reached if any(|it| it.state == Waiting) => Verdict::Stalled,
            _ => verdict,
        }
    }

    fn judge_clusters(&self, release: &ReleaseView, enough: Option<usize>) -> Verdict {
        let count = |wanted| self.arrivals(release).filter(|(_, it)| *it == wanted).count();
        let any = |state| {
            self.arrivals(release).any(|(target, it)| it != Arrival::There && target.state == state)
        };
        let (there, open) = (count(Arrival::There), count(Arrival::NotYet));
        let all = there + open + count(Arrival::Never);
        let needed = enough.map_or(all, |enough| enough.min(all));
        // A release that has failed can still be paused.
        let pauses = matches!(self.stop, Some((ReleaseVerb::Pause, _)));
        let moves = any(ReleaseState::Running);
        if any(ReleaseState::Failed) && !pauses {
            Verdict::Failed
        } else if there >= needed && !moves {
            Verdict::Reached
        } else if there + open < needed && !moves {
            Verdict::Failed
        } else if any(ReleaseState::Blocked) && release.state != ReleaseState::Paused {
            Verdict::Stalled
        } else if moves || (self.stop.is_none() && release.state == ReleaseState::Paused) {
            Verdict::UnderWay
        } else {
            Verdict::Stalled
        }
    }

    /// The clusters that are not there.
    pub(super) fn lagging<'a>(&self, release: &'a ReleaseView) -> Vec<&'a TargetView> {
        let others = self.arrivals(release).filter(|(_, it)| *it != Arrival::There);
        others.map(|(target, _)| target).collect()
    }

    /// What a cluster that lags has not done.
    pub(super) fn words(&self, release: &ReleaseView) -> String {
        match &self.stop {
            Some((ReleaseVerb::Rollback, _)) => "rolled back".to_owned(),
            Some((verb, _)) => format!("taken the {verb}"),
            None => format!("reached {}%", release.phase),
        }
    }

    fn arrivals<'a>(
        &self,
        release: &'a ReleaseView,
    ) -> impl Iterator<Item = (&'a TargetView, Arrival)> {
        let concerned = release.targets.iter().filter(|target| {
            self.stop.as_ref().is_none_or(|(_, clusters)| clusters.contains(&target.cluster))
        });
        concerned.map(|target| (target, self.arrival(target, release.phase)))
    }

    fn arrival(&self, target: &TargetView, phase: u8) -> Arrival {
        use ReleaseVerb::{Cancel, Pause, Rollback};
        match (self.stop.as_ref().map(|(verb, _)| *verb), target.outcome) {
            (Some(Pause | Cancel), _) if target.seen => Arrival::There,
            (Some(Rollback), Some(ReleaseOutcome::RolledBack))
            | (None, Some(ReleaseOutcome::Succeeded)) => Arrival::There,
            (Some(Pause | Cancel), _) => Arrival::NotYet,
            (Some(Rollback), None) if !target.rolling_back => Arrival::Never,
            (_, Some(_)) => Arrival::Never,
            (None, None) if target.state == ReleaseState::Waiting && target.phase >= phase => {
                Arrival::There
            }
            (_, None) => Arrival::NotYet,
        }
    }
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use super::Verdict::*;
    use super::*;

    /// A release at 25% whose clusters are named 0, 1 and so on. Each word is a state or an outcome;
    /// `<` marks a rollback, and `?` a request that the cluster has not seen.
    fn release(state: &str, targets: &str) -> ReleaseView {
        let since = "2026-01-01T00:00:00Z";
        let reason = json!({"code": "Moving", "label": "", "since": since, "message": ""});
        let target = |(index, word): (usize, &str)| {
            let name = word.trim_matches(['<', '?']);
            let outcome = ReleaseOutcome::from_name(name);
            json!({
                "cluster": index.to_string(), "namespace": "", "name": "", "since": since,
                "state": outcome.map_or(name, |_| "done"), "outcome": outcome, "phase": 25,
                "rollingBack": word.contains('<'), "seen": !word.contains('?'), "reason": reason,
                "replicas": 0, "targetReplicas": 0, "updatedReplicas": 0, "readyReplicas": 0,
                "leakedReplicas": 0, "restarts": 0,
            })
        };
        serde_json::from_value(json!({
            "id": "", "url": "", "service": "", "stage": "", "production": false, "version": "",
            "state": state, "since": since, "phase": 25, "rollingBack": false, "needsYou": false,
            "reason": reason, "eventCount": 0,
            "asked": {"verb": "", "by": "", "at": since, "seenBy": 0, "of": 0},
            "launched": {"by": "", "at": since, "through": "ci"},
            "targets": targets.split(' ').enumerate().map(target).collect::<Value>(),
        }))
        .unwrap()
    }

    #[test]
    fn a_phase_is_reached_by_every_cluster_unless_fewer_are_enough() {
        for (state, targets, of_all, of_one) in [
            ("waiting", "waiting waiting", Reached, Reached),
            ("waiting", "waiting succeeded", Reached, Reached),
            ("done", "succeeded succeeded", Reached, Reached),
            ("running", "waiting running", UnderWay, UnderWay),
            ("running", "running silent", UnderWay, UnderWay),
            ("waiting", "waiting blocked", Stalled, Reached),
            ("waiting", "waiting silent", Stalled, Reached),
            ("waiting", "waiting paused", Stalled, Reached),
            ("silent", "succeeded silent", Stalled, Reached),
            ("silent", "silent held", Stalled, Stalled),
            ("blocked", "running blocked", Stalled, Stalled),
            ("paused", "paused paused", UnderWay, UnderWay),
            ("failed", "waiting failed", Failed, Failed),
            ("waiting", "waiting cancelled", Failed, Reached),
            ("running", "running cancelled", UnderWay, UnderWay),
            ("done", "rolledBack rolledBack", Failed, Failed),
            ("done", "superseded", Failed, Failed),
        ] {
            let judge = |enough| Goal::default().judge(&release(state, targets), enough);
            assert_eq!((judge(None), judge(Some(1))), (of_all, of_one), "{targets}");
            assert_eq!(judge(Some(9)), of_all, "{targets}");
        }
    }

    #[test]
    fn an_automatic_release_is_only_there_at_its_end() {
        for (state, targets, is_manual, of_all, of_one) in [
            ("done", "succeeded succeeded", false, Reached, Reached),
            ("silent", "succeeded silent", false, Stalled, Reached),
            ("waiting", "waiting waiting", false, Stalled, Stalled),
            ("waiting", "waiting silent", false, Stalled, Stalled),
            ("paused", "paused paused", false, UnderWay, UnderWay),
            ("running", "waiting running", true, UnderWay, UnderWay),
            ("waiting", "waiting waiting", true, StoppedShort, StoppedShort),
            ("waiting", "waiting cancelled", true, StoppedShort, StoppedShort),
            ("paused", "cancelled paused", true, StoppedShort, StoppedShort),
            ("paused", "succeeded paused", true, StoppedShort, StoppedShort),
            ("waiting", "waiting rolledBack<", true, Failed, StoppedShort),
            ("failed", "waiting failed", true, Failed, Failed),
        ] {
            let policy = json!({"promote": "Automatic", "onFailure": "Hold"});
            let release = ReleaseView {
                policy: serde_json::from_value(policy).unwrap(),
                why_manual: is_manual.then(String::new),
                ..release(state, targets)
            };
            let judge = |enough| Goal::default().judge(&release, enough);
            assert_eq!((judge(None), judge(Some(1))), (of_all, of_one), "{targets}");
        }
    }

    #[test]
    fn a_rollback_that_is_resumed_or_retried_is_awaited_as_one() {
        let results: Vec<ClusterResult> =
            serde_json::from_value(json!([{"cluster": "0", "pods": 1, "when": "now"}])).unwrap();
        for verb in [ReleaseVerb::Resume, ReleaseVerb::Retry] {
            for (targets, verdict) in [("running<", Reached), ("running", Failed)] {
                let goal = Goal::of(verb, &[], &results, &release("running", targets));
                assert_eq!(goal.judge(&release("done", "rolledBack<"), None), verdict, "{verb}");
            }
        }
    }

    #[test]
    fn a_stop_is_awaited_in_the_clusters_that_it_is_for() {
        use ReleaseVerb::{Cancel, Pause, Rollback};
        for (verb, clusters, state, targets, verdict) in [
            (Rollback, "0 1", "done", "rolledBack< rolledBack", Reached),
            (Rollback, "0 1", "running", "rolledBack< running<", UnderWay),
            (Rollback, "0 1", "silent", "rolledBack< silent<", Stalled),
            (Rollback, "0 1", "failed", "rolledBack< failed<", Failed),
            (Rollback, "0 1", "done", "rolledBack< succeeded", Failed),
            (Rollback, "0", "waiting", "blocked< waiting", Stalled),
            (Rollback, "0", "failed", "rolledBack< failed", Reached),
            (Pause, "0 1", "paused", "paused paused?", Stalled),
            (Pause, "0 1", "failed", "paused failed", Reached),
            (Pause, "0 1", "paused", "paused silent?", Stalled),
            (Cancel, "0 1", "done", "cancelled cancelled?", Stalled),
            (Cancel, "0", "running", "cancelled running", Reached),
        ] {
            let clusters = clusters.split(' ').map(str::to_owned).collect();
            let goal = Goal { stop: Some((verb, clusters)) };
            assert_eq!(goal.judge(&release(state, targets), None), verdict, "{verb} {targets}");
        }
    }
}
