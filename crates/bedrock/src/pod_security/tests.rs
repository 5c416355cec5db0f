//! What a file may ask for. `crates/cli/tests/packaging` compares the controls with an API server's.

use super::{Level, Target};
use crate::{BedrockError, parse, warnings};

/// The older keys give `agent` a hostPath, `root` privileges, `edge` a host port and `late` no AppArmor.
const OLD: &str = "\
services:
  web:
    kind: StatefulSet
    pod_annotations: {container.apparmor.security.beta.kubernetes.io/late: unconfined}
    volumes: [{name: logs, hostPath: {path: /var/log}}, {name: conf, configMap: {name: a}}]
    containers:
      - {image: agent:1, volume_mounts: [{name: logs, mountPath: /l}, {name: conf, mountPath: /c}]}
      - {image: root:1, security_context: {privileged: true, capabilities: {add: [NET_ADMIN]}}}
      - {image: edge:1, ports: [{containerPort: 80, hostPort: 80}]}
    stages: {prod: {clusters: [a]}}
";

const LAYERS: &str = "\
services:
  web:
    kind: Deployment
    containers:
      - image: web:1
        security_context:
          runAsUser: 0
    pod_spec:
      hostPID: true
      hostIPC: true
    stages:
      prod:
        clusters: [a, b, c]
        pod_spec:
          hostIPC: false
        cluster_overrides:
          b:
            pod_spec:
              hostPID: false
              initContainers:
                - name: tune
                  image: tune:1
                  securityContext:
                    privileged: true
      dev: {clusters: [a]}
";

fn check(text: &str, cluster: &str, level: Option<Level>) -> Vec<BedrockError> {
    let file = parse(text).unwrap_or_else(|errors| panic!("{text}{errors:?}"));
    Target::new(&file, "web", "prod", cluster).unwrap().check(level, text)
}

fn added(pod_spec: &str) -> Vec<String> {
    let errors = check(&format!("{OLD}    pod_spec: {pod_spec}\n"), "a", None);
    assert!(errors.iter().all(|it| it.line == 11), "{errors:?}");
    errors.into_iter().map(|it| it.message).collect()
}

fn lines(errors: &[BedrockError]) -> Vec<usize> {
    errors.iter().map(|it| it.line).collect()
}

#[test]
fn the_older_keys_are_free_until_a_level_is_set() {
    assert_eq!(check(OLD, "a", None), []);
    assert_eq!(check(OLD, "a", Some(Level::Privileged)), []);
    let errors = check(OLD, "a", Some(Level::Baseline));
    let paths: Vec<_> = errors.iter().map(|it| &it.path["services.web.".len()..]).collect();
    let expected = [
        "pod_annotations.container.apparmor.security.beta.kubernetes.io/late",
        "volumes[0].hostPath",
        "containers[1].security_context.privileged",
        "containers[1].security_context.capabilities.add",
        "containers[2].ports[0].hostPort",
    ];
    assert_eq!((paths, lines(&errors)), (expected.into(), vec![4, 5, 8, 8, 9]));
}

#[test]
fn pod_spec_may_stand_beside_the_rights_of_older_keys_or_give_them_up() {
    for pod_spec in [
        "{tolerations: [{operator: Exists}], securityContext: {fsGroup: 9, runAsUser: 9}}",
        "{containers: [{name: root, resources: {limits: {cpu: 1}}}]}",
        "{containers: [{name: agent, lifecycle: {preStop: {sleep: {seconds: 2}}}}]}",
        "{containers: [{name: root, readinessProbe: {httpGet: {port: 80}}}]}",
        "{containers: [{name: root, securityContext: {privileged: true}}]}",
        "{containers: [{name: edge, args: [x], ports: [{containerPort: 80, name: http}]}]}",
        "{containers: [{name: new, image: 'new:1', volumeMounts: [{name: conf, mountPath: /c}]}]}",
        "{containers: [{name: root, args: [x], securityContext: {privileged: false, capabilities: {add: []}}}]}",
    ] {
        assert_eq!(added(pod_spec), [""; 0], "{pod_spec}");
    }
}

#[test]
fn pod_spec_may_not_widen_the_rights_of_older_keys_or_put_them_to_a_new_use() {
    let container = |fields: &str| format!("{{containers: [{{{fields}}}]}}");
    let mount = "volumeMounts: [{name: logs, mountPath: /x}]";
    for (pod_spec, begins) in [
        ("{hostNetwork: true}".into(), "hostNetwork of the Pod is true"),
        (
            "{volumes: [{name: logs, hostPath: {path: /}}]}".into(),
            r#"hostPath of the volume "logs" is {"path":"/"}"#,
        ),
        ("{volumes: [{name: conf, configMap: {name: b}}]}".into(), r#"the volume "conf" is set"#),
        // An API server refuses this without hostNetwork, so the comparison cannot single it out.
        (
            "{securityContext: {windowsOptions: {hostProcess: true}}}".into(),
            "securityContext.windowsOptions.hostProcess of the Pod is true",
        ),
        ("{shareProcessNamespace: true}".into(), "shareProcessNamespace of the Pod is set"),
        ("{securityContext: {runAsUser: 0}}".into(), "securityContext.runAsUser of the Pod is set"),
        (
            format!("{{initContainers: [{{name: new, image: 'new:1', {mount}}}]}}"),
            r#"the init container "new" is set in pod_spec while hostPath of the volume "logs""#,
        ),
        (container(&format!("name: edge, {mount}")), r#"volumeMounts of the container "edge""#),
        (container(&format!("name: agent, {mount}")), r#"volumeMounts of the container "agent""#),
        (container("name: late, image: 'late:1'"), r#"the container "late" is set"#),
        (container("name: root, image: 'other:1'"), r#"image of the container "root" is set"#),
        (container("name: root, command: [sh]"), "command of"),
        (container("name: agent, env: [{name: A, value: b}]"), "env of"),
        (container("name: agent, securityContext: {runAsUser: 0}"), "securityContext of"),
        (
            container("name: root, lifecycle: {postStart: {exec: {command: [sh]}}}"),
            "lifecycle.postStart.exec of",
        ),
        (
            container("name: root, securityContext: {capabilities: {add: [NET_ADMIN, BPF]}}"),
            r#"securityContext.capabilities.add of the container "root" has "BPF""#,
        ),
        (
            container("name: edge, securityContext: {privileged: true}"),
            r#"securityContext.privileged of the container "edge" is true"#,
        ),
        (
            container("name: edge, ports: [{containerPort: 80, hostPort: 22}]"),
            r#"ports[80].hostPort of the container "edge" is 22/TCP"#,
        ),
    ] {
        let found = added(&pod_spec);
        assert!(found.len() == 1 && found[0].starts_with(begins), "{pod_spec}: {found:?}");
    }
}

#[test]
fn each_cluster_is_judged_after_its_last_layer_and_the_line_is_that_of_the_deciding_one() {
    assert_eq!(lines(&check(LAYERS, "a", None)), [9]);
    assert_eq!(lines(&check(LAYERS, "b", None)), [24]);
    // What is missing belongs beside the container's other settings.
    assert_eq!(lines(&check(LAYERS, "a", Some(Level::Restricted))), [6, 6, 6, 6, 7, 9]);
}

#[test]
fn lint_warns_once_of_each_field_that_some_cluster_gets() {
    let mut found = warnings(&parse(LAYERS).unwrap(), LAYERS);
    found.retain(|it| it.message.contains("Pod Security"));
    assert_eq!(lines(&found), [9, 10, 24]);
    assert!(warnings(&parse(OLD).unwrap(), OLD).iter().all(|it| !it.message.contains("Security")));
}
