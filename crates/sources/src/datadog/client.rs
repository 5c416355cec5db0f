//! Single requests to Datadog's `/api/v2/query/timeseries`, within its rate limit.

use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use engine::analysis::{Answer, Parts, Series};
use http::header::CONTENT_TYPE;
use http::{HeaderMap, Request, Response, StatusCode};
use jiff::{SignedDuration, Timestamp};
use outbound::{Client, Secret};
use serde::Deserialize;
use serde_json::{Value, json};
use tokio::sync::Semaphore;
use tokio::time::Instant;
use url::Url;

use crate::history::Samples;
use crate::range::Range;
use crate::secrets::Secrets;

const TIMEOUT: Duration = Duration::from_secs(15);
/// Many times the answer for 1,000 Pods.
const LARGEST_ANSWER: usize = 32 << 20;
/// Requests that are under way cannot obey the headers of an answer that has yet to come.
const CONCURRENCY: usize = 2;
/// The rest after a 429 that names none, and the longest that is believed.
const USUAL_REST: u64 = 60;
const LONGEST_REST: u64 = 3600;

/// A Datadog account. Clones share their connections and the rate limit.
#[derive(Clone, Debug)]
pub struct Datadog {
    client: Client,
    endpoint: Url,
    api_key: Secret,
    application_key: Secret,
    permits: Arc<Semaphore>,
    /// Until when the rate limit allows no request.
    limited_until: Arc<Mutex<Option<Instant>>>,
}

/// An answer, with the queries that it is for.
pub(super) struct Buckets {
    queries: Vec<String>,
    found: Attributes,
}

#[derive(Deserialize)]
struct Body {
    data: Option<Data>,
    /// A string in a 200, and a list otherwise.
    #[serde(default)]
    errors: Value,
}

#[derive(Deserialize)]
struct Data {
    attributes: Attributes,
}

#[derive(Deserialize)]
struct Attributes {
    series: Option<Vec<Group>>,
    /// The start of each bucket, in milliseconds.
    times: Option<Vec<i64>>,
    values: Option<Vec<Vec<Option<f64>>>>,
}

#[derive(Deserialize)]
struct Group {
    group_tags: Option<Vec<String>>,
    query_index: usize,
}

impl Datadog {
    /// The API at `address`, which depends on the account's site. The keys are read again for each request.
    pub fn new(client: Client, mut address: Url, api_key: Secret, application_key: Secret) -> Self {
        if let Ok(mut segments) = address.path_segments_mut() {
            segments.pop_if_empty().extend(["api", "v2", "query", "timeseries"]);
        }
        Self {
            client: client.limited_to(LARGEST_ANSWER),
            endpoint: address,
            api_key,
            application_key,
            permits: Arc::new(Semaphore::new(CONCURRENCY)),
            limited_until: Arc::default(),
        }
    }

    pub(super) async fn ask(&self, queries: Vec<String>, range: Range) -> Result<Buckets, Answer> {
        let request = self.request(&queries, range).map_err(Answer::NotConfigured)?;
        let secrets = Secrets::of(request.headers());
        let deadline = Instant::now() + TIMEOUT;
        let _permit = self.permits.acquire().await;
        self.await_limit(deadline).await?;
        let response = self.client.send(request, TIMEOUT).await;
        let response = response.map_err(|error| Answer::Unreachable(error.to_string()))?;
        if let Some(rest) = rest(response.status(), response.headers()) {
            *self.limited_until.lock().unwrap_or_else(PoisonError::into_inner) =
                Some(Instant::now() + rest);
        }
        Ok(Buckets { queries, found: read(&response, &secrets)? })
    }

    fn request(&self, queries: &[String], range: Range) -> Result<Request<String>, String> {
        let name = |index| format!("q{index}");
        let named = queries.iter().enumerate().map(
            |(index, query)| json!({"data_source": "metrics", "name": name(index), "query": query}),
        );
        let body = json!({"data": {"type": "timeseries_request", "attributes": {
            "from": range.start.as_millisecond(),
            "to": range.end.as_millisecond(),
            "interval": range.step.as_secs() * 1000,
            "queries": Vec::from_iter(named),
            "formulas": Vec::from_iter((0..queries.len()).map(|index| json!({"formula": name(index)}))),
        }}});
        let key = |secret: &Secret| secret.header("").map_err(|error| error.to_string());
        Request::post(self.endpoint.as_str())
            .header(CONTENT_TYPE, "application/json")
            .header("dd-api-key", key(&self.api_key)?)
            .header("dd-application-key", key(&self.application_key)?)
            .body(body.to_string())
            .map_err(|error| error.to_string())
    }

