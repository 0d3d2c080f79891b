//! The step kinds, one file per feature.

pub(super) mod classic;
mod configs;
pub(super) mod consumer;
pub(super) mod fetch;
mod logs;
mod offsets;
pub(super) mod produce;
pub(super) mod share;
mod share_offsets;
mod topics;
mod transactions;

use super::plan::{Area, Kind, NEVER_SAMPLED, Step};
use super::walk::{BROKER, PARTITION, TOPIC, Waiting, Walk, count, partitions};

/// All step kinds. Reordering them changes the walk of every seed.
pub(super) const KINDS: &[Kind] = &[
    produce::PRODUCE,
    fetch::FETCH,
    logs::LIST_OFFSETS,
    logs::DELETE_RECORDS,
    logs::EPOCH_END,
    logs::PRODUCERS,
    topics::METADATA,
    topics::DESCRIBE_PARTITIONS,
    topics::CREATE,
    topics::CREATE_PARTITIONS,
    topics::DELETE,
    configs::DESCRIBE,
    configs::ALTER,
    configs::REPLACE,
    classic::JOIN,
    classic::SYNC,
    classic::BEAT,
    classic::LEAVE,
    classic::DESCRIBE,
    classic::LIST,
    classic::DELETE,
    offsets::COMMIT,
    offsets::FETCH,
    offsets::DELETE,
    consumer::BEAT,
    consumer::DESCRIBE,
    share::BEAT,
    share::FETCH,
    share::ACKNOWLEDGE,
    share::DESCRIBE,
    share_offsets::DESCRIBE,
    share_offsets::ALTER,
    share_offsets::DELETE,
    transactions::INIT,
    transactions::ADD,
    transactions::VERIFY,
    transactions::ADD_OFFSETS,
    transactions::COMMIT_OFFSETS,
    transactions::END,
    transactions::DESCRIBE,
    transactions::LIST,
];
