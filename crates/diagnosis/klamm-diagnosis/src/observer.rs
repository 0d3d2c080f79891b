//! Steps through a replay, and passes requests, trace events and responses to the analyses.

use std::cmp::Reverse;
use std::io::Read;
use std::time::Duration;

use klamm_common::{ConnectionId, EventId, TopicPartition, TraceEvent, TraceKind, TransactionEvent};
use klamm_history::{
    CLEARING_CLIENT, ClientEvent, Event, FaultRef, History, Host, Instant, Moment, Retention,
};
use klamm_sorted::{DynSort as _, SortedMap};
use klamm_wire::messages::ResponseKind;
use klamm_wire::request_topics::TopicRef;
use klamm_wire::{ErrorCode, Response, StrBytes, Uuid};
use klamm_world::recording::{RecordingError, Replay};
use klamm_world::{Command, Fault, FaultId, Input, World, WorldSettings};

use crate::analysis::Analysis;
use crate::consumers::Consumers;
use crate::diagnoses::{Case, Clients, ReadIndex, Rejections, Shares};
use crate::faults::{Faults, FiredFault};
use crate::finding::Finding;
use crate::library::Library;
use crate::logs::{Election, Logs};
use crate::producers::Producers;
use crate::schemas::Schemas;
use crate::transactions::Transactions;

/// The model of the cluster that all analyses share.
#[derive(Debug)]
pub(crate) struct Model {
    /// The start of the test that is analyzed, if earlier ones have used the cluster.
    pub(crate) test_start: Moment,
    pub(crate) has_several_listeners: bool,
    /// The wall-clock time at which the cluster started, in milliseconds since the Unix epoch.
    pub(crate) wall_epoch_ms: i64,
    /// `group.initial.rebalance.delay.ms`.
    pub(crate) initial_rebalance_delay: Duration,
    pub(crate) history: History,
    libraries: SortedMap<StrBytes, Library>,
    pub(crate) faults: Faults,
    pub(crate) logs: Logs,
    pub(crate) schemas: Schemas,
}

impl Default for Model {
    fn default() -> Self {
        Self {
            test_start: Moment::default(),
            has_several_listeners: false,
            wall_epoch_ms: 0,
            initial_rebalance_delay: Duration::ZERO,
            history: History::new(Retention::Complete),
            libraries: SortedMap::new(),
            faults: Faults::default(),
            logs: Logs::default(),
            schemas: Schemas::default(),
        }
    }
}

impl Model {
    pub(crate) const fn now(&self) -> Moment {
        self.history.now()
    }

    /// Returns a client's host, unless the connection is from klamm's own process.
    pub(crate) fn external_host(&self, id: ConnectionId) -> Option<&Host> {
        Some(&self.history.connection(id)?.identity.host).filter(|host| **host != Host::InProcess)
    }

    /// Returns the library of the clients with this `client.id`.
    pub(crate) fn library(&self, client: &StrBytes) -> Library {
        self.libraries.get(client).copied().unwrap_or_default()
    }

    fn read_settings(&mut self, settings: &WorldSettings) {
        self.has_several_listeners = settings.listeners.values().any(|listener| listener.contains(','));
        self.wall_epoch_ms = settings.wall_epoch.millis();
        let delay_ms = settings.config.get("group.initial.rebalance.delay.ms").and_then(|ms| ms.parse().ok());
        self.initial_rebalance_delay = Duration::from_millis(delay_ms.unwrap_or(0));
    }

    /// Returns `true` if a fault has fired in this test.
    pub(crate) fn has_faults(&self) -> bool {
        self.faults.has_fired_since(self.test_start)
    }
}

/// Returns the partition that a message identifies by topic name or by topic id.
pub(crate) fn partition_of(world: &World, name: &StrBytes, id: Uuid, index: i32) -> TopicPartition {
    let by_id = || Some(world.metadata()?.topics.by_id(id)?.name.clone());
    let name = if name.is_empty() { by_id().unwrap_or_default() } else { name.clone() };
    TopicPartition::new(name, index)
}

/// Returns the name of a topic, which is empty if the cluster no longer has its id.
pub(crate) fn topic_name(world: &World, topic: TopicRef<'_>) -> StrBytes {
    match topic {
        TopicRef::Name(name) => name.clone(),
        TopicRef::Id(id) => partition_of(world, &StrBytes::default(), id, 0).topic,
    }
}

