//! Keeps a request's credentials out of what is quoted from its answer. Errors and warnings end up in statuses,
//! and a proxy may echo the request.

use std::cmp::Reverse;

use base64::prelude::{BASE64_STANDARD, Engine};
use http::HeaderMap;
use http::header::{AUTHORIZATION, CONTENT_TYPE};

/// A shorter value of a header is a tenant's name rather than a key, and may be part of any word.
const SHORTEST_KEY: usize = 16;

/// The longest first, because one may contain another.
#[derive(Default)]
pub(crate) struct Secrets(Vec<String>);

impl Secrets {
    /// Those in the headers of a request.
    pub(crate) fn of(headers: &HeaderMap) -> Self {
        let mut all = Vec::new();
        for (name, value) in headers.iter().filter(|(name, _)| *name != CONTENT_TYPE) {
            let value = String::from_utf8_lossy(value.as_bytes()).into_owned();
            if name == AUTHORIZATION {
                let (scheme, credentials) = value.split_once(' ').unwrap_or(("", &value));
                all.push(credentials.to_owned());
                all.extend(password(credentials).filter(|_| scheme.eq_ignore_ascii_case("Basic")));
            } else if value.len() >= SHORTEST_KEY {
                all.push(value);
            }
        }
        all.retain(|secret| !secret.is_empty());
        all.sort_by_key(|secret| Reverse(secret.len()));
        Self(all)
    }

    /// One short line of `text`. It is cut last, which could otherwise leave half of a secret.
    pub(crate) fn excerpt(&self, text: &str) -> String {
        let hide = |text: String, secret: &String| text.replace(secret, "[redacted]");
        outbound::excerpt(self.0.iter().fold(text.to_owned(), hide).as_bytes())
    }
}

fn password(basic: &str) -> Option<String> {
    let pair = String::from_utf8(BASE64_STANDARD.decode(basic).ok()?).ok()?;
    Some(pair.split_once(':')?.1.to_owned())
}
