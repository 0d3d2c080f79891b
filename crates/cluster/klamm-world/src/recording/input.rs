//! Encoding and decoding of inputs, commands and digests, with their tags.

use bytes::{Buf as _, BufMut as _};
use klamm_common::{ClientAddress, ConnectionId, NodeId, Timestamp};
use klamm_log::disk::{DiskError, DiskErrorKind, FlushId, FlushOutcome};
use klamm_sim_client::ClientId;
use klamm_wire::{ApiKey, Request};

use super::Recorded;
use super::codec::{Decoded, Decoder, Encoder, invalid};
use super::fault::{is_original_kind, put_original_kind, take_original_kind};
use super::value::Value;
use crate::fault::release::FormerRelease;
use crate::fault::{Fault, FaultId};
use crate::input::{ClientRequest, Command, Input};

/// The disk error kinds, in the order of their tags.
const DISK_ERRORS: [DiskErrorKind; 4] =
    [DiskErrorKind::NotFound, DiskErrorKind::AlreadyExists, DiskErrorKind::Full, DiskErrorKind::Io];

/// The tag that marks an entry as a digest instead of an input.
const DIGEST: u64 = 7;
/// The input tag of a command.
const COMMAND: u64 = 4;
/// The command tag of [`Command::Inject`] for the kinds of faults that the first release had.
const INJECT: u64 = 8;
/// The command tag of [`Command::Inject`] for any fault.
const INJECT_ANY: u64 = 14;
/// The command tags of the faults that were corrected after a release, oldest first. Under a lower
/// tag, such a fault is a [`Input::InjectUncorrected`].
const INJECT_CORRECTED: [(FormerRelease, u64); 3] =
    [(FormerRelease::V0_3, 15), (FormerRelease::V0_4, 16), (FormerRelease::V0_6, 17)];
/// The input tag of [`Input::SchemaRegistry`].
const SCHEMA_REGISTRY: u64 = 10;
/// The input tag of [`Input::HandshakeFailed`].
const HANDSHAKE_FAILED: u64 = 11;
/// The input tag of [`Input::MemberDisconnected`].
const MEMBER_DISCONNECTED: u64 = 12;
/// The input tag of [`Input::TestEnded`].
const TEST_ENDED: u64 = 13;
/// The input tag of [`Input::ReleaseClients`].
const RELEASE_CLIENTS: u64 = 14;
/// The input tag of [`Input::SkipOffsets`].
const SKIP_OFFSETS: u64 = 15;
/// The input tag of [`Input::SaslOutcome`].
const SASL_OUTCOME: u64 = 16;

/// Returns the command tag of a fault with the effect that it has today, or had in `former`.
fn injection_tag(fault: &Fault, former: Option<FormerRelease>) -> u64 {
    let mut result = INJECT_ANY;
    for (release, tag) in INJECT_CORRECTED {
        if former == Some(release) {
            break;
        }
        if release.precedes_correction_of(fault) {
            result = tag;
        }
    }
    result
}

/// Returns the input that injects a fault with the effect that it had under a command tag.
fn injection(recorded_tag: u64, id: FaultId, fault: Fault) -> Input {
    for (release, tag) in INJECT_CORRECTED {
        if recorded_tag < tag && release.precedes_correction_of(&fault) {
            return Input::InjectUncorrected { release, id, fault: Box::new(fault) };
        }
    }
    Input::inject(id, fault)
}

