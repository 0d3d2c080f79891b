//! Non-blocking requests over real sockets: each is sent immediately, and its response is collected
//! later.

use std::io::ErrorKind;
use std::sync::mpsc::{Receiver, RecvTimeoutError, channel};
use std::time::Duration;

use bytes::BytesMut;
use klamm_common::NodeId;
use klamm_net::client::{Channel, ClientSecurityConfig, ConnectionError, MAX_FRAME, Timeouts};
use klamm_scenario::backend::{DEFAULT_CLIENT_ID, RequestOutcome, Ticket};
use klamm_server::BrokerEndpoint;
use klamm_sorted::{Entry, SortedMap, SortedSet};
use klamm_wire::api::{decode_response, encode_request};
use klamm_wire::frame::split_frame;
use socket2::SockRef;

use klamm_wire::{ApiKey, Request, RequestHeader, Response, StrBytes};

/// The timeouts for connecting and authenticating to a broker.
const TIMEOUTS: Timeouts = Timeouts { connect: Duration::from_secs(5), request: Duration::from_secs(10) };

/// The time for which a step waits for a new connection. After that, it is established in the
/// background, because a broker that is paused or unreachable must not block the next steps.
const CONNECT_WAIT: Duration = Duration::from_secs(1);

/// The connections of all scenario clients, and their in-flight requests.
#[derive(Debug, Default)]
pub struct Sockets {
    access: ClientSecurityConfig,
    /// The addresses that use plaintext even if the security settings enable TLS.
    plaintext: SortedSet<String>,
    names: SortedMap<u32, String>,
    connections: SortedMap<(u32, NodeId), Connection>,
    /// The connections that may receive something. Any other is read only before its next use.
    busy: SortedSet<(u32, NodeId)>,
    next_ticket: u64,
    next_connection: u64,
    outcomes: SortedMap<Ticket, RequestOutcome>,
    has_received: bool,
}

#[derive(Debug)]
struct Connection {
    /// A unique number.
    number: u64,
    /// `None` until the connection is established.
    channel: Option<Channel>,
    connecting: Receiver<Result<Channel, ConnectionError>>,
    /// The requests to send once the connection is established.
    unsent: Vec<u8>,
    received: BytesMut,
    open: SortedMap<i32, (Ticket, ApiKey, i16)>,
    /// The `acks=0` requests. They complete only if the connection closes.
    without_response: Vec<Ticket>,
}

impl Sockets {
    /// Creates sockets that use the given security settings.
    pub fn with_security(access: ClientSecurityConfig) -> Self {
        Self { access, ..Self::default() }
    }

    /// Uses plaintext for these addresses, regardless of the security settings.
    pub(crate) fn with_plaintext(self, plaintext: SortedSet<String>) -> Self {
        Self { plaintext, ..self }
    }

    /// Sets a client's `client.id`.
    pub fn set_client_id(&mut self, client: u32, name: &str) {
        self.names.insert(client, name.to_owned());
    }

    /// Returns a client's `client.id`, if one was set.
    pub(crate) fn client_id(&self, client: u32) -> Option<&str> {
        self.names.get(&client).map(String::as_str)
    }

    /// Allocates a ticket for a request.
    pub(crate) const fn ticket(&mut self) -> Ticket {
        let ticket = Ticket(self.next_ticket);
        self.next_ticket += 1;
        ticket
    }

    /// Sends a request to the broker at `address`. If that fails, the request completes as
    /// disconnected.
    pub fn send_request(
        &mut self,
        client: u32,
        broker: NodeId,
        address: &str,
        (key, version): (ApiKey, i16),
        request: &Request,
    ) -> Ticket {
        // The broker may have closed the connection since the last poll, for example by restarting.
        let ticket = self.ticket();
        if !self.send_with_ticket(ticket, client, broker, address, (key, version), request) {
            self.outcomes.insert(ticket, RequestOutcome::Disconnected);
        }
        ticket
    }

    /// Sends a request to `broker`, looking up its address in `brokers`.
    pub fn send_to_endpoint(
        &mut self,
        brokers: &[BrokerEndpoint],
        client: u32,
        broker: NodeId,
        api: (ApiKey, i16),
        request: &Request,
    ) -> Ticket {
        let endpoint = brokers.iter().find(|endpoint| endpoint.id == broker.0);
        let address = endpoint.map(address_of);
        self.send_request(client, broker, &address.unwrap_or_default(), api, request)
    }

    /// Sends a request under an existing ticket. Returns `false` if the connection fails or is
    /// broken.
    pub(crate) fn send_with_ticket(
        &mut self,
        ticket: Ticket,
        client: u32,
        broker: NodeId,
        address: &str,
        (key, version): (ApiKey, i16),
        request: &Request,
    ) -> bool {
        let sent = self.try_send(ticket, client, broker, address, (key, version), request).is_some();
        if !sent {
            self.close(client, broker);
            self.outcomes.remove(&ticket);
        }
        sent
    }

