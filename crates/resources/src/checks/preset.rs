//! Checks that need no query: one table of the usual exporters' metrics.

use engine::analysis::{Number, Query, Rule, Tolerance, Worse};

/// Holds two samples at one scrape a minute.
pub(super) const RANGE_SECONDS: u32 = 120;

const PRESETS: [(&str, Preset); 12] = [
    ("cpu", Preset::Cpu),
    ("memory", Preset::Memory),
    ("restarts", Preset::Restarts),
    ("otel-errors", Preset::Errors(&OTEL)),
    ("otel-latency", Preset::Latency(&OTEL)),
    ("otel-throughput", Preset::Throughput(&OTEL)),
    ("istio-errors", Preset::Errors(&ISTIO)),
    ("istio-latency", Preset::Latency(&ISTIO)),
    ("istio-throughput", Preset::Throughput(&ISTIO)),
    ("linkerd-errors", Preset::Errors(&LINKERD)),
    ("linkerd-latency", Preset::Latency(&LINKERD)),
    ("linkerd-throughput", Preset::Throughput(&LINKERD)),
];

/// cAdvisor also has rows for the whole Pod and for its sandbox.
const CONTAINERS: &str = r#"$pods,container!="",container!="POD""#;

const OTEL: Requests = Requests {
    counter: "http_server_request_duration_seconds_count",
    buckets: "http_server_request_duration_seconds_bucket",
    to_seconds: "",
    served: r#"$pods,http_route!~"/(healthz?|livez|readyz?|metrics|health/(live|ready)|actuator/.*)""#,
    failed: &[r#"http_response_status_code!~"[1-4]..""#],
};

const ISTIO: Requests = Requests {
    counter: "istio_requests_total",
    buckets: "istio_request_duration_milliseconds_bucket",
    to_seconds: " / 1000",
    served: r#"$pods,reporter="destination""#,
    // A failed gRPC call has the HTTP status 200. Those listed are none, OK, and the caller's faults.
    failed: &[r#"response_code!~"[1-4]..""#, r#"grpc_response_status!~"|0|1|3|[5-9]|10|11|16""#],
};

const LINKERD: Requests = Requests {
    counter: "response_total",
    buckets: "response_latency_ms_bucket",
    to_seconds: " / 1000",
    // 4191 is the proxy's own port, for its probes and metrics.
    served: r#"$pods,direction="inbound",target_port!="4191",route_name!="probe""#,
    failed: &[r#"classification!="success""#],
};

#[derive(Clone, Copy)]
pub(super) enum Preset {
    Cpu,
    Memory,
    Restarts,
    Errors(&'static Requests),
    Latency(&'static Requests),
    Throughput(&'static Requests),
}

/// How an exporter counts requests.
pub(super) struct Requests {
    counter: &'static str,
    buckets: &'static str,
    to_seconds: &'static str,
    /// Matches what the Pods serve, without probes and their own calls.
    served: &'static str,
    /// Each matches what is not known to be good, so that a lost label reads as errors.
    failed: &'static [&'static str],
}

/// The values of a check's `preset`.
pub fn preset_names() -> Vec<&'static str> {
    PRESETS.iter().map(|(name, _)| *name).collect()
}

impl Preset {
    pub(super) fn named(name: &str) -> Option<Self> {
        PRESETS.iter().find(|it| it.0 == name).map(|it| it.1)
    }

    /// Its query by the label `pod`. `range` and the looks' `interval` are in seconds.
    pub(super) fn query(self, pod: &str, range: i64, interval: i64) -> Query {
        let rate = |metric: &str, matchers: &str| format!("rate({metric}{{{matchers}}}[{range}s])");
        let sum = |series: String| format!("sum by ({pod}) ({series})");
        // A replaced container's series lingers for minutes, and some are scraped twice.
        let containers = |series: String| sum(format!("max by ({pod}, container) ({series})"));
        let served = |it: &Requests| sum(rate(it.counter, it.served));
        let query = match self {
            Self::Cpu => containers(rate("container_cpu_usage_seconds_total", CONTAINERS)),
            Self::Memory => {
                containers(format!("container_memory_working_set_bytes{{{CONTAINERS}}}"))
            }
            // No restart may fall between two samples.
            Self::Restarts => containers(format!(
                "increase(kube_pod_container_status_restarts_total{{$pods}}[{}s])",
                range.max(2 * interval)
            )),
            Self::Errors(it) => {
                let failed = |matcher| rate(it.counter, &format!("{},{matcher}", it.served));
                sum(Vec::from_iter(it.failed.iter().map(failed)).join(" or "))
            }
            Self::Latency(it) => format!(
                "histogram_quantile(0.9, sum by ({pod}, le) ({})){}",
                rate(it.buckets, it.served),
                it.to_seconds
            ),
            // A Pod that has only answered probes has served nothing, which is no lack of data.
            Self::Throughput(it) => {
                format!("{} or 0 * {}", served(it), sum(rate(it.counter, "$pods")))
            }
        };
        Query {
            query,
            divided_by: if let Self::Errors(it) = self { Some(served(it)) } else { None },
            rule: self.rule(),
            follows_load: Some(matches!(self, Self::Cpu | Self::Throughput(_))),
            ..Query::default()
        }
    }

    fn rule(self) -> Rule {
        let number = |value| Number::new(value).expect("a finite constant");
        match self {
            Self::Cpu | Self::Memory | Self::Latency(_) => Rule::default(),
            // Of the Pods' mean, so that one restart in a large fleet is no breach.
            Self::Restarts => Rule::Max(number(0.05)),
            Self::Errors(_) => {
                Rule::Compare { worse: Worse::Higher, tolerance: Tolerance::Amount(number(0.005)) }
            }
            Self::Throughput(_) => {
                Rule::Compare { worse: Worse::Lower, tolerance: Tolerance::Percent(number(50.0)) }
            }
        }
    }
}
