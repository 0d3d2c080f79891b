//! A client connection. Reading, decoding, validation, encoding and writing all happen outside the
//! world's lock.

use std::collections::VecDeque;
use std::future::poll_fn;
use std::io::{self, IoSlice};
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll};
use std::time::{Duration, Instant};

use bytes::{Buf, Bytes, BytesMut};
use klamm_common::{ClientAddress, ConnectionId, NodeId};
use klamm_history::ConsumerUse;
use klamm_wire::api::encode_response;
use klamm_wire::record::recompress::Codecs;
use klamm_wire::{ApiKey, FrameError, KafkaVersion, StrBytes, frame};
use klamm_world::recording::unsupported_version;
use klamm_world::{ClientRequest, SaslState};
use smallvec::SmallVec;
use tokio::time::{Sleep, sleep, sleep_until};

use crate::driver::Driver;
use crate::net::advertised_addresses::AdvertisedAddresses;
use crate::net::codec::{self, Received};
use crate::net::lingering::{LingeringConnection, copy_for_error};
use crate::net::listener::{ListenerConfig, awaiting_unfence};
use crate::net::outbox::{CloseReason, Outbox, Reply};
use crate::net::stream::{Ending, Stream};
use crate::net::tls::{Keyring, ReloadError};
use crate::runtime;

/// Maximum in-flight requests per connection. Beyond that, the socket is not read.
const MAX_IN_FLIGHT: usize = 256;
/// Maximum in-flight Fetch requests per connection. A response may hold `fetch.max.bytes` read from
/// a file, and stays in memory while a slow client reads it.
const MAX_FETCHES: usize = 4;
/// Maximum unsent bytes per connection. Beyond that, the socket is not read.
const MAX_UNSENT: usize = 1 << 20;
/// Minimum and maximum size of the read buffer, which adapts to recent reads. It does not grow
/// speculatively, because any retained part of a request pins the whole buffer.
const READ_BUFFER_SIZE: (usize, usize) = (16 << 10, 512 << 10);
/// Read buffer size at which a connection counts as bulk traffic, as opposed to a few small
/// requests at a time.
const BULK_THRESHOLD: usize = 64 << 10;
/// Time that a connection may run on its thread before it yields.
const TIME_SLICE: Duration = Duration::from_micros(250);
/// Space reserved for a partial frame while less than this has been received. The size prefix is
/// untrusted.
const MAX_SPECULATIVE_RESERVE: usize = 1 << 20;
/// Maximum number of slices in one vectored write.
const MAX_SLICES: usize = 64;
/// Pause between FindCoordinator responses that are ready at the same time. Kafka's arrive one by
/// one, and librdkafka depends on that: after a coordinator has moved, it sends two lookups and
/// drops the coordinator once. If it has read both responses by then, it starts over, possibly
/// until its session expires.
const FIND_COORDINATOR_GAP: Duration = Duration::from_millis(1);

/// Connection limits from the node's properties.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Limits {
    /// `socket.request.max.bytes`.
    pub(crate) max_request: usize,
    /// `sasl.server.max.receive.size`.
    pub(crate) max_sasl_receive: usize,
    /// `connections.max.idle.ms`, or `None` for no limit.
    pub(crate) max_idle: Option<Duration>,
    /// The Kafka release whose API versions are served.
    pub(crate) release: KafkaVersion,
    /// Whether the node is a controller instead of a broker.
    pub(crate) is_controller: bool,
}

/// An accepted client connection.
pub(crate) struct AcceptedConnection {
    pub(crate) stream: Stream,
    /// The client's address.
    pub(crate) source: ClientAddress,
    /// The distinguished name of the client's certificate.
    pub(crate) certificate: Option<StrBytes>,
}

