//! The flags of `sluice operator`. Each can also be set by a `SLUICE_*` environment variable.

mod callback;
mod checks;
mod consul;
pub mod gates;
mod kruise;
mod notifications;
mod providers;
mod slack;

pub use checks::CheckFlags;
use clap::Args;
use outbound::{AllowedHost, ExtraRoots};
use process::drain::Drain;
use process::flags::{Address, go};
use process::logs::LogFormat;
pub use slack::SlackFlags;
use std::path::PathBuf;
use std::time::Duration;

/// All flags of `sluice operator`.
#[derive(Debug, Clone, Args)]
// As in Go, the last of a repeated flag wins.
#[command(args_override_self = true)]
pub struct Flags {
    /// Kubeconfig of the cluster; without it KUBECONFIG, else the account of the Pod it runs in
    #[arg(long, env = "SLUICE_KUBECONFIG", value_name = "FILE", value_parser = path)]
    pub kubeconfig: Option<PathBuf>,

    /// Serve one namespace; without it all namespaces
    #[arg(long, env = "SLUICE_NAMESPACE", value_name = "NAME")]
    pub namespace: Option<String>,

    /// Namespace of the operator's own Lease and Secret; without it the namespace of its Pod, or of
    /// the kubeconfig's context
    #[arg(long, env = "SLUICE_OPERATOR_NAMESPACE", value_name = "NAME")]
    pub operator_namespace: Option<String>,

    /// Minimum time between two actions on one StatefulsetRollout; without it, Pods go as soon as there is room
    #[arg(
        long,
        env = "SLUICE_RECONCILE_INTERVAL",
        value_name = "DURATION",
        value_parser = go::period,
    )]
    pub reconcile_interval: Option<Duration>,

    /// Act only while holding the Lease, so that several replicas can stand by
    #[arg(
        long,
        env = "SLUICE_LEADER_ELECT",
        value_name = "BOOL",
        default_value = "true",
        default_missing_value = "true",
        num_args = 0..=1,
        require_equals = true,
        action = clap::ArgAction::Set,
        value_parser = go::boolean,
    )]
    pub leader_elect: bool,

    /// How long the Lease stays valid without renewal
    #[arg(
        long,
        env = "SLUICE_LEADER_ELECT_LEASE_DURATION",
        value_name = "DURATION",
        default_value = "15s",
        value_parser = go::period,
    )]
    pub leader_elect_lease_duration: Duration,

    /// How long the leader tries to renew before it gives up; less than the lease duration
    #[arg(
        long,
        env = "SLUICE_LEADER_ELECT_RENEW_DEADLINE",
        value_name = "DURATION",
        default_value = "10s",
        value_parser = go::period,
    )]
    pub leader_elect_renew_deadline: Duration,

    /// Time between two tries to take or renew the Lease; less than the renew deadline
    #[arg(
        long,
        env = "SLUICE_LEADER_ELECT_RETRY_PERIOD",
        value_name = "DURATION",
        default_value = "2s",
        value_parser = go::period,
    )]
    pub leader_elect_retry_period: Duration,

    /// Where /metrics is served; 0 is off
    #[arg(
        long,
        env = "SLUICE_METRICS_BIND_ADDRESS",
        value_name = "ADDRESS",
        default_value = ":8080"
    )]
    pub metrics_bind_address: Address,

    /// Where /healthz and /readyz are served; 0 is off
    #[arg(
        long,
        env = "SLUICE_HEALTH_PROBE_BIND_ADDRESS",
        value_name = "ADDRESS",
        default_value = ":8081"
    )]
    pub health_probe_bind_address: Address,

    /// Where the admission webhook is served, by HTTPS; empty or 0 is off
    #[arg(long, env = "SLUICE_WEBHOOK_BIND_ADDRESS", value_name = "ADDRESS", default_value = "")]
    pub webhook_bind_address: Address,

    /// Where the API server reaches the webhook when the operator runs outside of the cluster, as
    /// in https://192.0.2.7:9443; without it by the Service
    #[arg(long, env = "SLUICE_WEBHOOK_URL", value_name = "URL")]
    pub webhook_url: Option<String>,

    /// The Service, in the operator's namespace, by which the API server reaches the webhook
    #[arg(
        long,
        env = "SLUICE_WEBHOOK_SERVICE",
        value_name = "NAME",
        default_value = "sluice-webhook"
    )]
    pub webhook_service: String,

    /// A ClusterRole to own the webhook configurations, so that they are deleted with it
    #[arg(long, env = "SLUICE_WEBHOOK_OWNER", value_name = "NAME")]
    pub webhook_owner: Option<String>,

    /// Feature gates, as in AdvancedDeployment=true,RolloutHistory=true
    #[arg(
        long,
        env = "SLUICE_FEATURE_GATES",
        value_name = "GATES",
        value_delimiter = ',',
        value_parser = gates::item,
    )]
    pub feature_gates: Vec<gates::Item>,

    /// Options for validating Rollouts.
    #[command(flatten)]
    pub rules: kruise::ValidationFlags,

    #[command(flatten)]
    pub(crate) ignored: kruise::Ignored,

    /// Certificate authorities in PEM to trust besides the system's, for Slack, Consul, checks and callbacks
    #[arg(long, env = "SLUICE_CA_FILE", value_name = "FILE", value_parser = path)]
    ca_file: Option<PathBuf>,

    #[command(flatten)]
    consul: consul::ConsulFlags,

    #[command(flatten)]
    callback: callback::CallbackFlags,

    /// Where checks get their data.
    #[command(flatten)]
    pub checks: CheckFlags,

    /// How to reach Slack.
    #[command(flatten)]
    pub slack: SlackFlags,

    #[command(flatten)]
    pub(crate) notifications: notifications::NotificationFlags,

    /// How long to go on after a stop signal, while the API server moves to other replicas; by
    /// default 5s if it reaches the webhook by the Service, else 0
    #[arg(long, env = "SLUICE_SHUTDOWN_DELAY", value_name = "DURATION", value_parser = go::duration)]
    pub shutdown_delay: Option<Duration>,

    /// Time limit for a shutdown, which finishes current work and releases the Lease
    #[arg(
        long,
        env = "SLUICE_SHUTDOWN_TIMEOUT",
        value_name = "DURATION",
        default_value = "20s",
        value_parser = go::period,
    )]
    pub shutdown_timeout: Duration,

    /// Log format
    #[arg(
        long,
        env = "SLUICE_LOG_FORMAT",
        value_name = "FORMAT",
        value_enum,
        default_value = "text"
    )]
    pub log_format: LogFormat,

    /// Log level: error, warn, info, debug, trace, or per module, as in info,controller=debug
    #[arg(
        long,
        env = "SLUICE_LOG_LEVEL",
        value_name = "LEVEL",
        default_value = "info",
        value_parser = process::logs::level,
    )]
    pub log_level: String,
}

