//! The canary Ingress of a class whose annotations come from a script.

use engine::traffic::{IngressTarget, Split};
use serde_json::{Value, json};

use super::likeness::covers;
use super::record::{self, Record};
use super::{Contract, Output, Sources, data, may_stay, split_of, weight_of};
use crate::traffic::{Part, Router, Share, ingress};
use crate::workload::difference;

pub(in crate::traffic) struct ScriptedIngress<'a> {
    router: &'a Router<'a>,
    target: &'a IngressTarget,
    stable: &'a Value,
    /// `{annotations}`: those of the user's that the canary gets.
    copied: Value,
}

impl Router<'_> {
    /// A script replaces a built-in class. While the ConfigMap cannot be read, the canary tells whether one has.
    pub(in crate::traffic) fn has_ingress_script(&self) -> bool {
        let Some(target) = &self.targets.ingress else { return false };
        let mut canaries = Part::CANARY_INGRESSES.into_iter().filter_map(|it| self.ours(it));
        match self.scripts.sources {
            _ if target.class().is_none() => true,
            Sources::Known(_) => self.scripts.source(&key(target)).is_some(),
            _ => canaries.any(|it| recorded(it).is_some()),
        }
    }
}

impl<'a> ScriptedIngress<'a> {
    pub(in crate::traffic) fn of(router: &'a Router<'a>) -> Option<Self> {
        let target = router.targets.ingress.as_ref().filter(|_| router.has_ingress_script())?;
        let stable = router.get(Part::Ingress)?;
        let mut all =
            ingress::copy(stable, None, router.targets)?["metadata"]["annotations"].take();
        all.as_object_mut()?.retain(|key, it| stable["metadata"]["annotations"][key] == *it);
        Some(Self { router, target, stable, copied: json!({"annotations": all}) })
    }

    pub(in crate::traffic) fn canary(
        &self,
        existing: Option<&Value>,
        share: &Share,
    ) -> Option<Value> {
        let Some(Ok(after)) = self.router.scripted(self, share) else {
            return existing
                .filter(|it| share.sends_requests() && may_stay(self.found(it), share))
                .cloned();
        };
        let mut canary =
            ingress::copy(self.stable, existing.map(undone).as_ref(), self.router.targets)?;
        let record = Record::new(split_of(share), &self.copied, &after, None);
        json_patch::merge(&mut canary["metadata"], &record.after);
        record::store(&mut canary, &[(self.router.owner.id(), record)].into());
        Some(canary)
    }

    pub(in crate::traffic) fn found(&self, canary: &Value) -> Option<Split> {
        let has = |patch: &Value| {
            let mut all = patch["annotations"].as_object().into_iter().flatten();
            all.all(|(key, it)| canary["metadata"]["annotations"][key] == *it)
        };
        if let Some(record) = recorded(canary) {
            return has(&record.after).then(|| record.split());
        }
        let inferred = self.router.inferred(self, &|after| has(&difference(&self.copied, after)));
        inferred.or_else(|| Some(ingress::split(canary, self.target.class()?)))
    }
}

impl Contract for ScriptedIngress<'_> {
    fn key(&self) -> String {
        key(self.target)
    }

    fn before(&self) -> &Value {
        &self.copied
    }

    fn input(&self, share: &Share) -> Option<Value> {
        let weight = weight_of(share).to_string();
        share
            .sends_requests()
            .then(|| json!({"annotations": self.copied["annotations"], "weight": weight}))
    }

    fn after(&self, result: &Value) -> Output {
        let all = data::strings(result, "annotations")?;
        if covers(&self.copied["annotations"], &all) {
            let why = "sets no annotation, so the canary would get all requests or none; correct the script";
            return Err(why.to_owned());
        }
        Ok(json!({"annotations": all}))
    }
}

/// A canary Ingress without what a script has changed.
pub(in crate::traffic) fn undone(canary: &Value) -> Value {
    let mut undone = canary.clone();
    if let Some(record) = recorded(canary).filter(|it| it.before["annotations"].is_object()) {
        json_patch::merge(&mut undone["metadata"]["annotations"], &record.before["annotations"]);
    }
    record::store(&mut undone, &record::Records::new());
    undone
}

fn recorded(canary: &Value) -> Option<Record> {
    record::all(canary).into_values().next()
}

fn key(target: &IngressTarget) -> String {
    format!("lua.traffic.routing.ingress.{}", target.class_type)
}
