//! The metric provider Prometheus, and its single requests.

mod asking;
pub(crate) mod body;
mod infinite;
pub mod promql;
mod requests;

use std::str::FromStr;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use base64::prelude::{BASE64_STANDARD, Engine};
use engine::analysis::{Answer, Check, Language, Query};
use futures::future::{BoxFuture, join_all};
use http::header::{AUTHORIZATION, CONTENT_TYPE};
use http::{HeaderName, HeaderValue, Request, StatusCode};
use outbound::{Client, Secret};
use tokio::sync::Semaphore;
use url::{Url, form_urlencoded};

use self::asking::Asking;
use self::body::parse_without;
use self::requests::Requests;
use crate::provider::{Asked, MetricProvider};
use crate::question::Question;
use crate::range::Range;
use crate::secrets::Secrets;

const TIMEOUT: Duration = Duration::from_secs(15);
/// Many times the answer for 200 Pods.
const LARGEST_ANSWER: usize = 4 << 20;
/// Prometheus runs 20 queries at once by default, and others need it too.
const CONCURRENCY: usize = 8;
/// Unless this parameter is false, Thanos leaves out the stores that are down. Google's service refuses it.
const PARTIAL_RESPONSE: &str = "partial_response";

/// A Prometheus, or a server with its API. Clones share their connections.
#[derive(Clone, Debug)]
pub struct Prometheus {
    client: Client,
    endpoint: Url,
    permits: Arc<Semaphore>,
    /// Whether the server refuses parameters that Prometheus does not have.
    is_strict: Arc<AtomicBool>,
    /// Read again for each request.
    pub credentials: Option<Credentials>,
    /// Sent with each request.
    pub headers: Vec<Header>,
    /// Its name in `--metric-providers`; `None` if it comes from `--prometheus-url`.
    pub name: Option<String>,
}

/// What goes in the header `Authorization`.
#[derive(Clone, Debug)]
pub enum Credentials {
    /// A token.
    Bearer(Secret),
    /// `USER:PASSWORD`.
    Basic(Secret),
}

/// `NAME=VALUE`. `$namespace` in the value stands for the rollout's.
#[derive(Clone, Debug)]
pub struct Header(HeaderName, HeaderValue);

impl Prometheus {
    /// The server at `address`, which may have a path.
    pub fn new(client: Client, mut address: Url) -> Self {
        if let Ok(mut segments) = address.path_segments_mut() {
            segments.pop_if_empty().extend(["api", "v1", "query_range"]);
        }
        Self {
            client: client.limited_to(LARGEST_ANSWER),
            endpoint: address,
            permits: Arc::new(Semaphore::new(CONCURRENCY)),
            is_strict: Arc::default(),
            credentials: None,
            headers: Vec::new(),
            name: None,
        }
    }

    /// Sends one query, for a rollout in `namespace`.
    pub async fn query_range(&self, namespace: &str, query: &str, range: Range) -> Answer {
        let _permit = self.permits.acquire().await;
        self.ask(namespace, query, range).await.unwrap_or_else(Answer::Unreachable)
    }

    /// Where its `url` or its `header` is set, for remedies.
    fn setting(&self, what: &str) -> String {
        match &self.name {
            Some(name) => format!("the {what} of the metric provider {name}"),
            None => format!("--prometheus-{what}"),
        }
    }

    async fn ask(&self, namespace: &str, query: &str, range: Range) -> Result<Answer, String> {
        // A form, because the names of 200 Pods are too long for the URLs of some proxies.
        let form = form_urlencoded::Serializer::new(String::new())
            .append_pair("query", query)
            .append_pair("start", &range.start.as_second().to_string())
            .append_pair("end", &range.end.as_second().to_string())
            .append_pair("step", &range.step.as_secs().to_string())
            .finish();
        if !self.is_strict.load(Ordering::Relaxed) {
            let reply = self.send(namespace, format!("{form}&{PARTIAL_RESPONSE}=false")).await?;
            if !reply.refuses(PARTIAL_RESPONSE) {
                return reply.read(self);
            }
        }
        let reply = self.send(namespace, form).await?;
        // Only a success shows that the parameter was at fault, and not a query with that word in it.
        self.is_strict.fetch_or(reply.status.is_success(), Ordering::Relaxed);
        reply.read(self)
    }

