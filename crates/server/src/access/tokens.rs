//! Creates and revokes API tokens.

use std::time::Duration;

use release::ids::sha256_hex;
use release::model::{NewToken, TokenView};
use release::{Call, ErrorCode, Refusal};

use super::roles::check_roles;
use super::{Access, AccessError, Principal};
use crate::random::{random_hex, uuid_v7};

const DEFAULT_LIFETIME: Duration = Duration::from_secs(90 * 24 * 3600);

impl Access {
    pub(crate) async fn create_token(
        &self,
        admin: &Principal,
        call: &Call,
        request: NewToken,
    ) -> Result<TokenView, AccessError> {
        admin.roles.require_admin()?;
        let now = self.releases.now();
        let NewToken { name, roles, expires } = request;
        let allowed = |it: char| it.is_ascii_alphanumeric() || "-_.@".contains(it);
        if !(1..=63).contains(&name.len()) || !name.chars().all(allowed) {
            let rule = "A token's name has 1 to 63 letters, digits or characters of \"-_.@\".";
            return Err(Refusal::invalid("/name", rule).into());
        }
        check_roles(&roles)
            .map_err(|error| Refusal::invalid("/roles", format!("roles: {error}.")))?;
        let expires = expires.unwrap_or(now + DEFAULT_LIFETIME);
        if expires <= now {
            return Err(Refusal::invalid("/expires", "expires must be in the future.").into());
        }

        let mut tx = self.releases.database().begin().await?;
        if let Some((_, first)) = tx.replay(call, now).await? {
            return Ok(first);
        }
        let owner = call.caller.name.clone();
        let token = TokenView {
            id: uuid_v7(now),
            name,
            owner,
            roles,
            expires,
            last_used: None,
            secret: None,
        };
        // The prefix is for secret scanners.
        let secret = format!("slc_{}", random_hex(32));
        tx.insert_token(&token, &sha256_hex(secret.as_bytes())).await?;
        let mut entry = call.audit_entry("createToken", now);
        entry.after = Some(describe(&token));
        tx.audit(&entry).await?;
        // A replay lacks the secret, because the database must never hold it.
        tx.remember(call, now, 201, &token).await?;
        tx.commit().await?;
        Ok(TokenView { secret: Some(secret), ..token })
    }

    pub(crate) async fn revoke_token(
        &self,
        admin: &Principal,
        call: &Call,
        id: &str,
    ) -> Result<(), AccessError> {
        admin.roles.require_admin()?;
        let mut tx = self.releases.database().begin().await?;
        let token = tx.delete_token(id).await?.ok_or_else(|| {
            Refusal::new(ErrorCode::NotFound, format!("There is no token with the id {id}."))
                .with_remedy("GET /v1/tokens lists them.")
        })?;
        let mut entry = call.audit_entry("revokeToken", self.releases.now());
        entry.before = Some(describe(&token));
        tx.audit(&entry).await?;
        Ok(tx.commit().await?)
    }
}

fn describe(token: &TokenView) -> String {
    let roles: Vec<String> = token.roles.iter().map(ToString::to_string).collect();
    format!("token:{} ({}) until {}", token.name, roles.join("; "), token.expires)
}
