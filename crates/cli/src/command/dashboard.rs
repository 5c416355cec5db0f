//! `sluice dashboard`: the pages of rollouts, from a kubeconfig alone.

use std::collections::BTreeSet;
use std::future::pending;
use std::net::Ipv4Addr;
use std::path::PathBuf;

use cluster::Clock;
use futures::future::{join, join_all};
use objects::Front;
use process::http_server::HttpServer;
use release::settings::ReleaseTimings;
use serde_json::json;
use server::http::Dashboard;
use server::{Rollouts, WatchedCluster};
use tokio::net::TcpListener;
use verbs::read::require_namespace;
use verbs::{Session, VerbError, resource};

use crate::connection::ConnectionArgs;
use crate::exit::{CommandResult, Exit, Failure};
use crate::out::{Out, PlainFormat};
use crate::stderr::print_error;

/// The name of a cluster that is reached without a kubeconfig.
const IN_CLUSTER: &str = "in-cluster";

/// Show the rollouts in a browser, with your own Kubernetes rights
#[derive(clap::Args, Debug)]
pub(crate) struct DashboardArgs {
    /// Show all namespaces
    #[arg(short = 'A', long)]
    all_namespaces: bool,

    /// The port on 127.0.0.1; 0 takes a free one
    #[arg(short, long, value_name = "PORT", default_value_t = 8089)]
    port: u16,

    /// Output format of the ready message
    #[arg(short, long, value_enum, value_name = "FORMAT", default_value = "text")]
    output: PlainFormat,

    /// The kubeconfig; by default KUBECONFIG, ~/.kube/config, or the Pod's service account
    #[arg(long, value_name = "FILE", help_heading = "Cluster")]
    kubeconfig: Option<PathBuf>,

    /// A kubeconfig context; repeatable, and by default the current one
    #[arg(long, value_name = "NAME", help_heading = "Cluster")]
    context: Vec<String>,

    /// The namespace; by default that of each context
    #[arg(short, long, value_name = "NAME", help_heading = "Cluster")]
    #[arg(value_parser = verbs::name::namespace)]
    namespace: Option<String>,
}

/// Serves the pages until SIGTERM or SIGINT.
pub(crate) async fn run(flags: &DashboardArgs, out: &mut Out) -> CommandResult {
    let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, flags.port)).await.map_err(|error| {
        let remedy = "give another with --port, or --port=0 for a free one";
        Failure::Failed(format!("cannot listen on port {}: {error}; {remedy}", flags.port))
    })?;
    let sessions = flags.open().await?;
    flags.check(&sessions).await?;
    let clusters = sessions.iter().map(|session| WatchedCluster {
        name: name(session).to_owned(),
        client: session.client().clone(),
        namespace: flags.scope(session).map(str::to_owned),
        commands: session.commands.clone(),
    });
    let rollouts = Rollouts::watch(clusters.collect(), Clock::system(), ReleaseTimings::default());
    rollouts.warm_up().await;

    let shutdown = process::signals::shutdown()?;
    let url = format!("http://{}", listener.local_addr()?);
    match flags.output {
        PlainFormat::Text => out.line(&format!("ready: dashboard at {url}, until Ctrl-C"))?,
        format => out.change(format.into(), &json!({"url": url}))?,
    }
    let router = Dashboard::new(rollouts, &url).router();
    tokio::select! { biased;
        () = shutdown => {}
        () = HttpServer::new(listener, router).serve(pending()) => {}
    }
    Ok(Exit::Done)
}

impl DashboardArgs {
    /// One after the other, because a credential plug-in may ask the person.
    async fn open(&self) -> Result<Vec<Session>, Failure> {
        let mut contexts: BTreeSet<_> = self.context.iter().cloned().map(Some).collect();
        if contexts.is_empty() {
            contexts.insert(None);
        }
        let mut sessions = Vec::new();
        for context in contexts {
            let (kubeconfig, namespace) = (self.kubeconfig.clone(), self.namespace.clone());
            sessions.push(ConnectionArgs { kubeconfig, context, namespace }.open_pinned().await?);
        }
        Ok(sessions)
    }

    /// The namespace to show; `None` for all. As with kubectl, -A wins over -n.
    fn scope<'a>(&self, session: &'a Session) -> Option<&'a str> {
        (!self.all_namespaces).then_some(&session.namespace)
    }

    /// Fails if no cluster can be read. Otherwise the pages name the rest, and keep trying them.
    async fn check(&self, sessions: &[Session]) -> Result<(), Failure> {
        let probes = sessions.iter().map(|session| probe(session, self.scope(session)));
        let results = join_all(probes).await.into_iter().zip(sessions);
        let mut failures: Vec<_> =
            results.filter_map(|(result, it)| Some((Failure::from(result.err()?), it))).collect();
        let fatal = if failures.len() == sessions.len() { failures.pop() } else { None };
        for (failure, session) in failures {
            print_error(&format!("warning: {}: {failure}", name(session)));
        }
        fatal.map_or(Ok(()), |(failure, _)| Err(failure))
    }
}

fn name(session: &Session) -> &str {
    session.commands.context.as_deref().unwrap_or(IN_CLUSTER)
}

/// Whether there is anything to show. One of the two resources is enough.
async fn probe(session: &Session, namespace: Option<&str>) -> Result<(), VerbError> {
    let first = async |front: Front| {
        let path = format!("{}?limit=1", resource::collection(front, namespace));
        session.get(&path, front.plural()).await
    };
    match join(first(Front::Rollout), first(Front::StatefulsetRollout)).await {
        (Err(VerbError::NotServed(_)), Err(error @ VerbError::Forbidden(_)))
        | (Err(error), Err(_)) => Err(error),
        _ if namespace.is_some() => require_namespace(session).await,
        _ => Ok(()),
    }
}
