//! Flag values that several commands share.

mod address;
pub mod go;

pub use address::Address;
