//! Problems as responses, and the page that explains their codes.

use axum::Extension;
use axum::response::{Html, IntoResponse, Response};
use http::{HeaderValue, Method, StatusCode, Uri, header};
use release::ErrorCode;

use super::text::json;
use crate::Problem;

pub(super) const PROBLEM_JSON: &str = "application/problem+json";

/// The middleware adds the body, because it knows the request's id.
impl IntoResponse for Problem {
    fn into_response(self) -> Response {
        let status = StatusCode::from_u16(self.status).unwrap_or(StatusCode::INTERNAL_SERVER_ERROR);
        (status, Extension(self)).into_response()
    }
}

pub(super) fn write_body(response: &mut Response, request_id: &str) {
    let Some(mut problem) = response.extensions_mut().remove::<Problem>() else { return };
    request_id.clone_into(&mut problem.request_id);
    if problem.status >= 500 {
        tracing::error!(request_id, "{}", problem.detail);
    }
    let headers = response.headers_mut();
    headers.remove(header::CONTENT_LENGTH);
    let mut set = |name, value| drop(headers.insert(name, HeaderValue::from_static(value)));
    set(header::CONTENT_TYPE, PROBLEM_JSON);
    match problem.status {
        401 => set(header::WWW_AUTHENTICATE, "Bearer realm=\"sluice\""),
        429 => set(header::RETRY_AFTER, "60"),
        503 => set(header::RETRY_AFTER, "5"),
        _ => {}
    }
    *response.body_mut() = json(&problem).into();
}

pub(super) fn internal() -> Problem {
    Problem::new(ErrorCode::Internal, "The server failed while handling the request.")
        .with_remedy(advice(ErrorCode::Internal))
}

pub(crate) fn is_of_api(uri: &Uri) -> bool {
    uri.path().split('/').find(|part| !part.is_empty()) == Some("v1")
}

pub(crate) fn not_found(uri: &Uri) -> Problem {
    let remedy =
        if is_of_api(uri) { "/openapi.json lists the routes." } else { "Check the address." };
    Problem::new(ErrorCode::NotFound, format!("There is nothing at {}.", uri.path()))
        .with_remedy(remedy)
}

pub(super) async fn method_not_allowed(method: Method, uri: Uri) -> Problem {
    Problem::new(ErrorCode::MethodNotAllowed, format!("{} does not take {method}.", uri.path()))
        .with_remedy(advice(ErrorCode::MethodNotAllowed))
}

/// The page that a problem's `type` links to.
pub(super) async fn explain() -> Html<String> {
    let sections = ErrorCode::ALL.iter().map(|&code| {
        let (status, title, advice) = (code.status(), code.title(), advice(code));
        format!("<h2 id=\"{code}\">{code} ({status})</h2>\n<p>{title}. {advice}</p>\n")
    });
    Html(format!(
        "<!doctype html>\n<html lang=\"en\">\n\
         <meta name=\"viewport\" content=\"width=device-width\">\n\
         <title>Error codes · Sluice</title>\n<main>\n<h1>Error codes</h1>\n{}</main>\n</html>\n",
        sections.collect::<String>()
    ))
}

fn advice(code: ErrorCode) -> &'static str {
    use ErrorCode::*;
    match code {
        Unreadable => "Send one JSON object, in UTF-8.",
        SignInRequired => "The token or session is missing, expired or revoked.",
        RoleMissing => "GET /v1/me lists your roles, and the remedy says whom to ask.",
        CrossSite => "A browser may only send changes from this server's own page.",
        ClusterRefused => "Grant what the message names to the account that Sluice uses there.",
        NotFound => "It does not exist, or your roles do not let you see it.",
        MethodNotAllowed => "Use a method from the Allow header.",
        PlanChanged => "Review the new plan in the response, and launch with its hash.",
        ReleaseInTheWay => "Finish the other release, or launch with supersede.",
        VersionTaken => "A version never changes, so give this build another name.",
        PhaseChanged | VersionChanged | WorkloadChanged | RolloutChanged | PreconditionFailed => {
            "Read it again before you decide."
        }
        NothingReached => "Promote once a cluster is waiting.",
        ClusterFailed => "Retry, roll back or cancel that cluster first.",
        RollingBack => "Wait for the rollback, or launch another version.",
        AlreadyPaused | NotPaused => "Somebody may have been faster; its events say who.",
        NoEarlierVersion => "Launch a version that works, or cancel.",
        NotLatest => "Roll back the newer release, or launch the version you want.",
        RanBefore => "Name the cluster in the request, or launch the version you want.",
        NotOwner => "The service was retired there, or the workload is somebody else's.",
        NotFailed => "The release's reason says what it waits for.",
        Frozen => "Wait for its end, or send passFreeze with a note.",
        FreezeOver => "The releases that it held go on with resume.",
        NotApplicable => "The rollout's offers say what applies.",
        BelongsToRelease => "Use the verbs of that release.",
        Finished => "Launch a new one.",
        TooLarge => "A body may have 1 MiB.",
        UnknownHost => "Use the server's public address, or add the name to --allowed-hosts.",
        InvalidRequest => "The list of errors points to the field.",
        InvalidBedrock => "The list of errors has the line, the column and what to write.",
        NoteRequired => "Say why you skip a phase or pass a freeze.",
        PodSecurityExceeded => "Change the listed fields, or the stage's podSecurity setting.",
        KeyReused => "Use a new key for each new request.",
        TooManyRequests => "Wait for as long as Retry-After says.",
        ClusterUnavailable => "Read the rollout again when the cluster answers.",
        StoreUnavailable => "Send the request again, with the same idempotency key.",
        Internal => "Search the server's log for the request id.",
    }
}
