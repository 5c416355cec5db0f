//! The end of a container's log, as plain text of a bounded size.

use std::collections::VecDeque;

use axum::body::Body;
use cluster::chain;
use futures::StreamExt;
use http::{Request, StatusCode, header};
use objects::cached::event::one_line;
use release::limits::{LOG_BYTES, LOG_LINES};
use release::model::ContainerLog;
use serde_json::Value;
use verbs::Session;
use verbs::session::escaped;

use super::refusal::PATIENCE;

/// How much of an answer's end is kept; more than is shown, because colours go. Only lines and time
/// bound the answer: the kubelet's `limitBytes` would cut off the end, which matters most.
const KEPT_BYTES: usize = 8 * LOG_BYTES;

/// The error says why there is no log, in whole sentences. `remedy` is for a missing permission.
pub(super) async fn read(
    session: &Session,
    pod: &str,
    container: &str,
    previous: bool,
    remedy: &str,
) -> Result<ContainerLog, String> {
    let path = format!(
        "/api/v1/namespaces/{}/pods/{pod}/log?container={}&previous={previous}\
         &tailLines={LOG_LINES}",
        session.namespace,
        escaped(container),
    );
    let unknown = |cause: &str| format!("Its log is not known: {}.", cause.trim_end_matches('.'));
    let answer = tokio::time::timeout(PATIENCE, fetch(session, &path)).await;
    let (status, body) = answer
        .map_err(|_| unknown(&format!("no answer within {} s", PATIENCE.as_secs())))?
        .map_err(|cause| unknown(&cause))?;
    if status.is_success() {
        let (text, truncated) = tail(&body);
        return Ok(ContainerLog { previous, text, truncated });
    }
    let error: Value = serde_json::from_slice(&body).unwrap_or_default();
    let cause = unknown(&one_line(error["message"].as_str().unwrap_or(status.as_str())));
    Err(match status {
        StatusCode::FORBIDDEN => {
            format!("{cause} It needs the permission to get pods/log. {remedy}")
        }
        _ => cause,
    })
}

async fn fetch(session: &Session, path: &str) -> Result<(StatusCode, Vec<u8>), String> {
    let request = Request::get(path).header(header::ACCEPT, "application/json, */*");
    let request = request.body(kube::client::Body::empty()).map_err(|it| chain(&it))?;
    let (head, body) = session.client().send(request).await.map_err(|it| chain(&it))?.into_parts();
    let (mut chunks, mut bytes) = (Body::new(body).into_data_stream(), VecDeque::new());
    while let Some(chunk) = chunks.next().await {
        bytes.extend(&chunk.map_err(|it| chain(&it))?[..]);
        bytes.drain(..bytes.len().saturating_sub(KEPT_BYTES));
    }
    Ok((head.status, bytes.into()))
}

/// The last lines, and whether there may be more.
fn tail(bytes: &[u8]) -> (String, bool) {
    let text = plain(&String::from_utf8_lossy(bytes));
    let lines: Vec<&str> = text.lines().collect();
    let last = lines[lines.len().saturating_sub(LOG_LINES)..].join("\n");
    let start = (last.len().saturating_sub(LOG_BYTES)..).find(|it| last.is_char_boundary(*it));
    let start = start.unwrap_or_default();
    (last[start..].to_owned(), start > 0 || lines.len() >= LOG_LINES || bytes.len() >= KEPT_BYTES)
}

/// Removes colours, and what else a terminal or a browser would obey instead of showing.
fn plain(text: &str) -> String {
    let (mut letters, mut plain) = (text.chars().peekable(), String::new());
    while let Some(letter) = letters.next() {
        match letter {
            '\u{1b}' if letters.next_if_eq(&'[').is_some() => {
                while letters.next_if(|it| (' '..='?').contains(it)).is_some() {}
                letters.next_if(|it| ('@'..='~').contains(it));
            }
            '\r' if letters.peek() != Some(&'\n') => plain.push('\n'),
            '\n' | '\t' => plain.push(letter),
            // These reorder the text around them.
            '\u{202a}'..='\u{202e}' | '\u{2066}'..='\u{2069}' => {}
            _ if letter.is_control() => {}
            _ => plain.push(letter),
        }
    }
    plain
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;
    use proptest::test_runner::RngSeed;

    use super::*;

    #[test]
    fn a_log_loses_its_colours_and_keeps_its_end() {
        assert_eq!(
            tail(b"\x1b[1;31mpanic\x1b[0m\r\n\tat 1\x07\n"),
            ("panic\n\tat 1".into(), false)
        );
        let many: String = (0..=LOG_LINES).map(|number| format!("{number}\n")).collect();
        let (text, truncated) = tail(many.as_bytes());
        assert!(truncated && text.starts_with("1\n") && text.ends_with(&LOG_LINES.to_string()));
        let (text, truncated) = tail(format!("{}end", "é".repeat(LOG_BYTES)).as_bytes());
        assert!(truncated && text.ends_with("éend") && text.len() == LOG_BYTES - 1);
    }

    #[tokio::test]
    async fn a_log_of_many_megabytes_keeps_its_end() {
        let kubelet = async |uri: http::Uri| {
            assert!(!uri.query().unwrap().contains("limitBytes"));
            let lines = (0..80).map(|_| "x".repeat(64 << 10) + "\n").chain(["panic".to_owned()]);
            Body::from_stream(futures::stream::iter(lines).map(Ok::<_, std::io::Error>))
        };
        let client = kube::Client::new(axum::Router::new().fallback(kubelet), "default");
        let session = Session::new(client, "default", "a", cluster::Clock::system());
        let log = read(&session, "web-0", "app", false, "").await.unwrap();
        assert!(log.truncated && log.text.len() == LOG_BYTES && log.text.ends_with("x\npanic"));
    }

    proptest! {
        #![proptest_config(ProptestConfig { rng_seed: RngSeed::Fixed(1), ..Default::default() })]

        #[test]
        fn any_bytes_become_bounded_text(
            bytes in prop::collection::vec(
                prop_oneof![any::<u8>(), Just(0x1b), Just(b'['), Just(b'\n')], 0..1000),
        ) {
            let (text, _) = tail(&[bytes.as_slice(), b"\nlast words"].concat());
            prop_assert!(text.ends_with("last words") && text.lines().count() <= LOG_LINES);
            prop_assert!(text.chars().all(|it| !it.is_control() || "\n\t".contains(it)));
        }
    }
}
