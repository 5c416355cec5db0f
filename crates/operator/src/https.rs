//! An HTTPS server whose certificate can change while it runs.

use axum::Router;
use hyper_util::rt::{TokioExecutor, TokioIo, TokioTimer};
use hyper_util::server::conn::auto;
use hyper_util::service::TowerToHyperService;
use process::drain::Drain;
use std::sync::Arc;
use std::time::Duration;
use tokio::net::{TcpListener, TcpStream};
use tokio_rustls::TlsAcceptor;
use tokio_util::sync::CancellationToken;
use tokio_util::task::TaskTracker;
use tracing::debug;

/// The timeout for a handshake and for reading request headers.
const TIMEOUT: Duration = Duration::from_secs(10);
/// After a failed accept (no file descriptors left, for instance) the next one waits this long.
const AFTER_ERROR: Duration = Duration::from_millis(100);

/// Serves until `stop`, then stops accepting connections and finishes the requests in flight.
pub(crate) async fn serve(
    listener: TcpListener,
    tls: rustls::ServerConfig,
    router: Router,
    drain: Drain,
    stop: CancellationToken,
) {
    let router = drain.close_connections(router);
    let acceptor = TlsAcceptor::from(Arc::new(tls));
    let connections = TaskTracker::new();
    loop {
        let accepted = tokio::select! { biased;
            () = stop.cancelled() => break,
            accepted = listener.accept() => accepted,
        };
        match accepted {
            Ok((socket, _)) => {
                let (acceptor, router, stop) = (acceptor.clone(), router.clone(), stop.clone());
                connections.spawn(connection(socket, acceptor, router, drain.begun(), stop));
            }
            Err(error) => {
                debug!("accepting a connection: {error}");
                tokio::time::sleep(AFTER_ERROR).await;
            }
        }
    }
    connections.close();
    connections.wait().await;
}

