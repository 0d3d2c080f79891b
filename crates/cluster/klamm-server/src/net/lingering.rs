//! A consumer's connections, which stay open after the cluster has stopped.
//!
//! librdkafka commits when it closes. Without a coordinator, that commit waits for
//! `session.timeout.ms`, and blocks the end of the test. On a lingering connection it fails
//! immediately. The consumer's other connections linger too, because librdkafka forgets its
//! coordinator once all brokers are down. They need neither the cluster's threads nor its state.

use std::collections::VecDeque;
use std::future::poll_fn;
use std::io::{self, IoSlice};
use std::time::Duration;

use bytes::{Buf, Bytes, BytesMut};
use klamm_common::ConnectionId;
use klamm_wire::api::encode_response;
use klamm_wire::error_response::error_response;
use klamm_wire::messages::{FetchRequest, MetadataResponse, ResponseKind};
use klamm_wire::{ApiKey, ErrorCode, Request, Response};
use klamm_world::ClientRequest;
use tokio::net::TcpStream;
use tokio::time::{Instant, sleep, timeout};

use crate::net::codec::{self, Received};
use crate::net::connection::Limits;
use crate::net::stream::Stream;

/// The timeout for connecting to the broker's address. Windows retries a closed port for seconds.
const PROBE_TIMEOUT: Duration = Duration::from_millis(100);
/// The time between two such attempts, while the cluster may be restarting.
const PROBE_INTERVAL: Duration = Duration::from_millis(20);
const READ_BUFFER_SIZE: usize = 4 << 10;
/// The last Fetch version whose error response lists the request's partitions.
const LAST_FETCH_WITH_PARTITION_ERRORS: i16 = 12;
/// The pause before an error that clients retry, so that they do not retry in a busy loop.
const RETRY_PAUSE: Duration = Duration::from_millis(50);

/// Returns a copy of a request with what its error response needs, or `None` if it gets none.
pub(crate) fn copy_for_error(request: &ClientRequest) -> Option<ClientRequest> {
    let body = match &request.request {
        Request::Produce(_) => return None,
        // Copying the partitions would slow down every fetch. The next fetch gets their errors.
        Request::Fetch(_) => Request::Fetch(FetchRequest::default()),
        other => other.clone(),
    };
    Some(ClientRequest { client_id: None, request: body, inspected: None, ..*request })
}

/// Returns the response of a stopped broker, or `None` if the connection must close.
///
/// No response makes a consumer look for another coordinator or give up its partitions, so it can
/// continue with a cluster that restarts from the same data directory.
fn stopped_response(ClientRequest { request, api_key, api_version, .. }: &ClientRequest) -> Option<Response> {
    let unknown = ErrorCode::UnknownServerError;
    match api_key {
        ApiKey::Produce => None,
        // Clients ignore a response without brokers and topics.
        ApiKey::Metadata => Some(ResponseKind::Metadata(MetadataResponse::default()).into()),
        // librdkafka reports only the errors of partitions to the application.
        ApiKey::Fetch => error_response(request, LAST_FETCH_WITH_PARTITION_ERRORS, unknown),
        ApiKey::JoinGroup
        | ApiKey::SyncGroup
        | ApiKey::Heartbeat
        | ApiKey::ConsumerGroupHeartbeat
        | ApiKey::OffsetFetch => error_response(request, *api_version, ErrorCode::CoordinatorLoadInProgress),
        _ => error_response(request, *api_version, unknown),
    }
}

/// The restart that a stopped cluster with a data directory may be followed by.
#[derive(Debug, Clone)]
pub(crate) struct PossibleRestart {
    /// The time before which no request fails.
    pub(crate) deadline: Instant,
    /// The brokers' ports. A client finds the restarted cluster through any of them.
    pub(crate) ports: Vec<u16>,
}

/// A connection that has been detached from its cluster.
pub(crate) struct LingeringConnection {
    /// Registered with the shared runtime.
    pub(crate) stream: Stream,
    pub(crate) id: ConnectionId,
    pub(crate) limits: Limits,
    /// Received bytes that have not been split into frames.
    pub(crate) received: BytesMut,
    /// The requests without a response, oldest first.
    pub(crate) pending: VecDeque<ClientRequest>,
    pub(crate) unsent: VecDeque<Bytes>,
}

impl LingeringConnection {
    /// Fails every request until the client disconnects or produces, or until
    /// another broker listens at the address.
    pub(crate) async fn serve(mut self, restart: Option<PossibleRestart>) -> io::Result<()> {
        loop {
            self.flush().await?;
            let Some(request) = self.next_request().await? else { return Ok(()) };
            let Some(response) = stopped_response(&request) else { return Ok(()) };
            if !matches!(request.api_key, ApiKey::OffsetCommit | ApiKey::LeaveGroup) {
                sleep(RETRY_PAUSE).await;
            }
            if self.has_successor(restart.as_ref()).await? {
                return Ok(());
            }
            let frame =
                encode_response(request.api_key, request.api_version, request.correlation_id, &response);
            self.unsent.extend(frame.map_err(io::Error::other)?);
        }
    }

    /// Returns whether a broker, in any process, listens at an address of the stopped cluster.
    async fn has_successor(&self, restart: Option<&PossibleRestart>) -> io::Result<bool> {
        let own = self.stream.socket().local_addr()?;
        let mut ports = restart.map(|restart| restart.ports.clone()).unwrap_or_default();
        if !ports.contains(&own.port()) {
            ports.push(own.port());
        }
        loop {
            for port in &ports {
                if matches!(timeout(PROBE_TIMEOUT, TcpStream::connect((own.ip(), *port))).await, Ok(Ok(_))) {
                    return Ok(true);
                }
            }
            if restart.is_none_or(|restart| Instant::now() >= restart.deadline) {
                return Ok(false);
            }
            sleep(PROBE_INTERVAL).await;
        }
    }

    /// Returns the next request, or `None` if the connection must close.
    async fn next_request(&mut self) -> io::Result<Option<ClientRequest>> {
        if let Some(request) = self.pending.pop_front() {
            return Ok(Some(request));
        }
        let Limits { max_request, release, is_controller, .. } = self.limits;
        loop {
            match codec::next_request(self.id, &mut self.received, max_request, release, is_controller) {
                Ok(Some(Received::Request(request))) => return Ok(Some(*request)),
                Ok(Some(Received::Large(_) | Received::Unsupported(_))) | Err(_) => return Ok(None),
                Ok(None) => {}
            }
            self.received.reserve(READ_BUFFER_SIZE);
            if poll_fn(|context| self.stream.poll_read(context, &mut self.received)).await? == 0 {
                return Ok(None);
            }
        }
    }

    async fn flush(&mut self) -> io::Result<()> {
        while !self.unsent.is_empty() || self.stream.has_buffered_output() {
            poll_fn(|context| self.stream.poll_write_ready(context)).await?;
            self.stream.flush_buffered()?;
            let Some(bytes) = self.unsent.front_mut() else { continue };
            match self.stream.try_write_vectored(&[IoSlice::new(bytes)]) {
                Ok(written) if written == bytes.len() => _ = self.unsent.pop_front(),
                Ok(written) => bytes.advance(written),
                Err(error) if error.kind() == io::ErrorKind::WouldBlock => {}
                Err(error) => return Err(error),
            }
        }
        Ok(())
    }
}
