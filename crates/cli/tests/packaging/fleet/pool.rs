//! Nine Nodes in three zones, and the workloads on them.

use super::app::{App, Kind, Plan};
use super::observer::{Observer, Seen};
use crate::shell::Shell;
use serde_json::json;
use std::thread;

/// The Nodes of a pool, and the Pods of each workload.
pub(super) const SIZE: usize = 9;

pub(super) struct Pool<'a> {
    pub(super) shell: &'a Shell,
    observer: &'a Observer,
    name: &'a str,
    apps: Vec<App<'a>>,
    failed: Vec<Kind>,
}

impl<'a> Pool<'a> {
    pub(super) fn new(shell: &'a Shell, observer: &'a Observer, name: &'a str) -> Self {
        let pool = Self { shell, observer, name, apps: Vec::new(), failed: Vec::new() };
        pool.add_nodes("old", 0..SIZE);
        pool
    }

    /// The name of the Node that a slot starts with.
    pub(super) fn node(&self, slot: usize) -> String {
        format!("{}-old-{slot}", self.name)
    }

    /// Their labels `age`, `slot` and `zone` are for selectors. Returns when they take Pods.
    pub(super) fn add_nodes(&self, age: &str, slots: impl IntoIterator<Item = usize>) {
        let pool = self.name;
        let nodes = slots.into_iter().map(|slot| {
            let (name, zone) = (format!("{pool}-{age}-{slot}"), ["a", "b", "c"][slot / 3]);
            let labels = json!({
                "pool": pool, "age": age, "slot": slot.to_string(), "zone": zone,
                "kubernetes.io/hostname": name,
                "topology.kubernetes.io/zone": format!("{pool}-{zone}"),
            });
            json!({"apiVersion": "v1", "kind": "Node", "metadata": {"name": name, "labels": labels}}).to_string()
        });
        self.shell.run(&format!(
            "kubectl create --validate=false -f - <<<'{}'",
            nodes.collect::<String>()
        ));
        self.shell.eventually(&format!(
            "taints=$(kubectl get nodes -l pool={pool},age={age} -o jsonpath={{..taints}})
            test -z \"$taints\""
        ));
    }

    /// Returns when every workload runs `v1`.
    pub(super) fn install(&mut self, kinds: &[Kind], plan: Plan) {
        let app = |kind: &Kind| App::new(self.shell, self.observer, self.name, *kind, plan);
        self.apps = kinds.iter().map(app).collect();
        let name = self.name;
        self.each(|app| app.install(name));
    }

    /// Side by side. A workload that fails leaves the story, and the others go on.
    pub(super) fn each(&mut self, work: impl Fn(&App<'_>) + Sync) {
        thread::scope(|scope| {
            let threads: Vec<_> = self.apps.iter().map(|app| scope.spawn(|| work(app))).collect();
            for (app, thread) in self.apps.iter().zip(threads) {
                if thread.join().is_err() {
                    app.print_journal();
                    self.failed.push(app.kind);
                }
            }
        });
        self.apps.retain(|app| !self.failed.contains(&app.kind));
    }

    /// Runs kubectl on those of the pool's Nodes that the selector matches.
    #[track_caller]
    pub(super) fn kubectl(&self, verb: &str, selector: &str) -> String {
        let command = format!("kubectl {verb} -l pool={},{selector}", self.name);
        self.apps.iter().for_each(|app| app.seen(|seen| seen.note(format!("$ {command}"))));
        self.shell.run(&command)
    }

    #[track_caller]
    pub(super) fn drain(&self, selector: &str) {
        self.kubectl("drain --ignore-daemonsets --timeout 3m", selector);
    }

    /// Returns when the node lifecycle controller has marked their Pods.
    pub(super) fn kill(&mut self, selector: &str) {
        let lost = self.kubectl("annotate nodes simcluster.sluice.dev/lost=true -o name", selector);
        self.kubectl("wait nodes --for condition=Ready=Unknown --timeout 3m", selector);
        let marked =
            |seen: &Seen| !seen.pods.values().any(|it| it.ready && lost.contains(&it.node));
        self.each(|app| app.until("the dead Nodes' Pods are unready", marked));
    }

    pub(super) fn revive(&self, selector: &str) {
        self.kubectl("annotate nodes simcluster.sluice.dev/lost-", selector);
    }

    pub(super) fn conclude(mut self) {
        self.each(|app| app.kept_the_pace());
        assert!(self.failed.is_empty(), "{} failed for {:?}", self.name, self.failed);
        println!("{} passed after {:.0?}", self.name, self.observer.started.elapsed());
    }
}