/// A connection and its buffers.
struct Connection {
    driver: Arc<Driver>,
    stream: Stream,
    id: ConnectionId,
    broker: NodeId,
    outbox: Arc<Outbox>,
    limits: Limits,
    /// The addresses to advertise, if the client connected to an additional listener.
    advertised: Option<Arc<AdvertisedAddresses>>,
    /// The keystores that a request on this connection may reload.
    keyring: Arc<Keyring>,
    /// Failed keystore reloads, kept until the responses to their requests are sent.
    reload_errors: Vec<ReloadError>,
    /// Whether the next frame may be part of a SASL exchange. If so, the world is queried for the
    /// stage before each frame.
    may_authenticate: bool,
    /// Whether the in-flight frame is a raw SASL token, which makes its response a raw token too.
    is_raw_token: bool,
    /// Received bytes that have not been split into frames.
    received: BytesMut,
    /// The space to reserve when the read buffer runs low.
    read_buffer_size: usize,
    /// Decoded requests that have not been passed to the world.
    requests: VecDeque<ClientRequest>,
    /// The codecs with which the first of `requests` must be recompressed.
    codecs: Option<Codecs>,
    /// A decoded request under backpressure: one Fetch too many, or a Produce while write-behind
    /// I/O is lagging.
    deferred: Option<Box<ClientRequest>>,
    /// A decoded request whose records or keystores must be checked on a blocking thread.
    large: Option<Box<ClientRequest>>,
    /// The number of requests that the world has not responded to.
    in_flight: usize,
    is_of_consumer: bool,
    /// Copies of a consumer's requests that have no response yet, in case the cluster stops.
    consumer_requests: VecDeque<ClientRequest>,
    /// The number of in-flight Fetch requests.
    fetches: usize,
    /// The response to a frame that bypassed the world. It is sent after all earlier responses.
    local_response: Option<Bytes>,
    /// Responses taken from the outbox. Empty between loop iterations.
    responses: Vec<Reply>,
    /// Encoded responses that have not been written.
    unsent: VecDeque<Bytes>,
    unsent_bytes: usize,
    /// The reason for closing the connection once `unsent` has been written.
    closing: Option<CloseReason>,
    /// Whether reading has stopped, because the client closed its side or sent an invalid request.
    ended: bool,
    /// Whether the connection ends because it was idle or had an invalid request.
    is_closed_by_broker: bool,
    idle: IdleTimer,
    /// The time at which this task last yielded its thread.
    slice_start: Instant,
    /// Whether the connection has moved to a runtime for bulk traffic.
    is_bulk: bool,
}

/// The idle timeout of a connection. The timer is rearmed when it fires, not on every activity.
#[derive(Default)]
struct IdleTimer(Option<Pin<Box<Sleep>>>);

impl IdleTimer {
    /// Polls whether `until` has been reached. `until` must never decrease.
    fn poll(&mut self, until: Instant, context: &mut Context<'_>) -> Poll<()> {
        let sleep = self.0.get_or_insert_with(|| Box::pin(sleep_until(until.into())));
        while sleep.as_mut().poll(context).is_ready() {
            if Instant::now() >= until {
                return Poll::Ready(());
            }
            sleep.as_mut().reset(until.into());
        }
        Poll::Pending
    }
}

/// The event that woke a connection.
enum Woken {
    /// The world has put something in the outbox.
    Responded,
    /// The number of bytes read. 0 means end of stream.
    Read(usize),
    /// The socket is writable again.
    Writable,
    /// There was no activity for `connections.max.idle.ms`.
    Idle,
}

