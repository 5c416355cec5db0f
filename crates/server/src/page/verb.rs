//! Confirming a verb, and carrying it out.

use askama::Template;
use axum::extract::Path;
use axum::response::{Redirect, Response};
use release::model::{
    ClusterResult, FreezeState, FreezeView, ListQuery, ReleaseVerb, ReleaseView, TakesEffect,
    VerbRequest, VerbResponse,
};
use release::{Call, ErrorCode};

use super::fields::{FormFields, PageUrl};
use super::frame::{Frame, render};
use super::prelude::*;
use super::text::{self, Figure};
use crate::Problem;

#[derive(Template)]
#[template(path = "confirm.html")]
struct ConfirmScreen {
    frame: Frame,
    release: ReleaseView,
    verb: ReleaseVerb,
    request: VerbRequest,
    results: Vec<ClusterResult>,
    /// Those in force, if the verb goes on.
    freezes: Vec<FreezeView>,
}

pub(super) async fn confirm(
    frame: Frame,
    call: Call,
    Path((id, verb)): Path<(String, String)>,
) -> Result<Response, Problem> {
    let (verb, request) = read(&verb, &frame.url.query)?;
    // The answer is to what this screen shows, whatever the page before it showed.
    let mut request = VerbRequest { overwrites: None, ..request };
    // Skipping a phase needs a note, which this screen is about to ask for.
    let trial = VerbRequest { validate_only: true, note: Some("trial".into()), ..request.clone() };
    let VerbResponse { release, results } = frame.releases().verb(&call, &id, verb, &trial).await?;
    request.overwrites = release.request(verb).overwrites;
    let (service, stage) = (vec![release.service.clone()], vec![release.stage.clone()]);
    let place = ListQuery { service, stage, ..ListQuery::default() };
    let mut freezes = frame.releases().open_freezes(&frame.caller, &place).await?;
    freezes.retain(|it| it.state == FreezeState::Active && verb.goes_on());
    render(&ConfirmScreen { frame, release, verb, request, results, freezes })
}

pub(super) async fn submit(
    frame: Frame,
    call: Call,
    Path((id, verb)): Path<(String, String)>,
    form: FormFields,
) -> Result<Redirect, Problem> {
    let (verb, request) = read(&verb, &form)?;
    let call = form.keyed(call, &frame.url.path);
    let response = frame.releases().verb(&call, &id, verb, &request).await?;
    Ok(Redirect::to(&format!("{}#now", response.release.path())))
}

fn read(verb: &str, fields: &FormFields) -> Result<(ReleaseVerb, VerbRequest), Problem> {
    let verb = ReleaseVerb::from_name(verb)
        .ok_or_else(|| Problem::new(ErrorCode::NotFound, format!("There is no verb {verb:?}.")))?;
    let request = VerbRequest {
        from_phase: fields.percentages("fromPhase")?.pop(),
        to_phase: fields.percentages("toPhase")?.pop(),
        to_version: fields.filled("toVersion"),
        overwrites: fields.filled("overwrites"),
        clusters: fields.all("clusters"),
        pass_freeze: fields.get("passFreeze") == "true",
        skip_checks: fields.get("skipChecks") == "true",
        note: fields.filled("note"),
        validate_only: fields.get("validateOnly") == "true",
    };
    Ok((verb, request))
}

/// A verb's arguments as a form.
pub(super) trait VerbForm {
    fn fields(&self) -> FormFields;
}

impl VerbForm for VerbRequest {
    fn fields(&self) -> FormFields {
        FormFields::default()
            .and("fromPhase", self.from_phase)
            .and("toPhase", self.to_phase)
            .and("toVersion", &self.to_version)
            .and("overwrites", &self.overwrites)
            .and("clusters", &self.clusters)
            .and("passFreeze", self.pass_freeze.then_some(true))
            .and("skipChecks", self.skip_checks.then_some(true))
    }
}

impl ConfirmScreen {
    fn answer(&self) -> String {
        self.release.verb_label(self.verb, &self.request)
    }

    fn question(&self) -> String {
        format!("{}: {}?", self.release.service, self.answer())
    }

    fn goes_back(&self) -> bool {
        self.verb == ReleaseVerb::Rollback
    }

