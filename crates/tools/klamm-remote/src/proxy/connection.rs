//! A client connection. Requests are forwarded one at a time, as a broker handles them, and each is
//! matched against the faults.

use std::convert::Infallible;
use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use klamm_common::{ConnectionId, NodeId};
use klamm_net::client::AsyncStream;
use klamm_wire::api::{decode_request, decode_response, encode_request, encode_response};
use klamm_wire::error_response::error_response;
use klamm_wire::messages::FetchRequest;
use klamm_wire::resource_error::Remainder;
use klamm_wire::{ApiKey, ErrorCode, Request, RequestHeader, Response, addresses, throttle};
use klamm_world::ResponseCorruption;
use klamm_world::fault::{FaultId, MatchedRequest, MessageFilter, RequestAction};
use klamm_world::selection::{Arrival, Selection, prepare_throttled};
use socket2::SockRef;
use tokio::net::TcpStream;
use tokio::sync::mpsc;
use tokio::time::{Instant, sleep, sleep_until};

use crate::proxy::faults::Delivery;
use crate::proxy::frames::{FrameReader, Header, ReadError, send};
use crate::proxy::handle::Shared;
use crate::proxy::listeners::Role;
use crate::proxy::outbox::{self, Outgoing};
use crate::proxy::{upstream, versions};

/// The reason that a connection ended.
#[derive(Debug)]
enum Disconnect {
    /// A peer or a fault closed it.
    Closed,
    /// An unrecoverable protocol error.
    ProtocolError(String),
}

impl From<ReadError> for Disconnect {
    fn from(error: ReadError) -> Self {
        match error {
            ReadError::Frame(error) => Self::ProtocolError(error.to_string()),
            ReadError::Socket(_) => Self::Closed,
        }
    }
}

impl From<std::io::Error> for Disconnect {
    fn from(_: std::io::Error) -> Self {
        Self::Closed
    }
}

/// Proxies a client that connected to a node's listener, until either side disconnects.
pub(crate) async fn run(shared: Arc<Shared>, node_key: (Role, NodeId), client: TcpStream, peer: SocketAddr) {
    let Some(target) = shared.listeners.target(node_key) else { return };
    let broker = match upstream::connect(&target, &shared.security).await {
        Ok(broker) => broker,
        Err(error) => return shared.listeners.record_connect_result(node_key, Some(&error)),
    };
    shared.listeners.record_connect_result(node_key, None);
    // A failure to set `TCP_NODELAY` only costs latency.
    let _ = client.set_nodelay(true);
    let (id, reset) = shared.listeners.register(node_key.1);
    let (client, mut to_client) = client.into_split();
    let (responses, in_transit) = mpsc::channel(outbox::CAPACITY);
    let mut connection = Connection {
        shared: shared.clone(),
        role: node_key.0,
        node: node_key.1,
        id,
        target,
        client: FrameReader::new(client),
        responses: Some(responses),
        broker: FrameReader::new(broker),
        pending_tokens: 0,
    };
    let forward = async {
        let end = connection.forward_requests().await;
        connection.responses = None;
        end
    };
    let end = tokio::select! {
        (end, ()) = async { tokio::join!(forward, outbox::run(in_transit, &mut to_client)) } => end,
        () = reset.notified() => {
            for socket in [to_client.as_ref(), connection.broker.stream.socket()] {
                // Send a TCP reset to both ends, discarding any data in flight.
                let _ = SockRef::from(socket).set_linger(Some(Duration::ZERO));
            }
            // Dropping the write half would send a FIN first, which looks like a clean close.
            to_client.forget();
            Err(Disconnect::Closed)
        }
    };
    shared.listeners.unregister(id);
    if let Err(Disconnect::ProtocolError(reason)) = end {
        tracing::warn!("closed the connection from {peer} to node {}: {reason}", node_key.1);
    }
}

