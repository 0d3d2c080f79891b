//! Tracks groups. The checker inspects a group at its coordinator on every request and response for
//! that group.

use klamm_broker::{GroupInspection, TransactionView, partition_for_group};
use klamm_common::NodeId;
use klamm_sim_client::scripted::HistoryEvent;
use klamm_wire::StrBytes;

use super::Checker;
use crate::invariant::exemption::Exemption;
use crate::invariant::model::{GroupChange, Incarnation, OFFSETS_TOPIC, Partition, Replica, STATE_TOPIC};
use crate::invariant::report::Report;
use crate::invariant::rules::{l06_transactions, l08_groups};
use klamm_world::World;

impl Checker {
    /// Returns the index and partition number of the `__consumer_offsets` partition that stores a
    /// group.
    fn offsets_partition(&self, group: &StrBytes) -> Option<(usize, i32)> {
        self.partition_of(OFFSETS_TOPIC, group)
    }

    /// Returns the replica on `node` of the `__consumer_offsets` partition that stores a group.
    fn offsets_replica(&self, node: NodeId, group: &StrBytes) -> Option<&Replica> {
        let (index, _) = self.offsets_partition(group)?;
        self.partitions[index].replicas.get(&node)
    }

    /// Returns the index and partition number of the partition of an internal topic that `name`
    /// maps to.
    pub(super) fn partition_of(&self, topic: &str, name: &StrBytes) -> Option<(usize, i32)> {
        let topics = &self.metadata.image().topics;
        let count = topics.by_name(topic).map_or(0, |topic| topic.partitions.len());
        let count = i32::try_from(count).ok().filter(|count| *count > 0)?;
        let number = partition_for_group(name, count);
        let id = topics.id(topic)?;
        Some((*self.index.get(&(id, number))?, number))
    }

    /// Checks the state of every transactional id at its coordinator.
    pub(super) fn check_transactions_completed(&self, world: &World, report: &mut Report) {
        for (node, broker) in world.running_brokers() {
            let wall = world.wall_clock(node);
            for (name, view) in broker.transactions() {
                let index = self.partition_of(STATE_TOPIC, &name).map(|(index, _)| index);
                let leader = index.and_then(|index| self.partitions[index].current_leader());
                let is_coordinator = leader.is_some_and(|(id, leader)| {
                    id == node && leader.view.leader_epoch == view.coordinator_epoch
                });
                if let Some(wall) = wall.filter(|_| is_coordinator) {
                    let exemption = self.cannot_complete(&name, &view);
                    report.check_unless(exemption, |report| {
                        l06_transactions::check(&name, &view, wall.millis(), report)
                    });
                }
            }
        }
    }

    /// Returns the reason why the coordinator may be unable to complete a transaction, if any.
    fn cannot_complete(&self, id: &StrBytes, view: &TransactionView) -> Option<Exemption> {
        let included =
            || self.partitions.iter().filter(|partition| view.partitions.contains(&partition.name));
        let is_decided = view.state.is_prepared();
        if self.transactions.exemptions.lost_logs.contains(id)
            || included().any(|partition| partition.txns.is_lost)
        {
            Some(Exemption::TransactionsAfterLoss)
        } else if is_decided && included().any(Partition::is_offline) {
            Some(Exemption::NoLeaderCandidate)
        } else {
            let is_fenced = self.transactions.states.is_fenced_by_lost_abort(id, &self.partitions);
            is_fenced.then_some(Exemption::UncommittedDecision)
        }
    }

    /// Returns the leader epoch in which `node` leads the group's `__consumer_offsets` partition,
    /// or -1 if it is not the leader.
    pub(super) fn coordinator(&self, node: NodeId, group: &StrBytes) -> i32 {
        self.offsets_replica(node, group)
            .filter(|replica| replica.view.leading.is_some())
            .map_or(-1, |replica| replica.view.leader_epoch)
    }

    /// Returns a group's state on a broker, or `None` if the broker does not serve the group.
    pub(super) fn inspect(&self, world: &World, node: NodeId, group: &StrBytes) -> Option<GroupInspection> {
        let (_, number) = self.offsets_partition(group)?;
        world.broker(node)?.inspect_group(number, group)
    }

    /// Returns the current coordinator's id and leader epoch and the group's state there, or `None`
    /// if no coordinator serves the group.
    fn inspect_current(&self, world: &World, group: &StrBytes) -> Option<(NodeId, i32, GroupInspection)> {
        let (index, _) = self.offsets_partition(group)?;
        let (node, leader) = self.partitions[index].current_leader()?;
        Some((node, leader.view.leader_epoch, self.inspect(world, node, group)?))
    }

    /// Returns the incarnation of a group in the log of `node`.
    pub(super) fn incarnation(&self, node: NodeId, group: &StrBytes) -> Incarnation {
        let replica = self.offsets_replica(node, group);
        replica.map_or(0, |replica| self.coordinators.deletions.incarnation(group, &replica.log))
    }

    /// Applies the deletions and downgrades of groups that `node` appended in this step.
    pub(super) fn apply_group_changes(&mut self, node: NodeId) {
        for (group, change, batch) in std::mem::take(&mut self.coordinators.changes) {
            match change {
                GroupChange::Deleted => {
                    self.report.exempt(Exemption::EmptyGroupReplaced, &group);
                    self.coordinators.deletions.push(group, batch);
                }
                GroupChange::Downgraded { generation } => {
                    self.groups.downgraded(&group, self.incarnation(node, &group), generation);
                }
            }
        }
    }

