//! The status codes of a heartbeat response (`StreamsGroupHeartbeatResponse.Status`).

use klamm_wire::StrBytes;
use klamm_wire::messages::streams_group_heartbeat_response::Status;

/// The member runs an older topology than the group.
pub(super) const STALE_TOPOLOGY: i8 = 0;
/// Some source topics do not exist.
pub(super) const MISSING_SOURCE_TOPICS: i8 = 1;
/// Topics have inconsistent partition counts.
pub(super) const INCORRECTLY_PARTITIONED_TOPICS: i8 = 2;
/// Some internal topics do not exist yet.
pub(crate) const MISSING_INTERNAL_TOPICS: i8 = 3;
/// A member requested that the whole application shut down.
pub(super) const SHUTDOWN_APPLICATION: i8 = 4;
/// The next target assignment is delayed.
pub(super) const ASSIGNMENT_DELAYED: i8 = 5;
/// The member lacks client tags required for rack-aware standby assignment.
pub(super) const MISSING_CLIENT_TAGS: i8 = 6;

pub(super) fn status(code: i8, detail: impl Into<String>) -> Status {
    Status::default().with_status_code(code).with_status_detail(StrBytes::from_string(detail.into()))
}
