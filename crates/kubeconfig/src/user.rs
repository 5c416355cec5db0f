//! A kubeconfig's user, and how to get their credentials.

use std::collections::HashMap;
use std::io;

use http::header::AUTHORIZATION;
use http::{HeaderValue, Request, Response};
use kube::Config;
use kube::client::{Body, ConfigExt};
use kube::config::{AuthInfo, AuthProviderConfig, Cluster};
use secrecy::ExposeSecret;
use tower::{BoxError, Layer, ServiceExt};

use crate::credentials::{Credentials, Identity, basic, bearer};
use crate::options::TIME_LIMIT;
use crate::plugin::Plugin;
use crate::source::{content, given, given_path, is_pipe};
use crate::{Error, Mode, Problem};

#[derive(PartialEq)]
pub(crate) struct User {
    pub(crate) identity: Option<Identity>,
    login: Login,
}

#[derive(PartialEq)]
enum Login {
    Fixed(Option<HeaderValue>),
    /// An inline token beside the file counts while that can't be read.
    TokenFile(String, Option<HeaderValue>),
    Plugin(Plugin),
    /// The `auth-provider` of older kubeconfigs.
    Provider(String, HashMap<String, String>),
}

impl User {
    /// `authority` is the cluster's CA as PEM, which a plug-in may ask for.
    pub(crate) fn new(
        account: &AuthInfo,
        cluster: &Cluster,
        authority: Option<&[u8]>,
    ) -> Result<Self, Problem> {
        let identity = identity(account)?;
        let invalid = Problem::Invalid { field: "token", expected: "one token on one line" };
        let token = given(account.token.as_ref().map(ExposeSecret::expose_secret));
        let token = token.map(|token| bearer(token).ok_or(invalid)).transpose()?;
        let password = account.password.as_ref().map(ExposeSecret::expose_secret);
        let name = given(account.username.as_deref());
        let fixed = token.or_else(|| Some(basic(name?, password.unwrap_or_default())));

        let login = if let Some(provider) = &account.auth_provider {
            Login::Provider(provider.name.clone(), provider.config.clone())
        } else if let Some(path) = given_path(account.token_file.as_deref()) {
            if is_pipe(path) {
                Login::Fixed(Some(token_in(path, std::fs::read_to_string(path), fixed.as_ref())?))
            } else {
                Login::TokenFile(path.to_owned(), fixed)
            }
        } else if let (Some(exec), None, None) = (&account.exec, &fixed, &identity) {
            Login::Plugin(Plugin::new(exec, cluster, authority)?)
        } else {
            Login::Fixed(fixed)
        };
        Ok(Self { identity, login })
    }

    /// The program that gives the credentials, if one does.
    pub(crate) fn program(&self) -> Option<&str> {
        match &self.login {
            Login::Plugin(plugin) => Some(plugin.name()),
            Login::Provider(name, _) => Some(name),
            Login::Fixed(_) | Login::TokenFile(..) => None,
        }
    }

    /// `origin` names the kubeconfig in errors.
    pub(crate) async fn credentials(&self, mode: Mode, origin: &str) -> Result<Credentials, Error> {
        let authorization = match &self.login {
            Login::Plugin(plugin) => return plugin.run(mode).await,
            Login::Fixed(header) => Ok(header.clone()),
            Login::TokenFile(path, inline) => {
                token_in(path, tokio::fs::read_to_string(path).await, inline.as_ref()).map(Some)
            }
            Login::Provider(name, settings) => {
                let token = provided_token(name, settings).await;
                token.map(Some).ok_or_else(|| Problem::Provider(name.clone()))
            }
        };
        let authorization = authorization.map_err(|problem| problem.of(origin))?;
        Ok(Credentials { authorization, identity: self.identity.clone(), lifetime: None })
    }
}

fn identity(account: &AuthInfo) -> Result<Option<Identity>, Problem> {
    let (data, path) = (&account.client_certificate_data, &account.client_certificate);
    let Some(certificate) = content("client-certificate", data.as_deref(), path.as_deref())? else {
        return Ok(None);
    };
    let data = account.client_key_data.as_ref().map(ExposeSecret::expose_secret);
    let key = content("client-key", data, account.client_key.as_deref())?.unwrap_or_default();
    Identity::from_pem(&certificate, &key).map(Some).ok_or(Problem::Invalid {
        field: "client-certificate and client-key",
        expected: "a certificate and an unencrypted key, as PEM",
    })
}

fn token_in(
    path: &str,
    file: io::Result<String>,
    inline: Option<&HeaderValue>,
) -> Result<HeaderValue, Problem> {
    let field = "tokenFile";
    let invalid = Problem::Invalid { field, expected: "a file with one token on one line" };
    let text = file.map_err(|error| Problem::unreadable_file(field, path, &error));
    let token = text.and_then(|text| bearer(&text).ok_or(invalid));
    token.or_else(|problem| inline.cloned().ok_or(problem))
}

/// kube knows the providers, but only tells their token to a request that passes by. Its error is
/// dropped, as it may quote a command and its output.
async fn provided_token(name: &str, settings: &HashMap<String, String>) -> Option<HeaderValue> {
    let mut config = Config::new(http::Uri::default());
    config.auth_info.auth_provider = Some(AuthProviderConfig {
        name: name.to_owned(),
        config: settings.clone(),
        ..AuthProviderConfig::default()
    });
    let ask = tokio::task::spawn_blocking(move || {
        let echo = tower::service_fn(|request: Request<Body>| {
            let header = request.headers().get(AUTHORIZATION).cloned();
            std::future::ready(Ok::<_, BoxError>(Response::new(header)))
        });
        let echoed = config.auth_layer().ok()??.layer(echo).oneshot(Request::new(Body::empty()));
        tokio::runtime::Handle::current().block_on(echoed).ok()?.into_body()
    });
    tokio::time::timeout(TIME_LIMIT, ask).await.ok()?.ok()?
}
