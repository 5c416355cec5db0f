//! `sluice list`: the rollouts of a namespace, or of all.

use std::time::Duration;

use cluster::Clock;
use verbs::list::list_matching;
use verbs::read::require_namespace;
use verbs::{Session, VerbError};
use view::{Activity, ListedRollout};

use crate::connection::ConnectionArgs;
use crate::exit::{CommandResult, Exit};
use crate::out::{Format, Out};
use crate::screen::Screen;
use crate::show::line::argument;
use crate::show::list::{ListLayout, summary, table, warnings};

/// List rollouts, those in trouble first
#[derive(clap::Args, Debug)]
pub(crate) struct ListArgs {
    /// List all namespaces
    #[arg(short = 'A', long)]
    all_namespaces: bool,

    /// Only rollouts with these labels, such as team=data,tier!=test
    #[arg(short = 'l', long, value_name = "SELECTOR")]
    selector: Option<String>,

    /// Only rollouts that are stuck or failed, or idle with unready Pods
    #[arg(long)]
    stuck: bool,

    /// Only rollouts that wait for an approval or are paused; with --stuck, both
    #[arg(long)]
    waiting: bool,

    /// Watch for changes
    #[arg(short, long)]
    watch: bool,

    /// Output format
    #[arg(short, long, value_enum, value_name = "FORMAT", default_value = "text")]
    output: ListFormat,

    #[command(flatten)]
    connection: ConnectionArgs,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, clap::ValueEnum)]
enum ListFormat {
    /// A table.
    Text,
    /// A table with more columns.
    Wide,
    /// TYPE/NAME, one per line.
    Name,
    /// A JSON array; one rollout per line with --watch.
    Json,
    /// A YAML document.
    Yaml,
}

impl ListArgs {
    fn selects(&self, rollout: &ListedRollout) -> bool {
        match rollout.activity {
            _ if !self.stuck && !self.waiting => true,
            Activity::Stuck | Activity::Unready => self.stuck,
            Activity::Approval | Activity::Paused => self.waiting,
            Activity::Moving | Activity::Idle => false,
        }
    }
}

/// Time between two polls when following.
const POLL_INTERVAL: Duration = Duration::from_secs(1);

/// Runs the command.
pub(crate) async fn run(flags: &ListArgs, out: &mut Out) -> CommandResult {
    show(&flags.connection.open().await?, flags, out, &Clock::system()).await
}

async fn show(session: &Session, flags: &ListArgs, out: &mut Out, clock: &Clock) -> CommandResult {
    let namespace = (!flags.all_namespaces).then_some(session.namespace.as_str());
    let read = || list_matching(session, namespace, flags.selector.as_deref().unwrap_or_default());
    let mut all = read().await?;
    if all.is_empty() && !flags.all_namespaces && !flags.watch {
        require_namespace(session).await?;
    }
    let is_table = matches!(flags.output, ListFormat::Text | ListFormat::Wide);
    let mut screen = (flags.watch && is_table && out.is_terminal()).then(Screen::default);
    // Without a screen to redraw, a watch prints only the rows that changed.
    let mut printed = Vec::new();
    loop {
        let rows = all.iter().filter(|it| flags.selects(it) && !printed.contains(*it));
        let rows: Vec<ListedRollout> = rows.cloned().collect();
        if !is_table {
            print_data(&rows, flags, out)?;
        } else if screen.is_some() || !flags.watch || !rows.is_empty() {
            let (paint, now, wide) = (out.paint(), clock.now(), flags.output == ListFormat::Wide);
            let layout = ListLayout { namespaces: flags.all_namespaces, wide, room: out.room() };
            let table = table(&rows, layout, paint, now);
            let totals = warnings(&all, paint, now) + &summary(&all, rows.len());
            match &mut screen {
                // The screen cuts a long list off, so the totals go on top.
                Some(screen) => screen.draw(out, &(totals + &table))?,
                None => out.text(&(table + &totals))?,
            }
        }
        if !flags.watch {
            return Ok(Exit::Done);
        }
        if screen.is_none() {
            printed.clone_from(&all);
        }
        tokio::time::sleep(POLL_INTERVAL).await;
        match read().await {
            Err(VerbError::Unreachable(_)) => {}
            listed => all = listed?,
        }
    }
}

fn print_data(rows: &[ListedRollout], flags: &ListArgs, out: &mut Out) -> std::io::Result<()> {
    let format = if flags.output == ListFormat::Json { Format::Json } else { Format::Yaml };
    if flags.output == ListFormat::Name {
        rows.iter().try_for_each(|row| out.line(&argument(&row.summary)))
    } else if flags.watch {
        rows.iter().try_for_each(|row| out.change(format, row))
    } else {
        out.document(format, &rows, |_| String::new())
    }
}

