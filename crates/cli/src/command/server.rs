//! `sluice server`: the release server.

use std::collections::BTreeSet;
use std::fmt::Display;
use std::future::pending;
use std::net::{IpAddr, SocketAddr};
use std::path::{Path, PathBuf};
use std::time::Duration;

use cluster::{Clock, chain};
use futures::FutureExt;
use process::drain::Drain;
use process::flags::{Address, go};
use process::http_server::HttpServer;
use process::logs::LogFormat;
use process::tls::CertificateFiles;
use release::ReleaseSettings;
use release::links::LinkTemplate;
use release::settings::{ClusterSettings, StageSettings};
use serde::Deserialize;
use serde_json::json;
use server::access::AccessSettings;
use server::http::{Server, ServerSettings};
use server::{Database, Fleet, Releases};
use tokio::net::TcpListener;

use crate::exit::{CommandResult, Exit, Failure};
use crate::out::{Out, PlainFormat};
use crate::release_server::{http_client, origin};

/// Run the release API and its web page
#[derive(clap::Args, Debug)]
#[command(mut_args = |flag| flag.hide_env_values(true))]
pub(crate) struct ServerArgs {
    /// A YAML file with stages, clusters and access
    #[arg(long, env = "SLUICE_SETTINGS", value_name = "FILE")]
    settings: Option<PathBuf>,

    /// An SQLite file, or a postgres:// URL
    #[arg(long, env = "SLUICE_DATABASE", value_name = "LOCATION", default_value = "sluice.db")]
    database: String,

    /// A cluster's name in bedrock.yaml, and its kubeconfig context if that differs; repeatable
    #[arg(long, env = "SLUICE_CLUSTER", value_name = "NAME[=CONTEXT]", value_delimiter = ',')]
    cluster: Vec<String>,

    /// The name in bedrock.yaml of the cluster that this Pod runs in
    #[arg(long, env = "SLUICE_IN_CLUSTER", value_name = "NAME")]
    in_cluster: Option<String>,

    /// The kubeconfig with the clusters' contexts; by default KUBECONFIG or ~/.kube/config
    #[arg(long, env = "SLUICE_KUBECONFIG", value_name = "FILE")]
    kubeconfig: Option<PathBuf>,

    /// A directory with one kubeconfig per cluster, named after it; it may change at any time
    #[arg(long, env = "SLUICE_KUBECONFIG_DIR", value_name = "DIR")]
    kubeconfig_dir: Option<PathBuf>,

    /// Where HTTP or HTTPS is served; loopback only, unless the settings have tokens or issuers
    #[arg(
        long,
        env = "SLUICE_BIND_ADDRESS",
        value_name = "ADDRESS",
        default_value = "127.0.0.1:8088"
    )]
    bind_address: Address,

    /// Serve HTTPS with this certificate chain in PEM; it may be replaced at any time
    #[arg(long, env = "SLUICE_TLS_CERT_FILE", value_name = "FILE", requires = "tls_key_file")]
    tls_cert_file: Option<PathBuf>,

    /// The key of that certificate, in PEM
    #[arg(long, env = "SLUICE_TLS_KEY_FILE", value_name = "FILE", requires = "tls_cert_file")]
    tls_key_file: Option<PathBuf>,

    /// Certificate authorities in PEM to trust besides the system's, for identity providers
    #[arg(long, env = "SLUICE_CA_FILE", value_name = "FILE")]
    ca_file: Option<PathBuf>,

    /// Where people reach the server; by default the bind address
    #[arg(long, env = "SLUICE_URL", value_name = "URL", value_parser = origin)]
    url: Option<String>,

    /// Where operators reach the server; by default --url
    #[arg(long, env = "SLUICE_CALLBACK_URL", value_name = "URL", value_parser = origin)]
    callback_url: Option<String>,

    /// Host names to answer to, besides loopback and those of the two URLs
    #[arg(long, env = "SLUICE_ALLOWED_HOSTS", value_name = "NAMES", value_delimiter = ',')]
    allowed_hosts: Vec<String>,

    /// Where /metrics is served; 0 is off
    #[arg(long, env = "SLUICE_METRICS_BIND_ADDRESS", value_name = "ADDRESS", default_value = "0")]
    metrics_bind_address: Address,

    /// Where /healthz and /readyz are served; 0 is off
    #[arg(
        long,
        env = "SLUICE_HEALTH_PROBE_BIND_ADDRESS",
        value_name = "ADDRESS",
        default_value = "0"
    )]
    health_probe_bind_address: Address,

    /// How long to go on after a stop signal, while clients move to other replicas; by default 5s,
    /// and 0 on loopback
    #[arg(long, env = "SLUICE_SHUTDOWN_DELAY", value_name = "DURATION")]
    #[arg(value_parser = go::duration)]
    shutdown_delay: Option<Duration>,

    /// Time limit for a shutdown, which finishes the requests in flight
    #[arg(long, env = "SLUICE_SHUTDOWN_TIMEOUT", value_name = "DURATION", default_value = "20s")]
    #[arg(value_parser = go::period)]
    shutdown_timeout: Duration,

    /// Log format
    #[arg(long, env = "SLUICE_LOG_FORMAT", value_name = "FORMAT", default_value = "text")]
    log_format: LogFormat,

    /// Log level: error, warn, info, debug, trace, or per module, as in info,server=debug
    #[arg(long, env = "SLUICE_LOG_LEVEL", value_name = "LEVEL", default_value = "info")]
    #[arg(value_parser = process::logs::level)]
    log_level: String,

    /// Output format of the ready message
    #[arg(short, long, value_enum, value_name = "FORMAT", default_value = "text")]
    output: PlainFormat,
}

