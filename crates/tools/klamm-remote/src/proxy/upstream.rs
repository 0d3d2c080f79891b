//! The proxy's own requests to the upstream cluster, for its brokers and topic names.

use std::time::Duration;

use bytes::Bytes;
use klamm_net::client::{AsyncStream, ClientSecurityConfig, SaslClientAuthenticator, SaslStep};
use klamm_sorted::DynSort as _;
use klamm_wire::addresses::{self, Address};
use klamm_wire::api::{decode_response, encode_request};
use klamm_wire::messages::metadata_request::MetadataRequestTopic;
use klamm_wire::messages::{MetadataRequest, ResponseKind};
use klamm_wire::{ApiKey, Request, RequestHeader, StrBytes, Uuid};
use tokio::io::AsyncWriteExt as _;
use tokio::net::TcpStream;
use tokio::time::timeout;

use crate::proxy::frames::FrameReader;

/// Timeout for connecting to a broker and for each request.
pub(crate) const TIMEOUT: Duration = Duration::from_secs(10);
const NOT_A_BROKER: &str = "the peer is not a Kafka broker, or it rejects the proxy's security settings";
const CORRELATION_ID: i32 = 0x6b6c_616d;
/// The Metadata version used for discovery. Kafka supports it since 0.10, and it returns no topics
/// for an empty list.
const DISCOVERY_VERSION: i16 = 1;
/// The Metadata version that resolves topic ids. Every Kafka release with Fetch by topic id
/// supports it.
const TOPIC_ID_VERSION: i16 = 12;

/// Connects to `host:port`, with TLS if it is configured.
pub(crate) async fn connect(
    address: &str,
    security: &ClientSecurityConfig,
) -> Result<Box<dyn AsyncStream>, String> {
    let connected = async {
        let socket = TcpStream::connect(address).await.map_err(|error| error.to_string())?;
        socket.set_nodelay(true).map_err(|error| error.to_string())?;
        security.handshake(address, socket).await
    };
    match timeout(TIMEOUT, connected).await {
        Ok(connected) => connected,
        Err(_) => Err(format!("connection timed out after {TIMEOUT:?}")),
    }
}

/// A connection for the proxy's own requests.
struct UpstreamConnection(FrameReader<Box<dyn AsyncStream>>);

impl UpstreamConnection {
    /// Connects, and authenticates if SASL is configured.
    async fn open(address: &str, security: &ClientSecurityConfig) -> Result<Self, String> {
        let mut connection = Self(FrameReader::new(connect(address, security).await?));
        if let Some(credentials) = security.credentials() {
            let (mut authenticator, mut next) = SaslClientAuthenticator::start(credentials.clone());
            while let SaslStep::Send(frame) =
                authenticator.handle_response(connection.round_trip(&next).await?)?
            {
                next = frame;
            }
        }
        Ok(connection)
    }

    /// Sends a size-prefixed frame and returns the response without its prefix.
    async fn round_trip(&mut self, frame: &[u8]) -> Result<Bytes, String> {
        let to = &mut self.0.stream;
        to.write_all(frame).await.map_err(|error| error.to_string())?;
        to.flush().await.map_err(|error| error.to_string())?;
        match timeout(TIMEOUT, self.0.frame()).await {
            Ok(Ok(Some(response))) => Ok(response),
            Ok(Ok(None)) => Err(format!("the connection was closed; {NOT_A_BROKER}")),
            Ok(Err(error)) => Err(format!("{error}; {NOT_A_BROKER}")),
            Err(_) => Err(format!("timed out after {TIMEOUT:?} waiting for a response")),
        }
    }
}

/// Sends a Metadata request and returns the response frame without its size prefix.
async fn metadata(
    address: &str,
    security: &ClientSecurityConfig,
    version: i16,
    request: MetadataRequest,
) -> Result<Bytes, String> {
    let header = RequestHeader {
        api_key: ApiKey::Metadata,
        api_version: version,
        correlation_id: CORRELATION_ID,
        client_id: Some(StrBytes::from_static_str("klamm-proxy")),
    };
    let request = encode_request(&header, &Request::Metadata(request)).map_err(|error| error.to_string())?;
    let response = UpstreamConnection::open(address, security).await?.round_trip(&request).await?;
    if response.first_chunk() != Some(&CORRELATION_ID.to_be_bytes()) {
        return Err(NOT_A_BROKER.to_owned());
    }
    Ok(response)
}

/// Fetches the cluster's brokers from `address`.
pub(crate) async fn brokers(address: &str, security: &ClientSecurityConfig) -> Result<Vec<Address>, String> {
    let request = MetadataRequest::default().with_topics(Some(Vec::new()));
    let response = metadata(address, security, DISCOVERY_VERSION, request).await?;
    let mut brokers = Vec::new();
    addresses::rewrite(ApiKey::Metadata as i16, DISCOVERY_VERSION, &response, &mut |address| {
        brokers.push(address.clone());
        None
    })
    .map_err(|error| error.to_string())?;
    brokers.dyn_sort();
    if brokers.is_empty() { Err("the cluster metadata lists no brokers".to_owned()) } else { Ok(brokers) }
}

/// Resolves topic ids to names. Unknown ids are omitted.
pub(crate) async fn topic_names(
    address: &str,
    security: &ClientSecurityConfig,
    ids: &[Uuid],
) -> Result<Vec<(Uuid, StrBytes)>, String> {
    let topic = |id: &Uuid| MetadataRequestTopic::default().with_topic_id(*id).with_name(None);
    let request = MetadataRequest::default().with_topics(Some(ids.iter().map(topic).collect()));
    let response =
        metadata(address, security, TOPIC_ID_VERSION, request.with_allow_auto_topic_creation(false)).await?;
    match decode_response(ApiKey::Metadata, TOPIC_ID_VERSION, response) {
        Ok((_, ResponseKind::Metadata(response))) => {
            let topics = response.topics.into_iter();
            Ok(topics.filter_map(|topic| Some((topic.topic_id, topic.name?.0))).collect())
        }
        Ok(_) => Ok(Vec::new()),
        Err(error) => Err(error.to_string()),
    }
}
