//! Keeps a client's credentials fresh.
//!
//! One renewal runs at a time, as a task of its own, so a slow plug-in outlives the request that
//! started it. While the old credentials are valid, no request waits for the new ones.

use std::sync::{Arc, Mutex, MutexGuard};
use std::time::Duration;

use futures::FutureExt;
use futures::future::{BoxFuture, Shared};
use http::header::AUTHORIZATION;
use http::{Request, Response, StatusCode};
use hyper::body::Incoming;
use kube::client::Body;
use tokio::time::Instant;
use tower::BoxError;
use tracing::{debug, warn};

use crate::credentials::Credentials;
use crate::profile::Profile;
use crate::transport::Transport;
use crate::{ConfigSource, Error, Mode, Options, PluginFault, Problem};

/// How often the kubeconfig and the files that it names are read again.
const REREAD: Duration = Duration::from_secs(60);
/// How long a service's request waits for a plug-in. Callers give up after 10 s, without a reason.
const PATIENCE: Duration = Duration::from_secs(8);
const LONGEST_PAUSE: Duration = Duration::from_secs(30);

type Outcome = Result<Arc<Session>, Error>;
type Renewal = Shared<BoxFuture<'static, Outcome>>;

/// Sends requests with the current credentials.
pub(crate) struct Renewer {
    source: ConfigSource,
    options: Options,
    state: Mutex<State>,
}

struct State {
    /// The last one that could be read.
    profile: Arc<Profile>,
    session: Option<Arc<Session>>,
    running: Option<(Cause, Renewal)>,
    /// Of the last renewal.
    failure: Option<Error>,
    /// How many renewals have ended since the server last accepted one's result.
    attempts: u32,
    pause_until: Instant,
}

/// The result of a renewal.
pub(crate) struct Session {
    profile: Arc<Profile>,
    credentials: Credentials,
    transport: Transport,
    created: Instant,
}

#[derive(Clone, Copy, PartialEq)]
enum Cause {
    Time,
    Refusal,
}

impl Renewer {
    pub(crate) fn new(source: ConfigSource, options: Options, profile: Profile) -> Self {
        let state = State {
            profile: Arc::new(profile),
            session: None,
            running: None,
            failure: None,
            attempts: 0,
            pause_until: Instant::now(),
        };
        Self { source, options, state: Mutex::new(state) }
    }

    /// After a 401, repeats the request once if there are other credentials by then. The server has
    /// done nothing, so that is safe for writes too.
    pub(crate) async fn send(
        self: Arc<Self>,
        request: Request<Body>,
    ) -> Result<Response<Incoming>, BoxError> {
        let (head, body) = request.into_parts();
        let again = body.try_clone().map(|body| Request::from_parts(head.clone(), body));
        let session = self.session().await?;
        let response = self.send_in(&session, Request::from_parts(head, body)).await?;
        if response.status() != StatusCode::UNAUTHORIZED {
            return Ok(response);
        }
        let renewed = self.wait(self.replace(&session)).await?;
        match again.filter(|_| renewed.differs_from(&session)) {
            Some(request) => self.send_in(&renewed, request).await,
            None => Ok(response),
        }
    }

    async fn send_in(
        &self,
        session: &Session,
        mut request: Request<Body>,
    ) -> Result<Response<Incoming>, BoxError> {
        if let Some(value) = &session.credentials.authorization {
            request.headers_mut().insert(AUTHORIZATION, value.clone());
        }
        let (method, uri) = (request.method().clone(), request.uri().clone());
        let response = session.transport.send(request).await?;
        debug!(%method, %uri, status = response.status().as_u16(), "answered");
        let mut state = self.state();
        if response.status() != StatusCode::UNAUTHORIZED && state.failure.is_none() {
            (state.attempts, state.pause_until) = (0, Instant::now());
        }
        Ok(response)
    }

    /// A session that has not expired.
    pub(crate) async fn session(self: &Arc<Self>) -> Outcome {
        let renewal = {
            let mut state = self.state();
            let failure = state.failure.clone().filter(|_| state.is_paused());
            match (state.session.clone().filter(|it| !it.credentials.have_expired()), failure) {
                (Some(session), failure) => {
                    if session.is_due() && failure.is_none() {
                        drop(self.start(&mut state, Cause::Time));
                    }
                    return Ok(session);
                }
                (None, Some(failure)) => return Err(failure),
                (None, None) => self.start(&mut state, Cause::Time).1,
            }
        };
        self.wait(renewal).await
    }

