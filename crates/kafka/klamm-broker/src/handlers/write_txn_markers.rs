//! WriteTxnMarkers (key 27), versions 0 to 2. Corresponds to
//! `KafkaApis.handleWriteTxnMarkersRequest`.
//!
//! * v1 flexible
//! * v2 the `transaction.version` of each marker (KIP-1228); earlier versions imply 0

use klamm_common::{Ctx, Rejection, RequestContext, TopicPartition};
use klamm_sorted::SortedMap;
use klamm_wire::ErrorCode;
use klamm_wire::messages::write_txn_markers_request::WritableTxnMarker;
use klamm_wire::messages::{ResponseKind, WriteTxnMarkersRequest, WriteTxnMarkersResponse};
use klamm_wire::record::control::EndTxnMarker;

use crate::components::BrokerComponents;
use crate::replication::purgatory::markers::response;
use crate::replication::purgatory::produce::{DelayedProduce, PendingPartition, ProduceCompletion};
use klamm_coordinator::host::GROUP_METADATA_TOPIC;
use klamm_coordinator::marker::{MarkerOutcome, TxnEnd};

/// Writes each transaction's marker to its partitions. Markers for `__consumer_offsets` go through
/// the group coordinator, which completes the transaction's offset commits.
pub(crate) fn handle(
    broker: &mut BrokerComponents,
    ctx: &mut Ctx<'_>,
    rc: RequestContext,
    request: WriteTxnMarkersRequest,
) {
    let mut outcomes = Vec::new();
    let mut pending = Vec::new();
    let mut offsets_markers = Vec::new();
    for marker in &request.markers {
        let end = TxnEnd {
            producer_id: marker.producer_id.0,
            producer_epoch: marker.producer_epoch,
            marker: EndTxnMarker {
                committed: marker.transaction_result,
                coordinator_epoch: marker.coordinator_epoch,
            },
            // Requests between brokers are not encoded, so the field can be set even in older
            // versions.
            version: if rc.api_version >= 2 { marker.transaction_version.into() } else { 0 },
        };
        for partition in partitions(marker) {
            let is_local = broker.replica_manager.replicas.slot_by_name(&partition).is_some();
            let is_offsets_topic = partition.topic.as_str() == GROUP_METADATA_TOPIC;
            if is_local && !end.has_valid_producer() {
                let TxnEnd { producer_id, producer_epoch, .. } = end;
                let reason =
                    format!("a marker needs a producer, but has id {producer_id} and epoch {producer_epoch}");
                let error = ctx.reject(rc.reply_to, &Rejection::new(ErrorCode::UnknownServerError, reason));
                if !is_offsets_topic {
                    return ctx.reply(rc.reply_to, ResponseKind::WriteTxnMarkers(failed(&request)));
                }
                outcomes.push(MarkerOutcome { producer_id: end.producer_id, partition, error });
                continue;
            }
            if is_local && is_offsets_topic {
                offsets_markers.push((end, partition.partition));
                continue;
            }
            let at = outcomes.len();
            let error = match append(broker, ctx, &partition, &end) {
                Ok(written) => {
                    pending.push(PendingPartition { partition: at, ..written });
                    ErrorCode::None
                }
                Err(rejection) => ctx.reject(rc.reply_to, &rejection),
            };
            outcomes.push(MarkerOutcome { producer_id: end.producer_id, partition, error });
        }
    }
    let id = broker.replica_manager.markers.register(rc.reply_to, 1 + offsets_markers.len());
    for (end, partition) in offsets_markers {
        let (groups, host) = &mut broker.groups();
        groups.complete_transaction(host, ctx, partition, end, id, rc.reply_to);
    }
    if pending.is_empty() {
        broker.replica_manager.markers.on_written(ctx, id, outcomes);
    } else {
        let completion = ProduceCompletion::Markers { id, outcomes };
        let timeout_ms = broker.services.config.hot.request_timeout_ms;
        broker.replica_manager.await_replication(
            &mut broker.services,
            ctx,
            DelayedProduce { reply_to: rc.reply_to, timeout_ms, completion, pending },
        );
    }
}

/// Builds the response for a marker that cannot be written. Like the exception in Kafka, it fails
/// the whole request; markers that were already appended remain.
fn failed(request: &WriteTxnMarkersRequest) -> WriteTxnMarkersResponse {
    let mut errors: SortedMap<i64, SortedMap<TopicPartition, ErrorCode>> = SortedMap::new();
    for marker in &request.markers {
        // If a producer has two markers, Kafka reports the partitions of the last one.
        let all = partitions(marker).into_iter().map(|name| (name, ErrorCode::UnknownServerError));
        errors.insert(marker.producer_id.0, all.collect());
    }
    response(errors)
}

/// Returns a marker's partitions without duplicates.
fn partitions(marker: &WritableTxnMarker) -> klamm_sorted::SortedSet<TopicPartition> {
    let topics = marker.topics.iter();
    topics
        .flat_map(|topic| {
            let name = topic.name.0.clone();
            let partitions = topic.partition_indexes.iter();
            partitions.map(move |partition| TopicPartition { topic: name.clone(), partition: *partition })
        })
        .collect()
}

fn append(
    broker: &mut BrokerComponents,
    ctx: &mut Ctx<'_>,
    partition: &TopicPartition,
    end: &TxnEnd,
) -> Result<PendingPartition, Rejection> {
    let replica = broker.replica_manager.local_partition(&broker.services, partition);
    let slot = replica.map_err(|rejection| rejection.with_code(ErrorCode::UnknownTopicOrPartition))?;
    let (batch, append_as) = end.batch(ctx.wall.millis());
    let appended =
        broker.replica_manager.append_internal(&mut broker.services, ctx, partition, batch, append_as)?;
    end.trace(ctx, partition, appended.base_offset);
    Ok(PendingPartition { slot, required_offset: appended.next_offset, topic: 0, partition: 0 })
}
