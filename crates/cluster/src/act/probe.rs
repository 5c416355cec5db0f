//! Asks the API server whether it would keep a Rollout's `status.traffic`. A dry run tells that before anything is
//! changed, and needs no permission on CRDs.

use engine::traffic::{self as inner, Targets};
use http::Method;
use objects::subject::{Front, Subject};
use resources::rollout::traffic::TrafficStatus;
use serde::Deserialize;
use serde_json::json;

use crate::act::ApiClient;
use crate::error::Error;
use crate::observe::rollout::Observed;
use crate::wire::{self, ApiRequest, Content};

/// Whether the installed CRD has the fields for these entries.
///
/// # Errors
/// The request failed or timed out.
pub async fn keeps_entries(
    api_client: &ApiClient,
    observed: &Observed,
    entries: &[Targets],
) -> Result<bool, Error> {
    let record = inner::TrafficStatus { entries: entries.to_vec(), ..Default::default() };
    let (sent, key) = (TrafficStatus::from(&record), &observed.key);
    let subject = Subject::new(Front::Rollout, key.clone());
    let body = json!({
        "apiVersion": Front::Rollout.api_version(),
        "kind": Front::Rollout.kind(),
        "metadata": {
            "name": key.name,
            "namespace": key.namespace,
            "resourceVersion": observed.resource_version,
        },
        "spec": observed.rollout.spec,
        // The schema requires the first two.
        "status": {"currentStepIndex": 0, "currentStepState": "", "traffic": sent},
    });
    let ask = ApiRequest {
        verb: "try the status of",
        object: &subject.to_string(),
        method: Method::PUT,
        path: format!("{}/status?dryRun=All", subject.path()),
        content: Content::Json,
        body: Some(&body),
    };
    let answer = wire::request_json(&api_client.client, &ask).await?;
    Ok(TrafficStatus::deserialize(&answer["status"]["traffic"]).is_ok_and(|kept| kept == sent))
}
