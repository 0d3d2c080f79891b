//! The real conditions, and the faults that stand for them.

use std::ops::RangeInclusive;
use std::time::Duration;

use klamm_wire::{ApiKey as A, ErrorCode as E, Request};
use klamm_world::fault::RequestFault;
use klamm_world::fault::{RequestAction, RequestMatch};

use super::fixture::Fixture;
use super::requests;

/// The brokers' APIs that have one error for the whole request, or that only nodes send.
pub(super) const WITHOUT_RESOURCE_RESULTS: &str = "
    AddOffsetsToTxn AddRaftVoter ApiVersions ConsumerGroupHeartbeat CreateDelegationToken DescribeAcls
    DescribeClientQuotas DescribeCluster DescribeDelegationToken DescribeQuorum EndTxn ExpireDelegationToken
    GetTelemetrySubscriptions Heartbeat JoinGroup ListConfigResources ListGroups ListPartitionReassignments
    ListTransactions PushTelemetry RemoveRaftVoter RenewDelegationToken SaslAuthenticate SaslHandshake
    ShareGroupHeartbeat StreamsGroupHeartbeat StreamsGroupTopologyDescriptionUpdate SyncGroup
    UnregisterBroker UnregisterController

    DeleteShareGroupState InitializeShareGroupState ReadShareGroupState ReadShareGroupStateSummary
    WriteShareGroupState";

/// The fields that name the leader after a change, which an injected error does not cause.
const NEW_LEADER: &[&str] = &["current_leader", "node_endpoints"];

pub(super) struct Case {
    pub(super) api: A,
    pub(super) versions: RangeInclusive<i16>,
    pub(super) replicas: u16,
    pub(super) request: fn(&mut Fixture, A, i16) -> Request,
    pub(super) condition: Box<dyn Fn(&mut Fixture)>,
    pub(super) may_differ: &'static [&'static str],
    on: RequestMatch,
    action: RequestAction,
    errors_after_handling: bool,
}

impl Case {
    pub(super) fn fault(&self, version: i16) -> RequestFault {
        let uses_ids = matches!(
            (self.api, version),
            (A::Produce | A::Fetch, 13..) | (A::OffsetCommit, 10..) | (A::DeleteTopics, 6..)
        );
        let action = match self.action {
            RequestAction::Error(E::UnknownTopicOrPartition) if uses_ids => {
                RequestAction::Error(E::UnknownTopicId)
            }
            action => action,
        };
        RequestFault { on: self.on.clone(), action, errors_after_handling: self.errors_after_handling }
    }

    fn topic(self) -> Self {
        Self { on: self.on.topic("victim"), ..self }
    }

    fn partition(self) -> Self {
        Self { on: self.on.partition("victim", 0), ..self }
    }

    fn group(mut self) -> Self {
        self.on.group = Some("victim".into());
        self
    }

    fn since(self, version: i16) -> Self {
        Self { versions: version..=*self.versions.end(), ..self }
    }
}

/// Returns the case of an error whose real condition these steps create.
fn case(api: A, error: E, steps: &'static str) -> Case {
    Case {
        api,
        // Clients do not send the later versions of AddPartitionsToTxn.
        versions: if api == A::Produce { 3 } else { 0 }..=if api == A::AddPartitionsToTxn {
            3
        } else {
            i16::MAX
        },
        replicas: 1,
        request: requests::build,
        condition: Box::new(move |fixture| fixture.cluster.run(steps).unwrap()),
        may_differ: match api {
            A::Metadata | A::FindCoordinator => &["port"],
            // The id of the new topic is random.
            A::CreateTopics => &["topic_id"],
            _ => &[],
        },
        on: RequestMatch::api(api).from_clients(),
        action: RequestAction::Error(error),
        errors_after_handling: false,
    }
}

fn denied_topic(api: A) -> Case {
    // A permission on the cluster would override the topic's for some APIs.
    let steps = r#"create-acl deny "*" All topic=victim; create-acl deny "*" All cluster=#true"#;
    case(api, E::TopicAuthorizationFailed, steps).topic()
}

