//! A connection to one broker.

use std::collections::BTreeMap;

use anyhow::{Context as _, anyhow, bail, ensure};
use bytes::BytesMut;
use kafka_protocol::protocol::{Decodable, Encodable, HeaderVersion, Request, StrBytes};
use klamm_wire::messages::{ApiKey, ApiVersionsRequest, RequestHeader, ResponseHeader};

use crate::{Channel, ClientSecurityConfig, ConnectionError, Timeouts};

/// A broker connection, with the API versions that the broker supports.
#[derive(Debug)]
pub struct Connection {
    address: String,
    security: ClientSecurityConfig,
    channel: Channel,
    timeouts: Timeouts,
    versions: BTreeMap<i16, (i16, i16)>,
    correlation_id: i32,
    /// Whether the connection is unusable, because the next frame may be the response to an earlier
    /// request.
    is_broken: bool,
}

impl Connection {
    /// Connects to `host:port` using `security`, and fetches the broker's API versions.
    ///
    /// # Errors
    ///
    /// Returns an error if the connection or authentication fails or times out, or if the peer is
    /// not a Kafka broker.
    pub fn open(address: &str, security: &ClientSecurityConfig, timeouts: Timeouts) -> anyhow::Result<Self> {
        let mut connection = Self {
            address: address.to_owned(),
            security: security.clone(),
            channel: Channel::open(address, security, timeouts)?,
            timeouts,
            versions: BTreeMap::new(),
            correlation_id: 0,
            is_broken: false,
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
        for address in addresses.split(',').map(str::trim).filter(|address| !address.is_empty()) {
            match Self::open(address, security, timeouts) {
                Ok(connection) => return Ok(connection),
                Err(error) => failure = failure.or(Some(error)),
            }
        }
        Err(failure.unwrap_or_else(|| anyhow::anyhow!("no bootstrap address was given")))
    }

    /// Reconnects if an earlier request got no response.
    ///
    /// # Errors
    ///
    /// See [`open`](Self::open).
    pub fn reconnect_if_broken(&mut self) -> anyhow::Result<()> {
        if self.is_broken {
            *self = Self::open(&self.address, &self.security, self.timeouts)?;
        }
        Ok(())
    }

    /// Sends a request, using the highest version up to `max_version` that the broker supports.
    ///
    /// # Errors
    ///
    /// Returns an error if there is no such version, the request times out, or the response cannot
    /// be decoded.
    pub fn send<R: Request>(&mut self, max_version: i16, request: &R) -> anyhow::Result<R::Response> {
        let version = self.version::<R>(max_version)?;
        self.round_trip(version, request)
    }

    /// Returns the version that [`send`](Self::send) would use.
    ///
    /// # Errors
    ///
    /// Returns an error if the broker and this client have no version in common.
    pub fn version<R: Request>(&self, max_version: i16) -> anyhow::Result<i16> {
        let name = ApiKey::try_from(R::KEY).map_or_else(|()| R::KEY.to_string(), |key| format!("{key:?}"));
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
        ensure!(!self.is_broken, "the connection failed during an earlier request");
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
        self.is_broken = true;
        let mut response = self.channel.exchange(&frame).map_err(|failure| self.explain(failure))?;
        let header = ResponseHeader::decode(&mut response, R::Response::header_version(version))?;
        ensure!(
            header.correlation_id == self.correlation_id,
            "the response has an unexpected correlation id"
        );
        self.is_broken = false;
        R::Response::decode(&mut response, version)
    }

    /// Adds the likely cause if the broker closed the connection instead of responding.
    fn explain(&self, failure: ConnectionError) -> anyhow::Error {
        match (failure, self.correlation_id) {
            (ConnectionError::Closed, 1) if self.security.credentials().is_none() => {
                anyhow!("the broker closed the connection: it requires TLS, or is older than Kafka 0.10")
            }
            (ConnectionError::Closed, 2) if self.security.credentials().is_none() => {
                match Channel::diagnose_close(&self.address, &self.security, self.timeouts) {
                    ConnectionError::Closed => anyhow!(
                        "the broker closed the connection on the first request: it may require SASL \
                         authentication"
                    ),
                    failure => failure.into(),
                }
            }
            (failure, _) => failure.into(),
        }
    }
}
