//! The settings of metric providers, from the file of `--metric-providers` or from flags. No error quotes a value
//! that may be a secret.

use std::collections::BTreeMap;
use std::sync::Arc;

use outbound::{Client, Connection, ExtraRoots, Secret};
use resources::label::is_dns_label;
use serde::Deserialize;
use serde_json::Value;
use sources::{Credentials, Datadog, Prometheus, Provider};
use url::Url;

const DATADOG_URL: &str = "https://api.datadoghq.com";

/// A setting of a Prometheus, by both its names.
#[derive(Clone, Copy)]
pub(super) struct Setting {
    pub(super) flag: &'static str,
    field: &'static str,
}

const URL: Setting = Setting { flag: "--prometheus-url", field: "url" };
const TOKEN: Setting = Setting { flag: "--prometheus-token-file", field: "tokenFile" };
const BASIC: Setting = Setting { flag: "--prometheus-basic-auth-file", field: "basicAuthFile" };
const HEADERS: Setting = Setting { flag: "--prometheus-header", field: "headers" };
const CA: Setting = Setting { flag: "--prometheus-ca-file", field: "caFile" };
const CERT: Setting = Setting { flag: "--prometheus-client-cert", field: "clientCert" };
const KEY: Setting = Setting { flag: "--prometheus-client-key", field: "clientKey" };
const CLUSTER_LABEL: Setting =
    Setting { flag: "--prometheus-cluster-label", field: "clusterLabel" };

type Invalid = (Setting, String);

