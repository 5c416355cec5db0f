//! What a set of roles allows.

use release::model::{AccessRole, RoleGrant};
use release::pattern::{check_pattern, matches};
use release::{ErrorCode, Permissions, Refusal};

pub(super) fn check_roles(roles: &[RoleGrant]) -> Result<(), String> {
    if roles.is_empty() {
        return Err("give at least one role: view, release or admin".to_owned());
    }
    for grant in roles {
        for patterns in grant.services.iter().chain(&grant.stages) {
            if patterns.is_empty() {
                return Err("an empty list allows nothing; leave it out to allow all".to_owned());
            }
            patterns.iter().try_for_each(|pattern| check_pattern(pattern))?;
        }
    }
    Ok(())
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
        self.grants.iter().any(|grant| {
            grant.role >= role
                && covers(grant.services.as_deref(), service)
                && stage.is_none_or(|stage| covers(grant.stages.as_deref(), stage))
        })
    }

    pub(crate) fn require_admin(&self) -> Result<(), Refusal> {
        self.require_unlimited(AccessRole::Admin)
    }

    /// An issuer may vouch for anybody, so a valid token alone shows nothing.
    pub(crate) fn require_any(&self) -> Result<(), Refusal> {
        if self.grants.is_empty() { Err(self.missing("view")) } else { Ok(()) }
    }

    fn missing(&self, role: &str) -> Refusal {
        Refusal::new(ErrorCode::RoleMissing, format!("{} lacks the role {role}.", self.holder))
            .with_remedy(format!("Ask {} for it.", self.contact))
    }
}

impl Permissions for Roles {
    fn may_view(&self, service: &str, stage: Option<&str>) -> bool {
        self.allow(AccessRole::View, service, stage)
    }

    fn may_release(&self, service: &str, stage: Option<&str>) -> Result<(), Refusal> {
        if self.allow(AccessRole::Release, service, stage) {
            return Ok(());
        }
        let stage = stage.map(|stage| format!(" in {stage}")).unwrap_or_default();
        Err(self.missing(&format!("release for {service}{stage}")))
    }

    fn require_unlimited(&self, role: AccessRole) -> Result<(), Refusal> {
        let suffices = |it: &RoleGrant| it.role >= role && it.is_unlimited();
        if self.grants.iter().any(suffices) { Ok(()) } else { Err(self.missing(role.name())) }
    }

    fn may_view_stage(&self, stage: &str) -> bool {
        self.grants.iter().any(|grant| covers(grant.stages.as_deref(), stage))
    }

    fn may_freeze(&self, service: Option<&str>, stage: &str) -> Result<(), Refusal> {
        let has_stage = |it: &RoleGrant| {
            it.role == AccessRole::Admin
                && it.has_all_services()
                && covers(it.stages.as_deref(), stage)
        };
        let allowed = match service {
            Some(service) => self.allow(AccessRole::Admin, service, Some(stage)),
            None => self.grants.iter().any(has_stage),
        };
        if allowed {
            return Ok(());
        }
        Err(self.missing(&format!("admin for {} in {stage}", service.unwrap_or("all services"))))
    }
}

fn covers(patterns: Option<&[String]>, name: &str) -> bool {
    patterns.is_none_or(|all| all.iter().any(|pattern| matches(pattern, name)))
}
