//! The method of `docs/reference/rolloutcheck.md`, rule by rule, on series that can be checked by hand.

mod comparison;
mod evidence;
mod history;
mod routing;
mod fixture;
mod limits;
mod messages;
mod queries;
mod replays;
mod samples;
mod verdicts;