/// Unlike clap's path parser, this accepts the value of an empty environment variable.
fn path(text: &str) -> Result<PathBuf, std::convert::Infallible> {
    Ok(PathBuf::from(text))
}

/// The hosts that the flag `name` lists.
fn allowed_hosts(name: &'static str, hosts: &[String]) -> Result<Vec<AllowedHost>, crate::Error> {
    let hosts = hosts.iter().map(|host| host.trim()).filter(|host| !host.is_empty());
    hosts
        .map(|host| host.parse().map_err(|problem| crate::Error::Setting { name, problem }))
        .collect()
}

impl Flags {
    /// The feature gates.
    pub fn gates(&self) -> controller::Gates {
        gates::gates(&self.feature_gates).0
    }

    /// What happens between a stop signal and the shutdown.
    pub(crate) fn drain(&self) -> Drain {
        let by_service = self.webhook_bind_address != Address::Off && self.webhook_url.is_none();
        Drain::new(self.shutdown_delay, by_service)
    }

    /// Options for validating Rollouts.
    pub(crate) fn rules(&self) -> resources::rollout::ValidationOptions {
        resources::rollout::ValidationOptions {
            partition_percent_limit: self.rules.partition_percent_limit,
            filter_workload_type: self.rules.filter_workload_type,
        }
    }

    /// The clients for the systems outside the cluster.
    pub(crate) fn integrations(&self) -> Result<controller::Integrations, crate::Error> {
        let roots = ExtraRoots::read(self.ca_file.as_deref()).map_err(|error| {
            crate::Error::Setting { name: "--ca-file", problem: error.to_string() }
        })?;
        Ok(controller::Integrations {
            consul: self.consul.consul(|name| std::env::var(name).ok(), &roots)?,
            checks: self.checks.sources(&self.callback.cluster_name, &roots)?,
            callbacks: Some(self.callback.callbacks(&roots)?),
            slack: self.slack.settings(&self.callback.cluster_name, &roots)?,
            notifications: self.notifications.receiver(&self.callback.cluster_name, &roots)?,
        })
    }

