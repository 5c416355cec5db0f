//! The part of Block Kit that our messages use.

use serde_json::{Value, json};

/// The content of a message, escaped and within Slack's limits.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Message {
    /// Notifications and screen readers use only this.
    pub(crate) text: String,
    pub(crate) blocks: Vec<Block>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Block {
    Header(String),
    Fields(Vec<String>),
    Section(String),
    Context(Vec<String>),
}

impl Message {
    pub(crate) fn plain(text: String) -> Self {
        Self { text, blocks: Vec::new() }
    }

    /// The arguments `text` and `blocks`.
    pub fn to_json(&self) -> Value {
        json!({"text": self.text, "blocks": Value::from_iter(self.blocks.iter().map(Block::to_json))})
    }
}

impl Block {
    fn to_json(&self) -> Value {
        // Without `verbatim`, Slack turns a bare `@here` into a mention.
        let markup = |text: &String| json!({"type": "mrkdwn", "verbatim": true, "text": text});
        let all = |texts: &[String]| Value::from_iter(texts.iter().map(markup));
        match self {
            Self::Header(text) => {
                json!({"type": "header", "text": {"type": "plain_text", "text": text}})
            }
            Self::Fields(fields) => json!({"type": "section", "fields": all(fields)}),
            Self::Section(text) => json!({"type": "section", "expand": true, "text": markup(text)}),
            Self::Context(elements) => json!({"type": "context", "elements": all(elements)}),
        }
    }
}
