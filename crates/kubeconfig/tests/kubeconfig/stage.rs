//! An API server that answers with who is asking, and a directory for kubeconfigs.

use std::convert::Infallible;
use std::net::SocketAddr;
use std::path::PathBuf;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use http::{Request, Response};
use hyper::body::Incoming;
use hyper_util::rt::TokioIo;
use kubeconfig::{ConfigSource, Connection, Environment, Error, Mode, Options};
use rcgen::{BasicConstraints, CertificateParams, CertifiedIssuer, DnType, IsCa, KeyPair};
use rustls::client::danger::HandshakeSignatureValid;
use rustls::pki_types::{CertificateDer, PrivateKeyDer, UnixTime};
use rustls::server::danger::{ClientCertVerified, ClientCertVerifier};
use rustls::{DigitallySignedStruct, DistinguishedName, ServerConfig, SignatureScheme};
use serde_json::{Value, json};
use support::tokio_clock;
use tempfile::TempDir;
use tokio::net::TcpListener;
use tokio_rustls::TlsAcceptor;

/// A name of the server that only the tests' proxy knows.
pub(crate) const NAME: &str = "cluster.invalid";

pub(crate) struct Stage {
    pub(crate) address: SocketAddr,
    pub(crate) tls: TlsAcceptor,
    directory: TempDir,
    refused: Arc<Mutex<Vec<String>>>,
}

impl Stage {
    pub(crate) async fn start() -> Self {
        let mut authority = CertificateParams::default();
        authority.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
        authority.distinguished_name.push(DnType::CommonName, "authority");
        let authority = CertifiedIssuer::self_signed(authority, KeyPair::generate().unwrap());
        let (authority, key) = (authority.unwrap(), KeyPair::generate().unwrap());
        let names = CertificateParams::new([NAME.to_owned(), "127.0.0.1".to_owned()]).unwrap();
        let chain = vec![names.signed_by(&key, &authority).unwrap().der().clone()];
        let config = ServerConfig::builder()
            .with_client_cert_verifier(Arc::new(AnyCertificate))
            .with_single_cert(chain, PrivateKeyDer::Pkcs8(key.serialize_der().into()));
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let stage = Self {
            address: listener.local_addr().unwrap(),
            tls: TlsAcceptor::from(Arc::new(config.unwrap())),
            directory: TempDir::new().unwrap(),
            refused: Arc::default(),
        };
        stage.write("ca.crt", &authority.pem());
        tokio::spawn(serve(listener, stage.tls.clone(), Arc::clone(&stage.refused)));
        stage
    }

    /// From now on this caller gets 401.
    pub(crate) fn refuse(&self, who: &str) {
        self.refused.lock().unwrap().push(who.to_owned());
    }

    pub(crate) fn path(&self, name: &str) -> PathBuf {
        self.directory.path().join(name)
    }

    pub(crate) fn write(&self, name: &str, text: &str) {
        std::fs::write(self.path(name), text).unwrap();
    }

    pub(crate) fn read(&self, name: &str) -> String {
        std::fs::read_to_string(self.path(name)).unwrap_or_default()
    }

    /// A kubeconfig with this user. The fields of `cluster` replace those that lead to the server.
    pub(crate) fn kubeconfig(&self, cluster: &Value, user: &Value) -> Value {
        let server = format!("https://{}", self.address);
        let mut fields = json!({"server": server, "certificate-authority": "ca.crt"});
        fields.as_object_mut().unwrap().extend(cluster.as_object().unwrap().clone());
        json!({
            "apiVersion": "v1", "kind": "Config", "current-context": "a",
            "contexts": [{"name": "a", "context": {"cluster": "a", "user": "a"}}],
            "clusters": [{"name": "a", "cluster": fields}],
            "users": [{"name": "a", "user": user}],
        })
    }

    pub(crate) fn set_user(&self, user: &Value) {
        self.write("config", &self.kubeconfig(&json!({}), user).to_string());
    }