/// An entry of the file, with one of its fields.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Entry {
    prometheus: Option<PrometheusSettings>,
    datadog: Option<DatadogSettings>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub(super) struct PrometheusSettings {
    pub(super) url: String,
    pub(super) token_file: Option<String>,
    pub(super) basic_auth_file: Option<String>,
    /// Each is `NAME=VALUE`.
    #[serde(default)]
    pub(super) headers: Vec<String>,
    pub(super) cluster_label: Option<String>,
    pub(super) ca_file: Option<String>,
    pub(super) client_cert: Option<String>,
    pub(super) client_key: Option<String>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
struct DatadogSettings {
    url: Option<String>,
    api_key_file: String,
    application_key_file: String,
    cluster_label: Option<String>,
}

/// The providers of a file, by name. Makes no request.
pub(super) fn read(path: &str, roots: &ExtraRoots) -> Result<BTreeMap<String, Provider>, String> {
    let text = outbound::text::read(path.as_ref())
        .map_err(|error| format!("cannot read {path}: {error}"))?;
    let no_map = || format!("{path} must be a map from names to providers");
    let documents = resources::parse(&text).map_err(|error| match error {
        resources::ParseError::NotAnObject { .. } => no_map(),
        // The lines after the first quote the file.
        _ => format!("{path}: {}", error.to_string().lines().next().unwrap_or_default()),
    })?;
    let mut all = BTreeMap::new();
    for document in documents {
        let Value::Object(entries) = document else {
            return Err(no_map());
        };
        for (name, entry) in entries {
            let provider = provider(&name, entry, roots)
                .map_err(|problem| format!("{path}: {name}{problem}"))?;
            all.insert(name, provider);
        }
    }
    Ok(all)
}

/// The error continues the path that begins with `name`.
fn provider(name: &str, entry: Value, roots: &ExtraRoots) -> Result<Provider, String> {
    if !is_dns_label(name) {
        return Err(" is no DNS label; use lower-case letters, digits and inner dashes".to_owned());
    }
    let entry: Entry = serde_path_to_error::deserialize(entry).map_err(|error| {
        let (path, words) = (error.path().to_string(), error.inner().to_string());
        let words =
            if words.starts_with("invalid") { "has the wrong type".to_owned() } else { words };
        format!("{}: {words}", if path == "." { String::new() } else { format!(".{path}") })
    })?;
    match (entry.prometheus, entry.datadog) {
        (Some(it), None) => it
            .provider(Some(name), None, roots)
            .map_err(|(setting, problem)| format!(".prometheus.{}: {problem}", setting.field)),
        (None, Some(it)) => {
            it.provider(roots).map_err(|(field, problem)| format!(".datadog.{field}: {problem}"))
        }
        _ => Err(": needs either prometheus or datadog".to_owned()),
    }
}

impl DatadogSettings {
    fn provider(self, roots: &ExtraRoots) -> Result<Provider, (&'static str, String)> {
        let url = address(self.url.as_deref().unwrap_or(DATADOG_URL)).map_err(|it| ("url", it))?;
        if url.authority().contains('@') {
            return Err(("url", "it cannot have a user".to_owned()));
        }
        let key = |field, path: &str| {
            let secret = Secret::file(path);
            secret.header("").map(|_| secret).map_err(|error| (field, error.to_string()))
        };
        let api_key = key("apiKeyFile", &self.api_key_file)?;
        let application_key = key("applicationKeyFile", &self.application_key_file)?;
        let cluster_label = label(self.cluster_label, "_-./").map_err(|it| ("clusterLabel", it))?;
        let client = Client::trusting(roots).map_err(|error| ("url", error.to_string()))?;
        Ok(Provider {
            client: Arc::new(Datadog::new(client, url, api_key, application_key)),
            cluster_label,
        })
    }
}

impl PrometheusSettings {
    /// `name` is its name in the file, and `None` for the flags. Requests go to `stand_in`, if there is one.
    pub(super) fn provider(
        &self,
        name: Option<&str>,
        stand_in: Option<Client>,
        roots: &ExtraRoots,
    ) -> Result<Provider, Invalid> {
        let cluster_label =
            label(self.cluster_label.clone(), "_").map_err(|it| (CLUSTER_LABEL, it))?;
        Ok(Provider { client: Arc::new(self.client(name, stand_in, roots)?), cluster_label })
    }

    pub(super) fn client(
        &self,
        name: Option<&str>,
        stand_in: Option<Client>,
        roots: &ExtraRoots,
    ) -> Result<Prometheus, Invalid> {
        let word = |it: Setting| if name.is_some() { it.field } else { it.flag };
        let url = address(&self.url).map_err(|problem| (URL, problem))?;
        if url.authority().contains('@') {
            return Err((URL, format!("it cannot have a user; use {}", word(BASIC))));
        }
        let client = stand_in.map_or_else(|| self.connect(roots, word), Ok)?;
        let mut prometheus = Prometheus::new(client, url);
        prometheus.name = name.map(str::to_owned);
        prometheus.credentials = self.credentials(word)?;
        let headers: Result<_, &str> = self.headers.iter().map(|it| it.parse()).collect();
        prometheus.headers = headers.map_err(|problem| (HEADERS, problem.to_owned()))?;
        Ok(prometheus)
    }

    fn credentials(
        &self,
        word: impl Fn(Setting) -> &'static str,
    ) -> Result<Option<Credentials>, Invalid> {
        let files = [&self.token_file, &self.basic_auth_file];
        let (setting, credentials) = match files.map(|it| it.as_deref().map(Secret::file)) {
            [None, None] => return Ok(None),
            [Some(token), None] => (TOKEN, Credentials::Bearer(token)),
            [None, Some(pair)] => (BASIC, Credentials::Basic(pair)),
            [Some(_), Some(_)] => {
                return Err((TOKEN, format!("give either it or {}", word(BASIC))));
            }
        };
        credentials.header().map_err(|problem| (setting, problem))?;
        Ok(Some(credentials))
    }

    fn connect(
        &self,
        roots: &ExtraRoots,
        word: impl Fn(Setting) -> &'static str,
    ) -> Result<Client, Invalid> {
        let authorities = pem(CA, self.ca_file.as_deref())?.unwrap_or_default();
        let mut connection =
            Connection { roots: authorities, extra_roots: roots.clone(), ..Connection::default() };
        let client = Client::with(&connection).map_err(|error| (CA, error.to_string()))?;
        let certificate = pem(CERT, self.client_cert.as_deref())?;
        connection.identity = match (certificate, pem(KEY, self.client_key.as_deref())?) {
            (None, None) => return Ok(client),
            (Some(certificate), Some(key)) => Some([certificate, key].concat()),
            (Some(_), None) => return Err((CERT, format!("it needs {}", word(KEY)))),
            (None, Some(_)) => return Err((KEY, format!("it needs {}", word(CERT)))),
        };
        Client::with(&connection).map_err(|error| (CERT, format!("with {}: {error}", word(KEY))))
    }
}

fn address(text: &str) -> Result<Url, String> {
    let url = Url::parse(text).ok().filter(|url| matches!(url.scheme(), "http" | "https"));
    url.ok_or_else(|| "expected http(s)://HOST[:PORT][/PATH]".to_owned())
}

/// A label is written into queries without quotes. Besides letters and digits it may have `signs`.
fn label(label: Option<String>, signs: &str) -> Result<Option<String>, String> {
    let is_odd = |label: &&String| {
        !label.starts_with(|c: char| !c.is_ascii_digit())
            || label.contains(|c: char| !c.is_ascii_alphanumeric() && !signs.contains(c))
    };
    match label.as_ref().filter(is_odd) {
        Some(odd) => Err(format!(
            "{odd:?} is no label's name; write one such as k8s_cluster, and give its value in --cluster-name"
        )),
        None => Ok(label),
    }
}

/// Ends with a line break, so that files can be concatenated.
fn pem(setting: Setting, path: Option<&str>) -> Result<Option<Vec<u8>>, Invalid> {
    let Some(path) = path else { return Ok(None) };
    match outbound::text::read(path.as_ref()) {
        Ok(text) => Ok(Some((text + "\n").into_bytes())),
        Err(error) => Err((setting, format!("cannot read {path}: {error}"))),
    }
}
