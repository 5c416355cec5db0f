//! The kinds of check: which fields and places go with each, and the rules of Jobs and of Datadog.

use engine::analysis::When;

use super::fields::{Fields, NAME_RULE, has_pods};
use super::{CheckSpec, DatadogSpec, JobSpec};
use crate::finding::quoted;
use crate::label::{is_dns_label, is_dns_name};

/// A day. It bounds how long a Job of a rejected version can keep the next one waiting.
const LONGEST_JOB_SECONDS: u32 = 86_400;

#[derive(Clone, Copy, PartialEq, Eq)]
enum Kind {
    PromQl,
    Hook,
    Datadog,
    Job,
    Approval,
}

impl Kind {
    /// With the field that says so.
    fn of(check: &CheckSpec) -> Option<(Self, &'static str)> {
        let all = [
            (check.preset.is_some(), Self::PromQl, "preset"),
            (check.query.is_some(), Self::PromQl, "query"),
            (check.url.is_some(), Self::Hook, "url"),
            (check.job.is_some(), Self::Job, "job"),
            (check.datadog.is_some(), Self::Datadog, "datadog"),
            (check.approval == Some(true), Self::Approval, "approval"),
        ];
        all.into_iter().find(|it| it.0).map(|(_, kind, field)| (kind, field))
    }
}