#[derive(Default, Deserialize)]
#[serde(deny_unknown_fields, default)]
struct SettingsFile {
    stages: Vec<StageSettings>,
    clusters: Vec<ClusterSettings>,
    #[serde(rename = "watchNamespaces")]
    watch_namespaces: Vec<String>,
    links: Vec<LinkTemplate>,
    #[serde(deserialize_with = "release::access_limit::with_value")]
    access: Option<AccessSettings>,
}

/// Runs the server until SIGTERM or SIGINT.
pub(crate) async fn run(flags: &ServerArgs, out: &mut Out) -> CommandResult {
    process::logs::start(flags.log_format, &flags.log_level);
    let open_files = process::open_files::raise_limit();
    let file = flags.settings.as_deref().map(read_settings).transpose()?.unwrap_or_default();
    let access = file.access.clone().unwrap_or_default();
    flags.check_address(&access)?;
    if let Some(warning) = flags.check_sign_in(file.access.as_ref())? {
        tracing::warn!("{warning}");
    }
    process::proxy::warn_of_mistakes();
    let certificate = flags.certificate()?;
    let client = http_client(flags.ca_file.as_deref())?;
    let listener = listen("--bind-address", flags.bind_address).await?;
    let listener = listener.ok_or_else(|| Failure::Usage("--bind-address can't be off".into()))?;
    let metrics = listen("--metrics-bind-address", flags.metrics_bind_address).await?;
    let probes = listen("--health-probe-bind-address", flags.health_probe_bind_address).await?;

    let settings = flags.release_settings(&file, listener.local_addr()?)?;
    let fleet = Fleet::connect(&settings, Clock::system())
        .await
        .map_err(|error| cannot_start(&chain(&error), error.remedy()))?;
    let database = Database::open_with(&flags.database, |name| std::env::var(name).ok()).await;
    let database = database.map_err(|error| {
        cannot_start(&format!("Cannot open the database: {}", chain(&error)), error.remedy())
    })?;
    let releases =
        Releases::new(settings, database, fleet, Clock::system()).await.map_err(|error| {
            cannot_start(&format!("Cannot load the releases: {}", chain(&error)), None)
        })?;
    let settings = ServerSettings { access, allowed_hosts: flags.allowed_hosts.clone() };
    let server =
        Server::with(releases, settings, &client).map_err(failed)?.with_open_files(open_files);

    let shutdown = process::signals::shutdown()?;
    let url = &server.releases.settings().public_url;
    let mut ready = json!({"url": url});
    for (name, listener, router) in [
        ("metrics", metrics, process::metrics::router(server.registry().into())),
        ("probes", probes, server.probes()),
    ] {
        let Some(listener) = listener else { continue };
        ready[name] = json!(format!("http://{}", listener.local_addr()?));
        tokio::spawn(HttpServer::new(listener, router).serve(pending()));
    }
    match flags.output {
        PlainFormat::Text => out.line(&format!("ready: release API and page at {url}"))?,
        format => out.change(format.into(), &ready)?,
    }
    serve(&server, listener, certificate, shutdown, flags).await
}

