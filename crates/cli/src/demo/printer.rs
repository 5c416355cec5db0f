//! Prints a demo's progress: redrawn in place on a terminal, otherwise a line for each result.

use std::io;
use std::time::Duration;

use cluster::Clock;
use jiff::Timestamp;
use tokio::time::Instant;
use view::age::span;
use view::wait::WaitState;

use super::{POLL_INTERVAL, TIMEOUT};
use crate::exit::{CommandResult, Exit, Failure};
use crate::out::{Out, size};
use crate::screen::Screen;
use crate::show::paint::{Paint, Tone};

/// Without a terminal, a state on the way is printed only after this long without a line.
const LONGEST_SILENCE: Duration = Duration::from_secs(6);

/// A view that a demo can print.
pub(super) trait DemoView {
    /// Some lines for a terminal of this width.
    fn picture(&self, paint: Paint, width: usize) -> String;
    /// One line for a log.
    fn sentence(&self, paint: Paint) -> String;
    /// Why it stands where it stands.
    fn reason(&self) -> &str;
}

/// Prints the steps of a demo.
pub(super) struct DemoPrinter {
    began: Timestamp,
    title: String,
    screen: Screen,
    last: String,
}

impl DemoPrinter {
    pub(super) fn new(began: Timestamp) -> Self {
        Self { began, title: String::new(), screen: Screen::default(), last: String::new() }
    }

    /// Starts a step, below the output of the previous one.
    pub(super) fn step(&mut self, out: &mut Out, title: &str) -> io::Result<()> {
        title.clone_into(&mut self.title);
        self.screen = Screen::default();
        self.last.clear();
        let title = out.paint().text(Tone::Strong, title);
        out.text(&format!("\n{title}\n"))
    }

    /// Polls and prints the rollout until it reaches its goal or cannot.
    pub(super) async fn watch<S: DemoView>(
        &mut self,
        out: &mut Out,
        clock: &Clock,
        poll: impl AsyncFn() -> Result<(WaitState, S), Failure>,
    ) -> CommandResult {
        let began = Instant::now();
        let mut shown = began;
        loop {
            let (verdict, view) = poll().await?;
            let exit = match verdict {
                WaitState::Reached(_) => Some(Exit::Done),
                WaitState::Failed(_) => Some(Exit::Failed),
                WaitState::Blocked { lasting: true, .. } => Some(Exit::Blocked),
                WaitState::Blocked { .. } | WaitState::Waiting(_) => {
                    (began.elapsed() >= TIMEOUT).then_some(Exit::TimedOut)
                }
            };
            if out.is_terminal() || exit.is_some() || shown.elapsed() >= LONGEST_SILENCE {
                self.show(out, &view, clock.now())?;
                shown = Instant::now();
            }
            if let Some(exit) = exit {
                self.settle(out, &view, exit)?;
                return Ok(exit);
            }
            tokio::time::sleep(POLL_INTERVAL).await;
        }
    }

    /// The rollout as it is now.
    fn show(&mut self, out: &mut Out, view: &impl DemoView, now: Timestamp) -> io::Result<()> {
        if out.is_terminal() {
            let text = view.picture(out.paint(), size().0);
            return self.screen.draw(out, &text);
        }
        let line = view.sentence(out.paint());
        if line != self.last {
            let elapsed = span(now.duration_since(self.began).as_secs());
            out.line(&format!("{elapsed:>5}  {line}"))?;
            self.last = line;
        }
        Ok(())
    }

    /// A remark between two steps.
    pub(super) fn say(&mut self, out: &mut Out, words: &str, now: Timestamp) -> io::Result<()> {
        self.screen = Screen::default();
        let elapsed = span(now.duration_since(self.began).as_secs());
        out.line(&format!("{elapsed:>5}  {words}"))
    }

    /// The end of a step, where it is not that all is well.
    fn settle(&mut self, out: &mut Out, view: &impl DemoView, exit: Exit) -> io::Result<()> {
        if exit == Exit::Done {
            return Ok(());
        }
        let reason = view.reason();
        let words = format!("the step {:?} failed: {exit:?}: {reason}", self.title);
        let words = out.paint().text(Tone::Bad, &words);
        out.line(&words)
    }
}
