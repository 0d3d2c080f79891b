//! The inputs to a partition leader's and a group coordinator's decisions, for explaining their
//! current state. All values are read-only, and come from the same rules that the broker itself
//! applies.

use std::time::Duration;

use crate::quota::replication::ThrottleDelay;
use klamm_common::idle::IdleClock;
use klamm_common::{LegacyBehavior, NodeId, Timestamp, TopicPartition};
use klamm_coordinator::CoordinatorTimer;
use klamm_coordinator::group::{GroupInspection, GroupTimer};
use klamm_sorted::{SortedMap, SortedSet};
use klamm_wire::{ErrorCode, StrBytes};

use crate::broker::Broker;
use crate::replication::isr_check_interval;
use crate::replication::partition::isr::is_eligible;
use crate::replication::partition::replica::Replica;
use crate::replication::partition::{LeaderEnv, Partition};
use crate::replication::timers::Timer;
use crate::services::BrokerServices;
use crate::share::locks::ShareLocks;

/// The number of future ISR checks to consider. A lagging follower is removed at the third, or
/// slightly later with clock skew.
const MAX_ISR_CHECKS: u32 = 16;

/// The inputs to a leader's decisions. End offsets are exclusive, and times are on the broker's
/// monotonic clock.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct LeaderReasons {
    /// The log start offset.
    pub log_start: i64,
    /// The log end offset.
    pub log_end: i64,
    /// The high watermark.
    pub high_watermark: i64,
    /// The last stable offset.
    pub last_stable_offset: i64,
    /// The ISR that the controller last committed.
    pub isr: Vec<NodeId>,
    /// The ISR proposed to the controller, while the response is pending.
    pub proposed: Option<Vec<NodeId>>,
    /// `min.insync.replicas`, capped at the number of replicas.
    pub min_isr: usize,
    /// Whether the high watermark is stalled because the ISR is smaller than `min_isr`.
    pub is_high_watermark_stalled: bool,
    /// Whether the high watermark stalls below `min_isr` in this Kafka release.
    pub stops_below_min_isr: bool,
    /// The error that an acks=all produce would get, or `None` if it would be accepted.
    pub produce_error: Option<ErrorCode>,
    /// `replica.lag.time.max.ms`
    pub max_lag: Duration,
    /// The followers, in assignment order.
    pub followers: Vec<FollowerReasons>,
    /// The log end offset that a follower needs to join the ISR.
    pub needed_to_join: i64,
    /// The ID of the producer whose open transaction holds back the last stable offset, if any.
    pub open_transaction: Option<i64>,
    /// The first offset of each producer's open transaction.
    pub transaction_starts: SortedMap<i64, i64>,
    /// The number of acks=all produces waiting for the high watermark, and the earliest of their
    /// timeouts.
    pub waiting: Option<(usize, Timestamp)>,
}

/// The leader's view of a follower, and the decisions that follow from it.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct FollowerReasons {
    /// The follower's broker ID.
    pub id: NodeId,
    /// The follower's last fetch offset, or -1 if it has not fetched.
    pub log_end: i64,
    /// Whether the high watermark waits for this follower.
    pub limits_high_watermark: bool,
    /// Whether the follower's broker is eligible for the ISR: not fenced, not shutting down, and
    /// fetching with the broker epoch that the leader knows.
    pub is_eligible: bool,
    /// The time since the follower was last caught up, or `None` if it is caught up or the time is
    /// unknown.
    pub behind_for: Option<Duration>,
    /// The time at which the leader will propose removing the follower from the ISR, unless it
    /// catches up.
    pub leaves_at: Option<Timestamp>,
}

/// The inputs to a group coordinator's decisions. Times are on the broker's monotonic clock.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct GroupReasons {
    /// The group's state.
    pub group: GroupInspection,
    /// The deadline for members to send JoinGroup.
    pub join_deadline: Option<Timestamp>,
    /// The deadline for members to send SyncGroup.
    pub sync_deadline: Option<Timestamp>,
    /// Each member's deadline for revoking the partitions that are being reassigned.
    pub revocation_deadlines: SortedMap<StrBytes, Timestamp>,
    /// The time at which each member's session expires without further heartbeats.
    pub session_deadlines: SortedMap<StrBytes, Timestamp>,
    /// The producers whose open transactions have committed each partition's offset.
    pub pending_offsets: SortedMap<TopicPartition, SortedSet<i64>>,
}

