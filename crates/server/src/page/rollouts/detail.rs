//! The screen of one rollout.

use askama::Template;
use axum::response::Response;
use release::model::{
    Activity, RolloutAction, RolloutDetail, RolloutKey, RolloutOffer, RolloutStep,
};

use super::text::DetailText;
use crate::Problem;
use crate::http::Segments;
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
#[derive(Debug, PartialEq)]
struct StepBar {
    /// Percent of the Pods that the step adds.
    filled: u32,
    words: String,
}

pub(super) async fn show<S: Site>(
    frame: Frame<S>,
    Segments(key): Segments<RolloutKey>,
) -> Result<Response, Problem> {
    let mut rollout = frame.server.rollouts().await?.detail(&frame.caller, &key).await?;
    // The way on, the way back, the rest.
    rollout.offers.sort_by_key(|offer| match offer.action {
        RolloutAction::Resume | RolloutAction::Approve => 0,
        RolloutAction::Rollback => 1,
        RolloutAction::Retry | RolloutAction::Pause => 2,
    });
    let reports = rollout.may_read_logs.then(|| format!("{}/pods/", rollout.row.path()));
    let grid = std::mem::take(&mut rollout.pods);
    let pods = PodSection::new(grid, &frame.url, rollout.pod_command.clone())
        .map(|pods| PodSection { cluster: key.cluster, reports, ..pods });
    render(&DetailScreen { frame, rollout, pods })
}

impl<S: Site> DetailScreen<S> {
    fn is_on_server(&self) -> bool {
        S::IS_SERVER
    }

    fn bars(&self) -> Vec<StepBar> {
        bars(&self.rollout.steps, self.rollout.row.updated)
    }

    fn is_current(&self, step: &RolloutStep) -> bool {
        self.rollout.current_step().is_some_and(|index| self.rollout.steps[index] == *step)
    }

    fn is_primary(&self, offer: &RolloutOffer) -> bool {
        let main = match self.rollout.row.activity {
            Activity::Stuck | Activity::Unready => RolloutAction::Rollback,
            Activity::Approval => RolloutAction::Approve,
            Activity::Paused => RolloutAction::Resume,
            Activity::Moving | Activity::Idle => return false,
        };
        offer.action == main && offer.refused.is_none()
    }

    /// Nothing says whether a cluster is production, so it is taken to be.
    fn confirms(&self, offer: &RolloutOffer) -> bool {
        matches!(offer.action, RolloutAction::Approve | RolloutAction::Rollback)
    }

    /// Why buttons are off.
    fn refusals(&self) -> String {
        let refused = self.rollout.offers.iter().filter_map(|offer| offer.refused.as_ref());
        let mut messages: Vec<_> = refused.map(|it| it.message.as_str()).collect();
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
        let filled = match step.state.as_str() {
            "" => 0,
            "done" => 100,
            _ => (added * 100).checked_div(adds).unwrap_or(100),
        };
        let state = match (step.state.as_str(), step.pause.as_str()) {
            ("", "none") => None,
            ("", pause) => Some(format!("then {pause}")),
            (state, _) => Some(state.to_owned()),
        };
        // A step that is given as a number has said it already.
        let pods = step.pods.filter(|_| step.replicas.ends_with('%')).map(|it| it.counted("Pod"));
        StepBar { filled, words: pods.into_iter().chain(state).collect::<Vec<_>>().join(", ") }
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
            pause: pause.into(),
            state: state.into(),
        };
        let steps = [
            step("2", 2, "approval", "done"),
            step("50%", 6, "approval", "updating"),
            step("50%", 6, "30s", ""),
            step("100%", 12, "none", ""),
        ];
        let drawn: Vec<_> = bars(&steps, 3).into_iter().map(|it| (it.filled, it.words)).collect();
        let expected =
            [(100, "done"), (25, "6 Pods, updating"), (0, "6 Pods, then 30s"), (0, "12 Pods")];
        assert_eq!(drawn, expected.map(|(filled, words)| (filled, words.to_owned())));
    }
}
