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
    subject: Option<Subject<'a>>,
}

/// The release or rollout that an address is a part of.
#[derive(Clone, Copy)]
struct Subject<'a> {
    noun: &'static str,
    path: &'a str,
}

impl<'a> Subject<'a> {
    fn of(path: &'a str) -> Option<Self> {
        let (noun, segments) = match path.split('/').nth(1)? {
            "releases" => ("release", 2),
            "rollouts" => ("rollout", 5),
            _ => return None,
        };
        let (end, _) = path.match_indices('/').nth(segments)?;
        Some(Self { noun, path: &path[..end] })
    }
}

/// The page for a request that reached no screen.
pub(crate) fn problem_page(
    problem: &Problem,
    RequestId(request_id): RequestId,
) -> Result<Response, Problem> {
    render(&ProblemScreen { problem, request_id, submitted: None, subject: None })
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

    let subject = Subject::of(&url.path);
    if problem.code == ErrorCode::SignInRequired {
        // A verb is decided anew after a sign-in. A link to a Pod leads to the Pod.
        let parent = url.path.rsplit_once('/').map(|(parent, _)| parent);
        let verb_of = subject.map(|it| it.path).filter(|path| Some(*path) == parent);
        let next = verb_of.map_or_else(|| url.to_string(), str::to_owned);
        let query =
            FormFields::default().and("next", [next]).and("error", posted.then_some(FORM_LOST));
        let sign_in = PageUrl { path: "/sign-in".to_owned(), query };
        return Ok(Redirect::to(&sign_in.to_string()).into_response());
    }
    if response.status().is_server_error() {
        tracing::error!(request_id, "{}", problem.detail);
    }
    let submitted = posted.then(|| FormFields::parse(&body));
    let page = render(&ProblemScreen { problem, request_id, submitted, subject })?;
    Ok((response.status(), page).into_response())
}
