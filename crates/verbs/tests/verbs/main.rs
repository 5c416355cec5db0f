//! The library against a fake API server. The verbs' messages are tested with the commands, in `cli`; their
//! effect on a running operator in `tests/scenarios/tests/embedded/webhooks`.

mod abort;
mod adopt;
mod find;
mod fleet;
mod patch;
mod rejected;
mod session;
mod state;
mod detail;
