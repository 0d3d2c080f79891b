//! A replica's role as its own broker sees it, which can differ from the controller's metadata.

use klamm_common::{NodeId, TopicPartition};

use crate::World;

/// What a broker believes about a partition.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ReplicaRole {
    pub leader: Option<NodeId>,
    pub leader_epoch: i32,
    /// Set if the broker acts as the leader.
    pub leadership: Option<Leadership>,
}

/// The inputs to a leader's high watermark.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Leadership {
    /// The ISR that the controller last committed, as far as the leader knows.
    pub isr: Vec<NodeId>,
    /// Whether the high watermark cannot advance because the ISR is below its minimum.
    pub is_stalled: bool,
    pub followers: Vec<FollowerProgress>,
}

/// What a leader knows about a follower.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct FollowerProgress {
    pub broker: NodeId,
    /// The offset of the follower's last fetch, or `None` if it has not fetched from this leader.
    pub offset: Option<i64>,
    /// Whether the high watermark is below the log end offset, and waits for this follower.
    pub holds_back: bool,
}

impl World {
    /// Returns a replica's role, or `None` if its broker is down or has no such replica.
    pub fn replica_role(&self, node: NodeId, partition: &TopicPartition) -> Option<ReplicaRole> {
        let broker = self.broker(node)?;
        let view = broker.partition(&partition.topic, partition.partition)?;
        let clock = self.slots[self.slot(node)?].idle_clock(self.now());
        let leadership = broker.leader_reasons(partition, clock).map(|leader| {
            let has_uncommitted = leader.high_watermark < leader.log_end;
            let mut followers = Vec::new();
            for follower in &leader.followers {
                let is_slowest = follower.log_end <= leader.high_watermark;
                followers.push(FollowerProgress {
                    broker: follower.id,
                    offset: (follower.log_end >= 0).then_some(follower.log_end),
                    holds_back: has_uncommitted && follower.limits_high_watermark && is_slowest,
                });
            }
            Leadership { isr: leader.isr, is_stalled: leader.is_high_watermark_stalled, followers }
        });
        let leader = (view.leader.0 >= 0).then_some(view.leader);
        Some(ReplicaRole { leader, leader_epoch: view.leader_epoch, leadership })
    }

    /// Returns the followers whose fetch is waiting for records at a broker.
    pub fn waiting_followers(&self, leader: NodeId) -> Vec<NodeId> {
        self.broker(leader).map(|broker| broker.waiting_followers()).unwrap_or_default()
    }
}
