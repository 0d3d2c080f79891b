//! Request and response types, and their encoding to and decoding from frames.

pub(crate) mod table;

pub use self::table::{APIS, Api, ListenerType, api_of};
pub use crate::frame::FrameError;
pub use crate::messages::ApiKey;
/// A decoded request body, tagged by its API key.
pub use crate::messages::RequestKind as Request;
use crate::messages::{ApiVersionsResponse, ResponseKind};
use bytes::{Buf, BufMut, Bytes, BytesMut};

use crate::fetch_response::FetchResponse;
use crate::frame::{finish_frame, put_response_header};
use crate::record::varint;
use crate::release::KafkaVersion;
use crate::{ErrorCode, StrBytes, limits};

/// A response body.
///
/// Fetch has its own type so that its records remain a list of slices until they reach the socket.
/// The `kafka-protocol` type holds them as one contiguous `Bytes`. All other responses use
/// `kafka-protocol`'s types.
#[derive(Debug, Clone, PartialEq)]
pub enum Response {
    /// A Fetch response whose records are shared slices of logs.
    Fetch(FetchResponse),
    /// Any other response.
    Other(Box<ResponseKind>),
}

impl Response {
    /// Converts a decoded response. Unlike `from`, it returns [`Response::Fetch`] for a Fetch
    /// response.
    #[cfg(feature = "client")]
    pub fn from_decoded(kind: ResponseKind) -> Self {
        use crate::{ErrorCode, FetchPartition, FetchTopic};
        let ResponseKind::Fetch(fetch) = kind else { return kind.into() };
        let error = |code| ErrorCode::from_code(code).unwrap_or(ErrorCode::UnknownServerError);
        let topics = fetch.responses.into_iter().map(|topic| {
            let partitions = topic.partitions.into_iter().map(|partition| FetchPartition {
                partition: partition.partition_index,
                error_code: error(partition.error_code),
                high_watermark: partition.high_watermark,
                last_stable_offset: partition.last_stable_offset,
                log_start_offset: partition.log_start_offset,
                diverging_epoch: Some(partition.diverging_epoch).filter(|it| *it != Default::default()),
                current_leader: Some(partition.current_leader).filter(|it| *it != Default::default()),
                snapshot_id: Some(partition.snapshot_id).filter(|it| *it != Default::default()),
                aborted_transactions: partition.aborted_transactions,
                preferred_read_replica: partition.preferred_read_replica,
                records: partition.records.into_iter().collect(),
            });
            FetchTopic { topic: topic.topic.0, topic_id: topic.topic_id, partitions: partitions.collect() }
        });
        Self::Fetch(FetchResponse {
            throttle_time_ms: fetch.throttle_time_ms,
            error_code: error(fetch.error_code),
            session_id: fetch.session_id,
            topics: topics.collect(),
            node_endpoints: fetch.node_endpoints,
        })
    }
}

impl From<ResponseKind> for Response {
    fn from(kind: ResponseKind) -> Self {
        Self::Other(Box::new(kind))
    }
}

impl From<FetchResponse> for Response {
    fn from(response: FetchResponse) -> Self {
        Self::Fetch(response)
    }
}

#[cfg(test)]
macro_rules! empty_request {
    ($key:expr; $($api:ident)*) => {
        match $key {
            $(ApiKey::$api => Request::$api(Default::default()),)*
        }
    };
}

