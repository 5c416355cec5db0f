//! What is known of the Node under a Pod.

/// The state of a Pod's Node, from the Node itself or else from what the Pod shows.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum NodeState {
    /// Nothing is known against it.
    #[default]
    Healthy,
    /// It runs its Pods and takes no new ones, as during a drain.
    Cordoned,
    /// Its kubelet reports that it is not ready.
    NotReady,
    /// Its kubelet is silent, or it was deleted.
    Unreachable,
    /// It cannot be read, and its kubelet has yet to start or stop the Pod.
    Unconfirmed,
    /// The scheduler finds none, although the Pod's template asks for nothing new.
    NoneFits,
}

impl NodeState {
    /// Whether the Node is known to start and stop no Pod.
    pub fn is_down(self) -> bool {
        matches!(self, Self::NotReady | Self::Unreachable)
    }
}