impl Broker {
    /// Returns the inputs to this broker's decisions as a partition's leader, or `None` if it is
    /// not the leader. `clock` is the broker's clock.
    pub fn leader_reasons(&self, name: &TopicPartition, clock: IdleClock) -> Option<LeaderReasons> {
        let replica_manager = &self.components.replica_manager;
        let slot = replica_manager.replicas.slot_by_name(name)?;
        let partition = replica_manager.replicas.get(slot)?;
        let state = partition.leader_state.as_ref()?;
        let services = &self.components.services;
        let env = env(services, clock);
        let offsets = partition.log.offsets();
        let follower = |id: &NodeId| {
            let replica = state.remote(*id)?;
            Some(FollowerReasons {
                id: replica.id,
                log_end: replica.log_end_offset,
                limits_high_watermark: partition.should_wait_for_replica(
                    replica,
                    offsets.log_end_offset,
                    env,
                ),
                is_eligible: is_eligible(env.cluster, replica, partition.legacy),
                behind_for: behind_for(replica, offsets.log_end_offset, env),
                leaves_at: self.leaves_at(partition, replica, clock),
            })
        };
        let waiting = replica_manager.produce_purgatory.iter();
        let mut waiting = waiting
            .filter(|(_, op, _)| op.pending.iter().any(|pending| pending.slot == slot))
            .map(|(.., at)| at);
        let waiting = waiting.next().map(|first| (1 + waiting.count(), first));
        let mut transaction_starts = SortedMap::new();
        for producer in partition.log.active_producers() {
            transaction_starts
                .extend(producer.current_txn_start_offset.map(|start| (producer.producer_id, start)));
        }
        let first_unstable = partition.log.first_unstable_offset();
        let oldest = transaction_starts.iter().find(|(_, start)| Some(**start) == first_unstable);
        Some(LeaderReasons {
            log_start: offsets.log_start_offset,
            log_end: offsets.log_end_offset,
            high_watermark: offsets.high_watermark,
            last_stable_offset: offsets.last_stable_offset,
            isr: partition.isr.to_vec(),
            proposed: state.isr_state.sent().map(|sent| sent.isr.iter().map(|(id, _)| *id).collect()),
            min_isr: partition.effective_min_isr(),
            is_high_watermark_stalled: partition.is_high_watermark_stalled(),
            stops_below_min_isr: partition.legacy.on(LegacyBehavior::StrictMinIsr),
            produce_error: partition.check_append(true).err().map(|error| error.code),
            max_lag: Duration::from_millis(env.max_lag_ms.max(0).unsigned_abs()),
            followers: partition.replicas.iter().filter_map(follower).collect(),
            needed_to_join: partition.needed_to_join(state),
            open_transaction: oldest.map(|(producer, _)| *producer),
            transaction_starts,
            waiting,
        })
    }

    /// Returns how this broker's throttle is delaying a replica of a partition: its own as a
    /// follower, or another one as the leader.
    pub fn throttle_delay(
        &self,
        name: &TopicPartition,
        replica: NodeId,
        now: Timestamp,
    ) -> Option<ThrottleDelay> {
        let partition = self.components.replica_manager.replicas.by_name(name)?;
        let services = &self.components.services;
        let quotas = &services.quotas.replication;
        let (quota, applies) = match replica == services.config.settings.node {
            true => (&quotas.follower, partition.throttled.as_follower),
            false => (&quotas.leader, partition.throttled.as_leader),
        };
        partition.throttle_delays.current(replica, quota, now).filter(|_| applies)
    }

    /// Returns the in-flight records of a share partition, if no member can acquire more.
    pub fn share_locks(&self, group: &StrBytes, name: &TopicPartition) -> Option<ShareLocks> {
        self.components.share.exhausted_locks(&self.components.services, group, name)
    }