/// Returns a request with default values.
#[cfg(test)]
pub(crate) fn empty_request(key: ApiKey) -> Request {
    empty_request!(key;
        Produce Fetch ListOffsets Metadata OffsetCommit OffsetFetch FindCoordinator JoinGroup Heartbeat LeaveGroup SyncGroup DescribeGroups ListGroups SaslHandshake ApiVersions CreateTopics DeleteTopics DeleteRecords InitProducerId OffsetForLeaderEpoch AddPartitionsToTxn AddOffsetsToTxn EndTxn WriteTxnMarkers TxnOffsetCommit DescribeAcls CreateAcls DeleteAcls DescribeConfigs AlterConfigs AlterReplicaLogDirs DescribeLogDirs SaslAuthenticate CreatePartitions CreateDelegationToken RenewDelegationToken ExpireDelegationToken DescribeDelegationToken DeleteGroups ElectLeaders IncrementalAlterConfigs AlterPartitionReassignments ListPartitionReassignments OffsetDelete DescribeClientQuotas AlterClientQuotas DescribeUserScramCredentials AlterUserScramCredentials Vote BeginQuorumEpoch EndQuorumEpoch DescribeQuorum AlterPartition UpdateFeatures Envelope FetchSnapshot DescribeCluster DescribeProducers BrokerRegistration BrokerHeartbeat UnregisterBroker DescribeTransactions ListTransactions AllocateProducerIds ConsumerGroupHeartbeat ConsumerGroupDescribe ControllerRegistration GetTelemetrySubscriptions PushTelemetry AssignReplicasToDirs ListConfigResources DescribeTopicPartitions ShareGroupHeartbeat ShareGroupDescribe ShareFetch ShareAcknowledge AddRaftVoter RemoveRaftVoter UpdateRaftVoter InitializeShareGroupState ReadShareGroupState WriteShareGroupState DeleteShareGroupState ReadShareGroupStateSummary StreamsGroupHeartbeat StreamsGroupDescribe DescribeShareGroupOffsets AlterShareGroupOffsets DeleteShareGroupOffsets StreamsGroupTopologyDescriptionUpdate UnregisterController
    )
}

/// The header of a request (`RequestHeader`, versions 1 and 2).
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct RequestHeader {
    pub api_key: ApiKey,
    pub api_version: i16,
    /// The id that the response echoes.
    pub correlation_id: i32,
    /// The client's `client.id`.
    pub client_id: Option<StrBytes>,
}

/// A decoded request with its header.
#[derive(Debug, Clone, PartialEq)]
pub struct DecodedRequest {
    pub header: RequestHeader,
    pub request: Request,
}

/// Decodes a frame, given without its length prefix. Records remain slices of the frame.
pub fn decode_request(frame: Bytes) -> Result<DecodedRequest, FrameError> {
    decode_request_in(frame, KafkaVersion::NEWEST)
}

/// Like [`decode_request`], but accepts only the APIs and versions of the given Kafka release.
///
/// # Errors
///
/// See [`decode_request`].
pub fn decode_request_in(frame: Bytes, release: KafkaVersion) -> Result<DecodedRequest, FrameError> {
    let mut body = frame;
    let header = decode_header(&mut body)?;
    let (key, version) = (header.api_key, header.api_version);
    let api = Api::of(key);
    let Some((min, max)) = api.versions_in(release).filter(|_| api.served) else {
        return Err(FrameError::NotServed(key));
    };
    if !(min..=max).contains(&version) {
        return Err(match key {
            ApiKey::ApiVersions => {
                FrameError::UnsupportedApiVersions { correlation_id: header.correlation_id }
            }
            _ => FrameError::UnsupportedVersion { key, version, min, max },
        });
    }
    let malformed = |reason| FrameError::Malformed { key, version, reason };
    limits::check(key, version, &body).map_err(|reason| malformed(reason.to_owned()))?;
    let request =
        Request::decode(key, &mut body, version).map_err(|error| malformed(format!("{error:#}")))?;
    Ok(DecodedRequest { header, request })
}

fn decode_header(bytes: &mut Bytes) -> Result<RequestHeader, FrameError> {
    const TRUNCATED: FrameError = FrameError::Header("truncated header");
    if bytes.len() < 8 {
        return Err(TRUNCATED);
    }
    let number = bytes.get_i16();
    let api_version = bytes.get_i16();
    let correlation_id = bytes.get_i32();
    let api = Api::by_number(number).ok_or(FrameError::UnknownApi(number))?;
    let len = bytes.try_get_i16().map_err(|_| TRUNCATED)?;
    let client_id = match usize::try_from(len) {
        Ok(len) if len <= bytes.len() => {
            let text = bytes.split_to(len);
            Some(
                StrBytes::from_utf8(text)
                    .map_err(|_| FrameError::Header("the client id is not valid UTF-8"))?,
            )
        }
        Ok(_) => return Err(TRUNCATED),
        Err(_) if len == -1 => None,
        Err(_) => return Err(FrameError::Header("the client id has a negative length")),
    };
    if api_version >= api.flexible {
        let mut rest = &bytes[..];
        skip_tagged_fields(&mut rest).ok_or(FrameError::Header("invalid tagged fields"))?;
        bytes.advance(bytes.len() - rest.len());
    }
    Ok(RequestHeader { api_key: api.key, api_version, correlation_id, client_id })
}

