//! What the overview and the latest release say about the present.

use std::sync::Arc;
use std::time::Duration;

use engine::world::{Pod, PodFields, Trouble};
use resources::slack::RELEASE_URL;
use serde_json::{Value, json};

use super::fixtures::{
    NAME, caller, cluster, launched, patched, pod, pod_index, restarted, rollout, workload,
};
use crate::decide::overview::{Catalog, Survey};
use crate::decide::present;
use crate::decide::view::Viewer;
use crate::live::{FleetCache, LiveObject, LiveWorkload, TEMPLATE_ANNOTATION};
use crate::model::ReleaseVerb::{Cancel, Promote};
use crate::model::{ListQuery, Moment, Overview, ReasonCode, ReleaseState, ReleaseView, Show};
use crate::record::{ClusterReport, ReleaseRecord};
use crate::{Claim, ReleaseSettings};

/// The Deployment of `web` in the clusters `us-1` and `eu-1`. What happens, happens in `eu-1`.
struct Story {
    release: ReleaseRecord,
    fleet: FleetCache,
    now: Moment,
}

fn deployment(patch: &Value) -> Value {
    let labels = json!({bedrock::VERSION_LABEL: "v2"});
    let released = json!({"spec": {"template": {"metadata": {"labels": labels}}}});
    patched(patched(workload("Deployment"), &released), patch)
}

fn crashing(ordinal: u32) -> Pod {
    let trouble = Trouble { reason: "CrashLoopBackOff".into(), message: String::new() };
    Pod::from(PodFields { trouble: Some(trouble), ..PodFields::clone(&pod(ordinal)) })
}

impl Story {
    /// Both clusters have reached the release's first phases, and the Rollout is in `phase`.
    fn after(phases: usize, phase: &str) -> Self {
        let mut release = launched(&["us-1", "eu-1"], "");
        release.details.kind = bedrock::ServiceKind::Deployment;
        for index in 0..phases {
            if index > 0 {
                release.press(Promote, None).unwrap();
            }
            release.report("us-1", "success");
            release.report("eu-1", "success");
        }
        let annotations = json!({RELEASE_URL: "/releases/id"});
        let patch = json!({"metadata": {"annotations": annotations}, "status": {"phase": phase}});
        let cache = cluster(&[patched(rollout(), &patch), deployment(&json!({}))]);
        let fleet = ["us-1", "eu-1"].map(|name| (name.to_owned(), cache.clone())).into();
        Self { release, fleet, now: Moment::default() + Duration::from_secs(10) }
    }

    fn finished() -> Self {
        Self::after(3, "Healthy")
    }

    fn change(&mut self, patch: &Value, pods: Option<Vec<Pod>>) {
        let cache = &mut self.fleet.get_mut("eu-1").unwrap().own;
        let index = cache.deployments.as_mut().unwrap();
        let mut next = LiveWorkload::read(&deployment(patch));
        next.follow(Some(&index[NAME]), self.now);
        index.insert(NAME.into(), next.into());
        cache.pods = pods.map(pod_index);
    }

    /// So many Pods are ready for so long.
    fn ready(&mut self, ready: u32, pods: Option<Vec<Pod>>, seconds: u64) {
        self.change(&json!({"status": {"readyReplicas": ready}}), pods);
        self.now = self.now + Duration::from_secs(seconds);
    }

    fn catalog(&self) -> Catalog {
        let mut catalog = Catalog::default();
        let stages = [("dev".to_owned(), self.fleet.keys().cloned().collect())];
        catalog.services.insert("web".into(), Arc::new(stages.into()));
        catalog.add_claims(Claim::of(&self.release));
        catalog.put_release(self.release.clone());
        catalog
    }

    fn overview(&self, query: &Value) -> Overview {
        let query: ListQuery = serde_json::from_value(query.clone()).unwrap();
        let viewer =
            Viewer { caller: &caller(), settings: &ReleaseSettings::new(""), now: self.now };
        let survey = Survey { catalog: &self.catalog(), fleet: &self.fleet, viewer, query: &query };
        survey.overview().finish(&Default::default(), &query)
    }

