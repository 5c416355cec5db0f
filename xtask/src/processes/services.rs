//! Connects an operator to the fake services, which the scenarios' process serves.

use std::net::SocketAddr;
use std::process::Command;

/// Points `operator` at the fakes on `address`, or at none. Either way it calls nothing but loopback, whatever
/// a scenario's manifest or the developer's environment names.
pub(super) fn connect(operator: &mut Command, address: Option<SocketAddr>) {
    for (name, _) in std::env::vars_os() {
        if ["CONSUL_", "SLACK_"].iter().any(|it| name.to_string_lossy().starts_with(it)) {
            operator.env_remove(name);
        }
    }
    operator.args(["--bapi-allow=127.0.0.1", "--cluster-name=test"]);
    if let Some(address) = address {
        operator.arg(format!("--consul-http-addr={address}"));
        operator.arg(format!("--slack-api-url=http://{address}/api"));
        operator.env("SLACK_BOT_TOKEN", "fake-slack-token");
    }
}