fn skip_tagged_fields(bytes: &mut &[u8]) -> Option<()> {
    for _ in 0..varint::read_unsigned(bytes)? {
        varint::read_unsigned(bytes)?;
        let len = varint::read_unsigned(bytes)? as usize;
        *bytes = bytes.get(len..)?;
    }
    Some(())
}

/// Returns the complete response frame for an ApiVersions request with an unsupported version. The
/// response uses version 0 and contains the error and the supported versions of ApiVersions, from
/// which the client picks one (KIP-511).
pub fn unsupported_api_versions(correlation_id: i32, release: KafkaVersion) -> Bytes {
    let response = ApiVersionsResponse::default()
        .with_error_code(ErrorCode::UnsupportedVersion.code())
        .with_api_keys(Api::of(ApiKey::ApiVersions).entry_in(release).into_iter().collect());
    encode_kind(ApiKey::ApiVersions, 0, correlation_id, &ResponseKind::ApiVersions(response))
        .expect("version 0 has both fields")
}

/// An error from encoding a message: either a field is set that the version does not support, or
/// the version does not exist.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("cannot encode {} v{version}: {reason}", Api::of(*.key).name)]
pub struct EncodeError {
    pub key: ApiKey,
    pub version: i16,
    pub reason: String,
}

/// Encodes a response frame, including its length prefix, as slices to write in order. Records are
/// shared, not copied.
pub fn encode_response(
    key: ApiKey,
    version: i16,
    correlation_id: i32,
    response: &Response,
) -> Result<Vec<Bytes>, EncodeError> {
    match response {
        Response::Fetch(fetch) => Ok(fetch.encode_frame(version, correlation_id)),
        Response::Other(kind) => encode_kind(key, version, correlation_id, kind).map(|frame| vec![frame]),
    }
}

fn encode_kind(
    key: ApiKey,
    version: i16,
    correlation_id: i32,
    kind: &ResponseKind,
) -> Result<Bytes, EncodeError> {
    let mut out = BytesMut::with_capacity(256);
    put_response_header(&mut out, key, version, correlation_id);
    kind.encode(&mut out, version).map_err(|error| encode_error(key, version, &error))?;
    Ok(finish_frame(out, 0))
}

fn encode_error(key: ApiKey, version: i16, error: &impl std::fmt::Display) -> EncodeError {
    EncodeError { key, version, reason: format!("{error:#}") }
}

/// Encodes a request frame, including its length prefix, for klamm's own clients.
pub fn encode_request(header: &RequestHeader, request: &Request) -> Result<Bytes, EncodeError> {
    let (key, version) = (header.api_key, header.api_version);
    let mut out = BytesMut::with_capacity(256);
    out.put_i32(0);
    out.put_i16(key as i16);
    out.put_i16(version);
    out.put_i32(header.correlation_id);
    match &header.client_id {
        None => out.put_i16(-1),
        Some(id) => {
            let len = i16::try_from(id.len()).map_err(|error| encode_error(key, version, &error))?;
            out.put_i16(len);
            out.put_slice(id.as_bytes());
        }
    }
    if version >= Api::of(key).flexible {
        out.put_u8(0);
    }
    request.encode(&mut out, version).map_err(|error| encode_error(key, version, &error))?;
    Ok(finish_frame(out, 0))
}

/// Decodes a response frame, given without its length prefix, for klamm's own clients. Returns the
/// correlation id and the body.
#[cfg(feature = "client")]
pub fn decode_response(key: ApiKey, version: i16, frame: Bytes) -> Result<(i32, ResponseKind), FrameError> {
    let (correlation_id, mut body) = split_response(key, version, frame)?;
    let response = ResponseKind::decode(key, &mut body, version)
        .map_err(|error| FrameError::MalformedResponse { key, version, reason: format!("{error:#}") })?;
    Ok((correlation_id, response))
}

/// Splits a response frame, given without its length prefix, into the correlation id and the body.
/// Validates the sizes in the body ([`limits`]), so that it is safe to decode.
#[cfg(feature = "client")]
pub fn split_response(key: ApiKey, version: i16, frame: Bytes) -> Result<(i32, Bytes), FrameError> {
    let malformed = |reason: &str| FrameError::MalformedResponse { key, version, reason: reason.to_owned() };
    let mut body = frame;
    let correlation_id = body.try_get_i32().map_err(|_| malformed("truncated header"))?;
    if version >= Api::of(key).flexible && key != ApiKey::ApiVersions {
        let mut rest = &body[..];
        skip_tagged_fields(&mut rest).ok_or_else(|| malformed("invalid tagged fields in the header"))?;
        body.advance(body.len() - rest.len());
    }
    limits::check_response(key, version, &body).map_err(malformed)?;
    Ok((correlation_id, body))
}

