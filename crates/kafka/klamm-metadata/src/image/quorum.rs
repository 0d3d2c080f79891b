//! The quorum state in the metadata log (KIP-853): `kraft.version` and the voter set.
//!
//! Both are control records. For the Raft layer they take effect as soon as they are in the log,
//! committed or not. An image includes them once they are committed.

use bytes::{Bytes, BytesMut};
use klamm_common::NodeId;
use klamm_sorted::DynSort as _;
use klamm_wire::Uuid;
use klamm_wire::internal::codec::Schema;
use klamm_wire::internal::quorum::voters_record::Voter as VoterRecord;
use klamm_wire::internal::quorum::{KRaftVersionFeature, KRaftVersionRecord, VotersRecord};
use klamm_wire::record::batch::RecordBatch;
use klamm_wire::record::control::ControlType;

use crate::features::KRAFT_VERSIONS;
use crate::record::MetadataError;

/// The maximum size of a control batch to decode, in bytes.
const MAX_BATCH_BYTES: usize = 1 << 20;

/// A voter's identity (`ReplicaKey`). The same node with a different log directory is a different
/// voter.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct Voter {
    pub id: NodeId,
    pub directory_id: Uuid,
}

/// The voter set of a dynamic quorum.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct QuorumImage {
    /// The `kraft.version` level. At level 0 the voters are static, and the log contains no voter
    /// set.
    pub kraft_version: i16,
    /// The voters, sorted by id. Empty at level 0.
    pub voters: Vec<Voter>,
}

impl QuorumImage {
    /// Returns the control records that recreate this image. There are none at level 0.
    pub fn records(&self) -> Vec<(ControlType, Bytes)> {
        if self.kraft_version == 0 {
            return Vec::new();
        }
        let version = KRaftVersionRecord { version: 0, k_raft_version: self.kraft_version };
        vec![(ControlType::KRaftVersion, encode(&version)), self.voters_record()]
    }

    /// Returns the control record that makes the voters static (`kraft.version` 0).
    pub fn static_voters_record() -> (ControlType, Bytes) {
        (ControlType::KRaftVersion, encode(&KRaftVersionRecord::default()))
    }

    /// Returns the control record with the voter set.
    pub fn voters_record(&self) -> (ControlType, Bytes) {
        let voter = |voter: &Voter| VoterRecord {
            voter_id: voter.id.0,
            voter_directory_id: voter.directory_id,
            endpoints: Vec::new(),
            k_raft_version_feature: KRaftVersionFeature {
                min_supported_version: KRAFT_VERSIONS.0,
                max_supported_version: KRAFT_VERSIONS.1,
            },
        };
        let record = VotersRecord { version: 0, voters: self.voters.iter().map(voter).collect() };
        (ControlType::KRaftVoters, encode(&record))
    }

    /// Applies the quorum control records in a batch. Returns `false` if there are none.
    ///
    /// # Errors
    ///
    /// Returns an error if a quorum control record is malformed.
    pub fn apply(&mut self, batch: &RecordBatch) -> Result<bool, MetadataError> {
        if !batch.header.is_control() {
            return Ok(false);
        }
        let malformed = |error: &dyn std::fmt::Display| MetadataError::Malformed(error.to_string());
        let records = batch.records(MAX_BATCH_BYTES).map_err(|error| malformed(&error))?;
        let mut changed = false;
        for record in &records {
            let record = record.map_err(|error| malformed(&error))?;
            let mut value = records.bytes().slice_ref(record.value.unwrap_or_default());
            match record.key.and_then(ControlType::from_key) {
                Some(ControlType::KRaftVersion) => {
                    let record =
                        KRaftVersionRecord::decode(0, &mut value).map_err(|error| malformed(&error))?;
                    self.kraft_version = record.k_raft_version;
                    changed = true;
                }
                Some(ControlType::KRaftVoters) => {
                    let record = VotersRecord::decode(0, &mut value).map_err(|error| malformed(&error))?;
                    let voter =
                        |v: VoterRecord| Voter { id: NodeId(v.voter_id), directory_id: v.voter_directory_id };
                    self.voters = record.voters.into_iter().map(voter).collect();
                    self.voters.dyn_sort();
                    changed = true;
                }
                _ => {}
            }
        }
        Ok(changed)
    }
}

fn encode(record: &impl Schema) -> Bytes {
    let mut out = BytesMut::new();
    record.encode(0, &mut out).expect("version 0 supports every field");
    out.freeze()
}

#[cfg(test)]
mod tests {
    use klamm_wire::record::builder::BatchBuilder;
    use klamm_wire::record::control::control_batch;

    use super::*;

    #[test]
    fn control_records_round_trip() {
        let voter = |id: i32| Voter { id: NodeId(id), directory_id: Uuid::from_u128(id as u128) };
        let mut quorum = QuorumImage { kraft_version: 1, voters: vec![voter(100), voter(101)] };
        let mut read = QuorumImage::default();
        assert_eq!(read.apply(&control_batch(BatchBuilder::new(), 0, quorum.records())), Ok(true));
        assert_eq!(read, quorum);
        quorum.voters.push(voter(102));
        assert_eq!(read.apply(&control_batch(BatchBuilder::new(), 0, [quorum.voters_record()])), Ok(true));
        assert_eq!(read, quorum, "kraft.version is unchanged");
        let other = [(ControlType::LeaderChange, Bytes::from_static(&[0, 0]))];
        assert_eq!(read.apply(&control_batch(BatchBuilder::new(), 0, other)), Ok(false));
        assert!(QuorumImage::default().records().is_empty());
    }
}
