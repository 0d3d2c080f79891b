//! Replays a recording for its settings, its faults and its admin requests.

use std::time::Duration;

use crate::{Line, Value};
use klamm_common::config::{ConfigKind, broker_key, topic_key};
use klamm_common::{
    LegacyBehavior, LegacyBehaviors, NodeId, Timestamp, TopicPartition, TraceEvent, TraceKind,
};
use klamm_diagnosis::activity::{Action, Moment, Operation};
use klamm_diagnosis::{Cause, Departure, Finding, FindingKind};
use klamm_metadata::ConfigResource;
use klamm_sorted::{SortedMap, SortedSet};
use klamm_wire::api::api_of;
use klamm_wire::{ApiKey, KafkaVersion, Request, StrBytes};
use klamm_world::fault::{DiskFault, DiskScope, NodeFault, PowerLossPolicy};
use klamm_world::recording::{RecordingError, RecordingReader, Replay};
use klamm_world::{Command, Fault, FaultId, Input, World, WorldSettings};

use crate::reduce::clients::SETTLE_TIME;
use crate::reduce::draft::{OptionalProp as _, Step};
use crate::reduce::faults::{Scope, name_of};

const OFFSETS_PARTITIONS: &str = "offsets.topic.num.partitions";

/// A step at a point of the recording.
#[derive(Debug, Clone)]
pub(crate) struct TimedStep {
    pub(crate) at: Moment,
    pub(crate) step: Step,
}

/// The settings with which the consumers joined their group.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Membership {
    /// `session.timeout.ms`, or `None` with the consumer protocol.
    pub(crate) session_timeout: Option<Duration>,
    pub(crate) max_poll_interval: Duration,
}

/// Everything in a recording that a scenario needs, apart from the clients' operations.
#[derive(Debug)]
pub(crate) struct Cluster {
    pub(crate) scope: Scope,
    /// The keyword of the finding's expectation.
    pub(crate) keyword: &'static str,
    /// The way in which the consumer lost the partition, if that is the finding's cause.
    pub(crate) departure: Option<Departure>,
    pub(crate) header: Vec<Line>,
    pub(crate) topic: Line,
    pub(crate) steps: Vec<TimedStep>,
    pub(crate) end: Timestamp,
    /// The faults that get their step before the operation that they affected, because the
    /// scenario has fewer requests to count.
    pub(crate) aimed: SortedMap<u32, Fault>,
    /// The faults that count other requests. They may hit different ones in the scenario.
    pub(crate) incidental: SortedSet<u32>,
    pub(crate) membership: Option<Membership>,
    /// Descriptions of what has no step, and may have mattered.
    pub(crate) omitted: SortedSet<String>,
    now: Moment,
    /// Whether the finding's cause is a commit that the coordinator no longer has.
    has_lost_commit: bool,
    /// The configuration of the topic that stores the offsets, once the scenario has it.
    offsets_config: SortedMap<StrBytes, StrBytes>,
    /// The topic's configuration, once it exists.
    topic_config: Option<SortedMap<StrBytes, StrBytes>>,
    /// The dynamic configuration of all brokers.
    broker_config: SortedMap<StrBytes, StrBytes>,
    power_loss_policies: SortedMap<NodeId, PowerLossPolicy>,
}

