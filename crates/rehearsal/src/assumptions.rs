//! What a report rests on, in sentences.

use objects::Front;
use resources::checks::CHECK_ANNOTATION;
use resources::update_rules::{UPDATE_BY, UPDATE_LAST, UpdateRules};
use view::check::PlannedCheck;

use crate::pods::{StartUp, is_broken, signed};
use crate::report::{Release, Time};
use crate::{Incident, IncidentKind, Rehearsal};

pub(crate) const NOT_SIMULATED: &[&str] =
    &["capacity", "quotas", "autoscalers", "checks", "Consul", "other webhooks and controllers"];

/// `missed` are the incidents that the rollout did not live to see.
pub(crate) fn of(rehearsal: &Rehearsal, release: Release, missed: &[Incident]) -> Vec<String> {
    let options = &rehearsal.options;
    let mut all = vec![
        match (release, rehearsal.live.is_some()) {
            (Release::Files, false) => "An earlier version runs on all Pods.",
            (Release::Files, true) => {
                "The files are applied to a copy of the cluster as it is now."
            }
            (Release::MadeUp, _) => "Nothing is being released, so a new image is made up.",
            (Release::Running, _) => "The running release goes on from where it is now.",
        }
        .to_owned(),
        start_up(
            &rehearsal.start_up,
            options.start_up.is_some(),
            Time::of(signed(options.shut_down)),
        ),
        match options.fail {
            None => "Every new Pod gets ready (--fail).".to_owned(),
            Some(fail) if fail.of(rehearsal.replicas) >= rehearsal.replicas => {
                "No new Pod gets ready.".to_owned()
            }
            Some(fail) => {
                let replicas = rehearsal.replicas;
                format!("Of {replicas} new Pods, {} never get ready.", fail.of(replicas))
            }
        },
        match Time::of(signed(options.approve_after)) {
            Time::ZERO => "Approvals come at once (--approve-after).".to_owned(),
            after => format!("Each approval comes after {after}."),
        },
    ];
    all.extend(size(rehearsal));
    all.extend(cluster(rehearsal));
    all.extend(rules(rehearsal));
    if options.incidents.iter().any(|it| matches!(it.kind, IncidentKind::LoseNode(_))) {
        all.push("A lost Node does not come back, and nobody deletes it.".to_owned());
    }
    all.extend(missed.iter().map(|it| {
        let flag = match it.kind {
            IncidentKind::LosePod(_) => "--lose-pod",
            IncidentKind::LoseNode(_) => "--lose-node",
            IncidentKind::Scale(_) => "--scale",
        };
        format!("{flag} at {} has no effect: the rollout is over by then.", Time::of(signed(it.at)))
    }));
    all
}

fn start_up(start_up: &StartUp, is_given: bool, shut_down: Time) -> String {
    let StartUp { times, is_observed, jitter } = start_up;
    let [least, most] =
        [times.first(), times.last()].map(|it| Time::of(it.copied().unwrap_or_default()));
    let mut words = if least == most { least.to_string() } else { format!("{least} to {most}") };
    if *jitter > 0 {
        words += &format!(" ± {jitter}%");
    }
    if *is_observed {
        words += &format!(", as {} of the live Pods did,", times.len());
    } else if !is_given {
        words += " (--start-up)";
    }
    format!("Pods get ready in {words} and stop in {shut_down}.")
}

fn size(rehearsal: &Rehearsal) -> Option<String> {
    if rehearsal.live.is_some() || rehearsal.options.replicas.is_some() {
        None
    } else if rehearsal.subject.kind.is_on_nodes() {
        Some(format!("There are {} Nodes (--replicas).", rehearsal.replicas))
    } else {
        let is_missing = rehearsal.workload()["spec"]["replicas"].is_null();
        is_missing
            .then(|| "The manifest has no replicas, so there is 1 Pod (--replicas).".to_owned())
    }
}

fn cluster(rehearsal: &Rehearsal) -> Vec<String> {
    let Some(live) = &rehearsal.live else { return Vec::new() };
    let pods = live.pods().map(|it| it.clone().into());
    let broken = pods.filter(|it| is_broken(it, &rehearsal.start_up, live.taken)).count();
    let broken = (broken > 0)
        .then(|| format!("The Pods that are down ({broken}) stay down until they are replaced."));
    let nodes = live
        .nodes
        .is_none()
        .then(|| "You may not list Nodes, so their labels are made up.".to_owned());
    broken.into_iter().chain(nodes).collect()
}

fn rules(rehearsal: &Rehearsal) -> Vec<String> {
    let Rehearsal { rollout, live, subject, options, .. } = rehearsal;
    let rules = UpdateRules::read(rollout).unwrap_or_default();
    let mut all = Vec::new();
    if let Some(name) = &rules.group {
        all.push(match (rehearsal.peers.is_empty(), live) {
            (true, _) => format!(
                "No other member of group {name} was found, so it never waits for its turn."
            ),
            (false, None) => format!(
                "All members of group {name} are changed at once; only this one's Pods are shown."
            ),
            (false, Some(_)) => format!(
                "The other members of group {name} are played too; only this one's Pods are shown."
            ),
        });
    }
    let selector = &rehearsal.workload()["spec"]["template"]["spec"]["nodeSelector"];
    if rules.update_by.is_some_and(|it| selector.get(it).is_none())
        && live.as_ref().is_none_or(|it| it.nodes.is_none())
    {
        all.push(format!("The Pods are spread evenly over three domains of {UPDATE_BY}."));
    }
    if rules.update_last.is_some() {
        all.push(match live {
            Some(_) => format!("The leader of {UPDATE_LAST} does not change."),
            None => format!("No Pod is the leader of {UPDATE_LAST}."),
        });
    }
    if let Some(check) = rollout["metadata"]["annotations"][CHECK_ANNOTATION].as_str() {
        let more = match rehearsal.checks {
            Some(_) => "Its time comes on top.",
            None => "Each step really takes at least its duration.",
        };
        all.push(format!(
            "The RolloutCheck {check} is left out, whatever its verdict so far. {more}"
        ));
        let checks = rehearsal
            .checks
            .iter()
            .flat_map(|spec| spec.checks.iter().map(|it| PlannedCheck::of(spec, it)));
        all.extend(checks.map(|it| format!("Not simulated: {}.", it.message)));
    }
    let percent = rollout["spec"]["percent"].as_u64().filter(|it| *it < 100);
    if let Some(percent) = percent.filter(|_| options.phases.is_empty())
        && subject.front == Front::StatefulsetRollout
    {
        all.push(format!("After {percent}%, an approval raises percent to 100."));
    }
    all
}
