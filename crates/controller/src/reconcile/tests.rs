//! The order of a reconcile, shown with a resource that records what it is asked to write.

use std::cell::RefCell;
use std::convert::Infallible;

use cluster::{ActReport, Clock, Events, KruiseManager, Leadership, PendingWrites};
use engine::front::batch_release::Change;
use engine::world::Uid;
use jiff::SignedDuration;
use kube::client::Body;
use objects::Key;
use resources::StoredNotice;

use super::resource::{ActionInfo, MayProceed, Observation, Plan, Position, Resource, Role};
use super::*;
use crate::backoff::{Attempt, after};
use crate::{ControllerSettings, Metrics, Triggers};

/// What the fake resource decides, and which of its writes fails.
#[derive(Clone, Copy)]
struct Case {
    change: Change,
    gathers_counts: bool,
    action: Option<Role>,
    failing: Option<&'static str>,
    throttled: bool,
}

const ACTING: Case = Case {
    change: Change::State,
    gathers_counts: false,
    action: Some(Role::Ordinary),
    failing: None,
    throttled: false,
};
const RETRY_AFTER: u32 = 40;

thread_local! {
    static CASE: RefCell<Case> = const { RefCell::new(ACTING) };
    static WRITES: RefCell<Vec<&'static str>> = const { RefCell::new(Vec::new()) };
}

fn write(what: &'static str) -> Result<(), Error> {
    WRITES.with_borrow_mut(|writes| writes.push(what));
    if CASE.with_borrow(|case| case.failing != Some(what)) {
        return Ok(());
    }
    let (object, message) = (what.to_owned(), "overloaded".to_owned());
    Err(Error::Unknown { verb: "write", object, message, retry_after: Some(RETRY_AFTER) })
}

#[derive(Clone)]
struct Fake<const ANNOUNCES: bool>(Uid);

impl<const ANNOUNCES: bool> Resource for Fake<ANNOUNCES> {
    type Decision = ();
    type Action = Role;

    const COUNTS_INTERVAL: SignedDuration = SignedDuration::from_secs(5);
    const ANNOUNCES_ACTIONS: bool = ANNOUNCES;

    fn observe(_: &Scope<'_>, _: &mut ReconcileState) -> Observation<Self> {
        Observation::Found(Self("uid".into()))
    }

    fn uid(&self) -> &Uid {
        &self.0
    }

    fn stored_notices(&self) -> &[StoredNotice] {
        &[]
    }

    fn decide(&self, _: &Scope<'_>, _: &mut ReconcileState, _: Timestamp) -> Plan<Self> {
        let Case { change, gathers_counts, action, .. } = CASE.with_borrow(|case| *case);
        Plan {
            decision: (),
            change,
            gathers_counts,
            new_receipts: false,
            verdict: None,
            events: Vec::new(),
            action,
            wake: None,
            gauges: Gauges::of(&Default::default()),
            from: Position::default(),
            to: Position::default(),
            message: String::new(),
        }
    }

    fn describe(&self, role: &Role) -> ActionInfo {
        let attempt = Attempt { key: format!("{role:?}"), urgent: false, revertible: false };
        ActionInfo { name: "fake", pods: 0, role: *role, attempt }
    }

    async fn write_status(
        &mut self,
        _: &Scope<'_>,
        (): &(),
        _: &[StoredNotice],
    ) -> Result<(), Error> {
        write("status")
    }

    async fn write_history(
        &self,
        _: &Scope<'_>,
        (): &(),
        _: &mut ReconcileState,
    ) -> Result<(), Error> {
        write("history")
    }

    fn is_current(&self, _: &Scope<'_>) -> bool {
        true
    }

    async fn act(&self, _: &Scope<'_>, _: &Role, _: MayProceed<'_>) -> ActReport {
        let hold_until = CASE.with_borrow(|case| case.throttled.then_some(Timestamp::MAX));
        ActReport { failed: write("action").err(), hold_until, requests: 1, ..ActReport::default() }
    }

    async fn annotate(&self, _: &Scope<'_>, (): &()) -> Result<PendingWrites, Error> {
        write("annotation").map(|()| PendingWrites::default())
    }
}

struct Fixture {
    reconciler: Arc<Reconciler>,
    state: ReconcileState,
}

impl Fixture {
    fn new() -> Self {
        let silent = |_| std::future::pending::<Result<http::Response<Body>, Infallible>>();
        let client = kube::Client::new(tower::service_fn(silent), "default");
        let clock = Clock::starting_at(Timestamp::UNIX_EPOCH);
        let api_client = ApiClient { client: client.clone(), clock: clock.clone() };
        let (outbox, _) = Outbox::new(Events::new(api_client.clone(), "test"), clock.clone(), 1);
        let kruise_manager = KruiseManager::new(clock.clone(), Box::new(|| ()));
        let context = Context {
            client,
            clock,
            settings: ControllerSettings::default(),
            leadership: tokio::sync::watch::channel(Leadership::ALONE).1,
            metrics: Metrics::default(),
            triggers: Triggers::new(),
        };
        let reconciler = Arc::new(Reconciler { context, api_client, outbox, kruise_manager });
        Self { reconciler, state: ReconcileState::new(1) }
    }

    /// The writes of one reconcile, and the next one's time.
    async fn run<const ANNOUNCES: bool>(&mut self, case: Case) -> (String, Option<Timestamp>) {
        CASE.set(case);
        let subject = Subject::new(Front::Rollout, Key::new("shop", "web"));
        let scope = Scope::new(&self.reconciler, &subject);
        let next = sequence::run::<Fake<ANNOUNCES>>(&scope, &mut self.state).await;
        (WRITES.take().join(" "), next.expect("it exists").wake)
    }
}

