//! Trace events for error responses to requests between nodes.

use klamm_wire::messages::ResponseKind;
use klamm_wire::{ErrorCode, FetchResponse, Response, Uuid};

use super::TraceKind;
use crate::ids::NodeId;

/// The id of the metadata topic, which every node fetches (`Uuid.METADATA_TOPIC_ID`).
const METADATA_TOPIC: Uuid = Uuid::from_u128(1);

impl TraceKind {
    /// Returns the event for an error response from node `by`. Returns `None` if the response has
    /// no error, or if a more specific event covers it: [`TraceKind::FetchRefused`],
    /// [`TraceKind::RegistrationRefused`], [`TraceKind::IsrRefused`] or
    /// [`TransactionEvent::TransactionVerified`](super::TransactionEvent::TransactionVerified).
    pub fn from_error_response(by: NodeId, response: &Response) -> Option<Self> {
        let (api, code) = match response {
            Response::Fetch(fetch) => ("Fetch", fetch_error(fetch)),
            Response::Other(kind) => error(kind)?,
        };
        let error = ErrorCode::from_code(code).unwrap_or(ErrorCode::UnknownServerError);
        (error != ErrorCode::None).then_some(Self::RequestRefused { api, by, error: error.name() })
    }

    /// Returns whether the event is only informational. The trace hash excludes such events, so
    /// that existing recordings keep their hash.
    pub const fn is_informational(&self) -> bool {
        matches!(self, Self::RequestRefused { .. } | Self::TestEnded)
    }
}

/// Returns the top-level error of a Fetch response, or else the error of the metadata partition.
fn fetch_error(fetch: &FetchResponse) -> i16 {
    if fetch.error_code != ErrorCode::None {
        return fetch.error_code.code();
    }
    let metadata = fetch.topics.first().filter(|topic| topic.topic_id == METADATA_TOPIC);
    let partition = metadata.and_then(|topic| topic.partitions.first());
    partition.map_or(0, |partition| partition.error_code.code())
}

/// Iterates over the partition-level error codes of a response.
macro_rules! partitions {
    ($topics:expr) => {
        $topics.iter().flat_map(|topic| &topic.partitions).map(|partition| partition.error_code)
    };
}

/// Returns the API name and error code of a response to a request that nodes send on their own
/// behalf.
fn error(kind: &ResponseKind) -> Option<(&'static str, i16)> {
    Some(match kind {
        ResponseKind::AddPartitionsToTxn(response) => ("AddPartitionsToTxn", response.error_code),
        ResponseKind::AllocateProducerIds(response) => ("AllocateProducerIds", response.error_code),
        ResponseKind::AlterPartition(response) => ("AlterPartition", response.error_code),
        ResponseKind::AssignReplicasToDirs(response) => {
            let topics: Vec<_> = response.directories.iter().flat_map(|dir| &dir.topics).collect();
            ("AssignReplicasToDirs", first_error(response.error_code, partitions!(topics)))
        }
        ResponseKind::BeginQuorumEpoch(response) => {
            ("BeginQuorumEpoch", first_error(response.error_code, partitions!(response.topics)))
        }
        ResponseKind::BrokerHeartbeat(response) => ("BrokerHeartbeat", response.error_code),
        // Other registration errors have their own event.
        ResponseKind::BrokerRegistration(response)
            if response.error_code == ErrorCode::NotController.code() =>
        {
            ("BrokerRegistration", response.error_code)
        }
        ResponseKind::DeleteShareGroupState(response) => {
            ("DeleteShareGroupState", first_error(0, partitions!(response.results)))
        }
        ResponseKind::EndQuorumEpoch(response) => {
            ("EndQuorumEpoch", first_error(response.error_code, partitions!(response.topics)))
        }
        ResponseKind::FetchSnapshot(response) => {
            ("FetchSnapshot", first_error(response.error_code, partitions!(response.topics)))
        }
        ResponseKind::InitializeShareGroupState(response) => {
            ("InitializeShareGroupState", first_error(0, partitions!(response.results)))
        }
        ResponseKind::ListOffsets(response) => ("ListOffsets", first_error(0, partitions!(response.topics))),
        ResponseKind::OffsetForLeaderEpoch(response) => {
            ("OffsetForLeaderEpoch", first_error(0, partitions!(response.topics)))
        }
        ResponseKind::ReadShareGroupState(response) => {
            ("ReadShareGroupState", first_error(0, partitions!(response.results)))
        }
        ResponseKind::ReadShareGroupStateSummary(response) => {
            ("ReadShareGroupStateSummary", first_error(0, partitions!(response.results)))
        }
        ResponseKind::Vote(response) => {
            ("Vote", first_error(response.error_code, partitions!(response.topics)))
        }
        ResponseKind::WriteShareGroupState(response) => {
            ("WriteShareGroupState", first_error(0, partitions!(response.results)))
        }
        ResponseKind::WriteTxnMarkers(response) => {
            let topics: Vec<_> = response.markers.iter().flat_map(|marker| &marker.topics).collect();
            ("WriteTxnMarkers", first_error(0, partitions!(topics)))
        }
        _ => return None,
    })
}

/// Returns the top-level error code if there is one, or else the first partition-level error code.
fn first_error(top_level: i16, parts: impl Iterator<Item = i16>) -> i16 {
    std::iter::once(top_level).chain(parts).find(|code| *code != 0).unwrap_or(0)
}

#[cfg(test)]
mod tests {
    use klamm_wire::messages::{BrokerHeartbeatResponse, CreateTopicsResponse};
    use klamm_wire::{FetchPartition, FetchTopic, StrBytes};

    use super::*;

    #[test]
    fn error_response_becomes_request_refused_event() {
        let response = |code: ErrorCode| {
            let response = BrokerHeartbeatResponse::default().with_error_code(code.code());
            TraceKind::from_error_response(NodeId(100), &ResponseKind::BrokerHeartbeat(response).into())
        };
        assert_eq!(response(ErrorCode::None), None);
        let rejected = response(ErrorCode::StaleBrokerEpoch).unwrap();
        assert_eq!(rejected.to_string(), "BrokerHeartbeat rejected by 100: STALE_BROKER_EPOCH");
        assert!(rejected.is_informational());
        // Responses to forwarded client requests are not traced.
        let forwarded = ResponseKind::CreateTopics(CreateTopicsResponse::default()).into();
        assert_eq!(TraceKind::from_error_response(NodeId(100), &forwarded), None);
    }

    #[test]
    fn metadata_fetch_error_is_traced_but_partition_fetch_error_is_not() {
        let fetch = |topic_id: Uuid| {
            let partitions = vec![FetchPartition::error(0, ErrorCode::NotLeaderOrFollower)];
            let topic = FetchTopic { topic: StrBytes::default(), topic_id, partitions };
            let fetch = FetchResponse { topics: vec![topic], ..FetchResponse::default() };
            TraceKind::from_error_response(NodeId(101), &Response::Fetch(fetch)).map(|kind| kind.to_string())
        };
        let rejected = fetch(METADATA_TOPIC).unwrap();
        assert_eq!(rejected, "Fetch rejected by 101: NOT_LEADER_OR_FOLLOWER");
        assert_eq!(fetch(Uuid::from_u128(7)), None, "the partition's FetchRefused event covers this");
    }
}
