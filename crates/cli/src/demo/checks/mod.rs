//! `sluice demo checks`: a version that is ready but slow fails its checks, and is rolled back.

pub(crate) mod metrics;

use cluster::Clock;
use engine::analysis::Verdict;
use verbs::Session;
use verbs::detail::rollout::RolloutView;
use view::check::CheckView;
use view::wait::{Goal, WaitState};

use self::metrics::SLUGGISH;
use super::batches::{self, NAME};
use super::printer::{DemoPrinter, DemoView};
use super::setup::wait_for_webhook;
use crate::exit::{CommandResult, Exit};
use crate::out::Out;
use crate::show::paint::Paint;
use crate::show::step_check;

const MANIFEST: &str = include_str!("web.yaml");

/// Plays all steps; the last of them ends with every Pod back at v1.
pub(crate) async fn play(
    session: &Session,
    out: &mut Out,
    clock: &Clock,
    channel: Option<&str>,
) -> CommandResult {
    wait_for_webhook(session).await?;
    let mut printer = DemoPrinter::new(clock.now());
    printer
        .step(out, "1/3  a Deployment of 10 Pods at v1, with checks of errors, latency and CPU")?;
    printer.say(
        out,
        "the Pods' metrics are made up; the operator judges them as any others",
        clock.now(),
    )?;
    batches::apply(session, MANIFEST, channel).await?;
    let exit = batches::watched(session, &mut printer, out, clock, Goal::Done).await?;
    if exit != Exit::Done {
        return Ok(exit);
    }

    printer.step(
        out,
        "2/3  v2 gets ready, but answers slowly; the limit tightens as samples come in",
    )?;
    let image = format!("registry.example.com/web:v2-{SLUGGISH}");
    printer.say(out, &format!("$ kubectl set image deployment/{NAME} web={image}"), clock.now())?;
    batches::change(session, &image).await?;
    let poll = async || {
        let view = batches::view(session).await?;
        Ok((has_failed(view.summary.check.as_ref()), Checked(view)))
    };
    let exit = printer.watch(out, clock, poll).await?;
    if exit != Exit::Done {
        return Ok(exit);
    }

    printer.step(out, "3/3  the operator rolls back by itself, as `onFailure: RollBack` asks")?;
    batches::rolled_back(session, &mut printer, out, clock).await
}

/// The goal of the second step.
fn has_failed(check: Option<&CheckView>) -> WaitState {
    match check.map(|it| it.status.verdict) {
        Some(Verdict::Failed) => WaitState::Reached(String::new()),
        Some(Verdict::Passed | Verdict::Skipped) => WaitState::Failed(String::new()),
        Some(Verdict::Watching | Verdict::Inconclusive) | None => WaitState::Waiting(String::new()),
    }
}

/// What may be tried afterwards; `sluice` is how it was started.
pub(crate) fn commands(sluice: &str) -> String {
    format!(
        "{sluice} describe rollout/{NAME}\n  \
         kubectl set image deployment/{NAME} {NAME}=registry.example.com/web:v3   # not {SLUGGISH}: it passes\n  \
         {sluice} get rollout/{NAME} -w\n"
    )
}

/// The Rollout with the table of its checks.
struct Checked(RolloutView);

impl DemoView for Checked {
    fn picture(&self, paint: Paint, width: usize) -> String {
        self.0.picture(paint, width) + &step_check::table(self.0.summary.check.as_ref(), paint)
    }

    fn sentence(&self, paint: Paint) -> String {
        let sentence = self.0.sentence(paint);
        let results = self.0.summary.check.iter().flat_map(|it| &it.status.checks);
        let latency = results.map(|it| &it.result).find(|it| it.name == "latency");
        let numbers = latency.and_then(|it| Some((it.verdict, it.updated?, it.stable?, it.limit?)));
        let Some((verdict, updated, stable, limit)) = numbers else { return sentence };
        format!(
            "{sentence}\n         latency {}: updated {updated}, stable {stable}, limit {limit}",
            verdict.name()
        )
    }

    fn reason(&self) -> &str {
        self.0.reason()
    }
}

#[cfg(test)]
mod tests {

    use super::*;

    #[test]
    fn nothing_is_wrong_with_the_manifest_of_the_demo() {
        let objects = resources::parse(MANIFEST).unwrap();
        let of = |kind: &str| objects.iter().find(|one| one["kind"] == kind).unwrap();
        let context = resources::rollout::ValidationContext::default();
        assert_eq!(resources::rollout::validate(of("Rollout"), &context), []);
        assert_eq!(resources::checks::validate(of("RolloutCheck")), []);
    }
}
