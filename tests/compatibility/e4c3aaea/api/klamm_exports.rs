//! The additions to the `klamm` crate, with their signatures, fields, variants and traits.

use std::collections::BTreeMap;
use std::fmt::{Debug, Display};
use std::hash::Hash;
use std::path::PathBuf;
use std::str::FromStr;
use std::time::Duration;

use bytes::Bytes;

use super::{any, implements, into, payload};

fn pin_analysis() {
    let _: Vec<klamm::Finding> = any::<klamm::Analysis>().findings;
    let _: Vec<klamm::FiredFault> = any::<klamm::Analysis>().faults;
    let _: Option<String> = any::<klamm::Analysis>().incomplete;
    let _: Option<&klamm::Finding> = any::<&klamm::Analysis>().at_least(any::<klamm::Severity>()).next();
    let _: Option<&klamm::Finding> = any::<&klamm::Analysis>().breaking(any::<klamm::Guarantee>()).next();
    let _: Option<String> = any::<&klamm::Analysis>().violations(any::<&[klamm::FindingKind]>());
    let _: String = any::<&klamm::Analysis>().summary();
    implements!(klamm::Analysis: Clone + Debug + Display + Eq + PartialEq + Send + Sync);
}

fn pin_blocking_broker() {
    let _: Result<(), klamm::Error> = any::<&klamm::blocking::Broker<'_>>().silent_power_loss();
}

fn pin_blocking_cluster() {
    let _: Result<klamm::NodeId, klamm::Error> =
        any::<&klamm::blocking::Cluster>().fail_over(any::<&str>(), any::<i32>());
    let _: Result<(), klamm::Error> = any::<&mut klamm::blocking::Cluster>().reset();
    let _: Result<(), klamm::Error> = any::<&klamm::blocking::Cluster>().restore();
}

fn pin_blocking_controller() {
    let _: Result<(), klamm::Error> = any::<&klamm::blocking::Controller<'_>>().silent_power_loss();
}

async fn pin_broker() {
    let _: Result<(), klamm::Error> = any::<&klamm::Broker<'_>>().silent_power_loss().await;
}

fn pin_builder() {
    let _: klamm::Builder = any::<klamm::Builder>().legacy_behavior(into::<String>());
    let _: klamm::Builder = any::<klamm::Builder>().schema_registry();
    let _: klamm::Builder = any::<klamm::Builder>().schemas(into::<PathBuf>());
    let _: klamm::Builder = any::<klamm::Builder>().listener(into::<String>());
    let _: klamm::Exploration = any::<klamm::Builder>().explore();
}

fn pin_clock() {
    any::<&klamm::Clock<'_>>().advance_while(any::<Duration>(), |_: Duration| any::<bool>());
}