struct Connection {
    shared: Arc<Shared>,
    role: Role,
    node: NodeId,
    id: ConnectionId,
    /// The node's upstream address.
    target: String,
    client: FrameReader,
    /// The sender of the outbox, until the connection ends.
    responses: Option<mpsc::Sender<Outgoing>>,
    broker: FrameReader<Box<dyn AsyncStream>>,
    /// The number of upcoming frames that are raw SASL tokens instead of requests.
    pending_tokens: u8,
}

impl Connection {
    async fn forward_requests(&mut self) -> Result<Infallible, Disconnect> {
        loop {
            let request = tokio::select! {
                frame = self.client.frame() => frame?.ok_or(Disconnect::Closed)?,
                () = self.broker.closed() => return Err(Disconnect::Closed),
            };
            if self.pending_tokens > 0 {
                self.forward_token(request).await?;
                continue;
            }
            let header = Header::read(&request).ok_or_else(|| {
                Disconnect::ProtocolError("the client sent data that is not a Kafka request".to_owned())
            })?;
            let has_addresses = addresses::has_addresses(header.raw_api_key, header.version);
            if has_addresses.is_none() && header.api != Some(ApiKey::ApiVersions) {
                return Err(Disconnect::ProtocolError(format!(
                    "API {} version {} is newer than klamm supports, so the broker addresses in its \
                     response cannot be rewritten; use a version advertised in ApiVersions",
                    header.raw_api_key, header.version
                )));
            }
            self.await_arrival(request.len()).await?;
            self.forward_request(&header, request, has_addresses == Some(true)).await?;
        }
    }

    /// Forwards a raw SASL token and its response. Request faults do not apply to tokens.
    async fn forward_token(&mut self, token: Bytes) -> Result<(), Disconnect> {
        self.pending_tokens -= 1;
        self.await_arrival(token.len()).await?;
        send(&mut self.broker.stream, token).await?;
        let response = self.read_response().await?;
        self.respond(response).await
    }

    /// Reads the next frame from the broker.
    async fn read_response(&mut self) -> Result<Bytes, Disconnect> {
        tokio::select! {
            frame = self.broker.frame() => frame?.ok_or(Disconnect::Closed),
            () = self.client.closed() => Err(Disconnect::Closed),
        }
    }

