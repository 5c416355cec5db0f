//! Many rollouts share one workspace.

use fakeservices::slack::Mishap;
use slack::ReportState::{Done, Paused, Running};
use slack::{Report, ReportState};

use crate::{Operator, UPDATE, report};

fn numbered(number: u32, state: ReportState, updated: u32) -> Report {
    Report { name: format!("app-{number}"), updated, ..report(state, 0) }
}

#[tokio::test(start_paused = true)]
async fn two_hundred_rollouts_that_end_together_each_get_their_final_message() {
    let mut operator = Operator::new();
    for state in [Running, Done] {
        (0..200).for_each(|number| operator.observe(numbered(number, state, 0)));
        operator.run(240).await;
    }
    operator.assert_channel(&[": done"; 200]);
    assert_eq!(operator.slack.calls().len(), 400, "no call was refused or wasted");
}

#[tokio::test(start_paused = true)]
async fn results_go_before_changes_of_state_and_those_before_the_newest_progress() {
    let mut operator = Operator::new();
    for number in 0..3 {
        operator.show(numbered(number, Running, 0)).await;
    }
    (1..=9).for_each(|updated| operator.observe(numbered(0, Running, updated)));
    operator.observe(numbered(1, Paused, 0));
    operator.show(numbered(2, Done, 0)).await;
    let edits = Vec::from_iter(operator.slack.calls().drain(3..).map(|call| call.arguments));
    crate::assert_texts(&edits, &["done", "paused", "9 of 1000"]);
}

#[tokio::test(start_paused = true)]
async fn busy_rollouts_take_turns() {
    let mut operator = Operator::new();
    for second in 0..200 {
        (0..30).for_each(|number| operator.observe(numbered(number, Running, 500 + second)));
        operator.run(1).await;
    }
    operator.assert_channel(&["100%. 6"; 30]);
    assert!(operator.slack.calls().iter().all(|call| call.error.is_none()));
}

#[tokio::test(start_paused = true)]
async fn a_429_holds_its_method_for_everybody_and_no_other_method() {
    let mut operator = Operator::new();
    (0..2).for_each(|number| operator.observe(numbered(number, Running, 0)));
    operator.run(20).await;
    operator.fail_once(UPDATE, Mishap::Error("ratelimited"));
    (0..3).for_each(|number| operator.observe(numbered(number, Done, 0)));
    operator.run(29).await;
    operator.assert_channel(&["rolling out", "rolling out", "done"]);
    operator.run(3).await;
    operator.assert_channel(&["done"; 3]);
}
