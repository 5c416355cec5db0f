//! Makes clients from kubeconfig contexts, the Pod's own account, or a directory of kubeconfigs.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::sync::Arc;

use cluster::Clock;
use kubeconfig::{ConfigSource, Connection, Environment, Mode, Options};
use release::ReleaseSettings;
use release::ids::sha256_hex;
use release::settings::ClusterSettings;
use tracing::{info, warn};

use super::Fleet;

/// Why the clusters of the settings can't be used.
#[derive(Debug, thiserror::Error)]
pub enum ConnectError {
    #[error("The settings name the cluster {0} twice")]
    Duplicate(String),
    #[error("Cannot read {}", path.display())]
    Directory { path: PathBuf, source: std::io::Error },
    #[error("Cannot use the cluster {name}")]
    Cluster { name: String, source: kubeconfig::Error },
}

impl ConnectError {
    /// What the person who starts the server can do about it.
    pub fn remedy(&self) -> Option<&'static str> {
        match self {
            Self::Cluster { .. } => Some("Check its context in the settings and the kubeconfig."),
            Self::Duplicate(_) | Self::Directory { .. } => None,
        }
    }
}

impl Fleet {
    /// Starts watching the clusters of the settings. It reads their kubeconfigs, but waits for
    /// no cluster and no credential plug-in.
    pub async fn connect(settings: &ReleaseSettings, clock: Clock) -> Result<Self, ConnectError> {
        let fleet = Self::new(clock, settings.timings);
        let mut names = BTreeSet::new();
        if let Some(twice) = settings.clusters.iter().find(|cluster| !names.insert(&cluster.name)) {
            return Err(ConnectError::Duplicate(twice.name.clone()));
        }
        if let Some(path) = &settings.kubeconfig_directory {
            let mut directory = KubeconfigDirectory {
                path: path.clone(),
                settings: settings.clusters.clone(),
                hashes: BTreeMap::new(),
                errors: BTreeMap::new(),
            };
            directory
                .scan(&fleet)
                .await
                .map_err(|source| ConnectError::Directory { path: path.clone(), source })?;
            directory.follow(&fleet);
        }
        // With only a directory, an entry may describe a file that is still to come.
        let uses_contexts =
            settings.kubeconfig.is_some() || settings.kubeconfig_directory.is_none();
        for cluster in &settings.clusters {
            if fleet.client(&cluster.name).is_some() || !(uses_contexts || cluster.in_cluster) {
                continue;
            }
            let mut cluster = cluster.clone();
            let name = cluster.name.clone();
            // People's kubeconfigs don't know its name, and there is no other to mistake it for.
            let is_alone = settings.clusters.len() == 1 && settings.kubeconfig_directory.is_none();
            if cluster.in_cluster && is_alone && cluster.context.is_none() {
                cluster.user_context.get_or_insert_default();
            }
            cluster.context.get_or_insert_with(|| name.clone());
            fleet
                .add(cluster, settings.kubeconfig.as_deref())
                .await
                .map_err(|source| ConnectError::Cluster { name, source })?;
        }
        Ok(fleet)
    }

    async fn add(
        &self,
        cluster: ClusterSettings,
        file: Option<&Path>,
    ) -> Result<(), kubeconfig::Error> {
        let environment = Environment::current();
        let source = match file {
            _ if cluster.in_cluster => ConfigSource::ServiceAccount,
            Some(path) => ConfigSource::File(path.to_owned()),
            None => ConfigSource::default_files(&environment),
        };
        let options =
            Options { mode: Mode::Service, context: cluster.context.clone(), environment };
        let Connection { client, address, .. } = Connection::open(source, options).await?;
        self.insert_at(cluster, client, Some(address));
        Ok(())
    }
}

struct KubeconfigDirectory {
    path: PathBuf,
    settings: Vec<ClusterSettings>,
    /// The content of each cluster's file when its client was made.
    hashes: BTreeMap<String, String>,
    /// Why files could not be used at the last scan, so that each reason is logged once.
    errors: BTreeMap<PathBuf, String>,
}

impl KubeconfigDirectory {
    /// Scans in the background until the fleet is dropped.
    fn follow(mut self, fleet: &Fleet) {
        let (shared, links) = (Arc::clone(&fleet.shared), Arc::downgrade(&fleet.links));
        tokio::spawn(async move {
            loop {
                tokio::time::sleep(shared.timings.retry).await;
                let Some(links) = links.upgrade() else { return };
                if let Err(error) = self.scan(&Fleet { shared: Arc::clone(&shared), links }).await {
                    warn!(%error, path = %self.path.display(), "cannot read the kubeconfigs");
                }
            }
        });
    }

    async fn scan(&mut self, fleet: &Fleet) -> std::io::Result<()> {
        let mut files = BTreeMap::new();
        let mut entries = tokio::fs::read_dir(&self.path).await?;
        while let Some(entry) = entries.next_entry().await? {
            let file = entry.file_name().to_string_lossy().into_owned();
            // A mounted Secret keeps its versions in hidden directories.
            if !file.starts_with('.') && entry.path().is_file() {
                let stem = [".yaml", ".yml", ".kubeconfig", ".conf"]
                    .iter()
                    .find_map(|end| file.strip_suffix(end));
                files.insert(stem.unwrap_or(&file).to_owned(), entry.path());
            }
        }
        for (cluster, _) in self.hashes.extract_if(.., |name, _| !files.contains_key(name)) {
            info!(cluster, "kubeconfig removed");
            fleet.remove(&cluster);
        }
        let logged = std::mem::take(&mut self.errors);
        for (name, path) in files {
            // `add` reports an unreadable file.
            let hash = sha256_hex(&tokio::fs::read(&path).await.unwrap_or_default());
            if self.hashes.get(&name) == Some(&hash) {
                continue;
            }
            let listed = self.settings.iter().find(|cluster| cluster.name == name).cloned();
            let cluster = ClusterSettings { name: name.clone(), ..listed.unwrap_or_default() };
            // After a bad edit, the cluster keeps the client that it had. The next scan tries
            // again, as a file that the kubeconfig names may have come by then.
            if let Err(error) = fleet.add(cluster, Some(&path)).await {
                let error = error.to_string();
                if logged.get(&path) != Some(&error) {
                    warn!(cluster = name, error, "cannot use the kubeconfig");
                }
                self.errors.insert(path, error);
            } else {
                self.hashes.insert(name, hash);
            }
        }
        Ok(())
    }
}