    fn view(&self) -> ReleaseView {
        let viewer =
            Viewer { caller: &caller(), settings: &ReleaseSettings::new(""), now: self.now };
        viewer.release(&self.release, &Claim::of(&self.release), &self.fleet)
    }

    /// The cell's label, whether it needs a person, and whether its Pods are watched.
    fn verdict(&self) -> (String, bool, bool) {
        let overview = self.overview(&json!({}));
        let needs_you = overview.counts.needs_you > 0;
        assert_eq!(self.view().needs_you, needs_you, "the release and the overview agree");
        let unready = present::unready(&self.catalog(), &self.fleet, &Default::default(), self.now);
        let label = overview.services[0].cells[0].label.clone().unwrap_or_default();
        (label, needs_you, unready.iter().any(|it| it.needs_pods))
    }
}

#[test]
fn a_service_is_down_when_many_pods_stay_broken() {
    let all = |make: fn(u32) -> Pod, count| Some((0..count).map(make).collect());
    for (ready, pods, seconds, label, needs_you, is_watched) in [
        (4, None, 600, "", false, false),
        (0, None, 14, "", false, false),
        (0, None, 15, "eu-1: 0 of 4 ready", false, true),
        (0, all(crashing, 4), 30, "eu-1: down, 0 of 4 ready", true, true),
        (2, all(crashing, 2), 30, "eu-1: down, 2 of 4 ready", true, true),
        // The server may not list Pods.
        (2, None, 30, "eu-1: down, 2 of 4 ready", true, true),
        // It was scaled up, and the new Pods are starting.
        (2, all(pod, 2), 30, "eu-1: 2 of 4 ready", false, true),
        (3, None, 600, "eu-1: 3 of 4 ready", false, false),
    ] {
        let mut story = Story::finished();
        story.ready(ready, pods, seconds);
        assert_eq!(story.verdict(), (label.to_owned(), needs_you, is_watched), "{ready} {seconds}");
        assert_eq!(story.view().targets[1].ready_replicas, ready);
    }
}

#[test]
fn a_crash_loop_needs_a_person_between_its_crashes_and_until_it_is_over() {
    let mut story = Story::finished();
    for (ready, seconds) in [(0, 10), (4, 25), (0, 20)] {
        story.ready(ready, Some((0..4).map(crashing).collect()), seconds);
    }
    let overview = story.overview(&json!({}));
    let trouble = &overview.troubled[0];
    assert_eq!(
        (trouble.release.as_deref(), &trouble.clusters[..]),
        (Some("id"), &["eu-1".into()][..])
    );
    assert!(trouble.reason.message.contains("v2 crashes in web-dev-0"), "{trouble:?}");
    assert_eq!((overview.counts.failing, &*overview.services[0].cells[0].clusters), (1, "f."));
    let view = story.view();
    assert!(view.present.unwrap().reason.remedy.unwrap().ends_with("roll back to v1."));
    assert!(view.verbs.unwrap().rollback.allowed);

    let time = story.now;
    story.ready(4, Some((0..4).map(|it| restarted(it, time)).collect()), 59);
    assert_eq!(story.verdict(), ("eu-1: Pods keep failing, 4 of 4 ready".into(), true, true));
    story.now = story.now + Duration::from_secs(1);
    assert_eq!(story.verdict(), (String::new(), false, false));
}

#[test]
fn an_older_release_or_a_silent_cluster_claims_nothing_about_the_present() {
    let mut story = Story::finished();
    story.ready(0, None, 30);
    story.release.targets[1].latest = false;
    let view = story.view();
    assert_eq!((view.needs_you, view.targets[1].outdated), (false, true));

    story.fleet.get_mut("us-1").unwrap().own.silent = true;
    let silent = story.view().targets.remove(0);
    assert!(silent.last_seen.is_some());
    assert_eq!(silent.present.unwrap().state, ReleaseState::Silent);
}

