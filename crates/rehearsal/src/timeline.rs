//! Turns what was seen during a run into its report.

use objects::cached::CachedBudget;
use serde::Deserialize;
use serde_json::Value;
use simcluster::behaviour::View;
use simcluster::object::BUDGETS;
use verbs::diagnosis::{NextStep, Purpose};

use crate::record::Recorder;
use crate::report::{
    Budget, Event, EventKind, Limit, Lowest, Outcome, PodLife, Release, Report, Sample, Time, Wait,
    WaitKind,
};
use crate::stage::Stage;
use crate::status::{Hold, ObservedStatus};
use crate::traffic::Traffic;
use crate::{Error, Incident, assumptions};

/// A report has about this many points for its charts.
const POINTS: u32 = 240;
/// It has at most this many rows for the Pods that go, besides one for each other row.
const WAVES: usize = 10;
/// The widest such row covers 48 days.
const MOST_DOUBLINGS: u32 = 22;
/// The Pods that a row names.
const NAMED: usize = 3;
/// Shorter waits get no row, and waits this close to each other are one.
const BRIEF: Time = Time::from_millis(1_000);

/// How a run ended.
pub(crate) struct Ending {
    pub(crate) outcome: Outcome,
    pub(crate) at: Time,
    pub(crate) cause: Option<String>,
    pub(crate) next: Vec<NextStep>,
}

#[derive(Default)]
pub(crate) struct Timeline {
    notes: Vec<(Time, EventKind, String)>,
    waits: Vec<Wait>,
    traffic: Vec<(Time, Option<u8>)>,
    share: Traffic,
    step: Option<String>,
    domain: Option<String>,
    is_back: bool,
    /// Whether the next step has needed an approval.
    is_approved: bool,
}

impl Timeline {
    pub(crate) fn note(&mut self, at: Time, kind: EventKind, what: String) {
        self.notes.push((at, kind, what));
    }

    /// When the last thing happened that is not a Pod's change.
    pub(crate) fn changed(&self) -> Time {
        let is_planned =
            |it: &&Wait| matches!(it.kind, WaitKind::Approval | WaitKind::Pause | WaitKind::Turn);
        let waited = self.waits.iter().rfind(is_planned).and_then(|it| it.until);
        waited.max(self.notes.last().map(|(at, ..)| *at)).unwrap_or_default()
    }

    pub(crate) fn waiting_since(&self, kind: WaitKind) -> Option<Time> {
        self.waits.last().filter(|it| it.kind == kind && it.until.is_none()).map(|it| it.from)
    }

    pub(crate) fn approved(&mut self, at: Time) {
        self.is_approved = true;
        self.end_wait(at);
    }

    fn end_wait(&mut self, at: Time) {
        if let Some(wait) = self.waits.last_mut() {
            wait.until.get_or_insert(at);
        }
    }

    /// Notes what is new in a status.
    pub(crate) fn observe(&mut self, at: Time, status: &ObservedStatus, is_back: bool) {
        if is_back && !std::mem::replace(&mut self.is_back, true) {
            self.note(at, EventKind::Rollback, "the rollback begins".to_owned());
        }
        if let Some(step) = status.step.as_ref().filter(|_| status.step != self.step && !is_back) {
            let after = if std::mem::take(&mut self.is_approved) { ", once approved" } else { "" };
            self.note(at, EventKind::Step, format!("{step} begins{after}"));
            self.step.clone_from(&status.step);
        }
        let has_turn = status.hold.as_ref().is_none_or(|it| it.kind != WaitKind::Turn);
        if let Some(domain) =
            status.domain.as_ref().filter(|_| has_turn && status.domain != self.domain)
        {
            self.note(at, EventKind::Domain, format!("it is the turn of {domain}"));
            self.domain.clone_from(&status.domain);
        }
        if status.traffic.percent != self.share.percent {
            self.traffic.push((at, status.traffic.percent));
        }
        for row in self.share.advance(&status.traffic) {
            self.note(at, EventKind::Traffic, row);
        }
        self.hold(at, status.hold.as_ref());
    }

