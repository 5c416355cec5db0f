//! The screen of one rollout.

use askama::Template;
use axum::response::Response;
use engine::reason::Reason;
use release::model::{RolloutDetail, RolloutKey, RolloutKind, RolloutOffer, RolloutStep};
use view::plan::StepProgress;
use view::{Activity, RolloutAction};

use super::text::DetailText;
use crate::Problem;
use crate::http::Segments;
use crate::page::checks::CheckTable;
use crate::page::frame::{Frame, render};
use crate::page::pods::PodSection;
use crate::page::prelude::*;
use crate::page::site::Site;
use crate::page::text::Figure;

#[derive(Template)]
#[template(path = "rollouts/detail.html")]
struct DetailScreen<S: Site> {
    frame: Frame<S>,
    rollout: RolloutDetail,
    pods: Option<PodSection>,
}

/// A step as a bar.
struct StepBar {
    /// `1 Pod` or `50%`.
    size: String,
    /// Percent of the Pods that the step adds.
    filled: u32,
    words: String,
}

pub(super) async fn show<S: Site>(
    frame: Frame<S>,
    Segments(key): Segments<RolloutKey>,
) -> Result<Response, Problem> {
    let rollouts = frame.server.rollouts().await?;
    let mut rollout = rollouts.detail(&frame.caller, &key).await?;
    // The way on, the way back, the rest.
    rollout.offers.sort_by_key(|offer| match offer.action {
        RolloutAction::Resume | RolloutAction::Approve => 0,
        RolloutAction::Rollback => 1,
        RolloutAction::Retry | RolloutAction::SkipChecks => 2,
        RolloutAction::Pause => 3,
    });
    let reports = rollout.may_read_logs.then(|| format!("{}/pods/", rollout.row.path()));
    let grid = std::mem::take(&mut rollout.pods);
    let pods = PodSection::new(grid, &frame.url, rollout.pod_command.clone())
        .map(|pods| PodSection { cluster: key.cluster, reports, ..pods })
        .map(|pods| pods.with_links(|pod| rollouts.pod_links(&rollout.row, pod)));
    render(&DetailScreen { frame, rollout, pods })
}

impl<S: Site> DetailScreen<S> {
    fn is_on_server(&self) -> bool {
        S::IS_SERVER
    }

    fn bars(&self) -> Vec<StepBar> {
        let row = &self.rollout.row;
        let mut bars = bars(&self.rollout.steps, row.updated);
        // Its only bar stands for all Pods, or 10% would look finished.
        if let (RolloutKind::StatefulsetRollout, [only]) = (row.key.kind, &mut bars[..]) {
            only.filled = row.updated.saturating_mul(100).checked_div(row.replicas).unwrap_or(100);
        }
        bars
    }

    fn checks(&self) -> Option<CheckTable<'_>> {
        let check = self.rollout.check.as_ref()?;
        Some(CheckTable::new(&self.rollout.row.key.name, check, &self.rollout.check_definitions))
    }

    fn is_current(&self, step: &RolloutStep) -> bool {
        self.rollout.current_step().is_some_and(|index| self.rollout.steps[index] == *step)
    }

    fn is_primary(&self, offer: &RolloutOffer) -> bool {
        let RolloutDetail { row, has_stranded_pods, cause, .. } = &self.rollout;
        // A rollback is no remedy for the trouble of Nodes or of other rollouts.
        let is_outside = match row.reason.as_deref().and_then(Reason::of) {
            Some(reason) if reason.stops_deadline() => true,
            _ => row.activity == Activity::Unready && cause.is_none() && *has_stranded_pods,
        };
        let main = match row.activity {
            _ if is_outside => return false,
            Activity::Stuck | Activity::Unready => RolloutAction::Rollback,
            Activity::Approval => RolloutAction::Approve,
            Activity::Paused => RolloutAction::Resume,
            Activity::Moving | Activity::Idle => return false,
        };
        offer.action == main && offer.refused.is_none()
    }

    /// Nothing says whether a cluster is production, so it is taken to be.
    fn confirms(&self, offer: &RolloutOffer) -> bool {
        matches!(
            offer.action,
            RolloutAction::Approve | RolloutAction::Rollback | RolloutAction::SkipChecks
        )
    }

    /// Why buttons are off.
    fn refusals(&self) -> String {
        let refused = self.rollout.offers.iter().filter_map(|offer| offer.refused.as_ref());
        let mut messages: Vec<_> = refused.map(|it| it.message.as_str()).collect();
        messages.sort_unstable();
        messages.dedup();
        messages.join(" ")
    }

    /// The page of the release that owns it, if the caller may see that.
    fn release_url(&self) -> Option<String> {
        let release = self.rollout.row.release.as_ref()?;
        release.id.as_ref().map(|id| format!("/releases/{id}")).or_else(|| release.url.clone())
    }
}

fn bars(steps: &[RolloutStep], updated: u32) -> Vec<StepBar> {
    let mut before = 0;
    let bar = |step: &RolloutStep| {
        let target = step.pods.unwrap_or(before);
        let adds = target.saturating_sub(before);
        let added = updated.saturating_sub(before).min(adds);
        before = target;
        let filled = match step.state {
            StepProgress::Ahead => 0,
            StepProgress::Done => 100,
            _ => (added * 100).checked_div(adds).unwrap_or(100),
        };
        let state = match (step.state, step.pause.as_str()) {
            (StepProgress::Ahead, "none") => None,
            (StepProgress::Ahead, pause) => Some(format!("then {pause}")),
            (state, _) => Some(state.to_string()),
        };
        let (size, pods) = match step.replicas.parse::<u32>() {
            Ok(number) => (number.counted("Pod"), None),
            Err(_) => (step.replicas.clone(), step.pods.map(|it| it.counted("Pod"))),
        };
        let traffic = step.traffic.as_ref().map(|share| format!("traffic: {share}"));
        let words = pods.into_iter().chain(traffic).chain(state).collect::<Vec<_>>().join(", ");
        StepBar { size, filled, words }
    };
    steps.iter().map(bar).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_bar_fills_with_the_pods_that_its_own_step_adds() {
        let step = |replicas: &str, pods, pause: &str, state: &str| RolloutStep {
            step: 1,
            replicas: replicas.into(),
            pods: Some(pods),
            traffic: None,
            pause: pause.into(),
            state: StepProgress::from_name(state).unwrap(),
        };
        let steps = [
            step("2", 2, "approval", "done"),
            step("50%", 6, "approval", "updating"),
            step("50%", 6, "30s", ""),
            step("100%", 12, "none", ""),
        ];
        assert_eq!(bars(&steps, 3)[0].size, "2 Pods");
        let drawn: Vec<_> = bars(&steps, 3).into_iter().map(|it| (it.filled, it.words)).collect();
        let expected =
            [(100, "done"), (25, "6 Pods, updating"), (0, "6 Pods, then 30s"), (0, "12 Pods")];
        assert_eq!(drawn, expected.map(|(filled, words)| (filled, words.to_owned())));
    }
}