    fn try_send(
        &mut self,
        ticket: Ticket,
        client: u32,
        broker: NodeId,
        address: &str,
        (key, version): (ApiKey, i16),
        request: &Request,
    ) -> Option<()> {
        self.poll_with(client, broker);
        let correlation_id = ticket.correlation_id();
        let name = self.names.get(&client).cloned().unwrap_or_else(|| DEFAULT_CLIENT_ID.to_owned());
        let header = RequestHeader {
            api_key: key,
            api_version: version,
            correlation_id,
            client_id: Some(StrBytes::from(name)),
        };
        let frame = encode_request(&header, request).ok()?;
        let connection = match self.connections.entry((client, broker)) {
            Entry::Occupied(open) => open.into_mut(),
            Entry::Vacant(vacant) => {
                self.next_connection += 1;
                let open = self.plaintext.contains(address).then(|| self.access.without_tls());
                let access = open.as_ref().unwrap_or(&self.access);
                vacant.insert(Connection::open(address, access, self.next_connection).ok()?)
            }
        };
        self.busy.insert((client, broker));
        connection.maybe_reauthenticate().ok()?;
        if matches!(request, Request::Produce(produce) if produce.acks == 0) {
            connection.without_response.push(ticket);
        } else {
            connection.open.insert(correlation_id, (ticket, key, version));
        }
        connection.send(&frame).ok()
    }

    /// Reads from all connections. Returns `true` if anything arrived.
    pub fn poll(&mut self) -> bool {
        let mut any = false;
        let mut broken = Vec::new();
        self.busy.retain(|of| {
            let Some(connection) = self.connections.get_mut(of) else { return false };
            match connection.receive(&mut self.outcomes) {
                Ok(received) => any |= received,
                Err(_) => broken.push(*of),
            }
            connection.awaits_response() || !connection.without_response.is_empty()
        });
        for (client, broker) in broken {
            any = true;
            self.close(client, broker);
        }
        self.has_received |= any;
        any
    }

    /// Polls the busy connections and one other, which its broker may have closed.
    fn poll_with(&mut self, client: u32, broker: NodeId) {
        self.busy.insert((client, broker));
        self.poll();
    }

    /// Returns `true` if any poll has received something since the last call.
    pub(crate) fn take_has_received(&mut self) -> bool {
        std::mem::take(&mut self.has_received)
    }

    /// Returns the number of a client's connection to a broker.
    pub fn connection(&mut self, client: u32, broker: NodeId) -> Option<u64> {
        self.poll_with(client, broker);
        self.connections.get(&(client, broker)).map(|connection| connection.number)
    }

    /// Takes the outcome of a request, if it has completed.
    pub fn take_response(&mut self, ticket: Ticket) -> Option<RequestOutcome> {
        self.outcomes.remove(&ticket)
    }

    /// Completes a request that the broker will not respond to.
    pub(crate) fn complete(&mut self, ticket: Ticket, outcome: RequestOutcome) {
        for connection in self.connections.values_mut() {
            connection.without_response.retain(|without_response| *without_response != ticket);
            connection.open.retain(|_, (open, ..)| *open != ticket);
        }
        self.outcomes.insert(ticket, outcome);
    }

    /// Returns `true` if a request is waiting for its response, or for its connection to close.
    pub(crate) fn is_waiting(&self, ticket: Ticket) -> bool {
        self.connections.values().any(|connection| {
            connection.open.values().any(|(open, ..)| *open == ticket)
                || connection.without_response.contains(&ticket)
        })
    }

    /// Returns `true` if any request is waiting for its response.
    pub(crate) fn has_requests_in_flight(&self) -> bool {
        self.busy.iter().filter_map(|of| self.connections.get(of)).any(Connection::awaits_response)
    }

    /// Cancels a request by closing its connection.
    pub fn cancel(&mut self, ticket: Ticket) {
        let of = self
            .connections
            .iter()
            .find(|(_, connection)| connection.open.values().any(|(open, ..)| *open == ticket));
        if let Some((client, broker)) = of.map(|(of, _)| *of) {
            self.close(client, broker);
            self.outcomes.remove(&ticket);
        }
    }

    /// Closes every connection to a broker, after reading the responses that have arrived.
    pub(crate) fn close_all(&mut self, broker: NodeId) {
        self.poll();
        let connections = self.connections.keys().filter(|(_, to)| *to == broker);
        let clients: Vec<u32> = connections.map(|(client, _)| *client).collect();
        for client in clients {
            self.close(client, broker);
        }
    }