#[cfg(test)]
mod tests {
    use crate::messages::{ApiVersionsRequest, MetadataRequest, RequestHeader as KpHeader};
    use kafka_protocol::protocol::{Decodable, Encodable};

    use super::*;

    #[test]
    fn request_encoding_matches_kafka_protocol_and_round_trips() {
        for version in 0..=13 {
            let request = Request::Metadata(MetadataRequest::default());
            let header = RequestHeader {
                api_key: ApiKey::Metadata,
                api_version: version,
                correlation_id: 77,
                client_id: Some("me".to_owned().into()),
            };
            let ours = encode_request(&header, &request).unwrap();
            let mut theirs = BytesMut::new();
            KpHeader::default()
                .with_request_api_key(ApiKey::Metadata as i16)
                .with_request_api_version(version)
                .with_correlation_id(77)
                .with_client_id(Some("me".to_owned().into()))
                .encode(&mut theirs, crate::messages::request_header_version(ApiKey::Metadata, version))
                .unwrap();
            request.encode(&mut theirs, version).unwrap();
            assert_eq!(ours[4..], theirs[..], "v{version}");
            let decoded = decode_request(ours.slice(4..)).unwrap();
            assert_eq!(decoded, DecodedRequest { header, request });
        }
    }

    #[test]
    fn unsupported_api_versions_request_gets_v0_response() {
        let frame = Bytes::from_static(b"\x00\x12\x00\x63\x00\x00\x00\x07\xff\xff\x00");
        assert_eq!(decode_request(frame), Err(FrameError::UnsupportedApiVersions { correlation_id: 7 }));
        let answer = unsupported_api_versions(7, KafkaVersion::NEWEST);
        let (correlation_id, response) = decode_response(ApiKey::ApiVersions, 0, answer.slice(4..)).unwrap();
        assert_eq!(correlation_id, 7);
        let ResponseKind::ApiVersions(response) = response else { panic!("{response:?}") };
        assert_eq!(response.error_code, ErrorCode::UnsupportedVersion.code());
        assert_eq!(response.api_keys, vec![Api::of(ApiKey::ApiVersions).entry()]);
    }

    #[test]
    fn invalid_request_frames_are_rejected() {
        let whole = encode_request(
            &RequestHeader {
                api_key: ApiKey::ApiVersions,
                api_version: 3,
                correlation_id: 1,
                client_id: Some("client".to_owned().into()),
            },
            &Request::ApiVersions(ApiVersionsRequest::default()),
        )
        .unwrap()
        .slice(4..);
        decode_request(whole.clone()).unwrap();
        for len in 0..whole.len() {
            decode_request(whole.slice(..len)).unwrap_err();
        }
        let error = |bytes: &'static [u8]| decode_request(Bytes::from_static(bytes)).unwrap_err();
        assert_eq!(error(b"\x03\xe8\0\0\0\0\0\0\0\0"), FrameError::UnknownApi(1000));
        assert_eq!(error(b"\xff\xff\0\0\0\0\0\0\0\0"), FrameError::UnknownApi(-1));
        assert_eq!(error(b"\0\x3a\0\0\0\0\0\0\xff\xff\0"), FrameError::NotServed(ApiKey::Envelope));
        let unsupported =
            FrameError::UnsupportedVersion { key: ApiKey::Produce, version: 2, min: 3, max: 13 };
        assert_eq!(error(b"\0\0\0\x02\0\0\0\0\xff\xff"), unsupported);
        assert_eq!(unsupported.to_string(), "unsupported Produce version 2 (supported: 3 to 13)");
    }

    #[test]
    fn api_versions_response_always_uses_header_v0() {
        let kind = ResponseKind::ApiVersions(ApiVersionsResponse::default());
        let frame = encode_response(ApiKey::ApiVersions, 4, 9, &kind.into()).unwrap().remove(0);
        let mut body = frame.slice(8..);
        ApiVersionsResponse::decode(&mut body, 4).unwrap();
        assert!(body.is_empty());
    }
}
