//! The ways in which a Pod fails to start.

use crate::names::names;

names!(
    /// Why a Pod will not start by waiting. A failed probe is none of them: that is normal at first.
    PodFault {
        /// Its image cannot be pulled.
        ImageUnavailable,
        /// A container cannot be created, as when its Secret is missing.
        Misconfigured,
        /// A container ends, or cannot be run.
        Crashing,
        /// It fits no Node.
        Unschedulable,
        /// The API server refuses to create it.
        NotCreated,
    }
);

impl PodFault {
    /// The fault behind a reason that the kubelet or the scheduler gives.
    pub fn of_reason(reason: &str) -> Option<Self> {
        Some(match reason {
            "ErrImagePull" | "ImagePullBackOff" | "InvalidImageName" | "ErrImageNeverPull" => {
                Self::ImageUnavailable
            }
            "CreateContainerConfigError" | "CreateContainerError" => Self::Misconfigured,
            "CrashLoopBackOff" | "OOMKilled" | "Error" | "StartError" | "RunContainerError"
            | "ContainerCannotRun" | "PostStartHookError" => Self::Crashing,
            "Unschedulable" => Self::Unschedulable,
            _ => return None,
        })
    }
}