async fn serve(
    server: &Server,
    listener: TcpListener,
    certificate: Option<CertificateFiles>,
    signal: impl Future<Output = ()> + Send + 'static,
    flags: &ServerArgs,
) -> CommandResult {
    let drain = Drain::new(flags.shutdown_delay, !listener.local_addr()?.ip().is_loopback());
    let limits = server.clone();
    let mut http = HttpServer::new(listener, server.router())
        .with_drain(&drain)
        .with_limit(move || limits.most_connections());
    if let Some(files) = certificate {
        http = http.with_tls(files.resolver().server_config());
        tokio::spawn(files.follow());
    }
    let (shutdown, limit) = (drain.after(signal).shared(), flags.shutdown_timeout);
    let work = async {
        let writing = server.releases.clone().run(shutdown.clone());
        let serving = http.serve(shutdown.clone().map(|()| server.stop()));
        tokio::join!(serving, writing);
        server.releases.database().close().await;
        Ok(Exit::Done)
    };
    tokio::select! { biased;
        ended = work => ended,
        () = shutdown.clone().then(|()| tokio::time::sleep(limit)) => {
            Err(failed(process::drain::StopTimedOut(limit)))
        }
    }
}

impl ServerArgs {
    fn check_address(&self, access: &AccessSettings) -> Result<(), Failure> {
        let problem = match self.bind_address {
            Address::Off => return Ok(()),
            Address::At(address) if address.ip().is_loopback() => return Ok(()),
            _ if !access.requires_sign_in() => {
                "anybody could release; add access.tokens or access.issuers to --settings"
            }
            _ if self.url.is_none() => "give --url too, for links and callbacks",
            _ => return Ok(()),
        };
        Err(Failure::Usage(format!(
            "--bind-address={} is not loopback: {problem}",
            self.bind_address
        )))
    }

    /// A proxy can open a server on loopback to everybody. Returns a warning if that may be meant.
    fn check_sign_in(&self, access: Option<&AccessSettings>) -> Result<Option<String>, Failure> {
        if access.is_some_and(AccessSettings::requires_sign_in) {
            return Ok(None);
        }
        let is_local = |name: &&String| {
            let url = name.trim().parse::<http::Uri>().unwrap_or_default();
            let host = url.host().unwrap_or_default().trim_matches(['[', ']']);
            host == "localhost" || host.parse().is_ok_and(|ip: IpAddr| ip.is_loopback())
        };
        let public = self.url.iter().chain(&self.allowed_hosts).find(|name| !is_local(name));
        let problem = "the settings have no access.tokens or access.issuers, so nobody signs in";
        match public {
            Some(name) if access.is_some_and(AccessSettings::is_left_empty) => {
                Err(Failure::Usage(format!(
                    "{problem}, and anybody could release through {name}; add one, or remove \
                     access if a proxy keeps strangers out"
                )))
            }
            Some(name) => {
                Ok(Some(format!("{problem}: whoever reaches {name} is an administrator")))
            }
            None => Ok(access.map(|_| format!("{problem}: every local user is an administrator"))),
        }
    }

    fn certificate(&self) -> Result<Option<CertificateFiles>, Failure> {
        let (Some(certificate), Some(key)) = (&self.tls_cert_file, &self.tls_key_file) else {
            return Ok(None);
        };
        // Links and the security of cookies follow the URL.
        if let Some(url) = self.url.as_ref().filter(|url| url.starts_with("http:")) {
            let problem = "with --tls-cert-file the server speaks only HTTPS; write https://";
            return Err(Failure::Usage(format!("--url={url}: {problem}")));
        }
        let files = CertificateFiles::open(certificate, key);
        files.map(Some).map_err(|error| failed(format!("cannot serve TLS: {error}")))
    }

