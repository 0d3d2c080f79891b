//! The suites' request builders, re-exported for random walks.

pub(crate) use super::configs::{Change, DELETE, GROUP, SET, TOPIC, change, of as configs};
pub(crate) use super::consumer_groups::heartbeat_request as consumer_beat;
pub(crate) use super::create_topics::{plain as new_topic, request as create_topics};
pub(crate) use super::delete_records::delete_request as delete_records;
pub(crate) use super::delete_topics::request as delete_topics;
pub(crate) use super::fetch::{partition, request as fetch};
pub(crate) use super::groups::{heartbeat, join_with as join, leave, sync};
pub(crate) use super::list_offsets::with_epoch as list_offsets;
pub(crate) use super::offsets::{commit, delete as delete_offsets, fetch as committed};
pub(crate) use super::records::{BASE_TIMESTAMP, TopicRef};
pub(crate) use super::share_groups::{
    altered as alter_share_offsets, beat as share_beat, deleted as delete_share_offsets,
    describe_offsets_request as share_offsets,
};
pub(crate) use super::transactional::{
    Producer, described as transactions, init, producers, transactional_id, use_txn_coordinator,
    wait_for_completion,
};
