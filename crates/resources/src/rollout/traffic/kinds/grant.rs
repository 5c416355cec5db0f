//! The settings of an installation that allow routing through a kind.

use std::str::FromStr;

use super::{BUILT_IN, DESTINATION_RULE, NetworkKind, VIRTUAL_SERVICE, is_protected};
use crate::label::{is_dns_label, is_dns_name};

/// A kind that an administrator opens to scripts.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct CustomKind {
    /// Its API group.
    pub group: String,
    /// As in paths.
    pub plural: String,
}

/// From the name of its CRD.
impl FromStr for CustomKind {
    type Err = String;

    fn from_str(name: &str) -> Result<Self, String> {
        let (plural, group) = name
            .split_once('.')
            .filter(|(plural, group)| is_dns_label(plural) && is_dns_name(group))
            .ok_or("give the name of a CRD, as in httpproxies.projectcontour.io")?;
        if is_protected(group) {
            return Err(format!("no script may change the kinds of {group}; name a proxy's CRD"));
        }
        Ok(Self { group: group.to_owned(), plural: plural.to_owned() })
    }
}

/// A chart value, or the same as a flag of `sluice install`. Each includes the first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Grant<'a> {
    /// For Services, Ingresses and Gateway API.
    Routing,
    /// For Istio.
    Istio,
    /// For any other kind, with its API group and plural.
    Custom(&'a str, &'a str),
}

impl<'a> Grant<'a> {
    /// The one for a resource.
    pub fn of(group: &'a str, plural: &'a str) -> Self {
        let is_it = |it: &NetworkKind| it.group() == group && it.plural == plural;
        if BUILT_IN.iter().any(is_it) {
            Self::Routing
        } else if [VIRTUAL_SERVICE, DESTINATION_RULE].iter().any(is_it) {
            Self::Istio
        } else {
            Self::Custom(group, plural)
        }
    }

    /// The argument of Helm's `--set`. A list has none, because that would drop its other items.
    pub fn switch(self) -> Option<&'static str> {
        match self {
            Self::Routing => Some("trafficRouting.enabled=true"),
            Self::Istio => Some("trafficRouting.istio=true"),
            Self::Custom(..) => None,
        }
    }

    /// What an administrator must do.
    pub fn remedy(self) -> String {
        let set = format!("set the chart value {}", self.switch().unwrap_or_default());
        let (chart, flag) = match self {
            Self::Routing => (set, "--traffic-routing".to_owned()),
            Self::Istio => (set, "--istio".to_owned()),
            Self::Custom(group, plural) => (
                format!(
                    "add {{apiGroup: {group}, resource: {plural}}} to the chart value \
                     trafficRouting.customKinds"
                ),
                format!("--custom-kind {plural}.{group}"),
            ),
        };
        format!("{chart}, or apply the output of `sluice install {flag}`")
    }
}
