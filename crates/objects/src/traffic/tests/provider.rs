//! A provider for a made-up kind, which the router knows by the trait alone.

use engine::traffic::{NetworkRef, Routing, Split, Targets};
use resources::rollout::traffic::kinds::NetworkKind;
use serde_json::{Value, json};

use super::{Site, object, routing};
use crate::traffic::providers::Provider;
use crate::traffic::{Change, Objects, Part, Router, Share, remove};

/// Its `spec.canary` is the weight.
const KIND: NetworkKind = NetworkKind {
    api_version: "mesh.example/v1",
    kind: "Fork",
    plural: "forks",
    served: &["/apis/mesh.example/v1"],
    definition: Some("forks.mesh.example"),
};

pub(in crate::traffic) struct Mesh;

impl Provider for Mesh {
    fn objects(&self, targets: &Targets) -> Vec<Part> {
        let named = targets.references.iter().enumerate();
        let ours = named.filter(|(_, it)| KIND.is(&it.api_version, &it.kind));
        ours.map(|(index, _)| Part::Custom(&KIND, index)).collect()
    }

    fn restored(&self, router: &Router<'_>, part: Part) -> Option<Value> {
        let mut fork = router.get(part)?.clone();
        remove(&mut fork["spec"], "canary");
        Some(fork)
    }

    fn routed(&self, router: &Router<'_>, part: Part, share: &Share) -> Option<Value> {
        let mut fork = self.restored(router, part)?;
        fork["spec"]["canary"] = share.weight?.into();
        Some(fork)
    }

    fn found(&self, router: &Router<'_>, part: Part) -> Option<Split> {
        Some(Split::share(router.get(part)?["spec"]["canary"].as_u64()?.try_into().ok()?))
    }

    fn obstacle(&self, router: &Router<'_>, steps: &[Option<Split>]) -> Option<(Part, String)> {
        let part = *self.objects(router.targets).first()?;
        let matches = steps.iter().flatten().any(|it| it.weight.is_none());
        matches.then(|| (part, "has only weights; remove the matches".to_owned()))
    }
}

#[test]
fn a_new_provider_is_checked_routed_and_restored() {
    let Site { rollout, mut objects } = Site::with_route(&json!([]), &json!([{"traffic": "20%"}]));
    let fork = NetworkRef {
        api_version: KIND.api_version.into(),
        kind: KIND.kind.into(),
        name: "shop".into(),
    };
    let targets = Targets { service: "web".into(), references: vec![fork], ..Targets::default() };
    let (part, split) = (Part::Custom(&KIND, 0), Some(Split::share(20)));
    assert_eq!(part.collection("shop"), "/apis/mesh.example/v1/namespaces/shop/forks");
    let problem = |objects: &Objects| {
        let router = Router { rollout: &rollout, targets: &targets, objects };
        router.problem(&[split]).map(|it| it.message)
    };
    assert!(problem(&objects).unwrap().starts_with("Fork shop does not exist"));

    let own = object("shop", &json!({"service": "web"}));
    objects.insert(part, own.clone());
    assert_eq!(problem(&objects), None);
    for wanted in [routing(split), Routing::default()] {
        let router = Router { rollout: &rollout, targets: &targets, objects: &objects };
        let write = router.writes(&wanted).into_iter().find(|it| it.part == part).unwrap();
        let Change::Patch(patch) = write.change else { panic!("not a patch") };
        json_patch::merge(objects.get_mut(&part).unwrap(), &patch);
        let router = Router { rollout: &rollout, targets: &targets, objects: &objects };
        assert_eq!(router.found().split, wanted.split);
    }
    assert_eq!(objects[&part], own);
}
