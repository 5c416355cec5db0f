//! Connects to the cluster, and waits for the API server and our CRD.

use crate::Error;
use crate::manifests::OLDEST_KUBERNETES;
use crate::ready::Handle;
use crate::retry::until_ok;
use cluster::chain;
use http::Request;
use kube::Client;
use kubeconfig::{ConfigSource, Connection, Environment, Mode, Options};
use std::path::Path;
use tracing::{info, warn};

/// The discovery path of our API group. Reading it needs no permission.
const DISCOVERY: &str = "/apis/bedrock.operator.slack.com/v1";
const RESOURCE: &str = "statefulsetrollouts";

/// A client with its server address and default namespace.
#[derive(Clone)]
pub(crate) struct ApiConnection {
    pub(crate) client: Client,
    /// Address of the API server, for messages.
    pub(crate) address: String,
    /// Namespace of the Pod, or of the kubeconfig's context.
    pub(crate) namespace: String,
}

/// A client from `--kubeconfig`, else `KUBECONFIG`, else the Pod's service account. A file that is
/// named but wrong is an error, never skipped. Sends nothing yet.
///
/// # Errors
/// [`Error::Cluster`].
pub(crate) async fn connect(file: Option<&Path>) -> Result<ApiConnection, Error> {
    let environment = Environment::current();
    let named = file.map(|path| ConfigSource::File(path.to_owned()));
    let source = named.or_else(|| ConfigSource::from_variable(&environment));
    let options = Options { mode: Mode::Service, context: None, environment };
    let Connection { client, address, .. } =
        Connection::open(source.unwrap_or(ConfigSource::ServiceAccount), options).await?;
    Ok(ApiConnection { namespace: client.default_namespace().to_owned(), client, address })
}

/// Waits until the API server answers.
pub(crate) async fn wait_for_server(connection: &ApiConnection, handle: Handle) {
    let ApiConnection { client, address, .. } = connection;
    let version = until_ok(Some(&handle), "API server", || async {
        client
            .apiserver_version()
            .await
            .map_err(|error| format!("{address}: {}", error_message(&error)))
    })
    .await;
    info!("API server {address}: Kubernetes {}", version.git_version);
    if is_too_old(&version.minor) {
        warn!(
            "Sluice needs Kubernetes 1.{OLDEST_KUBERNETES} or later, but {address} runs {}: upgrade the cluster",
            version.git_version
        );
    }
    handle.release();
}

/// Managed clusters report their minor version as `29+`.
fn is_too_old(minor: &str) -> bool {
    minor.trim_end_matches('+').parse().is_ok_and(|minor: u32| minor < OLDEST_KUBERNETES)
}

/// Waits until our custom resource is served.
pub(crate) async fn wait_for_resource(connection: &ApiConnection, handle: Handle) {
    until_ok(Some(&handle), "custom resource", || served(connection)).await;
    handle.release();
}

async fn served(connection: &ApiConnection) -> Result<(), String> {
    let ApiConnection { client, address, .. } = connection;
    let missing = || {
        format!(
            "{address} serves no {RESOURCE}.bedrock.operator.slack.com; \
             `sluice crds | kubectl apply -f -` installs it"
        )
    };
    let request = Request::get(DISCOVERY).body(Vec::new()).map_err(|error| error.to_string())?;
    let list: serde_json::Value = match client.request(request).await {
        Ok(list) => list,
        // Match on the code: for an unknown group the server answers in plain text.
        Err(kube::Error::Api(status)) if status.code == 404 => return Err(missing()),
        Err(error) => return Err(format!("{address}: {}", error_message(&error))),
    };
    let resources = list["resources"].as_array().map_or(&[][..], Vec::as_slice);
    let found = resources.iter().any(|resource| resource["name"] == RESOURCE);
    if found { Ok(()) } else { Err(missing()) }
}

