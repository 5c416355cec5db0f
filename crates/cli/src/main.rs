//! The `sluice` binary. [`command`] parses the arguments and calls the `verbs` crate, [`show`] renders
//! the result, [`out`] prints it, and [`exit`] chooses the exit code.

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
mod invocation;
mod manifests;
mod out;
mod release_server;
mod screen;
mod settings_file;
mod show;
#[cfg(test)]
mod testing;
mod webhook;

use std::process::ExitCode;

use invocation::Invocation;

fn main() -> ExitCode {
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
