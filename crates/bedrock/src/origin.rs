//! Takes credentials out of a git origin. CI systems put a token into the remote's URL, and the
//! origin ends up in annotations.

use resources::statefulset_rollout::GIT_ORIGIN;
use serde_json::Value;

/// The origin without password, token and query. The user of an SSH address stays.
///
/// A URL parser would not do: people paste passwords with `/`, `@` or `#` unescaped. Where an `@`
/// could end a password, it is taken to.
pub fn without_credentials(origin: &str) -> String {
    let is_scheme = |text: &str| {
        let plain = |it: char| it.is_ascii_alphanumeric() || "+-.".contains(it);
        // A remote helper is written as `helper::scheme`.
        text.split("::").all(|part| part.chars().all(plain))
    };
    let Some((scheme, rest)) = origin.split_once("://").filter(|(scheme, _)| is_scheme(scheme))
    else {
        return without_user(origin, true).to_owned();
    };
    let rest = without_user(rest, scheme.to_ascii_lowercase().contains("ssh"));
    format!("{scheme}://{}", rest.split(['?', '#', '&']).next().unwrap_or_default())
}

fn without_user(address: &str, is_ssh: bool) -> &str {
    let Some((before, after)) = address.rsplit_once('@') else { return address };
    // As in `example.com/@team/web`. Tokens with a slash are Base64, which has no dot.
    let is_in_path = before
        .split_once('/')
        .is_some_and(|(host, _)| host.is_empty() || (host.contains('.') && !host.contains('@')));
    if !before.contains(':') && (is_ssh || is_in_path) { address } else { after }
}

/// Cleans the origin annotation, wherever in `value` it is.
pub fn clean_origins(value: &mut Value) {
    match value {
        Value::Object(fields) => {
            if let Some(Value::String(origin)) = fields.get_mut(GIT_ORIGIN) {
                *origin = without_credentials(origin);
            }
            fields.values_mut().for_each(clean_origins);
        }
        Value::Array(items) => items.iter_mut().for_each(clean_origins),
        _ => {}
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;
    use proptest::test_runner::RngSeed;

    use super::*;

    #[test]
    fn an_origin_without_credentials_stays() {
        for origin in [
            "git@example.com:shop/web.git",
            "ssh://git@example.com:2222/shop/web.git",
            "git+ssh://git@example.com/web",
            "https://example.com/@shop/web.git",
            "file:///srv/git/a@b",
            "git:shop/web",
            "../web",
        ] {
            assert_eq!(without_credentials(origin), origin);
        }
    }

    #[test]
    fn a_token_goes_wherever_it_stands() {
        for origin in [
            "https://TOKEN@example.com/web",
            "https://TO/KEN@example.com/web",
            "https://ci:123/TOKEN@example.com/web",
            "https://example.com/web?access_token=TOKEN",
            "https://example.com/web#TOKEN",
        ] {
            assert_eq!(without_credentials(origin), "https://example.com/web");
        }
    }

    proptest! {
        #![proptest_config(ProptestConfig { rng_seed: RngSeed::Fixed(1), ..ProptestConfig::default() })]

        #[test]
        fn no_part_of_a_password_stays(
            scheme in "((https?|HTTPS|ssh|git|ftp|git\\+https|git\\+ssh|hg::https)://)?",
            user in "[a-z.@-]{0,8}",
            password in "[A-Z0-9][A-Z0-9/@:?#&%+=. ]{0,12}",
            address in "[a-z]{1,5}\\.example(:2222|:shop)?/web(\\.git)?",
        ) {
            let clean = without_credentials(&format!("{scheme}{user}:{password}@{address}"));
            prop_assert_eq!(&clean, &format!("{scheme}{address}"));
            prop_assert_eq!(without_credentials(&clean), clean);
        }
    }
}
