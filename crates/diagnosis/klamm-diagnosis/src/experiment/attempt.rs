//! Carries out a probe in a fork: it drives the probe's client, or watches the state.

use std::time::Duration;

use klamm_common::{Timestamp, TopicPartition};
use klamm_sim_client::rules::metadata::{self, BATCHED_FIND_COORDINATOR_VERSION, CoordinatorType};
use klamm_sim_client::rules::transaction;
use klamm_sim_client::scripted::{
    AdminSpec, Assignor, ClientOp, ClientSettings, ConsumerOp, GroupSettings, MemberState, NewRecord,
    OffsetReset, OpId, OpValue, RequestOp, ScriptedConsumerSpec, ScriptedProducerSpec, SeekTo, SendOp,
};
use klamm_wire::{ApiKey, StrBytes};
use klamm_world::{ClientId, ClientSpec, Command, Input, World};

use super::probe::{Probe, has_working_leader};

/// The time after which a failed operation is repeated, and the duration of a member's polls.
const INTERVAL: Duration = Duration::from_millis(500);
/// The `transaction.timeout.ms` of a probe. It is short, so that every broker accepts it.
const TRANSACTION_TIMEOUT: Duration = Duration::from_secs(1);

/// A probe that is running.
pub(super) struct Attempt<'a> {
    probe: &'a Probe,
    client: ClientId,
    state: State,
}

enum State {
    /// The probe has no client.
    Watching,
    /// The client starts over at this time.
    Starting(Timestamp),
    Running(OpId),
}

/// What follows an operation of a probe's client.
enum Next {
    Succeed,
    Run(ClientOp),
    Retry,
}

impl<'a> Attempt<'a> {
    /// Adds the probe's client to a world. Apart from what the probe needs, it has Kafka's default
    /// settings.
    pub(super) fn start(world: &mut World, probe: &'a Probe, client_id: &StrBytes) -> Self {
        let client = ClientSettings::named(client_id.clone());
        let mut attempt = Self { probe, client: world.next_client_id(), state: State::Starting(world.now()) };
        match probe {
            Probe::Write(_) => {
                let spec = ScriptedProducerSpec { client, idempotent: false, ..Default::default() };
                command(world, Command::AddClient(ClientSpec::ScriptedProducer(spec)));
            }
            Probe::Read { partition, offset, read_committed } => {
                let spec = ScriptedConsumerSpec {
                    client,
                    read_committed: *read_committed,
                    auto_offset_reset: if offset.is_some() {
                        OffsetReset::None
                    } else {
                        OffsetReset::Earliest
                    },
                    ..Default::default()
                };
                command(world, Command::AddClient(ClientSpec::ScriptedConsumer(spec)));
                attempt.submit(world, ConsumerOp::Assign(vec![partition.clone()]).into());
                let to = offset.map_or(SeekTo::Beginning, SeekTo::offset);
                attempt.submit(world, ConsumerOp::Seek { partition: partition.clone(), to }.into());
            }
            Probe::Join { group, protocol, topics } => {
                let assignors = vec![Assignor::Range, Assignor::CooperativeSticky];
                let group =
                    GroupSettings { protocol: *protocol, assignors, ..GroupSettings::new(group.clone()) };
                let spec =
                    ScriptedConsumerSpec { client, group: Some(Box::new(group)), ..Default::default() };
                command(world, Command::AddClient(ClientSpec::ScriptedConsumer(spec)));
                attempt.submit(world, ConsumerOp::Subscribe(topics.clone()).into());
            }
            Probe::InitTransactions(_) => {
                command(world, Command::AddClient(ClientSpec::Admin(AdminSpec { client })))
            }
            Probe::Leader(_) | Probe::HighWatermark(..) | Probe::Isr(..) => attempt.state = State::Watching,
        }
        attempt
    }

    /// Returns the time at which [`Attempt::poll`] must be called, even if nothing happens.
    pub(super) const fn deadline(&self) -> Option<Timestamp> {
        if let State::Starting(at) = self.state { Some(at) } else { None }
    }

