//! Every export of the `klamm-process` crate, with its signature, fields, variants and traits.

use std::fmt::{Debug, Display};
use std::hash::Hash;
use std::path::PathBuf;
use std::time::Duration;

use super::{any, implements, into, is};

fn pin_api_key() {
    match any::<klamm_process::ApiKey>() {
        klamm_process::ApiKey::Produce => {}
        klamm_process::ApiKey::Fetch => {}
        klamm_process::ApiKey::ListOffsets => {}
        klamm_process::ApiKey::Metadata => {}
        klamm_process::ApiKey::OffsetCommit => {}
        klamm_process::ApiKey::OffsetFetch => {}
        klamm_process::ApiKey::FindCoordinator => {}
        klamm_process::ApiKey::JoinGroup => {}
        klamm_process::ApiKey::Heartbeat => {}
        klamm_process::ApiKey::LeaveGroup => {}
        klamm_process::ApiKey::SyncGroup => {}
        klamm_process::ApiKey::DescribeGroups => {}
        klamm_process::ApiKey::ListGroups => {}
        klamm_process::ApiKey::SaslHandshake => {}
        klamm_process::ApiKey::ApiVersions => {}
        klamm_process::ApiKey::CreateTopics => {}
        klamm_process::ApiKey::DeleteTopics => {}
        klamm_process::ApiKey::DeleteRecords => {}
        klamm_process::ApiKey::InitProducerId => {}
        klamm_process::ApiKey::OffsetForLeaderEpoch => {}
        klamm_process::ApiKey::AddPartitionsToTxn => {}
        klamm_process::ApiKey::AddOffsetsToTxn => {}
        klamm_process::ApiKey::EndTxn => {}
        klamm_process::ApiKey::WriteTxnMarkers => {}
        klamm_process::ApiKey::TxnOffsetCommit => {}
        klamm_process::ApiKey::DescribeAcls => {}
        klamm_process::ApiKey::CreateAcls => {}
        klamm_process::ApiKey::DeleteAcls => {}
        klamm_process::ApiKey::DescribeConfigs => {}
        klamm_process::ApiKey::AlterConfigs => {}
        klamm_process::ApiKey::AlterReplicaLogDirs => {}
        klamm_process::ApiKey::DescribeLogDirs => {}
        klamm_process::ApiKey::SaslAuthenticate => {}
        klamm_process::ApiKey::CreatePartitions => {}
        klamm_process::ApiKey::CreateDelegationToken => {}
        klamm_process::ApiKey::RenewDelegationToken => {}
        klamm_process::ApiKey::ExpireDelegationToken => {}
        klamm_process::ApiKey::DescribeDelegationToken => {}
        klamm_process::ApiKey::DeleteGroups => {}
        klamm_process::ApiKey::ElectLeaders => {}
        klamm_process::ApiKey::IncrementalAlterConfigs => {}
        klamm_process::ApiKey::AlterPartitionReassignments => {}
        klamm_process::ApiKey::ListPartitionReassignments => {}
        klamm_process::ApiKey::OffsetDelete => {}
        klamm_process::ApiKey::DescribeClientQuotas => {}
        klamm_process::ApiKey::AlterClientQuotas => {}
        klamm_process::ApiKey::DescribeUserScramCredentials => {}
        klamm_process::ApiKey::AlterUserScramCredentials => {}
        klamm_process::ApiKey::Vote => {}
        klamm_process::ApiKey::BeginQuorumEpoch => {}
        klamm_process::ApiKey::EndQuorumEpoch => {}
        klamm_process::ApiKey::DescribeQuorum => {}
        klamm_process::ApiKey::AlterPartition => {}
        klamm_process::ApiKey::UpdateFeatures => {}
        klamm_process::ApiKey::Envelope => {}
        klamm_process::ApiKey::FetchSnapshot => {}
        klamm_process::ApiKey::DescribeCluster => {}
        klamm_process::ApiKey::DescribeProducers => {}
        klamm_process::ApiKey::BrokerRegistration => {}
        klamm_process::ApiKey::BrokerHeartbeat => {}
        klamm_process::ApiKey::UnregisterBroker => {}
        klamm_process::ApiKey::DescribeTransactions => {}
        klamm_process::ApiKey::ListTransactions => {}
        klamm_process::ApiKey::AllocateProducerIds => {}
        klamm_process::ApiKey::ConsumerGroupHeartbeat => {}
        klamm_process::ApiKey::ConsumerGroupDescribe => {}
        klamm_process::ApiKey::ControllerRegistration => {}
        klamm_process::ApiKey::GetTelemetrySubscriptions => {}
        klamm_process::ApiKey::PushTelemetry => {}
        klamm_process::ApiKey::AssignReplicasToDirs => {}
        klamm_process::ApiKey::ListConfigResources => {}
        klamm_process::ApiKey::DescribeTopicPartitions => {}
        klamm_process::ApiKey::ShareGroupHeartbeat => {}
        klamm_process::ApiKey::ShareGroupDescribe => {}
        klamm_process::ApiKey::ShareFetch => {}
        klamm_process::ApiKey::ShareAcknowledge => {}
        klamm_process::ApiKey::AddRaftVoter => {}
        klamm_process::ApiKey::RemoveRaftVoter => {}
        klamm_process::ApiKey::UpdateRaftVoter => {}
        klamm_process::ApiKey::InitializeShareGroupState => {}
        klamm_process::ApiKey::ReadShareGroupState => {}
        klamm_process::ApiKey::WriteShareGroupState => {}
        klamm_process::ApiKey::DeleteShareGroupState => {}
        klamm_process::ApiKey::ReadShareGroupStateSummary => {}
        klamm_process::ApiKey::StreamsGroupHeartbeat => {}
        klamm_process::ApiKey::StreamsGroupDescribe => {}
        klamm_process::ApiKey::DescribeShareGroupOffsets => {}
        klamm_process::ApiKey::AlterShareGroupOffsets => {}
        klamm_process::ApiKey::DeleteShareGroupOffsets => {}
        klamm_process::ApiKey::StreamsGroupTopologyDescriptionUpdate => {}
        klamm_process::ApiKey::UnregisterController => {}
        _ => {}
    }
    let _: &'static str = any::<klamm_process::ApiKey>().name();
    implements!(klamm_process::ApiKey: Clone + Copy + Debug + Eq + Hash + Ord + PartialEq + PartialOrd + Send + Sync);
}

