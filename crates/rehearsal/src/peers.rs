//! The other members of a group during a run: they get their approvals, and their time.

use engine::quantity::Percent;
use jiff::Timestamp;
use verbs::Session;
use verbs::change::RolloutVerb;
use view::wait::WaitState;

use crate::group::rollout_name;
use crate::pods::signed;
use crate::report::WaitKind;
use crate::stage::Stage;
use crate::{Error, Rehearsal};

pub(crate) struct Peer<'a> {
    rehearsal: &'a Rehearsal,
    /// Its step and its updated Pods, and since when.
    position: Option<((Option<String>, i64), Timestamp)>,
    /// When the approval that it waits for comes.
    approval: Option<Timestamp>,
}

impl<'a> Peer<'a> {
    pub(crate) fn new(rehearsal: &'a Rehearsal) -> Self {
        Self { rehearsal, position: None, approval: None }
    }

    /// Approves its step if that is due. Returns until when it may rest without being stuck.
    pub(crate) async fn tend(
        &mut self,
        stage: &mut Stage<'a>,
        session: &Session,
    ) -> Result<Option<Timestamp>, Error> {
        let own = std::mem::replace(&mut stage.rehearsal, self.rehearsal);
        let (status, min_ready, now) = (stage.status(), stage.min_ready(), stage.now());
        stage.rehearsal = own;
        let (status, Rehearsal { subject, options, .. }) = (status?, self.rehearsal);
        let position = (status.step, status.updated);
        self.position.take_if(|(before, _)| *before != position);
        let moved = self.position.get_or_insert((position, now)).1;
        let verb = match (status.verdict, status.hold) {
            (WaitState::Reached(_), _)
                if !status.is_idle && status.percent.is_some_and(|it| it < 100) =>
            {
                RolloutVerb::SetPercent(Percent::ALL)
            }
            (_, Some(hold)) if hold.kind == WaitKind::Approval => {
                RolloutVerb::Approve { step: None }
            }
            _ => {
                self.approval = None;
                let rested = moved.checked_add(status.deadline + status.interval + min_ready);
                return Ok(status.timer.or(rested.ok()));
            }
        };
        let due = *self.approval.get_or_insert(now + signed(options.approve_after));
        let name = rollout_name(subject.front, &subject.name);
        if due <= now && verbs::change::apply(session, &name, verb).await.is_ok() {
            self.approval = None;
        }
        Ok(Some(due))
    }
}
