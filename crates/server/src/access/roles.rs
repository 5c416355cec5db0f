//! What a set of roles allows.

use std::fmt;

use crate::model::{AccessRole, RoleGrant};
use crate::{ErrorCode, Permissions, Problem};

/// Compares a name with a pattern, which is a name or a prefix followed by `*`.
pub(crate) fn matches(pattern: &str, name: &str) -> bool {
    pattern.strip_suffix('*').map_or(pattern == name, |prefix| name.starts_with(prefix))
}

pub(crate) fn check_pattern(pattern: &str) -> Result<(), String> {
    if pattern.is_empty() || pattern.strip_suffix('*').unwrap_or(pattern).contains('*') {
        return Err(format!("{pattern:?} must be a name, or a prefix followed by one *"));
    }
    Ok(())
}

pub(super) fn check_roles(roles: &[RoleGrant]) -> Result<(), String> {
    if roles.is_empty() {
        return Err("give at least one role: view, release or admin".to_owned());
    }
    for grant in roles {
        for patterns in grant.services.iter().chain(&grant.stages) {
            if grant.role == AccessRole::Admin {
                return Err("admin can't be limited to services or stages; use release".to_owned());
            }
            if patterns.is_empty() {
                return Err("an empty list allows nothing; leave it out to allow all".to_owned());
            }
            patterns.iter().try_for_each(|pattern| check_pattern(pattern))?;
        }
    }
    Ok(())
}

impl fmt::Display for RoleGrant {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}", self.role)?;
        self.services.iter().try_for_each(|services| write!(f, " for {}", services.join(", ")))?;
        self.stages.iter().try_for_each(|stages| write!(f, " in {}", stages.join(", ")))
    }
}

/// The roles of one caller.
#[derive(Clone)]
pub(crate) struct Roles {
    pub(crate) holder: String,
    pub(crate) grants: Vec<RoleGrant>,
    /// Who can give more.
    pub(super) contact: String,
}

impl Roles {
    fn allow(&self, role: AccessRole, service: &str, stage: Option<&str>) -> bool {
        let covers = |patterns: &Option<Vec<String>>, name| {
            patterns.as_ref().is_none_or(|all| all.iter().any(|pattern| matches(pattern, name)))
        };
        self.grants.iter().any(|grant| {
            grant.role >= role
                && covers(&grant.services, service)
                && stage.is_none_or(|stage| covers(&grant.stages, stage))
        })
    }

    pub(crate) fn require_admin(&self) -> Result<(), Problem> {
        let admin = self.grants.iter().any(|grant| grant.role == AccessRole::Admin);
        if admin { Ok(()) } else { Err(self.missing("admin")) }
    }

    /// An issuer may vouch for anybody, so a valid token alone shows nothing.
    pub(crate) fn require_any(&self) -> Result<(), Problem> {
        if self.grants.is_empty() { Err(self.missing("view")) } else { Ok(()) }
    }

    fn missing(&self, role: &str) -> Problem {
        Problem::new(ErrorCode::RoleMissing, format!("{} lacks the role {role}.", self.holder))
            .with_remedy(format!("Ask {} for it.", self.contact))
    }
}

impl Permissions for Roles {
    fn may_view(&self, service: &str, stage: Option<&str>) -> bool {
        self.allow(AccessRole::View, service, stage)
    }

    fn may_release(&self, service: &str, stage: Option<&str>) -> Result<(), Problem> {
        if self.allow(AccessRole::Release, service, stage) {
            return Ok(());
        }
        let stage = stage.map(|stage| format!(" in {stage}")).unwrap_or_default();
        Err(self.missing(&format!("release for {service}{stage}")))
    }
}
