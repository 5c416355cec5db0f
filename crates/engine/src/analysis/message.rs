//! A check's result in words. Each message begins with the check's name, so that it can stand alone.

use jiff::Timestamp;

use super::doubt::Doubt;
use super::samples::{Ambiguity, Breaches, Measured};
use super::scope::{self, Skip};
use super::{Check, CheckSource, Hook, Language, Number, Reason, Rule, Spec, Step};

/// Messages are stored in a status, so what others wrote is cut to this many characters.
const LONGEST_QUOTE: usize = 300;

/// How many updated Pods were usable throughout a window, and how many of those have enough samples.
#[derive(Clone, Copy)]
pub(super) struct Coverage {
    pub(super) settled: usize,
    pub(super) covered: usize,
}

/// What the number for the stable version stands for.
#[derive(Clone, Copy, PartialEq)]
pub(super) enum Against {
    StablePods,
    LikeLoad,
    /// An updated Pod gets this many times a stable Pod's requests.
    UnequalLoad(f64),
    History,
}

/// What there is to say of a check that was answered.
pub(super) struct Remark<'a> {
    pub(super) reason: Reason,
    pub(super) measured: Option<&'a Measured<'a>>,
    pub(super) against: Against,
    pub(super) coverage: Coverage,
    pub(super) has_series: bool,
    pub(super) has_level: bool,
    pub(super) collected: Option<Timestamp>,
    pub(super) warnings: &'a [String],
}

impl Remark<'_> {
    pub(super) fn message(&self, check: &Check) -> String {
        let name = &check.name;
        let mut message = match self.measured {
            _ if self.reason == Reason::NoData => {
                format!("{name} has too little data: {}.", self.what_is_missing(check))
            }
            Some(measured) => format!("{name} {}.", self.numbers(check, measured)),
            None if self.has_series => format!("{name} is collecting samples."),
            None => format!("{name} is collecting samples; so far its query finds no series."),
        };
        match (self.reason, self.collected) {
            (Reason::Collecting, Some(at)) => message += &format!(" It can pass from {at}."),
            (Reason::Collecting, None) => message += " The step's Pods are not all ready yet.",
            (Reason::UnequalLoad, _) => {
                message += " The load may or may not explain that; give the step a share of traffic like its \
                            share of Pods, or limit the check to other `steps`.";
            }
            (Reason::Borderline, _) if self.against == Against::History => {
                message += " That is too much to pass, and without stable Pods too little to fail.";
            }
            (Reason::Borderline, _) => message += " That is too close to pass or fail.",
            (Reason::StableAlsoBad, _) => {
                message +=
                    " The stable Pods are beyond it too, so the update may not be the cause.";
            }
            _ => {}
        }
        if !self.warnings.is_empty() {
            message += &format!(" Prometheus warns: {}.", quoted(&self.warnings.join("; ")));
        }
        message
    }

    fn numbers(&self, check: &Check, measured: &Measured<'_>) -> String {
        if let (None, Some(Breaches { count, of })) = (check.query(), measured.breaches) {
            if count == 0 {
                return format!("was good in {of} of {of} calls");
            }
            let latest = if measured.updated > 0.0 { "a breach" } else { "good" };
            let how = match &check.source {
                CheckSource::Hook(Hook { expect: Some(expect), .. }) => {
                    format!("a bad status, or a wrong {}", expect.field)
                }
                CheckSource::Hook(hook) if hook.has_effects() => "412 or 500".to_owned(),
                _ => "412, 500 or 503".to_owned(),
            };
            return format!(
                "reported a breach ({how}) in {count} of {of} calls; the latest was {latest}"
            );
        }
        let [updated, limit] = [measured.updated, measured.limit].map(number);
        let digits = updated.digits_apart(limit);
        let mut text = format!("is {updated:.digits$}");
        if check.query().is_some_and(|it| it.version_tag().is_some()) {
            text += &format!(" on {}", pods(measured.pods.0, "updated"));
        } else if let Some(worst) = measured.worst {
            text += &format!(" on {} (worst: {worst})", pods(measured.pods.0, "updated"));
        }
        if let Some(stable) = measured.stable.and_then(Number::reported) {
            text += &format!(" and {stable:.digits$} on {}", pods(measured.pods.1, "stable"));
        }
        match self.against {
            Against::StablePods => {}
            Against::LikeLoad => text += " at like load",
            Against::UnequalLoad(ratio) => {
                text +=
                    &format!(", with {:.2} times the requests for each updated Pod", number(ratio));
            }
            Against::History => text += " before the release",
        }
        let bound = match check.rule() {
            Rule::Compare { .. } => "limit",
            Rule::Max(_) => "maximum",
            Rule::Min(_) => "minimum",
        };
        text += &format!("; the {bound} is {limit:.digits$}");
        if let Some(Breaches { count, of }) = measured.breaches.filter(|it| it.count > 0) {
            text += &format!(", breached in {count} of {of} samples");
        }
        text
    }

    fn what_is_missing(&self, check: &Check) -> String {
        let Coverage { settled, covered } = self.coverage;
        if !self.has_series {
            "its query finds no series; look for a misspelt metric or label, or a range shorter than \
             two scrapes"
                .to_owned()
        } else if settled == 0 {
            "no updated Pod has been ready for the warm-up and a whole duration".to_owned()
        } else if !self.has_level {
            "no ready stable Pod has samples to compare with".to_owned()
        } else if !check.query().is_some_and(super::Query::is_per_pod) {
            "it needs five of the last ten samples, and one of the last three".to_owned()
        } else if covered < settled {
            format!(
                "{covered} of {} had five of the last ten samples and one of the last three, but 80% \
                 must",
                pods(settled, "updated")
            )
        } else {
            "no stable Pod has three samples to compare with".to_owned()
        }
    }
}

