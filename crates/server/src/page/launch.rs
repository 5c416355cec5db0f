//! The launch form and its plan.

use std::collections::BTreeSet;

use askama::Template;
use axum::response::{IntoResponse, Redirect, Response};
use http::StatusCode;
use release::decide::history::skipped_stages;
use release::model::{
    LaunchPlan, PastRollback, PlannedTarget, StateReason, VersionStage, VersionView,
};
use release::{Call, FieldError};

use super::choice::LaunchChoice;
use super::fields::{FormFields, PageUrl};
use super::frame::{Frame, render};
use super::freezes::FreezeBands;
use super::prelude::*;
use super::text::{self, Figure};
use crate::Problem;

#[derive(Template)]
#[template(path = "launch.html")]
struct LaunchScreen<'a> {
    frame: &'a Frame,
    form: &'a FormFields,
    bands: FreezeBands,
    choice: LaunchChoice,
    plan: Result<LaunchPlan, Problem>,
    /// Why the last press launched nothing.
    refusal: Option<Problem>,
}

pub(super) async fn show(frame: Frame) -> Result<Response, Problem> {
    plan(&frame, &frame.url.query, None).await
}

pub(super) async fn submit(
    frame: Frame,
    call: Call,
    form: FormFields,
) -> Result<Response, Problem> {
    if form.get("validateOnly") == "true" {
        return plan(&frame, &form, None).await;
    }
    let launch = async {
        let mut choice = LaunchChoice::default();
        choice.fill(&frame, &form).await?;
        frame
            .releases()
            .launch(&form.keyed(call, &frame.url.path), &choice.request)
            .await
            .map_err(Problem::from)
    };
    match launch.await {
        Ok(release) => Ok(Redirect::to(&release.path()).into_response()),
        Err(problem) if problem.status >= 500 => Err(problem),
        Err(refusal) => {
            let status = StatusCode::from_u16(refusal.status).unwrap_or(StatusCode::CONFLICT);
            Ok((status, plan(&frame, &form, Some(refusal)).await?).into_response())
        }
    }
}

async fn plan(
    frame: &Frame,
    form: &FormFields,
    refusal: Option<Problem>,
) -> Result<Response, Problem> {
    let mut choice = LaunchChoice::default();
    let plan = async {
        choice.fill(frame, form).await?;
        frame.releases().plan(&frame.caller, &choice.request).await.map_err(Problem::from)
    };
    match plan.await {
        Err(problem) if problem.status >= 500 => Err(problem),
        plan => {
            let bands =
                FreezeBands::of(frame, &choice.request.service, &choice.request.stage).await?;
            render(&LaunchScreen { frame, form, bands, choice, plan, refusal })
        }
    }
}

