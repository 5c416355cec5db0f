//! Other objects would restart Pods. Neither an upgrade nor the way a file is saved may cause that.

use super::*;

#[test]
fn a_file_of_an_earlier_version_gives_the_objects_that_it_gave() {
    let objects = all_objects(include_str!("../../tests/fixtures/0.3.0.bedrock.yaml"));
    let earlier: Value =
        serde_json::from_str(include_str!("../../tests/fixtures/0.3.0.json")).unwrap();
    assert_eq!(objects, earlier);
}

#[test]
fn line_ends_marks_and_json_change_nothing() {
    let (expected, crlf) = (all_objects(PRODUCTION), PRODUCTION.replace('\n', "\r\n"));
    for text in [
        format!("\u{feff}{PRODUCTION}"),
        format!("\u{feff}{crlf}"),
        format!("\u{feff}---\r\n{crlf}...\r\n"),
        crlf,
        PRODUCTION.replace('\n', " \t\n"),
        PRODUCTION.trim_end().to_owned(),
        resources::parse(PRODUCTION).unwrap()[0].to_string(),
    ] {
        assert_eq!(all_objects(&text), expected);
        let wrong = text.replace("fsGroup", "fsGruop");
        let line = wrong.lines().position(|it| it.contains("fsGruop")).unwrap() + 1;
        assert_eq!(parse(&wrong).unwrap_err()[0].line, line);
    }
}

const ANCHORED: &str = "\
services:
  web:
    kind: Deployment
    containers: [{image: web:1}]
    stages:
      dev: &dev
        clusters: [lab]
        replicas: 1
        pod_spec: &pod
          nodeSelector: {pool: small}
          containers:
            - name: web
              args:
                - |
                  one
                  two
      test: *dev
      prod:
        <<: *dev
        replicas: 9
        pod_spec:
          nodeSelector: {pool: large}
          <<: *pod
";

#[test]
fn anchors_and_merge_keys_give_what_they_stand_for() {
    let stage = |replicas, pool| {
        let containers = json!([{"name": "web", "args": ["one\ntwo\n"]}]);
        let pod = json!({"nodeSelector": {"pool": pool}, "containers": containers});
        json!({"clusters": ["lab"], "replicas": replicas, "pod_spec": pod})
    };
    let plain = json!({"services": {"web": {
        "kind": "Deployment",
        "containers": [{"image": "web:1"}],
        "stages": {"dev": stage(1, "small"), "test": stage(1, "small"), "prod": stage(9, "large")},
    }}});
    for text in [ANCHORED.to_owned(), format!("\u{feff}{}", ANCHORED.replace('\n', "\r\n"))] {
        assert_eq!(all_objects(&text), all_objects(&plain.to_string()));
    }
    // Each use is reported, at the anchor's own line or at the map that has the alias.
    let errors = parse(&ANCHORED.replace("name: web", "name: wbe")).unwrap_err();
    assert_eq!(errors.iter().map(|it| it.line).collect::<Vec<_>>(), [12, 17, 21]);
}
