//! Reads the Secrets that hooks send, at each call. None is cached.
//!
//! RBAC: `get` on `secrets`, only with the chart value `checks.secrets`.

use std::collections::BTreeMap;

use engine::analysis::{Check, CheckSource, HeaderValue};
use k8s_openapi::ByteString;
use kube::Client;
use resources::checks::SECRET_LABEL;
use serde::Deserialize;
use serde_json::Value;

use crate::error::Error;
use crate::wire;

/// By a Secret's name and key: the value for the headers of `checks`, or why there is none.
pub async fn read(
    client: &Client,
    namespace: &str,
    checks: &[&Check],
) -> BTreeMap<(String, String), Result<String, String>> {
    let (mut secrets, mut values) = (BTreeMap::new(), BTreeMap::new());
    for check in checks {
        let CheckSource::Hook(hook) = &check.source else { continue };
        for header in &hook.headers {
            let HeaderValue::Secret { name, key } = &header.value else { continue };
            if !secrets.contains_key(name) {
                let path = format!("/api/v1/namespaces/{namespace}/secrets/{name}");
                secrets.insert(name, wire::get(client, &format!("Secret {name}"), &path).await);
            }
            values.insert((name.clone(), key.clone()), value(name, key, &secrets[name]));
        }
    }
    values
}

fn value(name: &str, key: &str, secret: &Result<Value, Error>) -> Result<String, String> {
    let secret = match secret {
        Ok(secret) if secret["metadata"]["labels"][SECRET_LABEL] == "true" => secret,
        // The same words for both, so that a check cannot find out which Secrets exist.
        Ok(_) | Err(Error::Gone { .. }) => {
            return Err(format!("there is no Secret {name} with the label {SECRET_LABEL}=true"));
        }
        Err(Error::Refused { code: 403, .. }) => {
            return Err(format!(
                "Secret {name} may not be read; set the chart value checks.secrets, or install with --check-secrets"
            ));
        }
        Err(error) => return Err(error.to_string()),
    };
    let bytes = ByteString::deserialize(&secret["data"][key])
        .map_err(|_| format!("Secret {name} has no key {key}"))?;
    String::from_utf8(bytes.0).map_err(|_| format!("{key} in Secret {name} is not text"))
}
