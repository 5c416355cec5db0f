//! Requests to the API server, and which error each response is.

use std::time::Duration;

use cluster::Clock;
use cluster::wire::{self, ApiResponse, Content, SendError};
use http::Method;
use jiff::Timestamp;
use kube::Client;
use objects::ownership::COMMAND_MANAGER;
use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, utf8_percent_encode};
use serde_json::Value;

use crate::VerbError;
use crate::commands::Commands;
use crate::error::{BadName, Denial, Failed, Missing, Outage, Rejection, SearchScope};

/// How long one request may take.
const TIME_OUT: Duration = Duration::from_secs(30);

/// A client for one cluster, with a namespace and a clock.
#[derive(Clone)]
pub struct Session {
    client: Client,
    /// The namespace of `-n`, else of the context.
    pub namespace: String,
    /// Builds the commands that messages suggest.
    pub commands: Commands,
    /// Its name in `managedFields`. Under the default, [`COMMAND_MANAGER`], changed fields are given back.
    pub field_manager: &'static str,
    /// Where the operator has its Lease, if the caller knows.
    pub operator_namespace: Option<String>,
    address: String,
    clock: Clock,
    pub(crate) is_dry_run: bool,
}

impl Session {
    /// A session over a client that is there already.
    pub fn new(client: Client, namespace: &str, address: &str, clock: Clock) -> Self {
        Self {
            client,
            clock,
            is_dry_run: false,
            namespace: namespace.to_owned(),
            commands: Commands::default(),
            field_manager: COMMAND_MANAGER,
            operator_namespace: None,
            address: address.trim_end_matches('/').to_owned(),
        }
    }

    /// A session whose writes return what the API server would store, and change nothing.
    pub fn dry_run(&self) -> Self {
        Self { is_dry_run: true, ..self.clone() }
    }

    /// The current time.
    pub fn now(&self) -> Timestamp {
        self.clock.now()
    }

    /// Its cluster and namespace, for errors.
    pub(crate) fn search_scope(&self) -> Box<SearchScope> {
        Box::new(SearchScope { namespace: self.namespace.clone(), commands: self.commands.clone() })
    }

    /// The underlying client.
    pub fn client(&self) -> &Client {
        &self.client
    }

    /// Gets an object. `object` is its name in errors.
    pub async fn get(&self, path: &str, object: &str) -> Result<Value, VerbError> {
        self.request(Method::GET, path, None, "get", object).await
    }

    /// One object, or none.
    pub async fn find(&self, path: &str, object: &str) -> Result<Option<Value>, VerbError> {
        match self.get(path, object).await {
            Ok(found) => Ok(Some(found)),
            Err(VerbError::NotFound(_)) => Ok(None),
            Err(failure) => Err(failure),
        }
    }

    /// All items of a collection, page by page.
    pub async fn list(&self, path: &str, object: &str) -> Result<Vec<Value>, VerbError> {
        Ok(self.list_first(path, object, usize::MAX).await?.0)
    }

    /// The pages of a collection until they have `enough` items, and whether more follow.
    pub async fn list_first(
        &self,
        path: &str,
        object: &str,
        enough: usize,
    ) -> Result<(Vec<Value>, bool), VerbError> {
        let mut items = Vec::new();
        let mut next = String::new();
        loop {
            let mark = if path.contains('?') { '&' } else { '?' };
            let page = format!("{path}{mark}limit=500{next}");
            let mut page = self.request(Method::GET, &page, None, "list", object).await?;
            if let Some(Value::Array(more)) = page.get_mut("items").map(Value::take) {
                items.extend(more);
            }
            match page["metadata"]["continue"].as_str().filter(|token| !token.is_empty()) {
                Some(_) if items.len() >= enough => return Ok((items, true)),
                Some(token) => next = format!("&continue={}", escaped(token)),
                None => return Ok((items, false)),
            }
        }
    }

    /// Creates an object.
    pub async fn create(&self, path: &str, body: &Value, object: &str) -> Result<Value, VerbError> {
        let content = (Content::Json, body);
        self.request(Method::POST, path, Some(content), "create", object).await
    }

