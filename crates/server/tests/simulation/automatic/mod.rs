//! Releases with checks and `promote: Automatic`. A seed gives the service's shape, and the order and
//! timing of the [`episodes`]. The [`stage`] holds its invariants twice a second.

mod episodes;
mod metrics;
mod stage;

use bedrock::{OnFailure, ServiceKind};
use fastrand::Rng;

use crate::script::ClusterName;
use crate::time::in_virtual_time;
use stage::Stage;

const CLUSTERS: [ClusterName; 2] = ["a", "b"];
/// It has one Pod. The other phase is 100%.
const FIRST_PHASE: u8 = 25;

/// The error is the promise that was broken.
type Outcome<T = ()> = Result<T, String>;

#[derive(Clone, Copy, Debug)]
struct Shape {
    kind: ServiceKind,
    replicas: usize,
    /// Whether `b` follows `a`.
    staggered: bool,
    on_failure: OnFailure,
}

/// Returns the story of a run that broke a promise.
pub(crate) fn play(seed: u64) -> Outcome {
    let mut rng = Rng::with_seed(seed);
    let shape = Shape {
        kind: if seed % 2 == 1 { ServiceKind::Deployment } else { ServiceKind::StatefulSet },
        replicas: if matches!(seed % 8, 1 | 2) { 1 } else { 4 },
        staggered: rng.bool(),
        on_failure: if rng.bool() { OnFailure::RollBack } else { OnFailure::Hold },
    };
    in_virtual_time(async |brake| {
        let mut stage = Stage::start(seed, shape, rng, brake).await;
        let result = stage.play().await;
        stage.server.kill().await;
        result.map_err(|broken| format!("{}\nBROKEN {broken}", stage.story.join("\n")))
    })
}

fn is_bad(version: &str) -> bool {
    version.starts_with("bad")
}

fn require(holds: bool, complaint: &str) -> Outcome {
    if holds { Ok(()) } else { Err(complaint.to_owned()) }
}

impl Shape {
    /// Only the comparison can tell a bad version.
    fn bedrock_yaml(self) -> String {
        let Self { kind, replicas, staggered, on_failure } = self;
        let first = &CLUSTERS[..usize::from(staggered)];
        format!(
            "images: {{app: {{}}}}
services:
  web:
    kind: {kind:?}
    disruption_policy: {{max_unavailable: 50%}}
    containers: [{{image: app}}]
    stages:
      prod:
        clusters: {CLUSTERS:?}
        replicas: {replicas}
        orchestration:
          phases: [{FIRST_PHASE}, 100]
          first_clusters: {first:?}
          promote: Automatic
          on_failure: {on_failure:?}
          check:
            duration_seconds: 10
            warm_up_seconds: 0
            checks:
              - {{name: errors, query: 'sum by (pod) (errors{{$pods}})'}}
              - {{name: backlog, query: sum(backlog), max: 10}}
"
        )
    }
}