async fn pin_cluster() {
    let _: Result<BTreeMap<String, String>, klamm::Error> = any::<&klamm::Cluster>().default_client_config();
    let _: Option<String> = any::<&klamm::Cluster>().listener(any::<&str>());
    let _: Option<&str> = any::<&klamm::Cluster>().schema_registry_url();
    let _: u8 = any::<&klamm::Cluster>().inspect(|_: &klamm::World| any::<u8>());
    let _: Result<(), klamm::Error> = any::<&klamm::Cluster>().replay_fault(any::<&str>());
    let _: Result<klamm::NodeId, klamm::Error> =
        any::<&klamm::Cluster>().fail_over(any::<&str>(), any::<i32>()).await;
    let _: Result<klamm::Analysis, klamm::Error> = any::<&klamm::Cluster>().findings();
    any::<&klamm::Cluster>().clear_findings();
    any::<&klamm::Cluster>().assert_no_findings();
    any::<&klamm::Cluster>().assert_no_findings_except(any::<&[klamm::FindingKind]>());
    let _: Result<klamm::FaultHandle<'_>, klamm::Error> = any::<&klamm::Cluster>().lose_ack(any::<&str>());
    let _: Result<klamm::FaultHandle<'_>, klamm::Error> =
        any::<&klamm::Cluster>().reject_produce(any::<&str>(), any::<klamm::ErrorCode>());
    let _: Result<klamm::FaultHandle<'_>, klamm::Error> =
        any::<&klamm::Cluster>().lose_unreplicated_records(any::<&str>(), any::<i32>());
    let _: Result<klamm::FaultHandle<'_>, klamm::Error> =
        any::<&klamm::Cluster>().rebalance_mid_batch(any::<&str>());
    let _: Result<(), klamm::Error> = any::<&klamm::Cluster>().redeliver(any::<&str>(), any::<u32>());
    let _: Result<(), klamm::Error> = any::<&klamm::Cluster>().time_out_transaction(any::<&str>());
    let _: Result<klamm::FaultHandle<'_>, klamm::Error> =
        any::<&klamm::Cluster>().time_out_next_transaction(any::<&str>());
    let _: Result<(), klamm::Error> = any::<&klamm::Cluster>().move_group_coordinator(any::<&str>());
    let _: Result<(), klamm::Error> = any::<&klamm::Cluster>().move_transaction_coordinator(any::<&str>());
    let _: Result<(), klamm::Error> =
        any::<&klamm::Cluster>().insert_tombstone(any::<&str>(), any::<i32>(), any::<Option<&str>>());
    let _: Result<(), klamm::Error> =
        any::<&klamm::Cluster>().insert_poison_pill(any::<&str>(), any::<i32>(), any::<Option<&str>>());
    let _: Result<(), klamm::Error> =
        any::<&klamm::Cluster>().restart_at_new_address(into::<klamm::BrokerId>());
    let _: Result<(), klamm::Error> = any::<&klamm::Cluster>().add_broker(any::<i32>());
    let _: Result<Vec<klamm::LogRecord>, klamm::Error> =
        any::<&klamm::Cluster>().records(any::<&str>(), any::<i32>());
    let _: Result<(), klamm::Error> = any::<&mut klamm::Cluster>().reset().await;
    let _: Result<(), klamm::Error> = any::<&klamm::Cluster>().restore().await;
    let _: Result<(), klamm::Error> = any::<&klamm::Cluster>().never_happened(any::<&klamm::TracePattern>());
}

async fn pin_controller() {
    let _: Result<(), klamm::Error> = any::<&klamm::Controller<'_>>().silent_power_loss().await;
}

fn pin_exploration() {
    let _: klamm::Exploration = any::<klamm::Exploration>().faults(into::<String>());
    let _: klamm::Exploration = any::<klamm::Exploration>().ignore_client(into::<String>());
    let _: Result<(), klamm::Error> = any::<klamm::Exploration>().run(|_: &klamm::blocking::Cluster| {});
    implements!(klamm::Exploration: Clone + Debug + Send + Sync);
}

fn pin_fault() {
    let _: String = any::<&klamm::Fault>().describe();
}

fn pin_fault_info() {
    let _: klamm::FaultId = any::<klamm::FaultInfo>().id;
    let _: klamm::FaultSpec = any::<klamm::FaultInfo>().spec;
    let _: bool = any::<klamm::FaultInfo>().armed;
    let _: u64 = any::<klamm::FaultInfo>().fired;
    let _: usize = any::<klamm::FaultInfo>().held;
    implements!(klamm::FaultInfo: Clone + Debug + Display + Eq + From<klamm::FaultStatus> + PartialEq + Send + Sync);
}

