//! Helpers for the tests of commands.

use std::io;
use std::sync::{Arc, Mutex};

use clap::{Args, Command};
use fakeapi::FakeApi;
use objects::Front;
use serde_json::json;
use verbs::commands::Commands;
use verbs::error::Rejection;
use verbs::{Session, resource};

use crate::exit::CommandResult;
use crate::out::Out;

/// Flags as clap reads them.
pub(crate) fn flags<F: Args>(arguments: &[&str]) -> F {
    let command = F::augment_args(Command::new("sluice").no_binary_name(true));
    F::from_arg_matches(&command.try_get_matches_from(arguments).unwrap()).unwrap()
}

/// An error response to a command that was run with `--context east`.
pub(crate) fn rejection() -> Box<Rejection> {
    Box::new(Rejection {
        verb: "get",
        object: "rollout shop/web".to_owned(),
        address: "https://east.invalid".to_owned(),
        code: 400,
        message: "no".to_owned(),
        commands: Commands { context: Some("east".to_owned()), ..Commands::default() },
    })
}

/// Captures the output of a command.
#[derive(Clone, Default)]
pub(crate) struct OutputBuffer(Arc<Mutex<Vec<u8>>>);

impl OutputBuffer {
    /// The output so far.
    pub(crate) fn text(&self) -> String {
        String::from_utf8(self.0.lock().unwrap().clone()).unwrap()
    }
}

impl io::Write for OutputBuffer {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        self.0.lock().unwrap().extend_from_slice(bytes);
        Ok(bytes.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

/// Checks that a command prints each warning once, and none about an operator that is alive.
pub(crate) async fn check_warnings(command: impl AsyncFn(&Session, &mut Out) -> CommandResult) {
    for (renewed, silent) in [("2026-11-29T11:56:00Z", 1), ("2026-11-29T11:59:58Z", 0)] {
        let buffer = OutputBuffer::default();
        let session = FakeApi::with_warnings(renewed).session();
        command(&session, &mut Out::to(buffer.clone())).await.unwrap();
        let text = buffer.text();
        for (warning, times) in [
            ("NoWebhook: turn it on", 1),
            ("MoreThanTheBatch: 2 Pods", 1),
            ("the operator has been silent for 4m: ", silent),
            ("  kubectl get pods -n ops\n", silent),
        ] {
            assert_eq!(text.matches(warning).count(), times, "{warning} in {text}");
        }
    }
}

/// Checks that a command about `tester` prints no escape, false line or password that its objects have.
pub(crate) async fn check_printable(command: impl AsyncFn(&Session, &mut Out) -> CommandResult) {
    let text = "a\u{1b}[31m\u{9b}\u{202e}\r\nPhase: fake";
    let mut rollout = fakeapi::rollout();
    for field in ["channel", "rolloutIdentity"] {
        rollout["spec"][field] = text.into();
    }
    let status = &mut rollout["status"];
    let origin = "ssh://ci:TOKEN@example.com/web";
    status["buildMetadata"] = json!({"branch": text, "version": text, "origin": origin});
    for field in ["reason", "rolloutIdentity"] {
        status[field] = text.into();
    }
    status["conditions"][0]["message"] = text.into();
    status["conditions"][1]["message"] = text.into();
    let revision = json!({
        "metadata": {"name": "tester-bbb", "ownerReferences": [{"uid": "u-set", "controller": true}]},
        "revision": 2,
        "data": {"spec": {"template": {"spec": {"containers": [{"name": "a", "image": text}]}}}},
    });
    let rollouts = resource::collection(Front::StatefulsetRollout, Some("default"));
    let revisions = "/apis/apps/v1/namespaces/default/controllerrevisions";
    let api = FakeApi::rolling_out()
        .with(&format!("{rollouts}/tester"), &rollout)
        .with(&rollouts, &json!({"items": [rollout]}))
        .with(revisions, &json!({"items": [revision]}));
    let buffer = OutputBuffer::default();
    command(&api.session(), &mut Out::to(buffer.clone())).await.unwrap();
    let printed = buffer.text();
    assert!(printed.contains("a [31m    Phase: fake"), "{printed}");
    for unwanted in ["\u{1b}", "\u{9b}", "\u{202e}", "\r", "\nPhase: fake", "TOKEN"] {
        assert!(!printed.contains(unwanted), "{unwanted:?} in {printed:?}");
    }
}
