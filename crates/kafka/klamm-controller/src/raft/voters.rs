//! The voter set (`KRaftControlRecordStateMachine`, KIP-853): either the static voters, or the
//! latest set in the log, whether committed or not.

use bytes::Bytes;
use klamm_common::{NodeId, Timestamp};
use klamm_log::{FetchIsolation, LogError};
use klamm_metadata::{QuorumImage, Voter};
use klamm_sorted::DynSort as _;
use klamm_wire::Uuid;
use klamm_wire::record::batch::{BatchIter, RecordBatch, concat_slices};

use super::Raft;

use super::quorum_state::State;
use super::storage::LOAD_BYTES;

/// The history of voter sets that are still in the log.
#[derive(Debug, Clone)]
pub(super) struct VoterSetHistory {
    /// `controller.quorum.voters`
    static_voters: Vec<NodeId>,
    /// The voter sets in the log, each with the last offset of its batch.
    logged: Vec<(i64, QuorumImage)>,
}

impl VoterSetHistory {
    pub(super) fn new(mut static_voters: Vec<NodeId>) -> Self {
        static_voters.dyn_sort();
        Self { static_voters, logged: Vec::new() }
    }

    /// Returns the latest voter set in the log, with its offset.
    pub(super) fn logged(&self) -> Option<&(i64, QuorumImage)> {
        self.logged.last().filter(|(_, quorum)| quorum.kraft_version > 0)
    }

    /// Returns the voter ids, sorted.
    pub(super) fn ids(&self) -> Vec<NodeId> {
        match self.logged() {
            Some((_, quorum)) => quorum.voters.iter().map(|voter| voter.id).collect(),
            None => self.static_voters.clone(),
        }
    }

    /// Returns a voter's directory id, or `None` if the voters are static or the node is not a
    /// voter.
    pub(super) fn directory_of(&self, id: NodeId) -> Option<Uuid> {
        let (_, quorum) = self.logged()?;
        quorum.voters.iter().find(|voter| voter.id == id).map(|voter| voter.directory_id)
    }

    /// Whether a node with this directory id is a voter.
    pub(super) fn contains(&self, voter: Voter) -> bool {
        match self.logged() {
            Some((_, quorum)) => quorum.voters.contains(&voter),
            None => self.static_voters.contains(&voter.id),
        }
    }

    /// Applies a batch from the log. Returns `false` if it has no voter or `kraft.version` records.
    fn read(&mut self, batch: &RecordBatch) -> Result<bool, klamm_metadata::MetadataError> {
        if !batch.header.is_control() {
            return Ok(false);
        }
        let mut quorum = self.logged.last().map_or_else(QuorumImage::default, |(_, quorum)| quorum.clone());
        let changed = quorum.apply(batch)?;
        if changed {
            self.logged.push((batch.header.last_offset(), quorum));
        }
        Ok(changed)
    }

    /// Removes the voter sets at offsets `>= end`.
    fn truncate(&mut self, end: i64) {
        self.logged.retain(|(offset, _)| *offset < end);
    }
}

impl Raft {
    /// Whether this controller is a voter.
    pub(super) fn is_voter(&self) -> bool {
        self.voter_sets.contains(self.own_key())
    }

    /// Returns this controller's node id and directory id.
    pub(super) const fn own_key(&self) -> Voter {
        Voter { id: self.me, directory_id: self.directory_id }
    }

    /// Returns the latest voter set in the log, whether committed or not.
    pub(crate) fn quorum_image(&self) -> QuorumImage {
        self.voter_sets.logged().map_or_else(QuorumImage::default, |(_, quorum)| quorum.clone())
    }

    /// Reloads the voter sets from the latest snapshot and the log.
    pub(super) fn load_voters(&mut self, now: Timestamp) -> Result<(), LogError> {
        self.voter_sets.truncate(0);
        let mut next = self.log.log_start_offset();
        if let Some(id) = self.latest_snapshot()
            && let Some(contents) = self.read_snapshot(id)?
        {
            self.apply_voter_records(&[contents])?;
            // Offsets inside a snapshot are not log offsets.
            self.voter_sets.logged.iter_mut().for_each(|(offset, _)| *offset = id.end_offset - 1);
            next = next.max(id.end_offset);
        }
        while next < self.log.log_end_offset() {
            let read = self.log.read(self.disk.as_ref(), next, LOAD_BYTES, FetchIsolation::LogEnd, true);
            let records = read.map_err(|error| self.corrupt(&error))?.records;
            let Some(end) = self.apply_voter_records(&records)?.filter(|end| *end > next) else { break };
            next = end;
        }
        self.update_voters(now);
        Ok(())
    }

    /// Applies the voter records in the given batches, and returns the end offset of the last
    /// batch.
    fn apply_voter_records(&mut self, records: &[Bytes]) -> Result<Option<i64>, LogError> {
        let mut end = None;
        for batch in BatchIter::new(concat_slices(records)) {
            let batch = batch.map_err(|error| self.corrupt(&error))?;
            self.voter_sets.read(&batch).map_err(|error| self.corrupt(&error))?;
            end = Some(batch.header.next_offset());
        }
        Ok(end)
    }

    /// Applies any voter sets in newly appended batches. They take effect immediately.
    pub(super) fn update_voters_after_append(
        &mut self,
        records: &[Bytes],
        now: Timestamp,
    ) -> Result<(), LogError> {
        let known = self.voter_sets.logged.len();
        self.apply_voter_records(records)?;
        if self.voter_sets.logged.len() != known {
            self.update_voters(now);
        }
        Ok(())
    }

    /// Reverts to the previous voter set if truncation removed the latest.
    pub(super) fn update_voters_after_truncation(&mut self, now: Timestamp) {
        self.voter_sets.truncate(self.log.log_end_offset());
        self.update_voters(now);
    }

    fn update_voters(&mut self, now: Timestamp) {
        self.voters = self.voter_sets.ids();
        if let State::Leader(leader) = &mut self.state {
            leader.update_voters(&self.voter_sets, now);
        }
    }
}
