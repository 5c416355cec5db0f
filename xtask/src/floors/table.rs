//! The floors: the one table of which crate stands where and what it must not hold.

/// One crate of `crates/`, and the walls around it.
#[derive(Debug)]
pub(crate) struct Floor {
    pub(crate) name: &'static str,
    /// A crate may use crates of lower floors only.
    pub(crate) floor: u8,
    pub(crate) holds: &'static str,
    /// Crates that may not be in its graph, however far away.
    pub(crate) must_not_reach: &'static [&'static str],
    /// Crates that may not be named in its own `Cargo.toml`.
    pub(crate) must_not_name: &'static [&'static str],
    /// Words that may not stand in its source, comments and test modules aside.
    pub(crate) must_not_say: &'static [&'static str],
}

/// I/O, clocks, randomness, and maps whose order varies.
const IMPURE: &[&str] = &[
    "HashMap",
    "HashSet",
    "Timestamp::now",
    "Zoned::now",
    "SystemTime",
    "Instant",
    "SystemRandom",
    "std::env",
    "std::fs",
    "std::io",
    "std::net",
    "std::thread",
    "println!",
    "async fn",
];

/// The top-level modules of a crate, highest first. A module may only use those after it.
pub(crate) const MODULE_ORDER: &[(&str, &[&str])] = &[
    (
        "server",
        &[
            "router", "page", "http", "client", "problem", "access", "driver", "service",
            "rollouts", "fleet", "store", "random",
        ],
    ),
    (
        "release",
        &[
            "decide",
            "live",
            "claim",
            "record",
            "caller",
            "settings",
            "links",
            "refusal",
            "pattern",
            "ids",
            "model",
            "access_limit",
            "limits",
            "figure",
        ],
    ),
];

