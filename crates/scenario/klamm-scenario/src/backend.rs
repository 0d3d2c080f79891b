//! The backend that a scenario runs on: a world in simulated time, klamm's own listeners, or an
//! external cluster.

use std::collections::BTreeMap;
use std::time::Duration;

use bytes::Bytes;
use klamm_common::{NodeId, Timestamp, TopicPartition};
use klamm_diagnosis::Finding;
use klamm_metadata::MetadataImage;
use klamm_wire::{ApiKey, Request, Response, StrBytes};
use klamm_world::sasl::Credentials;
use klamm_world::scripted::{ClientOp, MemberStatus, OpId, OpResult};
use klamm_world::{
    ClientId, ClientSpec, Command, Fault, FaultId, FaultStatus, GroupStatus, NodeState, PartitionStatus,
    QuorumView, StoredLog, World,
};

/// The `client.id` of admin steps, and of the records that klamm writes itself.
pub const DEFAULT_CLIENT_ID: &str = "klamm";

/// A handle to a sent request, used to get its response.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct Ticket(pub u64);

impl Ticket {
    /// Returns the correlation id of the request, which is therefore unique across clients.
    pub const fn correlation_id(self) -> i32 {
        (self.0 & 0x7fff_ffff) as i32
    }
}

/// The outcome of a request.
#[derive(Debug, Clone)]
pub enum RequestOutcome {
    /// The broker responded.
    Response(Box<Response>),
    /// The request was handled and has no response.
    NoResponse,
    /// The connection was lost before the response arrived, or was never established.
    Disconnected,
}

/// A kind of state that only some backends can observe.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Capability {
    /// The trace events.
    Trace,
    /// The leader epoch that a broker knows for its replica.
    ReplicaLeaderEpoch,
    /// Whether a controller is running and active, and its view of the quorum's leader and epoch.
    Quorum,
    /// A controller's Raft state and high watermark.
    ControllerState,
    /// The coordinators' group state.
    Groups,
}

/// Sends requests to the brokers of a cluster.
pub trait Transport {
    /// Returns the time on the cluster's clock.
    fn now(&self) -> Timestamp;
    /// Returns the unskewed wall-clock time, in milliseconds.
    fn wall_millis(&self) -> i64;
    /// Sends a request on the connection from `client` to `broker`, opening it if necessary.
    fn send(&mut self, client: u32, broker: NodeId, key: ApiKey, version: i16, request: Request) -> Ticket;
    /// Takes the outcome of a request, if it has completed.
    fn poll_response(&mut self, ticket: Ticket) -> Option<RequestOutcome>;
    /// Cancels a request by closing its connection, as a client does on a request timeout.
    fn cancel(&mut self, ticket: Ticket);
    /// Returns a unique number for the client's current connection to a broker, if there is one.
    fn connection(&mut self, client: u32, broker: NodeId) -> Option<u64>;
    /// Returns the brokers in the clients' `bootstrap.servers`.
    fn brokers(&self) -> Vec<NodeId>;
    /// Returns what is known about a request that a client would send to a broker now.
    fn send_conditions(&mut self, _client: u32, _broker: NodeId) -> SendConditions {
        SendConditions::Normal
    }
}

/// The conditions that decide whether a failed request can have had an effect.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum SendConditions {
    Normal,
    /// The client cannot connect to the broker, so the request is never sent.
    ConnectionRefused,
    /// A fault can replace the response with an error after the broker has handled the request.
    ErrorAfterHandling,
}

fn state(world: &World, node: NodeId) -> Option<NodeState> {
    world.nodes().into_iter().find(|status| status.node == node).map(|status| status.state)
}

