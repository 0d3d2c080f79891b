//! A partition's replica on this broker: its log and its role (`Partition`).
//!
//! A partition modifies only its own state, and records what changed in [`Changes`]. The broker
//! checks the operations waiting on it before the step ends.

pub(crate) mod append;
pub(crate) mod fetch;
pub(crate) mod fetch_error;
pub(crate) mod future;
pub(crate) mod high_watermark;
pub(crate) mod isr;
pub(crate) mod proposal;
pub(crate) mod replica;

use klamm_common::{Ctx, LegacyBehavior, LegacyBehaviors, NodeId, TopicPartition};
use klamm_log::{Disk, Log, LogError};
use klamm_metadata::{ClusterImage, LeaderRecoveryState, PartitionRegistration};
use klamm_wire::Uuid;
use smallvec::SmallVec;

use self::fetch_error::FetchError;
use self::future::FutureReplica;
use self::proposal::IsrState;
use self::replica::Replica;
use crate::config::BrokerConfig;
use crate::controller_link::ControllerLink;
use crate::quota::replication::{ThrottleDelays, Throttled};
use crate::replication::metrics::TopicMetrics;
use crate::storage::log_dirs::Dir;

/// A partition's index in the replica manager's table.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(crate) struct Slot(pub(crate) u32);

/// The set of changes to a partition that have not been processed yet.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub(crate) struct Changes(u8);

impl Changes {
    /// The log end offset changed.
    pub(crate) const LOG_END: Self = Self(1);
    /// The high watermark or the last stable offset changed.
    pub(crate) const HIGH_WATERMARK: Self = Self(2);
    /// The log start offset of a replica changed.
    pub(crate) const LOG_START: Self = Self(4);
    /// The role, leader or epoch changed, or the replica was removed.
    pub(crate) const ROLE: Self = Self(8);

    /// The ISR changed, so a follower may need to rejoin it.
    pub(crate) const ISR: Self = Self(16);

    pub(crate) const fn is_empty(self) -> bool {
        self.0 == 0
    }

    /// Returns these changes without `other`.
    pub(crate) const fn without(self, other: Self) -> Self {
        Self(self.0 & !other.0)
    }

    /// Whether any change in `other` is set.
    pub(crate) const fn has(self, other: Self) -> bool {
        self.0 & other.0 != 0
    }

    pub(crate) const fn add(&mut self, other: Self) {
        self.0 |= other.0;
    }
}

/// The broker-level inputs to a leader's decisions.
#[derive(Debug, Clone, Copy)]
pub(crate) struct LeaderEnv<'a> {
    /// This broker's ID.
    pub(crate) me: NodeId,
    /// This broker's epoch.
    pub(crate) my_epoch: i64,
    /// The broker registrations in this broker's metadata.
    pub(crate) cluster: &'a ClusterImage,
    /// The wall-clock time in milliseconds.
    pub(crate) now_ms: i64,
    /// `replica.lag.time.max.ms`
    pub(crate) max_lag_ms: i64,
}

impl<'a> LeaderEnv<'a> {
    pub(crate) fn new(config: &BrokerConfig, controller_link: &'a ControllerLink, ctx: &Ctx<'_>) -> Self {
        Self {
            me: config.settings.node,
            my_epoch: controller_link.epoch(),
            cluster: &controller_link.metadata.image().cluster,
            now_ms: ctx.wall.millis(),
            max_lag_ms: config.hot.replica_lag_time_max_ms,
        }
    }
}

/// The leader-only state of a partition.
#[derive(Debug, Clone)]
pub(crate) struct LeaderState {
    /// The log end offset at the start of this leader epoch.
    pub(crate) epoch_start_offset: i64,
    /// The offset after the last record of this leader epoch whose producer did not wait for
    /// replication, or 0. Only klamm's own reads use it.
    pub(crate) acknowledged_end: i64,
    /// The followers.
    pub(crate) remotes: SmallVec<Replica, 4>,
    /// The state of any in-flight ISR change.
    pub(crate) isr_state: IsrState,
}

impl LeaderState {
    pub(crate) fn remote(&self, id: NodeId) -> Option<&Replica> {
        self.remotes.iter().find(|replica| replica.id == id)
    }

