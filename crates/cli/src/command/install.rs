//! `sluice install`: all manifests for a cluster, for `kubectl apply -f -`; and how to take them away.

mod uninstall;

use std::path::PathBuf;

use operator::manifests::{IMAGE, Install, NAMESPACE};
use resources::rollout::traffic::kinds::CustomKind;
use verbs::name;

use crate::connection::ConnectionArgs;
use crate::exit::{CommandResult, Exit};
use crate::out::{Format, Out, PlainFormat};

/// Print all manifests for a cluster
#[derive(clap::Args, Debug)]
pub(crate) struct InstallArgs {
    /// The operator's namespace; by default sluice-system, or that of --namespace-only
    #[arg(short, long, value_name = "NAME", value_parser = name::namespace)]
    namespace: Option<String>,

    /// Manage only this namespace: no cluster-wide permissions, no CRDs, and no webhook to hold changes
    #[arg(long, value_name = "NAME", value_parser = name::namespace)]
    namespace_only: Option<String>,

    /// The image; none is published, `cargo xtask image` builds one
    #[arg(long, value_name = "IMAGE", default_value = IMAGE, value_parser = image)]
    image: String,

    /// Include the CRDs; by default true, with --namespace-only false
    #[arg(
        long,
        value_name = "BOOL",
        num_args = 0..=1,
        require_equals = true,
        default_missing_value = "true",
        value_parser = process::flags::go::boolean,
    )]
    crds: Option<bool>,

    /// Let the operator change Services, Ingresses, HTTPRoutes and GRPCRoutes, for trafficRoutings
    #[arg(long)]
    traffic_routing: bool,

    /// As --traffic-routing, and also Istio's VirtualServices and DestinationRules
    #[arg(long)]
    istio: bool,

    /// Let checks run Jobs from suspended CronJobs
    #[arg(long)]
    check_jobs: bool,

    /// Let the operator read Secrets, so that hooks can send those that are labelled for it
    #[arg(long)]
    check_secrets: bool,

    /// As --traffic-routing, and also this kind, which a script rewrites; PLURAL.GROUP, may be repeated
    #[arg(long, value_name = "CRD")]
    custom_kind: Vec<CustomKind>,

    /// Output format; text is YAML, and json is one object a line
    #[arg(short, long, value_enum, value_name = "FORMAT", default_value = "yaml")]
    output: PlainFormat,

    /// Print the commands to uninstall, in order; changes nothing, and exits with 3 while a release
    /// holds a workload
    #[arg(long)]
    uninstall_plan: bool,

    /// With --uninstall-plan: the kubeconfig; by default KUBECONFIG or ~/.kube/config
    #[arg(long, value_name = "FILE", requires = "uninstall_plan")]
    kubeconfig: Option<PathBuf>,

    /// With --uninstall-plan: the kubeconfig context; by default the current one
    #[arg(long, value_name = "NAME", requires = "uninstall_plan")]
    context: Option<String>,
}

/// What goes into a manifest as it is must at least be one word.
fn image(text: &str) -> Result<String, String> {
    if text.is_empty() || text.contains(|c: char| c.is_whitespace() || c.is_control()) {
        return Err("an image looks like registry.example.org/sluice:1.2.3".to_owned());
    }
    Ok(text.to_owned())
}

/// Runs the command.
pub(crate) async fn run(flags: &InstallArgs, out: &mut Out) -> CommandResult {
    let install = flags.install();
    if flags.uninstall_plan {
        let (kubeconfig, context) = (flags.kubeconfig.clone(), flags.context.clone());
        let session = ConnectionArgs { kubeconfig, context, namespace: None }.open().await?;
        let found = uninstall::read_inventory(&session, install.only.as_deref()).await?;
        let plan = uninstall::UninstallPlan::new(&found, &install, &session.commands);
        return uninstall::print(&plan, flags.output == PlainFormat::Json, out);
    }
    if flags.output == PlainFormat::Json {
        // No `kind: List`: kubectl (1.36) checks the items of one by itself, and takes the null in an
        // enum of our CRD for a mistake.
        for manifest in install.manifests() {
            out.change(Format::Json, &manifest)?;
        }
    } else {
        out.text(&install.yaml())?;
    }
    Ok(Exit::Done)
}

impl InstallArgs {
    fn install(&self) -> Install {
        let only = self.namespace_only.clone();
        // Whoever has rights in one namespace alone can't make another one.
        let home = self.namespace.clone().or_else(|| only.clone());
        Install {
            namespace: home.unwrap_or_else(|| NAMESPACE.to_owned()),
            crds: self.crds.unwrap_or(only.is_none()),
            image: self.image.clone(),
            traffic_routing: self.traffic_routing,
            istio: self.istio,
            check_jobs: self.check_jobs,
            check_secrets: self.check_secrets,
            custom_kinds: self.custom_kind.clone(),
            only,
        }
    }
}

#[cfg(test)]
mod tests {

    use clap::Parser;

    use super::*;

    #[derive(Debug, Parser)]
    struct Line {
        #[command(flatten)]
        flags: InstallArgs,
    }

    #[test]
    fn a_custom_kind_is_one_crd_that_is_not_protected() {
        let parse = |name| Line::try_parse_from(["install", "--custom-kind", name]);
        for name in ["httpproxies.projectcontour.io", "tcproutes.gateway.networking.k8s.io"] {
            let CustomKind { plural, group } =
                &parse(name).unwrap().flags.install().custom_kinds[0];
            assert_eq!(format!("{plural}.{group}"), name);
        }
        for name in ["secrets", "jobs.batch", "*.a.example", "roles.rbac.authorization.k8s.io"] {
            assert!(parse(name).is_err(), "{name}");
        }
    }

    #[test]
    fn flags_say_where_it_lives_and_what_it_serves() {
        fn check(arguments: &[&str], namespace: &str, only: Option<&str>, crds: bool) {
            let line = Line::try_parse_from([&["install"], arguments].concat()).unwrap();
            let found = line.flags.install();
            assert_eq!(
                (found.namespace.as_str(), found.only.as_deref(), found.crds),
                (namespace, only, crds),
                "{arguments:?}"
            );
        }
        check(&[], "sluice-system", None, true);
        check(&["--namespace=ops", "--crds=false"], "ops", None, false);
        check(&["--namespace-only=shop"], "shop", Some("shop"), false);
        check(&["--namespace-only=shop", "--crds"], "shop", Some("shop"), true);
        check(&["--namespace-only=shop", "-n", "ops"], "ops", Some("shop"), false);
    }

    #[test]
    fn what_cannot_stand_in_a_manifest_is_refused() {
        for argument in ["--namespace=A", "--namespace=a.b", "--namespace-only=", "--image=a b"] {
            assert!(Line::try_parse_from(["install", argument]).is_err(), "{argument}");
        }
    }
}
