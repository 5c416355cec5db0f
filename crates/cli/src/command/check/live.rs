//! Takes one look at a rollout in a cluster.

use std::collections::BTreeMap;

use cluster::act::secrets;
use engine::analysis::{
    Answer, Check, CheckResult, CheckSource, Query, Reason, Rule, Spec, Step, Variables, judge,
    needs_answer,
};
use futures::future::join_all;
use jiff::Timestamp;
use resources::checks::{CHECK_ANNOTATION, LookReport, impossible_name};
use serde::Serialize;
use sources::{
    Attempt, History, Provider, Question, Range, SecretValues, Sources, Tries, latest_look,
};
use verbs::find::find;
use verbs::name::RolloutName;
use verbs::watched::{Basis, Watched, rollout_check};
use verbs::{Session, VerbError};

use super::files::ValidCheck;
use super::{CheckArgs, exit, save, spelling, words};
use crate::exit::{CommandResult, Exit, Failure};
use crate::out::Out;
use crate::show::paint::{Paint, Tone};
use crate::show::{counted, lines};

/// The look, and how it was taken.
#[derive(Serialize)]
struct LiveReport {
    #[serde(flatten)]
    look: LookReport,
    /// By check: the queries as they were sent, or the URL.
    queries: BTreeMap<String, Vec<String>>,
    /// What was assumed, and what was saved.
    notes: Vec<String>,
    warnings: Vec<String>,
}

/// Everything that a query needs besides its text.
pub(super) struct Asker<'a> {
    sources: &'a Sources,
    pub(super) spec: &'a Spec,
    pub(super) step: &'a Step,
    variables: Variables<'a>,
    pub(super) at: Timestamp,
    secrets: SecretValues,
    /// For the hooks' Idempotency-Key. No call of the operator's has it.
    key: String,
}

/// For a question without earlier calls.
static NO_CALLS: BTreeMap<String, Vec<(Timestamp, bool)>> = BTreeMap::new();

pub(super) async fn run(
    session: &Session,
    sources: &Sources,
    name: &RolloutName,
    file: Option<ValidCheck>,
    flags: &CheckArgs,
    out: &mut Out,
) -> CommandResult {
    let (watched, check) = read(session, name, file).await?;
    let spec = &check.spec;
    let mut named = spec.checks.iter().filter_map(Check::query).map(Provider::name_for);
    match named.find(|name| !sources.providers.contains_key(*name)) {
        None => {}
        Some(Provider::PROMETHEUS) => {
            return Err(Failure::Usage("a check has a query; give --prometheus-url".to_owned()));
        }
        Some(name) => {
            let remedy = "give the operator's file in --metric-providers";
            return Err(Failure::Usage(format!(
                "a check asks the metric provider {name}; {remedy}"
            )));
        }
    }
    let at = latest_look(spec, session.now());
    let Some((mut step, basis)) = watched.step(spec, at) else {
        return Err(Failure::Blocked(format!("{} has no Pods to judge", watched.title())));
    };
    let mut notes = Vec::from_iter(note(&basis));
    let (called, spared): (Vec<&Check>, _) =
        spec.checks.iter().partition(|it| flags.call_hooks || !has_effects(it));
    let is_due = |it: &&Check| needs_answer(it, &step) || (it.runs_once() && step.when.is_none());
    let (called, spared) =
        (Vec::from_iter(called.into_iter().filter(is_due)), spared.into_iter().filter(is_due));
    let is_left =
        |it: &&Check| it.runs_once() && matches!(it.source, CheckSource::Hook(_)) && !is_due(it);
    notes.extend(spec.checks.iter().filter(is_left).map(|it| {
        format!("{} was not called: during a release, only the operator runs it.", it.name)
    }));
    notes.extend(spared.map(|it: &Check| {
        format!("{} was not called, since that may change something; --call-hooks does.", it.name)
    }));
    let variables = watched.variables();
    let secrets = secrets::read(session.client(), variables.namespace, &called).await;
    let key = format!("check-{}", session.now().as_millisecond());
    let asker = Asker { sources, spec, step: &step.clone(), variables, at, secrets, key };
    step.runs.extend(asker.runs(&called, &mut notes).await);
    let answers = asker.answers(&watched, &called, &mut notes).await;
    let mut look = watched.as_recorded(spec, judge(spec, &step, &answers, at));
    for (check, result) in spec.checks.iter().zip(&mut look.checks) {
        if result.reason == Reason::NoData
            && let Some(due) = asker.samples_due(check, &watched)
        {
            result.message = format!(
                "{} has no data yet: the Pods are too new to have samples. Try again after {due:.0}.",
                check.name
            );
        }
    }
    if let Some(verdict) = watched.decided().filter(|it| *it != look.verdict()) {
        notes.push(format!(
            "The step's verdict stays {}, whatever this look says; `{} get` shows why.",
            verdict.name(),
            crate::program::program()
        ));
    }
    if let Some(directory) = &flags.save {
        notes.push(save::write(directory, &check, &asker, answers).await?);
    }
    let sampled = spec.checks.iter().filter(|it| asker.samples_due(it, &watched).is_none());
    let warnings = join_all(sampled.map(|check| spelling::warning(&asker, check))).await;
    let report = LiveReport {
        look: LookReport::from(&look),
        queries: spec
            .checks
            .iter()
            .map(|it| (it.name.clone(), sources.requests(asker.question(), it)))
            .collect(),
        notes,
        warnings: warnings.into_iter().flatten().collect(),
    };
    let printed = out.document(flags.output.into(), &report, |paint| report.text(paint));
    exit(look.verdict(), printed)
}

