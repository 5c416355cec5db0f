mod rollout;

use fakeapi::FakeApi;

use super::*;
use crate::testing::{OutputBuffer, flags};

async fn undone(arguments: &[&str]) -> (Result<Exit, String>, String, FakeApi) {
    let (buffer, api) = (OutputBuffer::default(), FakeApi::rolling_out());
    let flags = flags(arguments);
    let outcome = undo(&api.session(), &flags, &mut Out::to(buffer.clone())).await;
    (outcome.map_err(|failure| format!("{:?} {failure}", failure.exit())), buffer.text(), api)
}

#[tokio::test(start_paused = true)]
async fn the_template_before_this_rollout_comes_back_at_all_pods() {
    let (outcome, text, api) = undone(&["tester"]).await;
    assert_eq!(outcome, Ok(Exit::Done));
    assert_eq!(
        text,
        "statefulsetrollout default/tester rolls back from tester:v2 to tester:v1 (revision 1) at 100%; \
         3 of 4 Pods are replaced. \
         If Argo CD or Flux then applies the undone version, it is held back until `sluice retry`\n"
    );
    let patches = api.patches();
    assert_eq!(patches.len(), 1);
    assert_eq!(
        patches[0][0]["value"], "77",
        "the version that was read is the one that is changed"
    );
    let template = &patches[0][1]["value"];
    assert_eq!(template["spec"]["containers"][0]["image"], "tester:v1");
    assert!(
        template.get("$patch").is_none() && template["metadata"].get("creationTimestamp").is_none()
    );
    let mark = patches[0][2]["value"]["sluice.dev/rollback"].as_str().unwrap();
    assert!(mark.contains("tester-aaa"), "{mark}");
}

#[tokio::test(start_paused = true)]
async fn a_dry_run_writes_nothing() {
    let (outcome, text, api) = undone(&["tester", "--dry-run"]).await;
    assert_eq!(outcome, Ok(Exit::Done));
    assert!(text.contains("would roll back"), "{text}");
    assert_eq!(api.patches().len(), 0);
}

#[tokio::test(start_paused = true)]
async fn a_revision_that_is_not_there_is_not_found() {
    let (outcome, _, api) = undone(&["tester", "--to-revision=9"]).await;
    let words = outcome.unwrap_err();
    assert!(
        words.starts_with("Absent")
            && words.contains("no revision 9. Its revisions:\n  revision 2 (v2"),
        "{words}"
    );
    assert_eq!(api.patches().len(), 0);
}