/// A cluster that scenarios can run on.
pub trait Backend: Transport {
    /// Calls `f` with the world, if the backend has access to one.
    fn with_world<R>(&self, f: impl FnOnce(&World) -> R) -> Option<R>;
    /// Starts all nodes and waits until they are ready.
    ///
    /// # Errors
    ///
    /// Returns a message if the cluster does not start.
    fn boot(&mut self) -> Result<(), String>;
    /// Runs the next event that is due by `end`. If there is none, advances the time to `end` and
    /// returns `false`.
    fn step(&mut self, end: Timestamp) -> bool;
    /// Skips idle time, if possible, up to the next event or `end`. Events at the new time have not
    /// run yet.
    fn skip(&mut self, _end: Timestamp) {}
    /// Returns the real time since an arbitrary moment, if the cluster's clock can jump. Returns
    /// `None` if the backend can only advance step by step.
    fn real_time(&self) -> Option<Duration> {
        None
    }
    /// Jumps the clock to `to` and runs everything that is due by then. Returns `false` if the
    /// steps were cancelled. It is called only on a backend that has a [`Backend::real_time`].
    fn jump_to(&mut self, _to: Timestamp) -> bool {
        false
    }
    /// Waits in real time, without advancing a paused clock, until a client has received something
    /// since the last call. Returns `false` on timeout. It is called only on a backend that has a
    /// [`Backend::real_time`].
    fn await_response(&mut self, _timeout: Duration) -> bool {
        false
    }
    /// Returns `true` if the steps were cancelled. The time then jumps to `until` without running
    /// any events.
    fn is_cancelled(&mut self, _until: Timestamp) -> bool {
        false
    }
    /// Closes the connections of all clients.
    fn disconnect_all(&mut self) {}
    /// Applies a command to the cluster.
    fn command(&mut self, command: Command);
    /// Routes a client to a SASL listener. Returns `false` if there is none.
    fn use_sasl_listener(&mut self, _client: u32) -> bool {
        false
    }
    /// Returns `true` if the cluster is known to have an authorizer.
    fn has_authorizer(&self) -> bool {
        self.with_world(|world| world.settings().has_authorizer()).unwrap_or(false)
    }
    /// Exempts a client of administrative steps from authentication, authorization and
    /// `max.connections`. Returns `false` if it connects like any other client.
    fn use_admin_access(&mut self, _client: u32, _has_connection_limit: bool) -> bool {
        false
    }
    /// Returns the credentials for clients that have none, if the cluster requires authentication.
    fn default_credentials(&self) -> Option<Credentials> {
        None
    }
    /// Sets a client's `client.id`.
    fn set_client_id(&mut self, client: u32, name: &str);
    /// Takes the unexpected problems since the last call, such as a node that failed to start.
    fn take_problems(&mut self) -> Vec<String>;

    /// Takes the connections that were closed after `connections.max.idle.ms`, each with the name
    /// of its client, unless that is a simulated one.
    fn take_idle_closes(&mut self) -> Vec<(klamm_world::IdleClose, Option<String>)> {
        Vec::new()
    }
    /// Takes the errors of the faults that were rejected since the last call.
    fn take_rejected_faults(&mut self) -> Vec<String>;

    /// Returns `true` for an external cluster reached through a proxy. It supports only client
    /// steps and faults on client traffic.
    fn is_proxied(&self) -> bool {
        false
    }

    /// Returns `true` while the steps share their time with a real application.
    fn has_application(&self) -> bool {
        false
    }

    /// Returns the findings about the real clients, if there is an application.
    ///
    /// # Errors
    ///
    /// Returns the reason why they are unknown.
    fn findings(&self) -> Result<Vec<Finding>, String> {
        Ok(Vec::new())
    }

    /// Returns `true` if the backend can observe this state. Other expectations are skipped and
    /// counted in the report.
    fn can_observe(&self, _capability: Capability) -> bool {
        true
    }

    /// Returns the timing tolerance, because real time is inexact. An immediate expectation also
    /// gets this long to pass.
    fn tolerance(&self) -> Duration {
        Duration::ZERO
    }

    /// Calls `f` with the active controller's metadata image.
    fn metadata<R>(&self, f: impl FnOnce(&MetadataImage) -> R) -> Option<R> {
        self.with_world(|world| world.metadata().map(f)).flatten()
    }

    /// Returns the records of a replica's log.
    fn stored_log(&self, broker: NodeId, topic: &str, partition: i32) -> Option<StoredLog> {
        self.with_world(|world| world.stored_log(broker, topic, partition)).flatten()
    }

    /// Returns all groups, as their coordinators see them.
    fn groups(&self) -> BTreeMap<StrBytes, GroupStatus> {
        self.with_world(World::groups).unwrap_or_default()
    }

    /// Returns a controller's view of the quorum.
    fn quorum(&self, controller: NodeId) -> Option<QuorumView> {
        self.with_world(|world| world.quorum().remove(&controller)).flatten()
    }

