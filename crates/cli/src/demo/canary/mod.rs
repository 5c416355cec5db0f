//! `sluice demo`: a version that crashes stops at its canary, and a good one reaches every Pod.

use cluster::Clock;
use verbs::Session;
use verbs::change::RolloutVerb;
use view::state::RolloutState;
use view::wait::{Goal, WaitState};

use super::batches::{self, NAME};
use super::printer::DemoPrinter;
use super::setup::wait_for_webhook;
use crate::exit::{CommandResult, Exit, Failure};
use crate::out::Out;

const MANIFEST: &str = include_str!("web.yaml");

/// What the user does, one after the other.
#[derive(Clone, Copy)]
enum Scene {
    Install,
    ReleaseBad,
    Abort,
    ReleaseGood,
    Approve,
}

struct Story<'a> {
    session: &'a Session,
    out: &'a mut Out,
    clock: &'a Clock,
    channel: Option<&'a str>,
    printer: DemoPrinter,
}

/// Plays all scenes; the last of them ends with every Pod at v2.
pub(crate) async fn play(
    session: &Session,
    out: &mut Out,
    clock: &Clock,
    channel: Option<&str>,
) -> CommandResult {
    wait_for_webhook(session).await?;
    let mut story = Story { session, out, clock, channel, printer: DemoPrinter::new(clock.now()) };
    for scene in
        [Scene::Install, Scene::ReleaseBad, Scene::Abort, Scene::ReleaseGood, Scene::Approve]
    {
        story.act(scene).await?;
        let exit = story.watch(scene).await?;
        if exit != Exit::Done {
            return Ok(exit);
        }
    }
    Ok(Exit::Done)
}

impl Story<'_> {
    async fn act(&mut self, scene: Scene) -> Result<(), Failure> {
        match scene {
            Scene::Install => {
                let title =
                    "1/3  a Deployment and its Rollout: one canary Pod, an approval, then all";
                self.printer.step(self.out, title)?;
                batches::apply(self.session, MANIFEST, self.channel).await
            }
            Scene::ReleaseBad => {
                self.release("2/3  a bad version stops at the canary", "web:v2-crash").await
            }
            Scene::Abort => self.command("abort", RolloutVerb::Abort).await,
            Scene::ReleaseGood => self.release("3/3  a good version goes through", "web:v2").await,
            Scene::Approve => self.command("approve", RolloutVerb::Approve { step: None }).await,
        }
    }

    async fn release(&mut self, title: &str, image: &str) -> Result<(), Failure> {
        self.printer.step(self.out, title)?;
        let command = format!("$ kubectl set image deployment/{NAME} web={image}");
        self.printer.say(self.out, &command, self.clock.now())?;
        batches::change(self.session, image).await
    }

    async fn command(&mut self, word: &str, verb: RolloutVerb) -> Result<(), Failure> {
        self.printer.say(self.out, &format!("$ sluice {word} {NAME}"), self.clock.now())?;
        verbs::change::apply(self.session, &batches::name(), verb).await?;
        Ok(())
    }

    async fn watch(&mut self, scene: Scene) -> CommandResult {
        let (session, clock) = (self.session, self.clock);
        let Self { out, printer, .. } = self;
        let goal = match scene {
            Scene::Install | Scene::Approve => Goal::Done,
            Scene::ReleaseGood => Goal::Paused,
            Scene::Abort => return batches::rolled_back(session, printer, out, clock).await,
            Scene::ReleaseBad => {
                let poll = async || {
                    let view = batches::view(session).await?;
                    let is_stopped = batches::has_crash(&view)
                        && matches!(view.summary.state, RolloutState::Updating(_));
                    let state = if is_stopped { WaitState::Reached } else { WaitState::Waiting };
                    Ok((state(String::new()), view))
                };
                return printer.watch(out, clock, poll).await;
            }
        };
        batches::watched(session, printer, out, clock, goal).await
    }
}
