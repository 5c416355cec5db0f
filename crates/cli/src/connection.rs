//! The flags that choose a cluster, and the [`Session`] made from them.

use std::path::PathBuf;
use std::time::Duration;

use clap::Args;
use cluster::{Clock, chain};
use kube::config::{KubeConfigOptions, Kubeconfig};
use kube::{Client, Config};
use verbs::Session;
use verbs::commands::Commands;

use crate::exit::Failure;

/// Which cluster and which namespace; shared by every command that talks to a cluster.
#[derive(Args, Clone, Debug, Default)]
#[command(next_help_heading = "Cluster")]
pub(crate) struct ConnectionArgs {
    /// The kubeconfig; by default KUBECONFIG, ~/.kube/config, or the Pod's service account
    #[arg(long, value_name = "FILE")]
    pub(crate) kubeconfig: Option<PathBuf>,

    /// The kubeconfig context; by default the current one
    #[arg(long, value_name = "NAME")]
    pub(crate) context: Option<String>,

    /// The namespace; by default that of the context
    #[arg(short, long, value_name = "NAME", value_parser = verbs::name::namespace)]
    pub(crate) namespace: Option<String>,
}

impl ConnectionArgs {
    /// Reads the kubeconfig and makes a client; asks the cluster nothing yet.
    pub(crate) async fn open(&self) -> Result<Session, Failure> {
        let mut config = self.config().await?;
        // A retry is the business of whoever waits; a command that does not wait says at once.
        config.default_retry = false;
        config.connect_timeout = Some(Duration::from_secs(5));
        if let Some(namespace) = &self.namespace {
            config.default_namespace.clone_from(namespace);
        }
        let (address, namespace) =
            (config.cluster_url.to_string(), config.default_namespace.clone());
        let client = Client::try_from(config).map_err(|error| {
            Failure::Failed(format!("cannot make a client for {address}: {}", chain(&error)))
        })?;
        let mut session = Session::new(client, &namespace, &address, Clock::system());
        session.commands = Commands {
            program: Some(crate::invocation::program()),
            kubeconfig: self.kubeconfig.as_ref().map(|path| path.display().to_string()),
            context: self.context.clone(),
        };
        Ok(session)
    }

    async fn config(&self) -> Result<Config, Failure> {
        let options = KubeConfigOptions { context: self.context.clone(), ..Default::default() };
        let (from, read) = match &self.kubeconfig {
            Some(path) => (path.display().to_string(), Kubeconfig::read_from(path)),
            None if self.context.is_none() => {
                return Config::infer().await.map_err(|error| {
                    Failure::Failed(format!(
                        "no cluster: give --kubeconfig FILE, or set KUBECONFIG ({})",
                        chain(&error)
                    ))
                });
            }
            None => ("KUBECONFIG".to_owned(), Kubeconfig::read()),
        };
        let wrong = |error: &dyn std::error::Error| {
            Failure::Failed(format!("kubeconfig {from}: {}", chain(error)))
        };
        let kubeconfig = read.map_err(|error| wrong(&error))?;
        if let Some(context) = &self.context
            && !kubeconfig.contexts.iter().any(|named| named.name == *context)
        {
            let names: Vec<&str> =
                kubeconfig.contexts.iter().map(|named| named.name.as_str()).collect();
            return Err(Failure::Failed(format!(
                "kubeconfig {from}: there is no context {context:?}; it has {}",
                if names.is_empty() { "none".to_owned() } else { names.join(", ") }
            )));
        }
        Config::from_custom_kubeconfig(kubeconfig, &options).await.map_err(|error| wrong(&error))
    }
}