    /// Checks a group when a request for it reaches a node, or when the response is sent.
    pub(super) fn check_group(&mut self, world: &World, node: NodeId, group: &StrBytes) {
        if !self.is_current_coordinator(node, group, false) {
            return;
        }
        let Some(inspection) = self.inspect(world, node, group) else { return };
        let (coordinator, incarnation) = (self.coordinator(node, group), self.incarnation(node, group));
        self.coordinators.known.insert(group.clone());
        let topics = &self.metadata.image().topics;
        let topic_name = |id| Some(StrBytes::from(topics.by_id(id)?.name.to_string()));
        let partitions = |topic: &StrBytes, known: i64| {
            let id = topics.id(topic);
            let count = topics.by_name(topic).map_or(0, |topic| topic.partitions.len());
            let numbers = 0..i32::try_from(count).unwrap_or(i32::MAX);
            let keys = id.into_iter().flat_map(|id| numbers.clone().map(move |number| (id, number)));
            let is_known = |index: &usize| self.partitions[*index].created_at <= known;
            keys.filter(|key| self.index.get(key).is_some_and(is_known)).collect()
        };
        let epochs = self.coordinators.epochs.entry((group.clone(), incarnation)).or_default();
        epochs.check(group, coordinator, &inspection, (topic_name, partitions), &mut self.report);
        self.coordinators.commits.check(group, coordinator, &inspection.offsets, &mut self.report);
    }

    /// Processes the records that members consumed and the offsets that they committed since the
    /// last call.
    pub(super) fn track_members(&mut self, world: &World) {
        let history = world.client_history();
        if history.recorded() == self.coordinators.read {
            return;
        }
        for entry in history.since(self.coordinators.read) {
            let group = || world.client(entry.client)?.group();
            match &entry.event {
                HistoryEvent::Read { partition, offset, .. } => {
                    if let Some(group) = group() {
                        self.coordinators.deliveries.read(group, partition, *offset);
                    }
                }
                HistoryEvent::Committed { offsets, .. } => {
                    let Some(group) = group() else { continue };
                    for (name, committed) in offsets {
                        let Some(index) = self.locate(&name.topic, klamm_wire::Uuid::nil(), name.partition)
                        else {
                            continue;
                        };
                        let partition = &self.partitions[index];
                        let deliveries = &mut self.coordinators.deliveries;
                        deliveries.committed(group, partition, committed.offset, &mut self.report);
                    }
                }
                _ => {}
            }
        }
        self.coordinators.read = history.recorded();
    }

    /// Checks all known groups.
    pub(super) fn scan_groups(&mut self, world: &World) {
        let known: Vec<_> = self.coordinators.known.iter().cloned().collect();
        for group in known {
            let Some((node, coordinator, inspection)) = self.inspect_current(world, &group) else { continue };
            self.check_group(world, node, &group);
            let exempt = self.is_coordinator_blocked(world, node, &group);
            let sessions = &mut self.coordinators.sessions;
            sessions.check(&group, coordinator, &inspection, exempt, world.now(), &mut self.report);
        }
    }

    /// Returns `true` if a coordinator is paused, held by a breakpoint, or unable to write.
    fn is_coordinator_blocked(&self, world: &World, node: NodeId, group: &StrBytes) -> bool {
        let replica = self.offsets_replica(node, group);
        // A leader rejects appends based on the ISR that it knows, which can lag the controller's.
        let cannot_write =
            replica.is_some_and(|replica| replica.view.isr.len() < replica.view.effective_min_isr);
        world.pausing_fault(node).is_some() || cannot_write || self.waiting.is_held(node)
    }

    /// Checks the liveness of groups. Call this once the faults have healed and producers have
    /// stopped, while members are still consuming and committing.
    pub fn check_group_liveness(&mut self, world: &World) {
        let group_liveness_report = self.group_liveness_report(world);
        self.report.add(group_liveness_report);
    }

    /// Returns `true` if the group liveness checks already pass. An election can make them fail
    /// again at any time.
    pub fn are_groups_healthy(&mut self, world: &World) -> bool {
        self.group_liveness_report(world).violations.is_empty()
    }

    fn group_liveness_report(&mut self, world: &World) -> Report {
        self.report.at = world.now();
        self.track_members(world);
        let mut report = self.report.scratch();
        // Without a controller, a coordinator or a partition leader that is down is never replaced.
        if self.is_quorum_deadlocked(world) {
            return report;
        }
        let known: Vec<_> = self.coordinators.known.iter().cloned().collect();
        for group in known {
            let available = self.offsets_partition(&group).is_some_and(|(index, _)| {
                self.partitions[index].registration.as_ref().is_some_and(|r| r.has_leader())
            });
            if !available {
                continue;
            }
            let Some((_, coordinator, inspection)) = self.inspect_current(world, &group) else {
                let detail = "the coordinator has not loaded the group".to_owned();
                report.violation(l08_groups::L8, &group, detail);
                continue;
            };
            let members: Vec<_> =
                world.clients().iter().filter_map(|client| client.member_of(&group)).collect();
            // An abandoned member that never expires keeps its partitions.
            let is_running = |id: &StrBytes| members.iter().any(|(status, _)| status.member_id == *id);
            let mut abandoned = inspection.members.iter().filter(|member| !is_running(&member.id));
            let sessions = &mut self.coordinators.sessions;
            if abandoned.any(|member| sessions.has_no_timer(&group, coordinator, &inspection, member)) {
                report.exempt(Exemption::MemberWithoutSession, &group);
                continue;
            }
            l08_groups::members(&group, &inspection, &members, &mut report);
            if members.is_empty() {
                continue;
            }
            for partition in &self.partitions {
                let is_read = members.iter().any(|(_, topics)| topics.contains(&partition.name.topic));
                if partition.registration.is_some() && is_read {
                    let unseen = |end| self.coordinators.deliveries.first_undelivered(&group, partition, end);
                    l08_groups::partition(&group, &inspection, partition, unseen, &mut report);
                }
            }
        }
        report
    }
}
