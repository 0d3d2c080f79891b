//! Every export of the `klamm` crate, with its signature, fields, variants and traits.

use std::fmt::{Debug, Display};
use std::hash::Hash;
use std::path::PathBuf;
use std::str::FromStr;
use std::time::Duration;

use super::{any, implements, into, is};

fn pin_acl() {
    let klamm::Acl { resource, pattern, name, principal, host, operation, permission } = any();
    is::<(
        klamm::ResourceType,
        klamm::PatternType,
        klamm::StrBytes,
        klamm::StrBytes,
        klamm::StrBytes,
        klamm::AclOperation,
        klamm::AclPermission,
    )>((resource, pattern, name, principal, host, operation, permission));
    let _: klamm::Acl = klamm::Acl::allow(
        any::<&str>(),
        any::<klamm::AclOperation>(),
        any::<klamm::ResourceType>(),
        any::<&str>(),
    );
    let _: klamm::Acl = klamm::Acl::deny(
        any::<&str>(),
        any::<klamm::AclOperation>(),
        any::<klamm::ResourceType>(),
        any::<&str>(),
    );
    let _: klamm::Acl = any::<klamm::Acl>().prefixed();
    let _ = any::<&klamm::Acl>().creation();
    let _ = any::<&klamm::Acl>().deletion();
    let _: Option<klamm::Acl> = klamm::Acl::from_record(any());
    let _ = any::<&klamm::Acl>().record(any());
    implements!(klamm::Acl: Clone + Debug + Eq + Hash + Ord + PartialEq + PartialOrd + Send + Sync);
}

fn pin_acl_operation() {
    match any::<klamm::AclOperation>() {
        klamm::AclOperation::All => {}
        klamm::AclOperation::Read => {}
        klamm::AclOperation::Write => {}
        klamm::AclOperation::Create => {}
        klamm::AclOperation::Delete => {}
        klamm::AclOperation::Alter => {}
        klamm::AclOperation::Describe => {}
        klamm::AclOperation::ClusterAction => {}
        klamm::AclOperation::DescribeConfigs => {}
        klamm::AclOperation::AlterConfigs => {}
        klamm::AclOperation::IdempotentWrite => {}
        klamm::AclOperation::CreateTokens => {}
        klamm::AclOperation::DescribeTokens => {}
        klamm::AclOperation::TwoPhaseCommit => {}
    }
    let _: i8 = any::<klamm::AclOperation>().code();
    let _: Option<klamm::AclOperation> = klamm::AclOperation::from_code(any::<i8>());
    let _: &'static str = any::<klamm::AclOperation>().name();
    implements!(klamm::AclOperation: Clone + Copy + Debug + Eq + Hash + Ord + PartialEq + PartialOrd + Send + Sync);
}

fn pin_acl_permission() {
    match any::<klamm::AclPermission>() {
        klamm::AclPermission::Deny => {}
        klamm::AclPermission::Allow => {}
    }
    let _: i8 = any::<klamm::AclPermission>().code();
    let _: Option<klamm::AclPermission> = klamm::AclPermission::from_code(any::<i8>());
    let _: &'static str = any::<klamm::AclPermission>().name();
    implements!(klamm::AclPermission: Clone + Copy + Debug + Eq + Hash + Ord + PartialEq + PartialOrd + Send + Sync);
}

fn pin_api_key() {
    match any::<klamm::ApiKey>() {
        klamm::ApiKey::Produce => {}
        klamm::ApiKey::Fetch => {}
        klamm::ApiKey::ListOffsets => {}
        klamm::ApiKey::Metadata => {}
        klamm::ApiKey::OffsetCommit => {}
        klamm::ApiKey::OffsetFetch => {}
        klamm::ApiKey::FindCoordinator => {}
        klamm::ApiKey::JoinGroup => {}
        klamm::ApiKey::Heartbeat => {}
        klamm::ApiKey::LeaveGroup => {}
        klamm::ApiKey::SyncGroup => {}
        klamm::ApiKey::DescribeGroups => {}
        klamm::ApiKey::ListGroups => {}
        klamm::ApiKey::SaslHandshake => {}
        klamm::ApiKey::ApiVersions => {}
        klamm::ApiKey::CreateTopics => {}
        klamm::ApiKey::DeleteTopics => {}
        klamm::ApiKey::DeleteRecords => {}
        klamm::ApiKey::InitProducerId => {}
        klamm::ApiKey::OffsetForLeaderEpoch => {}
        klamm::ApiKey::AddPartitionsToTxn => {}
        klamm::ApiKey::AddOffsetsToTxn => {}
        klamm::ApiKey::EndTxn => {}
        klamm::ApiKey::WriteTxnMarkers => {}
        klamm::ApiKey::TxnOffsetCommit => {}
        klamm::ApiKey::DescribeAcls => {}
        klamm::ApiKey::CreateAcls => {}
        klamm::ApiKey::DeleteAcls => {}
        klamm::ApiKey::DescribeConfigs => {}
        klamm::ApiKey::AlterConfigs => {}
        klamm::ApiKey::AlterReplicaLogDirs => {}
        klamm::ApiKey::DescribeLogDirs => {}
        klamm::ApiKey::SaslAuthenticate => {}
        klamm::ApiKey::CreatePartitions => {}
        klamm::ApiKey::CreateDelegationToken => {}
        klamm::ApiKey::RenewDelegationToken => {}
        klamm::ApiKey::ExpireDelegationToken => {}
        klamm::ApiKey::DescribeDelegationToken => {}
        klamm::ApiKey::DeleteGroups => {}
        klamm::ApiKey::ElectLeaders => {}
        klamm::ApiKey::IncrementalAlterConfigs => {}
        klamm::ApiKey::AlterPartitionReassignments => {}
        klamm::ApiKey::ListPartitionReassignments => {}
        klamm::ApiKey::OffsetDelete => {}
        klamm::ApiKey::DescribeClientQuotas => {}
        klamm::ApiKey::AlterClientQuotas => {}
        klamm::ApiKey::DescribeUserScramCredentials => {}
        klamm::ApiKey::AlterUserScramCredentials => {}
        klamm::ApiKey::Vote => {}
        klamm::ApiKey::BeginQuorumEpoch => {}
        klamm::ApiKey::EndQuorumEpoch => {}
        klamm::ApiKey::DescribeQuorum => {}
        klamm::ApiKey::AlterPartition => {}
        klamm::ApiKey::UpdateFeatures => {}
        klamm::ApiKey::Envelope => {}
        klamm::ApiKey::FetchSnapshot => {}
        klamm::ApiKey::DescribeCluster => {}
        klamm::ApiKey::DescribeProducers => {}
        klamm::ApiKey::BrokerRegistration => {}
        klamm::ApiKey::BrokerHeartbeat => {}
        klamm::ApiKey::UnregisterBroker => {}
        klamm::ApiKey::DescribeTransactions => {}
        klamm::ApiKey::ListTransactions => {}
        klamm::ApiKey::AllocateProducerIds => {}
        klamm::ApiKey::ConsumerGroupHeartbeat => {}
        klamm::ApiKey::ConsumerGroupDescribe => {}
        klamm::ApiKey::ControllerRegistration => {}
        klamm::ApiKey::GetTelemetrySubscriptions => {}
        klamm::ApiKey::PushTelemetry => {}
        klamm::ApiKey::AssignReplicasToDirs => {}
        klamm::ApiKey::ListConfigResources => {}
        klamm::ApiKey::DescribeTopicPartitions => {}
        klamm::ApiKey::ShareGroupHeartbeat => {}
        klamm::ApiKey::ShareGroupDescribe => {}
        klamm::ApiKey::ShareFetch => {}
        klamm::ApiKey::ShareAcknowledge => {}
        klamm::ApiKey::AddRaftVoter => {}
        klamm::ApiKey::RemoveRaftVoter => {}
        klamm::ApiKey::UpdateRaftVoter => {}
        klamm::ApiKey::InitializeShareGroupState => {}
        klamm::ApiKey::ReadShareGroupState => {}
        klamm::ApiKey::WriteShareGroupState => {}
        klamm::ApiKey::DeleteShareGroupState => {}
        klamm::ApiKey::ReadShareGroupStateSummary => {}
        klamm::ApiKey::StreamsGroupHeartbeat => {}
        klamm::ApiKey::StreamsGroupDescribe => {}
        klamm::ApiKey::DescribeShareGroupOffsets => {}
        klamm::ApiKey::AlterShareGroupOffsets => {}
        klamm::ApiKey::DeleteShareGroupOffsets => {}
        klamm::ApiKey::StreamsGroupTopologyDescriptionUpdate => {}
        klamm::ApiKey::UnregisterController => {}
    }
    let _: i16 = any::<klamm::ApiKey>().request_header_version(any::<i16>());
    let _: i16 = any::<klamm::ApiKey>().response_header_version(any::<i16>());
    implements!(klamm::ApiKey: Clone + Copy + Debug + Eq + Hash + Ord + PartialEq + PartialOrd + Send + Sync + TryFrom<i16>);
}

