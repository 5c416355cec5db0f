//! Reason codes shared by the movers and the fronts. A new one is a row in `table`.

mod table;

pub use table::Reason;

/// Reasons that the manual explains together.
#[derive(Debug)]
pub struct Section {
    /// Its heading.
    pub title: &'static str,
    /// What holds for all of them; may be empty.
    pub introduction: &'static str,
    /// In the manual's order.
    pub reasons: &'static [Reason],
}

/// How a reason holds up the Pods that are due for an update.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Effect {
    Informs,
    BlocksBriefly,
    /// It may clear by itself.
    Blocks,
    BlocksUntilFixed,
    PausesUntilAccepted,
}

impl Reason {
    /// Whether the MinReadySeconds strategy has stopped until somebody repairs the Deployment.
    pub(crate) fn is_min_ready_degraded(self) -> bool {
        matches!(
            self,
            Self::MinReadyDegradedMissingAnnotations | Self::MinReadyDegradedDriftDetected
        )
    }

    /// Whether the rollout waits for another member of its group.
    pub(crate) fn is_of_group(self) -> bool {
        matches!(self, Self::WaitingForTurn | Self::GroupMemberDown)
    }

    /// Whether the wait says nothing against the revision, so that no deadline runs.
    pub fn stops_deadline(self) -> bool {
        matches!(self, Self::NodeUnavailable | Self::EvictionRefused) || self.is_of_group()
    }

    /// Whether a block usually clears by itself, and so may come and go with every Pod.
    pub fn is_transient(self) -> bool {
        self.effect() == Effect::BlocksBriefly
    }

    /// Whether a block lasts until somebody changes an object, so that waiting is pointless.
    pub fn needs_person(self) -> bool {
        match self.effect() {
            Effect::BlocksUntilFixed | Effect::PausesUntilAccepted => true,
            Effect::Informs | Effect::BlocksBriefly | Effect::Blocks => false,
        }
    }

    /// Whether Pods are due for an update and something outside the rollout prevents it.
    pub fn blocks(self) -> bool {
        match self.effect() {
            Effect::BlocksBriefly | Effect::Blocks | Effect::BlocksUntilFixed => true,
            Effect::Informs | Effect::PausesUntilAccepted => false,
        }
    }
}

/// Defines [`Reason`] from sections with rows of `Code: Effect, Remedy;`.
macro_rules! reasons {
    ($($(#[doc = $introduction:literal])* $title:literal {
        $($(#[doc = $doc:literal])+ $name:ident: $effect:ident $(, $remedy:ident)?;)+
    })+) => {
        names!(
            /// The `reason` of a condition, also used by Events and metrics. Programs read these codes, so
            /// they never change.
            Reason {
                $($($(#[doc = $doc])+ $name,)+)+
                /// The condition has no reason, or an unknown one.
                None = "",
            }
        );

        impl Reason {
            /// All but `None`, by topic.
            pub const SECTIONS: &[Section] = &[$(Section {
                title: $title,
                introduction: concat!($($introduction),*).trim_ascii_start(),
                reasons: &[$(Self::$name),+],
            }),+];

            pub(super) fn effect(self) -> Effect {
                match self {
                    $($(Self::$name => Effect::$effect,)+)+
                    Self::None => Effect::Informs,
                }
            }

            /// What a user can do about it. A status puts that in words, and the commands turn it into a
            /// command line. A cause that knows more than its reason may name a more exact remedy.
            pub fn remedy(self) -> Option<Remedy> {
                match self {
                    $($($(Self::$name => Some(Remedy::$remedy),)?)+)+
                    _ => None,
                }
            }
        }
    };
}
use reasons;
