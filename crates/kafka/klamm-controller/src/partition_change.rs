//! Builds the record that changes a partition's leader, ISR, ELR or replicas
//! (`PartitionChangeBuilder`).

use klamm_common::{LegacyBehavior, LegacyBehaviors, NodeId};
use klamm_metadata::record::PartitionChangeRecord;
use klamm_metadata::{LeaderRecoveryState, NO_LEADER, NO_LEADER_CHANGE, PartitionRegistration};
use klamm_sorted::SortedSet;
use klamm_wire::Uuid;

/// The strategy for electing a partition leader.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Election {
    /// The preferred replica if it is eligible, otherwise like `Online`.
    Preferred,
    /// The current leader if it is still eligible, otherwise the first eligible replica.
    Online,
    /// Like `Online`, but falls back to a replica that may be missing records.
    Unclean,
}

/// The cluster-wide settings that affect partition changes.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct PartitionChangeRules {
    /// Whether `eligible.leader.replicas.version` is 1 (KIP-966).
    pub(crate) elr_enabled: bool,
    /// The legacy behaviors that are enabled.
    pub(crate) legacy: LegacyBehaviors,
}

/// A builder for a partition change. Start from the current partition, set the target values, and
/// [`build`](Self::build) the record.
pub(crate) struct PartitionChangeBuilder<'a> {
    partition: &'a PartitionRegistration,
    /// Whether a broker may lead: it is active, and the replica's directory is online.
    acceptable: &'a dyn Fn(NodeId) -> bool,
    /// Returns the directory for a new replica on a broker.
    default_dir: &'a dyn Fn(NodeId) -> Uuid,
    /// The smaller of `min.insync.replicas` and the replica count.
    min_isr: usize,
    elr_enabled: bool,
    legacy: LegacyBehaviors,
    election: Election,
    isr: Vec<NodeId>,
    replicas: Vec<NodeId>,
    removing: Vec<NodeId>,
    adding: Vec<NodeId>,
    elr: Vec<NodeId>,
    /// A replica and its new log directory.
    directory: Option<(NodeId, Uuid)>,
    recovery_state: LeaderRecoveryState,
    /// A broker that shut down uncleanly, and may have lost unflushed records.
    unclean_shutdown: Option<NodeId>,
}

/// The result of an election.
struct ElectionResult {
    leader: NodeId,
    unclean: bool,
}

impl<'a> PartitionChangeBuilder<'a> {
    pub(crate) fn new(
        partition: &'a PartitionRegistration,
        acceptable: &'a dyn Fn(NodeId) -> bool,
        default_dir: &'a dyn Fn(NodeId) -> Uuid,
        min_isr: usize,
        rules: PartitionChangeRules,
    ) -> Self {
        Self {
            partition,
            acceptable,
            default_dir,
            min_isr,
            elr_enabled: rules.elr_enabled,
            legacy: rules.legacy,
            election: Election::Online,
            isr: partition.isr.clone(),
            replicas: partition.replicas.clone(),
            removing: partition.removing_replicas.clone(),
            adding: partition.adding_replicas.clone(),
            elr: partition.elr.clone(),
            directory: None,
            recovery_state: partition.leader_recovery_state,
            unclean_shutdown: None,
        }
    }

    pub(crate) fn election(mut self, election: Election) -> Self {
        self.election = election;
        self
    }

    pub(crate) fn isr(mut self, isr: Vec<NodeId>) -> Self {
        self.isr = isr;
        self
    }

    pub(crate) fn replicas(mut self, replicas: Vec<NodeId>) -> Self {
        self.replicas = replicas;
        self
    }

    pub(crate) fn removing(mut self, removing: Vec<NodeId>) -> Self {
        self.removing = removing;
        self
    }

    pub(crate) fn adding(mut self, adding: Vec<NodeId>) -> Self {
        self.adding = adding;
        self
    }

    pub(crate) const fn directory(mut self, replica: NodeId, directory: Uuid) -> Self {
        self.directory = Some((replica, directory));
        self
    }

    pub(crate) fn recovery_state(mut self, state: LeaderRecoveryState) -> Self {
        self.recovery_state = state;
        self
    }

    pub(crate) fn unclean_shutdown(mut self, broker: Option<NodeId>) -> Self {
        self.unclean_shutdown = broker;
        self
    }

