use super::*;
use std::collections::BTreeSet;

fn web() -> Key {
    Key { namespace: "shop".into(), name: "web".into() }
}

fn releasing(traffic: Option<TrafficGauges>) -> Gauges {
    let (front, phase) = (Front::Rollout, "Progressing");
    Gauges { front, phase, blocked: None, leaked: 0, awaits_approval: false, traffic }
}

#[test]
fn the_series_of_traffic_last_as_long_as_the_release() {
    let (metrics, mut registry) = (Metrics::default(), Registry::default());
    metrics.register(&mut registry);
    let served = || {
        let mut text = String::new();
        prometheus_client::encoding::text::encode(&mut text, &registry).unwrap();
        text.replace(r#"rollout_namespace="shop",rollout="web""#, "WEB")
    };
    let share = engine::traffic::EffectiveShare { updated: 62, stable: 38, ..Default::default() };
    let routed = releasing(Some(TrafficGauges { share, step: Some(5), diverged: true }));
    for end in [None, Some(releasing(None))] {
        metrics.rollouts(&web(), None, Some(&routed));
        // Its BatchRelease has the same name.
        metrics.rollouts(
            &web(),
            None,
            Some(&Gauges { front: Front::BatchRelease, ..releasing(None) }),
        );
        for series in
            [r#"share_percent{WEB,side="updated"} 62"#, "step_percent{WEB} 5", "diverged{WEB} 1"]
        {
            assert!(served().contains(&format!("sluice_traffic_{series}\n")), "{}", served());
        }
        metrics.rollouts(&web(), Some(&routed), end.as_ref());
        assert!(!served().contains("WEB"), "{}", served());
    }
}

#[test]
fn a_series_has_a_named_label_and_the_same_value_under_word() {
    let (metrics, mut registry) = (Metrics::default(), Registry::default());
    metrics.register(&mut registry);
    metrics.action("evict");
    metrics.disruptions("accepted", 1);
    metrics.error("conflict");
    metrics.admission("denied");
    for front in [Front::Rollout, Front::BatchRelease] {
        let blocked = (front == Front::Rollout).then(|| "BudgetExhausted".to_owned());
        let gauges = Gauges { front, blocked, ..releasing(None) };
        metrics.rollouts(&web(), None, Some(&gauges));
    }
    let mut served = String::new();
    prometheus_client::encoding::text::encode(&mut served, &registry).unwrap();
    for (metric, label, value) in [
        ("actions_total", "action", "evict"),
        ("disruptions_total", "result", "accepted"),
        ("errors_total", "reason", "conflict"),
        ("admissions_total", "result", "denied"),
        ("rollouts", "phase", "Progressing"),
        ("releases", "phase", "Progressing"),
        ("rollouts_blocked", "reason", "BudgetExhausted"),
    ] {
        let line = format!("sluice_{metric}{{{label}=\"{value}\",word=\"{value}\"}} 1\n");
        assert!(served.contains(&line), "{line} is not in {served}");
    }
}

#[test]
fn every_verdict_is_counted_from_zero() {
    let (metrics, mut registry) = (Metrics::default(), Registry::default());
    metrics.register(&mut registry);
    metrics.status_write(Some(Verdict::Passed));
    metrics.status_write(None);
    let mut served = String::new();
    prometheus_client::encoding::text::encode(&mut served, &registry).unwrap();
    for series in [r#"{verdict="Passed"} 1"#, r#"{verdict="Failed"} 0"#] {
        assert!(served.contains(&format!("sluice_check_verdicts_total{series}\n")), "{served}");
    }
}

#[test]
fn the_docs_list_exactly_the_registered_metrics() {
    let (metrics, mut registry) = (Metrics::default(), Registry::default());
    metrics.register(&mut registry);
    // A family without series is not encoded.
    metrics.traffic.set(&web(), Some(TrafficGauges { step: Some(5), ..Default::default() }));
    let label = labels("any", "any");
    for family in [metrics.actions, metrics.disruptions, metrics.errors, metrics.admissions] {
        family.get_or_create(&label).inc();
    }
    for family in [metrics.rollouts, metrics.releases, metrics.blocked] {
        family.get_or_create(&label).inc();
    }
    let mut served = String::new();
    prometheus_client::encoding::text::encode(&mut served, &registry).unwrap();
    let names = |text: &str, prefix: &str| -> BTreeSet<String> {
        let lines = text.lines().filter_map(|line| line.strip_prefix(prefix));
        lines.filter_map(|line| line.split(['{', '`', ' ']).next()).map(Into::into).collect()
    };
    let docs = include_str!("../../../../docs/operate/monitoring.md");
    assert_eq!(names(docs, "| `sluice_"), names(&served, "sluice_"));
}
