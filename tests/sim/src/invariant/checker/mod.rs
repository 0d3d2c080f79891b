//! The checker: tracks a world step by step, updates the model and runs the rules.
//!
//! After each step it processes, in order: nodes that started or stopped, the step's requests, the
//! node that stepped, the requests of group members, the rules for the changed partitions, and the
//! step's responses. This is the only layer that accesses the world, through
//! `world/checker_view.rs` and the public API.

mod coordinators;
mod group_requests;
mod groups;
mod in_flight;
mod nodes;
mod previous_views;
mod requests;
mod transaction_requests;
mod transactions;

use klamm_broker::Broker;
use klamm_common::config::{BrokerConfig, repair};
use klamm_common::legacy_behavior::{LegacyBehavior, LegacyBehaviors};
use klamm_common::state::QuorumState;
use klamm_common::{NodeId, Timestamp};
use klamm_metadata::MetadataPublisher;
use klamm_sim_client::DELIVERY_TIMEOUT;
use klamm_sorted::{SortedMap, SortedSet};
use klamm_wire::Uuid;

use self::coordinators::Coordinators;
use self::in_flight::InFlightRequests;
use self::previous_views::PreviousViews;
use self::transactions::Transactions;
use super::exemption::Exemption;
use super::model::{OFFSETS_TOPIC, Partition};
use super::report::{ExpectedLoss, Report, Violation};
use super::rules::{
    g01_groups, h01_history, h02_reasons, k01_quorum, k09_metadata, k11_stable_leadership, l01_liveness,
    p01_idempotence, p05_definite_error, s01_log_matching, s02_leader_completeness, s04_replication_quorum,
    s05_no_global_loss, s06_consistent_read, s07_strong_isr, s08_offset_order, s09_high_watermark,
    s12_well_formed, s14_epochs, s17_unclean_exclusion, s18_broker_identity, s20_purgatory, t03_last_stable,
};
use klamm_world::Output;
use klamm_world::Tapped;
use klamm_world::World;

/// The checker's model of a node.
#[derive(Debug, Clone, Default)]
struct NodeModel {
    incarnation: u32,
    up: bool,
    /// Whether the node last stopped because of a power loss.
    lost_power: bool,
    /// Whether the broker has registered in this incarnation.
    registered: bool,
    /// The metadata log offset that the broker has applied.
    applied: i64,
    /// For each replica, in the broker's order: the partition, its index in `Checker::partitions`,
    /// and the replica's last observed change marker.
    marks: Vec<((Uuid, i32), usize, u64)>,
    /// The broker's replica change counter at the time `marks` was taken.
    change_count: Option<u64>,
    /// A controller's log end offset, now and before this step.
    log_end: i64,
    seen_log_end: i64,
    /// The epoch in which the controller was last observed as leader.
    led_epoch: Option<i32>,
}

impl NodeModel {
    /// Returns `true` if none of the broker's replicas has changed since `marks` was taken.
    fn is_unchanged(&self, broker: &Broker) -> bool {
        let marks = self.marks.iter().map(|((topic_id, partition), _, mark)| (*topic_id, *partition, *mark));
        marks.eq(broker
            .inspect()
            .map(|replica| (replica.topic_id(), replica.name().partition, replica.fingerprint())))
    }
}

/// Checks a world's invariants.
#[derive(Debug)]
pub struct Checker {
    partitions: Vec<Partition>,
    index: SortedMap<(Uuid, i32), usize>,
    /// The value of `World::lifecycle_changes` at the last step.
    lifecycle_changes: u64,
    nodes: SortedMap<NodeId, NodeModel>,
    config: BrokerConfig,
    /// Whether a legacy behavior switch disabled eligible leader replicas in a release that has
    /// them. Data loss then counts as a violation, not as an expected loss.
    elr_disabled: bool,
    /// `klamm.repair.compacted.epoch`.
    retains_epoch_starts: bool,
    metadata: MetadataPublisher,
    quorum: k01_quorum::Quorum,
    stability: k11_stable_leadership::Stability,
    broker_epochs: s18_broker_identity::BrokerEpochs,
    /// The brokers that were unfenced after their controlled shutdown had begun.
    unfenced_in_shutdown: SortedSet<NodeId>,
    groups: g01_groups::Groups,
    coordinators: Coordinators,
    waiting: s20_purgatory::ResponseDeadlines,
    writes: k09_metadata::Writes,
    sends: p05_definite_error::Sends,
    transactions: Transactions,
    in_flight: InFlightRequests,
    report: Report,
    previous: PreviousViews,
    /// The requests and responses tapped in this step.
    tapped: Vec<Tapped>,
    /// The partitions that changed in this step, each with the replica that changed.
    touched: Vec<(usize, Option<NodeId>)>,
}

