//! One context of a kubeconfig, with the certificates that it names.

use std::collections::HashMap;

use kube::Config;
use kube::config::{AuthInfo, Cluster, Kubeconfig};
use url::Url;

use crate::credentials::certificates;
use crate::proxy::Proxy;
use crate::shown::listed_files;
use crate::source::{content, given, is_pipe};
use crate::user::User;
use crate::{ConfigSource, Environment, Error, Options, Problem};

pub(crate) struct Profile {
    /// `None` for the service account.
    pub(crate) context: Option<String>,
    pub(crate) namespace: String,
    pub(crate) route: Route,
    pub(crate) user: User,
    /// The kubeconfig or a file that it names can be read only once.
    pub(crate) is_from_pipe: bool,
}

/// How requests reach the API server.
#[derive(Clone, PartialEq)]
pub(crate) struct Route {
    pub(crate) server: Url,
    /// As DER. Without any, the system's authorities count.
    pub(crate) authorities: Option<Vec<Vec<u8>>>,
    pub(crate) insecure: bool,
    pub(crate) server_name: Option<String>,
    pub(crate) proxy: Option<Proxy>,
    pub(crate) impersonation: Impersonation,
}

#[derive(Clone, Default, PartialEq)]
pub(crate) struct Impersonation {
    pub(crate) user: Option<String>,
    pub(crate) uid: Option<String>,
    pub(crate) groups: Option<Vec<String>>,
    pub(crate) extra: Option<HashMap<String, Vec<String>>>,
}

impl Profile {
    pub(crate) async fn read(source: &ConfigSource, options: &Options) -> Result<Self, Error> {
        let (source, options) = (source.clone(), options.clone());
        let read = move || {
            let is_from_pipe = source.paths().iter().any(is_pipe);
            let Some(file) = source.read()? else { return Self::of_service_account(&source) };
            let profile = Self::of_context(&file, options.context.as_deref(), &options.environment)
                .map_err(|problem| problem.of(&source.origin()))?;
            Ok(Self { is_from_pipe: is_from_pipe || profile.is_from_pipe, ..profile })
        };
        tokio::task::spawn_blocking(read).await.map_err(|_| Error::Stopping)?
    }

    fn of_context(
        file: &Kubeconfig,
        name: Option<&str>,
        environment: &Environment,
    ) -> Result<Self, Problem> {
        let name = name.or(file.current_context.as_deref()).ok_or(Problem::NoCurrentContext)?;
        let context = file.contexts.iter().find(|it| it.name == name);
        let context = context.and_then(|it| it.context.as_ref()).ok_or_else(|| {
            let known = file.contexts.iter().map(|it| it.name.clone()).collect();
            Problem::NoContext { name: name.to_owned(), known }
        })?;
        let cluster = file.clusters.iter().find(|it| it.name == context.cluster);
        let cluster = cluster.and_then(|it| it.cluster.as_ref());
        let cluster = cluster.ok_or_else(|| Problem::NoCluster(context.cluster.clone()))?;
        let account = file.auth_infos.iter().find(|it| Some(&it.name) == context.user.as_ref());
        // kubectl takes a server without a scheme for plain HTTP, and sends it no credentials.
        let has_scheme = cluster.server.as_ref().is_some_and(|server| server.contains("://"));
        let account = account.filter(|_| has_scheme).and_then(|it| it.auth_info.clone());
        let account = account.unwrap_or_default();

        let field = "certificate-authority";
        let (data, path) = (&cluster.certificate_authority_data, &cluster.certificate_authority);
        let files = [path, &account.client_certificate, &account.client_key, &account.token_file];
        let is_from_pipe = files.into_iter().flatten().any(is_pipe);
        let pem = content(field, data.as_deref(), path.as_deref())?;
        let invalid = Problem::Invalid { field, expected: "PEM certificates" };
        let authorities = pem.as_deref().map(|pem| certificates(pem).ok_or(invalid)).transpose()?;
        let user = User::new(&account, cluster, pem.as_deref())?;
        let server = server(cluster, if has_scheme { "" } else { "http://" })?;
        let route = Route {
            proxy: Proxy::choose(&server, given(cluster.proxy_url.as_deref()), environment)?,
            server,
            authorities,
            insecure: cluster.insecure_skip_tls_verify.unwrap_or_default(),
            server_name: given(cluster.tls_server_name.as_deref()).map(str::to_owned),
            impersonation: Impersonation::from(account),
        };
        let namespace = given(context.namespace.as_deref()).unwrap_or("default").to_owned();
        Ok(Self { context: Some(name.to_owned()), namespace, route, user, is_from_pipe })
    }

    fn of_service_account(source: &ConfigSource) -> Result<Self, Error> {
        let tried = match source {
            ConfigSource::Fallback(paths) => {
                listed_files(paths).map(|it| format!("none is in {it}; "))
            }
            _ => None,
        };
        let tried = tried.unwrap_or_default();
        let missing = |error: &dyn std::error::Error| Error::NoCluster(format!("{tried}{error}"));
        let config = Config::incluster().map_err(|error| missing(&error))?;
        let route = Route {
            server: Url::parse(&config.cluster_url.to_string()).map_err(|error| missing(&error))?,
            authorities: config.root_cert,
            insecure: false,
            server_name: None,
            // A Pod's HTTPS_PROXY is for the world outside, which can't reach the cluster's Service.
            proxy: None,
            impersonation: Impersonation::default(),
        };
        let user = User::new(&config.auth_info, &Cluster::default(), None);
        let user = user.map_err(|problem| missing(&problem))?;
        Ok(Self {
            context: None,
            namespace: config.default_namespace,
            route,
            user,
            is_from_pipe: false,
        })
    }
}

impl Route {
    /// The same text for every spelling of the server's URL.
    pub(crate) fn address(&self) -> String {
        self.server.as_str().trim_end_matches('/').to_owned()
    }
}

impl From<AuthInfo> for Impersonation {
    fn from(account: AuthInfo) -> Self {
        Self {
            user: account.impersonate.filter(|name| !name.is_empty()),
            uid: account.impersonate_uid.filter(|uid| !uid.is_empty()),
            groups: account.impersonate_groups,
            extra: account.impersonate_user_extra,
        }
    }
}

fn server(cluster: &Cluster, scheme: &str) -> Result<Url, Problem> {
    let text = cluster.server.as_deref().unwrap_or_default();
    let url = Url::parse(&format!("{scheme}{text}")).ok();
    let url =
        url.filter(|url| matches!(url.scheme(), "http" | "https") && !url.path().contains('@'));
    // Messages show the address, so it keeps nothing that could be a secret.
    let url = url.and_then(|url| {
        Url::parse(&format!("{}{}", url.origin().ascii_serialization(), url.path())).ok()
    });
    url.ok_or(Problem::Invalid { field: "server", expected: "a URL like https://192.0.2.1:6443" })
}
