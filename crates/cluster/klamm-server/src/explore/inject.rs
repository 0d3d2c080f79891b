//! Translates an action into the faults that apply it to a request.

use std::time::Duration;

use crate::plan::{Action, Sighting};
use bytes::Bytes;
use klamm_common::{ConnectionId, NodeId, TopicPartition};
use klamm_wire::messages::WriteTxnMarkersRequest;
use klamm_wire::messages::write_txn_markers_request::{WritableTxnMarker, WritableTxnMarkerTopic};
use klamm_wire::{ApiKey, BatchIter, ErrorCode, Request, StrBytes};
use klamm_world::fault::{ClusterFault, RequestAction, RequestMatch};
use klamm_world::recipe;
use klamm_world::{ClientRequest, Fault, FaultError, FaultId, Input, World};

use super::sightings::Target;
use crate::driver::State;

/// The producer id of an inserted transaction marker. The controller never allocates it.
const MARKER_PRODUCER_ID: i64 = i64::MAX;
/// The first of the connection ids for inserting markers. The driver's ids never get this high.
const MARKER_CONNECTIONS: u64 = 1 << 40;
/// The limit for decompressing a batch to read its first key, in bytes.
const MAX_DECOMPRESSED: usize = 1 << 20;
/// The in-sync replicas that a partition needs to stay writable with `min.insync.replicas=2`
/// while one of them is down.
const OUTAGE_MIN_ISR: usize = 3;

/// Starts a lasting fault at a point. Returns the world's fault that must be healed to end it.
pub(super) fn begin(
    state: &mut State,
    action: Action,
    sighting: &Sighting,
) -> Result<Option<FaultId>, FaultError> {
    let topic = sighting.point.topic.text.clone();
    let fault = match action {
        Action::BrokersDown => Fault::BrokersDown,
        Action::BrokersUnresponsive => Fault::brokers_unresponsive(),
        Action::ExpireCredentials => Fault::ExpireCredentials,
        Action::CrashWhileWritesFail if !sighting.traits.has_acks_all => {
            let writes = RequestMatch::api(ApiKey::Produce).from_clients().topic(topic);
            writes.then(RequestAction::Error(ErrorCode::NotLeaderOrFollower)).into()
        }
        Action::NotEnoughReplicas | Action::CrashWhileWritesFail => Fault::not_enough_replicas(topic),
        _ => return Ok(None),
    };
    state.inject(fault).map(Some)
}

/// Injects `action`, just before the world handles `request`. Returns the broker that it crashes,
/// if that must be started again.
pub(super) fn inject(
    state: &mut State,
    action: Action,
    target: &Target,
    request: &ClientRequest,
) -> Result<Option<NodeId>, FaultError> {
    let on_request = |action| Fault::from(filter_for(request).then(action));
    let (group, partition) = (target.group.clone(), target.partition());
    // An error for a write fails only the point's partition. The others concern a whole group or
    // transaction.
    let error = |code| {
        let mut filter = filter_for(request);
        if request.api_key == ApiKey::Produce {
            filter = filter.topic_partition(&target.partition());
        }
        Fault::from(filter.then(RequestAction::Error(code)))
    };
    let expire = |member: &StrBytes| {
        Fault::from(ClusterFault::ExpireMember { group: group.clone(), member: member.clone() })
    };
    let fault = match (action, &request.request) {
        (Action::LoseResponse, _) => on_request(RequestAction::CloseAfter),
        (Action::RetriableError, body) => error(retriable_error(body)),
        (Action::NonRetriableError, _) => error(ErrorCode::InvalidRecord),
        (Action::OtherError, _) => error(ErrorCode::InvalidTimestamp),
        (Action::StorageError, _) => error(ErrorCode::KafkaStorageError),
        // The service waits for the response until `klamm explore` has killed it.
        (Action::CrashBefore, _) => on_request(RequestAction::Drop),
        (Action::CrashAfter, _) => on_request(RequestAction::DropResponse),
        (Action::Restart, _) => return Ok(None),
        (Action::Failover, _) => return fail_over(state, partition, request).map(Some),
        (Action::Rebalance, Request::OffsetCommit(commit)) => expire(&commit.member_id),
        (Action::Rebalance, Request::TxnOffsetCommit(commit)) => expire(&commit.member_id),
        (Action::Rebalance, _) => Fault::from(ClusterFault::ForceRebalance { group }),
        (Action::MoveCoordinator, body) => {
            let (partition, to) = coordinator_move(&state.world, body, &group)?;
            Fault::from(ClusterFault::MoveLeader { partition, to })
        }
        (Action::BrokerOutage, Request::Produce(_) | Request::Fetch(_)) => {
            return take_down_leader(state, &partition).map(|()| None);
        }
        (Action::BrokerOutage, body) => {
            let (partition, _) = coordinator_move(&state.world, body, &group)?;
            return take_down_leader(state, &partition).map(|()| None);
        }
        (Action::TransactionTimeout, Request::EndTxn(end)) => {
            Fault::time_out_transaction(end.transactional_id.0.clone())
        }
        (Action::Tombstone, body) => Fault::insert_tombstone(partition.clone(), first_key(body, &partition)),
        (Action::UndecodableRecord, body) => {
            Fault::insert_poison_pill(partition.clone(), first_key(body, &partition))
        }
        (Action::OffsetGap, _) => {
            return insert_marker(state, &partition, target.sighting.request).map(|()| None);
        }
        _ => return Err(FaultError::Invalid(format!("{} does not apply to this request", action.name()))),
    };
    state.inject(fault).map(|_| None)
}

