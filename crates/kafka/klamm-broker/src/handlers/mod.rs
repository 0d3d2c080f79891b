//! Dispatches every request that a broker can receive to its handler (Kafka's `KafkaApis`).
//!
//! A handler validates the request, calls the broker's components, and builds the response.
//! Requests that wait for another node are kept in [`PendingRequests`]. Those that wait for a
//! partition or a coordinator are kept by that component.

mod acls;
mod add_offsets_to_txn;
mod add_partitions_to_txn;
pub(crate) mod add_partitions_to_txn_manager;
mod alter_replica_log_dirs;
mod api_versions;
mod authorization_filter;
mod authorize;
mod delegation_tokens;
mod delete_records;
mod describe_client_quotas;
mod describe_cluster;
mod describe_configs;
mod describe_log_dirs;
mod describe_producers;
mod describe_topic_partitions;
mod describe_transactions;
mod describe_user_scram_credentials;
mod end_txn;
mod fetch;
pub(crate) mod forward;
mod get_telemetry_subscriptions;
pub(crate) mod group;
mod init_producer_id;
mod list_config_resources;
mod list_offsets;
mod list_offsets_v0;
mod list_transactions;
pub(crate) mod metadata;
mod offset_for_leader_epoch;
pub(crate) mod pending_requests;
pub(crate) mod produce;
mod push_telemetry;
mod share;
mod share_state;
pub(crate) mod txn_offset_commit;
pub(crate) mod write_txn_markers;

use klamm_common::{Ctx, Incoming, Rejection, RequestContext};
use klamm_metadata::handlers::illegal_sasl_state;
use klamm_wire::{ErrorCode, Request};

use self::pending_requests::PendingRequests;
use crate::components::BrokerComponents;

