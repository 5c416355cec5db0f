//! The front of `Rollout`: tables of single looks, walks over a small cluster, and what the original did.

mod entries;
mod fixture;
mod recording;
mod model;
mod controllers;
mod judge;
mod kstatus;

mod phases;
mod protection;
mod steps;
mod users;
mod changes;
mod ending;
mod blocked;
mod stuck;
mod rejected;
mod traffic;
mod share;
mod health;
mod check_timing;
mod checks;
mod check_inputs;
mod check_memory;
mod replay;
mod stories;
mod walk;