    pub(crate) fn close(&mut self, client: u32, broker: NodeId) {
        let Some(connection) = self.connections.remove(&(client, broker)) else { return };
        // Send an RST. A broker that still owes a response would treat a FIN as a half-close and
        // keep the connection.
        if let Some(channel) = &connection.channel {
            let _ = SockRef::from(channel.socket()).set_linger(Some(Duration::ZERO));
        }
        let tickets =
            connection.open.into_values().map(|(ticket, ..)| ticket).chain(connection.without_response);
        self.outcomes.extend(tickets.map(|ticket| (ticket, RequestOutcome::Disconnected)));
    }
}

pub(crate) fn address_of(endpoint: &BrokerEndpoint) -> String {
    klamm_common::host_port(&endpoint.host, endpoint.port)
}

impl Connection {
    const fn awaits_response(&self) -> bool {
        !self.open.is_empty() || self.channel.is_none()
    }

    fn open(address: &str, access: &ClientSecurityConfig, number: u64) -> std::io::Result<Self> {
        let (sender, connecting) = channel();
        let (address, access) = (address.to_owned(), access.clone());
        std::thread::Builder::new().name("klamm connect".to_owned()).spawn(move || {
            // An error only means that the connection was closed in the meantime.
            let _ = sender.send(Channel::open(&address, &access, TIMEOUTS));
        })?;
        let mut connection = Self {
            number,
            channel: None,
            connecting,
            unsent: Vec::new(),
            received: BytesMut::new(),
            open: SortedMap::new(),
            without_response: Vec::new(),
        };
        connection.finish_connecting(CONNECT_WAIT)?;
        Ok(connection)
    }

    /// Waits up to `timeout` until the connection is established, then sends `unsent`.
    fn finish_connecting(&mut self, timeout: Duration) -> std::io::Result<()> {
        if self.channel.is_some() {
            return Ok(());
        }
        self.channel = match self.connecting.recv_timeout(timeout) {
            Ok(Ok(channel)) => Some(channel),
            Err(RecvTimeoutError::Timeout) => return Ok(()),
            Ok(Err(_)) | Err(RecvTimeoutError::Disconnected) => return Err(ErrorKind::NotConnected.into()),
        };
        let unsent = std::mem::take(&mut self.unsent);
        self.send(&unsent)
    }

    /// Re-authenticates if that is due and no request is in flight.
    fn maybe_reauthenticate(&mut self) -> Result<(), ConnectionError> {
        let Some(channel) = &mut self.channel else { return Ok(()) };
        if !channel.needs_reauthentication() || !self.open.is_empty() || !self.received.is_empty() {
            return Ok(());
        }
        channel.socket().set_nonblocking(false)?;
        channel.maybe_reauthenticate()?;
        Ok(channel.socket().set_nonblocking(true)?)
    }

    fn send(&mut self, frame: &[u8]) -> std::io::Result<()> {
        let Some(channel) = &mut self.channel else {
            self.unsent.extend_from_slice(frame);
            return Ok(());
        };
        channel.socket().set_nonblocking(false)?;
        channel.stream().write_all(frame)?;
        channel.stream().flush()?;
        channel.socket().set_nonblocking(true)
    }

    /// Reads the available data and returns `true` if there was any. Returns an error if the
    /// connection is closed or the data is invalid.
    fn receive(&mut self, outcomes: &mut SortedMap<Ticket, RequestOutcome>) -> std::io::Result<bool> {
        let mut any = false;
        let mut chunk = [0; 1 << 16];
        self.finish_connecting(Duration::ZERO)?;
        loop {
            let Some(channel) = &mut self.channel else { return Ok(false) };
            match channel.stream().read(&mut chunk) {
                Ok(0) => return Err(ErrorKind::UnexpectedEof.into()),
                Ok(read) => {
                    any = true;
                    self.received.extend_from_slice(&chunk[..read]);
                    self.decode_responses(outcomes)?;
                }
                Err(error) if error.kind() == ErrorKind::WouldBlock => return Ok(any),
                Err(error) if error.kind() == ErrorKind::Interrupted => {}
                Err(error) => return Err(error),
            }
        }
    }

    fn decode_responses(&mut self, outcomes: &mut SortedMap<Ticket, RequestOutcome>) -> std::io::Result<()> {
        while let Some(frame) = split_frame(&mut self.received, MAX_FRAME).map_err(std::io::Error::other)? {
            let correlation_id = i32::from_be_bytes(*frame.first_chunk().ok_or(ErrorKind::InvalidData)?);
            let Some((ticket, key, version)) = self.open.remove(&correlation_id) else { continue };
            let outcome = match decode_response(key, version, frame) {
                Ok((_, kind)) => RequestOutcome::Response(Box::new(Response::from_decoded(kind))),
                Err(_) => RequestOutcome::Disconnected,
            };
            outcomes.insert(ticket, outcome);
        }
        Ok(())
    }
}
