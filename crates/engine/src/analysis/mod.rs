//! Judges a step by its metrics: are the updated Pods worse than the stable ones, or beyond a limit?
//!
//! [`judge`] takes one look, and [`replay`] all looks of a period. Neither remembers anything: that a
//! failure stays is up to the fronts. `docs/reference/rolloutcheck.md` defines the method, and its
//! constants are part of the product.
//!
//! In reading order: what is asked (`spec`, `source`, `promql`, `variables`), what is known (`input`), what a check
//! can say of this step (`timing`, `scope`, `load`), values on the grid of looks (`grid`, `samples`), the rules (`compare`,
//! `baseline`, `limit`, `infinite`), what keeps good numbers from passing (`doubt`), and the verdict (`evidence`,
//! `verdict`, `message`, `result`).

mod baseline;
mod compare;
mod doubt;
mod evidence;
mod infinite;
mod load;
mod scope;
mod forecast;
mod grid;
mod input;
mod limit;
mod message;
mod number;
mod promql;
mod replay;
mod result;
mod samples;
mod source;
mod spec;
mod timing;
mod statistics;
mod variables;
mod verdict;

pub use forecast::{Exception, Forecast, StepShape, Treatment, forecast};
pub use input::{
    Answer, BASELINE_PODS, Baseline, Parts, Period, Pod, Routing, Series, Step, Traffic,
};
pub use number::Number;
pub use promql::strings_and_comments;
pub use replay::replay;
pub use result::{CheckResult, Look, Reason, Verdict};
pub use scope::needs_answer;
pub use source::{
    Body, CheckSource, Datadog, Expectation, ExpectedValue, Header, HeaderValue, Hook, Job,
    Language, Query,
};
pub use spec::{Check, OnBreach, OnNoData, Rule, Spec, Tolerance, When, Worse};
pub use variables::{PODS, VARIABLES, Variables, variables_in};
pub use verdict::judge;