    /// Waits for a reset that comes by `deadline`.
    async fn await_limit(&self, deadline: Instant) -> Result<(), Answer> {
        let until = *self.limited_until.lock().unwrap_or_else(PoisonError::into_inner);
        match until {
            Some(until) if until > deadline.max(Instant::now()) => Err(limit_reached()),
            Some(until) => {
                tokio::time::sleep_until(until).await;
                Ok(())
            }
            None => Ok(()),
        }
    }
}

fn limit_reached() -> Answer {
    let why = "Datadog's rate limit is used up, so nothing is asked until it resets; raise the limit, or \
               durationSeconds for fewer looks";
    Answer::Unreachable(why.to_owned())
}

/// How long the headers of an answer forbid the next request.
fn rest(status: StatusCode, headers: &HeaderMap) -> Option<Duration> {
    let number = |name| headers.get(name)?.to_str().ok()?.trim().parse::<u64>().ok();
    let is_used_up =
        status == StatusCode::TOO_MANY_REQUESTS || number("x-ratelimit-remaining") == Some(0);
    let seconds = number("x-ratelimit-reset").unwrap_or(USUAL_REST).clamp(1, LONGEST_REST);
    is_used_up.then(|| Duration::from_secs(seconds))
}

fn read(response: &Response<impl AsRef<[u8]>>, secrets: &Secrets) -> Result<Attributes, Answer> {
    let body = serde_json::from_slice::<Body>(response.body().as_ref()).ok();
    let words = body.as_ref().and_then(|body| match &body.errors {
        Value::String(text) if !text.is_empty() => Some(secrets.excerpt(text)),
        Value::Array(all) if !all.is_empty() => Some(secrets.excerpt(&body.errors.to_string())),
        _ => None,
    });
    let said = format!("Datadog answers {}", response.status().as_u16());
    let said = words.iter().fold(said, |said, words| format!("{said}: {words}"));
    match (response.status().as_u16(), body.and_then(|it| it.data)) {
        // With an error, the data may be a part.
        (200..=299, Some(data)) if words.is_none() => Ok(data.attributes),
        (200..=299, _) if words.is_none() => Err(Answer::Unreachable(
            "this is no answer of Datadog's API; check the provider's url".to_owned(),
        )),
        (400 | 422, _) => {
            Err(Answer::BadQuery(format!("{said}; all checks of a look share one request")))
        }
        (401 | 403, _) => Err(Answer::Unreachable(format!(
            "{said}; check the provider's url and keys, and the permission timeseries_query"
        ))),
        (429, _) => Err(limit_reached()),
        _ => Err(Answer::Unreachable(said)),
    }
}

impl Buckets {
    /// The samples of `query` in `range`. A bucket stands for the time `lag` after its end, so the newest one, which
    /// is incomplete, lies beyond any range.
    pub(super) fn samples(
        &self,
        query: &str,
        lag: SignedDuration,
        range: Range,
    ) -> Result<Samples, Answer> {
        let times = self.found.times.as_deref().unwrap_or_default();
        let width = times.windows(2).map(|it| it[1].saturating_sub(it[0])).min();
        let width = width.map_or(range.step, SignedDuration::from_millis);
        if width > range.step {
            let seconds = width.as_secs();
            return Err(Answer::BadQuery(format!(
                "Datadog gives a value for every {seconds} s, but the looks need one for every {} s; raise \
                 durationSeconds to {}",
                range.step.as_secs(),
                seconds.saturating_mul(10)
            )));
        }
        let point = |(start, value): (&i64, &Option<f64>)| {
            let at = Timestamp::from_millisecond(*start).ok()?.checked_add(width + lag).ok()?;
            Some((at, (*value)?))
        };
        let groups = self.found.series.iter().flatten().zip(self.found.values.iter().flatten());
        let own =
            groups.filter(|(it, _)| self.queries.get(it.query_index).is_some_and(|it| it == query));
        let series = own.map(|(group, values)| {
            let tags = group.group_tags.iter().flatten().filter_map(|tag| tag.split_once(':'));
            Series {
                labels: tags.map(|(name, value)| (name.to_owned(), value.to_owned())).collect(),
                points: times.iter().zip(values).filter_map(point).collect(),
            }
        });
        let answer = Answer::Series {
            series: series.collect(),
            parts: Parts::default(),
            warnings: Vec::new(),
        };
        let twice = |_| Answer::BadQuery("two of its series have the same tags".to_owned());
        Ok(Samples::of(answer).map_err(twice)?.within(range))
    }
}