/// Serves one connection until it closes.
pub(crate) async fn serve(
    driver: Arc<Driver>,
    AcceptedConnection { stream, source, certificate }: AcceptedConnection,
    broker: NodeId,
    limits: Limits,
    ListenerConfig { advertised, sasl_listener: sasl, listener, keyring, .. }: ListenerConfig,
) {
    let (id, outbox) = (driver.next_connection(), Outbox::new());
    let may_authenticate = sasl.is_some();
    let host = source.host.clone();
    driver.with("connect", |state| {
        state.connect(id, broker, source, sasl, outbox.clone());
        state.explored_connection(id, &listener, may_authenticate);
        // With SASL, the principal comes from SASL and not from the certificate.
        if let Some(name) = certificate.filter(|_| !may_authenticate) {
            state.set_client_certificate(id, listener, name);
        }
    });
    let mut connection = Connection {
        driver,
        stream,
        id,
        broker,
        outbox,
        limits,
        advertised,
        keyring,
        reload_errors: Vec::new(),
        may_authenticate,
        is_raw_token: false,
        received: BytesMut::new(),
        read_buffer_size: READ_BUFFER_SIZE.0,
        requests: VecDeque::new(),
        codecs: None,
        deferred: None,
        large: None,
        in_flight: 0,
        is_of_consumer: false,
        consumer_requests: VecDeque::new(),
        fetches: 0,
        local_response: None,
        responses: Vec::new(),
        unsent: VecDeque::new(),
        unsent_bytes: 0,
        closing: None,
        ended: false,
        is_closed_by_broker: false,
        idle: IdleTimer::default(),
        slice_start: Instant::now(),
        is_bulk: false,
    };
    let driver = connection.driver.clone();
    let mut ended = connection.run().await;
    if matches!(ended, Ok(None)) {
        let bulk = driver.threads.for_bulk(broker).spawn(connection.run_as_bulk());
        ended = bulk.await.unwrap_or_else(|panicked| Err(io::Error::other(panicked)));
    } else if matches!(ended, Ok(Some(CloseReason::Detached))) {
        driver.lingering.lock().extend(connection.into_lingering());
    }
    match ended {
        Ok(Some(CloseReason::Closed(reason))) => {
            tracing::debug!(client = &*host, broker = broker.0, reason, "connection closed");
        }
        // Not worth a warning: Kafka's port would still be closed at this point.
        Ok(Some(CloseReason::Dropped(_)))
            if driver.inspect("broker", |state| awaiting_unfence(state, broker).is_some()) =>
        {
            let reason = "the controller has not unfenced the broker yet";
            tracing::debug!(client = &*host, broker = broker.0, reason, "connection closed");
        }
        Ok(Some(CloseReason::Dropped(reason))) => {
            tracing::warn!(client = &*host, broker = broker.0, reason, "connection dropped");
        }
        Ok(Some(CloseReason::Detached)) => {}
        // Unreachable: a connection moves to the bulk runtime only once.
        Ok(None) => {}
        // Clients commonly disconnect without a clean close.
        Err(error) => tracing::debug!(client = &*host, broker = broker.0, %error, "connection lost"),
    }
    driver.with("disconnect", |state| state.disconnect(id));
}

/// Runs slow `work` on a blocking thread.
async fn run_blocking<T: Send + 'static>(
    driver: &Driver,
    work: impl FnOnce() -> T + Send + 'static,
) -> io::Result<T> {
    let _permit = driver.threads.blocking_permits.acquire().await;
    Ok(tokio::task::spawn_blocking(work).await?)
}

/// Returns the position of the second FindCoordinator response.
fn second_find_coordinator(replies: &[Reply]) -> Option<usize> {
    let is_lookup = |reply: &Reply| matches!(reply, Reply::Response { api_key: ApiKey::FindCoordinator, .. });
    replies.iter().enumerate().filter(|(_, reply)| is_lookup(reply)).nth(1).map(|(position, _)| position)
}

impl Connection {
    /// Continues on the current runtime. The socket and the timer are re-registered, because they
    /// belong to the previous one.
    async fn run_as_bulk(mut self) -> io::Result<Option<CloseReason>> {
        self.stream = self.stream.move_to_current_runtime()?;
        self.idle = IdleTimer::default();
        self.run().await
    }

    /// Serves the connection until it ends. Returns `None` if it must move to the bulk runtime.
    async fn run(&mut self) -> io::Result<Option<CloseReason>> {
        let ended = self.exchange_frames().await;
        if self.is_closed_by_broker {
            self.driver.inspect("disconnect", |state| state.expect_reconnect(self.id));
        }
        if !matches!(ended, Ok(None | Some(CloseReason::Detached))) {
            self.stream.end(self.outbox.ending());
        }
        ended
    }

    /// Separates the connection from its cluster. Returns `None` if it has a request that cannot
    /// get an error response, or is closing anyway.
    fn into_lingering(self) -> Option<LingeringConnection> {
        let has_other_requests = self.in_flight + self.requests.len() > self.consumer_requests.len()
            || self.deferred.is_some()
            || self.local_response.is_some();
        if has_other_requests || self.ended {
            return None;
        }
        let _entered = runtime::shared().ok()?.enter();
        Some(LingeringConnection {
            stream: self.stream.move_to_current_runtime().ok()?,
            id: self.id,
            limits: self.limits,
            received: self.received,
            pending: self.consumer_requests,
            unsent: self.unsent,
        })
    }

