//! Each running controller's view of the quorum, and the end of its metadata log.

use bytes::Bytes;
use klamm_common::NodeId;
use klamm_wire::BatchIter;
use klamm_wire::internal::metadata::MetadataRecord;
use klamm_wire::record::control::ControlType;
use klamm_wire::record::inspect::DECOMPRESSED_LIMIT;
use klamm_world::World;
use serde::Serialize;

/// The number of offsets at the end of a log that are read.
const MAX_OFFSETS: i64 = 16;
/// The values of `fenced` in a `BrokerRegistrationChangeRecord`.
const FENCE: i8 = 1;
const UNFENCE: i8 = -1;

#[derive(Debug, Serialize)]
pub(in crate::playback) struct Voter {
    id: i32,
    state: &'static str,
    epoch: i32,
    voted_for: Option<i32>,
    log_end: i64,
    /// `None` on a leader that has not committed a record in its epoch.
    high_watermark: Option<i64>,
    records: Vec<QuorumRecord>,
}

#[derive(Debug, Serialize)]
struct QuorumRecord {
    offset: i64,
    epoch: i32,
    #[serde(flatten)]
    change: Change,
}

#[derive(Debug, Serialize)]
#[serde(tag = "kind", rename_all = "kebab-case")]
enum Change {
    /// The first record of a quorum leader.
    NewEpoch,
    Fence {
        broker: i32,
    },
    Unfence {
        broker: i32,
    },
    /// `leader` is set if a partition gets a new one.
    Partition {
        leader: Option<i32>,
    },
    Other {
        name: &'static str,
    },
}

pub(super) fn read(world: &World) -> Vec<Voter> {
    let mut voters = Vec::new();
    for (id, view) in world.quorum() {
        voters.push(Voter {
            id: id.0,
            state: view.state,
            epoch: view.epoch,
            voted_for: view.voted_for.map(|candidate| candidate.0),
            log_end: view.log_end,
            high_watermark: Some(view.high_watermark).filter(|offset| *offset >= 0),
            records: records(world, id, view.log_start.max(view.log_end - MAX_OFFSETS)),
        });
    }
    voters
}

fn records(world: &World, controller: NodeId, first: i64) -> Vec<QuorumRecord> {
    let mut found = Vec::new();
    let chunks = world.metadata_log(controller, first);
    for batch in chunks.into_iter().flat_map(BatchIter::new).map_while(Result::ok) {
        let Ok(records) = batch.records(DECOMPRESSED_LIMIT) else { continue };
        for record in records.iter().map_while(Result::ok) {
            let change = if !batch.header.is_control() {
                change(record.value.unwrap_or_default())
            } else if record.key.and_then(ControlType::from_key) == Some(ControlType::LeaderChange) {
                Change::NewEpoch
            } else {
                Change::Other { name: "ControlRecord" }
            };
            let offset = batch.header.base_offset + i64::from(record.offset_delta);
            found.push(QuorumRecord { offset, epoch: batch.header.partition_leader_epoch, change });
        }
    }
    found
}

fn change(value: &[u8]) -> Change {
    let Ok((record, _)) = MetadataRecord::decode(&Bytes::copy_from_slice(value)) else {
        return Change::Other { name: "UnknownRecord" };
    };
    match record {
        MetadataRecord::BrokerRegistrationChange(change) if change.fenced == FENCE => {
            Change::Fence { broker: change.broker_id }
        }
        MetadataRecord::BrokerRegistrationChange(change) if change.fenced == UNFENCE => {
            Change::Unfence { broker: change.broker_id }
        }
        MetadataRecord::PartitionChange(change) => {
            Change::Partition { leader: Some(change.leader).filter(|leader| *leader >= 0) }
        }
        other => Change::Other { name: other.name() },
    }
}
