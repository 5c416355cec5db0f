//! The flags that say where checks get their data. `sluice check` has them too.

use std::sync::Arc;

use clap::Args;
use outbound::{Client, Connection, ExtraRoots, Secret};
use sources::{Cluster, Credentials, MetricProvider, Prometheus, Sources, Urls};
use url::Url;

use crate::Error;

const URL: &str = "--prometheus-url";
const TOKEN: &str = "--prometheus-token-file";
const BASIC: &str = "--prometheus-basic-auth-file";
const CA: &str = "--prometheus-ca-file";
const CERT: &str = "--prometheus-client-cert";
const KEY: &str = "--prometheus-client-key";
const CLUSTER_LABEL: &str = "--prometheus-cluster-label";

/// How to reach Prometheus, and which hosts checks may call.
#[derive(Debug, Clone, Default, Args)]
pub struct CheckFlags {
    /// Prometheus for the queries of checks, as in http://prometheus.monitoring:9090; it may have a path
    #[arg(long, env = "SLUICE_PROMETHEUS_URL", value_name = "URL", hide_env_values = true)]
    prometheus_url: Option<String>,

    /// File with a bearer token for Prometheus, read again when it changes
    #[arg(long, env = "SLUICE_PROMETHEUS_TOKEN_FILE", value_name = "FILE")]
    prometheus_token_file: Option<String>,

    /// File with USER:PASSWORD for Prometheus, read again when it changes
    #[arg(long, env = "SLUICE_PROMETHEUS_BASIC_AUTH_FILE", value_name = "FILE")]
    prometheus_basic_auth_file: Option<String>,

    /// Header for Prometheus, as in X-Scope-OrgID=$namespace; repeat it, or give one on each line
    #[arg(
        long,
        env = "SLUICE_PROMETHEUS_HEADER",
        value_name = "NAME=VALUE",
        value_delimiter = '\n',
        hide_env_values = true
    )]
    prometheus_header: Vec<String>,

    /// Label that tells clusters apart in a shared Prometheus; $pods then selects this cluster by it
    #[arg(long, env = "SLUICE_PROMETHEUS_CLUSTER_LABEL", value_name = "LABEL")]
    prometheus_cluster_label: Option<String>,

    /// The only certificate authorities to trust for Prometheus, in PEM
    #[arg(long, env = "SLUICE_PROMETHEUS_CA_FILE", value_name = "FILE")]
    prometheus_ca_file: Option<String>,

    /// Client certificate for Prometheus
    #[arg(long, env = "SLUICE_PROMETHEUS_CLIENT_CERT", value_name = "FILE")]
    prometheus_client_cert: Option<String>,

    /// Key of that certificate
    #[arg(long, env = "SLUICE_PROMETHEUS_CLIENT_KEY", value_name = "FILE")]
    prometheus_client_key: Option<String>,

    /// Hosts that the url of a check may name, as in smoke.example,10.0.0.7:8080; without it none
    #[arg(long, env = "SLUICE_CHECK_ALLOW", value_name = "HOSTS", value_delimiter = ',')]
    check_allow: Vec<String>,

    #[arg(skip)]
    stand_in: Option<Client>,
}

impl CheckFlags {
    /// Flags that ignore the environment: queries go to `stand_in` or nowhere.
    pub fn isolated(stand_in: Option<Client>) -> Self {
        let prometheus_url = stand_in.is_some().then(|| "http://prometheus.invalid".to_owned());
        Self { prometheus_url, stand_in, ..Self::default() }
    }

    /// The clients for checks, which trust `roots` besides the system's. Makes no request.
    ///
    /// # Errors
    /// A value is invalid, or a file cannot be read.
    pub fn sources(&self, cluster_name: &str, roots: &ExtraRoots) -> Result<Sources, Error> {
        let allowed = super::allowed_hosts("--check-allow", &self.check_allow)?;
        // A client of its own, which does not show the client certificate.
        let client = (!allowed.is_empty()).then(|| Client::trusting(roots)).transpose();
        let urls = client.map_err(|error| invalid("TLS", error))?.map(|it| Urls::new(it, allowed));
        let cluster = self.cluster(cluster_name)?;
        Ok(Sources { metrics: self.provider(roots)?, urls, cluster })
    }

