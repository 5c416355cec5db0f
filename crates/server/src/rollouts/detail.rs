//! One rollout in full. Its Pods and revisions are read when somebody looks, once for all who do.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use release::links::LinkSubject;
use release::model::{
    Link, OfferRefusal, PodGrid, RolloutDetail, RolloutKey, RolloutOffer, RolloutRow,
};
use release::{Caller, ErrorCode, LogScope, Refusal};
use tokio::time::{Instant, sleep_until};
use verbs::permission::Permission;
use view::RolloutAction;

use super::describe::{Description, describe};
use super::{Located, Rollouts, name, refusal, row};

/// How long a reading is used while the index sees no change. Events and Leases are not watched.
const LIFETIME: Duration = Duration::from_secs(5);
/// The longest rest that a large workload gets between two readings.
const LONGEST_REST: Duration = Duration::from_secs(1);

type Slot = Arc<tokio::sync::Mutex<Option<Reading>>>;

/// The latest reading of each rollout that somebody looks at.
#[derive(Default)]
pub(super) struct Readings(Mutex<BTreeMap<RolloutKey, Slot>>);

struct Reading {
    edition: u64,
    started: Instant,
    ended: Instant,
    result: Result<Arc<Description>, Refusal>,
}

impl Readings {
    fn slot(&self, key: &RolloutKey) -> Slot {
        let mut slots = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        let is_old = |it: &Reading| it.ended.elapsed() >= LIFETIME;
        slots.retain(|_, slot| {
            Arc::strong_count(slot) > 1
                || slot.try_lock().is_ok_and(|it| !it.as_ref().is_none_or(is_old))
        });
        Arc::clone(slots.entry(key.clone()).or_default())
    }

    /// After a write, which the watches may not have reported yet.
    pub(super) fn forget(&self, key: &RolloutKey) {
        self.0.lock().unwrap_or_else(PoisonError::into_inner).remove(key);
    }
}

impl Rollouts {
    /// A rollout with what the caller may do with it. If its cluster does not answer, it is what the
    /// index remembers, and says so.
    pub async fn detail(
        &self,
        caller: &Caller,
        key: &RolloutKey,
    ) -> Result<RolloutDetail, Refusal> {
        let Located { entry, row, is_manual } = self.locate(caller, key)?;
        self.fleet.follow_pods(key);
        let (mut detail, mut needs) = match self.read(&row, entry.edition).await {
            Ok(description) => {
                let row = row::with_summary(row, &description.summary);
                let needs_you = row::needs_somebody(row.activity, &entry, || is_manual);
                (description.beside(RolloutRow { needs_you, ..row }), description.needs.clone())
            }
            Err(refusal) if refusal.code == ErrorCode::NotFound => return Err(refusal),
            Err(refusal) => (self.remembered(row, &refusal), Vec::new()),
        };
        let permissions = &caller.permissions;
        if detail.row.release.is_some() {
            // They lead around the release.
            (detail.offers, detail.remedies) = (Vec::new(), Vec::new());
        } else if let Err(refusal) = permissions.may_change_rollouts(&key.namespace) {
            for offer in &mut detail.offers {
                refuse(offer, refusal.code, refusal.to_string());
            }
        }
        detail.may_read_logs =
            permissions.may_read_logs(LogScope::Namespace(&key.namespace)).is_ok();
        detail.links = self.links(link_subject(&detail.row, &entry.rollout.workload));
        let is_open =
            |action| detail.offers.iter().any(|it| it.action == action && it.refused.is_none());
        needs.retain(|(action, _)| is_open(*action));
        self.review(&mut detail, &needs).await;
        Ok(detail)
    }

