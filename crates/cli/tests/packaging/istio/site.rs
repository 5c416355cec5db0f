//! One seed's objects, and a store that carries out the [`Router`]'s writes.

use super::generator::{Routes, generate};
use super::workloads::{ELSEWHERE, neighbour, pod, rollout, service};
use super::{Mode, judge, steps};
use engine::traffic::{CanaryPods, Routing, TrafficSpec};
use fakeservices::istio::{Mesh, Request};
use fastrand::Rng;
use objects::traffic::script::Scripts;
use objects::traffic::{Change, Owner, Router, select};
use resources::rollout::Rollout;
use serde_json::{Value, json};

pub(super) const NAMESPACE: &str = "default";

pub(super) struct Site {
    pub(super) name: String,
    pub(super) rng: Rng,
    /// The objects as they would be without a release.
    pub(super) own: Vec<Value>,
    pub(super) live: Vec<Value>,
    pub(super) requests: Vec<Request>,
    pub(super) steps: Vec<Value>,
    rollout: Rollout,
    spec: TrafficSpec,
}

impl Site {
    pub(super) fn new(seed: u64) -> Self {
        let mut rng = Rng::with_seed(seed);
        let mode = if seed.is_multiple_of(2) { Mode::Host } else { Mode::Subsets };
        let Routes { objects: mut own, requests } = generate(&mut rng, NAMESPACE, mode);
        own.push(service(NAMESPACE, "web"));
        let pods = [("main", "v1"), ("side", "v1"), ("main", "v2")];
        own.extend(pods.map(|(track, tag)| pod(NAMESPACE, "web", track, tag)));
        own.extend([neighbour(NAMESPACE, "web-api"), neighbour(ELSEWHERE, "web")].concat());
        let own = Vec::from_iter(own.into_iter().map(stored));
        let steps = Vec::from_iter((0..3).map(|_| steps::generate(&mut rng)));
        let rollout =
            serde_json::from_value(stored(rollout(NAMESPACE, mode, "canary", &steps))).unwrap();
        let spec = resources::rollout::traffic::read(&rollout).unwrap().unwrap();
        Self {
            name: format!("seed {seed}"),
            rng,
            live: own.clone(),
            own,
            requests,
            steps,
            rollout,
            spec,
        }
    }

    fn ask<T>(&self, what: impl FnOnce(Router<'_>) -> T) -> T {
        let targets = &self.spec.entries[0];
        let here = self.live.iter().filter(|it| it["metadata"]["namespace"] == NAMESPACE);
        let objects = &select(targets, &Vec::from_iter(here));
        what(Router {
            owner: Owner::Rollout(&self.rollout),
            targets,
            objects,
            scripts: Scripts::NONE,
        })
    }

    /// Routes the step at this index, unless it is refused.
    pub(super) fn step(&mut self, index: usize) -> Result<Routing, String> {
        let split = self.spec.steps[index];
        if let Some(problem) = self.ask(|it| it.problem(&[split])) {
            return Err(problem.message);
        }
        let canary = Some(CanaryPods::Revision("v2".to_owned()));
        let routing = Routing { pin: Some("v1".to_owned()), canary, split };
        self.route(&routing);
        Ok(routing)
    }

    /// Requests must flow as the step says, and the Router must read that from the objects.
    pub(super) fn judge(&self, index: usize, routing: &Routing) {
        if let Err(why) = judge::judge(&self.own, &self.live, &self.steps[index], &self.requests) {
            panic!("{why}\n{self}");
        }
        assert_eq!(self.ask(|it| it.found()), *routing, "{self}");
    }

    /// No request may fail between two writes, and a second pass must write nothing.
    pub(super) fn route(&mut self, routing: &Routing) {
        let fails = |site: &Self| Mesh::new(&site.live).send(&site.requests[0]).fails();
        for write in self.ask(|it| it.writes(routing)) {
            let kind = write.part.kind(&self.spec.entries[0]);
            let at = self
                .live
                .iter()
                .position(|it| it["kind"] == kind && it["metadata"]["name"] == write.name);
            match write.change {
                Change::Create(new) => self.live.push(stored(new)),
                Change::Patch(patch) => json_patch::merge(&mut self.live[at.unwrap()], &patch),
                Change::Delete => drop(self.live.remove(at.unwrap())),
            }
            assert!(!fails(self), "requests fail after the write of {kind} {}\n{self}", write.name);
        }
        assert_eq!(self.ask(|it| it.writes(routing)), [], "{self}");
    }

    /// The objects at each step that is not refused.
    pub(super) fn stages(&mut self) -> Vec<Vec<Value>> {
        (0..self.steps.len())
            .filter_map(|it| self.step(it).ok().map(|_| self.live.clone()))
            .collect()
    }
}

impl std::fmt::Display for Site {
    fn fmt(&self, out: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        writeln!(out, "{}", self.name)?;
        for (title, objects, others) in
            [("own", &self.own, &self.live), ("live", &self.live, &self.own)]
        {
            for object in objects.iter().filter(|it| is_istio(it) || !others.contains(it)) {
                writeln!(out, "{title}: {object}")?;
            }
        }
        Ok(())
    }
}

pub(super) fn is_istio(object: &Value) -> bool {
    object["kind"] == "VirtualService" || object["kind"] == "DestinationRule"
}

fn stored(mut object: Value) -> Value {
    object["metadata"]["uid"] = object["metadata"]["name"].clone();
    object["metadata"]["resourceVersion"] = json!("1");
    object
}