    /// Forwards a request to the broker, and its response to the client.
    async fn forward_request(
        &mut self,
        header: &Header,
        mut request: Bytes,
        has_addresses: bool,
    ) -> Result<(), Disconnect> {
        let request_info = MatchedRequest {
            api: header.api,
            client_id: header.client_id.as_ref(),
            connection: Some(self.id),
            from: None,
            to: self.node,
        };
        let is_fetch = header.api == Some(ApiKey::Fetch);
        let is_inspected = is_fetch || self.shared.faults.may_match(&request_info);
        let mut decoded = if is_inspected { decode_request(request.clone()).ok() } else { None };
        let body = decoded.as_ref().map(|decoded| &decoded.request);
        let selection = self.select_faults(request_info, header.version, body).await;
        let matched = selection.action;
        if let Some(decoded) = &mut decoded {
            if let Remainder::Respond(response) = selection.remove_failed(&mut decoded.request) {
                let response = response.filter(|_| !header.expects_no_response).ok_or(Disconnect::Closed)?;
                let response = self.complete(&decoded.header, &selection, response)?;
                return self.respond(response).await;
            }
            let is_throttled = matches!(matched, Some((_, RequestAction::Throttle(_))));
            if is_throttled && prepare_throttled(&mut decoded.request) || !selection.errors.is_empty() {
                request =
                    encode_request(&decoded.header, &decoded.request).map_err(protocol_error)?.slice(4..);
            }
        }
        match matched {
            Some((id, RequestAction::Error(error))) => {
                self.shared.faults.warn_about_other_partitions(id);
                return self.respond_with_error(header, request, error).await;
            }
            Some((_, RequestAction::CloseBefore)) => return Err(Disconnect::Closed),
            Some((_, RequestAction::Drop)) => return self.blackhole().await,
            // A broker handles a request that it has received, even if the client has disconnected.
            Some((_, RequestAction::Delay(by))) => self.client.read_ahead(sleep(by)).await,
            Some((id, RequestAction::Hold)) => self.client.read_ahead(self.shared.faults.hold(id)).await,
            _ => {}
        }
        let tokens = raw_token_count(header, &request)?;
        send(&mut self.broker.stream, request).await?;
        if header.expects_no_response {
            return match matched {
                _ if self.shared.faults.complete(&selection, None) => Err(Disconnect::Closed),
                Some((id, RequestAction::Throttle(by))) => {
                    self.shared.faults.record_fired(id);
                    self.wait(sleep(by)).await
                }
                Some((id, RequestAction::CloseAfter)) => {
                    self.shared.faults.record_fired(id);
                    Err(Disconnect::Closed)
                }
                _ => Ok(()),
            };
        }
        let mut response = self.read_response().await?;
        // The error code follows the correlation id.
        if response.get(4..6) == Some(&[0, 0]) {
            self.pending_tokens = tokens;
        }
        if let Some(decoded) = &decoded {
            if let Request::Fetch(fetch) = &decoded.request {
                self.track_fetch_session(header.version, fetch, &response);
            }
            if selection.needs_response() {
                let (_, kind) = decode_response(decoded.header.api_key, header.version, response)
                    .map_err(protocol_error)?;
                response = self.complete(&decoded.header, &selection, Response::from_decoded(kind))?;
            }
        }
        let response = if has_addresses {
            self.rewrite(header, response)?
        } else if header.api == Some(ApiKey::ApiVersions) {
            versions::restrict(header.version, response)
        } else {
            response
        };
        match matched
            .filter(|(id, action)| action.applies_to_response() && !self.shared.faults.is_healed(*id))
        {
            Some((id, action)) => self.respond_with_fault(header, response, id, action).await,
            None => self.respond(response).await,
        }
    }

    /// Returns the faults that apply to this request.
    async fn select_faults(
        &self,
        header: MatchedRequest<'_>,
        version: i16,
        request: Option<&Request>,
    ) -> Selection {
        if !self.shared.faults.may_match(&header) {
            return Selection::default();
        }
        let expanded = match request {
            Some(Request::Fetch(fetch)) => {
                Some(Request::Fetch(self.shared.sessions.expand(self.node, fetch)))
            }
            _ => None,
        };
        let request = expanded.as_ref().or(request);
        let ids = match request.filter(|_| self.shared.faults.needs_topics(&header)) {
            Some(request) => self.shared.topics.resolve(request, &self.target, &self.shared.security).await,
            None => Default::default(),
        };
        // The broker would acquire the records of the partitions that fail.
        let is_indivisible = header.api == Some(ApiKey::ShareFetch);
        let topic_id = &|topic: &_| ids.get(topic).copied();
        self.shared.faults.select(Arrival { header, version, request, topic_id, is_indivisible })
    }

    /// Puts the selected errors into a response, and encodes it.
    fn complete(
        &self,
        header: &RequestHeader,
        selection: &Selection,
        mut response: Response,
    ) -> Result<Bytes, Disconnect> {
        if self.shared.faults.complete(selection, Some(&mut response)) {
            return Err(Disconnect::Closed);
        }
        encode(header, &response)
    }

    /// Responds with an error on behalf of the broker.
    async fn respond_with_error(
        &mut self,
        header: &Header,
        request: Bytes,
        error: ErrorCode,
    ) -> Result<(), Disconnect> {
        // Without a response to carry the error, close the connection, as Kafka does.
        if header.expects_no_response {
            return Err(Disconnect::Closed);
        }
        let decoded = decode_request(request).map_err(protocol_error)?;
        let response = error_response(&decoded.request, header.version, error).ok_or(Disconnect::Closed)?;
        self.respond(encode(&decoded.header, &response)?).await
    }

