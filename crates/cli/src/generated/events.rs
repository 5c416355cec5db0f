//! `docs/reference/events.md`.

use engine::event::EventReason;
use engine::reason::Reason;

use super::{code_list, meanings};

pub(super) fn page() -> Vec<String> {
    let transient =
        code_list(Reason::ALL.iter().filter(|it| it.is_transient()).map(|it| it.name()));
    vec![
        "# Events".to_owned(),
        "[Monitoring](../operate/monitoring.md#events) says how Events are delivered.".to_owned(),
        meanings("Event", EventReason::ALL),
        "## Events that mirror the status".to_owned(),
        "The other Events are named after a [reason](reasons.md) or a [phase](states.md)."
            .to_owned(),
        format!(
            "| resource | Events |\n\
             | --- | --- |\n\
             | Rollout | The reasons of `Blocked`, `RolledBack`, `WorkloadFound`, `ChangesHeld`, \
             `PodsStranded`, `TrafficDiverged` and `trafficWarnings`. `CanaryDown` and `StableDown` also \
             come in a rollback. `RoutingPending` has no Event, nor has a block that is usually brief: \
             {transient}. |\n\
             | BatchRelease | The reasons of `Stuck`, `Degraded`, `Surplus` and `StrategyLost`. |\n\
             | StatefulsetRollout | Its phases, `Evicting`, `RevisionRejected`, and the reasons of \
             `Blocked`, `Leaked`, `PodsStranded`, `NotGated` and `RolledBack`. |"
        ),
    ]
}