    /// Builds the record, or returns `None` if nothing changes.
    pub(crate) fn build(mut self, topic_id: Uuid, partition_id: i32) -> Option<PartitionChangeRecord> {
        let mut record = PartitionChangeRecord { topic_id, partition_id, ..PartitionChangeRecord::default() };
        self.complete_reassignment();
        self.populate_elr();
        self.elect(&mut record);
        self.bump_epoch_for_removed_replicas(&mut record);
        self.set_elr(&mut record);
        // Without ELR, the last member stays in the ISR: an empty ISR would lose track of which
        // replica has all records.
        let isr_is_allowed = self.elr_enabled || !self.isr.is_empty();
        if record.isr.is_none() && isr_is_allowed && self.isr != self.partition.isr {
            record.isr = Some(raw_ids(&self.isr));
        }
        self.set_last_known_leader(&mut record);
        self.set_assignment(&mut record);
        if self.recovery_state != self.partition.leader_recovery_state {
            record.leader_recovery_state = self.recovery_state.code();
        }
        if is_no_op(&record) { None } else { Some(record) }
    }

    /// Completes a reassignment once the required replicas are in sync
    /// (`PartitionReassignmentReplicas`, KIP-455).
    fn complete_reassignment(&mut self) {
        if self.removing.is_empty() && self.adding.is_empty() {
            return;
        }
        let keep = |list: &[NodeId]| -> Vec<NodeId> {
            list.iter().copied().filter(|id| !self.removing.contains(id)).collect()
        };
        let (isr, replicas) = (keep(&self.isr), keep(&self.replicas));
        if !self.removing.is_empty() && (isr.is_empty() || replicas.is_empty()) {
            return;
        }
        let required = required_in_sync(&replicas, &self.adding, &self.removing, self.legacy);
        if !required.iter().all(|id| isr.contains(id)) {
            return;
        }
        self.isr = isr;
        self.replicas = replicas;
        self.removing.clear();
        self.adding.clear();
    }

    /// Updates the ELR. Below min ISR, a replica that leaves the ISR without losing records stays
    /// eligible to lead (KIP-966).
    fn populate_elr(&mut self) {
        if !self.elr_enabled {
            return;
        }
        if self.isr.len() >= self.min_isr {
            self.elr.clear();
            return;
        }
        let candidates: SortedSet<NodeId> = self.elr.iter().chain(&self.partition.isr).copied().collect();
        self.elr = candidates
            .into_iter()
            .filter(|id| !self.isr.contains(id) && self.unclean_shutdown != Some(*id))
            // Unlike Kafka, drop a replica that a reassignment has just removed.
            .filter(|id| self.replicas.contains(id))
            .collect();
    }

    fn elect(&mut self, record: &mut PartitionChangeRecord) {
        let elected = match self.election {
            Election::Preferred => self.elect_preferred(),
            Election::Online | Election::Unclean => self.elect_any(),
        };
        if elected.leader == self.partition.leader {
            return;
        }
        if self.elr.contains(&elected.leader) {
            self.isr = vec![elected.leader];
            self.elr.retain(|id| *id != elected.leader);
        }
        record.leader = elected.leader.0;
        if elected.unclean {
            record.isr = Some(vec![elected.leader.0]);
            if self.partition.leader_recovery_state != LeaderRecoveryState::Recovering {
                record.leader_recovery_state = LeaderRecoveryState::Recovering.code();
            }
        }
    }

    fn elect_preferred(&self) -> ElectionResult {
        if let Some(preferred) = self.replicas.first().copied().filter(|id| self.is_eligible(*id)) {
            return ElectionResult { leader: preferred, unclean: false };
        }
        self.elect_clean().unwrap_or(ElectionResult { leader: NO_LEADER, unclean: false })
    }

    fn elect_any(&self) -> ElectionResult {
        if let Some(elected) = self.elect_clean() {
            return elected;
        }
        let acceptable = self.replicas.iter().copied().find(|id| (self.acceptable)(*id));
        match acceptable {
            Some(leader) if self.election == Election::Unclean => ElectionResult { leader, unclean: true },
            _ => ElectionResult { leader: NO_LEADER, unclean: false },
        }
    }

    /// Elects the current leader, the first eligible replica in assignment order, or the last known
    /// leader.
    fn elect_clean(&self) -> Option<ElectionResult> {
        if self.is_eligible(self.partition.leader) {
            return Some(ElectionResult { leader: self.partition.leader, unclean: false });
        }
        if let Some(leader) = self.replicas.iter().copied().find(|id| self.is_eligible(*id)) {
            return Some(ElectionResult { leader, unclean: false });
        }
        Some(ElectionResult { leader: self.last_known_leader()?, unclean: true })
    }

