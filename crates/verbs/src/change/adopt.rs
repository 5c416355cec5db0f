//! `adopt`: creates the StatefulsetRollout for an existing StatefulSet, without restarting a Pod.

use engine::quantity::Percent;
use objects::{Front, Kind};
use resources::Severity;
use resources::statefulset_rollout::{Capabilities, validate};
use serde_json::{Value, json};

use crate::error::Missing;
use crate::facts::workload::WorkloadFacts;
use crate::find::find;
use crate::name::{NamedKind, RolloutName};
use crate::{RefusalReason, Session, VerbError, resource};

/// Prefixes of the labels and annotations that tools keep for themselves. The rollout must not own them.
const BOOKKEEPING: [&str; 8] = [
    "kubectl.kubernetes.io/",
    "sluice.dev/",
    "rollouts.kruise.io/",
    "app.kubernetes.io/managed-by",
    "meta.helm.sh/",
    "argocd.argoproj.io/",
    "kustomize.toolkit.fluxcd.io/",
    "helm.toolkit.fluxcd.io/",
];

/// The options of [`adopt`].
#[derive(Clone, Copy, Debug)]
pub struct AdoptOptions {
    /// The rollout's `spec.percent`.
    pub percent: Percent,
    /// Builds the manifest without creating it.
    pub dry_run: bool,
}

/// The result of [`adopt`].
#[derive(Debug)]
pub struct Adoption {
    /// The StatefulsetRollout, ready to be kept in Git.
    pub manifest: Value,
    pub message: String,
    /// What the user should know or do next.
    pub notes: Vec<String>,
}

/// Adopts the StatefulSet of this name. Adopting it again changes nothing.
pub async fn adopt(
    session: &Session,
    name: &str,
    options: AdoptOptions,
) -> Result<Adoption, VerbError> {
    let namespace = &session.namespace;
    let Some(set) = WorkloadFacts::read(session, Kind::StatefulSet, namespace, name).await? else {
        return Err(
            Missing::StatefulSet { namespace: namespace.clone(), name: name.to_owned() }.into()
        );
    };
    let named =
        RolloutName { kind: Some(NamedKind::Workload(Kind::StatefulSet)), name: name.to_owned() };
    match find(session, &named).await {
        Ok(found) if found.front == Front::StatefulsetRollout => {
            return Ok(Adoption {
                manifest: manifest(namespace, &found.name, &found.raw["spec"]),
                message: format!("{} manages {} already", found.title(), set.title()),
                notes: Vec::new(),
            });
        }
        Ok(found) => {
            let message = format!("is managed by {}: delete that between releases", found.title());
            return Err(refusal(&set, message));
        }
        Err(VerbError::NotFound(_)) => {}
        Err(error) => return Err(error),
    }
    check(&set, options.percent).map_err(|message| refusal(&set, message))?;

    let mut statefulset = embedded(&set.raw);
    let mut notes = vec![
        "make further changes in the rollout: Sluice reverts those made to the StatefulSet. If Helm or a \
         GitOps tool applies the StatefulSet, protect it from pruning before you remove it there".to_owned(),
    ];
    if let Some(why) = autoscaler(session, name).await? {
        remove(&mut statefulset["spec"], "replicas");
        notes.push(format!("the rollout leaves replicas alone, because {why}"));
    }
    let spec = json!({"percent": options.percent.get(), "statefulset": statefulset});
    let manifest = manifest(namespace, name, &spec);
    // This also catches a template field that the CRD would drop, which would make a new revision.
    let findings = validate(&manifest, &Capabilities::default());
    if let Some(error) = findings.iter().find(|it| it.severity == Severity::Error) {
        let message = format!(
            "does not fit a StatefulsetRollout: {} {}. Fix that, or use a Rollout",
            error.path, error.message
        );
        return Err(refusal(&set, message));
    }
    let title = format!("statefulsetrollout {namespace}/{name}");
    if !options.dry_run {
        let path = resource::collection(Front::StatefulsetRollout, Some(namespace));
        session.create(&path, &manifest, &title).await.map_err(|error| match error {
            VerbError::Conflict(_) => refusal(
                &set,
                format!(
                    "cannot be adopted as {title}, which exists: rename the output of --dry-run"
                ),
            ),
            other => other,
        })?;
    }
    let message = format!("{title} adopts {}; no Pod is restarted", set.title());
    Ok(Adoption { manifest, message, notes })
}

