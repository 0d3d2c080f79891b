//! Enums over the requests, responses and keys of all APIs. `kafka-protocol` has equivalent types,
//! but lacks some APIs.

use bytes::{Bytes, BytesMut};
use kafka_protocol::protocol::{Decodable, Encodable, HeaderVersion, Message, Request, VersionRange};

use super::schemas as messages;

macro_rules! kinds {
    ($($api:ident $request:ident $response:ident;)*) => {
        /// A Kafka API key, which identifies the type of a request.
        #[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
        #[repr(i16)]
        #[expect(missing_docs, reason = "the variants have Kafka's names")]
        pub enum ApiKey {
            $($api = <messages::$request as Request>::KEY,)*
        }

        impl TryFrom<i16> for ApiKey {
            type Error = ();

            fn try_from(number: i16) -> Result<Self, ()> {
                match number {
                    $(<messages::$request as Request>::KEY => Ok(Self::$api),)*
                    _ => Err(()),
                }
            }
        }

        impl From<kafka_protocol::messages::ApiKey> for ApiKey {
            fn from(key: kafka_protocol::messages::ApiKey) -> Self {
                Self::try_from(key as i16).expect("every API of kafka-protocol is listed here")
            }
        }

        impl ApiKey {
            /// Returns the request header version for a version of this API.
            pub fn request_header_version(self, version: i16) -> i16 {
                match self { $(Self::$api => messages::$request::header_version(version),)* }
            }

            /// Returns the response header version for a version of this API.
            pub fn response_header_version(self, version: i16) -> i16 {
                match self { $(Self::$api => messages::$response::header_version(version),)* }
            }
        }

        /// A request body, tagged by its API key.
        #[derive(Debug, PartialEq)]
        #[expect(missing_docs, reason = "the variants have Kafka's names")]
        pub enum RequestKind {
            $($api(messages::$request),)*
        }

        // Not derived, because a derived `clone` is inline, so every crate that calls it would
        // compile the `clone` of every message.
        impl Clone for RequestKind {
            fn clone(&self) -> Self {
                match self { $(Self::$api(request) => Self::$api(request.clone()),)* }
            }
        }

        /// A response body, tagged by its API key.
        #[derive(Debug, PartialEq)]
        #[expect(missing_docs, reason = "the variants have Kafka's names")]
        pub enum ResponseKind {
            $($api(messages::$response),)*
        }

        // Not derived, because a derived `clone` is inline, so every crate that calls it would
        // compile the `clone` of every message.
        impl Clone for ResponseKind {
            fn clone(&self) -> Self {
                match self { $(Self::$api(response) => Self::$api(response.clone()),)* }
            }
        }

        impl RequestKind {
            /// Appends the body, encoded in `version`.
            ///
            /// # Errors
            ///
            /// Returns an error if the version does not exist, or if a field is set that it does
            /// not support.
            pub fn encode(&self, out: &mut BytesMut, version: i16) -> anyhow::Result<()> {
                match self { $(Self::$api(request) => request.encode(out, version),)* }
            }

            /// Decodes a body in `version`, and leaves the remaining bytes.
            ///
            /// # Errors
            ///
            /// Returns an error if the version does not exist or the bytes are not a valid body.
            pub fn decode(key: ApiKey, bytes: &mut Bytes, version: i16) -> anyhow::Result<Self> {
                match key {
                    $(ApiKey::$api => Decodable::decode(bytes, version).map(Self::$api),)*
                }
            }
        }

        impl ResponseKind {
            /// Like [`RequestKind::encode`], for a response.
            ///
            /// # Errors
            ///
            /// See [`RequestKind::encode`].
            pub fn encode(&self, out: &mut BytesMut, version: i16) -> anyhow::Result<()> {
                match self { $(Self::$api(response) => response.encode(out, version),)* }
            }

            /// Like [`RequestKind::decode`], for a response.
            ///
            /// # Errors
            ///
            /// See [`RequestKind::decode`].
            #[cfg(feature = "client")]
            pub fn decode(key: ApiKey, bytes: &mut Bytes, version: i16) -> anyhow::Result<Self> {
                match key {
                    $(ApiKey::$api => Decodable::decode(bytes, version).map(Self::$api),)*
                }
            }
        }

        /// Returns the versions of a request for which there is a schema.
        pub const fn known_versions(key: ApiKey) -> VersionRange {
            match key { $(ApiKey::$api => <messages::$request as Message>::VERSIONS,)* }
        }

        $(impl From<messages::$request> for RequestKind {
            fn from(request: messages::$request) -> Self {
                Self::$api(request)
            }
        }

        impl From<messages::$response> for ResponseKind {
            fn from(response: messages::$response) -> Self {
                Self::$api(response)
            }
        })*
    };
}