#[test]
fn an_edit_shows_with_the_image_that_runs() {
    let mut story = Story::finished();
    let template = json!({"spec": {"containers": [{"name": "app", "image": "app:fix"}]}});
    let annotations = json!({TEMPLATE_ANNOTATION: "as released"});
    story.change(
        &json!({"metadata": {"annotations": annotations}, "spec": {"template": template}}),
        None,
    );
    assert_eq!(story.verdict(), ("eu-1: edited by hand".into(), false, false));
    let overview = story.overview(&json!({"cluster": ["eu-1"]}));
    assert_eq!(overview.services[0].cells[0].version.as_deref(), Some("fix"));
}

#[test]
fn a_cancellation_needs_a_person_only_if_it_leaves_two_versions() {
    for (updated, version, beside) in [(2, "v2", Some("v1")), (0, "v1", None), (4, "v2", None)] {
        let mut story = Story::after(2, "Progressing");
        story.release.press(Cancel, None).unwrap();
        story.change(&json!({"status": {"updatedReplicas": updated}}), None);
        let overview = story.overview(&json!({"cluster": ["eu-1"]}));
        let cell = &overview.services[0].cells[0];
        assert_eq!((cell.version.as_deref(), cell.beside.as_deref()), (Some(version), beside));
        assert_eq!(cell.label.as_deref(), Some("cancelled at 50%"));
        assert_eq!(story.verdict().1, beside.is_some());
        let message = story.view().present.map(|it| it.reason.message);
        assert_eq!(message.as_deref(), beside.map(|_| "web-dev runs v1 and v2, cancelled at 50%."));
    }
}

#[test]
fn a_filter_says_how_much_it_hides_and_finds_clusters() {
    let mut story = Story::finished();
    story.ready(0, None, 30);
    for (query, rows, shown) in [
        (json!({"q": "zzz"}), 0, 0),
        (json!({"q": "EU-1"}), 1, 1),
        (json!({"service": ["other"]}), 0, 0),
        (json!({"stage": ["prod"]}), 0, 0),
        (json!({"cluster": ["us-1"]}), 1, 0),
        (json!({"cluster": ["eu-1"]}), 1, 1),
        (json!({"cluster": ["ap-1"]}), 0, 0),
    ] {
        let Overview { counts, services, troubled, .. } = story.overview(&query);
        assert_eq!((services.len(), troubled.len()), (rows, shown as usize), "{query}");
        assert_eq!((counts.needs_you, counts.hidden), (shown, 1 - shown), "{query}");
    }
    let overview = story.overview(&json!({"cluster": ["us-1"]}));
    let cell = &overview.services[0].cells[0];
    assert_eq!(overview.stages[0].clusters, ["us-1"]);
    assert_eq!((&*cell.clusters, cell.ready, cell.replicas), (".", Some(4), Some(4)));
}

#[test]
fn new_pods_that_crash_count_as_failing_before_the_deadline() {
    let mut story = Story::after(0, "Progressing");
    let before = story.release.clone();
    for target in &mut story.release.targets {
        let scope = crate::decide::reasons::ReasonScope::of(&before, target);
        let crash = scope.trouble(ReasonCode::PodsCrash, story.now, "v2 crashes", &[]);
        target.observed.report = ClusterReport::PodsInTrouble(crash);
    }
    crate::decide::advance::advance(&before, &mut story.release, story.now);
    let Overview { counts, services, .. } = story.overview(&json!({"show": [Show::Failing]}));
    assert_eq!((counts.failing, counts.moving, counts.needs_you), (1, 0, 0));
    assert_eq!(services[0].cells[0].clusters, "bb");
    let view = story.view();
    assert_eq!((view.reason.cluster(), view.alike), (Some("us-1"), Some(1)));
}