fn pin_fault_module() {
    let _: klamm::fault::Breakpoint = any::<klamm::vocabulary::Breakpoint>();
    let _: klamm::fault::Chance = any::<klamm::vocabulary::Chance>();
    let _: klamm::fault::ClusterFault = any::<klamm::vocabulary::ClusterFault>();
    let _: klamm::fault::DiskFault = any::<klamm::vocabulary::DiskFault>();
    let _: klamm::fault::DiskOperation = any::<klamm::vocabulary::DiskOperation>();
    let _: klamm::fault::DiskScope = any::<klamm::vocabulary::DiskScope>();
    let _: klamm::fault::Fault = any::<klamm::vocabulary::Fault>();
    let _: klamm::fault::FaultError = any::<klamm::vocabulary::FaultError>();
    let _: klamm::fault::FaultId = any::<klamm::vocabulary::FaultId>();
    let _: klamm::fault::FaultStatus = any::<klamm::vocabulary::FaultStatus>();
    let _: klamm::fault::Link = any::<klamm::vocabulary::Link>();
    let _: klamm::fault::LogWork = any::<klamm::vocabulary::LogWork>();
    let _: klamm::fault::NetworkFault = any::<klamm::vocabulary::NetworkFault>();
    let _: klamm::fault::NodeFault = any::<klamm::vocabulary::NodeFault>();
    let _: klamm::fault::Peer = any::<klamm::vocabulary::Peer>();
    let _: klamm::fault::RequestAction = any::<klamm::vocabulary::RequestAction>();
    let _: klamm::fault::RequestFault = any::<klamm::vocabulary::RequestFault>();
    let _: klamm::fault::RequestMatch = any::<klamm::vocabulary::RequestMatch>();
    let _: klamm::fault::RequestOrigin = any::<klamm::vocabulary::RequestOrigin>();
    let _: klamm::fault::WrongCertificate = any::<klamm::vocabulary::WrongCertificate>();
    let _: klamm::fault::PowerLossPolicy = any::<klamm::vocabulary::Keep>();
    let _: klamm::fault::DiskLocation = any::<klamm::vocabulary::Place>();
    let _: klamm::fault::MessageFilter = any::<klamm::vocabulary::Messages>();
    let _: klamm::fault::CutMode = any::<klamm::vocabulary::Fate>();
    let _: klamm::fault::FaultInfo = any::<klamm::FaultInfo>();
    let _: klamm::fault::FaultSpec = any::<klamm::FaultSpec>();
    let _: klamm::fault::ArmedBreakpoint<'_> = any::<klamm::ArmedBreakpoint<'_>>();
    let _: klamm::fault::BreakpointBuilder<'_> = any::<klamm::BreakpointBuilder<'_>>();
    let _: klamm::fault::FaultHandle<'_> = any::<klamm::FaultHandle<'_>>();
    let _: klamm::fault::Faults<'_> = any::<klamm::Faults<'_>>();
    let _: klamm::fault::Network<'_> = any::<klamm::Network<'_>>();
    let _: klamm::fault::Node<'_> = any::<klamm::Node<'_>>();
    let _: klamm::fault::RequestRule<'_> = any::<klamm::RequestRule<'_>>();
    let _: klamm::fault::SchemaRegistryRule<'_> = any::<klamm::SchemaRegistryRule<'_>>();
}

