//! Runs a plan.

mod recovery;

use std::collections::VecDeque;
use std::time::Duration;

use crate::invariant::{Checker, Exemption, ExpectedLoss, Violation};
use klamm_common::{NodeId, Timestamp, TraceEvent, WallTime};
use klamm_sorted::{DynSort as _, SortedMap, SortedSet};
use klamm_world::fault::{
    Breakpoint, ClusterFault, CutMode, DiskFault, DiskOperation, DiskScope, Link, MessageFilter,
    NetworkFault, NodeFault,
};
use klamm_world::scripted::{ConsumerOp, OpId};
use klamm_world::{
    BrokerSpec, ClientId, ClientSpec, Command, ConsumerSpec, Fault, FaultId, Input, LinkSettings, Output,
    World, WorldSettings,
};

use self::recovery::Recovery;
use crate::admin::{self, Admin};
use crate::options::{Profile, Topic};
use crate::plan::{Action, Plan, PlannedFault, WARM_UP, coordinator_topic};
use crate::strict;

/// The interval between the checker's checkpoints.
const CHECKPOINT_INTERVAL: Duration = Duration::from_secs(5);
/// The number of trace events to retain. Reports show the last 60. It is small because a larger
/// buffer would not fit in the CPU cache.
const TRACE_CAPACITY: usize = 256;
/// The number of client history entries to retain, which exceeds what one step of one member
/// produces.
const CLIENT_HISTORY_CAPACITY: usize = 2_048;
/// The maximum number of events in a run. A longer run is truncated, and reported as such.
const MAX_EVENTS: u64 = 5_000_000;

/// The number of consume-and-commit rounds that are queued for a member at a time.
const CONSUME_ROUNDS: usize = 5;
/// The time that a member consumes before it commits.
const CONSUME_DURATION: Duration = Duration::from_secs(1);

/// The result of a run.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Outcome {
    /// The invariant violations. The run ended at the first.
    pub violations: Vec<Violation>,
    /// Data loss that no guarantee ruled out.
    pub losses: Vec<ExpectedLoss>,
    /// The exemptions that the checker used.
    pub exemptions: Vec<Exemption>,
    /// The number of records that were acknowledged with acks=1 and then lost.
    pub lost_with_leader_acks: u64,
    /// The last trace events.
    pub trace: Vec<TraceEvent>,
    /// A hash over every event of the run.
    pub hash: u64,
    /// The number of events.
    pub events: u64,
    /// The simulated time that elapsed.
    pub simulated: Duration,
    /// The number of client records that were committed.
    pub committed: i64,
    /// Whether the run was truncated at the event limit.
    pub truncated: bool,
}

impl Outcome {
    /// Returns the id of the first violated invariant.
    pub fn violated_invariant(&self) -> Option<&'static str> {
        self.violations.first().map(|violation| violation.invariant.id)
    }

    /// Whether the run passed only because nothing happened: no client record was committed.
    pub fn is_vacuous(&self) -> bool {
        self.violations.is_empty() && self.committed == 0
    }
}

/// Runs a plan with the checker attached, and stops at the first violation.
pub fn run(plan: &Plan) -> Outcome {
    run_with_invariants(plan, &[])
}

/// Runs a plan until one of `invariants` is violated, ignoring all others. An empty list selects
/// all invariants.
pub fn run_with_invariants(plan: &Plan, invariants: &'static [&'static str]) -> Outcome {
    Runner::new(plan, invariants, Recovery::Whole, TRACE_CAPACITY).run()
}

/// Like [`run`], but keeps all trace events instead of the last ones.
pub fn run_with_full_trace(plan: &Plan) -> Outcome {
    Runner::new(plan, &[], Recovery::Whole, usize::MAX).run()
}

/// Like [`run`], but ends as soon as the cluster has recovered from its faults. Up to that point
/// the runs are identical. On a violation, returns the outcome of [`run`], so that the plan can be
/// shrunk and rerun like any other.
pub fn run_until_recovered(plan: &Plan) -> Outcome {
    let outcome = Runner::new(plan, &[], Recovery::Brief, TRACE_CAPACITY).run();
    if outcome.violations.is_empty() { outcome } else { run(plan) }
}

/// A step that the runner has scheduled.
#[derive(Debug, Clone, PartialEq, Eq)]
enum ScheduledStep {
    StartFault(usize),
    EndFault(usize),
    Join(usize),
    Leave(usize),
    Checkpoint,
}

