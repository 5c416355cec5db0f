//! Why a caller was not let in.

use std::error::Error;

use release::Refusal;

use crate::service::ServiceError;
use crate::store::StoreError;

/// The caller was refused, or could not be checked.
#[derive(Debug, thiserror::Error)]
pub(crate) enum AccessError {
    #[error(transparent)]
    Service(#[from] ServiceError),
    #[error("the keys of {issuer} can't be fetched")]
    NoKeys { issuer: String },
    #[error("sign-in at the identity provider failed")]
    Provider(#[source] Box<dyn Error + Send + Sync>),
    #[error("{cluster} can't review the token")]
    TokenReview { cluster: String, source: Box<dyn Error + Send + Sync> },
}

impl From<Refusal> for AccessError {
    fn from(refusal: Refusal) -> Self {
        Self::Service(refusal.into())
    }
}

impl From<StoreError> for AccessError {
    fn from(error: StoreError) -> Self {
        Self::Service(error.into())
    }
}
