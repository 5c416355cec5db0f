//! Which requests a step selects, and how it changes them. The types have Gateway API's shape, so they
//! serialize to the parts of an HTTPRoute.

use std::fmt;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// The name of a header match that stands for a cookie on an Ingress. Its value names the cookie.
pub const COOKIE_HEADER: &str = "canary-by-cookie";

/// A step's `matches` and `requestHeaderModifier`.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct StepRules {
    /// Alternatives: a request that fits one goes to the new Pods.
    pub matches: Vec<RequestMatch>,
    /// `None` if no header is changed.
    pub header_changes: Option<HeaderChanges>,
}

impl StepRules {
    /// Whether the step is a plain share.
    pub fn is_empty(&self) -> bool {
        self.matches.is_empty() && self.header_changes.is_none()
    }
}

/// Conditions that must all hold.
#[derive(Serialize, Deserialize, Clone, Debug, Default, PartialEq, Eq, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct RequestMatch {
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub path: Option<PathMatch>,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(length(max = 16))]
    pub headers: Vec<ValueMatch>,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(length(max = 16))]
    pub query_params: Vec<ValueMatch>,
}

/// A condition on a header or a query parameter.
#[derive(Serialize, Deserialize, Clone, Debug, Default, PartialEq, Eq, JsonSchema)]
pub struct ValueMatch {
    #[schemars(length(min = 1, max = 256))]
    pub name: String,
    #[schemars(length(min = 1, max = 4096))]
    pub value: String,
    #[serde(default, rename = "type")]
    pub type_: ValueMatchType,
}

#[derive(Serialize, Deserialize, Clone, Copy, Debug, Default, PartialEq, Eq, JsonSchema)]
pub enum ValueMatchType {
    #[default]
    Exact,
    RegularExpression,
}

/// A condition on the path.
#[derive(Serialize, Deserialize, Clone, Debug, Default, PartialEq, Eq, JsonSchema)]
pub struct PathMatch {
    #[serde(default, rename = "type")]
    pub type_: PathMatchType,
    #[schemars(length(min = 1, max = 1024))]
    pub value: String,
}

#[derive(Serialize, Deserialize, Clone, Copy, Debug, Default, PartialEq, Eq, JsonSchema)]
pub enum PathMatchType {
    Exact,
    #[default]
    PathPrefix,
    RegularExpression,
}

/// Changes to the headers of the requests that go to the new Pods.
#[derive(Serialize, Deserialize, Clone, Debug, Default, PartialEq, Eq, JsonSchema)]
pub struct HeaderChanges {
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(length(max = 16))]
    pub set: Vec<Header>,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(length(max = 16))]
    pub add: Vec<Header>,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(length(max = 16))]
    pub remove: Vec<String>,
}

/// A header with its value.
#[derive(Serialize, Deserialize, Clone, Debug, Default, PartialEq, Eq, JsonSchema)]
pub struct Header {
    #[schemars(length(min = 1, max = 256))]
    pub name: String,
    #[schemars(length(min = 1, max = 4096))]
    pub value: String,
}

/// In short words: `path /api* and header user=beta`.
impl fmt::Display for RequestMatch {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let path = self.path.iter().map(|path| match path.type_ {
            PathMatchType::Exact => format!("path {}", path.value),
            PathMatchType::PathPrefix => format!("path {}*", path.value),
            PathMatchType::RegularExpression => format!("path ~{}", path.value),
        });
        let headers = self.headers.iter().map(|header| format!("header {header}"));
        let queries = self.query_params.iter().map(|query| format!("query {query}"));
        f.write_str(&path.chain(headers).chain(queries).collect::<Vec<_>>().join(" and "))
    }
}

impl fmt::Display for ValueMatch {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let sign = match self.type_ {
            ValueMatchType::Exact => '=',
            ValueMatchType::RegularExpression => '~',
        };
        write!(f, "{}{sign}{}", self.name, self.value)
    }
}
