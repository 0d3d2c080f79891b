//! A connection to one broker.

use std::fmt;
use std::sync::Arc;
use std::time::{Duration, Instant};

use anyhow::{Context as _, bail, ensure};
use bytes::{Bytes, BytesMut};
use kafka_protocol::protocol::{Decodable, Encodable, Request, StrBytes};
use klamm_sorted::SortedMap;
use klamm_wire::api::split_response;
use klamm_wire::messages::{ApiVersionsRequest, RequestHeader};
use klamm_wire::{Api, FrameError};

use super::error::{Transient, is_retriable, is_timeout};
use crate::client::{Channel, ClientSecurityConfig, ConnectionError, Timeouts, bootstrap_addresses};

/// The brokers of a cluster in this process. The function sends a request with its length prefix
/// to a broker, or to any broker, and returns the response without the prefix.
#[derive(Clone)]
pub struct InProcess(pub Arc<Exchange>);

type Exchange = dyn Fn(Option<i32>, &[u8]) -> Option<Bytes> + Send + Sync;

impl fmt::Debug for InProcess {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("InProcess")
    }
}

#[derive(Debug)]
enum Transport {
    Socket(Box<Channel>),
    InProcess(InProcess, Option<i32>),
}

/// A broker connection, with the API versions that the broker supports.
#[derive(Debug)]
pub struct Connection {
    address: String,
    security: ClientSecurityConfig,
    transport: Transport,
    timeouts: Timeouts,
    versions: SortedMap<i16, (i16, i16)>,
    correlation_id: i32,
    /// Whether the connection is unusable, because the next frame may be the response to an earlier
    /// request.
    is_broken: bool,
    /// The error of a failed reconnection. It is not attempted again, so that a hung broker does
    /// not cost a timeout for every request.
    reconnect_error: Option<String>,
    /// The time until which the broker reads no request, because the client has exceeded a quota.
    throttled_until: Option<Instant>,
}

impl Connection {
    /// Connects to `host:port` using `security`, and fetches the broker's API versions.
    ///
    /// # Errors
    ///
    /// Returns an error if the connection or authentication fails or times out, or if the peer is
    /// not a Kafka broker.
    pub fn open(address: &str, security: &ClientSecurityConfig, timeouts: Timeouts) -> anyhow::Result<Self> {
        Self::new(
            Transport::Socket(Channel::open(address, security, timeouts)?.into()),
            address,
            security,
            timeouts,
        )
    }

    pub(super) fn in_process(brokers: &InProcess, broker: Option<i32>) -> anyhow::Result<Self> {
        let transport = Transport::InProcess(brokers.clone(), broker);
        Self::new(transport, "the broker", &ClientSecurityConfig::default(), Timeouts::default())
    }

    fn new(
        transport: Transport,
        address: &str,
        security: &ClientSecurityConfig,
        timeouts: Timeouts,
    ) -> anyhow::Result<Self> {
        let mut connection = Self {
            address: address.to_owned(),
            security: security.clone(),
            transport,
            timeouts,
            versions: SortedMap::new(),
            correlation_id: 0,
            is_broken: false,
            reconnect_error: None,
            throttled_until: None,
        };
        let api_versions = connection
            .round_trip(0, &ApiVersionsRequest::default())
            .with_context(|| format!("{address} did not respond like a Kafka broker"))?;
        super::check_error(api_versions.error_code, None)?;
        connection.versions = api_versions
            .api_keys
            .iter()
            .map(|api| (api.api_key, (api.min_version, api.max_version)))
            .collect();
        Ok(connection)
    }

    /// Connects to the first reachable broker of a comma-separated list.
    ///
    /// # Errors
    ///
    /// If no broker is reachable, returns the error of [`open`](Self::open) for the first one.
    pub fn open_any(
        addresses: &str,
        security: &ClientSecurityConfig,
        timeouts: Timeouts,
    ) -> anyhow::Result<Self> {
        let mut failure = None;
        for address in bootstrap_addresses(addresses) {
            match Self::open(address, security, timeouts) {
                Ok(connection) => return Ok(connection),
                Err(error) => failure = failure.or(Some(error)),
            }
        }
        Err(failure.unwrap_or_else(|| anyhow::anyhow!("no bootstrap address was given")))
    }

    /// Returns the broker's `host:port`.
    pub fn address(&self) -> &str {
        &self.address
    }

    pub(super) const fn is_broken(&self) -> bool {
        self.is_broken
    }

    /// Reconnects if an earlier request got no response.
    ///
    /// # Errors
    ///
    /// See [`open`](Self::open).
    pub fn reconnect_if_broken(&mut self) -> anyhow::Result<()> {
        if let Some(error) = &self.reconnect_error {
            bail!("{error}");
        }
        if self.is_broken {
            let opened = Self::open(&self.address, &self.security, self.timeouts);
            *self = opened.inspect_err(|error| self.reconnect_error = Some(format!("{error:#}")))?;
        }
        Ok(())
    }

