//! Blue-green by Services alone, as clients see it through kube-proxy.

use super::{FIXTURES, await_rollout, await_tags};
use crate::shell::Shell;

/// Switches to v2 and back, and then releases v3.
pub(super) fn switch_under_load(shell: &Shell) {
    apply_services(shell);
    let before = services(shell);
    shell.eventually(&format!("kubectl apply -f {FIXTURES}/shop.yaml"));
    shell.run("kubectl rollout status deployment/shop --timeout=3m");
    await_rollout(shell, "rollout/shop", "done");
    shell.run(&format!("kubectl apply -f {FIXTURES}/shoppers.yaml"));
    await_only(shell, "live", 1);

    preview(shell, 2);
    assert_eq!(live_answers(shell), ["v1"]);
    switch(shell, 2);
    shell.run("sluice abort rollout/shop");
    await_only(shell, "live", 1);
    await_rollout(shell, "rollout/shop", "done");

    preview(shell, 3);
    assert_eq!(live_answers(shell), ["v1", "v2", "v1"]);
    switch(shell, 3);
    shell.run("sluice approve rollout/shop");
    await_rollout(shell, "rollout/shop", "done");
    await_tags(shell, "shop", "3 3");
    assert_eq!(live_answers(shell), ["v1", "v2", "v1", "v3"]);
    assert_eq!(services(shell), before);
    println!("requests to shop: {}", shell.run("kubectl logs shoppers -c live | uniq -c | xargs"));
    shell.run("kubectl delete pod shoppers --wait=false");
}

fn preview(shell: &Shell, tag: u32) {
    shell.run(&format!("kubectl set image deployment/shop web=local.test/web:{tag}"));
    await_step(shell, 1);
    await_only(shell, "preview", tag);
}

fn switch(shell: &Shell, tag: u32) {
    shell.run("sluice approve rollout/shop");
    await_step(shell, 2);
    await_only(shell, "live", tag);
}

/// Waits for the step's pause, and then syncs the Services.
fn await_step(shell: &Shell, step: u32) {
    await_rollout(shell, "rollout/shop", &format!("step={step}"));
    await_rollout(shell, "rollout/shop", "paused");
    apply_services(shell);
}

fn apply_services(shell: &Shell) {
    shell.run(&format!("kubectl apply --server-side -f {FIXTURES}/shop-services.yaml"));
}

fn services(shell: &Shell) -> String {
    shell.run(
        "kubectl get service shop shop-preview -o jsonpath='{..labels}{..annotations}{..spec}'",
    )
}

/// Waits until a client's last 20 requests have all reached this version.
fn await_only(shell: &Shell, client: &str, tag: u32) {
    shell.eventually(&format!(
        "kubectl logs shoppers -c {client} --tail=20 | grep -cx v{tag} | grep -x 20"
    ));
}

/// The live Service's answers and failures in order, without repetitions. They count from its first answer, since
/// the client may be up before kube-proxy knows the first Pods.
fn live_answers(shell: &Shell) -> Vec<String> {
    let log = shell.run("kubectl logs shoppers -c live | uniq");
    log.lines().skip_while(|it| *it != "v1").map(str::to_owned).collect()
}