    /// Starts the client's next operation if it is due. Returns `true` if the probe has succeeded.
    pub(super) fn poll(&mut self, world: &mut World) -> bool {
        if self.is_state_reached(world).unwrap_or(false) {
            return true;
        }
        let previous = match self.state {
            State::Starting(at) if at <= world.now() => None,
            State::Watching | State::Starting(_) => return false,
            State::Running(id) => match world.client_op(self.client, id).and_then(|op| op.result()) {
                None => return false,
                Some(result) => Some(result),
            },
        };
        let next = match previous {
            None => self.next(world, None),
            Some(Ok(value)) => self.next(world, Some(value)),
            Some(Err(_)) => Next::Retry,
        };
        self.state = match next {
            Next::Succeed => return true,
            Next::Run(op) => self.submit(world, op).map_or(State::Watching, State::Running),
            Next::Retry => State::Starting(world.now() + INTERVAL),
        };
        false
    }

    /// Returns whether the state that the probe waits for has been reached, if that is known.
    fn is_state_reached(&self, world: &World) -> Option<bool> {
        Some(match self.probe {
            Probe::Leader(at) => has_working_leader(world, at),
            Probe::HighWatermark(at, offset) => world.last_known_partition(at)?.high_watermark()? >= *offset,
            Probe::Isr(at, replicas) => {
                let isr = world.last_known_partition(at)?.isr;
                replicas.iter().all(|replica| isr.contains(replica))
            }
            // A poll does not return an aborted record, but moves the position past it.
            Probe::Read { partition, offset, .. } => {
                let position = (*world.client_positions(self.client).get(partition)?)?;
                match offset {
                    Some(offset) => position > *offset,
                    None => position >= world.last_known_partition(partition)?.log_end()?,
                }
            }
            Probe::Write(_) | Probe::Join { .. } | Probe::InitTransactions(_) => false,
        })
    }

    /// Returns what follows the result of the previous operation, or the first operation.
    fn next(&self, world: &World, previous: Option<&OpValue>) -> Next {
        let poll = |within| Next::Run(ConsumerOp::Poll { at_least: 1, within }.into());
        match (self.probe, previous) {
            (Probe::Write(at), None) => {
                // A compacted topic requires a key.
                let records = vec![NewRecord::keyed("probe", "probe")];
                Next::Run(SendOp { partition: at.clone(), records, to: None }.into())
            }
            (Probe::Write(_), Some(_)) | (Probe::Join { .. }, Some(OpValue::Done)) => Next::Succeed,
            (Probe::Read { .. }, Some(OpValue::Records(records))) if !records.is_empty() => Next::Succeed,
            (Probe::Read { .. }, _) => poll(self.probe.time_limit()),
            (Probe::Join { topics, .. }, Some(_)) if self.has_joined(world) => {
                let offsets =
                    topics.iter().take(1).map(|topic| (TopicPartition::new(topic.clone(), 0), 0.into()));
                Next::Run(ConsumerOp::Commit(Some(offsets.collect())).into())
            }
            (Probe::Join { .. }, _) => poll(INTERVAL),
            (Probe::InitTransactions(id), previous) => init_transactions(id, previous),
            (Probe::Leader(_) | Probe::HighWatermark(..) | Probe::Isr(..), _) => Next::Retry,
        }
    }

    fn has_joined(&self, world: &World) -> bool {
        world.client_member(self.client).is_some_and(|member| member.state == MemberState::Stable)
    }

    fn submit(&self, world: &mut World, op: ClientOp) -> Option<OpId> {
        let id = world.next_client_op(self.client);
        command(world, Command::Client { client: self.client, op: Box::new(op) });
        id
    }
}

/// Finds the coordinator, and then requests a producer id from it.
fn init_transactions(id: &StrBytes, previous: Option<&OpValue>) -> Next {
    let Some(response) = previous.and_then(OpValue::response) else {
        let version = BATCHED_FIND_COORDINATOR_VERSION;
        let request = metadata::find_coordinator(CoordinatorType::Transaction, id.clone(), version);
        let find =
            RequestOp { api_version: Some(version), ..RequestOp::any(ApiKey::FindCoordinator, request) };
        return Next::Run(find.into());
    };
    if transaction::assigned_producer(response).is_some() {
        return Next::Succeed;
    }
    let Ok(coordinator) = metadata::coordinator(response) else { return Next::Retry };
    let request = transaction::init_producer_id(Some(id.clone()), TRANSACTION_TIMEOUT, None);
    Next::Run(RequestOp::any(ApiKey::InitProducerId, request).to(coordinator).into())
}

/// Applies a command. The outputs of a copy have no recipient.
pub(super) fn command(world: &mut World, command: Command) {
    world.input(Input::Command(command), &mut Vec::new());
}
