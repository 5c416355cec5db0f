//! `sluice describe`: everything there is to know about one rollout.

mod events;

use cluster::Clock;
use engine::front::rollout;
use jiff::Timestamp;
use objects::Front;
use resources::rollout::BatchRelease;
use resources::slack::SLACK_FAILING;
use resources::statefulset_rollout::NOT_CALLED_BACK;
use serde::Serialize;
use serde_json::{Value, json};
use verbs::detail::batch_release::BatchReleaseView;
use verbs::detail::rollout::RolloutView;
use verbs::detail::statefulset_rollout::StatefulsetRolloutView;
use verbs::detail::workload::RevisionView;
use verbs::facts::StatefulsetRolloutFacts;
use verbs::facts::rollout::RolloutFacts;
use verbs::facts::workload::WorkloadFacts;
use verbs::find::{FoundRollout, find, workload};
use verbs::name::RolloutName;
use verbs::read::decoded;
use verbs::{Session, resource};
use view::age::age;
use view::plan::StepView;

use self::events::EventView;
use crate::connection::ConnectionArgs;
use crate::exit::{CommandResult, Exit, Failure};
use crate::out::{Out, PlainFormat};
use crate::show;
use crate::show::paint::{Paint, Tone};
use crate::show::steps::table;
use crate::show::table::{Cell, columns, toned};
use crate::show::tree::{header, info, mark};

/// Show all about a rollout: spec, steps, conditions, budgets, revisions, Pods, Events
#[derive(clap::Args, Debug)]
pub(crate) struct DescribeArgs {
    /// The rollout, as NAME or TYPE/NAME
    #[arg(value_name = "NAME", value_parser = verbs::name::object)]
    name: RolloutName,

    /// Output format
    #[arg(short, long, value_enum, value_name = "FORMAT", default_value = "text")]
    output: PlainFormat,

    #[command(flatten)]
    connection: ConnectionArgs,
}

/// The output of `describe`.
#[derive(Debug, Serialize)]
struct Description {
    /// What `get` shows, as a document.
    #[serde(flatten)]
    view: Value,
    /// The spec without what is shown elsewhere: the StatefulSet, the steps.
    spec: Value,
    /// `status.conditions`.
    conditions: Value,
    /// `status.buildMetadata`.
    #[serde(skip_serializing_if = "Value::is_null")]
    build: Value,
    /// What the BatchRelease of a Rollout says.
    #[serde(skip_serializing_if = "Value::is_null")]
    release: Value,
    /// Events of the rollout, its BatchRelease, its workload and some unready Pods, oldest first.
    events: Vec<EventView>,
    #[serde(skip)]
    parts: TextSections,
}

/// The sections that only the text output has.
#[derive(Debug, Default)]
struct TextSections {
    header: String,
    steps: Vec<StepView>,
    revisions: Vec<RevisionView>,
}

/// Runs the command.
pub(crate) async fn run(flags: &DescribeArgs, out: &mut Out) -> CommandResult {
    show(&flags.connection.open().await?, flags, out, &Clock::system()).await
}

async fn show(
    session: &Session,
    flags: &DescribeArgs,
    out: &mut Out,
    clock: &Clock,
) -> CommandResult {
    let found = find(session, &flags.name).await?;
    let (paint, room, now) = (out.paint(), out.room(), clock.now());
    let described = match found.front {
        Front::StatefulsetRollout => {
            of_statefulset_rollout(session, &found, paint, room, now).await?
        }
        Front::Rollout => of_rollout(session, &found, paint, room, now).await?,
        Front::BatchRelease | Front::TrafficRouting => {
            of_release(session, &found, paint, room, now).await?
        }
    };
    out.document(flags.output.into(), &described, |paint| text(&described, paint, now))?;
    Ok(Exit::Done)
}

async fn of_statefulset_rollout(
    session: &Session,
    found: &FoundRollout,
    paint: Paint,
    room: usize,
    now: Timestamp,
) -> Result<Description, Failure> {
    let mut facts = StatefulsetRolloutFacts::fetch(session, found.raw.clone()).await?;
    let mut view = StatefulsetRolloutView::diagnosed(session, found, &mut facts).await;
    view.summary.warnings.extend(verbs::caveat::of_statefulset_rollout(session, &facts).await);
    let mut spec = facts.raw["spec"].clone();
    if let Some(spec) = spec.as_object_mut() {
        spec.remove("statefulset");
    }
    let mut build = facts.raw["status"]["buildMetadata"].clone();
    if let Some(Value::String(origin)) = build.get_mut("origin") {
        *origin = bedrock::without_credentials(origin);
    }
    Ok(Description {
        view: serde_json::to_value(&view).unwrap_or_default(),
        spec,
        conditions: facts.raw["status"]["conditions"].clone(),
        build,
        release: Value::Null,
        events: events::read(session, &uids(found, facts.workload.as_ref(), None)).await?,
        parts: TextSections {
            header: header(&view, paint, room, now),
            steps: Vec::new(),
            revisions: view.revisions,
        },
    })
}

