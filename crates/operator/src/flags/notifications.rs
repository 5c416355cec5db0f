//! The flags for notifications to any receiver.

use clap::Args;
use controller::Receiver;
use outbound::{Client, ExtraRoots, Secret};
use url::Url;

use crate::Error;

const URL: &str = "--notify-url";
const SECRET: &str = "--notify-secret-file";

/// Where the events of all rollouts go.
#[derive(Debug, Clone, Args)]
pub(crate) struct NotificationFlags {
    /// Send the events of all rollouts to this address, as signed JSON
    #[arg(long, env = "SLUICE_NOTIFY_URL", value_name = "URL", hide_env_values = true)]
    notify_url: Option<String>,

    /// Shared secret that signs them, read again when it changes
    #[arg(long, env = "SLUICE_NOTIFY_SECRET_FILE", value_name = "FILE")]
    notify_secret_file: Option<String>,
}

impl NotificationFlags {
    pub(crate) fn receiver(
        &self,
        cluster: &str,
        roots: &ExtraRoots,
    ) -> Result<Option<Receiver>, Error> {
        let invalid = |name, problem: &str| Error::Setting { name, problem: problem.to_owned() };
        let [url, secret] = [&self.notify_url, &self.notify_secret_file]
            .map(|it| it.as_deref().map(str::trim).filter(|it| !it.is_empty()));
        let (url, secret) = match (url, secret) {
            (None, None) => return Ok(None),
            (None, Some(_)) => return Err(invalid(SECRET, &format!("it needs {URL}"))),
            (Some(_), None) => return Err(invalid(URL, &format!("it needs {SECRET}"))),
            (Some(url), Some(secret)) => (url, Secret::file(secret)),
        };
        let is_plain =
            |url: &Url| matches!(url.scheme(), "http" | "https") && !url.authority().contains('@');
        // The value stays out of the message, because it may hold a token.
        let url = Url::parse(url).ok().filter(is_plain);
        let url = url
            .ok_or_else(|| invalid(URL, "expected http(s)://HOST[:PORT][/PATH], without a user"))?;
        secret.read().map_err(|error| invalid(SECRET, &error.to_string()))?;
        let client = Client::trusting(roots).map_err(|error| invalid("TLS", &error.to_string()))?;
        Ok(Some(Receiver {
            client,
            url: Secret::value(url.as_str()),
            secret,
            cluster: cluster.to_owned(),
        }))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::flags::tests::parsed;

    #[test]
    fn a_bad_value_stops_the_start_without_being_shown() {
        let receiver = |url, secret| {
            parsed(&[URL, url, SECRET, secret]).notifications.receiver("", &ExtraRoots::default())
        };
        for (url, secret, problem) in [
            ("http://a.invalid/sesame", "", "it needs --notify-secret-file"),
            ("", "Cargo.toml", "it needs --notify-url"),
            ("a.invalid/sesame", "Cargo.toml", "expected http"),
            ("http://open:sesame@a.invalid", "Cargo.toml", "without a user"),
            ("http://a.invalid/sesame", "no/such", "no/such"),
        ] {
            let error = receiver(url, secret).unwrap_err().to_string();
            assert!(error.contains(problem) && !error.contains("sesame"), "{error}");
        }
        assert!(receiver("", "").unwrap().is_none());
    }
}