impl Cluster {
    /// Replays a recording until `end`. Adds the faults that an operation has triggered to it.
    pub(crate) fn replay(
        recording: &[u8],
        finding: &Finding,
        partition: &TopicPartition,
        end: Timestamp,
        operations: &mut Vec<Operation>,
    ) -> Result<Self, RecordingError> {
        let mut replay = Replay::start(RecordingReader::start(recording)?);
        replay.world_mut().listen_to_trace(true);
        let settings = replay.world().settings();
        let clients: SortedSet<_> = operations.iter().map(|operation| operation.client.clone()).collect();
        let resumes = operations.iter().filter(|operation| matches!(operation.action, Action::Resume));
        let consumers: SortedSet<_> = resumes.map(|operation| operation.client.clone()).collect();
        let mut cluster = Self {
            scope: Scope {
                partition: partition.clone(),
                is_added: false,
                group: finding.group.clone(),
                offsets: None,
                clients: clients.into_iter().collect(),
                consumers: consumers.into_iter().collect(),
                brokers: settings.brokers.iter().map(|broker| broker.node).collect(),
                controllers: settings.controllers.clone(),
            },
            keyword: crate::reduce::keyword_of(finding.kind).unwrap_or_default(),
            departure: finding.cause_detail.as_ref().and_then(Cause::departure),
            header: header(finding, settings),
            topic: Line::new("topic").arg(&*partition.topic),
            steps: Vec::new(),
            end,
            aimed: SortedMap::new(),
            incidental: SortedSet::new(),
            membership: None,
            omitted: SortedSet::new(),
            now: Moment { sequence: u64::MAX, ..Moment::default() },
            has_lost_commit: matches!(finding.cause_detail, Some(Cause::CommitLost { .. })),
            offsets_config: SortedMap::new(),
            topic_config: None,
            broker_config: SortedMap::new(),
            power_loss_policies: SortedMap::new(),
        };
        loop {
            let mut input = None;
            match replay.step_instant(|applied| input = Some(applied.clone())) {
                Ok(true) if replay.world().now() <= end => {}
                // A partition can need further nodes before its clients see the loss.
                Ok(true)
                    if finding.kind == FindingKind::RecordLost
                        && replay.world().now() <= end + SETTLE_TIME =>
                {
                    if let Some(Input::Command(command @ Command::Start(_))) = input {
                        cluster.on_command(&command);
                    }
                    continue;
                }
                Ok(_) | Err(RecordingError::CutShort { .. }) => return Ok(cluster),
                Err(error) => return Err(error),
            }
            cluster.now.time = replay.world().now();
            match input {
                Some(Input::Command(command)) => cluster.on_command(&command),
                Some(Input::Request(request)) => cluster.on_request(&request.request),
                _ => {}
            }
            for event in replay.world_mut().take_buffered_events() {
                cluster.on_event(replay.world(), &event, operations);
                cluster.now.event = event.id.0;
            }
            cluster.read_broker_config(replay.world());
            cluster.read_topic(replay.world());
            if cluster.has_lost_commit {
                cluster.read_offsets_topic(replay.world());
            }
        }
    }

    fn push(&mut self, line: Option<Line>, fault: Option<u32>) {
        self.steps.extend(line.map(|line| TimedStep { at: self.now, step: Step { fault, ..line.into() } }));
    }

    /// Notes each change of the configuration of all brokers. Until the topic exists, it becomes
    /// part of the header.
    fn read_broker_config(&mut self, world: &World) {
        let config =
            world.metadata().and_then(|metadata| metadata.configs.get(&ConfigResource::broker_default()));
        let Some(config) = config.filter(|config| **config != self.broker_config) else { return };
        let changed = config.iter().filter(|(key, value)| self.broker_config.get(*key) != Some(value));
        let line = with_config(Line::new("alter-config"), changed.map(|(key, value)| (&**key, &**value)));
        self.broker_config.clone_from(config);
        if self.topic_config.is_some() {
            self.push(Some(line).filter(|line| !line.props.is_empty()), None);
        } else if let Some(header) = self.header.iter_mut().find(|header| header.keyword == "config") {
            header.props.retain(|(old, _)| line.props.iter().all(|(new, _)| new != old));
            header.props.extend(line.props);
        }
    }

    /// Notes the topic's creation, and each change of its configuration.
    fn read_topic(&mut self, world: &World) {
        let TopicPartition { topic, partition } = self.scope.partition.clone();
        let Some(metadata) = world.metadata() else { return };
        let config = metadata.configs.get(&ConfigResource::topic(topic.clone())).cloned().unwrap_or_default();
        let changed = config
            .iter()
            .filter(|(key, value)| self.topic_config.as_ref().is_none_or(|old| old.get(*key) != Some(value)));
        let line = with_config(
            Line::new("alter-config").arg(&*topic),
            changed.map(|(key, value)| (&**key, &**value)),
        );
        if self.topic_config.is_some() {
            self.push(Some(line).filter(|line| !line.props.is_empty()), None);
        } else if let Some(status) = world.partition(&topic, partition) {
            self.topic = Line { keyword: "topic".to_owned(), ..line }
                .prop("replicas", self.scope.nodes(&status.replicas));
            if self.scope.is_added {
                self.push(Some(Line::new("add-partitions").arg(&*topic).arg(2)), None);
            }
        } else {
            self.scope.is_added = self.membership.is_some() && metadata.topics.id(&topic).is_some();
            return;
        }
        self.topic_config = Some(config);
    }

