//! Names the causes that the first one hides: those that would still block a partition after it has
//! been removed.

use std::time::Duration;

use klamm_common::{LegacyBehavior, NodeId, TopicPartition};
use klamm_wire::ApiKey;

use super::clients::ClientRequests;
use super::fencing::Session;
use super::obstacles::Impact;
use super::{Explainer, Reason};
use klamm_world::PartitionStatus;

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
        let mut is_introduced = false;
        // Removing a hidden cause can uncover another one.
        loop {
            let before = self.reasons.len();
            for reasons in self.hidden_causes(at, needs) {
                if self.adds_cause(&reasons) {
                    if !std::mem::replace(&mut is_introduced, true) {
                        self.add(format!("The following can also block {at}."));
                    }
                    self.reasons.extend(reasons);
                }
            }
            if self.reasons.len() == before {
                return;
            }
        }
    }

    /// Returns the sentences about each broker and link that a recovery needs.
    fn hidden_causes(&mut self, at: &TopicPartition, needs: Needs<'_>) -> Vec<Vec<Reason>> {
        let Some(status) = self.world.last_known_partition(at) else { return Vec::new() };
        // A brief delay keeps nothing from recovering.
        let threshold = std::mem::replace(&mut self.threshold, Impact::Disturbs);
        let was_about_recovery = std::mem::replace(&mut self.is_about_recovery, true);
        let mut hidden: Vec<Vec<Reason>> = Vec::new();
        for leader in self.leaders_during_recovery(at, &status) {
            if self.serving_leader(at) != Some(leader) {
                hidden.push(self.draft(|draft| {
                    draft.explain_replica(at, leader);
                    draft.explain_controller_link(leader);
                }));
            } else if self.will_stop(leader) {
                hidden.push(self.draft(|draft| draft.explain_broker(leader)));
            } else {
                hidden.push(self.draft(|draft| draft.explain_fencing(leader)));
            }
            hidden.push(self.draft(|draft| draft.explain_pending_halt(leader)));
            if let Some(requests) = needs.clients {
                hidden.push(self.draft(|draft| draft.name_client_faults(leader, requests)));
                // It rejects the clients that have learned of the current leader epoch.
                if self.is_alive(leader) && self.misses_leader_epoch(at, leader) {
                    hidden.push(
                        self.draft(|draft| draft.explain_controller_route(leader, ApiKey::Fetch, None)),
                    );
                }
            }
            hidden.extend(self.needed_followers(at, &status, leader, needs.replicas));
        }
        if needs.replicas == Replicas::MinIsr && needs.clients.is_some() {
            hidden.push(self.draft(|draft| draft.explain_unreachable_min_isr(at, &status)));
        }
        (self.threshold, self.is_about_recovery) = (threshold, was_about_recovery);
        hidden
    }

    /// Explains that a partition rejects writes once its reassignment, if any, has completed.
    pub(super) fn explain_unreachable_min_isr(&mut self, at: &TopicPartition, status: &PartitionStatus) {
        let configured = self.world.log_config(at).map_or(0, |config| config.min_insync_replicas);
        // Later releases limit the setting to the number of replicas.
        let is_capped = self.world.settings().legacy_behaviors.on(LegacyBehavior::StrictMinIsr);
        let target = status.replicas.len() - status.removing_replicas.len();
        if !is_capped && usize::try_from(configured).is_ok_and(|min_isr| min_isr > target) {
            self.explain_too_few_replicas(at, target);
        }
    }

    /// Returns `true` if a broker serves clients, and will go on doing so.
    pub(super) fn is_stable(&self, id: NodeId) -> bool {
        self.is_serving(id)
            && !self.will_stop(id)
            && self.session(id) == Session::Unchanged
            && !self.is_fenced(id)
    }

    /// Returns the brokers that can lead a partition before it has recovered.
    pub(super) fn leaders_during_recovery(
        &self,
        at: &TopicPartition,
        status: &PartitionStatus,
    ) -> Vec<NodeId> {
        let mut leaders = self.next_leaders(at, status);
        leaders.extend(self.returning_leader(at, status).filter(|preferred| !leaders.contains(preferred)));
        let is_removed = |id: &NodeId| self.leaving_replicas(at, status, *id).contains(id);
        if leaders.iter().any(is_removed) {
            let target = status.replicas.iter().find(|id| !status.removing_replicas.contains(id));
            leaders.extend(target.filter(|id| !leaders.contains(id)));
        }
        leaders
    }

    /// Returns the replicas that a reassignment removes, if it can complete once the named causes
    /// are removed.
    fn leaving_replicas<'b>(
        &self,
        at: &TopicPartition,
        status: &'b PartitionStatus,
        leader: NodeId,
    ) -> &'b [NodeId] {
        let high_watermark = status.logs.values().map(|log| log.high_watermark).max();
        let leader = status.leader.unwrap_or(leader);
        let can_join = |id: &NodeId| {
            let has_caught_up = status.logs.get(id).is_some_and(|log| Some(log.log_end) >= high_watermark);
            has_caught_up
                || !self.adds_cause(&self.draft(|draft| draft.explain_fetch_obstacles(at, *id, leader)))
        };
        if status.adding_replicas.iter().all(can_join) { &status.removing_replicas } else { &[] }
    }

    /// Returns the preferred leader, if it can get the leadership back before a recovery completes.
    pub(super) fn returning_leader(&self, at: &TopicPartition, status: &PartitionStatus) -> Option<NodeId> {
        let preferred = *status.replicas.first()?;
        let is_soon = self.earliest_rebalance()? < RECOVERY_TIME;
        let obstacles = self
            .draft(|draft| draft.explain_fetch_obstacles(at, preferred, status.leader.unwrap_or(preferred)));
        (is_soon && !self.adds_cause(&obstacles)).then_some(preferred)
    }

    /// Returns the brokers that can lead a partition once the named causes are removed.
    pub(super) fn next_leaders(&self, at: &TopicPartition, status: &PartitionStatus) -> Vec<NodeId> {
        let mut leaders = Vec::new();
        if let Some(leader) = status.leader {
            if self.is_stable(leader) && !self.world.is_replica_offline(leader, at) {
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
            if self.is_fenced_with_leader(at, status, *id) {
                continue;
            }
            leaders.push(*id);
            if self.is_stable(*id) {
                return leaders;
            }
        }
        // An unclean election chooses whichever replica is unfenced first.
        let is_unclean =
            self.world.log_config(at).is_some_and(|config| config.unclean_leader_election_enable);
        let others = status.replicas.iter().filter(|_| is_unclean);
        for id in status.leader.iter().chain(&status.last_known_elr).chain(others) {
            if !leaders.contains(id) {
                leaders.push(*id);
            }
        }
        leaders
    }

    /// Returns `true` if a follower's session expires together with the leader's, and the
    /// controller will then trust other replicas instead.
    fn is_fenced_with_leader(&self, at: &TopicPartition, status: &PartitionStatus, id: NodeId) -> bool {
        let session = self.session(id);
        if !matches!(session, Session::ExpiresIn(_))
            || status.leader.map(|leader| self.session(leader)) != Some(session)
        {
            return false;
        }
        let has_elr = self.world.settings().legacy_behaviors.on(LegacyBehavior::Elr);
        let trusted = if has_elr { self.min_isr(at, status) } else { 1 };
        // The controller fences brokers with equal sessions in the order of their ids.
        let remains =
            |other: &&NodeId| (self.session(**other).lasts_for(), **other) > (session.lasts_for(), id);
        status.isr.iter().filter(remains).count() >= trusted
    }

    /// Returns, for each follower that a leader needs, what keeps it from being in sync.
    fn needed_followers(
        &self,
        at: &TopicPartition,
        status: &PartitionStatus,
        leader: NodeId,
        replicas: Replicas,
    ) -> Vec<Vec<Reason>> {
        let is_listed = matches!(replicas, Replicas::Listed(_));
        let leaving = if is_listed { &[] } else { self.leaving_replicas(at, status, leader) };
        let followers = status.replicas.iter().copied().filter(|id| *id != leader && !leaving.contains(id));
        let stays_in_isr = |id: &NodeId| {
            status.isr.contains(id)
                && status.isr.contains(&leader)
                && self.is_registered(*id)
                && self.is_registered(leader)
        };
        // The leader needs no metadata as long as only its own proposals change the partition.
        let is_leader_informed = status.replicas.iter().all(|id| self.is_stable(*id))
            && self.leader_reasons(at, leader).is_some_and(|facts| {
                facts.isr == status.isr && facts.followers.iter().all(|follower| follower.is_eligible)
            })
            && status.logs.get(&leader).is_some_and(|log| log.leader_epoch == status.leader_epoch);
        let min_isr = self.min_isr(at, status);
        let is_safe = |id: &NodeId| stays_in_isr(id) && self.session(*id) == Session::Unchanged;
        let has_spare_members =
            !is_listed && is_safe(&leader) && 1 + followers.clone().filter(is_safe).count() >= min_isr;
        let obstacles = |id: NodeId| {
            self.draft(|draft| {
                draft.explain_fetch_obstacles(at, id, leader);
                draft.explain_pending_halt(id);
                let knows_epoch =
                    status.logs.get(&id).is_some_and(|log| log.leader_epoch == status.leader_epoch);
                if !knows_epoch
                    || draft.serving_leader(at) != Some(leader)
                    || draft.session(leader) != Session::Unchanged
                {
                    draft.explain_controller_route(id, ApiKey::Fetch, None);
                }
                if !is_safe(&id) {
                    draft.explain_controller_route(id, ApiKey::BrokerHeartbeat, None);
                    // A member that is fenced need not rejoin if enough others remain.
                    if !(has_spare_members && stays_in_isr(&id)) {
                        draft.explain_controller_route(leader, ApiKey::AlterPartition, Some(at));
                    }
                    if !is_leader_informed {
                        draft.explain_controller_route(leader, ApiKey::Fetch, None);
                    }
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
        // The high watermark also waits for a follower whose addition the leader has proposed.
        let proposed = self.leader_reasons(at, leader).and_then(|facts| facts.proposed).unwrap_or_default();
        let is_awaited =
            |id: &NodeId| stays_in_isr(id) || (proposed.contains(id) && !status.isr.contains(id));
        let (members, mut others): (Vec<_>, Vec<_>) = followers.partition(is_awaited);
        let missing = min_isr.saturating_sub(1 + members.len());
        // Prefer the followers that need nothing more than has been named.
        others.sort_by_key(|id| self.adds_cause(&obstacles(*id)));
        others.truncate(missing);
        let has_departing_member =
            status.isr.iter().any(|id| *id != leader && !members.contains(id) && !others.contains(id));
        let mut needed: Vec<Vec<Reason>> = members.into_iter().chain(others).map(obstacles).collect();
        let is_leader_behind = self.leader_reasons(at, leader).is_some_and(|facts| facts.isr != status.isr);
        if has_departing_member || is_leader_behind {
            // A replica holds back the high watermark until the leader has learned of its removal.
            needed.push(self.draft(|draft| draft.explain_controller_route(leader, ApiKey::Fetch, None)));
        }
        needed
    }

    /// Returns `min.insync.replicas`, or the number of replicas if no running broker has the value.
    pub(super) fn min_isr(&self, at: &TopicPartition, status: &PartitionStatus) -> usize {
        let configured =
            self.world.log_config(at).and_then(|config| usize::try_from(config.min_insync_replicas).ok());
        configured.unwrap_or(usize::MAX).min(status.replicas.len())
    }
}