    async fn send(&self, namespace: &str, form: String) -> Result<Reply, String> {
        let mut request = Request::post(self.endpoint.as_str())
            .header(CONTENT_TYPE, "application/x-www-form-urlencoded");
        for header in &self.headers {
            request = request.header(&header.0, header.value(namespace));
        }
        if let Some(credentials) = &self.credentials {
            request = request.header(AUTHORIZATION, credentials.header()?);
        }
        let request = request.body(form).map_err(|error| error.to_string())?;
        let secrets = Secrets::of(request.headers());
        let response = self.client.send(request, TIMEOUT).await.map_err(|error| match error {
            outbound::Error::TooLarge(_) => {
                format!("{error}; make the query give one series per Pod")
            }
            _ => error.to_string(),
        })?;
        Ok(Reply { status: response.status(), body: response.into_body().into(), secrets })
    }
}

impl MetricProvider for Prometheus {
    fn speaks(&self, language: &Language) -> bool {
        *language == Language::PromQl
    }

    fn queries(&self, question: Question<'_>, check: &Check, query: &Query) -> Vec<String> {
        let Question { variables, spec, step, .. } = question;
        let earlier = if check.is_comparison() { step.earlier_pods() } else { Vec::new() };
        let pods = [step.pods.clone(), earlier].concat();
        promql::expand(variables, spec, query, &promql::text(query), &pods)
    }

    fn answers<'a>(
        &'a self,
        question: Question<'a>,
        window: Range,
        asked: Vec<Asked<'a>>,
    ) -> BoxFuture<'a, Vec<Answer>> {
        Box::pin(async move {
            let requests = &Requests::new(self, question.variables.namespace);
            let all = asked.into_iter().map(|Asked { check, query, history }| async move {
                let (Ok(answer) | Err(answer)) =
                    Asking { requests, question, window, check, query }.answer(history).await;
                answer
            });
            join_all(all).await
        })
    }
}

/// A response, and the secrets of its request.
struct Reply {
    status: StatusCode,
    body: Vec<u8>,
    secrets: Secrets,
}

impl Reply {
    fn refuses(&self, parameter: &str) -> bool {
        self.status == StatusCode::BAD_REQUEST
            && String::from_utf8_lossy(&self.body).contains(parameter)
    }

    fn read(self, server: &Prometheus) -> Result<Answer, String> {
        let Self { status, body, secrets } = self;
        let words = match parse_without(&body, &secrets) {
            answer if status.is_success() => {
                return answer.map_err(|error| format!("{error}; check {}", server.setting("url")));
            }
            Ok(answer @ Answer::BadQuery(_)) => return Ok(answer),
            Ok(Answer::Unreachable(words)) => words,
            _ => secrets.excerpt(&String::from_utf8_lossy(&body)),
        };
        let why = refusal(server, status, &words);
        if matches!(status.as_u16(), 400 | 422) { Ok(Answer::BadQuery(why)) } else { Err(why) }
    }
}

fn refusal(server: &Prometheus, status: StatusCode, words: &str) -> String {
    let (url, header) = (server.setting("url"), server.setting("header"));
    let remedy = match status.as_u16() {
        300..=399 => format!("; redirects are not followed, so put the final address in {url}"),
        401 | 403 => format!("; check the credentials and {header}"),
        404 | 405 => format!("; check the path in {url}"),
        _ => String::new(),
    };
    format!("the answer is {} {words:?}{remedy}", status.as_u16())
}

impl Credentials {
    /// The header's value now.
    ///
    /// # Errors
    /// The file cannot be read, or does not hold such credentials.
    pub fn header(&self) -> Result<HeaderValue, String> {
        let value = match self {
            Self::Bearer(token) => token.bearer(),
            Self::Basic(secret) => {
                let pair = secret.read().map_err(|error| error.to_string())?;
                if !pair.contains(':') {
                    return Err(format!("{secret:?} must be USER:PASSWORD"));
                }
                Secret::value(BASE64_STANDARD.encode(pair)).header("Basic ")
            }
        };
        value.map_err(|error| error.to_string())
    }
}

impl Header {
    fn value(&self, namespace: &str) -> String {
        String::from_utf8_lossy(self.1.as_bytes()).replace("$namespace", namespace)
    }
}

impl FromStr for Header {
    type Err = &'static str;

    /// The error leaves the text out, because it may hold a key.
    fn from_str(text: &str) -> Result<Self, Self::Err> {
        let expected = "expected NAME=VALUE, as in X-Scope-OrgID=$namespace";
        let (name, value) = text.split_once('=').ok_or(expected)?;
        let name = name.trim().parse().map_err(|_| expected)?;
        let mut value: HeaderValue =
            value.trim().parse().map_err(|_| "a header's value cannot have control characters")?;
        value.set_sensitive(true);
        Ok(Self(name, value))
    }
}