async fn connection(
    socket: TcpStream,
    acceptor: TlsAcceptor,
    router: Router,
    draining: CancellationToken,
    stop: CancellationToken,
) {
    let socket = match tokio::time::timeout(TIMEOUT, acceptor.accept(socket)).await {
        Ok(Ok(socket)) => socket,
        // Port scans and probes end up here, so don't warn.
        Ok(Err(error)) => return debug!("TLS handshake: {error}"),
        Err(_) => return debug!("TLS handshake: not done within {TIMEOUT:?}"),
    };
    // HTTP/2 can announce the end of a connection at any time, and its clients send again what it
    // has not taken. One that was opened during the drain is left alone, or they would do so in a loop.
    let announces = socket.get_ref().1.alpn_protocol() == Some(b"h2") && !draining.is_cancelled();
    let end = async {
        tokio::select! { biased;
            () = stop.cancelled() => {}
            () = draining.cancelled(), if announces => {}
        }
    };
    let mut builder = auto::Builder::new(TokioExecutor::new());
    builder.http1().timer(TokioTimer::new()).header_read_timeout(TIMEOUT);
    let io = TokioIo::new(socket);
    let serving = builder.serve_connection(io, TowerToHyperService::new(router));
    let mut serving = std::pin::pin!(serving);
    let ended = tokio::select! { biased;
        ended = serving.as_mut() => ended,
        () = end => {
            serving.as_mut().graceful_shutdown();
            serving.await
        }
    };
    if let Err(error) = ended {
        debug!("connection: {error}");
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::certificates::{Authority, CertResolver};
    use axum::routing::get;
    use jiff::{SignedDuration, Timestamp};
    use rustls::pki_types::pem::PemObject;
    use rustls::pki_types::{CertificateDer, ServerName};
    use rustls::{ClientConfig, RootCertStore};
    use std::net::SocketAddr;
    use tokio::io::{AsyncReadExt, AsyncWriteExt};
    use tokio_rustls::TlsConnector;
    use tokio_rustls::client::TlsStream;

    /// rustls checks certificates by the wall clock, so these can't be of a fixed day.
    #[expect(clippy::disallowed_methods, reason = "a TLS client looks at the wall clock")]
    fn now() -> Timestamp {
        Timestamp::now()
    }

    /// Connects as a client that trusts only `bundle`.
    async fn connect(
        address: SocketAddr,
        bundle: &str,
        name: &str,
        protocol: &str,
    ) -> std::io::Result<TlsStream<TcpStream>> {
        let mut roots = RootCertStore::empty();
        for root in CertificateDer::pem_slice_iter(bundle.as_bytes()) {
            roots.add(root.unwrap()).unwrap();
        }
        let provider = Arc::new(rustls::crypto::ring::default_provider());
        let mut config = ClientConfig::builder_with_provider(provider)
            .with_safe_default_protocol_versions()
            .unwrap()
            .with_root_certificates(roots)
            .with_no_client_auth();
        config.alpn_protocols = vec![protocol.into()];
        let socket = TcpStream::connect(address).await?;
        let name = ServerName::try_from(name.to_owned()).unwrap();
        TlsConnector::from(Arc::new(config)).connect(name, socket).await
    }

    /// The status line and certificate that such a client sees.
    async fn asked(
        address: SocketAddr,
        bundle: &str,
        name: &str,
    ) -> std::io::Result<(String, CertificateDer<'static>)> {
        let mut socket = connect(address, bundle, name, "http/1.1").await?;
        socket.write_all(b"GET / HTTP/1.1\r\nhost: sluice\r\nconnection: close\r\n\r\n").await?;
        let mut answer = String::new();
        socket.read_to_string(&mut answer).await?;
        let resolver = socket.get_ref().1.peer_certificates().unwrap()[0].clone().into_owned();
        Ok((answer.lines().next().unwrap_or_default().to_owned(), resolver))
    }

    #[tokio::test]
    async fn a_renewed_certificate_is_served_without_a_restart() {
        let authority = Authority::create(now()).unwrap();
        let names = ["127.0.0.1".to_owned(), "sluice-webhook.sluice.svc".to_owned()];
        let resolver = CertResolver::default();
        resolver.set(&authority.issue(&names, now()).unwrap());
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let address = listener.local_addr().unwrap();
        let stop = CancellationToken::new();
        let app = Router::new().route("/", get(async || "hello"));
        let config = resolver.server_config().unwrap();
        let server =
            tokio::spawn(serve(listener, config, app, Drain::new(None, false), stop.clone()));

        let bundle = &authority.bundle_pem;
        let (status, first) = asked(address, bundle, "127.0.0.1").await.unwrap();
        assert_eq!(status, "HTTP/1.1 200 OK");

        // Rotate the authority. The new bundle covers both certificates.
        let next = authority.rotate(now() + SignedDuration::from_secs(1)).unwrap();
        asked(address, &next.bundle_pem, "127.0.0.1").await.unwrap();
        resolver.set(&next.issue(&names, now()).unwrap());
        let (status, second) =
            asked(address, &next.bundle_pem, "sluice-webhook.sluice.svc").await.unwrap();
        assert_eq!(status, "HTTP/1.1 200 OK");
        assert_ne!(first, second);

        assert!(asked(address, bundle, "127.0.0.1").await.is_err(), "the former bundle alone");
        assert!(asked(address, &next.bundle_pem, "192.0.2.1").await.is_err(), "another name");

        stop.cancel();
        server.await.unwrap();
        assert!(TcpStream::connect(address).await.is_err(), "still listening after the stop");
    }

    #[tokio::test]
    async fn a_request_under_way_is_answered_before_the_stop() {
        let authority = Authority::create(now()).unwrap();
        let resolver = CertResolver::default();
        resolver.set(&authority.issue(&["127.0.0.1".to_owned()], now()).unwrap());
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let address = listener.local_addr().unwrap();
        let stop = CancellationToken::new();
        let stopper = stop.clone();
        let app = Router::new().route(
            "/",
            get(async move || {
                stopper.cancel();
                tokio::task::yield_now().await;
                "late"
            }),
        );
        let (config, drain) = (resolver.server_config().unwrap(), Drain::new(None, false));
        let server = tokio::spawn(serve(listener, config, app, drain, stop.clone()));
        let (status, _) = asked(address, &authority.bundle_pem, "127.0.0.1").await.unwrap();
        assert_eq!(status, "HTTP/1.1 200 OK");
        server.await.unwrap();
    }

    /// Sends a request that keeps the connection alive, and returns the response.
    async fn exchange(socket: &mut TlsStream<TcpStream>) -> String {
        socket.write_all(b"GET / HTTP/1.1\r\nhost: sluice\r\n\r\n").await.unwrap();
        let mut answer = String::new();
        while !answer.ends_with("hello") {
            answer.push(socket.read_u8().await.unwrap().into());
        }
        answer
    }

    /// Reads HTTP/2 frames up to one of this type.
    async fn await_frame(socket: &mut TlsStream<TcpStream>, wanted: u8) {
        loop {
            let mut head = [0; 9];
            socket.read_exact(&mut head).await.unwrap();
            let length = u16::from_be_bytes([head[1], head[2]]);
            socket.read_exact(&mut vec![0; length.into()]).await.unwrap();
            if head[3] == wanted {
                return;
            }
        }
    }

    #[tokio::test]
    async fn a_drain_answers_every_request_and_announces_the_end_of_each_connection() {
        const SETTINGS: u8 = 4;
        const GOAWAY: u8 = 7;
        let authority = Authority::create(now()).unwrap();
        let resolver = CertResolver::default();
        resolver.set(&authority.issue(&["127.0.0.1".to_owned()], now()).unwrap());
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let address = listener.local_addr().unwrap();
        let app = Router::new().fallback_service(get(async || "hello"));
        let (config, drain) = (resolver.server_config().unwrap(), Drain::new(None, false));
        tokio::spawn(serve(listener, config, app, drain.clone(), CancellationToken::new()));
        let open = async |protocol| {
            connect(address, &authority.bundle_pem, "127.0.0.1", protocol).await.unwrap()
        };
        let (mut kept, mut multiplexed) = (open("http/1.1").await, open("h2").await);
        assert!(!exchange(&mut kept).await.contains("connection: close"));
        multiplexed.write_all(b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n").await.unwrap();
        multiplexed.write_all(&[0, 0, 0, SETTINGS, 0, 0, 0, 0, 0]).await.unwrap();
        await_frame(&mut multiplexed, SETTINGS).await;

        drain.after(std::future::ready(())).await;
        for mut socket in [kept, open("http/1.1").await] {
            assert!(exchange(&mut socket).await.contains("connection: close"));
            assert!(socket.read_u8().await.is_err(), "the connection is still open");
        }
        let announced = await_frame(&mut multiplexed, GOAWAY);
        tokio::time::timeout(Duration::from_secs(60), announced).await.unwrap();
    }
}
