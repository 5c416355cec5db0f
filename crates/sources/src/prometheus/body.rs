//! The body of a response to `query_range`.

use std::collections::BTreeMap;

use engine::analysis::{Answer, Parts, Series};
use jiff::Timestamp;
use serde::Deserialize;
use serde_json::json;

use crate::secrets::Secrets;

/// The body is not what `query_range` answers. The text quotes none of it.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("this is no answer of Prometheus's /api/v1/query_range: {0}")]
pub struct NotAnAnswer(String);

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct Body {
    status: String,
    data: Option<Data>,
    error_type: Option<String>,
    error: Option<String>,
    warnings: Option<Vec<String>>,
    /// VictoriaMetrics could not reach all of its storage.
    is_partial: Option<bool>,
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct Data {
    result_type: String,
    result: Option<Vec<RawSeries>>,
}

#[derive(Deserialize)]
struct RawSeries {
    #[serde(default)]
    metric: BTreeMap<String, String>,
    /// A series of native histograms has none.
    #[serde(default)]
    values: Vec<(f64, String)>,
}

/// Reads the unchanged body of a response, successful or not.
///
/// # Errors
/// It is something else, such as a proxy's page or the answer to an instant query.
pub fn parse(body: &[u8]) -> Result<Answer, NotAnAnswer> {
    parse_without(body, &Secrets::default())
}

/// As [`parse`], for the answer to a request that carried `secrets`.
pub(crate) fn parse_without(body: &[u8], secrets: &Secrets) -> Result<Answer, NotAnAnswer> {
    let body: Body = serde_json::from_slice(body).map_err(|error| {
        let what = if error.is_data() { "unexpected JSON" } else { "no JSON" };
        NotAnAnswer(format!("{what} at line {}, column {}", error.line(), error.column()))
    })?;
    let line = |text: String| secrets.excerpt(&text);
    match (body.status.as_str(), body.data) {
        ("success", _) if body.is_partial == Some(true) => Ok(Answer::Unreachable(
            "the answer is partial (isPartial); check the server's storage nodes".to_owned(),
        )),
        ("success", Some(data)) if data.result_type == "matrix" => {
            let series = data.result.into_iter().flatten().map(RawSeries::read);
            let warnings = body.warnings.into_iter().flatten().map(line).collect();
            let series = series.collect::<Result<_, _>>()?;
            Ok(Answer::Series { series, parts: Parts::default(), warnings })
        }
        ("success", _) => Err(NotAnAnswer("data.resultType is not \"matrix\"".to_owned())),
        ("error", _) => {
            let words = secrets.excerpt(body.error.as_deref().map_or("it gives no reason", cause));
            Ok(match body.error_type.as_deref() {
                // VictoriaMetrics gives the status code.
                Some("bad_data" | "execution" | "400" | "422") => Answer::BadQuery(words),
                _ => Answer::Unreachable(words),
            })
        }
        _ => Err(NotAnAnswer("status is neither \"success\" nor \"error\"".to_owned())),
    }
}

/// VictoriaMetrics first repeats the query, which would fill the whole excerpt.
fn cause(error: &str) -> &str {
    let rest =
        error.split_once(" on the time range (").and_then(|(_, rest)| rest.split_once("): "));
    rest.map_or(error, |(_, cause)| cause)
}

impl RawSeries {
    fn read(self) -> Result<Series, NotAnAnswer> {
        let point = |(seconds, value): &(f64, String)| {
            let at = Timestamp::from_millisecond((seconds * 1000.0).round() as i64).ok();
            let invalid = || NotAnAnswer(format!("the sample at {seconds} is invalid"));
            at.zip(value.parse().ok()).ok_or_else(invalid)
        };
        let points = self.values.iter().map(point).collect::<Result<_, _>>()?;
        Ok(Series { labels: self.metric, points })
    }
}

/// A body that [`parse`] reads as `answer` without its parts. `None` for the answers that no query gives.
pub fn render(answer: &Answer) -> Option<String> {
    let error = |kind, words| json!({"status": "error", "errorType": kind, "error": words});
    let body = match answer {
        Answer::Series { series, warnings, .. } => {
            let point = |(at, value): &(Timestamp, f64)| {
                json!([at.as_millisecond() as f64 / 1000.0, value.to_string()])
            };
            let one = |it: &Series| json!({"metric": it.labels, "values": Vec::from_iter(it.points.iter().map(point))});
            let data =
                json!({"resultType": "matrix", "result": Vec::from_iter(series.iter().map(one))});
            json!({"status": "success", "data": data, "warnings": warnings})
        }
        Answer::BadQuery(words) => error("bad_data", words),
        Answer::Unreachable(words) | Answer::NotConfigured(words) => error("unavailable", words),
        Answer::Url { .. } | Answer::NotAsked => return None,
    };
    Some(body.to_string())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn values_are_strings_and_times_may_be_fractional() {
        let body = br#"{"status": "success", "warnings": ["partial\nresponse"], "data": {"resultType": "matrix",
            "result": [{"metric": {"pod": "a"}, "values": [[60, "1.5e3"], [120.25, "NaN"], [180, "+Inf"]]},
                       {"metric": {}, "histograms": []}]}}"#;
        let Ok(Answer::Series { series, warnings, .. }) = parse(body) else { panic!() };
        let points =
            series[0].points.iter().map(|(at, it)| format!("{} {it}", at.as_millisecond()));
        assert_eq!(Vec::from_iter(points), ["60000 1500", "120250 NaN", "180000 inf"]);
        assert_eq!((series[0].labels["pod"].as_str(), series[1].points.len()), ("a", 0));
        assert_eq!(warnings, ["partial response"]);
    }

    #[test]
    fn only_the_querys_own_faults_are_a_bad_query() {
        let error = |kind| {
            let body = json!({"status": "error", "errorType": kind, "error": "why"});
            parse(body.to_string().as_bytes()).unwrap()
        };
        for kind in ["bad_data", "execution", "400", "422"] {
            assert_eq!(error(kind), Answer::BadQuery("why".into()));
        }
        for kind in ["timeout", "canceled", "internal", "unavailable", "503"] {
            assert_eq!(error(kind), Answer::Unreachable("why".into()));
        }
    }

    #[test]
    fn other_bodies_are_refused_with_their_fault() {
        let data = |data: &str| format!(r#"{{"status": "success", "data": {data}}}"#);
        for (body, fault) in [
            ("<html>".to_owned(), "no JSON at line 1, column 1"),
            ("{}".to_owned(), "unexpected JSON"),
            (r#"{"status": "ok"}"#.to_owned(), "status is neither"),
            (data(r#"{"resultType": "vector", "result": [{"value": [1, "1"]}]}"#), "matrix"),
            (data(r#"{"resultType": "matrix", "result": [{"values": [[7, "x"]]}]}"#), "at 7 "),
            (data(r#"{"resultType": "matrix", "result": [{"values": [[1e18, "1"]]}]}"#), "invalid"),
        ] {
            let error = parse(body.as_bytes()).unwrap_err().to_string();
            assert!(error.contains(fault), "{body}: {error}");
        }
    }

    #[test]
    fn a_rendered_answer_is_read_back_exactly_and_a_cut_one_is_refused() {
        for seed in 0..200 {
            let mut rng = fastrand::Rng::with_seed(seed);
            let mut series = Vec::new();
            for _ in 0..rng.u8(..4) {
                let labels = [("pod".to_owned(), rng.char(..).to_string())].into();
                let mut point = |_| {
                    let at = Timestamp::from_millisecond(rng.i64(0..4_000_000_000_000)).unwrap();
                    Some((at, f64::from_bits(rng.u64(..)))).filter(|it| !it.1.is_nan())
                };
                series.push(Series { labels, points: (0..5).filter_map(&mut point).collect() });
            }
            let answer =
                Answer::Series { series, parts: Parts::default(), warnings: vec!["slow".into()] };
            let mut body = render(&answer).unwrap().into_bytes();
            assert_eq!(parse(&body), Ok(answer), "seed {seed}");
            let at = rng.usize(..body.len());
            assert!(parse(&body[..at]).is_err(), "seed {seed}");
            // Whatever the damage, there is no panic.
            body[at] = rng.u8(..);
            let _ = parse(&body);
        }
    }
}
