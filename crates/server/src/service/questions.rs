//! Gets a plan what the caches don't have yet.

use bedrock::{Bedrock, workload_name};
use futures::future::join3;
use release::Claim;
use release::decide::namespace::{Answers, Destination};
use release::decide::plan::StableTemplates;
use release::live::FleetCache;
use release::model::LaunchRequest;

use super::Releases;

impl Releases {
    /// Has the service's namespace watched, and then asks for what no watch keeps.
    pub(super) async fn ask_clusters(
        &self,
        request: &LaunchRequest,
        file: &Bedrock,
        claims: &[Claim],
    ) -> (StableTemplates, Answers) {
        // The plan words this refusal.
        let Ok((service, stage)) = file.stage(&request.service, &request.stage) else {
            return Default::default();
        };
        let (fleet, namespace) = (self.fleet(), service.namespace.as_deref());
        let destination = Destination {
            request,
            namespace,
            clusters: &stage.clusters,
            claims,
            settings: self.settings(),
            fleet: &FleetCache::new(),
        };
        let to_watch = Destination { fleet: &fleet.caches(), ..destination }.to_watch();
        fleet.watch_planned(to_watch).await;
        let questions = Destination { fleet: &fleet.caches(), ..destination }.questions();
        let workload = workload_name(&request.service, &request.stage);
        let answering = Destination { fleet: &fleet.caches(), ..destination }.answering();
        let checks = async {
            let Some(check) = &stage.orchestration.check else { return Default::default() };
            fleet.try_check(answering, &workload, &check.manifest()).await
        };
        let stable = fleet.stable_templates(request, namespace);
        let (stable, answers, checks) =
            join3(stable, fleet.answer(questions, &workload), checks).await;
        (stable, Answers { checks, ..answers })
    }
}
