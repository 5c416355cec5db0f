//! A Job requests a page from the preview Service, before any live request reaches the new Pods.

use super::{FIXTURES, await_rollout, await_tags};
use crate::shell::Shell;

/// The Job accepts v2, and not v3.
pub(super) fn pass_and_stop(shell: &Shell) {
    shell.eventually(&format!("kubectl apply -f {FIXTURES}/till.yaml"));
    shell.run("kubectl rollout status deployment/till --timeout=3m");
    await_rollout(shell, "rollout/till", "done");
    shell.run(&format!("kubectl apply -f {FIXTURES}/customer.yaml"));
    shell.eventually("kubectl logs customer --tail=1 | grep -x v1");

    // At first its image is missing, which holds the step and rolls nothing back.
    shell.run("kubectl set image deployment/till web=local.test/web:2");
    await_check(shell, "smoke cannot start: a container waits with ErrImageNeverPull");
    assert_eq!(live_answers(shell), ["v1"]);
    shell.run(
        "kubectl set image cronjob/till-smoke smoke=local.test/web:1 && sluice retry rollout/till",
    );
    await_rollout(shell, "rollout/till", "done");
    await_tags(shell, "till", "2");
    assert_eq!(live_answers(shell), ["v1", "v2"]);

    shell.run("kubectl set image deployment/till web=local.test/web:3");
    let failure =
        await_check(shell, "smoke has failed: BackoffLimitExceeded, container smoke exited with 1");
    let log = failure.split('`').nth(1).expect("a command");
    assert_eq!(shell.run(log).trim(), "the preview has v3");
    await_tags(shell, "till", "2");
    assert_eq!(live_answers(shell), ["v1", "v2"]);
    // The Job that could not start is gone, and the other two are left to Kubernetes.
    shell.eventually(
        "kubectl get jobs -l sluice.dev/check=smoke -o jsonpath='{..ttlSecondsAfterFinished}/{..backoffLimit}' \
            | grep -x '86400 86400/0 0'",
    );
    shell.run("kubectl delete pod customer --wait=false");
}

/// Waits for a message of the check, and returns all of it.
fn await_check(shell: &Shell, words: &str) -> String {
    let message = "kubectl get rollouts.rollouts.kruise.io till -o jsonpath='{.status.check.checks[0].message}'";
    shell.eventually(&format!("{message} | grep -F '{words}'"));
    shell.run(message)
}

/// The live Service's answers and failures in order, without repetitions, from its first answer on.
fn live_answers(shell: &Shell) -> Vec<String> {
    let log = shell.run("kubectl logs customer | uniq");
    log.lines().skip_while(|it| *it != "v1").map(str::to_owned).collect()
}