/// Returns the error for an error code, or `None` for success.
pub(crate) fn error_of(code: i16) -> Option<ErrorCode> {
    (code != 0).then(|| ErrorCode::from_code(code).unwrap_or(ErrorCode::UnknownServerError))
}

/// The state of an analysis.
#[derive(Debug, Default)]
pub(crate) struct Observer {
    pub(crate) model: Model,
    pub(crate) producers: Producers,
    pub(crate) consumers: Consumers,
    transactions: Transactions,
    clients: Clients,
    rejections: Rejections,
    shares: Shares,
    since: u64,
    /// The findings and faults at `since`.
    earlier: Option<(Vec<Finding>, Vec<FiredFault>)>,
}

impl Observer {
    /// Creates an observer that omits what has not changed after the trace event `since`.
    pub(crate) fn new(since: EventId) -> Self {
        Self { since: since.0, ..Self::default() }
    }

    /// Replays and observes one instant. Returns `false` at the end of the recording.
    pub(crate) fn step(&mut self, replay: &mut Replay<impl Read>) -> Result<bool, RecordingError> {
        let mut input = None;
        let has_more = replay.step_instant(|applied| input = Some(applied.clone()))?;
        let instant = replay.world_mut().take_instant();
        self.observe(replay.world(), input.as_ref(), &instant);
        Ok(has_more)
    }

    /// Observes one instant. `world` is the state after it.
    pub(crate) fn observe(&mut self, world: &World, input: Option<&Input>, instant: &Instant) {
        if self.earlier.is_none() && self.model.now().event >= self.since {
            self.earlier = Some((self.findings(&self.case()), self.model.faults.fired()));
            self.model.test_start = self.model.now();
            self.model.read_settings(world.settings());
        }
        self.model.schemas.update(world);
        self.clients.on_instant(&self.model, world);
        if let Some(input) = input {
            self.model.history.advance(world.now());
            self.clients.has_simulated |= matches!(input, Input::Command(Command::AddClient(_)));
        }
        let mut fired = None;
        for event in instant.events() {
            match event {
                Event::Trace(event) => {
                    let fault = self.model.faults.on_event(world, event);
                    if matches!(event.kind, TraceKind::FaultFired { .. } | TraceKind::NodeStopped { .. }) {
                        fired = fault;
                    }
                    self.on_event(world, event, fault);
                }
                Event::Client(connection, event) => self.on_client_event(world, connection, event, fired),
            }
        }
    }

    /// Observes a client's event. `fired` is the last fault that fired at this instant.
    fn on_client_event(
        &mut self,
        world: &World,
        id: ConnectionId,
        event: &ClientEvent<'_>,
        fired: Option<FaultRef>,
    ) {
        let changes = self.model.history.follow_client(world, id, event, fired);
        if let Some(sent) = &changes.sent {
            let handshake_version = self.model.history.connection(id).and_then(|open| open.handshake_version);
            if let Some(library) = Library::of(sent, handshake_version) {
                self.model.libraries.insert(sent.client.clone(), library);
            }
            self.producers.on_request(world, sent);
            self.consumers.on_request(&self.model, world, sent);
            self.transactions.on_request(sent);
            self.clients.on_request(&self.model, world, sent);
        }
        let response = event.intact_response();
        for (sent, _) in &changes.ended {
            self.producers.on_outcome(&self.model, world, sent, response);
            self.consumers.on_outcome(&self.model, world, sent, response);
            self.transactions.on_outcome(&self.model, sent, response);
            self.rejections.on_outcome(&self.model, world, sent, response);
            self.clients.on_response(sent, response);
            if &*sent.client == CLEARING_CLIENT
                && let Some(Response::Other(response)) = response
                && let ResponseKind::DeleteRecords(response) = &**response
            {
                let now = self.model.now();
                self.model.logs.on_cleared(response, now);
            }
        }
    }

    pub(crate) const fn schemas_mut(&mut self) -> &mut Schemas {
        &mut self.model.schemas
    }

