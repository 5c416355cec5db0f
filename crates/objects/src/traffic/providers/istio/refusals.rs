//! What keeps Istio's objects from routing the steps.

use engine::reason::Reason;
use engine::traffic::{Routing, Split};
use resources::rollout::traffic::kinds::{DESTINATION_RULE, VIRTUAL_SERVICE};
use serde_json::Value;

use super::mesh::{Mesh, name};
use crate::labels::Labels;
use crate::traffic::istio::destination_rule::MAX_SUBSET_NAME;
use crate::traffic::review::{Review, Surroundings, Workload};
use crate::traffic::service::Selector;
use crate::traffic::{Part, generated, istio, items, text};

impl Mesh<'_> {
    pub(super) fn obstacle(&self, steps: &[Option<Split>]) -> Option<(Part, String)> {
        let of_step = |(split, step): (&Option<Split>, u32)| {
            let (part, why) = self.obstacle_to((*split)?)?;
            Some((part, format!("cannot route step {step}: it {why}")))
        };
        self.routes()
            .find_map(|(part, live)| Some((part, self.obstacle_in(live)?)))
            .or_else(|| self.stray_reference())
            .or_else(|| self.obstacle_to_subsets())
            .or_else(|| steps.iter().zip(1..).find_map(of_step))
    }

    /// The subsets through which the user's rules lead to the Service; an empty name for the whole host.
    pub(super) fn routed_subsets(&self, live: &Value) -> Vec<String> {
        let own = self.read(live).own;
        let all = istio::rules(&own).flat_map(istio::serving).filter(|it| self.sides.is_stable(it));
        all.map(|it| istio::subset(it).to_owned()).collect()
    }

    fn obstacle_in(&self, live: &Value) -> Option<String> {
        let (service, policies) = (&self.sides.stable, self.policies());
        if let Some(rival) = self.rival(live) {
            return Some(format!(
                "routes Service {service} for a release of {rival}; let that end, or if that is \
                 gone, replace the VirtualService with your own manifest"
            ));
        }
        let of_subset = |subset: &String| match subset.as_str() {
            // A rule of Sluice's alone would hide one with a wildcard, and so its TLS mode.
            "" if self.by_subsets() && !policies.iter().any(|it| it.covers(live)) => Some(format!(
                "needs subsets of Service {service}, which has no DestinationRule for all clients \
                 in this namespace; create one with `host: {service}`"
            )),
            "" => None,
            _ if policies.iter().all(|it| it.subset(subset).is_none()) => Some(format!(
                "names the subset {subset}, which no DestinationRule with `host: {service}` in this \
                 namespace defines; define it in one"
            )),
            _ if self.by_subsets() && subset.len() > MAX_SUBSET_NAME => Some(format!(
                "names the subset {subset}; shorten that name to {MAX_SUBSET_NAME} characters"
            )),
            _ => None,
        };
        istio::unusable(&self.read(live).own, &self.sides)
            .or_else(|| self.routed_subsets(live).iter().find_map(of_subset))
    }

    /// A named object that has nothing to do with the Service.
    fn stray_reference(&self) -> Option<(Part, String)> {
        let istio::Sides { namespace, stable, canary } = &self.sides;
        let namespace = if namespace.is_empty() { "NAMESPACE" } else { namespace };
        let hosts = format!("{stable} or {stable}.{namespace}.svc.cluster.local");
        for part in self.named(&VIRTUAL_SERVICE) {
            let root = self.router.get(part)?;
            let is_below = |it: &Value| it == root || !istio::parents(root, name(it)).is_empty();
            if !self.routes().any(|(_, it)| is_below(it) && !self.routed_subsets(it).is_empty()) {
                let remedy = self.similar_host(root).map_or("add one".to_owned(), |host| {
                    format!("it has {host}, so correct that host, or release in its namespace")
                });
                let why = format!(
                    "has no rule, and no delegate in this namespace, that sends requests to the \
                     host {hosts}; {remedy}"
                );
                return Some((part, why));
            }
        }
        let targets = self.router.targets;
        let has_route = targets.has_gateway()
            || targets.ingress.is_some()
            || self.named(&DESTINATION_RULE).count() < targets.references.len();
        self.named(&DESTINATION_RULE).find_map(|part| {
            // A TrafficRouting may leave the rules to the user, but a Rollout waits for its share.
            if !has_route && self.router.owner.rollout().is_some() {
                let why = "routes no request; name a VirtualService in customNetworkRefs too";
                return Some((part, why.to_owned()));
            }
            let host = &self.router.get(part)?["spec"]["host"];
            let fits = text(host).starts_with('*')
                || canary.iter().chain([stable]).any(|it| self.sides.is_host(host, it));
            (!fits).then(|| (part, format!("is for the host {host}; name one for {hosts}")))
        })
    }

    /// A destination that begins with the Service's name, but is another host to Istio.
    fn similar_host<'a>(&self, route: &'a Value) -> Option<&'a str> {
        let service = self.sides.stable.as_str();
        istio::rules(route)
            .flat_map(istio::serving)
            .map(|it| &it["destination"]["host"])
            .filter(|host| !self.sides.is_host(host, service))
            .map(text)
            .find(|host| host.split('.').next() == Some(service))
    }

    fn obstacle_to_subsets(&self) -> Option<(Part, String)> {
        let (router, selector) =
            (self.router, self.router.selector().filter(|_| self.by_subsets())?);
        let is_for_sidecars = |(_, route): (Part, &Value)| match items(&route["spec"]["gateways"]) {
            [] => !items(&route["spec"]["hosts"]).is_empty(),
            all => all.iter().any(|it| it == istio::merging::MESH),
        };
        if router.get(Part::Service)?["spec"]["clusterIP"] == "None"
            && self.routes().any(is_for_sidecars)
        {
            let why = "is headless, so sidecars keep the Pod that the client chose and ignore subsets; \
                       route through a Service with a cluster IP";
            return Some((Part::Service, why.to_owned()));
        }
        let mut patched = router.owner.canary_labels().into_iter();
        if let Some((key, _)) =
            patched.find(|(key, new)| selector.get(key).is_some_and(|it| it != new))
        {
            let why = format!(
                "selects by the label {key}, which patchPodTemplateMetadata changes, so no subset \
                 can reach the new Pods; patch another label, or remove disableGenerateCanaryService"
            );
            return Some((Part::Service, why));
        }
        router.of_kind(&DESTINATION_RULE).find_map(|(part, rule)| {
            let rival = generated::owner_id(rule).filter(|it| *it != router.owner.id())?;
            let why = format!("has the subsets of a release of {rival}; let that end");
            self.sides.is_host(&rule["spec"]["host"], &self.sides.stable).then_some((part, why))
        })
    }

    fn obstacle_to(&self, split: Split) -> Option<(Part, String)> {
        split.rules_of?;
        let (service, routing) =
            (&self.sides.stable, Routing { split: Some(split), ..Routing::default() });
        let mut takes_effect = self.router.share(split).rules.matches.is_empty();
        for (part, live) in self.routes() {
            let mut route = self.with_routing(live, &routing);
            takes_effect |= istio::rules(&route.render()).any(|it| self.sides.is_copy(it));
            if let Some(why) = route.releases.remove(service).and_then(|it| it.failure) {
                return Some((part, why));
            }
        }
        let why = format!(
            "has no http rule that a matching request could take to Service {service}; change the \
             matches, or give the step a share"
        );
        self.named(&VIRTUAL_SERVICE).next().filter(|_| !takes_effect).map(|part| (part, why))
    }

    /// Holds the user's subsets against the Pods.
    pub(super) fn review_subsets(&self, around: &Surroundings<'_>, review: &mut Review) {
        let Some(Workload { title, spec, pods, .. }) = &around.workload else { return };
        let (label, of_service) = (self.router.label(), self.router.selector().unwrap_or_default());
        let routed = Vec::from_iter(self.routes().flat_map(|(_, it)| self.routed_subsets(it)));
        let template = &spec["template"]["metadata"]["labels"];
        let pin = routed.iter().any(|it| !it.is_empty()).then(|| self.router.found().pin).flatten();
        let pinned = Vec::from_iter(
            pods.iter().filter(|it| pin.is_some() && it.get(label) == pin.as_deref()),
        );
        for subset in self.policies().iter().flat_map(|it| &it.subsets) {
            let labels: Selector =
                serde_json::from_value(subset["labels"].clone()).unwrap_or_default();
            let selects = |pod: &Labels| pod.include(&labels) && pod.include(&of_service);
            let is_routed = routed.iter().any(|it| subset["name"] == **it);
            let subset =
                format!("the subset {} of Service {}", text(&subset["name"]), self.sides.stable);
            // A chart that takes the label from the version changes the subset together with the template.
            let lacks_old = match pinned.is_empty() {
                true => {
                    labels.iter().all(|(key, value)| template[key] == *value)
                        && !pods.is_empty()
                        && !pods.iter().any(|it| selects(it))
                }
                false => !pinned.iter().any(|it| selects(it)),
            };
            if is_routed && lacks_old {
                review.misfit.get_or_insert(format!(
                    "{subset} selects none of the old Pods of {title}, so its requests fail now; remove \
                     the labels that differ between versions from the DestinationRule"
                ));
            }
            let Some(member) = pods.iter().find(|it| selects(it)) else {
                // The pin of a Service also empties the subsets that other VirtualServices name.
                let is_emptied =
                    !self.by_subsets() && around.other_pods.iter().any(|it| selects(it.1));
                if (is_routed || is_emptied) && !pods.is_empty() {
                    let remedy = match is_routed {
                        true => "correct its labels",
                        false => "set disableGenerateCanaryService",
                    };
                    review.misfit.get_or_insert(format!(
                        "{subset} selects no Pod of {title}, so its requests would fail during a \
                         release; {remedy}, or give each workload its own Service"
                    ));
                }
                continue;
            };
            if !is_routed {
                continue;
            }
            // Any other label that the template lacks may come from a controller or a webhook.
            let is_dropped =
                |key: &str| key == label || ["version", "app.kubernetes.io/version"].contains(&key);
            let outdated = labels.iter().find(|(key, old)| {
                template.get(key).map_or_else(|| is_dropped(key), |it| it != *old)
            });
            review.refusals.extend(outdated.map(|(key, value)| {
                format!(
                    "{subset} selects {key}={value}, which the new Pods of {title} lack, so it would \
                     be empty after the release; remove that label from the DestinationRule"
                )
            }));
            if pods.iter().any(|it| it.get(label) == member.get(label) && !selects(it)) {
                let words = format!(
                    "{subset} selects only some Pods of {title}, but its share goes to all new \
                     ones; if they differ in role, give each role its own Service"
                );
                review.warn(Reason::PartialSubset, Some(words));
            }
        }
    }
}
