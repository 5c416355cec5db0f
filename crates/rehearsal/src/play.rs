//! One run: approves steps and lets incidents happen until the rollout has ended or rests for good.

use std::collections::VecDeque;

use engine::quantity::Percent;
use jiff::{SignedDuration, Timestamp};
use serde_json::{Value, json};
use simcluster::behaviour::node::LOST;
use simcluster::behaviour::{View, WriteRequest};
use simcluster::object::{self, Key, NODES, Object, PODS};
use verbs::Session;
use verbs::change::RolloutVerb;
use verbs::detail::AnyView;
use verbs::diagnosis::{NextStep, Purpose};
use verbs::name::RolloutName;
use view::wait::WaitState;

use crate::change::{Change, differ};
use crate::files::path_of;
use crate::group::rollout_name;
use crate::harness::{message, send};
use crate::peers::Peer;
use crate::pods::signed;
use crate::report::{EventKind, Outcome, Report, Time, WaitKind};
use crate::stage::Stage;
use crate::status::{Hold, ObservedStatus};
use crate::timeline::{Ending, Timeline};
use crate::{Error, Incident, IncidentKind, Rehearsal};

/// Times are milliseconds in 32 bits.
const LONGEST: SignedDuration = SignedDuration::from_hours(24 * 45);
/// Beyond this, nothing in Kubernetes moves by itself: a lost Node's Pods go after six minutes.
const SETTLED: SignedDuration = SignedDuration::from_mins(7);
/// How long a block that needs a person is watched.
const BLOCKED: SignedDuration = SignedDuration::from_secs(30);
/// How many names an error lists.
const EXAMPLES: usize = 3;

pub(crate) async fn run(rehearsal: &Rehearsal, seed: u64) -> Result<Report, Error> {
    let mut stage = Stage::set_up(rehearsal, seed).await?;
    check_names(&stage)?;
    let change = stage.change().await?;
    let (client, clock) = (stage.client.clone(), stage.harness.clock.clone());
    let mut session = Session::new(client, &rehearsal.subject.namespace, "rehearsal", clock);
    session.commands = rehearsal.live.as_ref().map(|it| it.commands.clone()).unwrap_or_default();
    let mut incidents = rehearsal.options.incidents.clone();
    incidents.sort_by_key(|it| it.at);
    let mut run = Run {
        began: stage.recording.as_ref().map_or(stage.now(), |(began, _)| *began),
        rng: fastrand::Rng::with_seed(seed),
        incidents: incidents.into(),
        timeline: Timeline::default(),
        read: None,
        stage,
        session,
        change,
    };
    let ending = run.until_the_end().await?;
    run.timeline.report(
        run.stage,
        seed,
        run.change.release,
        ending,
        run.incidents.make_contiguous(),
    )
}

struct Run<'a> {
    stage: Stage<'a>,
    session: Session,
    change: Change,
    began: Timestamp,
    rng: fastrand::Rng,
    /// Those still to come.
    incidents: VecDeque<Incident>,
    timeline: Timeline,
    /// The last status, with the rollout and the workload that it is of.
    read: Option<([Option<Object>; 2], ObservedStatus)>,
}