    /// Returns the active controller.
    fn active_controller(&self) -> Option<NodeId> {
        self.with_world(World::active_controller).flatten()
    }

    /// Returns the id for the next fault, or `None` if the backend cannot inject faults.
    fn next_fault_id(&self) -> Option<FaultId> {
        self.with_world(World::next_fault_id)
    }

    /// Validates a fault.
    ///
    /// # Errors
    ///
    /// Returns a message if the fault is invalid.
    fn check_fault(&self, fault: &Fault) -> Result<(), String> {
        let checked = self.with_world(|world| world.check_fault(fault).map_err(|error| error.to_string()));
        checked.unwrap_or(Ok(()))
    }

    /// Returns the status of a fault.
    fn fault(&self, id: FaultId) -> Option<FaultStatus> {
        self.with_world(|world| world.fault(id)).flatten()
    }

    /// Adds a simulated client that behaves like Kafka's own. Clients are numbered with a
    /// [`ClientId`] from 0.
    fn add_client(&mut self, spec: ClientSpec) {
        self.command(Command::AddClient(spec));
    }

    /// Submits an operation to a simulated client. Returns `None` if the client does not exist.
    fn submit_client_op(&mut self, client: ClientId, op: ClientOp) -> Option<OpId> {
        let id = self.with_world(|world| world.next_client_op(client)).flatten()?;
        self.command(Command::Client { client, op: Box::new(op) });
        Some(id)
    }

    /// Stops a simulated client.
    fn stop_client(&mut self, client: ClientId) {
        self.command(Command::StopClient(client));
    }

    /// Returns the result of a simulated client's operation, if it has completed.
    fn client_op(&self, client: ClientId, id: OpId) -> Option<OpResult> {
        self.with_world(|world| Some(world.client_op(client, id)?.ended.as_ref()?.1.clone())).flatten()
    }

    /// Returns a simulated client's own view of its group membership.
    fn client_member(&self, client: ClientId) -> Option<MemberStatus> {
        self.with_world(|world| world.client_member(client)).flatten()
    }

    /// Returns a simulated client's assigned partitions with their positions, where known.
    fn client_positions(&self, client: ClientId) -> BTreeMap<TopicPartition, Option<i64>> {
        self.with_world(|world| world.client_positions(client)).unwrap_or_default()
    }

    /// Returns the values that a simulated client has read from a partition, in order.
    fn client_reads(&self, client: ClientId, partition: &TopicPartition) -> Vec<Option<Bytes>> {
        self.with_world(|world| world.client_history().reads(client, partition)).unwrap_or_default()
    }

    /// Returns the status of a partition.
    fn partition(&self, topic: &str, partition: i32) -> Option<PartitionStatus> {
        self.with_world(|world| world.partition(topic, partition)).flatten()
    }

    /// Returns the partition count of each topic.
    fn topics(&self) -> BTreeMap<StrBytes, i32> {
        // The topics also exist while no controller is running.
        let topics = |world: &World| {
            let mut topics = BTreeMap::new();
            for topic in world.last_known_metadata()?.topics.iter() {
                topics.insert(topic.name.clone(), i32::try_from(topic.iter().len()).ok()?);
            }
            Some(topics)
        };
        self.with_world(topics).flatten().unwrap_or_default()
    }

    /// Returns `true` if a newly created topic is ready for use.
    fn is_topic_ready(&self, topic: &str) -> bool {
        self.with_world(|world| world.is_topic_ready(topic)).unwrap_or(false)
    }

    /// Returns `true` if a node's process is running.
    fn is_up(&self, node: NodeId) -> bool {
        self.with_world(|world| world.is_up(node)).unwrap_or(true)
    }

    /// Returns `true` if a node's process is suspended, as by `SIGSTOP`.
    fn is_paused(&self, node: NodeId) -> bool {
        self.with_world(|world| state(world, node)).flatten() == Some(NodeState::Paused)
    }

    /// Returns `true` if a broker is running but has not been admitted by the controller since it
    /// started.
    fn is_waiting(&self, broker: NodeId) -> bool {
        self.with_world(|world| state(world, broker)).flatten() == Some(NodeState::Waiting)
    }

    /// Returns the pause between the setup and the first step, and after an admin request.
    fn propagation_delay(&self) -> Duration {
        Duration::from_millis(100)
    }
}
