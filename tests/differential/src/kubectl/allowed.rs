//! What a session may print otherwise on the embedded cluster, each with its reason.

/// Session, beginning of the command, why. One that no longer differs has to leave the list.
const ALLOWED: &[(&str, &str, &str)] = &[
    ("bodies", "kubectl attach lone", "no kubelet, so the stream is not even opened"),
    ("bodies", "kubectl exec lone -- ", "no kubelet, so the stream is not even opened"),
    ("describe", "kubectl describe node", "no Event of a Node that arrives"),
    ("rights", "kubectl get cm settings --token", "kubectl sends no token over plain HTTP"),
];

/// Why this command may print something else, if it may.
pub fn allowed(session: &str, command: &str) -> Option<&'static str> {
    ALLOWED
        .iter()
        .find(|(of, begins, _)| *of == session && command.starts_with(begins))
        .map(|(_, _, why)| *why)
}

/// The resources and group versions of a real cluster that the embedded one does not serve.
const NOT_SERVED: &[&str] = &[
    "apiservices",
    "certificatesigningrequests",
    "componentstatuses",
    "csidrivers",
    "csinodes",
    "csistoragecapacities",
    "deviceclasses",
    "flowschemas",
    "ipaddresses",
    "mutatingadmissionpolicies",
    "mutatingadmissionpolicybindings",
    "podtemplates",
    "prioritylevelconfigurations",
    "resourceclaims",
    "resourceclaimtemplates",
    "resourceslices",
    "servicecidrs",
    "validatingadmissionpolicies",
    "validatingadmissionpolicybindings",
    "volumeattachments",
    "volumeattributesclasses",
    "apiregistration.k8s.io/v1",
    "autoscaling/v1",
    "certificates.k8s.io/v1",
    "flowcontrol.apiserver.k8s.io/v1",
    "resource.k8s.io/v1",
];

/// The output of a command, without the lines in which discovery lists what is not served.
pub(super) fn only_served(command: &str, output: String) -> String {
    if !command.starts_with("kubectl api-") {
        return output;
    }
    let served = |line: &&str| {
        let resource = line.split([' ', '.']).next().unwrap_or_default();
        !NOT_SERVED.contains(&resource) && !NOT_SERVED.contains(line)
    };
    output.lines().filter(served).flat_map(|line| [line, "\n"]).collect()
}
