//! Who makes a request, and what a change records about it.

use std::sync::Arc;

use crate::Refusal;
use crate::model::{AccessRole, AuditEntry, AuditOutcome, Moment, Through};

/// What a caller may do. A `stage` of `None` means any stage of the service.
pub trait Permissions: Send + Sync {
    /// Whether the caller may see the service.
    fn may_view(&self, service: &str, stage: Option<&str>) -> bool;

    /// Refuses with `RoleMissing` unless the caller may release the service.
    fn may_release(&self, service: &str, stage: Option<&str>) -> Result<(), Refusal>;

    /// Refuses with `RoleMissing` unless the caller has the role for every service and stage.
    fn require_unlimited(&self, role: AccessRole) -> Result<(), Refusal>;

    /// Whether the caller may see any service in the stage.
    fn may_view_stage(&self, _stage: &str) -> bool {
        self.require_unlimited(AccessRole::View).is_ok()
    }

    /// Refuses with `RoleMissing` unless the caller may freeze the service, or with `None` all
    /// services of the stage.
    fn may_freeze(&self, _service: Option<&str>, _stage: &str) -> Result<(), Refusal> {
        self.require_unlimited(AccessRole::Admin)
    }

    /// Whether the caller may see the rollouts of the namespace, or with `None` of any.
    fn may_view_rollouts(&self, _namespace: Option<&str>) -> bool {
        self.require_unlimited(AccessRole::View).is_ok()
    }

    /// Refuses with `RoleMissing` unless the caller may change the rollouts of the namespace.
    fn may_change_rollouts(&self, _namespace: &str) -> Result<(), Refusal> {
        self.require_unlimited(AccessRole::Admin)
    }

    /// Refuses with `RoleMissing` unless the caller may read the Events and logs of these Pods.
    fn may_read_logs(&self, _of: LogScope<'_>) -> Result<(), Refusal> {
        self.require_unlimited(AccessRole::Admin)
    }
}

/// Whose Pods somebody asks about.
#[derive(Clone, Copy, Debug)]
pub enum LogScope<'a> {
    /// Those of the rollouts in a namespace.
    Namespace(&'a str),
    /// Those of a service's releases.
    Service { service: &'a str, stage: &'a str },
}

struct Unrestricted;

impl Permissions for Unrestricted {
    fn may_view(&self, _: &str, _: Option<&str>) -> bool {
        true
    }

    fn may_release(&self, _: &str, _: Option<&str>) -> Result<(), Refusal> {
        Ok(())
    }

    fn require_unlimited(&self, _: AccessRole) -> Result<(), Refusal> {
        Ok(())
    }
}

/// An authenticated person or program.
#[derive(Clone)]
pub struct Caller {
    pub name: String,
    pub through: Through,
    /// The CI run, from its token.
    pub run: Option<String>,
    pub permissions: Arc<dyn Permissions>,
}

impl Caller {
    /// A caller who may do everything.
    pub fn unrestricted(name: &str, through: Through) -> Self {
        Self { name: name.to_owned(), through, run: None, permissions: Arc::new(Unrestricted) }
    }
}

/// An `Idempotency-Key` and the request it came with.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct IdempotencyKey {
    pub path: String,
    pub key: String,
    pub request_hash: String,
}

/// A request that changes something.
#[derive(Clone)]
pub struct Call {
    pub caller: Caller,
    pub request_id: String,
    /// The client's network address.
    pub address: Option<String>,
    pub idempotency: Option<IdempotencyKey>,
}

impl Call {
    /// A call without an address or an idempotency key.
    pub fn new(caller: Caller, request_id: impl Into<String>) -> Self {
        Self { caller, request_id: request_id.into(), address: None, idempotency: None }
    }

    /// Starts the audit entry of this call. The store assigns its number.
    pub fn audit_entry(&self, verb: &str, time: Moment) -> AuditEntry {
        AuditEntry {
            number: 0,
            time,
            by: self.caller.name.clone(),
            through: self.caller.through,
            verb: verb.to_owned(),
            service: None,
            stage: None,
            cluster: None,
            release: None,
            namespace: None,
            rollout: None,
            before: None,
            after: None,
            note: None,
            message: None,
            outcome: AuditOutcome::Done,
            request_id: self.request_id.clone(),
            address: self.address.clone(),
        }
    }
}
