//! Rolls, retention and compaction that a fault forces on the replicas of a partition.

use klamm_broker::Broker;
use klamm_common::{NodeId, TopicPartition};
use klamm_log::CleaningObstacle;

use crate::fault::{ClusterFault, FaultError, FaultId, LogWork};
use crate::input::Output;
use crate::node::Node;
use crate::world::World;

impl World {
    pub(super) fn check_log_work(&self, partition: &TopicPartition, work: LogWork) -> Result<(), FaultError> {
        self.check_partition(partition)?;
        let is_compacted = self.hosting_brokers(partition).any(|(_, broker)| broker.is_compacted(partition));
        if work == LogWork::Compact && !is_compacted {
            return Err(FaultError::Invalid(format!(
                "cannot compact {partition}: it needs cleanup.policy=compact and a replica on a running broker"
            )));
        }
        Ok(())
    }

    pub(super) fn force_log_work(
        &mut self,
        id: FaultId,
        partition: &TopicPartition,
        work: LogWork,
        out: &mut Vec<Output>,
    ) {
        let replicas: Vec<NodeId> = self.hosting_brokers(partition).map(|(node, _)| node).collect();
        let is_corrected = !self.faults.acts_as_in_0_4;
        if is_corrected && work != LogWork::Roll {
            self.propagate_high_watermark(partition, &replicas, out);
        }
        let mut text = ClusterFault::Log { partition: partition.clone(), work }.to_string();
        let mut obstacles = Vec::new();
        if is_corrected && work == LogWork::Compact {
            obstacles.extend(
                replicas.iter().filter_map(|&replica| self.reason_for_no_compaction(partition, replica)),
            );
        }
        if let Some(reason) = obstacles.first() {
            text = format!("{text}, which has no effect {reason}");
            self.faults.warnings.push(format!("fault {id} (compact {partition}) has no effect {reason}"));
        }
        self.faults.registry.disarm(id);
        self.fired(id, None, || text);
        if let Some(reason) = obstacles.first().filter(|_| obstacles.len() == replicas.len()) {
            self.faults.registry.set_no_effect(id, format!("it had no effect {reason}"));
        }
        for replica in replicas {
            self.step_broker(replica, out, |broker, ctx| match work {
                LogWork::Roll => broker.roll_log(ctx, partition),
                LogWork::ApplyRetention => broker.apply_retention(ctx, partition),
                LogWork::Compact if is_corrected => broker.compact_whole_log(ctx, partition),
                LogWork::Compact => broker.compact_dirty_log(ctx, partition),
            });
        }
    }

    /// Gives the followers the high watermark that their next Fetch response would. Retention and
    /// compaction stop at a replica's own high watermark.
    fn propagate_high_watermark(
        &mut self,
        partition: &TopicPartition,
        replicas: &[NodeId],
        out: &mut Vec<Output>,
    ) {
        for &follower in replicas {
            let known =
                self.running_brokers().filter_map(|(_, leader)| leader.committed_on(partition, follower));
            if let Some(committed) = known.max_by_key(|committed| committed.epoch) {
                self.step_broker(follower, out, |broker, ctx| {
                    broker.raise_follower_high_watermark(ctx, partition, committed);
                });
            }
        }
    }

    /// Returns a phrase with the replica and the reason, if it has nothing to compact.
    fn reason_for_no_compaction(&self, partition: &TopicPartition, replica: NodeId) -> Option<String> {
        let reason = match self.broker(replica)?.compaction_obstacle(partition, self.wall_clock(replica)?)? {
            CleaningObstacle::ActiveSegment => "the log has only its active segment; roll it first",
            CleaningObstacle::LastStableOffset => {
                "the first segment has records that are not replicated yet, or are in an open transaction"
            }
            CleaningObstacle::MinCompactionLag => {
                "the first segment has records that are newer than min.compaction.lag.ms"
            }
        };
        Some(format!("on broker {replica}: {reason}"))
    }

    /// Iterates over the brokers that host a replica of a partition and can step.
    fn hosting_brokers<'a>(
        &'a self,
        partition: &'a TopicPartition,
    ) -> impl Iterator<Item = (NodeId, &'a Broker)> {
        let now = self.now();
        self.slots.iter().filter_map(move |slot| match &slot.node {
            Some(Node::Broker(broker)) if slot.inbox.can_step(now) && broker.hosts_replica(partition) => {
                Some((slot.id, &**broker))
            }
            _ => None,
        })
    }
}
