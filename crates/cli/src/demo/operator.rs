//! The operator of the demo: the one of `sluice operator`, against the kubeconfig that was written.

use std::future::Future;
use std::path::Path;

use clap::Parser;

use crate::exit::Failure;

/// Parsed by clap, so that the other flags keep their defaults.
#[derive(Debug, Parser)]
struct OperatorCommandLine {
    #[command(flatten)]
    flags: operator::Flags,
}

/// Runs until `shutdown` resolves. Each flag is given that the environment could set otherwise.
pub(crate) async fn operator(
    kubeconfig: &Path,
    slack: Option<outbound::Client>,
    prometheus: outbound::Client,
    shutdown: impl Future<Output = ()>,
) -> Result<(), Failure> {
    let kubeconfig = format!("--kubeconfig={}", kubeconfig.display());
    let given = [
        "sluice",
        &kubeconfig,
        "--namespace=",
        // Nobody else is there to lead, and a short wait between two polls keeps the demo short.
        "--leader-elect=false",
        "--reconcile-interval=500ms",
        "--metrics-bind-address=0",
        "--health-probe-bind-address=0",
        // Any free port; changes of workloads are held by what answers there.
        "--webhook-bind-address=127.0.0.1:0",
        "--webhook-url=https://127.0.0.1:0",
        "--ca-file=",
        "--consul-http-addr=0",
        "--bapi-allow=127.0.0.1",
        "--bedrock-secret-file=",
        "--bedrock-token-file=",
        "--operator-namespace=default",
        "--feature-gates=AdvancedDeployment=true",
        "--shutdown-timeout=5s",
        "--log-format=text",
        "--log-level=info",
    ];
    let mut line = OperatorCommandLine::try_parse_from(given)
        .map_err(|error| Failure::Failed(error.to_string()))?;
    line.flags.checks = operator::flags::CheckFlags::isolated(Some(prometheus));
    line.flags.slack = operator::flags::SlackFlags::isolated(slack);
    operator::run(line.flags, shutdown)
        .await
        .map_err(|error| Failure::Failed(format!("the operator of the demo ended: {error}")))
}