    fn hold(&mut self, at: Time, hold: Option<&Hold>) {
        let Some(Hold { kind, reason, message }) = hold.cloned() else { return self.end_wait(at) };
        let goes_on = |last: &&mut Wait| {
            let is_same = last.reason == reason
                && (!matches!(kind, WaitKind::Approval | WaitKind::Turn)
                    || last.message == message);
            is_same && last.until.is_none_or(|it| kind == WaitKind::Pace && at - it < BRIEF)
        };
        if let Some(last) = self.waits.last_mut().filter(goes_on) {
            last.until = None;
        } else {
            self.end_wait(at);
            self.waits.push(Wait { from: at, until: None, kind, reason, message });
        }
    }

    pub(crate) fn report(
        mut self,
        mut stage: Stage<'_>,
        seed: u64,
        release: Release,
        ending: Ending,
        missed: &[Incident],
    ) -> Result<Report, Error> {
        stage.read_log()?;
        let (_, recorder) = stage.recording.take().expect("the change has started the recording");
        let rehearsal = stage.rehearsal;
        let Ending { outcome, at: end, cause, mut next } = ending;
        if outcome != Outcome::NeverFinishes {
            self.end_wait(end);
        }
        // The Pods of a rehearsal have no logs or Events to look up.
        next.retain(|it| it.purpose != Purpose::InspectPod);
        let samples = &recorder.samples;
        let lowest = samples.iter().min_by_key(|it| it.counts.ready()).copied().unwrap_or_default();
        let first = samples.first().map_or(0, |it| it.counts.replicas);
        let min_available = rehearsal.options.min_available.map(|limit| {
            // Pods that a scaling adds are not missing yet.
            let needed = |it: &Sample| limit.of(it.counts.replicas.min(first));
            let kept = samples.iter().all(|it| it.counts.ready() >= needed(it));
            Limit { limit: limit.to_string(), pods: needed(&lowest), kept }
        });
        let timeline = self.events(&recorder, outcome, end);
        let span = timeline.iter().map(|it| it.at).fold(end, Time::max);
        let subject = &rehearsal.subject;
        Ok(Report {
            kind: subject.front.kind(),
            namespace: subject.namespace.clone(),
            name: subject.name.clone(),
            workload: subject.workload_title(),
            release,
            seed,
            outcome,
            seconds: end,
            end: recorder.counts,
            fewest_ready: Lowest {
                pods: lowest.counts.ready(),
                of: lowest.counts.replicas,
                at: lowest.at,
            },
            min_available,
            budgets: budgets(&stage, samples),
            group: rehearsal.group(),
            routing: stage.status()?.routing,
            stranded: stage.status()?.stranded.filter(|_| outcome != Outcome::NeverFinishes),
            cause,
            next,
            runs: None,
            warnings: Vec::new(),
            assumed: assumptions::of(rehearsal, release, missed),
            not_simulated: assumptions::NOT_SIMULATED,
            ignored: rehearsal.files.ignored.clone(),
            timeline,
            waits: self.waits,
            samples: thinned(samples, span),
            pods: recorder.lives,
        })
    }

    fn events(&self, recorder: &Recorder, outcome: Outcome, end: Time) -> Vec<Event> {
        let mut notes = self.notes.clone();
        notes.extend(self.waits.iter().filter_map(wait_row));
        match outcome {
            Outcome::Finishes => notes.push((end, EventKind::End, "finished".to_owned())),
            Outcome::RolledBack => notes.push((end, EventKind::End, "rolled back".to_owned())),
            Outcome::NeverFinishes => {}
        }
        let breaks: Vec<Time> = notes.iter().map(|(at, ..)| *at).collect();
        let event = |at: Time, counted: Time, kind, what| {
            let seen = recorder.samples.partition_point(|it| it.at <= counted).saturating_sub(1);
            let traffic = self.traffic.iter().rfind(|(since, _)| *since <= at).and_then(|it| it.1);
            let counts = recorder.samples.get(seen).map(|it| it.counts).unwrap_or_default();
            Event { at, kind, what, counts, traffic }
        };
        let mut events =
            Vec::from_iter(notes.into_iter().map(|(at, kind, it)| event(at, at, kind, it)));
        for wave in waves(&recorder.lives, &breaks) {
            let began = wave[0].0;
            let counted = wave.iter().map(|(at, _)| *at).rfind(|at| *at - began < BRIEF);
            events.push(event(began, counted.unwrap_or(began), EventKind::Pods, wave_words(&wave)));
        }
        events.sort_by_key(|it| (it.at, it.kind == EventKind::End));
        events
    }
}

