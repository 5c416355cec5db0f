//! `cargo xtask test`: its stages, its flags and its summary.

use crate::run::{self, Run};
use crate::stage::{self, Stage};
use crate::{
    clock, command, differential, floors, go_stages, guard, ignored, interrupt, lint, manual, node,
    real, suite, workspace,
};
use anyhow::{Context, bail};
use std::process::ExitCode;

/// Needs only Rust. Cheap stages come first, so that a slip shows in seconds.
const FIRST_TIER: &[Stage] = &[
    Stage::new("format", lint::format).in_background(),
    Stage::new("floors", |_| floors::check()).in_background(),
    Stage::new("build", |run| run.ignored().map(drop)),
    Stage::new("tests in virtual time", suite::virtual_time).in_background(),
    Stage::new("tests of the commands", suite::commands).in_background(),
    Stage::new("tests in real time", suite::real_time),
];

/// Needs other programs, or much time.
const SECOND_TIER: &[Stage] = &[
    Stage::new("shellcheck", lint::shell_scripts),
    Stage::new("actionlint", lint::workflows),
    Stage::new("manual", manual::stage),
    Stage::new("dependencies", lint::dependencies),
    Stage::new("build control plane", |run| run.control_plane().map(drop)).in_background(),
    Stage::new("list tests", |run| run.ignored().map(drop)),
    Stage::new("doc tests", suite::docs),
    Stage::new("clippy", lint::clippy).in_background(),
    Stage::new("slow", suite::slow).in_background(),
    // Waits for the control plane's build, which would slow down the tests that have real deadlines.
    Stage::new("go", go_stages::own_tests),
    Stage::new("facts", go_stages::facts).in_background(),
    Stage::new("programs", suite::programs).in_background(),
    Stage::new("faults", suite::faults),
    Stage::new("packaging", suite::packaging),
    Stage::new("traffic", suite::traffic),
    Stage::new("node", node::stage),
    Stage::new("real", real::stage),
    Stage::new("oldest", real::oldest),
    Stage::new("very slow", suite::very_slow),
    Stage::new("differential", differential::stage),
];

fn stages() -> impl Iterator<Item = &'static Stage> {
    FIRST_TIER.iter().chain(SECOND_TIER)
}

/// Which stages run.
#[derive(Debug, Default, PartialEq, Eq)]
struct Choice<'a> {
    skip: Vec<&'a str>,
    only: Vec<&'a str>,
    extended: bool,
    all_faults: bool,
    all: bool,
}

