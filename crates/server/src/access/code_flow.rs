//! OpenID Connect's authorization code flow, with PKCE, state and nonce.

use std::sync::Arc;

use base64::Engine;
use base64::prelude::{BASE64_STANDARD, BASE64_URL_SAFE_NO_PAD};
use http::{Request, header};
use outbound::Secret;
use release::model::Moment;
use ring::digest::{SHA256, digest};
use serde::{Deserialize, Serialize};
use url::{Url, form_urlencoded};

use super::issuer::{Issuer, endpoint};
use super::{AccessError, Proof, invalid_token};
use crate::random::random_hex;

/// A sign-in in progress. The browser keeps it in a cookie, so any replica can finish it.
#[derive(Serialize, Deserialize)]
pub(crate) struct CodeFlow {
    pub(crate) state: String,
    nonce: String,
    verifier: String,
    /// The page to return to.
    pub(crate) next: String,
}

impl CodeFlow {
    pub(crate) fn new(next: &str) -> Self {
        let [state, nonce, verifier] = [32; 3].map(random_hex);
        Self { state, nonce, verifier, next: next.to_owned() }
    }

    /// Where to send the browser.
    pub(crate) async fn start(
        &self,
        issuer: &Arc<Issuer>,
        redirect: &str,
    ) -> Result<Url, AccessError> {
        let discovery = &issuer.published(None).await?.discovery;
        let mut url = endpoint(discovery, "authorization_endpoint").map_err(failed)?;
        let mut scopes = vec!["openid", "email"];
        scopes.extend(issuer.settings.sign_in.iter().flat_map(|it| &it.scopes).map(String::as_str));
        let challenge = BASE64_URL_SAFE_NO_PAD.encode(digest(&SHA256, self.verifier.as_bytes()));
        url.query_pairs_mut().extend_pairs([
            ("response_type", "code"),
            ("client_id", &issuer.settings.audience),
            ("redirect_uri", redirect),
            ("scope", &scopes.join(" ")),
            ("state", &self.state),
            ("nonce", &self.nonce),
            ("code_challenge", &challenge),
            ("code_challenge_method", "S256"),
        ]);
        Ok(url)
    }

    /// Exchanges the code that the browser came back with.
    pub(crate) async fn finish(
        &self,
        issuer: &Arc<Issuer>,
        redirect: &str,
        code: &str,
        now: Moment,
    ) -> Result<Proof, AccessError> {
        let settings = &issuer.settings;
        let discovery = &issuer.published(None).await?.discovery;
        let mut request =
            Request::post(endpoint(discovery, "token_endpoint").map_err(failed)?.as_str())
                .header(header::CONTENT_TYPE, "application/x-www-form-urlencoded");
        let mut form = vec![
            ("grant_type", "authorization_code"),
            ("code", code),
            ("redirect_uri", redirect),
            ("code_verifier", &self.verifier),
        ];
        match settings.sign_in.as_ref().and_then(|it| it.client_secret_file.as_ref()) {
            Some(file) => {
                let secret = Secret::file(file).read().map_err(failed)?;
                let pair: [String; 2] = [&settings.audience, &secret]
                    .map(|part| form_urlencoded::byte_serialize(part.as_bytes()).collect());
                let basic = BASE64_STANDARD.encode(pair.join(":"));
                request = request.header(header::AUTHORIZATION, format!("Basic {basic}"));
            }
            None => form.push(("client_id", &settings.audience)),
        }
        let form = serde_urlencoded::to_string(form).map_err(failed)?;
        let tokens = issuer.json(request, form).await.map_err(failed)?;
        let claims = issuer.verify(tokens["id_token"].as_str().unwrap_or_default(), now).await?;
        if claims["nonce"] != self.nonce {
            return Err(invalid_token("it belongs to another sign-in").into());
        }
        Ok(Proof::Claims(claims))
    }
}

fn failed(error: impl Into<Box<dyn std::error::Error + Send + Sync>>) -> AccessError {
    AccessError::Provider(error.into())
}
