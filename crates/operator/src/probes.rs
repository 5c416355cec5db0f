//! `/healthz` and `/readyz`.

use crate::ready::Readiness;
use axum::Router;
use axum::extract::State;
use axum::routing::get;
use http::StatusCode;

/// `/healthz` succeeds while the process is up. `/readyz` answers 503, with one line per pending
/// dependency, until the operator is ready.
pub(crate) fn health(readiness: Readiness) -> Router {
    Router::new()
        .route("/healthz", get(async || "ok\n"))
        .route("/readyz", get(readyz))
        .with_state(readiness)
}

async fn readyz(State(readiness): State<Readiness>) -> (StatusCode, String) {
    let waiting = readiness.waiting();
    if waiting.is_empty() {
        return (StatusCode::OK, "ok\n".to_owned());
    }
    let lines: String = waiting.iter().map(|line| format!("waiting for {line}\n")).collect();
    (StatusCode::SERVICE_UNAVAILABLE, lines)
}

#[cfg(test)]
mod tests {
    use super::*;
    use axum::body::{Body, to_bytes};
    use http::Request;
    use tower::ServiceExt;

    async fn got(router: Router, path: &str) -> (StatusCode, String) {
        let request = Request::get(path).body(Body::empty()).unwrap();
        let response = router.oneshot(request).await.unwrap();
        let status = response.status();
        let body = to_bytes(response.into_body(), 1 << 20).await.unwrap();
        (status, String::from_utf8(body.to_vec()).unwrap())
    }

    #[tokio::test]
    async fn readyz_lists_pending_dependencies() {
        let readiness = Readiness::default();
        let handle = readiness.wait_for("API server");
        handle.set_state("connection refused");
        let router = health(readiness);
        assert_eq!(
            got(router.clone(), "/readyz").await,
            (
                StatusCode::SERVICE_UNAVAILABLE,
                "waiting for API server: connection refused\n".to_owned()
            )
        );
        assert_eq!(got(router.clone(), "/healthz").await.0, StatusCode::OK);
        handle.release();
        assert_eq!(got(router, "/readyz").await, (StatusCode::OK, "ok\n".to_owned()));
    }
}
