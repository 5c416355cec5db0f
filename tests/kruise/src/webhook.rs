//! The conversion webhook that a real API server needs for Kruise's two versions, on loopback.

use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use axum::extract::DefaultBodyLimit;
use axum::routing::post;
use axum::{Json, Router};
use base64::prelude::{BASE64_STANDARD, Engine};
use rustls::ServerConfig;
use rustls::pki_types::PrivatePkcs8KeyDer;
use simcluster::behaviour::kruise::conversion::convert;
use simcluster::json::{Value, json};
use tokio::net::{TcpListener, TcpStream};
use tokio_rustls::TlsAcceptor;
use tokio_rustls::server::TlsStream;

/// How long a client that stalls in its handshake may keep others waiting.
const HANDSHAKE: Duration = Duration::from_secs(5);

/// Serves until the runtime ends. Returns the `spec.conversion` that points a definition here.
pub(crate) async fn serve() -> Result<Value, Box<dyn std::error::Error>> {
    let identity = rcgen::generate_simple_self_signed(["127.0.0.1".to_owned()])?;
    let key = PrivatePkcs8KeyDer::from(identity.signing_key.serialize_der());
    let provider = Arc::new(rustls::crypto::ring::default_provider());
    let config = ServerConfig::builder_with_provider(provider)
        .with_safe_default_protocol_versions()?
        .with_no_client_auth()
        .with_single_cert(vec![identity.cert.der().clone()], key.into())?;
    let tcp = TcpListener::bind("127.0.0.1:0").await?;
    let url = format!("https://{}/convert", tcp.local_addr()?);
    let router = Router::new().route("/convert", post(review)).layer(DefaultBodyLimit::disable());
    let listener = TlsListener { tcp, acceptor: Arc::new(config).into() };
    tokio::spawn(axum::serve(listener, router).into_future());
    let authority = BASE64_STANDARD.encode(identity.cert.pem());
    Ok(json!({"strategy": "Webhook", "webhook": {
        "conversionReviewVersions": ["v1"], "clientConfig": {"url": url, "caBundle": authority},
    }}))
}

async fn review(Json(review): Json<Value>) -> Json<Value> {
    let request = &review["request"];
    let version = request["desiredAPIVersion"].as_str().unwrap_or_default();
    let objects = request["objects"].as_array().into_iter().flatten();
    let converted: Vec<Value> = objects.map(|object| convert(object.clone(), version)).collect();
    Json(json!({"apiVersion": review["apiVersion"], "kind": review["kind"], "response": {
        "uid": request["uid"], "result": {"status": "Success"}, "convertedObjects": converted,
    }}))
}

struct TlsListener {
    tcp: TcpListener,
    acceptor: TlsAcceptor,
}

impl axum::serve::Listener for TlsListener {
    type Io = TlsStream<TcpStream>;
    type Addr = SocketAddr;

    async fn accept(&mut self) -> (Self::Io, Self::Addr) {
        loop {
            let (socket, address) = axum::serve::Listener::accept(&mut self.tcp).await;
            let _ = socket.set_nodelay(true);
            if let Ok(Ok(stream)) =
                tokio::time::timeout(HANDSHAKE, self.acceptor.accept(socket)).await
            {
                return (stream, address);
            }
        }
    }

    fn local_addr(&self) -> std::io::Result<SocketAddr> {
        self.tcp.local_addr()
    }
}
