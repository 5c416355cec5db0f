//! `sluice install --uninstall-plan`: what is still held, and what to run in which order.
//!
//! The order matters: only a running operator hands workloads back and removes its finalizers, and its
//! webhooks refuse changes once it is gone.

mod removal;

use objects::Kind;
use operator::manifests::Install;
use resources::rollout::WorkloadRef;
use resources::rollout::names::{
    CANARY_DEPLOYMENT, CANARY_STYLE, CONTROL_INFO, IN_PROGRESSING, WORKLOAD_TYPE,
};
use serde::Serialize;
use serde_json::Value;
use verbs::commands::Commands;
use verbs::{Session, VerbError, read};
use view::kind;

use crate::exit::{CommandResult, Exit, Failure};
use crate::out::{Format, Out};

const GROUP: &str = "rollouts.kruise.io";

/// The held workloads, and the steps to uninstall.
#[derive(Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "camelCase")]
pub(super) struct UninstallPlan {
    /// Workloads that a release holds.
    held: Vec<HeldWorkload>,
    /// `NAMESPACE/NAME` of Rollouts that are not disabled.
    rollouts: Vec<String>,
    /// `NAMESPACE/NAME` of Rollouts that have yet to restore Services or routes.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    routing: Vec<String>,
    /// The same of TrafficRoutings.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    traffic_routings: Vec<String>,
    steps: Vec<UninstallStep>,
}

/// A workload that a release holds.
#[derive(Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "camelCase")]
struct HeldWorkload {
    #[serde(skip)]
    of: Kind,
    /// The patch of its spec that lifts the hold.
    #[serde(skip)]
    spec: Value,
    #[serde(skip)]
    in_canary_style: bool,
    kind: String,
    namespace: String,
    name: String,
    /// The Rollout, or else the BatchRelease, that gives it back; `None` where there is none any more.
    by: Option<String>,
}

/// One thing to do.
#[derive(Debug, PartialEq, Eq, Serialize)]
struct UninstallStep {
    why: String,
    run: Vec<String>,
}

/// The objects that affect the plan.
#[derive(Debug, Default)]
pub(super) struct Inventory {
    workloads: Vec<(Kind, Value)>,
    rollouts: Vec<Value>,
    releases: Vec<Value>,
    /// Only those that have yet to restore routes.
    traffic_routings: Vec<Value>,
}

/// Lists workloads and rollouts, in one namespace or in all.
pub(super) async fn read_inventory(
    session: &Session,
    only: Option<&str>,
) -> Result<Inventory, Failure> {
    let place = only.map(|name| format!("namespaces/{name}/")).unwrap_or_default();
    let mut found = Inventory::default();
    for kind in Kind::ALL {
        let all = read::workloads(session, kind, only).await?;
        found.workloads.extend(all.into_iter().map(|one| (kind, one)));
    }
    for (version, plural, into) in [
        ("v1beta1", "rollouts", &mut found.rollouts),
        ("v1beta1", "batchreleases", &mut found.releases),
        ("v1alpha1", "trafficroutings", &mut found.traffic_routings),
    ] {
        match session.list(&format!("/apis/{GROUP}/{version}/{place}{plural}"), plural).await {
            Ok(all) => *into = all,
            // Without its definition there is none.
            Err(VerbError::NotServed(_) | VerbError::NotFound(_)) => {}
            Err(failure) => return Err(failure.into()),
        }
    }
    found.traffic_routings.retain(|it| it["status"]["routes"].is_array());
    Ok(found)
}

/// Prints the plan.
pub(super) fn print(plan: &UninstallPlan, json: bool, out: &mut Out) -> CommandResult {
    if json {
        out.change(Format::Json, plan)?;
    } else {
        out.text(&plan.text())?;
    }
    let is_restored = plan.routing.is_empty() && plan.traffic_routings.is_empty();
    Ok(if plan.held.is_empty() && is_restored { Exit::Done } else { Exit::Blocked })
}

