//! Takes one look at a rollout in a cluster.

use std::collections::BTreeMap;

use engine::analysis::{Answer, Check, CheckSource, Query, Reason, Spec, Step, Variables, judge};
use futures::future::join_all;
use jiff::Timestamp;
use sources::{History, Question, Range, Sources, latest_look};
use resources::checks::{CHECK_ANNOTATION, LookReport, impossible_name};
use serde::Serialize;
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
}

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
    if sources.metrics.is_none() && spec.checks.iter().any(|it| it.query().is_some()) {
        return Err(Failure::Usage("a check has a query; give --prometheus-url".to_owned()));
    }
    let at = latest_look(spec, session.now());
    let Some((step, basis)) = watched.step(spec, at) else {
        return Err(Failure::Blocked(format!("{} has no Pods to judge", watched.title())));
    };
    let variables = sources.cluster.apply(watched.variables());
    let asker = Asker { sources, spec, step: &step, variables, at };
    let mut notes = Vec::from_iter(note(&basis));
    let answers = asker.answers(&watched, &mut notes).await;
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
        queries: spec.checks.iter().map(|it| (it.name.clone(), asker.expanded(it))).collect(),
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

    async fn answers(&self, watched: &Watched, notes: &mut Vec<String>) -> Vec<Answer> {
        let Self { spec, step, at, .. } = *self;
        let recorded = watched.calls();
        let question = Question { spec, step, variables: &self.variables, at, calls: &recorded };
        let mut answers = self.sources.answers(question, &mut History::default()).await;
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

    fn expanded(&self, check: &Check) -> Vec<String> {
        match &check.source {
            CheckSource::Query(query) => {
                let mut pods = self.step.pods.clone();
                if check.is_comparison() {
                    pods.extend(self.step.earlier_pods());
                }
                let Some(provider) = &self.sources.metrics else { return Vec::new() };
                provider.expand(&self.variables, self.spec, query, &provider.text(query), &pods)
            }
            CheckSource::Url(url) => vec![self.variables.url(url)],
        }
    }

    /// The answers with all samples from `start` on. No URL is called again.
    pub(super) async fn series_since(&self, start: Timestamp) -> Vec<Answer> {
        let Self { spec, step, at, .. } = *self;
        let (variables, calls) = (&self.variables, &BTreeMap::new());
        let question = Question { spec, step, variables, at, calls };
        let sources = Sources { urls: None, ..self.sources.clone() };
        sources.answers_since(start, question, &mut History::default()).await
    }

    /// Whether `text` gives any series from `start` to the look. `None` if it is not answered.
    pub(super) async fn has_series(
        &self,
        query: &Query,
        text: &str,
        start: Timestamp,
    ) -> Option<bool> {
        let Self { sources, spec, step, variables, at } = *self;
        let provider = sources.metrics.as_ref().filter(|_| !variables.lacks_cluster(text))?;
        let range = Range { start, end: at, step: spec.interval() };
        for query in provider.expand(&variables, spec, query, text, &step.pods) {
            let answer = provider.query_range(variables.namespace, &query, range).await;
            let Answer::Series { series, .. } = answer else { return None };
            if !series.is_empty() {
                return Some(true);
            }
        }
        Some(false)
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