    async fn exchange_frames(&mut self) -> io::Result<Option<CloseReason>> {
        let mut active = Instant::now();
        loop {
            let mut progress = self.dispatch_requests();
            if let Some(codecs) = self.codecs.take()
                && let Some(mut request) = self.requests.pop_front()
            {
                let recoded = run_blocking(&self.driver, move || {
                    codec::recompress_all(&mut request, &codecs);
                    request
                });
                self.requests.push_front(recoded.await?);
            }
            if let Some(mut request) = self.large.take() {
                let (keyring, driver, broker) = (self.keyring.clone(), self.driver.clone(), self.broker);
                let inspected = run_blocking(&self.driver, move || {
                    codec::inspect_large(&mut request);
                    let reload_errors = keyring.validate_configs(&driver, broker, &mut request);
                    (request, reload_errors)
                });
                let (request, reload_errors) = inspected.await?;
                self.deferred = Some(request);
                self.reload_errors.extend(reload_errors);
                progress = true;
            }
            let closed = self.outbox.take(&mut self.responses);
            progress |= !self.responses.is_empty();
            while closed.is_none()
                && let Some(second) = second_find_coordinator(&self.responses)
            {
                self.encode(second);
                self.write()?;
                sleep(FIND_COORDINATOR_GAP).await;
            }
            self.encode(self.responses.len());
            if let Some(reason) = closed {
                if reason == CloseReason::Detached || self.outbox.ending() == Ending::Reset {
                    return Ok(Some(reason));
                }
                self.close_after_responses(reason);
            }
            progress |= self.write()?;
            if progress {
                active = Instant::now();
                if active - self.slice_start > TIME_SLICE {
                    tokio::task::yield_now().await;
                    self.slice_start = Instant::now();
                }
                continue;
            }
            let is_all_sent = self.unsent.is_empty() && !self.stream.has_buffered_output();
            if let Some(reason) = self.closing
                && is_all_sent
            {
                return Ok(Some(reason));
            }
            if self.ended && self.in_flight == 0 && is_all_sent {
                return Ok(Some(match self.received.is_empty() {
                    true => CloseReason::Closed("the client disconnected"),
                    false => CloseReason::Dropped("the client disconnected in the middle of a request"),
                }));
            }
            if self.read_buffer_size >= BULK_THRESHOLD && !self.is_bulk {
                self.is_bulk = true;
                return Ok(None);
            }
            match self.wait(active).await? {
                Woken::Read(0) => {
                    self.ended = true;
                    if self.in_flight > 0 {
                        self.driver.with("end of input", |state| state.end_input(self.id));
                    }
                }
                Woken::Read(_) => active = Instant::now(),
                Woken::Responded | Woken::Writable => {}
                // This also closes clients that are waiting for a response
                // (`Selector.maybeCloseOldestConnection`).
                Woken::Idle => {
                    self.is_closed_by_broker = true;
                    if let Some(max_idle) = self.limits.max_idle {
                        self.driver
                            .inspect("disconnect", |state| state.world.report_idle_close(self.id, max_idle));
                    }
                    return Ok(Some(CloseReason::Dropped("idle for connections.max.idle.ms")));
                }
            }
        }
    }

    /// Returns whether to read more. Reading pauses while the client is not reading its responses,
    /// or has too many requests in flight.
    fn wants_input(&self) -> bool {
        !self.ended
            && self.deferred.is_none()
            && self.unsent_bytes < MAX_UNSENT
            && self.in_flight < MAX_IN_FLIGHT
    }

    /// Waits until the connection can make progress.
    async fn wait(&mut self, active: Instant) -> io::Result<Woken> {
        let wants_input = self.wants_input();
        let has_unsent = !self.unsent.is_empty() || self.stream.has_buffered_output();
        if wants_input {
            self.reserve_read_buffer();
        }
        let spare = self.received.capacity() - self.received.len();
        let max_idle = self.limits.max_idle;
        let Self { stream, received, outbox, idle, .. } = self;
        let mut polls = 0;
        let woken = poll_fn(|context| {
            polls += 1;
            if outbox.poll_woken(context).is_ready() {
                return Poll::Ready(Ok(Woken::Responded));
            }
            if wants_input && let Poll::Ready(read) = stream.poll_read(context, received) {
                return Poll::Ready(read.map(Woken::Read));
            }
            if has_unsent && let Poll::Ready(ready) = stream.poll_write_ready(context) {
                return Poll::Ready(ready.map(|()| Woken::Writable));
            }
            match max_idle {
                Some(max_idle) => idle.poll(active + max_idle, context).map(|()| Ok(Woken::Idle)),
                None => Poll::Pending,
            }
        })
        .await?;
        if polls > 1 {
            // The task was suspended, so its time slice starts again.
            self.slice_start = Instant::now();
        }
        if let Woken::Read(count) = woken {
            if count == spare {
                self.read_buffer_size = (self.read_buffer_size * 2).min(READ_BUFFER_SIZE.1);
            } else if count < self.read_buffer_size / 8 {
                self.read_buffer_size = (self.read_buffer_size / 2).max(READ_BUFFER_SIZE.0);
            }
        }
        Ok(woken)
    }