    /// Returns `connections.max.idle.ms`, or `None` if it is disabled.
    pub fn max_idle(&self) -> Option<Duration> {
        let millis =
            self.components.services.config.get(klamm_common::config::broker::CONNECTIONS_MAX_IDLE_MS);
        u64::try_from(millis).ok().map(Duration::from_millis)
    }

    /// Returns `true` if this broker has begun a graceful shutdown.
    pub const fn is_shutting_down(&self) -> bool {
        self.components.services.controller_link.lifecycle.is_stopping()
    }

    /// Returns the time between two checks for transactions that have timed out.
    pub fn transaction_check_interval(&self) -> std::time::Duration {
        self.components.coordinators.transactions.check_interval()
    }

    /// Returns `true` if this broker's replica of a partition is in a failed log directory.
    pub fn is_replica_offline(&self, name: &TopicPartition) -> bool {
        self.components.replica_manager.replicas.offline.contains_key(name)
    }

    /// Returns the time of the first ISR check that would find this ISR member lagging, if nothing
    /// changes.
    fn leaves_at(&self, partition: &Partition, replica: &Replica, clock: IdleClock) -> Option<Timestamp> {
        let Self { components, .. } = self;
        let first = components.replica_manager.timers.deadline(&Timer::ShrinkIsrs)?;
        let interval = isr_check_interval(&components.services.config);
        let checks = (0..MAX_ISR_CHECKS).map(|check| first + interval * check);
        let log_end = partition.log.log_end_offset();
        let max_lag_ms = components.services.config.hot.replica_lag_time_max_ms;
        partition.isr.contains(&replica.id).then_some(())?;
        checks.into_iter().find(|at| !replica.is_caught_up(log_end, clock.wall_at(*at), max_lag_ms))
    }

    /// Returns the inputs to this broker's decisions as the coordinator of a group in a
    /// `__consumer_offsets` partition, or `None` if it is not that partition's coordinator.
    pub fn group_reasons(&self, partition: i32, id: &StrBytes) -> Option<GroupReasons> {
        let group = self.inspect_group(partition, id)?;
        let deadline =
            |timer| self.components.coordinator_work.timers.deadline(&CoordinatorTimer::Group(timer));
        let per_member = |timer: &dyn Fn(StrBytes) -> GroupTimer| {
            let of = |id: &StrBytes| Some((id.clone(), deadline(timer(id.clone()))?));
            group.members.iter().filter_map(|member| of(&member.id)).collect()
        };
        Some(GroupReasons {
            join_deadline: deadline(GroupTimer::Join { partition, group: id.clone() }),
            sync_deadline: deadline(GroupTimer::Sync { partition, group: id.clone() }),
            revocation_deadlines: per_member(&|member| GroupTimer::Rebalance {
                partition,
                group: id.clone(),
                member,
            }),
            session_deadlines: per_member(&|member| GroupTimer::Session {
                partition,
                group: id.clone(),
                member,
            }),
            pending_offsets: self.components.coordinators.groups.pending_offsets(partition, id),
            group,
        })
    }
}

fn env(services: &BrokerServices, clock: IdleClock) -> LeaderEnv<'_> {
    LeaderEnv {
        me: services.config.settings.node,
        my_epoch: services.controller_link.epoch(),
        cluster: &services.controller_link.metadata.image().cluster,
        now_ms: clock.wall.millis(),
        max_lag_ms: services.config.hot.replica_lag_time_max_ms,
    }
}

/// Returns the time since the follower was last caught up. A newly elected leader does not know
/// this for followers outside the ISR.
fn behind_for(replica: &Replica, log_end: i64, env: LeaderEnv<'_>) -> Option<Duration> {
    let is_behind = replica.log_end_offset < log_end && replica.last_caught_up_time_ms > 0;
    let millis = env.now_ms.saturating_sub(replica.last_caught_up_time_ms);
    is_behind.then(|| Duration::from_millis(millis.max(0).unsigned_abs()))
}
