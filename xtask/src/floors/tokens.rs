//! Rust source as words and punctuation, without comments, literals and `#[cfg(test)]` items.

/// A word, `::`, or one other character.
#[derive(Clone, Copy)]
pub(super) struct Token<'a> {
    pub(super) text: &'a str,
    pub(super) line: usize,
}

const TEST: [&str; 7] = ["#", "[", "cfg", "(", "test", ")", "]"];

pub(super) fn of(source: &str) -> Vec<Token<'_>> {
    let all = split(source);
    let (mut kept, mut rest) = (Vec::new(), &all[..]);
    while let [first, others @ ..] = rest {
        if rest.iter().map(|it| it.text).take(TEST.len()).eq(TEST) {
            rest = after_item(rest);
        } else {
            kept.push(*first);
            rest = others;
        }
    }
    kept
}

pub(super) fn is_in_word(letter: char) -> bool {
    letter.is_alphanumeric() || letter == '_'
}

fn split(mut rest: &str) -> Vec<Token<'_>> {
    let (mut tokens, mut line) = (Vec::new(), 1);
    while let Some(first) = rest.chars().next() {
        let skipped = comment_or_literal(rest);
        let length = match skipped {
            Some(length) => length,
            None if is_in_word(first) => rest.len() - rest.trim_start_matches(is_in_word).len(),
            None if rest.starts_with("::") => 2,
            None => first.len_utf8(),
        };
        let (text, after) = rest.split_at(length);
        if skipped.is_none() && !first.is_whitespace() {
            tokens.push(Token { text, line });
        }
        line += text.bytes().filter(|byte| *byte == b'\n').count();
        rest = after;
    }
    tokens
}

/// The length of the one that `text` begins with.
fn comment_or_literal(text: &str) -> Option<usize> {
    let until = |from: usize, end: &str| Some(from + text.get(from..)?.find(end)? + end.len());
    match text.as_bytes() {
        [b'/', b'/', ..] => until(2, "\n").or(Some(text.len())),
        [b'/', b'*', ..] => until(2, "*/"),
        [b'\'', b'\\', ..] => until(3, "'"),
        [b'\'', _, b'\'', ..] => Some(3),
        [b'"', inside @ ..] => {
            let mut at = 0;
            while *inside.get(at)? != b'"' {
                at += if inside[at] == b'\\' { 2 } else { 1 };
            }
            Some(at + 2)
        }
        [b'r', raw @ ..] | [b'b', b'r', raw @ ..] => {
            let hashes = raw.iter().take_while(|byte| **byte == b'#').count();
            let inside = raw[hashes..].strip_prefix(b"\"")?;
            until(text.len() - inside.len(), &format!("\"{}", "#".repeat(hashes)))
        }
        _ => None,
    }
}

/// Skips one item, field or statement.
fn after_item<'a, 'b>(tokens: &'a [Token<'b>]) -> &'a [Token<'b>] {
    let (mut depth, mut has_body) = (0, false);
    for (at, token) in tokens.iter().enumerate() {
        match (token.text, depth) {
            ("fn" | "impl", 0) => has_body = true,
            (",", 0) if has_body => {}
            (";" | ",", 0) | ("}", 1) => return &tokens[at + 1..],
            (")" | "]" | "}", 0) => return &tokens[at..],
            ("(" | "[" | "{", _) => depth += 1,
            (")" | "]" | "}", _) => depth -= 1,
            _ => {}
        }
    }
    &[]
}

#[cfg(test)]
mod tests {
    #[test]
    fn only_product_code_is_kept() {
        for (source, expect) in [
            ("a::b // c\n/* d */ e // f", "a :: b e"),
            (r#"a "http://\"b\\" c"#, "a c"),
            (r##"a r#"b"c"# br"\" r#d"##, "a r # d"),
            (r#"'"' a '\'' &'b '{'"#, "a & ' b"),
            ("#[cfg(test)] mod a; b #[cfg(test)] mod c { fn d() {} } e", "b e"),
            ("#[cfg(test)] fn a() -> R<B, C> { d } e", "e"),
            ("{ #[cfg(test)] a: B, c, #[cfg(test)] d }", "{ c , }"),
        ] {
            let texts = Vec::from_iter(super::of(source).iter().map(|it| it.text));
            assert_eq!(texts.join(" "), expect, "{source}");
        }
    }
}
