//! `sluice get`: one rollout as a tree, once or live.

use std::time::Duration;

use cluster::Clock;
use jiff::Timestamp;
use verbs::detail::AnyView;
use verbs::find::{FoundRollout, find};
use verbs::name::RolloutName;
use verbs::{Session, VerbError};

use crate::connection::ConnectionArgs;
use crate::exit::{CommandResult, Exit};
use crate::out::{Format, Out};
use crate::screen::Screen;
use crate::show::paint::Paint;
use crate::show::{self, tree};

/// Show a rollout with its workload, steps, revisions and Pods
#[derive(clap::Args, Debug)]
pub(crate) struct GetArgs {
    /// The rollout, as NAME or TYPE/NAME
    #[arg(value_name = "NAME", value_parser = verbs::name::object)]
    name: RolloutName,

    /// Watch for changes
    #[arg(short, long)]
    watch: bool,

    /// Output format
    #[arg(short, long, value_enum, value_name = "FORMAT", default_value = "text")]
    output: Format,

    #[command(flatten)]
    connection: ConnectionArgs,
}

/// Time between two polls when following.
const POLL_INTERVAL: Duration = Duration::from_secs(1);

/// Runs the command.
pub(crate) async fn run(flags: &GetArgs, out: &mut Out) -> CommandResult {
    show(&flags.connection.open().await?, flags, out, &Clock::system()).await
}

fn render(view: &AnyView, paint: Paint, room: usize, now: Timestamp, wide: bool) -> String {
    match view {
        AnyView::StatefulsetRollout(view) => tree::tree(view, paint, room, now, wide),
        AnyView::Rollout(view) => show::rollout::tree(view, paint, room, now, wide),
        AnyView::BatchRelease(view) => show::batch_release::text(view, paint, room, now),
    }
}

async fn show(session: &Session, flags: &GetArgs, out: &mut Out, clock: &Clock) -> CommandResult {
    let wide = flags.output == Format::Wide;
    let mut found = find(session, &flags.name).await?;
    let mut view = AnyView::read(session, &found).await?;
    if !flags.watch {
        let (room, now) = (out.room(), clock.now());
        out.document(flags.output, &view, |paint| render(&view, paint, room, now, wide))?;
        return Ok(Exit::Done);
    }
    let mut screen = Screen::default();
    let mut shown: Option<AnyView> = None;
    loop {
        let text = matches!(flags.output, Format::Text | Format::Wide);
        if text && out.is_terminal() {
            let text = render(&view, out.paint(), out.room(), clock.now(), wide);
            screen.draw(out, &text)?;
        } else if shown.as_ref() != Some(&view) {
            out.change(flags.output, &view)?;
            if text {
                let gap = if shown.is_some() { "\n" } else { "" };
                let text = render(&view, out.paint(), out.room(), clock.now(), wide);
                out.text(&format!("{gap}{text}"))?;
            }
            shown = Some(view.clone());
        }
        tokio::time::sleep(POLL_INTERVAL).await;
        let again = async {
            let found = found.reload(session).await?;
            let view = AnyView::read(session, &found).await?;
            Ok::<(FoundRollout, AnyView), VerbError>((found, view))
        };
        match again.await {
            Ok(now) => (found, view) = now,
            // A server that is away for a while comes back; the last view stays.
            Err(VerbError::Unreachable(_)) => {}
            Err(failure) => return Err(failure.into()),
        }
    }
}

#[cfg(test)]
mod tests {

    use fakeapi::{FakeApi, noon};

    use super::*;
    use crate::testing::{OutputBuffer, flags};

    async fn shown(arguments: &[&str]) -> String {
        let buffer = OutputBuffer::default();
        let session = FakeApi::rolling_out().session();
        let flags = flags(arguments);
        show(&session, &flags, &mut Out::to(buffer.clone()), &noon()).await.unwrap();
        buffer.text()
    }

    #[tokio::test(start_paused = true)]
    async fn a_rollout_is_a_tree_of_revisions_and_pods() {
        insta::assert_snapshot!(shown(&["tester"]).await);
    }

    #[tokio::test(start_paused = true)]
    async fn the_tree_is_one_json_document() {
        let json = shown(&["tester", "-o", "json"]).await;
        let value: serde_json::Value = serde_json::from_str(&json).unwrap();
        insta::assert_yaml_snapshot!(value);
    }

    async fn by_steps(arguments: &[&str]) -> String {
        let buffer = OutputBuffer::default();
        let session = FakeApi::in_steps().session();
        let flags = flags(arguments);
        show(&session, &flags, &mut Out::to(buffer.clone()), &noon()).await.unwrap();
        buffer.text()
    }