async fn pin_armed_breakpoint() {
    let _: klamm::FaultHandle<'_> = any::<klamm::ArmedBreakpoint<'_>>().fault();
    let _: usize = any::<klamm::ArmedBreakpoint<'_>>().held();
    let _: Result<(), klamm::Error> = any::<klamm::ArmedBreakpoint<'_>>().reached().await;
    let _: Result<(), klamm::Error> = any::<klamm::ArmedBreakpoint<'_>>().reached_blocking();
    let () = any::<klamm::ArmedBreakpoint<'_>>().release();
    implements!(klamm::ArmedBreakpoint<'static>: Clone + Copy + Debug + Send + Sync);
}

fn pin_breakpoint_builder() {
    let _: klamm::BreakpointBuilder<'_> =
        any::<klamm::BreakpointBuilder<'_>>().node(into::<klamm::BrokerId>());
    let _: klamm::BreakpointBuilder<'_> =
        any::<klamm::BreakpointBuilder<'_>>().partition(any::<&str>(), any::<i32>());
    let _: klamm::BreakpointBuilder<'_> = any::<klamm::BreakpointBuilder<'_>>().nth(any::<u32>());
    let _: Result<klamm::ArmedBreakpoint<'_>, klamm::Error> = any::<klamm::BreakpointBuilder<'_>>().arm();
    implements!(klamm::BreakpointBuilder<'static>: Clone + Debug + Send + Sync);
}

async fn pin_broker() {
    let _: i32 = any::<&klamm::Broker<'_>>().id();
    let _: &str = any::<&klamm::Broker<'_>>().address();
    let _: bool = any::<&klamm::Broker<'_>>().is_up();
    let _: Result<(), klamm::Error> = any::<&klamm::Broker<'_>>().stop().await;
    let _: Result<(), klamm::Error> = any::<&klamm::Broker<'_>>().crash().await;
    let _: Result<(), klamm::Error> = any::<&klamm::Broker<'_>>().power_loss().await;
    let _: Result<(), klamm::Error> = any::<&klamm::Broker<'_>>().restart().await;
    let _: klamm::Node<'_> = any::<&klamm::Broker<'_>>().node();
    let _: Result<klamm::FaultHandle<'_>, klamm::Error> = any::<&klamm::Broker<'_>>().pause();
    let _: Result<(), klamm::Error> = any::<&klamm::Broker<'_>>().resume();
    let _: Result<klamm::FaultHandle<'_>, klamm::Error> = any::<&klamm::Broker<'_>>().slow(any::<Duration>());
    let _: Result<klamm::FaultHandle<'_>, klamm::Error> = any::<&klamm::Broker<'_>>().skew(any::<i64>());
    let _: Result<klamm::FaultHandle<'_>, klamm::Error> = any::<&klamm::Broker<'_>>().fence();
    let _: Result<(), klamm::Error> = any::<&klamm::Broker<'_>>().expire_session();
    let _: Result<klamm::FaultHandle<'_>, klamm::Error> =
        any::<&klamm::Broker<'_>>().wrong_certificate(any::<klamm::WrongCertificate>());
    let _: Result<klamm::FaultHandle<'_>, klamm::Error> =
        any::<&klamm::Broker<'_>>().disk(any::<klamm::DiskFault>());
    implements!(klamm::Broker<'static>: Clone + Debug + Send + Sync);
}

fn pin_broker_id() {
    implements!(klamm::BrokerId: Clone + Copy + Debug + From<i32> + From<klamm::NodeId> + Send + Sync);
}

fn pin_broker_snapshot() {
    let klamm::BrokerSnapshot { epoch, applied, waiting, sessions } = any();
    is::<(i64, i64, usize, usize)>((epoch, applied, waiting, sessions));
    implements!(klamm::BrokerSnapshot: Clone + Copy + Debug + Eq + PartialEq + Send + Sync);
}

async fn pin_builder() {
    let _: klamm::Builder = any::<klamm::Builder>().brokers(any::<u16>());
    let _: klamm::Builder = any::<klamm::Builder>().first_broker_id(any::<i32>());
    let _: klamm::Builder = any::<klamm::Builder>().controllers(any::<u16>());
    let _: klamm::Builder = any::<klamm::Builder>().topic(into::<String>(), any::<i32>(), any::<i16>());
    let _: klamm::Builder = any::<klamm::Builder>().topic_spec(any::<klamm::TopicSpec>());
    let _: klamm::Builder = any::<klamm::Builder>().log_dirs(any::<Vec<&str>>());
    let _: klamm::Builder = any::<klamm::Builder>().properties(into::<PathBuf>());
    let _: klamm::Builder = any::<klamm::Builder>().config(into::<String>(), into::<String>());
    let _: klamm::Builder = any::<klamm::Builder>().secure(any::<klamm::SecurityProtocol>());
    let _: klamm::Builder = any::<klamm::Builder>().user(into::<String>(), into::<String>());
    let _: klamm::Builder = any::<klamm::Builder>().kafka_version(into::<String>());
    let _: klamm::Builder = any::<klamm::Builder>().era(into::<String>());
    let _: klamm::Builder = any::<klamm::Builder>().racks(any::<Vec<String>>());
    let _: klamm::Builder = any::<klamm::Builder>().data_dir(into::<PathBuf>());
    let _: klamm::Builder = any::<klamm::Builder>().record(into::<PathBuf>());
    let _: klamm::Builder = any::<klamm::Builder>().report(any::<bool>());
    let _: klamm::Builder = any::<klamm::Builder>().port(any::<u16>());
    let _: klamm::Builder = any::<klamm::Builder>().controller_port(any::<u16>());
    let _: klamm::Builder = any::<klamm::Builder>().host(into::<String>());
    let _: klamm::Builder = any::<klamm::Builder>().advertise(into::<String>());
    let _: klamm::Builder = any::<klamm::Builder>().latency(any::<Duration>());
    let _: klamm::Builder = any::<klamm::Builder>().jitter(any::<Duration>());
    let _: klamm::Builder = any::<klamm::Builder>().seed(any::<u64>());
    let _: klamm::Builder = any::<klamm::Builder>().trace(any::<usize>());
    let _: klamm::Builder = any::<klamm::Builder>().faults_must_fire();
    let _: klamm::Builder = any::<klamm::Builder>().start_timeout(any::<Duration>());
    let _: Result<klamm::Cluster, klamm::Error> = any::<klamm::Builder>().start().await;
    let _: Result<klamm::blocking::Cluster, klamm::Error> = any::<klamm::Builder>().start_blocking();
    implements!(klamm::Builder: Clone + Debug + Default + Send + Sync);
}

fn pin_cannot_fork() {
    let klamm::CannotFork { node } = any();
    is::<klamm::NodeId>(node);
    implements!(klamm::CannotFork: Clone + Copy + Debug + Display + Eq + PartialEq + Send + Sync + std::error::Error);
}

fn pin_client_did() {
    match any::<klamm::ClientDid>() {
        klamm::ClientDid::ClientSent { client, partition, to, records, attempt } => {
            is::<(klamm::StrBytes, klamm::TopicPartition, klamm::NodeId, usize, u32)>((
                client, partition, to, records, attempt,
            ))
        }
        klamm::ClientDid::ClientAcked { client, partition, offset, records } => {
            is::<(klamm::StrBytes, klamm::TopicPartition, i64, usize)>((client, partition, offset, records))
        }
        klamm::ClientDid::ClientFailed { client, what, error } => {
            is::<(klamm::StrBytes, String, String)>((client, what, error))
        }
        klamm::ClientDid::ClientConsumed { client, partition, offset, leader_epoch } => {
            is::<(klamm::StrBytes, klamm::TopicPartition, i64, i32)>((
                client,
                partition,
                offset,
                leader_epoch,
            ))
        }
        _ => {}
    }
    let _: Option<&klamm::TopicPartition> = any::<&klamm::ClientDid>().partition();
    implements!(klamm::ClientDid: Clone + Debug + Display + Eq + Hash + PartialEq + Send + Sync);
}

fn pin_client_id() {
    let klamm::ClientId(f0) = any();
    is::<u32>(f0);
    implements!(klamm::ClientId: Clone + Copy + Debug + Eq + Hash + Ord + PartialEq + PartialOrd + Send + Sync);
}

fn pin_client_request() {
    let klamm::ClientRequest {
        connection,
        correlation_id,
        api_key,
        api_version,
        client_id,
        request,
        inspected,
    } = any();
    is::<(
        klamm::ConnectionId,
        i32,
        klamm::ApiKey,
        i16,
        Option<klamm::StrBytes>,
        _,
        Option<Vec<Vec<Result<Vec<_>, _>>>>,
    )>((connection, correlation_id, api_key, api_version, client_id, request, inspected));
    implements!(klamm::ClientRequest: Clone + Debug + PartialEq + Send + Sync);
}

fn pin_client_spec() {
    match any::<klamm::ClientSpec>() {
        klamm::ClientSpec::Producer(f0) => is::<klamm::ProducerSpec>(f0),
        klamm::ClientSpec::Transactional(f0) => is::<klamm::TransactionalSpec>(f0),
        klamm::ClientSpec::Consumer(f0) => is::<klamm::ConsumerSpec>(f0),
        klamm::ClientSpec::Watcher(f0) => is::<klamm::WatcherSpec>(f0),
        klamm::ClientSpec::ScriptedProducer(f0) => is::<klamm::scripted::ScriptedProducerSpec>(f0),
        klamm::ClientSpec::ScriptedConsumer(f0) => is::<klamm::scripted::ScriptedConsumerSpec>(f0),
        klamm::ClientSpec::Admin(f0) => is::<klamm::scripted::AdminSpec>(f0),
    }
    let _: Option<&klamm::scripted::ClientSettings> = any::<&klamm::ClientSpec>().settings();
    let _: Option<&mut klamm::scripted::ClientSettings> = any::<&mut klamm::ClientSpec>().settings_mut();
    implements!(klamm::ClientSpec: Clone + Debug + Eq + PartialEq + Send + Sync);
}

fn pin_clock() {
    let _: Duration = any::<&klamm::Clock<'_>>().elapsed();
    let () = any::<&klamm::Clock<'_>>().pause();
    let () = any::<&klamm::Clock<'_>>().resume();
    let () = any::<&klamm::Clock<'_>>().scale(any::<f64>());
    let () = any::<&klamm::Clock<'_>>().advance(any::<Duration>());
    implements!(klamm::Clock<'static>: Clone + Copy + Debug + Send + Sync);
}

async fn pin_cluster() {
    let _: klamm::Builder = klamm::Cluster::builder();
    let _: String = any::<&klamm::Cluster>().bootstrap_servers();
    let _: String = any::<&klamm::Cluster>().bootstrap_controllers();
    let _: Result<std::collections::BTreeMap<String, String>, klamm::Error> =
        any::<&klamm::Cluster>().client_config(any::<&str>());
    let _: Result<klamm::Broker<'_>, klamm::Error> =
        any::<&klamm::Cluster>().broker(into::<klamm::BrokerId>());
    let _: Result<klamm::Controller<'_>, klamm::Error> =
        any::<&klamm::Cluster>().controller(into::<klamm::BrokerId>());
    let _: Option<klamm::NodeId> = any::<&klamm::Cluster>().active_controller();
    let _: klamm::Clock<'_> = any::<&klamm::Cluster>().clock();
    let _: Result<klamm::PartitionStatus, klamm::Error> =
        any::<&klamm::Cluster>().partition(any::<&str>(), any::<i32>());
    let _: Result<f64, klamm::Error> = any::<&klamm::Cluster>().metric(any::<&str>());
    let _: u8 = any::<&klamm::Cluster>().look(|_: &klamm::World| any::<u8>());
    let _: klamm::Snapshot = any::<&klamm::Cluster>().snapshot();
    let _: Result<klamm::World, klamm::Error> = any::<&klamm::Cluster>().fork();
    let () = any::<&klamm::Cluster>().command(any::<klamm::Command>());
    let _: Result<(), klamm::Error> =
        any::<&klamm::Cluster>().wait_until(|_: &klamm::World| any::<bool>()).await;
    let _: Result<(), klamm::Error> =
        any::<&klamm::Cluster>().wait_until_for(any::<Duration>(), |_: &klamm::World| any::<bool>()).await;
    let _: Result<klamm::NodeId, klamm::Error> = any::<&klamm::Cluster>()
        .wait_for_new_leader(any::<&str>(), any::<i32>(), into::<klamm::BrokerId>())
        .await;
    let _: Result<klamm::NodeId, klamm::Error> = any::<&klamm::Cluster>()
        .wait_for_new_leader_for(any::<Duration>(), any::<&str>(), any::<i32>(), into::<klamm::BrokerId>())
        .await;
    let () = any::<&klamm::Cluster>().end_recording().await;
    let () = any::<klamm::Cluster>().stop().await;
    let _: klamm::Faults<'_> = any::<&klamm::Cluster>().faults();
    let _: klamm::Network<'_> = any::<&klamm::Cluster>().network();
    let _: klamm::Node<'_> = any::<&klamm::Cluster>().node(any::<i32>());
    let _: klamm::BreakpointBuilder<'_> = any::<&klamm::Cluster>().breakpoint(any::<&str>());
    let _: Result<(), klamm::Error> =
        any::<&klamm::Cluster>().alter_user(into::<String>(), into::<String>()).await;
    let _: Result<(), klamm::Error> = any::<&klamm::Cluster>().delete_user(any::<&str>()).await;
    let _: Result<(), klamm::Error> = any::<&klamm::Cluster>().create_acl(any::<&klamm::Acl>()).await;
    let _: Result<(), klamm::Error> = any::<&klamm::Cluster>().delete_acl(any::<&klamm::Acl>()).await;
    let _: Result<(), klamm::Error> =
        any::<&klamm::Cluster>().create_topic(into::<String>(), any::<i32>(), any::<i16>()).await;
    let _: Result<(), klamm::Error> =
        any::<&klamm::Cluster>().create_topic_spec(any::<klamm::TopicSpec>()).await;
    let _: klamm::TraceStream = any::<&klamm::Cluster>().trace();
    let _: Result<klamm::TraceEvent, klamm::Error> =
        any::<&klamm::Cluster>().happened(any::<&klamm::TracePattern>());
    let _: Result<(), klamm::Error> = any::<&klamm::Cluster>()
        .happened_before(any::<&klamm::TracePattern>(), any::<&klamm::TracePattern>());
    let _: Result<(), klamm::Error> = any::<&klamm::Cluster>().never(any::<&klamm::TracePattern>());
    implements!(klamm::Cluster: Debug + Send + Sync);
}

fn pin_cluster_status() {
    let klamm::ClusterStatus { nodes, partitions, groups } = any();
    is::<(
        Vec<klamm::NodeStatus>,
        std::collections::BTreeMap<klamm::TopicPartition, klamm::PartitionStatus>,
        std::collections::BTreeMap<klamm::StrBytes, klamm::GroupStatus>,
    )>((nodes, partitions, groups));
    implements!(klamm::ClusterStatus: Clone + Debug + Display + Eq + PartialEq + Send + Sync);
}

fn pin_command() {
    match any::<klamm::Command>() {
        klamm::Command::Start(f0) => is::<klamm::NodeId>(f0),
        klamm::Command::Stop(f0) => is::<klamm::NodeId>(f0),
        klamm::Command::Crash(f0) => is::<klamm::NodeId>(f0),
        klamm::Command::PowerLoss(f0) => is::<klamm::NodeId>(f0),
        klamm::Command::SetLink { from, to, link } => {
            is::<(klamm::NodeId, klamm::NodeId, klamm::LinkSettings)>((from, to, link))
        }
        klamm::Command::SetWallSkew { node, millis } => is::<(klamm::NodeId, i64)>((node, millis)),
        klamm::Command::SetControllerAddress { node, address } => is::<(klamm::NodeId, _)>((node, address)),
        klamm::Command::SetKeys { url, keys } => is::<(klamm::StrBytes, klamm::StrBytes)>((url, keys)),
        klamm::Command::AddClient(f0) => is::<klamm::ClientSpec>(f0),
        klamm::Command::Client { client, op } => {
            is::<(klamm::ClientId, Box<klamm::scripted::ClientOp>)>((client, op))
        }
        klamm::Command::StopClient(f0) => is::<klamm::ClientId>(f0),
        klamm::Command::Inject { id, fault } => is::<(klamm::FaultId, Box<klamm::Fault>)>((id, fault)),
        klamm::Command::Heal(f0) => is::<klamm::FaultId>(f0),
        klamm::Command::HealAll => {}
    }
    implements!(klamm::Command: Clone + Debug + PartialEq + Send + Sync);
}

fn pin_connection_id() {
    let klamm::ConnectionId(f0) = any();
    is::<u64>(f0);
    implements!(klamm::ConnectionId: Clone + Copy + Debug + Eq + Hash + Ord + PartialEq + PartialOrd + Send + Sync);
}

fn pin_consumer_report() {
    let klamm::ConsumerReport { records, contradictions, resets } = any();
    is::<(std::collections::BTreeMap<i32, Vec<_>>, Vec<String>, u64)>((records, contradictions, resets));
    let _: Option<_> = any::<&klamm::ConsumerReport>().at(any::<i32>(), any::<i64>());
    implements!(klamm::ConsumerReport: Clone + Debug + Default + Eq + PartialEq + Send + Sync);
}

fn pin_consumer_spec() {
    let klamm::ConsumerSpec { topic, max_wait_ms, read_committed } = any();
    is::<(klamm::StrBytes, i32, bool)>((topic, max_wait_ms, read_committed));
    implements!(klamm::ConsumerSpec: Clone + Debug + Eq + PartialEq + Send + Sync);
}

async fn pin_controller() {
    let _: i32 = any::<&klamm::Controller<'_>>().id();
    let _: String = any::<&klamm::Controller<'_>>().address();
    let _: bool = any::<&klamm::Controller<'_>>().is_up();
    let _: Option<klamm::QuorumView> = any::<&klamm::Controller<'_>>().quorum();
    let _: Result<(), klamm::Error> = any::<&klamm::Controller<'_>>().stop().await;
    let _: Result<(), klamm::Error> = any::<&klamm::Controller<'_>>().crash().await;
    let _: Result<(), klamm::Error> = any::<&klamm::Controller<'_>>().power_loss().await;
    let _: Result<(), klamm::Error> = any::<&klamm::Controller<'_>>().restart().await;
    implements!(klamm::Controller<'static>: Clone + Debug + Send + Sync);
}

fn pin_damage() {
    match any::<klamm::Damage>() {
        klamm::Damage::Truncate { bytes } => is::<u32>(bytes),
        klamm::Damage::Corrupt { byte, mask } => is::<(u32, u8)>((byte, mask)),
    }
    let _: bool = any::<klamm::Damage>().apply(any::<&mut Vec<u8>>());
    implements!(klamm::Damage: Clone + Copy + Debug + Eq + PartialEq + Send + Sync);
}

fn pin_disk_fault() {
    match any::<klamm::DiskFault>() {
        klamm::DiskFault::Full { scope, after_bytes } => is::<(klamm::DiskScope, u64)>((scope, after_bytes)),
        klamm::DiskFault::Error { scope, on, times } => {
            is::<(klamm::DiskScope, klamm::DiskOperation, Option<u32>)>((scope, on, times))
        }
        klamm::DiskFault::Slow { scope, on, by } => {
            is::<(klamm::DiskScope, klamm::DiskOperation, Duration)>((scope, on, by))
        }
        klamm::DiskFault::AtPowerLoss { scope, keep } => is::<(klamm::DiskScope, klamm::Keep)>((scope, keep)),
        klamm::DiskFault::BitRot { place, mask } => is::<(klamm::Place, u8)>((place, mask)),
        klamm::DiskFault::LostDirectory { scope } => is::<klamm::DiskScope>(scope),
    }
    implements!(klamm::DiskFault: Clone + Debug + Display + Eq + PartialEq + Send + Sync);
}

fn pin_disk_operation() {
    match any::<klamm::DiskOperation>() {
        klamm::DiskOperation::Read => {}
        klamm::DiskOperation::Write => {}
        klamm::DiskOperation::Flush => {}
    }
    implements!(klamm::DiskOperation: Clone + Copy + Debug + Display + Eq + PartialEq + Send + Sync);
}

fn pin_disk_scope() {
    match any::<klamm::DiskScope>() {
        klamm::DiskScope::Everything => {}
        klamm::DiskScope::Partition(f0) => is::<klamm::TopicPartition>(f0),
        klamm::DiskScope::Path(f0) => is::<String>(f0),
    }
    implements!(klamm::DiskScope: Clone + Debug + Default + Display + Eq + PartialEq + Send + Sync);
}

fn pin_error() {
    match any::<klamm::Error>() {
        klamm::Error::Start(f0) => is::<klamm::StartError>(f0),
        klamm::Error::Node(f0) => is::<klamm::NodeError>(f0),
        klamm::Error::CannotFork(f0) => is::<klamm::CannotFork>(f0),
        klamm::Error::Trace(f0) => is::<String>(f0),
        klamm::Error::Fault(f0) => is::<klamm::FaultError>(f0),
        klamm::Error::Metric(f0) => is::<_>(f0),
        klamm::Error::NoBreakpoint { message } => is::<String>(message),
        klamm::Error::NoBroker { broker, last } => is::<(i32, i32)>((broker, last)),
        klamm::Error::NoController { controller, all } => is::<(i32, Vec<i32>)>((controller, all)),
        klamm::Error::NoUser { user } => is::<String>(user),
        klamm::Error::NoPartition { topic, partition, hint } => {
            is::<(String, i32, String)>((topic, partition, hint))
        }
        klamm::Error::Timeout { after, state } => is::<(Duration, String)>((after, state)),
    }
    implements!(klamm::Error: Debug + Display + From<klamm::CannotFork> + From<klamm::FaultError> + From<klamm::NodeError> + From<klamm::StartError> + Send + Sync + std::error::Error);
}

fn pin_error_code() {
    match any::<klamm::ErrorCode>() {
        klamm::ErrorCode::UnknownServerError => {}
        klamm::ErrorCode::None => {}
        klamm::ErrorCode::OffsetOutOfRange => {}
        klamm::ErrorCode::CorruptMessage => {}
        klamm::ErrorCode::UnknownTopicOrPartition => {}
        klamm::ErrorCode::InvalidFetchSize => {}
        klamm::ErrorCode::LeaderNotAvailable => {}
        klamm::ErrorCode::NotLeaderOrFollower => {}
        klamm::ErrorCode::RequestTimedOut => {}
        klamm::ErrorCode::BrokerNotAvailable => {}
        klamm::ErrorCode::ReplicaNotAvailable => {}
        klamm::ErrorCode::MessageTooLarge => {}
        klamm::ErrorCode::StaleControllerEpoch => {}
        klamm::ErrorCode::OffsetMetadataTooLarge => {}
        klamm::ErrorCode::NetworkException => {}
        klamm::ErrorCode::CoordinatorLoadInProgress => {}
        klamm::ErrorCode::CoordinatorNotAvailable => {}
        klamm::ErrorCode::NotCoordinator => {}
        klamm::ErrorCode::InvalidTopicException => {}
        klamm::ErrorCode::RecordListTooLarge => {}
        klamm::ErrorCode::NotEnoughReplicas => {}
        klamm::ErrorCode::NotEnoughReplicasAfterAppend => {}
        klamm::ErrorCode::InvalidRequiredAcks => {}
        klamm::ErrorCode::IllegalGeneration => {}
        klamm::ErrorCode::InconsistentGroupProtocol => {}
        klamm::ErrorCode::InvalidGroupId => {}
        klamm::ErrorCode::UnknownMemberId => {}
        klamm::ErrorCode::InvalidSessionTimeout => {}
        klamm::ErrorCode::RebalanceInProgress => {}
        klamm::ErrorCode::InvalidCommitOffsetSize => {}
        klamm::ErrorCode::TopicAuthorizationFailed => {}
        klamm::ErrorCode::GroupAuthorizationFailed => {}
        klamm::ErrorCode::ClusterAuthorizationFailed => {}
        klamm::ErrorCode::InvalidTimestamp => {}
        klamm::ErrorCode::UnsupportedSaslMechanism => {}
        klamm::ErrorCode::IllegalSaslState => {}
        klamm::ErrorCode::UnsupportedVersion => {}
        klamm::ErrorCode::TopicAlreadyExists => {}
        klamm::ErrorCode::InvalidPartitions => {}
        klamm::ErrorCode::InvalidReplicationFactor => {}
        klamm::ErrorCode::InvalidReplicaAssignment => {}
        klamm::ErrorCode::InvalidConfig => {}
        klamm::ErrorCode::NotController => {}
        klamm::ErrorCode::InvalidRequest => {}
        klamm::ErrorCode::UnsupportedForMessageFormat => {}
        klamm::ErrorCode::PolicyViolation => {}
        klamm::ErrorCode::OutOfOrderSequenceNumber => {}
        klamm::ErrorCode::DuplicateSequenceNumber => {}
        klamm::ErrorCode::InvalidProducerEpoch => {}
        klamm::ErrorCode::InvalidTxnState => {}
        klamm::ErrorCode::InvalidProducerIdMapping => {}
        klamm::ErrorCode::InvalidTransactionTimeout => {}
        klamm::ErrorCode::ConcurrentTransactions => {}
        klamm::ErrorCode::TransactionCoordinatorFenced => {}
        klamm::ErrorCode::TransactionalIdAuthorizationFailed => {}
        klamm::ErrorCode::SecurityDisabled => {}
        klamm::ErrorCode::OperationNotAttempted => {}
        klamm::ErrorCode::KafkaStorageError => {}
        klamm::ErrorCode::LogDirNotFound => {}
        klamm::ErrorCode::SaslAuthenticationFailed => {}
        klamm::ErrorCode::UnknownProducerId => {}
        klamm::ErrorCode::ReassignmentInProgress => {}
        klamm::ErrorCode::DelegationTokenAuthDisabled => {}
        klamm::ErrorCode::DelegationTokenNotFound => {}
        klamm::ErrorCode::DelegationTokenOwnerMismatch => {}
        klamm::ErrorCode::DelegationTokenRequestNotAllowed => {}
        klamm::ErrorCode::DelegationTokenAuthorizationFailed => {}
        klamm::ErrorCode::DelegationTokenExpired => {}
        klamm::ErrorCode::InvalidPrincipalType => {}
        klamm::ErrorCode::NonEmptyGroup => {}
        klamm::ErrorCode::GroupIdNotFound => {}
        klamm::ErrorCode::FetchSessionIdNotFound => {}
        klamm::ErrorCode::InvalidFetchSessionEpoch => {}
        klamm::ErrorCode::ListenerNotFound => {}
        klamm::ErrorCode::TopicDeletionDisabled => {}
        klamm::ErrorCode::FencedLeaderEpoch => {}
        klamm::ErrorCode::UnknownLeaderEpoch => {}
        klamm::ErrorCode::UnsupportedCompressionType => {}
        klamm::ErrorCode::StaleBrokerEpoch => {}
        klamm::ErrorCode::OffsetNotAvailable => {}
        klamm::ErrorCode::MemberIdRequired => {}
        klamm::ErrorCode::PreferredLeaderNotAvailable => {}
        klamm::ErrorCode::GroupMaxSizeReached => {}
        klamm::ErrorCode::FencedInstanceId => {}
        klamm::ErrorCode::EligibleLeadersNotAvailable => {}
        klamm::ErrorCode::ElectionNotNeeded => {}
        klamm::ErrorCode::NoReassignmentInProgress => {}
        klamm::ErrorCode::GroupSubscribedToTopic => {}
        klamm::ErrorCode::InvalidRecord => {}
        klamm::ErrorCode::UnstableOffsetCommit => {}
        klamm::ErrorCode::ThrottlingQuotaExceeded => {}
        klamm::ErrorCode::ProducerFenced => {}
        klamm::ErrorCode::ResourceNotFound => {}
        klamm::ErrorCode::DuplicateResource => {}
        klamm::ErrorCode::UnacceptableCredential => {}
        klamm::ErrorCode::InconsistentVoterSet => {}
        klamm::ErrorCode::InvalidUpdateVersion => {}
        klamm::ErrorCode::FeatureUpdateFailed => {}
        klamm::ErrorCode::PrincipalDeserializationFailure => {}
        klamm::ErrorCode::SnapshotNotFound => {}
        klamm::ErrorCode::PositionOutOfRange => {}
        klamm::ErrorCode::UnknownTopicId => {}
        klamm::ErrorCode::DuplicateBrokerRegistration => {}
        klamm::ErrorCode::BrokerIdNotRegistered => {}
        klamm::ErrorCode::InconsistentTopicId => {}
        klamm::ErrorCode::InconsistentClusterId => {}
        klamm::ErrorCode::TransactionalIdNotFound => {}
        klamm::ErrorCode::FetchSessionTopicIdError => {}
        klamm::ErrorCode::IneligibleReplica => {}
        klamm::ErrorCode::NewLeaderElected => {}
        klamm::ErrorCode::OffsetMovedToTieredStorage => {}
        klamm::ErrorCode::FencedMemberEpoch => {}
        klamm::ErrorCode::UnreleasedInstanceId => {}
        klamm::ErrorCode::UnsupportedAssignor => {}
        klamm::ErrorCode::StaleMemberEpoch => {}
        klamm::ErrorCode::MismatchedEndpointType => {}
        klamm::ErrorCode::UnsupportedEndpointType => {}
        klamm::ErrorCode::UnknownControllerId => {}
        klamm::ErrorCode::UnknownSubscriptionId => {}
        klamm::ErrorCode::TelemetryTooLarge => {}
        klamm::ErrorCode::InvalidRegistration => {}
        klamm::ErrorCode::TransactionAbortable => {}
        klamm::ErrorCode::InvalidRecordState => {}
        klamm::ErrorCode::ShareSessionNotFound => {}
        klamm::ErrorCode::InvalidShareSessionEpoch => {}
        klamm::ErrorCode::FencedStateEpoch => {}
        klamm::ErrorCode::InvalidVoterKey => {}
        klamm::ErrorCode::DuplicateVoter => {}
        klamm::ErrorCode::VoterNotFound => {}
        klamm::ErrorCode::InvalidRegularExpression => {}
        klamm::ErrorCode::RebootstrapRequired => {}
        klamm::ErrorCode::StreamsInvalidTopology => {}
        klamm::ErrorCode::StreamsInvalidTopologyEpoch => {}
        klamm::ErrorCode::StreamsTopologyFenced => {}
        klamm::ErrorCode::ShareSessionLimitReached => {}
        klamm::ErrorCode::GroupDeletionFailed => {}
        klamm::ErrorCode::StreamsTopologyDescriptionUpdateFailed => {}
        klamm::ErrorCode::ControllerIdNotRegistered => {}
        _ => {}
    }
    let _: &'static [klamm::ErrorCode] = klamm::ErrorCode::ALL;
    let _: &'static str = any::<klamm::ErrorCode>().name();
    let _: bool = any::<klamm::ErrorCode>().is_retriable();
    let _: Option<klamm::ErrorCode> = klamm::ErrorCode::from_code(any::<i16>());
    let _: Option<klamm::ErrorCode> = klamm::ErrorCode::from_name(any::<&str>());
    let _: i16 = any::<klamm::ErrorCode>().code();
    let _: Option<&'static str> = any::<klamm::ErrorCode>().message();
    let _: Result<(), klamm::ErrorCode> = any::<klamm::ErrorCode>().into_result();
    implements!(klamm::ErrorCode: Clone + Copy + Debug + Default + Display + Eq + Hash + Ord + PartialEq + PartialOrd + Send + Sync + std::error::Error);
}

fn pin_event_id() {
    let klamm::EventId(f0) = any();
    is::<u64>(f0);
    implements!(klamm::EventId: Clone + Copy + Debug + Eq + Hash + Ord + PartialEq + PartialOrd + Send + Sync);
}

fn pin_event_kind() {
    match any::<klamm::EventKind>() {
        klamm::EventKind::NodeStarted => {}
        klamm::EventKind::NodeStopped => {}
        klamm::EventKind::BrokerRegistered => {}
        klamm::EventKind::BrokerFenced => {}
        klamm::EventKind::HeartbeatExpired => {}
        klamm::EventKind::RequestExpired => {}
        klamm::EventKind::BrokerUnfenced => {}
        klamm::EventKind::BrokerShuttingDown => {}
        klamm::EventKind::BrokerUnregistered => {}
        klamm::EventKind::ControllerElected => {}
        klamm::EventKind::QuorumState => {}
        klamm::EventKind::VoteAnswered => {}
        klamm::EventKind::ControllerDeposed => {}
        klamm::EventKind::SnapshotTaken => {}
        klamm::EventKind::SnapshotLoaded => {}
        klamm::EventKind::IsrRefused => {}
        klamm::EventKind::PartitionsAdded => {}
        klamm::EventKind::ConfigChanged => {}
        klamm::EventKind::ClientThrottled => {}
        klamm::EventKind::ClientLoggedIn => {}
        klamm::EventKind::LoginRefused => {}
        klamm::EventKind::TopicCreated => {}
        klamm::EventKind::TopicDeleted => {}
        klamm::EventKind::LeaderElected => {}
        klamm::EventKind::IsrChanged => {}
        klamm::EventKind::ReplicasChanged => {}
        klamm::EventKind::IsrProposed => {}
        klamm::EventKind::BecameLeader => {}
        klamm::EventKind::BecameFollower => {}
        klamm::EventKind::Appended => {}
        klamm::EventKind::HighWatermarkMoved => {}
        klamm::EventKind::LastStableOffsetMoved => {}
        klamm::EventKind::LogDirectoryOffline => {}
        klamm::EventKind::LogSetAside => {}
        klamm::EventKind::LogTruncated => {}
        klamm::EventKind::ReplicaMoveBegan => {}
        klamm::EventKind::ReplicaMoveEnded => {}
        klamm::EventKind::LogCompacted => {}
        klamm::EventKind::LogUncleanable => {}
        klamm::EventKind::SegmentsDeleted => {}
        klamm::EventKind::FaultArmed => {}
        klamm::EventKind::FaultFired => {}
        klamm::EventKind::FaultHealed => {}
        klamm::EventKind::BrokerRunning => {}
        klamm::EventKind::RegistrationRefused => {}
        klamm::EventKind::NodeHalted => {}
        klamm::EventKind::MetadataNotTaken => {}
        klamm::EventKind::MetadataLogNotClosed => {}
        klamm::EventKind::FetchRefused => {}
        klamm::EventKind::FetchNotAppended => {}
        klamm::EventKind::TopicNotCreated => {}
        klamm::EventKind::Stalled => {}
        klamm::EventKind::IdleTimeSkipped => {}
        klamm::EventKind::RequestRefused => {}
        klamm::EventKind::ClientMetricsPushed => {}
        klamm::EventKind::ControllerRegistered => {}
        klamm::EventKind::ControllerUnregistered => {}
        klamm::EventKind::ClientSent => {}
        klamm::EventKind::ClientAcked => {}
        klamm::EventKind::ClientFailed => {}
        klamm::EventKind::ClientConsumed => {}
        klamm::EventKind::GroupState => {}
        klamm::EventKind::MemberJoined => {}
        klamm::EventKind::MemberReplaced => {}
        klamm::EventKind::MemberRemoved => {}
        klamm::EventKind::GroupEpochBumped => {}
        klamm::EventKind::TargetAssignmentComputed => {}
        klamm::EventKind::MemberReconciled => {}
        klamm::EventKind::TasksReconciled => {}
        klamm::EventKind::GroupConverted => {}
        klamm::EventKind::GroupsLoaded => {}
        klamm::EventKind::RequestForgotten => {}
        klamm::EventKind::SharePartitionLoaded => {}
        klamm::EventKind::SharePartitionDropped => {}
        klamm::EventKind::ShareRecordsAcquired => {}
        klamm::EventKind::ShareRecordsRenewed => {}
        klamm::EventKind::ShareRecordsChanged => {}
        klamm::EventKind::ShareStateLoaded => {}
        klamm::EventKind::MarkerAppended => {}
        klamm::EventKind::TransactionVerified => {}
        klamm::EventKind::TransactionState => {}
        klamm::EventKind::TransactionMarkersSent => {}
        klamm::EventKind::TransactionRefused => {}
        klamm::EventKind::MarkerGivenUp => {}
        klamm::EventKind::TransactionsLoaded => {}
        _ => {}
    }
    let _: &[klamm::EventKind] = klamm::EventKind::ALL;
    let _: &'static str = any::<klamm::EventKind>().name();
    implements!(klamm::EventKind: Clone + Copy + Debug + Display + Eq + FromStr + Hash + Ord + PartialEq + PartialOrd + Send + Sync);
}

fn pin_fault() {
    match any::<klamm::Fault>() {
        klamm::Fault::Request(f0) => is::<klamm::vocabulary::RequestFault>(f0),
        klamm::Fault::Node { node, fault } => is::<(klamm::NodeId, klamm::NodeFault)>((node, fault)),
        klamm::Fault::Network(f0) => is::<klamm::vocabulary::NetworkFault>(f0),
        klamm::Fault::Disk { node, fault } => is::<(klamm::NodeId, klamm::DiskFault)>((node, fault)),
        klamm::Fault::Cluster(f0) => is::<klamm::vocabulary::ClusterFault>(f0),
        klamm::Fault::Breakpoint(f0) => is::<klamm::vocabulary::Breakpoint>(f0),
    }
    implements!(klamm::Fault: Clone + Debug + Display + Eq + From<klamm::vocabulary::Breakpoint> + From<klamm::vocabulary::ClusterFault> + From<klamm::vocabulary::NetworkFault> + From<klamm::vocabulary::RequestFault> + PartialEq + Send + Sync);
}

fn pin_fault_error() {
    match any::<klamm::FaultError>() {
        klamm::FaultError::IdTaken(f0) => is::<klamm::FaultId>(f0),
        klamm::FaultError::NoFault(f0) => is::<klamm::FaultId>(f0),
        klamm::FaultError::Over(f0) => is::<klamm::FaultId>(f0),
        klamm::FaultError::NoNode { node, known } => is::<(klamm::NodeId, String)>((node, known)),
        klamm::FaultError::NotABroker(f0, f1) => is::<(klamm::NodeId, &'static str)>((f0, f1)),
        klamm::FaultError::Down(f0, f1) => is::<(klamm::NodeId, &'static str)>((f0, f1)),
        klamm::FaultError::Up(f0) => is::<klamm::NodeId>(f0),
        klamm::FaultError::Paused(f0) => is::<klamm::NodeId>(f0),
        klamm::FaultError::NotPaused(f0) => is::<klamm::NodeId>(f0),
        klamm::FaultError::SameEnds(f0) => is::<String>(f0),
        klamm::FaultError::NotAPartition(f0) => is::<String>(f0),
        klamm::FaultError::NoClient(f0) => is::<u32>(f0),
        klamm::FaultError::NoCertificate => {}
        klamm::FaultError::NoController(f0) => is::<&'static str>(f0),
        klamm::FaultError::NoTopic { topic, known } => is::<(klamm::StrBytes, String)>((topic, known)),
        klamm::FaultError::NoPartition { partition, count } => {
            is::<(klamm::TopicPartition, usize)>((partition, count))
        }
        klamm::FaultError::Unfit { node, partition, why } => {
            is::<(klamm::NodeId, klamm::TopicPartition, &'static str)>((node, partition, why))
        }
        klamm::FaultError::NoGroup { group, known } => is::<(klamm::StrBytes, String)>((group, known)),
        klamm::FaultError::NoMember { group, member, known } => {
            is::<(klamm::StrBytes, klamm::StrBytes, String)>((group, member, known))
        }
        klamm::FaultError::NotServed(f0) => is::<klamm::ApiKey>(f0),
        klamm::FaultError::Senseless(f0) => is::<String>(f0),
        klamm::FaultError::Disk { node, why } => is::<(klamm::NodeId, String)>((node, why)),
    }
    implements!(klamm::FaultError: Clone + Debug + Display + Eq + PartialEq + Send + Sync + std::error::Error);
}

fn pin_fault_handle() {
    let _: klamm::FaultId = any::<klamm::FaultHandle<'_>>().id();
    let _: u64 = any::<klamm::FaultHandle<'_>>().fired();
    let _: usize = any::<klamm::FaultHandle<'_>>().held();
    let _: bool = any::<klamm::FaultHandle<'_>>().is_armed();
    let () = any::<klamm::FaultHandle<'_>>().heal();
    implements!(klamm::FaultHandle<'static>: Clone + Copy + Debug + Send + Sync);
}

fn pin_fault_id() {
    let klamm::FaultId(f0) = any();
    is::<u32>(f0);
    implements!(klamm::FaultId: Clone + Copy + Debug + Display + Eq + Hash + Ord + PartialEq + PartialOrd + Send + Sync);
}

fn pin_fault_status() {
    let klamm::FaultStatus { id, fault, armed, fired, held } = any();
    is::<(klamm::FaultId, klamm::Fault, bool, u64, usize)>((id, fault, armed, fired, held));
    implements!(klamm::FaultStatus: Clone + Debug + Display + Eq + PartialEq + Send + Sync);
}

fn pin_faults() {
    let _: klamm::RequestRule<'_> = any::<klamm::Faults<'_>>().on(into::<klamm::ApiKey>());
    let _: klamm::RequestRule<'_> = any::<klamm::Faults<'_>>().on_any_request();
    let _: Result<klamm::FaultHandle<'_>, klamm::Error> =
        any::<klamm::Faults<'_>>().inject(into::<klamm::Fault>());
    let _: Result<(), klamm::Error> =
        any::<klamm::Faults<'_>>().move_leader(any::<&str>(), any::<i32>(), into::<klamm::BrokerId>());
    let _: Result<(), klamm::Error> =
        any::<klamm::Faults<'_>>().move_coordinator(any::<&str>(), into::<klamm::BrokerId>());
    let _: Result<klamm::FaultHandle<'_>, klamm::Error> =
        any::<klamm::Faults<'_>>().hold_isr(any::<&str>(), any::<i32>());
    let _: Result<(), klamm::Error> =
        any::<klamm::Faults<'_>>().set_isr(any::<&str>(), any::<i32>(), any::<&[i32]>());
    let _: Result<(), klamm::Error> = any::<klamm::Faults<'_>>().roll_now(any::<&str>(), any::<i32>());
    let _: Result<(), klamm::Error> =
        any::<klamm::Faults<'_>>().apply_retention_now(any::<&str>(), any::<i32>());
    let _: Result<(), klamm::Error> = any::<klamm::Faults<'_>>().compact_now(any::<&str>(), any::<i32>());
    let _: Result<(), klamm::Error> = any::<klamm::Faults<'_>>().add_controller(any::<i32>());
    let _: Result<(), klamm::Error> = any::<klamm::Faults<'_>>().force_rebalance(any::<&str>());
    let _: Result<(), klamm::Error> = any::<klamm::Faults<'_>>().expire_member(any::<&str>(), any::<&str>());
    let _: Vec<klamm::FaultStatus> = any::<klamm::Faults<'_>>().list();
    let _: Vec<klamm::FaultStatus> = any::<klamm::Faults<'_>>().inert();
    let () = any::<klamm::Faults<'_>>().assert_all_fired();
    let () = any::<klamm::Faults<'_>>().heal_all();
    implements!(klamm::Faults<'static>: Clone + Copy + Debug + Send + Sync);
}

fn pin_follower_view() {
    let klamm::FollowerView { id, log_end, broker_epoch } = any();
    is::<(klamm::NodeId, i64, Option<i64>)>((id, log_end, broker_epoch));
    implements!(klamm::FollowerView: Clone + Copy + Debug + Eq + PartialEq + Send + Sync);
}

fn pin_group_event() {
    match any::<klamm::GroupEvent>() {
        klamm::GroupEvent::GroupState { group, from, to, generation, cause } => {
            is::<(klamm::StrBytes, &'static str, &'static str, i32, &'static str)>((
                group, from, to, generation, cause,
            ))
        }
        klamm::GroupEvent::MemberJoined { group, member } => {
            is::<(klamm::StrBytes, klamm::StrBytes)>((group, member))
        }
        klamm::GroupEvent::MemberReplaced { group, instance, from, to } => {
            is::<(klamm::StrBytes, klamm::StrBytes, klamm::StrBytes, klamm::StrBytes)>((
                group, instance, from, to,
            ))
        }
        klamm::GroupEvent::MemberRemoved { group, member, cause } => {
            is::<(klamm::StrBytes, klamm::StrBytes, &'static str)>((group, member, cause))
        }
        klamm::GroupEvent::GroupEpochBumped { group, epoch, cause } => {
            is::<(klamm::StrBytes, i32, &'static str)>((group, epoch, cause))
        }
        klamm::GroupEvent::TargetAssignmentComputed { group, epoch } => {
            is::<(klamm::StrBytes, i32)>((group, epoch))
        }
        klamm::GroupEvent::MemberReconciled { group, member, epoch, state, assigned, revoking } => {
            is::<(
                klamm::StrBytes,
                klamm::StrBytes,
                i32,
                &'static str,
                Vec<klamm::TopicPartition>,
                Vec<klamm::TopicPartition>,
            )>((group, member, epoch, state, assigned, revoking))
        }
        klamm::GroupEvent::TasksReconciled { group, member, epoch, state, active, standby, revoking } => {
            is::<(klamm::StrBytes, klamm::StrBytes, i32, &'static str, Vec<String>, Vec<String>, Vec<String>)>(
                (group, member, epoch, state, active, standby, revoking),
            )
        }
        klamm::GroupEvent::GroupConverted { group, from, to, epoch } => {
            is::<(klamm::StrBytes, &'static str, &'static str, i32)>((group, from, to, epoch))
        }
        klamm::GroupEvent::GroupsLoaded { partition, epoch, groups, offsets } => {
            is::<(klamm::TopicPartition, i32, usize, usize)>((partition, epoch, groups, offsets))
        }
        klamm::GroupEvent::RequestForgotten { group, member, api, cause } => {
            is::<(klamm::StrBytes, klamm::StrBytes, &'static str, &'static str)>((group, member, api, cause))
        }
        _ => {}
    }
    let _: Option<&klamm::TopicPartition> = any::<&klamm::GroupEvent>().partition();
    implements!(klamm::GroupEvent: Clone + Debug + Display + Eq + Hash + PartialEq + Send + Sync);
}

fn pin_group_status() {
    let klamm::GroupStatus { coordinator, group } = any();
    is::<(klamm::NodeId, klamm::GroupView)>((coordinator, group));
    implements!(klamm::GroupStatus: Clone + Debug + Display + Eq + PartialEq + Send + Sync);
}

fn pin_group_view() {
    let klamm::GroupView { coordinator_epoch, kind, state, generation, protocol, members, assigned, offsets } =
        any();
    is::<(
        i32,
        &'static str,
        &'static str,
        i32,
        Option<klamm::StrBytes>,
        std::collections::BTreeMap<klamm::StrBytes, klamm::StrBytes>,
        std::collections::BTreeMap<klamm::StrBytes, Vec<klamm::TopicPartition>>,
        std::collections::BTreeMap<klamm::TopicPartition, i64>,
    )>((coordinator_epoch, kind, state, generation, protocol, members, assigned, offsets));
    implements!(klamm::GroupView: Clone + Debug + Eq + PartialEq + Send + Sync);
}

fn pin_input() {
    match any::<klamm::Input>() {
        klamm::Input::Tick => {}
        klamm::Input::Pass { from } => is::<klamm::Timestamp>(from),
        klamm::Input::Connect { connection, broker, host, login } => {
            is::<(klamm::ConnectionId, klamm::NodeId, _, Option<klamm::StrBytes>)>((
                connection, broker, host, login,
            ))
        }
        klamm::Input::Certificate { connection, listener, name } => {
            is::<(klamm::ConnectionId, klamm::StrBytes, klamm::StrBytes)>((connection, listener, name))
        }
        klamm::Input::WrongCertificate { fault } => is::<klamm::FaultId>(fault),
        klamm::Input::Disconnect { connection } => is::<klamm::ConnectionId>(connection),
        klamm::Input::Request(f0) => is::<klamm::ClientRequest>(f0),
        klamm::Input::Command(f0) => is::<klamm::Command>(f0),
        klamm::Input::Flushed { node, outcome } => is::<(klamm::NodeId, _)>((node, outcome)),
    }
    implements!(klamm::Input: Clone + Debug + PartialEq + Send + Sync);
}

fn pin_keep() {
    match any::<klamm::Keep>() {
        klamm::Keep::Nothing => {}
        klamm::Keep::Everything => {}
        klamm::Keep::Bytes(f0) => is::<u64>(f0),
        klamm::Keep::UpTo { offset } => is::<i64>(offset),
        klamm::Keep::Torn { offset, bytes } => is::<(i64, u64)>((offset, bytes)),
    }
    implements!(klamm::Keep: Clone + Copy + Debug + Display + Eq + PartialEq + Send + Sync);
}

fn pin_leader_recovery_state() {
    match any::<klamm::LeaderRecoveryState>() {
        klamm::LeaderRecoveryState::Recovered => {}
        klamm::LeaderRecoveryState::Recovering => {}
    }
    let _: Option<klamm::LeaderRecoveryState> = klamm::LeaderRecoveryState::from_code(any::<i8>());
    let _: i8 = any::<klamm::LeaderRecoveryState>().code();
    implements!(klamm::LeaderRecoveryState: Clone + Copy + Debug + Default + Eq + Hash + Ord + PartialEq + PartialOrd + Send + Sync);
}

fn pin_leader_view() {
    let klamm::LeaderView { epoch_start, maximal_isr, in_flight, followers } = any();
    is::<(i64, Vec<klamm::NodeId>, bool, Vec<klamm::FollowerView>)>((
        epoch_start,
        maximal_isr,
        in_flight,
        followers,
    ));
    implements!(klamm::LeaderView: Clone + Debug + Default + Eq + PartialEq + Send + Sync);
}

fn pin_link_settings() {
    let klamm::LinkSettings { latency, jitter } = any();
    is::<(Duration, Duration)>((latency, jitter));
    implements!(klamm::LinkSettings: Clone + Copy + Debug + Default + Eq + PartialEq + Send + Sync);
}

fn pin_messages() {
    match any::<klamm::Messages>() {
        klamm::Messages::All => {}
        klamm::Messages::Requests => {}
        klamm::Messages::Answers => {}
    }
    implements!(klamm::Messages: Clone + Copy + Debug + Default + Eq + PartialEq + Send + Sync);
}

fn pin_network() {
    let _: Result<klamm::FaultHandle<'_>, klamm::Error> =
        any::<klamm::Network<'_>>().cut(into::<klamm::Peer>(), into::<klamm::Peer>());
    let _: Result<klamm::FaultHandle<'_>, klamm::Error> =
        any::<klamm::Network<'_>>().cut_one_way(into::<klamm::Peer>(), into::<klamm::Peer>());
    let _: Result<klamm::FaultHandle<'_>, klamm::Error> = any::<klamm::Network<'_>>().lose(
        into::<klamm::Peer>(),
        into::<klamm::Peer>(),
        any::<klamm::Messages>(),
    );
    let _: Result<klamm::FaultHandle<'_>, klamm::Error> =
        any::<klamm::Network<'_>>().partition(any::<&[&[klamm::Peer]]>());
    let _: Result<klamm::FaultHandle<'_>, klamm::Error> =
        any::<klamm::Network<'_>>().latency(into::<klamm::Peer>(), into::<klamm::Peer>(), any::<Duration>());
    let _: Result<klamm::FaultHandle<'_>, klamm::Error> =
        any::<klamm::Network<'_>>().jitter(into::<klamm::Peer>(), into::<klamm::Peer>(), any::<Duration>());
    let _: Result<klamm::FaultHandle<'_>, klamm::Error> =
        any::<klamm::Network<'_>>().bandwidth(into::<klamm::Peer>(), into::<klamm::Peer>(), any::<u64>());
    let _: Result<klamm::FaultHandle<'_>, klamm::Error> =
        any::<klamm::Network<'_>>().reset(into::<klamm::Peer>(), into::<klamm::Peer>());
    let () = any::<klamm::Network<'_>>().heal();
    implements!(klamm::Network<'static>: Clone + Copy + Debug + Send + Sync);
}

fn pin_node() {
    let _: Result<klamm::FaultHandle<'_>, klamm::Error> = any::<klamm::Node<'_>>().pause();
    let _: Result<(), klamm::Error> = any::<klamm::Node<'_>>().resume();
    let _: Result<(), klamm::Error> = any::<klamm::Node<'_>>().crash();
    let _: Result<(), klamm::Error> = any::<klamm::Node<'_>>().power_loss();
    let _: Result<(), klamm::Error> = any::<klamm::Node<'_>>().start();
    let _: Result<klamm::FaultHandle<'_>, klamm::Error> = any::<klamm::Node<'_>>().slow(any::<Duration>());
    let _: Result<klamm::FaultHandle<'_>, klamm::Error> = any::<klamm::Node<'_>>().wall_clock(any::<i64>());
    let _: Result<(), klamm::Error> = any::<klamm::Node<'_>>().monotonic_clock(any::<Duration>());
    let _: Result<klamm::FaultHandle<'_>, klamm::Error> = any::<klamm::Node<'_>>().drift(any::<i32>());
    let _: Result<klamm::FaultHandle<'_>, klamm::Error> =
        any::<klamm::Node<'_>>().disk(any::<klamm::DiskFault>());
    let _: Result<klamm::FaultHandle<'_>, klamm::Error> =
        any::<klamm::Node<'_>>().fault(any::<klamm::NodeFault>());
    implements!(klamm::Node<'static>: Clone + Copy + Debug + Send + Sync);
}

fn pin_node_error() {
    match any::<klamm::NodeError>() {
        klamm::NodeError::Unknown(f0) => is::<i32>(f0),
        klamm::NodeError::Failed { node, message } => is::<(i32, String)>((node, message)),
        klamm::NodeError::Dead(f0) => is::<String>(f0),
    }
    implements!(klamm::NodeError: Clone + Debug + Display + Eq + PartialEq + Send + Sync + std::error::Error);
}

fn pin_node_fault() {
    match any::<klamm::NodeFault>() {
        klamm::NodeFault::Stop => {}
        klamm::NodeFault::Start => {}
        klamm::NodeFault::Restart => {}
        klamm::NodeFault::Crash => {}
        klamm::NodeFault::PowerLoss => {}
        klamm::NodeFault::Pause => {}
        klamm::NodeFault::Resume => {}
        klamm::NodeFault::Slow { by } => is::<Duration>(by),
        klamm::NodeFault::WallClock { millis } => is::<i64>(millis),
        klamm::NodeFault::MonotonicClock { by } => is::<Duration>(by),
        klamm::NodeFault::Drift { ppm } => is::<i32>(ppm),
        klamm::NodeFault::Fence => {}
        klamm::NodeFault::ExpireSession => {}
        klamm::NodeFault::Certificate { wrong } => is::<klamm::WrongCertificate>(wrong),
    }
    implements!(klamm::NodeFault: Clone + Copy + Debug + Display + Eq + PartialEq + Send + Sync);
}

fn pin_node_id() {
    let klamm::NodeId(f0) = any();
    is::<i32>(f0);
    implements!(klamm::NodeId: Clone + Copy + Debug + Display + Eq + Hash + Ord + PartialEq + PartialOrd + Send + Sync);
}

fn pin_node_role() {
    match any::<klamm::NodeRole>() {
        klamm::NodeRole::Broker => {}
        klamm::NodeRole::Controller => {}
    }
    implements!(klamm::NodeRole: Clone + Copy + Debug + Eq + PartialEq + Send + Sync);
}

fn pin_node_state() {
    match any::<klamm::NodeState>() {
        klamm::NodeState::Down => {}
        klamm::NodeState::Paused => {}
        klamm::NodeState::Waiting => {}
        klamm::NodeState::NotReady => {}
        klamm::NodeState::Up => {}
        _ => {}
    }
    implements!(klamm::NodeState: Clone + Copy + Debug + Display + Eq + PartialEq + Send + Sync);
}

fn pin_node_status() {
    let klamm::NodeStatus { node, role, up, ready, state, incarnation } = any();
    is::<(klamm::NodeId, klamm::NodeRole, bool, bool, klamm::NodeState, u32)>((
        node,
        role,
        up,
        ready,
        state,
        incarnation,
    ));
    implements!(klamm::NodeStatus: Clone + Debug + Eq + PartialEq + Send + Sync);
}

fn pin_output() {
    match any::<klamm::Output>() {
        klamm::Output::Response { connection, correlation_id, api_key, api_version, response } => {
            is::<(klamm::ConnectionId, i32, klamm::ApiKey, i16, _)>((
                connection,
                correlation_id,
                api_key,
                api_version,
                response,
            ))
        }
        klamm::Output::Damaged { connection, correlation_id, api_key, api_version, response, damage } => {
            is::<(klamm::ConnectionId, i32, klamm::ApiKey, i16, _, klamm::Damage)>((
                connection,
                correlation_id,
                api_key,
                api_version,
                response,
                damage,
            ))
        }
        klamm::Output::NoResponse { connection, correlation_id } => {
            is::<(klamm::ConnectionId, i32)>((connection, correlation_id))
        }
        klamm::Output::Close { connection } => is::<klamm::ConnectionId>(connection),
        klamm::Output::NodeStarted { node } => is::<klamm::NodeId>(node),
        klamm::Output::NodeStopped { node, cause } => is::<(klamm::NodeId, &'static str)>((node, cause)),
        klamm::Output::NodeFailed { node, message } => is::<(klamm::NodeId, String)>((node, message)),
        klamm::Output::KeyMissing { url, key } => is::<(klamm::StrBytes, klamm::StrBytes)>((url, key)),
        klamm::Output::FaultRefused { id, error } => is::<(klamm::FaultId, klamm::FaultError)>((id, error)),
        klamm::Output::LoginRefused { client, cause } => is::<(_, Option<String>)>((client, cause)),
        klamm::Output::Stalled(f0) => is::<klamm::Stall>(f0),
    }
    implements!(klamm::Output: Clone + Debug + PartialEq + Send + Sync);
}

fn pin_partition_snapshot() {
    let klamm::PartitionSnapshot { registration, replicas } = any();
    is::<(Option<_>, std::collections::BTreeMap<klamm::NodeId, klamm::ReplicaView>)>((
        registration,
        replicas,
    ));
    implements!(klamm::PartitionSnapshot: Clone + Debug + Eq + PartialEq + Send + Sync);
}

fn pin_partition_status() {
    let klamm::PartitionStatus {
        leader,
        leader_epoch,
        partition_epoch,
        replicas,
        isr,
        elr,
        last_known_elr,
        adding_replicas,
        removing_replicas,
        leader_recovery_state,
        logs,
    } = any();
    is::<(
        Option<klamm::NodeId>,
        i32,
        i32,
        Vec<klamm::NodeId>,
        Vec<klamm::NodeId>,
        Vec<klamm::NodeId>,
        Vec<klamm::NodeId>,
        Vec<klamm::NodeId>,
        Vec<klamm::NodeId>,
        klamm::LeaderRecoveryState,
        std::collections::BTreeMap<klamm::NodeId, klamm::ReplicaStatus>,
    )>((
        leader,
        leader_epoch,
        partition_epoch,
        replicas,
        isr,
        elr,
        last_known_elr,
        adding_replicas,
        removing_replicas,
        leader_recovery_state,
        logs,
    ));
    let _: Option<i64> = any::<&klamm::PartitionStatus>().high_watermark();
    let _: Option<i64> = any::<&klamm::PartitionStatus>().log_end();
    let _: bool = any::<&klamm::PartitionStatus>().is_under_replicated();
    let _: bool = any::<&klamm::PartitionStatus>().is_settled();
    implements!(klamm::PartitionStatus: Clone + Debug + Display + Eq + PartialEq + Send + Sync);
}

fn pin_pattern_type() {
    match any::<klamm::PatternType>() {
        klamm::PatternType::Literal => {}
        klamm::PatternType::Prefixed => {}
    }
    let _: i8 = any::<klamm::PatternType>().code();
    let _: Option<klamm::PatternType> = klamm::PatternType::from_code(any::<i8>());
    let _: &'static str = any::<klamm::PatternType>().name();
    implements!(klamm::PatternType: Clone + Copy + Debug + Eq + Hash + Ord + PartialEq + PartialOrd + Send + Sync);
}

fn pin_pause_point() {
    match any::<klamm::PausePoint>() {
        klamm::PausePoint::AfterAppendBeforeAck => {}
        klamm::PausePoint::AfterHwAdvanceBeforePurgatory => {}
        klamm::PausePoint::AlterPartitionInFlight => {}
        klamm::PausePoint::AlterPartitionAnswerInFlight => {}
        klamm::PausePoint::BetweenTruncateAndFetch => {}
        klamm::PausePoint::FollowerFetchAnswerInFlight => {}
        klamm::PausePoint::CoordinatorLoading => {}
        klamm::PausePoint::AfterMetadataAppendBeforeReplication => {}
    }
    let _: &'static [klamm::PausePoint] = klamm::PausePoint::ALL;
    let _: &'static str = any::<klamm::PausePoint>().name();
    implements!(klamm::PausePoint: Clone + Copy + Debug + Display + Eq + FromStr + Hash + Ord + PartialEq + PartialOrd + Send + Sync);
}

fn pin_peer() {
    match any::<klamm::Peer>() {
        klamm::Peer::Node(f0) => is::<klamm::NodeId>(f0),
        klamm::Peer::Client(f0) => is::<klamm::ClientId>(f0),
        klamm::Peer::Clients => {}
        klamm::Peer::Anyone => {}
    }
    implements!(klamm::Peer: Clone + Copy + Debug + Display + Eq + From<i32> + From<klamm::NodeId> + Ord + PartialEq + PartialOrd + Send + Sync);
}

fn pin_place() {
    match any::<klamm::Place>() {
        klamm::Place::Batch { partition, offset, byte } => {
            is::<(klamm::TopicPartition, i64, u32)>((partition, offset, byte))
        }
        klamm::Place::File { path, position } => is::<(String, u64)>((path, position)),
    }
    implements!(klamm::Place: Clone + Debug + Display + Eq + PartialEq + Send + Sync);
}

fn pin_producer_report() {
    let klamm::ProducerReport { acknowledged, records, failed, expired, retries } = any();
    is::<(Vec<_>, u64, u64, u64, u64)>((acknowledged, records, failed, expired, retries));
    implements!(klamm::ProducerReport: Clone + Debug + Default + Eq + PartialEq + Send + Sync);
}

fn pin_producer_spec() {
    let klamm::ProducerSpec { topic, acks, idempotent, records, batch, interval, in_flight } = any();
    is::<(klamm::StrBytes, i16, bool, u64, u32, Duration, usize)>((
        topic, acks, idempotent, records, batch, interval, in_flight,
    ));
    implements!(klamm::ProducerSpec: Clone + Debug + Eq + PartialEq + Send + Sync);
}

fn pin_quorum_view() {
    let klamm::QuorumView {
        state,
        epoch,
        leader,
        voted_for,
        log_start,
        log_end,
        flushed,
        high_watermark,
        epoch_start,
        earliest_snapshot,
        latest_snapshot,
    } = any();
    is::<(
        &'static str,
        i32,
        klamm::NodeId,
        Option<klamm::NodeId>,
        i64,
        i64,
        i64,
        i64,
        Option<i64>,
        Option<(i64, i32)>,
        Option<(i64, i32)>,
    )>((
        state,
        epoch,
        leader,
        voted_for,
        log_start,
        log_end,
        flushed,
        high_watermark,
        epoch_start,
        earliest_snapshot,
        latest_snapshot,
    ));
    implements!(klamm::QuorumView: Clone + Copy + Debug + Eq + PartialEq + Send + Sync);
}

fn pin_replica_status() {
    let klamm::ReplicaStatus { leader_epoch, log_start, log_end, high_watermark, last_stable_offset } = any();
    is::<(i32, i64, i64, i64, i64)>((leader_epoch, log_start, log_end, high_watermark, last_stable_offset));
    implements!(klamm::ReplicaStatus: Clone + Copy + Debug + Eq + PartialEq + Send + Sync);
}

fn pin_replica_view() {
    let klamm::ReplicaView {
        leader,
        leader_epoch,
        partition_epoch,
        replicas,
        isr,
        leader_recovery_state,
        leading,
        log_start,
        log_end,
        high_watermark,
        last_stable,
        epochs,
        effective_min_isr,
        compacted,
    } = any();
    is::<(
        klamm::NodeId,
        i32,
        i32,
        Vec<klamm::NodeId>,
        Vec<klamm::NodeId>,
        klamm::LeaderRecoveryState,
        Option<klamm::LeaderView>,
        i64,
        i64,
        i64,
        i64,
        Vec<_>,
        usize,
        bool,
    )>((
        leader,
        leader_epoch,
        partition_epoch,
        replicas,
        isr,
        leader_recovery_state,
        leading,
        log_start,
        log_end,
        high_watermark,
        last_stable,
        epochs,
        effective_min_isr,
        compacted,
    ));
    implements!(klamm::ReplicaView: Clone + Debug + Default + Eq + PartialEq + Send + Sync);
}

fn pin_request_action() {
    match any::<klamm::RequestAction>() {
        klamm::RequestAction::Error(f0) => is::<klamm::ErrorCode>(f0),
        klamm::RequestAction::Delay(f0) => is::<Duration>(f0),
        klamm::RequestAction::DelayAnswer(f0) => is::<Duration>(f0),
        klamm::RequestAction::Drop => {}
        klamm::RequestAction::DropAnswer => {}
        klamm::RequestAction::Hold => {}
        klamm::RequestAction::HoldAnswer => {}
        klamm::RequestAction::CloseBefore => {}
        klamm::RequestAction::CloseAfter => {}
        klamm::RequestAction::Truncate { bytes } => is::<u32>(bytes),
        klamm::RequestAction::Corrupt { byte, mask } => is::<(u32, u8)>((byte, mask)),
        klamm::RequestAction::Throttle(f0) => is::<Duration>(f0),
    }
    let _: bool = any::<klamm::RequestAction>().holds();
    let _: bool = any::<klamm::RequestAction>().is_of_answer();
    implements!(klamm::RequestAction: Clone + Copy + Debug + Display + Eq + PartialEq + Send + Sync);
}

fn pin_request_rule() {
    let _: klamm::RequestRule<'_> = any::<klamm::RequestRule<'_>>().client_id(any::<&str>());
    let _: klamm::RequestRule<'_> = any::<klamm::RequestRule<'_>>().from_clients();
    let _: klamm::RequestRule<'_> = any::<klamm::RequestRule<'_>>().from_nodes();
    let _: klamm::RequestRule<'_> = any::<klamm::RequestRule<'_>>().from_node(into::<klamm::BrokerId>());
    let _: klamm::RequestRule<'_> = any::<klamm::RequestRule<'_>>().to(into::<klamm::BrokerId>());
    let _: klamm::RequestRule<'_> = any::<klamm::RequestRule<'_>>().topic(any::<&str>());
    let _: klamm::RequestRule<'_> = any::<klamm::RequestRule<'_>>().partition(any::<&str>(), any::<i32>());
    let _: klamm::RequestRule<'_> = any::<klamm::RequestRule<'_>>().nth(any::<u32>());
    let _: klamm::RequestRule<'_> = any::<klamm::RequestRule<'_>>().first(any::<u32>());
    let _: klamm::RequestRule<'_> = any::<klamm::RequestRule<'_>>().chance_percent(any::<u32>());
    let _: Result<klamm::FaultHandle<'_>, klamm::Error> =
        any::<klamm::RequestRule<'_>>().error(any::<klamm::ErrorCode>());
    let _: Result<klamm::FaultHandle<'_>, klamm::Error> =
        any::<klamm::RequestRule<'_>>().delay(any::<Duration>());
    let _: Result<klamm::FaultHandle<'_>, klamm::Error> =
        any::<klamm::RequestRule<'_>>().delay_answer(any::<Duration>());
    let _: Result<klamm::FaultHandle<'_>, klamm::Error> = any::<klamm::RequestRule<'_>>().drop_request();
    let _: Result<klamm::FaultHandle<'_>, klamm::Error> = any::<klamm::RequestRule<'_>>().drop_answer();
    let _: Result<klamm::FaultHandle<'_>, klamm::Error> = any::<klamm::RequestRule<'_>>().hold();
    let _: Result<klamm::FaultHandle<'_>, klamm::Error> = any::<klamm::RequestRule<'_>>().hold_answer();
    let _: Result<klamm::FaultHandle<'_>, klamm::Error> = any::<klamm::RequestRule<'_>>().close_before();
    let _: Result<klamm::FaultHandle<'_>, klamm::Error> = any::<klamm::RequestRule<'_>>().close_after();
    let _: Result<klamm::FaultHandle<'_>, klamm::Error> =
        any::<klamm::RequestRule<'_>>().truncate_answer(any::<u32>());
    let _: Result<klamm::FaultHandle<'_>, klamm::Error> =
        any::<klamm::RequestRule<'_>>().corrupt_answer(any::<u32>());
    let _: Result<klamm::FaultHandle<'_>, klamm::Error> =
        any::<klamm::RequestRule<'_>>().throttle(any::<Duration>());
    let _: Result<klamm::FaultHandle<'_>, klamm::Error> =
        any::<klamm::RequestRule<'_>>().then(any::<klamm::RequestAction>());
    implements!(klamm::RequestRule<'static>: Clone + Debug + Send + Sync);
}

fn pin_resource_type() {
    match any::<klamm::ResourceType>() {
        klamm::ResourceType::Topic => {}
        klamm::ResourceType::Group => {}
        klamm::ResourceType::Cluster => {}
        klamm::ResourceType::TransactionalId => {}
        klamm::ResourceType::DelegationToken => {}
        klamm::ResourceType::User => {}
    }
    let _: i8 = any::<klamm::ResourceType>().code();
    let _: Option<klamm::ResourceType> = klamm::ResourceType::from_code(any::<i8>());
    let _: &'static str = any::<klamm::ResourceType>().name();
    let _: &'static [klamm::AclOperation] = any::<klamm::ResourceType>().operations();
    implements!(klamm::ResourceType: Clone + Copy + Debug + Eq + Hash + Ord + PartialEq + PartialOrd + Send + Sync);
}

fn pin_standard_authorizer() {
    let _: &str = klamm::STANDARD_AUTHORIZER;
}

fn pin_security_protocol() {
    match any::<klamm::SecurityProtocol>() {
        klamm::SecurityProtocol::SaslPlaintext => {}
        klamm::SecurityProtocol::Ssl => {}
        klamm::SecurityProtocol::SaslSsl => {}
    }
    let _: [klamm::SecurityProtocol; 3] = klamm::SecurityProtocol::ALL;
    let _: &'static str = any::<klamm::SecurityProtocol>().name();
    let _: bool = any::<klamm::SecurityProtocol>().has_tls();
    let _: bool = any::<klamm::SecurityProtocol>().has_login();
    implements!(klamm::SecurityProtocol: Clone + Copy + Debug + Display + Eq + FromStr + PartialEq + Send + Sync);
}

fn pin_share_event() {
    match any::<klamm::ShareEvent>() {
        klamm::ShareEvent::SharePartitionLoaded { group, partition, start_offset } => {
            is::<(klamm::StrBytes, klamm::TopicPartition, i64)>((group, partition, start_offset))
        }
        klamm::ShareEvent::SharePartitionDropped { group, partition, cause } => {
            is::<(klamm::StrBytes, klamm::TopicPartition, &'static str)>((group, partition, cause))
        }
        klamm::ShareEvent::ShareRecordsAcquired { group, member, partition, first, last, deliveries } => {
            is::<(klamm::StrBytes, klamm::StrBytes, klamm::TopicPartition, i64, i64, i16)>((
                group, member, partition, first, last, deliveries,
            ))
        }
        klamm::ShareEvent::ShareRecordsRenewed { group, member, partition, first, last } => {
            is::<(klamm::StrBytes, klamm::StrBytes, klamm::TopicPartition, i64, i64)>((
                group, member, partition, first, last,
            ))
        }
        klamm::ShareEvent::ShareRecordsChanged {
            group,
            partition,
            first,
            last,
            state,
            deliveries,
            cause,
        } => is::<(klamm::StrBytes, klamm::TopicPartition, i64, i64, &'static str, i16, &'static str)>((
            group, partition, first, last, state, deliveries, cause,
        )),
        klamm::ShareEvent::ShareStateLoaded { partition, epoch, share_partitions } => {
            is::<(klamm::TopicPartition, i32, usize)>((partition, epoch, share_partitions))
        }
        _ => {}
    }
    let _: Option<&klamm::TopicPartition> = any::<&klamm::ShareEvent>().partition();
    implements!(klamm::ShareEvent: Clone + Debug + Display + Eq + Hash + PartialEq + Send + Sync);
}

fn pin_snapshot() {
    let klamm::Snapshot { at, quorum, brokers, nodes, partitions, groups, pending, connections } = any();
    is::<(
        klamm::Timestamp,
        std::collections::BTreeMap<klamm::NodeId, klamm::QuorumView>,
        std::collections::BTreeMap<klamm::NodeId, klamm::BrokerSnapshot>,
        Vec<klamm::NodeStatus>,
        std::collections::BTreeMap<klamm::TopicPartition, klamm::PartitionSnapshot>,
        std::collections::BTreeMap<klamm::StrBytes, klamm::GroupStatus>,
        usize,
        usize,
    )>((at, quorum, brokers, nodes, partitions, groups, pending, connections));
    let _: klamm::SnapshotDiff = any::<&klamm::Snapshot>().diff(any::<&klamm::Snapshot>());
    implements!(klamm::Snapshot: Clone + Debug + Display + Eq + PartialEq + Send + Sync);
}

fn pin_snapshot_change() {
    let klamm::SnapshotChange { of, what, before, after } = any();
    is::<(String, &'static str, Option<String>, Option<String>)>((of, what, before, after));
    implements!(klamm::SnapshotChange: Clone + Debug + Eq + PartialEq + Send + Sync);
}

fn pin_snapshot_diff() {
    let klamm::SnapshotDiff { from, to, changes } = any();
    is::<(klamm::Timestamp, klamm::Timestamp, Vec<klamm::SnapshotChange>)>((from, to, changes));
    let _: bool = any::<&klamm::SnapshotDiff>().is_empty();
    implements!(klamm::SnapshotDiff: Clone + Debug + Display + Eq + PartialEq + Send + Sync);
}

fn pin_stall() {
    let klamm::Stall { at, steps, culprits } = any();
    is::<(klamm::Timestamp, u64, Vec<(String, u64)>)>((at, steps, culprits));
    implements!(klamm::Stall: Clone + Debug + Display + Eq + PartialEq + Send + Sync + std::error::Error);
}

fn pin_start_error() {
    match any::<klamm::StartError>() {
        klamm::StartError::Settings(f0) => is::<String>(f0),
        klamm::StartError::Host { host, source } => is::<(String, std::io::Error)>((host, source)),
        klamm::StartError::Bind { address, source } => {
            is::<(std::net::SocketAddr, std::io::Error)>((address, source))
        }
        klamm::StartError::DataDir { path, source } => is::<(PathBuf, std::io::Error)>((path, source)),
        klamm::StartError::Record { path, source } => is::<(PathBuf, std::io::Error)>((path, source)),
        klamm::StartError::Node { node, message } => is::<(i32, String)>((node, message)),
        klamm::StartError::Topic { topic, message } => is::<(String, String)>((topic, message)),
        klamm::StartError::NotReady { after, state } => is::<(Duration, String)>((after, state)),
    }
    implements!(klamm::StartError: Debug + Display + Send + Sync + std::error::Error);
}

fn pin_stored_log() {
    let klamm::StoredLog { records, epochs } = any();
    is::<(Vec<klamm::StoredRecord>, Vec<_>)>((records, epochs));
    implements!(klamm::StoredLog: Clone + Debug + Default + Eq + PartialEq + Send + Sync);
}

fn pin_stored_record() {
    let klamm::StoredRecord { offset, leader_epoch, producer_id, control, key, value } = any();
    is::<(i64, i32, i64, bool, Option<bytes::Bytes>, Option<bytes::Bytes>)>((
        offset,
        leader_epoch,
        producer_id,
        control,
        key,
        value,
    ));
    implements!(klamm::StoredRecord: Clone + Debug + Eq + PartialEq + Send + Sync);
}

fn pin_timestamp() {
    let klamm::Timestamp(f0) = any();
    is::<u64>(f0);
    let _: klamm::Timestamp = klamm::Timestamp::ZERO;
    let _: klamm::Timestamp = klamm::Timestamp::MAX;
    let _: klamm::Timestamp = klamm::Timestamp::from_millis(any::<u64>());
    let _: i64 = any::<klamm::Timestamp>().as_millis();
    let _: Duration = any::<klamm::Timestamp>().since(any::<klamm::Timestamp>());
    implements!(klamm::Timestamp: Clone + Copy + Debug + Default + Display + Eq + Hash + Ord + PartialEq + PartialOrd + Send + Sync + std::ops::Add<Duration> + std::ops::AddAssign<Duration> + std::ops::Sub);
}

fn pin_topic_partition() {
    let klamm::TopicPartition { topic, partition } = any();
    is::<(klamm::StrBytes, i32)>((topic, partition));
    let _: klamm::TopicPartition = klamm::TopicPartition::new(into::<klamm::StrBytes>(), any::<i32>());
    implements!(klamm::TopicPartition: Clone + Debug + Display + Eq + Hash + Ord + PartialEq + PartialOrd + Send + Sync);
}

fn pin_topic_spec() {
    let klamm::TopicSpec { name, partitions, replication, config } = any();
    is::<(String, i32, i16, std::collections::BTreeMap<String, String>)>((
        name,
        partitions,
        replication,
        config,
    ));
    let _: klamm::TopicSpec = klamm::TopicSpec::new(into::<String>(), any::<i32>(), any::<i16>());
    let _: klamm::TopicSpec = any::<klamm::TopicSpec>().config(into::<String>(), into::<String>());
    implements!(klamm::TopicSpec: Clone + Debug + Eq + PartialEq + Send + Sync);
}

fn pin_trace() {
    let _: klamm::Trace = klamm::Trace::new(any::<usize>());
    let _: bool = any::<&klamm::Trace>().is_enabled();
    let () = any::<&mut klamm::Trace>().set_clock(any::<Option<klamm::Timestamp>>());
    let () = any::<&mut klamm::Trace>().record(
        any::<klamm::Timestamp>(),
        any::<Option<klamm::NodeId>>(),
        any::<klamm::TraceKind>(),
    );
    let () = any::<&mut klamm::Trace>().begin(any::<Option<klamm::EventId>>());
    let () = any::<&mut klamm::Trace>().turn(any::<Option<klamm::EventId>>(), any::<usize>());
    let _: Vec<(usize, Option<klamm::EventId>)> = any::<&mut klamm::Trace>().take_turns();
    let _: Option<klamm::EventId> = any::<&klamm::Trace>().effect();
    let () = any::<&mut klamm::Trace>().listen(any::<bool>());
    let _: Vec<std::sync::Arc<klamm::TraceEvent>> = any::<&mut klamm::Trace>().take_heard();
    let () = any::<&mut klamm::Trace>().begin_digest(|_: &str| any::<bool>());
    let _: u64 = any::<&klamm::Trace>().digest();
    let _: Option<&klamm::TraceEvent> = any::<&klamm::Trace>().events().next();
    let _: Option<&klamm::TraceEvent> = any::<&klamm::Trace>().event(any::<klamm::EventId>());
    let _: Vec<&klamm::TraceEvent> = any::<&klamm::Trace>().why(any::<klamm::EventId>());
    let _: u64 = any::<&klamm::Trace>().recorded();
    let _: u64 = any::<&klamm::Trace>().hash();
    implements!(klamm::Trace: Clone + Debug + Send + Sync);
}

fn pin_trace_event() {
    let klamm::TraceEvent { id, cause, at, node, kind } = any();
    is::<(klamm::EventId, Option<klamm::EventId>, klamm::Timestamp, Option<klamm::NodeId>, klamm::TraceKind)>(
        (id, cause, at, node, kind),
    );
    let _: String = any::<&klamm::TraceEvent>().sentence();
    let _: String = any::<&klamm::TraceEvent>().sentence_by(any::<&str>());
    implements!(klamm::TraceEvent: Clone + Debug + Display + Eq + PartialEq + Send + Sync);
}

fn pin_trace_kind() {
    match any::<klamm::TraceKind>() {
        klamm::TraceKind::NodeStarted => {}
        klamm::TraceKind::NodeStopped { cause } => is::<&'static str>(cause),
        klamm::TraceKind::BrokerRegistered { broker, epoch } => is::<(klamm::NodeId, i64)>((broker, epoch)),
        klamm::TraceKind::BrokerFenced { broker, cause } => {
            is::<(klamm::NodeId, &'static str)>((broker, cause))
        }
        klamm::TraceKind::HeartbeatExpired { broker, waited_ms } => {
            is::<(klamm::NodeId, i64)>((broker, waited_ms))
        }
        klamm::TraceKind::RequestExpired { api, waited_ms } => is::<(&'static str, i64)>((api, waited_ms)),
        klamm::TraceKind::BrokerUnfenced { broker } => is::<klamm::NodeId>(broker),
        klamm::TraceKind::BrokerShuttingDown { broker } => is::<klamm::NodeId>(broker),
        klamm::TraceKind::BrokerUnregistered { broker } => is::<klamm::NodeId>(broker),
        klamm::TraceKind::ControllerElected { epoch } => is::<i32>(epoch),
        klamm::TraceKind::QuorumState { from, to, epoch, leader, cause } => {
            is::<(&'static str, &'static str, i32, Option<klamm::NodeId>, &'static str)>((
                from, to, epoch, leader, cause,
            ))
        }
        klamm::TraceKind::VoteAnswered { candidate, epoch, pre_vote, granted, cause } => {
            is::<(klamm::NodeId, i32, bool, bool, &'static str)>((candidate, epoch, pre_vote, granted, cause))
        }
        klamm::TraceKind::ControllerDeposed { epoch, reverted_to, from } => {
            is::<(i32, i64, i64)>((epoch, reverted_to, from))
        }
        klamm::TraceKind::SnapshotTaken { end_offset, epoch } => is::<(i64, i32)>((end_offset, epoch)),
        klamm::TraceKind::SnapshotLoaded { end_offset, epoch } => is::<(i64, i32)>((end_offset, epoch)),
        klamm::TraceKind::IsrRefused { partition, broker, error } => {
            is::<(klamm::TopicPartition, klamm::NodeId, &'static str)>((partition, broker, error))
        }
        klamm::TraceKind::PartitionsAdded { topic, partitions } => {
            is::<(klamm::StrBytes, i32)>((topic, partitions))
        }
        klamm::TraceKind::ConfigChanged { resource, key, value } => {
            is::<(String, klamm::StrBytes, Option<klamm::StrBytes>)>((resource, key, value))
        }
        klamm::TraceKind::ClientThrottled { client_id, quota, by } => {
            is::<(klamm::StrBytes, &'static str, Duration)>((client_id, quota, by))
        }
        klamm::TraceKind::ClientLoggedIn { principal, mechanism } => {
            is::<(_, &'static str)>((principal, mechanism))
        }
        klamm::TraceKind::LoginRefused { host, cause } => is::<(klamm::StrBytes, String)>((host, cause)),
        klamm::TraceKind::TopicCreated { topic, partitions } => {
            is::<(klamm::StrBytes, i32)>((topic, partitions))
        }
        klamm::TraceKind::TopicDeleted { topic } => is::<klamm::StrBytes>(topic),
        klamm::TraceKind::LeaderElected { partition, leader, epoch, cause } => {
            is::<(klamm::TopicPartition, klamm::NodeId, i32, &'static str)>((partition, leader, epoch, cause))
        }
        klamm::TraceKind::IsrChanged { partition, from, to, partition_epoch, cause } => {
            is::<(klamm::TopicPartition, Vec<klamm::NodeId>, Vec<klamm::NodeId>, i32, &'static str)>((
                partition,
                from,
                to,
                partition_epoch,
                cause,
            ))
        }
        klamm::TraceKind::ReplicasChanged { partition, replicas, adding, removing, cause } => {
            is::<(
                klamm::TopicPartition,
                Vec<klamm::NodeId>,
                Vec<klamm::NodeId>,
                Vec<klamm::NodeId>,
                &'static str,
            )>((partition, replicas, adding, removing, cause))
        }
        klamm::TraceKind::IsrProposed { partition, isr, cause } => {
            is::<(klamm::TopicPartition, Vec<klamm::NodeId>, &'static str)>((partition, isr, cause))
        }
        klamm::TraceKind::BecameLeader { partition, epoch, start_offset } => {
            is::<(klamm::TopicPartition, i32, i64)>((partition, epoch, start_offset))
        }
        klamm::TraceKind::BecameFollower { partition, epoch, leader } => {
            is::<(klamm::TopicPartition, i32, klamm::NodeId)>((partition, epoch, leader))
        }
        klamm::TraceKind::Appended { partition, from, to } => {
            is::<(klamm::TopicPartition, i64, i64)>((partition, from, to))
        }
        klamm::TraceKind::HighWatermarkMoved { partition, from, to } => {
            is::<(klamm::TopicPartition, i64, i64)>((partition, from, to))
        }
        klamm::TraceKind::LastStableOffsetMoved { partition, from, to } => {
            is::<(klamm::TopicPartition, i64, i64)>((partition, from, to))
        }
        klamm::TraceKind::LogDirectoryOffline { directory, cause } => {
            is::<(String, String)>((directory, cause))
        }
        klamm::TraceKind::LogSetAside { partition, directory } => {
            is::<(klamm::TopicPartition, String)>((partition, directory))
        }
        klamm::TraceKind::ReplicaMoveBegan { partition, directory } => {
            is::<(klamm::TopicPartition, String)>((partition, directory))
        }
        klamm::TraceKind::ReplicaMoveEnded { partition, directory, moved } => {
            is::<(klamm::TopicPartition, String, bool)>((partition, directory, moved))
        }
        klamm::TraceKind::LogCompacted { partition, from, to, bytes_before, bytes_after } => {
            is::<(klamm::TopicPartition, i64, i64, u64, u64)>((
                partition,
                from,
                to,
                bytes_before,
                bytes_after,
            ))
        }
        klamm::TraceKind::LogUncleanable { partition, cause } => {
            is::<(klamm::TopicPartition, String)>((partition, cause))
        }
        klamm::TraceKind::SegmentsDeleted { partition, segments, log_start, cause } => {
            is::<(klamm::TopicPartition, usize, i64, &'static str)>((partition, segments, log_start, cause))
        }
        klamm::TraceKind::LogTruncated { partition, from, to, cause } => {
            is::<(klamm::TopicPartition, i64, i64, &'static str)>((partition, from, to, cause))
        }
        klamm::TraceKind::FaultArmed { fault, text } => is::<(u32, String)>((fault, text)),
        klamm::TraceKind::FaultFired { fault, text } => is::<(u32, String)>((fault, text)),
        klamm::TraceKind::FaultHealed { fault } => is::<u32>(fault),
        klamm::TraceKind::BrokerRunning => {}
        klamm::TraceKind::RegistrationRefused { error } => is::<&'static str>(error),
        klamm::TraceKind::NodeHalted { cause } => is::<String>(cause),
        klamm::TraceKind::MetadataNotTaken { what, cause } => is::<(&'static str, String)>((what, cause)),
        klamm::TraceKind::MetadataLogNotClosed { cause } => is::<String>(cause),
        klamm::TraceKind::FetchRefused { partition, leader, error } => {
            is::<(klamm::TopicPartition, klamm::NodeId, &'static str)>((partition, leader, error))
        }
        klamm::TraceKind::FetchNotAppended { partition, leader, cause } => {
            is::<(klamm::TopicPartition, klamm::NodeId, String)>((partition, leader, cause))
        }
        klamm::TraceKind::TopicNotCreated { topic, error, message } => {
            is::<(klamm::StrBytes, &'static str, String)>((topic, error, message))
        }
        klamm::TraceKind::Stalled { cause } => is::<String>(cause),
        klamm::TraceKind::IdleTimeSkipped { until } => is::<klamm::Timestamp>(until),
        klamm::TraceKind::Client(f0) => is::<klamm::ClientDid>(f0),
        klamm::TraceKind::Group(f0) => is::<klamm::GroupEvent>(f0),
        klamm::TraceKind::Share(f0) => is::<klamm::ShareEvent>(f0),
        klamm::TraceKind::Transaction(f0) => is::<klamm::TransactionEvent>(f0),
        klamm::TraceKind::RequestRefused { api, by, error } => {
            is::<(&'static str, klamm::NodeId, &'static str)>((api, by, error))
        }
        klamm::TraceKind::ClientMetricsPushed { client_id, instance, taken, left_out, first } => {
            is::<(klamm::StrBytes, String, usize, usize, Vec<String>)>((
                client_id, instance, taken, left_out, first,
            ))
        }
        klamm::TraceKind::ControllerRegistered { controller } => is::<klamm::NodeId>(controller),
        klamm::TraceKind::ControllerUnregistered { controller } => is::<klamm::NodeId>(controller),
        _ => {}
    }
    let _: &[&'static str] = klamm::TraceKind::NAMES;
    let _: klamm::EventKind = any::<&klamm::TraceKind>().kind();
    let _: &'static str = any::<&klamm::TraceKind>().name();
    let _: Option<&klamm::TopicPartition> = any::<&klamm::TraceKind>().partition();
    let _: Option<&str> = any::<&klamm::TraceKind>().topic();
    let _: Option<klamm::TraceKind> = klamm::TraceKind::refusal(any::<klamm::NodeId>(), any());
    let _: bool = any::<&klamm::TraceKind>().is_told_only();
    implements!(klamm::TraceKind: Clone + Debug + Display + Eq + From<klamm::ClientDid> + From<klamm::GroupEvent> + From<klamm::ShareEvent> + From<klamm::TransactionEvent> + Hash + PartialEq + Send + Sync);
}

fn pin_trace_pattern() {
    let _: klamm::TracePattern = klamm::TracePattern::any();
    let _: klamm::TracePattern = klamm::TracePattern::kind(any::<klamm::EventKind>());
    let _: klamm::TracePattern = any::<klamm::TracePattern>().node(any::<klamm::NodeId>());
    let _: klamm::TracePattern = any::<klamm::TracePattern>().topic(into::<String>());
    let _: klamm::TracePattern = any::<klamm::TracePattern>().partition(into::<String>(), any::<i32>());
    let _: klamm::TracePattern = any::<klamm::TracePattern>().index(any::<i32>());
    let _: klamm::TracePattern = any::<klamm::TracePattern>().text(into::<String>());
    let _: klamm::TracePattern = any::<klamm::TracePattern>().from(any::<klamm::Timestamp>());
    let _: klamm::TracePattern = any::<klamm::TracePattern>().to(any::<klamm::Timestamp>());
    let _: bool = any::<&klamm::TracePattern>().matches(any::<&klamm::TraceEvent>());
    let _: bool = any::<&klamm::TracePattern>().nearly_matches(any::<&klamm::TraceEvent>());
    implements!(klamm::TracePattern: Clone + Debug + Default + Display + Eq + PartialEq + Send + Sync);
}

async fn pin_trace_stream() {
    let _: Option<std::sync::Arc<klamm::TraceEvent>> = any::<&mut klamm::TraceStream>().recv().await;
    let _: Option<std::sync::Arc<klamm::TraceEvent>> = any::<&mut klamm::TraceStream>().try_next();
    let _: u64 = any::<&klamm::TraceStream>().missed();
    implements!(klamm::TraceStream: Debug + Iterator + Send + Sync);
}

fn pin_transaction_event() {
    match any::<klamm::TransactionEvent>() {
        klamm::TransactionEvent::MarkerAppended {
            partition,
            offset,
            producer_id,
            producer_epoch,
            committed,
            coordinator_epoch,
        } => is::<(klamm::TopicPartition, i64, i64, i16, bool, i32)>((
            partition,
            offset,
            producer_id,
            producer_epoch,
            committed,
            coordinator_epoch,
        )),
        klamm::TransactionEvent::TransactionVerified { partition, producer_id, producer_epoch, error } => {
            is::<(klamm::TopicPartition, i64, i16, klamm::ErrorCode)>((
                partition,
                producer_id,
                producer_epoch,
                error,
            ))
        }
        klamm::TransactionEvent::TransactionState {
            transactional_id,
            from,
            to,
            producer_id,
            producer_epoch,
            cause,
        } => is::<(klamm::StrBytes, &'static str, &'static str, i64, i16, &'static str)>((
            transactional_id,
            from,
            to,
            producer_id,
            producer_epoch,
            cause,
        )),
        klamm::TransactionEvent::TransactionMarkersSent {
            transactional_id,
            to,
            outcome,
            partitions,
            coordinator_epoch,
        } => is::<(klamm::StrBytes, klamm::NodeId, &'static str, Vec<klamm::TopicPartition>, i32)>((
            transactional_id,
            to,
            outcome,
            partitions,
            coordinator_epoch,
        )),
        klamm::TransactionEvent::TransactionRefused { transactional_id, request, error, state } => {
            is::<(klamm::StrBytes, &'static str, &'static str, String)>((
                transactional_id,
                request,
                error,
                state,
            ))
        }
        klamm::TransactionEvent::MarkerGivenUp { transactional_id, partition, error } => {
            is::<(klamm::StrBytes, klamm::TopicPartition, &'static str)>((transactional_id, partition, error))
        }
        klamm::TransactionEvent::TransactionsLoaded { partition, epoch, transactional_ids } => {
            is::<(klamm::TopicPartition, i32, usize)>((partition, epoch, transactional_ids))
        }
        _ => {}
    }
    let _: Option<&klamm::TopicPartition> = any::<&klamm::TransactionEvent>().partition();
    implements!(klamm::TransactionEvent: Clone + Debug + Display + Eq + Hash + PartialEq + Send + Sync);
}

fn pin_transactional_report() {
    let klamm::TransactionalReport { outcomes, fenced, expired } = any();
    is::<(std::collections::BTreeMap<u64, _>, u64, u64)>((outcomes, fenced, expired));
    implements!(klamm::TransactionalReport: Clone + Debug + Default + Eq + PartialEq + Send + Sync);
}

fn pin_transactional_spec() {
    let klamm::TransactionalSpec {
        id,
        topic,
        reads,
        timeout,
        transactions,
        batches,
        batch,
        interval,
        aborts,
        rest,
        v2,
        hasty,
    } = any();
    is::<(
        klamm::StrBytes,
        klamm::StrBytes,
        Option<klamm::StrBytes>,
        Duration,
        u64,
        u32,
        u32,
        Duration,
        u32,
        Duration,
        bool,
        bool,
    )>((id, topic, reads, timeout, transactions, batches, batch, interval, aborts, rest, v2, hasty));
    implements!(klamm::TransactionalSpec: Clone + Debug + Eq + PartialEq + Send + Sync);
}

fn pin_watcher_spec() {
    let klamm::WatcherSpec { topic, interval } = any();
    is::<(klamm::StrBytes, Duration)>((topic, interval));
    implements!(klamm::WatcherSpec: Clone + Debug + Eq + PartialEq + Send + Sync);
}

fn pin_world() {
    let _: Result<_, _> = any::<&klamm::World>().metric(any::<&str>(), any::<Option<klamm::NodeId>>());
    let _: Vec<(&'static _, _)> = any::<&klamm::World>().all_metrics();
    let _: Option<Vec<_>> = any::<&klamm::World>().client_metrics(any::<klamm::NodeId>());
    let _: Option<Vec<_>> = any::<&klamm::World>().metrics(any::<klamm::NodeId>());
    let _: Vec<_> = any::<&klamm::World>().exporter_metrics();
    let _: std::collections::BTreeMap<klamm::NodeId, klamm::QuorumView> = any::<&klamm::World>().quorum();
    let _: Vec<bytes::Bytes> = any::<&klamm::World>().metadata_log(any::<klamm::NodeId>(), any::<i64>());
    let _: Option<klamm::NodeId> = any::<&klamm::World>().active_controller();
    let _: Option<_> = any::<&klamm::World>().controller_directory(any::<klamm::NodeId>());
    let _: klamm::Snapshot = any::<&klamm::World>().snapshot();
    let _: Vec<klamm::NodeStatus> = any::<&klamm::World>().nodes();
    let _: bool = any::<&klamm::World>().is_ready();
    let _: bool = any::<&klamm::World>().is_up(any::<klamm::NodeId>());
    let _: bool = any::<&klamm::World>().is_topic_ready(any::<&str>());
    let _: bool = any::<&klamm::World>().is_user_known(any::<&str>());
    let _: Option<(u64, _)> = any::<&klamm::World>().listener_config(any::<klamm::NodeId>(), any::<&str>());
    let _: i64 = any::<&klamm::World>().metadata_known();
    let _: Option<&_> = any::<&klamm::World>().metadata();
    let _: Option<klamm::PartitionStatus> = any::<&klamm::World>().partition(any::<&str>(), any::<i32>());
    let _: Option<klamm::StoredLog> =
        any::<&klamm::World>().stored_log(any::<klamm::NodeId>(), any::<&str>(), any::<i32>());
    let _: Option<klamm::StoredLog> = any::<&klamm::World>().stored_log_from(
        any::<klamm::NodeId>(),
        any::<&str>(),
        any::<i32>(),
        any::<i64>(),
    );
    let _: Option<u64> = any::<&klamm::World>().disk_used_bytes(any::<klamm::NodeId>());
    let _: std::collections::BTreeMap<klamm::StrBytes, i32> = any::<&klamm::World>().topics();
    let _: std::collections::BTreeMap<klamm::StrBytes, klamm::GroupStatus> = any::<&klamm::World>().groups();
    let _: klamm::ClusterStatus = any::<&klamm::World>().status();
    let _: Option<_> = any::<&klamm::World>().why(any());
    let _: Option<Vec<Vec<Option<_>>>> = any::<&mut klamm::World>().codecs(any::<&klamm::ClientRequest>());
    let _ = any::<&mut klamm::World>().login_stage(any::<klamm::ConnectionId>());
    let _: Result<(), klamm::FaultError> = any::<&klamm::World>().check_fault(any::<&klamm::Fault>());
    let _: Result<klamm::FaultId, klamm::FaultError> = any::<&mut klamm::World>().inject(
        any::<klamm::Timestamp>(),
        into::<klamm::Fault>(),
        any::<&mut Vec<klamm::Output>>(),
    );
    let _: Result<(), klamm::FaultError> = any::<&mut klamm::World>().heal(
        any::<klamm::Timestamp>(),
        any::<klamm::FaultId>(),
        any::<&mut Vec<klamm::Output>>(),
    );
    let _: Vec<klamm::FaultStatus> = any::<&klamm::World>().faults();
    let _: Option<klamm::FaultStatus> = any::<&klamm::World>().fault(any::<klamm::FaultId>());
    let _: Vec<klamm::FaultStatus> = any::<&klamm::World>().inert_faults();
    let _: klamm::FaultId = any::<&klamm::World>().next_fault_id();
    let _: Option<(klamm::FaultId, klamm::WrongCertificate)> =
        any::<&klamm::World>().wrong_certificate(any::<klamm::NodeId>());
    let () = any::<&mut klamm::World>().watch_network();
    let () = any::<&mut klamm::World>().ignore_network();
    let _: Vec<_> = any::<&mut klamm::World>().take_flights();
    let _: Result<klamm::World, klamm::CannotFork> = any::<&klamm::World>().fork();
    let _: klamm::Timestamp = any::<&klamm::World>().idle_until(any::<klamm::Timestamp>());
    let _: bool = any::<&mut klamm::World>().skip_idle(any::<klamm::Timestamp>());
    let _: Option<&klamm::ProducerReport> = any::<&klamm::World>().producer(any::<klamm::ClientId>());
    let _: Option<&klamm::TransactionalReport> =
        any::<&klamm::World>().transactional(any::<klamm::ClientId>());
    let _: Option<&klamm::ConsumerReport> = any::<&klamm::World>().consumer(any::<klamm::ClientId>());
    let _: &klamm::scripted::History = any::<&klamm::World>().client_history();
    let _: Option<&klamm::scripted::OpRecord> =
        any::<&klamm::World>().client_op(any::<klamm::ClientId>(), any::<klamm::scripted::OpId>());
    let _: Option<klamm::scripted::OpId> = any::<&klamm::World>().next_client_op(any::<klamm::ClientId>());
    let _: bool = any::<&klamm::World>().clients_are_idle();
    let _: Option<klamm::scripted::KnownLeader> =
        any::<&klamm::World>().client_known_leader(any::<klamm::ClientId>(), any::<&klamm::TopicPartition>());
    let _: std::collections::BTreeMap<klamm::TopicPartition, Option<i64>> =
        any::<&klamm::World>().client_positions(any::<klamm::ClientId>());
    let _: Option<klamm::scripted::MemberStatus> =
        any::<&klamm::World>().client_member(any::<klamm::ClientId>());
    let _: Option<klamm::NodeId> = any::<&klamm::World>().client_node(any::<klamm::ClientId>());
    let () = any::<&mut klamm::World>().attach_tap();
    let () = any::<&mut klamm::World>().take_tapped(any::<&mut Vec<_>>());
    let _: Option<klamm::NodeId> = any::<&klamm::World>().stepped();
    let _: klamm::World = klamm::World::new(any(), any());
    let () = any::<&mut klamm::World>().take_up(any::<i64>());
    let () = any::<&mut klamm::World>().handle(
        any::<klamm::Timestamp>(),
        any::<klamm::Input>(),
        any::<&mut Vec<klamm::Output>>(),
    );
    let () = any::<&mut klamm::World>()
        .run_until(any::<klamm::Timestamp>(), |_: &klamm::World, _: &mut Vec<klamm::Output>| ());
    let _: Option<klamm::Timestamp> = any::<&klamm::World>().next_deadline();
    let _: klamm::Timestamp = any::<&klamm::World>().now();
    let _: &_ = any::<&klamm::World>().settings();
    let _: &klamm::StrBytes = any::<&klamm::World>().cluster_id();
    let _: &klamm::Trace = any::<&klamm::World>().trace();
    let () = any::<&mut klamm::World>().listen_to_trace(any::<bool>());
    let () = any::<&mut klamm::World>().digest_trace(|_: &str| any::<bool>());
    let _: Vec<std::sync::Arc<klamm::TraceEvent>> = any::<&mut klamm::World>().take_heard();
    let _: Option<&klamm::Stall> = any::<&klamm::World>().stall();
    let _: usize = any::<&klamm::World>().connections();
    let _: u64 = any::<&klamm::World>().messages();
    let _: usize = any::<&klamm::World>().pending();
    let () = any::<&mut klamm::World>().input(any::<klamm::Input>(), any::<&mut Vec<klamm::Output>>());
    let _: bool =
        any::<&mut klamm::World>().step_next(any::<klamm::Timestamp>(), any::<&mut Vec<klamm::Output>>());
    let _: Vec<(klamm::NodeId, _)> = any::<&mut klamm::World>().take_flush_jobs();
    implements!(klamm::World: Debug + Send);
}

fn pin_wrong_certificate() {
    match any::<klamm::WrongCertificate>() {
        klamm::WrongCertificate::UnknownAuthority => {}
        klamm::WrongCertificate::OtherHost => {}
    }
    let _: [klamm::WrongCertificate; 2] = klamm::WrongCertificate::ALL;
    let _: &'static str = any::<klamm::WrongCertificate>().name();
    implements!(klamm::WrongCertificate: Clone + Copy + Debug + Display + Eq + PartialEq + Send + Sync);
}

fn pin_blocking_broker() {
    let _: Result<(), klamm::Error> = any::<&klamm::blocking::Broker<'_>>().stop();
    let _: Result<(), klamm::Error> = any::<&klamm::blocking::Broker<'_>>().crash();
    let _: Result<(), klamm::Error> = any::<&klamm::blocking::Broker<'_>>().power_loss();
    let _: Result<(), klamm::Error> = any::<&klamm::blocking::Broker<'_>>().restart();
    let _: &klamm::Broker<'_> = any::<&klamm::blocking::Broker<'_>>();
    implements!(klamm::blocking::Broker<'static>: Clone + Debug + Send + Sync);
}

fn pin_blocking_cluster() {
    let _: klamm::Builder = klamm::blocking::Cluster::builder();
    let _: Result<klamm::blocking::Broker<'_>, klamm::Error> =
        any::<&klamm::blocking::Cluster>().broker(into::<klamm::BrokerId>());
    let _: Result<klamm::blocking::Controller<'_>, klamm::Error> =
        any::<&klamm::blocking::Cluster>().controller(into::<klamm::BrokerId>());
    let _: Result<(), klamm::Error> =
        any::<&klamm::blocking::Cluster>().wait_until(|_: &klamm::World| any::<bool>());
    let _: Result<(), klamm::Error> = any::<&klamm::blocking::Cluster>()
        .wait_until_for(any::<Duration>(), |_: &klamm::World| any::<bool>());
    let _: Result<(), klamm::Error> =
        any::<&klamm::blocking::Cluster>().create_topic(into::<String>(), any::<i32>(), any::<i16>());
    let _: Result<(), klamm::Error> =
        any::<&klamm::blocking::Cluster>().create_topic_spec(any::<klamm::TopicSpec>());
    let _: Result<(), klamm::Error> =
        any::<&klamm::blocking::Cluster>().alter_user(into::<String>(), into::<String>());
    let _: Result<(), klamm::Error> = any::<&klamm::blocking::Cluster>().delete_user(any::<&str>());
    let _: Result<(), klamm::Error> = any::<&klamm::blocking::Cluster>().create_acl(any::<&klamm::Acl>());
    let _: Result<(), klamm::Error> = any::<&klamm::blocking::Cluster>().delete_acl(any::<&klamm::Acl>());
    let _: Result<klamm::NodeId, klamm::Error> = any::<&klamm::blocking::Cluster>().wait_for_new_leader(
        any::<&str>(),
        any::<i32>(),
        into::<klamm::BrokerId>(),
    );
    let _: Result<klamm::NodeId, klamm::Error> = any::<&klamm::blocking::Cluster>().wait_for_new_leader_for(
        any::<Duration>(),
        any::<&str>(),
        any::<i32>(),
        into::<klamm::BrokerId>(),
    );
    let () = any::<&klamm::blocking::Cluster>().end_recording();
    let () = any::<klamm::blocking::Cluster>().stop();
    let _: &klamm::Cluster = any::<&klamm::blocking::Cluster>();
    implements!(klamm::blocking::Cluster: Debug + Send + Sync);
}

fn pin_blocking_controller() {
    let _: Result<(), klamm::Error> = any::<&klamm::blocking::Controller<'_>>().stop();
    let _: Result<(), klamm::Error> = any::<&klamm::blocking::Controller<'_>>().crash();
    let _: Result<(), klamm::Error> = any::<&klamm::blocking::Controller<'_>>().power_loss();
    let _: Result<(), klamm::Error> = any::<&klamm::blocking::Controller<'_>>().restart();
    let _: &klamm::Controller<'_> = any::<&klamm::blocking::Controller<'_>>();
    implements!(klamm::blocking::Controller<'static>: Clone + Debug + Send + Sync);
}

fn pin_login_asked() {
    let _: (klamm::ApiKey, i16, _) = any::<klamm::login::Asked>();
}

fn pin_login_credentials() {
    let klamm::login::Credentials { mechanism, user, password, renews } = any();
    is::<(klamm::login::Mechanism, klamm::StrBytes, klamm::StrBytes, bool)>((
        mechanism, user, password, renews,
    ));
    implements!(klamm::login::Credentials: Clone + Debug + Eq + PartialEq + Send + Sync);
}

fn pin_login_login() {
    let _: (klamm::login::Login, klamm::login::Asked) =
        klamm::login::Login::begin(any::<klamm::login::Credentials>(), any());
    let _: klamm::login::Progress = any::<&mut klamm::login::Login>().take(any());
    let _: bool = any::<&klamm::login::Login>().renews();
    implements!(klamm::login::Login: Clone + Debug + Send + Sync);
}

fn pin_login_mechanism() {
    match any::<klamm::login::Mechanism>() {
        klamm::login::Mechanism::Plain => {}
        klamm::login::Mechanism::Scram(f0) => is::<_>(f0),
    }
    let _: [klamm::login::Mechanism; 3] = klamm::login::Mechanism::ALL;
    let _: &'static str = any::<klamm::login::Mechanism>().name();
    let _: Option<klamm::login::Mechanism> = klamm::login::Mechanism::of(any::<&str>());
    implements!(klamm::login::Mechanism: Clone + Copy + Debug + Eq + PartialEq + Send + Sync);
}

fn pin_login_progress() {
    match any::<klamm::login::Progress>() {
        klamm::login::Progress::Ask(f0) => is::<klamm::login::Asked>(f0),
        klamm::login::Progress::Done(f0) => is::<Option<Duration>>(f0),
        klamm::login::Progress::Refused(f0) => is::<klamm::ErrorCode>(f0),
    }
    implements!(klamm::login::Progress: Debug + Send + Sync);
}

fn pin_login_renew_after_fn() {
    let _: Duration = klamm::login::renew_after(any::<Duration>(), any::<u64>());
}

fn pin_scripted_admin_spec() {
    let klamm::scripted::AdminSpec { client } = any();
    is::<klamm::scripted::ClientSettings>(client);
    implements!(klamm::scripted::AdminSpec: Clone + Debug + Default + Eq + PartialEq + Send + Sync);
}

fn pin_scripted_assignor() {
    match any::<klamm::scripted::Assignor>() {
        klamm::scripted::Assignor::Range => {}
        klamm::scripted::Assignor::CooperativeSticky => {}
    }
    let _: &'static str = any::<klamm::scripted::Assignor>().name();
    implements!(klamm::scripted::Assignor: Clone + Copy + Debug + Default + Eq + PartialEq + Send + Sync);
}

fn pin_scripted_client_error() {
    match any::<klamm::scripted::ClientError>() {
        klamm::scripted::ClientError::Broker(f0) => is::<klamm::ErrorCode>(f0),
        klamm::scripted::ClientError::Disconnected => {}
        klamm::scripted::ClientError::RequestTimedOut => {}
        klamm::scripted::ClientError::DeliveryTimedOut => {}
        klamm::scripted::ClientError::MetadataTimedOut => {}
        klamm::scripted::ClientError::OffsetOutOfRange { partition, offset } => {
            is::<(klamm::TopicPartition, i64)>((partition, offset))
        }
        klamm::scripted::ClientError::NoOffset { partition } => is::<klamm::TopicPartition>(partition),
        klamm::scripted::ClientError::LogTruncation { partition, offset, divergent } => {
            is::<(klamm::TopicPartition, i64, Option<(i64, i32)>)>((partition, offset, divergent))
        }
        klamm::scripted::ClientError::CommitFailed { error } => is::<Option<klamm::ErrorCode>>(error),
        klamm::scripted::ClientError::Corrupt { partition, what } => {
            is::<(klamm::TopicPartition, String)>((partition, what))
        }
        klamm::scripted::ClientError::Unsupported(f0) => is::<String>(f0),
        klamm::scripted::ClientError::Stopped => {}
    }
    let _: &'static str = any::<&klamm::scripted::ClientError>().name();
    implements!(klamm::scripted::ClientError: Clone + Debug + Display + Eq + PartialEq + Send + Sync + std::error::Error);
}

fn pin_scripted_client_op() {
    match any::<klamm::scripted::ClientOp>() {
        klamm::scripted::ClientOp::Request(f0) => is::<klamm::scripted::RequestOp>(f0),
        klamm::scripted::ClientOp::FreezeMetadata(f0) => is::<bool>(f0),
        klamm::scripted::ClientOp::Send(f0) => is::<klamm::scripted::SendOp>(f0),
        klamm::scripted::ClientOp::Flush => {}
        klamm::scripted::ClientOp::Consumer(f0) => is::<klamm::scripted::ConsumerOp>(f0),
    }
    implements!(klamm::scripted::ClientOp: Clone + Debug + From<klamm::scripted::ConsumerOp> + From<klamm::scripted::RequestOp> + From<klamm::scripted::SendOp> + PartialEq + Send + Sync);
}

fn pin_scripted_client_settings() {
    let klamm::scripted::ClientSettings {
        client_id,
        request_timeout,
        retry_backoff,
        retry_backoff_max,
        metadata_max_age,
        login,
    } = any();
    is::<(klamm::StrBytes, Duration, Duration, Duration, Duration, Option<klamm::login::Credentials>)>((
        client_id,
        request_timeout,
        retry_backoff,
        retry_backoff_max,
        metadata_max_age,
        login,
    ));
    let _: klamm::scripted::ClientSettings =
        klamm::scripted::ClientSettings::named(into::<klamm::StrBytes>());
    implements!(klamm::scripted::ClientSettings: Clone + Debug + Default + Eq + PartialEq + Send + Sync);
}

fn pin_scripted_committed_offset() {
    let klamm::scripted::CommittedOffset { offset, leader_epoch } = any();
    is::<(i64, i32)>((offset, leader_epoch));
    implements!(klamm::scripted::CommittedOffset: Clone + Copy + Debug + Eq + From<i64> + PartialEq + Send + Sync);
}

fn pin_scripted_consumed_record() {
    let klamm::scripted::ConsumedRecord { partition, offset, leader_epoch, timestamp, key, value } = any();
    is::<(klamm::TopicPartition, i64, i32, i64, Option<bytes::Bytes>, Option<bytes::Bytes>)>((
        partition,
        offset,
        leader_epoch,
        timestamp,
        key,
        value,
    ));
    implements!(klamm::scripted::ConsumedRecord: Clone + Debug + Eq + PartialEq + Send + Sync);
}

fn pin_scripted_consumer_op() {
    match any::<klamm::scripted::ConsumerOp>() {
        klamm::scripted::ConsumerOp::Assign(f0) => is::<Vec<klamm::TopicPartition>>(f0),
        klamm::scripted::ConsumerOp::Subscribe(f0) => is::<Vec<klamm::StrBytes>>(f0),
        klamm::scripted::ConsumerOp::Unsubscribe => {}
        klamm::scripted::ConsumerOp::Commit(f0) => {
            is::<Option<Vec<(klamm::TopicPartition, klamm::scripted::CommittedOffset)>>>(f0)
        }
        klamm::scripted::ConsumerOp::Committed(f0) => is::<Vec<klamm::TopicPartition>>(f0),
        klamm::scripted::ConsumerOp::Seek { partition, to } => {
            is::<(klamm::TopicPartition, klamm::scripted::SeekTo)>((partition, to))
        }
        klamm::scripted::ConsumerOp::FetchFrom(f0) => is::<Option<klamm::NodeId>>(f0),
        klamm::scripted::ConsumerOp::Poll { at_least, within } => is::<(u64, Duration)>((at_least, within)),
        klamm::scripted::ConsumerOp::Consume { within } => is::<Duration>(within),
        klamm::scripted::ConsumerOp::ListOffsets { partition, timestamp } => {
            is::<(klamm::TopicPartition, i64)>((partition, timestamp))
        }
    }
    implements!(klamm::scripted::ConsumerOp: Clone + Debug + Eq + PartialEq + Send + Sync);
}

fn pin_scripted_found_offset() {
    let klamm::scripted::FoundOffset { offset, timestamp, leader_epoch } = any();
    is::<(i64, i64, i32)>((offset, timestamp, leader_epoch));
    implements!(klamm::scripted::FoundOffset: Clone + Copy + Debug + Eq + PartialEq + Send + Sync);
}

fn pin_scripted_group_protocol() {
    match any::<klamm::scripted::GroupProtocol>() {
        klamm::scripted::GroupProtocol::Classic => {}
        klamm::scripted::GroupProtocol::Consumer => {}
    }
    implements!(klamm::scripted::GroupProtocol: Clone + Copy + Debug + Default + Eq + PartialEq + Send + Sync);
}

fn pin_scripted_group_settings() {
    let klamm::scripted::GroupSettings {
        group_id,
        protocol,
        instance_id,
        session_timeout,
        heartbeat_interval,
        max_poll_interval,
        assignors,
        remote_assignor,
    } = any();
    is::<(
        klamm::StrBytes,
        klamm::scripted::GroupProtocol,
        Option<klamm::StrBytes>,
        Duration,
        Duration,
        Duration,
        Vec<klamm::scripted::Assignor>,
        Option<klamm::StrBytes>,
    )>((
        group_id,
        protocol,
        instance_id,
        session_timeout,
        heartbeat_interval,
        max_poll_interval,
        assignors,
        remote_assignor,
    ));
    let _: klamm::scripted::GroupSettings = klamm::scripted::GroupSettings::new(into::<klamm::StrBytes>());
    implements!(klamm::scripted::GroupSettings: Clone + Debug + Eq + PartialEq + Send + Sync);
}

fn pin_scripted_history() {
    let _: klamm::scripted::History = klamm::scripted::History::new(any::<usize>());
    let () = any::<&mut klamm::scripted::History>().record(any::<klamm::scripted::HistoryEntry>());
    let _: usize = any::<&klamm::scripted::History>().capacity();
    let _: u64 = any::<&klamm::scripted::History>().recorded();
    let _: Vec<Option<bytes::Bytes>> =
        any::<&klamm::scripted::History>().reads(any::<klamm::ClientId>(), any::<&klamm::TopicPartition>());
    let _: Option<&klamm::scripted::HistoryEntry> = any::<&klamm::scripted::History>().entries().next();
    let _: Option<&klamm::scripted::HistoryEntry> =
        any::<&klamm::scripted::History>().since(any::<u64>()).next();
    implements!(klamm::scripted::History: Clone + Debug + Send + Sync);
}

fn pin_scripted_history_entry() {
    let klamm::scripted::HistoryEntry { at, client, op, event } = any();
    is::<(klamm::Timestamp, klamm::ClientId, Option<klamm::scripted::OpId>, klamm::scripted::HistoryEvent)>(
        (at, client, op, event),
    );
    implements!(klamm::scripted::HistoryEntry: Clone + Debug + Display + PartialEq + Send + Sync);
}

fn pin_scripted_history_event() {
    match any::<klamm::scripted::HistoryEvent>() {
        klamm::scripted::HistoryEvent::SendAsked { partition, acks, idempotent, records } => {
            is::<(klamm::TopicPartition, i16, bool, std::sync::Arc<[klamm::scripted::NewRecord]>)>((
                partition, acks, idempotent, records,
            ))
        }
        klamm::scripted::HistoryEvent::Sent { partition, to, records, attempt, producer } => {
            is::<(klamm::TopicPartition, klamm::NodeId, usize, u32, Option<(i64, i16, i32)>)>((
                partition, to, records, attempt, producer,
            ))
        }
        klamm::scripted::HistoryEvent::Acked { partition, acks, base_offset, records, timestamp } => {
            is::<(klamm::TopicPartition, i16, Option<i64>, usize, i64)>((
                partition,
                acks,
                base_offset,
                records,
                timestamp,
            ))
        }
        klamm::scripted::HistoryEvent::SendFailed { partition, error, maybe_appended } => {
            is::<(klamm::TopicPartition, klamm::scripted::ClientError, bool)>((
                partition,
                error,
                maybe_appended,
            ))
        }
        klamm::scripted::HistoryEvent::Ended { error } => is::<Option<klamm::scripted::ClientError>>(error),
        klamm::scripted::HistoryEvent::Assigned { generation, partitions } => {
            is::<(i32, Vec<klamm::TopicPartition>)>((generation, partitions))
        }
        klamm::scripted::HistoryEvent::Revoked { partitions, lost } => {
            is::<(Vec<klamm::TopicPartition>, bool)>((partitions, lost))
        }
        klamm::scripted::HistoryEvent::Committed { generation, offsets } => {
            is::<(i32, _)>((generation, offsets))
        }
        klamm::scripted::HistoryEvent::Positioned { partition, from, to, cause } => {
            is::<(klamm::TopicPartition, Option<i64>, i64, &'static str)>((partition, from, to, cause))
        }
        klamm::scripted::HistoryEvent::Read {
            partition,
            offset,
            leader_epoch,
            key,
            value,
            from,
            visible_end,
            read_committed,
        } => is::<(
            klamm::TopicPartition,
            i64,
            i32,
            Option<bytes::Bytes>,
            Option<bytes::Bytes>,
            klamm::NodeId,
            i64,
            bool,
        )>((partition, offset, leader_epoch, key, value, from, visible_end, read_committed)),
    }
    implements!(klamm::scripted::HistoryEvent: Clone + Debug + PartialEq + Send + Sync);
}

fn pin_scripted_known_leader() {
    let klamm::scripted::KnownLeader { leader, epoch } = any();
    is::<(Option<klamm::NodeId>, i32)>((leader, epoch));
    implements!(klamm::scripted::KnownLeader: Clone + Copy + Debug + Eq + PartialEq + Send + Sync);
}

fn pin_scripted_member_state() {
    match any::<klamm::scripted::MemberState>() {
        klamm::scripted::MemberState::Unjoined => {}
        klamm::scripted::MemberState::PreparingRebalance => {}
        klamm::scripted::MemberState::CompletingRebalance => {}
        klamm::scripted::MemberState::Joining => {}
        klamm::scripted::MemberState::Reconciling => {}
        klamm::scripted::MemberState::Acknowledging => {}
        klamm::scripted::MemberState::Stable => {}
        klamm::scripted::MemberState::Stale => {}
    }
    implements!(klamm::scripted::MemberState: Clone + Copy + Debug + Eq + PartialEq + Send + Sync);
}

fn pin_scripted_member_status() {
    let klamm::scripted::MemberStatus { state, member_id, generation, leads, coordinator } = any();
    is::<(klamm::scripted::MemberState, klamm::StrBytes, i32, bool, Option<klamm::NodeId>)>((
        state,
        member_id,
        generation,
        leads,
        coordinator,
    ));
    implements!(klamm::scripted::MemberStatus: Clone + Debug + Eq + PartialEq + Send + Sync);
}

fn pin_scripted_new_record() {
    let klamm::scripted::NewRecord { key, value, timestamp } = any();
    is::<(Option<bytes::Bytes>, Option<bytes::Bytes>, Option<i64>)>((key, value, timestamp));
    let _: klamm::scripted::NewRecord = klamm::scripted::NewRecord::value(into::<bytes::Bytes>());
    let _: klamm::scripted::NewRecord =
        klamm::scripted::NewRecord::keyed(into::<bytes::Bytes>(), into::<bytes::Bytes>());
    implements!(klamm::scripted::NewRecord: Clone + Debug + Default + Eq + PartialEq + Send + Sync);
}

fn pin_scripted_offset_reset() {
    match any::<klamm::scripted::OffsetReset>() {
        klamm::scripted::OffsetReset::None => {}
        klamm::scripted::OffsetReset::Earliest => {}
        klamm::scripted::OffsetReset::Latest => {}
    }
    implements!(klamm::scripted::OffsetReset: Clone + Copy + Debug + Default + Eq + PartialEq + Send + Sync);
}

fn pin_scripted_offsets() {
    let _: std::collections::BTreeMap<klamm::TopicPartition, Option<klamm::scripted::CommittedOffset>> =
        any::<klamm::scripted::Offsets>();
}

fn pin_scripted_op_id() {
    let klamm::scripted::OpId(f0) = any();
    is::<u64>(f0);
    implements!(klamm::scripted::OpId: Clone + Copy + Debug + Eq + Hash + Ord + PartialEq + PartialOrd + Send + Sync);
}

fn pin_scripted_op_record() {
    let klamm::scripted::OpRecord { asked_at, ended } = any();
    is::<(klamm::Timestamp, Option<(klamm::Timestamp, klamm::scripted::OpResult)>)>((asked_at, ended));
    let _: Option<&klamm::scripted::OpResult> = any::<&klamm::scripted::OpRecord>().result();
    let _: Option<&klamm::scripted::ClientError> = any::<&klamm::scripted::OpRecord>().error();
    implements!(klamm::scripted::OpRecord: Clone + Debug + PartialEq + Send + Sync);
}

fn pin_scripted_op_result() {
    let _: Result<klamm::scripted::OpValue, klamm::scripted::ClientError> =
        any::<klamm::scripted::OpResult>();
}

fn pin_scripted_op_value() {
    match any::<klamm::scripted::OpValue>() {
        klamm::scripted::OpValue::Done => {}
        klamm::scripted::OpValue::Produced(f0) => is::<klamm::scripted::Produced>(f0),
        klamm::scripted::OpValue::Response(f0) => is::<Box<_>>(f0),
        klamm::scripted::OpValue::Records(f0) => is::<Vec<klamm::scripted::ConsumedRecord>>(f0),
        klamm::scripted::OpValue::Consumed(f0) => is::<u64>(f0),
        klamm::scripted::OpValue::Offset(f0) => is::<Option<klamm::scripted::FoundOffset>>(f0),
        klamm::scripted::OpValue::Committed(f0) => is::<klamm::scripted::Offsets>(f0),
    }
    let _: Option<&[klamm::scripted::ConsumedRecord]> = any::<&klamm::scripted::OpValue>().records();
    let _: Option<&klamm::scripted::Produced> = any::<&klamm::scripted::OpValue>().produced();
    let _: Option<&_> = any::<&klamm::scripted::OpValue>().response();
    implements!(klamm::scripted::OpValue: Clone + Debug + PartialEq + Send + Sync);
}

fn pin_scripted_produced() {
    let klamm::scripted::Produced { partition, base_offset, timestamp, attempts } = any();
    is::<(klamm::TopicPartition, Option<i64>, i64, u32)>((partition, base_offset, timestamp, attempts));
    implements!(klamm::scripted::Produced: Clone + Debug + Eq + PartialEq + Send + Sync);
}

fn pin_scripted_request_op() {
    let klamm::scripted::RequestOp { to, api_key, api_version, request, timeout } = any();
    is::<(klamm::scripted::Target, klamm::ApiKey, Option<i16>, Box<_>, Option<Duration>)>((
        to,
        api_key,
        api_version,
        request,
        timeout,
    ));
    let _: klamm::scripted::RequestOp = klamm::scripted::RequestOp::any(any::<klamm::ApiKey>(), any());
    let _: klamm::scripted::RequestOp = any::<klamm::scripted::RequestOp>().to(any::<klamm::NodeId>());
    implements!(klamm::scripted::RequestOp: Clone + Debug + PartialEq + Send + Sync);
}

fn pin_scripted_scripted_consumer_spec() {
    let klamm::scripted::ScriptedConsumerSpec {
        client,
        read_committed,
        auto_offset_reset,
        fetch_max_wait,
        fetch_min_bytes,
        fetch_max_bytes,
        max_partition_fetch_bytes,
        max_poll_records,
        rack,
        group,
    } = any();
    is::<(
        klamm::scripted::ClientSettings,
        bool,
        klamm::scripted::OffsetReset,
        Duration,
        i32,
        i32,
        i32,
        usize,
        Option<klamm::StrBytes>,
        Option<Box<klamm::scripted::GroupSettings>>,
    )>((
        client,
        read_committed,
        auto_offset_reset,
        fetch_max_wait,
        fetch_min_bytes,
        fetch_max_bytes,
        max_partition_fetch_bytes,
        max_poll_records,
        rack,
        group,
    ));
    implements!(klamm::scripted::ScriptedConsumerSpec: Clone + Debug + Default + Eq + PartialEq + Send + Sync);
}

fn pin_scripted_scripted_producer_spec() {
    let klamm::scripted::ScriptedProducerSpec {
        client,
        acks,
        idempotent,
        retries,
        max_in_flight,
        delivery_timeout,
        max_block,
    } = any();
    is::<(klamm::scripted::ClientSettings, i16, bool, u32, usize, Duration, Duration)>((
        client,
        acks,
        idempotent,
        retries,
        max_in_flight,
        delivery_timeout,
        max_block,
    ));
    let _: Option<&'static str> = any::<&klamm::scripted::ScriptedProducerSpec>().contradiction();
    implements!(klamm::scripted::ScriptedProducerSpec: Clone + Debug + Default + Eq + PartialEq + Send + Sync);
}

fn pin_scripted_seek_to() {
    match any::<klamm::scripted::SeekTo>() {
        klamm::scripted::SeekTo::Beginning => {}
        klamm::scripted::SeekTo::End => {}
        klamm::scripted::SeekTo::Offset { offset, leader_epoch } => {
            is::<(i64, Option<i32>)>((offset, leader_epoch))
        }
    }
    let _: klamm::scripted::SeekTo = klamm::scripted::SeekTo::offset(any::<i64>());
    implements!(klamm::scripted::SeekTo: Clone + Copy + Debug + Eq + PartialEq + Send + Sync);
}

fn pin_scripted_send_op() {
    let klamm::scripted::SendOp { partition, records, to } = any();
    is::<(klamm::TopicPartition, Vec<klamm::scripted::NewRecord>, Option<klamm::NodeId>)>((
        partition, records, to,
    ));
    let _: klamm::scripted::SendOp =
        klamm::scripted::SendOp::new(into::<klamm::StrBytes>(), any::<i32>(), any::<Vec<bytes::Bytes>>());
    let _: klamm::scripted::SendOp = any::<klamm::scripted::SendOp>().to(any::<klamm::NodeId>());
    implements!(klamm::scripted::SendOp: Clone + Debug + Eq + PartialEq + Send + Sync);
}

fn pin_scripted_target() {
    match any::<klamm::scripted::Target>() {
        klamm::scripted::Target::Any => {}
        klamm::scripted::Target::Broker(f0) => is::<klamm::NodeId>(f0),
        klamm::scripted::Target::Leader(f0) => is::<klamm::TopicPartition>(f0),
    }
    implements!(klamm::scripted::Target: Clone + Debug + Eq + PartialEq + Send + Sync);
}

fn pin_vocabulary_aim() {
    let _: klamm::vocabulary::Aim = klamm::vocabulary::Aim::new(any::<u64>(), any::<klamm::FaultId>());
    let _: bool = any::<&mut klamm::vocabulary::Aim>().hits(any::<&klamm::vocabulary::RequestMatch>());
    let _: bool = any::<&klamm::vocabulary::Aim>().is_used_up(any::<&klamm::vocabulary::RequestMatch>());
    implements!(klamm::vocabulary::Aim: Clone + Debug + Send + Sync);
}

fn pin_vocabulary_asked() {
    let klamm::vocabulary::Asked { api, client_id, connection, from, to } = any();
    is::<(
        Option<klamm::ApiKey>,
        Option<&klamm::StrBytes>,
        Option<klamm::ConnectionId>,
        Option<klamm::NodeId>,
        klamm::NodeId,
    )>((api, client_id, connection, from, to));
    implements!(klamm::vocabulary::Asked<'static>: Clone + Copy + Debug + Send + Sync);
}

fn pin_vocabulary_breakpoint() {
    let klamm::vocabulary::Breakpoint { at, node, partition, nth } = any();
    is::<(klamm::PausePoint, Option<klamm::NodeId>, Option<klamm::TopicPartition>, u32)>((
        at, node, partition, nth,
    ));
    let _: klamm::vocabulary::Breakpoint = klamm::vocabulary::Breakpoint::at(any::<klamm::PausePoint>());
    let _: klamm::vocabulary::Breakpoint =
        any::<klamm::vocabulary::Breakpoint>().node(any::<klamm::NodeId>());
    let _: klamm::vocabulary::Breakpoint =
        any::<klamm::vocabulary::Breakpoint>().partition(any::<klamm::TopicPartition>());
    let _: klamm::vocabulary::Breakpoint = any::<klamm::vocabulary::Breakpoint>().nth(any::<u32>());
    implements!(klamm::vocabulary::Breakpoint: Clone + Debug + Display + Eq + PartialEq + Send + Sync);
}

fn pin_vocabulary_chance() {
    let _: klamm::vocabulary::Chance = klamm::vocabulary::Chance::millionths(any::<u32>());
    let _: klamm::vocabulary::Chance = klamm::vocabulary::Chance::percent(any::<u32>());
    let _: u32 = any::<klamm::vocabulary::Chance>().as_millionths();
    implements!(klamm::vocabulary::Chance: Clone + Copy + Debug + Display + Eq + Ord + PartialEq + PartialOrd + Send + Sync);
}

fn pin_vocabulary_cluster_fault() {
    match any::<klamm::vocabulary::ClusterFault>() {
        klamm::vocabulary::ClusterFault::MoveLeader { partition, to } => {
            is::<(klamm::TopicPartition, klamm::NodeId)>((partition, to))
        }
        klamm::vocabulary::ClusterFault::MoveCoordinator { group, to } => {
            is::<(klamm::StrBytes, klamm::NodeId)>((group, to))
        }
        klamm::vocabulary::ClusterFault::HoldIsr { partition } => is::<klamm::TopicPartition>(partition),
        klamm::vocabulary::ClusterFault::SetIsr { partition, isr } => {
            is::<(klamm::TopicPartition, Vec<klamm::NodeId>)>((partition, isr))
        }
        klamm::vocabulary::ClusterFault::Log { partition, work } => {
            is::<(klamm::TopicPartition, klamm::vocabulary::LogWork)>((partition, work))
        }
        klamm::vocabulary::ClusterFault::ForceRebalance { group } => is::<klamm::StrBytes>(group),
        klamm::vocabulary::ClusterFault::ExpireMember { group, member } => {
            is::<(klamm::StrBytes, klamm::StrBytes)>((group, member))
        }
        klamm::vocabulary::ClusterFault::AddController { node } => is::<klamm::NodeId>(node),
    }
    implements!(klamm::vocabulary::ClusterFault: Clone + Debug + Display + Eq + PartialEq + Send + Sync);
}

fn pin_vocabulary_disk_fault() {
    let _: klamm::DiskFault = any::<klamm::vocabulary::DiskFault>();
}

fn pin_vocabulary_disk_operation() {
    let _: klamm::DiskOperation = any::<klamm::vocabulary::DiskOperation>();
}

fn pin_vocabulary_disk_scope() {
    let _: klamm::DiskScope = any::<klamm::vocabulary::DiskScope>();
}

fn pin_vocabulary_fate() {
    match any::<klamm::vocabulary::Fate>() {
        klamm::vocabulary::Fate::Held => {}
        klamm::vocabulary::Fate::Lost => {}
    }
    implements!(klamm::vocabulary::Fate: Clone + Copy + Debug + Default + Eq + PartialEq + Send + Sync);
}

fn pin_vocabulary_fault() {
    let _: klamm::Fault = any::<klamm::vocabulary::Fault>();
}

fn pin_vocabulary_fault_error() {
    let _: klamm::FaultError = any::<klamm::vocabulary::FaultError>();
}

fn pin_vocabulary_fault_id() {
    let _: klamm::FaultId = any::<klamm::vocabulary::FaultId>();
}

fn pin_vocabulary_fault_status() {
    let _: klamm::FaultStatus = any::<klamm::vocabulary::FaultStatus>();
}

fn pin_vocabulary_keep() {
    let _: klamm::Keep = any::<klamm::vocabulary::Keep>();
}

fn pin_vocabulary_link() {
    let klamm::vocabulary::Link { from, to, both_ways } = any();
    is::<(klamm::Peer, klamm::Peer, bool)>((from, to, both_ways));
    let _: bool = any::<&klamm::vocabulary::Link>().joins(any::<klamm::NodeId>(), any::<klamm::NodeId>());
    let _: klamm::vocabulary::Link =
        klamm::vocabulary::Link::one_way(into::<klamm::Peer>(), into::<klamm::Peer>());
    let _: klamm::vocabulary::Link =
        klamm::vocabulary::Link::between(into::<klamm::Peer>(), into::<klamm::Peer>());
    implements!(klamm::vocabulary::Link: Clone + Copy + Debug + Display + Eq + PartialEq + Send + Sync);
}

fn pin_vocabulary_log_work() {
    match any::<klamm::vocabulary::LogWork>() {
        klamm::vocabulary::LogWork::Roll => {}
        klamm::vocabulary::LogWork::ApplyRetention => {}
        klamm::vocabulary::LogWork::Compact => {}
    }
    implements!(klamm::vocabulary::LogWork: Clone + Copy + Debug + Eq + PartialEq + Send + Sync);
}

fn pin_vocabulary_messages() {
    let _: klamm::Messages = any::<klamm::vocabulary::Messages>();
}

fn pin_vocabulary_network_fault() {
    match any::<klamm::vocabulary::NetworkFault>() {
        klamm::vocabulary::NetworkFault::Cut { link, messages, fate } => {
            is::<(klamm::vocabulary::Link, klamm::Messages, klamm::vocabulary::Fate)>((link, messages, fate))
        }
        klamm::vocabulary::NetworkFault::Partition { groups, fate } => {
            is::<(Vec<Vec<klamm::Peer>>, klamm::vocabulary::Fate)>((groups, fate))
        }
        klamm::vocabulary::NetworkFault::Latency { link, by } => {
            is::<(klamm::vocabulary::Link, Duration)>((link, by))
        }
        klamm::vocabulary::NetworkFault::Jitter { link, up_to } => {
            is::<(klamm::vocabulary::Link, Duration)>((link, up_to))
        }
        klamm::vocabulary::NetworkFault::Bandwidth { link, bytes_per_second } => {
            is::<(klamm::vocabulary::Link, u64)>((link, bytes_per_second))
        }
        klamm::vocabulary::NetworkFault::Reset { link } => is::<klamm::vocabulary::Link>(link),
    }
    let _: klamm::vocabulary::NetworkFault =
        klamm::vocabulary::NetworkFault::cut(any::<klamm::vocabulary::Link>());
    implements!(klamm::vocabulary::NetworkFault: Clone + Debug + Display + Eq + PartialEq + Send + Sync);
}

fn pin_vocabulary_network_rules() {
    let () = any::<&mut klamm::vocabulary::NetworkRules>()
        .arm(any::<klamm::FaultId>(), any::<klamm::vocabulary::NetworkFault>());
    let () = any::<&mut klamm::vocabulary::NetworkRules>().disarm(any::<klamm::FaultId>());
    let _: klamm::vocabulary::Passage = any::<&mut klamm::vocabulary::NetworkRules>().passage(
        any::<(klamm::Timestamp, u64)>(),
        any::<(klamm::NodeId, klamm::NodeId)>(),
        any::<klamm::Messages>(),
        any::<u64>,
    );
    implements!(klamm::vocabulary::NetworkRules: Clone + Debug + Default + Send + Sync);
}

fn pin_vocabulary_node_fault() {
    let _: klamm::NodeFault = any::<klamm::vocabulary::NodeFault>();
}

fn pin_vocabulary_outside() {
    let _: klamm::NodeId = klamm::vocabulary::OUTSIDE;
}

fn pin_vocabulary_passage() {
    match any::<klamm::vocabulary::Passage>() {
        klamm::vocabulary::Passage::Arrives(f0) => is::<Vec<(klamm::FaultId, Duration)>>(f0),
        klamm::vocabulary::Passage::Stopped(f0, f1) => {
            is::<(klamm::FaultId, klamm::vocabulary::Fate)>((f0, f1))
        }
    }
    implements!(klamm::vocabulary::Passage: Debug + Send + Sync);
}

fn pin_vocabulary_peer() {
    let _: klamm::Peer = any::<klamm::vocabulary::Peer>();
}

fn pin_vocabulary_place() {
    let _: klamm::Place = any::<klamm::vocabulary::Place>();
}

fn pin_vocabulary_request_action() {
    let _: klamm::RequestAction = any::<klamm::vocabulary::RequestAction>();
}

fn pin_vocabulary_request_fault() {
    let klamm::vocabulary::RequestFault { on, action } = any();
    is::<(klamm::vocabulary::RequestMatch, klamm::RequestAction)>((on, action));
    implements!(klamm::vocabulary::RequestFault: Clone + Debug + Display + Eq + PartialEq + Send + Sync);
}

fn pin_vocabulary_request_match() {
    let klamm::vocabulary::RequestMatch {
        api,
        client_id,
        connection,
        from,
        to,
        topic,
        partition,
        skip,
        count,
        chance,
    } = any();
    is::<(
        Option<klamm::ApiKey>,
        Option<klamm::StrBytes>,
        Option<klamm::ConnectionId>,
        Option<klamm::vocabulary::RequestOrigin>,
        Option<klamm::NodeId>,
        Option<klamm::StrBytes>,
        Option<i32>,
        u32,
        Option<u32>,
        Option<klamm::vocabulary::Chance>,
    )>((api, client_id, connection, from, to, topic, partition, skip, count, chance));
    let _: klamm::vocabulary::RequestMatch = klamm::vocabulary::RequestMatch::api(any::<klamm::ApiKey>());
    let _: klamm::vocabulary::RequestMatch = klamm::vocabulary::RequestMatch::any();
    let _: klamm::vocabulary::RequestMatch =
        any::<klamm::vocabulary::RequestMatch>().client_id(into::<klamm::StrBytes>());
    let _: klamm::vocabulary::RequestMatch =
        any::<klamm::vocabulary::RequestMatch>().connection(any::<klamm::ConnectionId>());
    let _: klamm::vocabulary::RequestMatch = any::<klamm::vocabulary::RequestMatch>().from_clients();
    let _: klamm::vocabulary::RequestMatch = any::<klamm::vocabulary::RequestMatch>().from_nodes();
    let _: klamm::vocabulary::RequestMatch =
        any::<klamm::vocabulary::RequestMatch>().from_node(any::<klamm::NodeId>());
    let _: klamm::vocabulary::RequestMatch =
        any::<klamm::vocabulary::RequestMatch>().to(any::<klamm::NodeId>());
    let _: klamm::vocabulary::RequestMatch =
        any::<klamm::vocabulary::RequestMatch>().topic(into::<klamm::StrBytes>());
    let _: klamm::vocabulary::RequestMatch =
        any::<klamm::vocabulary::RequestMatch>().partition(into::<klamm::StrBytes>(), any::<i32>());
    let _: klamm::vocabulary::RequestMatch =
        any::<klamm::vocabulary::RequestMatch>().topic_partition(any::<&klamm::TopicPartition>());
    let _: klamm::vocabulary::RequestMatch = any::<klamm::vocabulary::RequestMatch>().nth(any::<u32>());
    let _: klamm::vocabulary::RequestMatch = any::<klamm::vocabulary::RequestMatch>().first(any::<u32>());
    let _: klamm::vocabulary::RequestMatch =
        any::<klamm::vocabulary::RequestMatch>().chance(any::<klamm::vocabulary::Chance>());
    let _: bool = any::<&klamm::vocabulary::RequestMatch>().fits(any::<&klamm::vocabulary::Asked<'_>>());
    let _: bool = any::<&klamm::vocabulary::RequestMatch>().names_topics();
    let _: bool =
        any::<&klamm::vocabulary::RequestMatch>().is_about(any(), |_: &klamm::StrBytes| any::<Option<_>>());
    let _: klamm::vocabulary::RequestFault =
        any::<klamm::vocabulary::RequestMatch>().then(any::<klamm::RequestAction>());
    implements!(klamm::vocabulary::RequestMatch: Clone + Debug + Default + Display + Eq + PartialEq + Send + Sync);
}

fn pin_vocabulary_request_origin() {
    match any::<klamm::vocabulary::RequestOrigin>() {
        klamm::vocabulary::RequestOrigin::Clients => {}
        klamm::vocabulary::RequestOrigin::Nodes => {}
        klamm::vocabulary::RequestOrigin::Node(f0) => is::<klamm::NodeId>(f0),
    }
    implements!(klamm::vocabulary::RequestOrigin: Clone + Copy + Debug + Eq + PartialEq + Send + Sync);
}

fn pin_vocabulary_wrong_certificate() {
    let _: klamm::WrongCertificate = any::<klamm::vocabulary::WrongCertificate>();
}

fn pin_str_bytes() {
    let _: klamm::StrBytes = any();
}
