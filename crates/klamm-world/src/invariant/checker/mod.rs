//! The checker: it follows a world step by step, keeps the ghost, and asks the rules.
//!
//! After each step the checker looks, in this order, at nodes that came and went, at the requests
//! of the step, at the node that stepped, at what the rules say of the partitions that were
//! touched, and at the answers of the step. Only this room sees the world, through
//! `world/inspect.rs` and what is public.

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

/// What the checker remembers of a node.
#[derive(Debug, Clone, Default)]
struct NodeGhost {
    incarnation: u32,
    up: bool,
    /// Whether its last end was a power loss.
    lost_power: bool,
    /// Whether its broker is registered in this life.
    registered: bool,
    /// How much of the metadata log its broker has applied.
    applied: i64,
    /// Each of its replicas, in the broker's order: the partition, its index, and the mark that
    /// was last seen.
    marks: Vec<((Uuid, i32), usize, u64)>,
    /// [`klamm_broker::Broker::touches`] when the marks were taken.
    touches: Option<u64>,
    /// A controller's log end, now and before this step.
    log_end: i64,
    seen_log_end: i64,
    /// A controller's epoch when it was last seen to lead.
    led_epoch: Option<i32>,
}

impl NodeGhost {
    /// Whether each replica of its broker is as it was when the marks were taken.
    fn is_marked(&self, broker: &Broker) -> bool {
        let marks = self.marks.iter().map(|((topic_id, partition), _, mark)| (*topic_id, *partition, *mark));
        marks.eq(broker
            .inspect()
            .map(|replica| (replica.topic_id(), replica.name().partition, replica.mark())))
    }
}

/// Checks a world's invariants.
#[derive(Debug)]
pub struct Checker {
    partitions: Vec<Partition>,
    index: SortedMap<(Uuid, i32), usize>,
    /// [`World::turns`] at the last step.
    turns: u64,
    nodes: SortedMap<NodeId, NodeGhost>,
    config: BrokerConfig,
    /// Whether an era switch took eligible leader replicas away from a release that has them. What
    /// is lost then is not an expected loss.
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
    /// What was heard in this step.
    tapped: Vec<Tapped>,
    /// Partitions that this step touched, and by which replica.
    touched: Vec<(usize, Option<NodeId>)>,
}

impl Checker {
    /// A checker of this world, from its beginning on.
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

    /// Looks at the world after a step, with the outputs of that step.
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
            self.report.violation(l01_liveness::L11, &"the world", stall.to_string());
        }
    }

    /// Reads whole logs.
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

    /// Checks what must be true of producers while they still go on, once the faults have healed
    /// and twice their delivery timeout has passed. After an expected loss this is not asked: a
    /// transactional producer may have nobody left who ends its transaction.
    pub fn delivered(&mut self, world: &World) {
        self.report.at = world.now();
        let since = Timestamp(world.now().0.saturating_sub(DELIVERY_TIMEOUT.as_nanos() as u64));
        let undecided = self.undecided(world, since);
        if undecided > 0 {
            let what = format!("{undecided} records that were sent before {since} were not decided in time");
            self.report.violation(l01_liveness::L5, &"the producers", what);
        }
    }

    /// How many records that were sent before `since` are not decided, and have to be.
    fn undecided(&self, world: &World, since: Timestamp) -> u64 {
        // A partition without a leader, and without a candidate, is unavailable. Clients go on
        // asking.
        let available = |partition: &Partition| {
            partition.registration.as_ref().is_none_or(|registration| registration.has_leader())
        };
        if !self.partitions.iter().all(available) || !self.report.losses.is_empty() {
            return 0;
        }
        world.clients().iter().map(|client| client.undecided_since(since)).sum()
    }

    /// Checks what must be true once the faults have healed, the load has ended, and the time to
    /// recover is over.
    pub fn healed(&mut self, world: &World) {
        self.report.at = world.now();
        let unwell = self.unwell(world);
        self.report.add(unwell);
        self.transactions_told(world);
    }

    /// Whether that is true already. An election may interrupt it at any time.
    pub fn is_well(&self, world: &World) -> bool {
        self.unwell(world).violations.is_empty()
    }

    /// Whether the cluster has recovered from faults that healed at `healed`: what was sent until
    /// then is decided, and all is well but for what cannot be while the load goes on.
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

    /// A node is about to stand still. What it owes now may come late.
    pub fn excuse_waiting(&mut self, node: NodeId) {
        self.waiting.forget(node);
    }

    /// Notes that a breakpoint may hold a node from now on (`true`), or no longer. What the node
    /// is asked meanwhile may be answered late.
    pub fn held(&mut self, node: NodeId, begins: bool) {
        self.waiting.held(node, begins);
    }

    /// Notes that something begins (`true`) or ends that keeps a controller from talking to others
    /// in time. `alone` says that nothing at all gets through to the controller.
    pub fn disturbed(&mut self, controller: NodeId, begins: bool, alone: bool, at: Timestamp) {
        if alone {
            self.stability.cut_off(controller, begins, at);
        } else {
            self.stability.disturbed(controller, begins, at);
        }
    }

    /// Every fault is healed.
    pub fn calm(&mut self, at: Timestamp) {
        self.stability.healed(at);
        self.waiting.calm();
    }

    /// What does not hold, in the order in which it was found.
    pub fn violations(&self) -> &[Violation] {
        &self.report.violations
    }

    /// Losses that Kafka does not promise to prevent.
    pub fn losses(&self) -> &[ExpectedLoss] {
        &self.report.losses
    }

    /// How many records are known to be committed, over all partitions but those of internal
    /// topics.
    pub fn committed(&self) -> i64 {
        let of_clients = self.partitions.iter().filter(|partition| !partition.name.topic.starts_with("__"));
        of_clients.map(|partition| partition.true_hw).sum()
    }

    /// How many records acks=1 acknowledged that no leader has. Nobody promised to keep them.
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

    /// Checks what this step touched.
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
                    let what = format!("offsets {}..{} are lost", lost.start, lost.end);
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
