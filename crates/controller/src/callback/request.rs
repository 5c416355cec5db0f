//! One attempt: `POST {bapiUrl}/v1/stages/{stageId}/callback`.

use std::time::Duration;

use http::header::{AUTHORIZATION, CONTENT_TYPE};
use http::{Request, StatusCode};
use jiff::Timestamp;
use objects::Key;
use outbound::{AllowedHost, Client, ExtraRoots, Secret, SecretError, signature};
use resources::statefulset_rollout::{Callback, CallbackState};
use serde_json::json;
use url::Url;

const TIMEOUT: Duration = Duration::from_secs(15);

/// Where callbacks may go, and how they are authenticated.
#[derive(Clone, Debug)]
pub struct Callbacks {
    client: Client,
    allowed: Vec<AllowedHost>,
    cluster: String,
    /// Signs the callbacks to allowed hosts.
    pub secret: Option<Secret>,
    /// The bearer token for allowed hosts.
    pub token: Option<Secret>,
}

/// A failed attempt. Tenants choose the URL and read this text, so it never includes a response's body.
#[derive(Debug, thiserror::Error)]
pub(super) enum CallbackError {
    #[error("spec.bapi.bapiUrl is invalid; use http(s)://HOST[:PORT][/PATH], without a user")]
    Url,
    #[error("{0}; correct spec.bapi.bapiUrl, or add its host to the operator's --bapi-allow")]
    NotAllowed(String),
    #[error("{0}; check the operator's --bedrock-secret-file and --bedrock-token-file")]
    Secret(#[from] SecretError),
    #[error("{0}; check spec.bapi.bapiUrl and the receiver")]
    Transport(outbound::Error),
    #[error("the receiver answers {0}; {remedy}", remedy = remedy(*.0))]
    Status(StatusCode),
}

fn remedy(status: StatusCode) -> &'static str {
    match status.as_u16() {
        300..=399 => "redirects are not followed, so put the final address in spec.bapi.bapiUrl",
        401 | 403 => {
            "check the operator's --bedrock-secret-file or --bedrock-token-file, and --bapi-allow"
        }
        404 => "check spec.bapi.bapiUrl and spec.bapi.stageId",
        _ => "check the receiver's logs",
    }
}

impl CallbackError {
    pub(super) fn state(&self) -> CallbackState {
        match self {
            Self::Url | Self::Status(StatusCode::NOT_FOUND) => CallbackState::Abandoned,
            _ => CallbackState::Pending,
        }
    }

    /// A callback that the receiver rejects must not block the later ones.
    pub(super) fn is_about_one_callback(&self) -> bool {
        matches!(self, Self::Status(status) if status.is_client_error() && *status != 429)
    }
}

impl Callbacks {
    /// Calls only the `allowed` hosts. If there are none, calls any host that [`Client::guarded`] accepts,
    /// without credentials. `cluster` is this cluster's name in the body.
    ///
    /// # Errors
    /// TLS cannot be set up.
    pub fn new(
        allowed: Vec<AllowedHost>,
        cluster: &str,
        extra_roots: &ExtraRoots,
    ) -> Result<Self, outbound::Error> {
        let client = if allowed.is_empty() {
            Client::guarded(extra_roots)
        } else {
            Client::trusting(extra_roots)
        }?;
        Ok(Self { client, allowed, cluster: cluster.to_owned(), secret: None, token: None })
    }

    /// Calls only `127.0.0.1`, through `client`.
    pub fn to_loopback(client: Client, cluster: &str) -> Self {
        let allowed = vec!["127.0.0.1".parse().expect("a valid host")];
        Self { client, allowed, cluster: cluster.to_owned(), secret: None, token: None }
    }

    pub(super) async fn send(
        &self,
        rollout: &Key,
        callback: &Callback,
        now: Timestamp,
    ) -> Result<(), CallbackError> {
        match self.client.stream(self.request(rollout, callback, now)?, TIMEOUT).await {
            Ok(response) if response.status().is_success() => Ok(()),
            Ok(response) => Err(CallbackError::Status(response.status())),
            Err(error @ outbound::Error::Forbidden(_)) => {
                Err(CallbackError::NotAllowed(error.to_string()))
            }
            Err(error) => Err(CallbackError::Transport(error)),
        }
    }

