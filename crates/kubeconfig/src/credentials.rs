//! What proves who sends a request.

use std::time::Duration;

use base64::prelude::{BASE64_STANDARD, Engine};
use http::HeaderValue;
use rustls::pki_types::pem::PemObject;
use rustls::pki_types::{CertificateDer, PrivateKeyDer};
use tokio::time::Instant;

use crate::options::TIME_LIMIT;

#[derive(Clone, Default)]
pub(crate) struct Credentials {
    pub(crate) authorization: Option<HeaderValue>,
    pub(crate) identity: Option<Identity>,
    pub(crate) lifetime: Option<Lifetime>,
}

/// A client certificate with its key.
#[derive(PartialEq)]
pub(crate) struct Identity {
    pub(crate) chain: Vec<Vec<u8>>,
    pub(crate) key: PrivateKeyDer<'static>,
}

#[derive(Clone, Copy)]
pub(crate) struct Lifetime {
    renew_at: Instant,
    expires_at: Instant,
}

impl Credentials {
    /// Whether a server sees no difference.
    pub(crate) fn are_like(&self, other: &Self) -> bool {
        self.authorization == other.authorization && self.identity == other.identity
    }

    pub(crate) fn are_due(&self) -> bool {
        self.lifetime.is_some_and(|it| Instant::now() >= it.renew_at)
    }

    pub(crate) fn have_expired(&self) -> bool {
        self.lifetime.is_some_and(|it| Instant::now() >= it.expires_at)
    }
}

impl Identity {
    pub(crate) fn from_pem(certificate: &[u8], key: &[u8]) -> Option<Self> {
        let key = PrivateKeyDer::from_pem_slice(key).ok()?;
        Some(Self { chain: certificates(certificate)?, key })
    }
}

impl Clone for Identity {
    fn clone(&self) -> Self {
        Self { chain: self.chain.clone(), key: self.key.clone_key() }
    }
}

impl Lifetime {
    /// `None` if the time has passed. Then one of two clocks is wrong, and the API server decides.
    pub(crate) fn until(end: jiff::Timestamp) -> Option<Self> {
        #[expect(clippy::disallowed_methods, reason = "plug-ins state their expiry in wall time")]
        let left = Duration::try_from(end.duration_since(jiff::Timestamp::now())).ok()?;
        let expires_at = Instant::now().checked_add(left)?;
        // Early enough for the slowest plug-in.
        Some(Self { renew_at: expires_at - TIME_LIMIT.min(left / 2), expires_at })
    }
}

/// The certificates of a PEM text as DER, if it has any.
pub(crate) fn certificates(pem: &[u8]) -> Option<Vec<Vec<u8>>> {
    let found = CertificateDer::pem_slice_iter(pem).map(|it| it.ok().map(|der| der.to_vec()));
    found.collect::<Option<Vec<_>>>().filter(|all| !all.is_empty())
}

/// `None` if the token is blank, or can't stand in a header.
pub(crate) fn bearer(token: &str) -> Option<HeaderValue> {
    let token = Some(token.trim()).filter(|token| !token.is_empty())?;
    HeaderValue::try_from(format!("Bearer {token}")).ok().map(sensitive)
}

pub(crate) fn basic(user: &str, password: &str) -> HeaderValue {
    let value = format!("Basic {}", BASE64_STANDARD.encode(format!("{user}:{password}")));
    sensitive(HeaderValue::try_from(value).expect("base64 can stand in a header"))
}

fn sensitive(mut value: HeaderValue) -> HeaderValue {
    value.set_sensitive(true);
    value
}