impl Encoder {
    pub(super) fn input(&mut self, input: &Input) -> Result<(), String> {
        match input {
            Input::Tick => self.varint(0),
            Input::Connect { connection, broker, host, login: sasl } => {
                self.varint(1);
                self.varint(connection.0);
                self.node(*broker);
                self.bytes(host.host.as_bytes());
                // Entries written by earlier releases end here or after the listener name. The name
                // is empty if the listener needs no authentication.
                if sasl.is_some() || host.port.is_some() {
                    self.bytes(sasl.as_deref().unwrap_or_default().as_bytes());
                }
                if let Some(port) = host.port {
                    self.varint(port.into());
                    if let Some(listener) = &host.listener {
                        self.bytes(listener.as_bytes());
                    }
                }
            }
            Input::Disconnect { connection } => {
                self.varint(2);
                self.varint(connection.0);
            }
            Input::Request(request) => {
                self.varint(3);
                self.request(request)?;
            }
            Input::Command(command) => {
                self.varint(COMMAND);
                self.command(command)?;
            }
            Input::Flushed { node, outcome } => {
                self.varint(5);
                self.node(*node);
                self.varint(outcome.id.0);
                match &outcome.result {
                    Ok(()) => self.varint(0),
                    Err(error) => {
                        self.varint(
                            1 + DISK_ERRORS.iter().position(|kind| *kind == error.kind).unwrap_or(0) as u64,
                        );
                        self.bytes(error.path.as_bytes());
                        self.bytes(error.message.as_bytes());
                    }
                }
            }
            Input::Pass { from } => {
                self.varint(6);
                self.varint(from.0);
            }
            Input::Certificate { connection, listener, name } => {
                self.varint(8);
                self.varint(connection.0);
                self.bytes(listener.as_bytes());
                self.bytes(name.as_bytes());
            }
            Input::WrongCertificate { fault } => {
                self.varint(9);
                fault.put(self);
            }
            Input::ReleaseClients => self.varint(RELEASE_CLIENTS),
            Input::InjectUncorrected { release, id, fault } => {
                self.varint(COMMAND);
                self.injection(injection_tag(fault, Some(*release)), *id, fault);
            }
            Input::SchemaRegistry(input) => {
                self.varint(SCHEMA_REGISTRY);
                input.put(self);
            }
            Input::MemberDisconnected { group, member } => {
                self.varint(MEMBER_DISCONNECTED);
                group.put(self);
                member.put(self);
            }
            Input::SkipOffsets { partition, offset } => {
                self.varint(SKIP_OFFSETS);
                partition.put(self);
                offset.put(self);
            }
            Input::TestEnded => self.varint(TEST_ENDED),
            Input::SaslOutcome(outcome) => {
                self.varint(SASL_OUTCOME);
                outcome.put(self);
            }
            Input::HandshakeFailed(reason) => {
                self.varint(HANDSHAKE_FAILED);
                reason.put(self);
            }
        }
        Ok(())
    }

    pub(super) fn digest(&mut self, digest: u64) {
        self.varint(DIGEST);
        self.entry.put_u64_le(digest);
    }

    fn request(&mut self, request: &ClientRequest) -> Result<(), String> {
        // `inspected` is not recorded, because the records are inspected again on replay.
        let ClientRequest {
            connection,
            correlation_id,
            api_key,
            api_version,
            client_id,
            request,
            inspected: _,
        } = request;
        self.varint(connection.0);
        self.signed((*correlation_id).into());
        self.signed((*api_key as i16).into());
        self.signed((*api_version).into());
        self.optional(client_id.as_deref());
        request.encode(&mut self.entry, *api_version).map_err(|error| error.to_string())
    }

    fn command(&mut self, command: &Command) -> Result<(), String> {
        match command {
            Command::Start(node) => self.node_command(0, *node),
            Command::Stop(node) => self.node_command(1, *node),
            Command::Crash(node) => self.node_command(2, *node),
            Command::PowerLoss(node) => self.node_command(3, *node),
            Command::SetLink { from, to, link } => {
                self.node_command(4, *from);
                self.node(*to);
                self.link(*link);
            }
            Command::SetWallSkew { node, millis } => {
                self.node_command(5, *node);
                self.signed(*millis);
            }
            Command::AddClient(spec) => {
                self.varint(6);
                self.client(spec);
            }
            Command::StopClient(ClientId(id)) => {
                self.varint(7);
                self.varint((*id).into());
            }
            Command::Inject { id, fault } => match injection_tag(fault, None) {
                INJECT_ANY if is_original_kind(fault) => {
                    self.varint(INJECT);
                    id.put(self);
                    put_original_kind(fault, self);
                }
                tag => self.injection(tag, *id, fault),
            },
            Command::Heal(id) => {
                self.varint(9);
                id.put(self);
            }
            Command::HealAll => self.varint(10),
            Command::SetControllerAddress { node, address } => {
                self.node_command(12, *node);
                self.address(address);
            }
            Command::SetKeys { url, keys } => {
                self.varint(13);
                url.put(self);
                keys.put(self);
            }
            Command::Client { client, op } => {
                self.varint(11);
                client.put(self);
                self.client_op(op)?;
            }
        }
        Ok(())
    }

    fn injection(&mut self, tag: u64, id: FaultId, fault: &Fault) {
        self.varint(tag);
        id.put(self);
        fault.put(self);
    }

    fn node_command(&mut self, tag: u64, node: NodeId) {
        self.varint(tag);
        self.node(node);
    }
}

impl Decoder {
    pub(super) fn recorded(&mut self) -> Decoded<Recorded> {
        match self.varint()? {
            DIGEST => match self.entry.try_get_u64_le() {
                Ok(digest) => Ok(Recorded::Digest(digest)),
                Err(_) => invalid("digest is truncated"),
            },
            tag => self.input(tag).map(Recorded::Input),
        }
    }

