//! The series of cAdvisor, kube-state-metrics, an ingress and four ways to count requests, for simulated Pods.
//!
//! A Pod behaves as its image's tag says. Counters grow with the time and samples carry theirs, so a late scrape
//! changes no rate.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex};

use axum::Router;
use axum::extract::{Path, State};
use axum::routing::get;
use http::StatusCode;
use serde_json::Value;
use tokio::net::TcpListener;

use super::world::{Namespace, World, text, version};

/// A second, for a whole service.
const REQUESTS: f64 = 120.0;
/// A second, for each Pod.
const PROBES: f64 = 2.0;

/// Serves `/metrics`, and `/smoke/NAMESPACE` in the place of the canary Service. Returns the address.
pub(super) async fn serve(world: World) -> String {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let address = listener.local_addr().unwrap().to_string();
    let exporter = Arc::new(Mutex::new(Exporter::default()));
    let metrics = move |State(world): State<World>| {
        std::future::ready(exporter.lock().unwrap().scrape(&world))
    };
    let router =
        Router::new().route("/metrics", get(metrics)).route("/smoke/{namespace}", get(smoke));
    tokio::spawn(axum::serve(listener, router.with_state(world)).into_future());
    address
}

async fn smoke(State(world): State<World>, Path(namespace): Path<String>) -> StatusCode {
    match world.lock().unwrap()[&namespace].endpoints("web-canary").first().map(|pod| version(pod))
    {
        None => StatusCode::BAD_GATEWAY,
        Some("errors") => StatusCode::INTERNAL_SERVER_ERROR,
        Some(_) => StatusCode::OK,
    }
}

fn error_share(pod: &Value) -> f64 {
    match version(pod) {
        "errors" | "renamed" => 0.5,
        "only-errors" => 1.0,
        _ => 0.004,
    }
}

/// How an exporter names its series, and labels each kind of request.
struct Labels {
    counter: &'static str,
    buckets: &'static str,
    units_a_second: f64,
    good: &'static [&'static str],
    failed: &'static [&'static str],
    /// Probes, and the Pod's own calls.
    others: &'static [&'static str],
}

