//! Lets klamm's own reads wait for the high watermark of a new leader.
//!
//! A follower learns the high watermark one fetch later than its leader. Once elected, it therefore
//! hides acknowledged records until its own followers have fetched from it. Kafka detects this
//! state by a high watermark below the start offset of the leader epoch (KIP-207).

use std::time::{Duration, Instant};

use klamm_common::{NodeId, TopicPartition};
use klamm_world::wait::is_high_watermark_stale;
use klamm_world::{NodeState, World};

use super::Server;
use crate::runtime::block_on;

/// The maximum wait in real time. By default, a follower may need `replica.fetch.backoff.ms` (1 s)
/// and `replica.fetch.wait.max.ms` (0.5 s) before it fetches from a new leader.
pub(crate) const MAX_REPLICATION_WAIT: Duration = Duration::from_secs(3);

/// The state of a leader's high watermark.
#[derive(PartialEq, Eq)]
enum HighWatermark {
    /// It covers all records from before the election, or there is no running leader.
    Current,
    CatchingUp,
    /// It cannot catch up soon, for this reason.
    Blocked(String),
}

impl Server {
    /// Blocks briefly while the high watermark of a partition's new leader is catching up.
    ///
    /// If it does not catch up, logs and returns a warning, unless the previous call had the same
    /// one. Does nothing inside the closure of [`Server::inspect`], which sees one instant.
    pub fn wait_for_high_watermarks(&self, topic: &str, partitions: &[i32]) -> Option<String> {
        if self.is_locked_by_this_thread() {
            return None;
        }
        let (started, mut warning) = (Instant::now(), None);
        for index in partitions {
            let partition = TopicPartition::new(topic.to_owned(), *index);
            let outcome = |world: &World| {
                Some(self.high_watermark(world, &partition))
                    .filter(|state| *state != HighWatermark::CatchingUp)
            };
            let reason = match block_on(
                self.wait_for(MAX_REPLICATION_WAIT.saturating_sub(started.elapsed()), outcome),
            ) {
                Some(HighWatermark::Blocked(reason)) => reason,
                Some(_) => continue,
                None => format!(
                    "its followers have not caught up within {MAX_REPLICATION_WAIT:?}; heal their faults"
                ),
            };
            warning = Some(format!(
                "acknowledged records of {partition} may be missing from this read: the new leader's high \
                 watermark is stale, because {reason}"
            ));
        }
        let previous = std::mem::replace(&mut *self.core.stale_read_warning.lock(), warning.clone());
        let warning = warning.filter(|warning| Some(warning) != previous.as_ref())?;
        tracing::warn!("{warning}");
        Some(warning)
    }

    fn high_watermark(&self, world: &World, partition: &TopicPartition) -> HighWatermark {
        let status = world.partition(&partition.topic, partition.partition);
        let Some(status) = status.filter(|status| status.high_watermark() < status.log_end()) else {
            return HighWatermark::Current;
        };
        let Some(leader) = status.leader.and_then(|leader| world.replica_view(leader, partition)) else {
            return HighWatermark::Current;
        };
        if !is_high_watermark_stale(&leader) {
            return HighWatermark::Current;
        }
        if self.is_clock_paused() {
            return HighWatermark::Blocked("the clock is paused; advance or resume it".to_owned());
        }
        let mut halted = world.nodes();
        halted.retain(|node| matches!(node.state, NodeState::Down | NodeState::Paused));
        if let Some(member) = halted.iter().find(|node| status.isr.contains(&node.node)) {
            let (id, state) = (member.node, member.state);
            return HighWatermark::Blocked(format!("broker {id} is {state} and still in the ISR"));
        }
        let is_running = |replica: &&NodeId| halted.iter().all(|node| node.node != **replica);
        if status.replicas.iter().filter(is_running).count() < leader.effective_min_isr {
            let reason = "fewer replicas than min.insync.replicas are running; start another one";
            return HighWatermark::Blocked(reason.to_owned());
        }
        HighWatermark::CatchingUp
    }
}