/// For a check that could not be asked or answered.
pub(super) fn unanswered(name: &str, reason: Reason, why: &str) -> String {
    let what = match reason {
        Reason::BadQuery => "has a bad query",
        Reason::NotConfigured => "cannot run",
        _ => "got no usable answer",
    };
    format!("{name} {what}: {}.", quoted(why))
}

pub(super) fn ambiguous(spec: &Spec, check: &Check, why: &Ambiguity<'_>) -> String {
    let label = check.query().map_or(spec.pod_label.as_str(), |query| spec.pod_label_of(query));
    let (by_pod, one) = match check.query().map(|it| &it.language) {
        Some(Language::Datadog(_)) => (format!("write `by {{{label}}}`"), "remove its `by`"),
        _ => (format!("write `sum by ({label}) (…)`"), "write `sum(…)`"),
    };
    match why {
        Ambiguity::NoPodLabel => {
            format!("a series lacks the label {label}; {by_pod}, or set podLabel")
        }
        Ambiguity::TwoForPod(pod) => format!("Pod {pod} has more than one series; {by_pod}"),
        Ambiguity::SeveralForService(count) => {
            format!("it gives {count} series, but without $pods it must give one; {one}")
        }
    }
}

pub(super) fn skipped(check: &Check, step: &Step, why: Skip) -> String {
    let cause = match why {
        Skip::OtherStep => "its `steps` do not name this one",
        Skip::NoStablePods => "there is no stable Pod to compare with",
        Skip::IdleStablePods => "the stable Pods get no requests",
        Skip::IdleUpdatedPods => "the updated Pods get no requests",
        Skip::UnknownShare => {
            "it depends on the load, and the updated Pods get only matched requests"
        }
        Skip::NoCanaryRoute => "this step has no canary route",
        Skip::NotCalled => match check.source {
            CheckSource::Hook(_) => "its URL was not called",
            CheckSource::Query(_) => "its query was not asked",
            CheckSource::Job(_) => "only the operator runs its Job",
            CheckSource::Approval => "only a release waits for an approval",
        },
    };
    let lacks_history = why.reason() == Reason::NoStablePods && scope::uses_history(check, step);
    let more =
        if lacks_history { ", and there are no samples from before the release" } else { "" };
    format!("{} is skipped: {cause}{more}.", check.name)
}

pub(super) fn no_baseline(check: &Check) -> String {
    format!(
        "{} has nothing to compare with: no stable Pod gets requests, and there are no samples from before the \
         release. A person has to judge this version.",
        check.name
    )
}

pub(super) fn infinite(check: &Check, count: usize) -> String {
    format!(
        "{} is infinite on the updated Pods in {count} of the last ten samples: its denominator is zero or gone.",
        check.name
    )
}

pub(super) fn doubt(check: &Check, doubt: &Doubt<'_>) -> String {
    let why = match *doubt {
        Doubt::Restarted { count, example } => format!(
            "{} restarted or became unready (see {example}), and must first stay ready for the warm-up and a \
             whole duration",
            pods(count, "updated")
        ),
        Doubt::TooLittleLoad { updated, expected } => format!(
            "its denominator is {} on the updated Pods, where {} is expected; see whether they serve requests",
            number(updated),
            number(expected)
        ),
        Doubt::LabelMissing => {
            "only the updated Pods' series lack a label by which its query selects; if that \
                                was renamed, make the query take both names"
                .to_owned()
        }
    };
    format!("{} cannot pass: {why}.", check.name)
}

fn number(value: f64) -> Number {
    Number::reported(value).unwrap_or(Number::ZERO)
}

fn pods(count: usize, which: &str) -> String {
    format!("{count} {which} Pod{}", if count == 1 { "" } else { "s" })
}

/// One bounded line without control characters and without a final stop.
fn quoted(text: &str) -> String {
    let words = text.split(|c: char| c.is_whitespace() || c.is_control());
    let line = words.filter(|word| !word.is_empty()).collect::<Vec<_>>().join(" ");
    match line.char_indices().nth(LONGEST_QUOTE) {
        Some((end, _)) => format!("{}…", &line[..end]),
        None => line.trim_end_matches('.').to_owned(),
    }
}
