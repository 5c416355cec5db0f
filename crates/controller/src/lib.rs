//! The control loop and the admission webhook.
//!
//! Start at [`Controller`]. It takes subjects from the [`queue`] and reconciles each one: observe, decide,
//! write the status, act. `state` holds the state between two reconciles, which a crash may lose. Events go
//! out through `notices` and `outbox`; the tasks of [`Integrations`] follow the loop through an [`Inbox`].
//! [`admission`] answers the API server from the same caches and engine. [`Wiring`] builds both.
//!
//! The clock, the client and the random seed come in through [`Context`], so a run replays exactly.

mod pace;
pub mod queue;
mod backoff;
pub mod metrics;
mod gates;
mod context;
mod inbox;
mod outbox;
mod notices;
mod discovery;
mod looks;
mod callback;
mod slack;
mod integrations;
mod reconcile;
mod run;
pub mod admission;
mod wiring;

pub use callback::Callbacks;
pub use context::{Context, ControllerSettings, Triggers};
pub use gates::Gates;
pub use inbox::Inbox;
pub use integrations::Integrations;
pub use metrics::Metrics;
pub use run::{Controller, LeaseLost};
pub use slack::SlackSettings;
pub use wiring::Wiring;
