//! The TCP protocol of `--scenario-port`, by which another process resets the cluster and drives
//! its clock and faults. This is not the HTTP control API (`--http`).
//!
//! Both directions carry a recording ([`klamm_world::recording`]). The client's contains what
//! should happen: the cluster settings, then timestamped commands. The server's contains what did
//! happen: the settings with the brokers' addresses, then every input, including those from Kafka
//! clients. The client's [`Mirror`](crate::Mirror) therefore has the same state as the cluster.
//!
//! The server sends frames that consist of a type byte, a 4-byte little-endian length, and the
//! payload.

use std::io::{self, BufReader, Read, Write};
use std::net::{SocketAddr, TcpListener, TcpStream};
use std::sync::Arc;
use std::sync::mpsc::{Receiver, RecvTimeoutError, channel};
use std::time::{Duration, Instant};

use klamm_common::{ConnectionId, Timestamp};
use klamm_world::recording::{RecordingReader, RecordingWriter};
use klamm_world::{ClientRequest, Input, WorldSettings};
use parking_lot::Mutex;

use crate::config::sasl_config::SASL_PLAINTEXT;
use crate::config::settings::{ListenerSpec, ServerSettings};
use crate::recording::mirror::MirrorMessage;
use crate::server::Server;

/// Frame type that identifies the cluster. The payload is its `bootstrap.servers`.
const GREETING: u8 = 0;
const INPUTS: u8 = 1;
const REACHED: u8 = 2;
/// Frame type of a fatal error. The payload is a human-readable message.
const ERROR: u8 = 3;
/// Frame type whose payload is the `bootstrap.servers` of the SASL listener.
const SASL_ADDRESSES: u8 = 4;
/// Maximum frame size: one request plus some overhead.
const MAX_FRAME: u32 = 1 << 30;
/// The prefix of the SASL settings of the listener named [`SASL_PLAINTEXT`].
const SASL_KEY_PREFIX: &str = "listener.name.sasl_plaintext.";
/// Timeout for restoring the original cluster after a session.
const RESTORE_TIMEOUT: Duration = Duration::from_secs(30);
/// Timeout for the handshake.
const GREETING_TIMEOUT: Duration = Duration::from_secs(10);

/// A running cluster that can be controlled over TCP.
#[derive(Debug)]
pub struct RemoteControlServer {
    address: SocketAddr,
    state: Arc<Mutex<State>>,
}

/// The cluster under remote control.
#[derive(Debug)]
struct State {
    /// The original settings, which are restored when a client disconnects.
    settings: ServerSettings,
    bootstrap: String,
    server: Option<Server>,
    /// Whether the current cluster was started by a client.
    is_remote: bool,
    /// Whether the server has stopped, so that no new cluster may start.
    closed: bool,
}

impl RemoteControlServer {
    /// Accepts control connections for a cluster that was started with `settings`.
    ///
    /// # Errors
    ///
    /// Returns an error if the thread cannot be spawned.
    pub fn open(listener: TcpListener, server: Server, settings: ServerSettings) -> io::Result<Self> {
        let settings = settings.with_ports_of(&server);
        let bootstrap = server.bootstrap_servers();
        let state = State { settings, bootstrap, server: Some(server), is_remote: false, closed: false };
        let (address, state) = (listener.local_addr()?, Arc::new(Mutex::new(state)));
        let is_remote = state.clone();
        std::thread::Builder::new().name("klamm remote control".to_owned()).spawn(move || {
            for client in listener.incoming().filter_map(Result::ok) {
                // Serve one client at a time, because there is only one cluster.
                if let Err(error) = serve_client(&client, &is_remote) {
                    tracing::warn!(%error, "scenario client disconnected");
                }
                if is_remote.lock().closed {
                    return;
                }
            }
        })?;
        Ok(Self { address, state })
    }

    /// Returns the address of the control port.
    pub const fn address(&self) -> SocketAddr {
        self.address
    }

    /// Stops the cluster.
    pub fn stop(self) {
        let mut state = self.state.lock();
        state.closed = true;
        match state.server.take() {
            // A client's cluster has a paused clock, so a graceful shutdown would never finish.
            Some(server) if !state.is_remote => server.stop(),
            _ => {}
        }
    }
}

