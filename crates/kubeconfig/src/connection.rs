//! A client, and what is known of its cluster without asking it.

use std::sync::Arc;

use kube::Client;

use crate::profile::Profile;
use crate::renewal::Renewer;
use crate::transport::Transport;
use crate::{ConfigSource, Error, Options};

/// A client for one cluster. It repeats a request only after a 401; other retries are the caller's.
pub struct Connection {
    pub client: Client,
    /// The API server's URL, normalised and without any password.
    pub address: String,
    /// `None` for the service account.
    pub context: Option<String>,
    renewer: Arc<Renewer>,
}

impl Connection {
    /// Reads and checks the kubeconfig. It runs no plug-in and sends nothing.
    pub async fn open(source: ConfigSource, options: Options) -> Result<Self, Error> {
        let profile = Profile::read(&source, &options).await?;
        Transport::new(&profile.route, profile.user.identity.as_ref(), options.mode)
            .map_err(|problem| problem.of(&source.origin()))?;
        let (address, namespace) = (profile.route.address(), profile.namespace.clone());
        let context = profile.context.clone();
        // A later `kubectl config use-context` does not move this client.
        let options = Options { context: context.clone(), ..options };
        let renewer = Arc::new(Renewer::new(source, options, profile));
        let sender = Arc::clone(&renewer);
        let service = tower::service_fn(move |request| Arc::clone(&sender).send(request));
        Ok(Self { client: Client::new(service, namespace), address, context, renewer })
    }

    /// Gets credentials now, so that a person who signs in is not bound by a request's time limit.
    pub async fn authenticate(&self) -> Result<(), Error> {
        self.renewer.session().await.map(drop)
    }
}
