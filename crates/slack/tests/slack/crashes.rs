//! Posts whose result is never learned.

use fakeservices::slack::Mishap;
use slack::Report;
use slack::ReportState::{Done, Failed, Running};

use crate::{Operator, POST, report, second};

#[tokio::test(start_paused = true)]
async fn nothing_is_posted_before_the_intent_is_stored() {
    let mut operator = Operator { writes: false, ..Operator::new() };
    operator.show(report(Running, 0)).await;
    operator.assert_channel(&[]);
}

#[tokio::test(start_paused = true)]
async fn a_crash_or_timeout_at_any_call_neither_loses_nor_doubles_a_message() {
    for (lost, crash) in (1..=9).flat_map(|lost| [(lost, false), (lost, true)]) {
        let mut operator = Operator::new();
        let mut calls = 1..;
        operator.slack.script(move |_, _| (calls.next() == Some(lost)).then_some(Mishap::NoAnswer));
        for report in [report(Done, 0), second(report(Running, 101)), second(report(Failed, 51))] {
            let before = operator.slack.calls().len();
            operator.show(report).await;
            if crash && before < lost && lost == operator.slack.calls().len() {
                operator.restart();
            }
            operator.run(60).await;
        }
        operator.assert_channel(&["done", "failed"]);
        operator.assert_thread(&["failure, page 1", "failure, page 2", "failed"]);
        // Only the answer to the first post would have told us which channel to search.
        assert_eq!(operator.count(POST), if lost == 1 { 7 } else { 6 }, "call {lost}, {crash}");
    }
}

#[tokio::test(start_paused = true)]
async fn a_message_is_found_behind_many_newer_ones() {
    let mut operator = Operator::new();
    operator.show(report(Done, 0)).await;
    operator.fail_once(POST, Mishap::NoAnswer);
    operator.show(second(report(Done, 0))).await;
    let interrupted = std::mem::take(&mut operator.objects);
    operator.restart();
    for number in 0..201 {
        operator.show(Report { name: format!("app-{number}"), ..report(Done, 0) }).await;
    }
    operator.objects = interrupted;
    operator.restart();
    operator.run(20).await;
    assert_eq!((operator.count(POST), operator.count("conversations.history")), (203, 2));
}

#[tokio::test(start_paused = true)]
async fn without_the_right_to_read_a_message_is_repeated_rather_than_lost() {
    let mut operator = Operator::new();
    operator.fail_once(POST, Mishap::NoAnswer);
    operator.show(report(Done, 0)).await;
    operator.fail_once("conversations.history", Mishap::Error("missing_scope"));
    operator.run(60).await;
    operator.assert_channel(&["done", "done"]);
    assert_eq!(operator.problem(), None);
}

#[tokio::test(start_paused = true)]
async fn a_result_outlasts_an_outage_the_next_rollout_and_a_restart() {
    let mut operator = Operator::new();
    operator.show(report(Running, 0)).await;
    operator.slack.script(|_, _| Some(Mishap::Error("service_unavailable")));
    operator.show(report(Done, 0)).await;
    operator.show(second(report(Running, 0))).await;
    operator.restart();
    operator.slack.script(|_, _| None);
    operator.run(20).await;
    operator.assert_channel(&["v1 to v2: done", "rolling out"]);
    assert_eq!(operator.objects["web"].1.deliveries.len(), 1);
}
