//! Takes one look at a rollout in a cluster.

use std::collections::BTreeMap;

use api::checks::{CHECK_ANNOTATION, LookReport, impossible_name};
use engine::analysis::{Answer, Check, Source, Spec, Step, Variables, judge};
use futures::future::join_all;
use jiff::Timestamp;
use prometheus::{History, Question, Range, Sources, latest_look};
use serde::Serialize;
use verbs::find::find;
use verbs::name::RolloutName;
use verbs::watched::{Basis, Watched, rollout_check};
use verbs::{Session, VerbError};

use super::files::ValidCheck;
use super::{CheckArgs, exit, save, words};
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
    if sources.prometheus.is_none() && spec.checks.iter().any(|it| it.query().is_some()) {
        return Err(Failure::Usage("a check has a query; give --prometheus-url".to_owned()));
    }
    let at = latest_look(spec, session.now());
    let Some((step, basis)) = watched.step(spec, at) else {
        return Err(Failure::Blocked(format!("{} has no Pods to judge", watched.title())));
    };
    let asker = Asker { sources, spec, step: &step, variables: watched.variables(), at };
    let mut notes = Vec::from_iter(note(&basis));
    let answers = asker.answers(&watched, &mut notes).await;
    let look = watched.as_recorded(spec, judge(spec, &step, &answers, at));
    if let Some(verdict) = watched.decided().filter(|it| *it != look.verdict()) {
        notes.push(format!(
            "The step's verdict stays {}, whatever this look says; `{} get` shows why.",
            verdict.name(),
            crate::invocation::program()
        ));
    }
    if let Some(directory) = &flags.save {
        notes.push(save::write(directory, &check, &asker, answers).await?);
    }
    let warnings = join_all(spec.checks.iter().map(|check| asker.empty_numerator(check))).await;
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
            Source::Query(query) => {
                self.variables.queries(self.spec, &query.text(), &self.step.pods)
            }
            Source::Url(url) => vec![self.variables.url(url)],
        }
    }

    /// The series of a query for all Pods, from `start` to the look. `None` if a request fails.
    pub(super) async fn range(&self, text: &str, start: Timestamp) -> Option<Answer> {
        let prometheus = self.sources.prometheus.as_ref()?;
        let range = Range { start, end: self.at, step: self.spec.interval() };
        let (mut all, mut all_warnings) = (Vec::new(), Vec::new());
        for query in self.variables.queries(self.spec, text, &self.step.pods) {
            let answer = prometheus.query_range(self.variables.namespace, &query, range).await;
            let Answer::Series { series, warnings } = answer else { return None };
            all.extend(series);
            all_warnings.extend(warnings);
        }
        all_warnings.dedup();
        Some(Answer::Series { series: all, warnings: all_warnings })
    }

    /// A misspelt numerator reads as zero, and so would pass every release.
    async fn empty_numerator(&self, check: &Check) -> Option<String> {
        let query = check.query().filter(|query| query.divided_by.is_some())?;
        let (since, _) = self.spec.history(self.at - self.spec.duration());
        let answer = self.range(&query.query, since).await?;
        matches!(answer, Answer::Series { series, .. } if series.is_empty()).then(|| {
            format!(
                "the numerator of {} has no series at all since {since}, so it counts as zero; make \
                 sure that its metric and labels are spelt right",
                check.name
            )
        })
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