    /// A warning for each given flag or gate that has no effect.
    pub(crate) fn remarks(&self) -> Vec<String> {
        let (_, mut remarks) = gates::gates(&self.feature_gates);
        let ignored = self.ignored.given();
        remarks.extend(ignored.iter().map(|flag| format!("{flag} has no effect")));
        remarks
    }

    /// Validates the flags against each other. An empty environment variable counts as unset.
    pub(crate) fn settled(mut self) -> Result<Self, crate::Error> {
        self.kubeconfig = self.kubeconfig.filter(|path| !path.as_os_str().is_empty());
        self.ca_file = self.ca_file.filter(|path| !path.as_os_str().is_empty());
        self.namespace = self.namespace.filter(|name| !name.is_empty());
        self.operator_namespace = self.operator_namespace.filter(|name| !name.is_empty());
        self.webhook_url = self.webhook_url.filter(|url| !url.is_empty());
        self.webhook_owner = self.webhook_owner.filter(|name| !name.is_empty());
        let lease = self.leader_elect_lease_duration;
        let renew = self.leader_elect_renew_deadline;
        let retry = self.leader_elect_retry_period;
        if self.leader_elect && !(lease > renew && renew > retry) {
            return Err(crate::Error::LeaseTimes { lease, renew, retry });
        }
        if let Some(url) = &self.webhook_url {
            crate::registration::host_of(url)?;
            if self.webhook_bind_address == Address::Off {
                return Err(crate::Error::UrlWithoutWebhook);
            }
        }
        Ok(self)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use clap::{CommandFactory, Parser};

    #[derive(Debug, Parser)]
    struct Line {
        #[command(flatten)]
        flags: Flags,
    }

    pub(super) fn parsed(arguments: &[&str]) -> Flags {
        Line::try_parse_from([&["operator"], arguments].concat()).unwrap().flags
    }

    #[test]
    fn every_flag_has_an_environment_variable_and_a_help_text() {
        // The hidden ones are those of OpenKruise Rollouts, which are accepted and ignored.
        for flag in Line::command().get_arguments().filter(|flag| !flag.is_hide_set()) {
            let name = flag.get_long().unwrap();
            let variable = format!("SLUICE_{}", name.to_uppercase().replace('-', "_"));
            assert_eq!(flag.get_env(), Some(variable.as_ref()), "{name}");
            assert!(flag.get_help().is_some(), "{name}");
        }
    }

    #[test]
    fn leader_election_is_switched_as_in_go() {
        fn check(arguments: &[&str], expect: bool) {
            assert_eq!(parsed(arguments).leader_elect, expect, "{arguments:?}");
        }
        check(&[], true);
        check(&["--leader-elect"], true);
        check(&["--leader-elect=true"], true);
        check(&["--leader-elect=false"], false);
        check(&["--leader-elect=F"], false);
    }

    #[test]
    fn the_webhook_is_off_by_default() {
        assert_eq!(parsed(&[]).webhook_bind_address, Address::Off);
        let on = parsed(&["--webhook-bind-address=127.0.0.1:9443"]);
        assert_ne!(on.webhook_bind_address, Address::Off);
        // Rollouts report a missing webhook by this setting.
        assert!(crate::run::settings(&on).rollout.webhook);
        assert!(!crate::run::settings(&parsed(&[])).rollout.webhook);
    }

    #[test]
    fn only_a_webhook_behind_a_service_delays_the_shutdown_by_default() {
        let delay = |arguments: &[&str]| parsed(arguments).drain().delay().as_secs();
        let (on, url) = ("--webhook-bind-address=:9443", "--webhook-url=https://192.0.2.7:9443");
        assert_eq!([delay(&[]), delay(&[on]), delay(&[on, url])], [0, 5, 0]);
        assert_eq!(delay(&[on, "--shutdown-delay=0"]), 0);
        assert_eq!(delay(&[on, url, "--shutdown-delay=9s"]), 9);
    }

    #[test]
    fn the_flags_of_openkruise_rollouts_are_accepted() {
        let flags = parsed(&[
            "--health-probe-bind-address=:8081",
            "--metrics-bind-address=127.0.0.1:8080",
            "--leader-elect",
            "--feature-gates=AdvancedDeployment=true,AppendPodSelector=true",
            "--feature-gates=RolloutHistory=true",
            "--v=5",
            "--rollout-workers=3",
            "--rate-limiter-qps=10",
            "--grace-timeout=5m",
            "--filter-workload-type=false",
        ]);
        assert!(flags.gates().advanced_deployment && flags.gates().rollout_history);
        assert!(!flags.rules().filter_workload_type);
        let remarks = flags.settled().unwrap().remarks().join("; ");
        for word in ["AppendPodSelector", "--v ", "--rollout-workers", "--rate-limiter-qps"] {
            assert!(remarks.contains(word), "{remarks}");
        }
        assert!(!remarks.contains("--leader-elect"), "{remarks}");
        assert_eq!(parsed(&[]).remarks(), Vec::<String>::new());
    }

    #[test]
    fn a_wrong_value_is_refused_with_its_flag() {
        fn check(argument: &str, set_state: &[&str]) {
            let error = Line::try_parse_from(["operator", argument]).unwrap_err().to_string();
            for set_state in set_state {
                assert!(error.contains(set_state), "{argument}: {error}");
            }
        }
        check("--reconcile-interval=2", &["--reconcile-interval", "the unit is missing"]);
        check("--reconcile-interval=0s", &["--reconcile-interval", "more than zero"]);
        check("--leader-elect=maybe", &["--leader-elect", "true or false"]);
        check("--metrics-bind-address=8080", &["--metrics-bind-address", ":8080"]);
        check("--log-level=info,=loud=", &["--log-level"]);
        check("--log-format=xml", &["--log-format", "json"]);
        check("--feature-gates=Fast=true", &["--feature-gates", "Fast", "AdvancedDeployment"]);
    }

    #[test]
    fn lease_times_out_of_order_are_refused() {
        let error = parsed(&["--leader-elect-renew-deadline=15s"]).settled().unwrap_err();
        assert!(error.to_string().contains("--leader-elect-renew-deadline"), "{error}");
        let off = parsed(&["--leader-elect=false", "--leader-elect-renew-deadline=15s"]);
        assert!(off.settled().is_ok());
    }

    #[test]
    fn an_empty_value_counts_as_none() {
        let flags = parsed(&["--namespace=", "--kubeconfig=", "--webhook-url="]).settled().unwrap();
        assert_eq!((flags.namespace, flags.kubeconfig, flags.webhook_url), (None, None, None));
    }

    #[tokio::test]
    async fn a_private_authority_is_trusted_for_slack_and_a_bad_file_stops_the_start() {
        let own = rcgen::generate_simple_self_signed(["127.0.0.1".to_owned()]).unwrap();
        let directory = tempfile::tempdir().unwrap();
        let [certificate, key] = ["tls.crt", "tls.key"].map(|name| directory.path().join(name));
        std::fs::write(&certificate, own.cert.pem()).unwrap();
        std::fs::write(&key, own.signing_key.serialize_pem()).unwrap();
        let files = process::tls::CertificateFiles::open(&certificate, &key).unwrap();
        let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
        let url = format!("https://{}/api", listener.local_addr().unwrap());
        let server = process::http_server::HttpServer::new(listener, axum::Router::new());
        tokio::spawn(
            server.with_tls(files.resolver().server_config()).serve(std::future::pending()),
        );
        let call = async |ca_file: &str| {
            let slack = ["--slack-token-file=token", "--slack-api-url", &url];
            let flags =
                parsed(&[&slack[..], &["--consul-http-addr=0", "--ca-file", ca_file]].concat());
            let integrations = flags.settled().and_then(|flags| flags.integrations());
            let client = integrations.map_err(|it| it.to_string())?.slack.unwrap().workspace.client;
            let request = http::Request::get(&url).body("").unwrap();
            client.send(request, Duration::from_secs(60)).await.map_err(|it| it.to_string())
        };
        call(certificate.to_str().unwrap()).await.unwrap();
        let unknown = call("").await.unwrap_err();
        assert!(unknown.contains("unknown authority"), "{unknown}");
        assert!(call(key.to_str().unwrap()).await.unwrap_err().starts_with("--ca-file: "));
    }

    #[test]
    fn a_url_without_a_webhook_is_refused() {
        let error = parsed(&["--webhook-url=https://192.0.2.7:9443"]).settled().unwrap_err();
        assert!(error.to_string().contains("--webhook-bind-address"), "{error}");
    }
}