impl Checker {
    /// Creates a checker for a world that has not run yet.
    pub fn new(world: &mut World) -> Self {
        world.attach_tap();
        let settings = world.settings();
        let config = BrokerConfig::new(settings.config.clone()).unwrap_or_default();
        let mut transactions = Transactions::default();
        transactions.exemptions.is_load_repaired = config.get(repair::TRANSACTION_LOAD);
        transactions.states.is_write_repaired = config.get(repair::TRANSACTION_WRITE);
        Self {
            partitions: Vec::new(),
            index: SortedMap::new(),
            lifecycle_changes: 0,
            nodes: SortedMap::new(),
            retains_epoch_starts: config.get(repair::COMPACTED_EPOCH),
            config,
            elr_disabled: LegacyBehaviors::of(settings.kafka_version).on(LegacyBehavior::Elr)
                && !settings.legacy_behaviors.on(LegacyBehavior::Elr),
            metadata: MetadataPublisher::new(),
            quorum: k01_quorum::Quorum::default(),
            stability: k11_stable_leadership::Stability::default(),
            broker_epochs: s18_broker_identity::BrokerEpochs::default(),
            unfenced_in_shutdown: SortedSet::new(),
            groups: g01_groups::Groups::default(),
            coordinators: Coordinators::default(),
            waiting: s20_purgatory::ResponseDeadlines::default(),
            writes: k09_metadata::Writes::default(),
            sends: p05_definite_error::Sends::default(),
            transactions,
            in_flight: InFlightRequests::default(),
            report: Report::default(),
            previous: PreviousViews::default(),
            tapped: Vec::new(),
            touched: Vec::new(),
        }
    }

    /// Treats every loss as a violation, and likewise every exemption that a cluster with
    /// production settings and repaired defects does not need. The history check covers the
    /// clients that are added from now on.
    pub const fn set_strict(&mut self, world: &mut World) {
        world.keep_observations();
        self.report.is_strict = true;
    }

    /// Checks the world after a step. `out` holds the outputs of that step.
    pub fn after_event(&mut self, world: &mut World, out: &[Output]) {
        self.report.at = world.now();
        self.previous.clear();
        self.touched.clear();
        let mut tapped = std::mem::take(&mut self.tapped);
        world.take_tapped(&mut tapped);
        self.track_node_lifecycles(world, out);
        self.record_requests(&tapped);
        if let Some(node) = world.stepped() {
            self.track_node(world, node);
        }
        self.record_group_requests(world, &tapped);
        self.check_changed_partitions();
        self.check_responses(world, &tapped);
        self.tapped = tapped;
        self.track_members(world);
        if let Some(stall) = world.livelock() {
            self.report.violation(l01_liveness::L11, &"the cluster", stall.to_string());
        }
    }

    /// Runs the checks that scan entire logs.
    pub fn checkpoint(&mut self, world: &World) {
        self.report.at = world.now();
        for index in 0..self.partitions.len() {
            let partition = &mut self.partitions[index];
            partition.compare_replicas();
            let exempt = partition.loss_cause();
            self.update_loss_window(index, exempt);
            let partition = &self.partitions[index];
            if partition.registration.is_none() {
                continue;
            }
            s01_log_matching::scan(partition, &mut self.report);
            s02_leader_completeness::scan(partition, &mut self.report);
            s05_no_global_loss::scan(partition, &mut self.report);
            s06_consistent_read::scan(partition, &mut self.report);
            s12_well_formed::scan(partition, &mut self.report);
            self.sends.scan(index, partition, &mut self.report);
        }
        self.compare_stored_logs(world);
        self.discard_closed_connections(world);
        self.waiting.scan(world.now(), &mut self.report);
        self.scan_compacted(world);
        self.scan_groups(world);
        h02_reasons::scan(world.history().unexplained_errors(), &mut self.report);
    }

