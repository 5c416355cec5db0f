//! Kubernetes clients from kubeconfigs, by kubectl's rules.
//!
//! [`Connection::open`] reads a [`ConfigSource`] into a `profile`: the `route` to an API server, and the
//! `user` who logs in there. The client's requests pass through `renewal`, which gets credentials
//! when they are needed, and sends them over a `transport`.
//!
//! kube parses the file, but neither runs plug-ins nor words errors: its errors quote commands,
//! their output and the file. An [`Error`] never holds a secret.
//!
//! Every client for a cluster comes from here, so any layer may show these errors.

mod connection;
mod credentials;
mod environment;
mod error;
mod options;
mod plugin;
mod profile;
mod proxy;
mod renewal;
mod shown;
mod source;
mod transport;
mod user;

pub use connection::Connection;
pub use environment::Environment;
pub use error::{Error, PluginFault, Problem};
pub use options::{Mode, Options};
pub use source::ConfigSource;