    /// Observes a trace event. `fault` is the nearest fault in its causal chain.
    fn on_event(&mut self, world: &World, event: &TraceEvent, fault: Option<FaultRef>) {
        let removed = self.model.history.follow_trace(event, fault);
        let (now, model) = (self.model.now(), &mut self.model);
        match (&event.kind, event.node, fault) {
            (TraceKind::FaultFired { fault: id, .. }, _, Some(fault)) => {
                if let Some(Fault::Redeliver { group, .. }) = world.fault(FaultId(*id)).map(|it| it.fault) {
                    self.consumers.on_rewind(model, &group, fault);
                }
                if let Some(fired) = world.fired_request(event.id)
                    && let Some(correlation_id) = fired.correlation_id
                    && let Some(sent) = model.history.follow_fault(fired.connection, correlation_id, fault)
                {
                    self.producers.on_fault(sent);
                }
            }
            (TraceKind::TopicDeleted { topic }, ..) => {
                self.consumers.on_topic_change(model, topic);
                model.logs.on_topic_deleted(topic, now);
            }
            (TraceKind::PartitionsAdded { topic, .. }, ..) => self.consumers.on_topic_change(model, topic),
            (TraceKind::BecameLeader { partition, epoch, start_offset }, Some(leader), _) => {
                let election = Election::new(world, partition, &model.logs, (leader, *epoch), now, fault);
                if let Some((log, offset)) = model.logs.on_leader(world, partition, election, *start_offset) {
                    self.consumers.on_truncation(log, offset, fault);
                }
            }
            (TraceKind::IsrChanged { partition, from, to, .. }, ..) => {
                model.logs.on_isr_change(partition, from, to);
            }
            (TraceKind::BecameFollower { partition, .. }, Some(broker), _) => {
                model.logs.on_follower(partition, broker);
            }
            (TraceKind::HighWatermarkMoved { partition, from, to }, Some(broker), _) => {
                model.logs.on_high_watermark((partition, broker), *from..*to, now);
            }
            (TraceKind::SegmentsDeleted { partition, log_start, cause, .. }, Some(broker), _) => {
                model.logs.on_deletion((partition, broker), *log_start, *cause, now);
            }
            (TraceKind::Appended { partition, from, to }, Some(broker), _) => {
                let sent = || self.producers.pending((partition, broker), to - from);
                let appended = model.logs.on_append(world, (partition, broker), *from..*to, now, sent);
                self.producers.on_append(&model.logs, (partition, broker), &appended);
            }
            (
                TraceKind::Transaction(TransactionEvent::MarkerAppended {
                    partition,
                    producer_id,
                    committed,
                    ..
                }),
                ..,
            ) => {
                model.logs.on_marker(partition, *producer_id, *committed, now);
                self.consumers.on_marker(world, partition, *producer_id, *committed);
            }
            (TraceKind::Transaction(event), ..) => self.transactions.on_event(model, event, fault),
            (TraceKind::Share(event), ..) => self.shares.on_event(model, event),
            (TraceKind::Group(event), ..) => self.consumers.on_event(model, world, event, removed, fault),
            _ => {}
        }
    }

    pub(crate) fn case(&self) -> Case<'_> {
        let Self { model, producers, consumers, clients, rejections, shares, .. } = self;
        let reads = consumers.reads(model);
        let index = ReadIndex::new(model, &reads);
        Case { model, producers, consumers, reads, index, clients, rejections, shares }
    }

    fn findings(&self, case: &Case<'_>) -> Vec<Finding> {
        let mut findings = self.producers.findings(&self.model, &case.reads);
        findings.extend(self.consumers.findings(&self.model));
        findings.extend(self.transactions.findings(&self.model));
        findings.extend(case.unfetched_partitions());
        findings
    }

    /// Returns the findings that the earlier tests did not have, in their order.
    pub(crate) fn new_findings(&self, case: &Case<'_>) -> Vec<Finding> {
        let mut findings = self.findings(case);
        if let Some((earlier, _)) = &self.earlier {
            findings.retain(|finding| finding.event > self.since || !earlier.contains(finding));
        }
        findings.dyn_sort_by_key(|it| {
            (Reverse(it.severity), it.kind.is_configuration(), it.restates_fault(), it.at_ms, it.event)
        });
        findings
    }

    /// Returns the analysis of the run so far, whose current state is `world`.
    pub(crate) fn analysis(&self, world: &World, incomplete: Option<String>) -> Analysis {
        let case = self.case();
        let (mut findings, mut faults) = (self.new_findings(&case), self.model.faults.fired());
        if let Some((_, earlier)) = &self.earlier {
            faults.retain(|fault| fault.event > self.since || !earlier.contains(fault));
        }
        let incomplete = incomplete.or_else(|| self.producers.incomplete());
        // What a diagnosis misses may be in the part that was not observed.
        let (diagnoses, facts) = if incomplete.is_none() {
            case.explain(world, &mut findings)
        } else {
            (findings.clone(), Vec::new())
        };
        Analysis { findings, faults, incomplete, diagnoses, facts }
    }
}
