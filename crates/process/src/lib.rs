//! What every long-running command needs: logs, signals, shutdown, an HTTP server with TLS, `/metrics`,
//! parsers for flag values, and a check of the proxy variables.

mod connections;
pub mod drain;
pub mod flags;
pub mod http_server;
pub mod logs;
pub mod metrics;
pub mod open_files;
pub mod proxy;
pub mod signals;
pub mod tls;