    /// Declares the partition that stores the group's offsets, so that the faults hit the same
    /// replicas of it, and notes each change of its configuration.
    fn read_offsets_topic(&mut self, world: &World) -> Option<()> {
        let partition = world.partition_of_group(&self.scope.group.clone()?.into()).ok()?;
        let resource = ConfigResource::topic(partition.topic.clone());
        let config = world.metadata()?.configs.get(&resource).cloned().unwrap_or_default();
        let changed = config.iter().filter(|(key, value)| self.offsets_config.get(*key) != Some(value));
        let line = with_config(
            Line::new("alter-config").arg(&*partition.topic),
            changed.map(|(key, value)| (&**key, &**value)),
        );
        if self.scope.offsets.is_some() {
            self.push(Some(line).filter(|line| !line.props.is_empty()), None);
        } else {
            let replicas = self.scope.nodes(&world.last_known_partition(&partition)?.replicas);
            let config = self.header.iter_mut().find(|header| header.keyword == "config")?;
            config.props.retain(|(name, _)| name != OFFSETS_PARTITIONS);
            *config = config.clone().prop(OFFSETS_PARTITIONS, 1);
            self.header.push(Line { keyword: "topic".to_owned(), ..line }.prop("replicas", replicas));
            self.scope.offsets = Some(partition);
        }
        self.offsets_config = config;
        Some(())
    }

    fn on_command(&mut self, command: &Command) {
        let line = match *command {
            Command::Start(node) if !self.steps.is_empty() => self.scope.on_node("start", node),
            Command::Stop(node) => self.scope.on_node("begin-stop", node),
            Command::Crash(node) => self.scope.on_node("crash", node),
            Command::PowerLoss(node) => return self.power_loss(node),
            Command::SetLink { from, to, link } => {
                let line = self.scope.on_node("link", from).arg(self.scope.node(to));
                line.prop("latency", link.latency).prop("jitter", link.jitter).prop("one-way", true)
            }
            _ => return,
        };
        self.push(Some(line), None);
    }

    /// Adds a power loss. The records are smaller than the recording's, so a random part of the
    /// unflushed bytes would be another part.
    fn power_loss(&mut self, node: NodeId) {
        let policy = self.power_loss_policies.remove(&node).unwrap_or(PowerLossPolicy::Nothing);
        self.push(self.scope.with_policy(self.scope.on_node("power-loss", node), policy), None);
    }