    /// Checks that running producers have completed their sends. Call this once the faults have
    /// healed and twice the delivery timeout has passed.
    pub fn check_delivery(&mut self, world: &World) {
        self.report.at = world.now();
        let since = Timestamp(world.now().0.saturating_sub(DELIVERY_TIMEOUT.as_nanos() as u64));
        let delivery_report = self.delivery_report(world, since);
        self.report.add(delivery_report);
    }

    /// Reports the records sent before `since` that are neither acknowledged nor failed.
    fn delivery_report(&self, world: &World, since: Timestamp) -> Report {
        let mut report = self.report.scratch();
        let for_all = if self.is_quorum_deadlocked(world) {
            Some(Exemption::QuorumDeadlock)
        } else {
            self.partitions.iter().any(Partition::is_offline).then_some(Exemption::NoLeaderCandidate)
        };
        for client in world.clients() {
            let undecided = client.undecided_since(since);
            if undecided > 0 {
                let may_hang =
                    client.transactional_id().and_then(|id| self.transactions.may_hang(id, &self.partitions));
                let detail = format!(
                    "{undecided} records sent before {since} were neither acknowledged nor failed within \
                     the delivery timeout"
                );
                let subject = format!("client {}", client.id().0);
                report.check_unless(for_all.or(may_hang), |report| {
                    report.violation(l01_liveness::L5, &subject, detail)
                });
            }
        }
        report
    }

    /// Checks liveness. Call this once the faults have healed, the workload has ended and the
    /// recovery time has passed.
    pub fn check_liveness(&mut self, world: &World) {
        self.report.at = world.now();
        let liveness_report = self.liveness_report(world);
        self.report.add(liveness_report);
        self.check_transaction_outcomes(world);
        self.check_history(world);
    }

    /// Checks what the clients sent and received. Only a strict run has no anomaly to expect.
    fn check_history(&mut self, world: &World) {
        if self.report.is_strict {
            let clients = world.clients().iter().map(|client| (client.id().0, client.observations()));
            let compacted = self.partitions.iter().filter(|partition| partition.is_compacted());
            h01_history::check(clients, compacted.map(|partition| &partition.name), &mut self.report);
        }
    }

    /// Returns `true` if the liveness checks already pass. An election can make them fail again at
    /// any time.
    pub fn is_healthy(&self, world: &World) -> bool {
        self.liveness_report(world).violations.is_empty()
    }

    /// Returns `true` if the cluster has recovered from faults that healed at `healed`: all records
    /// sent before then are acknowledged or failed, and all liveness checks pass except those that
    /// need the workload to stop.
    pub fn has_recovered(&self, world: &World, healed: Timestamp) -> bool {
        let needs_idle_cluster = [l01_liveness::L3.id, l01_liveness::L7.id, l01_liveness::L10.id];
        !self.is_quorum_deadlocked(world)
            && self.delivery_report(world, healed).violations.is_empty()
            && self
                .liveness_report(world)
                .violations
                .iter()
                .all(|found| needs_idle_cluster.contains(&found.invariant.id))
    }

    /// Ends a run that [has recovered](Self::has_recovered), in place of the liveness checks.
    pub fn check_recovered(&mut self, world: &World) {
        self.checkpoint(world);
        let exemptions = self.liveness_report(world).exemptions;
        self.report.exemptions.extend(exemptions);
        self.check_history(world);
    }

    /// Returns `true` if the metadata quorum can never elect a leader, as in Kafka, because a
    /// leader's removal of itself did not reach the only other voter. Only the liveness
    /// checks that need no controller apply.
    pub fn is_quorum_deadlocked(&self, world: &World) -> bool {
        let voter_sets = world.controllers().map(|(id, controller)| (id, controller.voters()));
        !has_quorum_leader(world) && l01_liveness::has_unreplicated_self_removal(&voter_sets.collect())
    }

