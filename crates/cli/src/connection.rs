//! The flags that choose a cluster, and the [`Session`] made from them.

use std::path::PathBuf;

use clap::Args;
use cluster::Clock;
use kubeconfig::{ConfigSource, Connection, Environment, Mode, Options};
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
    /// Reads the kubeconfig and gets credentials; asks the cluster nothing yet.
    pub(crate) async fn open(&self) -> Result<Session, Failure> {
        let mut session = self.open_pinned().await?;
        session.commands.context.clone_from(&self.context);
        Ok(session)
    }

    /// The same, but suggested commands name the context also where it is the current one, which may
    /// have changed by the time that they are pasted.
    pub(crate) async fn open_pinned(&self) -> Result<Session, Failure> {
        let Connection { client, address, context, .. } =
            self.connect().await.map_err(|error| Failure::Failed(error.to_string()))?;
        let namespace = self.namespace.as_deref().unwrap_or(client.default_namespace()).to_owned();
        let mut session = Session::new(client, &namespace, &address, Clock::system());
        session.commands = Commands {
            program: Some(crate::program::program()),
            kubeconfig: self.kubeconfig.as_ref().map(|path| path.display().to_string()),
            context,
        };
        Ok(session)
    }

    async fn connect(&self) -> Result<Connection, kubeconfig::Error> {
        let environment = Environment::current();
        let source = match (&self.kubeconfig, &self.context) {
            (Some(path), _) => ConfigSource::File(path.clone()),
            (None, Some(_)) => ConfigSource::default_files(&environment),
            (None, None) => ConfigSource::default_files(&environment).or_service_account(),
        };
        let options = Options { mode: Mode::Command, context: self.context.clone(), environment };
        let connection = Connection::open(source, options).await?;
        connection.authenticate().await?;
        Ok(connection)
    }
}
