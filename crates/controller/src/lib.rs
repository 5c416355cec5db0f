//! The control loop and the admission webhook.
//!
//! Start at [`Controller`]. It takes subjects from the [`queue`] and reconciles each one: observe, decide,
//! write the status, act. A crash may lose what `reconcile::state` keeps in between. Events go
//! out through `notices` and `outbox`; the tasks of [`Integrations`] follow the loop through an [`Inbox`].
//! [`admission`] answers the API server from the same caches and engine. [`Wiring`] builds both.
//!
//! The clock, the client and the random seed come in through [`Context`], so a run replays exactly.
//!
//! # One reconcile
//!
//! `reconcile::sequence` has the steps for all three resources, and each supplies what differs through
//! the trait `Resource`. The status is written before the action, with the resourceVersion that was
//! read. On a conflict the decision is dropped. `backoff` has the one rule for waiting after a failed
//! or reverted write.
//!
//! A reconcile follows an event within milliseconds, so a Pod goes as soon as there is room. `pace`
//! gathers that room into at most four groups a second, each with one status write. Unanswered
//! evictions and the writes of batch labels outlive their reconcile (`reconcile::detached`). Until its
//! answer comes, a Pod counts as evicted.
//!
//! Autoscalers are not watched. The webhook keeps their hold, and `reconcile::autoscalers` repairs it.
//!
//! A notice is stored in the status by the write that it reports, and is then sent as an Event under a
//! name fixed in advance.
//!
//! # Beside the loop
//!
//! A reconcile only talks to the API server. Anything else is a background task:
//!
//! | task | job |
//! | --- | --- |
//! | `discovery` | Shares one Consul watch among the active rollouts that name a service. |
//! | `looks` | Gets the data that `status.check` asks for, and has `engine::analysis` judge it. |
//! | `runs` | Carries out the Jobs and hooks that `status.check.runs` has announced. |
//! | `scripts` | Runs users' routing scripts, each in a child process. |
//! | `callback` | Delivers the results that are queued in the status. |
//! | `slack` | Hands each `report` of a rollout to `slack::Notifier`, which sends only what the status has announced. |
//! | `notifications` | Queues each change of that report in the status, and delivers it to `--notify-url`. |
//!
//! A task's [`Inbox`] names each rollout that was reconciled, and the task reads its state from the
//! caches. At shutdown the inbox ends, and the task has 15 s to finish. If the lease is lost, the task
//! is dropped.
//!
//! A task answers with timestamped readings in the caches: a service's health, a judged look, or a
//! receipt for a message or callback. That wakes the rollouts concerned, and the loop records receipts
//! in the status. Health that is too old counts as unreachable, and stops evictions.
//!
//! Tasks use `outbound::Client`, which tests connect to `tests/fakeservices` without a socket.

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
mod runs;
mod scripts;
mod callback;
mod report;
mod notifications;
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
pub use notifications::Receiver;
pub use run::{Controller, LeaseLost};
pub use slack::SlackSettings;
pub use wiring::Wiring;
