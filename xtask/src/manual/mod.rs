//! The manual.

mod link_tests;
mod markdown;
