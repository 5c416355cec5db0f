//! Why a rollout is where it is, as data.
//!
//! Decisions build and match on an [`Explanation`]. It becomes a sentence once, when a front fills in its
//! status, and no decision reads that sentence back.
//!
//! Causes are declared in tables, each row with its data, reason code and wording: [`Cause`] for budgets,
//! movers and Pod health, and a `cause.rs` in each front.

mod cause;
mod details;
mod fault;
mod pod;
mod stranded;

use std::fmt;

use jiff::Timestamp;

use crate::reason::Reason;
use crate::remedy::Remedy;
use crate::world::ObjectName;
pub use cause::{Cause, ReplicaSetWait};
pub use details::{BatchDetails, Details, HeldBy, StatusDetails, StrandedDetails};
pub use fault::PodFault;
pub use pod::{NotPassing, PodProblem};
pub use stranded::StrandedPods;

/// A cause, the object it concerns, since when, and what to do about it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Explanation<C> {
    /// What is the case.
    pub cause: C,
    /// The object to inspect.
    pub object: Box<ObjectName>,
    /// When it began, if the cluster records that. Otherwise the condition's own times say it.
    pub since: Option<Timestamp>,
    /// What a user can do; `None` if waiting is enough.
    pub remedy: Option<Remedy>,
}

/// Why no more Pods are updated right now.
pub type Hold = Explanation<Cause>;

/// A table of causes.
pub trait Explain: Sized {
    /// The code for conditions, events and metrics.
    fn reason(&self) -> Reason;

    /// The cause in words, without the remedy.
    fn text(&self, object: &ObjectName) -> String;

    /// Attaches the object that the cause concerns.
    fn about(self, object: ObjectName) -> Explanation<Self> {
        Explanation { cause: self, object: Box::new(object), since: None, remedy: None }
    }
}

impl<C: Explain> Explanation<C> {
    /// The code for conditions, events and metrics.
    pub fn reason(&self) -> Reason {
        self.cause.reason()
    }

    pub(crate) fn since(self, since: impl Into<Option<Timestamp>>) -> Self {
        Self { since: since.into(), ..self }
    }

    /// Adds the remedy of its reason.
    pub(crate) fn with_remedy(self) -> Self {
        Self { remedy: self.reason().remedy(), ..self }
    }

    /// Sets a remedy that depends on more than the reason.
    pub(crate) fn remedy(self, remedy: impl Into<Option<Remedy>>) -> Self {
        Self { remedy: remedy.into(), ..self }
    }

    /// Wraps the cause in another one.
    pub(crate) fn map<D>(self, wrap: impl FnOnce(C) -> D) -> Explanation<D> {
        let Self { cause, object, since, remedy } = self;
        Explanation { cause: wrap(cause), object, since, remedy }
    }
}

impl<C: Explain> fmt::Display for Explanation<C> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.cause.text(&self.object))?;
        if let Some(since) = self.since {
            write!(f, ", since {since:.0}")?;
        }
        if let Some(remedy) = self.remedy {
            write!(f, "; {}", remedy.text(&self.object))?;
        }
        Ok(())
    }
}

/// Declares an enum of causes. A row is `Variant { fields } => reason, "format string", arguments;`.
macro_rules! causes {
    (
        $(#[$doc:meta])* $vis:vis enum $type:ident about $object:ident;
        $($(#[$row_doc:meta])* $name:ident $({ $($field:ident: $data:ty),+ })?
            => $reason:expr, $text:literal $(, $argument:expr)*;)+
    ) => {
        $(#[$doc])*
        #[derive(Clone, Debug, PartialEq, Eq)]
        #[allow(missing_docs, reason = "each row's wording explains its fields")]
        $vis enum $type { $($(#[$row_doc])* $name $({ $($field: $data),+ })?,)+ }

        #[allow(unused_variables, reason = "a row may use a field for its reason or its text alone")]
        impl $crate::explain::Explain for $type {
            fn reason(&self) -> $crate::reason::Reason {
                match self { $(Self::$name $({ $($field),+ })? => $reason,)+ }
            }

            fn text(&self, $object: &$crate::world::ObjectName) -> String {
                match self { $(Self::$name $({ $($field),+ })? => format!($text $(, $argument)*),)+ }
            }
        }
    };
}
pub(crate) use causes;

/// `1 Pod`, `2 Pods`.
pub fn pods(number: impl TryInto<u32>) -> String {
    match number.try_into().unwrap_or(u32::MAX) {
        1 => "1 Pod".to_owned(),
        number => format!("{number} Pods"),
    }
}

/// The first few names, and how many more there are.
pub(crate) fn listed(names: &[String]) -> String {
    match names.split_at(names.len().min(5)) {
        (all, []) => all.join(", "),
        (first, more) => format!("{} and {} more", first.join(", "), more.len()),
    }
}

/// An optional clause, with its semicolon.
pub(crate) fn clause(text: Option<impl fmt::Display>) -> String {
    text.map(|text| format!("; {text}")).unwrap_or_default()
}
