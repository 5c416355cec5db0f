//! Who is calling, and with which roles. Roles are worked out for every request, so a revoked
//! token or a changed binding also affects open sessions and streams.

mod claims;
mod code_flow;
mod error;
mod issuer;
mod jwt;
mod operators;
mod roles;
mod settings;
mod tokens;

use std::sync::Arc;
use std::time::Duration;

use release::ids::sha256_hex;
use release::model::{AccessRole, Moment, RoleGrant, Through};
use release::{Call, Caller, ErrorCode, Refusal};
use serde::{Deserialize, Serialize};
use serde_json::Value;

use crate::Releases;
use crate::random::random_hex;
use issuer::Issuer;
use operators::Operators;
use roles::Roles;

pub(crate) use code_flow::CodeFlow;
pub(crate) use error::{AccessError, ProviderRefusal};
pub use issuer::secure_url;
pub(crate) use operators::CallbackProof;

pub use settings::AccessSettings;

/// A session is never extended: it holds the groups that the issuer reported at sign-in.
pub(crate) const SESSION_LIFETIME: Duration = Duration::from_secs(12 * 3600);
/// Recording every use of a token would turn reads into writes.
const LAST_USED_PRECISION: Duration = Duration::from_secs(3600);

/// The secret that came with a request.
#[derive(Clone)]
pub(crate) enum Credential {
    Missing,
    Bearer(String),
    Session(String),
}

/// What identifies a caller. A session stores it, so it holds no secret.
#[derive(Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(crate) enum Proof {
    TokenHash(String),
    /// The claims of a verified JSON Web Token.
    Claims(Value),
}

impl Proof {
    pub(crate) fn token(secret: &str) -> Self {
        Self::TokenHash(sha256_hex(secret.as_bytes()))
    }
}

/// An authenticated caller.
#[derive(Clone)]
pub(crate) struct Principal {
    pub(crate) roles: Arc<Roles>,
    pub(crate) expires: Option<Moment>,
    through: Through,
    run: Option<String>,
}

impl Principal {
    pub(crate) fn caller(&self) -> Caller {
        Caller {
            name: self.roles.holder.clone(),
            through: if self.run.is_some() { Through::Ci } else { self.through },
            run: self.run.clone(),
            permissions: self.roles.clone(),
        }
    }
}

pub(crate) struct Access {
    pub(crate) settings: AccessSettings,
    /// `None` if callbacks need no authentication.
    pub(crate) operators: Option<Operators>,
    issuers: Vec<Arc<Issuer>>,
    releases: Releases,
}

impl Access {
    /// Lets everybody do everything.
    pub(crate) fn open(releases: Releases) -> Self {
        Self { settings: AccessSettings::default(), operators: None, issuers: Vec::new(), releases }
    }

    pub(crate) fn new(
        releases: Releases,
        settings: AccessSettings,
        client: &outbound::Client,
    ) -> Result<Self, String> {
        settings.check()?;
        let issuers = settings.issuers().iter().map(|it| Issuer::new(it.clone(), client.clone()));
        let issuers = issuers.map(Arc::new).collect();
        let by_default = settings.requires_sign_in().then(Default::default);
        let operators = settings.operators.clone().or(by_default).map(Operators::new);
        Ok(Self { settings, operators, issuers, releases })
    }

    /// The issuer at which people sign in, and its label.
    pub(crate) fn provider(&self) -> Option<(&Arc<Issuer>, &str)> {
        self.issuers.iter().find_map(|it| Some((it, it.settings.sign_in.as_ref()?.label.as_str())))
    }

    pub(crate) async fn authenticate(
        &self,
        credential: &Credential,
        through: Through,
    ) -> Result<Principal, AccessError> {
        if !self.settings.requires_sign_in() {
            let admin = RoleGrant::new(AccessRole::Admin);
            return Ok(self.principal("local".to_owned(), vec![admin], through));
        }
        let now = self.releases.now();
        match credential {
            Credential::Missing => {
                Err(sign_in_required("The request has no token or session.").into())
            }
            Credential::Bearer(token) => {
                // The unverified claims only choose whose keys verify them.
                let proof = match jsonwebtoken::dangerous::insecure_decode_claims(token) {
                    Ok(claims) => Proof::Claims(self.issuer(&claims)?.verify(token, now).await?),
                    Err(_) => Proof::token(token),
                };
                self.identify(&proof, through).await
            }
            Credential::Session(secret) => {
                let hash = sha256_hex(secret.as_bytes());
                let session = self.releases.database().session(&hash, now).await?;
                let (proof, end) =
                    session.ok_or_else(|| sign_in_required("The session has ended."))?;
                Ok(Principal { expires: Some(end), ..self.identify(&proof, through).await? })
            }
        }
    }

