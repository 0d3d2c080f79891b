//! One client's connection: read, split, decode and check outside the lock; encode and write
//! outside the lock.

use std::collections::VecDeque;
use std::future::poll_fn;
use std::io::{self, IoSlice};
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll};
use std::time::{Duration, Instant};

use bytes::{Buf, Bytes, BytesMut};
use klamm_node::{ConnectionId, NodeId, Source};
use klamm_wire::api::encode_response;
use klamm_wire::record::recode::Codecs;
use klamm_wire::{ApiKey, KafkaVersion, StrBytes, frame};
use klamm_world::{ClientRequest, LoginStage};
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

/// Requests of one connection that may be unanswered before its socket is no longer read.
const MAX_IN_FLIGHT: usize = 256;
/// Fetches among them. An answer may hold `fetch.max.bytes` of a file, and waits in memory for a
/// client that reads slowly.
const MAX_FETCHES: usize = 4;
/// Bytes that may be unsent before its socket is no longer read.
const MAX_UNSENT: usize = 1 << 20;
/// How much room is made for reads, at least and at most: as much as reads have been filling
/// lately. What is kept of a request pins the room it was read into, so room is not made on the
/// mere chance of more.
const ROOM: (usize, usize) = (16 << 10, 512 << 10);
/// A connection that is worth so much room carries a lot: more than small requests, a few at a
/// time.
const BULK: usize = 64 << 10;
/// How long a connection may have the thread to itself that it shares with others.
const TURN: Duration = Duration::from_micros(250);
/// Room for a frame that has begun, beyond what it has already proved to send: a length is only a
/// claim.
const CLAIM: usize = 1 << 20;
/// Who has records looked at or compressed elsewhere: however many ask, threads that may block are
/// left for fsyncs.
static LARGE: Semaphore = Semaphore::const_new(16);
/// Slices in one vectored write.
const MAX_SLICES: usize = 64;

/// Limits on connections, from the node's properties.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Limits {
    /// `socket.request.max.bytes`.
    pub(crate) max_request: usize,
    /// `sasl.server.max.receive.size`.
    pub(crate) max_login: usize,
    /// `connections.max.idle.ms`; `None` for never.
    pub(crate) max_idle: Option<Duration>,
    /// Whose versions of the APIs are served.
    pub(crate) release: KafkaVersion,
    /// Whether a controller answers, and not a broker.
    pub(crate) is_controller: bool,
}

/// A client that has been let in.
pub(crate) struct Guest {
    pub(crate) stream: Stream,
    /// Where it connects from.
    pub(crate) source: Source,
    /// The distinguished name of the certificate that it has shown.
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
    /// The brokers' addresses, where the client came by a further listener.
    told: Option<Arc<Addresses>>,
    /// The keys that a request over this connection may renew.
    keyring: Arc<Keyring>,
    /// New keys that do not work, until their requests are answered.
    refused: Vec<Refused>,
    /// What the client sends next may be part of a login: the world knows, and is asked before each
    /// frame.
    may_log_in: bool,
    /// What the world is at is a bare token, and so is its answer.
    is_bare: bool,
    /// Received and not yet split into frames.
    received: BytesMut,
    /// How much room to make when there is too little left.
    room: usize,
    /// Decoded and not yet handed to the world.
    requests: Vec<ClientRequest>,
    /// What the records of the first of them have to be compressed with.
    codecs: Option<Codecs>,
    /// Decoded, but too much for now: one Fetch too many, or records while the files lag behind.
    waiting: Option<Box<ClientRequest>>,
    /// Decoded, with records or keys that have to be looked at elsewhere.
    large: Option<Box<ClientRequest>>,
    /// Requests that the world has not answered.
    in_flight: usize,
    /// Fetches among them.
    fetches: usize,
    /// Answers a frame that the world never saw, once everything before it is answered.
    held_back: Option<Bytes>,
    /// Taken from the outbox; empty between turns.
    answers: Vec<Answer>,
    /// Encoded and not yet sent.
    unsent: VecDeque<Bytes>,
    unsent_bytes: usize,
    /// Why the connection is closed once what is unsent has left.
    closing: Option<End>,
    /// Nothing more is read: the client has closed its side, or sent what is no request.
    ended: bool,
    idle: IdleTimer,
    /// Since when it has had its thread to itself.
    turn: Instant,
    /// It carries a lot, and is served where such connections are.
    is_bulk: bool,
}

/// Ends the wait of a connection on which nothing happens. It is set again when it goes off, not
/// with everything that happens.
#[derive(Default)]
struct IdleTimer(Option<Pin<Box<Sleep>>>);

