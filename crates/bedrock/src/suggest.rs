//! What to write instead of an unknown name.

/// A comparison takes the product of both lengths, and no valid name is longer.
const LONGEST_COMPARED: usize = 63;
const MOST_COMPARED: usize = 1000;
const MOST_LISTED: usize = 30;

/// The known name that `name` is most likely a misspelling of.
pub(crate) fn nearest<'a>(name: &str, known: &[&'a str]) -> Option<&'a str> {
    if name.len() > LONGEST_COMPARED || known.len() > MOST_COMPARED {
        return None;
    }
    let name = fold(name);
    known
        .iter()
        .filter(|other| other.len() <= LONGEST_COMPARED)
        .map(|other| (strsim::osa_distance(&name, &fold(other)), *other))
        .filter(|(edits, other)| *edits <= (other.len() / 3).max(1))
        .min()
        .map(|(_, other)| other)
}

/// A name without its style, so that `node_selector` equals `nodeSelector`.
pub(crate) fn fold(name: &str) -> String {
    name.to_lowercase().replace(['_', '-'], "")
}

/// The remedy for an unknown name.
pub(crate) fn suggest(name: &str, known: &[&str]) -> String {
    match (nearest(name, known), known) {
        (Some(near), _) | (None, &[near]) => format!("Write {near:?}."),
        (None, []) => "Remove it.".to_owned(),
        (None, _) if known.len() > MOST_LISTED => {
            let (listed, others) = known.split_at(MOST_LISTED);
            format!("Write one of: {} and {} more.", listed.join(", "), others.len())
        }
        (None, _) => format!("Write one of: {}.", known.join(", ")),
    }
}

pub(crate) fn names<'a>(names: impl IntoIterator<Item = &'a String>) -> Vec<&'a str> {
    names.into_iter().map(String::as_str).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_short_names_in_short_lists_are_compared() {
        let long = "a".repeat(LONGEST_COMPARED);
        let longer = format!("{long}b");
        assert_eq!(nearest(&long[1..], &[&long]), Some(long.as_str()));
        assert_eq!((nearest(&longer, &[&long]), nearest(&long, &[&longer])), (None, None));
        assert_eq!(suggest("wbe", &["web"; MOST_COMPARED]), "Write \"web\".");
        assert!(suggest("wbe", &["web"; MOST_COMPARED + 1]).ends_with("web and 971 more."));
    }
}
