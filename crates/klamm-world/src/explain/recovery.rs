//! Names the causes that the first one hides: those that would still block a partition after it has
//! been removed.

use std::time::Duration;

use klamm_common::{NodeId, TopicPartition};
use klamm_wire::ApiKey;

use super::clients::ClientRequests;
use super::fencing::Session;
use super::obstacles::Impact;
use super::{Explainer, Reason};
use crate::status::PartitionStatus;

/// The time that a recovery can take with the default timeouts of brokers and groups.
const RECOVERY_TIME: Duration = Duration::from_secs(60);

/// What a question needs of a partition, besides a leader.
#[derive(Debug, Clone, Copy)]
pub(super) struct Needs<'a> {
    pub(super) replicas: Replicas,
    pub(super) clients: Option<ClientRequests<'a>>,
}

/// The followers that must replicate.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Replicas {
    None,
    /// The members of the ISR, and enough others to reach `min.insync.replicas`.
    MinIsr,
    /// Like `MinIsr` if the leader has uncommitted records, and otherwise none.
    MinIsrIfStalled,
    /// This replica, or all of them.
    Listed(Option<NodeId>),
}

impl Explainer<'_> {
    /// Adds the causes that have not been named, if a block or a cause has been.
    pub(super) fn explain_recovery(&mut self, at: &TopicPartition, needs: Needs<'_>) {
        if self.has_trouble() {
            self.explain_hidden_causes(at, needs);
        }
    }

    /// Adds the causes that have not been named, and that block a partition now or will block it.
    pub(super) fn explain_hidden_causes(&mut self, at: &TopicPartition, needs: Needs<'_>) {
        let Some(status) = self.world.last_known_partition(at) else { return };
        // A brief delay keeps nothing from recovering.
        let threshold = std::mem::replace(&mut self.threshold, Impact::Disturbs);
        let mut hidden: Vec<Vec<Reason>> = Vec::new();
        let mut leaders = self.next_leaders(at, &status);
        leaders.extend(self.returning_leader(at, &status).filter(|preferred| !leaders.contains(preferred)));
        for leader in leaders {
            if self.serving_leader(at) != Some(leader) {
                hidden.push(self.draft(|draft| {
                    draft.explain_replica(at, leader);
                    draft.explain_controller_link(leader);
                }));
            } else if self.is_stopping(leader) {
                hidden.push(self.draft(|draft| draft.explain_broker(leader)));
            } else {
                hidden.push(self.draft(|draft| draft.explain_fencing(leader)));
            }
            if let Some(requests) = needs.clients {
                hidden.push(self.draft(|draft| draft.name_client_faults(leader, requests)));
            }
            hidden.extend(self.needed_followers(at, &status, leader, needs.replicas));
        }
        self.threshold = threshold;
        let mut is_introduced = false;
        for reasons in hidden {
            if self.adds_cause(&reasons) {
                if !std::mem::replace(&mut is_introduced, true) {
                    self.add(format!("The following can also block {at}."));
                }
                self.reasons.extend(reasons);
            }
        }
    }

    /// Returns the preferred leader, if it can get the leadership back before a recovery completes.
    fn returning_leader(&self, at: &TopicPartition, status: &PartitionStatus) -> Option<NodeId> {
        let preferred = *status.replicas.first()?;
        let is_soon = self.earliest_rebalance()? < RECOVERY_TIME;
        let obstacles = self
            .draft(|draft| draft.explain_fetch_obstacles(at, preferred, status.leader.unwrap_or(preferred)));
        (is_soon && !self.adds_cause(&obstacles)).then_some(preferred)
    }

    /// Returns the brokers that can lead a partition once the named causes are removed.
    fn next_leaders(&self, at: &TopicPartition, status: &PartitionStatus) -> Vec<NodeId> {
        let is_stable = |id: NodeId| {
            self.is_serving(id)
                && !self.is_stopping(id)
                && self.session(id) == Session::Unchanged
                && !self.is_fenced(id)
        };
        let mut leaders = Vec::new();
        if let Some(leader) = status.leader {
            if is_stable(leader) && !self.world.is_replica_offline(leader, at) {
                return vec![leader];
            }
            // A process that has ended loses its session, and so its leadership.
            if self.is_registered(leader) || status.isr == [leader] {
                leaders.push(leader);
            }
        }
        let in_sync =
            status.replicas.iter().filter(|id| status.isr.contains(id) && Some(**id) != status.leader);
        for id in in_sync.chain(status.replicas.iter().filter(|id| status.elr.contains(id))) {
            leaders.push(*id);
            if is_stable(*id) {
                return leaders;
            }
        }
        for id in status.leader.iter().chain(&status.last_known_elr) {
            if !leaders.contains(id) {
                leaders.push(*id);
            }
        }
        leaders
    }

    /// Returns, for each follower that a leader needs, what keeps it from being in sync.
    fn needed_followers(
        &self,
        at: &TopicPartition,
        status: &PartitionStatus,
        leader: NodeId,
        replicas: Replicas,
    ) -> Vec<Vec<Reason>> {
        let followers = status.replicas.iter().copied().filter(|id| *id != leader);
        let stays_in_isr = |id: &NodeId| {
            status.isr.contains(id)
                && status.isr.contains(&leader)
                && self.is_registered(*id)
                && self.is_registered(leader)
        };
        let obstacles = |id: NodeId| {
            self.draft(|draft| {
                draft.explain_fetch_obstacles(at, id, leader);
                let knows_epoch =
                    status.logs.get(&id).is_some_and(|log| log.leader_epoch == status.leader_epoch);
                if !knows_epoch
                    || draft.serving_leader(at) != Some(leader)
                    || draft.session(leader) != Session::Unchanged
                {
                    draft.explain_controller_route(id, ApiKey::Fetch, None);
                }
                if !stays_in_isr(&id) || draft.session(id) != Session::Unchanged {
                    draft.explain_controller_route(id, ApiKey::BrokerHeartbeat, None);
                    draft.explain_controller_route(leader, ApiKey::AlterPartition, Some(at));
                    draft.explain_controller_route(leader, ApiKey::Fetch, None);
                }
            })
        };
        match replicas {
            Replicas::None => return Vec::new(),
            Replicas::MinIsrIfStalled if status.high_watermark() == status.log_end() => return Vec::new(),
            Replicas::Listed(listed) => {
                return followers
                    .filter(|id| listed.is_none_or(|listed| listed == *id))
                    .map(obstacles)
                    .collect();
            }
            Replicas::MinIsr | Replicas::MinIsrIfStalled => {}
        }
        let (members, mut others): (Vec<_>, Vec<_>) = followers.partition(stays_in_isr);
        let min_isr = self.min_isr(at, status);
        let missing = min_isr.saturating_sub(1 + members.len());
        // Prefer the followers that need nothing more than has been named.
        others.sort_by_key(|id| self.adds_cause(&obstacles(*id)));
        others.truncate(missing);
        members.into_iter().chain(others).map(obstacles).collect()
    }

    /// Returns `min.insync.replicas`, or the number of replicas if no running broker has the value.
    pub(super) fn min_isr(&self, at: &TopicPartition, status: &PartitionStatus) -> usize {
        let configured =
            self.world.log_config(at).and_then(|config| usize::try_from(config.min_insync_replicas).ok());
        configured.unwrap_or(usize::MAX).min(status.replicas.len())
    }
}