    fn request(
        &self,
        rollout: &Key,
        callback: &Callback,
        now: Timestamp,
    ) -> Result<Request<String>, CallbackError> {
        let url = url(callback).ok_or(CallbackError::Url)?;
        let listed = self.allowed.iter().any(|host| host.matches(&url));
        if !listed && !self.allowed.is_empty() {
            return Err(CallbackError::NotAllowed(format!("{} is not allowed", url.authority())));
        }
        let mut body = json!(callback.report);
        body["result"] = json!(callback.result());
        body["cluster"] = json!(self.cluster);
        body["namespace"] = json!(rollout.namespace);
        body["name"] = json!(rollout.name);
        let body = body.to_string();
        let mut request = Request::post(url.as_str())
            .header(CONTENT_TYPE, "application/json")
            .header("idempotency-key", callback.idempotency_key());
        if let Some(secret) = self.secret.as_ref().filter(|_| listed) {
            let value = signature::sign(&secret.read()?, now.as_second(), body.as_bytes());
            request = request.header(signature::HEADER, value);
        }
        if let Some(token) = self.token.as_ref().filter(|_| listed) {
            request = request.header(AUTHORIZATION, token.bearer()?);
        }
        request.body(body).map_err(|_| CallbackError::Url)
    }
}

/// Appends escaped segments, so that a tenant cannot steer our credentials to another route.
fn url(callback: &Callback) -> Option<Url> {
    let mut url = Url::parse(&callback.bapi_url).ok()?;
    url.set_fragment(None);
    let path = ["v1", "stages", &callback.stage_id, "callback"];
    url.path_segments_mut().ok()?.pop_if_empty().extend(path);
    (matches!(url.scheme(), "http" | "https") && !url.authority().contains('@')).then_some(url)
}

/// These tests only build requests; none is sent.
#[cfg(test)]
mod tests {
    use super::*;

    fn callback(url: &str, stage: &str) -> Callback {
        Callback { bapi_url: url.to_owned(), stage_id: stage.to_owned(), ..Callback::default() }
    }

    #[test]
    fn the_path_always_ends_in_the_callback_route() {
        for (base, stage, expect) in [
            ("http://a.test/api/", "s", Some("/api/v1/stages/s/callback")),
            ("http://a.test/promote?", "s", Some("/promote/v1/stages/s/callback")),
            ("http://a.test/promote#", "s", Some("/promote/v1/stages/s/callback")),
            ("http://a.test", "../x?", Some("/v1/stages/..%2Fx%3F/callback")),
            ("http://user:password@a.test", "s", None),
            ("ftp://a.test", "s", None),
            ("http://", "s", None),
        ] {
            assert_eq!(url(&callback(base, stage)).as_ref().map(Url::path), expect, "{base}");
        }
    }

    #[test]
    fn credentials_go_only_to_listed_hosts() {
        let request = |allowed: Option<&str>| {
            let allowed = allowed.iter().map(|host| host.parse().unwrap()).collect();
            let mut callbacks = Callbacks::new(allowed, "east", &ExtraRoots::default()).unwrap();
            callbacks.secret = Some(Secret::value("secret"));
            callbacks.token = Some(Secret::value("token"));
            let callback = callback("http://a.test", "s");
            callbacks.request(&Key::new("shop", "web"), &callback, Timestamp::UNIX_EPOCH)
        };
        let listed = request(Some("a.test")).unwrap();
        assert_eq!(listed.headers()[AUTHORIZATION], "Bearer token");
        let header = listed.headers()[signature::HEADER].to_str().unwrap();
        assert_eq!(signature::verify("secret", header, listed.body().as_bytes(), 0), Ok(()));

        let unlisted = request(None).unwrap();
        assert_eq!(Vec::from_iter(unlisted.headers().keys()), ["content-type", "idempotency-key"]);
        assert!(matches!(request(Some("b.test")), Err(CallbackError::NotAllowed(_))));
    }
}
