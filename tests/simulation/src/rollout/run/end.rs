//! Brings a seed to its end, and checks what is left.

use std::time::Duration;

use simcluster::json::{Value, json};

use super::{ROLLOUT, Run};
use crate::pods::{image, is_ready, number};
use crate::rollout::script::{Script, Start, Step};
use crate::rollout::snapshot::Snapshot;
use crate::runner::Runner;

impl Run {
    /// Stops the faults, removes every obstacle and approves every step. The release must then finish,
    /// and the operator must go idle.
    pub(super) async fn finish(&mut self, script: &Script) -> String {
        self.testbed.stop_faults();
        self.strategy(json!({"paused": false})).await;
        self.testbed.send_as_user("PATCH", ROLLOUT, json!({"spec": {"disabled": false}})).await;
        self.roll(&script.start, &script.last_image).await;
        let end = tokio::time::Instant::now() + Self::PATIENCE;
        loop {
            self.advance(Duration::from_secs(1)).await;
            self.approve().await;
            let snapshot = self.snapshot();
            if snapshot.is_blocked_by("TooFewReplicas") && snapshot.replicas() < 2 {
                self.step(&Step::Scale(2), script).await;
            } else if snapshot.phase() == "Healthy" && snapshot.replicas() != script.last_replicas {
                self.step(&Step::Scale(script.last_replicas), script).await;
            }
            let snapshot = self.snapshot();
            let done =
                snapshot.phase() == "Healthy" && snapshot.is_observed() && snapshot.outdated() == 0;
            if done
                && snapshot.updated() == snapshot.replicas()
                && snapshot.pods.iter().all(|pod| is_ready(pod))
            {
                break;
            }
            if tokio::time::Instant::now() >= end {
                let (status, release) = (&snapshot.rollout["status"], &snapshot.release["status"]);
                let pods: Vec<&str> = snapshot.pods.iter().map(|pod| image(&pod["spec"])).collect();
                let stuck = format!("{pods:?} {status} {release}");
                self.testbed.broken.push(format!("loss: no end: {stuck}"));
                return stuck;
            }
        }
        self.advance(Duration::from_secs(60)).await;
        self.testbed.expect_idle().await;
        self.reached(script)
    }

    fn reached(&mut self, script: &Script) -> String {
        let snapshot = self.snapshot();
        let images: Vec<&str> = snapshot.pods.iter().map(|pod| image(&pod["spec"])).collect();
        let all = images.iter().all(|image| *image == script.last_image);
        let wanted = match script.start.kind.nodes {
            true => snapshot.replicas(),
            false => script.last_replicas,
        };
        let count = u32::try_from(snapshot.pods.len()).unwrap_or(0) == wanted;
        let phase = snapshot.phase();
        let end = format!("{phase} {}/{} {images:?}", snapshot.updated(), snapshot.replicas());
        if phase != "Healthy" || !all || !count {
            self.testbed
                .broken
                .push(format!("loss: ended as {end}; wanted {wanted} x {}", script.last_image));
        }
        self.restored(&snapshot, &script.start);
        end
    }

    /// Everything on the workload is as the user left it.
    fn restored(&mut self, snapshot: &Snapshot, start: &Start) {
        let field = start.kind.strategy();
        let live = &snapshot.workload["spec"][field];
        let held = start.kind.partition(&snapshot.workload, snapshot.replicas()).unwrap_or(0);
        let same = holds(live, &start.strategy) && held == 0;
        let paused = snapshot.workload["spec"]["paused"] == true;
        if !same || paused {
            let spec = format!("{live}, paused {paused}");
            self.testbed.broken.push(format!("left: {field} {spec}; it was {}", start.strategy));
        }
        let seconds = ["minReadySeconds", "progressDeadlineSeconds"]
            .map(|it| number(&snapshot.workload["spec"][it]));
        if start.min_ready_gate && seconds != [start.min_ready, 600] {
            self.testbed.broken.push(format!("left: minReadySeconds and deadline {seconds:?}"));
        }
        let marks: Vec<String> =
            snapshot.marks().into_iter().filter(|mark| !mark.ends_with("/rollout-id")).collect();
        if !marks.is_empty() || !snapshot.release.is_null() {
            let release = &snapshot.release["status"]["phase"];
            self.testbed.broken.push(format!("left: {marks:?}, BatchRelease {release}"));
        }
    }
}

/// Whether `object` contains all of `wanted`.
fn holds(object: &Value, wanted: &Value) -> bool {
    match wanted {
        Value::Object(fields) => fields.iter().all(|(name, value)| holds(&object[name], value)),
        wanted => object == wanted,
    }
}
