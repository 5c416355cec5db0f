//! Links to commits on the code hosts whose URLs we know.

use url::Url;

use crate::model::{GitLinks, GitSource};

/// CI systems put a token into the remote's URL, and the origin ends up in annotations.
pub(super) fn without_credentials(origin: String) -> String {
    match Url::parse(&origin) {
        Ok(url) if url.scheme().starts_with("http") => {
            format!("{}{}", url.origin().ascii_serialization(), url.path())
        }
        _ => origin,
    }
}

pub(super) fn links(git: &GitSource, earlier: Option<&GitSource>) -> GitLinks {
    let earlier = earlier.filter(|earlier| earlier.origin == git.origin);
    let hash =
        |git: &GitSource| git.commit.clone().filter(|it| it.chars().all(|c| c.is_ascii_hexdigit()));
    let base = git.origin.as_deref().and_then(project_url).zip(hash(git));
    GitLinks {
        branch: git.branch.clone(),
        commit: git.commit.clone(),
        origin: git.origin.clone(),
        commits: earlier.and_then(|earlier| git.commit_count?.checked_sub(earlier.commit_count?)),
        url: base.as_ref().map(|(base, commit)| format!("{base}/commit/{commit}")),
        diff_url: base
            .zip(earlier.and_then(hash))
            .map(|((base, to), from)| format!("{base}/compare/{from}...{to}")),
    }
}

fn project_url(origin: &str) -> Option<String> {
    let url = Url::parse(origin)
        .or_else(|_| Url::parse(&format!("ssh://{}", origin.replacen(':', "/", 1))))
        .ok()?;
    let (host, path) = (url.host_str()?, url.path().trim_end_matches('/').trim_end_matches(".git"));
    match host.split('.').next()? {
        "github" => Some(format!("https://{host}{path}")),
        "gitlab" => Some(format!("https://{host}{path}/-")),
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn known_hosts_get_links_without_credentials() {
        for (origin, expected) in [
            ("git@github.example.com:shop/web.git", Some("https://github.example.com/shop/web")),
            (
                "https://ci:token@gitlab.example.com/web.git",
                Some("https://gitlab.example.com/web/-"),
            ),
            ("git@git.example.com:shop/web.git", None),
            ("javascript:alert(1)", None),
        ] {
            let source = |commit: &str, count| GitSource {
                origin: Some(without_credentials(origin.to_owned())),
                commit: Some(commit.to_owned()),
                commit_count: Some(count),
                branch: None,
            };
            let links = links(&source("bbb", 12), Some(&source("aaa", 5)));
            assert_eq!(links.diff_url, expected.map(|base| format!("{base}/compare/aaa...bbb")));
            assert_eq!(links.commits, Some(7));
            assert!(!links.origin.unwrap().contains("token"));
        }
    }
}