    /// The store of metrics that the flags name.
    fn provider(&self, roots: &ExtraRoots) -> Result<Option<Arc<dyn MetricProvider>>, Error> {
        let Some(url) = given(self.prometheus_url.as_ref()) else { return Ok(None) };
        Ok(Some(Arc::new(self.prometheus(url, roots)?)))
    }

    fn cluster(&self, name: &str) -> Result<Cluster, Error> {
        let label = given(self.prometheus_cluster_label.as_ref());
        let is_odd = |label: &&str| {
            label.starts_with(|c: char| c.is_ascii_digit())
                || label.contains(|c: char| !c.is_ascii_alphanumeric() && c != '_')
        };
        if let Some(label) = label.filter(is_odd) {
            let remedy = "write one such as k8s_cluster, and give its value in --cluster-name";
            return Err(invalid(CLUSTER_LABEL, format!("{label:?} is no label's name; {remedy}")));
        }
        let name = (!name.is_empty()).then(|| name.to_owned());
        Ok(Cluster { name, label: label.map(str::to_owned) })
    }

    fn prometheus(&self, url: &str, roots: &ExtraRoots) -> Result<Prometheus, Error> {
        let url = Url::parse(url).ok().filter(|url| matches!(url.scheme(), "http" | "https"));
        // The value stays out of the messages, because it may hold a password.
        let url = url.ok_or_else(|| invalid(URL, "expected http(s)://HOST[:PORT][/PATH]"))?;
        if !url.username().is_empty() || url.password().is_some() {
            return Err(invalid(URL, format!("it cannot have a user; use {BASIC}")));
        }
        let client = self.stand_in.clone().map_or_else(|| self.client(roots), Ok)?;
        let mut prometheus = Prometheus::new(client, url);
        prometheus.credentials = self.credentials()?;
        let headers = self.prometheus_header.iter().filter(|it| !it.trim().is_empty());
        let headers: Result<_, &str> = headers.map(|it| it.parse()).collect();
        prometheus.headers = headers.map_err(|problem| invalid("--prometheus-header", problem))?;
        Ok(prometheus)
    }

    fn credentials(&self) -> Result<Option<Credentials>, Error> {
        let files = [&self.prometheus_token_file, &self.prometheus_basic_auth_file];
        let (name, credentials) = match files.map(|it| given(it.as_ref()).map(Secret::file)) {
            [None, None] => return Ok(None),
            [Some(token), None] => (TOKEN, Credentials::Bearer(token)),
            [None, Some(pair)] => (BASIC, Credentials::Basic(pair)),
            [Some(_), Some(_)] => return Err(invalid(TOKEN, format!("give either it or {BASIC}"))),
        };
        credentials.header().map_err(|problem| invalid(name, problem))?;
        Ok(Some(credentials))
    }

    fn client(&self, roots: &ExtraRoots) -> Result<Client, Error> {
        let authorities = pem(CA, self.prometheus_ca_file.as_ref())?.unwrap_or_default();
        let mut connection =
            Connection { roots: authorities, extra_roots: roots.clone(), ..Connection::default() };
        let client = Client::with(&connection).map_err(|error| invalid(CA, error))?;
        let certificate = pem(CERT, self.prometheus_client_cert.as_ref())?;
        connection.identity = match (certificate, pem(KEY, self.prometheus_client_key.as_ref())?) {
            (None, None) => return Ok(client),
            (Some(certificate), Some(key)) => Some([certificate, key].concat()),
            (Some(_), None) => return Err(invalid(CERT, format!("it needs {KEY}"))),
            (None, Some(_)) => return Err(invalid(KEY, format!("it needs {CERT}"))),
        };
        Client::with(&connection).map_err(|error| invalid(CERT, format!("with {KEY}: {error}")))
    }
}

/// An empty environment variable counts as unset.
fn given(value: Option<&String>) -> Option<&str> {
    value.map(String::as_str).filter(|value| !value.is_empty())
}

/// Ends with a line break, so that files can be concatenated.
fn pem(name: &'static str, path: Option<&String>) -> Result<Option<Vec<u8>>, Error> {
    let Some(path) = given(path) else { return Ok(None) };
    match outbound::text::read(path.as_ref()) {
        Ok(text) => Ok(Some((text + "\n").into_bytes())),
        Err(error) => Err(invalid(name, format!("cannot read {path}: {error}"))),
    }
}

fn invalid(name: &'static str, problem: impl std::fmt::Display) -> Error {
    Error::Setting { name, problem: problem.to_string() }
}

