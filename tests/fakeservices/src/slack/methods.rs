//! What each method does to the messages.

use serde_json::{Value, json};

use super::check_message;

#[derive(Default)]
pub(super) struct Channels {
    /// Name and messages. The position is the ID.
    all: Vec<(String, Vec<Value>)>,
    posts: u64,
}

impl Channels {
    /// The position of a channel, by name or ID.
    pub(super) fn find(&self, channel: &str) -> Option<usize> {
        (0..self.all.len()).find(|at| self.all[*at].0 == channel || id(*at) == channel)
    }

    pub(super) fn thread(&self, channel: &str, parent: &Value) -> Vec<Value> {
        let messages = self.find(channel).into_iter().flat_map(|at| &self.all[at].1);
        messages.filter(|it| it["thread_ts"] == *parent).cloned().collect()
    }

    pub(super) fn call(&mut self, method: &str, arguments: &Value) -> Result<Value, &'static str> {
        let channel = arguments["channel"].as_str().unwrap_or_default();
        if method == "chat.postMessage" {
            return self.post(channel, arguments.clone());
        }
        // No other method accepts a name.
        let at = self.find(channel).filter(|at| id(*at) == channel).ok_or("channel_not_found")?;
        let (messages, ts) = (&mut self.all[at].1, &arguments["ts"]);
        let position = messages.iter().position(|it| it["ts"] == *ts);
        match method {
            "chat.update" => {
                check_message(arguments)?;
                let message = &mut messages[position.ok_or("message_not_found")?];
                message["text"] = arguments["text"].clone();
                message["blocks"] = arguments["blocks"].clone();
            }
            "chat.delete" => drop(messages.remove(position.ok_or("message_not_found")?)),
            "conversations.history" => {
                let shown =
                    |it: &&Value| it["thread_ts"].is_null() || it["reply_broadcast"] == true;
                return Ok(listing(messages.iter().rev().filter(shown), arguments));
            }
            "conversations.replies" => {
                position.ok_or("thread_not_found")?;
                let thread = messages.iter().filter(|it| it["ts"] == *ts || it["thread_ts"] == *ts);
                return Ok(listing(thread, arguments));
            }
            _ => return Err("unknown_method"),
        }
        Ok(json!({"ok": true, "channel": channel, "ts": ts}))
    }

    fn post(&mut self, channel: &str, mut message: Value) -> Result<Value, &'static str> {
        check_message(&message)?;
        let at = self.find(channel).unwrap_or_else(|| {
            self.all.push((channel.to_owned(), Vec::new()));
            self.all.len() - 1
        });
        let messages = &mut self.all[at].1;
        if messages.iter().all(|it| it["ts"] != message["thread_ts"]) {
            message["thread_ts"] = Value::Null;
        }
        self.posts += 1;
        // Later than any `oldest`, because the fake has no wall clock.
        message["ts"] = json!(format!("4000000000.{:06}", self.posts));
        message["channel"] = json!(id(at));
        messages.push(message.clone());
        Ok(json!({"ok": true, "channel": id(at), "ts": message["ts"], "message": message}))
    }
}

fn id(position: usize) -> String {
    format!("C{position:010}")
}

fn listing<'a>(messages: impl Iterator<Item = &'a Value>, arguments: &Value) -> Value {
    let number = |name: &str| arguments[name].as_str()?.parse::<usize>().ok();
    let (start, limit) = (number("cursor").unwrap_or(0), number("limit").unwrap_or(100));
    let mut rest = messages.skip(start);
    let mut page: Vec<Value> = rest.by_ref().take(limit).cloned().collect();
    if arguments["include_all_metadata"] != "true" {
        page.iter_mut().for_each(|it| it["metadata"]["event_payload"] = Value::Null);
    }
    let cursor = rest.next().map(|_| (start + limit).to_string()).unwrap_or_default();
    json!({"ok": true, "messages": page, "response_metadata": {"next_cursor": cursor}})
}