fn pin_fault_spec() {
    let _: klamm::FaultSpec = klamm::FaultSpec::Basic(any::<klamm::Fault>());
    let _: klamm::TopicPartition = payload!(klamm::FaultSpec::LoseUnreplicatedRecords, partition);
    let _: klamm::fault::Trigger = payload!(klamm::FaultSpec::LoseUnreplicatedRecords, on);
    let _: klamm::StrBytes = payload!(klamm::FaultSpec::RebalanceMidBatch, group);
    let _: klamm::fault::Trigger = payload!(klamm::FaultSpec::RebalanceMidBatch, on);
    let _: klamm::StrBytes = payload!(klamm::FaultSpec::TimeOutNextTransaction, transactional_id);
    let _: klamm::fault::Trigger = payload!(klamm::FaultSpec::TimeOutNextTransaction, on);
    let _: klamm::StrBytes = payload!(klamm::FaultSpec::TimeOutTransaction, transactional_id);
    let _: klamm::StrBytes = payload!(klamm::FaultSpec::Redeliver, group);
    let _: u32 = payload!(klamm::FaultSpec::Redeliver, records);
    let _: klamm::TopicPartition = payload!(klamm::FaultSpec::InsertRecord, partition);
    let _: Option<Bytes> = payload!(klamm::FaultSpec::InsertRecord, key);
    let _: Option<Bytes> = payload!(klamm::FaultSpec::InsertRecord, value);
    let _: klamm::NodeId = payload!(klamm::FaultSpec::RestartAtNewAddress, node);
    let _: Option<_> = payload!(klamm::FaultSpec::RestartAtNewAddress, address);
    let _: klamm::NodeId = payload!(klamm::FaultSpec::AddBroker, node);
    let _: Option<klamm::StrBytes> = payload!(klamm::FaultSpec::AddBroker, rack);
    let _: Option<_> = payload!(klamm::FaultSpec::AddBroker, address);
    let _: klamm::FaultSpec = klamm::FaultSpec::SchemaRegistry(any::<klamm::fault::SchemaRegistryFault>());
    let _: klamm::FaultSpec = klamm::FaultSpec::lose_ack(into::<klamm::StrBytes>());
    let _: klamm::FaultSpec =
        klamm::FaultSpec::reject_produce(into::<klamm::StrBytes>(), any::<klamm::ErrorCode>());
    let _: klamm::FaultSpec = klamm::FaultSpec::lose_unreplicated_records(any::<klamm::TopicPartition>());
    let _: klamm::FaultSpec = klamm::FaultSpec::rebalance_mid_batch(into::<klamm::StrBytes>());
    let _: klamm::FaultSpec = klamm::FaultSpec::time_out_next_transaction(into::<klamm::StrBytes>());
    let _: klamm::FaultSpec = klamm::FaultSpec::time_out_transaction(into::<klamm::StrBytes>());
    let _: klamm::FaultSpec = klamm::FaultSpec::redeliver(into::<klamm::StrBytes>(), any::<u32>());
    let _: klamm::FaultSpec =
        klamm::FaultSpec::insert_tombstone(any::<klamm::TopicPartition>(), any::<Option<Bytes>>());
    let _: klamm::FaultSpec =
        klamm::FaultSpec::insert_poison_pill(any::<klamm::TopicPartition>(), any::<Option<Bytes>>());
    let _: klamm::FaultSpec = klamm::FaultSpec::restart_at_new_address(any::<klamm::NodeId>());
    let _: klamm::FaultSpec =
        klamm::FaultSpec::add_broker(any::<klamm::NodeId>(), any::<Option<klamm::StrBytes>>());
    let _: klamm::FaultSpec = any::<klamm::FaultSpec>().client_id(into::<klamm::StrBytes>());
    let _: klamm::FaultSpec = any::<klamm::FaultSpec>().nth(any::<u32>());
    let _: Option<&klamm::Fault> = any::<&klamm::FaultSpec>().as_basic();
    let _: Option<&klamm::fault::Trigger> = any::<&klamm::FaultSpec>().trigger();
    let _: String = any::<&klamm::FaultSpec>().describe();
    implements!(klamm::FaultSpec: Clone + Debug + Display + Eq + From<klamm::Fault> + From<klamm::fault::RequestFault> + PartialEq + Send + Sync);
}

fn pin_faults() {
    let _: klamm::SchemaRegistryRule<'_> = any::<klamm::Faults<'_>>().on_schema_registry();
    let _: Result<klamm::FaultHandle<'_>, klamm::Error> =
        any::<klamm::Faults<'_>>().inject_spec(any::<klamm::FaultSpec>());
    let _: Vec<klamm::FaultInfo> = any::<klamm::Faults<'_>>().infos();
    let _: Vec<klamm::FaultStatus> = any::<klamm::Faults<'_>>().unfired();
}

fn pin_finding() {
    let _: klamm::FindingKind = any::<klamm::Finding>().kind;
    let _: klamm::Severity = any::<klamm::Finding>().severity;
    let _: Option<klamm::Guarantee> = any::<klamm::Finding>().breaks;
    let _: Option<String> = any::<klamm::Finding>().client;
    let _: Option<String> = any::<klamm::Finding>().group;
    let _: Option<String> = any::<klamm::Finding>().transactional_id;
    let _: Option<String> = any::<klamm::Finding>().topic;
    let _: Option<i32> = any::<klamm::Finding>().partition;
    let _: Vec<i64> = any::<klamm::Finding>().offsets;
    let _: u64 = any::<klamm::Finding>().count;
    let _: i64 = any::<klamm::Finding>().at_ms;
    let _: u64 = any::<klamm::Finding>().event;
    let _: Option<String> = any::<klamm::Finding>().record;
    let _: String = any::<klamm::Finding>().message;
    let _: Option<String> = any::<klamm::Finding>().cause;
    let _: Option<klamm::FiredFault> = any::<klamm::Finding>().fault;
    let _: String = any::<klamm::Finding>().fix;
    implements!(klamm::Finding: Clone + Debug + Display + Eq + PartialEq + Send + Sync);
}