    fn liveness_report(&self, world: &World) -> Report {
        let mut report = self.report.scratch();
        if self.is_quorum_deadlocked(world) {
            report.exempt(Exemption::QuorumDeadlock, &"the metadata quorum");
            self.partitions.iter().for_each(|it| l01_liveness::check_without_controller(it, &mut report));
            return report;
        }
        let committed = self.quorum.committed.end();
        for partition in &self.partitions {
            let stays_open = self.transactions.may_stay_open(partition, &self.partitions);
            l01_liveness::check(partition, stays_open, &mut report);
        }
        for broker in world.running_brokers() {
            l01_liveness::metadata(broker.0, broker.1.applied_metadata(), committed, &mut report);
        }
        self.check_transactions_completed(world, &mut report);
        for spec in world.settings().brokers.iter().filter(|spec| !world.is_up(spec.node)) {
            l01_liveness::down(spec.node, &mut report);
        }
        if !has_quorum_leader(world) {
            report.violation(l01_liveness::L12, &"the metadata quorum", "it has no leader".to_owned());
        }
        report
    }

    /// Exempts a node's pending requests from the response deadline, because the node is about to
    /// pause.
    pub fn exempt_pending_requests(&mut self, node: NodeId) {
        self.waiting.remove_node(node);
    }

    /// Records that a breakpoint starts (`true`) or stops holding a node. Requests that the node
    /// receives in between are exempt from the response deadline.
    pub fn set_held(&mut self, node: NodeId, active: bool) {
        self.waiting.held(node, active);
    }

    /// Records the start (`true`) or end of a fault that delays a controller's communication.
    /// `isolated` means that no messages reach the controller at all.
    pub fn set_disturbed(&mut self, controller: NodeId, active: bool, isolated: bool, at: Timestamp) {
        if isolated {
            self.stability.set_isolated(controller, active, at);
        } else {
            self.stability.set_disturbed(controller, active, at);
        }
    }

    /// Records that all faults are healed.
    pub fn all_faults_healed(&mut self, at: Timestamp) {
        self.stability.healed(at);
        self.waiting.release_all();
    }

    /// Returns the violations in the order in which they were found.
    pub fn violations(&self) -> &[Violation] {
        &self.report.violations
    }

    /// Returns the data losses that Kafka's guarantees allow.
    pub fn losses(&self) -> &[ExpectedLoss] {
        &self.report.losses
    }

    /// Iterates over the exemptions that were used.
    pub fn exemptions(&self) -> impl Iterator<Item = Exemption> {
        self.report.exemptions.iter().copied()
    }

    /// Returns the number of records known to be committed, excluding internal topics.
    pub fn committed(&self) -> i64 {
        let user_partitions =
            self.partitions.iter().filter(|partition| !partition.name.topic.starts_with("__"));
        user_partitions.map(|partition| partition.committed_end).sum()
    }

    /// Returns the number of records acknowledged with `acks=1` that the leader no longer has.
    /// Kafka does not guarantee their durability.
    pub fn lost_with_leader_acks(&self) -> u64 {
        let lost = |partition: &Partition| {
            let Some((_, leader)) = partition.current_leader() else { return 0 };
            let gone = partition.acked.iter().filter(|ack| {
                ack.level == 1
                    && ack.entry.base >= leader.view.log_start
                    && !leader.log.at(ack.entry.base).is_some_and(|entry| entry.is_same_send(&ack.entry))
            });
            gone.map(|ack| (ack.entry.last - ack.entry.base + 1) as u64).sum()
        };
        self.partitions.iter().filter(|p| p.registration.is_some() && !p.is_compacted()).map(lost).sum()
    }

