//! A backend for any external cluster. It supports only client operations, in real time.

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::time::{Duration, Instant, SystemTime};

use klamm_common::{NodeId, Timestamp};
use klamm_metadata::LeaderRecoveryState;
use klamm_net::client::{Channel, ClientSecurityConfig, Timeouts};
use klamm_scenario::backend::{Backend, RequestOutcome, Ticket, Transport};
use klamm_wire::messages::metadata_request::MetadataRequestTopic;
use klamm_wire::messages::metadata_response::MetadataResponseBroker;
use klamm_wire::messages::{MetadataRequest, MetadataResponse, ResponseKind, TopicName};
use klamm_wire::{ApiKey, Request, Response, StrBytes};
use klamm_world::{Command, PartitionStatus, World};

use crate::sockets::Sockets;

/// The client number used to observe the cluster.
const OBSERVER_CLIENT: u32 = u32::MAX;
const METADATA_VERSION: i16 = 12;
/// The timeout for an observation request.
const TIMEOUT: Duration = Duration::from_secs(30);
/// The timeouts for diagnosing why a broker does not respond.
const DIAGNOSIS_TIMEOUTS: Timeouts =
    Timeouts { connect: Duration::from_secs(5), request: Duration::from_secs(5) };
const POLL_INTERVAL: Duration = Duration::from_millis(2);

/// A backend for an external cluster.
pub struct RemoteBackend {
    started_at: Instant,
    bootstrap: String,
    sockets: RefCell<Sockets>,
    addresses: RefCell<BTreeMap<NodeId, String>>,
}

impl RemoteBackend {
    /// Connects to a cluster with the given security settings.
    ///
    /// # Errors
    ///
    /// Returns an error if no broker responds at any of the addresses (`HOST:PORT`, separated by
    /// commas).
    pub fn open(bootstrap: &str, access: &ClientSecurityConfig) -> Result<Self, String> {
        let remote = Self {
            started_at: Instant::now(),
            bootstrap: bootstrap.to_owned(),
            sockets: RefCell::new(Sockets::with_security(access.clone())),
            addresses: RefCell::default(),
        };
        remote.metadata(Some(Vec::new())).map(|_| remote).ok_or_else(|| {
            let reason = Channel::diagnose_no_response(bootstrap, access, DIAGNOSIS_TIMEOUTS);
            format!(
                "no Kafka broker responded at {bootstrap}{}",
                reason.map_or_else(String::new, |reason| format!(": {reason}"))
            )
        })
    }

    /// Returns the metadata of these topics, or of all topics. Returns `None` if no broker
    /// responds.
    pub fn metadata(&self, topics: Option<Vec<&str>>) -> Option<MetadataResponse> {
        let topics = topics.map(|topics| {
            let named = |topic: &str| {
                MetadataRequestTopic::default().with_name(Some(TopicName(topic.to_owned().into())))
            };
            topics.into_iter().map(named).collect()
        });
        let request = MetadataRequest::default().with_topics(topics).with_allow_auto_topic_creation(false);
        let request = Request::Metadata(request);
        let outcome = self.send_to_broker(None, (ApiKey::Metadata, METADATA_VERSION), &request)?;
        let Response::Other(kind) = outcome else { return None };
        let ResponseKind::Metadata(metadata) = *kind else { return None };
        let address = |broker: &MetadataResponseBroker| klamm_common::host_port(&broker.host, broker.port);
        let brokers = metadata.brokers.iter().map(|broker| (NodeId(broker.node_id.0), address(broker)));
        *self.addresses.borrow_mut() = brokers.collect();
        Some(metadata)
    }

