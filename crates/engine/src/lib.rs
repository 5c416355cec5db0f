//! Sluice's decision logic: pure functions from observed and desired state to the next action.
//!
//! Nothing here does I/O, reads a clock, draws a random number or can block. The same functions run
//! in the operator, in a rehearsal on a virtual clock, and in thousands of fault simulations.
//!
//!
//! # Fronts and movers
//!
//! The engine keeps two questions apart, so that a new resource needs no code for each kind of workload, and a
//! new kind none for each resource.
//!
//! - *How many Pods may be updated now?* A [`front`] answers. Each resource has one, with its own `World`,
//!   `Status`, `Decision` and `decide`.
//! - *Which single write gets there safely?* A [`mover`] answers. It sees the front's [`inputs`], the [`account`]
//!   of Pods, and the kind's [`traits`].
//!
//! [`admit`] answers the webhook by the same rules.
//!
//! # Where things are
//!
//! | topic | modules |
//! | --- | --- |
//! | observed state, and writes | [`world`], [`action`] |
//! | why a rollout waits, and what to do | [`reason`], [`explain`], [`remedy`], [`notice`] |
//! | how many Pods may be down, and which go first | [`budget`], [`pace`], `order`, [`annotation`] |
//! | when a Pod counts | [`health`], [`health_check`], [`discovery`] |
//! | Nodes that fail, and rollouts that take turns | [`stranded`], [`group`] |
//! | metrics: judging one look, and holding a step | [`analysis`], [`checks`] |
//! | Services and routes | [`traffic`] |
//! | failure, and the way back | `deadline`, [`rollback`], [`rejection`], [`history`] |
//! | what outlasts a restore from a backup | [`checkpoint`] |
//!
//! # Terms
//!
//! | term | meaning |
//! | --- | --- |
//! | account, slot | the state of a workload's Pods in one reconcile; a slot is one Pod that should exist |
//! | announced | of an eviction: recorded in the status before it is requested |
//! | ceiling | the largest batch that a revision may have after a scaling, while its Pods do not come up |
//! | domain | a value of the label that `sluice.dev/update-by` names, such as a zone |
//! | group | of Pods: those that one action takes out of service; of rollouts: those that take turns |
//! | `Hold` | why no more Pods are updated |
//! | mark | a label or annotation that a release sets |
//! | move, mover | to update a Pod; the logic that picks the next write for one update mechanism |
//! | notice | something people should learn of, sent as an Event |
//! | open | of a Pod: no longer held by the partition |
//! | pin | the stable revision's label in the selector of the user's Service |
//! | probation | the time a restarted Pod must stay ready before it counts again; a Pod that is ready meanwhile is recovering |
//! | reading | a timestamped fact from outside the cluster |
//! | stand-in | a Pod that a step takes in the place of a stranded one |
//! | syncer | a tool that applies manifests again and again: Argo CD or Flux |
//! | window | the `maxUnavailable` that the MinReadySeconds strategy sets: how many old Pods may be gone |
//! | world | the input of a decision |

mod names;
pub mod quantity;
pub mod world;
pub mod remedy;
pub mod reason;
pub mod event;
pub mod explain;
pub mod annotation;
pub mod notice;
pub mod health;
pub mod health_check;
pub mod stranded;
mod deadline;
pub mod label;
pub mod action;
pub mod traits;
pub mod inputs;
pub mod account;
pub mod pace;
pub mod budget;
mod order;
pub mod group;
pub mod discovery;
pub mod analysis;
pub mod history;
pub mod checkpoint;
pub mod checks;
pub mod rollback;
pub mod rejection;
pub mod traffic;
pub mod front;
pub mod mover;
pub mod admit;
pub mod shell;

pub use names::Named;
