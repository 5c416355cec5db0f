//! What a set of roles allows.

use release::model::{AccessRole, RoleGrant};
use release::pattern::{check_pattern, matches};
use release::{ErrorCode, LogScope, Permissions, Refusal};

pub(super) fn check_roles(roles: &[RoleGrant]) -> Result<(), String> {
    if roles.is_empty() {
        return Err("give at least one role: view, release or admin".to_owned());
    }
    for grant in roles {
        for patterns in grant.services.iter().chain(&grant.stages).chain(&grant.namespaces) {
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
        self.grants.iter().any(|grant| grant.role >= role && has_service(grant, service, stage))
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
        self.grants
            .iter()
            .any(|grant| grant.has_services() && covers(grant.stages.as_deref(), stage))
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

    fn may_view_rollouts(&self, namespace: Option<&str>) -> bool {
        self.grants.iter().any(|grant| has_namespace(grant, namespace))
    }

    fn may_change_rollouts(&self, namespace: &str) -> Result<(), Refusal> {
        // A role that was given for releases must not gain other people's workloads by an upgrade.
        let least = |it: &RoleGrant| {
            if it.namespaces.is_some() { AccessRole::Release } else { AccessRole::Admin }
        };
        if self.grants.iter().any(|it| it.role >= least(it) && has_namespace(it, Some(namespace))) {
            return Ok(());
        }
        Err(self.missing(&format!("release for the rollouts in {namespace}")))
    }

    fn may_read_logs(&self, of: LogScope<'_>) -> Result<(), Refusal> {
        let mut grants = self.grants.iter().filter(|it| it.logs || it.role == AccessRole::Admin);
        let (allowed, what) = match of {
            LogScope::Namespace(namespace) => (
                grants.any(|it| has_namespace(it, Some(namespace))),
                format!("the rollouts in {namespace}"),
            ),
            LogScope::Service { service, stage } => (
                grants.any(|it| has_service(it, service, Some(stage))),
                format!("{service} in {stage}"),
            ),
        };
        if allowed { Ok(()) } else { Err(self.missing(&format!("view for {what} with logs"))) }
    }
}

fn has_service(grant: &RoleGrant, service: &str, stage: Option<&str>) -> bool {
    grant.has_services()
        && covers(grant.services.as_deref(), service)
        && stage.is_none_or(|stage| covers(grant.stages.as_deref(), stage))
}

/// `None` is any namespace.
fn has_namespace(grant: &RoleGrant, namespace: Option<&str>) -> bool {
    match grant.namespaces.as_deref() {
        None => grant.is_unlimited(),
        patterns => namespace.is_none_or(|name| covers(patterns, name)),
    }
}

fn covers(patterns: Option<&[String]>, name: &str) -> bool {
    patterns.is_none_or(|all| all.iter().any(|pattern| matches(pattern, name)))
}
