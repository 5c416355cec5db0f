//! Outages under the MinReadySeconds strategy, on a control plane of their own because of the webhook.

use std::net::{SocketAddr, TcpListener};
use std::path::PathBuf;
use std::time::Duration;

use scenarios::Env;
use scenarios::outages::{self, Restartable};
use serde_json::json;
use tokio::io::{AsyncReadExt, AsyncWriteExt};

use crate::operator::Operator;
use crate::plane::Plane;

struct WithWebhook(Operator);

impl Restartable for WithWebhook {
    async fn kill(&mut self) {
        self.0.kill().await;
    }

    async fn start(&mut self, gate: bool) {
        let listeners = [(); 2].map(|()| TcpListener::bind("127.0.0.1:0").expect("a free port"));
        let [webhook, health] = listeners.map(|it| it.local_addr().expect("an address"));
        self.0.flags = vec![
            format!("--feature-gates=MinReadySecondsStrategy={gate}"),
            format!("--webhook-bind-address={webhook}"),
            format!("--webhook-url=https://{webhook}"),
            format!("--health-probe-bind-address={health}"),
        ];
        for _ in 0..1800 {
            self.0.keep();
            if is_ready(health).await.unwrap_or(false) {
                return;
            }
            tokio::time::sleep(Duration::from_millis(100)).await;
        }
        panic!("the operator does not get ready:\n{}", self.0.said());
    }
}

async fn is_ready(health: SocketAddr) -> std::io::Result<bool> {
    let mut stream = tokio::net::TcpStream::connect(health).await?;
    stream
        .write_all(b"GET /readyz HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n")
        .await?;
    let mut answer = String::new();
    stream.read_to_string(&mut answer).await?;
    Ok(answer.starts_with("HTTP/1.1 200"))
}

/// Runs the scenarios one after another, and returns their failures.
pub(crate) async fn run(controlplane: PathBuf, sluice: PathBuf) -> Vec<String> {
    let mut plane = Plane::up(controlplane, &sluice).await;
    let seed = crate::setting("SLUICE_FAULTS_SEED").map_or(1, |it| it.parse().expect("a number"));
    let mut rng = fastrand::Rng::with_seed(seed);
    let kills = [(); 5].map(|()| Duration::from_millis(rng.u64(..2000)));
    let mut failed = Vec::new();
    let all = crate::setting("SLUICE_TEST_ALL").is_some();
    for name in ["outage", "gate", "edits"].into_iter().filter(|name| all || *name == "outage") {
        let env = Env {
            client: plane.client().await,
            namespace: name.to_owned(),
            look: Duration::from_millis(200),
            services: Default::default(),
            patience: 4,
        };
        let namespace = json!({"metadata": {"name": name}});
        env.send("POST", "/api/v1/namespaces", "application/json", &namespace)
            .await
            .expect("a namespace");
        let log = plane.dir().join(format!("logs/{name}.log"));
        let kubeconfig = plane.operators_kubeconfig(&plane.address);
        let operator = &mut WithWebhook(Operator::new(&sluice, kubeconfig, name, false, log));
        let began = tokio::time::Instant::now();
        let outcome = match name {
            "outage" => {
                outages::a_controller_outage_stops_at_the_current_window(&env, operator, &kills)
                    .await
            }
            "gate" => {
                outages::a_release_keeps_its_strategy_when_the_gate_is_switched(&env, operator)
                    .await
            }
            _ => {
                outages::edits_that_get_past_the_webhook_are_held_or_reported(&env, operator).await
            }
        };
        operator.kill().await;
        match outcome {
            Ok(()) => println!("ok      MinReadySeconds, {name}, {:.0?}", began.elapsed()),
            Err(failure) => failed.push(format!(
                "{name}, seed {seed}: {}; logs: {}",
                failure.words(),
                plane.keep_logs().display()
            )),
        }
    }
    failed
}
