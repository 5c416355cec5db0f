//! The hosts that a tenant's URL may name.

use std::str::FromStr;

use url::{Host, Url};

/// `HOST` for any port, or `HOST:PORT`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct AllowedHost {
    host: String,
    port: Option<u16>,
}

impl AllowedHost {
    /// Whether `url` names this host.
    pub fn matches(&self, url: &Url) -> bool {
        url.host_str() == Some(&self.host)
            && self.port.is_none_or(|port| url.port_or_known_default() == Some(port))
    }
}

impl FromStr for AllowedHost {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let with_port = text.rsplit_once(':').and_then(|(host, it)| Some((host, it.parse().ok()?)));
        let (host, port) = with_port.map_or((text, None), |(host, port)| (host, Some(port)));
        match Host::parse(host) {
            Ok(host) if !text.contains('*') => Ok(Self { host: host.to_string(), port }),
            _ => {
                Err(format!("expected HOST or HOST:PORT without scheme or wildcard, not {text:?}"))
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_exact_host_matches() {
        for (allowed, url, expect) in [
            ("API.test", "https://api.test:8443/x", true),
            ("api.test:443", "https://api.test", true),
            ("api.test:443", "http://api.test", false),
            ("[::1]", "http://[0::1]:80", true),
            ("api.test", "http://api.test.other.test", false),
            ("api.test", "http://sub.api.test", false),
            ("api.test", "http://api.test@other.test", false),
        ] {
            let allowed: AllowedHost = allowed.parse().unwrap();
            assert_eq!(allowed.matches(&url.parse().unwrap()), expect, "{allowed:?} {url}");
        }
        for bad in ["", "http://api.test", "*.test", "api.test:http", "api.test/x", "::1"] {
            assert!(bad.parse::<AllowedHost>().is_err(), "{bad}");
        }
    }
}
