//! Makes untrusted text safe to show. Limits are in bytes, because Slack does not say how it counts.

/// How well-known credentials begin.
const TOKEN_PREFIXES: [&str; 11] = [
    "xoxb-",
    "xoxp-",
    "xoxe",
    "xapp-",
    "ghp_",
    "ghs_",
    "github_pat_",
    "glpat-",
    "hvs.",
    "AKIA",
    "eyJ",
];

/// One line of at most `limit` bytes that mentions nobody, hides no link and shows no known credential.
pub(crate) fn safe(text: &str, limit: usize) -> String {
    escape(&clean(text, limit))
}

/// The same as a code span, in which `*`, `_` and `~` are not markup.
pub(crate) fn code(text: &str, limit: usize) -> String {
    format!("`{}`", safe(&text.replace('`', "'"), limit))
}

/// A link, if `url` is a web address without credentials.
pub(crate) fn link(url: &str) -> Option<String> {
    let rest = url.strip_prefix("https://").or_else(|| url.strip_prefix("http://"))?;
    let host = rest.split(['/', '?', '#']).next()?;
    let plain = url.chars().all(|it| it.is_ascii_graphic() && !"<>|\\".contains(it));
    let url = escape(url);
    // A tenant writes the address, so the label says where it leads.
    (plain && !host.is_empty() && !host.contains('@') && url.len() <= 500)
        .then(|| format!("<{url}|Release on {}>", safe(host, 100)))
}

/// Redacts and shortens `text` so that it has at most `limit` bytes once escaped.
pub(crate) fn clean(text: &str, limit: usize) -> String {
    let words = text.split(|it: char| it.is_whitespace() || it.is_control());
    let words: Vec<String> = words.filter(|word| !word.is_empty()).map(redact).collect();
    let text = words.join(" ");
    if escape(&text).len() <= limit {
        return text;
    }
    // Keep both ends: a reason ends in its remedy, and a Pod's name in its ordinal.
    let half = limit.saturating_sub('…'.len_utf8()) / 2;
    let (head, tail) = (fitting(text.chars(), half), fitting(text.chars().rev(), half));
    format!("{}…{}", &text[..head], &text[text.len() - tail..])
}

/// The length of as many characters as fit into `room` once escaped.
fn fitting(characters: impl Iterator<Item = char>, room: usize) -> usize {
    let lengths = characters.scan(room, |room, it| {
        *room = room.checked_sub(escape(it.encode_utf8(&mut [0; 4])).len())?;
        Some(it.len_utf8())
    });
    lengths.sum()
}

fn escape(text: &str) -> String {
    text.replace('&', "&amp;").replace('<', "&lt;").replace('>', "&gt;")
}

/// Removes tokens, and the user and query of a URL.
fn redact(word: &str) -> String {
    let mut word = match word.split_once("://") {
        Some((scheme, rest)) => {
            let (authority, path) = rest.split_at(rest.find('/').unwrap_or(rest.len()));
            let url = format!("{}{path}", authority.rsplit('@').next().unwrap_or_default());
            format!("{scheme}://{}", url.split('?').next().unwrap_or_default())
        }
        None => word.to_owned(),
    };
    let found = TOKEN_PREFIXES.iter().flat_map(|it| word.match_indices(it)).map(|(at, _)| at);
    if let Some(at) = found.filter(|at| !word[..*at].ends_with(char::is_alphanumeric)).min() {
        word.replace_range(at.., "[redacted]");
    }
    word
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn text_is_redacted_then_cut_then_escaped() {
        for (text, limit, expect) in [
            ("<!channel> a\n& b", 99, "&lt;!channel&gt; a &amp; b"),
            ("get https://ci:p@ss@git.test/a?key=1 failed", 99, "get https://git.test/a failed"),
            ("token=xoxb-1 keyJar", 99, "token=[redacted] keyJar"),
            ("&&&&&&&&", 20, "&amp;…&amp;"),
            ("a-very-long-name-17", 13, "a-ver…me-17"),
        ] {
            assert_eq!(safe(text, limit), expect);
        }
        assert_eq!(code("a`*b*", 99), "`a'*b*`");
    }

    #[test]
    fn only_a_plain_web_address_becomes_a_link() {
        let expect = "<https://a.test/?b&amp;c|Release on a.test>";
        assert_eq!(link("https://a.test/?b&c").as_deref(), Some(expect));
        for bad in ["", "!here", "https://", "https://u:p@a.test", "http://a|b", "http://a><!here"]
        {
            assert_eq!(link(bad), None, "{bad}");
        }
    }
}