async fn read(
    session: &Session,
    name: &RolloutName,
    file: Option<ValidCheck>,
) -> Result<(Watched, ValidCheck), Failure> {
    let found = find(session, name).await.map_err(unread)?;
    let Some(watched) = Watched::read(session, &found).await.map_err(unread)? else {
        let why = "checks need a Rollout or StatefulsetRollout whose workload exists";
        return Err(Failure::NotFound(format!("{} has nothing to judge: {why}", found.title())));
    };
    let annotated = found.raw["metadata"]["annotations"][CHECK_ANNOTATION].as_str();
    let check = match (file, annotated) {
        (Some(file), _) => file,
        (None, Some(name)) => {
            if let Some(finding) = impossible_name(&found.raw) {
                let (title, message) = (found.title(), finding.message);
                return Err(Failure::NotFound(format!("{title}: {CHECK_ANNOTATION} {message}")));
            }
            ValidCheck::of(&rollout_check(session, name).await.map_err(unread)?)?
        }
        (None, None) => {
            return Err(Failure::Usage(format!(
                "{} has no annotation {CHECK_ANNOTATION}; give a RolloutCheck with -f",
                found.title()
            )));
        }
    };
    Ok((watched, check))
}

/// A cluster that does not answer says nothing about the version, so it must not end with the code of `Failed`.
fn unread(error: VerbError) -> Failure {
    let failure = Failure::from(error);
    if failure.exit() == Exit::Failed { Failure::Blocked(failure.to_string()) } else { failure }
}

fn has_effects(check: &Check) -> bool {
    matches!(&check.source, CheckSource::Hook(hook) if hook.has_effects())
}

fn note(basis: &Basis) -> Option<String> {
    match basis {
        Basis::Status => None,
        Basis::Pods => Some(
            "The operator does not check this release, so its start and the step's are taken from the \
             updated Pods."
                .to_owned(),
        ),
        Basis::Pretended { pod, at, younger } => {
            let mut note = format!("No release is running; this pretends that {pod} was updated at {at}.");
            if *younger > 0 {
                let pods = counted(*younger, "Pod");
                note += &format!(" {pods} became ready only later, which may show in the samples.");
            }
            Some(note)
        }
    }
}

