//! Releases that route traffic, in each style and through each provider. No request may meet an empty Service.

mod network;
mod run;
mod script;

pub use run::run_script;
pub use script::{Provider, Script, Style};