fn denied_group(api: A) -> Case {
    case(api, E::GroupAuthorizationFailed, r#"create-acl deny "*" All group=victim"#)
}

fn denied_cluster(api: A) -> Case {
    case(api, E::ClusterAuthorizationFailed, r#"create-acl deny "*" All cluster=#true"#)
}

fn denied_transaction(api: A) -> Case {
    let mut case = case(
        api,
        E::TransactionalIdAuthorizationFailed,
        r#"create-acl deny "*" All transactional-id=victim"#,
    );
    case.on.transactional_id = Some("victim".into());
    case
}

pub(super) fn cases() -> Vec<Case> {
    let mut cases = Vec::new();
    cases.extend(
        [
            A::Produce,
            A::Fetch,
            A::ListOffsets,
            A::Metadata,
            A::OffsetForLeaderEpoch,
            A::DeleteRecords,
            A::DescribeProducers,
            A::OffsetCommit,
            A::OffsetFetch,
            A::OffsetDelete,
            A::TxnOffsetCommit,
            A::AddPartitionsToTxn,
            A::ShareFetch,
            A::ShareAcknowledge,
            A::DescribeShareGroupOffsets,
            A::AlterShareGroupOffsets,
            A::DeleteShareGroupOffsets,
            A::DescribeTopicPartitions,
            A::DeleteTopics,
            A::CreatePartitions,
            A::DescribeConfigs,
            A::AlterConfigs,
            A::IncrementalAlterConfigs,
        ]
        .map(denied_topic),
    );
    for api in [
        A::FindCoordinator,
        A::OffsetFetch,
        A::DescribeGroups,
        A::DeleteGroups,
        A::ConsumerGroupDescribe,
        A::ShareGroupDescribe,
        A::StreamsGroupDescribe,
        A::DescribeShareGroupOffsets,
        A::LeaveGroup,
    ] {
        cases.push(denied_group(api).group());
    }
    // The error of a group fails all of its topics, although the fault names one.
    for api in
        [A::OffsetCommit, A::OffsetDelete, A::TxnOffsetCommit, A::ShareFetch, A::AlterShareGroupOffsets]
    {
        cases.push(denied_group(api).topic());
    }
    cases.extend([A::InitProducerId, A::AddPartitionsToTxn, A::DescribeTransactions].map(denied_transaction));
    cases.extend(
        [
            A::ElectLeaders,
            A::CreateAcls,
            A::DeleteAcls,
            A::AlterClientQuotas,
            A::AlterUserScramCredentials,
            A::DescribeUserScramCredentials,
            A::UpdateFeatures,
        ]
        .map(denied_cluster),
    );
    for api in [
        A::Produce,
        A::Fetch,
        A::ListOffsets,
        A::OffsetCommit,
        A::DeleteTopics,
        A::DescribeTopicPartitions,
        A::ElectLeaders,
        A::AlterPartitionReassignments,
        A::WriteTxnMarkers,
    ] {
        cases.push(case(api, E::UnknownTopicOrPartition, "delete-topic victim").topic());
    }
    for api in [A::Produce, A::ListOffsets, A::DeleteRecords, A::OffsetForLeaderEpoch] {
        let leaderless = case(api, E::NotLeaderOrFollower, "remove-leader victim-0").partition();
        cases.push(Case { may_differ: NEW_LEADER, ..leaderless });
    }
    let replicated = |api, error, steps| Case { replicas: 2, ..case(api, error, steps).partition() };
    let mut timeout = replicated(A::Produce, E::RequestTimedOut, "pause 2");
    timeout.errors_after_handling = true;
    let out_of_range = || case(A::Fetch, E::OffsetOutOfRange, "delete-records victim-0 before=1").partition();
    let quota = |api| Case {
        action: RequestAction::Throttle(Duration::from_secs(1)),
        may_differ: &["throttle_time_ms"],
        ..case(api, E::None, "alter-quota client-id=tester consumer_byte_rate=10 producer_byte_rate=10")
    };
    cases.extend([
        timeout,
        replicated(A::Produce, E::NotEnoughReplicas, "alter-config victim min.insync.replicas=2; stop 2"),
        Case {
            may_differ: NEW_LEADER,
            ..replicated(A::Produce, E::NotLeaderOrFollower, "move-leader victim-0 2")
        },
        case(A::Produce, E::MessageTooLarge, "alter-config victim max.message.bytes=200").topic(),
        quota(A::Produce),
        quota(A::Fetch),
        out_of_range(),
        Case { request: requests::incremental_fetch, ..quota(A::Fetch).since(7) },
        Case { request: requests::incremental_fetch, ..out_of_range().since(7) },
        Case { request: requests::incremental_fetch, ..denied_topic(A::Fetch).since(7) },
        Case { request: requests::incremental_share_fetch, ..denied_topic(A::ShareFetch) },
        Case { request: requests::metadata_by_id, ..denied_topic(A::Metadata).since(12) },
        case(A::Metadata, E::UnknownTopicOrPartition, "delete-topic victim").topic().since(4),
        Case {
            may_differ: &["port", "leader_epoch"],
            ..case(A::Metadata, E::LeaderNotAvailable, "remove-leader victim-0").partition()
        },
        Case {
            condition: Box::new(requests::open_transaction),
            ..case(A::OffsetFetch, E::UnstableOffsetCommit, "").group().topic().since(7)
        },
        Case { condition: Box::new(|_| {}), ..case(A::CreateTopics, E::TopicAlreadyExists, "").topic() },
        case(A::AlterReplicaLogDirs, E::ReplicaNotAvailable, "delete-topic victim").topic(),
        denied_cluster(A::DescribeLogDirs).since(3),
    ]);
    cases
}
