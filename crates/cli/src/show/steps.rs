//! Renders the steps of a release as a table.

use view::plan::{StepProgress, StepView};

use super::paint::{Paint, Tone};
use super::table::{Cell, columns, toned};

/// The table.
pub(crate) fn table(steps: &[StepView], paint: Paint) -> String {
    let routed = steps.iter().any(|step| step.traffic.is_some());
    let row = |step: &StepView| -> Vec<Cell> {
        let tone = match step.state {
            StepProgress::Done => Tone::Good,
            StepProgress::CheckFailed => Tone::Bad,
            StepProgress::Ahead => Tone::Faint,
            _ => Tone::Busy,
        };
        let number = |number: Option<u32>| number.map(|n| n.to_string()).unwrap_or_default();
        let adds = step.adds.map(|adds| format!("+{adds}")).unwrap_or_default();
        let mut cells = vec![
            step.step.to_string().into(),
            step.replicas.as_str().into(),
            number(step.pods).into(),
            adds.into(),
        ];
        cells.extend(routed.then(|| traffic(step)));
        cells.extend([step.pause.as_str().into(), toned(tone, step.state.name())]);
        cells
    };
    let rows: Vec<Vec<Cell>> = steps.iter().map(row).collect();
    let mut heading = vec!["STEP", "REPLICAS", "PODS", "ADDS"];
    heading.extend(routed.then_some("TRAFFIC").into_iter().chain(["PAUSE", "STATE"]));
    columns(paint, &heading, &rows)
}

/// A step's cell under TRAFFIC. Without routing, requests spread over all Pods.
pub(crate) fn traffic(step: &StepView) -> Cell {
    step.traffic.as_ref().map_or("by Pods".to_owned(), ToString::to_string).into()
}

#[cfg(test)]
mod tests {

    use serde_json::json;

    use super::*;

    use objects::Kind;
    use resources::rollout::StepPlan;
    use view::plan::{steps, targets};
    use view::state::RolloutState;

    fn plan(sizes: &serde_json::Value) -> StepPlan {
        let steps: Vec<_> = sizes
            .as_array()
            .unwrap()
            .iter()
            .map(|size| json!({"replicas": size, "pause": {"duration": 30}}))
            .collect();
        StepPlan::of_canary(&serde_json::from_value(json!({"steps": steps})).unwrap()).unwrap()
    }

    #[test]
    fn a_step_comes_to_pods_as_its_kind_rounds() {
        let check = |sizes: serde_json::Value, kind, replicas, expect: &[u32]| {
            assert_eq!(
                targets(&plan(&sizes), Some(kind), replicas),
                expect,
                "{sizes} of {replicas}"
            );
        };
        check(json!([1, "50%", "100%"]), Kind::Deployment, 5, &[1, 3, 5]);
        check(json!(["20%", 5, "100%"]), Kind::StatefulSet, 10, &[2, 5, 10]);
        check(json!(["99%", "100%"]), Kind::Deployment, 3, &[2, 3]);
        check(json!(["99%", "100%"]), Kind::DaemonSet, 3, &[3, 3]);
        check(json!(["20%", 5]), Kind::Deployment, 100, &[20, 20]);
    }

    #[test]
    fn the_table_says_what_each_step_means_and_where_it_stands() {
        let plan = plan(&json!([1, "50%", "100%"]));
        let kind = Some(Kind::Deployment);
        let text = |state: &RolloutState| {
            table(&steps(&plan, kind, Some(5.into()), Some(state)), Paint { on: false })
        };
        insta::assert_snapshot!(text(&RolloutState::TimedPause(2, None)), @r"
        STEP  REPLICAS  PODS  ADDS  PAUSE  STATE
        1     1         1     +1    30s    done
        2     50%       3     +2    30s    pauses
        3     100%      5     +2    none
        ");
        assert!(!text(&RolloutState::Healthy).contains("done"));
    }
}
