//! `sluice demo batches`: a Deployment of twenty Pods through 1, 50 % and 100 %, with an approval between.

mod picture;

use cluster::Clock;
use objects::Front;
use resources::rollout::names::IN_PROGRESSING;
use serde_json::{Value, json};
use verbs::change::RolloutVerb;
use verbs::detail::rollout::RolloutView;
use verbs::detail::workload::PodView;
use verbs::facts::rollout::RolloutFacts;
use verbs::find::find;
use verbs::name::{NamedKind, RolloutName};
use verbs::observe::Observation;
use verbs::{Session, resource};
use view::pod::PodHealth;
use view::wait::{Goal, WaitState};

use super::printer::DemoPrinter;
use super::setup::wait_for_webhook;
use crate::exit::{CommandResult, Exit, Failure};
use crate::out::Out;

/// The Rollout of the demo, and its Deployment.
pub(crate) const NAME: &str = "web";

const MANIFEST: &str = include_str!("web.yaml");

pub(super) const IMAGE: &str = "registry.example.com/web:v2";

/// What is approved after a step, and what that is called.
const APPROVALS: [(&str, &str); 2] =
    [("3/4  step 2: half of them", "step 1"), ("4/4  step 3: all of them", "step 2")];

/// Plays all steps; the last of them ends with every Pod at v2.
pub(crate) async fn play(
    session: &Session,
    out: &mut Out,
    clock: &Clock,
    channel: Option<&str>,
) -> CommandResult {
    wait_for_webhook(session).await?;
    let mut printer = DemoPrinter::new(clock.now());
    printer.step(out, "1/4  a Deployment of 20 Pods at v1, and a Rollout that manages it")?;
    apply(session, MANIFEST, channel).await?;
    let exit = watched(session, &mut printer, out, clock, Goal::Done).await?;
    if exit != Exit::Done {
        return Ok(exit);
    }
    printer.step(out, "2/4  the image becomes v2: the change is held, and step 1 is one Pod")?;
    printer.say(out, &format!("$ kubectl set image deployment/{NAME} web={IMAGE}"), clock.now())?;
    change(session, IMAGE).await?;
    let exit = watched(session, &mut printer, out, clock, Goal::Paused).await?;
    if exit != Exit::Done {
        return Ok(exit);
    }
    for (index, (title, approved)) in APPROVALS.into_iter().enumerate() {
        printer.step(out, title)?;
        printer.say(
            out,
            &format!("$ sluice approve rollout/{NAME}   ({approved})"),
            clock.now(),
        )?;
        verbs::change::apply(session, &name(), RolloutVerb::Approve { step: None }).await?;
        let is_last = index + 1 == APPROVALS.len();
        let goal = if is_last { Goal::Done } else { Goal::Paused };
        let exit = watched(session, &mut printer, out, clock, goal).await?;
        if exit != Exit::Done {
            return Ok(exit);
        }
    }
    Ok(Exit::Done)
}

/// Reads the view of the demo's rollout.
pub(crate) async fn view(session: &Session) -> Result<RolloutView, Failure> {
    Ok(RolloutView::of(&RolloutFacts::fetch(session, find(session, &name()).await?.raw).await?))
}

pub(super) fn name() -> RolloutName {
    RolloutName { kind: Some(NamedKind::Rollout), name: NAME.to_owned() }
}

pub(super) async fn apply(
    session: &Session,
    manifest: &str,
    channel: Option<&str>,
) -> Result<(), Failure> {
    let objects = resources::parse(manifest).map_err(|error| Failure::Failed(error.to_string()))?;
    let namespace = &session.namespace;
    for mut object in objects {
        super::slack::subscribe(&mut object, channel);
        let (path, kind) = match object["kind"].as_str() {
            Some("Deployment") => (deployments(namespace), "deployment"),
            Some("Service") => (format!("/api/v1/namespaces/{namespace}/services"), "service"),
            Some("HTTPRoute") => (super::traffic::routes(namespace), "httproute"),
            Some(resources::checks::KIND) => (resource::rollout_checks(namespace), "rolloutcheck"),
            _ => (resource::collection(Front::Rollout, Some(namespace)), "rollout"),
        };
        session.create(&path, &object, &format!("{kind} {namespace}/{NAME}")).await?;
    }
    Ok(())
}