#[cfg(test)]
mod tests {

    use fakeapi::web::{deployment_done, healthy, rollout_at};
    use fakeapi::{FakeApi, noon};
    use objects::Front;
    use serde_json::{Value, json};
    use verbs::resource;

    use super::*;
    use crate::testing::{OutputBuffer, flags};

    #[tokio::test(start_paused = true)]
    async fn rollouts_are_listed_with_where_they_are_and_why() {
        let buffer = OutputBuffer::default();
        let session = FakeApi::rolling_out().session();
        let flags = flags(&["-o", "wide"]);
        show(&session, &flags, &mut Out::to(buffer.clone()), &noon()).await.unwrap();
        insta::assert_snapshot!(buffer.text());
    }

    #[tokio::test(start_paused = true)]
    async fn checks_that_failed_or_are_inconclusive_are_stuck() {
        use fakeapi::checks::{by_percent, by_steps};
        let path = resource::collection(Front::StatefulsetRollout, Some("default"));
        for (verdict, stuck) in [("Failed", 2), ("Inconclusive", 2), ("Watching", 0)] {
            let api = FakeApi::in_steps_with(&by_steps(verdict), &fakeapi::web::deployment("v2"))
                .with(&path, &json!({"items": [by_percent(verdict)]}));
            let buffer = OutputBuffer::default();
            let out = &mut Out::to(buffer.clone());
            show(&api.session(), &flags(&["--stuck"]), out, &noon()).await.unwrap();
            assert_eq!(buffer.text().matches('✖').count(), stuck, "{}", buffer.text());
        }
    }

    #[tokio::test(start_paused = true)]
    async fn a_namespace_that_does_not_exist_is_no_empty_list() {
        let none = serde_json::json!({"items": []});
        let api = FakeApi::default()
            .with(&resource::collection(Front::StatefulsetRollout, Some("default")), &none)
            .with(&resource::collection(Front::Rollout, Some("default")), &none);
        let failure =
            show(&api.session(), &flags(&[]), &mut Out::nowhere(), &noon()).await.unwrap_err();
        assert_eq!(failure.exit(), Exit::Absent);
        assert!(failure.to_string().contains("namespace default does not exist"), "{failure}");
    }

    #[tokio::test(start_paused = true)]
    async fn rollouts_by_percent_and_by_steps_are_in_one_list() {
        let buffer = OutputBuffer::default();
        let percent = resource::collection(Front::StatefulsetRollout, Some("default"));
        let list = serde_json::json!({"items": [fakeapi::rollout()]});
        let releases = resource::collection(Front::BatchRelease, Some("default"));
        let own = serde_json::json!({"items": [fakeapi::web::standalone_release()]});
        let session = FakeApi::in_steps().with(&percent, &list).with(&releases, &own).session();
        let flags = flags(&["-o", "wide"]);
        show(&session, &flags, &mut Out::to(buffer.clone()), &noon()).await.unwrap();
        insta::assert_snapshot!(buffer.text());
    }

    #[tokio::test(start_paused = true)]
    async fn one_of_the_two_resources_is_enough() {
        let path_unknown = serde_json::json!({"kind": "Status", "apiVersion": "v1",
            "status": "Failure", "code": 404, "reason": "NotFound", "message": "no such path"});
        let percent = resource::collection(Front::StatefulsetRollout, Some("default"));
        let buffer = OutputBuffer::default();
        let session = FakeApi::in_steps().with(&percent, &path_unknown).session();
        show(&session, &flags(&[]), &mut Out::to(buffer.clone()), &noon()).await.unwrap();
        assert!(buffer.text().contains("\nweb "), "{}", buffer.text());
    }

    #[tokio::test(start_paused = true)]
    async fn warnings_are_shown() {
        crate::testing::check_warnings(async |session, out| {
            show(session, &flags(&[]), out, &noon()).await
        })
        .await;
    }

    const CAUSE: &str = "no progress for 600 s: 0 of 1 Pods of the step are ready; Pod web-x cannot \
                         pull the image registry.example.com/web:broken";