    fn release_settings(
        &self,
        file: &SettingsFile,
        bound: SocketAddr,
    ) -> Result<ReleaseSettings, Failure> {
        let mut clusters = file.clusters.clone();
        let mut seen = BTreeSet::new();
        for flag in &self.cluster {
            let (name, context) = flag.split_once('=').unwrap_or((flag, flag));
            if name.is_empty() || !seen.insert(name) {
                return Err(Failure::Usage(format!(
                    "--cluster {flag}: give each cluster a name of its own"
                )));
            }
            named(&mut clusters, name).context = Some(context.to_owned());
        }
        if let Some(name) = &self.in_cluster {
            named(&mut clusters, name).in_cluster = true;
        }
        if clusters.is_empty() && self.kubeconfig_dir.is_none() {
            let remedy =
                "give --cluster NAME=CONTEXT, --in-cluster, --kubeconfig-dir or --settings";
            return Err(Failure::Usage(format!("no cluster to release to: {remedy}")));
        }
        let scheme = if self.tls_cert_file.is_some() { "https" } else { "http" };
        let defaults =
            ReleaseSettings::new(self.url.as_ref().unwrap_or(&format!("{scheme}://{bound}")));
        let settings = ReleaseSettings {
            callback_url: self.callback_url.clone(),
            stages: if file.stages.is_empty() { defaults.stages } else { file.stages.clone() },
            clusters,
            kubeconfig: self.kubeconfig.clone(),
            kubeconfig_directory: self.kubeconfig_dir.clone(),
            watch_namespaces: file.watch_namespaces.clone(),
            links: file.links.clone(),
            ..defaults
        };
        settings.check().map_err(failed)?;
        Ok(settings)
    }
}

/// Finds or adds a cluster, so that a flag can complete an entry of the settings file.
fn named<'a>(clusters: &'a mut Vec<ClusterSettings>, name: &str) -> &'a mut ClusterSettings {
    let index = clusters.iter().position(|cluster| cluster.name == name).unwrap_or_else(|| {
        clusters.push(ClusterSettings { name: name.to_owned(), ..ClusterSettings::default() });
        clusters.len() - 1
    });
    &mut clusters[index]
}

fn read_settings(path: &Path) -> Result<SettingsFile, Failure> {
    crate::settings_file::read(path)
        .map_err(|error| failed(format!("--settings {}: {error}", path.display())))
}

async fn listen(flag: &str, address: Address) -> Result<Option<TcpListener>, Failure> {
    address.listen().await.map_err(|error| {
        failed(format!("{flag}={address}: cannot listen: {error}; give another address"))
    })
}

fn cannot_start(cause: &str, remedy: Option<&str>) -> Failure {
    failed(remedy.map_or_else(|| format!("{cause}."), |remedy| format!("{cause}. {remedy}")))
}

