//! The registry: every scenario by theme and name, once.

mod rollout;
mod statefulset_rollout;

/// Hands the themes and their scenarios to a macro: `theme { scenario, .. }`.
#[macro_export]
macro_rules! with_scenarios {
    ($callback:ident) => {
        $crate::with_statefulset_rollout_scenarios! { $callback }
    };
}