    fn on_request(&mut self, request: &Request) {
        let own = self.scope.partition.clone();
        let millis = |ms: i32| Duration::from_millis(ms.unsigned_abs().into());
        match request {
            Request::JoinGroup(join) if self.scope.group.as_deref() == Some(&join.group_id) => {
                let session_timeout = Some(millis(join.session_timeout_ms));
                self.membership.get_or_insert_with(|| Membership {
                    session_timeout,
                    max_poll_interval: millis(join.rebalance_timeout_ms),
                });
            }
            Request::ConsumerGroupHeartbeat(join) if self.scope.group.as_deref() == Some(&join.group_id) => {
                self.membership.get_or_insert_with(|| Membership {
                    session_timeout: None,
                    max_poll_interval: millis(join.rebalance_timeout_ms),
                });
            }
            Request::DeleteRecords(request) => {
                let topics = request.topics.iter().filter(|topic| topic.name.0 == own.topic);
                for data in topics
                    .flat_map(|topic| &topic.partitions)
                    .filter(|data| data.partition_index == own.partition)
                {
                    let before = (data.offset >= 0).then_some(data.offset);
                    self.push(
                        self.scope
                            .on_partition("delete-records", &own)
                            .map(|line| line.optional("before", before)),
                        None,
                    );
                }
            }
            Request::AlterPartitionReassignments(request) => {
                let topics = request.topics.iter().filter(|topic| topic.name.0 == own.topic);
                for data in topics
                    .flat_map(|topic| &topic.partitions)
                    .filter(|data| data.partition_index == own.partition)
                {
                    let to: Vec<_> = data.replicas.iter().flatten().map(|broker| NodeId(broker.0)).collect();
                    let line = Line::new("reassign");
                    self.push(
                        Some(if to.is_empty() {
                            line.prop("cancel", true)
                        } else {
                            line.prop("to", self.scope.nodes(&to))
                        }),
                        None,
                    );
                }
            }
            Request::ElectLeaders(request) => {
                let is_selected = |at: &TopicPartition| {
                    let Some(topics) = &request.topic_partitions else { return true };
                    topics
                        .iter()
                        .any(|topic| topic.topic.0 == at.topic && topic.partitions.contains(&at.partition))
                };
                let elect =
                    Line::new("elect").arg(if request.election_type == 0 { "preferred" } else { "unclean" });
                self.push(is_selected(&own).then(|| elect.clone()), None);
                let offsets = self.scope.offsets.as_ref().filter(|at| is_selected(at));
                self.push(offsets.and_then(|at| self.scope.partition(at)).map(|name| elect.arg(name)), None);
            }
            Request::DeleteGroups(_)
            | Request::OffsetDelete(_)
            | Request::EndTxn(_)
            | Request::DeleteTopics(_) => {
                self.omitted.insert(format!("{} requests", api_of(request).name));
            }
            _ => {}
        }
    }

    fn on_event(&mut self, world: &World, event: &TraceEvent, operations: &mut Vec<Operation>) {
        let id = match &event.kind {
            TraceKind::FaultArmed { fault, .. }
            | TraceKind::FaultFired { fault, .. }
            | TraceKind::FaultHealed { fault } => *fault,
            TraceKind::TopicDeleted { topic } if *topic == self.scope.partition.topic => {
                operations.retain(|operation| operation.at.event >= event.id.0);
                self.topic_config = None;
                return;
            }
            _ => return,
        };
        let Some(spec) = world.fault(FaultId(id)).map(|info| info.fault) else { return };
        match (&event.kind, &spec) {
            (TraceKind::FaultArmed { .. }, _) => self.on_armed(id, spec),
            (TraceKind::FaultFired { .. }, _) => self.on_fired(id, &spec, event, operations),
            (_, Fault::Node { node, fault: NodeFault::Pause }) => {
                self.push(Some(self.scope.on_node("resume", *node)), None)
            }
            _ if self.aimed.contains_key(&id)
                && !matches!(&spec, Fault::Request(fault) if fault.action.holds()) => {}
            _ => self.push(Some(Line::new("heal").arg(name_of(id))), None),
        }
    }

    fn on_armed(&mut self, id: u32, spec: Fault) {
        if matches!(spec, Fault::EndBrokerRole { .. }) {
            // Only with dedicated controllers does `crash` leave the quorum alone.
            for line in self.header.iter_mut().filter(|line| line.keyword == "cluster") {
                line.props.retain(|(name, _)| name != "combined" && name != "controllers");
            }
        }
        let is_aimed = if let Fault::Request(fault) = &spec {
            let is_counted = fault.on.count.is_some() || fault.on.skip > 0 || fault.on.chance.is_some();
            is_counted || fault.on.connection.is_some() || !self.scope.is_selected(&spec)
        } else {
            false
        };
        match &spec {
            _ if is_aimed || spec.trigger().is_some() => drop(self.aimed.insert(id, spec)),
            Fault::Disk { node, fault: DiskFault::AtPowerLoss { scope, keep } } => {
                if *scope == DiskScope::Everything
                    || *scope == DiskScope::Partition(self.scope.partition.clone())
                {
                    self.power_loss_policies.entry(*node).or_insert(*keep);
                }
            }
            Fault::Node { node, fault: NodeFault::PowerLoss } => self.power_loss(*node),
            _ => {
                if let Fault::AddBroker { node, .. } = spec {
                    self.scope.brokers.push(node);
                }
                let line = self.scope.fault(id, &spec);
                if line.is_none() {
                    self.omitted.insert(format!(
                        "fault {} ({})",
                        FaultId(id),
                        spec.to_string().escape_debug()
                    ));
                }
                self.push(line, Some(id));
            }
        }
    }

