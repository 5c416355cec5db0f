//! The cluster with Traefik and the operator, in a network of its own.

use super::observer::Observer;
use super::{FIXTURES, PROXY};
use crate::cluster::Cluster;
use crate::kubelet::Process;
use crate::lifecycle::operator_leads;
use crate::shell::Shell;
use std::sync::RwLock;
use std::sync::atomic::{AtomicU32, Ordering};

pub(super) struct Rig {
    pub(super) observer: Observer,
    /// Read-locked by a user's write, which needs the webhook. Write-locked while the operator restarts.
    pub(super) webhook: RwLock<()>,
    kills: AtomicU32,
    _watches: [Process; 3],
    _traefik: Process,
    cluster: Cluster,
}

impl Rig {
    /// The operator has the chart's default permissions.
    pub(super) fn start() -> Self {
        Shell::new().run(
            r#"PATH=$PATH:/usr/sbin
            if [ -n "$(ip link show up)" ]; then
                echo 'this needs a new network namespace: cargo xtask test --only traffic' >&2; exit 1
            fi
            ip link set lo up
            # The addresses of the simulated Pods. An endpoint may not be a loopback address.
            ip route add local 10.128.0.0/9 dev lo"#,
        );
        let cluster =
            Cluster::with("--arg kube-controller-manager:--controllers=endpointslice-controller");
        let shell = &cluster.shell;
        shell.run(r#"kubectl apply --server-side -f "$SLUICE_GATEWAY_API""#);
        shell.eventually(&format!("kubectl apply -f {FIXTURES}/proxy.yaml"));
        // Its retries would hide failures.
        let traefik = format!(
            "exec traefik --global.checknewversion=false --global.sendanonymoususage=false \
                --entrypoints.web.address={PROXY} --providers.kubernetesgateway \
                --providers.kubernetesingress --providers.kubernetesingressnginx \
                --providers.kubernetesingressnginx.proxynextupstream=off >$WORK/traefik.log 2>&1"
        );
        let traefik = Process(shell.command(&traefik).spawn().unwrap());
        // Otherwise each new process would wait for the Lease of the killed one.
        shell.run(
            "helm install sluice deploy/chart/sluice -n sluice-system --create-namespace \
                --set image.repository=$REGISTRY/sluice --set 'extraArgs={--leader-elect=false}'",
        );
        operator_leads(shell);
        let (observer, watches) = Observer::start(shell);
        let (webhook, kills) = Default::default();
        Self { observer, webhook, kills, _watches: watches, _traefik: traefik, cluster }
    }

    pub(super) fn shell(&self) -> &Shell {
        &self.cluster.shell
    }

    pub(super) fn grant_permissions(&self) {
        let _restarting = self.webhook.write();
        self.shell().run(
            "helm upgrade sluice deploy/chart/sluice -n sluice-system --reset-then-reuse-values \
                --set trafficRouting.enabled=true",
        );
        operator_leads(self.shell());
    }

    pub(super) fn kill_operator(&self) {
        self.shell().run("kill -KILL $(cat $WORK/operator.pid)");
        self.kills.fetch_add(1, Ordering::Relaxed);
    }

    pub(super) fn start_operator(&self) {
        self.shell().run("kubectl rollout restart deployment -n sluice-system");
        operator_leads(self.shell());
    }

    pub(super) fn kills(&self) -> u32 {
        self.kills.load(Ordering::Relaxed)
    }
}