impl UninstallPlan {
    pub(super) fn new(found: &Inventory, install: &Install, commands: &Commands) -> Self {
        let held: Vec<HeldWorkload> = found
            .workloads
            .iter()
            .filter_map(|(kind, one)| HeldWorkload::of(*kind, one, found))
            .collect();
        let active = found.rollouts.iter().filter(|it| it["spec"]["disabled"] != true);
        let key = |it: &Value| format!("{}/{}", namespace(it), name(it));
        let rollouts = active.map(key).collect();
        let routing = found.rollouts.iter().filter(|it| is_routing(it)).map(key).collect();
        let mut steps = steps(&held, found, install, commands.program());
        for line in steps.iter_mut().flat_map(|step| &mut step.run) {
            *line = commands.on_cluster(line);
        }
        let traffic_routings = found.traffic_routings.iter().map(key).collect();
        Self { held, rollouts, routing, traffic_routings, steps }
    }

    fn text(&self) -> String {
        let mut text = String::new();
        if self.held.is_empty() {
            text.push_str("No workload is held by a release.\n");
        } else {
            text.push_str("Held by a release, and not handed back yet:\n");
        }
        for HeldWorkload { kind, namespace, name, by, .. } in &self.held {
            let by = by.as_deref().unwrap_or("a deleted release: restore it by hand");
            text.push_str(&format!("  {kind} {namespace}/{name}, by {by}\n"));
        }
        for rollout in &self.routing {
            text.push_str(&format!(
                "Rollout {rollout} has not restored its Services and routes yet.\n"
            ));
        }
        for routing in &self.traffic_routings {
            text.push_str(&format!("TrafficRouting {routing} has not restored its routes yet.\n"));
        }
        text.push_str("\nIn this order:\n");
        for (number, UninstallStep { why, run }) in self.steps.iter().enumerate() {
            text.push_str(&format!("\n{}. {why}\n", number + 1));
            for line in run {
                text.push_str(&format!("     {line}\n"));
            }
        }
        text
    }
}

impl HeldWorkload {
    fn of(of: Kind, workload: &Value, found: &Inventory) -> Option<Self> {
        let annotation = |name: &str| workload["metadata"]["annotations"][name].as_str();
        let (mark, control) = (annotation(IN_PROGRESSING), annotation(CONTROL_INFO));
        // A canary Deployment goes with its release.
        let is_canary = workload["metadata"]["labels"][CANARY_DEPLOYMENT].is_string();
        if is_canary || (mark.is_none() && control.is_none()) {
            return None;
        }
        let names = |one: &&Value| {
            let reference = one["spec"]["workloadRef"].clone();
            let reference = serde_json::from_value::<WorkloadRef>(reference);
            namespace(one) == namespace(workload)
                && reference.is_ok_and(|it| kind::of(&it) == Some(of) && it.name == name(workload))
        };
        let rollout = found.rollouts.iter().find(names);
        let release = found.releases.iter().find(names);
        let by = rollout.map(|one| format!("Rollout {}", name(one)));
        let by = by.or(release.map(|one| format!("BatchRelease {}", name(one))));
        Some(Self {
            of,
            spec: of.unheld_spec(workload),
            in_canary_style: objects::workload::canary::applies(workload),
            kind: of.word().to_owned(),
            namespace: namespace(workload).to_owned(),
            name: name(workload).to_owned(),
            by,
        })
    }
}

fn steps(
    held: &[HeldWorkload],
    found: &Inventory,
    install: &Install,
    sluice: &str,
) -> Vec<UninstallStep> {
    let mut steps = hand_back(held, found, install, sluice);
    let everywhere = match &install.only {
        Some(only) => format!("-n {only}"),
        None => "-A".to_owned(),
    };
    if !(found.rollouts.is_empty() && found.releases.is_empty()) {
        let all = format!("rollouts.{GROUP},batchreleases.{GROUP}");
        steps.push(step(
            "To remove the Rollouts too, delete them now: without the operator their finalizers stay. \
             To switch to OpenKruise Rollouts, keep them, and enable them again under its manager.",
            vec![format!("kubectl delete {all} {everywhere} --all")],
        ));
    }
    steps.extend(removal::steps(found, install, sluice));
    let has_label = |one: &Value| one["metadata"]["labels"][WORKLOAD_TYPE].is_string();
    let labelled =
        |kind: &Kind| found.workloads.iter().any(|(of, one)| of == kind && has_label(one));
    let native = |kind: &Kind| kind.facts().source.definition.is_none();
    let all = Kind::ALL;
    if all.iter().any(labelled) {
        let kinds = all.iter().filter(|kind| native(kind) || labelled(kind));
        let kinds: Vec<&str> = kinds.map(|kind| kind.facts().source.title).collect();
        let kinds = kinds.join(",");
        steps.push(step(
            "Take the label off the workloads; it means nothing without an operator.",
            vec![format!("kubectl label {kinds} {everywhere} -l {WORKLOAD_TYPE} {WORKLOAD_TYPE}-")],
        ));
    }
    if install.only.is_none() {
        steps.push(step(
            "If nobody else serves them, remove the definitions, and with them every rollout that is left; \
             workloads and Pods stay.",
            vec![format!("{sluice} crds | kubectl delete --ignore-not-found -f -")],
        ));
    }
    steps
}

