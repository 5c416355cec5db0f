//! Finds and reads kubeconfig files.

use std::path::{Path, PathBuf};

use kube::config::{Kubeconfig, KubeconfigError};

use crate::shown::listed_files;
use crate::{Environment, Error, Problem};

/// Where a cluster's address and credentials come from.
#[derive(Clone)]
pub enum ConfigSource {
    File(PathBuf),
    /// The files of `KUBECONFIG`. The first to define a name wins, and missing ones are skipped.
    Merged(Vec<PathBuf>),
    /// The account of the Pod that this process runs in.
    ServiceAccount,
    /// The same, because these files say nothing.
    Fallback(Vec<PathBuf>),
}

impl ConfigSource {
    /// `KUBECONFIG`, if it is set.
    pub fn from_variable(environment: &Environment) -> Option<Self> {
        let mut paths: Vec<_> = std::env::split_paths(environment.get("KUBECONFIG")?).collect();
        paths.retain(|path| !path.as_os_str().is_empty());
        (!paths.is_empty()).then_some(Self::Merged(paths))
    }

    /// `KUBECONFIG`, else `~/.kube/config`.
    pub fn default_files(environment: &Environment) -> Self {
        Self::from_variable(environment).unwrap_or_else(|| {
            let home = environment.get("HOME").map(PathBuf::from).or_else(std::env::home_dir);
            Self::File(home.unwrap_or_default().join(".kube/config"))
        })
    }

    /// Falls back to the Pod's account if no file says anything. A file that is wrong stays an
    /// error, or a typing mistake would send a command to another cluster.
    pub fn or_service_account(self) -> Self {
        let is_blank = |path: &PathBuf| {
            // A pipe can be read only once.
            let is_empty = || read_file(path).is_ok_and(|file| file.clusters.is_empty());
            !path.exists() || (path.is_file() && is_empty())
        };
        if self.paths().iter().all(is_blank) { Self::Fallback(self.paths().to_vec()) } else { self }
    }

    pub(crate) fn paths(&self) -> &[PathBuf] {
        match self {
            Self::File(path) => std::slice::from_ref(path),
            Self::Merged(paths) => paths,
            Self::ServiceAccount | Self::Fallback(_) => &[],
        }
    }

    /// What errors call it.
    pub(crate) fn origin(&self) -> String {
        match self {
            Self::File(path) => path.display().to_string(),
            Self::Merged(paths) => match listed_files(paths) {
                Some(files) => format!("{files} of KUBECONFIG"),
                None => "of KUBECONFIG".to_owned(),
            },
            Self::ServiceAccount | Self::Fallback(_) => "of the Pod's service account".to_owned(),
        }
    }

    /// `None` for the service account, which has no file.
    pub(crate) fn read(&self) -> Result<Option<Kubeconfig>, Error> {
        let paths = match self {
            Self::File(path) => return read_file(path).map(Some),
            Self::Merged(paths) => paths.iter().filter(|path| path.exists()),
            Self::ServiceAccount | Self::Fallback(_) => return Ok(None),
        };
        let files = paths.map(|path| read_file(path)).collect::<Result<Vec<_>, _>>()?;
        let merged = files.into_iter().reduce(|mut merged, next| {
            // Lookups take the first entry of a name.
            merged.clusters.extend(next.clusters);
            merged.contexts.extend(next.contexts);
            merged.auth_infos.extend(next.auth_infos);
            merged.current_context = merged.current_context.or(next.current_context);
            merged
        });
        merged.map(Some).ok_or_else(|| Problem::NoFiles.of(&self.origin()))
    }
}

fn read_file(path: &Path) -> Result<Kubeconfig, Error> {
    let mut file = Kubeconfig::read_from(path).map_err(|error| {
        let problem = match error {
            KubeconfigError::ReadConfig(error, _) => Problem::Unreadable(error.to_string()),
            KubeconfigError::Parse(error) => {
                Problem::Syntax(error.location().map(|at| (at.line(), at.column())))
            }
            _ => Problem::Syntax(None),
        };
        problem.of(&path.display().to_string())
    })?;
    file.current_context.take_if(|name| name.is_empty());
    Ok(file)
}

/// Whether it is a pipe or a device. A second read of those finds nothing, or waits for ever.
pub(crate) fn is_pipe(path: impl AsRef<Path>) -> bool {
    std::fs::metadata(path).is_ok_and(|it| !it.is_file() && !it.is_dir())
}

/// As in Go, an empty field is an absent one.
pub(crate) fn given(field: Option<&str>) -> Option<&str> {
    field.filter(|text| !text.is_empty())
}

/// kube has joined each path to the kubeconfig's directory, also an empty one.
pub(crate) fn given_path(field: Option<&str>) -> Option<&str> {
    given(field).filter(|path| !path.ends_with(std::path::MAIN_SEPARATOR))
}

/// The content of a field that is either inline, as `FIELD-data`, or in a file.
pub(crate) fn content(
    field: &'static str,
    data: Option<&str>,
    path: Option<&str>,
) -> Result<Option<Vec<u8>>, Problem> {
    use base64::prelude::{BASE64_STANDARD, Engine};

    if let Some(data) = given(data) {
        let decoded = BASE64_STANDARD.decode(data.split_whitespace().collect::<String>());
        let expected = "base64 in its -data form";
        return decoded.map(Some).map_err(|_| Problem::Invalid { field, expected });
    }
    let read = |path| std::fs::read(path).map_err(|it| Problem::unreadable_file(field, path, &it));
    given_path(path).map(read).transpose()
}
