//! The error codes of each response.

// Written by `cargo xtask codegen`; changes belong there.

use super::ResponseKind;

impl ResponseKind {
    /// Returns the error codes at all levels of the response, in the order of its fields.
    /// They include 0, which is success.
    pub fn error_codes(&self) -> Vec<i16> {
        let mut codes = Vec::new();
        match self {
            Self::AddOffsetsToTxn(response) => {
                codes.push(response.error_code);
            }
            Self::AddPartitionsToTxn(response) => {
                codes.push(response.error_code);
                for entry in &response.results_by_transaction {
                    for entry in &entry.topic_results {
                        for entry in &entry.results_by_partition {
                            codes.push(entry.partition_error_code);
                        }
                    }
                }
                for entry in &response.results_by_topic_v3_and_below {
                    for entry in &entry.results_by_partition {
                        codes.push(entry.partition_error_code);
                    }
                }
            }
            Self::AddRaftVoter(response) => {
                codes.push(response.error_code);
            }
            Self::AllocateProducerIds(response) => {
                codes.push(response.error_code);
            }
            Self::AlterClientQuotas(response) => {
                for entry in &response.entries {
                    codes.push(entry.error_code);
                }
            }
            Self::AlterConfigs(response) => {
                for entry in &response.responses {
                    codes.push(entry.error_code);
                }
            }
            Self::AlterPartitionReassignments(response) => {
                codes.push(response.error_code);
                for entry in &response.responses {
                    for entry in &entry.partitions {
                        codes.push(entry.error_code);
                    }
                }
            }
            Self::AlterPartition(response) => {
                codes.push(response.error_code);
                for entry in &response.topics {
                    for entry in &entry.partitions {
                        codes.push(entry.error_code);
                    }
                }
            }
            Self::AlterReplicaLogDirs(response) => {
                for entry in &response.results {
                    for entry in &entry.partitions {
                        codes.push(entry.error_code);
                    }
                }
            }
            Self::AlterShareGroupOffsets(response) => {
                codes.push(response.error_code);
                for entry in &response.responses {
                    for entry in &entry.partitions {
                        codes.push(entry.error_code);
                    }
                }
            }
            Self::AlterUserScramCredentials(response) => {
                for entry in &response.results {
                    codes.push(entry.error_code);
                }
            }
            Self::ApiVersions(response) => {
                codes.push(response.error_code);
            }
            Self::AssignReplicasToDirs(response) => {
                codes.push(response.error_code);
                for entry in &response.directories {
                    for entry in &entry.topics {
                        for entry in &entry.partitions {
                            codes.push(entry.error_code);
                        }
                    }
                }
            }
            Self::BeginQuorumEpoch(response) => {
                codes.push(response.error_code);
                for entry in &response.topics {
                    for entry in &entry.partitions {
                        codes.push(entry.error_code);
                    }
                }
            }
            Self::BrokerHeartbeat(response) => {
                codes.push(response.error_code);
            }
            Self::BrokerRegistration(response) => {
                codes.push(response.error_code);
            }
            Self::ConsumerGroupDescribe(response) => {
                for entry in &response.groups {
                    codes.push(entry.error_code);
                }
            }
            Self::ConsumerGroupHeartbeat(response) => {
                codes.push(response.error_code);
            }
            Self::ControllerRegistration(response) => {
                codes.push(response.error_code);
            }
            Self::CreateAcls(response) => {
                for entry in &response.results {
                    codes.push(entry.error_code);
                }
            }
            Self::CreateDelegationToken(response) => {
                codes.push(response.error_code);
            }
            Self::CreatePartitions(response) => {
                for entry in &response.results {
                    codes.push(entry.error_code);
                }
            }
            Self::CreateTopics(response) => {
                for entry in &response.topics {
                    codes.push(entry.error_code);
                    codes.push(entry.topic_config_error_code);
                }
            }
            Self::DeleteAcls(response) => {
                for entry in &response.filter_results {
                    codes.push(entry.error_code);
                    for entry in &entry.matching_acls {
                        codes.push(entry.error_code);
                    }
                }
            }
            Self::DeleteGroups(response) => {
                for entry in &response.results {
                    codes.push(entry.error_code);
                }
            }
            Self::DeleteRecords(response) => {
                for entry in &response.topics {
                    for entry in &entry.partitions {
                        codes.push(entry.error_code);
                    }
                }
            }
            Self::DeleteShareGroupOffsets(response) => {
                codes.push(response.error_code);
                for entry in &response.responses {
                    codes.push(entry.error_code);
                }
            }
            Self::DeleteShareGroupState(response) => {
                for entry in &response.results {
                    for entry in &entry.partitions {
                        codes.push(entry.error_code);
                    }
                }
            }
            Self::DeleteTopics(response) => {
                for entry in &response.responses {
                    codes.push(entry.error_code);
                }
            }
            Self::DescribeAcls(response) => {
                codes.push(response.error_code);
            }
            Self::DescribeClientQuotas(response) => {
                codes.push(response.error_code);
            }
            Self::DescribeCluster(response) => {
                codes.push(response.error_code);
            }
            Self::DescribeConfigs(response) => {
                for entry in &response.results {
                    codes.push(entry.error_code);
                }
            }
            Self::DescribeDelegationToken(response) => {
                codes.push(response.error_code);
            }
            Self::DescribeGroups(response) => {
                for entry in &response.groups {
                    codes.push(entry.error_code);
                }
            }
            Self::DescribeLogDirs(response) => {
                codes.push(response.error_code);
                for entry in &response.results {
                    codes.push(entry.error_code);
                }
            }
            Self::DescribeProducers(response) => {
                for entry in &response.topics {
                    for entry in &entry.partitions {
                        codes.push(entry.error_code);
                    }
                }
            }
            Self::DescribeQuorum(response) => {
                codes.push(response.error_code);
                for entry in &response.topics {
                    for entry in &entry.partitions {
                        codes.push(entry.error_code);
                    }
                }
            }
            Self::DescribeShareGroupOffsets(response) => {
                for entry in &response.groups {
                    for entry in &entry.topics {
                        for entry in &entry.partitions {
                            codes.push(entry.error_code);
                        }
                    }
                    codes.push(entry.error_code);
                }
            }
            Self::DescribeTopicPartitions(response) => {
                for entry in &response.topics {
                    codes.push(entry.error_code);
                    for entry in &entry.partitions {
                        codes.push(entry.error_code);
                    }
                }
            }
            Self::DescribeTransactions(response) => {
                for entry in &response.transaction_states {
                    codes.push(entry.error_code);
                }
            }
            Self::DescribeUserScramCredentials(response) => {
                codes.push(response.error_code);
                for entry in &response.results {
                    codes.push(entry.error_code);
                }
            }
            Self::ElectLeaders(response) => {
                codes.push(response.error_code);
                for entry in &response.replica_election_results {
                    for entry in &entry.partition_result {
                        codes.push(entry.error_code);
                    }
                }
            }
            Self::EndQuorumEpoch(response) => {
                codes.push(response.error_code);
                for entry in &response.topics {
                    for entry in &entry.partitions {
                        codes.push(entry.error_code);
                    }
                }
            }
            Self::EndTxn(response) => {
                codes.push(response.error_code);
            }
            Self::Envelope(response) => {
                codes.push(response.error_code);
            }
            Self::ExpireDelegationToken(response) => {
                codes.push(response.error_code);
            }
            Self::Fetch(response) => {
                codes.push(response.error_code);
                for entry in &response.responses {
                    for entry in &entry.partitions {
                        codes.push(entry.error_code);
                    }
                }
            }
            Self::FetchSnapshot(response) => {
                codes.push(response.error_code);
                for entry in &response.topics {
                    for entry in &entry.partitions {
                        codes.push(entry.error_code);
                    }
                }
            }
            Self::FindCoordinator(response) => {
                codes.push(response.error_code);
                for entry in &response.coordinators {
                    codes.push(entry.error_code);
                }
            }
            Self::GetTelemetrySubscriptions(response) => {
                codes.push(response.error_code);
            }
            Self::Heartbeat(response) => {
                codes.push(response.error_code);
            }
            Self::IncrementalAlterConfigs(response) => {
                for entry in &response.responses {
                    codes.push(entry.error_code);
                }
            }
            Self::InitProducerId(response) => {
                codes.push(response.error_code);
            }
            Self::InitializeShareGroupState(response) => {
                for entry in &response.results {
                    for entry in &entry.partitions {
                        codes.push(entry.error_code);
                    }
                }
            }
            Self::JoinGroup(response) => {
                codes.push(response.error_code);
            }
            Self::LeaveGroup(response) => {
                codes.push(response.error_code);
                for entry in &response.members {
                    codes.push(entry.error_code);
                }
            }
            Self::ListConfigResources(response) => {
                codes.push(response.error_code);
            }
            Self::ListGroups(response) => {
                codes.push(response.error_code);
            }
            Self::ListOffsets(response) => {
                for entry in &response.topics {
                    for entry in &entry.partitions {
                        codes.push(entry.error_code);
                    }
                }
            }
            Self::ListPartitionReassignments(response) => {
                codes.push(response.error_code);
            }
            Self::ListTransactions(response) => {
                codes.push(response.error_code);
            }
            Self::Metadata(response) => {
                for entry in &response.topics {
                    codes.push(entry.error_code);
                    for entry in &entry.partitions {
                        codes.push(entry.error_code);
                    }
                }
                codes.push(response.error_code);
            }
            Self::OffsetCommit(response) => {
                for entry in &response.topics {
                    for entry in &entry.partitions {
                        codes.push(entry.error_code);
                    }
                }
            }
            Self::OffsetDelete(response) => {
                codes.push(response.error_code);
                for entry in &response.topics {
                    for entry in &entry.partitions {
                        codes.push(entry.error_code);
                    }
                }
            }
            Self::OffsetFetch(response) => {
                for entry in &response.topics {
                    for entry in &entry.partitions {
                        codes.push(entry.error_code);
                    }
                }
                codes.push(response.error_code);
                for entry in &response.groups {
                    for entry in &entry.topics {
                        for entry in &entry.partitions {
                            codes.push(entry.error_code);
                        }
                    }
                    codes.push(entry.error_code);
                }
            }
            Self::OffsetForLeaderEpoch(response) => {
                for entry in &response.topics {
                    for entry in &entry.partitions {
                        codes.push(entry.error_code);
                    }
                }
            }
            Self::Produce(response) => {
                for entry in &response.responses {
                    for entry in &entry.partition_responses {
                        codes.push(entry.error_code);
                    }
                }
            }
            Self::PushTelemetry(response) => {
                codes.push(response.error_code);
            }
            Self::ReadShareGroupState(response) => {
                for entry in &response.results {
                    for entry in &entry.partitions {
                        codes.push(entry.error_code);
                    }
                }
            }
            Self::ReadShareGroupStateSummary(response) => {
                for entry in &response.results {
                    for entry in &entry.partitions {
                        codes.push(entry.error_code);
                    }
                }
            }
            Self::RemoveRaftVoter(response) => {
                codes.push(response.error_code);
            }
            Self::RenewDelegationToken(response) => {
                codes.push(response.error_code);
            }
            Self::SaslAuthenticate(response) => {
                codes.push(response.error_code);
            }
            Self::SaslHandshake(response) => {
                codes.push(response.error_code);
            }
            Self::ShareAcknowledge(response) => {
                codes.push(response.error_code);
                for entry in &response.responses {
                    for entry in &entry.partitions {
                        codes.push(entry.error_code);
                    }
                }
            }
            Self::ShareFetch(response) => {
                codes.push(response.error_code);
                for entry in &response.responses {
                    for entry in &entry.partitions {
                        codes.push(entry.error_code);
                        codes.push(entry.acknowledge_error_code);
                    }
                }
            }
            Self::ShareGroupDescribe(response) => {
                for entry in &response.groups {
                    codes.push(entry.error_code);
                }
            }
            Self::ShareGroupHeartbeat(response) => {
                codes.push(response.error_code);
            }
            Self::StreamsGroupDescribe(response) => {
                for entry in &response.groups {
                    codes.push(entry.error_code);
                }
            }
            Self::StreamsGroupHeartbeat(response) => {
                codes.push(response.error_code);
            }
            Self::StreamsGroupTopologyDescriptionUpdate(response) => {
                codes.push(response.error_code);
            }
            Self::SyncGroup(response) => {
                codes.push(response.error_code);
            }
            Self::TxnOffsetCommit(response) => {
                for entry in &response.topics {
                    for entry in &entry.partitions {
                        codes.push(entry.error_code);
                    }
                }
            }
            Self::UnregisterBroker(response) => {
                codes.push(response.error_code);
            }
            Self::UnregisterController(response) => {
                codes.push(response.error_code);
            }
            Self::UpdateFeatures(response) => {
                codes.push(response.error_code);
                for entry in &response.results {
                    codes.push(entry.error_code);
                }
            }
            Self::UpdateRaftVoter(response) => {
                codes.push(response.error_code);
            }
            Self::Vote(response) => {
                codes.push(response.error_code);
                for entry in &response.topics {
                    for entry in &entry.partitions {
                        codes.push(entry.error_code);
                    }
                }
            }
            Self::WriteShareGroupState(response) => {
                for entry in &response.results {
                    for entry in &entry.partitions {
                        codes.push(entry.error_code);
                    }
                }
            }
            Self::WriteTxnMarkers(response) => {
                for entry in &response.markers {
                    for entry in &entry.topics {
                        for entry in &entry.partitions {
                            codes.push(entry.error_code);
                        }
                    }
                }
            }
        }
        codes
    }
}