fn pin_finding_kind() {
    let _: klamm::FindingKind = klamm::FindingKind::RecordLost;
    let _: klamm::FindingKind = klamm::FindingKind::RecordDuplicated;
    let _: klamm::FindingKind = klamm::FindingKind::RecordsReordered;
    let _: klamm::FindingKind = klamm::FindingKind::RecordNotRetried;
    let _: klamm::FindingKind = klamm::FindingKind::RecordsRedelivered;
    let _: klamm::FindingKind = klamm::FindingKind::RecordsSkipped;
    let _: klamm::FindingKind = klamm::FindingKind::CommitRejected;
    let _: klamm::FindingKind = klamm::FindingKind::MemberEvicted;
    let _: klamm::FindingKind = klamm::FindingKind::LagLeft;
    let _: klamm::FindingKind = klamm::FindingKind::ConsumerStuck;
    let _: klamm::FindingKind = klamm::FindingKind::TransactionLeftOpen;
    let _: klamm::FindingKind = klamm::FindingKind::ProducerFenced;
    let _: klamm::FindingKind = klamm::FindingKind::AbortedRecordsRead;
    let _: klamm::FindingKind = klamm::FindingKind::WeakAcks;
    let _: klamm::FindingKind = klamm::FindingKind::NoIdempotence;
    let _: &'static [klamm::FindingKind] = klamm::FindingKind::ALL;
    let _: &'static str = any::<klamm::FindingKind>().name();
    implements!(klamm::FindingKind: Clone + Copy + Debug + Display + Eq + FromStr + Hash + Ord + Send + Sync);
}

fn pin_fired_fault() {
    let _: Option<u32> = any::<klamm::FiredFault>().id;
    let _: String = any::<klamm::FiredFault>().description;
    let _: u64 = any::<klamm::FiredFault>().fired;
    let _: i64 = any::<klamm::FiredFault>().at_ms;
    let _: u64 = any::<klamm::FiredFault>().event;
    implements!(klamm::FiredFault: Clone + Debug + Display + Eq + PartialEq + Send + Sync);
}

fn pin_guarantee() {
    match any::<klamm::Guarantee>() {
        klamm::Guarantee::AtLeastOnce => {}
        klamm::Guarantee::ExactlyOnce => {}
    }
    let _: &'static [klamm::Guarantee] = klamm::Guarantee::ALL;
    let _: &'static str = any::<klamm::Guarantee>().name();
    implements!(klamm::Guarantee: Clone + Copy + Debug + Display + Eq + FromStr + Hash + Ord + Send + Sync);
}

fn pin_log_record() {
    let _: i64 = any::<klamm::LogRecord>().offset;
    let _: i32 = any::<klamm::LogRecord>().leader_epoch;
    let _: bool = any::<klamm::LogRecord>().control;
    let _: Option<Bytes> = any::<klamm::LogRecord>().key;
    let _: Option<Bytes> = any::<klamm::LogRecord>().value;
    let _: i64 = any::<klamm::LogRecord>().timestamp;
    let _: bool = any::<klamm::LogRecord>().is_log_append_time;
    let _: Vec<klamm::RecordHeader> = any::<klamm::LogRecord>().headers;
    implements!(klamm::LogRecord: Clone + Debug + Eq + Send + Sync);
}

fn pin_network_fault() {
    let _: klamm::fault::NetworkFault = klamm::fault::NetworkFault::silence(any::<klamm::NodeId>());
}

fn pin_node() {
    let _: Result<(), klamm::Error> = any::<klamm::Node<'_>>().silent_power_loss();
}

fn pin_partition_status() {
    let _: Option<klamm::NodeId> = any::<&klamm::PartitionStatus>().new_leader(any::<klamm::NodeId>());
}

fn pin_record_header() {
    let _: String = any::<klamm::RecordHeader>().key;
    let _: Option<Bytes> = any::<klamm::RecordHeader>().value;
    implements!(klamm::RecordHeader: Clone + Debug + Eq + Send + Sync);
}