    fn way_out(&self) -> String {
        self.release.path()
    }

    fn skips(&self) -> bool {
        self.request.to_phase > self.release.next_phase()
    }

    /// The question that the note must answer, if one is needed.
    fn why(&self) -> Option<&'static str> {
        let skips = self.skips().then_some("Why skip a phase?");
        let waives = match super::checks::approval(&self.release) {
            Some(_) => "Why may it go on? This goes into the audit trail.",
            None => "Why may it go on without its checks? This goes into the audit trail.",
        };
        let skips = self.request.skip_checks.then_some(waives).or(skips);
        self.request
            .pass_freeze
            .then_some("Why can’t it wait? This goes into the audit trail.")
            .or(skips)
    }

    /// The same verb with a pass, if a freeze would hold it.
    fn passing(&self) -> Option<PageUrl> {
        let is_held = !self.request.pass_freeze && self.release.offer(self.verb)?.frozen;
        is_held.then(|| self.frame.url.with("passFreeze", "true"))
    }

    fn facts(&self) -> Vec<(&'static str, String)> {
        let Self { release, request, .. } = self;
        let back = request.to_version.as_ref().map(|to| format!("{} → {to}", release.version));
        let mut facts = vec![("Version", back.unwrap_or_else(|| release.versions()))];
        facts.extend(self.freezes.iter().map(|freeze| ("Freeze", freeze.to_string())));
        for (name, when) in [
            ("Now", TakesEffect::Now),
            ("Later", TakesEffect::Later),
            ("Not in", TakesEffect::Never),
        ] {
            facts.extend(self.clusters(when).map(|clusters| (name, clusters)));
        }
        if self.verb == ReleaseVerb::Promote {
            let troubled = release.targets.iter().filter(|it| it.reason.code.is_pod_trouble());
            let words = troubled.take(1).map(|it| format!("{}: {}", it.cluster, it.reason.message));
            facts.extend(words.map(|words| ("Trouble", text::readable_times(&words))));
            let restarts: u32 = release.targets.iter().map(|it| it.restarts).sum();
            facts.extend((restarts > 0).then(|| ("Restarts", format!("{restarts} of new Pods"))));
        }
        let side_effects = self.results.iter().flat_map(|result| &result.side_effects);
        facts.extend(side_effects.map(|effect| ("Also", effect.message.clone())));
        // The estimate is for the plain verb, in all clusters.
        if request.clusters.is_empty()
            && !self.skips()
            && self.freezes.is_empty()
            && let Some(seconds) = release.allowed(self.verb).and_then(|offer| offer.seconds)
        {
            facts.push(("Takes", format!("about {}", seconds.duration())));
        }
        if self.verb == ReleaseVerb::Cancel {
            facts
                .push(("Pods", "stay as they are, old and new; nothing is rolled back".to_owned()));
        }
        facts
    }

    fn clusters(&self, when: TakesEffect) -> Option<String> {
        let results: Vec<_> = self.results.iter().filter(|result| result.when == when).collect();
        let name = |result: &&ClusterResult| match &result.reason {
            Some(reason) => format!("{} ({})", result.cluster, reason.label),
            None => result.cluster.clone(),
        };
        let names = text::clusters(&results.iter().map(name).collect::<Vec<_>>(), ", ");
        match results.iter().map(|result| result.pods).sum::<u32>() {
            _ if results.is_empty() => None,
            0 => Some(names),
            pods => Some(format!("{names}: {}", pods.counted("Pod"))),
        }
    }

    fn command(&self) -> String {
        let flags = FormFields::default()
            .and("--from-phase", self.request.from_phase)
            .and("--to-phase", self.request.to_phase)
            .and("--to-version", &self.request.to_version)
            .and("--overwrites", &self.request.overwrites)
            .and("--cluster", &self.request.clusters)
            .and("--note", self.why().map(|_| "REASON"));
        let mut words = vec!["releases", self.verb.name(), &self.release.id];
        words.extend(self.request.pass_freeze.then_some("--pass-freeze"));
        words.extend(self.request.skip_checks.then_some("--skip-checks"));
        self.frame.command(&words, flags)
    }
}
