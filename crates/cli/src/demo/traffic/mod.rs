//! `sluice demo traffic`: a release that gives its new Pods 5 % and then 50 % of the requests.

mod proxy;

use std::cell::Cell;

use cluster::Clock;
use verbs::Session;
use verbs::change::RolloutVerb;
use verbs::detail::rollout::RolloutView;
use view::wait::Goal;

use self::proxy::{Answers, BURST};
use super::batches::{self, IMAGE, NAME};
use super::printer::{DemoPrinter, DemoView};
use super::setup::{install_routes, wait_for_webhook};
use crate::exit::{CommandResult, Exit};
use crate::out::Out;
use crate::show::paint::Paint;

const MANIFEST: &str = include_str!("web.yaml");

const STEPS: [(&str, Goal); 3] = [
    ("2/4  step 1: one Pod runs v2, and gets 5 % of the requests", Goal::Paused),
    ("3/4  step 2: half of the Pods, and half of the requests", Goal::Paused),
    ("4/4  step 3: the Service and the route are restored, then the other Pods follow", Goal::Done),
];

/// Plays all steps; it fails if a request does.
pub(crate) async fn play(
    session: &Session,
    out: &mut Out,
    clock: &Clock,
    channel: Option<&str>,
) -> CommandResult {
    install_routes(session).await?;
    wait_for_webhook(session).await?;
    let mut printer = DemoPrinter::new(clock.now());
    printer.step(out, "1/4  a Deployment of 10 Pods at v1, behind a Service and an HTTPRoute")?;
    let note = "a stand-in for a Gateway works out from these objects where each request goes";
    printer.say(out, note, clock.now())?;
    batches::apply(session, MANIFEST, channel).await?;
    let mut exit = batches::watched(session, &mut printer, out, clock, Goal::Done).await?;

    let (sent, failed) = (Cell::new(0), Cell::new(0));
    for (index, (title, goal)) in STEPS.into_iter().enumerate() {
        if exit != Exit::Done {
            return Ok(exit);
        }
        printer.step(out, title)?;
        if index == 0 {
            let command = format!("$ kubectl set image deployment/{NAME} web={IMAGE}");
            printer.say(out, &command, clock.now())?;
            batches::change(session, IMAGE).await?;
        } else {
            printer.say(out, &format!("$ sluice approve rollout/{NAME}"), clock.now())?;
            verbs::change::apply(session, &batches::name(), RolloutVerb::Approve { step: None })
                .await?;
        }
        let poll = async || {
            let (verdict, view) = batches::observe(session, goal).await?;
            let answers = proxy::send(session).await?;
            sent.set(sent.get() + BURST);
            failed.set(failed.get() + answers.failed);
            Ok((verdict, Routed(view, answers)))
        };
        exit = printer.watch(out, clock, poll).await?;
    }
    printer.say(
        out,
        &format!("{} of {} requests failed", failed.get(), sent.get()),
        clock.now(),
    )?;
    Ok(if failed.get() > 0 { Exit::Failed } else { exit })
}

/// The API path of a namespace's HTTPRoutes.
pub(super) fn routes(namespace: &str) -> String {
    format!("/apis/gateway.networking.k8s.io/v1/namespaces/{namespace}/httproutes")
}

/// The Rollout with the answers to the latest requests.
struct Routed(RolloutView, Answers);

impl DemoView for Routed {
    fn picture(&self, paint: Paint, width: usize) -> String {
        format!("{}{}\n", self.0.picture(paint, width), self.1)
    }

    fn sentence(&self, paint: Paint) -> String {
        let share = self.0.summary.traffic.as_ref();
        let reported = share.map(|it| format!("; Sluice reports {it} for v2")).unwrap_or_default();
        format!("{}\n         {}{reported}", self.0.sentence(paint), self.1)
    }

    fn reason(&self) -> &str {
        self.0.reason()
    }
}
