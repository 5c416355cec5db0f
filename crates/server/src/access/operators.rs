//! Authenticates callbacks, by a shared secret or by a TokenReview in the attempt's cluster.

use std::collections::BTreeMap;
use std::sync::{Mutex, PoisonError};
use std::time::Duration;

use http::{Request, header};
use release::ids::sha256_hex;
use release::{ErrorCode, Refusal};
use serde_json::{Value, json};
use tokio::time::{Instant, timeout};

use super::AccessError;
use super::settings::{OperatorAccess, read_secret};
use crate::Releases;

const REVIEW_TIMEOUT: Duration = Duration::from_secs(5);
const REVIEW_MAX_AGE: Duration = Duration::from_secs(60);

pub(crate) struct Operators {
    settings: OperatorAccess,
    /// When a token passed its review, by cluster and hash.
    reviewed: Mutex<BTreeMap<(String, String), Instant>>,
}

/// What a callback brings along to prove its origin.
pub(crate) struct CallbackProof<'a> {
    pub(crate) token: Option<&'a str>,
    pub(crate) signature: Option<&'a str>,
    pub(crate) body: &'a [u8],
}

impl Operators {
    pub(super) fn new(settings: OperatorAccess) -> Self {
        Self { settings, reviewed: Mutex::default() }
    }

    /// Accepts either proof, so that a fleet can move from one to the other.
    pub(crate) async fn authenticate(
        &self,
        releases: &Releases,
        attempt: &str,
        proof: CallbackProof<'_>,
    ) -> Result<(), AccessError> {
        let Err(why) = self.verify(&proof, releases.now().timestamp().as_second()) else {
            return Ok(());
        };
        let token = proof.token.ok_or_else(|| self.refusal(&why))?;
        let key = (releases.attempt_cluster(attempt).await?, sha256_hex(token.as_bytes()));
        let reviewed = || self.reviewed.lock().unwrap_or_else(PoisonError::into_inner);
        reviewed().retain(|_, at| at.elapsed() < REVIEW_MAX_AGE);
        if !reviewed().contains_key(&key) {
            let cluster = &key.0;
            let review = self
                .review(releases, cluster, token)
                .await
                .map_err(|source| AccessError::TokenReview { cluster: cluster.clone(), source })?;
            self.check_review(cluster, &review["status"])?;
            reviewed().insert(key, Instant::now());
        }
        Ok(())
    }

    fn verify(&self, proof: &CallbackProof<'_>, now: i64) -> Result<(), String> {
        let signature = proof.signature.ok_or("it has neither a token nor a signature")?;
        let file = self.settings.secret_file.as_ref().ok_or("the server has no shared secret")?;
        let secret = read_secret(file).map_err(|error| {
            tracing::warn!("access.operators.secretFile: {error}");
            "the server can't read its shared secret"
        })?;
        outbound::signature::verify(&secret, signature, proof.body, now)
            .map_err(|error| error.to_string())
    }

    async fn review(
        &self,
        releases: &Releases,
        cluster: &str,
        token: &str,
    ) -> Result<Value, Box<dyn std::error::Error + Send + Sync>> {
        let client = releases.fleet().client(cluster).ok_or("it is no longer configured")?;
        let review = json!({
            "apiVersion": "authentication.k8s.io/v1",
            "kind": "TokenReview",
            "spec": {"token": token, "audiences": [self.settings.audience]},
        });
        let request = Request::post("/apis/authentication.k8s.io/v1/tokenreviews")
            .header(header::CONTENT_TYPE, "application/json")
            .body(review.to_string().into_bytes())
            .expect("the request's head is constant");
        let response = timeout(REVIEW_TIMEOUT, client.request(request)).await;
        Ok(response.map_err(|_| "it does not answer")??)
    }

    fn check_review(&self, cluster: &str, status: &Value) -> Result<(), Refusal> {
        // An authenticator that ignores audiences would accept tokens that are meant for others.
        let audiences = status["audiences"].as_array();
        let for_us =
            audiences.is_some_and(|all| all.iter().any(|it| *it == self.settings.audience));
        if status["authenticated"] != true || !for_us {
            return Err(self.refusal(&format!("{cluster} does not confirm its token")));
        }
        let user = status["user"]["username"].as_str().unwrap_or_default();
        let account = user.strip_prefix("system:serviceaccount:");
        if self.settings.service_accounts.iter().any(|allowed| Some(allowed.as_str()) == account) {
            return Ok(());
        }
        Err(Refusal::new(
            ErrorCode::RoleMissing,
            format!("{user} in {cluster} is not an operator."),
        )
        .with_remedy("Add it to access.operators.serviceAccounts."))
    }

    fn refusal(&self, why: &str) -> Refusal {
        Refusal::new(ErrorCode::SignInRequired, format!("The callback is refused: {why}."))
            .with_remedy(format!(
                "Give the operator a ServiceAccount token with the audience {}, or the secret of \
             access.operators.secretFile.",
                self.settings.audience
            ))
    }
}