    fn input(&mut self, tag: u64) -> Decoded<Input> {
        Ok(match tag {
            0 => Input::Tick,
            1 => {
                let (connection, broker) = (ConnectionId(self.varint()?), self.node()?);
                let mut host = ClientAddress::from(self.text()?);
                let sasl = if self.entry.is_empty() { None } else { Some(self.text()?) };
                if !self.entry.is_empty() {
                    host.port = Some(self.port()?);
                }
                if !self.entry.is_empty() {
                    host.listener = Some(self.text()?);
                }
                Input::Connect { connection, broker, host, login: sasl.filter(|name| !name.is_empty()) }
            }
            2 => Input::Disconnect { connection: ConnectionId(self.varint()?) },
            3 => Input::Request(self.request()?),
            5 => Input::Flushed { node: self.node()?, outcome: self.flush_outcome()? },
            6 => Input::Pass { from: Timestamp(self.varint()?) },
            8 => Input::Certificate {
                connection: ConnectionId(self.varint()?),
                listener: self.text()?,
                name: self.text()?,
            },
            9 => Input::WrongCertificate { fault: Value::take(self)? },
            COMMAND => match self.varint()? {
                INJECT => injection(INJECT, Value::take(self)?, take_original_kind(self)?),
                tag if tag == INJECT_ANY || INJECT_CORRECTED.iter().any(|(_, known)| *known == tag) => {
                    injection(tag, Value::take(self)?, Value::take(self)?)
                }
                tag => Input::Command(self.command(tag)?),
            },
            SCHEMA_REGISTRY => Input::SchemaRegistry(Value::take(self)?),
            SASL_OUTCOME => Input::SaslOutcome(Value::take(self)?),
            HANDSHAKE_FAILED => Input::HandshakeFailed(Value::take(self)?),
            MEMBER_DISCONNECTED => {
                Input::MemberDisconnected { group: Value::take(self)?, member: Value::take(self)? }
            }
            SKIP_OFFSETS => Input::SkipOffsets { partition: Value::take(self)?, offset: Value::take(self)? },
            RELEASE_CLIENTS => Input::ReleaseClients,
            TEST_ENDED => Input::TestEnded,
            other => return invalid(format!("unknown input tag {other}")),
        })
    }

    fn flush_outcome(&mut self) -> Decoded<FlushOutcome> {
        let id = FlushId(self.varint()?);
        let result = match self.varint()? {
            0 => Ok(()),
            kind => {
                let kind = usize::try_from(kind - 1).ok().and_then(|kind| DISK_ERRORS.get(kind));
                let Some(kind) = kind else { return invalid("unknown disk error tag") };
                Err(DiskError::new(*kind, &*self.text()?, &*self.text()?))
            }
        };
        Ok(FlushOutcome { id, result })
    }

    fn request(&mut self) -> Decoded<ClientRequest> {
        let connection = ConnectionId(self.varint()?);
        let correlation_id = self.signed()?;
        let key: i16 = self.signed()?;
        let Ok(api_key) = ApiKey::try_from(key) else { return invalid(format!("unknown API key {key}")) };
        let api_version = self.signed()?;
        let client_id = self.optional()?;
        let request = Request::decode(api_key, &mut self.entry, api_version)
            .or_else(|error| invalid(format!("{api_key:?} v{api_version}: {error}")))?;
        Ok(ClientRequest {
            connection,
            correlation_id,
            api_key,
            api_version,
            client_id,
            request,
            inspected: None,
        })
    }

    fn command(&mut self, tag: u64) -> Decoded<Command> {
        Ok(match tag {
            0 => Command::Start(self.node()?),
            1 => Command::Stop(self.node()?),
            2 => Command::Crash(self.node()?),
            3 => Command::PowerLoss(self.node()?),
            4 => Command::SetLink { from: self.node()?, to: self.node()?, link: self.link()? },
            5 => Command::SetWallSkew { node: self.node()?, millis: self.signed()? },
            6 => Command::AddClient(self.client()?),
            7 => Command::StopClient(ClientId(self.number()?)),
            9 => Command::Heal(Value::take(self)?),
            10 => Command::HealAll,
            11 => Command::Client { client: Value::take(self)?, op: Box::new(self.client_op()?) },
            12 => Command::SetControllerAddress { node: self.node()?, address: self.address()? },
            13 => Command::SetKeys { url: self.text()?, keys: self.text()? },
            other => return invalid(format!("unknown command tag {other}")),
        })
    }
}
