//! The flags that name and describe a version, for `launch` and `register`.

use std::path::{Path, PathBuf};

use bedrock::Bedrock;
use release::model::{GitSource, VersionRequest};

use crate::exit::Failure;

#[derive(clap::Args, Debug)]
pub(super) struct VersionName {
    /// The service; optional if the file has only one
    #[arg(value_name = "SERVICE", conflicts_with = "service")]
    service_name: Option<String>,

    /// A version that the server knows, or with -f the name of the new one
    #[arg(value_name = "VERSION", conflicts_with = "version")]
    version_name: Option<String>,

    /// The same as SERVICE
    #[arg(long, value_name = "NAME")]
    service: Option<String>,

    /// The same as VERSION
    #[arg(long, value_name = "NAME")]
    version: Option<String>,
}

#[derive(clap::Args, Debug)]
#[command(next_help_heading = "New version")]
#[group(requires = "file")]
pub(super) struct BuildFlags {
    /// Its bedrock.yaml
    #[arg(short, long, value_name = "FILE")]
    file: Option<PathBuf>,

    /// What was built for an entry under `images`; NAME is optional if the service uses only one
    #[arg(long, value_name = "[NAME=]IMAGE")]
    image: Vec<String>,

    /// One line about it, such as the commit's subject
    #[arg(long, value_name = "TEXT")]
    title: Option<String>,

    /// Its Git branch
    #[arg(long, value_name = "NAME")]
    branch: Option<String>,

    /// Its Git commit
    #[arg(long, value_name = "HASH")]
    commit: Option<String>,

    /// The output of `git rev-list --count HEAD`
    #[arg(long, value_name = "NUMBER")]
    commit_count: Option<u32>,

    /// Its Git repository
    #[arg(long, value_name = "URL")]
    origin: Option<String>,
}

impl VersionName {
    pub(super) fn service(&self) -> Option<&str> {
        self.service_name.as_deref().or(self.service.as_deref()).filter(|name| !name.is_empty())
    }

    pub(super) fn version(&self) -> Option<&str> {
        self.version_name.as_deref().or(self.version.as_deref())
    }
}

impl BuildFlags {
    /// The new version, or `None` without a file.
    pub(super) fn describe(&self, name: &VersionName) -> Result<Option<VersionRequest>, Failure> {
        let Some(file) = &self.file else { return Ok(None) };
        let (text, parsed) = read_bedrock(file)?;
        let mut request = VersionRequest {
            service: match name.service() {
                Some(service) => service.to_owned(),
                None => only(parsed.services.keys().map(String::as_str), "--service NAME")?,
            },
            version: name.version().map(str::to_owned),
            bedrock: text,
            git: Some(GitSource {
                branch: self.branch.clone(),
                commit: self.commit.clone(),
                commit_count: self.commit_count,
                origin: self.origin.clone(),
            }),
            title: self.title.clone(),
            ..VersionRequest::default()
        };
        let service = parsed
            .service(&request.service)
            .map_err(|error| Failure::Usage(format!("{} {}", error.message, error.remedy)))?;
        for image in &self.image {
            let (name, image) = match image.split_once('=') {
                Some((name, image)) => (name.to_owned(), image),
                None => (only(parsed.built_images(service), "--image NAME=IMAGE")?, image.as_str()),
            };
            if request.images.insert(name.clone(), image.to_owned()).is_some() {
                return Err(Failure::Usage(format!("--image is given twice for {name}")));
            }
        }
        Ok(Some(request))
    }
}

fn read_bedrock(path: &Path) -> Result<(String, Bedrock), Failure> {
    let file = path.display();
    let text = crate::manifests::read(path)?;
    let parsed = bedrock::parse(&text).map_err(|errors| {
        let lines = errors
            .iter()
            .map(|it| format!("{file}:{}:{}: {}. {}", it.line, it.column, it.message, it.remedy));
        Failure::Failed(lines.collect::<Vec<_>>().join("\n"))
    })?;
    Ok((text, parsed))
}

/// The only choice, or an error that asks for `flag`.
fn only<'a>(choices: impl IntoIterator<Item = &'a str>, flag: &str) -> Result<String, Failure> {
    match Vec::from_iter(choices).as_slice() {
        [one] => Ok((*one).to_owned()),
        [] => Err(Failure::Usage(format!("the file has nothing for {flag}; leave it out"))),
        all => Err(Failure::Usage(format!("give {flag}, with one of: {}", all.join(", ")))),
    }
}
