//! Scenarios of the group `rollouts.kruise.io`, one file a theme.

pub(crate) mod abort;
pub(crate) mod applies;
pub(crate) mod blue_green;
pub(crate) mod causes;
pub(crate) mod changes;
pub(crate) mod containers;
pub(crate) mod failing;
pub(crate) mod health;
pub(crate) mod kruise;
pub(crate) mod kstatus;
pub(crate) mod metadata;
pub(crate) mod kruise_versions;
pub(crate) mod min_ready;
pub(crate) mod min_ready_floor;
pub(crate) mod mishaps;
pub(crate) mod own_settings;
pub(crate) mod protection;
pub(crate) mod release;
pub(crate) mod restore;
pub(crate) mod scaled;
pub(crate) mod scaled_down;
pub(crate) mod surplus;
pub(crate) mod shapes;
pub(crate) mod standstill;
pub(crate) mod steps;
pub(crate) mod users;