fn deployments(namespace: &str) -> String {
    format!("/apis/apps/v1/namespaces/{namespace}/deployments")
}

/// Another image. What the API server answers with is already held: it has asked the operator.
pub(super) async fn change(session: &Session, image: &str) -> Result<(), Failure> {
    let path = format!("{}/{NAME}", deployments(&session.namespace));
    let title = format!("deployment {}/{NAME}", session.namespace);
    let field = "/spec/template/spec/containers/0/image";
    let patch = json!([{"op": "replace", "path": field, "value": image}]);
    let made = session.patch(&path, &patch, &title).await?;
    if is_held(&made) {
        return Ok(());
    }
    Err(Failure::Failed(format!("{title}: the change was not held by the operator of the demo")))
}

fn is_held(deployment: &Value) -> bool {
    deployment["metadata"]["annotations"][IN_PROGRESSING].is_string()
        && deployment["spec"]["paused"] == true
}

/// Shows the Rollout until it is where it is wanted, or cannot be.
pub(super) async fn watched(
    session: &Session,
    printer: &mut DemoPrinter,
    out: &mut Out,
    clock: &Clock,
    goal: Goal,
) -> CommandResult {
    printer.watch(out, clock, async || observe(session, goal).await).await
}

/// Whether the Rollout has reached a goal, and its view.
pub(super) async fn observe(
    session: &Session,
    goal: Goal,
) -> Result<(WaitState, RolloutView), Failure> {
    let found = find(session, &name()).await?;
    let poll = Observation::at(session, &found, &[goal]).await?;
    let view = RolloutView::of(&RolloutFacts::fetch(session, found.raw).await?);
    // A goal can be reached while Pods still come and go, whose numbers would not add up.
    let is_settled = pods(&view).all(|it| it.ready)
        && pods(&view).count() == view.summary.replicas as usize
        && view.summary.ready_replicas >= i64::from(view.summary.replicas);
    let verdict = match poll.verdict {
        WaitState::Reached(what) if !is_settled => WaitState::Waiting(what),
        other => other,
    };
    Ok((verdict, view))
}

/// Shows the Rollout until it is back at its stable revision.
pub(super) async fn rolled_back(
    session: &Session,
    printer: &mut DemoPrinter,
    out: &mut Out,
    clock: &Clock,
) -> CommandResult {
    let poll = async || {
        let (verdict, view) = observe(session, Goal::Done).await?;
        // The failure is expected until the rollback has begun.
        let verdict = match verdict {
            WaitState::Failed(why) | WaitState::Blocked { message: why, .. } => {
                WaitState::Waiting(why)
            }
            other => other,
        };
        Ok((verdict, view))
    };
    printer.watch(out, clock, poll).await
}

/// Whether something keeps a Pod from coming up.
pub(super) fn has_crash(view: &RolloutView) -> bool {
    pods(view).any(|it| matches!(it.state, PodHealth::Trouble(_)))
}

fn pods(view: &RolloutView) -> impl Iterator<Item = &PodView> {
    view.revisions.iter().flat_map(|it| &it.pods)
}

#[cfg(test)]
mod tests {

    use super::*;

    #[test]
    fn nothing_is_wrong_with_the_manifest_of_the_demo() {
        let objects = resources::parse(MANIFEST).unwrap();
        let rollout = objects.iter().find(|one| one["kind"] == "Rollout").unwrap();
        let findings = resources::rollout::validate(
            rollout,
            &resources::rollout::ValidationContext::default(),
        );
        assert_eq!(findings, []);
    }

    #[test]
    fn a_change_is_held_if_it_is_marked_and_paused() {
        let deployment = |marks: Value, paused: bool| {
            is_held(&json!({"metadata": {"annotations": marks}, "spec": {"paused": paused}}))
        };
        assert!(deployment(json!({IN_PROGRESSING: "{}"}), true));
        assert!(!deployment(json!({IN_PROGRESSING: "{}"}), false));
        assert!(!deployment(json!({}), true));
    }
}