    fn is_eligible(&self, id: NodeId) -> bool {
        has_all_committed_records(&self.isr, &self.elr, id) && (self.acceptable)(id)
    }

    /// Returns the last known leader if both the ISR and the ELR are empty (balanced recovery in
    /// KIP-966).
    fn last_known_leader(&self) -> Option<NodeId> {
        if !self.elr_enabled || !self.elr.is_empty() || !self.isr.is_empty() {
            return None;
        }
        match self.partition.last_known_elr.as_slice() {
            [last] if (self.acceptable)(*last) => Some(*last),
            _ => None,
        }
    }

    /// Bumps the leader epoch, by setting the same leader again, when a replica is removed. The
    /// removed replica must not keep fetching in the old epoch. Older releases also do this when
    /// the ISR shrinks.
    fn bump_epoch_for_removed_replicas(&self, record: &mut PartitionChangeRecord) {
        let removed = self.partition.replicas.iter().any(|id| !self.replicas.contains(id));
        let shrunk = self.legacy.on(LegacyBehavior::EpochBumpOnShrink)
            && self.partition.isr.iter().any(|id| !self.isr.contains(id));
        if record.leader == NO_LEADER_CHANGE && (removed || shrunk) {
            record.leader = self.partition.leader.0;
        }
    }

    fn set_elr(&mut self, record: &mut PartitionChangeRecord) {
        let unclean = record.isr.is_some();
        if unclean || !self.elr_enabled {
            self.elr.clear();
        }
        if self.elr != self.partition.elr {
            record.eligible_leader_replicas = Some(raw_ids(&self.elr));
        }
    }

    fn set_last_known_leader(&self, record: &mut PartitionChangeRecord) {
        if !self.elr_enabled {
            return;
        }
        if record.leader == NO_LEADER.0 && self.partition.last_known_elr.is_empty() {
            record.last_known_elr = Some(vec![self.partition.leader.0]);
        } else if record.leader >= 0 && !self.partition.last_known_elr.is_empty() {
            record.last_known_elr = Some(Vec::new());
        }
    }

    fn set_assignment(&self, record: &mut PartitionChangeRecord) {
        let directory = |id: &NodeId| match self.directory {
            Some((replica, directory)) if replica == *id => directory,
            _ => self.partition.directory(*id).unwrap_or_else(|| (self.default_dir)(*id)),
        };
        if self.directory.is_some() || self.replicas != self.partition.replicas {
            let directories: Vec<Uuid> = self.replicas.iter().map(directory).collect();
            if directories != self.partition.directories {
                record.directories = Some(directories);
            }
        }
        if self.replicas != self.partition.replicas {
            record.replicas = Some(raw_ids(&self.replicas));
        }
        if self.removing != self.partition.removing_replicas {
            record.removing_replicas = Some(raw_ids(&self.removing));
        }
        if self.adding != self.partition.adding_replicas {
            record.adding_replicas = Some(raw_ids(&self.adding));
        }
    }
}

/// Returns the replicas that must be in the ISR before a reassignment to `target` completes
/// (`PartitionReassignmentReplicas.maybeCompleteReassignment`).
pub fn required_in_sync(
    target: &[NodeId],
    adding: &[NodeId],
    removing: &[NodeId],
    legacy: LegacyBehaviors,
) -> Vec<NodeId> {
    if legacy.on(LegacyBehavior::ReassignAddedOnly) {
        return adding.to_vec();
    }
    if legacy.on(LegacyBehavior::ReassignFullIsr) {
        return target.to_vec();
    }
    let mut required = adding.to_vec();
    // A lower replication factor must not shrink the ISR more than necessary.
    if adding.len() < removing.len() {
        required.extend(target.iter().filter(|id| !adding.contains(id)));
    }
    required
}

/// Whether a replica has all committed records: it is in the ISR, or in the ELR while the ISR is
/// empty.
pub(crate) fn has_all_committed_records(isr: &[NodeId], elr: &[NodeId], id: NodeId) -> bool {
    isr.contains(&id) || isr.is_empty() && elr.contains(&id)
}

fn raw_ids(ids: &[NodeId]) -> Vec<i32> {
    ids.iter().map(|id| id.0).collect()
}

fn is_no_op(record: &PartitionChangeRecord) -> bool {
    *record
        == PartitionChangeRecord {
            topic_id: record.topic_id,
            partition_id: record.partition_id,
            ..PartitionChangeRecord::default()
        }
}