struct Runner<'a> {
    plan: &'a Plan,
    /// The invariants whose violation ends the run. An empty list selects all.
    invariants: &'static [&'static str],
    world: World,
    checker: Checker,
    out: Vec<Output>,
    events: u64,
    hash: u64,
    admin: Admin,
    recovery: Recovery,
    /// The number of active faults that keep each node down.
    down: SortedMap<NodeId, u32>,
    /// The members that are in the group or are joining it.
    active_members: SortedSet<usize>,
    /// The coordinator that each coordinator fault affected, by fault id.
    coordinators: SortedMap<u32, NodeId>,
}

impl<'a> Runner<'a> {
    fn new(
        plan: &'a Plan,
        invariants: &'static [&'static str],
        recovery: Recovery,
        trace_capacity: usize,
    ) -> Self {
        let options = &plan.options;
        let broker = |id: i32| BrokerSpec {
            node: NodeId(id),
            host: "localhost".into(),
            port: 9092_u16.saturating_add(id as u16),
            rack: None,
        };
        let controllers: Vec<NodeId> =
            (0..options.controllers).map(|i| NodeId(WorldSettings::FIRST_CONTROLLER + i)).collect();
        let hosts: Vec<NodeId> = (1..=options.brokers).filter(|_| options.combined).map(NodeId).collect();
        let settings = WorldSettings {
            seed: options.seed,
            brokers: (1..=options.brokers).map(broker).collect(),
            combined: klamm_world::CombinedNodes::new(&hosts, &controllers),
            controllers,
            config: options.config.clone(),
            link: options.link,
            wall_epoch: WallTime(1_700_000_000_000),
            trace_capacity,
            client_history: CLIENT_HISTORY_CAPACITY,
            legacy_behaviors: options.legacy,
            ..WorldSettings::default()
        };
        let mut world = World::new(settings, SortedMap::new());
        if options.has_former_faults {
            world.use_uncorrected_faults();
        }
        let mut checker = Checker::new(&mut world);
        if options.profile == Profile::Strict {
            checker.set_strict(&mut world);
        }
        Self {
            plan,
            invariants,
            world,
            checker,
            out: Vec::new(),
            events: 0,
            hash: 0xcbf2_9ce4_8422_2325,
            admin: Admin::default(),
            recovery,
            down: SortedMap::new(),
            active_members: SortedSet::new(),
            coordinators: SortedMap::new(),
        }
    }

    fn run(mut self) -> Outcome {
        self.warm_up();
        self.run_fault_phase();
        if self.should_continue() {
            self.heal();
        }
        self.outcome()
    }

    fn is_fatal(&self, violation: &Violation) -> bool {
        self.invariants.is_empty() || self.invariants.contains(&violation.invariant.id)
    }

    fn should_continue(&self) -> bool {
        let is_fatal = self.checker.violations().iter().any(|violation| self.is_fatal(violation));
        !is_fatal && self.world.livelock().is_none() && self.events < MAX_EVENTS
    }

    /// Updates the hash and runs the checker after a step.
    fn after_step(&mut self) {
        self.events += 1;
        let node = self.world.stepped().map_or(0, |node| node.0 as u64 + 1);
        for value in [self.world.now().0, node, self.world.messages(), self.world.trace().hash()] {
            self.hash = (self.hash ^ value).wrapping_mul(0x0000_0100_0000_01b3).rotate_left(17);
        }
        self.checker.after_event(&mut self.world, &self.out);
        self.out.clear();
    }

    fn command(&mut self, command: Command) {
        self.world.input(Input::Command(command), &mut self.out);
        self.after_step();
    }

    fn send_admin_request(
        &mut self,
        broker: NodeId,
        (api, request): ((klamm_wire::ApiKey, i16), klamm_wire::Request),
    ) {
        self.admin.send(&mut self.world, broker, api, request, &mut self.out);
        self.after_step();
    }

    fn run_until(&mut self, end: Timestamp) {
        while self.should_continue() && self.world.step_next(end, &mut self.out) {
            self.after_step();
        }
    }

    fn any_broker(&self) -> NodeId {
        let up = (1..=self.plan.options.brokers).map(NodeId).find(|id| self.world.is_up(*id));
        up.unwrap_or(NodeId(1))
    }

    fn warm_up(&mut self) {
        for id in self.world.settings().controllers.clone() {
            self.command(Command::Start(id));
        }
        for id in 1..=self.plan.options.brokers {
            self.command(Command::Start(NodeId(id)));
        }
        self.run_until(Timestamp::ZERO + WARM_UP / 2);
        if self.plan.changes_voters() {
            self.send_admin_request(NodeId(1), admin::enable_dynamic_quorum());
        }
        for topic in &self.plan.options.topics {
            self.send_admin_request(NodeId(1), admin::create(topic));
        }
        self.run_until(Timestamp::ZERO + WARM_UP);
        for (topic, cleanup) in &self.plan.options.cleanup_policies {
            self.send_admin_request(NodeId(1), admin::configure(topic, &cleanup.config()));
        }
        for producer in &self.plan.options.producers {
            self.command(Command::AddClient(ClientSpec::Producer(producer.clone())));
        }
        for spec in &self.plan.options.transactional {
            self.command(Command::AddClient(ClientSpec::Transactional(spec.clone())));
        }
        let readers = self.plan.options.readers.iter().map(|topic| (topic, true));
        for (topic, read_committed) in self.plan.options.consumers.iter().map(|t| (t, false)).chain(readers) {
            let spec = ConsumerSpec { topic: topic.clone().into(), max_wait_ms: 500, read_committed };
            self.command(Command::AddClient(ClientSpec::Consumer(spec)));
        }
        for watcher in &self.plan.options.watchers {
            self.command(Command::AddClient(ClientSpec::Watcher(watcher.clone())));
        }
        for (i, member) in self.plan.options.members.iter().enumerate() {
            self.command(Command::AddClient(ClientSpec::ScriptedConsumer(member.spec(i))));
        }
    }

    fn member(&self, i: usize) -> ClientId {
        ClientId((self.plan.options.clients() - self.plan.options.members.len() + i) as u32)
    }

    /// Queues an operation for a group member.
    fn queue_member_op(&mut self, i: usize, op: ConsumerOp) {
        let client = self.member(i);
        self.command(Command::Client { client, op: Box::new(op.into()) });
    }

    /// Queues more consume-and-commit rounds for every member that has finished its operations.
    fn keep_reading(&mut self) {
        for i in self.active_members.clone() {
            let client = self.member(i);
            let last = self.world.next_client_op(client).and_then(|next| next.0.checked_sub(1));
            let last = last.and_then(|last| self.world.client_op(client, OpId(last)));
            if last.is_none_or(|op| op.ended.is_some()) {
                for _ in 0..CONSUME_ROUNDS {
                    self.queue_member_op(i, ConsumerOp::Consume { within: CONSUME_DURATION });
                    self.queue_member_op(i, ConsumerOp::Commit(None));
                }
            }
        }
    }

    fn join(&mut self, i: usize) {
        self.active_members.insert(i);
        self.queue_member_op(
            i,
            ConsumerOp::Subscribe(vec![self.plan.options.members[i].topic.clone().into()]),
        );
        self.keep_reading();
    }

    fn leave(&mut self, i: usize) {
        self.active_members.remove(&i);
        if self.plan.options.members[i].vanishes {
            self.command(Command::StopClient(self.member(i)));
        } else {
            self.queue_member_op(i, ConsumerOp::Unsubscribe);
        }
    }

    /// Runs the fault phase: executes every scheduled step of the plan at its time.
    fn run_fault_phase(&mut self) {
        let end = Timestamp::ZERO + WARM_UP + self.plan.options.duration;
        let mut steps: Vec<(Timestamp, u8, ScheduledStep)> = Vec::new();
        for (i, planned) in self.plan.faults.iter().enumerate() {
            steps.push((planned.at, 1, ScheduledStep::StartFault(i)));
            steps.push((planned.at + planned.duration, 0, ScheduledStep::EndFault(i)));
        }
        for (i, member) in self.plan.options.members.iter().enumerate() {
            let from = Timestamp::ZERO + WARM_UP;
            steps.push((from + member.joins, 2, ScheduledStep::Join(i)));
            steps.extend(member.leaves.map(|at| (from + at, 3, ScheduledStep::Leave(i))));
        }
        let mut at = Timestamp::ZERO + WARM_UP;
        while at < end {
            steps.push((at, 4, ScheduledStep::Checkpoint));
            at += CHECKPOINT_INTERVAL;
        }
        steps.dyn_sort_by_key(|(at, order, _)| (*at, *order));
        let mut steps: VecDeque<_> = steps.into_iter().filter(|(at, _, _)| *at < end).collect();
        while let Some((at, _, step)) = steps.pop_front() {
            self.run_until(at);
            if !self.should_continue() {
                return;
            }
            let plan = self.plan;
            match step {
                ScheduledStep::StartFault(i) => self.start_fault(&plan.faults[i]),
                ScheduledStep::EndFault(i) => self.end_fault(&plan.faults[i]),
                ScheduledStep::Join(i) => self.join(i),
                ScheduledStep::Leave(i) => self.leave(i),
                ScheduledStep::Checkpoint => {
                    self.checker.checkpoint(&self.world);
                    self.keep_reading();
                }
            }
        }
        self.run_until(end);
    }

    /// Notifies the checker of faults that may disrupt communication between controllers.
    fn report_disruption(&mut self, action: &Action, is_start: bool) {
        let now = self.world.now();
        let (nodes, alone) = match action {
            Action::Isolate(node) => (vec![*node], true),
            Action::Crash(node)
            | Action::PowerLoss(node)
            | Action::Stop(node)
            | Action::Pause(node)
            | Action::Disk(node, _)
            | Action::Breakpoint(node, _) => (vec![*node], false),
            Action::Cut { from, to, .. } | Action::Slow { from, to, .. } => (vec![*from, *to], false),
            _ => return,
        };
        let controllers = self.world.settings().controllers.clone();
        let combined = &self.world.settings().combined;
        let roles = nodes.into_iter().map(|node| combined.controller_of(node).unwrap_or(node));
        for node in roles.filter(|node| controllers.contains(node)) {
            self.checker.set_disturbed(node, is_start, alone, now);
        }
    }

    fn start_fault(&mut self, planned: &PlannedFault) {
        self.report_disruption(&planned.action, true);
        let topics = &self.plan.options.topics;
        let broker = self.any_broker();
        let name = |topic: usize| topics.get(topic).map_or("", |topic| topic.name.as_str());
        match &planned.action {
            Action::Crash(node) => self.take_down(*node, Command::Crash(*node)),
            Action::PowerLoss(node) => self.take_down(*node, Command::PowerLoss(*node)),
            Action::Stop(node) => self.take_down(*node, Command::Stop(*node)),
            Action::Pause(node) => self.inject(planned, Fault::Node { node: *node, fault: NodeFault::Pause }),
            Action::Cut { from, to, both, lost } => {
                let link = Link { from: (*from).into(), to: (*to).into(), both_ways: *both };
                let fate = if *lost { CutMode::Lost } else { CutMode::Held };
                self.inject(planned, NetworkFault::Cut { link, messages: MessageFilter::All, fate }.into());
            }
            Action::Isolate(node) => {
                let all = self.world.nodes();
                let own_controller = self.world.settings().combined.controller_of(*node);
                let others = all
                    .iter()
                    .map(|other| other.node)
                    .filter(|other| other != node && Some(*other) != own_controller);
                let groups = vec![vec![(*node).into()], others.map(Into::into).collect()];
                self.inject(planned, NetworkFault::Partition { groups, fate: CutMode::Lost }.into());
            }
            Action::Slow { from, to, by } => {
                let latency = self.plan.options.link.latency + *by;
                let link = LinkSettings { latency, ..self.plan.options.link };
                self.command(Command::SetLink { from: *from, to: *to, link });
            }
            Action::Skew(node, millis) => self.command(Command::SetWallSkew { node: *node, millis: *millis }),
            Action::Disk(node, full) => {
                let scope = DiskScope::Everything;
                let fault = match full {
                    true => DiskFault::Full { scope, after_bytes: 0 },
                    false => DiskFault::Error { scope, on: DiskOperation::Write, times: Some(1) },
                };
                self.inject(planned, Fault::Disk { node: *node, fault });
            }
            Action::Topic(id) => {
                let replicas = self.plan.options.brokers.min(3) as i16;
                let name = format!("x{id}");
                let min_isr = if self.plan.options.profile == Profile::Strict { strict::MIN_ISR } else { 1 };
                let topic =
                    Topic { name, partitions: 2, replicas, min_isr, unclean: false, segment_bytes: None };
                self.send_admin_request(broker, admin::create(&topic));
            }
            Action::MinIsr { topic, value } => {
                self.send_admin_request(broker, admin::min_isr(name(*topic), *value))
            }
            Action::Elect => self.send_admin_request(broker, admin::elect()),
            Action::Reassign { topic, partition, replicas } => {
                self.send_admin_request(broker, admin::reassign(name(*topic), *partition, replicas));
            }
            Action::Request(request_fault) => self.inject(planned, request_fault.fault().into()),
            Action::Breakpoint(node, at) => {
                self.checker.set_held(*node, true);
                self.inject(planned, Breakpoint::at(*at).node(*node).into());
            }
            Action::Coordinator { transactions, partition, pause } => {
                let status = self.world.partition(coordinator_topic(*transactions), *partition);
                let Some(node) = status.and_then(|status| status.leader) else { return };
                self.coordinators.insert(planned.id, node);
                self.report_disruption(&Action::Crash(node), true);
                match pause {
                    true => self.inject(planned, Fault::Node { node, fault: NodeFault::Pause }),
                    false => self.take_down(node, Command::Crash(node)),
                }
            }
            Action::Voter(node) => self.change_voter(planned, *node),
            Action::DeleteRecords { topic, partition } => {
                let leader = self.world.partition(name(*topic), *partition).and_then(|status| status.leader);
                self.send_admin_request(
                    leader.unwrap_or(broker),
                    admin::delete_records(name(*topic), *partition),
                );
            }
        }
    }

    fn end_fault(&mut self, planned: &PlannedFault) {
        // A broker that is still shutting down is not started, and its controller stops after it.
        let stays_down = matches!(planned.action, Action::Stop(node)
            if self.world.is_up(node) && self.world.settings().combined.controller_of(node).is_some());
        if !stays_down {
            self.report_disruption(&planned.action, false);
        }
        if let Some(coordinator) = self.coordinators.get(&planned.id) {
            self.report_disruption(&Action::Crash(*coordinator), false);
        }
        match &planned.action {
            Action::Crash(node) | Action::PowerLoss(node) | Action::Stop(node) => self.bring_up(*node),
            Action::Pause(_)
            | Action::Cut { .. }
            | Action::Isolate(_)
            | Action::Disk(..)
            | Action::Request(_) => self.command(Command::Heal(FaultId(planned.id))),
            Action::Coordinator { pause: true, .. } => self.command(Command::Heal(FaultId(planned.id))),
            Action::Coordinator { .. } => {
                if let Some(node) = self.coordinators.remove(&planned.id) {
                    self.bring_up(node);
                }
            }
            Action::Breakpoint(node, _) => {
                self.command(Command::Heal(FaultId(planned.id)));
                self.checker.set_held(*node, false);
            }
            Action::Slow { from, to, .. } => {
                self.command(Command::SetLink { from: *from, to: *to, link: self.plan.options.link });
            }
            Action::Skew(node, _) => self.command(Command::SetWallSkew { node: *node, millis: 0 }),
            Action::Voter(node) => self.change_voter(planned, *node),
            Action::Topic(id) => self.send_admin_request(self.any_broker(), admin::delete(&format!("x{id}"))),
            Action::MinIsr { .. }
            | Action::Elect
            | Action::Reassign { .. }
            | Action::DeleteRecords { .. } => {}
        }
        // A failed disk stays offline until its broker restarts.
        if let Action::Disk(node, _) = planned.action {
            self.take_down(node, Command::Crash(node));
            self.bring_up(node);
        }
    }

    /// Removes the controller from the quorum if it is a voter, and adds it otherwise. A controller
    /// that does not exist yet is started.
    fn change_voter(&mut self, planned: &PlannedFault, node: NodeId) {
        if !self.world.settings().controllers.contains(&node) {
            return self.inject(planned, ClusterFault::AddController { node }.into());
        }
        let voters = self.world.metadata().map_or(&[][..], |metadata| &metadata.quorum.voters);
        let voter = voters.iter().find(|voter| voter.id == node);
        let request = match (voter, self.world.controller_directory(node)) {
            (Some(voter), _) => admin::remove_voter(node, voter.directory_id),
            (None, Some(directory)) => admin::add_voter(node, directory),
            // The controller must be running, so that it can catch up first.
            (None, None) => return,
        };
        self.send_admin_request(self.any_broker(), request);
    }

    fn take_down(&mut self, node: NodeId, command: Command) {
        *self.down.entry(node).or_default() += 1;
        if self.world.is_up(node) {
            self.command(command);
        }
    }

    fn bring_up(&mut self, node: NodeId) {
        let down = self.down.entry(node).or_default();
        *down = down.saturating_sub(1);
        if *down == 0 && !self.world.is_up(node) {
            self.command(Command::Start(node));
        }
    }

    fn inject(&mut self, planned: &PlannedFault, fault: Fault) {
        if let Fault::Node { node, .. } = &fault {
            self.checker.exempt_pending_requests(*node);
        }
        self.command(Command::Inject { id: FaultId(planned.id), fault: Box::new(fault) });
    }

    fn outcome(self) -> Outcome {
        Outcome {
            violations: self.checker.violations().iter().filter(|v| self.is_fatal(v)).cloned().collect(),
            losses: self.checker.losses().to_vec(),
            exemptions: self.checker.exemptions().collect(),
            lost_with_leader_acks: self.checker.lost_with_leader_acks(),
            trace: self.world.trace().events().cloned().collect(),
            hash: self.hash,
            events: self.events,
            simulated: Duration::from_nanos(self.world.now().0),
            committed: self.checker.committed(),
            truncated: self.events >= MAX_EVENTS,
        }
    }
}
