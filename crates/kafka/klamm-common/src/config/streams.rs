//! The streams group configuration keys (`GroupCoordinatorConfig`) that klamm implements.

use super::def::{Valid, config_keys};

config_keys! {
    /// The broker configuration keys of streams groups, sorted by name.
    STREAMS_KEYS {
        /// The maximum changelog lag, in records, at which a member counts as caught up for a task.
        /// The value is sent to members.
        GROUP_STREAMS_ACCEPTABLE_RECOVERY_LAG: i64 = "group.streams.acceptable.recovery.lag", default "10000", Valid::AtLeast(0), Medium, ReadOnly, internal true;
        /// The minimum interval between target assignment updates of a streams group, in
        /// milliseconds.
        GROUP_STREAMS_ASSIGNMENT_INTERVAL_MS: i32 = "group.streams.assignment.interval.ms", default "1000", Valid::AtLeast(0), Medium, ClusterWide;
        /// The task assignors. Only `sticky` is available.
        GROUP_STREAMS_ASSIGNORS: Vec<String> = "group.streams.assignors", default "sticky", Valid::NonEmptyListOf(&["sticky"]), Medium, ReadOnly;
        /// The heartbeat interval for members of a streams group, in milliseconds.
        GROUP_STREAMS_HEARTBEAT_INTERVAL_MS: i32 = "group.streams.heartbeat.interval.ms", default "5000", Valid::AtLeast(1), Medium, ReadOnly;
        /// The time that the first assignment of an empty streams group waits for more members, in
        /// milliseconds.
        GROUP_STREAMS_INITIAL_REBALANCE_DELAY_MS: i32 = "group.streams.initial.rebalance.delay.ms", default "0", Valid::AtLeast(0), Medium, ReadOnly;
        /// The maximum assignment interval that can be configured for a streams group, in
        /// milliseconds.
        GROUP_STREAMS_MAX_ASSIGNMENT_INTERVAL_MS: i32 = "group.streams.max.assignment.interval.ms", default "15000", Valid::AtLeast(0), Medium, ReadOnly;
        /// The maximum heartbeat interval that can be configured for a streams group, in
        /// milliseconds.
        GROUP_STREAMS_MAX_HEARTBEAT_INTERVAL_MS: i32 = "group.streams.max.heartbeat.interval.ms", default "15000", Valid::AtLeast(1), Medium, ReadOnly;
        /// The maximum session timeout that can be configured for a streams group, in milliseconds.
        GROUP_STREAMS_MAX_SESSION_TIMEOUT_MS: i32 = "group.streams.max.session.timeout.ms", default "60000", Valid::AtLeast(1), Medium, ReadOnly;
        /// The maximum number of members in a streams group.
        GROUP_STREAMS_MAX_SIZE: i32 = "group.streams.max.size", default "2147483647", Valid::AtLeast(1), Medium, ReadOnly;
        /// The maximum number of standby replicas that can be configured for a streams group.
        GROUP_STREAMS_MAX_STANDBY_REPLICAS: i32 = "group.streams.max.standby.replicas", default "2", Valid::AtLeast(0), Medium, ReadOnly;
        /// The minimum assignment interval that can be configured for a streams group, in
        /// milliseconds.
        GROUP_STREAMS_MIN_ASSIGNMENT_INTERVAL_MS: i32 = "group.streams.min.assignment.interval.ms", default "0", Valid::AtLeast(0), Medium, ReadOnly;
        /// The minimum heartbeat interval that can be configured for a streams group, in
        /// milliseconds.
        GROUP_STREAMS_MIN_HEARTBEAT_INTERVAL_MS: i32 = "group.streams.min.heartbeat.interval.ms", default "5000", Valid::AtLeast(1), Medium, ReadOnly;
        /// The minimum session timeout that can be configured for a streams group, in milliseconds.
        GROUP_STREAMS_MIN_SESSION_TIMEOUT_MS: i32 = "group.streams.min.session.timeout.ms", default "45000", Valid::AtLeast(1), Medium, ReadOnly;
        /// The minimum interval between changelog offset reports that can be configured for a
        /// streams group, in milliseconds.
        GROUP_STREAMS_MIN_TASK_OFFSET_INTERVAL_MS: i32 = "group.streams.min.task.offset.interval.ms", default "15000", Valid::AtLeast(1), Medium, ReadOnly, internal true;
        /// The number of standby replicas for each task.
        GROUP_STREAMS_NUM_STANDBY_REPLICAS: i32 = "group.streams.num.standby.replicas", default "0", Valid::AtLeast(0), Medium, ReadOnly;
        /// The client tags that members of a streams group must have. Members that lack them are
        /// notified.
        GROUP_STREAMS_RACK_AWARE_ASSIGNMENT_TAGS: Vec<String> = "group.streams.rack.aware.assignment.tags", default "", Valid::ListOf(&[]), Low, ReadOnly;
        /// The session timeout for members of a streams group, in milliseconds.
        GROUP_STREAMS_SESSION_TIMEOUT_MS: i32 = "group.streams.session.timeout.ms", default "45000", Valid::AtLeast(1), Medium, ReadOnly;
        /// The interval at which members report their changelog offsets, in milliseconds. The value
        /// is sent to members.
        GROUP_STREAMS_TASK_OFFSET_INTERVAL_MS: i32 = "group.streams.task.offset.interval.ms", default "60000", Valid::AtLeast(1), Medium, ReadOnly, internal true;
    }
}
