//! The scenario backend for Apache Kafka. It starts and kills processes, injects network faults,
//! and reads state from the data directories.

use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;
use std::sync::Arc;
use std::time::{Duration, Instant, SystemTime};

use bytes::Bytes;
use klamm_common::{NodeId, Timestamp, TopicPartition, WallTime};
use klamm_metadata::MetadataImage;
use klamm_scenario::RunSetup;
use klamm_scenario::backend::{Backend, Capability, RequestOutcome, Ticket, Transport};
use klamm_scenario_live::Sockets;
use klamm_wire::messages::{InitProducerIdRequest, ProducerId, ResponseKind};
use klamm_wire::{ApiKey, Request, Response, StrBytes};
use klamm_world::fault::{
    ClusterFault, DiskFault, DiskLocation, DiskScope, NetworkFault, NodeFault, PowerLossPolicy,
};
use klamm_world::scripted::{ClientOp, MemberStatus, OpId, OpResult};
use klamm_world::{
    ClientId, ClientSpec, Command, Fault, FaultId, FaultStatus, GroupStatus, PartitionStatus, QuorumView,
    StoredLog, World,
};

use crate::data_dir::DataDir;
use crate::fault_matching;
use crate::network_faults::NetworkFaults;
use crate::nodes::Nodes;
use crate::sim_clients::{ClientContext, Clients};

/// The client number for admin requests.
const ADMIN_CLIENT: u32 = u32::MAX;
const PAUSE: Duration = Duration::from_millis(5);
/// Extra time allowed beyond a scenario's deadlines, because everything may share two CPUs.
const LEEWAY: Duration = Duration::from_secs(20);
/// The timeout for cluster startup and for admin requests.
const TIMEOUT: Duration = Duration::from_secs(120);

/// A Kafka cluster managed by this process.
pub(crate) struct Kafka {
    started_at: Instant,
    nodes: RefCell<Nodes>,
    faults: Arc<NetworkFaults>,
    sockets: RefCell<Sockets>,
    clients: Clients,
    brokers: Vec<NodeId>,
    controllers: Vec<NodeId>,
    /// The cached metadata image, keyed by the controller and log end that it was read from.
    image: RefCell<(NodeId, (i32, i64), MetadataImage)>,
    next_fault: u32,
    /// The runner's clients that authenticate with SASL.
    users: BTreeSet<u32>,
    /// The nodes whose processes are paused.
    paused: BTreeSet<NodeId>,
    /// The data that survives the next power loss.
    losses: Vec<(NodeId, DiskScope, PowerLossPolicy)>,
    errors: Vec<String>,
}

impl Kafka {
    pub(crate) fn new(setting: &RunSetup<'_>) -> anyhow::Result<Self> {
        let cluster = setting.cluster;
        let faults = Arc::new(NetworkFaults::default());
        Ok(Self {
            started_at: Instant::now(),
            nodes: RefCell::new(Nodes::new(cluster, &faults)?),
            faults,
            sockets: RefCell::default(),
            clients: Clients::default(),
            brokers: cluster.brokers.clone(),
            controllers: cluster.controllers.clone(),
            image: RefCell::new((NodeId(-1), (-1, 0), MetadataImage::default())),
            next_fault: 0,
            users: BTreeSet::new(),
            paused: BTreeSet::new(),
            losses: Vec::new(),
            errors: Vec::new(),
        })
    }

    /// Keeps the nodes' data and output after the run, and returns the directory.
    pub(crate) fn keep(&mut self) -> PathBuf {
        self.nodes.get_mut().keep()
    }

    fn record_error(&mut self, done: anyhow::Result<()>) {
        if let Err(error) = done {
            self.errors.push(format!("{error:#}"));
        }
    }

    fn start(&mut self, node: NodeId) {
        let started = self.nodes.get_mut().start(node);
        self.record_error(started);
    }