    /// Sends a response to the client, subject to network faults.
    async fn respond(&mut self, response: Bytes) -> Result<(), Disconnect> {
        let len = u32::try_from(response.len()).map_err(protocol_error)?;
        self.transmit(Bytes::copy_from_slice(&len.to_be_bytes()), response).await
    }

    async fn transmit(&mut self, prefix: Bytes, body: Bytes) -> Result<(), Disconnect> {
        let due = self.arrival_time(MessageFilter::Responses, body.len(), Instant::now()).await?;
        let responses = self.responses.as_ref().ok_or(Disconnect::Closed)?;
        responses.send(Outgoing { due, prefix, body }).await.or(Err(Disconnect::Closed))
    }

    async fn respond_with_fault(
        &mut self,
        header: &Header,
        response: Bytes,
        id: FaultId,
        action: RequestAction,
    ) -> Result<(), Disconnect> {
        let damage = match action {
            RequestAction::Throttle(by) => {
                let Some(response) = throttled(header, &response, by) else {
                    return self.respond(response).await;
                };
                self.shared.faults.record_fired(id);
                self.respond(response).await?;
                // Like a broker, mute the channel for the throttle time (KIP-219).
                return self.wait(sleep(by)).await;
            }
            RequestAction::Truncate { bytes } => ResponseCorruption::Truncate { bytes },
            RequestAction::Corrupt { byte, mask } => {
                ResponseCorruption::Corrupt { byte, mask: if mask == 0 { 0xff } else { mask } }
            }
            action => {
                self.shared.faults.record_fired(id);
                match action {
                    RequestAction::DelayResponse(by) => self.wait(sleep(by)).await?,
                    RequestAction::HoldResponse => self.hold(id).await?,
                    RequestAction::DropResponse => return self.blackhole().await,
                    _ => return Err(Disconnect::Closed),
                }
                return self.respond(response).await;
            }
        };
        self.shared.faults.record_fired(id);
        let len = u32::try_from(response.len()).unwrap_or(u32::MAX);
        let mut frame = [&len.to_be_bytes(), &response[..]].concat();
        let closes = damage.apply(&mut frame);
        self.transmit(Bytes::new(), frame.into()).await?;
        if closes { Err(Disconnect::Closed) } else { Ok(()) }
    }

    /// Rewrites the broker addresses in a response to the proxy's listeners.
    fn rewrite(&self, header: &Header, response: Bytes) -> Result<Bytes, Disconnect> {
        let role = self.role.of_listed_nodes(header.raw_api_key);
        let mut failure = None;
        let rewritten =
            addresses::rewrite(header.raw_api_key, header.version, &response, &mut |address| match self
                .shared
                .listeners
                .advertised_address(&self.shared, role, address)
            {
                Ok(advertised) => Some(advertised),
                Err(error) => {
                    failure = Some(error);
                    None
                }
            });
        match (rewritten, failure) {
            (_, Some(error)) => Err(Disconnect::ProtocolError(format!(
                "cannot open a listener for a broker in the response: {error}"
            ))),
            (Err(error), None) => Err(Disconnect::ProtocolError(format!(
                "the node sent a malformed response to API {}: {error}",
                header.raw_api_key
            ))),
            (Ok(rewritten), None) => Ok(rewritten.unwrap_or(response)),
        }
    }

    /// Records the fetch session named in a Fetch response.
    fn track_fetch_session(&self, version: i16, fetch: &FetchRequest, response: &[u8]) {
        // The session id follows the correlation id, the tagged fields of a flexible header, the
        // throttle time and the error code.
        let at = if version >= 12 { 11 } else { 10 };
        if version >= 7
            && let Some(session) = response.get(at..).and_then(<[u8]>::first_chunk)
        {
            self.shared.sessions.on_response(self.node, fetch, i32::from_be_bytes(*session));
        }
    }

