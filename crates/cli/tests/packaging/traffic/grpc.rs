//! Unary gRPC calls over HTTP/2 without TLS. Each message has one string, as field 1.

use super::PROXY;
use http_body_util::{BodyExt, Full};
use hyper::body::{Bytes, Incoming};
use hyper::client::conn::http2::{SendRequest, handshake};
use hyper::server::conn::http2;
use hyper::service::service_fn;
use hyper::{HeaderMap, Request, Response};
use hyper_util::rt::{TokioExecutor, TokioIo};
use std::future::ready;
use std::io;
use std::time::Duration;
use tokio::net::{TcpListener, TcpStream};
use tokio::runtime::{Builder, Runtime};
use tokio::task::JoinSet;

const CONTENT_TYPE: &str = "application/grpc";
const QUESTION: &str = "who";

/// One connection to the proxy.
pub(super) struct Channel {
    sender: SendRequest<Full<Bytes>>,
    runtime: Runtime,
}

impl Channel {
    pub(super) fn open() -> io::Result<Self> {
        let runtime = Builder::new_current_thread().enable_all().build()?;
        let stream = runtime.block_on(TcpStream::connect(PROXY))?;
        stream.set_nodelay(true)?;
        let opened = runtime.block_on(handshake(TokioExecutor::new(), TokioIo::new(stream)));
        let (sender, connection) = opened.map_err(io::Error::other)?;
        runtime.spawn(connection);
        Ok(Self { sender, runtime })
    }

    /// The answer, if the trailers say that the call has succeeded.
    pub(super) fn call(&mut self, url: &str, metadata: &[(&str, &str)]) -> io::Result<String> {
        let request =
            Request::post(url).header("content-type", CONTENT_TYPE).header("te", "trailers");
        let request = metadata.iter().fold(request, |it, (name, value)| it.header(*name, *value));
        let sent = self.sender.send_request(request.body(Full::new(frame(QUESTION))).unwrap());
        let exchange = async {
            let (head, body) = sent.await?.into_parts();
            hyper::Result::Ok((head, body.collect().await?))
        };
        let timed = async { tokio::time::timeout(Duration::from_secs(30), exchange).await };
        let (head, body) = self.runtime.block_on(timed)?.map_err(io::Error::other)?;
        let status = body.trailers().and_then(|it| it.get("grpc-status")).cloned();
        let answer =
            unframe(&body.to_bytes()).filter(|_| status.as_ref().is_some_and(|it| it == "0"));
        answer.ok_or_else(|| io::Error::other(format!("grpc-status {status:?} after {head:?}")))
    }
}

/// Answers each call with `name` and the call's `x-role`.
pub(super) async fn serve(address: String, name: String) {
    let listener = TcpListener::bind(address).await.unwrap();
    let mut connections = JoinSet::new();
    loop {
        let (stream, name) = (listener.accept().await.unwrap().0, name.clone());
        stream.set_nodelay(true).unwrap();
        let answer = service_fn(move |request: Request<Incoming>| {
            let text = format!("{name} {}", request.headers()["x-role"].to_str().unwrap());
            async move {
                let is_whole = request.into_body().collect().await?.to_bytes() == frame(QUESTION);
                let mut trailers = HeaderMap::new();
                trailers.insert("grpc-status", u16::from(!is_whole).into());
                let body = Full::new(frame(&text)).with_trailers(ready(Some(Ok(trailers))));
                // A gRPC server announces no length.
                let body = body.map_frame(std::convert::identity);
                let response = Response::builder().header("content-type", CONTENT_TYPE);
                hyper::Result::Ok(response.body(body).unwrap())
            }
        });
        let server = http2::Builder::new(TokioExecutor::new());
        connections.spawn(server.serve_connection(TokioIo::new(stream), answer));
    }
}

/// Not compressed, the length in four bytes, and the message.
fn frame(text: &str) -> Bytes {
    let length = u8::try_from(text.len()).unwrap();
    [&[0, 0, 0, 0, length + 2, 0x0a, length], text.as_bytes()].concat().into()
}

fn unframe(bytes: &[u8]) -> Option<String> {
    String::from_utf8(bytes.get(7..)?.to_vec()).ok().filter(|text| frame(text) == *bytes)
}
