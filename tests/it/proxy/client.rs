//! A raw protocol client, and a cluster with a proxy in front of it.

use std::io::{Read as _, Write as _};
use std::net::TcpStream;
use std::time::Duration;

use bytes::Bytes;
use klamm::blocking::Cluster;
use klamm_remote::proxy::{Proxy, ProxySettings};
use klamm_tests::{TIMEOUT, wait_until};
use klamm_wire::api::{decode_response, encode_request};
use klamm_wire::messages::produce_request::{PartitionProduceData, TopicProduceData};
use klamm_wire::messages::{ProduceRequest, ResponseKind, TopicName};
use klamm_wire::{ApiKey, BatchBuilder, Request, RequestHeader, Uuid};
use klamm_world::FaultId;

/// The topic that every test cluster has, with one partition on each of three brokers.
pub(crate) const TOPIC: &str = "orders";
/// The time to wait before concluding that no response is coming.
const SILENCE: Duration = Duration::from_millis(300);

/// Starts three klamm brokers and a proxy in front of them.
pub(crate) fn start() -> (Cluster, Proxy) {
    let cluster = Cluster::builder().brokers(3).topic(TOPIC, 3, 1).start_blocking().unwrap();
    let proxy = Proxy::start(&ProxySettings::new(cluster.bootstrap_servers())).unwrap();
    (cluster, proxy)
}

/// Returns the address that the proxy advertises for a broker.
pub(crate) fn address(proxy: &Proxy, broker: i32) -> String {
    let endpoint = proxy.brokers().into_iter().find(|endpoint| endpoint.id == broker).unwrap();
    format!("{}:{}", endpoint.host, endpoint.port)
}

/// Waits until a fault has fired at least `times` times.
pub(crate) fn fires(proxy: &Proxy, fault: FaultId, times: u64) {
    let fired = || proxy.fault(fault).filter(|fault| fault.fired >= times).map(drop);
    assert!(wait_until(TIMEOUT, fired).is_some(), "{}", proxy.fault(fault).unwrap());
}

/// The outcome of reading from a connection.
#[derive(Debug, PartialEq)]
pub(crate) enum Received {
    Response(Box<ResponseKind>),
    /// A frame that is not a valid response to the request.
    Malformed(Bytes),
    Timeout,
    Closed,
}

impl Received {
    pub(crate) fn into_response(self) -> ResponseKind {
        match self {
            Self::Response(response) => *response,
            other => panic!("expected a response, got {other:?}"),
        }
    }
}

pub(crate) struct Client {
    pub(crate) stream: TcpStream,
    last_request: Option<(ApiKey, i16)>,
    correlation_id: i32,
}

impl Client {
    pub(crate) fn to(address: &str) -> Self {
        let stream = TcpStream::connect(address).unwrap();
        Self { stream, last_request: None, correlation_id: 0 }
    }

    /// Sends a request and waits for the response or for the connection to close.
    pub(crate) fn request(&mut self, version: i16, request: impl Into<Request>) -> Received {
        self.send(version, request);
        self.receive(TIMEOUT)
    }

    pub(crate) fn send(&mut self, version: i16, request: impl Into<Request>) {
        let request = request.into();
        self.correlation_id += 1;
        let api_key = klamm_wire::api::api_of(&request).key;
        let header = RequestHeader {
            api_key,
            api_version: version,
            correlation_id: self.correlation_id,
            client_id: Some("tester".to_owned().into()),
        };
        self.last_request = Some((api_key, version));
        // The next read detects a closed connection.
        let _ = self.stream.write_all(&encode_request(&header, &request).unwrap());
    }

    /// Returns whether nothing arrives within `SILENCE`.
    pub(crate) fn is_silent(&mut self) -> bool {
        self.receive(SILENCE) == Received::Timeout
    }

    pub(crate) fn receive(&mut self, within: Duration) -> Received {
        self.stream.set_read_timeout(Some(within)).unwrap();
        let mut size = [0; 4];
        match self.stream.read_exact(&mut size) {
            Ok(()) => {}
            Err(error)
                if matches!(error.kind(), std::io::ErrorKind::WouldBlock | std::io::ErrorKind::TimedOut) =>
            {
                return Received::Timeout;
            }
            Err(_) => return Received::Closed,
        }
        let mut frame = vec![0; u32::from_be_bytes(size) as usize];
        if self.stream.read_exact(&mut frame).is_err() {
            return Received::Closed;
        }
        let frame = Bytes::from(frame);
        let (api, version) = self.last_request.unwrap();
        match decode_response(api, version, frame.clone()) {
            Ok((id, response)) if id == self.correlation_id => Received::Response(Box::new(response)),
            _ => Received::Malformed(frame),
        }
    }
}

/// Builds a Produce request with one record. Identifies the topic by `id`, if given.
pub(crate) fn produce(id: Option<Uuid>, partition: i32, acks: i16) -> ProduceRequest {
    let mut batch = BatchBuilder::new();
    batch.push(0, None, Some(b"value"), &[]);
    let records = batch.build().unwrap().to_bytes();
    let data = PartitionProduceData::default().with_index(partition).with_records(Some(records));
    let topic = TopicProduceData::default().with_partition_data(vec![data]);
    let topic = match id {
        Some(id) => topic.with_topic_id(id),
        None => topic.with_name(TopicName(TOPIC.to_owned().into())),
    };
    ProduceRequest::default().with_acks(acks).with_timeout_ms(10_000).with_topic_data(vec![topic])
}
