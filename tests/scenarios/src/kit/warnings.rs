//! How users are warned: by `Warning` headers on a write, and by Events.

use serde_json::{Value, json};

use crate::env::{EVENTS, Env, Failure, Kind, Outcome, ensure};

impl Env {
    /// Sends a write that has to succeed, and returns its warnings, one per line.
    pub(crate) async fn warnings(
        &self,
        method: &str,
        path: &str,
        content: &str,
        body: &Value,
    ) -> Result<String, Failure> {
        let failure = |error: &dyn std::fmt::Display| Failure::Broken(error.to_string());
        let request = http::Request::builder()
            .method(method)
            .uri(path)
            .header(http::header::CONTENT_TYPE, content)
            .body(kube::client::Body::from(body.to_string().into_bytes()))
            .map_err(|error| failure(&error))?;
        let answer = self.client.send(request).await.map_err(|error| failure(&error))?;
        ensure(answer.status().is_success(), || format!("refused with {}", answer.status()))?;
        let warnings = answer.headers().get_all(http::header::WARNING).iter();
        Ok(warnings.filter_map(|value| value.to_str().ok()).collect::<Vec<_>>().join("\n"))
    }

    pub(crate) async fn patch_warnings(
        &self,
        kind: Kind,
        name: &str,
        patch: &Value,
    ) -> Result<String, Failure> {
        self.warnings("PATCH", &self.path(kind, name), "application/merge-patch+json", patch).await
    }

    pub(crate) async fn delete_warnings(&self, kind: Kind, name: &str) -> Result<String, Failure> {
        self.warnings("DELETE", &self.path(kind, name), "application/json", &json!({})).await
    }

    /// Waits for an Event with this reason whose note contains `words`.
    pub(crate) async fn until_event(&self, reason: &str, words: &str) -> Outcome {
        let matches = |event: &Value| {
            event["reason"] == reason && event["note"].as_str().is_some_and(|it| it.contains(words))
        };
        let mut patience = self.patience(self.limit(30));
        while !self.list(EVENTS, "").await?.iter().any(matches) {
            patience.rest(|| format!("an Event {reason} says {words:?}")).await?;
        }
        Ok(())
    }
}
