//! The calls of checks that have a `url`.
//!
//! Tenants choose the request and read the message. So a request carries no credential of the operator's, follows
//! no redirect, and of its answer only the status and the one tested field are ever shown.

mod expect;
mod request;

use std::time::Duration;

use engine::analysis::{Answer, Check, HeaderValue, Hook};
use http::StatusCode;
use outbound::{AllowedHost, Client};
use url::Url;

use crate::question::Question;
pub(crate) use request::texts;
pub use request::url;

/// For an answer whose field is tested. No other is read.
const LARGEST_ANSWER: usize = 1 << 20;

/// The hosts that checks may call.
#[derive(Clone, Debug)]
pub struct Hooks {
    client: Client,
    allowed: Vec<AllowedHost>,
}

/// An answer that can be judged.
pub(crate) struct Reply {
    pub(crate) is_breach: bool,
    /// As a clause.
    pub(crate) why: String,
}

impl Hooks {
    /// Calls only the `allowed` hosts, through `client`.
    pub fn new(client: Client, allowed: Vec<AllowedHost>) -> Self {
        Self { client, allowed }
    }
}

/// One call. The error says why it cannot be judged.
pub(crate) async fn call(
    hooks: Option<&Hooks>,
    question: Question<'_>,
    check: &Check,
    hook: &Hook,
) -> Result<Reply, Answer> {
    let url = request::parsed_url(question.variables, hook)?;
    let hooks = hooks.filter(|it| it.allowed.iter().any(|host| host.matches(&url)));
    let Hooks { client, .. } = hooks.ok_or_else(|| not_allowed(&url))?;
    let request = request::build(&url, question, check, hook)?;
    let timeout = Duration::from_secs(hook.timeout_seconds.into());
    let exchange = async {
        let (head, body) = client.stream(request, timeout).await?.into_parts();
        let body = match hook.expect.as_ref().filter(|_| head.status.is_success()) {
            Some(expect) => Some((expect, outbound::read(body, LARGEST_ANSWER).await?)),
            None => None,
        };
        Ok((head.status, body))
    };
    let answer = tokio::time::timeout(timeout, exchange).await;
    let answer = answer.unwrap_or(Err(outbound::Error::Timeout(timeout)));
    match answer.map_err(|error| Answer::Unreachable(error.to_string()))? {
        (_, Some((expect, body))) => {
            // A server may echo the request, in any encoding.
            let is_secret =
                hook.headers.iter().any(|it| matches!(it.value, HeaderValue::Secret { .. }));
            expect::judge(expect, question.variables, &body, is_secret)
        }
        (status, None) => by_status(hook, status),
    }
}

fn by_status(hook: &Hook, status: StatusCode) -> Result<Reply, Answer> {
    let why = format!("the answer is {status}");
    match status.as_u16() {
        200..=299 => Ok(Reply { is_breach: false, why }),
        412 | 500 => Ok(Reply { is_breach: true, why }),
        // A GET asks the service itself. Any other request goes to a test's runner, and 503 says that this is down.
        503 if !hook.has_effects() => Ok(Reply { is_breach: true, why }),
        300..=399 => Err(Answer::Unreachable(format!(
            "{why}; redirects are not followed, so write the final address"
        ))),
        _ => {
            let breaches = if hook.has_effects() { "412 or 500" } else { "412, 500 or 503" };
            Err(Answer::Unreachable(format!(
                "{why}, but only 2xx is good, and {breaches} a breach"
            )))
        }
    }
}

fn not_allowed(url: &Url) -> Answer {
    let (host, port) =
        (url.host_str().unwrap_or_default(), url.port_or_known_default().unwrap_or_default());
    Answer::NotConfigured(format!("{host}:{port} is not allowed; add it to --check-allow"))
}
