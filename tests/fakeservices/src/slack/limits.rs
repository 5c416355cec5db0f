//! The limits that Slack publishes.

use std::time::Duration;

use serde_json::Value;

use super::SlackCall;
use super::methods::Channels;

/// The seconds to wait, if `call` exceeds a rate limit.
pub(super) fn retry_after(
    before: &[SlackCall],
    call: &SlackCall,
    channels: &Channels,
) -> Option<u64> {
    let within = |seconds| {
        let recent = before.iter().rev();
        let recent = recent.take_while(move |it| call.at - it.at < Duration::from_secs(seconds));
        recent.filter(|it| it.method == call.method && it.error != Some("ratelimited"))
    };
    let channel = |call: &SlackCall| channels.find(call.arguments["channel"].as_str()?);
    let posts = call.method == "chat.postMessage";
    if posts && channel(call).is_some() && within(1).any(|it| channel(it) == channel(call)) {
        return Some(1);
    }
    let per_minute = if posts { 300 } else { 50 };
    within(60).nth(per_minute - 1).map(|oldest| 60 - (call.at - oldest.at).as_secs())
}

/// Checks the `text` and `blocks` of a message.
///
/// # Errors
/// The code with which Slack would refuse it.
pub fn check_message(message: &Value) -> Result<(), &'static str> {
    let blocks = list(&message["blocks"]);
    let total: Option<usize> = blocks.iter().map(block_length).sum();
    match (length(message), total.filter(|_| blocks.len() <= 50)) {
        (0, _) => Err("no_text"),
        (4001.., _) => Err("msg_too_long"),
        (_, None) => Err("invalid_blocks"),
        // This one is not published. Users have met it from 11,341 characters on.
        (_, Some(10_001..)) => Err("msg_blocks_too_long"),
        _ => Ok(()),
    }
}

/// The length of a block's texts, or `None` if it is invalid.
fn block_length(block: &Value) -> Option<usize> {
    let text = std::slice::from_ref(&block["text"]);
    let (texts, limit) = match block["type"].as_str()? {
        "header" if block["text"]["type"] == "plain_text" => (text, 150),
        "section" if block["fields"].is_array() => (list(&block["fields"]), 2000),
        "section" => (text, 3000),
        "context" => (list(&block["elements"]), 3000),
        _ => return None,
    };
    let fit = texts.iter().all(|text| (1..=limit).contains(&length(text)));
    (fit && (1..=10).contains(&texts.len())).then(|| texts.iter().map(length).sum())
}

/// In bytes, the strictest way to count.
fn length(object: &Value) -> usize {
    object["text"].as_str().map_or(0, str::len)
}

fn list(value: &Value) -> &[Value] {
    value.as_array().map_or(&[], Vec::as_slice)
}