fn expect(writes: &str, wake: Option<u32>) -> (String, Option<Timestamp>) {
    let at = |second: u32| after(Timestamp::UNIX_EPOCH, SignedDuration::from_secs(second.into()));
    (writes.to_owned(), wake.map(at))
}

#[tokio::test(start_paused = true)]
async fn the_status_is_written_before_anything_else() {
    let done = Fixture::new().run::<true>(ACTING).await;
    assert_eq!(done, expect("status history action annotation", None));
}

#[tokio::test(start_paused = true)]
async fn only_a_late_hold_follows_a_failed_status_write() {
    for (role, writes) in [
        (Role::Ordinary, "status"),
        (Role::WebhookLabel, "status"),
        (Role::RemoveFinalizer, "status"),
        (Role::LateHold, "status action"),
    ] {
        let case = Case { action: Some(role), failing: Some("status"), ..ACTING };
        assert_eq!(Fixture::new().run::<false>(case).await, expect(writes, Some(RETRY_AFTER)));
    }
}

#[tokio::test(start_paused = true)]
async fn any_later_failure_is_retried_and_stops_no_other_write() {
    for failing in ["history", "action", "annotation"] {
        let done = Fixture::new().run::<true>(Case { failing: Some(failing), ..ACTING }).await;
        assert_eq!(done, expect("status history action annotation", Some(RETRY_AFTER)));
    }
}

#[tokio::test(start_paused = true)]
async fn a_status_waits_with_the_action_only_if_it_announces_it() {
    let mut fixture = Fixture::new();
    fixture.run::<true>(Case { failing: Some("action"), ..ACTING }).await;
    assert_eq!(fixture.run::<true>(ACTING).await, expect("", Some(RETRY_AFTER)));
    let without_action = expect("status history annotation", Some(RETRY_AFTER));
    assert_eq!(fixture.run::<false>(ACTING).await, without_action);
    tokio::time::advance(std::time::Duration::from_secs(RETRY_AFTER.into())).await;
    assert_eq!(fixture.run::<true>(ACTING).await, expect("status history action annotation", None));
}

#[tokio::test(start_paused = true)]
async fn a_failed_webhook_label_delays_no_other_action() {
    let mut fixture = Fixture::new();
    let label = Case { action: Some(Role::WebhookLabel), failing: Some("action"), ..ACTING };
    fixture.run::<false>(label).await;
    assert_eq!(
        fixture.run::<false>(ACTING).await,
        expect("status history action annotation", None)
    );
    let waiting = expect("status history annotation", Some(RETRY_AFTER));
    assert_eq!(fixture.run::<false>(label).await, waiting);
}

#[tokio::test(start_paused = true)]
async fn a_change_of_counts_waits_for_the_interval() {
    let mut fixture = Fixture::new();
    let counts = Case { change: Change::Numbers, action: None, ..ACTING };
    assert_eq!(fixture.run::<true>(counts).await, expect("status history annotation", None));
    assert_eq!(fixture.run::<true>(counts).await, expect("history annotation", Some(5)));
    let unchanged = Case { change: Change::None, ..counts };
    assert_eq!(fixture.run::<true>(unchanged).await, expect("history annotation", None));
}

#[tokio::test(start_paused = true)]
async fn gathered_counts_are_written_an_interval_after_their_first_change() {
    let mut fixture = Fixture::new();
    let counts = Case { change: Change::Numbers, gathers_counts: true, action: None, ..ACTING };
    assert_eq!(fixture.run::<true>(counts).await, expect("history annotation", Some(5)));
    tokio::time::advance(std::time::Duration::from_secs(4)).await;
    assert_eq!(fixture.run::<true>(counts).await, expect("history annotation", Some(5)));
    tokio::time::advance(std::time::Duration::from_secs(1)).await;
    assert_eq!(fixture.run::<true>(counts).await, expect("status history annotation", None));
    assert_eq!(fixture.run::<true>(counts).await, expect("history annotation", Some(10)));
}

#[tokio::test(start_paused = true)]
async fn a_throttled_action_is_reported_before_its_pause_ends() {
    let throttled = Case { failing: Some("action"), throttled: true, ..ACTING };
    let done = Fixture::new().run::<true>(throttled).await;
    assert_eq!(done, expect("status history action annotation", Some(1)));
}

#[tokio::test(start_paused = true)]
async fn a_group_waits_for_its_period_without_a_write_and_other_actions_do_not() {
    let mut fixture = Fixture::new();
    let (group, all) =
        (Case { action: Some(Role::Group), ..ACTING }, "status history action annotation");
    assert_eq!(fixture.run::<true>(group).await, expect(all, None));
    let next = after(Timestamp::UNIX_EPOCH, crate::pace::GROUP_PERIOD);
    assert_eq!(fixture.run::<true>(group).await, (String::new(), Some(next)));
    assert_eq!(fixture.run::<true>(ACTING).await, expect(all, None));
    tokio::time::advance(std::time::Duration::from_millis(250)).await;
    assert_eq!(fixture.run::<true>(group).await, expect(all, None));
}

#[tokio::test(start_paused = true)]
async fn batch_labels_outlive_the_reconcile_and_their_failure_delays_only_labels() {
    let mut fixture = Fixture::new();
    let labels = Case { action: Some(Role::BatchLabels), failing: Some("action"), ..ACTING };
    assert_eq!(fixture.run::<true>(labels).await, expect("status history annotation", None));
    let finished = fixture.state.detached.pop().expect("the labels").await;
    assert_eq!(WRITES.take(), ["action"]);
    fixture.state.finished.push(finished);
    assert_eq!(fixture.run::<true>(labels).await, expect("", Some(RETRY_AFTER)));
    assert_eq!(fixture.run::<true>(ACTING).await, expect("status history action annotation", None));
}
