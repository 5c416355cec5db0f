//! The `sluice` binary. [`command`] parses the arguments and calls the `verbs` crate, [`show`] renders
//! the result, [`out`] prints it, and [`exit`] chooses the exit code.
//!
//! - [`invocation`] tells whether it runs as `sluice`, as kubectl's plug-in or as that plug-in's completion.
//! - [`input`] reads the files of `-f`. The crate `manifests` says what they mean.
//! - [`connection`] and [`release_server`] turn flags into clients, and [`advice`] adds the next step to an error.
//! - [`embedded`] serves the simulated cluster, for `sluice cluster` and the [`demo`].
//!
//! `sluice plan` and the release server's estimate are arithmetic. The tests in `command::rehearse` hold both
//! against rehearsals.

mod advice;
mod bedrock_file;
mod bedrock_flags;
mod command;
mod connection;
mod demo;
mod embedded;
mod exit;
#[cfg(test)]
mod generated;
mod input;
mod invocation;
mod out;
mod program;
mod release_server;
mod screen;
mod settings_file;
mod show;
mod stderr;
#[cfg(test)]
mod testing;
mod webhook;

use std::process::ExitCode;

use invocation::Invocation;

fn main() -> ExitCode {
    if let Some(code) = script::serve_if_child() {
        return code;
    }
    // Wrong usage ends here with code 2, help and version with 0.
    let invocation = Invocation::parse();
    let runtime = match tokio::runtime::Runtime::new() {
        Ok(runtime) => runtime,
        Err(error) => return exit::conclude(&Err(error.into())),
    };
    let outcome = runtime.block_on(invocation.run(&mut out::Out::standard()));
    // What still runs beside (an idle connection, a server) is not waited for.
    runtime.shutdown_background();
    exit::conclude(&outcome)
}
