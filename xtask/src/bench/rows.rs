//! The rows of the benchmark with their targets, and the order in which their cases run.

use super::case::{Bound, Case, Driver, Workload};

#[derive(Debug, Clone, Copy, PartialEq)]
pub(super) struct Row {
    /// What `--only` looks in.
    pub(super) name: &'static str,
    pub(super) case: Case,
    pub(super) question: Question,
}

#[derive(Debug, Clone, Copy, PartialEq)]
pub(super) enum Question {
    /// How many times as long as Kubernetes' own controller does it take? With the target, if any.
    Ratio(Option<f64>),
    /// How do the figures grow with the Pods?
    Scale,
    /// Does it go as its rehearsal did?
    Rehearsal,
}

const DEPLOYMENT: Case = Case::new(Workload::Deployment, Driver::Rollout);
const MIN_READY: Case = Case::new(Workload::Deployment, Driver::MinReady);
const STATEFULSET: Case = Case::new(Workload::StatefulSet, Driver::Rollout);
const SSR: Case = Case::new(Workload::StatefulSet, Driver::StatefulsetRollout);

pub(super) const ROWS: [Row; 15] = [
    ratio("deployment-1s", DEPLOYMENT, 1.2),
    Row { name: "minready-1s", case: MIN_READY, question: Question::Ratio(None) },
    ratio("statefulset-1s", STATEFULSET, 1.5),
    ratio("ssr-1s", SSR, 1.5),
    ratio("deployment-20s", Case { start_seconds: 20, ..DEPLOYMENT }, 1.05),
    ratio("statefulset-20s", Case { start_seconds: 20, ..STATEFULSET }, 1.05),
    ratio("ssr-20s", Case { start_seconds: 20, ..SSR }, 1.05),
    ratio("statefulset-single", Case { replicas: 5, bound: Bound::One, ..STATEFULSET }, 1.15),
    ratio("ssr-single", Case { replicas: 5, bound: Bound::One, ..SSR }, 1.15),
    scale("scale-pods-100", STATEFULSET),
    scale("scale-pods-1000", Case { replicas: 1000, ..STATEFULSET }),
    scale("scale-rollouts-10", Case { workloads: 10, replicas: 10, ..SSR }),
    scale("scale-rollouts-100", Case { workloads: 100, replicas: 10, ..SSR }),
    rehearsal("rehearsal-statefulset", STATEFULSET),
    rehearsal("rehearsal-deployment", DEPLOYMENT),
];

const fn ratio(name: &'static str, case: Case, target: f64) -> Row {
    Row { name, case, question: Question::Ratio(Some(target)) }
}

const fn scale(name: &'static str, case: Case) -> Row {
    Row { name, case, question: Question::Scale }
}

const fn rehearsal(name: &'static str, case: Case) -> Row {
    let case = Case { replicas: 200, start_seconds: 20, is_rehearsed: true, ..case };
    Row { name, case, question: Question::Rehearsal }
}

impl Row {
    /// What has to be measured for it, the native case first.
    pub(super) fn cases(&self) -> Vec<Case> {
        match self.question {
            Question::Ratio(_) => vec![self.case.native(), self.case],
            Question::Scale | Question::Rehearsal => vec![self.case],
        }
    }
}

/// Cases that run side by side under one operator, in a cluster without other Pods.
#[derive(Debug, PartialEq, Eq)]
pub(super) struct Session {
    /// In the order in which they start.
    pub(super) cases: Vec<Case>,
    pub(super) runs: u32,
}

/// Measures each case once, however many rows need it.
pub(super) fn schedule(rows: &[Row], runs: u32) -> Vec<Session> {
    let mut sessions: Vec<Session> = Vec::new();
    for row in rows {
        let runs = if row.question == Question::Scale { 1 } else { runs };
        for case in row.cases() {
            if sessions.iter().any(|session| session.cases.contains(&case)) {
                continue;
            }
            match sessions.last_mut() {
                Some(last) if case.is_mostly_idle() && last.cases[0].is_mostly_idle() => {
                    last.cases.push(case);
                    // The longest start first: a Deployment's surge halves its waves.
                    last.cases.sort_by_key(|case| case.room());
                }
                _ => sessions.push(Session { cases: vec![case], runs }),
            }
        }
    }
    sessions
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_slow_pods_run_side_by_side_and_nothing_runs_twice() {
        let sessions = schedule(&ROWS, 3);
        let shape: Vec<_> = sessions.iter().map(|it| (it.cases.len(), it.runs)).collect();
        assert_eq!(
            shape,
            [&[(1, 3); 6][..], &[(5, 3)], &[(1, 3); 3], &[(1, 1); 3], &[(2, 3)]].concat()
        );
        assert_eq!(sessions[6].cases[0].workload, Workload::StatefulSet);
    }
}
