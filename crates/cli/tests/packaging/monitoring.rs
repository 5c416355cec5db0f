//! The alerts and the dashboard, evaluated by promtool.

use crate::shell::{Shell, items, text};
use serde_json::{Value, json};

const DIRECTORY: &str = "deploy/chart/sluice/monitoring";

#[test]
#[ignore = "needs promtool"]
fn every_alert_has_a_passing_test() {
    let shell = Shell::new();
    shell.run(&format!(
        r#"cd {DIRECTORY}
        promtool test rules alerts.test.yaml
        for alert in $(sed -n 's/.*- alert: //p' alerts.yaml); do grep "name: $alert" alerts.test.yaml; done"#
    ));
}

#[test]
#[ignore = "needs promtool"]
fn every_panel_shows_data_and_only_registered_metrics_are_used() {
    let shell = Shell::new();
    // A test in `controller` compares this table with the registry.
    let table = shell.run("grep -oP '^[|] `\\Ksluice_\\w+' docs/operate/monitoring.md");
    let series: Vec<&str> = table.lines().collect();
    for name in shell.run(&format!("grep -o 'sluice_[a-z_]*' {DIRECTORY}/alerts.yaml")).lines() {
        assert!(series.contains(&name), "{name} is not served");
    }
    let input =
        |name| json!({"series": format!("{name}{{phase='RolloutFailed'}}"), "values": "1+1x9"});
    let shows_data = |target: &Value| {
        let expr = text(&target["expr"]).replace("$__rate_interval", "5m");
        let one = json!([{"labels": "{}", "value": 1}]);
        json!({"expr": format!("count(({expr}) > 0)"), "eval_time": "9m", "exp_samples": one})
    };
    let dashboard = shell.json(&format!("cat {DIRECTORY}/dashboard.json"));
    let targets = items(&dashboard["panels"]).iter().flat_map(|panel| items(&panel["targets"]));
    let tests = json!({"tests": [{
        "interval": "1m",
        "input_series": series.iter().map(input).collect::<Vec<_>>(),
        "promql_expr_test": targets.map(shows_data).collect::<Vec<_>>(),
    }]});
    std::fs::write(shell.path("dashboard.test.yaml"), tests.to_string()).unwrap();
    shell.run("promtool test rules $WORK/dashboard.test.yaml");
}