#[cfg(test)]
mod tests {
    use jiff::{SignedDuration, Timestamp};
    use sources::Range;
    use rustls::pki_types::PrivateKeyDer;
    use rustls::server::WebPkiClientVerifier;

    use super::*;
    use crate::flags::tests::parsed;

    fn sources(arguments: &[&str]) -> Result<Sources, String> {
        parsed(arguments).checks.sources("", &ExtraRoots::default()).map_err(|it| it.to_string())
    }

    #[test]
    fn a_bad_value_stops_the_start_without_being_shown_and_an_empty_one_is_unset() {
        for (flag, value, problem) in [
            (URL, "sesame:9090", "expected http(s)://"),
            (URL, "http://open:sesame@prometheus.invalid", BASIC),
            (TOKEN, "no/such", "cannot read"),
            (BASIC, "../../.gitignore", "USER:PASSWORD"),
            ("--prometheus-header", "X-Key: sesame", "NAME=VALUE"),
            (CLUSTER_LABEL, "cluster=eu", "its value in --cluster-name"),
            (CA, "Cargo.toml", "no PEM certificate"),
            (CERT, "Cargo.toml", KEY),
            (KEY, "Cargo.toml", CERT),
            ("--check-allow", "*.example", "wildcard"),
        ] {
            let with = |value| sources(&[URL, "http://prometheus.invalid", flag, value]);
            let error = with(value).unwrap_err();
            assert!(error.starts_with(flag) && error.contains(problem), "{error}");
            assert!(!error.contains("sesame"), "{error}");
            assert_eq!(with("").unwrap().metrics.is_some(), flag != URL);
        }
        let both = sources(&[URL, "http://prometheus.invalid", TOKEN, "a", BASIC, "b"]);
        assert!(both.unwrap_err().contains("either"));
    }

    #[test]
    fn headers_are_repeated_or_on_lines_of_their_own() {
        let headers = ["--prometheus-header=A=1,2\nB=2", "--prometheus-header=C=3"];
        let flags = parsed(&headers).checks;
        let prometheus = flags.prometheus("http://prometheus.invalid", &ExtraRoots::default());
        assert_eq!(prometheus.unwrap().headers.len(), 3);
    }

    #[tokio::test]
    async fn a_server_that_asks_for_a_client_certificate_gets_it() {
        let _ = rustls::crypto::ring::default_provider().install_default();
        let own = rcgen::generate_simple_self_signed(["127.0.0.1".to_owned()]).unwrap();
        let directory = tempfile::tempdir().unwrap();
        let [certificate, key] =
            [("tls.crt", own.cert.pem()), ("tls.key", own.signing_key.serialize_pem())].map(
                |(name, pem)| {
                    std::fs::write(directory.path().join(name), pem).unwrap();
                    directory.path().join(name).display().to_string()
                },
            );
        let mut clients = rustls::RootCertStore::empty();
        clients.add(own.cert.der().clone()).unwrap();
        let config = rustls::ServerConfig::builder()
            .with_client_cert_verifier(
                WebPkiClientVerifier::builder(clients.into()).build().unwrap(),
            )
            .with_single_cert(
                vec![own.cert.der().clone()],
                PrivateKeyDer::Pkcs8(own.signing_key.serialize_der().into()),
            );
        let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
        let url = format!("https://{}", listener.local_addr().unwrap());
        let empty = r#"{"status": "success", "data": {"resultType": "matrix", "result": []}}"#;
        let router = axum::Router::new().fallback(async move || empty);
        let server = process::http_server::HttpServer::new(listener, router);
        tokio::spawn(server.with_tls(config.unwrap()).serve(std::future::pending()));
        let ask = async |flags: &[&str]| {
            let prometheus = sources(&[&[URL, &url], flags].concat()).unwrap().metrics.unwrap();
            let (at, step) = (Timestamp::UNIX_EPOCH, SignedDuration::from_secs(1));
            let range = Range { start: at, end: at, step };
            format!("{:?}", prometheus.query_range("shop", "up", range).await)
        };
        let all = [CA, &certificate, CERT, &certificate, KEY, &key];
        assert!(ask(&all).await.starts_with("Series"));
        assert!(ask(&all[..2]).await.starts_with("Unreachable"));
        assert!(ask(&all[2..]).await.contains("unknown authority"));
    }
}
