//! The parts of a summary in words.

use objects::Front;

use super::Summary;
use crate::state::RolloutState;

impl Summary {
    /// The phase, unless that would mislead.
    pub fn phase_word(&self) -> &str {
        match (self.front, &self.state) {
            _ if self.aborted => "Aborted",
            _ if self.phase.is_empty() => "Unseen",
            (Front::Rollout, RolloutState::Rejected) => "Rejected",
            (Front::Rollout, _) if self.is_unready() => "Unready",
            _ => self.phase.as_str(),
        }
    }

    /// `25%`, `batch 2/3`, `step 2/3` or `step 2/3, 20% traffic`; between releases, `3 steps`.
    pub fn progress(&self) -> String {
        let (step, steps) = (self.step, self.plan.len());
        match self.front {
            Front::StatefulsetRollout => format!("{}%", self.percent),
            Front::BatchRelease | Front::TrafficRouting => format!("batch {step}/{steps}"),
            Front::Rollout if self.is_in_step() => {
                let share = self.traffic.as_ref().map(|it| format!(", {}", it.brief()));
                format!("step {step}/{steps}{}", share.unwrap_or_default())
            }
            Front::Rollout => format!("{steps} step{}", if steps == 1 { "" } else { "s" }),
        }
    }

    /// `3 updated (target 5) of 10; 2 of them ready, 9 ready in all`.
    pub fn counts(&self) -> String {
        let Self { updated_replicas: updated, ready_replicas: ready, replicas, .. } = self;
        let of_them = format!("{} of them ready", self.updated_ready_replicas);
        let ready = match self.front {
            Front::StatefulsetRollout => {
                format!("{ready} ready, {} available", self.available_replicas)
            }
            Front::BatchRelease | Front::TrafficRouting => of_them,
            Front::Rollout if !self.is_counted => return format!("{updated} updated, {of_them}"),
            Front::Rollout if self.fits_no_node => {
                return "0 Pods, as its template fits no Node".to_owned();
            }
            Front::Rollout if self.state.is_in_progress() => {
                format!("{of_them}, {ready} ready in all")
            }
            Front::Rollout => format!("{ready} ready in all"),
        };
        let any = |before: &str, pods: i64, what: &str| {
            if pods > 0 { format!("{before} {pods} {what}") } else { String::new() }
        };
        format!(
            "{updated} updated (target {}{}) of {replicas}; {ready}{}{}",
            self.target_replicas,
            any(" plus", self.surge_replicas.unwrap_or(0).into(), "surge"),
            any(",", self.leaked_replicas, "leaked"),
            any(",", self.stranded_replicas(), "down because of Nodes"),
        )
    }

    /// Why it is blocked, or else what it waits for.
    pub fn explanation(&self) -> String {
        match &self.blocked {
            Some(blocked) => blocked.message.clone(),
            None if self.front == Front::Rollout => format!("waits for {}", self.waits_for),
            None => self.message.clone(),
        }
    }

    /// The same for a list, where a Rollout between releases needs no words.
    pub fn remark(&self) -> String {
        let is_idle = self.front == Front::Rollout && self.state == RolloutState::Healthy;
        if is_idle && self.blocked.is_none() && !self.keeps_turn {
            String::new()
        } else {
            self.explanation()
        }
    }

    /// The change that the operator has not seen yet; `None` if the status is current.
    pub fn unseen(&self) -> Option<String> {
        let (generation, observed) = (self.generation, self.observed_generation);
        (!self.current).then(|| match self.front {
            Front::Rollout if observed >= generation => {
                format!("the last change of {}", self.workload)
            }
            _ => format!("generation {generation} (last seen: {observed})"),
        })
    }

    /// Its group and whose turn it is there.
    pub fn group_words(&self) -> Option<String> {
        Some(self.group.as_ref()?.words(&self.name))
    }

    /// The workload without its kind.
    pub fn workload_name(&self) -> &str {
        self.workload.rsplit('/').next().unwrap_or_default()
    }
}
