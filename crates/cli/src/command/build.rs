//! The flags that name and describe a version, for `launch` and `register`.

use std::path::PathBuf;

use release::model::{GitSource, VersionRequest};

use crate::bedrock_file::{self, only, usage};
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
        let text = crate::input::read(file)?;
        let parsed = bedrock_file::parse(&file.display().to_string(), &text)?;
        let service = match name.service() {
            Some(service) => service.to_owned(),
            None => only(parsed.services.keys().map(String::as_str), "--service NAME")?,
        };
        let built = parsed.built_images(parsed.service(&service).map_err(|it| usage(&it))?);
        Ok(Some(VersionRequest {
            service,
            images: bedrock_file::images(&self.image, &built)?,
            version: name.version().map(str::to_owned),
            bedrock: text,
            git: Some(GitSource {
                branch: self.branch.clone(),
                commit: self.commit.clone(),
                commit_count: self.commit_count,
                origin: self.origin.clone(),
            }),
            title: self.title.clone(),
        }))
    }
}
