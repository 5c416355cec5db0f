//! The HTTP client for everything but Kubernetes.
//!
//! A [`Client`] sends requests over the network, or straight into a tower service, so that tests can run fakes
//! in virtual time. [`Secret`] and [`signature`] authenticate requests.

mod allow;
mod client;
mod error;
mod guard;
mod network;
mod roots;
mod secret;
pub mod signature;
pub mod text;

pub use allow::AllowedHost;
pub use client::{Chunks, Client, read};
pub use error::{Error, excerpt};
pub use network::Connection;
pub use roots::ExtraRoots;
pub use secret::{Secret, SecretError};
