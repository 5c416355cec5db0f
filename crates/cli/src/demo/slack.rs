//! `sluice demo --slack-channel`: a stand-in for Slack inside the process, and a transcript of what it receives.

use std::collections::BTreeMap;
use std::io;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use axum::{Json, Router};
use outbound::Client;
use serde_json::{Value, json};
use tokio::sync::mpsc;
use tokio::time::timeout;

use crate::out::Out;

/// The operator sends a result well within this time.
const QUIET: Duration = Duration::from_secs(4);

/// What a channel would show.
pub(crate) struct Transcript {
    /// A client that reaches the stand-in.
    pub(crate) client: Client,
    calls: mpsc::UnboundedReceiver<Value>,
    /// The number of each message in the channel, by its ID.
    numbers: BTreeMap<String, usize>,
}

impl Transcript {
    pub(crate) fn new() -> Self {
        let (sender, calls) = mpsc::unbounded_channel();
        let ids = Arc::new(AtomicU64::new(1));
        let accept = move |Json(mut call): Json<Value>| {
            if call["ts"].is_null() {
                call["ts"] = json!(ids.fetch_add(1, Ordering::Relaxed).to_string());
            }
            let reply = json!({"ok": true, "channel": call["channel"], "ts": call["ts"]});
            let _ = sender.send(call);
            std::future::ready(Json(reply))
        };
        Self {
            client: Client::over(Router::new().fallback(accept)),
            calls,
            numbers: BTreeMap::new(),
        }
    }

    /// Prints what has arrived, until nothing more does.
    pub(crate) async fn print(&mut self, out: &mut Out) -> io::Result<()> {
        while let Ok(Some(call)) = timeout(QUIET, self.calls.recv()).await {
            out.text(&self.entry(&call).unwrap_or_default())?;
        }
        Ok(())
    }

    /// `None` for the edits and deletions of pages, which would bury the rest.
    fn entry(&mut self, call: &Value) -> Option<String> {
        let (ts, channel) = (call["ts"].as_str()?, call["channel"].as_str()?);
        let title = if let Some(parent) = call["thread_ts"].as_str() {
            format!("reply to message {}", self.numbers.get(parent)?)
        } else if let Some(number) = self.numbers.get(ts) {
            format!("message {number}, edited")
        } else {
            call.get("metadata")?;
            self.numbers.insert(ts.to_owned(), self.numbers.len() + 1);
            format!("message {}", self.numbers.len())
        };
        let text = match call["blocks"].as_array()?.as_slice() {
            [] => call["text"].as_str()?.to_owned(),
            blocks => Vec::from_iter(blocks.iter().map(block)).join("\n"),
        };
        Some(format!("\nSlack {channel}: {title}\n  │ {}\n", shown(&text).replace('\n', "\n  │ ")))
    }
}

/// Makes a rollout of the demo post to `channel`.
pub(super) fn subscribe(object: &mut Value, channel: Option<&str>) {
    match (object["kind"].as_str(), channel) {
        (Some("StatefulsetRollout"), Some(channel)) => object["spec"]["channel"] = json!(channel),
        (Some("Rollout"), Some(channel)) => {
            object["metadata"]["annotations"][resources::slack::CHANNEL] = json!(channel);
        }
        _ => {}
    }
}

fn block(block: &Value) -> String {
    let text = |object: &Value| object["text"].as_str().unwrap_or_default().to_owned();
    match block["fields"].as_array().or(block["elements"].as_array()) {
        Some(parts) => Vec::from_iter(parts.iter().map(text)).join("   ").replace('\n', ": "),
        None => text(&block["text"]),
    }
}

/// Slack's markup as plain text: links and dates become their labels.
fn shown(markup: &str) -> String {
    let parts =
        markup.split(['<', '>']).enumerate().map(|(index, part)| match part.split_once('|') {
            Some((_, label)) if index % 2 == 1 => label,
            _ => part,
        });
    let text = String::from_iter(parts).replace(['*', '`'], "");
    text.replace("&lt;", "<").replace("&gt;", ">").replace("&amp;", "&")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_message_is_printed_without_its_markup() {
        let file = include_str!("../../../slack/tests/block-kit/done.json");
        let mut call = serde_json::from_str::<Value>(file).unwrap()[0].take();
        (call["ts"], call["channel"], call["metadata"]) = (json!("7"), json!("#ops"), json!({}));
        let mut transcript = Transcript::new();
        let posted = transcript.entry(&call).unwrap();
        for part in
            ["#ops: message 1\n", "Version: v1 → v2", "Ended 2026-01-01 12:00 UTC after 3m 47s"]
        {
            assert!(posted.contains(part), "{posted}");
        }
        assert!(transcript.entry(&call).unwrap().contains("message 1, edited"));
    }
}
