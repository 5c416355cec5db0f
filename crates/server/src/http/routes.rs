//! The operations of the API. A route can't be added without describing it.

use axum::{Json, Router};
use release::model::{
    AuditPage, CallbackRequest, CallerView, ClusterView, FreezeView, LaunchPlan, LaunchRequest,
    LiftRequest, Listing, NewFreeze, NewToken, Overview, PodGrid, PodReport, ReleaseChanges,
    ReleaseEvent, ReleaseView, RetireRequest, Retirement, RolloutDetail, RolloutList,
    RolloutOutcome, RolloutRequest, ServiceView, TokenView, VerbRequest, VerbResponse,
    VersionRequest, VersionView, WorkloadView,
};
use serde_json::Value;

use super::audit::{self, NDJSON};
use super::openapi::{self, Operation};
use super::stream::EVENT_STREAM;
use super::{Server, changes, errors, freezes, reads, rollouts};

pub(super) fn router() -> Router<Server> {
    operations().into_iter().fold(Router::new(), |router, operation| operation.add_to(router))
}

pub(super) fn operations() -> Vec<Operation> {
    [of_releases(), of_rollouts(), of_freezes(), of_the_server()].into_iter().flatten().collect()
}

fn of_releases() -> Vec<Operation> {
    vec![
        Operation::post("/v1/releases", changes::launch)
            .named(
                "launch",
                "Plan a launch (200), or launch with the plan's hash (201; a repeat 200)",
            )
            .headers(&["Idempotency-Key"])
            .takes::<LaunchRequest>()
            .returns::<LaunchPlan>(200)
            .returns::<ReleaseView>(200)
            .returns::<ReleaseView>(201),
        Operation::post("/v1/releases/{id}/{verb}", changes::verb)
            .named("applyVerb", "Promote, pause, resume, roll back, retry or cancel a release")
            .headers(&["Idempotency-Key", "If-Match"])
            .takes::<VerbRequest>()
            .returns::<VerbResponse>(200),
        Operation::get("/v1/releases", reads::releases)
            .named("listReleases", "List releases, newest first")
            .query("q service stage cluster state by commit since needsYou limit pageToken wait")
            .returns::<Listing<ReleaseView>>(200),
        Operation::get("/v1/releases/{id}", reads::release)
            .named("getRelease", "Read a release, and what the caller may do with it")
            .query("wait")
            .returns::<ReleaseView>(200)
            .returns_text("text/plain"),
        Operation::get("/v1/releases/{id}/changes", reads::changes)
            .named("getChanges", "Read what a release's plan said that it would change")
            .returns::<ReleaseChanges>(200),
        Operation::get("/v1/releases/{id}/targets/{cluster}/pods", reads::pods)
            .named("getPods", "Read the Pods of a release in one cluster")
            .query("nodes")
            .returns::<PodGrid>(200),
        Operation::get("/v1/releases/{id}/targets/{cluster}/pods/{pod}", rollouts::release_pod)
            .named("getReleasePod", "Read the Events and the last log lines of a release's Pod")
            .query("container")
            .returns::<PodReport>(200),
        Operation::get("/v1/overview", reads::overview)
            .named("getOverview", "Read what runs where, and what needs a person")
            .query("q service stage cluster show limit pageToken")
            .returns::<Overview>(200),
        Operation::get("/v1/workloads", reads::workloads)
            .named("listWorkloads", "List the workloads of services in each cluster")
            .query("service stage cluster limit pageToken")
            .returns::<Listing<WorkloadView>>(200),
        Operation::get("/v1/services", reads::services)
            .named("listServices", "List services with their stages and clusters")
            .query("q stage limit pageToken")
            .returns::<Listing<ServiceView>>(200),
        Operation::post("/v1/services/{service}/retire", changes::retire)
            .named("retireService", "Retire a service or one of its stages; its Pods keep running")
            .headers(&["Idempotency-Key"])
            .takes::<RetireRequest>()
            .returns::<Retirement>(200),
        Operation::get("/v1/clusters", reads::clusters)
            .named("listClusters", "List clusters, and whether they answer")
            .query("q stage limit pageToken")
            .returns::<Listing<ClusterView>>(200),
        Operation::get("/v1/versions", reads::versions)
            .named("listVersions", "List versions, newest first")
            .query("q service limit pageToken")
            .returns::<Listing<VersionView>>(200),
        Operation::get("/v1/versions/{service}/{name}", reads::version)
            .named("getVersion", "Read a version with its bedrock.yaml")
            .returns::<VersionView>(200),
        Operation::post("/v1/versions", changes::register_version)
            .named("registerVersion", "Register a build (201), unless it is known (200)")
            .headers(&["Idempotency-Key"])
            .takes::<VersionRequest>()
            .returns::<VersionView>(200)
            .returns::<VersionView>(201),
        Operation::get("/v1/events", reads::events)
            .named("listEvents", "List events, or follow them as server-sent events")
            .query("after release service stage limit pageToken")
            .headers(&["Last-Event-ID"])
            .returns::<Listing<ReleaseEvent>>(200)
            .returns_text(EVENT_STREAM),
        Operation::post("/v1/stages/{stageId}/callback", changes::callback)
            .named("reportAttempt", "Report the end of an attempt, as an operator")
            .secured_by(&["token", "signature"])
            .takes::<CallbackRequest>(),
    ]
}

