//! Enums for status strings, each printed and parsed from one table.

/// An enum whose variants have names in a status.
pub trait Named: Copy + Eq {
    /// As it stands in a status.
    fn name(self) -> &'static str;

    /// The one of this name; `None` for a name that is not known.
    fn of(name: &str) -> Option<Self>;

    /// Its doc comment, from which the manual's lists are generated.
    fn meaning(self) -> &'static str;
}

/// An enum of words. Each is written as it is called here, unless another text is given.
macro_rules! names {
    ($(#[$doc:meta])* $type:ident { $($(#[$($attribute:tt)*])* $name:ident $(= $text:literal)?,)+ }) => {
        $(#[$doc])*
        #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
        pub enum $type { $($(#[$($attribute)*])* $name,)+ }

        impl $type {
            /// All of them, in order.
            pub const ALL: &[Self] = &[$(Self::$name,)+];

            /// As it stands in a status.
            pub fn name(self) -> &'static str {
                match self { $(Self::$name => names!(@text $name $($text)?),)+ }
            }

            /// The one of this name; `None` for a name that is not known.
            pub fn of(name: &str) -> Option<Self> {
                Self::ALL.iter().copied().find(|it| it.name() == name)
            }
        }

        impl $crate::Named for $type {
            fn name(self) -> &'static str { self.name() }
            fn of(name: &str) -> Option<Self> { Self::of(name) }
            fn meaning(self) -> &'static str {
                let doc = match self { $(Self::$name => concat!($(names!(@doc $($attribute)*)),*),)+ };
                doc.trim_start()
            }
        }
    };
    (@doc doc = $line:literal) => { $line };
    (@doc default) => { "" };
    (@text $name:ident) => { stringify!($name) };
    (@text $name:ident $text:literal) => { $text };
}
pub(crate) use names;

#[cfg(test)]
mod tests {
    use crate::front::rollout::{Finalising, Reason, StepState};

    #[test]
    fn names_are_read_as_they_are_written() {
        for word in Finalising::ALL {
            assert_eq!(Finalising::of(word.name()), Some(*word));
        }
        assert_eq!(StepState::StepReady.name(), "StepReady");
        assert_eq!((Finalising::End.name(), Reason::None.name()), ("END", ""));
        assert_eq!((StepState::of("stepready"), Finalising::of("End")), (None, None));
    }
}