impl Fields<'_> {
    /// Refuses the fields of other kinds. `url` and `preset` refuse more of them, with their own messages.
    pub(super) fn foreign_fields(&mut self, check: &CheckSpec) {
        use Kind::{Approval, Datadog, Hook, Job, PromQl};
        let Some((kind, decisive)) = Kind::of(check) else { return };
        let of_metrics: &[Kind] = &[PromQl, Datadog, Hook];
        let fields: [(&str, bool, &[Kind]); 21] = [
            ("job", check.job.is_some(), &[Job]),
            ("datadog", check.datadog.is_some(), &[Datadog]),
            ("approval", check.approval == Some(true), &[Approval]),
            ("provider", check.provider.is_some(), &[PromQl, Datadog]),
            ("method", check.method.is_some(), &[Hook]),
            ("headers", check.headers.is_some(), &[Hook]),
            ("body", check.body.is_some(), &[Hook]),
            ("flaggerMetadata", check.flagger_metadata.is_some(), &[Hook]),
            ("expect", check.expect.is_some(), &[Hook]),
            ("timeoutSeconds", check.timeout_seconds.is_some(), &[Hook, Job]),
            ("dividedBy", check.divided_by.is_some(), &[PromQl, Hook]),
            ("onBreach", check.on_breach.is_some(), of_metrics),
            ("onNoData", check.on_no_data.is_some(), of_metrics),
            ("worse", check.worse.is_some(), of_metrics),
            ("tolerancePercent", check.tolerance_percent.is_some(), of_metrics),
            ("tolerance", check.tolerance.is_some(), of_metrics),
            ("max", check.max.is_some(), of_metrics),
            ("min", check.min.is_some(), of_metrics),
            ("podLabel", check.pod_label.is_some(), of_metrics),
            ("namespaceLabel", check.namespace_label.is_some(), of_metrics),
            ("followsLoad", check.follows_load.is_some(), of_metrics),
        ];
        for (field, ..) in
            fields.iter().filter(|(_, is_set, kinds)| *is_set && !kinds.contains(&kind))
        {
            let action = match (*field, kind) {
                ("job" | "datadog" | "approval", _) => "make them two checks",
                ("dividedBy", Datadog) => "move it into `datadog`",
                _ => "remove it",
            };
            self.error(field, &format!("cannot go with `{decisive}`"), action);
        }
        if let Some(name) = check.provider.as_deref().filter(|it| !is_dns_label(it)) {
            self.breaks("provider", quoted(name), &format!("must have {NAME_RULE}"));
        }
        if kind == PromQl && check.provider.as_deref() == Some("datadog") {
            let problem = format!("is datadog, but `{decisive}` is for Prometheus");
            self.warning("provider", &problem, "write `datadog: {query: …}` instead of both");
        }
    }

    /// Refuses what a check cannot do at its place in the release.
    pub(super) fn place(&mut self, check: &CheckSpec) {
        let (when, Some((kind, _))) = (check.place(), Kind::of(check)) else { return };
        let is_metric = matches!(kind, Kind::PromQl | Kind::Datadog);
        if check.steps.is_some() && when.own_step() != When::DuringStep {
            let problem = format!("has no meaning for a check that runs {}", when.words());
            self.error("steps", &problem, "remove it, or change `when`");
        }
        let datadog = check.datadog.as_ref();
        let is_about_pods = check.preset.is_some()
            || check.query.iter().chain(datadog.map(|it| &it.query)).any(|it| has_pods(it))
            || datadog.is_some_and(|it| it.version_tag.is_some());
        if is_metric && when < When::DuringStep && is_about_pods {
            let problem = format!("is {}, where only a query about no Pods can run", when.name());
            let action = "to watch Pods without traffic, add a step with `traffic: 0%` and name it in `steps`";
            self.error("when", &problem, action);
        }
        let runs_once = if is_metric { when < When::DuringStep } else { when != When::DuringStep };
        if check.on_breach.is_some() && !runs_once && (is_metric || kind == Kind::Hook) {
            let problem =
                "is only for a check that runs once, but this one gives a sample at each look";
            self.error("onBreach", problem, "remove it, or change `when`");
        }
    }

    /// A check with neither `preset`, `query` nor `url`.
    pub(super) fn other_kind(&mut self, check: &CheckSpec) {
        match (&check.job, &check.datadog) {
            (Some(job), _) => self.job(check, job),
            (None, Some(datadog)) => self.datadog(check, datadog),
            (None, None) if check.approval == Some(true) => {}
            (None, None) => {
                let problem =
                    "needs a `preset`, a `query`, `datadog`, a `url`, a `job` or `approval`";
                self.error("", problem, "add one");
            }
        }
    }

    fn job(&mut self, check: &CheckSpec, job: &JobSpec) {
        if !is_dns_name(&job.cron_job) {
            self.breaks("job.cronJob", quoted(&job.cron_job), &format!("must have {NAME_RULE}"));
        }
        let allowed = 1..=LONGEST_JOB_SECONDS;
        if let Some(seconds) = check.timeout_seconds.filter(|it| !allowed.contains(it)) {
            self.breaks(
                "timeoutSeconds",
                seconds,
                &format!("must be from 1 to {LONGEST_JOB_SECONDS}"),
            );
        }
        if check.when.is_none() && check.steps.is_none() {
            let action = "write `when: BeforeRelease` for a migration, or `when: DuringStep` if that is meant";
            self.warning("job", "runs at every step, because the check has no `when`", action);
        }
    }

    fn datadog(&mut self, check: &CheckSpec, datadog: &DatadogSpec) {
        self.rule(check);
        let DatadogSpec { query, divided_by, version_tag, .. } = datadog;
        let tags = [
            ("podLabel", &check.pod_label),
            ("namespaceLabel", &check.namespace_label),
            ("datadog.versionTag", version_tag),
        ];
        for (field, tag) in tags.iter().filter_map(|(field, tag)| Some((field, tag.as_ref()?))) {
            if tag.is_empty()
                || tag.contains(|c: char| !c.is_ascii_alphanumeric() && !"_-./".contains(c))
            {
                self.breaks(field, quoted(tag), "must be the name of a tag");
            }
        }
        let by_pod = has_pods(query).then(|| check.pod_label.as_deref().unwrap_or("pod_name"));
        let group = version_tag.as_deref().or(by_pod);
        let texts = [("datadog.query", Some(query)), ("datadog.dividedBy", divided_by.as_ref())];
        for (field, text) in texts.into_iter().filter_map(|(field, text)| Some((field, text?))) {
            self.text(field, text);
            if let Some(tag) =
                group.filter(|tag| !text.replace(' ', "").contains(&format!("by{{{tag}}}")))
            {
                self.error(
                    field,
                    &format!("is not grouped by {tag} alone"),
                    &format!("write `by {{{tag}}}`"),
                );
            }
        }
        if group.is_none() && query.replace(' ', "").contains("by{") {
            let problem = "is grouped, but a query about no Pods must give one series";
            self.warning("datadog.query", problem, "remove `by {…}`, and use `max:` for the worst");
        }
        if group.is_none() && check.max.or(check.min).is_none() {
            let action = "put $pods among its tags, or set `versionTag`, `max` or `min`";
            self.error("datadog.query", "has no $pods, so there are no Pods to compare", action);
        }
        let is_sum = query.trim_start().starts_with("sum:") && !query.contains(" / ");
        if version_tag.is_some()
            && is_sum
            && divided_by.is_none()
            && check.max.or(check.min).is_none()
        {
            let problem = "is a sum, which grows with the number of Pods that a version has";
            self.error("datadog.query", problem, "use an average, a percentile or `dividedBy`");
        }
    }
}