    /// Sends a request, using the highest version up to `max_version` that the broker supports.
    /// Reconnects first if an earlier request got no response.
    ///
    /// # Errors
    ///
    /// Returns an error if there is no such version, the request times out, or the response cannot
    /// be decoded.
    pub fn send<R: Request>(&mut self, max_version: i16, request: &R) -> anyhow::Result<R::Response> {
        if let Some(end) = self.throttled_until.take() {
            std::thread::sleep(end.saturating_duration_since(Instant::now()));
        }
        self.reconnect_if_broken()?;
        let version = self.version::<R>(max_version)?;
        self.round_trip(version, request)
    }

    /// Delays the next request by the `throttle_time_ms` of a response (KIP-219). The broker mutes
    /// the connection for that time, which can exceed the request timeout.
    pub fn throttle(&mut self, throttle_time_ms: i32) {
        let delay = Duration::from_millis(u64::try_from(throttle_time_ms).unwrap_or(0));
        self.throttled_until = Some(Instant::now() + delay);
    }

    /// Sends a read-only request. If the connection closes, sends it once more on a new connection.
    ///
    /// # Errors
    ///
    /// See [`send`](Self::send).
    pub fn query<R: Request>(&mut self, max_version: i16, request: &R) -> anyhow::Result<R::Response> {
        match self.send(max_version, request) {
            Err(error) if is_retriable(&error) && !is_timeout(&error) => self.send(max_version, request),
            result => result,
        }
    }

    /// Returns the version that [`send`](Self::send) would use.
    ///
    /// # Errors
    ///
    /// Returns an error if the broker and this client have no version in common.
    pub fn version<R: Request>(&self, max_version: i16) -> anyhow::Result<i16> {
        let name = api::<R>()?.name;
        let Some(&(min, max)) = self.versions.get(&R::KEY) else {
            bail!("the broker does not support {name}");
        };
        let supported = R::VERSIONS;
        let version = max.min(max_version).min(supported.max);
        ensure!(
            version >= min && version >= supported.min,
            "the broker supports {name} versions {min} to {max}, but this client supports {} to \
             {max_version}",
            supported.min
        );
        Ok(version)
    }

    fn round_trip<R: Request>(&mut self, version: i16, request: &R) -> anyhow::Result<R::Response> {
        let key = api::<R>()?.key;
        self.correlation_id += 1;
        let header = RequestHeader::default()
            .with_request_api_key(R::KEY)
            .with_request_api_version(version)
            .with_correlation_id(self.correlation_id)
            .with_client_id(Some(StrBytes::from_static_str("klamm")));
        let mut frame = BytesMut::new();
        frame.extend_from_slice(&[0; 4]);
        header.encode(&mut frame, R::header_version(version))?;
        request.encode(&mut frame, version)?;
        let size = u32::try_from(frame.len() - 4).context("the request is too large")?;
        frame[..4].copy_from_slice(&size.to_be_bytes());
        let response = match &mut self.transport {
            Transport::Socket(channel) => {
                self.is_broken = true;
                channel.exchange(&frame).map_err(|failure| self.explain(failure))?
            }
            Transport::InProcess(brokers, broker) => {
                brokers.0(*broker, &frame).context("the broker did not respond")?
            }
        };
        let (correlation_id, mut body) = split_response(key, version, response)?;
        ensure!(correlation_id == self.correlation_id, "the response has an unexpected correlation id");
        self.is_broken = false;
        R::Response::decode(&mut body, version).map_err(|error| {
            FrameError::MalformedResponse { key, version, reason: format!("{error:#}") }.into()
        })
    }

    /// Adds the likely cause if the broker closed the connection instead of responding.
    fn explain(&self, failure: ConnectionError) -> anyhow::Error {
        let closed = |text: &str| Transient(text.to_owned()).into();
        match (failure, self.correlation_id) {
            (ConnectionError::Closed, 1) if self.security.credentials().is_none() => {
                closed("the broker closed the connection: it requires TLS, or is older than Kafka 0.10")
            }
            (ConnectionError::Closed, 2) if self.security.credentials().is_none() => {
                match Channel::diagnose_close(&self.address, &self.security, self.timeouts) {
                    ConnectionError::Closed => closed(
                        "the broker closed the connection on the first request: it may require SASL \
                         authentication",
                    ),
                    failure => failure.into(),
                }
            }
            (failure, _) => failure.into(),
        }
    }
}

fn api<R: Request>() -> anyhow::Result<&'static Api> {
    Api::by_number(R::KEY).with_context(|| format!("unknown API key {}", R::KEY))
}
