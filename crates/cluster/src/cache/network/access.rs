//! Whether a kind can be read, and what to tell the user if not.

use engine::reason::Reason;
use engine::traffic::{Targets, TrafficProblem};
use objects::traffic::{Listing, Lookup, Part};
use resources::rollout::traffic::kinds::{Grant, KindName, Unserved};

use super::{Followed, KindKey, Networks};

/// What is known of a kind.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Access {
    Loading,
    /// A look-up that is no longer waited for.
    Failing,
    Forbidden,
    Unserved(Unserved),
    Listed,
}

impl Followed {
    pub(super) fn access(&self) -> Access {
        match (self.kind, self.table.served()) {
            _ if self.forbidden => Access::Forbidden,
            (Some(Err(why)), _) => Access::Unserved(why),
            _ if !self.table.listed() && self.overdue => Access::Failing,
            _ if !self.table.listed() => Access::Loading,
            (_, None) => Access::Unserved(Unserved::Missing),
            (_, Some(_)) => Access::Listed,
        }
    }
}

impl Networks {
    pub(crate) fn lookup_access(&self, lookup: Lookup) -> Access {
        self.access(&KindKey::Lookup(lookup))
    }

    /// Whether a kind of these targets has yet to be listed.
    pub(crate) fn is_loading(&self, targets: &Targets) -> bool {
        reads(targets).any(|(kind, _)| self.access(&kind.into()) == Access::Loading)
    }

    /// The permission that these targets lack. The setting for a provider includes that for Services, so it
    /// comes first.
    pub(crate) fn forbidden(&self, targets: &Targets) -> Option<TrafficProblem> {
        let refused = reads(targets).filter_map(|(name, what)| {
            let followed = self.kinds.get(&name.into()).filter(|it| it.forbidden)?;
            Some((name, what, followed.kind.and_then(Result::ok)))
        });
        let is_named = |name: KindName<'_>| {
            targets.references.iter().any(|it| name.is(&it.api_version, &it.kind))
        };
        Some(match refused.min_by_key(|(name, ..)| !is_named(*name))? {
            (_, what, Some(kind)) => forbidden(&format!("read {what}"), kind.group(), kind.plural),
            (name, what, None) => TrafficProblem {
                reason: Reason::TrafficForbidden,
                message: format!(
                    "the operator may not get {} to find {what}; bind it to the ClusterRole system:discovery",
                    name.prefix()
                ),
            },
        })
    }

    /// The first kind of these targets that cannot carry traffic in this cluster.
    pub(crate) fn unserved(&self, targets: &Targets) -> Option<TrafficProblem> {
        reads(targets).find_map(|(kind, what)| {
            let Access::Unserved(why) = self.access(&kind.into()) else { return None };
            let reason = match why {
                Unserved::Missing => Reason::TrafficTargetNotFound,
                Unserved::ClusterScoped | Unserved::Refused => Reason::CannotRoute,
            };
            Some(TrafficProblem { reason, message: why.message(kind, &what) })
        })
    }

    pub(super) fn access(&self, kind: &KindKey) -> Access {
        self.kinds.get(kind).map_or(Access::Loading, Followed::access)
    }
}

/// The problem of a missing permission to do `what` with a resource.
pub(crate) fn forbidden(what: &str, group: &str, plural: &str) -> TrafficProblem {
    let message = format!("the operator may not {what}; {}", Grant::of(group, plural).remedy());
    TrafficProblem { reason: Reason::TrafficForbidden, message }
}

/// What is read for these targets, each with its name in messages.
pub(super) fn reads(targets: &Targets) -> impl Iterator<Item = (KindName<'_>, String)> {
    let named = Part::all(targets)
        .map(|(part, name)| (part.kind_name(targets), format!("{} {name}", part.kind(targets))));
    named.chain(Listing::all(targets).map(|it| (it.kind.name(), it.kind.title().to_owned())))
}
