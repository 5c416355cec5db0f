//! Puts what `sluice get` and `sluice history` say into the API's types. It is the same for every caller.

use release::ErrorCode;
use release::model::{
    CheckDefinition, CheckView, Moment, OfferRefusal, PodGrid, RolloutDetail, RolloutOffer,
    RolloutRemedy, RolloutRevision, RolloutRow, RolloutStep,
};
use verbs::change::offer::{Offer, offers};
use verbs::detail::AnyView;
use verbs::diagnosis::{Diagnosis, Note};
use verbs::history::{self, RevisionEntry};
use verbs::name::RolloutName;
use verbs::permission::Permission;
use verbs::shown::ShownRollout;
use verbs::{Session, VerbError};
use view::plan::StepView;
use view::state::RolloutState;
use view::{Activity, RolloutAction};

use super::grid::grid;
use super::{refusal, sentence};
use crate::fleet::RowSummary;

/// What a button offers for a StatefulsetRollout, whose spec has no steps.
const PERCENTS: [u8; 5] = [10, 25, 50, 75, 100];

pub(super) struct Description {
    pub summary: RowSummary,
    from: Option<String>,
    style: Option<&'static str>,
    traffic: Option<String>,
    routing: Vec<String>,
    group: Option<String>,
    diagnosis: Diagnosis,
    warnings: Vec<String>,
    steps: Vec<RolloutStep>,
    check: Option<CheckView>,
    check_is_over: bool,
    has_stranded_pods: bool,
    check_definitions: Vec<CheckDefinition>,
    pods: PodGrid,
    history: Vec<RolloutRevision>,
    offers: Vec<RolloutOffer>,
    /// What the writes of each offer need.
    pub needs: Vec<(RolloutAction, Permission)>,
    pod_command: String,
    lacks: Vec<String>,
}

pub(super) async fn describe(
    session: &Session,
    name: &RolloutName,
) -> Result<Description, VerbError> {
    let mut seen = ShownRollout::read(session, name).await?;
    let (view, all) = (seen.view(session).await, seen.summary());
    let (summary, workload) = (RowSummary::of(&all), seen.facts.workload());
    let (revisions, percent) = match &view {
        AnyView::StatefulsetRollout(it) => (it.revisions.as_slice(), Some(all.percent)),
        AnyView::Rollout(it) => (it.revisions.as_slice(), None),
        AnyView::BatchRelease(_) => Default::default(),
    };
    let is_troubled = summary.activity.is_trouble();
    let is_rejected = all.state == RolloutState::Rejected;
    let stable = seen.facts.stable();
    let history =
        workload.map(|it| history::revisions(&seen.found, it, stable)).unwrap_or_default();
    let offered = offers(&seen);
    let needs = offered.iter().flat_map(|it| it.needs.iter().map(|need| (it.action, need.clone())));
    let needs = needs.collect();
    let mut offers: Vec<_> = offered.into_iter().map(|it| offer(it, percent)).collect();
    let lack = seen.denial.as_ref().map(|denial| {
        let permission = "get the workload, and to list pods, replicasets, controllerrevisions \
                          and poddisruptionbudgets";
        refusal::lack("Its Pods, its history and a rollback need", permission, denial)
    });
    offers
        .extend(lack.clone().filter(|_| summary.activity != Activity::Idle).map(unknown_rollback));
    let warnings = all.warnings.iter().map(|it| sentence(&it.sentence(session.now())));
    let check = all.check.as_ref().map(|it| &it.status);
    let mut lacks = Vec::from_iter(lack);
    let asked = if check.is_some() { seen.checks(session).await } else { Ok(Vec::new()) };
    let asked = asked.unwrap_or_else(|error| {
        lacks.push(refusal::lack("The queries of its checks need", "get rolloutchecks", &error));
        Vec::new()
    });
    Ok(Description {
        check_definitions: asked.into_iter().map(CheckDefinition::from).collect(),
        check: check.map(|it| CheckView {
            earliest_pass: it.wanted().and(it.earliest_pass).map(Moment::from),
            ..CheckView::new(it, percent.and(u8::try_from(it.watch.step).ok()))
        }),
        check_is_over: check.is_some_and(|it| !it.is_open()),
        from: history
            .iter()
            .find(|it| it.stable && !it.update && !is_rejected)
            .map(|it| it.version.clone()),
        style: all.style,
        traffic: all.traffic.as_ref().map(ToString::to_string),
        routing: all.routing.clone(),
        has_stranded_pods: all.stranded.is_some(),
        group: all.group_words(),
        diagnosis: view.diagnosis().clone(),
        warnings: warnings.collect(),
        pods: workload
            .map(|it| grid(&it.name, revisions, is_troubled, is_rejected))
            .unwrap_or_default(),
        history: history.into_iter().map(revision).collect(),
        pod_command: session.commands.kubectl(&session.namespace, &["describe", "pod"]),
        lacks,
        summary,
        steps: all.plan.iter().map(step).collect(),
        offers,
        needs,
    })
}