impl State {
    /// Replaces the cluster.
    fn start(&mut self, settings: ServerSettings, is_remote: bool) -> Result<(), String> {
        // Dropping the server releases its ports.
        self.server = None;
        if self.closed {
            return Err("klamm serve is shutting down".to_owned());
        }
        self.is_remote = is_remote;
        self.server = Some(Server::start(settings).map_err(|error| error.to_string())?);
        Ok(())
    }

    /// Converts a client's requested settings to server settings at this cluster's addresses.
    fn requested_settings(&self, requested: &WorldSettings) -> Result<ServerSettings, String> {
        let count = |number: usize| u16::try_from(number).map_err(|error| error.to_string());
        let rack = |rack: Option<&str>| rack.unwrap_or_default().to_owned();
        let racks = requested.brokers.iter().map(|broker| rack(broker.rack.as_deref())).collect::<Vec<_>>();
        Ok(ServerSettings {
            brokers: count(requested.brokers.len())?,
            broker_ids: requested.brokers.iter().map(|broker| broker.node.0).collect(),
            combined: requested.combined.brokers(),
            controllers: count(requested.controllers.len())?,
            host: self.settings.host.clone(),
            advertise: self.settings.advertise.clone(),
            ports: self.settings.ports.clone(),
            config: requested.config.clone(),
            kafka_version: Some(requested.kafka_version.to_string()),
            legacy_behaviors: requested
                .legacy_behaviors
                .old()
                .map(|(behavior, on)| format!("{behavior}={}", if on { "on" } else { "off" }))
                .collect(),
            racks: if racks.iter().all(String::is_empty) { Vec::new() } else { racks },
            seed: Some(requested.seed),
            link: requested.link,
            wall_epoch: Some(requested.wall_epoch),
            trace_capacity: requested.trace_capacity,
            paused: true,
            listeners: self.sasl_listeners(requested),
            ..ServerSettings::default()
        })
    }

    /// Returns a SASL listener if the requested settings configure one.
    fn sasl_listeners(&self, requested: &WorldSettings) -> Vec<ListenerSpec> {
        let listener = || ListenerSpec {
            name: SASL_PLAINTEXT.to_owned(),
            host: self.settings.host.clone(),
            port: 0,
            ports: Vec::new(),
            advertise: self.settings.advertise.clone(),
            advertised_port: None,
        };
        let has_sasl = requested.config.keys().any(|key| key.starts_with(SASL_KEY_PREFIX));
        has_sasl.then(listener).into_iter().collect()
    }
}

/// Serves a client until it disconnects.
fn serve_client(client: &TcpStream, state: &Arc<Mutex<State>>) -> io::Result<()> {
    client.set_nodelay(true)?;
    let mut out = client;
    write_frame(&mut out, GREETING, state.lock().bootstrap.as_bytes())?;
    let send_error = |mut out: &TcpStream, reason: &str| write_frame(&mut out, ERROR, reason.as_bytes());
    // A silent client must not block others.
    client.set_read_timeout(Some(GREETING_TIMEOUT))?;
    let opened = RecordingReader::start(BufReader::new(client));
    client.set_read_timeout(None)?;
    let mut reader = match opened {
        Ok(reader) => reader,
        // A client that only probed has already disconnected.
        Err(error) => {
            let _ = send_error(client, &error.to_string());
            return Ok(());
        }
    };
    let (sender, received) = channel();
    let started = {
        let mut state = state.lock();
        state
            .requested_settings(reader.settings())
            .and_then(|settings| state.start(ServerSettings { mirror: Some(sender), ..settings }, true))
    };
    let outcome = match started {
        Ok(()) => std::thread::scope(|scope| {
            let forwarder = scope.spawn(move || forward_messages(client, &received));
            let outcome = apply_inputs(&mut reader, state);
            // The forwarder thread ends when the cluster is replaced.
            let restored = restore(state);
            if let Err(reason) = outcome.and(restored) {
                let _ = send_error(client, &reason);
            }
            forwarder.join().unwrap_or_else(|_| Err(io::Error::other("the forwarder thread panicked")))
        }),
        Err(reason) => {
            let restored = restore(state);
            let sent = send_error(client, &reason);
            restored.map_err(io::Error::other).and(sent)
        }
    };
    // Discard anything else that the client sends.
    let _ = client.shutdown(std::net::Shutdown::Both);
    outcome
}

