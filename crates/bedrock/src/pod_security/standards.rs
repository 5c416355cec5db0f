//! The controls of the Pod Security Standards, as Kubernetes 1.34 has them.

use serde_json::Value;

use super::field::{Field, items};
use super::{Level, Violation};

pub(super) const APP_ARMOR_PREFIX: &str = "container.apparmor.security.beta.kubernetes.io/";

const BASELINE_CAPABILITIES: &[&str] = &[
    "AUDIT_WRITE",
    "CHOWN",
    "DAC_OVERRIDE",
    "FOWNER",
    "FSETID",
    "KILL",
    "MKNOD",
    "NET_BIND_SERVICE",
    "SETFCAP",
    "SETGID",
    "SETPCAP",
    "SETUID",
    "SYS_CHROOT",
];

const SAFE_SYSCTLS: &[&str] = &[
    "kernel.shm_rmid_forced",
    "net.ipv4.ip_local_port_range",
    "net.ipv4.ip_local_reserved_ports",
    "net.ipv4.ip_unprivileged_port_start",
    "net.ipv4.ping_group_range",
    "net.ipv4.tcp_fin_timeout",
    "net.ipv4.tcp_keepalive_intvl",
    "net.ipv4.tcp_keepalive_probes",
    "net.ipv4.tcp_keepalive_time",
    "net.ipv4.tcp_rmem",
    "net.ipv4.tcp_syncookies",
    "net.ipv4.tcp_wmem",
];

const SELINUX_TYPES: &[&str] =
    &["", "container_t", "container_init_t", "container_kvm_t", "container_engine_t"];

const RESTRICTED_VOLUMES: &[&str] = &[
    "configMap",
    "csi",
    "downwardAPI",
    "emptyDir",
    "ephemeral",
    "image",
    "persistentVolumeClaim",
    "projected",
    "secret",
];

/// The fields of a container that hold an action: a request, a connection or a command.
pub(super) const HANDLERS: [&str; 5] =
    ["livenessProbe", "readinessProbe", "startupProbe", "lifecycle.postStart", "lifecycle.preStop"];

const REMOVE: &str = "Remove it";
const CONFINE: &str = "Write RuntimeDefault or Localhost";

/// What keeps a Pod template from meeting a level.
pub fn violations(template: &Value, level: Level) -> Vec<Violation<'_>> {
    let mut check = Check { found: Vec::new() };
    let template = Field::root(template);
    if level >= Level::Baseline {
        check.baseline_pod(&template);
        template.containers().iter().for_each(|it| check.baseline_container(it));
    }
    if level == Level::Restricted {
        check.restricted(&template);
    }
    check.found
}

struct Check<'a> {
    found: Vec<Violation<'a>>,
}

impl<'a> Check<'a> {
    /// Reports the field with its value, unless that is fine.
    fn require(&mut self, field: Field<'a>, is_fine: impl Fn(&Value) -> bool, fix: &'static str) {
        if !is_fine(field.value) {
            let problem = match field.value {
                Value::Null => "is not set".to_owned(),
                value => format!("is {value}"),
            };
            self.found.push(Violation { field, problem, fix });
        }
    }

    fn forbid_true(&mut self, field: Field<'a>) {
        self.require(field, |it| it != true, REMOVE);
    }

    fn only(&mut self, field: Field<'a>, allowed: &[&str], fix: &'static str) {
        self.require(field, |it| it.is_null() || is_among(it, allowed), fix);
    }

    fn baseline_pod(&mut self, template: &Field<'a>) {
        let (pod, annotations) = (template.key("spec"), template.at("metadata.annotations"));
        for key in ["hostNetwork", "hostPID", "hostIPC"] {
            self.forbid_true(pod.key(key));
        }
        for volume in pod.key("volumes").entries("name") {
            self.require(volume.key("hostPath"), Value::is_null, "Use another kind of volume");
        }
        for sysctl in pod.at("securityContext.sysctls").entries("name") {
            self.only(sysctl.key("name"), SAFE_SYSCTLS, REMOVE);
        }
        for key in annotations.keys().filter(|key| key.starts_with(APP_ARMOR_PREFIX)) {
            let profile = annotations.key(key);
            let is_confined = matches!(profile.text(), "" | "runtime/default")
                || profile.text().starts_with("localhost/");
            self.require(profile, |_| is_confined, "Write runtime/default or localhost/PROFILE");
        }
        self.baseline_context(&pod.key("securityContext"));
    }

