//! The inputs and outputs of a world.

use klamm_common::sasl_outcome::SaslOutcome;
use klamm_common::trace::cause::StopCause;
use klamm_common::{Address, ClientAddress, ConnectionId, NodeId, Timestamp};
pub use klamm_history::ClientRequest;
use klamm_log::disk::FlushOutcome;
use klamm_sim_client::scripted::ClientOp;
use klamm_sim_client::{ClientId, ClientSpec};
use klamm_wire::{ApiKey, Response, StrBytes};

use crate::fault::release::FormerRelease;
use crate::fault::{Fault, FaultError, FaultId, SchemaRegistryRequest};
use crate::livelock::Livelock;
use crate::settings::LinkSettings;

/// An external event that is passed to a world.
#[derive(Debug, Clone, PartialEq)]
#[expect(clippy::large_enum_variant, reason = "nearly every input is a request")]
pub enum Input {
    /// Only advances time.
    Tick,
    /// Advances time, skipping [idle](crate::World::skip_idle) periods after `from`.
    Pass {
        /// Up to this time, every event is processed.
        from: Timestamp,
    },
    /// A client opened a connection.
    Connect {
        /// The new connection's id. It must not have been used before.
        connection: ConnectionId,
        /// The broker that the client connected to.
        broker: NodeId,
        /// The client's host, and its port if known.
        host: ClientAddress,
        /// The listener's name, if the listener requires SASL authentication.
        login: Option<StrBytes>,
    },
    /// A client presented a TLS certificate right after connecting, and needs no SASL
    /// authentication.
    Certificate {
        /// The client's connection.
        connection: ConnectionId,
        /// The listener that the client connected to.
        listener: StrBytes,
        /// The certificate's distinguished name, such as `CN=alice,OU=Orders`.
        name: StrBytes,
    },
    /// A fault affected a client's TLS handshake: a broker presented an invalid certificate
    /// ([`World::wrong_certificate`](crate::World::wrong_certificate)), or the handshake is held.
    WrongCertificate {
        /// The fault.
        fault: FaultId,
    },
    /// A client's connection closed. Requests already received on it are still handled, but their
    /// responses are dropped.
    Disconnect {
        /// The connection.
        connection: ConnectionId,
    },
    /// A client sent a request.
    Request(ClientRequest),
    /// A command from the test or tool that controls the cluster.
    Command(Command),
    /// An fsync requested by a node's disk completed. A controller commits nothing until then.
    Flushed {
        /// The node.
        node: NodeId,
        /// The result of the fsync.
        outcome: FlushOutcome,
    },
    /// An event of the Schema Registry, which the driver serves.
    SchemaRegistry(SchemaRegistryInput),
    /// The outcome of a SASL token that a broker handles next. A recording has it instead of the
    /// token.
    SaslOutcome(Box<SaslOutcome>),
    /// A client's connection failed before a request could be decoded, for this reason.
    HandshakeFailed(StrBytes),
    /// A group member has closed its connections, and its session ends early.
    MemberDisconnected {
        /// The group id.
        group: StrBytes,
        /// The member id.
        member: StrBytes,
    },
    /// Like [`Fault::skip_offsets`], for the initial records of a cluster. It is not a fault.
    SkipOffsets {
        /// The partition.
        partition: klamm_common::TopicPartition,
        /// The offset of its next record.
        offset: i64,
    },
    /// A test has ended, and another one may use the cluster next.
    TestEnded,
    /// Ends the delays that healed faults still impose on clients, and resets the connections on
    /// which they dropped a message.
    ReleaseClients,
    /// A fault in a recording of an earlier release, in which it had another effect.
    InjectUncorrected {
        /// The release whose effects the faults have from now on.
        release: FormerRelease,
        /// The fault's id.
        id: FaultId,
        /// The fault.
        fault: Box<Fault>,
    },
}

impl Input {
    /// Returns the input that injects a fault.
    pub fn inject(id: FaultId, fault: Fault) -> Self {
        Self::Command(Command::Inject { id, fault: Box::new(fault) })
    }
}

/// An event of the Schema Registry.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub enum SchemaRegistryInput {
    /// The registry has started.
    Start,
    /// The registry's state has changed. The JSON object describes how.
    Change(StrBytes),
    /// A request has arrived, which may make a fault fire.
    Request(SchemaRegistryRequest),
}

