//! `sluice demo percent`: a StatefulsetRollout to 25 and to 100 percent, each step watched until it is done.

mod picture;

use cluster::Clock;
use objects::Front;
use serde_json::{Value, json};
use verbs::detail::statefulset_rollout::StatefulsetRolloutView;
use verbs::facts::StatefulsetRolloutFacts;
use verbs::find::find;
use verbs::name::{NamedKind, RolloutName};
use verbs::{Session, VerbError, resource};
use view::wait::{Goal, check_goals};

use super::printer::DemoPrinter;
use crate::exit::{CommandResult, Exit, Failure};
use crate::out::Out;

/// The rollout of the demo.
pub(crate) const NAME: &str = "bedrock-tester-sts-dev";

const MANIFEST: &str = include_str!("bedrock-tester.yaml");

/// Plays all steps; the last of them ends with every Pod at v2.
pub(crate) async fn play(
    session: &Session,
    out: &mut Out,
    clock: &Clock,
    channel: Option<&str>,
) -> CommandResult {
    let mut printer = DemoPrinter::new(clock.now());
    printer.step(out, "1/3  deploy v1: 20 Pods")?;
    apply(session, channel).await?;
    let exit = watched(session, &mut printer, out, clock).await?;
    if exit != Exit::Done {
        return Ok(exit);
    }
    printer.step(out, "2/3  roll out v2 to 25 percent")?;
    let image = "registry.example.com/bedrock-tester:v2";
    let container = "/spec/statefulset/spec/template/spec/containers/0/image";
    change(
        session,
        &json!([
            {"op": "replace", "path": container, "value": image},
            {"op": "replace", "path": "/spec/percent", "value": 25},
        ]),
    )
    .await?;
    let exit = watched(session, &mut printer, out, clock).await?;
    if exit != Exit::Done {
        return Ok(exit);
    }
    printer.step(out, "3/3  continue to 100 percent")?;
    change(session, &json!([{"op": "replace", "path": "/spec/percent", "value": 100}])).await?;
    watched(session, &mut printer, out, clock).await
}

/// Reads the view of the demo's rollout.
pub(crate) async fn view(session: &Session) -> Result<StatefulsetRolloutView, Failure> {
    Ok(StatefulsetRolloutView::of(&read(session).await?))
}

async fn read(session: &Session) -> Result<StatefulsetRolloutFacts, VerbError> {
    let name = RolloutName { kind: Some(NamedKind::StatefulsetRollout), name: NAME.to_owned() };
    StatefulsetRolloutFacts::fetch(session, find(session, &name).await?.raw).await
}

async fn apply(session: &Session, channel: Option<&str>) -> Result<(), Failure> {
    let objects = resources::parse(MANIFEST).map_err(|error| Failure::Failed(error.to_string()))?;
    for mut object in objects {
        super::slack::subscribe(&mut object, channel);
        let namespace = &session.namespace;
        let (path, kind) = match object["kind"].as_str() {
            Some("PodDisruptionBudget") => (
                format!("/apis/policy/v1/namespaces/{namespace}/poddisruptionbudgets"),
                "poddisruptionbudget",
            ),
            _ => (
                resource::collection(Front::StatefulsetRollout, Some(namespace)),
                "statefulsetrollout",
            ),
        };
        session.create(&path, &object, &format!("{kind} {namespace}/{NAME}")).await?;
    }
    Ok(())
}

async fn change(session: &Session, patch: &Value) -> Result<(), Failure> {
    let path = format!(
        "{}/{NAME}",
        resource::collection(Front::StatefulsetRollout, Some(&session.namespace))
    );
    session
        .patch(&path, patch, &format!("statefulsetrollout {}/{NAME}", session.namespace))
        .await?;
    Ok(())
}

/// Shows the rollout until it is done, or cannot be.
async fn watched(
    session: &Session,
    printer: &mut DemoPrinter,
    out: &mut Out,
    clock: &Clock,
) -> CommandResult {
    let poll = async || {
        let facts = read(session).await?;
        Ok((check_goals(&facts.rollout, &[Goal::Done]), StatefulsetRolloutView::of(&facts)))
    };
    printer.watch(out, clock, poll).await
}

#[cfg(test)]
mod tests {

    use super::*;

    #[test]
    fn nothing_is_wrong_with_the_manifest_of_the_demo() {
        let objects = resources::parse(MANIFEST).unwrap();
        let rollout = objects.iter().find(|one| one["kind"] == "StatefulsetRollout").unwrap();
        let findings = resources::statefulset_rollout::validate(
            rollout,
            &resources::statefulset_rollout::Capabilities::default(),
        );
        assert_eq!(findings, []);
    }
}