    fn pause(&mut self, node: NodeId, pause: bool) {
        self.nodes.get_mut().pause(node, pause);
        if pause {
            self.paused.insert(node);
        } else {
            self.paused.remove(&node);
        }
    }

    fn kill(&mut self, node: NodeId) {
        self.paused.remove(&node);
        let killed = self.nodes.get_mut().kill(node);
        self.record_error(killed);
    }

    /// Kills a node and discards its unflushed data, or the data that the scenario specifies.
    fn power_loss(&mut self, node: NodeId) {
        self.kill(node);
        let data_dir = self.nodes.get_mut().data_dir(node);
        for partition in data_dir.partitions() {
            let specified = self.losses.iter().rev().find(|(of, scope, _)| {
                *of == node
                    && match scope {
                        DiskScope::Partition(of) => *of == partition,
                        _ => true,
                    }
            });
            let (offset, torn) = match specified.map(|(_, _, keep)| *keep) {
                Some(PowerLossPolicy::Everything) => continue,
                Some(PowerLossPolicy::UpTo { offset }) => (offset, 0),
                Some(PowerLossPolicy::Torn { offset, bytes }) => (offset, bytes),
                _ => (data_dir.recovery_point(&partition), 0),
            };
            let lost = data_dir.truncate_unflushed(&partition, offset, torn);
            self.record_error(lost.map_err(Into::into));
        }
        self.losses.retain(|(of, ..)| *of != node);
    }

    fn inject(&mut self, id: FaultId, fault: Fault) {
        self.next_fault = id.0 + 1;
        match &fault {
            Fault::Node { node, fault } => match fault {
                NodeFault::Restart => {
                    let restarted = self.nodes.get_mut().restart(*node);
                    self.record_error(restarted);
                }
                NodeFault::Pause => self.pause(*node, true),
                NodeFault::Resume => self.pause(*node, false),
                NodeFault::Fence => {
                    self.faults.arm(id, Fault::Node { node: *node, fault: *fault });
                    self.fence(*node);
                }
                NodeFault::ExpireSession => self.fence(*node),
                _ => self.errors.push(format!("{fault} is not supported")),
            },
            Fault::Network(NetworkFault::Reset { link }) => self.faults.reset(*link),
            Fault::Disk {
                node,
                fault: DiskFault::BitRot { place: DiskLocation::Batch { partition, offset, byte }, mask },
            } => {
                let corrupted = self.data_dir_of(*node).corrupt(partition, *offset, *byte, *mask);
                self.record_error(corrupted.map_err(Into::into));
            }
            Fault::Cluster(ClusterFault::SetIsr { partition, isr }) => {
                let agreed = self.set_isr(partition, isr);
                self.record_error(agreed);
            }
            Fault::Disk { node, fault: DiskFault::AtPowerLoss { scope, keep } } => {
                self.losses.push((*node, scope.clone(), *keep));
            }
            Fault::Cluster(ClusterFault::MoveLeader { partition, to }) => self.move_leader(partition, *to),
            _ => {}
        }
        self.faults.arm(id, fault);
    }

