//! The 'real' stage: runs the scenarios on a dedicated control plane, with exactly the permissions that
//! `sluice install` grants. A subset then runs again with namespace-scoped operators.
//!
//! The stage runs as a separate task under a guard, which cleans up however the run ends.

mod confined;
mod min_ready;
mod permissions;

use crate::command::{self, Output};
use crate::ignored::Group;
use crate::processes::{Operator, Paths, Plane, Scope};
use crate::run::Run;
use crate::skip::Skipped;
use crate::{clock, guard};
use anyhow::{Context, bail};
use std::ffi::OsString;
use std::fs::File;
use std::io::{BufRead, BufReader};
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use support::process::tail;

/// Defaults for the scenario runner. Scenarios mostly wait, and two busy cores make each a few times slower.
const SETTINGS: [(&str, &str); 2] =
    [("SLUICE_SCENARIOS_AT_ONCE", "32"), ("SLUICE_SCENARIOS_PATIENCE", "4")];

/// Makes the scenario runner pick one scenario of each theme.
const SAMPLE: &str = "SLUICE_SCENARIOS_SAMPLE";

/// The hidden task that runs the stage.
pub(crate) const TASK: &str = "on-a-real-control-plane";

/// Runs the stage.
pub(crate) fn stage(run: &Run) -> anyhow::Result<()> {
    on_release(run, "real", None)
}

/// The stage 'oldest': the same on the oldest supported Kubernetes.
pub(crate) fn oldest(run: &Run) -> anyhow::Result<()> {
    match std::env::var_os("SLUICE_OLDEST_KUBERNETES") {
        _ if !run.all => bail!(Skipped("it needs --all".to_owned())),
        None => bail!(Skipped(r#"run `eval "$(.ci/tools --all)"` first"#.to_owned())),
        assets => on_release(run, "oldest", assets),
    }
}

/// `assets` is a directory with the components of another Kubernetes release.
fn on_release(run: &Run, name: &str, assets: Option<OsString>) -> anyhow::Result<()> {
    let mut task = Command::new(guard::this_program()?);
    task.envs(assets.map(|directory| ("KUBEBUILDER_ASSETS", directory)));
    if !run.all && !run.all_scenarios {
        task.env(SAMPLE, "true");
    }
    let [scenarios] = &run.select(Group::Real)?[..] else { bail!("the scenarios are one binary") };
    crate::suite::on_control_plane(run, name, task, |task, directory| {
        task.arg(TASK).arg(run.control_plane()?).arg(directory).arg(&run.binaries()?.sluice);
        run.record(scenarios);
        run.test(task.arg(&scenarios.binary.executable), Output::Shown).map(drop)
    })
}

/// The task itself.
pub(crate) fn task(words: &[OsString]) -> anyhow::Result<()> {
    let [program, directory, sluice, scenarios] = words else {
        bail!("{TASK} takes a control plane's program, a directory, `sluice` and the scenarios");
    };
    let path = |word: &OsString| PathBuf::from(word);
    let paths = Paths { program: path(program), directory: path(directory), sluice: path(sluice) };
    let scenarios = Path::new(scenarios);
    let whole = Scope::cluster();
    let unfiltered = std::env::var_os("SLUICE_SCENARIOS_ONLY").is_none();
    let mut accounts = vec![whole.account()];
    accounts.extend(confined::accounts().filter(|_| unfiltered));
    let plane = Plane::up(&paths, &accounts, confined::users())?;
    plane.install(&paths.sluice, &whole)?;
    let mut operator = Operator::start(&paths, &plane, &whole)?;
    let services = operator.services.to_string();
    let settings =
        [("SLUICE_SCENARIOS_ADMISSION", "true"), ("SLUICE_SCENARIOS_SERVICES", &services)];
    let outcome = suite(scenarios, &plane, &settings);
    let passed = outcome
        .and_then(|passed| operator.still_runs().map(|()| passed))
        .with_context(|| format!("the end of the operator's log:\n{}", tail(&operator.log)))?;
    // Otherwise there would be two for one rollout.
    drop(operator);
    anyhow::ensure!(passed + min_ready::run(&paths, scenarios, &plane)? > 0, "no scenario ran");
    if unfiltered {
        plane.uninstall(&paths.sluice)?;
        confined::run(&paths, scenarios, &plane)?;
    }
    let audit = plane.directory.join("audit.jsonl");
    let log = File::open(&audit).with_context(|| audit.display().to_string())?;
    permissions::verify(BufReader::new(log), &accounts)
}

/// Runs scenarios and returns how many passed; their result line is passed on for the total.
fn suite(scenarios: &Path, plane: &Plane, settings: &[(&str, &str)]) -> anyhow::Result<u32> {
    let mut command = Command::new(scenarios);
    for (name, value) in SETTINGS {
        if std::env::var_os(name).is_none() {
            command.env(name, value);
        }
    }
    let mut child = command
        .env("SLUICE_SCENARIOS_KUBECONFIG", plane.directory.join("kubeconfig"))
        .envs(settings.iter().copied())
        .stdin(Stdio::null())
        .stdout(Stdio::piped())
        .spawn()
        .with_context(|| scenarios.display().to_string())?;
    let begun = clock::now();
    let mut spoke = begun;
    let (mut passed, mut said) = (0, Vec::new());
    let stdout = child.stdout.take().expect("it was piped a moment ago");
    for line in BufReader::new(stdout).lines() {
        let line = line.context("output of the scenarios")?;
        if line.starts_with("ok ") {
            passed += 1;
        } else if line.starts_with("test result: ") {
            println!("{line}");
        } else if !line.is_empty() {
            command::progress(begun, &line);
            said.push(line);
            spoke = clock::now();
        }
        if spoke.elapsed() > command::PROGRESS_INTERVAL {
            command::progress(begun, &format!("{passed} scenarios passed so far"));
            spoke = clock::now();
        }
    }
    let status = child.wait().context("the scenarios")?;
    anyhow::ensure!(status.success(), "the scenarios ended with {status}:\n{}", said.join("\n"));
    command::progress(begun, &format!("{passed} scenarios passed"));
    Ok(passed)
}