/// Highest floor first, as the picture shows them.
pub(crate) const FLOORS: &[Floor] = &[
    Floor {
        name: "sluice",
        floor: 5,
        holds: "the sluice binary: one file per command",
        must_not_reach: &["aws-lc-rs", "openssl"],
        must_not_name: &[],
        must_not_say: &[],
    },
    Floor {
        name: "operator",
        floor: 4,
        holds: "the process around the loop: flags, certificates, lease, health, manifests",
        must_not_reach: &["simcluster", "aws-lc-rs", "openssl"],
        // Decisions are made below.
        must_not_name: &["engine"],
        must_not_say: &[],
    },
    Floor {
        name: "rehearsal",
        floor: 4,
        holds: "the whole operator on the embedded cluster, on a virtual clock",
        must_not_reach: &["clap", "aws-lc-rs", "openssl"],
        must_not_name: &[],
        // A socket or the wall clock would spoil the virtual time, and a hash map the replay.
        must_not_say: &[
            "std::net",
            "tokio::net",
            "std::env",
            "HashMap",
            "HashSet",
            "Timestamp::now",
            "println!",
        ],
    },
    Floor {
        name: "server",
        floor: 4,
        holds: "the release server: store, clusters, access, HTTP API, page",
        must_not_reach: &["controller", "simcluster", "clap", "aws-lc-rs", "openssl"],
        must_not_name: &[],
        must_not_say: &["std::env", "println!"],
    },
    Floor {
        name: "release",
        floor: 3,
        holds: "pure decisions about releases over many clusters",
        must_not_reach: &[
            "kube-client",
            "kube-runtime",
            "sqlx",
            "axum",
            "tokio",
            "hyper",
            "tracing",
        ],
        must_not_name: &[],
        must_not_say: IMPURE,
    },
    Floor {
        name: "controller",
        floor: 3,
        holds: "the loop over an ordered queue, the admission service",
        must_not_reach: &["clap", "axum", "simcluster", "aws-lc-rs"],
        must_not_name: &["hyper", "hyper-util", "rustls", "tokio-rustls"],
        must_not_say: &["std::net", "tokio::net", "std::env", "HashMap", "HashSet"],
    },
    Floor {
        name: "verbs",
        floor: 3,
        holds: "what users do with rollouts: find, view, approve, pause, undo, abort",
        must_not_reach: &["clap", "axum", "simcluster", "aws-lc-rs"],
        must_not_name: &[],
        must_not_say: &["println!", "print!", "std::io", "std::env", "std::process"],
    },
    Floor {
        name: "cluster",
        floor: 2,
        holds: "observe and act: watches, caches, evictions, events, lease",
        must_not_reach: &["axum", "clap", "simcluster", "aws-lc-rs"],
        must_not_name: &[],
        must_not_say: &["std::net", "tokio::net", "std::env"],
    },
    Floor {
        name: "bedrock",
        floor: 2,
        holds: "the bedrock.yaml format: read, check, render",
        must_not_reach: &[
            "kube-client",
            "kube-runtime",
            "sqlx",
            "axum",
            "tokio",
            "hyper",
            "tracing",
        ],
        must_not_name: &[],
        must_not_say: IMPURE,
    },
    Floor {
        name: "resources",
        floor: 1,
        holds: "the custom resources, into and out of engine values",
        must_not_reach: &["kube-client", "kube-runtime", "tokio", "hyper", "axum"],
        must_not_name: &[],
        must_not_say: &["HashMap", "HashSet", "Timestamp::now"],
    },
    Floor {
        name: "consul",
        floor: 1,
        holds: "service health from Consul, by shared blocking queries",
        must_not_reach: &["kube", "axum", "clap", "aws-lc-rs", "openssl"],
        must_not_name: &[],
        must_not_say: &["std::env", "HashMap", "HashSet"],
    },
    Floor {
        name: "prometheus",
        floor: 1,
        holds: "the data of checks: range queries to Prometheus, and calls to URLs",
        must_not_reach: &["kube", "axum", "clap", "aws-lc-rs", "openssl"],
        must_not_name: &[],
        must_not_say: &["std::env", "HashMap", "HashSet", "Timestamp::now"],
    },
    Floor {
        name: "slack",
        floor: 1,
        holds: "Slack messages, sent within the rate limits",
        must_not_reach: &["kube", "axum", "clap", "aws-lc-rs", "openssl"],
        must_not_name: &[],
        must_not_say: &["std::env", "HashMap", "HashSet"],
    },
    Floor {
        name: "engine",
        floor: 0,
        holds: "pure decisions: world in, decision out",
        must_not_reach: &[
            "tokio",
            "kube",
            "kube-core",
            "k8s-openapi",
            "http",
            "hyper",
            "axum",
            "serde_json",
            "tracing",
            "fastrand",
            "rand",
            "getrandom",
        ],
        must_not_name: &[],
        must_not_say: IMPURE,
    },
    Floor {
        name: "kubeconfig",
        floor: 0,
        holds: "Kubernetes clients from kubeconfigs: proxies, credential plug-ins, renewal",
        must_not_reach: &["axum", "clap", "aws-lc-rs", "openssl"],
        must_not_name: &[],
        must_not_say: &["println!"],
    },
    Floor {
        name: "outbound",
        floor: 0,
        holds: "the HTTP client for everything but Kubernetes",
        must_not_reach: &["kube", "axum", "clap", "aws-lc-rs", "openssl"],
        must_not_name: &[],
        must_not_say: &["std::env"],
    },
    Floor {
        name: "process",
        floor: 0,
        holds: "what long-running commands share: logs, signals, HTTP and TLS, metrics, flag values",
        must_not_reach: &["aws-lc-rs", "openssl"],
        must_not_name: &[],
        must_not_say: &[],
    },
    Floor {
        name: "simcluster",
        floor: 0,
        holds: "an in-process Kubernetes API server and its controllers",
        must_not_reach: &["kube", "kube-client", "kube-runtime", "aws-lc-rs"],
        must_not_name: &[],
        must_not_say: &["Timestamp::now", "SystemTime", "std::time::Instant", "thread::spawn"],
    },
];
