//! Follows the server's event stream across lost connections.

use std::collections::VecDeque;
use std::time::Duration;

use futures::StreamExt;
use http::{Method, header};
use release::model::ReleaseEvent;
use tokio::time::{sleep, timeout};

use super::{ClientError, RETRY_DELAY, ReleaseClient, invalid, with_query};

/// After two missed pings the connection counts as dead.
const SILENCE: Duration = Duration::from_secs(25);

/// What a stream reports.
#[derive(Clone, Debug, PartialEq)]
pub enum StreamItem {
    /// A stored event. Each comes once, in order.
    Event(Box<ReleaseEvent>),
    /// Numbers have changed.
    Progress,
    /// The server is there. Also sent after each connect.
    Ping,
    /// Something was missed, so everything has to be read again.
    Reset,
    /// The connection is down. The next call tries again.
    Disconnected,
}

/// An open event stream.
pub struct EventStream {
    client: ReleaseClient,
    path: String,
    chunks: Option<outbound::Chunks>,
    parser: FrameParser,
}

impl ReleaseClient {
    /// Opens the stream, from now on unless `query` has `after`.
    pub async fn follow(&self, query: &[(&str, &str)]) -> Result<EventStream, ClientError> {
        let (client, path) = (self.clone(), with_query("/v1/events", query));
        let mut stream = EventStream { client, path, chunks: None, parser: FrameParser::default() };
        self.noting_delay(stream.connect()).await?;
        Ok(stream)
    }
}

impl EventStream {
    /// Waits for the next item. Fails only if trying again would not help.
    pub async fn next(&mut self) -> Result<StreamItem, ClientError> {
        loop {
            if let Some(item) = self.parser.items.pop_front() {
                return Ok(item);
            }
            let Some(chunks) = &mut self.chunks else {
                sleep(RETRY_DELAY).await;
                match self.connect().await {
                    Ok(()) => continue,
                    Err(error) if error.is_temporary() => return Ok(StreamItem::Disconnected),
                    Err(error) => return Err(error),
                }
            };
            let Ok(Some(Ok(chunk))) = timeout(SILENCE, chunks.next()).await else {
                self.chunks = None;
                return Ok(StreamItem::Disconnected);
            };
            self.parser.push(&chunk).map_err(invalid)?;
        }
    }

    async fn connect(&mut self) -> Result<(), ClientError> {
        let client = &self.client;
        let mut headers = vec![("accept", "text/event-stream")];
        headers.extend(self.parser.last_id.as_deref().map(|id| ("last-event-id", id)));
        let request = client.request(Method::GET, &self.path, &headers, String::new())?;
        let response = client.transport.stream(request, SILENCE).await;
        let (head, mut chunks) = response.map_err(|error| client.unreachable(error))?.into_parts();
        let media_type = head.headers.get(header::CONTENT_TYPE);
        if !media_type.is_some_and(|it| it.as_bytes().starts_with(b"text/event-stream")) {
            let mut body = Vec::new();
            while body.len() < 1 << 16
                && let Ok(Some(Ok(chunk))) = timeout(SILENCE, chunks.next()).await
            {
                body.extend_from_slice(&chunk);
            }
            return Err(client.failure(head.status, &body));
        }
        self.parser.partial.clear();
        self.chunks = Some(chunks);
        Ok(())
    }
}

/// Parses server-sent events as our server writes them: LF line ends, one line of data.
#[derive(Default)]
struct FrameParser {
    partial: Vec<u8>,
    /// The id of the last complete frame.
    last_id: Option<String>,
    items: VecDeque<StreamItem>,
}

impl FrameParser {
    fn push(&mut self, chunk: &[u8]) -> serde_json::Result<()> {
        for line in chunk.split_inclusive(|byte| *byte == b'\n') {
            self.partial.extend_from_slice(line);
            if self.partial.ends_with(b"\n\n") {
                let frame = std::mem::take(&mut self.partial);
                self.read(&String::from_utf8_lossy(&frame))?;
            }
        }
        Ok(())
    }

    fn read(&mut self, frame: &str) -> serde_json::Result<()> {
        let field = |name| frame.lines().find_map(|line| line.strip_prefix(name));
        if let Some(id) = field("id: ") {
            self.last_id = Some(id.to_owned());
        }
        self.items.push_back(match (field("event: "), field("data: ")) {
            (None, Some(data)) => StreamItem::Event(serde_json::from_str(data)?),
            (Some("progress"), _) => StreamItem::Progress,
            (Some("ping"), _) => StreamItem::Ping,
            (Some("reset"), _) => StreamItem::Reset,
            _ => return Ok(()),
        });
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;
    use proptest::test_runner::RngSeed;

    use super::*;

    proptest! {
        #![proptest_config(ProptestConfig { rng_seed: RngSeed::Fixed(1), ..ProptestConfig::default() })]

        #[test]
        fn only_whole_frames_count_however_they_are_split(message in "[a-z:é \r\n]*", size in 1..40usize) {
            let event = ReleaseEvent { number: 7, message, ..ReleaseEvent::default() };
            let data = serde_json::to_string(&event).unwrap();
            let text = format!("event: newer\ndata: 1\n\nid: 7\ndata: {data}\n\nid: 8\ndata: {data}\n");
            let mut parser = FrameParser::default();
            text.as_bytes().chunks(size).try_for_each(|chunk| parser.push(chunk)).unwrap();
            prop_assert_eq!(parser.items, [StreamItem::Event(event.into())]);
            prop_assert_eq!(parser.last_id.as_deref(), Some("7"));
        }
    }
}
