//! One try: a signed `POST` to `--notify-url`.

use std::time::Duration;

use http::Request;
use http::header::CONTENT_TYPE;
use jiff::Timestamp;
use outbound::{Client, Secret, signature};
use resources::notifications::Notification;

const TIMEOUT: Duration = Duration::from_secs(15);

/// Where notifications go.
#[derive(Clone, Debug)]
pub struct Receiver {
    /// Sends them.
    pub client: Client,
    /// Many receivers have a token in their address.
    pub url: Secret,
    /// Signs them.
    pub secret: Secret,
    /// This cluster's name in them.
    pub cluster: String,
}

impl Receiver {
    /// Tenants read the error, so it has neither the address nor the answer's body.
    pub(super) async fn send(&self, message: &Notification, now: Timestamp) -> Result<(), String> {
        let body = message.body.clone();
        let [url, secret] =
            [&self.url, &self.secret].map(|it| it.read().map_err(|error| error.to_string()));
        let request = Request::post(url?)
            .header(CONTENT_TYPE, "application/json")
            .header("idempotency-key", &message.id)
            .header(signature::HEADER, signature::sign(&secret?, now.as_second(), body.as_bytes()))
            .body(body)
            .map_err(|_| "--notify-url is no valid address".to_owned())?;
        match self.client.stream(request, TIMEOUT).await.map(|it| it.status()) {
            Ok(status) if status.is_success() => Ok(()),
            Ok(status) => Err(format!(
                "the receiver answers {status}; check it, and the operator's --notify-url"
            )),
            Err(error) => {
                Err(format!("{error}; check the receiver, and the operator's --notify-url"))
            }
        }
    }
}
