//! Joins the API and the page, so that `http` need not know `page`.

use axum::response::{IntoResponse, Response};
use axum::{Extension, Router};
use http::{StatusCode, Uri};

use crate::http::{Dashboard, RequestId, Server, is_of_api, not_found};
use crate::page;

impl Server {
    /// The API and the page.
    pub fn router(&self) -> Router {
        self.api_with(page::router().fallback(unknown_path))
    }
}

impl Dashboard {
    /// The pages of rollouts, and their stream.
    pub fn router(&self) -> Router {
        self.guarded(page::dashboard_router().fallback(unknown_page))
    }
}

/// JSON under `/v1`, and a page elsewhere.
async fn unknown_path(id: Extension<RequestId>, uri: Uri) -> Response {
    if is_of_api(&uri) {
        return not_found(&uri).into_response();
    }
    unknown_page(id, uri).await
}

async fn unknown_page(Extension(id): Extension<RequestId>, uri: Uri) -> Response {
    let page = page::problem_page(&not_found(&uri), id);
    (StatusCode::NOT_FOUND, page).into_response()
}
