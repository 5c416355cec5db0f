//! The limits of the release server. The manual lists them, with those of [`bedrock::limits`].

use std::time::Duration;

/// Bytes in a request's body.
pub const BODY_BYTES: usize = 1 << 20;
/// How long a body may take to arrive.
pub const BODY_TIME: Duration = Duration::from_secs(30);
/// A body beyond this is large.
pub const SMALL_BODY_BYTES: usize = 16 << 10;
/// Requests with a large body that one caller may have in progress.
pub const LARGE_BODIES: usize = 250;
/// The same, for all callers without a role together.
pub const LARGE_BODIES_WITHOUT_ROLE: usize = 20;
/// Characters in a note, a title or a field of `git`.
pub const TEXT_CHARACTERS: usize = 1000;

/// Characters in the reason of a freeze.
pub const FREEZE_REASON_CHARACTERS: usize = 200;
/// Services that one freeze names.
pub const FREEZE_SERVICES: usize = 100;
/// Freezes of one stage that are in force or still to come.
pub const FREEZES_PER_STAGE: usize = 100;
/// How many days a freeze may last, and how many ahead it may start.
pub const FREEZE_DAYS: u64 = 366;

/// Bytes of JSON in one cluster's objects. Kubernetes stores less by default.
pub const OBJECT_BYTES: usize = 2 << 20;
/// Bytes of JSON in all different objects of a launch, with those for its rollback.
pub const LAUNCH_BYTES: usize = 128 << 20;
/// Changed fields that a plan lists for one object in one cluster.
pub const LISTED_CHANGES: usize = 500;
/// Bytes of JSON in the changes that a release keeps.
pub const KEPT_CHANGES_BYTES: usize = 128 << 10;

/// Lines of a container's log that are shown.
pub const LOG_LINES: usize = 100;
/// Bytes in those lines.
pub const LOG_BYTES: usize = 32 << 10;
/// Events of a Pod that are shown.
pub const POD_EVENTS: usize = 20;

/// Files that are read or planned at once.
pub const WORKERS: usize = 2;
/// Reads of one caller that run at once.
pub const READS: usize = 8;
/// How long a request waits for earlier ones of its caller.
pub const TURN_TIME: Duration = Duration::from_secs(30);
/// Refusals of one caller that the audit trail takes in a minute.
pub const REFUSALS_PER_MINUTE: u32 = 60;
/// Characters in each text of a refusal's audit entry.
pub const REFUSAL_CHARACTERS: usize = 300;

/// Open connections, if the limit of open files allows as many.
pub const CONNECTIONS: usize = 10_000;
/// Open connections, however few files there are.
pub const FEWEST_CONNECTIONS: usize = 64;
/// Open files that are set aside for each watched namespace of a cluster: its watches, its probe and a write.
pub const FILES_PER_CLUSTER: usize = 8;
/// Open files that are set aside for the database, the probes and outgoing requests.
pub const SPARE_FILES: usize = 128;

/// How many connections fit a limit of open files.
pub fn connections(open_files: usize, clusters: usize) -> usize {
    let reserved = SPARE_FILES + FILES_PER_CLUSTER * clusters;
    open_files.saturating_sub(reserved).clamp(FEWEST_CONNECTIONS, CONNECTIONS)
}

/// How many of these connections may be event streams and long polls.
pub const fn streams(connections: usize) -> usize {
    connections / 2
}

/// How many of them one caller may hold.
pub const fn streams_per_caller(connections: usize) -> usize {
    streams(connections) / 5
}