/// Restarts the cluster with its original settings.
fn restore(state: &Mutex<State>) -> Result<(), String> {
    let mut state = state.lock();
    if state.closed {
        return Ok(());
    }
    let settings = state.settings.clone();
    state.start(settings, false).inspect_err(|error| tracing::error!(error, "cannot restart the cluster"))
}

/// Applies the client's inputs until its recording ends.
fn apply_inputs(reader: &mut RecordingReader<impl Read>, state: &Mutex<State>) -> Result<(), String> {
    while let Ok(Some((at, input))) = reader.next_input() {
        if !is_accepted(&input) {
            return Err(
                "the scenario port accepts only commands, clock inputs and administrative requests; \
                 send other Kafka requests to the brokers' listeners"
                    .to_owned(),
            );
        }
        match &state.lock().server {
            Some(server) => server.play(at, input),
            None => return Err("klamm serve is shutting down".to_owned()),
        }
    }
    Ok(())
}

/// Returns `true` unless an input would interfere with the server's own connections or disks.
fn is_accepted(input: &Input) -> bool {
    match input {
        Input::Tick | Input::Pass { .. } | Input::Command(_) | Input::InjectUncorrected { .. } => true,
        Input::Connect { connection, .. }
        | Input::Request(ClientRequest { connection, .. })
        | Input::Disconnect { connection } => *connection >= RemoteControlClient::FIRST_ADMIN_CONNECTION,
        _ => false,
    }
}

fn forward_messages(mut client: &TcpStream, received: &Receiver<MirrorMessage>) -> io::Result<()> {
    while let Ok(message) = received.recv() {
        let received = match message {
            MirrorMessage::Inputs(bytes) => write_frame(&mut client, INPUTS, &bytes),
            MirrorMessage::SaslAddresses(addresses) => {
                write_frame(&mut client, SASL_ADDRESSES, addresses.join(",").as_bytes())
            }
            MirrorMessage::Checkpoint { events, hash } => {
                write_frame(&mut client, REACHED, &[events.to_le_bytes(), hash.to_le_bytes()].concat())
            }
        };
        if received.is_err() {
            // The client has disconnected. The reading thread notices that too.
            break;
        }
    }
    Ok(())
}

fn write_frame(out: &mut impl Write, kind: u8, bytes: &[u8]) -> io::Result<()> {
    let len = u32::try_from(bytes.len()).map_err(io::Error::other)?;
    let mut write_frame = Vec::with_capacity(5 + bytes.len());
    write_frame.push(kind);
    write_frame.extend_from_slice(&len.to_le_bytes());
    write_frame.extend_from_slice(bytes);
    out.write_all(&write_frame)
}

/// Reads the next frame. Returns `None` at the end of the stream.
fn next_frame(source: &mut impl Read) -> io::Result<Option<(u8, Vec<u8>)>> {
    let mut head = [0; 5];
    match source.read_exact(&mut head) {
        Err(error) if error.kind() == io::ErrorKind::UnexpectedEof => return Ok(None),
        read => read?,
    }
    let [kind, len @ ..] = head;
    let len = u32::from_le_bytes(len);
    if len > MAX_FRAME {
        return Err(io::Error::other(format!("frame too large: {len} bytes")));
    }
    let mut bytes = Vec::new();
    source.take(len.into()).read_to_end(&mut bytes)?;
    if bytes.len() < len as usize {
        return Err(io::ErrorKind::UnexpectedEof.into());
    }
    Ok(Some((kind, bytes)))
}

/// The client side of a remote control session.
#[derive(Debug)]
pub struct RemoteControlClient {
    writer: RecordingWriter<TcpStream>,
    received: Receiver<Result<MirrorMessage, String>>,
}

impl RemoteControlClient {
    /// The first id of the connections that the client may open for administrative steps. It is
    /// higher than the id of any connection to a listener.
    pub const FIRST_ADMIN_CONNECTION: ConnectionId = ConnectionId(1 << 47);

    /// Returns the `bootstrap.servers` of the cluster that the server at `address` controls.
    ///
    /// # Errors
    ///
    /// Returns a human-readable message if no remote control server is listening there.
    pub fn probe(address: &str) -> Result<String, String> {
        Self::handshake(address).map(|(_, bootstrap)| bootstrap)
    }