    /// A rollout of each activity, named so that the order by name is the wrong one.
    fn fleet() -> Session {
        let named = |name: &str, mut object: Value| {
            object["metadata"]["name"] = json!(name);
            object
        };
        let updating = json!({"currentStepState": "StepUpgrade"});
        let stuck = json!({"conditions": [{"type": "Stuck", "status": "True", "message": CAUSE,
            "reason": "ProgressDeadlineExceeded", "lastTransitionTime": "2026-11-29T11:45:00Z"}]});
        let (mut paused, mut unready, mut down) =
            (healthy("True"), healthy("True"), deployment_done());
        paused["spec"]["strategy"]["paused"] = json!(true);
        unready["spec"]["workloadRef"]["name"] = json!("down");
        down["status"]["readyReplicas"] = json!(0);
        let rollouts = [
            named("a", healthy("True")),
            named("b", rollout_at(&json!({}), &updating)),
            named("c", paused),
            named("d", fakeapi::web::rollout()),
            named("e", unready),
            named("f", rollout_at(&stuck, &updating)),
        ];
        let workloads = json!({"items": [deployment_done(), named("down", down)]});
        FakeApi::in_steps()
            .with(
                &resource::collection(Front::Rollout, Some("default")),
                &json!({"items": rollouts}),
            )
            .with("/apis/apps/v1/namespaces/default/deployments", &workloads)
            .session()
    }

    async fn listed(session: &Session, arguments: &[&str]) -> String {
        let buffer = OutputBuffer::default();
        show(session, &flags(arguments), &mut Out::to(buffer.clone()), &noon()).await.unwrap();
        buffer.text()
    }

    #[tokio::test(start_paused = true)]
    async fn trouble_comes_first_with_its_whole_cause() {
        insta::assert_snapshot!(listed(&fleet(), &[]).await);
        let rollouts = list_matching(&fleet(), Some("default"), "").await.unwrap();
        let layout = ListLayout { namespaces: false, wide: false, room: 80 };
        let narrow = table(&rollouts, layout, Out::nowhere().paint(), noon().now());
        assert!(narrow.lines().all(|line| line.chars().count() <= 80), "{narrow}");
        assert!(narrow.replace("\n    ", " ").contains(CAUSE), "{narrow}");
    }

    #[tokio::test(start_paused = true)]
    async fn filters_select_by_activity() {
        assert_eq!(listed(&fleet(), &["--stuck", "-oname"]).await, "rollout/e\nrollout/f\n");
        assert_eq!(listed(&fleet(), &["--waiting", "-oname"]).await, "rollout/c\nrollout/d\n");
        assert!(listed(&fleet(), &["--stuck", "--waiting"]).await.contains("6 rollouts (4 shown)"));
    }

    #[tokio::test(start_paused = true)]
    async fn a_statefulset_rollout_has_the_same_activities() {
        for (phase, updated, ready, state, expect) in [
            ("RolloutFailed", 2, 3, "Broken", "stuck"),
            ("RolloutPaused", 3, 4, "Updated", "stuck"),
            ("RolloutDone", 4, 3, "Starting", "unready"),
            ("RolloutDone", 4, 4, "Broken", "unready"),
            ("RolloutDone", 2, 4, "Updated", "approval"),
            ("RolloutDone", 4, 4, "Updated", "idle"),
        ] {
            let mut rollout = fakeapi::rollout();
            rollout["status"]["phase"] = json!(phase);
            rollout["status"]["updatedReplicas"] = json!(updated);
            rollout["status"]["readyReplicas"] = json!(ready);
            rollout["status"]["Pods"] = json!([{"name": "tester-3", "state": state}]);
            let path = resource::collection(Front::StatefulsetRollout, Some("default"));
            let session = FakeApi::default().with(&path, &json!({"items": [rollout]})).session();
            let list: Value = serde_json::from_str(&listed(&session, &["-ojson"]).await).unwrap();
            assert_eq!(list[0]["activity"], expect, "{phase}");
        }
    }

    #[tokio::test(start_paused = true)]
    async fn a_selector_is_applied_by_the_server() {
        let session = fakeapi::embedded::embedded().await;
        fakeapi::embedded::rollout(&session, "Deployment", &json!({}), &json!({})).await;
        assert_eq!(listed(&session, &["-l", "team notin (a)", "-oname"]).await, "rollout/web\n");
        assert_eq!(listed(&session, &["-l", "team=a"]).await, "no rollouts\n");
    }

    #[tokio::test(start_paused = true)]
    async fn a_pod_that_cannot_start_is_stuck_before_the_deadline() {
        for (why, expect) in [(": ImagePullBackOff", "rollout/web\n"), ("", "")] {
            let message = format!(
                "BatchRelease is at state Verifying, rollout-id a, step 2, Pod a is not ready{why}"
            );
            let canary = json!({"currentStepState": "StepUpgrade", "message": message});
            let api = FakeApi::in_steps_with(&rollout_at(&json!({}), &canary), &deployment_done());
            assert_eq!(listed(&api.session(), &["--stuck", "-oname"]).await, expect);
        }
    }

    #[tokio::test(start_paused = true)]
    async fn text_from_the_cluster_stays_text() {
        crate::testing::check_printable(async |session, out| {
            show(session, &flags(&["-o", "wide"]), out, &noon()).await
        })
        .await;
    }
}
