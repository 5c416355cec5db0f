use axum::extract::Query;
use serde::Deserialize;

use super::*;

#[derive(Deserialize)]
struct Form {
    query: String,
    start: i64,
    end: i64,
}

/// The value for a query, and for the updated Pod or the stable one.
type Metrics = fn(&str, bool) -> Option<f64>;

/// Looks at `numerator / all`, where `tester-1` was updated at 11:30.
async fn look(numerator: &str, metrics: Metrics, more: &[&str]) -> (u8, String) {
    let answer = move |form: String| async move {
        let Query(Form { query, start, end }) =
            Query::try_from_uri(&format!("/?{form}").parse().unwrap()).unwrap();
        let series = |pod: &str| {
            let point = |at: i64| {
                let value = metrics(&query, pod == "tester-1" && at >= NOON - 1800)?;
                Some(json!([at, value.to_string()]))
            };
            let values = Vec::from_iter((start..=end).step_by(60).filter_map(point));
            (!values.is_empty()).then(|| json!({"metric": {"pod": pod}, "values": values}))
        };
        let result: Value = ["tester-0", "tester-1"].into_iter().filter_map(series).collect();
        json!({"status": "success", "data": {"resultType": "matrix", "result": result}}).to_string()
    };
    let checks = json!([{"name": "e", "query": numerator, "dividedBy": "all{$pods}", "max": 0.05}]);
    let api = cluster(&checks, &["aaa", "bbb"], status("Looking", "Watching"));
    live_with(&api, axum::Router::new().fallback(answer), more).await
}

#[tokio::test(start_paused = true)]
async fn a_verdict_that_rests_on_the_parts_of_a_ratio_is_replayed() {
    let hanging: Metrics = |query, updated| {
        Some(if query.contains("code") {
            0.0
        } else if updated {
            0.3
        } else {
            24.0
        })
    };
    let renamed: Metrics = |query, updated| match query {
        _ if query.contains(r#"code="""#) => updated.then_some(24.0),
        _ => Some(if query.contains("code") { 0.0 } else { 24.0 }),
    };
    let only_errors: Metrics = |query, updated| match query {
        _ if updated => query.ends_with("'500'}").then_some(24.0),
        _ => Some(if query.contains("code") { 0.0 } else { 24.0 }),
    };
    for (metrics, code, reason) in [
        (hanging, 3, "TooLittleLoad"),
        (renamed, 3, "LabelMissing"),
        (only_errors, 1, "BeyondLimit"),
    ] {
        let directory = tempfile::tempdir().unwrap();
        let save = ["--save", directory.path().to_str().unwrap()];
        let live = look("all{$pods,code='500'}", metrics, &save).await;
        let saved = live.1.lines().find(|line| line.starts_with("Saved.")).unwrap();
        let replayed = offline(&directory, saved.split_once(" check ").unwrap().1).await;
        for (found, text) in [live, replayed] {
            assert!(found == code && text.contains(reason), "{reason}: {found} {text}");
        }
    }
}

#[tokio::test(start_paused = true)]
async fn only_a_metric_or_label_that_does_not_exist_gets_a_warning() {
    // No errors here, but another service has `failures`.
    let metrics: Metrics = |query, _| {
        let known = [r#"-1"}"#, r#"kode=""})"#, r#"type=""})"#];
        let is_known = query.contains("all{") && known.iter().any(|it| query.ends_with(it));
        (is_known || query.contains(r#"code!="""#) || query == "count(failures)").then_some(1.0)
    };
    for (numerator, expect) in [
        ("all{$pods,code=~'x[0-9]{2}'}", None),
        ("all{$pods,type!=''}", None),
        ("all{$pods,code='500'} or all{$pods,type='x'}", None),
        ("rate(failures{$pods}[1m])", None),
        ("rate(faliures{$pods}[1m])", Some("no metric faliures")),
        ("all{$pods,kode='500'}", Some("no series has the label")),
    ] {
        let (_, text) = look(numerator, metrics, &[]).await;
        assert_eq!(text.contains(expect.unwrap_or("warning:")), expect.is_some(), "{text}");
    }
}
