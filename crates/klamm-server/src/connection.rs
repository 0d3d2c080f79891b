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
use klamm_node::{ConnectionId, NodeId, ClientAddress};
use klamm_wire::api::encode_response;
use klamm_wire::record::recode::Codecs;
use klamm_wire::{ApiKey, KafkaVersion, StrBytes, frame};
use klamm_world::{ClientRequest, SaslState};
use smallvec::SmallVec;
use tokio::sync::Semaphore;
use tokio::time::{Sleep, sleep_until};

use crate::addresses::Addresses;
use crate::codec::{self, Received};
use crate::driver::Driver;
use crate::listener::{Manner, waiting};
use crate::outbox::{Answer, End, Outbox};
use crate::runtime;
use crate::stream::Stream;
use crate::tls::{Keyring, Refused};

/// Maximum in-flight requests per connection. Beyond that, the socket is not read.
const MAX_IN_FLIGHT: usize = 256;
/// Maximum in-flight Fetch requests per connection. A response may hold `fetch.max.bytes` read from
/// a file, and stays in memory while a slow client reads it.
const MAX_FETCHES: usize = 4;
/// Maximum unsent bytes per connection. Beyond that, the socket is not read.
const MAX_UNSENT: usize = 1 << 20;
/// Minimum and maximum size of the read buffer, which adapts to recent reads. It does not grow
/// speculatively, because any retained part of a request pins the whole buffer.
const ROOM: (usize, usize) = (16 << 10, 512 << 10);
/// Read buffer size at which a connection counts as bulk traffic, as opposed to a few small
/// requests at a time.
const BULK: usize = 64 << 10;
/// Time that a connection may run on a shared runtime thread before it yields.
const TURN: Duration = Duration::from_micros(250);
/// Space reserved for a partial frame while less than this has been received. The size prefix is
/// untrusted.
const CLAIM: usize = 1 << 20;
/// Limits concurrent inspection and recompression, so that blocking threads remain available for
/// fsyncs.
static LARGE: Semaphore = Semaphore::const_new(16);
/// Maximum number of slices in one vectored write.
const MAX_SLICES: usize = 64;

/// Connection limits from the node's properties.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Limits {
    /// `socket.request.max.bytes`.
    pub(crate) max_request: usize,
    /// `sasl.server.max.receive.size`.
    pub(crate) max_login: usize,
    /// `connections.max.idle.ms`, or `None` for no limit.
    pub(crate) max_idle: Option<Duration>,
    /// The Kafka release whose API versions are served.
    pub(crate) release: KafkaVersion,
    /// Whether the node is a controller instead of a broker.
    pub(crate) is_controller: bool,
}