    pub(crate) fn remote_mut(&mut self, id: NodeId) -> Option<&mut Replica> {
        self.remotes.iter_mut().find(|replica| replica.id == id)
    }
}

/// The effect of becoming leader or follower.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct RoleChange {
    /// Whether the role changed.
    pub(crate) new_role: bool,
    /// Whether the leader epoch increased.
    pub(crate) new_epoch: bool,
}

/// A partition's local replica.
#[derive(Debug, Clone)]
pub(crate) struct Partition {
    pub(crate) name: TopicPartition,
    pub(crate) topic_id: Uuid,
    /// Whether the partition belongs to a coordinator's internal topic.
    pub(crate) is_internal: bool,
    /// The log directory.
    pub(crate) dir: Dir,
    pub(crate) log: Log,
    /// The future log, while the replica is moving to another directory.
    pub(crate) future: Option<Box<FutureReplica>>,
    /// The enabled legacy behaviors.
    pub(crate) legacy: LegacyBehaviors,
    /// The leader's ID, or -1 if there is none.
    pub(crate) leader: NodeId,
    /// The leader epoch, or -1 if not known yet.
    pub(crate) leader_epoch: i32,
    /// The partition epoch, or -1 if not known yet.
    pub(crate) partition_epoch: i32,
    /// The replicas, in assignment order.
    pub(crate) replicas: SmallVec<NodeId, 4>,
    /// The last ISR committed by the controller. Kafka clears it on followers; here it is kept for
    /// inspection.
    pub(crate) isr: SmallVec<NodeId, 4>,
    /// Whether the leader is recovering from an unclean election.
    pub(crate) leader_recovery_state: LeaderRecoveryState,
    /// The leader-only state, while this broker is the leader.
    pub(crate) leader_state: Option<LeaderState>,
    /// The replication throttles on this broker.
    pub(crate) throttled: Throttled,
    /// What those throttles have delayed, for explanations.
    pub(crate) throttle_delays: ThrottleDelays,
    /// Changes that have not been processed yet.
    pub(crate) changes: Changes,
    /// Counters since the broker started.
    pub(crate) metrics: TopicMetrics,
    /// Whether the partition is queued for change processing.
    pub(crate) queued: bool,
    /// The log end offset that was last traced.
    pub(crate) seen_log_end: i64,
    /// The high watermark that was last processed.
    pub(crate) seen_high_watermark: i64,
    /// The last stable offset that was last traced.
    pub(crate) seen_last_stable_offset: i64,
    /// The fetch sessions to notify of the next change, with this partition's index in each. A
    /// notification ends the subscription, so an abandoned session has no further cost.
    pub(crate) subscribers: SmallVec<(i32, u32), 4>,
}

impl Partition {
    /// Creates a replica that has no role yet.
    pub(crate) fn new(
        name: TopicPartition,
        topic_id: Uuid,
        dir: Dir,
        log: Log,
        legacy: LegacyBehaviors,
    ) -> Self {
        let is_internal = klamm_coordinator::host::is_internal(&name.topic);
        Self {
            seen_log_end: log.log_end_offset(),
            seen_high_watermark: log.high_watermark(),
            seen_last_stable_offset: log.last_stable_offset(),
            queued: false,
            name,
            topic_id,
            is_internal,
            dir,
            log,
            future: None,
            legacy,
            leader: NodeId(-1),
            leader_epoch: -1,
            partition_epoch: -1,
            replicas: SmallVec::new(),
            isr: SmallVec::new(),
            leader_recovery_state: LeaderRecoveryState::Recovered,
            leader_state: None,
            throttled: Throttled::default(),
            throttle_delays: ThrottleDelays::default(),
            changes: Changes::default(),
            metrics: TopicMetrics::default(),
            subscribers: SmallVec::new(),
        }
    }

    /// Updates the replication throttles for broker `me` from the topic configuration.
    pub(crate) fn update_throttles(&mut self, me: NodeId) {
        self.throttled = Throttled::of(self.log.config(), self.name.partition, me);
    }

    pub(crate) const fn is_leader(&self) -> bool {
        self.leader_state.is_some()
    }

