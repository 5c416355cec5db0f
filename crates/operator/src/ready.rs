//! Readiness: a set of named handles that must all be released.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, PoisonError};

/// The dependencies that the process is still waiting for. Clones share them.
#[derive(Clone, Default)]
pub struct Readiness {
    waiting: Arc<Mutex<BTreeMap<&'static str, String>>>,
    checks: Arc<Mutex<Vec<Check>>>,
}

/// A readiness check that is evaluated on every probe.
struct Check {
    name: &'static str,
    ask: Box<dyn Fn() -> Vec<String> + Send>,
}

/// One pending dependency. Dropping a handle does not release it, so a component that died never
/// looks ready.
pub struct Handle {
    name: &'static str,
    readiness: Readiness,
}

impl Readiness {
    /// Adds a dependency that is pending until its handle is released.
    pub fn wait_for(&self, name: &'static str) -> Handle {
        self.set(name, "not started yet".to_owned());
        Handle { name, readiness: self.clone() }
    }

    /// Adds a check that returns what it is waiting for, or nothing when ready.
    pub fn add_check(&self, name: &'static str, ask: impl Fn() -> Vec<String> + Send + 'static) {
        let mut checks = self.checks.lock().unwrap_or_else(PoisonError::into_inner);
        checks.push(Check { name, ask: Box::new(ask) });
    }

    /// One `name: state` line per pending dependency: handles sorted by name, then checks. Empty
    /// when ready.
    pub fn waiting(&self) -> Vec<String> {
        let waiting = self.waiting.lock().unwrap_or_else(PoisonError::into_inner);
        let handles = waiting.iter().map(|(name, state)| format!("{name}: {state}"));
        let checks = self.checks.lock().unwrap_or_else(PoisonError::into_inner);
        let asked = checks.iter().flat_map(|Check { name, ask }| {
            ask().into_iter().map(move |state| format!("{name}: {state}"))
        });
        handles.chain(asked).collect()
    }

    fn set(&self, name: &'static str, state: String) {
        let mut waiting = self.waiting.lock().unwrap_or_else(PoisonError::into_inner);
        waiting.insert(name, state);
    }
}

impl Handle {
    /// Sets the state that `/readyz` shows.
    pub fn set_state(&self, state: impl Into<String>) {
        self.readiness.set(self.name, state.into());
    }

    /// Marks the dependency as ready.
    pub fn release(self) {
        let mut waiting = self.readiness.waiting.lock().unwrap_or_else(PoisonError::into_inner);
        waiting.remove(self.name);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn ready_once_every_handle_is_released() {
        let readiness = Readiness::default();
        assert!(readiness.waiting().is_empty());
        let server = readiness.wait_for("API server");
        let admission = readiness.wait_for("admission");
        server.set_state("https://192.0.2.1: connection refused");
        assert_eq!(
            readiness.waiting(),
            ["API server: https://192.0.2.1: connection refused", "admission: not started yet"]
        );
        server.release();
        assert_eq!(readiness.waiting(), ["admission: not started yet"]);
        admission.release();
        assert!(readiness.waiting().is_empty());
    }

    #[test]
    fn a_readiness_check_is_called_on_each_probe() {
        let readiness = Readiness::default();
        let listed = Arc::new(Mutex::new(vec!["pods".to_owned()]));
        let answer = listed.clone();
        readiness.add_check("caches", move || answer.lock().unwrap().clone());
        assert_eq!(readiness.waiting(), ["caches: pods"]);
        listed.lock().unwrap().clear();
        assert!(readiness.waiting().is_empty());
    }

    #[test]
    fn a_part_that_died_never_looks_ready() {
        let readiness = Readiness::default();
        drop(readiness.wait_for("admission"));
        assert_eq!(readiness.waiting().len(), 1);
    }
}
