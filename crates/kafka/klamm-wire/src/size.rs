//! Computes the wire size of messages without encoding them.

use kafka_protocol::protocol::Encodable;

use crate::api::{Api, Request, Response};
use crate::messages::{ProduceRequest, ResponseKind};
use crate::{ApiKey, StrBytes};

/// The size of a frame's length prefix.
const LENGTH_PREFIX: usize = 4;

/// Returns the size of a request header: the API key, version, correlation id, client id and empty
/// tagged fields.
fn request_header_size(key: ApiKey, version: i16, client_id: Option<&StrBytes>) -> usize {
    let tags = usize::from(version >= Api::of(key).flexible);
    2 + 2 + 4 + 2 + client_id.map_or(0, |id| id.len()) + tags
}

/// Returns the size of a Produce request as quotas count it (`Request.sizeInBytes`): the header and
/// body, without the length prefix.
pub fn produce_request_size(request: &ProduceRequest, version: i16, client_id: Option<&StrBytes>) -> usize {
    // Computing the size cannot fail for a request that was decoded in this version.
    request_header_size(ApiKey::Produce, version, client_id) + request.compute_size(version).unwrap_or(0)
}

/// Returns the wire size of a Raft request, which nodes use to replicate the metadata log and elect
/// its leader (`KafkaNetworkChannel`). Returns `None` for other requests, and if the request cannot
/// be encoded in this version.
pub fn quorum_request_size(request: &Request, version: i16, client_id: Option<&StrBytes>) -> Option<usize> {
    let (key, body) = match request {
        Request::Fetch(request) => (ApiKey::Fetch, request.compute_size(version)),
        Request::FetchSnapshot(request) => (ApiKey::FetchSnapshot, request.compute_size(version)),
        Request::Vote(request) => (ApiKey::Vote, request.compute_size(version)),
        Request::BeginQuorumEpoch(request) => (ApiKey::BeginQuorumEpoch, request.compute_size(version)),
        Request::EndQuorumEpoch(request) => (ApiKey::EndQuorumEpoch, request.compute_size(version)),
        Request::UpdateRaftVoter(request) => (ApiKey::UpdateRaftVoter, request.compute_size(version)),
        _ => return None,
    };
    Some(LENGTH_PREFIX + request_header_size(key, version, client_id) + body.ok()?)
}

/// Returns the wire size of the response to a Raft request.
pub fn quorum_response_size(response: &Response, version: i16) -> Option<usize> {
    let kind = match response {
        Response::Fetch(fetch) => return Some(fetch.size(version)),
        Response::Other(kind) => &**kind,
    };
    let (key, body) = match kind {
        ResponseKind::FetchSnapshot(response) => (ApiKey::FetchSnapshot, response.compute_size(version)),
        ResponseKind::Vote(response) => (ApiKey::Vote, response.compute_size(version)),
        ResponseKind::BeginQuorumEpoch(response) => {
            (ApiKey::BeginQuorumEpoch, response.compute_size(version))
        }
        ResponseKind::EndQuorumEpoch(response) => (ApiKey::EndQuorumEpoch, response.compute_size(version)),
        ResponseKind::UpdateRaftVoter(response) => (ApiKey::UpdateRaftVoter, response.compute_size(version)),
        _ => return None,
    };
    let tags = usize::from(version >= Api::of(key).flexible);
    Some(LENGTH_PREFIX + 4 + tags + body.ok()?)
}

#[cfg(test)]
mod tests {
    use bytes::Bytes;
    use kafka_protocol::protocol::VersionRange;

    use super::*;
    use crate::api::{RequestHeader, encode_request, encode_response};
    use crate::messages::*;

    #[test]
    fn computed_sizes_match_encoded_sizes() {
        let topics = || vec![vote_request::TopicData::default().with_topic_name(TopicName("t".into()))];
        let response_topics =
            vec![vote_response::TopicData::default().with_topic_name(TopicName("t".into()))];
        let snapshot = fetch_snapshot_response::PartitionSnapshot::default()
            .with_unaligned_records(Bytes::from_static(&[7; 300]));
        let snapshot = fetch_snapshot_response::TopicSnapshot::default().with_partitions(vec![snapshot]);
        let exchanges: [(Request, ResponseKind); 6] = [
            (FetchRequest::default().into(), FetchResponse::default().into()),
            (
                FetchSnapshotRequest::default().into(),
                FetchSnapshotResponse::default().with_topics(vec![snapshot]).into(),
            ),
            (
                VoteRequest::default().with_topics(topics()).into(),
                VoteResponse::default().with_topics(response_topics).into(),
            ),
            (BeginQuorumEpochRequest::default().into(), BeginQuorumEpochResponse::default().into()),
            (EndQuorumEpochRequest::default().into(), EndQuorumEpochResponse::default().into()),
            (UpdateRaftVoterRequest::default().into(), UpdateRaftVoterResponse::default().into()),
        ];
        for (request, response) in exchanges {
            let api_key = crate::api::api_of(&request).key;
            let VersionRange { min, max } = known_versions(api_key);
            for api_version in min..=max {
                for client_id in [None, Some(StrBytes::from_static_str("raft-client-100"))] {
                    let size = quorum_request_size(&request, api_version, client_id.as_ref());
                    let header = RequestHeader { api_key, api_version, correlation_id: 1, client_id };
                    let encoded = encode_request(&header, &request).ok().map(|frame| frame.len());
                    assert_eq!(size, encoded, "{api_key:?} v{api_version}");
                }
                // Fetch responses have their own type and their own tests.
                if api_key != ApiKey::Fetch {
                    let response = Response::from(response.clone());
                    let encoded = encode_response(api_key, api_version, 1, &response).ok();
                    let encoded = encoded.map(|frame| frame.iter().map(Bytes::len).sum());
                    assert_eq!(
                        quorum_response_size(&response, api_version),
                        encoded,
                        "{api_key:?} v{api_version}"
                    );
                }
            }
        }
        let other = Request::from(MetadataRequest::default());
        assert_eq!(quorum_request_size(&other, 1, None), None);
    }
}
