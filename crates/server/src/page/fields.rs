//! The fields of forms and addresses.

use std::fmt;

use axum::body::Bytes;
use axum::extract::{FromRequest, Request};
use http::Uri;
use release::ids::sha256_hex;
use release::{Call, ErrorCode, IdempotencyKey};
use url::form_urlencoded;

use crate::Problem;

/// Names and values in order. A name may repeat.
#[derive(Clone, Default)]
pub(super) struct FormFields(Vec<(String, String)>);

impl FormFields {
    pub(super) fn parse(encoded: &[u8]) -> Self {
        Self(form_urlencoded::parse(encoded).into_owned().collect())
    }

    pub(super) fn pairs(&self) -> &[(String, String)] {
        &self.0
    }

    /// The first value, or an empty one.
    pub(super) fn get(&self, name: &str) -> &str {
        self.0.iter().find(|pair| pair.0 == name).map_or("", |pair| pair.1.trim())
    }

    /// The first value, unless it is empty.
    pub(super) fn filled(&self, name: &str) -> Option<String> {
        Some(self.get(name).to_owned()).filter(|value| !value.is_empty())
    }

    /// All values, as they were typed.
    pub(super) fn all(&self, name: &str) -> Vec<String> {
        self.0.iter().filter(|pair| pair.0 == name).map(|pair| pair.1.clone()).collect()
    }

    /// Reads `50` or `1%, 50%, 100%`.
    pub(super) fn percentages(&self, name: &str) -> Result<Vec<u8>, Problem> {
        let words = self.get(name).split([',', ' ', '%']).filter(|word| !word.is_empty());
        let invalid = |word| {
            Problem::invalid(&format!("/{name}"), format!("{name}: {word:?} is not a percentage."))
                .with_remedy("Write whole numbers from 1 to 100.")
        };
        words.map(|word| word.parse().map_err(|_| invalid(word))).collect()
    }

    /// Adds a field for each value.
    pub(super) fn and(mut self, name: &str, values: impl IntoIterator<Item: ToString>) -> Self {
        self.0.extend(values.into_iter().map(|value| (name.to_owned(), value.to_string())));
        self
    }

    fn encoded(&self) -> String {
        form_urlencoded::Serializer::new(String::new()).extend_pairs(&self.0).finish()
    }

    /// Makes the call idempotent, so that a double click or "Try again" acts once.
    pub(super) fn keyed(&self, call: Call, path: &str) -> Call {
        // The whole form is the key: after a correction it is a new request, not a reused key.
        let hash = sha256_hex(self.encoded().as_bytes());
        let key = IdempotencyKey { path: path.to_owned(), key: hash.clone(), request_hash: hash };
        Call { idempotency: self.filled("idempotencyKey").map(|_| key), ..call }
    }
}

impl<S: Send + Sync> FromRequest<S> for FormFields {
    type Rejection = Problem;

    async fn from_request(request: Request, state: &S) -> Result<Self, Problem> {
        let unreadable = |detail| Problem::new(ErrorCode::Unreadable, detail);
        let body = Bytes::from_request(request, state).await;
        let fields =
            Self::parse(&body.map_err(|_| unreadable("The form did not arrive in full."))?);
        if fields.0.iter().any(|(_, value)| value.contains('\0')) {
            return Err(unreadable("The form contains a NUL character."));
        }
        Ok(fields)
    }
}

/// An address on this server.
#[derive(Clone)]
pub(super) struct PageUrl {
    pub(super) path: String,
    pub(super) query: FormFields,
}

impl PageUrl {
    pub(super) fn of(uri: &Uri) -> Self {
        let query = FormFields::parse(uri.query().unwrap_or_default().as_bytes());
        Self { path: uri.path().to_owned(), query }
    }

    pub(super) fn is_at(&self, path: &str) -> bool {
        self.path == path
    }

    /// Sets one field, or removes it if the value is empty. A list starts again at its first page.
    pub(super) fn with(&self, name: &str, value: &str) -> Self {
        let mut query = self.query.clone();
        query.0.retain(|pair| pair.0 != name && pair.0 != "pageToken");
        let query = query.and(name, Some(value).filter(|value| !value.is_empty()));
        Self { path: self.path.clone(), query }
    }

    pub(super) fn tab(
        &self,
        label: &'static str,
        name: &str,
        value: &str,
        count: Option<u32>,
    ) -> Tab {
        let href = self.with(name, value).to_string();
        Tab { label, href, current: self.query.get(name) == value, count }
    }
}

impl fmt::Display for PageUrl {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let mark = if self.query.0.is_empty() { "" } else { "?" };
        write!(f, "{}{mark}{}", self.path, self.query.encoded())
    }
}

/// A filter, as a link.
pub(super) struct Tab {
    pub(super) label: &'static str,
    pub(super) href: String,
    pub(super) current: bool,
    pub(super) count: Option<u32>,
}
