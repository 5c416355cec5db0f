//! Whether an Ingress's controller reads canary annotations. To any other, the canary Ingress is a second route
//! for the same host, which gets all requests or none.

use std::collections::BTreeSet;

use engine::traffic::{IngressClass, IngressTarget};
use serde_json::Value;

use crate::traffic::text;

const LEGACY_CLASS: &str = "kubernetes.io/ingress.class";
const IS_DEFAULT: &str = "ingressclass.kubernetes.io/is-default-class";

/// Parts of `spec.controller`, which a second installation extends, as in `k8s.io/internal-ingress-nginx`.
const READERS: [(&str, IngressClass); 4] = [
    ("ingress-nginx", IngressClass::Nginx),
    ("higress.io/", IngressClass::Higress),
    ("mse.alibabacloud.com/", IngressClass::Mse),
    ("ingress.k8s.alibabacloud/alb", IngressClass::AliyunAlb),
];

/// Beginnings of `spec.controller`.
const IGNORERS: [&str; 15] = [
    "apisix.apache.org/",
    "azure/application-gateway",
    "cilium.io/",
    "eks.amazonaws.com/alb",
    "getambassador.io/",
    "haproxy-ingress.github.io/",
    "haproxy.org/",
    "ingress-controllers.konghq.com/",
    "ingress.k8s.aws/",
    "istio.io/",
    "nginx.org/",
    "openshift.io/",
    "projectcontour.io/",
    "tailscale.com/",
    "traefik.io/",
];

/// The classes that such controllers take from the legacy annotation, without any IngressClass.
const IGNORERS_CLASSES: [&str; 7] =
    ["azure/application-gateway", "contour", "gce", "gce-internal", "istio", "kong", "traefik"];

/// Why the annotations may have no effect.
pub(super) enum Doubt<'a> {
    /// This controller ignores them.
    Ignored(&'a str),
    /// This controller is not known.
    Unknown(&'a str),
    /// No IngressClass has this name.
    MissingClass(&'a str),
    /// The Ingress names no class, and the default classes do not tell.
    NoClass,
    /// The IngressClasses are not known. The Ingress names this one.
    Unread(Option<&'a str>),
}

/// The kind of the Ingress's controller, if it reads the annotations of the class `written`.
pub(super) fn reader<'a>(
    ingress: &'a Value,
    written: IngressClass,
    classes: Option<&'a [Value]>,
) -> Result<IngressClass, Doubt<'a>> {
    let controller = controller(ingress, classes)?;
    // All others share the annotations of ingress-nginx.
    let is_alb = |class| class == IngressClass::AliyunAlb;
    match reads(controller) {
        _ if IGNORERS.iter().any(|it| controller.starts_with(it)) => {
            Err(Doubt::Ignored(controller))
        }
        Some(class) if is_alb(class) == is_alb(written) => Ok(class),
        Some(_) => Err(Doubt::Ignored(controller)),
        None => Err(Doubt::Unknown(controller)),
    }
}

fn reads(controller: &str) -> Option<IngressClass> {
    READERS.iter().find(|(part, _)| controller.contains(part)).map(|(_, class)| *class)
}

fn controller<'a>(ingress: &'a Value, classes: Option<&'a [Value]>) -> Result<&'a str, Doubt<'a>> {
    let legacy = ingress["metadata"]["annotations"][LEGACY_CLASS].as_str();
    let name = ingress["spec"]["ingressClassName"].as_str().or(legacy).filter(|it| !it.is_empty());
    let fitting = classes.ok_or(Doubt::Unread(name))?.iter().filter(|class| match name {
        Some(name) => class["metadata"]["name"] == name,
        None => class["metadata"]["annotations"][IS_DEFAULT] == "true",
    });
    let controllers: BTreeSet<&str> = fitting.map(|it| text(&it["spec"]["controller"])).collect();
    match (controllers.first().copied(), name) {
        (Some(only), _) if controllers.len() == 1 => Ok(only),
        (_, Some(name)) if legacy == Some(name) && IGNORERS_CLASSES.contains(&name) => {
            Err(Doubt::Ignored(name))
        }
        (_, Some(name)) => Err(Doubt::MissingClass(name)),
        (_, None) => Err(Doubt::NoClass),
    }
}

impl Doubt<'_> {
    /// The refusal, if it is certain.
    pub(super) fn refusal(&self, target: &IngressTarget) -> Option<String> {
        let (warning, class) = (self.warning(target)?, &target.class_type);
        matches!(self, Self::Ignored(_)).then(|| {
            format!("{warning}, or set ingress.classType: {class} if it reads them after all")
        })
    }

    pub(super) fn warning(&self, target: &IngressTarget) -> Option<String> {
        let annotations = format!("the canary annotations of {}", target.class_type);
        let unknown = format!("so it is not known whether its controller reads {annotations}");
        let gateway = "route through Gateway API";
        let words = match self {
            Self::Ignored(controller) => {
                let other = reads(controller).filter(|it| Some(*it) != target.class());
                let other = other.map(|it| format!("set ingress.classType: {}", it.name()));
                format!(
                    "belongs to the controller {controller}, which ignores {annotations} and gives the \
                     new Pods all requests or none; abort any release and {}",
                    other.as_deref().unwrap_or(gateway)
                )
            }
            Self::Unknown(controller) => format!(
                "belongs to the controller {controller}, which is not known to read {annotations}; \
                 measure a step's share, or {gateway}"
            ),
            Self::MissingClass(name) => format!(
                "names the IngressClass {name}, which is missing, {unknown}; add it, or correct \
                 ingressClassName"
            ),
            Self::NoClass => format!(
                "has no class and there is no single default, {unknown}; set ingressClassName"
            ),
            Self::Unread(name) => format!(
                "has the class {}, whose usual controller ignores {annotations}; check the \
                 IngressClass's spec.controller, or {gateway}",
                name.filter(|it| IGNORERS_CLASSES.contains(it))?
            ),
        };
        Some(format!("Ingress {} {words}", target.name))
    }
}
