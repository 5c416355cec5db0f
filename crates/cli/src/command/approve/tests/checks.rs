//! Approvals of a step that has checks.

use fakeapi::checks::{by_percent, by_steps};

use super::*;

const TESTER: &str =
    "/apis/bedrock.operator.slack.com/v1/namespaces/default/statefulsetrollouts/tester";

fn serving(rollout: &Value) -> FakeApi {
    match rollout["kind"].as_str() {
        Some("Rollout") => FakeApi::in_steps_with(rollout, &deployment("v2")),
        _ => FakeApi::rolling_out().with(TESTER, rollout),
    }
}

#[tokio::test(start_paused = true)]
async fn an_early_approval_says_that_it_waits_for_the_pass() {
    for (rollout, arguments, says) in [
        (by_steps("Watching"), &["web"][..], "comes next once the checks have passed\n"),
        (by_steps("Inconclusive"), &["web"], "comes next once the checks have passed\n"),
        (by_steps("Passed"), &["web"], "comes next\n"),
        (by_steps("Failed"), &["web", "--step=1"], "to step 1; Pods that"),
        (by_percent("Watching"), &["tester", "--percent=75"], "once the checks of 50% have passed"),
        (by_percent("Failed"), &["tester", "--percent=25"], "to 25%; updated Pods"),
    ] {
        let api = serving(&rollout);
        let text = approved(&api, arguments).await.unwrap();
        assert!(text.contains(says), "{text}");
        assert_eq!(api.patches().len(), 1);
    }
}

#[tokio::test(start_paused = true)]
async fn a_failed_step_is_refused_with_the_three_ways_out() {
    for (rollout, arguments, name) in [
        (by_steps("Failed"), &["web"][..], "rollout/web"),
        (by_steps("Failed"), &["web", "--step=3"], "rollout/web"),
        (by_steps("Failed"), &["web", "--allow-idle"], "rollout/web"),
        (by_percent("Failed"), &["tester"], "statefulsetrollout/tester"),
        (by_percent("Failed"), &["tester", "--percent=75"], "statefulsetrollout/tester"),
    ] {
        let api = serving(&rollout);
        let text = approved(&api, arguments).await.unwrap_err();
        for says in [
            "the limit is 0.86".to_owned(),
            format!("\n  sluice abort {name} -n default\n"),
            format!("\n  sluice retry {name} -n default\n"),
            format!("\n  sluice approve {name} -n default --skip-checks --note REASON"),
        ] {
            assert!(text.contains(&says), "{says} in {text}");
        }
        assert_eq!(api.patches().len(), 0);
    }
}

#[tokio::test(start_paused = true)]
async fn a_waiver_names_its_step_and_follows_the_approval() {
    let waiver = |step: &str| {
        json!({"metadata": {"annotations":
            {"sluice.dev/skip-check": step, "sluice.dev/skip-check-note": "known"}}})
    };
    let approval = json!({"metadata": {"resourceVersion": "88"},
        "status": {"canaryStatus": {"currentStepState": "StepReady"}}});
    let mut moving = by_steps("Inconclusive");
    moving["status"]["canaryStatus"]["currentStepState"] = json!("StepUpgrade");
    for (rollout, name, writes, says) in [
        (
            by_steps("Failed"),
            "web",
            vec![approval.clone(), waiver("bbb/2")],
            "step 2; step 2 of 3 is approved",
        ),
        (moving, "web", vec![waiver("bbb/2")], "goes on without the checks of step 2\n"),
        (by_steps("Passed"), "web", vec![approval], "has nothing to waive"),
        (by_percent("Failed"), "tester", vec![waiver("bbb/50")], "without the checks of 50%\n"),
    ] {
        let api = serving(&rollout);
        let text = approved(&api, &[name, "--skip-checks", "--note", " known "]).await.unwrap();
        assert!(text.contains(says), "{text}");
        assert_eq!(api.patches(), writes);
    }
    let api = FakeApi::in_steps();
    let text = approved(&api, &["web", "--skip-checks", "--note=known"]).await.unwrap_err();
    assert!(text.contains("has no checks to skip") && api.patches().is_empty(), "{text}");
}

#[test]
fn a_waiver_needs_a_note_and_a_note_a_waiver() {
    let long = format!("--note={}", "x".repeat(NOTE_BYTES + 1));
    for arguments in [
        &["web", "--skip-checks"][..],
        &["web", "--note=why"],
        &["web", "--skip-checks", "--note= "],
        &["web", "--skip-checks", &long],
    ] {
        let command = clap::Command::new("approve").no_binary_name(true);
        let command = <ApproveArgs as clap::Args>::augment_args(command);
        assert!(command.try_get_matches_from(arguments).is_err(), "{arguments:?}");
    }
}
