//! The rollouts that share a `sluice.dev/group`, and what each is doing.
//!
//! Two members may decide at the same moment. Each announces its evictions in its status and then looks at the
//! others again, including statuses that no watch has shown yet, so at least one of them gives way.

use std::collections::BTreeSet;

use engine::front::rollout::{self, ConditionKind, StepState};
use engine::front::statefulset_rollout::{self, Phase};
use engine::group::{Group, Member};
use engine::reason::Reason;
use engine::world::{MemberActivity, PodState};
use objects::json::annotation;
use objects::subject::{Front, Subject};
use objects::workload::Snapshot;
use objects::workload::hand_back::unclaimed;
use resources::rollout::Rollout;
use resources::rollout::engine::rollout::engine_rollout_status;
use resources::rollout::names::IN_PROGRESSING;
use resources::statefulset_rollout::{StatefulsetRollout, engine_status};

use crate::cache::resource::{Resource, Served};
use crate::cache::table::Table;
use crate::cache::triggers::Woken;
use crate::cache::{Stores, Trigger};

impl Stores {
    /// The group of a subject. A BatchRelease has that of its Rollout.
    pub(crate) fn group(&self, subject: &Subject) -> Option<Group> {
        let (name, namespace) = (self.group_name(subject)?, &subject.key.namespace);
        let percent = members(&self.statefulset_rollouts, namespace, name).map(|seen| {
            let mut member =
                self.member(seen, Front::StatefulsetRollout, |_| self.percent_activity(seen));
            member.evicting |= self.is_applying(seen);
            (true, member)
        });
        let steps = members(&self.rollouts, namespace, name).map(|seen| {
            (false, self.member(seen, Front::BatchRelease, |it| self.steps_activity(seen, it)))
        });
        let mut all: Vec<_> = percent.chain(steps).collect();
        all.sort_by(|(_, one), (_, other)| one.name.cmp(&other.name));
        let asks = (subject.front == Front::StatefulsetRollout, &subject.key.name);
        let own = all.iter().position(|(by_percent, it)| (*by_percent, &it.name) == asks)?;
        let members = all.into_iter().map(|(_, member)| member).collect();
        Some(Group { name: name.to_owned(), members, own })
    }

    /// Adds the other members of the groups that these subjects are in.
    pub(crate) fn wake_groups(&self, woken: &mut Woken) {
        let of = |it: &Subject| self.group_name(it).map(|name| (it.key.namespace.clone(), name));
        for (namespace, name) in woken.keys().filter_map(of).collect::<BTreeSet<_>>() {
            self.wake_group(&namespace, name, woken);
        }
    }

    pub(crate) fn wake_group(&self, namespace: &str, name: &str, woken: &mut Woken) {
        let percent = members(&self.statefulset_rollouts, namespace, name).map(Resource::subject);
        let steps = members(&self.rollouts, namespace, name).flat_map(|seen| {
            let release = self.releases.get(&seen.meta.key()).map(Resource::subject);
            release.into_iter().chain([seen.subject()])
        });
        for subject in percent.chain(steps) {
            woken.entry(subject).or_insert(Trigger::Event);
        }
    }

    /// A Rollout that is being disabled waits for no turn.
    fn group_name(&self, subject: &Subject) -> Option<&str> {
        if subject.front == Front::StatefulsetRollout {
            return self.rules_of(subject)?.0.group.as_deref();
        }
        let seen = self.rollouts.get(&subject.key)?;
        let name = seen.rules.0.group.as_deref()?;
        (seen.object.as_ref().ok()?.spec.disabled != Some(true)).then_some(name)
    }

    /// Whether its status does not know the revision of its spec yet.
    fn is_applying(&self, seen: &Resource<StatefulsetRollout>) -> bool {
        self.latest_status(seen).map(engine_status).is_some_and(|status| {
            status.observed_generation < seen.meta.generation
                || matches!(
                    status.reason_code,
                    Some(Reason::Applying | Reason::WaitingForController)
                )
        })
    }

