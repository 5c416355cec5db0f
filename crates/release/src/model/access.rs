//! Roles, API tokens, and pages of the audit trail.

use std::fmt;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use view::named_enum;

use super::{AuditEntry, AuditOutcome, Moment};
use crate::access_limit::with_value;

named_enum! {
    /// What somebody may do. Each role includes those before it.
    AccessRole {
        View = "view",
        Release = "release",
        Admin = "admin",
    }
}

/// A role for some services, stages and namespaces. A name that ends in `*` is a prefix.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct RoleGrant {
    pub role: AccessRole,
    /// All services if left out.
    #[serde(default, deserialize_with = "with_value", skip_serializing_if = "Option::is_none")]
    pub services: Option<Vec<String>>,
    /// All stages if left out.
    #[serde(default, deserialize_with = "with_value", skip_serializing_if = "Option::is_none")]
    pub stages: Option<Vec<String>>,
    /// Whose rollouts it is for. If left out, a role for all services and stages sees them all, and
    /// any other none. A role that names only namespaces is for no service.
    #[serde(default, deserialize_with = "with_value", skip_serializing_if = "Option::is_none")]
    pub namespaces: Option<Vec<String>>,
    /// Whether it may read the Events and logs of the Pods that it sees. `admin` always may.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub logs: bool,
}

impl RoleGrant {
    /// The role without limits.
    pub fn new(role: AccessRole) -> Self {
        Self { role, services: None, stages: None, namespaces: None, logs: false }
    }

    /// Whether it holds for every service, stage and namespace.
    pub fn is_unlimited(&self) -> bool {
        self.has_all_services()
            && is_all(self.stages.as_deref())
            && is_all(self.namespaces.as_deref())
    }

    pub fn has_all_services(&self) -> bool {
        self.has_services() && is_all(self.services.as_deref())
    }

    /// Whoever writes only `namespaces` means a limit, and not every service besides.
    pub fn has_services(&self) -> bool {
        self.namespaces.is_none() || self.services.is_some() || self.stages.is_some()
    }
}

fn is_all(patterns: Option<&[String]>) -> bool {
    patterns.is_none_or(|all| all.iter().any(|pattern| pattern == "*"))
}

impl fmt::Display for RoleGrant {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}", self.role)?;
        self.services.iter().try_for_each(|services| write!(f, " for {}", services.join(", ")))?;
        self.stages.iter().try_for_each(|stages| write!(f, " in {}", stages.join(", ")))?;
        if let Some(namespaces) = &self.namespaces {
            let and = if self.has_services() { " and" } else { "" };
            write!(f, "{and} for the rollouts in {}", namespaces.join(", "))?;
        }
        f.write_str(if self.logs { " with logs" } else { "" })
    }
}

/// Who the caller is.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct CallerView {
    pub name: String,
    pub roles: Vec<RoleGrant>,
    /// When the session or token ends.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub expires: Option<Moment>,
}

/// A request for a new API token.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct NewToken {
    /// The audit trail shows it as `token:NAME`.
    pub name: String,
    pub roles: Vec<RoleGrant>,
    /// In 90 days by default.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub expires: Option<Moment>,
}

/// An API token.
#[derive(Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct TokenView {
    pub id: String,
    pub name: String,
    /// Who created it.
    pub owner: String,
    pub roles: Vec<RoleGrant>,
    pub expires: Moment,
    /// Accurate to an hour.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub last_used: Option<Moment>,
    /// Only in the first response to its creation. The server keeps a hash.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub secret: Option<String>,
}

/// The filters of the audit trail.
#[derive(Clone, Debug, Default, PartialEq, Deserialize)]
#[serde(rename_all = "camelCase", default)]
pub struct AuditQuery {
    pub q: Option<String>,
    pub by: Vec<String>,
    pub service: Vec<String>,
    pub stage: Vec<String>,
    pub release: Vec<String>,
    pub since: Option<Moment>,
    pub outcome: Vec<AuditOutcome>,
    pub limit: Option<u32>,
    pub page_token: Option<String>,
}

/// One page of the audit trail, newest first.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct AuditPage {
    pub items: Vec<AuditEntry>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub next_page_token: Option<String>,
    pub counts: AuditCounts,
}

/// How many entries of each outcome match the other filters, up to 1,000.
#[derive(Clone, Copy, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct AuditCounts {
    pub done: u32,
    pub refused: u32,
    pub failed: u32,
}