async fn of_rollout(
    session: &Session,
    found: &FoundRollout,
    paint: Paint,
    room: usize,
    now: Timestamp,
) -> Result<Description, Failure> {
    let mut facts = RolloutFacts::fetch(session, found.raw.clone()).await?;
    let mut view = RolloutView::diagnosed(session, found, &mut facts).await;
    view.summary.warnings.extend(verbs::caveat::of_rollout(session, &facts).await);
    let mut spec = facts.raw["spec"]["strategy"].clone();
    if let Some(strategy) = spec.as_object_mut() {
        for settings in strategy.values_mut().filter_map(Value::as_object_mut) {
            settings.remove("steps");
        }
        strategy.retain(|_, value| *value != json!({}));
    }
    let path = format!(
        "{}/{}",
        resource::collection(Front::BatchRelease, Some(&found.namespace)),
        found.name
    );
    let title = format!("batchrelease {}/{}", found.namespace, found.name);
    let batches = session.find(&path, &title).await?;
    let said = batches.as_ref().map_or(Value::Null, |raw| {
        let status = &raw["status"];
        let mut said = json!({
            "phase": status["phase"],
            "batch": status["canaryStatus"]["currentBatch"].as_i64().map(|batch| batch + 1),
            "state": status["canaryStatus"]["batchState"],
            "message": status["message"],
        });
        if let Some(said) = said.as_object_mut() {
            said.retain(|_, value| !value.is_null());
        }
        said
    });
    Ok(Description {
        view: serde_json::to_value(&view).unwrap_or_default(),
        spec,
        conditions: facts.raw["status"]["conditions"].clone(),
        build: Value::Null,
        release: said,
        events: events::read(session, &uids(found, facts.workload.as_ref(), batches.as_ref()))
            .await?,
        parts: TextSections {
            header: show::rollout::header(&view, paint, room, now),
            steps: view.steps,
            revisions: view.revisions,
        },
    })
}

async fn of_release(
    session: &Session,
    found: &FoundRollout,
    paint: Paint,
    room: usize,
    now: Timestamp,
) -> Result<Description, Failure> {
    let seen: BatchRelease = decoded(&found.raw, "batchrelease")?;
    let reference = seen.spec.workload_ref.clone().unwrap_or_default();
    let workload = workload(session, &found.namespace, &reference).await?;
    let all = BatchReleaseView::diagnosed(session, found, &seen, workload.as_ref()).await;
    let mut spec = found.raw["spec"]["releasePlan"].clone();
    if let Some(plan) = spec.as_object_mut() {
        plan.remove("batches");
    }
    Ok(Description {
        view: serde_json::to_value(&all).unwrap_or_default(),
        spec,
        conditions: found.raw["status"]["conditions"].clone(),
        build: Value::Null,
        release: Value::Null,
        events: events::read(session, &uids(found, None, workload.as_ref())).await?,
        parts: TextSections {
            header: show::batch_release::text(&all, paint, room, now),
            ..TextSections::default()
        },
    })
}

/// Namespace, and UIDs of the rollout and of what is around it.
fn uids<'a>(
    found: &'a FoundRollout,
    workload: Option<&'a WorkloadFacts>,
    another: Option<&'a Value>,
) -> (&'a str, Vec<&'a str>) {
    let uid = |raw: &'a Value| raw["metadata"]["uid"].as_str();
    let all = [uid(&found.raw), another.and_then(uid), workload.map(|it| it.uid.as_str())];
    // A few unready Pods are enough to show the cause, and each costs a request.
    let unready =
        workload.into_iter().flat_map(|it| &it.pods).filter(|pod| pod.ready_since.is_none());
    let pods = unready.rev().take(3).map(|pod| pod.uid.0.as_str());
    (&found.namespace, all.into_iter().flatten().chain(pods).collect())
}

fn text(all: &Description, paint: Paint, now: Timestamp) -> String {
    let mut text = all.parts.header.clone();
    let mut part = |title: &str, body: String| {
        if !body.is_empty() {
            text.push_str(&format!("\n{}\n{body}", paint.text(Tone::Strong, title)));
        }
    };
    let steps = &all.parts.steps;
    part("Steps", if steps.is_empty() { String::new() } else { table(steps, paint) });
    part("Spec", lines(&all.spec));
    part("Build", lines(&all.build));
    part("BatchRelease", lines(&all.release));
    part("Conditions", conditions(&all.conditions, paint, now));
    part("Revisions", revisions(&all.parts.revisions, paint, now));
    part("Pods", pods(&all.parts.revisions, paint, now));
    part("Events", events::table(&all.events, paint, now));
    text
}

