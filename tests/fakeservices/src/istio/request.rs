//! A request or a connection.

use std::collections::BTreeMap;

use serde_json::Value;

use super::{fields, items, qualified, text};

/// Which of a VirtualService's lists applies.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Protocol {
    Http,
    Tcp,
    Tls,
}

/// What a client sends, and from where.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Request {
    pub protocol: Protocol,
    /// The client's.
    pub namespace: String,
    /// The client's.
    pub labels: BTreeMap<String, String>,
    /// `mesh` for a sidecar.
    pub gateway: String,
    /// Fully qualified; for TLS, the SNI.
    pub host: String,
    pub port: u16,
    pub method: String,
    pub path: String,
    /// By their names in lower case.
    pub headers: BTreeMap<String, String>,
    pub query: BTreeMap<String, String>,
}

impl Protocol {
    /// The field of a VirtualService.
    pub fn list(self) -> &'static str {
        match self {
            Self::Http => "http",
            Self::Tcp => "tcp",
            Self::Tls => "tls",
        }
    }
}

impl Request {
    /// A GET on port 80 through a sidecar in `namespace`.
    pub fn get(namespace: &str, host: &str, path: &str) -> Self {
        Self {
            protocol: Protocol::Http,
            namespace: namespace.to_owned(),
            labels: BTreeMap::new(),
            gateway: "mesh".to_owned(),
            host: qualified(host, namespace),
            port: 80,
            method: "GET".to_owned(),
            path: path.to_owned(),
            headers: BTreeMap::new(),
            query: BTreeMap::new(),
        }
    }

    /// The same with one more header.
    pub fn header(mut self, name: &str, value: &str) -> Self {
        self.headers.insert(name.to_lowercase(), value.to_owned());
        self
    }

    /// Applies these `headers.request` as one list, in which all removals come first.
    pub(super) fn change_headers(&mut self, changes: &[&Value]) {
        for name in changes.iter().flat_map(|it| items(&it["remove"])) {
            self.headers.remove(&text(name).to_lowercase());
        }
        for change in changes {
            for (name, value) in fields(&change["set"]) {
                self.headers.insert(name.to_lowercase(), text(value).to_owned());
            }
            for (name, value) in fields(&change["add"]) {
                self.headers
                    .entry(name.to_lowercase())
                    .and_modify(|it| *it = format!("{it},{}", text(value)))
                    .or_insert_with(|| text(value).to_owned());
            }
        }
    }
}
