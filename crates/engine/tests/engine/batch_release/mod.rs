//! The promises of a `BatchRelease`, as tables of single looks and as walks over a small cluster.

mod fixture;
mod said;
mod model;
mod held;
mod judge;

mod begin;
mod statefulset;
mod daemonset;
mod deployment;
mod canary;
mod clones;
mod advanced;
mod daemons;
mod ready;
mod health;
mod labels;
mod pause;
mod scaling;
mod surplus;
mod rollback;
mod rules;
mod finish;
mod degraded;
mod telling;
mod nodes;
mod odd;
mod walk;
mod lead;
mod led;