fn pin_request_rule() {
    let _: Result<klamm::FaultHandle<'_>, klamm::Error> =
        any::<klamm::RequestRule<'_>>().delay_response(any::<Duration>());
    let _: Result<klamm::FaultHandle<'_>, klamm::Error> = any::<klamm::RequestRule<'_>>().drop_response();
    let _: Result<klamm::FaultHandle<'_>, klamm::Error> = any::<klamm::RequestRule<'_>>().hold_response();
    let _: Result<klamm::FaultHandle<'_>, klamm::Error> =
        any::<klamm::RequestRule<'_>>().truncate_response(any::<u32>());
    let _: Result<klamm::FaultHandle<'_>, klamm::Error> =
        any::<klamm::RequestRule<'_>>().corrupt_response(any::<u32>());
}

fn pin_sasl_module() {
    let _: klamm::sasl::Asked = any::<klamm::login::Asked>();
    let _: klamm::sasl::Credentials = any::<klamm::login::Credentials>();
    let _: klamm::sasl::Login = any::<klamm::login::Login>();
    let _: klamm::sasl::Mechanism = any::<klamm::login::Mechanism>();
    let _: klamm::sasl::Progress = any::<klamm::login::Progress>();
    let _ = klamm::sasl::renew_after;
}

fn pin_schema_registry_action() {
    let _: klamm::fault::SchemaRegistryAction = klamm::fault::SchemaRegistryAction::Down;
    let _: klamm::fault::SchemaRegistryAction = klamm::fault::SchemaRegistryAction::Delay(any::<Duration>());
    let _: klamm::fault::SchemaRegistryAction = klamm::fault::SchemaRegistryAction::Status(any::<u16>());
    implements!(klamm::fault::SchemaRegistryAction: Clone + Copy + Debug + Eq + PartialEq + Send + Sync);
}

fn pin_schema_registry_fault() {
    let _: klamm::fault::SchemaRegistryMatch = any::<klamm::fault::SchemaRegistryFault>().on;
    let _: klamm::fault::SchemaRegistryAction = any::<klamm::fault::SchemaRegistryFault>().action;
    let _: Option<&'static str> = any::<&klamm::fault::SchemaRegistryFault>().validate();
    implements!(klamm::fault::SchemaRegistryFault: Clone + Debug + Display + Eq + PartialEq + Send + Sync);
}

fn pin_schema_registry_match() {
    let _: Option<klamm::StrBytes> = any::<klamm::fault::SchemaRegistryMatch>().method;
    let _: Option<klamm::StrBytes> = any::<klamm::fault::SchemaRegistryMatch>().path;
    let _: Option<klamm::StrBytes> = any::<klamm::fault::SchemaRegistryMatch>().user;
    let _: u32 = any::<klamm::fault::SchemaRegistryMatch>().skip;
    let _: Option<u32> = any::<klamm::fault::SchemaRegistryMatch>().count;
    let _: klamm::fault::SchemaRegistryFault =
        any::<klamm::fault::SchemaRegistryMatch>().then(any::<klamm::fault::SchemaRegistryAction>());
    implements!(klamm::fault::SchemaRegistryMatch: Clone + Debug + Default + Display + Eq + PartialEq + Send + Sync);
}