    /// Decodes the received frames and passes them to the world under one lock. Returns `true` if
    /// there were any.
    fn dispatch_requests(&mut self) -> bool {
        while self.local_response.is_none()
            && self.unsent_bytes < MAX_UNSENT
            && self.in_flight + self.requests.len() < MAX_IN_FLIGHT
        {
            if self.may_authenticate && self.in_flight + self.requests.len() > 0 {
                break;
            }
            let Some(request) = self.next_request() else { break };
            if request.api_key == ApiKey::SaslHandshake {
                self.may_authenticate = true;
                #[cfg(feature = "oauth")]
                if let Err(reason) = crate::jwks::read_files(&self.driver) {
                    tracing::warn!(reason, "cannot read the JWKS file; keeping the previous keys");
                }
            }
            if request.api_key == ApiKey::Fetch {
                if self.fetches == MAX_FETCHES {
                    self.deferred = Some(request);
                    break;
                }
                self.fetches += 1;
            }
            if request.api_key == ApiKey::Produce && !self.driver.write_barrier.accepts_records(&self.outbox)
            {
                self.deferred = Some(request);
                break;
            }
            self.track_consumer(&request);
            self.requests.push_back(*request);
        }
        if self.requests.is_empty() {
            return false;
        }
        let decoded = self.requests.len();
        let (id, requests) = (self.id, &mut self.requests);
        self.codecs = self.driver.with("request", |state| state.requests(id, requests));
        self.in_flight += decoded - self.requests.len();
        true
    }

    /// Keeps what a consumer's connection needs to [linger](crate::net::lingering).
    fn track_consumer(&mut self, request: &ClientRequest) {
        self.is_of_consumer |= ConsumerUse::of(request.api_key).is_some();
        if self.is_of_consumer {
            self.consumer_requests.extend(copy_for_error(request));
        }
    }

    /// Returns the next complete request.
    fn next_request(&mut self) -> Option<Box<ClientRequest>> {
        if let Some(request) = self.deferred.take() {
            return Some(request);
        }
        let Limits { mut max_request, max_sasl_receive, release, is_controller, .. } = self.limits;
        if self.may_authenticate {
            match self.driver.inspect("login", |state| state.world.login_stage(self.id)) {
                SaslState::Over => self.may_authenticate = false,
                SaslState::Requests => max_request = max_request.min(max_sasl_receive),
                SaslState::Token => {
                    max_request = max_request.min(max_sasl_receive);
                    self.is_raw_token = true;
                }
            }
        }
        let starts_with_tls = self.received.starts_with(&[22, 3]);
        let next = match self.is_raw_token {
            true => codec::next_token(self.id, &mut self.received, max_request),
            false => codec::next_request(self.id, &mut self.received, max_request, release, is_controller),
        };
        match next {
            // Only authenticated clients may trigger reading keystore files.
            Ok(Some(Received::Request(request)))
                if !self.may_authenticate && self.keyring.may_reload(&request) =>
            {
                self.large = Some(request);
                None
            }
            Ok(Some(Received::Request(request))) => Some(request),
            Ok(Some(Received::Large(request))) => {
                self.large = Some(request);
                None
            }
            Ok(Some(Received::Unsupported(reply))) => {
                self.local_response = Some(reply);
                None
            }
            Ok(None) => None,
            Err(error) => {
                let client = self.stream.peer_label();
                // These are the first bytes of a TLS handshake.
                if starts_with_tls {
                    tracing::warn!(
                        client,
                        "closing connection: the client sent a TLS handshake to a listener without TLS"
                    );
                    let reason = "the client uses TLS, but the listener is plaintext";
                    self.driver.with("handshake", |state| state.fail_handshake(reason));
                } else if let FrameError::UnsupportedVersion { key, version, min, max } = error {
                    let reason = unsupported_version(key, version, min, max);
                    tracing::warn!(client, error = %reason, "closing connection: invalid request");
                    self.driver.with("handshake", |state| state.fail_handshake(&reason));
                } else {
                    tracing::warn!(client, %error, "closing connection: invalid request");
                }
                (self.ended, self.is_closed_by_broker) = (true, true);
                self.received.clear();
                None
            }
        }
    }