/// An accepted client connection.
pub(crate) struct Guest {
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
    told: Option<Arc<Addresses>>,
    /// The keystores that a request on this connection may reload.
    keyring: Arc<Keyring>,
    /// Failed keystore reloads, kept until the responses to their requests are sent.
    refused: Vec<Refused>,
    /// Whether the next frame may be part of a SASL exchange. If so, the world is queried for the
    /// stage before each frame.
    may_log_in: bool,
    /// Whether the in-flight frame is a raw SASL token, which makes its response a raw token too.
    is_bare: bool,
    /// Received bytes that have not been split into frames.
    received: BytesMut,
    /// The space to reserve when the read buffer runs low.
    room: usize,
    /// Decoded requests that have not been passed to the world.
    requests: Vec<ClientRequest>,
    /// The codecs with which the first of `requests` must be recompressed.
    codecs: Option<Codecs>,
    /// A decoded request under backpressure: one Fetch too many, or a Produce while write-behind
    /// I/O is lagging.
    waiting: Option<Box<ClientRequest>>,
    /// A decoded request whose records or keystores must be checked on a blocking thread.
    large: Option<Box<ClientRequest>>,
    /// The number of requests that the world has not responded to.
    in_flight: usize,
    /// The number of in-flight Fetch requests.
    fetches: usize,
    /// The response to a frame that bypassed the world. It is sent after all earlier responses.
    held_back: Option<Bytes>,
    /// Responses taken from the outbox. Empty between loop iterations.
    answers: Vec<Answer>,
    /// Encoded responses that have not been written.
    unsent: VecDeque<Bytes>,
    unsent_bytes: usize,
    /// The reason for closing the connection once `unsent` has been written.
    closing: Option<End>,
    /// Whether reading has stopped, because the client closed its side or sent an invalid request.
    ended: bool,
    idle: IdleTimer,
    /// The time at which this task last yielded its thread.
    turn: Instant,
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
    Answered,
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
    Guest { stream, source, certificate }: Guest,
    broker: NodeId,
    limits: Limits,
    Manner { told, login, listener, keyring, .. }: Manner,
) {
    let (id, outbox) = (driver.next_connection(), Outbox::new());
    let may_log_in = login.is_some();
    let host = source.host.clone();
    driver.with("connect", |state| {
        state.connect(id, broker, source, login, outbox.clone());
        // With SASL, the principal comes from SASL and not from the certificate.
        if let Some(name) = certificate.filter(|_| !may_log_in) {
            state.show_certificate(id, listener, name);
        }
    });
    let mut connection = Connection {
        driver,
        stream,
        id,
        broker,
        outbox,
        limits,
        told,
        keyring,
        refused: Vec::new(),
        may_log_in,
        is_bare: false,
        received: BytesMut::new(),
        room: ROOM.0,
        requests: Vec::new(),
        codecs: None,
        waiting: None,
        large: None,
        in_flight: 0,
        fetches: 0,
        held_back: None,
        answers: Vec::new(),
        unsent: VecDeque::new(),
        unsent_bytes: 0,
        closing: None,
        ended: false,
        idle: IdleTimer::default(),
        turn: Instant::now(),
        is_bulk: false,
    };
    let driver = connection.driver.clone();
    let mut ended = connection.run().await;
    if matches!(ended, Ok(None)) {
        let bulk = runtime::for_bulk(broker).spawn(connection.carry_bulk());
        ended = bulk.await.unwrap_or_else(|panicked| Err(io::Error::other(panicked)));
    }
    match ended {
        Ok(Some(End::Closed(why))) => {
            tracing::debug!(client = &*host, broker = broker.0, why, "connection closed");
        }
        // Not worth a warning: Kafka's port would still be closed at this point.
        Ok(Some(End::Dropped(_))) if driver.look("broker", |state| waiting(state, broker).is_some()) => {
            let why = "the controller has not unfenced the broker yet";
            tracing::debug!(client = &*host, broker = broker.0, why, "connection closed");
        }
        Ok(Some(End::Dropped(why))) => {
            tracing::warn!(client = &*host, broker = broker.0, why, "connection dropped");
        }
        // Unreachable: a connection moves to the bulk runtime only once.
        Ok(None) => {}
        // Clients commonly disconnect without a clean close.
        Err(error) => tracing::debug!(client = &*host, broker = broker.0, %error, "connection lost"),
    }
    driver.with("disconnect", |state| state.disconnect(id));
}

/// Runs slow `work` on a blocking thread.
async fn at_leisure<T: Send + 'static>(work: impl FnOnce() -> T + Send + 'static) -> io::Result<T> {
    let _turn = LARGE.acquire().await;
    Ok(tokio::task::spawn_blocking(work).await?)
}

impl Connection {
    /// Continues on the current runtime. The socket and the timer are re-registered, because they
    /// belong to the previous one.
    async fn carry_bulk(mut self) -> io::Result<Option<End>> {
        self.stream = self.stream.settle_here()?;
        self.idle = IdleTimer::default();
        self.run().await
    }

