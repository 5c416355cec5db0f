//! The 'real' stage: runs the scenarios on a dedicated control plane, with exactly the permissions that
//! `sluice install` grants. A subset then runs again with namespace-scoped operators.
//!
//! The stage runs as a separate task under a guard, which cleans up however the run ends.

pub(crate) mod built;
mod confined;
mod far_side;
mod min_ready;
mod rights;
mod services;

use crate::guard;
use crate::run::{Ending, Run};
use crate::stage::{self, Output};
use anyhow::{Context, bail};
use far_side::{Operator, Plane, Serves, tail};
use std::ffi::OsString;
use std::fs::File;
use std::io::{BufRead, BufReader};
use std::path::PathBuf;
use std::process::{Command, Stdio};
use std::time::Duration;

/// What holds for the suite unless the caller's environment says otherwise: most scenarios wait most
/// of the time, and two busy cores make everything a few times slower than it is alone.
const SETTINGS: [(&str, &str); 2] =
    [("SLUICE_SCENARIOS_AT_ONCE", "24"), ("SLUICE_SCENARIOS_PATIENCE", "4")];

/// The task of this program that is the stage.
pub(crate) const TASK: &str = "on-a-real-control-plane";

/// Runs the stage.
pub(crate) fn stage(run: &mut Run) -> Result<Ending, String> {
    on_release(run, "real", None)
}

/// The stage 'oldest': the same on the oldest supported Kubernetes.
pub(crate) fn oldest(run: &mut Run) -> Result<Ending, String> {
    match std::env::var_os("SLUICE_OLDEST_KUBERNETES") {
        _ if !run.all => Ok(Ending::LeftOut("it needs --all".to_owned())),
        None => Ok(Ending::LeftOut(r#"run `eval "$(.ci/tools --all)"` first"#.to_owned())),
        assets => on_release(run, "oldest", assets),
    }
}

/// `assets` is a directory with the components of another Kubernetes release.
fn on_release(run: &mut Run, name: &str, assets: Option<OsString>) -> Result<Ending, String> {
    crate::suite::on_control_plane(run, name, |run, program, directory| {
        let built = run.built()?.clone();
        let this = guard::this_program().map_err(|error| format!("{error:#}"))?;
        let mut task = Command::new(this);
        task.envs(assets.map(|directory| ("KUBEBUILDER_ASSETS", directory)));
        task.arg(TASK).arg(program).arg(directory).arg(built.sluice).arg(built.scenarios);
        Ok((task, Output::Shown))
    })
}

/// What the stage runs with.
struct Given {
    /// The control plane's program.
    program: PathBuf,
    /// All that is written goes there.
    directory: PathBuf,
    sluice: PathBuf,
    scenarios: PathBuf,
}

/// The task itself.
pub(crate) fn task(words: &[OsString]) -> anyhow::Result<()> {
    let [program, directory, sluice, scenarios] = words else {
        bail!("{TASK} takes a control plane's program, a directory, `sluice` and the scenarios");
    };
    let path = |word: &OsString| PathBuf::from(word);
    let given = Given {
        program: path(program),
        directory: path(directory),
        sluice: path(sluice),
        scenarios: path(scenarios),
    };
    let plane = Plane::up(&given, confined::users())?;
    let whole = Serves::everything();
    plane.install(&given.sluice, &whole)?;
    let mut operator = Operator::start(&given, &plane, &whole)?;
    let services = operator.services.to_string();
    let settings =
        [("SLUICE_SCENARIOS_ADMISSION", "true"), ("SLUICE_SCENARIOS_SERVICES", &services)];
    let outcome = suite(&given, &plane, &settings);
    let passed = outcome
        .and_then(|passed| operator.still_runs().map(|()| passed))
        .with_context(|| format!("the operator's last words:\n{}", tail(&operator.log)))?;
    // Otherwise there would be two for one rollout.
    drop(operator);
    anyhow::ensure!(passed + min_ready::run(&given, &plane)? > 0, "no scenario ran");
    let mut accounts = vec![whole.account()];
    if std::env::var_os("SLUICE_SCENARIOS_ONLY").is_none() {
        plane.uninstall(&given.sluice)?;
        accounts.extend(confined::run(&given, &plane)?);
    }
    let audit = plane.directory.join("audit.jsonl");
    let log = File::open(&audit).with_context(|| audit.display().to_string())?;
    rights::suffice(BufReader::new(log), &accounts)
}

/// Runs scenarios and returns how many passed; libtest's closing line goes through, by which they are counted.
fn suite(given: &Given, plane: &Plane, settings: &[(&str, &str)]) -> anyhow::Result<u32> {
    let mut command = Command::new(&given.scenarios);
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
        .with_context(|| given.scenarios.display().to_string())?;
    let begun = stage::watch();
    let mut spoke = begun;
    let (mut held, mut said) = (0, Vec::new());
    let stdout = child.stdout.take().expect("it was piped a moment ago");
    for line in BufReader::new(stdout).lines() {
        let line = line.context("output of the scenarios")?;
        if line.starts_with("ok ") {
            held += 1;
        } else if line.starts_with("test result: ") {
            println!("{line}");
        } else if !line.is_empty() {
            stage::say(begun, &line);
            said.push(line);
            spoke = stage::watch();
        }
        if spoke.elapsed() > Duration::from_secs(20) {
            stage::say(begun, &format!("{held} scenarios hold so far"));
            spoke = stage::watch();
        }
    }
    let status = child.wait().context("the scenarios")?;
    anyhow::ensure!(status.success(), "the scenarios ended with {status}:\n{}", said.join("\n"));
    stage::say(begun, &format!("{held} scenarios hold"));
    Ok(held)
}
