//! Timeouts and size limits, the same for every transport.

use std::fmt::{self, Display};
use std::sync::Arc;
use std::time::Duration;

use bytes::{Bytes, BytesMut};
use futures::future::BoxFuture;
use futures::stream::BoxStream;
use futures::{FutureExt, StreamExt, TryStreamExt};
use http::{Request, Response};
use http_body_util::{BodyExt, Full};
use tower::{Service, ServiceExt};

use crate::error::Error;

/// A response's body as it arrives.
pub type Chunks = BoxStream<'static, Result<Bytes, Error>>;

type Responding = BoxFuture<'static, Result<Response<Chunks>, Error>>;

/// An HTTP client that neither retries nor follows redirects. Clones share their connections.
#[derive(Clone)]
pub struct Client {
    transport: Arc<dyn Fn(Request<Bytes>) -> Responding + Send + Sync>,
    limit: usize,
}

impl Client {
    pub(crate) fn from_fn<F>(send: impl Fn(Request<Bytes>) -> F + Send + Sync + 'static) -> Self
    where
        F: Future<Output = Result<Response<Chunks>, Error>> + Send + 'static,
    {
        Self { transport: Arc::new(move |request| send(request).boxed()), limit: 64 << 20 }
    }

    /// A client that hands every request to `service`, whatever its host, and opens no socket.
    pub fn over<S, B>(service: S) -> Self
    where
        S: Service<Request<Full<Bytes>>, Response = Response<B>> + Clone + Send + Sync + 'static,
        S::Future: Send,
        S::Error: Display,
        B: http_body::Body<Data = Bytes> + Send + 'static,
        B::Error: Display,
    {
        Self::from_fn(move |request| {
            service.clone().oneshot(request.map(Full::new)).map(|response| {
                let response = response.map_err(|error| Error::Connect(error.to_string()))?;
                let broken = |error: B::Error| Error::Broken(error.to_string());
                Ok(response.map(|body| body.map_err(broken).into_data_stream().boxed()))
            })
        })
    }

    /// Sets the largest body that [`send`](Self::send) accepts. The default is 64 MiB.
    #[must_use]
    pub fn limited_to(self, bytes: usize) -> Self {
        Self { limit: bytes, ..self }
    }

    /// Sends a request with an absolute URI, and reads the whole response within `timeout`.
    ///
    /// # Errors
    /// There was no complete response. An error status is not an error here.
    pub async fn send(
        &self,
        request: Request<impl Into<Bytes>>,
        timeout: Duration,
    ) -> Result<Response<Bytes>, Error> {
        let responding = self.start(request.map(Into::into));
        let whole = async {
            let (head, chunks) = responding.await?.into_parts();
            Ok(Response::from_parts(head, read(chunks, self.limit).await?))
        };
        tokio::time::timeout(timeout, whole).await.unwrap_or(Err(Error::Timeout(timeout)))
    }

    /// Like [`send`](Self::send), but returns after the headers. The body has no timeout or size limit.
    ///
    /// # Errors
    /// The headers did not arrive.
    pub async fn stream(
        &self,
        request: Request<impl Into<Bytes>>,
        timeout: Duration,
    ) -> Result<Response<Chunks>, Error> {
        let responding = self.start(request.map(Into::into));
        tokio::time::timeout(timeout, responding).await.unwrap_or(Err(Error::Timeout(timeout)))
    }

    pub(crate) fn start(&self, request: Request<Bytes>) -> Responding {
        (self.transport)(request)
    }
}

/// Reads a body to its end.
///
/// # Errors
/// It breaks off, or has more than `limit` bytes, of which no more are read.
pub async fn read(mut chunks: Chunks, limit: usize) -> Result<Bytes, Error> {
    let mut body = BytesMut::new();
    while let Some(chunk) = chunks.try_next().await? {
        if body.len() + chunk.len() > limit {
            return Err(Error::TooLarge(limit));
        }
        body.extend_from_slice(&chunk);
    }
    Ok(body.freeze())
}

impl fmt::Debug for Client {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.debug_struct("Client").finish_non_exhaustive()
    }
}

#[cfg(test)]
mod tests {
    use axum::Router;
    use axum::body::Body;
    use futures::stream;

    use super::*;

    const SECOND: Duration = Duration::from_secs(1);

    fn request() -> Request<&'static str> {
        Request::post("http://fake.invalid/").body("hello").unwrap()
    }

    #[tokio::test(start_paused = true)]
    async fn a_body_may_not_exceed_the_limit() {
        let client = Client::over(Router::new().fallback(async |body: String| body)).limited_to(5);
        assert_eq!(client.send(request(), SECOND).await.unwrap().body(), "hello");
        let refused = client.limited_to(4).send(request(), SECOND).await;
        assert_eq!(refused.unwrap_err(), Error::TooLarge(4));
    }

    #[tokio::test(start_paused = true)]
    async fn an_endless_body_times_out_unless_it_is_streamed() {
        let client = Client::over(Router::new().fallback(async || {
            Body::from_stream(stream::iter([Ok::<_, Error>("first")]).chain(stream::pending()))
        }));
        assert_eq!(client.send(request(), SECOND).await.unwrap_err(), Error::Timeout(SECOND));
        let mut chunks = client.stream(request(), SECOND).await.unwrap().into_body();
        assert_eq!(chunks.next().await, Some(Ok("first".into())));
    }
}
