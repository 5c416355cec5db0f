//! Which story is played with which values of the chart.

use super::app::App;
use super::client::{ANYONE, CART, ENCRYPTED, Request, TESTER};
use super::stories::Style::{self, BlueGreen, Canary, Partition};
use super::{FIXTURES, entries, hazards, stories};

type Story = Box<dyn Fn(&App<'_>) + Sync>;

pub(super) struct Case {
    pub(super) name: String,
    /// Its folder among the fixtures.
    pub(super) chart: &'static str,
    /// For Helm.
    pub(super) flags: String,
    pub(super) requests: &'static [Request],
    pub(super) story: Story,
}

/// `SLUICE_TRAFFIC_ONLY` picks cases by parts of their names, with commas between.
pub(super) fn chosen() -> Vec<Case> {
    let mut cases = of_styles();
    cases.extend(of_hazards());
    cases.extend(of_entries());
    let only = std::env::var("SLUICE_TRAFFIC_ONLY").unwrap_or_default();
    cases.retain(|case| only.split(',').any(|part| case.name.contains(part)));
    assert!(!cases.is_empty(), "no case has {only} in its name");
    cases
}

fn of_styles() -> Vec<Case> {
    let case = |style: Style, provider: &str, what: &str, story: fn(&App<'_>, Style)| {
        let kind = if what == "statefulset" { "StatefulSet" } else { "Deployment" };
        let name = format!("{}-{provider}-{what}", style.name());
        let flags = format!("--set style={},provider={provider},kind={kind}", style.name());
        Case {
            name,
            chart: "web",
            flags,
            requests: &[ANYONE, TESTER],
            story: Box::new(move |app| story(app, style)),
        }
    };
    let mut cases = vec![
        case(Partition, "gateway", "statefulset", stories::release),
        case(Partition, "gateway", "early-third", stories::early_third_version),
        case(Partition, "gateway", "forbidden", stories::granted),
        case(Partition, "gateway", "abort", stories::to_the_third_step),
        case(Canary, "ingress", "abort", stories::to_the_third_step),
        case(BlueGreen, "gateway", "abort", stories::to_the_third_step),
    ];
    let all =
        ["SLUICE_TEST_ALL", "SLUICE_TRAFFIC_ONLY"].iter().any(|it| std::env::var_os(it).is_some());
    let mut providers = ["gateway", "ingress"];
    for style in [Partition, Canary, BlueGreen] {
        for (what, story) in [
            ("release", stories::release as fn(&App<'_>, Style)),
            ("rollback", stories::rollback),
            ("third", stories::third_version),
        ] {
            // By default the providers take turns.
            let chosen = if all { &providers[..] } else { &providers[..1] };
            cases.extend(chosen.iter().map(|provider| case(style, provider, what, story)));
            providers.reverse();
        }
    }
    cases
}

fn of_entries() -> Vec<Case> {
    let case = |name: &str, values: &str, requests: &'static [Request], story: fn(&App<'_>)| Case {
        name: format!("entries-{name}"),
        chart: "entries",
        flags: format!("--values {FIXTURES}/entries/{values}.yaml"),
        requests,
        story: Box::new(story),
    };
    vec![
        case("grpc", "grpc", entries::CALLS, entries::grpc),
        case("release", "values", entries::FOR_EACH_ROUTE, entries::release),
        case("abort", "values", entries::FOR_EACH_ROUTE, entries::to_the_share),
    ]
}

fn of_hazards() -> Vec<Case> {
    let case = |name: &str, requests: &'static [Request], story: fn(&App<'_>)| Case {
        name: format!("hazard-{name}"),
        chart: "web",
        flags: format!("--values {FIXTURES}/hazards/{name}.yaml"),
        requests,
        story: Box::new(story),
    };
    vec![
        case("other-controller", &[ANYONE, TESTER], hazards::other_controller),
        case("backend-tls", &[ENCRYPTED], hazards::backend_tls),
        case("many-rules", hazards::FOR_EACH_RULE, hazards::many_rules),
        case("drain", &[ANYONE], hazards::drain),
        case("stuck-third", &[ANYONE, TESTER], hazards::stuck_third_version),
        case("shared-ingress", &[ANYONE, CART], hazards::shared_ingress),
        case("jump-back", &[ANYONE], hazards::jump_back),
        case("stale-status", &[ANYONE], hazards::stale_status),
        case("readiness-gate", &[ANYONE], hazards::readiness_gate),
        case("applies", &[ANYONE, TESTER], hazards::repeated_applies),
    ]
}