    /// Serves the connection until it ends. Returns `None` if it must move to the bulk runtime.
    async fn run(&mut self) -> io::Result<Option<End>> {
        let mut active = Instant::now();
        loop {
            let mut progress = self.hand_over();
            if let Some(codecs) = self.codecs.take() {
                let mut request = self.requests.remove(0);
                let recoded = at_leisure(move || {
                    codec::recode_all(&mut request, &codecs);
                    request
                });
                self.requests.insert(0, recoded.await?);
            }
            if let Some(mut request) = self.large.take() {
                let (keyring, driver, broker) = (self.keyring.clone(), self.driver.clone(), self.broker);
                let inspected = at_leisure(move || {
                    codec::inspect_large(&mut request);
                    let refused = keyring.check(&driver, broker, &mut request);
                    (request, refused)
                });
                let (request, refused) = inspected.await?;
                self.waiting = Some(request);
                self.refused.extend(refused);
                progress = true;
            }
            let closed = self.outbox.take(&mut self.answers);
            progress |= !self.answers.is_empty();
            self.encode();
            if let Some(why) = closed {
                self.close_behind_answers(why);
            }
            progress |= self.write()?;
            if progress {
                active = Instant::now();
                if active - self.turn > TURN {
                    tokio::task::yield_now().await;
                    self.turn = Instant::now();
                }
                continue;
            }
            let is_all_sent = self.unsent.is_empty() && !self.stream.holds_back();
            if let Some(why) = self.closing
                && is_all_sent
            {
                return Ok(Some(why));
            }
            if self.ended && self.in_flight == 0 && is_all_sent {
                return Ok(Some(match self.received.is_empty() {
                    true => End::Closed("the client disconnected"),
                    false => End::Dropped("the client disconnected in the middle of a request"),
                }));
            }
            if self.room >= BULK && !self.is_bulk {
                self.is_bulk = true;
                return Ok(None);
            }
            match self.wait(active).await? {
                Woken::Read(0) => self.ended = true,
                Woken::Read(_) => active = Instant::now(),
                Woken::Answered | Woken::Writable => {}
                // This also closes clients that are waiting for a response
                // (`Selector.maybeCloseOldestConnection`).
                Woken::Idle => return Ok(Some(End::Dropped("idle for connections.max.idle.ms"))),
            }
        }
    }

    /// Returns whether to read more. Reading pauses while the client is not reading its responses,
    /// or has too many requests in flight.
    fn wants_input(&self) -> bool {
        !self.ended
            && self.waiting.is_none()
            && self.unsent_bytes < MAX_UNSENT
            && self.in_flight < MAX_IN_FLIGHT
    }