    /// Merges into an object.
    pub async fn merge(&self, path: &str, body: &Value, object: &str) -> Result<Value, VerbError> {
        let path = format!("{path}?fieldManager={}", self.field_manager);
        let content = (Content::MergePatch, body);
        self.request(Method::PATCH, &path, Some(content), "patch", object).await
    }

    /// Changes an object by JSON patch.
    pub async fn patch(&self, path: &str, body: &Value, object: &str) -> Result<Value, VerbError> {
        let path = format!("{path}?fieldManager={}", self.field_manager);
        let content = (Content::JsonPatch, body);
        self.request(Method::PATCH, &path, Some(content), "patch", object).await
    }

    /// Deletes an object, unless it has changed since it was `read`.
    pub async fn delete(&self, path: &str, read: &Value, object: &str) -> Result<(), VerbError> {
        let (uid, version) = (&read["metadata"]["uid"], &read["metadata"]["resourceVersion"]);
        let options = serde_json::json!({
            "apiVersion": "v1",
            "kind": "DeleteOptions",
            "preconditions": {"uid": uid, "resourceVersion": version},
            // The API server ignores the query of a deletion that has a body.
            "dryRun": self.is_dry_run.then_some(["All"]),
        });
        let content = (Content::Json, &options);
        self.request(Method::DELETE, path, Some(content), "delete", object).await.map(drop)
    }

    async fn request(
        &self,
        method: Method,
        path: &str,
        content: Option<(Content, &Value)>,
        verb: &'static str,
        object: &str,
    ) -> Result<Value, VerbError> {
        let (address, object) = (self.address.clone(), object.to_owned());
        let mut path = path.to_owned();
        if self.is_dry_run && method != Method::GET {
            path += if path.contains('?') { "&dryRun=All" } else { "?dryRun=All" };
        }
        let response = match wire::exchange(&self.client, method, &path, content, TIME_OUT).await {
            Ok(response) => response,
            Err(SendError::Invalid(source)) => {
                return Err(BadName::Invalid { object, source }.into());
            }
            Err(source) => {
                return Err(Outage::NoResponse { address, source: Box::new(source) }.into());
            }
        };
        if response.status().is_client_error() || response.status().is_server_error() {
            return Err(self.classify(&ApiResponse::from(&response), verb, object));
        }
        serde_json::from_slice(response.body())
            .map_err(|source| Outage::NotJson { address, object, source }.into())
    }

    fn classify(&self, response: &ApiResponse, verb: &'static str, object: String) -> VerbError {
        let message = response.message.trim();
        let rejection = Box::new(Rejection {
            verb,
            object,
            address: self.address.clone(),
            code: response.code,
            message: message.to_owned(),
            commands: self.commands.clone(),
        });
        match response.code {
            // Without details it is the path that is unknown, and not the object.
            404 if response.body["details"]["name"].as_str().is_none_or(str::is_empty) => {
                VerbError::NotServed(rejection)
            }
            404 => Missing::Object(rejection).into(),
            401 => VerbError::Forbidden(Denial::Credentials(rejection)),
            403 => VerbError::Forbidden(Denial::Permission(rejection)),
            409 => VerbError::Conflict(rejection),
            // The API server names the webhook only in its message.
            500..
                if message.contains("failed calling webhook")
                    && message.contains(".sluice.dev") =>
            {
                VerbError::WebhookDown { source: rejection, abortable: None }
            }
            429 | 500.. => Outage::Unavailable(rejection).into(),
            _ => Failed::Rejected(rejection).into(),
        }
    }
}

/// Percent-encodes a query value or a path.
pub fn escaped(text: &str) -> String {
    const RESERVED: &AsciiSet =
        &NON_ALPHANUMERIC.remove(b'-').remove(b'.').remove(b'_').remove(b'~').remove(b'/');
    utf8_percent_encode(text, RESERVED).to_string()
}
