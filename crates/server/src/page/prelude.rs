//! The methods that screens and their templates call on the API's types.

pub(super) use super::buttons::ReleaseButtons as _;
pub(super) use super::rollouts::RowText as _;
pub(super) use super::status::ReleaseText as _;
pub(super) use super::text::{
    ReasonText as _, StateStyle as _, TargetStyle as _, ThroughText as _, TimeText as _,
};
pub(super) use super::verb::VerbForm as _;