impl Description {
    /// The detail for a caller who may do everything but read logs.
    pub(super) fn beside(&self, row: RolloutRow) -> RolloutDetail {
        let Diagnosis { cause, notes, next } = self.diagnosis.clone();
        let remedies =
            next.into_iter().map(|it| RolloutRemedy { why: it.why, command: it.command });
        // That note would name the release to callers who may not see it.
        let is_shown = |it: &&Note| row.release.is_none() || !matches!(it, Note::Launched { .. });
        let notes = notes.iter().filter(is_shown).map(Note::to_string).collect();
        RolloutDetail {
            row,
            from: self.from.clone(),
            style: self.style.map(str::to_owned),
            traffic: self.traffic.clone(),
            routing: self.routing.clone(),
            group: self.group.clone(),
            cause,
            warnings: self.warnings.clone(),
            notes,
            remedies: remedies.collect(),
            steps: self.steps.clone(),
            check: self.check.clone(),
            check_is_over: self.check_is_over,
            has_stranded_pods: self.has_stranded_pods,
            check_definitions: self.check_definitions.clone(),
            pods: self.pods.clone(),
            history: self.history.clone(),
            offers: self.offers.clone(),
            may_read_logs: false,
            pod_command: self.pod_command.clone(),
            links: Vec::new(),
            lacks: self.lacks.clone(),
        }
    }
}

fn step(step: &StepView) -> RolloutStep {
    let StepView { step, replicas, pods, traffic, pause, state, .. } = step.clone();
    RolloutStep { step, replicas, pods, traffic: traffic.map(|it| it.to_string()), pause, state }
}

fn revision(entry: RevisionEntry) -> RolloutRevision {
    let RevisionEntry { revision, version, image, pods, update, stable, created, .. } = entry;
    let (pods, created) = (u32::try_from(pods).unwrap_or(u32::MAX), created.map(Moment::from));
    RolloutRevision { revision, version, image, pods, update, stable, created }
}

/// `percent` is that of a StatefulsetRollout.
fn offer(Offer { action, seen, effect, .. }: Offer, percent: Option<i64>) -> RolloutOffer {
    let percent = percent.filter(|_| action == RolloutAction::Approve);
    let is_higher = |it: &u8| percent.is_some_and(|now| i64::from(*it) > now);
    RolloutOffer {
        action,
        effect: match percent {
            Some(now) => format!("It goes on from {now}% to the percentage that you choose."),
            None => sentence(&format!("it {}", effect.message)),
        },
        seen,
        to_version: (action == RolloutAction::Rollback).then_some(effect.after),
        percents: PERCENTS.into_iter().filter(is_higher).collect(),
        refused: None,
    }
}

/// Without the revisions, nobody can tell where a rollback would go.
fn unknown_rollback(message: String) -> RolloutOffer {
    RolloutOffer {
        action: RolloutAction::Rollback,
        effect: "It goes back to the version that finished last.".to_owned(),
        seen: String::new(),
        to_version: None,
        percents: Vec::new(),
        refused: Some(OfferRefusal { code: ErrorCode::ClusterRefused, message }),
    }
}