    /// Handles a close by the broker. Reading stops, but pending responses are still sent, because
    /// Kafka starts a request only after writing the previous response.
    fn close_after_responses(&mut self, reason: CloseReason) {
        self.closing.get_or_insert(reason);
        self.ended = true;
        self.received.clear();
        self.requests.clear();
        self.deferred = None;
        self.local_response = None;
    }

    /// Encodes the first `count` responses.
    fn encode(&mut self, count: usize) {
        for reply in self.responses.drain(..count) {
            if self.closing.is_some() {
                break;
            }
            self.in_flight = self.in_flight.saturating_sub(1);
            let (correlation_id, api_key, api_version, mut response, damage) = match reply {
                Reply::Response { correlation_id, api_key, api_version, response } => {
                    (correlation_id, api_key, api_version, response, None)
                }
                Reply::Damaged { correlation_id, api_key, api_version, response, damage } => {
                    (correlation_id, api_key, api_version, response, Some(damage))
                }
                Reply::NoResponse => continue,
            };
            self.consumer_requests.pop_front_if(|request| request.correlation_id == correlation_id);
            self.fetches = self.fetches.saturating_sub(usize::from(api_key == ApiKey::Fetch));
            if let Some(advertised) = &self.advertised {
                advertised.apply_to(&mut response);
            }
            self.reload_errors.retain(|reload_errors| !reload_errors.apply_to(correlation_id, &mut response));
            let encoded = match std::mem::take(&mut self.is_raw_token) {
                true => Ok(codec::encode_raw_token(&response)),
                false => encode_response(api_key, api_version, correlation_id, &response),
            };
            match encoded {
                Ok(slices) => {
                    let slices = match damage {
                        None => slices,
                        Some(damage) => {
                            let mut frame = slices.concat();
                            if damage.apply(&mut frame) {
                                self.closing = Some(CloseReason::Closed("a fault truncated a response"));
                            }
                            vec![frame.into()]
                        }
                    };
                    self.unsent_bytes += slices.iter().map(Bytes::len).sum::<usize>();
                    self.unsent.extend(slices);
                }
                Err(error) => {
                    tracing::error!(%error, "closing connection: cannot encode a response (a klamm bug)");
                    self.ended = true;
                }
            }
        }
        if self.in_flight == 0
            && let Some(reply) = self.local_response.take()
        {
            self.unsent_bytes += reply.len();
            self.unsent.push_back(reply);
        }
    }

    /// Writes as much as the socket accepts without blocking. Returns `true` if any bytes were
    /// written.
    fn write(&mut self) -> io::Result<bool> {
        let mut wrote = self.stream.flush_buffered()?;
        while !self.unsent.is_empty() {
            let slices: SmallVec<_, MAX_SLICES> =
                self.unsent.iter().take(MAX_SLICES).map(|bytes| IoSlice::new(bytes)).collect();
            let written = self.stream.try_write_vectored(&slices);
            drop(slices);
            match written {
                Ok(written) => {
                    wrote = true;
                    self.sent(written);
                }
                Err(error) if error.kind() == io::ErrorKind::WouldBlock => break,
                Err(error) => return Err(error),
            }
        }
        Ok(wrote)
    }

    fn sent(&mut self, mut written: usize) {
        self.unsent_bytes -= written;
        while let Some(front) = self.unsent.front_mut() {
            if front.len() > written {
                front.advance(written);
                return;
            }
            written -= front.len();
            self.unsent.pop_front();
        }
    }

    /// Reserves buffer space for the next read.
    fn reserve_read_buffer(&mut self) {
        // Reserve the rest of a partial frame, but at most `MAX_SPECULATIVE_RESERVE` or as much as
        // has been received so far, because the size prefix is untrusted.
        let missing = frame::missing(&self.received, self.limits.max_request).unwrap_or(0);
        let missing = missing.min(self.received.len().max(MAX_SPECULATIVE_RESERVE));
        // Abandon a small remainder of the buffer instead of spending a system call to fill it.
        if self.received.capacity() - self.received.len() < missing.max(self.read_buffer_size / 16) {
            self.received.reserve(missing.max(self.read_buffer_size));
        }
    }
}
