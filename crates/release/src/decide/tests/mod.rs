//! The decisions, without clusters or a store.

mod advance;
mod checks;
mod fixtures;
mod foreign;
mod freeze_requests;
mod freezes;
mod namespace;
mod nodes;
mod observe;
mod operator;
mod ownership;
mod passes;
mod plan;
mod present;
mod sequences;
mod steps;
mod verbs;