fn of_rollouts() -> Vec<Operation> {
    vec![
        Operation::get("/v1/rollouts", rollouts::list)
            .named("listRollouts", "List rollouts, whoever made them; the urgent ones first")
            .query("q cluster namespace activity needsYou limit pageToken")
            .returns::<RolloutList>(200),
        Operation::get("/v1/rollouts/{cluster}/{namespace}/{kind}/{name}", rollouts::read)
            .named("getRollout", "Read a rollout, and what the caller may do with it")
            .returns::<RolloutDetail>(200),
        Operation::post("/v1/rollouts/{cluster}/{namespace}/{kind}/{name}/{action}", rollouts::act)
            .named("changeRollout", "Approve, pause, resume, retry, roll back, or skip checks")
            .headers(&["Idempotency-Key"])
            .takes::<RolloutRequest>()
            .returns::<RolloutOutcome>(200),
        Operation::get(
            "/v1/rollouts/{cluster}/{namespace}/{kind}/{name}/pods/{pod}",
            rollouts::pod,
        )
        .named("getRolloutPod", "Read the Events and the last log lines of a rollout's Pod")
        .query("container")
        .returns::<PodReport>(200),
    ]
}

fn of_freezes() -> Vec<Operation> {
    vec![
        Operation::get("/v1/freezes", freezes::list)
            .named(
                "listFreezes",
                "List the freezes in force or to come; with since, also past ones",
            )
            .query("service stage since limit pageToken")
            .returns::<Listing<FreezeView>>(200),
        Operation::post("/v1/freezes", freezes::create)
            .named("createFreeze", "Freeze a stage, or some services in it")
            .headers(&["Idempotency-Key"])
            .takes::<NewFreeze>()
            .returns::<FreezeView>(201),
        Operation::get("/v1/freezes/{freeze}", freezes::read)
            .named("getFreeze", "Read a freeze")
            .returns::<FreezeView>(200),
        Operation::post("/v1/freezes/{freeze}/lift", freezes::lift)
            .named("liftFreeze", "End a freeze early; what it held then needs a resume")
            .headers(&["Idempotency-Key", "If-Match"])
            .takes::<LiftRequest>()
            .returns::<FreezeView>(200),
    ]
}

fn of_the_server() -> Vec<Operation> {
    vec![
        Operation::get("/v1/audit", audit::list)
            .named("listAudit", "List or export the audit trail")
            .query("q by service stage release since outcome limit pageToken export")
            .returns::<AuditPage>(200)
            .returns_text(NDJSON),
        Operation::get("/v1/me", reads::me)
            .named("getCaller", "Read the caller's name and roles")
            .returns::<CallerView>(200),
        Operation::get("/v1/tokens", reads::tokens)
            .named("listTokens", "List API tokens")
            .query("limit pageToken")
            .returns::<Listing<TokenView>>(200),
        Operation::post("/v1/tokens", changes::create_token)
            .named("createToken", "Create an API token")
            .headers(&["Idempotency-Key"])
            .takes::<NewToken>()
            .returns::<TokenView>(201),
        Operation::delete("/v1/tokens/{id}", changes::revoke_token)
            .named("revokeToken", "Revoke an API token"),
        Operation::get("/v1/schemas/bedrock.json", async || Json(bedrock::schema()))
            .named("getBedrockSchema", "Read the JSON Schema of bedrock.yaml")
            .secured_by(&[])
            .returns::<Value>(200),
        Operation::get("/openapi.json", async || Json(&*openapi::DOCUMENT))
            .named("getOpenApi", "Read this document")
            .secured_by(&[])
            .returns::<Value>(200),
        Operation::get("/errors", errors::explain)
            .named("explainErrors", "Read what each error code means")
            .secured_by(&[])
            .returns_text("text/html"),
    ]
}