    /// The session to use after the server has refused one. It may be no better.
    async fn replace(self: &Arc<Self>, refused: &Arc<Session>) -> Outcome {
        let mut has_waited = false;
        loop {
            let (cause, renewal) = {
                let mut state = self.state();
                if let Some(newer) = state.session.as_ref().filter(|it| it.differs_from(refused)) {
                    return Ok(Arc::clone(newer));
                }
                if state.is_paused() {
                    return state.failure.clone().map_or_else(|| Ok(Arc::clone(refused)), Err);
                }
                self.start(&mut state, Cause::Refusal)
            };
            let renewed = renewal.await?;
            // One that was running already may know of no refusal, and keep the credentials.
            if cause == Cause::Refusal || has_waited {
                return Ok(renewed);
            }
            has_waited = true;
        }
    }

    async fn wait(&self, renewal: impl Future<Output = Outcome>) -> Outcome {
        let program = self.state().profile.user.program().map(str::to_owned);
        match program.filter(|_| self.options.mode == Mode::Service) {
            Some(name) => {
                let running = Error::Plugin { name, fault: PluginFault::Running };
                tokio::time::timeout(PATIENCE, renewal).await.unwrap_or(Err(running))
            }
            None => renewal.await,
        }
    }

    /// Starts a renewal, unless one is running. Returns the one that runs.
    fn start(self: &Arc<Self>, state: &mut State, cause: Cause) -> (Cause, Renewal) {
        let start = || {
            let renewer = Arc::clone(self);
            let task = tokio::spawn(async move {
                let outcome = renewer.renew(cause).await;
                renewer.state().record(cause, &outcome);
                outcome
            });
            (cause, task.map(|ended| ended.unwrap_or(Err(Error::Stopping))).boxed().shared())
        };
        state.running.get_or_insert_with(start).clone()
    }

    async fn renew(&self, cause: Cause) -> Outcome {
        let (previous, is_first) = {
            let state = self.state();
            (state.session.clone(), state.session.is_none() && state.failure.is_none())
        };
        if !is_first && let Err(error) = self.reread().await {
            warn!(%error, "keeping what was read before");
        }
        let profile = Arc::clone(&self.state().profile);
        let (mode, origin) = (self.options.mode, self.source.origin());
        // Files are cheap to read, but a program's answer is kept as long as it is good.
        let kept = previous.as_ref().filter(|it| {
            let is_good = cause == Cause::Time && !it.credentials.are_due();
            is_good && profile.user.program().is_some() && it.profile.user == profile.user
        });
        let credentials = match kept {
            Some(session) => session.credentials.clone(),
            None => profile.user.credentials(mode, &origin).await?,
        };
        let transport = match previous.filter(|it| it.connects_like(&profile, &credentials)) {
            Some(session) => session.transport.clone(),
            None => Transport::new(&profile.route, credentials.identity.as_ref(), mode)
                .map_err(|problem| problem.of(&origin))?,
        };
        Ok(Arc::new(Session { profile, credentials, transport, created: Instant::now() }))
    }

    async fn reread(&self) -> Result<(), Error> {
        if self.state().profile.is_from_pipe {
            return Ok(());
        }
        let profile = Profile::read(&self.source, &self.options).await?;
        let (address, mut state) = (profile.route.address(), self.state());
        // What the client's owner has cached and decided holds for one cluster only.
        if address != state.profile.route.address() {
            return Err(Problem::OtherServer(address).of(&self.source.origin()));
        }
        state.profile = Arc::new(profile);
        Ok(())
    }

    fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock().expect("no holder of the lock panics")
    }
}

impl State {
    fn is_paused(&self) -> bool {
        self.running.is_none() && Instant::now() < self.pause_until
    }

    fn record(&mut self, cause: Cause, outcome: &Outcome) {
        let both = outcome.as_ref().ok().zip(self.session.as_ref());
        let is_kept = both.is_some_and(|(new, old)| new.credentials.are_like(&old.credentials));
        match outcome {
            Ok(session) => self.session = Some(Arc::clone(session)),
            // Without a session, requests fail with the error and their senders report it.
            Err(error) if self.session.is_some() => warn!(%error, "cannot renew the credentials"),
            Err(_) => {}
        }
        self.failure = outcome.as_ref().err().cloned();
        self.running = None;
        // Nothing new was tried, so the next refusal need not wait.
        if cause == Cause::Time && is_kept {
            return;
        }
        let pause = Duration::from_secs(2_u64.saturating_pow(self.attempts));
        self.pause_until = Instant::now() + pause.min(LONGEST_PAUSE);
        self.attempts = self.attempts.saturating_add(1);
    }
}

impl Session {
    fn is_due(&self) -> bool {
        self.created.elapsed() >= REREAD || self.credentials.are_due()
    }

    fn connects_like(&self, profile: &Profile, credentials: &Credentials) -> bool {
        self.profile.route == profile.route && self.credentials.identity == credentials.identity
    }

    fn differs_from(&self, other: &Self) -> bool {
        self.credentials.authorization != other.credentials.authorization
            || !self.connects_like(&other.profile, &other.credentials)
    }
}
