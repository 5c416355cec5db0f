//! Developer tasks: test, floors, generate, simulate, bench, cluster, image, dist.

mod bench;
mod binaries;
mod check;
mod clock;
mod command;
mod controlplane;
mod differential;
mod floors;
mod go;
mod go_stages;
mod guard;
mod ignored;
mod interrupt;
mod lint;
mod manual;
mod node;
mod package;
mod processes;
mod real;
mod run;
mod skip;
mod stage;
mod suite;
mod tally;
mod workspace;

use anyhow::{Context, bail, ensure};
use std::ffi::OsString;
use std::process::ExitCode;

const USAGE: &str = "usage: cargo xtask TASK
  test                 the first tier of tests, which needs only Rust
       --extended      the second tier instead: lints, many seeds, real programs and real clusters
       --all           both tiers, with every fault, the very slow tests, the static image, the oldest
                       Kubernetes, and `differential` even if nothing changed
       --faults        both tiers, with every fault
       --only STAGE    only this stage, of either tier (docs/contributing/testing.md lists them)
       --skip STAGE    without this stage; both take the start of a name and can be repeated
  floors [--write]     which crate may use which; --write draws the picture in ARCHITECTURE.md
  generate             write the files that are made from code (CRDs, manifests, reference pages)
  simulate ARGS...     the seeded simulation; `cargo xtask simulate --help` lists its flags
  bench                Sluice beside Kubernetes' own controllers on a real control plane; needs Linux
       --only WORD     only the row of this name, or those whose name contains it; can be repeated
       --runs N        the median of so many runs instead of 3
       --verbose       also each row's requests by verb and resource, and its timeline
       --binary FILE   this `sluice` instead of a release build
       --controlplane FILE   this control plane instead of a build of tests/controlplane
  cluster up [ARGS...] a real control plane in target/controlplane/dev, for kubectl; ARGS as in `up -h` of
                       tests/controlplane
  cluster down         ends it
  image                an OCI image layout in target/image
  dist --url URL       the release files in target/dist, to be published at URL; needs Helm
                       both take --target TRIPLE (dist: several), --out DIR, and --binary FILE to skip the build";

fn main() -> ExitCode {
    let arguments: Vec<OsString> = std::env::args_os().skip(1).collect();
    let outcome = match arguments.as_slice() {
        // Internal: xtask runs these as its own subprocesses.
        [task, words @ ..] if task == guard::TASK => guard::run(words),
        [task, words @ ..] if task == real::TASK => real::task(words).map(|()| ExitCode::SUCCESS),
        [task, words @ ..] if task == bench::TASK => bench::task(words).map(|()| ExitCode::SUCCESS),
        all => run(all),
    };
    match outcome {
        Ok(code) => code,
        Err(error) => {
            eprintln!("{error:#}");
            ExitCode::FAILURE
        }
    }
}

fn run(arguments: &[OsString]) -> anyhow::Result<ExitCode> {
    let words: Option<Vec<&str>> = arguments.iter().map(|word| word.to_str()).collect();
    let words = words.context("arguments have to be text")?;
    match words.as_slice() {
        ["test", flags @ ..] => return check::run(flags),
        ["simulate", rest @ ..] => return command::forward(&["simulation"], rest),
        ["bench", flags @ ..] => bench::run(flags)?,
        ["cluster", "up", flags @ ..] => controlplane::up(flags)?,
        ["cluster", "down"] => controlplane::down()?,
        [task @ ("image" | "dist"), flags @ ..] => package::run(task, flags)?,
        ["floors"] => {
            floors::check()?;
            println!("the floors hold");
        }
        ["floors", "--write"] => floors::write()?,
        ["generate"] => generate()?,
        ["help" | "--help" | "-h"] => println!("{USAGE}"),
        [] => bail!("{USAGE}"),
        [unknown, ..] => bail!("no such task or flag: {unknown}\n{USAGE}"),
    }
    Ok(ExitCode::SUCCESS)
}

/// Makes the test that compares the generated files write them. `--workspace` selects the same
/// features as the other tests, so that no dependency is built twice.
fn generate() -> anyhow::Result<()> {
    let status = command::compile("test")
        .args(["--workspace", "--bin", "sluice", "--quiet", "--", "--nocapture", "--exact"])
        .arg("generated::the_generated_files_are_current")
        .env("SLUICE_GENERATE", "1")
        .status()
        .context("cargo test")?;
    ensure!(status.success(), "cannot generate the files");
    Ok(())
}
