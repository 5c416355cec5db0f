//! The flags that say where checks get their data. `sluice check` has them too.

use std::collections::BTreeMap;

use clap::Args;
use outbound::{Client, ExtraRoots};
use sources::{Hooks, Provider, Sources};

use super::providers::{self, PrometheusSettings};
use crate::Error;

const PROVIDERS: &str = "--metric-providers";

/// How to reach the metric providers, and which hosts checks may call.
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

    /// YAML file with more metric providers by name: Prometheus servers and Datadog
    #[arg(long, env = "SLUICE_METRIC_PROVIDERS", value_name = "FILE")]
    metric_providers: Option<String>,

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
        let hooks =
            client.map_err(|error| invalid("TLS", error))?.map(|it| Hooks::new(it, allowed));
        let cluster = (!cluster_name.is_empty()).then(|| cluster_name.to_owned());
        Ok(Sources { providers: self.providers(roots)?, hooks, cluster })
    }

    /// Those of the file, and the one that the other flags describe.
    fn providers(&self, roots: &ExtraRoots) -> Result<BTreeMap<String, Provider>, Error> {
        let file = given(self.metric_providers.as_ref()).map(|path| providers::read(path, roots));
        let mut all =
            file.transpose().map_err(|problem| invalid(PROVIDERS, problem))?.unwrap_or_default();
        let Some(url) = given(self.prometheus_url.as_ref()) else { return Ok(all) };
        let settings = self.prometheus(url);
        let provider = settings.provider(None, self.stand_in.clone(), roots);
        let provider = provider.map_err(|(setting, problem)| invalid(setting.flag, problem))?;
        match all.insert(Provider::PROMETHEUS.to_owned(), provider) {
            None => Ok(all),
            Some(_) => Err(invalid(
                PROVIDERS,
                "it has a provider prometheus, so leave out --prometheus-url",
            )),
        }
    }

    fn prometheus(&self, url: &str) -> PrometheusSettings {
        let value = |flag: &Option<String>| given(flag.as_ref()).map(str::to_owned);
        PrometheusSettings {
            url: url.to_owned(),
            token_file: value(&self.prometheus_token_file),
            basic_auth_file: value(&self.prometheus_basic_auth_file),
            headers: self
                .prometheus_header
                .iter()
                .filter(|it| !it.trim().is_empty())
                .cloned()
                .collect(),
            cluster_label: value(&self.prometheus_cluster_label),
            ca_file: value(&self.prometheus_ca_file),
            client_cert: value(&self.prometheus_client_cert),
            client_key: value(&self.prometheus_client_key),
        }
    }
}

/// An empty environment variable counts as unset.
fn given(value: Option<&String>) -> Option<&str> {
    value.map(String::as_str).filter(|value| !value.is_empty())
}

fn invalid(name: &'static str, problem: impl std::fmt::Display) -> Error {
    Error::Setting { name, problem: problem.to_string() }
}

#[cfg(test)]
mod tests {
    use jiff::{SignedDuration, Timestamp};
    use rustls::pki_types::PrivateKeyDer;
    use rustls::server::WebPkiClientVerifier;
    use sources::Range;

    use super::*;
    use crate::flags::tests::parsed;

    const URL: &str = "--prometheus-url";
    const TOKEN: &str = "--prometheus-token-file";
    const BASIC: &str = "--prometheus-basic-auth-file";
    const CA: &str = "--prometheus-ca-file";
    const CERT: &str = "--prometheus-client-cert";
    const KEY: &str = "--prometheus-client-key";
    const CLUSTER_LABEL: &str = "--prometheus-cluster-label";

    fn prometheus(arguments: &[&str], url: &str) -> sources::Prometheus {
        let settings = parsed(arguments).checks.prometheus(url);
        settings.client(None, None, &ExtraRoots::default()).map_err(|(_, problem)| problem).unwrap()
    }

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
            assert_eq!(with("").unwrap().providers.is_empty(), flag == URL);
        }
        let both = sources(&[URL, "http://prometheus.invalid", TOKEN, "a", BASIC, "b"]);
        assert!(both.unwrap_err().contains("either"));
    }

    #[test]
    fn a_file_names_more_providers_and_its_mistakes_have_their_place() {
        let directory = tempfile::tempdir().unwrap();
        let path = directory.path().join("providers.yaml").display().to_string();
        let with = |text: &str| {
            std::fs::write(&path, text).unwrap();
            sources(&[URL, "http://prometheus.invalid", PROVIDERS, &path])
        };
        let keys = "apiKeyFile: ../../rustfmt.toml, applicationKeyFile: ../../rustfmt.toml";
        let key = directory.path().join("key").display().to_string();
        std::fs::write(&key, "sesame\n").unwrap();
        let good = format!(
            "\u{feff}thanos:\r\n  prometheus: {{url: 'http://a.invalid', clusterLabel: c, headers: [A=1]}}\r\n\
             datadog:\r\n  datadog: {{apiKeyFile: {key}, applicationKeyFile: {key}}}\r\n"
        );
        let found = with(&good).unwrap().providers;
        assert_eq!(Vec::from_iter(found.keys()), ["datadog", "prometheus", "thanos"]);
        assert_eq!(found["thanos"].cluster_label.as_deref(), Some("c"));
        assert_eq!(with("# none\n").unwrap().providers.len(), 1);
        for (text, problem) in [
            (
                "a: {prometheus: {url: 'http://open:sesame@a.invalid'}}",
                "a.prometheus.url: it cannot have a user; use basicAuthFile",
            ),
            (
                "a: {prometheus: {url: 'http://a.invalid', tokenFile: no/such}}",
                "a.prometheus.tokenFile: cannot read",
            ),
            ("a: {prometheus: {url: 'http://a.invalid', token: sesame}}", "unknown field `token`"),
            (
                "a: {prometheus: {url: 'http://a.invalid', headers: {Key: sesame}}}",
                "a.prometheus.headers",
            ),
            ("a: {newrelic: {}}", "unknown field `newrelic`"),
            ("a: {}", "a: needs either prometheus or datadog"),
            ("A_b: {prometheus: {url: 'http://a.invalid'}}", "is no DNS label"),
            (
                "a: {datadog: {apiKeyFile: no/such, applicationKeyFile: no/such}}",
                "a.datadog.apiKeyFile: cannot read",
            ),
            (
                &format!("a: {{datadog: {{url: datadoghq.eu, {keys}}}}}"),
                "a.datadog.url: expected http",
            ),
            ("prometheus: {prometheus: {url: 'http://a.invalid'}}", "leave out --prometheus-url"),
            ("- a", "must be a map from names to providers"),
        ] {
            let error = with(text).unwrap_err();
            assert!(error.starts_with(PROVIDERS) && error.contains(problem), "{error}");
            assert!(!error.contains("sesame"), "{error}");
        }
    }

    #[test]
    fn headers_are_repeated_or_on_lines_of_their_own() {
        let headers = ["--prometheus-header=A=1,2\nB=2", "--prometheus-header=C=3"];
        assert_eq!(prometheus(&headers, "http://prometheus.invalid").headers.len(), 3);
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
            let prometheus = prometheus(flags, &url);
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