fn pin_schema_registry_rule() {
    let _: klamm::SchemaRegistryRule<'_> = any::<klamm::SchemaRegistryRule<'_>>().method(any::<&str>());
    let _: klamm::SchemaRegistryRule<'_> = any::<klamm::SchemaRegistryRule<'_>>().path(any::<&str>());
    let _: klamm::SchemaRegistryRule<'_> = any::<klamm::SchemaRegistryRule<'_>>().user(any::<&str>());
    let _: klamm::SchemaRegistryRule<'_> = any::<klamm::SchemaRegistryRule<'_>>().nth(any::<u32>());
    let _: klamm::SchemaRegistryRule<'_> = any::<klamm::SchemaRegistryRule<'_>>().skip(any::<u32>());
    let _: klamm::SchemaRegistryRule<'_> = any::<klamm::SchemaRegistryRule<'_>>().first(any::<u32>());
    let _: Result<klamm::FaultHandle<'_>, klamm::Error> = any::<klamm::SchemaRegistryRule<'_>>().down();
    let _: Result<klamm::FaultHandle<'_>, klamm::Error> =
        any::<klamm::SchemaRegistryRule<'_>>().delay(any::<Duration>());
    let _: Result<klamm::FaultHandle<'_>, klamm::Error> =
        any::<klamm::SchemaRegistryRule<'_>>().status(any::<u16>());
    implements!(klamm::SchemaRegistryRule<'_>: Clone + Debug + Send + Sync);
}

fn pin_severity() {
    match any::<klamm::Severity>() {
        klamm::Severity::Note => {}
        klamm::Severity::Warning => {}
        klamm::Severity::Error => {}
    }
    let _: &'static [klamm::Severity] = klamm::Severity::ALL;
    let _: &'static str = any::<klamm::Severity>().name();
    implements!(klamm::Severity: Clone + Copy + Debug + Display + Eq + FromStr + Hash + Ord + Send + Sync);
}

fn pin_standard_type_names() {
    let _: klamm::ClientTraceEvent = any::<klamm::ClientDid>();
    let _: klamm::BreakpointKind = any::<klamm::PausePoint>();
    let _: klamm::DiskLocation = any::<klamm::Place>();
    let _: klamm::MessageFilter = any::<klamm::Messages>();
    let _: klamm::PowerLossPolicy = any::<klamm::Keep>();
    let _: klamm::ForkError = any::<klamm::CannotFork>();
    let _: klamm::ResponseCorruption = any::<klamm::Damage>();
    let _: klamm::Livelock = any::<klamm::Stall>();
}

fn pin_trace() {
    let _: Option<klamm::EventId> = any::<&klamm::Trace>().outage(any::<klamm::NodeId>());
}

fn pin_trigger() {
    let _: Option<klamm::StrBytes> = any::<klamm::fault::Trigger>().client_id;
    let _: u32 = any::<klamm::fault::Trigger>().nth;
    implements!(klamm::fault::Trigger: Clone + Debug + Eq + PartialEq + Send + Sync);
}

fn pin_world() {
    let _: Option<Vec<klamm::LogRecord>> = any::<&klamm::World>().records(
        any::<klamm::NodeId>(),
        any::<&str>(),
        any::<i32>(),
        any::<i64>(),
        any::<usize>(),
    );
    let _: Option<Result<Vec<Bytes>, _>> = any::<&klamm::World>().batches(
        any::<klamm::NodeId>(),
        any::<(&str, i32)>(),
        any::<i64>(),
        any::<usize>(),
    );
    let _: Result<(klamm::TopicPartition, klamm::NodeId), klamm::FaultError> =
        any::<&klamm::World>().group_coordinator_move(any::<&str>());
    let _: Result<(klamm::TopicPartition, klamm::NodeId), klamm::FaultError> =
        any::<&klamm::World>().transaction_coordinator_move(any::<&str>());
    let _: Result<klamm::NodeId, klamm::FaultError> =
        any::<&klamm::World>().check_fail_over(any::<&klamm::TopicPartition>());
    let _: Result<klamm::FaultId, klamm::FaultError> = any::<&mut klamm::World>().inject_spec(
        any::<klamm::Timestamp>(),
        any::<klamm::FaultSpec>(),
        any::<&mut Vec<klamm::Output>>(),
    );
    let _: Vec<klamm::FaultInfo> = any::<&klamm::World>().fault_infos();
    let _: Option<klamm::FaultInfo> = any::<&klamm::World>().fault_info(any::<klamm::FaultId>());
    let _: Vec<klamm::FaultStatus> = any::<&klamm::World>().unfired_faults();
    let _: Option<klamm::FaultId> = any::<&klamm::World>().silencing_fault(any::<klamm::NodeId>());
    let _: Result<(), klamm::FaultError> = any::<&klamm::World>().check_spec(any::<&klamm::FaultSpec>());
    let _: bool = any::<&klamm::World>().has_schema_registry();
}
