//! A user's object that a script changes.
//!
//! Every script gets the object as it is without any release. Their changes are then merged, so two releases never
//! feed on each other's output.

use engine::traffic::{CanaryService, Split};
use serde_json::{Value, json};

use super::likeness::{Leaves, covers};
use super::record::{self, MAX_SIZE, Record, Records, id};
use super::{Contract, Output, copies, data, may_stay, split_of, weight_of};
use crate::traffic::{Part, Router, Share, original, remove};

pub(in crate::traffic) struct Custom<'a> {
    router: &'a Router<'a>,
    part: Part,
    object: &'a Value,
    /// Its data as it is, and as the user has it.
    live: Value,
    own: Value,
    records: Records,
    /// OpenKruise Rollouts has changed it.
    is_taken_over: bool,
}

impl<'a> Custom<'a> {
    pub(in crate::traffic) fn of(router: &'a Router<'a>, part: Part) -> Option<Self> {
        let object = router.get(part).filter(|_| matches!(part, Part::Scripted(_)))?;
        let live = data::of(&object["spec"], &object["metadata"]);
        let mut records = record::all(object);
        // What an apply has removed is for its own release to write again, if that still exists.
        records.retain(|key, it| {
            *key == id(router) || it.before == it.after || it.undo(&live) != live
        });
        if !records.contains_key(&id(router)) {
            records.extend(copies::find(router, part, &live).map(|it| (id(router), it)));
        }
        let saved = original::read(object).and_then(Result::ok);
        let is_taken_over = saved.is_some();
        let own = match saved {
            Some(it) => {
                data::of(&it.spec, &json!({"labels": it.labels, "annotations": it.annotations}))
            }
            None => undone(&records, &live),
        };
        Some(Self { router, part, object, live, own, records, is_taken_over })
    }

    pub(in crate::traffic) fn restored(&self) -> Value {
        let mut others = self.records.clone();
        if others.remove(&id(self.router)).is_none() && !self.is_taken_over {
            return self.object.clone();
        }
        self.with(&others)
    }

    pub(in crate::traffic) fn routed(&self, share: &Share) -> Option<Value> {
        let stays = || may_stay(self.found(), share).then(|| self.object.clone());
        match self.router.scripted(self, share) {
            Some(Ok(after)) if after == self.own && share.sends_requests() && self.is_alone() => {
                stays()
            }
            Some(Ok(after)) => Some(self.with(&self.records_with(split_of(share), &after))),
            // Without results, the share of OpenKruise Rollouts is not known.
            None if self.is_taken_over && weight_of(share) != 0 => Some(self.object.clone()),
            _ => stays(),
        }
    }

    pub(in crate::traffic) fn found(&self) -> Option<Split> {
        if self.is_taken_over {
            return self.router.inferred(self, &|after| covers(&self.live, after));
        }
        self.records.get(&id(self.router)).filter(|_| self.holds()).map(Record::split)
    }

    /// Whether no other object can carry the share.
    fn is_alone(&self) -> bool {
        self.router.targets.references.len() == 1
    }

    /// Whether the object still has the recorded changes.
    fn holds(&self) -> bool {
        let wanted = applied(&self.records, &self.own);
        // The second finds that a removed field is back.
        covers(&self.live, &wanted) && (self.live != self.own || wanted == self.own)
    }

    fn with(&self, records: &Records) -> Value {
        let mut object = original::with_saved_spec(self.object);
        if self.is_taken_over || *records != self.records || !self.holds() {
            data::put(&mut object, &applied(records, &self.own));
        }
        record::store(&mut object, records);
        object
    }

    fn records_with(&self, split: Split, after: &Value) -> Records {
        let targets = self.router.targets;
        let generated =
            targets.canary_service().filter(|_| targets.canary == CanaryService::Generated);
        let mut records = self.records.clone();
        records.insert(id(self.router), Record::new(split, &self.own, after, generated));
        records
    }

    /// Another release whose changes do not merge with ours: their order would matter, or undoing them would fail.
    fn rival<'r>(&self, records: &'r Records) -> Option<&'r String> {
        let other = records.keys().find(|it| **it != id(self.router))?;
        let forwards = applied(records, &self.own);
        let backwards = records.values().rfold(self.own.clone(), |data, it| it.apply(&data));
        let merges = Leaves::of(&forwards) == Leaves::of(&backwards)
            && undone(records, &forwards) == self.own;
        (!merges).then_some(other)
    }
}

impl Contract for Custom<'_> {
    fn key(&self) -> String {
        let name = self.part.kind_name(self.router.targets);
        let group = name.api_version.split('/').next().unwrap_or_default();
        format!("lua.traffic.routing.{}.{group}", name.kind)
    }

    fn before(&self) -> &Value {
        &self.own
    }

    fn input(&self, share: &Share) -> Option<Value> {
        let (mut data, weight) = (self.own.clone(), weight_of(share));
        for field in data::MAPS.into_iter().filter(|it| self.own[it] == json!({})) {
            remove(&mut data, field);
        }
        Some(json!({
            "data": data,
            "canaryWeight": weight,
            "stableWeight": 100 - weight,
            "stableService": self.router.targets.service,
        }))
    }

    fn after(&self, result: &Value) -> Output {
        if !result["spec"].is_object() && result["spec"] != self.own["spec"] {
            return Err("returns no spec; end it with `return obj.data`".to_owned());
        }
        let mut after = json!({"spec": data::settled(&result["spec"], &self.own["spec"])});
        for field in data::MAPS {
            after[field] = data::strings(&result[field], field)?;
        }
        let records = self.records_with(Split::CLOSED, &after);
        if !record::fits(&records) {
            let size = MAX_SIZE >> 10;
            return Err(format!(
                "changes more than the {size} KiB that can be recorded; split the object"
            ));
        }
        match self.rival(&records) {
            Some(other) => {
                Err(format!("changes the same fields as for the release of {other}; let that end"))
            }
            None => Ok(after),
        }
    }
}

fn applied(records: &Records, own: &Value) -> Value {
    records.values().fold(own.clone(), |data, it| it.apply(&data))
}

fn undone(records: &Records, live: &Value) -> Value {
    records.values().rfold(live.clone(), |data, it| it.undo(&data))
}
