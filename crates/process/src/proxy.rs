//! Finds mistakes in the proxy variables. The HTTP client skips a value that it can't parse, and
//! then connects directly.

use std::ffi::OsString;

use http::Uri;
use hyper_util::client::proxy::matcher::Matcher;

/// It names the variable and never its value, which may have a password.
#[derive(Debug, PartialEq, Eq, thiserror::Error)]
#[error(
    "{0} is not a proxy's URL; write it like http://proxy.example.com:3128, with any password \
     percent-encoded"
)]
pub struct MalformedProxy(String);

/// Checks the variable that applies to a URL, unless loopback or `NO_PROXY` exempts it.
///
/// # Errors
/// That variable is malformed.
pub fn check(url: &Uri) -> Result<(), MalformedProxy> {
    check_in(url, &|name| std::env::var_os(name))
}

/// Logs each malformed variable, for a program that does not know yet whom it will call.
pub fn warn_of_mistakes() {
    for name in ["HTTPS_PROXY", "HTTP_PROXY", "ALL_PROXY"] {
        if let Some(Err(error)) = setting(name, &|name| std::env::var_os(name)).map(check_value) {
            tracing::warn!("{error}. Until then, calls may bypass the proxy or fail");
        }
    }
}

type Variables<'a> = &'a dyn Fn(&str) -> Option<OsString>;

fn check_in(url: &Uri, variables: Variables<'_>) -> Result<(), MalformedProxy> {
    let host = url.host().unwrap_or_default().trim_matches(['[', ']']);
    let is_local =
        host == "localhost" || host.parse().is_ok_and(|ip: std::net::IpAddr| ip.is_loopback());
    let exemptions = setting("NO_PROXY", variables).map(|(_, it)| it).unwrap_or_default();
    let others = Matcher::builder().all("proxy.invalid").no(&*exemptions.to_string_lossy()).build();
    if is_local || others.intercept(url).is_none() {
        return Ok(());
    }
    let name = if url.scheme_str() == Some("https") { "HTTPS_PROXY" } else { "HTTP_PROXY" };
    setting(name, variables).or_else(|| setting("ALL_PROXY", variables)).map_or(Ok(()), check_value)
}

/// The name as it is spelt, and the value. As in the client, upper case wins even if it is empty.
fn setting(name: &str, variables: Variables<'_>) -> Option<(String, OsString)> {
    let mut names = [name.to_owned(), name.to_lowercase()].into_iter();
    let found = names.find_map(|name| variables(&name).map(|value| (name, value)));
    found.filter(|(_, value)| !value.is_empty())
}

fn check_value((name, value): (String, OsString)) -> Result<(), MalformedProxy> {
    let is_valid = |text: &str| {
        let matcher = Matcher::builder().all(text).build();
        let proxy = matcher.intercept(&Uri::from_static("http://server.invalid"))?;
        let (address, authority) = (proxy.uri(), proxy.uri().authority()?);
        // The client would take port 80 for one that is no number.
        let has_good_port = address.port().is_some() || authority.as_str() == authority.host();
        // After an unescaped `/`, `?` or `#` in the password, it would call the user's name.
        let is_whole = text.rsplit('@').next()?.contains(authority.as_str());
        Some(has_good_port && is_whole && !authority.host().is_empty())
    };
    if value.to_str().and_then(is_valid) == Some(true) { Ok(()) } else { Err(MalformedProxy(name)) }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn fault(url: &'static str, variables: &[(&str, &str)]) -> Option<String> {
        let get = |name: &str| variables.iter().find(|it| it.0 == name).map(|it| it.1.into());
        check_in(&Uri::from_static(url), &get).err().map(|MalformedProxy(name)| name)
    }

    #[test]
    fn a_value_that_the_client_would_skip_or_misread_is_refused() {
        let fault = |value| fault("https://a.invalid", &[("HTTPS_PROXY", value)]);
        for value in ["", "p:3128", "http://p", "https://u:a%2Fb@p:1/", "http://[::1]:3128"] {
            assert_eq!(fault(value), None, "{value}");
        }
        for value in [
            "ftp://p",
            "htp://p:1",
            "http://",
            "http://:1",
            " http://p",
            "\"http://p\"",
            "http://p:port",
            "http://p:99999",
            "http://u:a b@p",
            "http://u:1/b@p",
            "http://u:1#b@p",
        ] {
            assert_eq!(fault(value).as_deref(), Some("HTTPS_PROXY"), "{value}");
        }
    }

    #[test]
    fn only_the_variable_that_applies_counts() {
        let (bad, good) = ("ftp://p", "http://p");
        for (url, variables, expected) in [
            ("http://a.invalid", &[("http_proxy", bad)][..], Some("http_proxy")),
            ("https://a.invalid", &[("ALL_PROXY", bad)], Some("ALL_PROXY")),
            ("https://a.invalid", &[("HTTP_PROXY", bad)], None),
            ("https://a.invalid", &[("HTTPS_PROXY", good), ("ALL_PROXY", bad)], None),
            ("https://a.invalid", &[("HTTPS_PROXY", bad), ("no_proxy", ".invalid")], None),
            ("http://127.0.0.1:8088", &[("HTTP_PROXY", bad)], None),
            ("http://[::1]:8088", &[("HTTP_PROXY", bad)], None),
        ] {
            assert_eq!(fault(url, variables).as_deref(), expected, "{url} {variables:?}");
        }
    }
}
