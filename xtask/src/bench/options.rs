//! The flags of `cargo xtask bench`.

use super::rows::{ROWS, Row};
use anyhow::{Context, bail, ensure};
use std::num::NonZeroU32;
use std::path::PathBuf;

#[derive(Debug)]
pub(super) struct Options {
    pub(super) rows: Vec<Row>,
    pub(super) runs: u32,
    pub(super) verbose: bool,
    pub(super) binary: Option<PathBuf>,
    pub(super) control_plane: Option<PathBuf>,
}

impl Options {
    pub(super) fn parse(flags: &[&str]) -> anyhow::Result<Self> {
        let mut options = Self {
            rows: ROWS.to_vec(),
            runs: 3,
            verbose: false,
            binary: None,
            control_plane: None,
        };
        let mut only = Vec::new();
        let mut flags = flags.iter().copied();
        while let Some(flag) = flags.next() {
            let mut value = || flags.next().with_context(|| format!("{flag} needs a value"));
            match flag {
                "--only" => only.extend(names_for(value()?)?),
                "--runs" => {
                    let runs = value()?.parse::<NonZeroU32>();
                    options.runs = runs.context("--runs takes a number from 1")?.get();
                }
                "--verbose" => options.verbose = true,
                "--binary" => options.binary = Some(file(value()?)?),
                "--controlplane" => options.control_plane = Some(file(value()?)?),
                _ => bail!("bench does not take `{flag}`; see `cargo xtask help`"),
            }
        }
        if !only.is_empty() {
            options.rows.retain(|row| only.contains(&row.name));
        }
        Ok(options)
    }
}

/// The row of that name, or else all that have the word in theirs.
fn names_for(word: &str) -> anyhow::Result<Vec<&'static str>> {
    let all = ROWS.map(|row| row.name);
    let is_a_name = all.contains(&word);
    let fits = |name: &&str| if is_a_name { *name == word } else { name.contains(word) };
    let names: Vec<_> = all.into_iter().filter(fits).collect();
    ensure!(!names.is_empty(), "no row has `{word}` in its name; choose from {}", all.join(", "));
    Ok(names)
}

fn file(path: &str) -> anyhow::Result<PathBuf> {
    std::fs::canonicalize(path).with_context(|| path.to_owned())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_word_adds_the_rows_that_have_it_and_a_name_only_its_own() {
        let options =
            Options::parse(&["--only", "single", "--runs", "1", "--only", "scale-pods-100"]);
        let options = options.unwrap();
        let names: Vec<_> = options.rows.iter().map(|row| row.name).collect();
        assert_eq!(
            (names, options.runs),
            (vec!["statefulset-single", "ssr-single", "scale-pods-100"], 1)
        );
    }

    #[test]
    fn mistakes_are_refused_before_anything_is_built() {
        for (flags, start) in [
            (&["--only", "job"][..], "no row has `job` in its name; choose from deployment-1s, "),
            (&["--runs", "0"], "--runs takes a number from 1"),
            (&["--runs"], "--runs needs a value"),
            (&["--binary", "no/such/file"], "no/such/file"),
            (&["--fast"], "bench does not take `--fast`"),
        ] {
            let error = Options::parse(flags).unwrap_err().to_string();
            assert!(error.starts_with(start), "{error}");
        }
    }
}
