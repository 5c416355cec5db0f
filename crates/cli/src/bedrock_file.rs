//! Reads a `bedrock.yaml`, and the flags that choose from it.

use std::collections::{BTreeMap, BTreeSet};

use bedrock::{Bedrock, RenderError};

use crate::exit::Failure;

/// Parses the text of the file `name`.
pub(crate) fn parse(name: &str, text: &str) -> Result<Bedrock, Failure> {
    bedrock::parse(text).map_err(|errors| {
        let lines = errors
            .iter()
            .map(|it| format!("{name}:{}:{}: {}. {}", it.line, it.column, it.message, it.remedy));
        Failure::Failed(lines.collect::<Vec<_>>().join("\n"))
    })
}

/// The values of `--image` by their names. One without a name is for the only image in `built`.
pub(crate) fn images(
    given: &[String],
    built: &BTreeSet<&str>,
) -> Result<BTreeMap<String, String>, Failure> {
    let mut images = BTreeMap::new();
    for image in given {
        let (name, image) = match image.split_once('=') {
            Some((name, image)) => (name.to_owned(), image),
            None => (only(built.iter().copied(), "--image NAME=IMAGE")?, image.as_str()),
        };
        if images.insert(name.clone(), image.to_owned()).is_some() {
            return Err(Failure::Usage(format!("--image is given twice for {name}")));
        }
    }
    Ok(images)
}

/// The only choice, or an error that asks for `flag`.
pub(crate) fn only<'a>(
    choices: impl IntoIterator<Item = &'a str>,
    flag: &str,
) -> Result<String, Failure> {
    match Vec::from_iter(choices).as_slice() {
        [one] => Ok((*one).to_owned()),
        [] => Err(Failure::Usage(format!("the file has nothing for {flag}; leave it out"))),
        all => Err(Failure::Usage(format!("give {flag}, with one of: {}", all.join(", ")))),
    }
}

/// The flags do not fit the file.
pub(crate) fn usage(error: &RenderError) -> Failure {
    Failure::Usage(format!("{} {}", error.message, error.remedy))
}
