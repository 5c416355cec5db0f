//! The flags for completion callbacks.

use clap::Args;
use controller::Callbacks;
use outbound::{ExtraRoots, Secret};

use crate::Error;

/// Where callbacks may go, and their credentials.
#[derive(Debug, Clone, Args)]
pub(crate) struct CallbackFlags {
    /// Send callbacks only to these, as in api.example,10.0.0.7:8088; without it to any host but
    /// loopback, link-local and metadata addresses, and without credentials
    #[arg(long, env = "SLUICE_BAPI_ALLOW", value_name = "HOSTS", value_delimiter = ',')]
    bapi_allow: Vec<String>,

    /// Shared secret that signs callbacks to the hosts of --bapi-allow
    #[arg(long, env = "SLUICE_BEDROCK_SECRET_FILE", value_name = "FILE")]
    bedrock_secret_file: Option<String>,

    /// ServiceAccount token for callbacks to the hosts of --bapi-allow
    #[arg(long, env = "SLUICE_BEDROCK_TOKEN_FILE", value_name = "FILE")]
    bedrock_token_file: Option<String>,

    /// Name of this cluster in callbacks, Slack and checks
    #[arg(
        long,
        env = "SLUICE_CLUSTER_NAME",
        value_name = "NAME",
        default_value = "",
        hide_default_value = true
    )]
    pub(crate) cluster_name: String,
}

impl CallbackFlags {
    pub(crate) fn callbacks(&self, roots: &ExtraRoots) -> Result<Callbacks, Error> {
        let allowed = super::allowed_hosts("--bapi-allow", &self.bapi_allow)?;
        let secret = |name, path: Option<&str>| {
            let Some(secret) = path.filter(|path| !path.is_empty()).map(Secret::file) else {
                return Ok(None);
            };
            if allowed.is_empty() {
                tracing::warn!(
                    "{name} has no effect: credentials go only to hosts in --bapi-allow"
                );
            }
            match secret.read() {
                Ok(_) => Ok(Some(secret)),
                Err(error) => Err(Error::Setting { name, problem: error.to_string() }),
            }
        };
        let mut callbacks = Callbacks::new(allowed.clone(), &self.cluster_name, roots)
            .map_err(|error| Error::Setting { name: "TLS", problem: error.to_string() })?;
        callbacks.secret = secret("--bedrock-secret-file", self.bedrock_secret_file.as_deref())?;
        callbacks.token = secret("--bedrock-token-file", self.bedrock_token_file.as_deref())?;
        Ok(callbacks)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::flags::tests::parsed;

    #[test]
    fn a_bad_value_stops_the_start_and_an_empty_one_is_unset() {
        let roots = ExtraRoots::default();
        for flag in ["--bapi-allow", "--bedrock-secret-file", "--bedrock-token-file"] {
            let error =
                parsed(&[flag, "no/such"]).callback.callbacks(&roots).unwrap_err().to_string();
            assert!(error.starts_with(flag) && error.contains("no/such"), "{error}");
            assert!(parsed(&[flag, ""]).callback.callbacks(&roots).is_ok());
        }
    }
}
