//! Each kind of error has its answer.

use fakeservices::slack::{Mishap, TOKEN};
use outbound::Secret;
use slack::Report;
use slack::ReportState::{Done, Paused, Running};

use crate::{CHANNEL, Operator, report};

#[tokio::test(start_paused = true)]
async fn a_refusal_is_reported_retried_slowly_and_forgotten_once_fixed() {
    for (code, reason, calls_an_hour) in [
        ("is_archived", "ChannelArchived", 6),
        ("not_in_channel", "ChannelRefused", 6),
        ("token_revoked", "TokenRefused", 6),
        ("message_limit_exceeded", "MessageLimitExceeded", 1),
        ("never_seen_before", "SlackUnreachable", 68),
        (TOKEN, "SlackUnreachable", 68),
    ] {
        let mut operator = Operator::new();
        operator.slack.script(move |_, _| Some(Mishap::Error(code)));
        operator.observe(Report { name: "api".into(), ..crate::second(report(Done, 0)) });
        operator.observe(report(Done, 0));
        operator.run(3599).await;
        assert_eq!(
            (operator.problem(), operator.slack.calls().len()),
            (Some(reason), calls_an_hour)
        );
        assert!(!format!("{:?}", operator.objects).contains(TOKEN));
        operator.slack.script(|_, _| None);
        operator.run(200).await;
        operator.assert_channel(&["done", "done"]);
        assert_eq!(operator.problem(), None, "{code}");
    }
}

#[tokio::test(start_paused = true)]
async fn a_corrected_channel_gets_the_result_at_once_and_the_wrong_one_is_left_alone() {
    let mut operator = Operator::new();
    let refusal = Mishap::Error("channel_not_found");
    operator.slack.script(move |_, call| (call["channel"] == "#typo").then_some(refusal));
    operator.show(Report { channel: "#typo".into(), ..report(Done, 0) }).await;
    operator.show(report(Done, 0)).await;
    operator.assert_channel(&["done"]);
    operator.run(3600).await;
    assert_eq!((operator.problem(), operator.slack.calls().len()), (None, 2));
}

#[tokio::test(start_paused = true)]
async fn a_new_token_in_the_file_is_used_within_seconds() {
    let file = tempfile::NamedTempFile::new().unwrap();
    let mut operator = Operator::new();
    operator.workspace.token = Secret::file(file.path());
    for (token, problem) in
        [("", Some("TokenRefused")), ("old", Some("TokenRefused")), (TOKEN, None)]
    {
        std::fs::write(&file, token).unwrap();
        if token.is_empty() {
            operator.restart();
        }
        operator.show(report(Done, 0)).await;
        assert_eq!(operator.problem(), problem);
    }
    operator.assert_channel(&["done"]);
}

#[tokio::test(start_paused = true)]
async fn a_deleted_message_is_replaced_once_and_again_for_the_result() {
    let mut operator = Operator::new();
    operator.show(report(Running, 0)).await;
    for (state, expect) in [(Paused, &["paused"][..]), (Running, &[])] {
        operator.slack.delete(&operator.slack.messages(CHANNEL)[0]);
        operator.show(report(state, 0)).await;
        operator.assert_channel(expect);
    }
    assert_eq!(operator.problem(), Some("MessageDeleted"));
    operator.show(report(Done, 0)).await;
    operator.assert_channel(&["done"]);
    assert_eq!(operator.problem(), None);
}

#[tokio::test(start_paused = true)]
async fn a_page_that_lands_in_the_channel_is_moved_into_a_new_thread() {
    let mut operator = Operator::new();
    operator.observe(report(Running, 1));
    operator.run(1).await;
    operator.slack.delete(&operator.slack.messages(CHANNEL)[0]);
    operator.run(20).await;
    operator.assert_channel(&["rolling out"]);
    operator.assert_thread(&["page 1"]);
}

#[tokio::test(start_paused = true)]
async fn refused_blocks_are_replaced_by_text_and_never_sent_again() {
    let mut operator = Operator::new();
    let refusal = Mishap::Error("invalid_blocks");
    operator.slack.script(move |_, call| call["blocks"][0].is_object().then_some(refusal));
    operator.show(report(Running, 1)).await;
    operator.show(report(Done, 0)).await;
    operator.assert_channel(&["v1 to v2: done"]);
    assert_eq!((operator.problem(), operator.slack.calls().len()), (Some("PayloadRefused"), 3));
}