    fn with_clients<R>(&mut self, f: impl FnOnce(&mut Clients, &mut ClientContext<'_>) -> R) -> R {
        let (now, wall) = (self.now(), WallTime(self.wall_millis()));
        let (sockets, nodes) = (self.sockets.get_mut(), self.nodes.get_mut());
        let (addresses, sasl_addresses) = (nodes.addresses(), nodes.sasl_addresses());
        f(&mut self.clients, &mut ClientContext { now, wall, sockets, addresses, sasl_addresses })
    }

    pub(crate) fn running_brokers(&self) -> Vec<NodeId> {
        let mut brokers = self.brokers.clone();
        brokers.retain(|broker| self.is_up(*broker));
        brokers
    }

    pub(crate) fn data_dir_of(&self, node: NodeId) -> DataDir {
        self.nodes.borrow().data_dir(node)
    }

    pub(crate) fn send_to(
        &self,
        broker: NodeId,
        key: ApiKey,
        version: i16,
        request: &Request,
    ) -> Option<Response> {
        let mut sockets = self.sockets.borrow_mut();
        let address = self.nodes.borrow().addresses().get(&broker).cloned().unwrap_or_default();
        let ticket = sockets.send_request(ADMIN_CLIENT, broker, &address, (key, version), request);
        let sent_at = Instant::now();
        while sent_at.elapsed() < TIMEOUT {
            sockets.poll();
            match sockets.take_response(ticket) {
                Some(RequestOutcome::Response(response)) => return Some(*response),
                Some(_) => return None,
                None => std::thread::sleep(PAUSE),
            }
        }
        None
    }

    /// Makes every broker fetch a producer ID block. Until then it rejects idempotent producers,
    /// which no scenario expects.
    fn warm_up(&mut self) -> Result<(), String> {
        let request = Request::InitProducerId(
            InitProducerIdRequest::default()
                .with_transactional_id(None)
                .with_producer_id(ProducerId(-1))
                .with_producer_epoch(-1),
        );
        for broker in self.brokers.clone() {
            let started_at = Instant::now();
            let ready = |response: Option<Response>| match response {
                Some(Response::Other(kind)) => {
                    matches!(*kind, ResponseKind::InitProducerId(response) if response.error_code == 0)
                }
                _ => false,
            };
            while !ready(self.send_to(broker, ApiKey::InitProducerId, 4, &request)) {
                if started_at.elapsed() > TIMEOUT {
                    return Err(format!("broker {broker} has no producer ids after {TIMEOUT:?}"));
                }
                std::thread::sleep(10 * PAUSE);
            }
        }
        Ok(())
    }

    /// Returns the running controller with the most recent log, and its log end.
    fn newest_controller(&self) -> Option<((i32, i64), NodeId)> {
        let mut nodes = self.nodes.borrow_mut();
        let running = self.controllers.iter().filter(|node| nodes.is_up(**node)).copied();
        running.collect::<Vec<_>>().into_iter().map(|node| (nodes.data_dir(node).metadata_end(), node)).max()
    }
}

impl Transport for Kafka {
    fn now(&self) -> Timestamp {
        Timestamp(u64::try_from(self.started_at.elapsed().as_nanos()).unwrap_or(u64::MAX))
    }

    fn wall_millis(&self) -> i64 {
        let since = SystemTime::now().duration_since(SystemTime::UNIX_EPOCH).unwrap_or_default();
        i64::try_from(since.as_millis()).unwrap_or(i64::MAX)
    }

    fn send(&mut self, client: u32, broker: NodeId, key: ApiKey, version: i16, request: Request) -> Ticket {
        let nodes = self.nodes.get_mut();
        let addresses = if self.users.contains(&client) { nodes.sasl_addresses() } else { nodes.addresses() };
        let address = addresses.get(&broker).cloned().unwrap_or_default();
        self.sockets.get_mut().send_request(client, broker, &address, (key, version), &request)
    }

    fn poll_response(&mut self, ticket: Ticket) -> Option<RequestOutcome> {
        self.sockets.get_mut().take_response(ticket)
    }

    fn cancel(&mut self, ticket: Ticket) {
        self.sockets.get_mut().cancel(ticket);
    }

    fn connection(&mut self, client: u32, broker: NodeId) -> Option<u64> {
        self.sockets.get_mut().connection(client, broker)
    }

    fn brokers(&self) -> Vec<NodeId> {
        self.brokers.clone()
    }
}

impl Backend for Kafka {
    fn with_world<R>(&self, _: impl FnOnce(&World) -> R) -> Option<R> {
        None
    }