async fn pin_armed_breakpoint() {
    let _: klamm_process::FaultHandle<'_> = any::<klamm_process::ArmedBreakpoint<'_>>().fault();
    let _: usize = any::<klamm_process::ArmedBreakpoint<'_>>().held();
    let _: Result<(), klamm_process::Error> = any::<klamm_process::ArmedBreakpoint<'_>>().reached().await;
    let _: Result<(), klamm_process::Error> = any::<klamm_process::ArmedBreakpoint<'_>>().reached_blocking();
    let () = any::<klamm_process::ArmedBreakpoint<'_>>().release();
    implements!(klamm_process::ArmedBreakpoint<'static>: Clone + Copy + Debug + Send + Sync);
}

fn pin_breakpoint_builder() {
    let _: klamm_process::BreakpointBuilder<'_> =
        any::<klamm_process::BreakpointBuilder<'_>>().node(into::<klamm_process::BrokerId>());
    let _: klamm_process::BreakpointBuilder<'_> =
        any::<klamm_process::BreakpointBuilder<'_>>().partition(any::<&str>(), any::<i32>());
    let _: klamm_process::BreakpointBuilder<'_> =
        any::<klamm_process::BreakpointBuilder<'_>>().nth(any::<u32>());
    let _: klamm_process::BreakpointBuilder<'_> =
        any::<klamm_process::BreakpointBuilder<'_>>().may_not_fire();
    let _: Result<klamm_process::ArmedBreakpoint<'_>, klamm_process::Error> =
        any::<klamm_process::BreakpointBuilder<'_>>().arm();
    implements!(klamm_process::BreakpointBuilder<'static>: Clone + Debug + Send + Sync);
}

async fn pin_broker() {
    let _: klamm_process::Node<'_> = any::<&klamm_process::Broker<'_>>().node();
    let _: Result<klamm_process::FaultHandle<'_>, klamm_process::Error> =
        any::<&klamm_process::Broker<'_>>().pause();
    let _: Result<(), klamm_process::Error> = any::<&klamm_process::Broker<'_>>().resume();
    let _: Result<klamm_process::FaultHandle<'_>, klamm_process::Error> =
        any::<&klamm_process::Broker<'_>>().slow(any::<Duration>());
    let _: Result<klamm_process::FaultHandle<'_>, klamm_process::Error> =
        any::<&klamm_process::Broker<'_>>().skew(any::<i64>());
    let _: Result<klamm_process::FaultHandle<'_>, klamm_process::Error> =
        any::<&klamm_process::Broker<'_>>().fence();
    let _: Result<klamm_process::FaultHandle<'_>, klamm_process::Error> =
        any::<&klamm_process::Broker<'_>>().wrong_certificate(any::<klamm_process::WrongCertificate>());
    let _: Result<(), klamm_process::Error> = any::<&klamm_process::Broker<'_>>().expire_session();
    let _: &str = any::<&klamm_process::Broker<'_>>().address();
    let _: i32 = any::<&klamm_process::Broker<'_>>().id();
    let _: bool = any::<&klamm_process::Broker<'_>>().is_up();
    let _: Result<(), klamm_process::Error> = any::<&klamm_process::Broker<'_>>().stop().await;
    let _: Result<(), klamm_process::Error> = any::<&klamm_process::Broker<'_>>().crash().await;
    let _: Result<(), klamm_process::Error> = any::<&klamm_process::Broker<'_>>().power_loss().await;
    let _: Result<(), klamm_process::Error> = any::<&klamm_process::Broker<'_>>().restart().await;
    implements!(klamm_process::Broker<'static>: Clone + Debug + Send + Sync);
}

fn pin_broker_id() {
    implements!(klamm_process::BrokerId: Clone + Copy + Debug + From<i32> + From<klamm_process::NodeId> + Send + Sync);
}

async fn pin_builder() {
    let _: klamm_process::Builder = any::<klamm_process::Builder>().brokers(any::<u16>());
    let _: klamm_process::Builder = any::<klamm_process::Builder>().first_broker_id(any::<i32>());
    let _: klamm_process::Builder = any::<klamm_process::Builder>().controllers(any::<u16>());
    let _: klamm_process::Builder =
        any::<klamm_process::Builder>().topic(into::<String>(), any::<i32>(), any::<i16>());
    let _: klamm_process::Builder =
        any::<klamm_process::Builder>().topic_spec(any::<klamm_process::TopicSpec>());
    let _: klamm_process::Builder = any::<klamm_process::Builder>().log_dirs(any::<Vec<&str>>());
    let _: klamm_process::Builder = any::<klamm_process::Builder>().properties(into::<PathBuf>());
    let _: klamm_process::Builder =
        any::<klamm_process::Builder>().config(into::<String>(), into::<String>());
    let _: klamm_process::Builder =
        any::<klamm_process::Builder>().secure(any::<klamm_process::SecurityProtocol>());
    let _: klamm_process::Builder = any::<klamm_process::Builder>().user(into::<String>(), into::<String>());
    let _: klamm_process::Builder = any::<klamm_process::Builder>().kafka_version(into::<String>());
    let _: klamm_process::Builder = any::<klamm_process::Builder>().era(into::<String>());
    let _: klamm_process::Builder = any::<klamm_process::Builder>().racks(any::<Vec<String>>());
    let _: klamm_process::Builder = any::<klamm_process::Builder>().data_dir(into::<PathBuf>());
    let _: klamm_process::Builder = any::<klamm_process::Builder>().record(into::<PathBuf>());
    let _: klamm_process::Builder = any::<klamm_process::Builder>().report(any::<bool>());
    let _: klamm_process::Builder = any::<klamm_process::Builder>().port(any::<u16>());
    let _: klamm_process::Builder = any::<klamm_process::Builder>().controller_port(any::<u16>());
    let _: klamm_process::Builder = any::<klamm_process::Builder>().host(into::<String>());
    let _: klamm_process::Builder = any::<klamm_process::Builder>().advertise(into::<String>());
    let _: klamm_process::Builder = any::<klamm_process::Builder>().upstream(into::<String>());
    let _: klamm_process::Builder = any::<klamm_process::Builder>().faults_must_fire();
    let _: klamm_process::Builder = any::<klamm_process::Builder>().start_timeout(any::<Duration>());
    let _: Result<klamm_process::Cluster, klamm_process::Error> =
        any::<klamm_process::Builder>().start().await;
    let _: Result<klamm_process::blocking::Cluster, klamm_process::Error> =
        any::<klamm_process::Builder>().start_blocking();
    implements!(klamm_process::Builder: Clone + Debug + Default + Send + Sync);
}

fn pin_clock() {
    let _: Duration = any::<&klamm_process::Clock<'_>>().elapsed();
    let () = any::<&klamm_process::Clock<'_>>().pause();
    let () = any::<&klamm_process::Clock<'_>>().resume();
    let () = any::<&klamm_process::Clock<'_>>().scale(any::<f64>());
    let () = any::<&klamm_process::Clock<'_>>().advance(any::<Duration>());
    implements!(klamm_process::Clock<'static>: Clone + Copy + Debug + Send + Sync);
}

async fn pin_cluster() {
    let _: klamm_process::Builder = klamm_process::Cluster::builder();
    let _: String = any::<&klamm_process::Cluster>().bootstrap_servers();
    let _: String = any::<&klamm_process::Cluster>().bootstrap_controllers();
    let _: &str = any::<&klamm_process::Cluster>().control_address();
    let _: Result<std::collections::BTreeMap<String, String>, klamm_process::Error> =
        any::<&klamm_process::Cluster>().client_config(any::<&str>());
    let _: Result<klamm_process::Broker<'_>, klamm_process::Error> =
        any::<&klamm_process::Cluster>().broker(into::<klamm_process::BrokerId>());
    let _: Result<klamm_process::Controller<'_>, klamm_process::Error> =
        any::<&klamm_process::Cluster>().controller(into::<klamm_process::BrokerId>());
    let _: Option<klamm_process::NodeId> = any::<&klamm_process::Cluster>().active_controller();
    let _: klamm_process::Clock<'_> = any::<&klamm_process::Cluster>().clock();
    let () = any::<klamm_process::Cluster>().stop().await;
    let _: klamm_process::Faults<'_> = any::<&klamm_process::Cluster>().faults();
    let _: klamm_process::Network<'_> = any::<&klamm_process::Cluster>().network();
    let _: klamm_process::Node<'_> = any::<&klamm_process::Cluster>().node(any::<i32>());
    let _: klamm_process::BreakpointBuilder<'_> = any::<&klamm_process::Cluster>().breakpoint(any::<&str>());
    let _: Result<klamm_process::PartitionStatus, klamm_process::Error> =
        any::<&klamm_process::Cluster>().partition(any::<&str>(), any::<i32>());
    let _: Result<Vec<klamm_process::StoredRecord>, klamm_process::Error> =
        any::<&klamm_process::Cluster>().records(any::<&str>(), any::<i32>());
    let _: Result<f64, klamm_process::Error> = any::<&klamm_process::Cluster>().metric(any::<&str>());
    let _: u8 = any::<&klamm_process::Cluster>().look(|_: &klamm_process::World| any::<u8>());
    let _: klamm_process::World = any::<&klamm_process::Cluster>().snapshot();
    let _: Result<(), klamm_process::Error> =
        any::<&klamm_process::Cluster>().create_topic(into::<String>(), any::<i32>(), any::<i16>()).await;
    let _: Result<(), klamm_process::Error> =
        any::<&klamm_process::Cluster>().create_topic_spec(any::<klamm_process::TopicSpec>()).await;
    let _: Result<(), klamm_process::Error> =
        any::<&klamm_process::Cluster>().alter_user(into::<String>(), into::<String>()).await;
    let _: Result<(), klamm_process::Error> =
        any::<&klamm_process::Cluster>().delete_user(any::<&str>()).await;
    let _: Result<(), klamm_process::Error> = any::<&klamm_process::Cluster>().run(any::<&str>()).await;
    let _: Result<(), klamm_process::Error> = any::<&klamm_process::Cluster>().expect(any::<&str>()).await;
    let _: Result<(), klamm_process::Error> =
        any::<&klamm_process::Cluster>().expect_within(any::<Duration>(), any::<&str>()).await;
    let _: Result<(), klamm_process::Error> =
        any::<&klamm_process::Cluster>().wait_until(|_: &klamm_process::World| any::<bool>()).await;
    let _: Result<(), klamm_process::Error> = any::<&klamm_process::Cluster>()
        .wait_until_for(any::<Duration>(), |_: &klamm_process::World| any::<bool>())
        .await;
    let _: Result<klamm_process::NodeId, klamm_process::Error> = any::<&klamm_process::Cluster>()
        .wait_for_new_leader(any::<&str>(), any::<i32>(), into::<klamm_process::BrokerId>())
        .await;
    let _: Result<klamm_process::NodeId, klamm_process::Error> = any::<&klamm_process::Cluster>()
        .wait_for_new_leader_for(
            any::<Duration>(),
            any::<&str>(),
            any::<i32>(),
            into::<klamm_process::BrokerId>(),
        )
        .await;
    implements!(klamm_process::Cluster: Debug + Send + Sync);
}

async fn pin_controller() {
    let _: i32 = any::<&klamm_process::Controller<'_>>().id();
    let _: bool = any::<&klamm_process::Controller<'_>>().is_up();
    let _: Result<(), klamm_process::Error> = any::<&klamm_process::Controller<'_>>().stop().await;
    let _: Result<(), klamm_process::Error> = any::<&klamm_process::Controller<'_>>().crash().await;
    let _: Result<(), klamm_process::Error> = any::<&klamm_process::Controller<'_>>().power_loss().await;
    let _: Result<(), klamm_process::Error> = any::<&klamm_process::Controller<'_>>().restart().await;
    implements!(klamm_process::Controller<'static>: Clone + Debug + Send + Sync);
}

fn pin_error() {
    match any::<klamm_process::Error>() {
        klamm_process::Error::NoBinary(f0) => is::<String>(f0),
        klamm_process::Error::Start(f0) => is::<String>(f0),
        klamm_process::Error::Dead(f0) => is::<String>(f0),
        klamm_process::Error::Refused { name, message } => is::<(String, String)>((name, message)),
        klamm_process::Error::Failed(f0) => is::<String>(f0),
        klamm_process::Error::NoBroker { broker, all } => is::<(i32, Vec<i32>)>((broker, all)),
        klamm_process::Error::NoController { controller, all } => is::<(i32, Vec<i32>)>((controller, all)),
        klamm_process::Error::NoUser { user } => is::<String>(user),
        klamm_process::Error::NoPartition { topic, partition, hint } => {
            is::<(String, i32, String)>((topic, partition, hint))
        }
        klamm_process::Error::Timeout { after, state } => is::<(Duration, String)>((after, state)),
        _ => {}
    }
    let _: &str = any::<&klamm_process::Error>().name();
    implements!(klamm_process::Error: Clone + Debug + Display + Eq + PartialEq + Send + Sync + std::error::Error);
}

fn pin_error_code() {
    match any::<klamm_process::ErrorCode>() {
        klamm_process::ErrorCode::UnknownServerError => {}
        klamm_process::ErrorCode::None => {}
        klamm_process::ErrorCode::OffsetOutOfRange => {}
        klamm_process::ErrorCode::CorruptMessage => {}
        klamm_process::ErrorCode::UnknownTopicOrPartition => {}
        klamm_process::ErrorCode::InvalidFetchSize => {}
        klamm_process::ErrorCode::LeaderNotAvailable => {}
        klamm_process::ErrorCode::NotLeaderOrFollower => {}
        klamm_process::ErrorCode::RequestTimedOut => {}
        klamm_process::ErrorCode::BrokerNotAvailable => {}
        klamm_process::ErrorCode::ReplicaNotAvailable => {}
        klamm_process::ErrorCode::MessageTooLarge => {}
        klamm_process::ErrorCode::StaleControllerEpoch => {}
        klamm_process::ErrorCode::OffsetMetadataTooLarge => {}
        klamm_process::ErrorCode::NetworkException => {}
        klamm_process::ErrorCode::CoordinatorLoadInProgress => {}
        klamm_process::ErrorCode::CoordinatorNotAvailable => {}
        klamm_process::ErrorCode::NotCoordinator => {}
        klamm_process::ErrorCode::InvalidTopicException => {}
        klamm_process::ErrorCode::RecordListTooLarge => {}
        klamm_process::ErrorCode::NotEnoughReplicas => {}
        klamm_process::ErrorCode::NotEnoughReplicasAfterAppend => {}
        klamm_process::ErrorCode::InvalidRequiredAcks => {}
        klamm_process::ErrorCode::IllegalGeneration => {}
        klamm_process::ErrorCode::InconsistentGroupProtocol => {}
        klamm_process::ErrorCode::InvalidGroupId => {}
        klamm_process::ErrorCode::UnknownMemberId => {}
        klamm_process::ErrorCode::InvalidSessionTimeout => {}
        klamm_process::ErrorCode::RebalanceInProgress => {}
        klamm_process::ErrorCode::InvalidCommitOffsetSize => {}
        klamm_process::ErrorCode::TopicAuthorizationFailed => {}
        klamm_process::ErrorCode::GroupAuthorizationFailed => {}
        klamm_process::ErrorCode::ClusterAuthorizationFailed => {}
        klamm_process::ErrorCode::InvalidTimestamp => {}
        klamm_process::ErrorCode::UnsupportedSaslMechanism => {}
        klamm_process::ErrorCode::IllegalSaslState => {}
        klamm_process::ErrorCode::UnsupportedVersion => {}
        klamm_process::ErrorCode::TopicAlreadyExists => {}
        klamm_process::ErrorCode::InvalidPartitions => {}
        klamm_process::ErrorCode::InvalidReplicationFactor => {}
        klamm_process::ErrorCode::InvalidReplicaAssignment => {}
        klamm_process::ErrorCode::InvalidConfig => {}
        klamm_process::ErrorCode::NotController => {}
        klamm_process::ErrorCode::InvalidRequest => {}
        klamm_process::ErrorCode::UnsupportedForMessageFormat => {}
        klamm_process::ErrorCode::PolicyViolation => {}
        klamm_process::ErrorCode::OutOfOrderSequenceNumber => {}
        klamm_process::ErrorCode::DuplicateSequenceNumber => {}
        klamm_process::ErrorCode::InvalidProducerEpoch => {}
        klamm_process::ErrorCode::InvalidTxnState => {}
        klamm_process::ErrorCode::InvalidProducerIdMapping => {}
        klamm_process::ErrorCode::InvalidTransactionTimeout => {}
        klamm_process::ErrorCode::ConcurrentTransactions => {}
        klamm_process::ErrorCode::TransactionCoordinatorFenced => {}
        klamm_process::ErrorCode::TransactionalIdAuthorizationFailed => {}
        klamm_process::ErrorCode::SecurityDisabled => {}
        klamm_process::ErrorCode::OperationNotAttempted => {}
        klamm_process::ErrorCode::KafkaStorageError => {}
        klamm_process::ErrorCode::LogDirNotFound => {}
        klamm_process::ErrorCode::SaslAuthenticationFailed => {}
        klamm_process::ErrorCode::UnknownProducerId => {}
        klamm_process::ErrorCode::ReassignmentInProgress => {}
        klamm_process::ErrorCode::DelegationTokenAuthDisabled => {}
        klamm_process::ErrorCode::DelegationTokenNotFound => {}
        klamm_process::ErrorCode::DelegationTokenOwnerMismatch => {}
        klamm_process::ErrorCode::DelegationTokenRequestNotAllowed => {}
        klamm_process::ErrorCode::DelegationTokenAuthorizationFailed => {}
        klamm_process::ErrorCode::DelegationTokenExpired => {}
        klamm_process::ErrorCode::InvalidPrincipalType => {}
        klamm_process::ErrorCode::NonEmptyGroup => {}
        klamm_process::ErrorCode::GroupIdNotFound => {}
        klamm_process::ErrorCode::FetchSessionIdNotFound => {}
        klamm_process::ErrorCode::InvalidFetchSessionEpoch => {}
        klamm_process::ErrorCode::ListenerNotFound => {}
        klamm_process::ErrorCode::TopicDeletionDisabled => {}
        klamm_process::ErrorCode::FencedLeaderEpoch => {}
        klamm_process::ErrorCode::UnknownLeaderEpoch => {}
        klamm_process::ErrorCode::UnsupportedCompressionType => {}
        klamm_process::ErrorCode::StaleBrokerEpoch => {}
        klamm_process::ErrorCode::OffsetNotAvailable => {}
        klamm_process::ErrorCode::MemberIdRequired => {}
        klamm_process::ErrorCode::PreferredLeaderNotAvailable => {}
        klamm_process::ErrorCode::GroupMaxSizeReached => {}
        klamm_process::ErrorCode::FencedInstanceId => {}
        klamm_process::ErrorCode::EligibleLeadersNotAvailable => {}
        klamm_process::ErrorCode::ElectionNotNeeded => {}
        klamm_process::ErrorCode::NoReassignmentInProgress => {}
        klamm_process::ErrorCode::GroupSubscribedToTopic => {}
        klamm_process::ErrorCode::InvalidRecord => {}
        klamm_process::ErrorCode::UnstableOffsetCommit => {}
        klamm_process::ErrorCode::ThrottlingQuotaExceeded => {}
        klamm_process::ErrorCode::ProducerFenced => {}
        klamm_process::ErrorCode::ResourceNotFound => {}
        klamm_process::ErrorCode::DuplicateResource => {}
        klamm_process::ErrorCode::UnacceptableCredential => {}
        klamm_process::ErrorCode::InconsistentVoterSet => {}
        klamm_process::ErrorCode::InvalidUpdateVersion => {}
        klamm_process::ErrorCode::FeatureUpdateFailed => {}
        klamm_process::ErrorCode::PrincipalDeserializationFailure => {}
        klamm_process::ErrorCode::SnapshotNotFound => {}
        klamm_process::ErrorCode::PositionOutOfRange => {}
        klamm_process::ErrorCode::UnknownTopicId => {}
        klamm_process::ErrorCode::DuplicateBrokerRegistration => {}
        klamm_process::ErrorCode::BrokerIdNotRegistered => {}
        klamm_process::ErrorCode::InconsistentTopicId => {}
        klamm_process::ErrorCode::InconsistentClusterId => {}
        klamm_process::ErrorCode::TransactionalIdNotFound => {}
        klamm_process::ErrorCode::FetchSessionTopicIdError => {}
        klamm_process::ErrorCode::IneligibleReplica => {}
        klamm_process::ErrorCode::NewLeaderElected => {}
        klamm_process::ErrorCode::OffsetMovedToTieredStorage => {}
        klamm_process::ErrorCode::FencedMemberEpoch => {}
        klamm_process::ErrorCode::UnreleasedInstanceId => {}
        klamm_process::ErrorCode::UnsupportedAssignor => {}
        klamm_process::ErrorCode::StaleMemberEpoch => {}
        klamm_process::ErrorCode::MismatchedEndpointType => {}
        klamm_process::ErrorCode::UnsupportedEndpointType => {}
        klamm_process::ErrorCode::UnknownControllerId => {}
        klamm_process::ErrorCode::UnknownSubscriptionId => {}
        klamm_process::ErrorCode::TelemetryTooLarge => {}
        klamm_process::ErrorCode::InvalidRegistration => {}
        klamm_process::ErrorCode::TransactionAbortable => {}
        klamm_process::ErrorCode::InvalidRecordState => {}
        klamm_process::ErrorCode::ShareSessionNotFound => {}
        klamm_process::ErrorCode::InvalidShareSessionEpoch => {}
        klamm_process::ErrorCode::FencedStateEpoch => {}
        klamm_process::ErrorCode::InvalidVoterKey => {}
        klamm_process::ErrorCode::DuplicateVoter => {}
        klamm_process::ErrorCode::VoterNotFound => {}
        klamm_process::ErrorCode::InvalidRegularExpression => {}
        klamm_process::ErrorCode::RebootstrapRequired => {}
        klamm_process::ErrorCode::StreamsInvalidTopology => {}
        klamm_process::ErrorCode::StreamsInvalidTopologyEpoch => {}
        klamm_process::ErrorCode::StreamsTopologyFenced => {}
        klamm_process::ErrorCode::ShareSessionLimitReached => {}
        klamm_process::ErrorCode::GroupDeletionFailed => {}
        klamm_process::ErrorCode::StreamsTopologyDescriptionUpdateFailed => {}
        klamm_process::ErrorCode::ControllerIdNotRegistered => {}
        _ => {}
    }
    let _: &'static str = any::<klamm_process::ErrorCode>().name();
    implements!(klamm_process::ErrorCode: Clone + Copy + Debug + Eq + Hash + Ord + PartialEq + PartialOrd + Send + Sync);
}

fn pin_fault_handle() {
    let _: klamm_process::FaultId = any::<klamm_process::FaultHandle<'_>>().id();
    let _: u64 = any::<klamm_process::FaultHandle<'_>>().fired();
    let _: usize = any::<klamm_process::FaultHandle<'_>>().held();
    let _: bool = any::<klamm_process::FaultHandle<'_>>().is_armed();
    let () = any::<klamm_process::FaultHandle<'_>>().heal();
    implements!(klamm_process::FaultHandle<'static>: Clone + Copy + Debug + Send + Sync);
}

fn pin_fault_id() {
    let klamm_process::FaultId(f0) = any();
    is::<u32>(f0);
    implements!(klamm_process::FaultId: Clone + Copy + Debug + Eq + Hash + Ord + PartialEq + PartialOrd + Send + Sync);
}

fn pin_fault_status() {
    let _: klamm_process::FaultId = any::<klamm_process::FaultStatus>().id;
    let _: String = any::<klamm_process::FaultStatus>().fault;
    let _: bool = any::<klamm_process::FaultStatus>().armed;
    let _: u64 = any::<klamm_process::FaultStatus>().fired;
    let _: usize = any::<klamm_process::FaultStatus>().held;
    implements!(klamm_process::FaultStatus: Clone + Debug + Display + Eq + PartialEq + Send + Sync);
}

fn pin_faults() {
    let _: klamm_process::RequestRule<'_> =
        any::<klamm_process::Faults<'_>>().on(into::<klamm_process::ApiKey>());
    let _: klamm_process::RequestRule<'_> = any::<klamm_process::Faults<'_>>().on_any_request();
    let _: Result<klamm_process::FaultHandle<'_>, klamm_process::Error> =
        any::<klamm_process::Faults<'_>>().inject(any::<&str>());
    let _: Result<(), klamm_process::Error> = any::<klamm_process::Faults<'_>>().move_leader(
        any::<&str>(),
        any::<i32>(),
        into::<klamm_process::BrokerId>(),
    );
    let _: Result<(), klamm_process::Error> =
        any::<klamm_process::Faults<'_>>().move_coordinator(any::<&str>(), into::<klamm_process::BrokerId>());
    let _: Result<klamm_process::FaultHandle<'_>, klamm_process::Error> =
        any::<klamm_process::Faults<'_>>().hold_isr(any::<&str>(), any::<i32>());
    let _: Result<(), klamm_process::Error> =
        any::<klamm_process::Faults<'_>>().set_isr(any::<&str>(), any::<i32>(), any::<&[i32]>());
    let _: Result<(), klamm_process::Error> =
        any::<klamm_process::Faults<'_>>().roll_now(any::<&str>(), any::<i32>());
    let _: Result<(), klamm_process::Error> =
        any::<klamm_process::Faults<'_>>().apply_retention_now(any::<&str>(), any::<i32>());
    let _: Result<(), klamm_process::Error> =
        any::<klamm_process::Faults<'_>>().compact_now(any::<&str>(), any::<i32>());
    let _: Result<(), klamm_process::Error> =
        any::<klamm_process::Faults<'_>>().force_rebalance(any::<&str>());
    let _: Result<(), klamm_process::Error> =
        any::<klamm_process::Faults<'_>>().expire_member(any::<&str>(), any::<&str>());
    let _: Vec<klamm_process::FaultStatus> = any::<klamm_process::Faults<'_>>().list();
    let _: Vec<klamm_process::FaultStatus> = any::<klamm_process::Faults<'_>>().inert();
    let () = any::<klamm_process::Faults<'_>>().assert_all_fired();
    let () = any::<klamm_process::Faults<'_>>().heal_all();
    implements!(klamm_process::Faults<'static>: Clone + Copy + Debug + Send + Sync);
}

fn pin_group_status() {
    let _: klamm_process::NodeId = any::<klamm_process::GroupStatus>().coordinator;
    let _: klamm_process::GroupView = any::<klamm_process::GroupStatus>().group;
    implements!(klamm_process::GroupStatus: Clone + Debug + Eq + PartialEq + Send + Sync);
}

fn pin_group_view() {
    let _: String = any::<klamm_process::GroupView>().kind;
    let _: String = any::<klamm_process::GroupView>().state;
    let _: i32 = any::<klamm_process::GroupView>().generation;
    let _: Option<String> = any::<klamm_process::GroupView>().protocol;
    let _: std::collections::BTreeMap<String, String> = any::<klamm_process::GroupView>().members;
    let _: std::collections::BTreeMap<String, Vec<klamm_process::TopicPartition>> =
        any::<klamm_process::GroupView>().assigned;
    let _: std::collections::BTreeMap<klamm_process::TopicPartition, i64> =
        any::<klamm_process::GroupView>().offsets;
    implements!(klamm_process::GroupView: Clone + Debug + Eq + PartialEq + Send + Sync);
}

fn pin_network() {
    let _: Result<klamm_process::FaultHandle<'_>, klamm_process::Error> =
        any::<klamm_process::Network<'_>>().cut(into::<klamm_process::Peer>(), into::<klamm_process::Peer>());
    let _: Result<klamm_process::FaultHandle<'_>, klamm_process::Error> = any::<klamm_process::Network<'_>>()
        .cut_one_way(into::<klamm_process::Peer>(), into::<klamm_process::Peer>());
    let _: Result<klamm_process::FaultHandle<'_>, klamm_process::Error> =
        any::<klamm_process::Network<'_>>().partition(any::<&[&[i32]]>());
    let _: Result<klamm_process::FaultHandle<'_>, klamm_process::Error> = any::<klamm_process::Network<'_>>()
        .latency(into::<klamm_process::Peer>(), into::<klamm_process::Peer>(), any::<Duration>());
    let _: Result<klamm_process::FaultHandle<'_>, klamm_process::Error> = any::<klamm_process::Network<'_>>()
        .jitter(into::<klamm_process::Peer>(), into::<klamm_process::Peer>(), any::<Duration>());
    let _: Result<klamm_process::FaultHandle<'_>, klamm_process::Error> = any::<klamm_process::Network<'_>>()
        .bandwidth(into::<klamm_process::Peer>(), into::<klamm_process::Peer>(), any::<u64>());
    let _: Result<klamm_process::FaultHandle<'_>, klamm_process::Error> = any::<klamm_process::Network<'_>>()
        .reset(into::<klamm_process::Peer>(), into::<klamm_process::Peer>());
    let () = any::<klamm_process::Network<'_>>().heal();
    implements!(klamm_process::Network<'static>: Clone + Copy + Debug + Send + Sync);
}

fn pin_node() {
    let _: Result<klamm_process::FaultHandle<'_>, klamm_process::Error> =
        any::<klamm_process::Node<'_>>().pause();
    let _: Result<(), klamm_process::Error> = any::<klamm_process::Node<'_>>().resume();
    let _: Result<(), klamm_process::Error> = any::<klamm_process::Node<'_>>().crash();
    let _: Result<(), klamm_process::Error> = any::<klamm_process::Node<'_>>().power_loss();
    let _: Result<(), klamm_process::Error> = any::<klamm_process::Node<'_>>().start();
    let _: Result<klamm_process::FaultHandle<'_>, klamm_process::Error> =
        any::<klamm_process::Node<'_>>().slow(any::<Duration>());
    let _: Result<klamm_process::FaultHandle<'_>, klamm_process::Error> =
        any::<klamm_process::Node<'_>>().wall_clock(any::<i64>());
    let _: Result<klamm_process::FaultHandle<'_>, klamm_process::Error> =
        any::<klamm_process::Node<'_>>().drift(any::<i32>());
    implements!(klamm_process::Node<'static>: Clone + Copy + Debug + Send + Sync);
}

fn pin_node_id() {
    let klamm_process::NodeId(f0) = any();
    is::<i32>(f0);
    implements!(klamm_process::NodeId: Clone + Copy + Debug + Display + Eq + Hash + Ord + PartialEq + PartialOrd + Send + Sync);
}

fn pin_node_role() {
    match any::<klamm_process::NodeRole>() {
        klamm_process::NodeRole::Broker => {}
        klamm_process::NodeRole::Controller => {}
    }
    implements!(klamm_process::NodeRole: Clone + Copy + Debug + Display + Eq + PartialEq + Send + Sync);
}

fn pin_node_state() {
    match any::<klamm_process::NodeState>() {
        klamm_process::NodeState::Down => {}
        klamm_process::NodeState::Paused => {}
        klamm_process::NodeState::Waiting => {}
        klamm_process::NodeState::NotReady => {}
        klamm_process::NodeState::Up => {}
        _ => {}
    }
    implements!(klamm_process::NodeState: Clone + Copy + Debug + Display + Eq + PartialEq + Send + Sync);
}

fn pin_node_status() {
    let _: klamm_process::NodeId = any::<klamm_process::NodeStatus>().node;
    let _: klamm_process::NodeRole = any::<klamm_process::NodeStatus>().role;
    let _: bool = any::<klamm_process::NodeStatus>().up;
    let _: klamm_process::NodeState = any::<klamm_process::NodeStatus>().state;
    implements!(klamm_process::NodeStatus: Clone + Debug + Eq + PartialEq + Send + Sync);
}

fn pin_partition_status() {
    let _: Option<klamm_process::NodeId> = any::<klamm_process::PartitionStatus>().leader;
    let _: i32 = any::<klamm_process::PartitionStatus>().leader_epoch;
    let _: i32 = any::<klamm_process::PartitionStatus>().partition_epoch;
    let _: Vec<klamm_process::NodeId> = any::<klamm_process::PartitionStatus>().replicas;
    let _: Vec<klamm_process::NodeId> = any::<klamm_process::PartitionStatus>().isr;
    let _: Vec<klamm_process::NodeId> = any::<klamm_process::PartitionStatus>().elr;
    let _: std::collections::BTreeMap<klamm_process::NodeId, klamm_process::ReplicaStatus> =
        any::<klamm_process::PartitionStatus>().logs;
    let _: Option<i64> = any::<&klamm_process::PartitionStatus>().high_watermark();
    let _: Option<i64> = any::<&klamm_process::PartitionStatus>().log_end();
    let _: bool = any::<&klamm_process::PartitionStatus>().is_settled();
    implements!(klamm_process::PartitionStatus: Clone + Debug + Display + Eq + PartialEq + Send + Sync);
}

fn pin_peer() {
    match any::<klamm_process::Peer>() {
        klamm_process::Peer::Node(f0) => is::<klamm_process::NodeId>(f0),
        klamm_process::Peer::Clients => {}
        klamm_process::Peer::Anyone => {}
    }
    implements!(klamm_process::Peer: Clone + Copy + Debug + Eq + From<i32> + From<klamm_process::NodeId> + PartialEq + Send + Sync);
}

fn pin_replica_status() {
    let _: i32 = any::<klamm_process::ReplicaStatus>().leader_epoch;
    let _: i64 = any::<klamm_process::ReplicaStatus>().log_start;
    let _: i64 = any::<klamm_process::ReplicaStatus>().log_end;
    let _: i64 = any::<klamm_process::ReplicaStatus>().high_watermark;
    let _: i64 = any::<klamm_process::ReplicaStatus>().last_stable_offset;
    implements!(klamm_process::ReplicaStatus: Clone + Copy + Debug + Eq + PartialEq + Send + Sync);
}

fn pin_request_rule() {
    let _: klamm_process::RequestRule<'_> = any::<klamm_process::RequestRule<'_>>().from_clients();
    let _: klamm_process::RequestRule<'_> = any::<klamm_process::RequestRule<'_>>().from_nodes();
    let _: klamm_process::RequestRule<'_> =
        any::<klamm_process::RequestRule<'_>>().from_node(into::<klamm_process::BrokerId>());
    let _: klamm_process::RequestRule<'_> =
        any::<klamm_process::RequestRule<'_>>().to(into::<klamm_process::BrokerId>());
    let _: klamm_process::RequestRule<'_> = any::<klamm_process::RequestRule<'_>>().client_id(any::<&str>());
    let _: klamm_process::RequestRule<'_> = any::<klamm_process::RequestRule<'_>>().topic(any::<&str>());
    let _: klamm_process::RequestRule<'_> =
        any::<klamm_process::RequestRule<'_>>().partition(any::<&str>(), any::<i32>());
    let _: klamm_process::RequestRule<'_> = any::<klamm_process::RequestRule<'_>>().nth(any::<u32>());
    let _: klamm_process::RequestRule<'_> = any::<klamm_process::RequestRule<'_>>().skip(any::<u32>());
    let _: klamm_process::RequestRule<'_> = any::<klamm_process::RequestRule<'_>>().first(any::<u32>());
    let _: klamm_process::RequestRule<'_> =
        any::<klamm_process::RequestRule<'_>>().chance_percent(any::<u32>());
    let _: Result<klamm_process::FaultHandle<'_>, klamm_process::Error> =
        any::<klamm_process::RequestRule<'_>>().drop_request();
    let _: Result<klamm_process::FaultHandle<'_>, klamm_process::Error> =
        any::<klamm_process::RequestRule<'_>>().drop_answer();
    let _: Result<klamm_process::FaultHandle<'_>, klamm_process::Error> =
        any::<klamm_process::RequestRule<'_>>().hold();
    let _: Result<klamm_process::FaultHandle<'_>, klamm_process::Error> =
        any::<klamm_process::RequestRule<'_>>().hold_answer();
    let _: Result<klamm_process::FaultHandle<'_>, klamm_process::Error> =
        any::<klamm_process::RequestRule<'_>>().close_before();
    let _: Result<klamm_process::FaultHandle<'_>, klamm_process::Error> =
        any::<klamm_process::RequestRule<'_>>().close_after();
    let _: Result<klamm_process::FaultHandle<'_>, klamm_process::Error> =
        any::<klamm_process::RequestRule<'_>>().error(any::<klamm_process::ErrorCode>());
    let _: Result<klamm_process::FaultHandle<'_>, klamm_process::Error> =
        any::<klamm_process::RequestRule<'_>>().delay(any::<Duration>());
    let _: Result<klamm_process::FaultHandle<'_>, klamm_process::Error> =
        any::<klamm_process::RequestRule<'_>>().delay_answer(any::<Duration>());
    let _: Result<klamm_process::FaultHandle<'_>, klamm_process::Error> =
        any::<klamm_process::RequestRule<'_>>().truncate_answer(any::<u32>());
    let _: Result<klamm_process::FaultHandle<'_>, klamm_process::Error> =
        any::<klamm_process::RequestRule<'_>>().corrupt_answer(any::<u32>());
    let _: Result<klamm_process::FaultHandle<'_>, klamm_process::Error> =
        any::<klamm_process::RequestRule<'_>>().throttle(any::<Duration>());
    let _: klamm_process::RequestRule<'_> = any::<klamm_process::RequestRule<'_>>().named(any::<&str>());
    let _: klamm_process::RequestRule<'_> = any::<klamm_process::RequestRule<'_>>().may_not_fire();
    implements!(klamm_process::RequestRule<'static>: Clone + Debug + Send + Sync);
}

fn pin_security_protocol() {
    match any::<klamm_process::SecurityProtocol>() {
        klamm_process::SecurityProtocol::SaslPlaintext => {}
        klamm_process::SecurityProtocol::Ssl => {}
        klamm_process::SecurityProtocol::SaslSsl => {}
    }
    implements!(klamm_process::SecurityProtocol: Clone + Copy + Debug + Eq + PartialEq + Send + Sync);
}

fn pin_stored_record() {
    let _: i64 = any::<klamm_process::StoredRecord>().offset;
    let _: i32 = any::<klamm_process::StoredRecord>().leader_epoch;
    let _: bool = any::<klamm_process::StoredRecord>().control;
    let _: Option<Vec<u8>> = any::<klamm_process::StoredRecord>().key;
    let _: Option<Vec<u8>> = any::<klamm_process::StoredRecord>().value;
    implements!(klamm_process::StoredRecord: Clone + Debug + Eq + PartialEq + Send + Sync);
}

fn pin_topic_partition() {
    let klamm_process::TopicPartition { topic, partition } = any();
    is::<(String, i32)>((topic, partition));
    let _: klamm_process::TopicPartition = klamm_process::TopicPartition::new(into::<String>(), any::<i32>());
    implements!(klamm_process::TopicPartition: Clone + Debug + Display + Eq + Hash + Ord + PartialEq + PartialOrd + Send + Sync);
}

fn pin_topic_spec() {
    let klamm_process::TopicSpec { name, partitions, replication, config } = any();
    is::<(String, i32, i16, std::collections::BTreeMap<String, String>)>((
        name,
        partitions,
        replication,
        config,
    ));
    let _: klamm_process::TopicSpec =
        klamm_process::TopicSpec::new(into::<String>(), any::<i32>(), any::<i16>());
    let _: klamm_process::TopicSpec =
        any::<klamm_process::TopicSpec>().config(into::<String>(), into::<String>());
    implements!(klamm_process::TopicSpec: Clone + Debug + Eq + PartialEq + Send + Sync);
}

fn pin_world() {
    let _: Option<klamm_process::PartitionStatus> =
        any::<&klamm_process::World>().partition(any::<&str>(), any::<i32>());
    let _: std::collections::BTreeMap<String, i32> = any::<&klamm_process::World>().topics();
    let _: Vec<klamm_process::NodeStatus> = any::<&klamm_process::World>().nodes();
    let _: bool = any::<&klamm_process::World>().is_ready();
    let _: bool = any::<&klamm_process::World>().is_up(any::<klamm_process::NodeId>());
    let _: Option<klamm_process::NodeId> = any::<&klamm_process::World>().active_controller();
    let _: std::collections::BTreeMap<String, klamm_process::GroupStatus> =
        any::<&klamm_process::World>().groups();
    let _: usize = any::<&klamm_process::World>().connections();
    implements!(klamm_process::World: Clone + Debug + Display + Eq + PartialEq + Send + Sync);
}

fn pin_wrong_certificate() {
    match any::<klamm_process::WrongCertificate>() {
        klamm_process::WrongCertificate::UnknownAuthority => {}
        klamm_process::WrongCertificate::OtherHost => {}
    }
    implements!(klamm_process::WrongCertificate: Clone + Copy + Debug + Eq + PartialEq + Send + Sync);
}

fn pin_blocking_broker() {
    let _: Result<(), klamm_process::Error> = any::<&klamm_process::blocking::Broker<'_>>().stop();
    let _: Result<(), klamm_process::Error> = any::<&klamm_process::blocking::Broker<'_>>().crash();
    let _: Result<(), klamm_process::Error> = any::<&klamm_process::blocking::Broker<'_>>().power_loss();
    let _: Result<(), klamm_process::Error> = any::<&klamm_process::blocking::Broker<'_>>().restart();
    let _: &klamm_process::Broker<'_> = any::<&klamm_process::blocking::Broker<'_>>();
    implements!(klamm_process::blocking::Broker<'static>: Clone + Debug + Send + Sync);
}

fn pin_blocking_cluster() {
    let _: klamm_process::Builder = klamm_process::blocking::Cluster::builder();
    let _: Result<klamm_process::blocking::Broker<'_>, klamm_process::Error> =
        any::<&klamm_process::blocking::Cluster>().broker(into::<klamm_process::BrokerId>());
    let _: Result<klamm_process::blocking::Controller<'_>, klamm_process::Error> =
        any::<&klamm_process::blocking::Cluster>().controller(into::<klamm_process::BrokerId>());
    let _: Result<(), klamm_process::Error> =
        any::<&klamm_process::blocking::Cluster>().wait_until(|_: &klamm_process::World| any::<bool>());
    let _: Result<(), klamm_process::Error> = any::<&klamm_process::blocking::Cluster>()
        .wait_until_for(any::<Duration>(), |_: &klamm_process::World| any::<bool>());
    let _: Result<klamm_process::NodeId, klamm_process::Error> = any::<&klamm_process::blocking::Cluster>()
        .wait_for_new_leader(any::<&str>(), any::<i32>(), into::<klamm_process::BrokerId>());
    let _: Result<klamm_process::NodeId, klamm_process::Error> = any::<&klamm_process::blocking::Cluster>()
        .wait_for_new_leader_for(
            any::<Duration>(),
            any::<&str>(),
            any::<i32>(),
            into::<klamm_process::BrokerId>(),
        );
    let _: Result<(), klamm_process::Error> =
        any::<&klamm_process::blocking::Cluster>().create_topic(into::<String>(), any::<i32>(), any::<i16>());
    let _: Result<(), klamm_process::Error> =
        any::<&klamm_process::blocking::Cluster>().create_topic_spec(any::<klamm_process::TopicSpec>());
    let _: Result<(), klamm_process::Error> =
        any::<&klamm_process::blocking::Cluster>().alter_user(into::<String>(), into::<String>());
    let _: Result<(), klamm_process::Error> =
        any::<&klamm_process::blocking::Cluster>().delete_user(any::<&str>());
    let _: Result<(), klamm_process::Error> = any::<&klamm_process::blocking::Cluster>().run(any::<&str>());
    let _: Result<(), klamm_process::Error> =
        any::<&klamm_process::blocking::Cluster>().expect(any::<&str>());
    let _: Result<(), klamm_process::Error> =
        any::<&klamm_process::blocking::Cluster>().expect_within(any::<Duration>(), any::<&str>());
    let () = any::<klamm_process::blocking::Cluster>().stop();
    let _: &klamm_process::Cluster = any::<&klamm_process::blocking::Cluster>();
    implements!(klamm_process::blocking::Cluster: Debug + Send + Sync);
}

fn pin_blocking_controller() {
    let _: Result<(), klamm_process::Error> = any::<&klamm_process::blocking::Controller<'_>>().stop();
    let _: Result<(), klamm_process::Error> = any::<&klamm_process::blocking::Controller<'_>>().crash();
    let _: Result<(), klamm_process::Error> = any::<&klamm_process::blocking::Controller<'_>>().power_loss();
    let _: Result<(), klamm_process::Error> = any::<&klamm_process::blocking::Controller<'_>>().restart();
    let _: &klamm_process::Controller<'_> = any::<&klamm_process::blocking::Controller<'_>>();
    implements!(klamm_process::blocking::Controller<'static>: Clone + Debug + Send + Sync);
}