fn labels(exporter: &str) -> Labels {
    match exporter {
        "otel" => Labels {
            counter: "http_server_request_duration_seconds_count",
            buckets: "http_server_request_duration_seconds_bucket",
            units_a_second: 1.0,
            good: &[
                r#"http_route="/cart",http_response_status_code="200""#,
                r#"http_response_status_code="404""#,
            ],
            failed: &[r#"http_route="/cart",http_response_status_code="500",error_type="500""#],
            others: &[r#"http_route="/healthz",http_response_status_code="200""#],
        },
        "istio" => Labels {
            counter: "istio_requests_total",
            buckets: "istio_request_duration_milliseconds_bucket",
            units_a_second: 1000.0,
            good: &[
                r#"reporter="destination",response_code="200",grpc_response_status="""#,
                r#"reporter="destination",response_code="200",grpc_response_status="0""#,
                r#"reporter="destination",response_code="200",grpc_response_status="5""#,
            ],
            failed: &[
                r#"reporter="destination",response_code="0",grpc_response_status="""#,
                r#"reporter="destination",response_code="200",grpc_response_status="13""#,
                r#"reporter="destination",response_code="503",grpc_response_status="14""#,
            ],
            others: &[r#"reporter="source",response_code="503",grpc_response_status="""#],
        },
        "linkerd" => Labels {
            counter: "response_total",
            buckets: "response_latency_ms_bucket",
            units_a_second: 1000.0,
            good: &[
                r#"direction="inbound",target_port="80",route_name="default",classification="success""#,
            ],
            failed: &[
                r#"direction="inbound",target_port="80",route_name="default",classification="failure""#,
            ],
            others: &[
                r#"direction="inbound",target_port="80",route_name="probe",classification="success""#,
                r#"direction="inbound",target_port="4191",route_name="default",classification="success""#,
                r#"direction="outbound",target_port="80",classification="failure""#,
            ],
        },
        _ => Labels {
            counter: "http_requests_total",
            buckets: "http_request_duration_seconds_bucket",
            units_a_second: 1.0,
            good: &[r#"code="200""#],
            failed: &[r#"code="500""#],
            others: &[r#"code="204""#],
        },
    }
}

#[derive(Default)]
struct Exporter {
    /// Each series' value, and when it had that in milliseconds.
    counters: BTreeMap<String, (f64, i64)>,
    now: i64,
    page: String,
}

impl Exporter {
    fn scrape(&mut self, world: &World) -> String {
        self.now = cluster::Clock::system().now().as_millisecond();
        for (name, namespace) in world.lock().unwrap().iter() {
            self.ingress(name, namespace);
            let shares = namespace.shares();
            for pod in namespace.pods() {
                let pod_name = text(&pod["metadata"]["name"]);
                let load = REQUESTS * shares.get(pod_name).unwrap_or(&0.0);
                self.pod(&format!(r#"namespace="{name}",pod="{pod_name}""#), pod, load);
            }
        }
        // A container that starts again counts from zero.
        self.counters.retain(|_, (_, at)| *at == self.now);
        std::mem::take(&mut self.page)
    }

    fn gauge(&mut self, series: &str, value: f64) {
        self.page += &format!("{series} {value} {}\n", self.now);
    }

    /// As with most client libraries, a series only appears with its first event.
    fn count(&mut self, series: &str, rate: f64) {
        let (value, at) = self.counters.entry(series.to_owned()).or_insert((0.0, self.now));
        let grown = *value + rate * (self.now - *at) as f64 / 1000.0;
        (*value, *at) = (grown, self.now);
        if grown > 0.0 {
            self.gauge(series, grown);
        }
    }

    fn ingress(&mut self, name: &str, namespace: &Namespace) {
        let Some(errors) = namespace.endpoints("web-canary").pop().map(error_share) else { return };
        for (status, part) in [(200, 1.0 - errors), (500, errors)] {
            let labels = format!(r#"namespace="{name}",canary="web-canary",status="{status}""#);
            let rate = REQUESTS * namespace.canary_share() * part;
            self.count(&format!("nginx_ingress_controller_requests{{{labels}}}"), rate);
        }
    }

    fn pod(&mut self, identity: &str, pod: &Value, load: f64) {
        let status = &pod["status"]["containerStatuses"][0];
        let of = |metric: &str, labels: &str| format!("{metric}{{{identity},{labels}}}");
        let restarts = status["restartCount"].as_f64().unwrap_or(0.0);
        self.gauge(
            &of("kube_pod_container_status_restarts_total", r#"container="main""#),
            restarts,
        );
        if status["state"]["running"].is_null() {
            return;
        }
        let load = if version(pod) == "hangs" { 0.0 } else { load };
        let cpu = 0.01 + load * if version(pod) == "hungry" { 0.03 } else { 0.01 };
        for (labels, cpu, memory) in [
            (r#"container="""#, cpu + 0.04, 130e6),
            (r#"container="POD""#, 0.02, 10e6),
            (r#"container="proxy""#, 0.02, 20e6),
            (r#"container="main""#, cpu, 100e6),
            (r#"container="main",id="replaced""#, 0.0, 90e6),
        ] {
            self.count(&of("container_cpu_usage_seconds_total", labels), cpu);
            self.gauge(&of("container_memory_working_set_bytes", labels), memory);
        }
        self.requests(identity, pod, load);
    }

    fn requests(&mut self, identity: &str, pod: &Value, load: f64) {
        let exporter = text(&pod["metadata"]["labels"]["exporter"]);
        let Labels { counter, buckets, units_a_second, good, failed, others } = labels(exporter);
        // The part of the requests that ends within so many seconds.
        let served = match version(pod) {
            "laggy" => [(0.1, 0.1), (1.0, 0.9), (f64::INFINITY, 1.0)],
            _ => [(0.1, 0.9), (1.0, 1.0), (f64::INFINITY, 1.0)],
        };
        let errors = error_share(pod);
        for (rows, rate) in
            [(good, load * (1.0 - errors)), (failed, load * errors), (others, PROBES)]
        {
            let rate = rate / rows.len() as f64;
            for row in rows {
                let mut labels = format!("{identity},{row}");
                if version(pod) == "renamed" {
                    labels = labels.replace("code=", "result=");
                }
                self.count(&format!("{counter}{{{labels}}}"), rate);
                for (seconds, part) in served {
                    let le = (seconds * units_a_second).to_string().replace("inf", "+Inf");
                    self.count(&format!(r#"{buckets}{{{labels},le="{le}"}}"#), rate * part);
                }
            }
        }
    }
}