    /// Checks a request's leader epoch against the local one (`Partition.checkCurrentLeaderEpoch`,
    /// KIP-320).
    pub(crate) const fn check_epoch(&self, known: Option<i32>) -> Result<(), FetchError> {
        if self.legacy.on(LegacyBehavior::NoFetchFencing) {
            return Ok(());
        }
        match known {
            Some(epoch) if self.leader_epoch > epoch => Err(FetchError::FencedEpoch(epoch)),
            Some(epoch) if self.leader_epoch < epoch => Err(FetchError::UnknownEpoch(epoch)),
            _ => Ok(()),
        }
    }

    /// Whether this replica leads, and has learned everything in `registration` from AlterPartition
    /// responses. Those do not include the replica set.
    pub(crate) fn already_leads_with(&self, registration: &PartitionRegistration) -> bool {
        self.is_leader()
            && registration.partition_epoch <= self.partition_epoch
            && registration.leader_epoch == self.leader_epoch
            && registration.replicas == self.replicas[..]
    }

    /// Becomes the leader, with the state that the controller committed (`Partition.makeLeader`).
    pub(crate) fn make_leader(
        &mut self,
        registration: &PartitionRegistration,
        disk: &mut dyn Disk,
        env: LeaderEnv<'_>,
    ) -> Result<Option<RoleChange>, LogError> {
        if registration.partition_epoch < self.partition_epoch {
            return Ok(None);
        }
        debug_assert!(registration.isr.contains(&env.me), "the leader of {} is not in its ISR", self.name);
        let new_role = self.leader_state.is_none();
        let new_epoch = registration.leader_epoch > self.leader_epoch;
        if self.isr[..] != registration.isr {
            self.changes.add(Changes::ISR);
        }
        self.replicas = SmallVec::from(registration.replicas.as_slice());
        self.isr = SmallVec::from(registration.isr.as_slice());
        // Kafka immediately marks an uncleanly elected leader as recovered.
        self.leader_recovery_state = LeaderRecoveryState::Recovered;
        let log_end = self.log.log_end_offset();
        let mut state = self.leader_state.take().unwrap_or_else(|| LeaderState {
            epoch_start_offset: log_end,
            acknowledged_end: 0,
            remotes: SmallVec::new(),
            isr_state: IsrState::Committed,
        });
        // The metadata may arrive before the AlterPartition response.
        let previous = std::mem::replace(&mut state.isr_state, IsrState::Committed);
        self.metrics.record_isr_change(&previous, &registration.isr);
        state.remotes.retain(|r| registration.replicas.contains(&r.id));
        for id in registration.replicas.iter().filter(|id| **id != env.me) {
            if state.remote(*id).is_none() {
                state.remotes.push(Replica::new(*id));
            }
        }
        if new_epoch {
            self.log.assign_epoch_start_offset(disk, registration.leader_epoch, log_end)?;
            for replica in &mut state.remotes {
                let in_sync = registration.isr.contains(&replica.id);
                replica.reset(env.now_ms, log_end, new_role, in_sync);
            }
            self.leader_epoch = registration.leader_epoch;
            state.epoch_start_offset = log_end;
            state.acknowledged_end = 0;
        }
        self.leader_state = Some(state);
        self.partition_epoch = registration.partition_epoch;
        self.leader = env.me;
        self.maybe_increment_high_watermark(env);
        if new_role || new_epoch {
            self.changes.add(Changes::ROLE);
        }
        Ok(Some(RoleChange { new_role, new_epoch }))
    }

    /// Becomes a follower, even if there is no leader (`Partition.makeFollower`).
    pub(crate) fn make_follower(&mut self, registration: &PartitionRegistration) -> Option<RoleChange> {
        if registration.partition_epoch < self.partition_epoch {
            return None;
        }
        let new_role = self.leader_state.is_some();
        let new_epoch = registration.leader_epoch > self.leader_epoch;
        self.leader_state = None;
        self.leader = registration.leader;
        self.leader_epoch = registration.leader_epoch;
        self.partition_epoch = registration.partition_epoch;
        self.replicas = SmallVec::from(registration.replicas.as_slice());
        self.isr = SmallVec::from(registration.isr.as_slice());
        self.leader_recovery_state = registration.leader_recovery_state;
        if new_role || new_epoch {
            self.changes.add(Changes::ROLE);
        }
        Some(RoleChange { new_role, new_epoch })
    }
}
