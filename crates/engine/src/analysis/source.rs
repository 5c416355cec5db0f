//! What a check asks: a metric provider, a URL, a Job or a person.

use std::collections::BTreeMap;

use jiff::SignedDuration;

use super::variables::{PODS, variables_in};
use super::{Number, Rule, promql};

/// Where a check's result comes from.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum CheckSource {
    /// A metric provider.
    Query(Query),
    /// An HTTP request.
    Hook(Hook),
    /// A Job.
    Job(Job),
    /// A person.
    Approval,
}

/// A metric, and what it is held against.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Query {
    /// With variables.
    pub query: String,
    /// A denominator.
    pub divided_by: Option<String>,
    /// What both are written in.
    pub language: Language,
    /// The provider's name in the operator's settings; `None` for the language's default.
    pub provider: Option<String>,
    /// What the updated Pods are held against.
    pub rule: Rule,
    /// Instead of the spec's label for a Pod's name.
    pub pod_label: Option<String>,
    /// Instead of the spec's label for the namespace.
    pub namespace_label: Option<String>,
    /// Whether the value grows with a Pod's requests; `None` to read that from the query.
    pub follows_load: Option<bool>,
}

/// A query language.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub enum Language {
    /// That of Prometheus.
    #[default]
    PromQl,
    /// That of Datadog's metrics.
    Datadog(Datadog),
}

/// What only a query to Datadog has.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Datadog {
    /// The tag by which the series are grouped, if that is the version rather than the Pod.
    pub version_tag: Option<String>,
    /// How late its data arrives.
    pub delay_seconds: u32,
}

/// An HTTP request, and how its answer is judged.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Hook {
    /// With variables.
    pub url: String,
    /// Such as `GET`.
    pub method: String,
    /// In their order.
    pub headers: Vec<Header>,
    /// What is sent.
    pub body: Option<Body>,
    /// A test of the answer. Without one, its status decides.
    pub expect: Option<Expectation>,
    /// How long one call may take.
    pub timeout_seconds: u32,
}

/// A header of a hook.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Header {
    /// Its name.
    pub name: String,
    /// Its value.
    pub value: HeaderValue,
}

/// Where a header's value comes from.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum HeaderValue {
    /// With variables.
    Text(String),
    /// A Secret of the rollout's namespace.
    Secret {
        /// The Secret's name.
        name: String,
        /// The key in its data.
        key: String,
    },
}

/// The body of a hook.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Body {
    /// JSON, with variables in its strings.
    Json(String),
    /// What Flagger sends, with this `metadata`.
    Flagger(BTreeMap<String, String>),
}

/// A test of one field of a JSON answer.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Expectation {
    /// As it was written, for messages.
    pub field: String,
    /// Its keys and indexes.
    pub path: Vec<String>,
    /// What it must be.
    pub value: ExpectedValue,
}

/// What a field must be.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ExpectedValue {
    /// This JSON, with variables in its strings.
    Equal(String),
    /// A number from the first to the second.
    Within(Option<Number>, Option<Number>),
}

/// A Job that is created from a suspended CronJob.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Job {
    /// The CronJob's name.
    pub cron_job: String,
    /// How long it may run.
    pub timeout_seconds: u32,
    /// Whether containers from a repository of the workload get the released image; `None` if nobody has said.
    pub release_image: Option<bool>,
}

impl Hook {
    /// The default of [`Self::timeout_seconds`], and the most for a call at each look.
    pub const TIMEOUT_SECONDS: u32 = 15;

    /// A plain GET.
    pub fn get(url: &str) -> Self {
        Self {
            url: url.to_owned(),
            method: "GET".to_owned(),
            headers: Vec::new(),
            body: None,
            expect: None,
            timeout_seconds: Self::TIMEOUT_SECONDS,
        }
    }

    /// Whether a call may change something.
    pub fn has_effects(&self) -> bool {
        self.method != "GET"
    }
}

impl Datadog {
    /// By how much a bucket is older than the sample that it stands for: whole intervals, and at least one, because
    /// the newest bucket is incomplete.
    pub fn lag(&self, interval: SignedDuration) -> SignedDuration {
        let seconds = interval.as_secs().unsigned_abs().max(1);
        let intervals = u64::from(self.delay_seconds).div_ceil(seconds).max(1);
        SignedDuration::from_secs((intervals * seconds).cast_signed())
    }
}

impl Query {
    /// Whether it gives a series for each Pod, rather than one altogether.
    pub fn is_per_pod(&self) -> bool {
        self.version_tag().is_some() || variables_in(&self.query).any(|name| name == PODS)
    }

    /// The tag by which it tells the versions apart. All Pods of a version then have the same series.
    pub fn version_tag(&self) -> Option<&str> {
        match &self.language {
            Language::Datadog(datadog) => datadog.version_tag.as_deref(),
            Language::PromQl => None,
        }
    }

    /// Whether it is one metric divided by another.
    pub fn is_ratio(&self) -> bool {
        self.divided_by.is_some() || promql::divides_series(&self.query)
    }

    /// How far back in time a sample reaches.
    pub fn reach(&self, interval: SignedDuration) -> SignedDuration {
        match &self.language {
            Language::PromQl => {
                let texts = self.divided_by.iter().chain([&self.query]);
                texts.map(|text| promql::longest_range(text)).max().unwrap_or_default()
            }
            Language::Datadog(datadog) => datadog.lag(interval).saturating_add(interval),
        }
    }

    /// Whether `text`, which is in its language, counts events.
    pub(super) fn is_rate(&self, text: &str) -> bool {
        match self.language {
            Language::PromQl => promql::mentions(text, &["rate", "irate", "increase"]),
            Language::Datadog(_) => {
                ["as_rate(", "as_count(", "per_second(", "per_minute(", "cpu.usage"]
                    .iter()
                    .any(|it| text.contains(it))
            }
        }
    }
}