/// Handles a request. The response may be sent immediately or later.
pub(crate) fn dispatch(
    broker: &mut BrokerComponents,
    pending_requests: &mut PendingRequests,
    ctx: &mut Ctx<'_>,
    incoming: Incoming,
) {
    let Incoming { reply_to, origin, api_version, client_id, request, inspected, arrived: _ } = incoming;
    let rc = RequestContext { reply_to, origin, api_version, client_id };
    if let Err(rejection) = authorize::authorize_request(&broker.services, &rc, &request) {
        return ctx.reply_with_error(&rc, &request, &rejection);
    }
    match *request {
        Request::Produce(request) => produce::handle(broker, pending_requests, ctx, rc, request, inspected),
        Request::Fetch(request) => fetch::handle(broker, ctx, rc, request),
        Request::ListOffsets(request) => list_offsets::handle(broker, ctx, rc, request),
        Request::OffsetForLeaderEpoch(request) => offset_for_leader_epoch::handle(broker, ctx, rc, request),
        Request::DeleteRecords(request) => delete_records::handle(broker, ctx, rc, request),
        Request::InitProducerId(request) => init_producer_id::handle(broker, ctx, rc, request),
        Request::AddPartitionsToTxn(request) => add_partitions_to_txn::handle(broker, ctx, rc, request),
        Request::AddOffsetsToTxn(request) => add_offsets_to_txn::handle(broker, ctx, rc, request),
        Request::EndTxn(request) => end_txn::handle(broker, ctx, rc, request),
        Request::DescribeTransactions(request) => describe_transactions::handle(broker, ctx, rc, &request),
        Request::ListTransactions(request) => list_transactions::handle(broker, ctx, rc, &request),

        Request::WriteTxnMarkers(request) => write_txn_markers::handle(broker, ctx, rc, request),
        Request::TxnOffsetCommit(request) => {
            txn_offset_commit::handle(broker, pending_requests, ctx, rc, request)
        }
        Request::DescribeProducers(request) => describe_producers::handle(broker, ctx, &rc, request),

        Request::ApiVersions(request) => api_versions::handle(broker, ctx, rc, &request),
        Request::Metadata(request) => metadata::handle(broker, ctx, rc, request),
        Request::DescribeCluster(request) => describe_cluster::handle(broker, ctx, rc, &request),
        Request::DescribeTopicPartitions(request) => {
            describe_topic_partitions::handle(broker, ctx, rc, request);
        }
        Request::DescribeClientQuotas(request) => describe_client_quotas::handle(broker, ctx, &rc, &request),
        Request::DescribeConfigs(request) => describe_configs::handle(broker, ctx, rc, request),
        Request::ListConfigResources(request) => list_config_resources::handle(broker, ctx, &rc, &request),
        Request::GetTelemetrySubscriptions(request) => {
            get_telemetry_subscriptions::handle(broker, ctx, &rc, &request);
        }
        Request::PushTelemetry(request) => push_telemetry::handle(broker, ctx, &rc, &request),
        Request::AlterReplicaLogDirs(request) => alter_replica_log_dirs::handle(broker, ctx, rc, request),
        Request::DescribeLogDirs(request) => describe_log_dirs::handle(broker, ctx, rc, request),

        request @ (Request::CreateTopics(_)
        | Request::DeleteTopics(_)
        | Request::CreatePartitions(_)
        | Request::AlterConfigs(_)
        | Request::IncrementalAlterConfigs(_)
        | Request::AlterClientQuotas(_)
        | Request::ElectLeaders(_)
        | Request::AlterPartitionReassignments(_)
        | Request::ListPartitionReassignments(_)
        | Request::DescribeQuorum(_)
        | Request::AddRaftVoter(_)
        | Request::RemoveRaftVoter(_)
        | Request::UnregisterBroker(_)
        | Request::UnregisterController(_)
        | Request::UpdateFeatures(_)
        | Request::AlterUserScramCredentials(_)) => forward::handle(
            pending_requests,
            &broker.services.config,
            &broker.services.controller_link.channel,
            ctx,
            rc,
            request,
        ),

        request @ (Request::DescribeAcls(_) | Request::CreateAcls(_) | Request::DeleteAcls(_)) => {
            acls::handle(broker, pending_requests, ctx, rc, request);
        }
        Request::DescribeUserScramCredentials(request) => {
            describe_user_scram_credentials::handle(broker, ctx, &rc, request);
        }
        request @ (Request::CreateDelegationToken(_)
        | Request::RenewDelegationToken(_)
        | Request::ExpireDelegationToken(_)
        | Request::DescribeDelegationToken(_)) => {
            delegation_tokens::handle(broker, pending_requests, ctx, rc, request);
        }

        // Version 0 stores offsets in ZooKeeper, which a KRaft cluster does not have. Kafka 3
        // accepts it only to return this error.
        request @ (Request::OffsetCommit(_) | Request::OffsetFetch(_)) if rc.api_version == 0 => {
            let reason =
                "version 0 of this API keeps offsets in ZooKeeper, which a KRaft cluster does not have";
            ctx.reply_with_error(&rc, &request, &Rejection::new(ErrorCode::UnsupportedVersion, reason));
        }
        request @ (Request::OffsetCommit(_)
        | Request::OffsetFetch(_)
        | Request::FindCoordinator(_)
        | Request::JoinGroup(_)
        | Request::Heartbeat(_)
        | Request::LeaveGroup(_)
        | Request::SyncGroup(_)
        | Request::DescribeGroups(_)
        | Request::ListGroups(_)
        | Request::ConsumerGroupHeartbeat(_)
        | Request::ConsumerGroupDescribe(_)
        | Request::DeleteGroups(_)
        | Request::ShareGroupHeartbeat(_)
        | Request::ShareGroupDescribe(_)
        | Request::DescribeShareGroupOffsets(_)
        | Request::AlterShareGroupOffsets(_)
        | Request::DeleteShareGroupOffsets(_)
        | Request::StreamsGroupHeartbeat(_)
        | Request::StreamsGroupDescribe(_)
        | Request::StreamsGroupTopologyDescriptionUpdate(_)
        | Request::OffsetDelete(_)) => group::handle(broker, pending_requests, ctx, rc, request),

        Request::ShareFetch(request) => share::share_fetch::handle(broker, ctx, &rc, request),
        Request::ShareAcknowledge(request) => share::share_acknowledge::handle(broker, ctx, &rc, request),
        request @ (Request::InitializeShareGroupState(_)
        | Request::ReadShareGroupState(_)
        | Request::WriteShareGroupState(_)
        | Request::DeleteShareGroupState(_)
        | Request::ReadShareGroupStateSummary(_)) => share_state::handle(broker, ctx, &rc, request),

        // On a SASL listener, these reach this point only after authentication has completed.
        request @ (Request::SaslHandshake(_) | Request::SaslAuthenticate(_)) => {
            ctx.reply_with_error(&rc, &request, &illegal_sasl_state());
        }

        // Not handled by brokers (or not yet), and never advertised. Close the connection, as Kafka
        // does.
        Request::Vote(_)
        | Request::BeginQuorumEpoch(_)
        | Request::EndQuorumEpoch(_)
        | Request::AlterPartition(_)
        | Request::Envelope(_)
        | Request::FetchSnapshot(_)
        | Request::BrokerRegistration(_)
        | Request::BrokerHeartbeat(_)
        | Request::AllocateProducerIds(_)
        | Request::ControllerRegistration(_)
        | Request::AssignReplicasToDirs(_)
        | Request::UpdateRaftVoter(_) => ctx.close(rc.reply_to),
    }
}
