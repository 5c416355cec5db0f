//! The promises of the decisions, as tables of single looks and as walks over a small cluster.

mod fixture;
mod judge;
mod model;

mod target;
mod flapping;
mod nodes;
mod turns;
mod order;
mod group;
mod budgets;
mod limit;
mod domains;
mod leaders;
mod interval;
mod unhealthy;
mod deadline;
mod restarts;
mod pause;
mod spec;
mod begin;
mod leak;
mod prevent;
mod discovery;
mod checks;
mod check_memory;
mod rejected;
mod waking;
mod telling;
mod admission;
mod planning;
mod stories;
mod walk;