impl Asker<'_> {
    /// When the Pods will have their first samples, if that is still ahead. Until then, no series is no typo.
    fn samples_due(&self, check: &Check, watched: &Watched) -> Option<Timestamp> {
        check.query().filter(|it| it.is_per_pod())?;
        let wait = self.spec.settling(check).saturating_add(self.spec.interval());
        watched.first_ready()?.checked_add(wait).ok().filter(|due| *due > self.at)
    }

    fn question(&self) -> Question<'_> {
        let Self { spec, step, at, variables, secrets, key, .. } = self;
        Question { spec, step, variables, at: *at, calls: &NO_CALLS, secrets, key }
    }

    /// The results of the hooks and queries that run once, from one try each.
    async fn runs(&self, called: &[&Check], notes: &mut Vec<String>) -> Vec<CheckResult> {
        let can_try = |it: &&&Check| {
            it.runs_once() && (it.query().is_some() || matches!(it.source, CheckSource::Hook(_)))
        };
        let mut results = Vec::new();
        for check in called.iter().filter(can_try) {
            let attempt = self.sources.attempt(self.question(), check).await;
            if matches!(attempt, Attempt::Breach(_)) {
                notes.push(format!(
                    "{} was tried once, which stands for all three tries.",
                    check.name
                ));
            }
            results.push(Tries::all_alike(check, &attempt));
        }
        results
    }

    async fn answers(
        &self,
        watched: &Watched,
        called: &[&Check],
        notes: &mut Vec<String>,
    ) -> Vec<Answer> {
        let Self { spec, at, .. } = *self;
        let recorded = watched.calls();
        let asked = Spec { checks: called.iter().copied().cloned().collect(), ..spec.clone() };
        let question = Question { spec: &asked, calls: &recorded, ..self.question() };
        let given = self.sources.answers(question, &mut History::default()).await;
        let mut given = BTreeMap::from_iter(called.iter().map(|it| &it.name).zip(given));
        let answer = |check: &Check| given.remove(&check.name).unwrap_or(Answer::NotAsked);
        let mut answers = Vec::from_iter(spec.checks.iter().map(answer));
        for (Check { name, .. }, answer) in spec.checks.iter().zip(&mut answers) {
            // One call could neither pass nor fail.
            if let Answer::Url { calls } = answer
                && let [(_, breached)] = calls[..]
                && !recorded.contains_key(name)
            {
                *calls = (0..10).map(|back| (at - spec.interval() * back, breached)).collect();
                notes.push(format!(
                    "The URL of {name} was called once, which stands for all ten looks."
                ));
            }
        }
        answers
    }

    /// The answers with all samples from `start` on. No URL is called again.
    pub(super) async fn series_since(&self, start: Timestamp) -> Vec<Answer> {
        let sources = Sources { hooks: None, ..self.sources.clone() };
        sources.answers_since(start, self.question(), &mut History::default()).await
    }

    /// Whether `text` gives any series from `start` to the look. `None` if it is not answered.
    pub(super) async fn has_series(
        &self,
        query: &Query,
        text: &str,
        start: Timestamp,
    ) -> Option<bool> {
        // A limit needs no history.
        let rule = Rule::Max(0.into());
        let query = Query { query: text.to_owned(), divided_by: None, rule, ..query.clone() };
        let range = Range { start, end: self.at, step: self.spec.interval() };
        match self
            .sources
            .series(self.question(), &Check::new("", CheckSource::Query(query)), range)
            .await
        {
            Answer::Series { series, .. } => Some(!series.is_empty()),
            _ => None,
        }
    }
}

impl LiveReport {
    fn text(&self, paint: Paint) -> String {
        let mut text = words(&self.look, paint);
        for check in &self.look.checks {
            let Some([first, more @ ..]) = self.queries.get(&check.name).map(Vec::as_slice) else {
                continue;
            };
            text += &format!("\n{}\n", paint.text(Tone::Strong, &format!("{}:", check.name)));
            text += &lines(first.trim().lines().map(|line| format!("  {line}")));
            if !more.is_empty() {
                text += &format!("  and {} more for the other Pods; see -o json\n", more.len());
            }
        }
        let warnings = self.warnings.iter().map(|warning| format!("warning: {warning}"));
        let remarks = lines(self.notes.iter().cloned().chain(warnings));
        if remarks.is_empty() { text } else { format!("{text}\n{remarks}") }
    }
}