    pub(crate) async fn identify(
        &self,
        proof: &Proof,
        through: Through,
    ) -> Result<Principal, AccessError> {
        match proof {
            Proof::TokenHash(hash) => self.token_holder(hash, through).await,
            Proof::Claims(claims) => {
                let issuer = self.issuer(claims)?;
                let (name, grants) = (issuer.name(claims), issuer.grants(claims));
                if grants.is_empty() {
                    tracing::info!("no binding matches {name:?}: {}", issuer.describe(claims));
                }
                let principal = self.principal(name, grants, through);
                Ok(Principal {
                    run: issuer.run(claims),
                    expires: jwt::time(&claims["exp"]),
                    ..principal
                })
            }
        }
    }

    /// Only hashes are compared, so the time this takes says nothing about a secret.
    async fn token_holder(&self, hash: &str, through: Through) -> Result<Principal, AccessError> {
        for token in self.settings.tokens() {
            if settings::read_secret(&token.file).is_ok_and(|it| sha256_hex(it.as_bytes()) == hash)
            {
                return Ok(self.principal(token.name.clone(), token.roles.clone(), through));
            }
        }
        let (database, now) = (self.releases.database(), self.releases.now());
        let token =
            database.token(hash).await?.ok_or_else(|| invalid_token("it is unknown or revoked"))?;
        if token.expires <= now {
            return Err(invalid_token("it has expired").into());
        }
        if token.last_used.is_none_or(|used| now.since(used) > LAST_USED_PRECISION) {
            database.record_token_use(&token.id, now).await?;
        }
        // The prefix keeps a token from passing for a person in the audit trail.
        let principal = self.principal(format!("token:{}", token.name), token.roles, through);
        Ok(Principal { expires: Some(token.expires), ..principal })
    }

    /// Stores a session and returns the secret for its cookie.
    pub(crate) async fn start_session(
        &self,
        call: &Call,
        proof: &Proof,
    ) -> Result<String, AccessError> {
        let (secret, now) = (random_hex(32), self.releases.now());
        let hash = sha256_hex(secret.as_bytes());
        let mut tx = self.releases.database().begin().await?;
        tx.insert_session(&hash, &call.caller.name, proof, now + SESSION_LIFETIME).await?;
        tx.audit(&call.audit_entry("signIn", now)).await?;
        tx.commit().await?;
        Ok(secret)
    }

    pub(crate) async fn end_session(&self, call: &Call, secret: &str) -> Result<(), AccessError> {
        let mut tx = self.releases.database().begin().await?;
        if let Some(subject) = tx.delete_session(&sha256_hex(secret.as_bytes())).await? {
            let mut entry = call.audit_entry("signOut", self.releases.now());
            entry.by = subject;
            tx.audit(&entry).await?;
        }
        Ok(tx.commit().await?)
    }

    /// Stands in for a caller who could not be authenticated. It may do nothing.
    pub(crate) fn anonymous(&self, through: Through) -> Principal {
        self.principal("anonymous".to_owned(), Vec::new(), through)
    }

    fn issuer(&self, claims: &Value) -> Result<&Arc<Issuer>, Refusal> {
        let issuer = self.issuers.iter().find(|issuer| claims["iss"] == issuer.settings.url);
        issuer.ok_or_else(|| invalid_token("its issuer is not in access.issuers"))
    }

    fn principal(&self, holder: String, grants: Vec<RoleGrant>, through: Through) -> Principal {
        let contact = self.settings.contact.as_deref().unwrap_or("an administrator").to_owned();
        Principal {
            roles: Arc::new(Roles { holder, grants, contact }),
            expires: None,
            through,
            run: None,
        }
    }
}

fn sign_in_required(detail: &str) -> Refusal {
    Refusal::new(ErrorCode::SignInRequired, detail)
        .with_remedy("Sign in, or send a valid token as \"Authorization: Bearer TOKEN\".")
}

fn invalid_token(why: &str) -> Refusal {
    sign_in_required(&format!("The token is refused: {why}."))
}