    fn boot(&mut self) -> Result<(), String> {
        let all: Vec<_> = self.controllers.iter().chain(&self.brokers).copied().collect();
        all.iter().for_each(|node| self.start(*node));
        let started_at = Instant::now();
        while started_at.elapsed() < TIMEOUT {
            if let Some(down) = all.iter().find(|node| !self.is_up(**node)) {
                return Err(format!("node {down} exited:\n{}", self.nodes.borrow().last_exit));
            }
            let unfenced = self.metadata(|image| {
                self.brokers.iter().all(|id| image.cluster.broker(*id).is_some_and(|broker| !broker.fenced))
            });
            if unfenced == Some(true) {
                self.warm_up()?;
                return self.errors.pop().map_or(Ok(()), Err);
            }
            std::thread::sleep(10 * PAUSE);
        }
        Err(format!("Kafka is not ready after {TIMEOUT:?}\n{}", self.nodes.borrow().output_tail()))
    }

    fn step(&mut self, end: Timestamp) -> bool {
        self.sockets.get_mut().poll();
        let until = self.clients.next_deadline().min(end);
        std::thread::sleep(until.since(self.now()).min(PAUSE));
        self.sockets.get_mut().poll();
        self.with_clients(|clients, now| clients.poll(now));
        self.now() < end
    }

    fn command(&mut self, command: Command) {
        match command {
            Command::Start(node) => self.start(node),
            Command::Stop(node) => self.nodes.get_mut().request_shutdown(node),
            Command::Crash(node) => self.kill(node),
            Command::PowerLoss(node) => self.power_loss(node),
            Command::Inject { id, fault } => self.inject(id, *fault),
            Command::Heal(id) => self.faults.heal(id),
            Command::HealAll => self.faults.heal_all(),
            Command::SetLink { from, to, link } => self.faults.slow(from, to, link.latency),
            // Other commands are rejected before the cluster starts.
            _ => self.errors.push("command not supported on Kafka".to_owned()),
        }
    }

    fn use_sasl_listener(&mut self, client: u32) -> bool {
        self.users.insert(client);
        !self.nodes.get_mut().sasl_addresses().is_empty()
    }

    fn set_client_id(&mut self, client: u32, name: &str) {
        self.sockets.get_mut().set_client_id(client, name);
    }

    fn add_client(&mut self, spec: ClientSpec) {
        self.clients.add(spec, self.brokers.clone());
    }

    fn submit_client_op(&mut self, client: ClientId, op: ClientOp) -> Option<OpId> {
        self.with_clients(|clients, now| clients.submit(now, client, op))
    }

    fn stop_client(&mut self, client: ClientId) {
        self.with_clients(|clients, now| clients.end(now, client));
    }

    fn client_op(&self, client: ClientId, id: OpId) -> Option<OpResult> {
        self.clients.op(client, id)
    }

    fn client_member(&self, client: ClientId) -> Option<MemberStatus> {
        self.clients.member(client)
    }

    fn client_positions(&self, client: ClientId) -> BTreeMap<TopicPartition, Option<i64>> {
        self.clients.positions(client)
    }

    fn client_reads(&self, client: ClientId, partition: &TopicPartition) -> Vec<Option<Bytes>> {
        self.clients.reads(client, partition)
    }

    fn groups(&self) -> BTreeMap<StrBytes, GroupStatus> {
        self.describe_groups()
    }

    fn take_problems(&mut self) -> Vec<String> {
        std::mem::take(&mut self.errors)
    }

    fn take_rejected_faults(&mut self) -> Vec<String> {
        Vec::new()
    }

    fn can_observe(&self, sight: Capability) -> bool {
        matches!(sight, Capability::Quorum | Capability::Groups)
    }

    fn tolerance(&self) -> Duration {
        LEEWAY
    }

    fn metadata<R>(&self, f: impl FnOnce(&MetadataImage) -> R) -> Option<R> {
        let (end, controller) = self.newest_controller()?;
        let mut kept = self.image.borrow_mut();
        if (kept.0, kept.1) != (controller, end) {
            *kept = (controller, end, self.nodes.borrow().data_dir(controller).metadata());
        }
        let image = kept.2.clone();
        drop(kept);
        Some(f(&image))
    }