/// Makes `request` wait, and with it the later requests of its connection.
pub(super) fn delay(state: &mut State, request: &ClientRequest, by: Duration) {
    if let Err(error) = state.inject(filter_for(request).then(RequestAction::Delay(by))) {
        tracing::error!(%error, "cannot delay a request");
    }
}

fn filter_for(request: &ClientRequest) -> RequestMatch {
    let client = RequestMatch { client_id: request.client_id.clone(), ..RequestMatch::api(request.api_key) };
    client.connection(request.connection).nth(1)
}

/// Returns an error that Kafka returns for this request during normal operation.
const fn retriable_error(request: &Request) -> ErrorCode {
    match request {
        Request::Produce(produce) if produce.acks == -1 => ErrorCode::NotEnoughReplicas,
        Request::Produce(_) => ErrorCode::NotLeaderOrFollower,
        _ => ErrorCode::CoordinatorLoadInProgress,
    }
}

/// Crashes a partition's leader and returns it. It appends a Produce request first.
fn fail_over(
    state: &mut State,
    partition: TopicPartition,
    request: &ClientRequest,
) -> Result<NodeId, FaultError> {
    let leader = state.world.check_fail_over(&partition)?;
    if request.api_key == ApiKey::Produce {
        let fault = Fault::lose_unreplicated_records(partition);
        state.inject(request.client_id.iter().cloned().fold(fault, Fault::client_id))?;
    } else {
        state.apply_actions(&recipe::fail_over(&partition, leader).actions)?;
    }
    Ok(leader)
}

/// Crashes a partition's leader, unless that would make any partition unavailable.
fn take_down_leader(state: &mut State, partition: &TopicPartition) -> Result<(), FaultError> {
    let leader = state.world.check_fail_over(partition)?;
    for (topic, partitions) in state.world.topics() {
        let mut isrs = (0..partitions).filter_map(|index| Some(state.world.partition(&topic, index)?.isr));
        if isrs.any(|isr| isr.contains(&leader) && isr.len() < OUTAGE_MIN_ISR) {
            return Err(FaultError::Invalid(format!(
                "broker {leader} cannot stay down, because topic {topic} has fewer than {OUTAGE_MIN_ISR} \
                 in-sync replicas"
            )));
        }
    }
    state.apply_actions(&recipe::fail_over(partition, leader).actions)
}

/// Returns the internal partition whose leader coordinates a request, and another of its replicas.
fn coordinator_move(
    world: &World,
    request: &Request,
    group: &str,
) -> Result<(TopicPartition, NodeId), FaultError> {
    match request {
        Request::EndTxn(end) => world.transaction_coordinator_move(&end.transactional_id),
        _ => world.coordinator_move_for_any_group(group),
    }
}

/// Returns the key of the first record that a request writes to a partition with this index.
fn first_key(request: &Request, partition: &TopicPartition) -> Option<Bytes> {
    let Request::Produce(produce) = request else { return None };
    let topics = produce.topic_data.iter().filter(|it| it.name.is_empty() || it.name.0 == partition.topic);
    let data =
        topics.flat_map(|topic| &topic.partition_data).find(|data| data.index == partition.partition)?;
    let records = BatchIter::new(data.records.clone()?).next()?.ok()?.first_records(MAX_DECOMPRESSED);
    records.iter().next()?.ok()?.key.map(Bytes::copy_from_slice)
}

/// Appends the abort marker of an empty transaction, as a transaction coordinator does. `number`
/// must differ between calls.
fn insert_marker(state: &mut State, partition: &TopicPartition, number: u64) -> Result<(), FaultError> {
    let status = |state: &State| state.world.partition(&partition.topic, partition.partition);
    let failed = || FaultError::Invalid(format!("the leader of {partition} did not append the marker"));
    let (broker, end) = status(state).and_then(|it| it.leader.zip(it.log_end())).ok_or_else(failed)?;
    let topic = WritableTxnMarkerTopic {
        name: partition.topic.clone().into(),
        partition_indexes: vec![partition.partition],
    };
    let marker = WritableTxnMarker {
        producer_id: MARKER_PRODUCER_ID.into(),
        topics: vec![topic],
        ..Default::default()
    };
    let connection = ConnectionId(MARKER_CONNECTIONS + number);
    let host = StrBytes::from_static_str(klamm_common::IN_PROCESS_HOST).into();
    state.input(Input::Connect { connection, broker, host, login: None });
    state.input(Input::Request(ClientRequest {
        connection,
        correlation_id: 0,
        api_key: ApiKey::WriteTxnMarkers,
        api_version: 1,
        client_id: Some(StrBytes::from_static_str("klamm")),
        request: Request::WriteTxnMarkers(WriteTxnMarkersRequest { markers: vec![marker] }),
        inspected: None,
    }));
    state.input(Input::Disconnect { connection });
    if status(state).and_then(|it| it.log_end()) > Some(end) { Ok(()) } else { Err(failed()) }
}
