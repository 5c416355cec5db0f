//! Events on their way out: told beside the loop, so that a slow answer never holds a rollout up.

use cluster::{Event, Events, Regarding};
use engine::world::Uid;
use tokio::sync::mpsc;

/// How many may wait; what comes on top is dropped, as Events are best effort.
const ROOM: usize = 1024;

/// One event to tell.
struct QueuedEvent {
    about: Regarding,
    uid: Uid,
    told: Event,
}

/// Where events are put.
#[derive(Clone)]
pub(crate) struct Outbox(mpsc::Sender<QueuedEvent>);

impl Outbox {
    /// An outbox, and the future that empties it for as long as it is polled.
    pub(crate) fn new(events: Events) -> (Self, impl Future<Output = ()> + Send) {
        let (put, mut take) = mpsc::channel::<QueuedEvent>(ROOM);
        let empty = async move {
            while let Some(queued) = take.recv().await {
                events.tell(queued.about, &queued.uid, &queued.told).await;
            }
        };
        (Self(put), empty)
    }

    /// Puts what is new about an object.
    pub(crate) fn put(&self, about: impl Into<Regarding>, uid: &Uid, news: Vec<Event>) {
        let about = about.into();
        for told in news {
            // Full: the cluster takes no Events just now, and newer ones will follow.
            let _ = self.0.try_send(QueuedEvent { about: about.clone(), uid: uid.clone(), told });
        }
    }
}
