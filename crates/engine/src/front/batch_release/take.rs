//! Takes over a workload: claims it, saves the user's fields and holds its Pods.
//!
//! No Pod moves, however far the workload has rolled. The partition rises just enough to cover the Pods that
//! have not moved, so updated Pods keep their revision if recreated.

use super::decision::{Action, HoldBy, Original};
use super::world::{Control, Mechanism, Rolling, TargetWorkload};
use crate::account::Account;
use crate::inputs::Inputs;
use crate::mover;
use crate::traits::PartitionScope;
use crate::world::Strategy;

/// Above every ordinal that a set can be scaled to, as the webhook writes it.
const ABOVE_ALL: u32 = 32767;

/// The write that is still missing; `None` where the workload is ours and held.
///
/// `fresh` means that no release holds the workload yet, so its current fields are the user's.
pub(super) fn missing(
    body: &TargetWorkload,
    account: Option<(&Inputs<'_>, &Account<'_>)>,
    fresh: bool,
) -> Option<Action> {
    let held = held(body, account, fresh);
    if body.control == Control::Ours && held == HoldBy::AsItIs {
        return None;
    }
    Some(Action::Take { keep: fields_to_save(body, fresh), held })
}

fn held(
    body: &TargetWorkload,
    account: Option<(&Inputs<'_>, &Account<'_>)>,
    fresh: bool,
) -> HoldBy {
    match (&body.mechanism, body.workload.strategy) {
        (Mechanism::Deployment(deployment), _) if deployment.paused && deployment.recreate => {
            HoldBy::AsItIs
        }
        (Mechanism::Canary(canary), _) if canary.paused => HoldBy::AsItIs,
        (Mechanism::Deployment(_) | Mechanism::Canary(_), _) => HoldBy::Paused,
        (Mechanism::MinReady(deployment), _) if deployment.held => HoldBy::AsItIs,
        (Mechanism::BlueGreen(workload), _) if workload.held => HoldBy::AsItIs,
        (Mechanism::MinReady(_) | Mechanism::BlueGreen(_), _) => HoldBy::MinReady,
        (Mechanism::Pods { .. }, Strategy::OnDelete) => HoldBy::AsItIs,
        (Mechanism::Pods { traits, .. }, _) if traits.holds == PartitionScope::Nothing => {
            HoldBy::Strategy(Strategy::OnDelete)
        }
        (Mechanism::Pods { .. }, Strategy::RollingUpdate { partition }) => {
            let Some((inputs, account)) = account.filter(|_| fresh) else { return HoldBy::AsItIs };
            let kept = mover::frozen_strategy(inputs, account);
            let untouched = account.moved() == 0 || kept == whole(inputs);
            let above_all = Strategy::RollingUpdate { partition: ABOVE_ALL };
            match kept {
                Strategy::RollingUpdate { partition: kept } if kept == partition => HoldBy::AsItIs,
                _ if untouched => HoldBy::Strategy(above_all),
                kept => HoldBy::Strategy(kept),
            }
        }
    }
}

/// The strategy that holds every Pod that there is.
fn whole(inputs: &Inputs<'_>) -> Strategy {
    Strategy::RollingUpdate { partition: inputs.facts.workload.replicas }
}

/// The user's fields to save, never values that a release wrote.
fn fields_to_save(body: &TargetWorkload, fresh: bool) -> Option<Original> {
    match &body.mechanism {
        Mechanism::Pods { traits, saved: None } => {
            let own = match body.workload.strategy {
                // This strategy holds the Pods, so a release may have set it.
                Strategy::OnDelete if traits.holds == PartitionScope::Nothing && !fresh => {
                    rolling()
                }
                Strategy::RollingUpdate { partition } if !fresh || partition >= ABOVE_ALL => {
                    rolling()
                }
                own => own,
            };
            Some(Original::Strategy(own))
        }
        Mechanism::Deployment(deployment) if deployment.saved.is_none() => {
            Some(Original::Rolling(deployment.rolling.unwrap_or_default()))
        }
        _ => None,
    }
}

/// The user's fields to restore when any front hands the workload back.
pub fn original(body: &TargetWorkload) -> Original {
    match &body.mechanism {
        Mechanism::Pods { traits, saved } => {
            let stands = match body.workload.strategy {
                Strategy::OnDelete if traits.holds != PartitionScope::Nothing => Strategy::OnDelete,
                _ => rolling(),
            };
            Original::Strategy(saved.unwrap_or(stands))
        }
        Mechanism::MinReady(deployment) => Original::Availability(deployment.restore),
        Mechanism::BlueGreen(workload) => Original::Availability(workload.own),
        Mechanism::Canary(canary) => Original::Rolling(canary.rolling),
        Mechanism::Deployment(deployment) => {
            let rolling = deployment.saved.or(deployment.rolling);
            Original::Rolling(rolling.unwrap_or_else(Rolling::default))
        }
    }
}

/// Whether a release or the webhook still holds the workload, even without control-info.
pub fn is_held(body: &TargetWorkload) -> bool {
    match (&body.mechanism, body.workload.strategy) {
        (Mechanism::Deployment(deployment), _) => {
            deployment.saved.is_some() || (body.in_progressing && deployment.paused)
        }
        (Mechanism::MinReady(_) | Mechanism::BlueGreen(_) | Mechanism::Canary(_), _) => true,
        (Mechanism::Pods { saved, .. }, Strategy::OnDelete) => saved.is_some(),
        (Mechanism::Pods { traits, saved }, Strategy::RollingUpdate { partition }) => {
            let above_all = partition >= ABOVE_ALL && traits.holds != PartitionScope::Nothing;
            saved.is_some() || (body.in_progressing && above_all)
        }
    }
}

/// The strategy that holds no Pods.
fn rolling() -> Strategy {
    Strategy::RollingUpdate { partition: 0 }
}