    fn baseline_container(&mut self, container: &Field<'a>) {
        let context = container.key("securityContext");
        self.forbid_true(context.key("privileged"));
        self.only(context.key("procMount"), &["Default"], REMOVE);
        self.baseline_context(&context);
        for port in container.key("ports").entries("containerPort") {
            self.host_port(&port);
        }
        for handler in HANDLERS.map(|path| container.at(path)) {
            self.only(handler.at("httpGet.host"), &[""], REMOVE);
            self.only(handler.at("tcpSocket.host"), &[""], REMOVE);
        }
        self.forbid_capabilities(&context, |it| !is_among(it, BASELINE_CAPABILITIES));
    }

    /// Names the protocol and the address too, since another one is another port of the Node.
    fn host_port(&mut self, port: &Field<'a>) {
        let field = port.key("hostPort");
        if field.is_set() && field.value != 0 {
            let protocol = port.value["protocol"].as_str().unwrap_or("TCP");
            let address = port.value["hostIP"].as_str().map(|it| format!(" on {it}"));
            let problem = format!("is {}/{protocol}{}", field.value, address.unwrap_or_default());
            self.found.push(Violation { field, problem, fix: REMOVE });
        }
    }

    /// What a Pod's security context and a container's have in common.
    fn baseline_context(&mut self, context: &Field<'a>) {
        self.forbid_true(context.at("windowsOptions.hostProcess"));
        for profile in ["appArmorProfile.type", "seccompProfile.type"] {
            self.only(context.at(profile), &["RuntimeDefault", "Localhost"], CONFINE);
        }
        self.only(context.at("seLinuxOptions.type"), SELINUX_TYPES, REMOVE);
        self.only(context.at("seLinuxOptions.user"), &[""], REMOVE);
        self.only(context.at("seLinuxOptions.role"), &[""], REMOVE);
    }

    fn forbid_capabilities(&mut self, context: &Field<'a>, is_forbidden: fn(&Value) -> bool) {
        let field = context.at("capabilities.add");
        for name in items(field.value).iter().filter(|it| is_forbidden(it)) {
            let problem = format!("has {name}");
            self.found.push(Violation { field: field.clone(), problem, fix: REMOVE });
        }
    }

    fn restricted(&mut self, template: &Field<'a>) {
        for volume in template.at("spec.volumes").entries("name") {
            // The baseline has reported a hostPath. A volume without a source is an emptyDir.
            let sources = volume.keys().filter(|key| !matches!(*key, "name" | "hostPath"));
            for source in sources.filter(|key| !RESTRICTED_VOLUMES.contains(key)) {
                self.require(volume.key(source), Value::is_null, "Use a PersistentVolumeClaim");
            }
        }
        let pod = template.at("spec.securityContext");
        self.not_root(&pod);
        for container in template.containers() {
            let context = container.key("securityContext");
            self.not_root(&context);
            self.inherit(&pod, &context, "runAsNonRoot", "Write true");
            if template.at("spec.os.name").text() == "windows" {
                continue;
            }
            self.inherit(&pod, &context, "seccompProfile.type", CONFINE);
            self.require(context.key("allowPrivilegeEscalation"), |it| it == false, "Write false");
            let drops_all = |list: &Value| items(list).iter().any(|it| it == "ALL");
            self.require(context.at("capabilities.drop"), drops_all, "Write [ALL]");
            // The baseline has reported the others.
            self.forbid_capabilities(&context, |it| {
                is_among(it, BASELINE_CAPABILITIES) && it != "NET_BIND_SERVICE"
            });
        }
    }

    fn not_root(&mut self, context: &Field<'a>) {
        self.require(context.key("runAsNonRoot"), |it| it != false, "Write true");
        self.require(context.key("runAsUser"), |it| it != 0, "Write another user");
    }

    /// Requires a field of the container's context, unless the Pod's has it.
    fn inherit(&mut self, pod: &Field<'a>, context: &Field<'a>, path: &str, fix: &'static str) {
        self.require(context.at(path), |it| !it.is_null() || pod.at(path).is_set(), fix);
    }
}

fn is_among(value: &Value, allowed: &[&str]) -> bool {
    value.as_str().is_some_and(|text| allowed.contains(&text))
}