kinds! {
    Produce ProduceRequest ProduceResponse;
    Fetch FetchRequest FetchResponse;
    ListOffsets ListOffsetsRequest ListOffsetsResponse;
    Metadata MetadataRequest MetadataResponse;
    OffsetCommit OffsetCommitRequest OffsetCommitResponse;
    OffsetFetch OffsetFetchRequest OffsetFetchResponse;
    FindCoordinator FindCoordinatorRequest FindCoordinatorResponse;
    JoinGroup JoinGroupRequest JoinGroupResponse;
    Heartbeat HeartbeatRequest HeartbeatResponse;
    LeaveGroup LeaveGroupRequest LeaveGroupResponse;
    SyncGroup SyncGroupRequest SyncGroupResponse;
    DescribeGroups DescribeGroupsRequest DescribeGroupsResponse;
    ListGroups ListGroupsRequest ListGroupsResponse;
    SaslHandshake SaslHandshakeRequest SaslHandshakeResponse;
    ApiVersions ApiVersionsRequest ApiVersionsResponse;
    CreateTopics CreateTopicsRequest CreateTopicsResponse;
    DeleteTopics DeleteTopicsRequest DeleteTopicsResponse;
    DeleteRecords DeleteRecordsRequest DeleteRecordsResponse;
    InitProducerId InitProducerIdRequest InitProducerIdResponse;
    OffsetForLeaderEpoch OffsetForLeaderEpochRequest OffsetForLeaderEpochResponse;
    AddPartitionsToTxn AddPartitionsToTxnRequest AddPartitionsToTxnResponse;
    AddOffsetsToTxn AddOffsetsToTxnRequest AddOffsetsToTxnResponse;
    EndTxn EndTxnRequest EndTxnResponse;
    WriteTxnMarkers WriteTxnMarkersRequest WriteTxnMarkersResponse;
    TxnOffsetCommit TxnOffsetCommitRequest TxnOffsetCommitResponse;
    DescribeAcls DescribeAclsRequest DescribeAclsResponse;
    CreateAcls CreateAclsRequest CreateAclsResponse;
    DeleteAcls DeleteAclsRequest DeleteAclsResponse;
    DescribeConfigs DescribeConfigsRequest DescribeConfigsResponse;
    AlterConfigs AlterConfigsRequest AlterConfigsResponse;
    AlterReplicaLogDirs AlterReplicaLogDirsRequest AlterReplicaLogDirsResponse;
    DescribeLogDirs DescribeLogDirsRequest DescribeLogDirsResponse;
    SaslAuthenticate SaslAuthenticateRequest SaslAuthenticateResponse;
    CreatePartitions CreatePartitionsRequest CreatePartitionsResponse;
    CreateDelegationToken CreateDelegationTokenRequest CreateDelegationTokenResponse;
    RenewDelegationToken RenewDelegationTokenRequest RenewDelegationTokenResponse;
    ExpireDelegationToken ExpireDelegationTokenRequest ExpireDelegationTokenResponse;
    DescribeDelegationToken DescribeDelegationTokenRequest DescribeDelegationTokenResponse;
    DeleteGroups DeleteGroupsRequest DeleteGroupsResponse;
    ElectLeaders ElectLeadersRequest ElectLeadersResponse;
    IncrementalAlterConfigs IncrementalAlterConfigsRequest IncrementalAlterConfigsResponse;
    AlterPartitionReassignments AlterPartitionReassignmentsRequest AlterPartitionReassignmentsResponse;
    ListPartitionReassignments ListPartitionReassignmentsRequest ListPartitionReassignmentsResponse;
    OffsetDelete OffsetDeleteRequest OffsetDeleteResponse;
    DescribeClientQuotas DescribeClientQuotasRequest DescribeClientQuotasResponse;
    AlterClientQuotas AlterClientQuotasRequest AlterClientQuotasResponse;
    DescribeUserScramCredentials DescribeUserScramCredentialsRequest DescribeUserScramCredentialsResponse;
    AlterUserScramCredentials AlterUserScramCredentialsRequest AlterUserScramCredentialsResponse;
    Vote VoteRequest VoteResponse;
    BeginQuorumEpoch BeginQuorumEpochRequest BeginQuorumEpochResponse;
    EndQuorumEpoch EndQuorumEpochRequest EndQuorumEpochResponse;
    DescribeQuorum DescribeQuorumRequest DescribeQuorumResponse;
    AlterPartition AlterPartitionRequest AlterPartitionResponse;
    UpdateFeatures UpdateFeaturesRequest UpdateFeaturesResponse;
    Envelope EnvelopeRequest EnvelopeResponse;
    FetchSnapshot FetchSnapshotRequest FetchSnapshotResponse;
    DescribeCluster DescribeClusterRequest DescribeClusterResponse;
    DescribeProducers DescribeProducersRequest DescribeProducersResponse;
    BrokerRegistration BrokerRegistrationRequest BrokerRegistrationResponse;
    BrokerHeartbeat BrokerHeartbeatRequest BrokerHeartbeatResponse;
    UnregisterBroker UnregisterBrokerRequest UnregisterBrokerResponse;
    DescribeTransactions DescribeTransactionsRequest DescribeTransactionsResponse;
    ListTransactions ListTransactionsRequest ListTransactionsResponse;
    AllocateProducerIds AllocateProducerIdsRequest AllocateProducerIdsResponse;
    ConsumerGroupHeartbeat ConsumerGroupHeartbeatRequest ConsumerGroupHeartbeatResponse;
    ConsumerGroupDescribe ConsumerGroupDescribeRequest ConsumerGroupDescribeResponse;
    ControllerRegistration ControllerRegistrationRequest ControllerRegistrationResponse;
    GetTelemetrySubscriptions GetTelemetrySubscriptionsRequest GetTelemetrySubscriptionsResponse;
    PushTelemetry PushTelemetryRequest PushTelemetryResponse;
    AssignReplicasToDirs AssignReplicasToDirsRequest AssignReplicasToDirsResponse;
    ListConfigResources ListConfigResourcesRequest ListConfigResourcesResponse;
    DescribeTopicPartitions DescribeTopicPartitionsRequest DescribeTopicPartitionsResponse;
    ShareGroupHeartbeat ShareGroupHeartbeatRequest ShareGroupHeartbeatResponse;
    ShareGroupDescribe ShareGroupDescribeRequest ShareGroupDescribeResponse;
    ShareFetch ShareFetchRequest ShareFetchResponse;
    ShareAcknowledge ShareAcknowledgeRequest ShareAcknowledgeResponse;
    AddRaftVoter AddRaftVoterRequest AddRaftVoterResponse;
    RemoveRaftVoter RemoveRaftVoterRequest RemoveRaftVoterResponse;
    UpdateRaftVoter UpdateRaftVoterRequest UpdateRaftVoterResponse;
    InitializeShareGroupState InitializeShareGroupStateRequest InitializeShareGroupStateResponse;
    ReadShareGroupState ReadShareGroupStateRequest ReadShareGroupStateResponse;
    WriteShareGroupState WriteShareGroupStateRequest WriteShareGroupStateResponse;
    DeleteShareGroupState DeleteShareGroupStateRequest DeleteShareGroupStateResponse;
    ReadShareGroupStateSummary ReadShareGroupStateSummaryRequest ReadShareGroupStateSummaryResponse;
    StreamsGroupHeartbeat StreamsGroupHeartbeatRequest StreamsGroupHeartbeatResponse;
    StreamsGroupDescribe StreamsGroupDescribeRequest StreamsGroupDescribeResponse;
    DescribeShareGroupOffsets DescribeShareGroupOffsetsRequest DescribeShareGroupOffsetsResponse;
    AlterShareGroupOffsets AlterShareGroupOffsetsRequest AlterShareGroupOffsetsResponse;
    DeleteShareGroupOffsets DeleteShareGroupOffsetsRequest DeleteShareGroupOffsetsResponse;
    StreamsGroupTopologyDescriptionUpdate StreamsGroupTopologyDescriptionUpdateRequest StreamsGroupTopologyDescriptionUpdateResponse;
    UnregisterController UnregisterControllerRequest UnregisterControllerResponse;
}

#[cfg(test)]
mod tests {
    use super::ApiKey;

    #[test]
    fn every_kafka_protocol_api_key_is_listed() {
        for number in 0..1000 {
            if let Ok(theirs) = kafka_protocol::messages::ApiKey::try_from(number) {
                assert_eq!(ApiKey::from(theirs) as i16, number);
            }
        }
    }
}
