//! Runs stages, some of them concurrently, until all have finished or one has failed.

use crate::run::Run;
use crate::skip::Skipped;
use crate::{clock, command};
use std::sync::OnceLock;
use std::thread;

/// One step of `cargo xtask test`.
pub(crate) struct Stage {
    pub(crate) name: &'static str,
    /// Whether the next stage starts without waiting for this one.
    background: bool,
    work: fn(&Run) -> anyhow::Result<()>,
}

impl Stage {
    pub(crate) const fn new(name: &'static str, work: fn(&Run) -> anyhow::Result<()>) -> Self {
        Self { name, background: false, work }
    }

    pub(crate) const fn in_background(self) -> Self {
        Self { background: true, ..self }
    }
}

/// Returns the skipped stages with their reasons, or the first failure. That failure calls `stop`, which must make
/// the running stages return.
pub(crate) fn run_all(
    stages: &[&Stage],
    run: &Run,
    stop: impl Fn() + Sync,
) -> anyhow::Result<Vec<String>> {
    let started = clock::now();
    let failure = OnceLock::new();
    let run_one = |stage: &Stage| {
        let own_start = clock::now();
        println!("[{:>8}] {} started", command::elapsed(started), stage.name);
        let result = std::panic::catch_unwind(std::panic::AssertUnwindSafe(|| (stage.work)(run)));
        let result = result.unwrap_or_else(|_| Err(anyhow::anyhow!("it panicked")));
        let (at, took) = (command::elapsed(started), command::elapsed(own_start));
        match result {
            Ok(()) => println!("[{at:>8}] {} passed in {took}", stage.name),
            Err(why) if why.is::<Skipped>() => return Some(format!("{}: {why}", stage.name)),
            Err(error) => {
                // Later errors come from stopping the other stages.
                if failure.set(error.context(format!("{} failed", stage.name))).is_ok() {
                    stop();
                }
            }
        }
        None
    };
    let mut skipped = Vec::new();
    thread::scope(|scope| {
        let mut join = |thread: thread::ScopedJoinHandle<'_, _>| {
            skipped.extend(thread.join().expect("a stage's panic is caught"));
        };
        let mut background = Vec::new();
        for stage in stages.iter().take_while(|_| failure.get().is_none()) {
            // The thread's name labels the stage's output.
            let named = thread::Builder::new().name(stage.name.to_owned());
            let thread = named.spawn_scoped(scope, || run_one(stage)).expect("a thread");
            if stage.background { background.push(thread) } else { join(thread) }
        }
        background.into_iter().for_each(join);
    });
    failure.into_inner().map_or(Ok(skipped), Err)
}

#[cfg(test)]
mod tests {
    use super::*;
    use anyhow::bail;

    fn count(run: &Run) -> anyhow::Result<()> {
        run.tally().passed += 1;
        Ok(())
    }

    #[test]
    fn a_background_stage_that_fails_after_all_others_fails_the_run() {
        static LAST_RAN: OnceLock<()> = OnceLock::new();
        let slow = Stage::new("slow", |_| {
            LAST_RAN.wait();
            bail!("seed 7")
        });
        let last = Stage::new("last", |_| {
            LAST_RAN.set(()).unwrap();
            Ok(())
        });
        let error = run_all(&[&slow.in_background(), &last], &Run::default(), || {}).unwrap_err();
        assert_eq!(format!("{error:#}"), "slow failed: seed 7");
    }

    #[test]
    fn the_first_failure_stops_running_stages_and_no_more_start() {
        static STOPPED: OnceLock<()> = OnceLock::new();
        let broken = Stage::new("broken", |_| panic!("a bug")).in_background();
        let running = Stage::new("running", |_| {
            STOPPED.wait();
            bail!("killed")
        });
        let run = Run::default();
        let stages = [&broken, &running, &Stage::new("later", count)];
        let error = run_all(&stages, &run, || STOPPED.set(()).unwrap()).unwrap_err();
        assert_eq!(format!("{error:#}"), "broken failed: it panicked");
        assert_eq!(run.tally().passed, 0);
    }

    #[test]
    fn a_skipped_stage_is_reported_and_the_run_goes_on() {
        let go = Stage::new("go", |_| bail!(Skipped("not installed".to_owned())));
        let run = Run::default();
        let skipped = run_all(&[&go, &Stage::new("later", count)], &run, || {}).unwrap();
        assert_eq!(skipped, ["go: not installed"]);
        assert_eq!(run.tally().passed, 1);
    }
}