    /// Waits until the connection can make progress.
    async fn wait(&mut self, active: Instant) -> io::Result<Woken> {
        let wants_input = self.wants_input();
        let has_unsent = !self.unsent.is_empty() || self.stream.holds_back();
        if wants_input {
            self.make_room();
        }
        let spare = self.received.capacity() - self.received.len();
        let max_idle = self.limits.max_idle;
        let Self { stream, received, outbox, idle, .. } = self;
        let mut looks = 0;
        let woken = poll_fn(|context| {
            looks += 1;
            if outbox.poll_woken(context).is_ready() {
                return Poll::Ready(Ok(Woken::Answered));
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
        if looks > 1 {
            // The task was suspended, so its time slice starts again.
            self.turn = Instant::now();
        }
        if let Woken::Read(count) = woken {
            if count == spare {
                self.room = (self.room * 2).min(ROOM.1);
            } else if count < self.room / 8 {
                self.room = (self.room / 2).max(ROOM.0);
            }
        }
        Ok(woken)
    }

    /// Decodes the received frames and passes them to the world under one lock. Returns `true` if
    /// there were any.
    fn hand_over(&mut self) -> bool {
        while self.held_back.is_none()
            && self.unsent_bytes < MAX_UNSENT
            && self.in_flight + self.requests.len() < MAX_IN_FLIGHT
        {
            if self.may_log_in && self.in_flight + self.requests.len() > 0 {
                break;
            }
            let Some(request) = self.next_request() else { break };
            if request.api_key == ApiKey::SaslHandshake {
                self.may_log_in = true;
                #[cfg(feature = "oauth")]
                if let Err(why) = crate::authority::read_files(&self.driver) {
                    tracing::warn!(why, "cannot read the JWKS file; keeping the previous keys");
                }
            }
            if request.api_key == ApiKey::Fetch {
                if self.fetches == MAX_FETCHES {
                    self.waiting = Some(request);
                    break;
                }
                self.fetches += 1;
            }
            if request.api_key == ApiKey::Produce && !self.driver.written.takes_records(&self.outbox) {
                self.waiting = Some(request);
                break;
            }
            self.requests.push(*request);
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

    /// Returns the next complete request.
    fn next_request(&mut self) -> Option<Box<ClientRequest>> {
        if let Some(request) = self.waiting.take() {
            return Some(request);
        }
        let Limits { mut max_request, max_login, release, is_controller, .. } = self.limits;
        if self.may_log_in {
            match self.driver.look("login", |state| state.world.login_stage(self.id)) {
                SaslState::Over => self.may_log_in = false,
                SaslState::Requests => max_request = max_request.min(max_login),
                SaslState::Token => {
                    max_request = max_request.min(max_login);
                    self.is_bare = true;
                }
            }
        }
        let begins_with_tls = self.received.starts_with(&[22, 3]);
        let next = match self.is_bare {
            true => codec::next_token(self.id, &mut self.received, max_request),
            false => codec::next_request(self.id, &mut self.received, max_request, release, is_controller),
        };
        match next {
            // Only authenticated clients may trigger reading keystore files.
            Ok(Some(Received::Request(request)))
                if !self.may_log_in && self.keyring.may_be_renewed(&request) =>
            {
                self.large = Some(request);
                None
            }
            Ok(Some(Received::Request(request))) => Some(request),
            Ok(Some(Received::Large(request))) => {
                self.large = Some(request);
                None
            }
            Ok(Some(Received::Unsupported(answer))) => {
                self.held_back = Some(answer);
                None
            }
            Ok(None) => None,
            Err(error) => {
                let client = self.stream.client();
                // These are the first bytes of a TLS handshake.
                if begins_with_tls {
                    tracing::warn!(
                        client,
                        "closing connection: the client sent a TLS handshake to a listener without TLS"
                    );
                } else {
                    tracing::warn!(client, %error, "closing connection: invalid request");
                }
                self.ended = true;
                self.received.clear();
                None
            }
        }
    }

    /// Handles a close by the broker. Reading stops, but pending responses are still sent, because
    /// Kafka starts a request only after writing the previous response.
    fn close_behind_answers(&mut self, why: End) {
        self.closing.get_or_insert(why);
        self.ended = true;
        self.received.clear();
        self.requests.clear();
        self.waiting = None;
        self.held_back = None;
    }

    fn encode(&mut self) {
        for answer in self.answers.drain(..) {
            if self.closing.is_some() {
                break;
            }
            self.in_flight = self.in_flight.saturating_sub(1);
            let (correlation_id, api_key, api_version, mut response, damage) = match answer {
                Answer::Response { correlation_id, api_key, api_version, response } => {
                    (correlation_id, api_key, api_version, response, None)
                }
                Answer::Damaged { correlation_id, api_key, api_version, response, damage } => {
                    (correlation_id, api_key, api_version, response, Some(damage))
                }
                Answer::Nothing => continue,
            };
            self.fetches = self.fetches.saturating_sub(usize::from(api_key == ApiKey::Fetch));
            if let Some(told) = &self.told {
                told.put_into(&mut response);
            }
            self.refused.retain(|refused| !refused.put_into(correlation_id, &mut response));
            let encoded = match std::mem::take(&mut self.is_bare) {
                true => Ok(codec::bare_answer(&response)),
                false => encode_response(api_key, api_version, correlation_id, &response),
            };
            match encoded {
                Ok(slices) => {
                    let slices = match damage {
                        None => slices,
                        Some(damage) => {
                            let mut frame = slices.concat();
                            if damage.apply(&mut frame) {
                                self.closing = Some(End::Closed("a fault truncated a response"));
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
            && let Some(answer) = self.held_back.take()
        {
            self.unsent_bytes += answer.len();
            self.unsent.push_back(answer);
        }
    }

    /// Writes as much as the socket accepts without blocking. Returns `true` if any bytes were
    /// written.
    fn write(&mut self) -> io::Result<bool> {
        let mut wrote = self.stream.push()?;
        while !self.unsent.is_empty() {
            let slices: SmallVec<[_; MAX_SLICES]> =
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
    fn make_room(&mut self) {
        // Reserve the rest of a partial frame, but at most `MAX_SPECULATIVE_RESERVE` or as much as
        // has been received so far, because the size prefix is untrusted.
        let missing = frame::missing(&self.received, self.limits.max_request).unwrap_or(0);
        let missing = missing.min(self.received.len().max(CLAIM));
        // Abandon a small remainder of the buffer instead of spending a system call to fill it.
        if self.received.capacity() - self.received.len() < missing.max(self.room / 16) {
            self.received.reserve(missing.max(self.room));
        }
    }
}