impl Run<'_> {
    fn time(&self) -> Time {
        Time::between(self.began, self.stage.now())
    }

    async fn until_the_end(&mut self) -> Result<Ending, Error> {
        let options = &self.stage.rehearsal.options;
        let rest = self.stage.rehearsal.start_up.longest()
            + signed(options.shut_down)
            + self.stage.min_ready();
        let mut peers = Vec::from_iter(self.stage.rehearsal.peers.iter().map(Peer::new));
        loop {
            let now = self.stage.now();
            while let Some(due) =
                self.incidents.pop_front_if(|it| self.began + signed(it.at) <= now)
            {
                let what = self.suffer(due.kind).await?;
                self.timeline.note(self.time(), EventKind::Incident, what);
            }
            let mut status = self.status()?;
            let phase = self.next_phase(&status);
            if let Some(percent) = phase {
                status.hold = Some(Hold::approval(&percent.to_string()));
            }
            let is_back = status.rollback.is_some() && self.has_another_template();
            self.timeline.observe(self.time(), &status, is_back);
            let is_done = matches!(status.verdict, WaitState::Reached(_)) && phase.is_none();
            if is_done || status.is_rolled_back {
                let outcome = if is_back { Outcome::RolledBack } else { Outcome::Finishes };
                let cause = status.rollback.filter(|_| is_back);
                let cause = cause.map(|it| self.with_slow_start(it, status.deadline));
                return Ok(Ending { outcome, at: self.time(), cause, next: Vec::new() });
            }
            let approval = self.timeline.waiting_since(WaitKind::Approval);
            let approval = approval.map(|it| it.after(self.began) + signed(options.approve_after));
            if approval.is_some_and(|it| it <= now) {
                self.approve(phase).await;
            }
            let is_final = matches!(
                status.verdict,
                WaitState::Failed(_) | WaitState::Blocked { lasting: true, .. }
            );
            let until_stuck = status.deadline + status.interval + SETTLED;
            let patience = if is_final && !is_back { BLOCKED } else { until_stuck };
            let changed = self.stage.recording.as_ref().map(|(_, it)| it.changed());
            let changed = changed.unwrap_or_default().max(self.timeline.changed());
            let incident = self.incidents.front().map(|it| self.began + signed(it.at));
            if status.timer.is_some_and(|it| it > self.began + LONGEST) {
                let why = "a pause ends after the 45 days that a rehearsal plays; pause.duration is in seconds";
                return Err(Error::Option(why.to_owned()));
            }
            let mut due = vec![approval, incident, status.timer];
            for peer in &mut peers {
                due.push(peer.tend(&mut self.stage, &self.session).await?);
            }
            let due = due.into_iter().flatten();
            let quiet = due.clone().fold(changed.after(self.began), Timestamp::max);
            let give_up = (quiet + rest + patience.min(LONGEST)).min(self.began + LONGEST);
            if now >= give_up {
                return self.stuck(status).await;
            }
            self.stage
                .next_change(due.filter(|it| *it > now).fold(give_up, Timestamp::min))
                .await?;
        }
    }

    /// Most changes are those of Pods, and leave the status as it was.
    fn status(&mut self) -> Result<ObservedStatus, Error> {
        let objects = [self.stage.rollout(), self.stage.workload()];
        let status = match self.read.take().filter(|(of, _)| *of == objects) {
            Some((_, status)) => status,
            None => self.stage.status()?,
        };
        self.read = Some((objects, status.clone()));
        Ok(status)
    }

    /// Whether the workload has left the template that was released.
    fn has_another_template(&self) -> bool {
        let template = self.stage.workload().map(|it| Value::from(&it["spec"]["template"]));
        template.is_some_and(|it| differ(&it, &self.change.template))
    }

    /// The percentage that a StatefulsetRollout waits for.
    fn next_phase(&self, status: &ObservedStatus) -> Option<Percent> {
        let now = status.percent.filter(|_| matches!(status.verdict, WaitState::Reached(_)))?;
        let phases = &self.stage.rehearsal.options.phases;
        let phases = if phases.is_empty() { &[100][..] } else { phases };
        Percent::new((*phases.iter().find(|it| **it > now)?).into()).ok()
    }

    fn name(&self) -> RolloutName {
        let subject = &self.stage.rehearsal.subject;
        rollout_name(subject.front, &subject.name)
    }

    /// A refusal means that the step has moved on meanwhile; the next look tries again.
    async fn approve(&mut self, phase: Option<Percent>) {
        let verb = phase.map_or(RolloutVerb::Approve { step: None }, RolloutVerb::SetPercent);
        if verbs::change::apply(&self.session, &self.name(), verb).await.is_ok() {
            self.timeline.approved(self.time());
        }
    }

    /// Returns what happened, in words.
    async fn suffer(&mut self, incident: IncidentKind) -> Result<String, Error> {
        let namespace = &self.stage.rehearsal.subject.namespace;
        let any = self.rng.choice(self.stage.ready_pods());
        match incident {
            IncidentKind::LosePod(name) => {
                let Some(name) = name.or(any.map(|it| object::name(&it).to_owned())) else {
                    return Ok("no Pod is ready, so none is lost".to_owned());
                };
                let key = Key::new(PODS, namespace, &name);
                let delete = WriteRequest::Delete { key, uid: None, grace_period_seconds: Some(0) };
                Ok(match self.stage.server().commit(delete, "rehearsal", self.stage.now()) {
                    Ok(()) => format!("Pod {name} is lost"),
                    Err(_) => format!("Pod {name} is gone already, so it is not lost"),
                })
            }
            IncidentKind::LoseNode(name) => {
                let host = any.and_then(|it| it["spec"]["nodeName"].as_str().map(str::to_owned));
                let Some(name) = name.or(host) else {
                    return Ok("no Pod is ready, so no Node is lost".to_owned());
                };
                let lost = json!({"metadata": {"annotations": {LOST: "true"}}});
                self.patch(&format!("/api/v1/nodes/{name}"), &lost).await?;
                Ok(format!("Node {name} is lost"))
            }
            IncidentKind::Scale(replicas) => {
                let at = self.time();
                self.stage.read_log()?;
                self.stage.recording.iter_mut().for_each(|(_, it)| it.resize(replicas, at));
                // A StatefulsetRollout without replicas leaves them to others.
                let mut patch = json!({"spec": {"replicas": replicas}});
                let mut owner = self.stage.rollout();
                match owner.as_ref().and_then(|it| it.pointer("/spec/statefulset/spec/replicas")) {
                    Some(_) => patch = json!({"spec": {"statefulset": patch}}),
                    None => owner = self.stage.workload(),
                }
                if let Some(owner) = owner {
                    self.patch(&path_of(&(&*owner).into()), &patch).await?;
                }
                Ok(format!("it is scaled to {replicas}"))
            }
        }
    }

    async fn patch(&self, path: &str, patch: &Value) -> Result<(), Error> {
        let patched = send(&self.stage.client, "PATCH", path, patch).await;
        patched.map(drop).map_err(|error| Error::Embedded(message(&error)))
    }

    /// The operator cannot tell a slow Pod from a broken one, but a rehearsal knows how long they take.
    fn with_slow_start(&self, cause: String, deadline: SignedDuration) -> String {
        let longest = self.stage.rehearsal.start_up.longest();
        let mut lives = self.stage.recording.iter().flat_map(|(_, it)| &it.lives);
        if longest <= deadline || !lives.any(|it| it.new) {
            return cause;
        }
        format!(
            "Pods take up to {} to get ready, so raise progressDeadlineSeconds from {}; {cause}",
            Time::of(longest),
            deadline.as_secs()
        )
    }

    /// The cause and the ways out, as `sluice get` would give them.
    async fn stuck(&self, status: ObservedStatus) -> Result<Ending, Error> {
        let read = async {
            let found = verbs::find::find(&self.session, &self.name()).await?;
            AnyView::read(&self.session, &found).await.map(|view| (view, found.command("undo")))
        };
        let (view, undo) = read.await.map_err(|error| Error::Embedded(error.to_string()))?;
        let mut diagnosis = view.diagnosis().clone();
        // `sluice get` takes an unready Pod of a finished release for one that is still starting.
        let recorder = self.stage.recording.as_ref().map(|(_, it)| it);
        let mut lives = recorder.iter().flat_map(|it| &it.lives);
        let has_failed = lives.any(|it| it.new && it.ready.is_none() && it.stopping.is_none());
        let has_way_back = diagnosis.next.iter().any(|it| it.purpose == Purpose::RollBack);
        if status.is_idle && status.stranded.is_none() && has_failed && !has_way_back {
            diagnosis.next.push(NextStep {
                why: "roll back".to_owned(),
                command: undo,
                purpose: Purpose::RollBack,
            });
        }
        let (WaitState::Reached(said)
        | WaitState::Failed(said)
        | WaitState::Waiting(said)
        | WaitState::Blocked { message: said, .. }) = status.verdict;
        let hold = status.hold.filter(|it| matches!(it.kind, WaitKind::Block | WaitKind::Pace));
        let said = hold.map_or(said, |it| format!("{}: {}", it.reason, it.message));
        let cause = diagnosis.cause.map_or(said.clone(), |more| format!("{said}; {more}"));
        let cause = Some(self.with_slow_start(cause, status.deadline));
        let at = self.stage.recording.as_ref().map(|(_, it)| it.changed()).unwrap_or_default();
        Ok(Ending { outcome: Outcome::NeverFinishes, at, cause, next: diagnosis.next })
    }
}

/// Refuses a Pod or Node that is not there, before any time is spent.
fn check_names(stage: &Stage<'_>) -> Result<(), Error> {
    let Rehearsal { subject, options, .. } = stage.rehearsal;
    let view = stage.server().view();
    for incident in &options.incidents {
        let (flag, noun, name, collection, namespace) = match &incident.kind {
            IncidentKind::LosePod(Some(name)) => {
                ("--lose-pod", "Pod", name, PODS, Some(subject.namespace.as_str()))
            }
            IncidentKind::LoseNode(Some(name)) => ("--lose-node", "Node", name, NODES, None),
            _ => continue,
        };
        let names = || view.list(&collection, namespace).map(|it| object::name(it));
        if !names().any(|it| it == name) {
            let some: Vec<&str> = ["any"].into_iter().chain(names().take(EXAMPLES)).collect();
            return Err(Error::Option(format!(
                "{flag}: {} has no {noun} {name}; give one such as {}",
                subject.title(),
                some.join(", ")
            )));
        }
    }
    Ok(())
}