    /// A user whose plug-in is this script. It runs in the directory, and `$RUN` counts its runs.
    pub(crate) fn plugin(&self, script: &str) -> Value {
        let script = format!(r#"cd "$STAGE"; echo >>runs; RUN=$(($(wc -l <runs))); {script}"#);
        json!({"exec": {
            "apiVersion": "client.authentication.k8s.io/v1", "interactiveMode": "IfAvailable",
            "command": "sh", "args": ["-c", script],
            "env": [{"name": "STAGE", "value": self.directory.path()}],
        }})
    }

    pub(crate) fn runs(&self) -> usize {
        self.read("runs").len()
    }

    pub(crate) async fn try_open(&self, environment: Environment) -> Result<Connection, Error> {
        let source = ConfigSource::from_variable(&environment);
        let options = Options { mode: Mode::Service, context: None, environment };
        Connection::open(source.unwrap_or(ConfigSource::File(self.path("config"))), options).await
    }

    pub(crate) async fn open(&self, user: &Value) -> Connection {
        self.set_user(user);
        self.try_open(Environment::default()).await.unwrap()
    }
}

/// Shell that prints an ExecCredential. Variables in the status are expanded.
pub(crate) fn print(status: &Value) -> String {
    let version = "client.authentication.k8s.io/v1";
    let credential = json!({"apiVersion": version, "kind": "ExecCredential", "status": status});
    format!("cat <<END\n{credential}\nEND\n")
}

/// A certificate and its key as PEM. The server calls its owner `certificate NAME`.
pub(crate) fn certificate(name: &str, version: u8) -> (String, String) {
    use base64::prelude::{BASE64_STANDARD, Engine};

    let (mut params, key) = (CertificateParams::default(), KeyPair::generate().unwrap());
    params.distinguished_name.push(DnType::CommonName, format!("[[{name}]]{:60}", ""));
    let mut der = params.self_signed(&key).unwrap().der().to_vec();
    if version == 1 {
        // Without extensions, the two versions differ by this field, and by two lengths before it.
        assert_eq!(der.drain(8..13).collect::<Vec<_>>(), [0xa0, 3, 2, 1, 2]);
        for at in [2, 6] {
            let length = u16::from_be_bytes([der[at], der[at + 1]]) - 5;
            der[at..at + 2].copy_from_slice(&length.to_be_bytes());
        }
    }
    let text = BASE64_STANDARD.encode(der);
    let pem = format!("-----BEGIN CERTIFICATE-----\n{text}\n-----END CERTIFICATE-----\n");
    (pem, key.serialize_pem())
}

/// Whom the server sees, or all that the error has to say.
pub(crate) async fn who(connection: &Connection) -> String {
    let request = Request::post("/who").body(b"{}".to_vec()).unwrap();
    connection.client.request_text(request).await.unwrap_or_else(|it| format!("{it} ({it:?})"))
}

/// Moves the clock, which otherwise runs, as sockets and processes need it to.
pub(crate) async fn skip(seconds: u64) {
    tokio::time::pause();
    tokio::time::advance(Duration::from_secs(seconds)).await;
    tokio::time::resume();
}

pub(crate) async fn eventually(what: &str, holds: impl AsyncFn() -> bool) {
    let held = tokio_clock::within(Duration::from_secs(60), Duration::from_millis(20), holds);
    assert!(held.await, "never: {what}");
}

async fn serve(listener: TcpListener, tls: TlsAcceptor, refused: Arc<Mutex<Vec<String>>>) {
    while let Ok((stream, _)) = listener.accept().await {
        let (tls, refused) = (tls.clone(), Arc::clone(&refused));
        tokio::spawn(async move {
            let Ok(stream) = tls.accept(stream).await else { return };
            let owner = stream.get_ref().1.peer_certificates().and_then(|chain| {
                let text = String::from_utf8_lossy(&chain[0]);
                Some(format!("certificate {}", text.split_once("[[")?.1.split_once("]]")?.0))
            });
            let answer = hyper::service::service_fn(|request: Request<Incoming>| {
                let headers = ["authorization", "impersonate-user", "impersonate-group"];
                let values = headers.iter().filter_map(|name| request.headers().get(*name));
                let mut who = Vec::from_iter(owner.as_deref());
                who.extend(values.map(|value| value.to_str().unwrap()));
                who.extend(request.uri().path().strip_suffix("/who").filter(|it| !it.is_empty()));
                let who = who.join(", ");
                let response = match refused.lock().unwrap().contains(&who) {
                    true => Response::builder().status(401).body("Unauthorized".to_owned()),
                    false => Response::builder().body(who),
                };
                std::future::ready(Ok::<_, Infallible>(response.unwrap()))
            });
            let http = hyper::server::conn::http1::Builder::new();
            let _ = http.serve_connection(TokioIo::new(stream), answer).await;
        });
    }
}

/// rustls's own verifier would refuse version 1, which Kubernetes takes.
#[derive(Debug)]
struct AnyCertificate;

impl ClientCertVerifier for AnyCertificate {
    fn client_auth_mandatory(&self) -> bool {
        false
    }

    fn root_hint_subjects(&self) -> &[DistinguishedName] {
        &[]
    }

    fn verify_client_cert(
        &self,
        _: &CertificateDer,
        _: &[CertificateDer],
        _: UnixTime,
    ) -> Result<ClientCertVerified, rustls::Error> {
        Ok(ClientCertVerified::assertion())
    }

    fn verify_tls12_signature(
        &self,
        _: &[u8],
        _: &CertificateDer,
        _: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, rustls::Error> {
        Ok(HandshakeSignatureValid::assertion())
    }

    fn verify_tls13_signature(
        &self,
        _: &[u8],
        _: &CertificateDer,
        _: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, rustls::Error> {
        Ok(HandshakeSignatureValid::assertion())
    }

    fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
        vec![SignatureScheme::ECDSA_NISTP256_SHA256]
    }
}
