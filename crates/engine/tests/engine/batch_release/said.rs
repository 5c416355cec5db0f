//! Decisions in a line, and the helper of all tables.

use engine::action::PodAction;
use engine::front::batch_release::{Action, Decision, HoldBy, Label, Mark, Original, Phase};
use engine::mover::canary::CanaryWrite;
use engine::mover::replica_sets::ReplicaSetWrite;
use engine::world::Strategy;

use super::fixture::Fixture;

fn strategy(strategy: Strategy) -> String {
    match strategy {
        Strategy::OnDelete => "OnDelete".to_owned(),
        Strategy::RollingUpdate { partition } => format!("partition {partition}"),
    }
}

fn original(original: Original) -> String {
    match original {
        Original::Strategy(it) => strategy(it),
        Original::Availability(it) => it.to_string(),
        Original::Rolling(it) => {
            format!("surge {} unavailable {}", it.max_surge, it.max_unavailable)
        }
    }
}

/// What a decision does, in short.
pub(crate) fn deed(action: Option<&Action>) -> String {
    let number = |name: &str| name.trim_start_matches("web-").to_owned();
    let label = |label: &Label| match &label.mark {
        Mark::Batch { batch, .. } => format!(" {}={batch}", number(&label.name)),
        Mark::Surplus => format!(" {}=surplus", number(&label.name)),
        Mark::NoNeedUpdate { .. } => format!(" {}=none", number(&label.name)),
    };
    match action {
        None => "-".into(),
        Some(Action::AddFinalizer) => "add finalizer".into(),
        Some(Action::RemoveFinalizer) => "remove finalizer".into(),
        Some(Action::Take { keep, held }) => {
            let keep = keep.map(|it| format!(", keep {}", original(it))).unwrap_or_default();
            let held = match held {
                HoldBy::AsItIs => "as it is".to_owned(),
                HoldBy::Strategy(it) => strategy(*it),
                HoldBy::MinReady => "minReadySeconds".to_owned(),
                HoldBy::Paused => "paused".to_owned(),
            };
            format!("take {held}{keep}")
        }
        Some(Action::HandBack { restore }) => {
            format!("release to {}", restore.map_or("what it is".into(), original))
        }
        Some(Action::Size(ReplicaSetWrite::Create { size })) => format!("create {size}"),
        Some(Action::Size(ReplicaSetWrite::Size { name, size })) => format!("size {name} {size}"),
        Some(Action::Canary(CanaryWrite::Create { size })) => format!("create canary {size}"),
        Some(Action::Canary(CanaryWrite::Scale { name, size })) => format!("scale {name} {size}"),
        Some(Action::Canary(CanaryWrite::Hide { set })) => format!("hide {set}"),
        Some(Action::Canary(CanaryWrite::Empty { set })) => format!("empty {set}"),
        Some(Action::Canary(CanaryWrite::Delete { name })) => format!("delete {name}"),
        Some(Action::Window(to)) => format!("window {to}"),
        Some(Action::Surge(it)) => {
            format!("surge {} {}", it.max_surge, if it.open { "open" } else { "closed" })
        }
        Some(Action::RaiseMinReady { name }) => format!("raise {name}"),
        Some(Action::Pause(paused)) => format!("paused {paused}"),
        Some(Action::LowerMinReady { name }) => format!("lower {name}"),
        Some(Action::Publish(it)) => format!("publish {} of {}", it.ready, it.expected),
        Some(Action::Size(ReplicaSetWrite::Unsaturate { name })) => format!("unsaturate {name}"),
        Some(Action::Move(PodAction::RestoreRevision { revision })) => {
            format!("restore {revision}")
        }
        Some(Action::Label { pods }) => {
            format!("label{}", pods.iter().map(label).collect::<String>())
        }
        Some(Action::Move(PodAction::Open { partition, percent, .. })) => {
            let percent = percent.map(|percent| format!(" as {percent}%")).unwrap_or_default();
            format!("open {partition}{percent}")
        }
        Some(Action::Move(PodAction::SetStrategy { strategy: it })) => {
            format!("strategy {}", strategy(*it))
        }
        Some(Action::Move(action)) => {
            let pods = action.victims().iter().map(|pod| format!(" {}", number(&pod.name)));
            format!("{}{}", action.name(), pods.collect::<String>())
        }
    }
}

/// Phase, batch from 1, state and deed, in one line.
pub(crate) fn line(decision: &Decision) -> String {
    let status = &decision.status;
    let phase = status.phase.map(Phase::name).unwrap_or_default();
    let deed = deed(decision.action.as_ref());
    match (status.phase, status.batch_state) {
        (Some(Phase::Progressing), Some(state)) => {
            format!("{} {}: {deed}", status.current_batch + 1, state.name())
        }
        _ => format!("{phase}: {deed}"),
    }
}

/// The table helper: what one look comes to.
#[track_caller]
pub(crate) fn check(fixture: &Fixture, expect: &str) -> Decision {
    let decision = fixture.decide();
    assert_eq!(line(&decision), expect, "{}", decision.status.message);
    decision
}

/// That a sentence names all of these.
#[track_caller]
pub(crate) fn names(sentence: &str, words: &[&str]) {
    for word in words {
        assert!(sentence.contains(word), "`{sentence}` does not name `{word}`");
    }
}