    /// Sends a request to the given broker, or to any broker. Returns `None` if there is no
    /// response.
    pub fn send_to_broker(
        &self,
        broker: Option<NodeId>,
        api: (ApiKey, i16),
        request: &Request,
    ) -> Option<Response> {
        let mut candidates: Vec<_> =
            self.addresses.borrow().iter().map(|(node, address)| (*node, address.clone())).collect();
        let bootstrap = self.bootstrap.split(',').zip(0..);
        candidates.extend(bootstrap.map(|(address, at)| (NodeId(-1 - at), address.trim().to_owned())));
        let mut sockets = self.sockets.borrow_mut();
        for (node, address) in
            candidates.into_iter().filter(|(node, _)| broker.is_none_or(|broker| broker == *node))
        {
            let ticket = sockets.send_request(OBSERVER_CLIENT, node, &address, api, request);
            let sent_at = Instant::now();
            while sent_at.elapsed() < TIMEOUT {
                sockets.poll();
                match sockets.take_response(ticket) {
                    Some(RequestOutcome::Response(response)) => return Some(*response),
                    Some(_) => break,
                    None => std::thread::sleep(POLL_INTERVAL),
                }
            }
        }
        None
    }
}

impl Transport for RemoteBackend {
    fn now(&self) -> Timestamp {
        Timestamp(u64::try_from(self.started_at.elapsed().as_nanos()).unwrap_or(u64::MAX))
    }

    fn wall_millis(&self) -> i64 {
        let since = SystemTime::now().duration_since(SystemTime::UNIX_EPOCH).unwrap_or_default();
        i64::try_from(since.as_millis()).unwrap_or(i64::MAX)
    }

    fn send(&mut self, client: u32, broker: NodeId, key: ApiKey, version: i16, request: Request) -> Ticket {
        let address = self.addresses.get_mut().get(&broker).cloned().unwrap_or_default();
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
        self.addresses.borrow().keys().copied().collect()
    }
}

impl Backend for RemoteBackend {
    fn with_world<R>(&self, _: impl FnOnce(&World) -> R) -> Option<R> {
        None
    }

    fn boot(&mut self) -> Result<(), String> {
        Ok(())
    }

    fn step(&mut self, end: Timestamp) -> bool {
        self.sockets.get_mut().poll();
        let left = end.since(self.now());
        std::thread::sleep(left.min(POLL_INTERVAL));
        self.sockets.get_mut().poll();
        self.now() < end
    }

    fn command(&mut self, _: Command) {
        // The portability check has already rejected every step that issues a command.
    }

    fn set_client_id(&mut self, client: u32, name: &str) {
        self.sockets.get_mut().set_client_id(client, name);
    }

    fn take_problems(&mut self) -> Vec<String> {
        Vec::new()
    }

    fn take_rejected_faults(&mut self) -> Vec<String> {
        Vec::new()
    }

    fn partition(&self, topic: &str, partition: i32) -> Option<PartitionStatus> {
        let metadata = self.metadata(Some(vec![topic]))?;
        let found =
            metadata.topics.first()?.partitions.iter().find(|found| found.partition_index == partition)?;
        let ids = |ids: &[klamm_wire::messages::BrokerId]| ids.iter().map(|id| NodeId(id.0)).collect();
        Some(PartitionStatus {
            leader: (found.leader_id.0 >= 0).then_some(NodeId(found.leader_id.0)),
            leader_epoch: found.leader_epoch,
            partition_epoch: -1,
            replicas: ids(&found.replica_nodes),
            isr: ids(&found.isr_nodes),
            elr: Vec::new(),
            last_known_elr: Vec::new(),
            adding_replicas: Vec::new(),
            removing_replicas: Vec::new(),
            leader_recovery_state: LeaderRecoveryState::Recovered,
            logs: BTreeMap::new(),
        })
    }

    fn topics(&self) -> BTreeMap<StrBytes, i32> {
        let topics = self.metadata(None).map(|metadata| metadata.topics).unwrap_or_default();
        let known = topics.into_iter().filter(|topic| topic.error_code == 0);
        known
            .filter_map(|topic| {
                Some((topic.name?.0, i32::try_from(topic.partitions.len()).unwrap_or(i32::MAX)))
            })
            .collect()
    }

    fn is_topic_ready(&self, topic: &str) -> bool {
        let metadata = self.metadata(Some(vec![topic]));
        let topic = metadata.and_then(|metadata| metadata.topics.into_iter().next());
        topic.is_some_and(|topic| {
            topic.error_code == 0
                && !topic.partitions.is_empty()
                && topic.partitions.iter().all(|partition| partition.leader_id.0 >= 0)
        })
    }
}
