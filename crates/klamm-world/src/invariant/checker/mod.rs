//! The checker: tracks a world step by step, updates the model and runs the rules.
//!
//! After each step it processes, in order: nodes that started or stopped, the step's requests, the
//! node that stepped, the rules for the changed partitions, and the step's responses. This is the
//! only layer that accesses the world, through `world/checker_view.rs` and the public API.

mod asked;
mod before;
mod coordinators;
mod doors;
mod groups;
mod nodes;
mod transaction_doors;
mod transactions;

use klamm_broker::Broker;
use klamm_client::DELIVERY_TIMEOUT;
use klamm_metadata::MetadataPublisher;
use klamm_node::config::BrokerConfig;
use klamm_node::era::{Era, Eras};
use klamm_node::{NodeId, Timestamp};
use klamm_sorted::SortedMap;
use klamm_wire::Uuid;

use self::asked::Doors;
use self::before::Before;
use self::coordinators::Coordinators;
use self::transactions::Transactions;
use super::ghost::{OFFSETS_TOPIC, Partition};
use super::report::{ExpectedLoss, Report, Violation};
use super::rules::{
    g01_groups, k01_quorum, k09_metadata, k11_stable_leadership, l01_liveness, p01_idempotence,
    p05_definite_error, s01_log_matching, s02_leader_completeness, s04_replication_quorum,
    s05_no_global_loss, s06_consistent_read, s07_strong_isr, s08_offset_order, s09_high_watermark,
    s12_well_formed, s14_epochs, s17_unclean_exclusion, s18_broker_identity, s20_purgatory, t03_last_stable,
};
use crate::input::Output;
use crate::tap::Tapped;
use crate::world::World;

/// The checker's model of a node.
#[derive(Debug, Clone, Default)]
struct NodeGhost {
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
    touches: Option<u64>,
    /// A controller's log end offset, now and before this step.
    log_end: i64,
    seen_log_end: i64,
    /// The epoch in which the controller was last observed as leader.
    led_epoch: Option<i32>,
}

impl NodeGhost {
    /// Returns `true` if none of the broker's replicas has changed since `marks` was taken.
    fn is_marked(&self, broker: &Broker) -> bool {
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
    turns: u64,
    nodes: SortedMap<NodeId, NodeGhost>,
    config: BrokerConfig,
    /// Whether a legacy behavior switch disabled eligible leader replicas in a release that has
    /// them. Data loss then counts as a violation, not as an expected loss.
    elr_taken: bool,
    metadata: MetadataPublisher,
    quorum: k01_quorum::Quorum,
    stability: k11_stable_leadership::Stability,
    broker_epochs: s18_broker_identity::BrokerEpochs,
    groups: g01_groups::Groups,
    coordinators: Coordinators,
    waiting: s20_purgatory::Waiting,
    writes: k09_metadata::Writes,
    sends: p05_definite_error::Sends,
    transactions: Transactions,
    doors: Doors,
    report: Report,
    before: Before,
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
        Self {
            partitions: Vec::new(),
            index: SortedMap::new(),
            turns: 0,
            nodes: SortedMap::new(),
            config,
            elr_taken: Eras::of(settings.kafka_version).on(Era::Elr) && !settings.eras.on(Era::Elr),
            metadata: MetadataPublisher::new(),
            quorum: k01_quorum::Quorum::default(),
            stability: k11_stable_leadership::Stability::default(),
            broker_epochs: s18_broker_identity::BrokerEpochs::default(),
            groups: g01_groups::Groups::default(),
            coordinators: Coordinators::default(),
            waiting: s20_purgatory::Waiting::default(),
            writes: k09_metadata::Writes::default(),
            sends: p05_definite_error::Sends::default(),
            transactions: Transactions::default(),
            doors: Doors::default(),
            report: Report::default(),
            before: Before::default(),
            tapped: Vec::new(),
            touched: Vec::new(),
        }
    }

