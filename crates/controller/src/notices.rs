//! Makes sure that every notice becomes an Event, even if the operator dies right after the status write.
//!
//! A notice is stored in `status.notices` by the same write as the change that it reports, and stays there
//! until a status write after its Event. A new leader sends whatever it finds there. The Event's name is part
//! of the notice, so the API server rejects duplicates, and no extra status write has to record the success.

use std::time::Duration;

use cluster::act::events::is_named_for;
use cluster::{Event, Regarding};
use engine::world::Uid;
use objects::Subject;
use resources::StoredNotice;

use crate::outbox::{Outbox, Ticket};

/// How many notices a status holds while Events cannot be written. The newest are kept.
const STORED: usize = 16;

/// How long the removal of a finalizer waits for Events.
const FLUSH_TIMEOUT: Duration = Duration::from_secs(2);

/// The notices of one object that this process knows of.
#[derive(Debug, Default)]
pub(crate) struct Notices {
    uid: Option<Uid>,
    entries: Vec<Entry>,
}

#[derive(Debug)]
struct Entry {
    notice: StoredNotice,
    /// `None` while the outbox has no room.
    ticket: Option<Ticket>,
}

impl Entry {
    fn is_done(&self) -> bool {
        self.ticket.as_ref().is_some_and(Ticket::is_done)
    }
}

impl Notices {
    /// The notices for the next status: the unsent ones, then `events`.
    pub(crate) fn with(
        &self,
        outbox: &Outbox,
        subject: &Subject,
        uid: &Uid,
        events: impl IntoIterator<Item = Event>,
    ) -> Vec<StoredNotice> {
        let unsent = self.entries.iter().filter(|it| !it.is_done()).map(|it| it.notice.clone());
        let new = events.into_iter().map(|event| outbox.prepare(&subject.into(), uid, event));
        let mut all: Vec<_> = unsent.chain(new).collect();
        all.split_off(all.len().saturating_sub(STORED))
    }

    /// Queues those of a status's notices that this process has not queued yet.
    pub(crate) fn send(
        &mut self,
        outbox: &Outbox,
        subject: &Subject,
        uid: &Uid,
        stored: &[StoredNotice],
    ) {
        if self.uid.as_ref() != Some(uid) {
            *self = Self { uid: Some(uid.clone()), entries: Vec::new() };
        }
        let about = Regarding::from(subject);
        self.entries
            .retain(|it| it.ticket.is_some() && (!it.is_done() || stored.contains(&it.notice)));
        for notice in stored.iter().take(STORED).filter(|notice| is_named_for(&about, notice)) {
            if self.entries.iter().all(|it| it.notice != *notice) {
                let ticket = outbox.put(about.clone(), uid.clone(), notice.clone());
                self.entries.push(Entry { notice: notice.clone(), ticket });
            }
        }
    }

    /// Waits briefly for the queued Events, because the object and its status are about to disappear.
    pub(crate) async fn flush(&mut self) {
        let tickets = self.entries.iter_mut().filter_map(|it| it.ticket.as_mut());
        let all = futures::future::join_all(tickets.map(Ticket::done));
        let _ = tokio::time::timeout(FLUSH_TIMEOUT, all).await;
    }
}