impl<'a> Choice<'a> {
    /// Parses the flags. `--skip` and `--only` take a prefix of a stage's name.
    fn read(flags: &[&'a str]) -> anyhow::Result<Self> {
        let mut choice = Self::default();
        let mut rest = flags;
        while let [flag, after @ ..] = rest {
            rest = after;
            if matches!(*flag, "--extended" | "--faults" | "--all") {
                choice.extended |= *flag == "--extended";
                choice.all |= *flag == "--all";
                choice.all_faults |= *flag != "--extended";
                continue;
            }
            let ([name, after @ ..], true) = (after, matches!(*flag, "--skip" | "--only")) else {
                bail!(
                    "test takes --extended, --all, --faults, --only STAGE and --skip STAGE, not {flag:?}"
                );
            };
            rest = after;
            if !stages().any(|stage| stage.name.starts_with(name)) {
                let names: Vec<&str> = stages().map(|stage| stage.name).collect();
                bail!("no stage begins with {name:?}; there are: {}", names.join(", "));
            }
            if *flag == "--skip" {
                choice.skip.push(name);
            } else {
                choice.only.push(name);
            }
        }
        Ok(choice)
    }

    /// Whether a stage is asked for expressly, so that it runs whole, even if nothing has changed.
    fn forces(&self, stage: &str) -> bool {
        self.runs(stage) && (self.all || !self.only.is_empty())
    }

    fn runs(&self, stage: &str) -> bool {
        let named = |list: &[&str]| list.iter().any(|name| stage.starts_with(name));
        let in_chosen_tier = match FIRST_TIER.iter().any(|it| it.name == stage) {
            true => !self.extended,
            false => self.extended || self.all_faults,
        };
        !named(&self.skip) && if self.only.is_empty() { in_chosen_tier } else { named(&self.only) }
    }
}

/// Runs the chosen stages. The last line is always `N passed, N failed, N skipped`. A failure outside any test,
/// such as a compile error, counts as one.
pub(crate) fn run(flags: &[&str]) -> anyhow::Result<ExitCode> {
    let choice = Choice::read(flags)?;
    interrupt::listen()?;
    let mut run = Run::default();
    run.all = choice.all;
    run.all_faults = choice.all_faults;
    run.force_differential = choice.forces("differential");
    run.force_facts = choice.forces("facts");
    run.all_scenarios = choice.forces("real");
    run.digest = differential::digest(workspace::root()).context("sources of the test clusters")?;

    let started = clock::now();
    let (chosen, others): (Vec<_>, Vec<_>) = stages().partition(|it| choice.runs(it.name));
    let result = stage::run_all(&chosen, &run, guard::stop_all);
    let (mut tally, not_run) = (*run.tally(), run.not_run());
    match result {
        Ok(skipped) => {
            for line in ignored::summary(&not_run) {
                println!("{line}");
            }
            if !others.is_empty() {
                let names: Vec<&str> = others.iter().map(|stage| stage.name).collect();
                println!("stages not selected: {}", names.join(", "));
            }
            for line in &skipped {
                println!("stage skipped: {line}");
            }
            let (passed, all) = (chosen.len() - skipped.len(), chosen.len());
            println!("{passed} of {all} stages passed after {}", command::elapsed(started));
        }
        Err(error) => {
            if interrupt::code().is_none() {
                println!("{error:#}\n{error} after {}", command::elapsed(started));
            }
            tally.failed = tally.failed.max(1);
        }
    }
    let logs = run::logs();
    if std::fs::remove_dir(&logs).is_err() && logs.is_dir() {
        println!("logs and cluster state are in {}", logs.display());
    }
    println!("{} passed, {} failed, {} skipped", tally.passed, tally.failed, not_run.len());
    Ok(interrupt::code().unwrap_or(ExitCode::from(u8::from(tally.failed > 0))))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn flags_pick_the_stages_that_run() {
        fn check(flags: &[&str], expect: &[&str]) {
            let choice = Choice::read(flags).unwrap();
            let runs = stages().map(|stage| stage.name).filter(|name| choice.runs(name));
            assert_eq!(runs.collect::<Vec<_>>(), expect, "{flags:?}");
        }
        let all: Vec<&str> = stages().map(|stage| stage.name).collect();
        let (first, second) = all.split_at(FIRST_TIER.len());
        check(&[], first);
        check(&["--extended"], second);
        check(&["--extended", "--all"], second);
        check(&["--all"], &all);
        check(&["--faults"], &all);
        check(&["--only", "real", "--only", "facts"], &["facts", "real"]);
        check(&["--only", "tests in"], &["tests in virtual time", "tests in real time"]);
        check(&["--only", "diff"], &["differential"]);
        check(&["--skip", "f", "--only", "fa"], &[]);
    }

    #[test]
    fn differential_is_forced_by_all_or_by_its_name() {
        let forced = |flags: &[&str]| Choice::read(flags).unwrap().forces("differential");
        assert!(forced(&["--all"]) && forced(&["--only", "diff"]));
        assert!(
            !forced(&["--extended"])
                && !forced(&["--faults"])
                && !forced(&["--all", "--skip", "diff"])
        );
    }

    #[test]
    fn an_unknown_stage_or_flag_is_named() {
        let error = Choice::read(&["--only", "reel"]).unwrap_err().to_string();
        assert!(error.starts_with("no stage begins with \"reel\""), "{error}");
        let error = Choice::read(&["--fast"]).unwrap_err().to_string();
        assert!(error.ends_with("not \"--fast\""), "{error}");
    }
}
