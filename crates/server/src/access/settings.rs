//! The `access` section of the settings file.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use outbound::Secret;
use release::access_limit::with_value;
use release::model::RoleGrant;
use release::pattern::check_pattern;
use serde::Deserialize;

use super::issuer::secure_url;
use super::roles::check_roles;

/// Who may call. Without tokens and issuers nobody signs in, and the server stays on loopback.
#[derive(Clone, Debug, Default, Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields, default)]
pub struct AccessSettings {
    /// Whom to ask for a role.
    pub(crate) contact: Option<String>,
    /// Takes the client's address from the last entry of `X-Forwarded-For`.
    pub(crate) behind_proxy: bool,
    #[serde(deserialize_with = "with_value")]
    tokens: Option<Vec<FileToken>>,
    #[serde(deserialize_with = "with_value")]
    issuers: Option<Vec<IssuerSettings>>,
    pub(super) operators: Option<OperatorAccess>,
}

/// A bearer token that is kept in a file, such as the first administrator's.
#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct FileToken {
    pub(super) name: String,
    pub(super) file: PathBuf,
    pub(super) roles: Vec<RoleGrant>,
}

/// An OpenID Connect provider, for people or for CI.
#[derive(Clone, Debug, Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub(super) struct IssuerSettings {
    pub(super) url: String,
    /// Also the client id for sign-in.
    pub(super) audience: String,
    pub(super) name_claim: Option<String>,
    /// The claim that names a CI run.
    pub(super) run_claim: Option<String>,
    pub(super) sign_in: Option<SignInSettings>,
    pub(super) bindings: Vec<ClaimBinding>,
}

#[derive(Clone, Debug, Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub(super) struct SignInSettings {
    pub(super) label: String,
    pub(super) client_secret_file: Option<PathBuf>,
    /// Requested in addition to `openid` and `email`.
    #[serde(default)]
    pub(super) scopes: Vec<String>,
}

/// Roles for everybody whose token has all of these claims.
#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct ClaimBinding {
    pub(super) claims: BTreeMap<String, String>,
    pub(super) roles: Vec<RoleGrant>,
}

/// How operators authenticate their callbacks.
#[derive(Clone, Debug, Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields, default)]
pub(super) struct OperatorAccess {
    pub(super) secret_file: Option<PathBuf>,
    /// As `NAMESPACE:NAME`.
    pub(super) service_accounts: Vec<String>,
    pub(super) audience: String,
}

impl Default for OperatorAccess {
    fn default() -> Self {
        Self {
            secret_file: None,
            service_accounts: vec!["sluice-system:sluice".to_owned()],
            audience: "sluice-api".to_owned(),
        }
    }
}

/// Reads a secret that callers must know, and refuses one that they could guess.
pub(super) fn read_secret(file: &Path) -> Result<String, String> {
    let secret = Secret::file(file).read().map_err(|error| error.to_string())?;
    if secret.len() < 16 {
        return Err("it has fewer than 16 characters; use `openssl rand -hex 32`".to_owned());
    }
    Ok(secret)
}

impl AccessSettings {
    /// Whether callers have to authenticate.
    pub fn requires_sign_in(&self) -> bool {
        !(self.tokens().is_empty() && self.issuers().is_empty())
    }

    /// Whether the section reads like "nobody may call", though it lets everybody in.
    pub fn is_left_empty(&self) -> bool {
        let has_list = self.tokens.is_some() || self.issuers.is_some();
        let has_more = self.contact.is_some() || self.behind_proxy || self.operators.is_some();
        !self.requires_sign_in() && (has_list || !has_more)
    }

    pub(super) fn tokens(&self) -> &[FileToken] {
        self.tokens.as_deref().unwrap_or_default()
    }

    pub(super) fn issuers(&self) -> &[IssuerSettings] {
        self.issuers.as_deref().unwrap_or_default()
    }

    /// Finds the first mistake and names its place.
    pub(super) fn check(&self) -> Result<(), String> {
        for (index, token) in self.tokens().iter().enumerate() {
            let at = |field, error| format!("access.tokens[{index}].{field}: {error}");
            check_roles(&token.roles).map_err(|error| at("roles", error))?;
            read_secret(&token.file).map_err(|error| at("file", error))?;
        }
        for (index, issuer) in self.issuers().iter().enumerate() {
            let checked = issuer.check(&self.issuers()[..index]);
            checked.map_err(|error| format!("access.issuers[{index}].{error}"))?;
        }
        let Some(operators) = &self.operators else { return Ok(()) };
        if let Some(file) = &operators.secret_file {
            read_secret(file).map_err(|error| format!("access.operators.secretFile: {error}"))?;
        }
        match operators.service_accounts.iter().find(|name| name.split(':').count() != 2) {
            Some(name) => {
                Err(format!("access.operators.serviceAccounts: write {name:?} as NAMESPACE:NAME"))
            }
            None => Ok(()),
        }
    }
}

impl IssuerSettings {
    fn check(&self, earlier: &[Self]) -> Result<(), String> {
        secure_url(&self.url).map_err(|error| format!("url: {error}"))?;
        if earlier.iter().any(|other| other.url == self.url) {
            return Err("url: it is listed twice; merge the bindings".to_owned());
        }
        if let Some(sign_in) = &self.sign_in {
            if earlier.iter().any(|other| other.sign_in.is_some()) {
                return Err("signIn: only one issuer can have it".to_owned());
            }
            if let Some(file) = &sign_in.client_secret_file {
                let secret = Secret::file(file).read();
                secret.map_err(|error| format!("signIn.clientSecretFile: {error}"))?;
            }
        }
        for (index, binding) in self.bindings.iter().enumerate() {
            let at = |error: String| format!("bindings[{index}]: {error}");
            if binding.claims.is_empty() {
                return Err(at("name a claim; `sub: \"*\"` matches every account".to_owned()));
            }
            binding.claims.values().try_for_each(|value| check_pattern(value)).map_err(at)?;
            check_roles(&binding.roles).map_err(at)?;
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn unsafe_settings_are_refused_with_their_place() {
        let token = |role| format!("tokens: [{{name: ci, file: missing, roles: [{role}]}}]");
        let issuer = |url, binding| {
            format!("issuers: [{{url: '{url}', audience: a, bindings: [{binding}]}}]")
        };
        for (text, expect) in [
            (token(""), "tokens[0].roles: give at least one"),
            (token("{role: admin, stages: []}"), "an empty list"),
            (token("{role: release, stages: []}"), "an empty list"),
            (token("{role: view, services: ['*-db']}"), "followed by one *"),
            (token("{role: view}"), "tokens[0].file: "),
            (issuer("http://id.invalid", ""), "issuers[0].url: "),
            (issuer("https://id.invalid", "{claims: {}, roles: []}"), "bindings[0]: name a claim"),
            ("operators: {serviceAccounts: [sluice]}".to_owned(), "NAMESPACE:NAME"),
        ] {
            let settings: AccessSettings = serde_saphyr::from_str(&text).unwrap();
            let error = settings.check().unwrap_err();
            assert!(error.contains(expect), "{text}: {error}");
        }
    }
}