/// `  key: value` for each field, values as JSON where they are no plain text.
fn lines(fields: &Value) -> String {
    let line = |(key, value): (&String, &Value)| match value {
        Value::String(text) => format!("  {key}: {text}"),
        other => format!("  {key}: {other}"),
    };
    show::lines(fields.as_object().into_iter().flatten().map(line))
}

/// A table, if there is anything to be listed.
fn listed(paint: Paint, heading: &[&str], rows: &[Vec<Cell>]) -> String {
    if rows.is_empty() { String::new() } else { columns(paint, heading, rows) }
}

/// Whether a condition of any of the resources tells of a problem.
fn reports_problem(kind: &str, status: &str) -> bool {
    use engine::front::statefulset_rollout::ConditionKind::*;
    let good = [Progressing, Available].map(|it| it.name());
    let bad = [Blocked, Stalled, RolledBack, Leaked, NotGated].map(|it| it.name());
    let also_bad = [rollout::ConditionKind::Stuck.name(), NOT_CALLED_BACK, SLACK_FAILING];
    match status {
        "False" => good.contains(&kind),
        "True" => bad.contains(&kind) || also_bad.contains(&kind),
        _ => false,
    }
}

fn conditions(conditions: &Value, paint: Paint, now: Timestamp) -> String {
    let row = |one: &Value| -> Vec<Cell> {
        let text = |field: &str| one[field].as_str().unwrap_or_default().to_owned();
        let bad = reports_problem(&text("type"), &text("status"));
        let since = one["lastTransitionTime"].as_str().and_then(|at| at.parse().ok());
        vec![
            toned(if bad { Tone::Bad } else { Tone::Good }, text("type")),
            text("status").into(),
            since.map(|since| age(since, now)).unwrap_or_default().into(),
            text("reason").into(),
            text("message").into(),
        ]
    };
    let rows: Vec<_> = conditions.as_array().into_iter().flatten().map(row).collect();
    listed(paint, &["TYPE", "STATUS", "SINCE", "REASON", "MESSAGE"], &rows)
}

fn revisions(revisions: &[RevisionView], paint: Paint, now: Timestamp) -> String {
    let rows: Vec<Vec<Cell>> = revisions
        .iter()
        .map(|one| {
            vec![
                one.number.to_string().into(),
                one.name.as_str().into(),
                one.version.as_str().into(),
                one.pods.len().to_string().into(),
                one.created.map(|created| age(created, now)).unwrap_or_default().into(),
                one.roles.join(", ").into(),
                one.image.as_str().into(),
            ]
        })
        .collect();
    listed(paint, &["REVISION", "NAME", "VERSION", "PODS", "AGE", "ROLE", "IMAGE"], &rows)
}

fn pods(revisions: &[RevisionView], paint: Paint, now: Timestamp) -> String {
    let rows: Vec<Vec<Cell>> = revisions
        .iter()
        .flat_map(|revision| revision.pods.iter().map(move |pod| (revision, pod)))
        .map(|(revision, pod)| {
            let (mark, tone) = mark(pod);
            vec![
                pod.name.as_str().into(),
                toned(tone, format!("{mark} {}", pod.state)),
                revision.number.to_string().into(),
                pod.node.as_deref().unwrap_or_default().into(),
                age(pod.created, now).into(),
                info(pod).join("  ").into(),
            ]
        })
        .collect();
    listed(paint, &["NAME", "STATUS", "REVISION", "NODE", "AGE", "INFO"], &rows)
}

#[cfg(test)]
mod tests {

    use fakeapi::{FakeApi, noon};

    use super::*;
    use crate::testing::{OutputBuffer, flags};

    #[tokio::test(start_paused = true)]
    async fn everything_is_described() {
        let buffer = OutputBuffer::default();
        let session = FakeApi::rolling_out().session();
        show(&session, &flags(&["tester"]), &mut Out::to(buffer.clone()), &noon()).await.unwrap();
        insta::assert_snapshot!(buffer.text());
    }

    #[tokio::test(start_paused = true)]
    async fn a_rollout_by_steps_is_described_with_its_batch_release() {
        let buffer = OutputBuffer::default();
        let session = FakeApi::in_steps().session();
        show(&session, &flags(&["web"]), &mut Out::to(buffer.clone()), &noon()).await.unwrap();
        insta::assert_snapshot!(buffer.text());
    }

    #[tokio::test(start_paused = true)]
    async fn text_from_the_cluster_stays_text() {
        crate::testing::check_printable(async |session, out| {
            show(session, &flags(&["tester"]), out, &noon()).await
        })
        .await;
    }
}