fn failed(error: impl Display) -> Failure {
    Failure::Failed(error.to_string())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::testing::flags;

    const MANUAL: &str = include_str!("../../../../docs/releases/server.md");

    fn documented_settings() -> SettingsFile {
        let blocks = MANUAL.split("```").filter_map(|block| block.strip_prefix("yaml\n"));
        serde_saphyr::from_str(&blocks.collect::<String>()).unwrap()
    }

    #[test]
    fn mistakes_in_stages_and_clusters_stop_the_start() {
        let settings = |flag, file: &SettingsFile| {
            flags::<ServerArgs>(&[flag]).release_settings(file, ([127, 0, 0, 1], 8088).into())
        };
        assert!(settings("--cluster=a", &documented_settings()).is_ok());
        for (flag, text, expected) in [
            ("--cluster=a", "stages: [{name: dev}, {name: dev}]", "stages[1].name"),
            ("--cluster=a", "stages: [{name: Prod}]", "stages[0].name"),
            ("--cluster=a", "stages: [{name: prod, clusters: [b]}]", "matches no cluster"),
            ("--kubeconfig-dir=d", "stages: [{name: prod, clusters: [b, '*-1']}]", "*-1"),
            ("--cluster=a", "clusters: [{name: a, namespace: a/b}]", "clusters[0].namespace"),
            ("--cluster=a", "clusters: [{name: ''}]", "clusters[0].name"),
            ("--cluster=a", r#"clusters: [{name: a, userContext: "a\n"}]"#, "[0].userContext"),
            ("--cluster=a", "links: [{label: a, url: 'https://a/${node}'}]", "links[0].url"),
            ("--cluster=a", "links: [{label: '', url: 'https://a'}]", "links[0].label"),
            ("--cluster=a", "watchNamespaces: ['shop-*']", "watchNamespaces: \"shop-*"),
            ("--cluster=a", "clusters: [{name: a, watchNamespaces: [A]}]", "[0].watchNamespaces"),
            ("--cluster==a", "{}", "--cluster =a"),
            ("--cluster=a=x,a=y", "{}", "--cluster a=y"),
        ] {
            let error = settings(flag, &serde_saphyr::from_str(text).unwrap()).unwrap_err();
            assert!(error.to_string().contains(expected), "{error}");
        }
    }

    #[test]
    fn a_limit_without_a_value_stops_the_start_with_its_line() {
        let role = |key| {
            format!(
                "access:\n  tokens:\n  - name: a\n    file: a\n    roles:\n    - role: view\n      {key}"
            )
        };
        let file = tempfile::NamedTempFile::new().unwrap();
        for (text, line) in [
            ("stages:\n- name: prod\n  clusters:\n  # - us-1\n- name: dev\n".to_owned(), 3),
            (role("stages:\n      # - dev\n"), 7),
            (role("services: ~\n"), 7),
            ("stages: []\naccess:\n  # tokens: []\n".to_owned(), 2),
            ("access:\n  tokens:\n  contact: us\n".to_owned(), 2),
            ("access:\n  contact: us\n  issuers: null\n".to_owned(), 3),
        ] {
            std::fs::write(&file, &text).unwrap();
            let error = read_settings(file.path()).err().expect(&text).to_string();
            assert!(error.contains("has no value"), "{text}{error}");
            assert!(error.contains(&format!("line {line},")), "{text}{error}");
        }
    }

    #[test]
    fn an_empty_access_section_is_never_silent_and_never_public() {
        let (local, public) = ("--url=http://[::1]:8088", "--url=https://a.invalid");
        for (text, flag, expected) in [
            ("{}", local, "quiet"),
            ("{}", public, "warns"),
            ("access: {}", local, "warns"),
            ("access: {tokens: []}", "--allowed-hosts=localhost:80", "warns"),
            ("access: {behindProxy: true}", public, "warns"),
            ("access: {}", public, "refuses"),
            ("access: {contact: us, tokens: []}", public, "refuses"),
            ("access: {issuers: []}", "--allowed-hosts=a.invalid", "refuses"),
            ("access: {issuers: [], tokens: [{name: a, file: a, roles: []}]}", public, "quiet"),
        ] {
            let file: SettingsFile = serde_saphyr::from_str(text).unwrap();
            let found = match flags::<ServerArgs>(&[flag]).check_sign_in(file.access.as_ref()) {
                Ok(None) => "quiet",
                Ok(Some(_)) => "warns",
                Err(_) => "refuses",
            };
            assert_eq!(found, expected, "{text} {flag}");
        }
    }

    #[test]
    fn leaving_loopback_needs_sign_in_and_a_url() {
        let (open, closed) = (AccessSettings::default(), documented_settings().access.unwrap());
        let allowed = |arguments: &[&str], access| {
            flags::<ServerArgs>(arguments).check_address(access).is_ok()
        };
        assert!(allowed(&[], &open));
        for address in ["--bind-address=:8088", "--bind-address=0.0.0.0:8088"] {
            assert!(!allowed(&[address, "--url=https://a.invalid"], &open));
            assert!(!allowed(&[address], &closed));
            assert!(allowed(&[address, "--url=https://a.invalid"], &closed));
        }
    }
}
