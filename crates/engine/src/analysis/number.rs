//! A metric's value.

use std::fmt;

/// A finite number, so that what holds one can be compared and stored as JSON.
#[derive(Clone, Copy, Debug, PartialEq, PartialOrd)]
pub struct Number(f64);

impl Eq for Number {}

impl Number {
    /// Zero.
    pub const ZERO: Self = Self(0.0);

    /// `None` for NaN and the infinities.
    pub fn new(value: f64) -> Option<Self> {
        // Adding zero turns -0 into 0.
        value.is_finite().then_some(Self(value + 0.0))
    }

    /// The value.
    pub fn get(self) -> f64 {
        self.0
    }

    /// A result as it is reported. Twelve digits drop the noise of the arithmetic, and come back from
    /// JSON unchanged.
    pub(super) fn reported(value: f64) -> Option<Self> {
        Self::new(rounded(value, 12))
    }

    /// The fewest significant digits that tell two numbers apart, for use as a precision.
    pub fn digits_apart(self, other: Self) -> usize {
        let differ = |digits: &usize| rounded(self.0, *digits) != rounded(other.0, *digits);
        (DIGITS..=12).find(differ).unwrap_or(DIGITS)
    }
}

impl From<u32> for Number {
    fn from(value: u32) -> Self {
        Self(f64::from(value))
    }
}

const DIGITS: usize = 3;

fn rounded(value: f64, digits: usize) -> f64 {
    format!("{value:.*e}", digits.saturating_sub(1)).parse().unwrap_or(value)
}

/// Three significant digits, or as many as the precision asks for. Whole digits are never dropped, and a
/// number short enough to have been typed, such as the limit 0.9995, stays as it is.
impl fmt::Display for Number {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let size = self.0.abs();
        let is_plain = size == 0.0 || (1e-6..1e15).contains(&size);
        let whole = if is_plain { format!("{:.0}", size.trunc()).len() } else { 0 };
        let least = if rounded(self.0, 5) == self.0 { 5 } else { whole };
        let value = rounded(self.0, f.precision().unwrap_or(DIGITS).max(least));
        if is_plain { write!(f, "{value}") } else { write!(f, "{value:e}") }
    }
}