    /// Runs the rules on the partitions that changed in this step.
    fn check_changed_partitions(&mut self) {
        self.touched.sort_unstable();
        self.touched.dedup();
        let mut last = None;
        for at in 0..self.touched.len() {
            let (index, node) = self.touched[at];
            let is_first = last.replace(index) != Some(index);
            if is_first {
                self.update_committed(index);
            }
            let (partition, report) = (&mut self.partitions[index], &mut self.report);
            if is_first {
                self.transactions.detect_lost_state(index, partition, report);
                self.transactions.apply_committed(index, partition, report);
                s02_leader_completeness::check(partition, report);
                s04_replication_quorum::check(partition, report);
                s07_strong_isr::check(partition, report);
                s17_unclean_exclusion::check(partition, report);
                let leader = partition.current_leader().map(|(id, _)| id);
                let previous = leader.and_then(|id| self.previous.get((index, id)));
                t03_last_stable::check(partition, previous, report);
                partition
                    .tolerated_divergence()
                    .for_each(|exemption| report.exempt(exemption, &partition.name));
            }
            let Some(node) = node else { continue };
            let previous = self.previous.get((index, node));
            s01_log_matching::check(partition, node, report);
            s08_offset_order::check(partition, node, report);
            s09_high_watermark::check(partition, node, previous, report);
            s14_epochs::check(partition, node, report);
            let from = previous.map_or(0, |previous| previous.log_end);
            s12_well_formed::check(partition, node, from, report);
        }
        self.transactions.check_across_partitions(&self.partitions, &mut self.report);
    }

    /// Advances a partition's committed log, or replaces it after an expected loss.
    fn update_committed(&mut self, index: usize) {
        let partition = &mut self.partitions[index];
        partition.track_kept_below_start();
        partition.detect_divergent_leader();
        partition.detect_forgotten_candidate();
        partition.detect_outdated_min_isr();
        partition.detect_returned_replica();
        let exempt = partition.loss_cause();
        partition.compare_replicas();
        partition.detect_fetch_before_power_loss();
        let mut changes = false;
        if let Some(loss_cause) = partition.loss_cause()
            && let Some(lost) = partition.rebase()
        {
            changes = true;
            self.record_loss(index, format!("offsets {}..{} were lost", lost.start, lost.end), loss_cause);
        }
        let partition = &mut self.partitions[index];
        let from = partition.committed.entries().len();
        changes |= partition.advance_high_watermark();
        if changes {
            partition.compare_replicas();
            let new = partition.committed.entries()[from..].to_vec();
            p01_idempotence::committed(partition, &new, &mut self.report);
        }
        self.update_loss_window(index, exempt);
        let partition = &self.partitions[index];
        if partition.has_divergent_open_transaction() && !partition.txns.is_lost {
            let detail = "a transaction is open only on the leader".to_owned();
            self.record_loss(index, detail, Exemption::MarkerDeletedBeforeReplication);
        }
    }

    /// Ends the period in which a partition may lose records if it has recovered, and discards what
    /// was lost in that period. `exempt` is the reason that applied before this step.
    fn update_loss_window(&mut self, index: usize, exempt: Option<Exemption>) {
        let partition = &mut self.partitions[index];
        partition.clear_unclean_if_recovered();
        let exemption_ended = partition.loss_cause().is_none();
        if let Some(loss_cause) = exempt.or_else(|| partition.loss_cause())
            && let Some(lost) = partition.discard_lost(exemption_ended)
        {
            self.record_loss(index, lost, loss_cause);
        }
    }

    /// Reports an expected loss, and discards the models that depend on the partition's records.
    fn record_loss(&mut self, index: usize, detail: String, cause: Exemption) {
        self.report.loss(cause, &self.partitions[index].name, detail);
        self.transactions.on_loss(index, &mut self.partitions[index], &mut self.report);
        let name = &self.partitions[index].name;
        self.coordinators.forget_partition(name);
        if &*name.topic == OFFSETS_TOPIC {
            self.groups.reset();
            self.coordinators.forget();
        }
    }
}

fn has_quorum_leader(world: &World) -> bool {
    world.controllers().any(|(_, controller)| {
        QuorumState::from_name(controller.quorum_view().state) == Some(QuorumState::Leader)
    })
}
