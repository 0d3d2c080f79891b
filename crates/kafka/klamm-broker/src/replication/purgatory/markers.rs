//! WriteTxnMarkers requests that wait until all of their markers are committed.

use klamm_common::{Ctx, ReplyTo, TopicPartition};
use klamm_coordinator::marker::{MarkerOutcome, MarkersId};
use klamm_sorted::SortedMap;
use klamm_wire::ErrorCode;
use klamm_wire::messages::write_txn_markers_response::{
    WritableTxnMarkerPartitionResult, WritableTxnMarkerResult, WritableTxnMarkerTopicResult,
};
use klamm_wire::messages::{ProducerId, ResponseKind, TopicName, WriteTxnMarkersResponse};

/// A request with markers that are not committed yet.
#[derive(Debug, Clone)]
struct PendingRequest {
    reply_to: ReplyTo,
    /// The results so far, by producer and partition.
    errors: SortedMap<i64, SortedMap<TopicPartition, ErrorCode>>,
    /// The number of outstanding `on_written` calls.
    outstanding: usize,
}

/// The pending WriteTxnMarkers requests.
#[derive(Debug, Clone, Default)]
pub(crate) struct MarkerRequests {
    next: u64,
    waiting: SortedMap<MarkersId, PendingRequest>,
}

impl MarkerRequests {
    pub(crate) fn len(&self) -> usize {
        self.waiting.len()
    }

    /// Registers a request that completes after `outstanding` calls to `on_written`.
    pub(crate) fn register(&mut self, reply_to: ReplyTo, outstanding: usize) -> MarkersId {
        let id = MarkersId(self.next);
        self.next += 1;
        self.waiting.insert(id, PendingRequest { reply_to, errors: SortedMap::new(), outstanding });
        id
    }

    /// Records the outcome of some of a request's markers, and responds if they were the last.
    pub(crate) fn on_written(
        &mut self,
        ctx: &mut Ctx<'_>,
        id: MarkersId,
        outcomes: impl IntoIterator<Item = MarkerOutcome>,
    ) {
        let Some(waiting) = self.waiting.get_mut(&id) else { return };
        for MarkerOutcome { producer_id, partition, error } in outcomes {
            waiting.errors.entry(producer_id).or_default().insert(partition, error);
        }
        waiting.outstanding -= 1;
        if waiting.outstanding == 0
            && let Some(done) = self.waiting.remove(&id)
        {
            ctx.reply(done.reply_to, ResponseKind::WriteTxnMarkers(response(done.errors)));
        }
    }
}

/// Builds the response from the errors by producer and partition.
pub(crate) fn response(
    errors: SortedMap<i64, SortedMap<TopicPartition, ErrorCode>>,
) -> WriteTxnMarkersResponse {
    let markers = errors.into_iter().map(|(producer_id, partitions)| {
        let mut topics: Vec<WritableTxnMarkerTopicResult> = Vec::new();
        for (TopicPartition { topic, partition }, error) in partitions {
            if topics.last().is_none_or(|last| last.name.0 != topic) {
                topics.push(WritableTxnMarkerTopicResult::default().with_name(TopicName(topic)));
            }
            if let Some(last) = topics.last_mut() {
                last.partitions.push(
                    WritableTxnMarkerPartitionResult::default()
                        .with_partition_index(partition)
                        .with_error_code(error.code()),
                );
            }
        }
        WritableTxnMarkerResult::default().with_producer_id(ProducerId(producer_id)).with_topics(topics)
    });
    WriteTxnMarkersResponse::default().with_markers(markers.collect())
}