impl IdleTimer {
    /// Whether it is `until`, which never moves back.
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

/// What a connection can go on with.
enum Woken {
    /// The world has answered.
    Answered,
    /// How many bytes came; 0 when no more will.
    Read(usize),
    /// The socket takes bytes again.
    Writable,
    /// Nothing has happened for `connections.max.idle.ms`.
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
        // Whoever logs in is who it logs in as.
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
        // With Kafka it would have found the port closed.
        Ok(Some(End::Dropped(_))) if driver.look("broker", |state| waiting(state, broker).is_some()) => {
            let why = "the controller has not let the broker in yet";
            tracing::debug!(client = &*host, broker = broker.0, why, "connection closed");
        }
        Ok(Some(End::Dropped(why))) => {
            tracing::warn!(client = &*host, broker = broker.0, why, "connection dropped");
        }
        // It goes elsewhere once.
        Ok(None) => {}
        // A client that goes away without closing is everyday.
        Err(error) => tracing::debug!(client = &*host, broker = broker.0, %error, "connection lost"),
    }
    driver.with("disconnect", |state| state.disconnect(id));
}

/// Has `work` done that may take long, on a thread that may block.
async fn at_leisure<T: Send + 'static>(work: impl FnOnce() -> T + Send + 'static) -> io::Result<T> {
    let _turn = LARGE.acquire().await;
    Ok(tokio::task::spawn_blocking(work).await?)
}

impl Connection {
    /// Goes on in the runtime that this is spawned on: the socket and the timer belong to the one
    /// before.
    async fn carry_bulk(mut self) -> io::Result<Option<End>> {
        self.stream = self.stream.settle_here()?;
        self.idle = IdleTimer::default();
        self.run().await
    }

    /// Serves it until it ends, or has to go on elsewhere (`None`).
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
                    true => End::Closed("the client is done"),
                    false => End::Dropped("it ended within a request"),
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
                // Whoever waits for an answer is closed too
                // (`Selector.maybeCloseOldestConnection`).
                Woken::Idle => return Ok(Some(End::Dropped("it was idle for connections.max.idle.ms"))),
            }
        }
    }

    /// Whether more may be read: not while the client leaves its answers unread, nor while it has
    /// asked a lot.
    fn wants_input(&self) -> bool {
        !self.ended
            && self.waiting.is_none()
            && self.unsent_bytes < MAX_UNSENT
            && self.in_flight < MAX_IN_FLIGHT
    }

    /// Waits for whatever this connection can go on with.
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
            // Others had theirs meanwhile.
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

    /// Splits and decodes what was received, and hands it to the world in one go; whether there was
    /// anything.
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
                    tracing::warn!(why, "cannot read the keys of tokens; those that were read before stay");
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

    /// The next request that was received whole.
    fn next_request(&mut self) -> Option<Box<ClientRequest>> {
        if let Some(request) = self.waiting.take() {
            return Some(request);
        }
        let Limits { mut max_request, max_login, release, is_controller, .. } = self.limits;
        if self.may_log_in {
            match self.driver.look("login", |state| state.world.login_stage(self.id)) {
                LoginStage::Over => self.may_log_in = false,
                LoginStage::Requests => max_request = max_request.min(max_login),
                LoginStage::Token => {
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
            // Nobody has files read before the login is over.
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
                // The first bytes of a handshake.
                if begins_with_tls {
                    tracing::warn!(client, "closing a connection: it speaks TLS, and this listener does not");
                } else {
                    tracing::warn!(client, %error, "closing a connection: what it sent is no request");
                }
                self.ended = true;
                self.received.clear();
                None
            }
        }
    }

    /// The broker closed the connection. Kafka begins a request only when the answer to the one
    /// before is written, so what was answered still leaves; nothing more is read.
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
                                self.closing = Some(End::Closed("a fault cut an answer off"));
                            }
                            vec![frame.into()]
                        }
                    };
                    self.unsent_bytes += slices.iter().map(Bytes::len).sum::<usize>();
                    self.unsent.extend(slices);
                }
                Err(error) => {
                    tracing::error!(%error, "closing a connection: klamm has a bug");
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

    /// Writes what the socket takes; whether it took anything.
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

    /// Makes room for what comes next.
    fn make_room(&mut self) {
        // As much as the frame that has begun lacks, but no more at once than it has already proved
        // to send: a length is only a claim.
        let missing = frame::missing(&self.received, self.limits.max_request).unwrap_or(0);
        let missing = missing.min(self.received.len().max(CLAIM));
        // The last of the room is given up rather than filled by a read that is hardly worth its
        // call.
        if self.received.capacity() - self.received.len() < missing.max(self.room / 16) {
            self.received.reserve(missing.max(self.room));
        }
    }
}