    /// Turns off the offers that the cluster would refuse, and says if it withholds broken Pods' logs.
    async fn review(&self, detail: &mut RolloutDetail, needs: &[(RolloutAction, Permission)]) {
        let Ok(session) = self.session(&detail.row) else { return };
        let (key, logs) = (&detail.row.key, Permission::logs());
        let mut wanted: BTreeSet<_> = needs.iter().map(|it| it.1.clone()).collect();
        wanted
            .extend((detail.may_read_logs && detail.pods.counts.broken > 0).then(|| logs.clone()));
        let mut denied = self.reviews.denied(&key.cluster, &session, wanted).await;
        if denied.remove(&logs) {
            let (missing, remedy) = (refusal::missing(&[&logs], key), self.remedy("api.readLogs"));
            detail.lacks.push(format!("Its Pods' logs can't be shown. {missing} {remedy}"));
        }
        // One text for all buttons, so that a page says it once and people ask once.
        let missing = refusal::missing(&Vec::from_iter(&denied), key);
        let grant = denied.iter().filter_map(Permission::routing_grant).max();
        let values = match grant.and_then(resources::rollout::traffic::kinds::Grant::switch) {
            Some(routing) => format!("api.changeRollouts=true,{routing}"),
            None => "api.changeRollouts".to_owned(),
        };
        let message = format!("{missing} {}", self.remedy(&values));
        for offer in &mut detail.offers {
            if needs.iter().any(|(action, need)| *action == offer.action && denied.contains(need)) {
                refuse(offer, ErrorCode::ClusterRefused, message.clone());
            }
        }
    }

    /// The links for one of a rollout's Pods.
    pub(crate) fn pod_links(&self, row: &RolloutRow, pod: &str) -> Vec<Link> {
        let workload = row.workload.rsplit('/').next().unwrap_or_default();
        self.links(LinkSubject { pod: Some(pod), ..link_subject(row, workload) })
    }

    async fn read(&self, row: &RolloutRow, edition: u64) -> Result<Arc<Description>, Refusal> {
        let (session, asked) = (self.session(row)?, Instant::now());
        let slot = self.readings.slot(&row.key);
        let mut slot = slot.lock().await;
        if let Some(last) = &*slot {
            let is_current = last.edition >= edition && last.ended.elapsed() < LIFETIME;
            if is_current || last.started > asked {
                return last.result.clone();
            }
            // So open pages take a bounded share of the API server's time, however many Pods move.
            sleep_until(last.ended + ((last.ended - last.started) * 2).min(LONGEST_REST)).await;
        }
        let (started, name) = (Instant::now(), name(&row.key));
        let read = async { describe(&session, &name).await.map_err(|it| refusal::of(&it)) };
        let result = refusal::within(&row.key.cluster, read).await.map(Arc::new);
        *slot = Some(Reading { edition, started, ended: Instant::now(), result: result.clone() });
        result
    }

    fn remembered(&self, row: RolloutRow, why: &Refusal) -> RolloutDetail {
        let RolloutKey { cluster, namespace, .. } = &row.key;
        // The index may not have noticed the silence yet.
        let last_answer = || {
            let index = self.fleet.rollouts();
            Some(index.clusters.get(cluster)?.scope_of(namespace)?.1.last_answer)
        };
        let is_silent = why.code == ErrorCode::ClusterUnavailable;
        let last_seen = row.last_seen.or_else(|| last_answer().filter(|_| is_silent));
        RolloutDetail {
            row: RolloutRow { last_seen, ..row },
            from: None,
            style: None,
            traffic: None,
            routing: Vec::new(),
            group: None,
            cause: None,
            warnings: Vec::new(),
            notes: Vec::new(),
            remedies: Vec::new(),
            steps: Vec::new(),
            check: None,
            check_is_over: false,
            has_stranded_pods: false,
            check_definitions: Vec::new(),
            pods: PodGrid::default(),
            history: Vec::new(),
            offers: Vec::new(),
            may_read_logs: false,
            pod_command: String::new(),
            links: Vec::new(),
            lacks: vec![format!("Its steps, Pods and history are not known. {}", why.detail)],
        }
    }
}

fn refuse(offer: &mut RolloutOffer, code: ErrorCode, message: String) {
    (offer.seen, offer.refused) = (String::new(), Some(OfferRefusal { code, message }));
}

pub(super) fn link_subject<'a>(row: &'a RolloutRow, workload: &'a str) -> LinkSubject<'a> {
    LinkSubject {
        cluster: &row.key.cluster,
        namespace: &row.key.namespace,
        workload,
        version: Some(row.version.as_str()).filter(|it| !it.is_empty()),
        ..LinkSubject::default()
    }
}