fn refusal(set: &WorkloadFacts, message: String) -> VerbError {
    VerbError::Refused { object: set.title(), reason: RefusalReason::WrongState, message }
}

fn check(set: &WorkloadFacts, percent: Percent) -> Result<(), String> {
    let metadata = &set.raw["metadata"];
    let mut owners = metadata["ownerReferences"].as_array().into_iter().flatten();
    if let Some(owner) = owners.find(|it| it["controller"] == true) {
        let [kind, name] = ["kind", "name"].map(|key| owner[key].as_str().unwrap_or_default());
        return Err(format!(
            "is controlled by {kind} {name}, which would undo Sluice's changes: release through that"
        ));
    }
    if set.raw["status"]["observedGeneration"] != metadata["generation"] {
        return Err("has a change that its controller has not seen yet: try again".to_owned());
    }
    let outdated = set.pods.iter().filter(|pod| pod.revision != set.update).count();
    if outdated > 0 && percent != Percent::NONE {
        return Err(format!(
            "has {outdated} of {} Pods at an older revision, which Sluice would replace: finish the \
             update first, or keep them with --percent 0",
            set.pods.len()
        ));
    }
    Ok(())
}

/// Why an autoscaler owns the replicas, or might.
async fn autoscaler(session: &Session, name: &str) -> Result<Option<String>, VerbError> {
    let plural = "horizontalpodautoscalers";
    let path = format!("/apis/autoscaling/v2/namespaces/{}/{plural}", session.namespace);
    let autoscalers = match session.list(&path, plural).await {
        Err(VerbError::Forbidden(_)) => return Ok(Some(format!("you may not list {plural}"))),
        Err(VerbError::NotServed(_) | VerbError::NotFound(_)) => return Ok(None),
        listed => listed?,
    };
    let mut targets = autoscalers.iter().map(|it| &it["spec"]["scaleTargetRef"]);
    let scaled = targets.any(|it| it["kind"] == "StatefulSet" && it["name"] == name);
    Ok(scaled.then(|| "an autoscaler sets them".to_owned()))
}

fn manifest(namespace: &str, name: &str, spec: &Value) -> Value {
    json!({
        "apiVersion": Front::StatefulsetRollout.api_version(),
        "kind": Front::StatefulsetRollout.kind(),
        "metadata": {"name": name, "namespace": namespace},
        "spec": spec,
    })
}

/// The live object as `spec.statefulset`. The template is copied whole, so it keeps its revision.
fn embedded(live: &Value) -> Value {
    let mut spec = live["spec"].clone();
    remove(&mut spec, "updateStrategy");
    let claims = spec.get_mut("volumeClaimTemplates").and_then(Value::as_array_mut);
    for claim in claims.into_iter().flatten() {
        remove(claim, "status");
    }
    let mut metadata = json!({"name": live["metadata"]["name"]});
    for field in ["labels", "annotations"] {
        let mut kept = live["metadata"][field].as_object().cloned().unwrap_or_default();
        kept.retain(|key, _| !BOOKKEEPING.iter().any(|prefix| key.starts_with(prefix)));
        if !kept.is_empty() {
            metadata[field] = kept.into();
        }
    }
    json!({"metadata": metadata, "spec": spec})
}

fn remove(object: &mut Value, field: &str) {
    if let Some(fields) = object.as_object_mut() {
        fields.remove(field);
    }
}
