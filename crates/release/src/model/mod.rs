//! The requests and responses of `/v1`. A field without a value is left out, never null.

mod access;
mod check;
mod error;
mod event;
mod freeze;
mod launch;
mod moment;
mod overview;
mod pod_report;
mod pods;
mod query;
mod reason;
mod release;
mod repeat;
mod retire;
mod rollout;
mod rollout_detail;
mod verb;

pub use access::*;
pub use check::*;
pub use error::*;
pub use event::*;
pub use freeze::*;
pub use launch::*;
pub use moment::*;
pub use overview::*;
pub use pod_report::*;
pub use pods::*;
pub use query::*;
pub use reason::*;
pub use release::*;
pub use repeat::*;
pub use retire::*;
pub use rollout::*;
pub use rollout_detail::*;
pub use verb::*;

/// Defines an enum whose variants have the same names in JSON, URLs and the database.
macro_rules! named_enum {
    ($(#[$meta:meta])* $name:ident { $($(#[$attr:meta])* $variant:ident = $text:literal,)+ }) => {
        $(#[$meta])*
        #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
        #[derive(serde::Serialize, serde::Deserialize, schemars::JsonSchema)]
        pub enum $name { $($(#[$attr])* #[serde(rename = $text)] $variant,)+ }

        impl $name {
            /// Every variant, in order.
            pub const ALL: &[Self] = &[$(Self::$variant,)+];

            /// The name on the wire.
            pub fn name(self) -> &'static str {
                match self { $(Self::$variant => $text,)+ }
            }

            /// The variant with this name.
            pub fn from_name(name: &str) -> Option<Self> {
                Self::ALL.iter().copied().find(|variant| variant.name() == name)
            }
        }

        impl std::fmt::Display for $name {
            fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
                f.pad(self.name())
            }
        }
    };
}
pub(crate) use named_enum;