    #[tokio::test(start_paused = true)]
    async fn a_rollout_by_steps_has_its_plan_above_the_tree() {
        insta::assert_snapshot!(by_steps(&["web"]).await);
    }

    #[tokio::test(start_paused = true)]
    async fn a_rollout_by_steps_is_one_json_document() {
        let json = by_steps(&["deployment/web", "-o", "json"]).await;
        let value: serde_json::Value = serde_json::from_str(&json).unwrap();
        insta::assert_yaml_snapshot!(value);
    }

    async fn checked(rollout: &serde_json::Value, arguments: &[&str]) -> String {
        let buffer = OutputBuffer::default();
        let path =
            "/apis/bedrock.operator.slack.com/v1/namespaces/default/statefulsetrollouts/tester";
        let api = match rollout["kind"].as_str() {
            Some("Rollout") => FakeApi::in_steps_with(rollout, &fakeapi::web::deployment("v2")),
            _ => FakeApi::rolling_out().with(path, rollout),
        };
        let out = &mut Out::to(buffer.clone());
        show(&api.session(), &flags(arguments), out, &noon()).await.unwrap();
        buffer.text()
    }

    #[tokio::test(start_paused = true)]
    async fn checks_have_their_table_the_time_left_and_the_ways_out() {
        use fakeapi::checks::{by_percent, by_steps};
        let mut headers = String::new();
        for (rollout, name, end) in [
            (by_steps("Watching"), "web", "\nSTEP "),
            (by_steps("Inconclusive"), "web", "\nSTEP "),
            (by_steps("Failed"), "web", "\nSTEP "),
            (by_percent("Failed"), "tester", "\nNAME "),
        ] {
            headers += checked(&rollout, &[name]).await.split_once(end).unwrap().0;
            headers += "-----\n";
        }
        insta::assert_snapshot!(headers);
    }

    #[tokio::test(start_paused = true)]
    async fn the_document_has_the_checks_with_their_looks() {
        use fakeapi::checks::{by_percent, by_steps};
        for (rollout, name) in [(by_steps("Failed"), "web"), (by_percent("Failed"), "tester")] {
            let json = checked(&rollout, &[name, "-o", "json"]).await;
            let view: serde_json::Value = serde_json::from_str(&json).unwrap();
            assert_eq!(view["check"]["checks"][0], rollout["status"]["check"]["checks"][0]);
            assert_eq!(view["check"]["verdict"], "Failed");
        }
    }

    #[tokio::test(start_paused = true)]
    async fn the_style_and_the_traffic_are_shown_with_those_of_each_step() {
        let rollout = fakeapi::web::blue_green();
        insta::assert_snapshot!(checked(&rollout, &["web"]).await);
        let json = checked(&rollout, &["web", "-o", "json"]).await;
        let view: serde_json::Value = serde_json::from_str(&json).unwrap();
        let share = serde_json::json!({"weight": 20, "matches": ["header user=tester"]});
        assert_eq!((&view["traffic"], &view["plan"][1]["traffic"]), (&share, &share));
        assert_eq!(view["style"], "blue-green");
    }

    #[tokio::test(start_paused = true)]
    async fn the_share_is_the_effective_one_or_is_called_configured() {
        use serde_json::{Value, json};
        for (share, words, document) in [
            (json!({"updated": 62, "stable": 38}), "62%", json!({"weight": 62})),
            (
                json!({"abandoned": 30, "failing": 20, "unverified": true}),
                "0% (20% failing, 30% to an abandoned revision, unverified)",
                json!({"weight": 0, "abandoned": 30, "failing": 20, "unverified": true}),
            ),
            (
                Value::Null,
                "header user=tester, and 20% of the rest (configured weight)",
                json!({"weight": 20, "matches": ["header user=tester"], "configured": true}),
            ),
        ] {
            let mut rollout = fakeapi::web::blue_green();
            rollout["status"]["trafficShare"] = share;
            let text = checked(&rollout, &["web"]).await;
            assert!(text.contains(&format!("to the new Pods: {words}\n")), "{text}");
            let json = checked(&rollout, &["web", "-o", "json"]).await;
            assert_eq!(serde_json::from_str::<Value>(&json).unwrap()["traffic"], document);
        }
    }