    /// Waits until the client's last frame has crossed the network.
    async fn await_arrival(&mut self, bytes: usize) -> Result<(), Disconnect> {
        let due = self.arrival_time(MessageFilter::Requests, bytes, self.client.received_at()).await?;
        if due > Instant::now() {
            self.client.read_ahead(sleep_until(due)).await;
        }
        Ok(())
    }

    /// Applies network faults to a message. Waits while they hold it, and returns when it is due.
    async fn arrival_time(
        &mut self,
        kind: MessageFilter,
        bytes: usize,
        mut sent_at: Instant,
    ) -> Result<Instant, Disconnect> {
        loop {
            match self.shared.faults.delivery(self.node, kind, bytes, sent_at) {
                Delivery::Delayed(delay) => return Ok(sent_at + delay),
                Delivery::Held(id) if kind == MessageFilter::Requests => {
                    self.client.read_ahead(self.shared.faults.hold(id)).await;
                }
                Delivery::Held(id) => self.hold(id).await?,
                Delivery::Lost => self.blackhole().await?,
            }
            sent_at = Instant::now();
        }
    }

    /// Waits until a fault is healed.
    async fn hold(&mut self, id: FaultId) -> Result<(), Disconnect> {
        let shared = self.shared.clone();
        self.wait(shared.faults.hold(id)).await
    }

    /// Waits for `until`, or until the client disconnects.
    async fn wait(&mut self, until: impl Future<Output = ()>) -> Result<(), Disconnect> {
        tokio::select! {
            () = until => Ok(()),
            () = self.client.closed() => Err(Disconnect::Closed),
        }
    }

    /// Discards everything that the client sends, until it disconnects.
    async fn blackhole(&mut self) -> Result<(), Disconnect> {
        self.client.drain().await;
        Err(Disconnect::Closed)
    }
}

fn protocol_error(error: impl std::fmt::Display) -> Disconnect {
    Disconnect::ProtocolError(format!("{error}"))
}

/// Encodes the response to a request, without the length prefix.
fn encode(header: &RequestHeader, response: &Response) -> Result<Bytes, Disconnect> {
    let frame = encode_response(header.api_key, header.api_version, header.correlation_id, response);
    Ok(Bytes::from(frame.map_err(protocol_error)?.concat()).slice(4..))
}

/// Returns the number of raw SASL tokens that follow a successful request. Only SaslHandshake v0 is
/// followed by any.
fn raw_token_count(header: &Header, request: &Bytes) -> Result<u8, Disconnect> {
    if header.api != Some(ApiKey::SaslHandshake) || header.version > 0 {
        return Ok(0);
    }
    match decode_request(request.clone()).map(|decoded| decoded.request) {
        Ok(Request::SaslHandshake(handshake)) => match &*handshake.mechanism {
            "PLAIN" | "OAUTHBEARER" => Ok(1),
            "SCRAM-SHA-256" | "SCRAM-SHA-512" => Ok(2),
            other => Err(Disconnect::ProtocolError(format!(
                "SASL mechanism {other} is not supported with SaslHandshake v0 (clients older than \
                 Kafka 1.0), because the proxy cannot distinguish its tokens from requests"
            ))),
        },
        _ => Err(Disconnect::ProtocolError("malformed SaslHandshake request".to_owned())),
    }
}

/// Returns the response with `throttle_time_ms` set, or `None` if it has no such field.
fn throttled(header: &Header, response: &Bytes, by: Duration) -> Option<Bytes> {
    let (api, version) = (header.api?, header.version);
    let (correlation_id, kind) = decode_response(api, version, response.clone()).ok()?;
    let millis = i32::try_from(by.as_millis()).unwrap_or(i32::MAX);
    let mut response = Response::from_decoded(kind);
    if let Response::Fetch(fetch) = &mut response {
        // As under a quota, a throttled fetch has no records.
        fetch.topics.clear();
    }
    throttle::set_throttle_time(&mut response, millis).then_some(())?;
    let frame = encode_response(api, version, correlation_id, &response).ok()?.concat();
    Some(Bytes::from(frame).slice(4..))
}