/// A command that controls the cluster.
#[derive(Debug, Clone, PartialEq)]
pub enum Command {
    /// Starts a stopped node with its existing disk.
    Start(NodeId),
    /// Shuts a node down gracefully. A broker hands over its leaderships first (controlled
    /// shutdown).
    Stop(NodeId),
    /// Kills a node's process. All written data survives.
    Crash(NodeId),
    /// Cuts a node's power. Flushed data survives.
    PowerLoss(NodeId),
    /// Changes the settings of the link from one node to another, for future messages.
    SetLink {
        /// The sender.
        from: NodeId,
        /// The receiver.
        to: NodeId,
        /// The new settings.
        link: LinkSettings,
    },
    /// Sets the skew of a node's wall clock relative to the world's.
    SetWallSkew {
        /// The node.
        node: NodeId,
        /// The skew in milliseconds. Positive is ahead, and negative is behind.
        millis: i64,
    },
    /// Sets the address at which clients reach a controller, including one that is about to be
    /// added.
    SetControllerAddress {
        /// The controller.
        node: NodeId,
        /// The address that it listens on.
        address: Address,
    },
    /// Replaces the signing keys (JWKS) of an OAuth issuer.
    SetKeys {
        /// The JWKS URL, as configured in `sasl.oauthbearer.jwks.endpoint.url`.
        url: StrBytes,
        /// The JSON Web Key Set.
        keys: StrBytes,
    },
    /// Adds a simulated client. [`ClientId`]s are assigned in order, starting at 0.
    AddClient(ClientSpec),
    /// Starts an operation on a scripted client, under its next [`OpId`](crate::scripted::OpId).
    /// [`World::client_op`](crate::World::client_op) returns the result.
    Client {
        /// The client.
        client: ClientId,
        /// The operation.
        op: Box<ClientOp>,
    },
    /// Stops a simulated client. It closes its connections and does nothing further.
    StopClient(ClientId),
    /// Injects a fault. An invalid fault is rejected with [`Output::FaultRefused`] and has no
    /// effect.
    Inject {
        /// The fault's id. It must not have been used before.
        id: FaultId,
        /// The fault.
        fault: Box<Fault>,
    },
    /// Heals a fault: it stops firing and releases the messages that it holds.
    Heal(FaultId),
    /// Heals all faults.
    HealAll,
}

/// A corruption to apply to an encoded response frame.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum ResponseCorruption {
    /// Sends only the first bytes of the frame. The connection must then be closed.
    Truncate {
        /// The number of bytes to send, including the length prefix.
        bytes: u32,
    },
    /// Flips bits of one byte.
    Corrupt {
        /// The position of the byte after the length prefix and correlation id. It wraps around if
        /// the frame is shorter.
        byte: u32,
        /// The bits to flip.
        mask: u8,
    },
}

impl ResponseCorruption {
    /// Applies the corruption to a frame. Returns `true` if the connection must be closed after
    /// sending it.
    pub fn apply(self, frame: &mut Vec<u8>) -> bool {
        const HEADER_LEN: usize = 8;
        match self {
            Self::Truncate { bytes } => {
                frame.truncate(bytes as usize);
                true
            }
            Self::Corrupt { byte, mask } => {
                if let Some(body) = frame.get_mut(HEADER_LEN..).filter(|body| !body.is_empty()) {
                    let at = byte as usize % body.len();
                    body[at] ^= mask;
                }
                false
            }
        }
    }
}

/// An instruction or notification from a world to its driver.
#[derive(Debug, Clone, PartialEq)]
pub enum Output {
    /// Send a response.
    Response {
        /// The connection to send it on.
        connection: ConnectionId,
        /// The request's correlation id.
        correlation_id: i32,
        /// The request's API.
        api_key: ApiKey,
        /// The API version to encode the response in.
        api_version: i16,
        /// The response.
        response: Response,
    },
    /// Send a response with a truncated or corrupted frame.
    Damaged {
        /// The connection to send it on. If the frame is truncated, the world has already removed
        /// the connection.
        connection: ConnectionId,
        /// The request's correlation id.
        correlation_id: i32,
        /// The request's API.
        api_key: ApiKey,
        /// The API version to encode the response in.
        api_version: i16,
        /// The response.
        response: Response,
        /// The corruption to apply to the encoded frame.
        damage: ResponseCorruption,
    },
    /// A request was handled and has no response (Produce with `acks=0`).
    NoResponse {
        /// The connection that the request arrived on.
        connection: ConnectionId,
        /// The request's correlation id.
        correlation_id: i32,
    },
    /// Close a connection. The world has already removed it.
    Close {
        /// The connection.
        connection: ConnectionId,
    },
    /// A node started. A broker's listener may now accept connections.
    NodeStarted {
        /// The node.
        node: NodeId,
    },
    /// A node stopped. An [`Output::Close`] was emitted for each of its connections.
    NodeStopped {
        /// The node.
        node: NodeId,
        /// The way in which its process exited.
        cause: StopCause,
    },
    /// A node failed to start, or stopped because of an error.
    NodeFailed {
        /// The node.
        node: NodeId,
        /// A human-readable error message.
        message: String,
    },
    /// A client's JWT was rejected because its key id is not in the issuer's JWKS. The driver may
    /// refresh the keys with [`Command::SetKeys`].
    KeyMissing {
        /// The issuer's JWKS URL.
        url: StrBytes,
        /// The key id (`kid`).
        key: StrBytes,
    },
    /// A fault could not be injected or healed. The command had no effect.
    FaultRefused {
        /// The fault's id.
        id: FaultId,
        /// The reason.
        error: FaultError,
    },
    /// A client failed authentication. Its connection is closed after a delay, unless it presents a
    /// valid token first.
    LoginRefused {
        /// The client's address.
        client: ClientAddress,
        /// The reason, for the operator's log, or `None` if it was already reported.
        cause: Option<String>,
    },
    /// The world detected a livelock: its nodes kept exchanging messages without time advancing. It
    /// processes nothing further.
    Stalled(Livelock),
}