    /// Checks the world after a step. `out` holds the outputs of that step.
    pub fn after_event(&mut self, world: &mut World, out: &[Output]) {
        self.report.at = world.now();
        self.before.clear();
        self.touched.clear();
        let mut tapped = std::mem::take(&mut self.tapped);
        world.take_tapped(&mut tapped);
        self.follow_nodes(world, out);
        self.requests(world, &tapped);
        if let Some(node) = world.stepped() {
            self.follow_node(world, node);
        }
        self.judge();
        self.responses(world, &tapped);
        self.tapped = tapped;
        self.follow_members(world);
        if let Some(stall) = world.stall() {
            self.report.violation(l01_liveness::L11, &"the cluster", stall.to_string());
        }
    }

    /// Runs the checks that scan entire logs.
    pub fn checkpoint(&mut self, world: &World) {
        self.report.at = world.now();
        for index in 0..self.partitions.len() {
            let partition = &mut self.partitions[index];
            partition.compare();
            partition.settle();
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
        self.compare_copies(world);
        self.forget_closed(world);
        self.waiting.scan(world.now(), &mut self.report);
        self.scan_compacted(world);
        self.scan_groups(world);
    }

    /// Checks that running producers have completed their sends. Call this once the faults have
    /// healed and twice the delivery timeout has passed.
    ///
    /// The check is skipped after an expected loss, because a transactional producer may have no
    /// coordinator left to end its transaction.
    pub fn delivered(&mut self, world: &World) {
        self.report.at = world.now();
        let since = Timestamp(world.now().0.saturating_sub(DELIVERY_TIMEOUT.as_nanos() as u64));
        let undecided = self.undecided(world, since);
        if undecided > 0 {
            let what = format!(
                "{undecided} records sent before {since} were neither acknowledged nor failed within \
                 the delivery timeout"
            );
            self.report.violation(l01_liveness::L5, &"the producers", what);
        }
    }

    /// Returns the number of records sent before `since` that should have been acknowledged or
    /// failed, but were not.
    fn undecided(&self, world: &World, since: Timestamp) -> u64 {
        // A partition with no leader and no candidate is unavailable, and clients keep retrying.
        let available = |partition: &Partition| {
            partition.registration.as_ref().is_none_or(|registration| registration.has_leader())
        };
        if !self.partitions.iter().all(available) || !self.report.losses.is_empty() {
            return 0;
        }
        world.clients().iter().map(|client| client.undecided_since(since)).sum()
    }

    /// Checks liveness. Call this once the faults have healed, the workload has ended and the
    /// recovery time has passed.
    pub fn healed(&mut self, world: &World) {
        self.report.at = world.now();
        let unwell = self.unwell(world);
        self.report.add(unwell);
        self.transactions_told(world);
    }

    /// Returns `true` if the liveness checks already pass. An election can make them fail again at
    /// any time.
    pub fn is_well(&self, world: &World) -> bool {
        self.unwell(world).violations.is_empty()
    }

    /// Returns `true` if the cluster has recovered from faults that healed at `healed`: all records
    /// sent before then are acknowledged or failed, and all liveness checks pass except those that
    /// need the workload to stop.
    pub fn has_recovered(&self, world: &World, healed: Timestamp) -> bool {
        let needs_quiet = [l01_liveness::L3.id, l01_liveness::L7.id, l01_liveness::L10.id];
        self.undecided(world, healed) == 0
            && self.unwell(world).violations.iter().all(|found| needs_quiet.contains(&found.invariant.id))
    }

    fn unwell(&self, world: &World) -> Report {
        let mut report = Report::default();
        let committed = self.quorum.committed.end();
        for partition in &self.partitions {
            let is_lost = self.transactions.may_stay_open(&partition.name);
            l01_liveness::check(partition, is_lost, &mut report);
        }
        for broker in world.brokers() {
            l01_liveness::metadata(broker.0, broker.1.applied_metadata(), committed, &mut report);
        }
        self.transactions_decided(world, &mut report);
        for spec in world.settings().brokers.iter().filter(|spec| !world.is_up(spec.node)) {
            l01_liveness::down(spec.node, &mut report);
        }
        let led = world.controllers().any(|(_, controller)| controller.quorum_view().state == "Leader");
        if !led {
            report.violation(l01_liveness::L12, &"the metadata quorum", "it has no leader".to_owned());
        }
        report
    }

    /// Exempts a node's pending requests from the response deadline, because the node is about to
    /// pause.
    pub fn excuse_waiting(&mut self, node: NodeId) {
        self.waiting.forget(node);
    }

    /// Records that a breakpoint starts (`true`) or stops holding a node. Requests that the node
    /// receives in between are exempt from the response deadline.
    pub fn held(&mut self, node: NodeId, begins: bool) {
        self.waiting.held(node, begins);
    }

    /// Records the start (`true`) or end of a fault that delays a controller's communication.
    /// `isolated` means that no messages reach the controller at all.
    pub fn disturbed(&mut self, controller: NodeId, begins: bool, alone: bool, at: Timestamp) {
        if alone {
            self.stability.cut_off(controller, begins, at);
        } else {
            self.stability.disturbed(controller, begins, at);
        }
    }

    /// Records that all faults are healed.
    pub fn calm(&mut self, at: Timestamp) {
        self.stability.healed(at);
        self.waiting.calm();
    }

    /// Returns the violations in the order in which they were found.
    pub fn violations(&self) -> &[Violation] {
        &self.report.violations
    }

    /// Returns the data losses that Kafka's guarantees allow.
    pub fn losses(&self) -> &[ExpectedLoss] {
        &self.report.losses
    }

    /// Returns the number of records known to be committed, excluding internal topics.
    pub fn committed(&self) -> i64 {
        let of_clients = self.partitions.iter().filter(|partition| !partition.name.topic.starts_with("__"));
        of_clients.map(|partition| partition.true_hw).sum()
    }

    /// Returns the number of records acknowledged with `acks=1` that the leader no longer has.
    /// Kafka does not guarantee their durability.
    pub fn lost_with_leader_acks(&self) -> u64 {
        let lost = |partition: &Partition| {
            let Some((_, leader)) = partition.true_leader() else { return 0 };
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
    fn judge(&mut self) {
        self.touched.sort_unstable();
        self.touched.dedup();
        let report = &mut self.report;
        let mut last = None;
        for (index, node) in &self.touched {
            let partition = &mut self.partitions[*index];
            if last != Some(index) {
                last = Some(index);
                partition.follow_excused();
                let excused = partition.excuse();
                partition.compare();
                let mut changes = false;
                if partition.is_excused()
                    && let Some(lost) = partition.rebase()
                    && let Some(excuse) = partition.excuse()
                {
                    changes = true;
                    let what = format!("offsets {}..{} were lost", lost.start, lost.end);
                    report.loss(&partition.name, what, excuse);
                    self.coordinators.forget_partition(&partition.name);
                    self.transactions.give_up(&partition.name);
                    if &*partition.name.topic == OFFSETS_TOPIC {
                        self.groups.forget();
                        self.coordinators.forget();
                    }
                }
                let from = partition.committed.entries().len();
                changes |= partition.advance();
                if changes {
                    partition.compare();
                    let new = partition.committed.entries()[from..].to_vec();
                    p01_idempotence::committed(partition, &new, report);
                }
                partition.settle();
                let over = !partition.is_excused();
                if let Some(excuse) = excused.or_else(|| partition.excuse())
                    && let Some(lost) = partition.forget_lost(over)
                {
                    report.loss(&partition.name, lost, excuse);
                    self.coordinators.forget_partition(&partition.name);
                    self.transactions.give_up(&partition.name);
                    if &*partition.name.topic == OFFSETS_TOPIC {
                        self.groups.forget();
                        self.coordinators.forget();
                    }
                }
                self.transactions.fold(*index, partition, report);
                s02_leader_completeness::check(partition, report);
                s04_replication_quorum::check(partition, report);
                s07_strong_isr::check(partition, report);
                s17_unclean_exclusion::check(partition, report);
                if !self.transactions.is_off() {
                    let leader = partition.true_leader().map(|(id, _)| id);
                    let before = leader.and_then(|id| self.before.get((*index, id)));
                    t03_last_stable::check(partition, before, report);
                }
            }
            let Some(node) = node else { continue };
            let before = self.before.get((*index, *node));
            s01_log_matching::check(partition, *node, report);
            s08_offset_order::check(partition, *node, report);
            s09_high_watermark::check(partition, *node, before, report);
            s14_epochs::check(partition, *node, report);
            let from = before.map_or(0, |before| before.log_end);
            s12_well_formed::check(partition, *node, from, report);
        }
        self.transactions.judge(&self.partitions, &mut self.report);
    }
}