    /// `mover` is the front whose status announces the member's evictions.
    fn member<T: Served>(
        &self,
        seen: &Resource<T>,
        mover: Front,
        activity: impl FnOnce(&Snapshot<'_>) -> Option<MemberActivity>,
    ) -> Member {
        let snapshot = seen.workload.as_ref().and_then(|it| self.snapshot(it));
        let workload = snapshot
            .as_ref()
            .map(|it| it.kind.adapter(&it.object).reader.body(it, unclaimed(&it.object)).workload);
        let pods = snapshot.iter().flat_map(|it| &it.pods);
        let pods: Vec<_> = pods.map(|it| self.on_its_node(&it.pod)).collect();
        let announced = self.evicting(&Subject::new(mover, seen.meta.key()));
        let announced: BTreeSet<&String> = announced.into_iter().flatten().collect();
        Member {
            name: seen.meta.name.clone(),
            activity: snapshot.as_ref().and_then(activity).unwrap_or(MemberActivity::Idle),
            replicas: workload.as_ref().map_or(0, |it| it.replicas),
            min_ready: workload.map(|it| it.min_ready).unwrap_or_default(),
            evicting: pods.iter().any(|pod| pod.is_up() && announced.contains(&pod.uid.0)),
            pods,
        }
    }

    /// `None` if it is idle.
    fn percent_activity(&self, seen: &Resource<StatefulsetRollout>) -> Option<MemberActivity> {
        let status = engine_status(self.latest_status(seen)?);
        let (phase, update) = (status.phase?, &status.update_revision);
        let started =
            status.group.as_ref().and_then(|it| it.started_revision.as_ref()) == Some(update);
        let unfinished = status.history.stable().is_some_and(|stable| stable != update);
        let unobserved = self.is_applying(seen);
        let old_pods =
            status.pods.iter().any(|it| it.revision != *update && it.state != PodState::Missing);
        let moving = phase == Phase::InProgress && !unobserved;
        Some(match phase {
            Phase::Failed => MemberActivity::Failed,
            _ if moving && old_pods && status.history.is_rollback(update) => {
                MemberActivity::RollingBack
            }
            _ if status.condition(statefulset_rollout::ConditionKind::RolledBack).is_some() => {
                MemberActivity::Failed
            }
            Phase::Done if !unobserved && (!unfinished || status.target_replicas == 0) => {
                return None;
            }
            Phase::Paused if !unfinished && !old_pods => return None,
            _ => MemberActivity::Releasing {
                started: started && unfinished,
                waiting: matches!(phase, Phase::Done | Phase::Paused) && !unobserved,
            },
        })
    }

    /// `None` if it is idle.
    fn steps_activity(
        &self,
        seen: &Resource<Rollout>,
        workload: &Snapshot<'_>,
    ) -> Option<MemberActivity> {
        let rollout = seen.object.as_ref().ok().filter(|it| it.spec.disabled != Some(true))?;
        let written = self.written.rollouts.newer_than(&seen.meta).map(|it| &it.status);
        let status = engine_rollout_status(written.or(rollout.status.as_ref())?);
        let reason = |kind| status.condition(kind).filter(|it| it.holds).map(|it| it.reason);
        let failed = matches!(
            reason(ConditionKind::Stalled),
            Some(Reason::RolledBack | Reason::ProgressDeadlineExceeded | Reason::CheckFailed)
        );
        let releasing = status.phase == Some(rollout::Phase::Progressing);
        let stage = reason(ConditionKind::Progressing);
        let Some(canary) =
            status.canary.as_ref().filter(|_| releasing && stage != Some(Reason::Initializing))
        else {
            let due = releasing || annotation(&workload.object, IN_PROGRESSING).is_some();
            let due = due.then_some(MemberActivity::Releasing { started: false, waiting: false });
            return due.or(failed.then_some(MemberActivity::Failed));
        };
        let waiting = stage == Some(Reason::Paused) || canary.state == StepState::StepPaused;
        let undoes = !waiting && status.history.is_rollback(&canary.canary_revision);
        if stage == Some(Reason::Cancelling) || undoes {
            return Some(MemberActivity::RollingBack);
        }
        // Under OnDelete an updated Pod may have leaked.
        let leaks = workload.spec()["updateStrategy"]["type"] == "OnDelete";
        let started = match self.release_status(&seen.meta.key()) {
            Some(it) => {
                it.last_eviction_time.is_some() || (!leaks && it.canary_status.updated_replicas > 0)
            }
            None => canary.finalising.is_some(),
        };
        Some(if failed {
            MemberActivity::Failed
        } else {
            MemberActivity::Releasing { started, waiting }
        })
    }
}

fn members<'a, T: Served>(
    table: &'a Table<Resource<T>>,
    namespace: &'a str,
    name: &'a str,
) -> impl Iterator<Item = &'a Resource<T>> {
    table.in_namespace(namespace).filter(move |it| {
        it.rules.0.group.as_deref() == Some(name) && it.meta.deletion_timestamp.is_none()
    })
}
