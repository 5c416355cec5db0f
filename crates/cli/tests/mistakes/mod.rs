//! What the offline commands say of the routing examples, and of usual mistakes in them.

use crate::sluice;

const ISTIO: &str = include_str!("../../../../examples/traffic-istio.yaml");
const PREVIEW: &str = include_str!("../../../../examples/traffic-preview.yaml");
const SCRIPT: &str = include_str!("../../../../examples/traffic-script.yaml");
const SHARED: &str = include_str!("../../../../examples/traffic-shared.yaml");

/// Returns all that the command says.
fn check(command: &str, manifests: &str, code: i32, says: &str) -> String {
    let file = tempfile::NamedTempFile::new().expect("a temporary file");
    std::fs::write(&file, manifests).expect("it is writable");
    let output = sluice(&[command, "-f"]).arg(file.path()).output().expect("the binary starts");
    let said = String::from_utf8_lossy(&[output.stdout, output.stderr].concat()).into_owned();
    assert!(output.status.code() == Some(code) && said.contains(says), "{}: {said}", output.status);
    said
}

#[test]
fn lint_and_plan_say_what_would_block_a_release() {
    let taken =
        format!("{ISTIO}---\napiVersion: v1\nkind: Service\nmetadata: {{name: catalog-canary}}\n");
    for command in ["lint", "plan"] {
        check(command, &taken, 0, "would be blocked");
        assert!(!check(command, ISTIO, 0, "").contains("blocked"));
    }
}

#[test]
fn a_near_miss_names_what_was_meant() {
    let kind = ISTIO.replace("  kind: VirtualService", "  kind: Virtualservice");
    check("lint", &kind, 1, "did you mean VirtualService?");
    check("rehearse", &kind, 2, "did you mean VirtualService?");
    check("lint", &ISTIO.replace("traffic: 5%", "traffic: 5"), 1, "write 5%");
    let name = PREVIEW.replace("Service: billing-preview", "Service: billing-preveiw");
    check("lint", &name, 0, "but \"billing-preview\" is");
    let host = ISTIO
        .replace("\nmetadata:", "\nmetadata:\n  namespace: test")
        .replace("    host: catalog", "    host: catalog.prod.svc.cluster.local");
    check("lint", &host, 0, "it has catalog.prod.svc.cluster.local");
}

#[test]
fn a_misnamed_workload_is_not_called_missing() {
    let text = PREVIEW.replace("    name: billing", "    name: biling");
    for (command, code) in [("lint", 0), ("plan", 1), ("rehearse", 2)] {
        let said = check(command, &text, code, "billing\" is; check name and namespace");
        assert!(!said.contains("--replicas"), "{said}");
    }
}

#[test]
fn scripts_need_their_namespace() {
    let text = SCRIPT.replace("namespace: kruise-rollout", "namespace: sluice-system");
    check("lint", &text, 0, "is in namespace sluice-system, but scripts are read only in");
    let text = SCRIPT.replace("  namespace: kruise-rollout\n", "");
    check("lint", &text, 0, "add `namespace: kruise-rollout`");
}

#[test]
fn a_shared_rule_is_shown_and_so_is_a_way_around_it() {
    check("plan", SHARED, 0, "header x-tester=true");
    check("lint", SHARED, 0, " 0 warnings");
    let text = SHARED.replace("track: canary", "trak: canary");
    check("lint", &text, 0, "Service cart selects the new Pods too");
}

#[test]
fn what_another_rehearsal_plays_is_not_called_ignored() {
    let text = format!("{SHARED}---\napiVersion: v1\nkind: Secret\nmetadata: {{name: a}}\n");
    check("rehearse", &text, 0, "Ignored in the files:  Secret\n");
}

#[test]
fn a_share_that_no_step_has_is_explained() {
    let said = check("rehearse", ISTIO, 0, "75% while routing ends");
    assert_eq!(said.matches("routing ends").count(), 1, "{said}");
}

#[test]
fn a_negative_limit_of_errors_is_a_warning() {
    let text = format!(
        "apiVersion: {}\nkind: RolloutCheck\nmetadata: {{name: a}}\n\
         spec: {{checks: [{{name: a, preset: istio-errors, max: -0.1}}]}}\n",
        resources::checks::API_VERSION
    );
    check("lint", &text, 0, "fails even a version without errors");
}