impl LaunchScreen<'_> {
    /// Every mistake in a pasted file with the text of its line, or else the problem itself.
    fn mistakes(&self, problem: &Problem) -> Vec<(String, &str)> {
        let pasted = self.choice.request.bedrock.as_deref().unwrap_or_default();
        let located = |error: &FieldError| {
            let (line, column, remedy) = (error.line?, error.column?, error.remedy.as_ref()?);
            let source = pasted.lines().nth(line.saturating_sub(1) as usize).unwrap_or_default();
            Some((format!("Line {line}, column {column}: {}. {remedy}", error.message), source))
        };
        let located: Vec<_> = problem.errors.iter().filter_map(located).collect();
        if located.is_empty() { vec![(problem.to_string(), "")] } else { located }
    }

    fn is_frozen(&self) -> bool {
        self.plan.as_ref().is_ok_and(|plan| !plan.freezes.is_empty())
    }

    fn passes_freeze(&self) -> bool {
        self.is_frozen() && self.choice.request.pass_freeze
    }

    fn version(&self) -> &str {
        self.choice.request.version.as_deref().unwrap_or_default()
    }

    fn repeats(&self) -> bool {
        self.plan.as_ref().is_ok_and(|plan| plan.repeat.is_some())
    }

    /// What has become of a version so far, and what it would skip on its way to the chosen stage.
    fn whereabouts(&self, version: &VersionView) -> String {
        let mut words = Vec::new();
        for stage in &version.stages {
            let cause = stage.rolled_back.as_ref().map(PastRollback::cause);
            words.extend(cause.map(|cause| format!("rolled back in {}{cause}", stage.stage)));
        }
        let stages = |fits: fn(&VersionStage) -> bool| {
            let stages = version.stages.iter().filter(|stage| fits(stage));
            stages.map(|stage| stage.stage.as_str()).collect::<Vec<_>>()
        };
        let has = |name: &str| self.choice.stages.iter().any(|stage| stage == name);
        let settings = self.frame.releases().settings();
        for (verb, stages) in [
            ("runs in", stages(|it| it.runs)),
            ("ran in", stages(|it| !it.runs && it.succeeded)),
            ("not finished in", stages(|it| !it.runs && !it.succeeded && it.rolled_back.is_none())),
            ("skips", skipped_stages(settings, &self.choice.request.stage, &version.stages, has)),
        ] {
            words.extend((!stages.is_empty()).then(|| format!("{verb} {}", stages.join(", "))));
        }
        if version.stages.is_empty() {
            words.insert(0, "never launched".to_owned());
        }
        words.extend(version.git.commit.as_deref().map(|it| text::short_commit(it).to_owned()));
        words.join(" · ")
    }

    fn planned(&self, cluster: &str) -> Option<&PlannedTarget> {
        self.plan.as_ref().ok()?.targets.iter().find(|target| target.cluster == cluster)
    }

    fn older_versions(&self) -> PageUrl {
        let request = &self.choice.request;
        self.frame
            .url
            .with("service", &request.service)
            .with("stage", &request.stage)
            .with("older", "true")
    }

    fn hidden_fields(&self) -> FormFields {
        FormFields::default()
            .and("shownService", [&self.choice.request.service])
            .and("shownStage", [&self.choice.request.stage])
            .and("idempotencyKey", [&self.frame.form_key])
            .and("older", self.form.filled("older"))
            .and("plan", self.plan.iter().map(|plan| &plan.hash))
    }

    /// Why the button is off.
    fn obstacle(&self) -> Option<String> {
        let Ok(plan) = &self.plan else { return Some("There is no plan yet.".to_owned()) };
        if let Err(problem) =
            self.frame.caller.permissions.may_release(&plan.service, Some(&plan.stage))
        {
            return Some(problem.to_string());
        }
        (!plan.in_the_way.is_empty() && !self.choice.request.supersede)
            .then(|| "Finish the release that is in the way, or supersede it.".to_owned())
    }

    fn command(&self) -> String {
        let request = &self.choice.request;
        let phases: Vec<_> = request.phases.iter().map(u8::to_string).collect();
        let some_clusters = request.clusters != self.choice.clusters;
        let mut flags = FormFields::default()
            .and("--stage", [&request.stage])
            .and("--cluster", request.clusters.iter().filter(|_| some_clusters))
            .and("--phases", (!phases.is_empty()).then(|| phases.join(",")))
            .and("--image", request.images.iter().map(|(name, image)| format!("{name}={image}")));
        let mut words = vec!["launch"];
        if request.bedrock.is_some() {
            words.extend(["-f", "bedrock.yaml", "--service", &request.service]);
            flags = flags.and("--version", &request.version);
        } else {
            words.extend([&request.service, self.version()]);
        }
        words.extend(request.supersede.then_some("--supersede"));
        words.extend(self.passes_freeze().then_some("--pass-freeze"));
        self.frame.command(&words, flags.and("--note", self.passes_freeze().then_some("REASON")))
    }
}

/// What the launch screen says about a plan.
trait PlanText {
    /// The first few; the list of clusters has them all.
    fn obstacles(&self) -> impl Iterator<Item = (&str, &StateReason)>;
    fn changes_in_words(&self) -> String;
}

impl PlanText for LaunchPlan {
    fn obstacles(&self) -> impl Iterator<Item = (&str, &StateReason)> {
        self.targets
            .iter()
            .filter_map(|it| Some((it.cluster.as_str(), it.reason.as_ref()?)))
            .filter(|(_, reason)| !reason.code.is_freeze())
            .take(3)
    }

    fn changes_in_words(&self) -> String {
        let mut words = BTreeSet::new();
        for change in &self.changes {
            let named = |part: &&str| ["image", "env", "resources", "replicas"].contains(part);
            words.insert(match change.path.split('/').find(named) {
                _ if change.path.is_empty() => "new objects",
                Some(field) => field,
                None if change.object.kind == "PodDisruptionBudget" => "budget",
                None if change.path.contains("/metadata/") => "metadata",
                None => "settings",
            });
        }
        if words.is_empty() { "none".to_owned() } else { Vec::from_iter(words).join(", ") }
    }
}
