//! The files in `tests/block-kit` are current, and every message keeps Slack's limits.

use std::path::Path;

use fakeservices::slack::check_message;
use jiff::{SignedDuration, Timestamp};
use proptest::prelude::*;
use serde_json::Value;
use slack::{CheckLine, MovingPod, Report, ReportState, render};

use crate::report;

/// The overview, then the pages.
fn rendered(report: &Report) -> Vec<Value> {
    let overview = render::overview(report, report.at - SignedDuration::from_secs(227));
    let all = [overview].into_iter().chain(render::pages(report)).map(|it| it.to_json());
    all.inspect(|message| assert_eq!(check_message(message), Ok(()), "{message:#}")).collect()
}

fn check_file(name: &str, report: Report) -> Vec<Value> {
    let messages = rendered(&Report {
        launched_by: "ci".into(),
        branch: "main".into(),
        commit: "9f31c2e".into(),
        release_url: "https://sluice.example.com/releases/42".into(),
        at: Timestamp::constant(1_767_268_800, 0),
        ..report
    });
    let path = Path::new(env!("CARGO_MANIFEST_DIR")).join(format!("tests/block-kit/{name}.json"));
    if std::env::var_os("SLUICE_BLOCK_KIT_WRITE").is_some() {
        std::fs::write(&path, format!("{:#}\n", Value::from(&messages[..])))
            .expect("a writable file");
    }
    let stored: Vec<Value> = serde_json::from_slice(&std::fs::read(path).expect(name)).expect(name);
    assert_eq!(messages, stored, "to update {name}.json, set SLUICE_BLOCK_KIT_WRITE=1");
    messages
}

#[test]
fn a_page_has_at_most_fifty_pods() {
    for (pods, pages) in [(1, 1), (50, 1), (51, 2), (1000, 20)] {
        assert_eq!(
            check_file(&format!("pods-{pods}"), report(ReportState::Running, pods)).len(),
            1 + pages
        );
    }
}

#[test]
fn the_domain_is_shown_as_text_until_the_end() {
    let shown =
        |state| rendered(&Report { domain: "<!here>".into(), ..report(state, 0) }).remove(0);
    let running = shown(ReportState::Running);
    assert!(running["text"].as_str().unwrap().contains("Updating &lt;!here&gt;"), "{running}");
    assert!(running["blocks"].to_string().contains("*Updating*\\n&lt;!here&gt;"), "{running}");
    assert!(!shown(ReportState::Done).to_string().contains("Updating"));
}

#[test]
fn the_traffic_is_shown_as_text_until_the_end() {
    let shown = |state| {
        let (style, traffic) = ("canary".into(), "header a=<!here>".into());
        rendered(&Report { style, traffic, routes: "service/web".into(), ..report(state, 0) })
            .remove(0)
    };
    let running = shown(ReportState::Running);
    let (text, blocks) = (running["text"].to_string(), running["blocks"].to_string());
    assert!(text.contains("Traffic to the new Pods: header a=&lt;!here&gt;"), "{text}");
    assert!(blocks.contains("new Pods*\\nheader a=&lt;!here&gt;"), "{blocks}");
    assert!(blocks.contains("*Style*\\ncanary"), "{blocks}");
    assert!(blocks.contains("*Routes*\\nservice/web"), "{blocks}");
    assert!(!shown(ReportState::Done).to_string().contains("Traffic"));
}

#[test]
fn warnings_are_shown_as_text_until_the_end() {
    let warnings = vec![format!("<!here> {}", "&".repeat(5_000)); 9];
    let shown =
        |state| rendered(&Report { warnings: warnings.clone(), ..report(state, 0) }).remove(0);
    let running = shown(ReportState::Running);
    for part in ["text", "blocks"] {
        assert!(running[part].to_string().contains("Warning: &lt;!here&gt;"), "{running}");
    }
    assert!(!shown(ReportState::Done).to_string().contains("Warning"));
}

#[test]
fn each_state_has_its_file() {
    for (state, updated, moving, reason) in [
        (ReportState::Running, 310, 2, "waiting for 2 Pods"),
        (ReportState::Paused, 310, 0, "To continue: `sluice resume rollout/web -n shop`"),
        (
            ReportState::AwaitingApproval,
            500,
            0,
            "To continue: `sluice approve rollout/web -n shop`",
        ),
        (
            ReportState::Blocked,
            310,
            0,
            "PodDisruptionBudget web allows no eviction; raise maxUnavailable",
        ),
        (ReportState::RollingBack, 800, 2, ""),
        (ReportState::Done, 500, 0, ""),
        (ReportState::Failed, 0, 2, "Pod web-0 is not ready: ImagePullBackOff; correct the image"),
        (ReportState::RolledBack, 1000, 0, ""),
        (ReportState::Closed, 310, 2, "A newer rollout followed."),
    ] {
        let step = (state == ReportState::AwaitingApproval).then_some((2, 3));
        let report =
            Report { percent: 50, updated, step, reason: reason.into(), ..report(state, moving) };
        check_file(&state.words().replace(' ', "-"), report);
    }
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(48))]

    #[test]
    fn no_text_breaks_a_limit_or_mentions_anybody(
        piece in "(<!channel>|<@U1>|<https://a\\|b>|[&<>`\n 🚀]|.){0,6}",
        repeats in prop_oneof![1..3usize, 100..400usize],
        pods in 0..60usize,
        updated: u32,
        replicas in 0..3u32,
    ) {
        let text = || piece.repeat(repeats);
        let pod = MovingPod { name: text(), state: text(), version: text(), node: text() };
        let check = CheckLine { name: text(), verdict: text(), detail: text() };
        let messages = rendered(&Report {
            checks: vec![check; pods % 12],
            name: text(), place: text(), reason: text(), from: text(), to: text(),
            launched_by: text(), branch: text(), commit: text(), release_url: text(),
            pods: vec![pod; pods], updated, replicas, ..report(ReportState::AwaitingApproval, 0)
        });
        let sections = messages[1..].iter().flat_map(|page| page["blocks"].as_array()).flatten();
        let lines = sections.filter_map(|it| it["text"]["text"].as_str()).flat_map(str::lines);
        prop_assert_eq!(lines.count(), pods);
        prop_assert!(!Value::from(messages).to_string().replace("<!date^", "").contains('<'));
    }
}
