//! What `sluice rehearse` predicts for a release, by the measures of `timeline`.

use serde_json::Value;

#[derive(Debug, Clone, Copy, PartialEq)]
pub(super) struct Rehearsed {
    /// From the first Pod that changes to the last one ready.
    pub(super) seconds: f64,
    pub(super) most_down: i64,
}

impl Rehearsed {
    /// Reads the JSON report.
    pub(super) fn of(report: &Value) -> Option<Self> {
        let pods = report["pods"].as_array()?;
        let times = |field| pods.iter().filter_map(move |pod: &Value| pod.get(field)?.as_f64());
        let start = times("created").chain(times("stopping")).reduce(f64::min)?;
        let lowest = &report["fewestReady"];
        Some(Self {
            seconds: times("ready").reduce(f64::max)? - start,
            most_down: lowest["of"].as_i64()? - lowest["pods"].as_i64()?,
        })
    }
}
