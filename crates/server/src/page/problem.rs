//! Shows a refusal or an error as a page.

use askama::Template;
use axum::Extension;
use axum::extract::Request;
use axum::middleware::Next;
use axum::response::{IntoResponse, Redirect, Response};
use release::ErrorCode;

use super::fields::{FormFields, PageUrl};
use super::frame::render;
use super::sign_in::FORM_LOST;
use crate::Problem;
use crate::http::RequestId;

#[derive(Template)]
#[template(path = "problem.html")]
struct ProblemScreen<'a> {
    problem: &'a Problem,
    request_id: String,
    /// The form that was sent, to send it again.
    submitted: Option<FormFields>,
    release_path: Option<&'a str>,
}

/// The page for a request that reached no screen.
pub(crate) fn problem_page(
    problem: &Problem,
    RequestId(request_id): RequestId,
) -> Result<Response, Problem> {
    render(&ProblemScreen { problem, request_id, submitted: None, release_path: None })
}

/// A middleware, so that handlers and extractors fail just as those of the API do.
pub(super) async fn as_page(
    Extension(RequestId(request_id)): Extension<RequestId>,
    request: Request,
    next: Next,
) -> Result<Response, Problem> {
    let (parts, body) = request.into_parts();
    // The server's own middleware has read the body and limited its size.
    let body = axum::body::to_bytes(body, usize::MAX).await.unwrap_or_default();
    let (url, posted) = (PageUrl::of(&parts.uri), !parts.method.is_safe());
    let response = next.run(Request::from_parts(parts, body.clone().into())).await;
    let Some(problem) = response.extensions().get::<Problem>() else { return Ok(response) };

    let parent = url.path.rsplit_once('/').map(|(parent, _)| parent);
    let release_path = parent.filter(|parent| parent.starts_with("/releases/"));
    if problem.code == ErrorCode::SignInRequired {
        let next = release_path.map_or_else(|| url.to_string(), str::to_owned);
        let query =
            FormFields::default().and("next", [next]).and("error", posted.then_some(FORM_LOST));
        let sign_in = PageUrl { path: "/sign-in".to_owned(), query };
        return Ok(Redirect::to(&sign_in.to_string()).into_response());
    }
    if response.status().is_server_error() {
        tracing::error!(request_id, "{}", problem.detail);
    }
    let submitted = posted.then(|| FormFields::parse(&body));
    let page = render(&ProblemScreen { problem, request_id, submitted, release_path })?;
    Ok((response.status(), page).into_response())
}