    #[tokio::test(start_paused = true)]
    async fn a_divergence_and_warnings_about_traffic_come_with_commands() {
        use serde_json::json;
        let mut rollout = fakeapi::web::blue_green();
        rollout["spec"]["strategy"]["blueGreen"]["steps"][1]["pause"] = json!({"duration": 60});
        rollout["status"]["trafficWarnings"] =
            json!([{"reason": "SharedBudget", "message": "both"}]);
        rollout["status"]["conditions"].as_array_mut().unwrap().push(json!(
            {"type": "TrafficDiverged", "status": "True", "reason": "RoutingUndone", "message": "why"}
        ));
        let text = checked(&rollout, &["web"]).await;
        for part in [
            "(diverged)",
            "its pause stands still",
            "RoutingUndone: why",
            "--show-managed-fields",
            "SharedBudget: both",
            "get pdb",
        ] {
            assert!(text.contains(part), "{part} in {text}");
        }
    }

    #[tokio::test(start_paused = true)]
    async fn a_block_by_services_or_routes_has_its_way_out() {
        for (reason, phase, command, edits) in [
            ("TrafficForbidden", "Healthy", "--set trafficRouting.enabled=true", false),
            ("NotServed", "Progressing", r#"{"changeID":"upgrade-"#, false),
            ("TrafficTargetNotFound", "Healthy", "get service/web ingress/shop -n", true),
            ("CannotRoute", "Progressing", "get service/web ingress/shop -o yaml", false),
        ] {
            let mut rollout = fakeapi::web::blue_green();
            rollout["status"]["phase"] = phase.into();
            rollout["status"]["conditions"].as_array_mut().unwrap().push(serde_json::json!(
                {"type": "Blocked", "status": "True", "reason": reason, "message": "why"}
            ));
            let workload = fakeapi::web::deployment_done();
            let (api, buffer) =
                (FakeApi::in_steps_with(&rollout, &workload), OutputBuffer::default());
            let out = &mut Out::to(buffer.clone());
            show(&api.session(), &flags(&["web"]), out, &noon()).await.unwrap();
            let text = buffer.text();
            assert!(text.contains(command) && text.contains("kubectl edit") == edits, "{text}");
        }
    }

    #[tokio::test(start_paused = true)]
    async fn a_batch_release_of_ones_own_is_shown_with_its_batches() {
        let buffer = OutputBuffer::default();
        let path = "/apis/rollouts.kruise.io/v1beta1/namespaces/default/batchreleases/own";
        let own = fakeapi::web::standalone_release();
        let session = FakeApi::in_steps().with(path, &own).session();
        let out = &mut Out::to(buffer.clone());
        show(&session, &flags(&["br/own"]), out, &noon()).await.unwrap();
        insta::assert_snapshot!(buffer.text());
    }

    #[tokio::test(start_paused = true)]
    async fn pods_that_start_normally_raise_no_alarm() {
        use view::pod::PodHealth::{Pending, Starting, Trouble};
        let mut workload = fakeapi::web::deployment_done();
        workload["status"]["readyReplicas"] = 0.into();
        let session = FakeApi::in_steps_with(&fakeapi::web::healthy("True"), &workload).session();
        let found =
            verbs::find::find(&session, &verbs::name::object("web").unwrap()).await.unwrap();
        let mut view = AnyView::read(&session, &found).await.unwrap();
        let now = noon().now();
        for (state, age, restarts, phase) in [
            (Pending, 1, None, "◌ Unready"),
            (Starting, 59, None, "◌ Unready"),
            (Starting, 60, None, "✖ Unready"),
            (Starting, 5, Some(1), "✖ Unready"),
            (Trouble("ErrImagePull".into()), 5, None, "✖ Unready"),
        ] {
            let AnyView::Rollout(rollout) = &mut view else { panic!("web is a Rollout") };
            for pod in rollout.revisions.iter_mut().flat_map(|it| &mut it.pods) {
                (pod.state, pod.restarts) = (state.clone(), restarts);
                pod.created = now - jiff::SignedDuration::from_secs(age);
            }
            let text = render(&view, crate::show::paint::Paint { on: false }, 100, now, false);
            assert_eq!(text.matches(phase).count(), 2, "{text}");
        }
    }

    #[tokio::test(start_paused = true)]
    async fn warnings_are_shown() {
        crate::testing::check_warnings(async |session, out| {
            show(session, &flags(&["web"]), out, &noon()).await
        })
        .await;
    }

    #[tokio::test(start_paused = true)]
    async fn text_from_the_cluster_stays_text() {
        crate::testing::check_printable(async |session, out| {
            show(session, &flags(&["tester", "-o", "wide"]), out, &noon()).await
        })
        .await;
    }
}
