//! How time passes in a simulation. Each one only says what happens, and what must hold, in a tick.

use std::time::Duration;

use simcluster::json::Value;
use tokio::time::Instant;

use crate::testbed::Testbed;

pub(crate) trait Runner {
    /// The time between two checks of the invariants.
    const TICK: Duration;
    /// Longer than any release with all of its mishaps.
    const PATIENCE: Duration;

    fn testbed(&mut self) -> &mut Testbed;

    /// Lets `span` pass, which is at most a tick, and checks the invariants.
    async fn tick(&mut self, span: Duration);

    /// What the user does after each tick of [`Self::until`].
    async fn while_waiting(&mut self) {}

    /// Lets `span` pass, tick by tick.
    async fn advance(&mut self, span: Duration) {
        let end = Instant::now() + span;
        while Instant::now() < end {
            self.tick(Self::TICK.min(end - Instant::now())).await;
        }
    }

    /// Whether `holds` comes true within `limit`. It is asked at once, and then every second.
    async fn within(&mut self, limit: Duration, holds: impl Fn(&Self) -> bool) -> bool {
        let end = Instant::now() + limit;
        while Instant::now() < end {
            if holds(self) {
                return true;
            }
            self.advance(Duration::from_secs(1)).await;
        }
        false
    }

    /// Ticks until `holds`, or until a promise is broken. Running out of patience breaks one.
    async fn until(&mut self, what: &str, holds: impl Fn(&Self) -> bool) {
        let end = Instant::now() + Self::PATIENCE;
        while self.testbed().broken.is_empty() {
            self.tick(Self::TICK).await;
            self.while_waiting().await;
            if holds(self) {
                return;
            }
            if Instant::now() >= end {
                self.testbed().fail(&format!("loss: never {what}"));
            }
        }
    }

    /// The same, until `span` has passed.
    async fn pass(&mut self, span: Duration) {
        let end = Instant::now() + span;
        self.until("time passes", |_| Instant::now() >= end).await;
    }

    /// Repeats a user's patch until a webhook answers.
    async fn send_patch(&mut self, path: &str, patch: &Value) {
        let end = Instant::now() + Self::PATIENCE;
        while !self.testbed().try_send("PATCH", path, patch).await && Instant::now() < end {
            self.tick(Self::TICK).await;
        }
    }
}