/// The flags of `sluice install` that name this installation.
fn namespace_flags(install: &Install) -> String {
    let only = install.only.as_deref();
    let mut flags = only.map(|only| format!(" --namespace-only={only}")).unwrap_or_default();
    if install.namespace != only.unwrap_or(operator::manifests::NAMESPACE) {
        flags.push_str(&format!(" --namespace={}", install.namespace));
    }
    flags
}

/// What the operator has to run for.
fn hand_back(
    held: &[HeldWorkload],
    found: &Inventory,
    install: &Install,
    sluice: &str,
) -> Vec<UninstallStep> {
    let mut steps = Vec::new();
    let disable = |it: &Value| {
        let (namespace, name) = (namespace(it), name(it));
        let patch = "{\"spec\":{\"disabled\":true}}";
        format!("kubectl -n {namespace} patch rollouts.{GROUP} {name} --type=merge -p '{patch}'")
    };
    let active = found.rollouts.iter().filter(|it| it["spec"]["disabled"] != true);
    let active: Vec<String> = active.map(disable).collect();
    if !active.is_empty() {
        steps.push(step(
            "End every release: finish it, or roll back with `sluice abort`. Then disable the \
             Rollouts. Disabling one during a release sends the new version to all Pods.",
            active,
        ));
    }
    let is_alone = |release: &&Value| {
        let owners = release["metadata"]["ownerReferences"].as_array();
        owners.is_none_or(|owners| !owners.iter().any(|owner| owner["kind"] == "Rollout"))
    };
    let delete = |it: &Value| {
        format!("kubectl -n {} delete batchreleases.{GROUP} {}", namespace(it), name(it))
    };
    let alone: Vec<String> = found.releases.iter().filter(is_alone).map(delete).collect();
    if !alone.is_empty() {
        steps.push(step("Delete the BatchReleases that no Rollout owns.", alone));
    }
    if !held.is_empty()
        || found.rollouts.iter().any(is_routing)
        || !found.traffic_routings.is_empty()
    {
        let run = format!("{sluice} install --uninstall-plan{}", namespace_flags(install));
        let why = "Wait until nothing is held: the operator has to run until then.";
        steps.push(step(why, vec![run]));
    }
    let by_hand: Vec<String> = held.iter().filter(|it| it.by.is_none()).map(by_hand).collect();
    if !by_hand.is_empty() {
        steps.push(step(
            "Restore by hand the workloads whose release is gone. This sends their current template \
             to all Pods.",
            by_hand,
        ));
    }
    steps
}

fn step(why: &str, run: Vec<String>) -> UninstallStep {
    UninstallStep { why: why.to_owned(), run }
}

/// What lets go of a workload whose release is gone.
fn by_hand(held: &HeldWorkload) -> String {
    let HeldWorkload { of, spec, namespace, name, .. } = held;
    let marks = format!("{{\"{IN_PROGRESSING}\":null,\"{CONTROL_INFO}\":null}}");
    let labels = match held.in_canary_style {
        true => format!(",\"labels\":{{\"{CANARY_STYLE}\":null}}"),
        false => String::new(),
    };
    let patch = format!("{{\"metadata\":{{\"annotations\":{marks}{labels}}},\"spec\":{spec}}}");
    let kind = kind::word(*of);
    format!("kubectl -n {namespace} patch {kind} {name} --type=merge -p '{patch}'")
}

fn is_routing(rollout: &Value) -> bool {
    rollout["status"]["traffic"].is_object()
}

fn name(object: &Value) -> &str {
    object["metadata"]["name"].as_str().unwrap_or_default()
}

fn namespace(object: &Value) -> &str {
    object["metadata"]["namespace"].as_str().unwrap_or_default()
}

#[cfg(test)]
mod tests;
