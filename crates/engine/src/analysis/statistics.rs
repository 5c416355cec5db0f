//! Means and medians of finite values. Each is `None` without values.

pub(super) fn mean(values: impl IntoIterator<Item = f64>) -> Option<f64> {
    let (mut sum, mut count, mut least, mut most) = (0.0, 0.0, f64::INFINITY, f64::NEG_INFINITY);
    for value in values {
        (sum, count, least, most) = (sum + value, count + 1.0, least.min(value), most.max(value));
    }
    // Rounding must not lift the mean of three times 0.1 above a limit of 0.1.
    (count > 0.0).then(|| (sum / count).max(least).min(most))
}

/// Of an even count, the mean of the middle two.
pub(super) fn median(values: impl IntoIterator<Item = f64>) -> Option<f64> {
    let values = sorted(values);
    let last = values.len().checked_sub(1)?;
    Some(values[last / 2].midpoint(values[last.div_ceil(2)]))
}

pub(super) fn sorted(values: impl IntoIterator<Item = f64>) -> Vec<f64> {
    let mut values: Vec<f64> = values.into_iter().collect();
    values.sort_unstable_by(f64::total_cmp);
    values
}

/// Whether `part` is at least 80% of `all`.
pub(super) fn is_most(part: usize, all: usize) -> bool {
    part * 5 >= all * 4
}

/// Of m values in rising order, number ⌈0.9 m⌉.
pub(super) fn ninth_decile(values: impl IntoIterator<Item = f64>) -> Option<f64> {
    let values = sorted(values);
    Some(values[(9 * values.len()).div_ceil(10).checked_sub(1)?])
}