fn wait_row(wait: &Wait) -> Option<(Time, EventKind, String)> {
    let Wait { from, reason, message, .. } = wait;
    let (kind, what) = match (wait.kind, wait.until.map(|until| until - *from)) {
        (WaitKind::Pace, _) => return None,
        (_, Some(lasted)) if lasted < BRIEF => return None,
        (WaitKind::Block, None) => (EventKind::Block, format!("blocked: {reason}")),
        (WaitKind::Block, Some(lasted)) => {
            (EventKind::Block, format!("blocked for {lasted}: {reason}"))
        }
        (WaitKind::Approval | WaitKind::Pause | WaitKind::Turn, None) => {
            (EventKind::Wait, message.clone())
        }
        (WaitKind::Approval | WaitKind::Pause | WaitKind::Turn, Some(lasted)) => {
            (EventKind::Wait, format!("{message} ({lasted})"))
        }
    };
    Some((*from, kind, what))
}

/// Pods with the time when each stops. Never empty.
type Wave<'a> = Vec<(Time, &'a PodLife)>;

/// The Pods that stop, in groups that no break divides and that are no longer than they have to be.
fn waves<'a>(lives: &'a [PodLife], breaks: &[Time]) -> Vec<Wave<'a>> {
    let mut stops: Wave<'a> = lives.iter().filter_map(|it| Some((it.stopping?, it))).collect();
    stops.sort_by_key(|(at, _)| *at);
    let grouped = |doublings: u32| {
        let width = Time::from_millis(BRIEF.millis() << doublings);
        let mut waves: Vec<Wave<'a>> = Vec::new();
        for &(at, pod) in &stops {
            let fits = |wave: &&mut Wave<'a>| {
                let (since, first) = wave[0];
                let is_divided = breaks.iter().any(|it| *it - since >= BRIEF && *it <= at);
                first.new == pod.new && at - since < width && !is_divided
            };
            match waves.last_mut().filter(fits) {
                Some(wave) => wave.push((at, pod)),
                None => waves.push(vec![(at, pod)]),
            }
        }
        waves
    };
    let mut few = (1..MOST_DOUBLINGS).map(grouped).filter(|it| it.len() <= WAVES + breaks.len());
    few.next().unwrap_or_else(|| grouped(MOST_DOUBLINGS))
}

fn wave_words(wave: &Wave<'_>) -> String {
    let names: Vec<&str> = wave.iter().take(NAMED).map(|(_, it)| it.name.as_str()).collect();
    let more = wave.len() - names.len();
    let more = if more > 0 { format!(" and {more} more") } else { String::new() };
    let version = if wave[0].1.new { "new" } else { "old" };
    let verb = if wave.len() == 1 { "Pod goes" } else { "Pods go" };
    let lasts = wave[wave.len() - 1].0 - wave[0].0;
    let within = if lasts > BRIEF { format!(" within {lasts}") } else { String::new() };
    format!("{} {version} {verb}{within}: {}{more}", wave.len(), names.join(", "))
}

/// For each slice of the time, its fewest ready Pods and how it ends.
fn thinned(samples: &[Sample], span: Time) -> Vec<Sample> {
    let width = (span.millis() / POINTS).max(1);
    let mut kept = Vec::from_iter(samples.first().copied());
    for slice in samples.chunk_by(|a, b| a.at.millis() / width == b.at.millis() / width) {
        kept.extend(
            slice.iter().min_by_key(|it| it.counts.ready()).into_iter().chain(slice.last()),
        );
    }
    kept.dedup();
    kept
}

/// The budgets of the workload's Pods, with how many of these each asks for at the first size.
fn budgets(stage: &Stage<'_>, samples: &[Sample]) -> Vec<Budget> {
    let Some(workload) = stage.workload() else { return Vec::new() };
    let labels = Value::from(&workload["spec"]["template"]["metadata"]["labels"]);
    let last = samples.last().map_or(0, |it| it.counts.replicas);
    let view = stage.server().view();
    let all = view.list(&BUDGETS, Some(&stage.rehearsal.subject.namespace));
    let all = all.filter_map(|it| CachedBudget::deserialize(&Value::from(&**it)).ok());
    let budget = |CachedBudget { budget, .. }| {
        let others = budget.expected.saturating_sub(last);
        let needs = budget.limit.needed(stage.rehearsal.replicas + others).saturating_sub(others);
        Budget { name: budget.name, limit: budget.limit.to_string(), needs }
    };
    all.filter(|it| it.selects(&labels)).map(budget).collect()
}