    fn on_fired(&mut self, id: u32, spec: &Fault, event: &TraceEvent, operations: &mut [Operation]) {
        if !self.aimed.contains_key(&id) {
            return;
        }
        let line = self.scope.fault(id, spec);
        let is_send = matches!(spec, Fault::LoseUnreplicatedRecords { .. });
        if let Fault::Request(fault) = spec {
            // The operations already name the faults of their own requests.
            let is_operation = matches!(fault.on.api, None | Some(ApiKey::Produce | ApiKey::OffsetCommit));
            let is_first = self.steps.iter().all(|timed| timed.step.fault != Some(id));
            if is_first && !is_operation {
                let chance = fault.on.chance.map(|chance| f64::from(chance.as_millionths()) / 1e6);
                self.push(
                    line.map(|line| {
                        line.optional("first", fault.on.count.map(i64::from)).optional("chance", chance)
                    }),
                    Some(id),
                );
                self.aimed.remove(&id);
                self.incidental.insert(id);
            }
        } else if line.is_some() {
            let is_trigger = |operation: &Operation| match operation.action {
                Action::Send(_) => is_send,
                Action::Commit { by_consumer, .. } => by_consumer && !is_send,
                _ => false,
            };
            let request =
                operations.iter().rfind(|it| it.at.event < event.id.0 && is_trigger(it)).map(|it| it.at);
            for operation in
                operations.iter_mut().filter(|it| Some(it.at) == request && !it.faults.contains(&id))
            {
                operation.faults.push(id);
            }
        } else if let Some(leader) = event.node.filter(|_| is_send) {
            self.push(Some(self.scope.on_node("crash", leader)), None);
            self.push(Some(self.scope.on_node("expire-session", leader)), Some(id));
        }
    }
}

fn header(finding: &Finding, settings: &WorldSettings) -> Vec<Line> {
    let mut lines = vec![Line::new("scenario").arg(finding.kind.name())];
    if settings.kafka_version != KafkaVersion::NEWEST {
        lines.push(Line::new("versions").arg(settings.kafka_version.to_string()));
    }
    let count = |len: usize| i64::try_from(len).unwrap_or(i64::MAX);
    let mut cluster = Line::new("cluster").prop("brokers", count(settings.brokers.len()));
    let voters = settings.combined.brokers().len();
    cluster = match settings.controllers.len() {
        controllers if controllers == voters => {
            cluster.prop("combined", true).prop("controllers", count(voters))
        }
        1 => cluster.prop("controllers", 1),
        _ => cluster.prop("controllers", 3),
    };
    lines.push(cluster.prop("latency", settings.link.latency).prop("jitter", settings.link.jitter));
    for behavior in LegacyBehavior::ALL {
        let is_on = settings.legacy_behaviors.on(behavior.era);
        if is_on != LegacyBehaviors::of(settings.kafka_version).on(behavior.era) {
            lines.push(Line::new("legacy-behavior").arg(format!(
                "{}={}",
                behavior.name,
                if is_on { "on" } else { "off" }
            )));
        }
    }
    lines.push(with_config(
        Line::new("config"),
        settings.config.iter().map(|(key, value)| (&**key, &**value)),
    ));
    lines
}

/// Adds the known keys whose type is a number or a boolean. None is a credential or an address.
fn with_config<'a>(mut line: Line, config: impl Iterator<Item = (&'a str, &'a str)>) -> Line {
    for (name, value) in config {
        let value = match topic_key(name).or_else(|| broker_key(name)).map(|key| key.kind) {
            Some(ConfigKind::Boolean) => Some(Value::Flag(value.trim().eq_ignore_ascii_case("true"))),
            Some(ConfigKind::Short | ConfigKind::Int | ConfigKind::Long) => {
                value.trim().parse().ok().map(Value::Int)
            }
            _ => None,
        };
        line = line.optional(name, value);
    }
    line
}