    fn handshake(address: &str) -> Result<(TcpStream, String), String> {
        let connect_error =
            |error: io::Error| format!("cannot connect to a klamm scenario server at {address}: {error}");
        let stream = TcpStream::connect(address).map_err(connect_error)?;
        stream.set_nodelay(true).map_err(connect_error)?;
        stream.set_read_timeout(Some(GREETING_TIMEOUT)).map_err(connect_error)?;
        let greeting = next_frame(&mut &stream).map_err(connect_error)?;
        stream.set_read_timeout(None).map_err(connect_error)?;
        match greeting {
            Some((GREETING, bootstrap)) => Ok((stream, String::from_utf8_lossy(&bootstrap).into_owned())),
            _ => Err(connect_error(io::Error::other("the peer is not a klamm scenario server"))),
        }
    }

    /// Resets the cluster to `settings`, with its clock paused. The brokers keep their addresses,
    /// and all inputs of the new cluster are streamed back from its start.
    ///
    /// # Errors
    ///
    /// Returns a human-readable message if no remote control server is listening there. Invalid
    /// settings are reported by [`RemoteControlClient::next`].
    pub fn start(address: &str, settings: &WorldSettings) -> Result<Self, String> {
        let (stream, _) = Self::handshake(address)?;
        let connection_error =
            |error: io::Error| format!("connection to the scenario server at {address} failed: {error}");
        let mut source = BufReader::new(stream.try_clone().map_err(connection_error)?);
        let (sender, received) = channel();
        let listen = move || {
            let mut next = || -> io::Result<Option<Result<MirrorMessage, String>>> {
                Ok(match next_frame(&mut source)? {
                    None => None,
                    Some((INPUTS, bytes)) => Some(Ok(MirrorMessage::Inputs(bytes))),
                    Some((SASL_ADDRESSES, bytes)) => {
                        let addresses = String::from_utf8_lossy(&bytes);
                        Some(Ok(MirrorMessage::SaslAddresses(
                            addresses.split(',').map(str::to_owned).collect(),
                        )))
                    }
                    Some((REACHED, bytes)) => {
                        let number = |at: usize| {
                            let bytes = bytes.get(at..at + 8)?;
                            Some(u64::from_le_bytes(bytes.try_into().ok()?))
                        };
                        let (Some(events), Some(hash)) = (number(0), number(8)) else {
                            return Err(io::ErrorKind::InvalidData.into());
                        };
                        Some(Ok(MirrorMessage::Checkpoint { events, hash }))
                    }
                    Some((_, reason)) => Some(Err(String::from_utf8_lossy(&reason).into_owned())),
                })
            };
            while let Ok(Some(received)) = next() {
                if sender.send(received).is_err() {
                    return;
                }
            }
        };
        std::thread::Builder::new()
            .name("klamm remote client".to_owned())
            .spawn(listen)
            .map_err(connection_error)?;
        Ok(Self { writer: RecordingWriter::start(stream, settings).map_err(connection_error)?, received })
    }

    /// Advances the clock to `at`, then applies `input`, which is a command or a tick.
    ///
    /// # Errors
    ///
    /// Returns an error if the connection is closed.
    pub fn play(&mut self, at: Timestamp, input: &Input) -> io::Result<()> {
        self.writer.input(at, input)?;
        self.writer.flush()
    }

    /// Returns the next message, or `None` if none arrives within `wait`.
    ///
    /// # Errors
    ///
    /// Returns a human-readable message if the server reports an error or disconnects.
    pub fn next(&self, wait: Duration) -> Result<Option<MirrorMessage>, String> {
        match self.received.recv_timeout(wait) {
            Ok(received) => received.map(Some),
            Err(RecvTimeoutError::Timeout) => Ok(None),
            Err(RecvTimeoutError::Disconnected) => {
                Err("klamm serve closed the scenario connection".to_owned())
            }
        }
    }
}

impl Drop for RemoteControlClient {
    /// Waits, with a timeout, until the server closes the connection, which means that the original
    /// cluster has been restored.
    fn drop(&mut self) {
        // The reader thread also holds the socket, so the server sees end of stream only after an
        // explicit shutdown.
        let _ = self.writer.get_ref().shutdown(std::net::Shutdown::Write);
        let until = Instant::now() + RESTORE_TIMEOUT;
        while self.received.recv_timeout(until.saturating_duration_since(Instant::now())).is_ok() {}
        let _ = self.writer.get_ref().shutdown(std::net::Shutdown::Both);
    }
}