    fn stored_log(&self, broker: NodeId, topic: &str, partition: i32) -> Option<StoredLog> {
        self.is_up(broker).then_some(())?;
        self.nodes.borrow().data_dir(broker).log(&TopicPartition::new(topic.to_owned(), partition))
    }

    fn quorum(&self, controller: NodeId) -> Option<QuorumView> {
        self.is_up(controller).then_some(())?;
        self.nodes.borrow().data_dir(controller).quorum(controller)
    }

    fn active_controller(&self) -> Option<NodeId> {
        let views = self.controllers.iter().filter_map(|node| Some((*node, self.quorum(*node)?)));
        let leaders = views.filter(|(node, view)| view.leader == *node);
        leaders.max_by_key(|(_, view)| view.epoch).map(|(node, _)| node)
    }

    fn next_fault_id(&self) -> Option<FaultId> {
        Some(FaultId(self.next_fault))
    }

    fn check_fault(&self, fault: &Fault) -> Result<(), String> {
        fault_matching::check(fault)
    }

    fn fault(&self, id: FaultId) -> Option<FaultStatus> {
        let (fault, armed, fired) = self.faults.status(id)?;
        // One-shot faults and disk faults never stay armed.
        let lasts = matches!(fault, Fault::Network(_)) || fault_matching::request_fault(&fault).is_some();
        Some(FaultStatus { id, fault, armed: armed && lasts, fired, held: 0 })
    }

    fn partition(&self, topic: &str, partition: i32) -> Option<PartitionStatus> {
        let at = TopicPartition::new(topic.to_owned(), partition);
        let found =
            self.metadata(|image| image.topics.partition_by_name(topic, partition).cloned()).flatten()?;
        let hosts = self.running_brokers();
        let nodes = self.nodes.borrow();
        let logs = hosts.iter().filter_map(|broker| Some((*broker, nodes.data_dir(*broker).replica(&at)?)));
        Some(PartitionStatus {
            leader: found.has_leader().then_some(found.leader),
            leader_epoch: found.leader_epoch,
            partition_epoch: found.partition_epoch,
            replicas: found.replicas.clone(),
            isr: found.isr.clone(),
            elr: found.elr.clone(),
            last_known_elr: found.last_known_elr.clone(),
            adding_replicas: found.adding_replicas.clone(),
            removing_replicas: found.removing_replicas.clone(),
            leader_recovery_state: found.leader_recovery_state,
            logs: logs.collect(),
        })
    }

    fn topics(&self) -> BTreeMap<StrBytes, i32> {
        let count = |count: usize| i32::try_from(count).unwrap_or(i32::MAX);
        let topics = self.metadata(|image| {
            image.topics.iter().map(|topic| (topic.name.clone(), count(topic.iter().len()))).collect()
        });
        topics.unwrap_or_default()
    }

    fn is_topic_ready(&self, topic: &str) -> bool {
        let Some(count) = self.topics().get(topic.as_bytes()).copied() else { return false };
        (0..count).all(|index| {
            let at = TopicPartition::new(topic.to_owned(), index);
            let status = self.partition(topic, index);
            status.is_some_and(|status| {
                status.leader.is_some()
                    && status.isr.iter().all(|id| self.nodes.borrow().data_dir(*id).contains(&at))
            })
        })
    }

    fn is_up(&self, node: NodeId) -> bool {
        self.nodes.borrow_mut().is_up(node)
    }

    fn is_paused(&self, node: NodeId) -> bool {
        self.paused.contains(&node)
    }

    fn is_waiting(&self, broker: NodeId) -> bool {
        self.is_up(broker) && self.nodes.borrow_mut().is_starting(broker)
    }

    fn propagation_delay(&self) -> Duration {
        Duration::from_millis(300)
    }
}
