//! The keys of Kafka's APIs.

/// Calls a macro with the table of all APIs: each one's name, key, request and response.
#[macro_export]
macro_rules! with_apis {
    ($consumer:ident) => {
        $consumer! {
            Produce 0 ProduceRequest ProduceResponse;
            Fetch 1 FetchRequest FetchResponse;
            ListOffsets 2 ListOffsetsRequest ListOffsetsResponse;
            Metadata 3 MetadataRequest MetadataResponse;
            OffsetCommit 8 OffsetCommitRequest OffsetCommitResponse;
            OffsetFetch 9 OffsetFetchRequest OffsetFetchResponse;
            FindCoordinator 10 FindCoordinatorRequest FindCoordinatorResponse;
            JoinGroup 11 JoinGroupRequest JoinGroupResponse;
            Heartbeat 12 HeartbeatRequest HeartbeatResponse;
            LeaveGroup 13 LeaveGroupRequest LeaveGroupResponse;
            SyncGroup 14 SyncGroupRequest SyncGroupResponse;
            DescribeGroups 15 DescribeGroupsRequest DescribeGroupsResponse;
            ListGroups 16 ListGroupsRequest ListGroupsResponse;
            SaslHandshake 17 SaslHandshakeRequest SaslHandshakeResponse;
            ApiVersions 18 ApiVersionsRequest ApiVersionsResponse;
            CreateTopics 19 CreateTopicsRequest CreateTopicsResponse;
            DeleteTopics 20 DeleteTopicsRequest DeleteTopicsResponse;
            DeleteRecords 21 DeleteRecordsRequest DeleteRecordsResponse;
            InitProducerId 22 InitProducerIdRequest InitProducerIdResponse;
            OffsetForLeaderEpoch 23 OffsetForLeaderEpochRequest OffsetForLeaderEpochResponse;
            AddPartitionsToTxn 24 AddPartitionsToTxnRequest AddPartitionsToTxnResponse;
            AddOffsetsToTxn 25 AddOffsetsToTxnRequest AddOffsetsToTxnResponse;
            EndTxn 26 EndTxnRequest EndTxnResponse;
            WriteTxnMarkers 27 WriteTxnMarkersRequest WriteTxnMarkersResponse;
            TxnOffsetCommit 28 TxnOffsetCommitRequest TxnOffsetCommitResponse;
            DescribeAcls 29 DescribeAclsRequest DescribeAclsResponse;
            CreateAcls 30 CreateAclsRequest CreateAclsResponse;
            DeleteAcls 31 DeleteAclsRequest DeleteAclsResponse;
            DescribeConfigs 32 DescribeConfigsRequest DescribeConfigsResponse;
            AlterConfigs 33 AlterConfigsRequest AlterConfigsResponse;
            AlterReplicaLogDirs 34 AlterReplicaLogDirsRequest AlterReplicaLogDirsResponse;
            DescribeLogDirs 35 DescribeLogDirsRequest DescribeLogDirsResponse;
            SaslAuthenticate 36 SaslAuthenticateRequest SaslAuthenticateResponse;
            CreatePartitions 37 CreatePartitionsRequest CreatePartitionsResponse;
            CreateDelegationToken 38 CreateDelegationTokenRequest CreateDelegationTokenResponse;
            RenewDelegationToken 39 RenewDelegationTokenRequest RenewDelegationTokenResponse;
            ExpireDelegationToken 40 ExpireDelegationTokenRequest ExpireDelegationTokenResponse;
            DescribeDelegationToken 41 DescribeDelegationTokenRequest DescribeDelegationTokenResponse;
            DeleteGroups 42 DeleteGroupsRequest DeleteGroupsResponse;
            ElectLeaders 43 ElectLeadersRequest ElectLeadersResponse;
            IncrementalAlterConfigs 44 IncrementalAlterConfigsRequest IncrementalAlterConfigsResponse;
            AlterPartitionReassignments 45 AlterPartitionReassignmentsRequest AlterPartitionReassignmentsResponse;
            ListPartitionReassignments 46 ListPartitionReassignmentsRequest ListPartitionReassignmentsResponse;
            OffsetDelete 47 OffsetDeleteRequest OffsetDeleteResponse;
            DescribeClientQuotas 48 DescribeClientQuotasRequest DescribeClientQuotasResponse;
            AlterClientQuotas 49 AlterClientQuotasRequest AlterClientQuotasResponse;
            DescribeUserScramCredentials 50 DescribeUserScramCredentialsRequest DescribeUserScramCredentialsResponse;
            AlterUserScramCredentials 51 AlterUserScramCredentialsRequest AlterUserScramCredentialsResponse;
            Vote 52 VoteRequest VoteResponse;
            BeginQuorumEpoch 53 BeginQuorumEpochRequest BeginQuorumEpochResponse;
            EndQuorumEpoch 54 EndQuorumEpochRequest EndQuorumEpochResponse;
            DescribeQuorum 55 DescribeQuorumRequest DescribeQuorumResponse;
            AlterPartition 56 AlterPartitionRequest AlterPartitionResponse;
            UpdateFeatures 57 UpdateFeaturesRequest UpdateFeaturesResponse;
            Envelope 58 EnvelopeRequest EnvelopeResponse;
            FetchSnapshot 59 FetchSnapshotRequest FetchSnapshotResponse;
            DescribeCluster 60 DescribeClusterRequest DescribeClusterResponse;
            DescribeProducers 61 DescribeProducersRequest DescribeProducersResponse;
            BrokerRegistration 62 BrokerRegistrationRequest BrokerRegistrationResponse;
            BrokerHeartbeat 63 BrokerHeartbeatRequest BrokerHeartbeatResponse;
            UnregisterBroker 64 UnregisterBrokerRequest UnregisterBrokerResponse;
            DescribeTransactions 65 DescribeTransactionsRequest DescribeTransactionsResponse;
            ListTransactions 66 ListTransactionsRequest ListTransactionsResponse;
            AllocateProducerIds 67 AllocateProducerIdsRequest AllocateProducerIdsResponse;
            ConsumerGroupHeartbeat 68 ConsumerGroupHeartbeatRequest ConsumerGroupHeartbeatResponse;
            ConsumerGroupDescribe 69 ConsumerGroupDescribeRequest ConsumerGroupDescribeResponse;
            ControllerRegistration 70 ControllerRegistrationRequest ControllerRegistrationResponse;
            GetTelemetrySubscriptions 71 GetTelemetrySubscriptionsRequest GetTelemetrySubscriptionsResponse;
            PushTelemetry 72 PushTelemetryRequest PushTelemetryResponse;
            AssignReplicasToDirs 73 AssignReplicasToDirsRequest AssignReplicasToDirsResponse;
            ListConfigResources 74 ListConfigResourcesRequest ListConfigResourcesResponse;
            DescribeTopicPartitions 75 DescribeTopicPartitionsRequest DescribeTopicPartitionsResponse;
            ShareGroupHeartbeat 76 ShareGroupHeartbeatRequest ShareGroupHeartbeatResponse;
            ShareGroupDescribe 77 ShareGroupDescribeRequest ShareGroupDescribeResponse;
            ShareFetch 78 ShareFetchRequest ShareFetchResponse;
            ShareAcknowledge 79 ShareAcknowledgeRequest ShareAcknowledgeResponse;
            AddRaftVoter 80 AddRaftVoterRequest AddRaftVoterResponse;
            RemoveRaftVoter 81 RemoveRaftVoterRequest RemoveRaftVoterResponse;
            UpdateRaftVoter 82 UpdateRaftVoterRequest UpdateRaftVoterResponse;
            InitializeShareGroupState 83 InitializeShareGroupStateRequest InitializeShareGroupStateResponse;
            ReadShareGroupState 84 ReadShareGroupStateRequest ReadShareGroupStateResponse;
            WriteShareGroupState 85 WriteShareGroupStateRequest WriteShareGroupStateResponse;
            DeleteShareGroupState 86 DeleteShareGroupStateRequest DeleteShareGroupStateResponse;
            ReadShareGroupStateSummary 87 ReadShareGroupStateSummaryRequest ReadShareGroupStateSummaryResponse;
            StreamsGroupHeartbeat 88 StreamsGroupHeartbeatRequest StreamsGroupHeartbeatResponse;
            StreamsGroupDescribe 89 StreamsGroupDescribeRequest StreamsGroupDescribeResponse;
            DescribeShareGroupOffsets 90 DescribeShareGroupOffsetsRequest DescribeShareGroupOffsetsResponse;
            AlterShareGroupOffsets 91 AlterShareGroupOffsetsRequest AlterShareGroupOffsetsResponse;
            DeleteShareGroupOffsets 92 DeleteShareGroupOffsetsRequest DeleteShareGroupOffsetsResponse;
            StreamsGroupTopologyDescriptionUpdate 93 StreamsGroupTopologyDescriptionUpdateRequest StreamsGroupTopologyDescriptionUpdateResponse;
            UnregisterController 94 UnregisterControllerRequest UnregisterControllerResponse;
        }
    };
}

macro_rules! api_keys {
    ($($api:ident $key:literal $request:ident $response:ident;)*) => {
        /// A Kafka API key, which identifies the type of a request.
        #[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
        #[repr(i16)]
        #[expect(missing_docs, reason = "the variants have Kafka's names")]
        pub enum ApiKey {
            $($api = $key,)*
        }

        impl TryFrom<i16> for ApiKey {
            type Error = ();

            fn try_from(number: i16) -> Result<Self, ()> {
                match number {
                    $($key => Ok(Self::$api),)*
                    _ => Err(()),
                }
            }
        }
    };
}

with_apis!(api_keys);

#[cfg(feature = "kafka-protocol")]
impl From<kafka_protocol::messages::ApiKey> for ApiKey {
    fn from(key: kafka_protocol::messages::ApiKey) -> Self {
        Self::try_from(key as i16).expect("every API of kafka-protocol is listed here")
    }
}