/// The message of the server or the connection. kube's own text is a debug dump of the whole
/// response.
fn error_message(error: &kube::Error) -> String {
    match error {
        kube::Error::Api(status) if !status.message.is_empty() => status.message.clone(),
        kube::Error::Service(source) => chain(source.as_ref()),
        other => chain(other),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::ready::Readiness;
    use axum::routing::get;
    use axum::{Json, Router};
    use http::StatusCode;
    use serde_json::json;
    use std::io::Write;
    use std::sync::Arc;
    use std::sync::atomic::{AtomicUsize, Ordering};

    #[test]
    fn only_a_version_known_to_be_older_is_too_old() {
        assert_eq!(
            ["25", "28+", "29", "36+", ""].map(is_too_old),
            [true, true, false, false, false]
        );
    }

    fn connection(router: Router) -> ApiConnection {
        ApiConnection {
            client: Client::new(router, "default"),
            address: "https://192.0.2.1:6443".to_owned(),
            namespace: "default".to_owned(),
        }
    }

    #[tokio::test(start_paused = true)]
    async fn a_server_that_is_down_at_the_start_is_waited_for() {
        let tries = Arc::new(AtomicUsize::new(0));
        let counted = tries.clone();
        let router = Router::new().route(
            "/version",
            get(async move || {
                if counted.fetch_add(1, Ordering::SeqCst) < 2 {
                    return Err(StatusCode::SERVICE_UNAVAILABLE);
                }
                Ok(Json(json!({
                    "major": "1", "minor": "36", "gitVersion": "v1.36.3", "gitCommit": "",
                    "gitTreeState": "", "buildDate": "", "goVersion": "", "compiler": "",
                    "platform": "",
                })))
            }),
        );
        let readiness = Readiness::default();
        let handle = readiness.wait_for("API server");
        wait_for_server(&connection(router), handle).await;
        assert_eq!(tries.load(Ordering::SeqCst), 3);
        assert!(readiness.waiting().is_empty());
    }

    #[tokio::test]
    async fn a_missing_crd_is_named_with_its_remedy() {
        async fn check(router: Router, expect: Result<(), &str>) {
            match (served(&connection(router)).await, expect) {
                (Ok(()), Ok(())) => {}
                (Err(said), Err(expect)) => assert!(said.contains(expect), "{said}"),
                (said, expect) => panic!("{said:?}, not {expect:?}"),
            }
        }
        let absent =
            Router::new().fallback(async || (StatusCode::NOT_FOUND, "404 page not found\n"));
        check(absent, Err("`sluice crds | kubectl apply -f -`")).await;
        let list = |name: &'static str| {
            let list = json!({"kind": "APIResourceList", "resources": [{"name": name}]});
            Router::new().route(DISCOVERY, get(async move || Json(list)))
        };
        check(list("bells"), Err("serves no statefulsetrollouts")).await;
        check(list(RESOURCE), Ok(())).await;
    }

    #[tokio::test]
    async fn a_kubeconfig_that_is_named_but_wrong_is_an_error() {
        async fn check(text: Option<&str>, set_state: &str) {
            let mut file = tempfile::NamedTempFile::new().unwrap();
            let mut path = file.path().to_owned();
            match text {
                Some(text) => file.write_all(text.as_bytes()).unwrap(),
                None => path = path.join("absent"),
            }
            let error = connect(Some(&path)).await.err().unwrap().to_string();
            assert!(error.contains(path.to_str().unwrap()), "{error}");
            assert!(error.contains(set_state), "{error}");
        }
        check(None, "").await;
        check(Some("clusters: [broken"), "").await;
        check(Some("apiVersion: v1\nkind: Config\n"), "context").await;
    }

    #[tokio::test]
    async fn the_address_and_the_namespace_come_from_the_current_context() {
        let mut file = tempfile::NamedTempFile::new().unwrap();
        file.write_all(
            br#"{"apiVersion":"v1","kind":"Config","current-context":"a",
                "contexts":[{"name":"a","context":{"cluster":"c","user":"u","namespace":"n"}}],
                "clusters":[{"name":"c","cluster":{"server":"http://127.0.0.1:1/"}}],
                "users":[{"name":"u","user":{}}]}"#,
        )
        .unwrap();
        let connection = connect(Some(file.path())).await.unwrap();
        assert_eq!(connection.address, "http://127.0.0.1:1");
        assert_eq!(connection.namespace, "n");
    }
}
