//! The additions to the `klamm-process` crate, with their signatures, fields, variants and traits.

use std::collections::BTreeMap;
use std::ffi::OsString;
use std::fmt::{Debug, Display};
use std::hash::Hash;
use std::path::PathBuf;
use std::time::Duration;

use super::{any, implements, into};

fn pin_analysis() {
    let _: Vec<klamm_process::Finding> = any::<klamm_process::Analysis>().findings;
    let _: Vec<klamm_process::FiredFault> = any::<klamm_process::Analysis>().faults;
    let _: Option<String> = any::<klamm_process::Analysis>().incomplete;
    let _: Option<&klamm_process::Finding> =
        any::<&klamm_process::Analysis>().at_least(any::<klamm_process::Severity>()).next();
    let _: Option<&klamm_process::Finding> =
        any::<&klamm_process::Analysis>().breaking(any::<klamm_process::Guarantee>()).next();
    implements!(klamm_process::Analysis: Clone + Debug + Display + Eq + PartialEq + Send + Sync);
}

fn pin_blocking_broker() {
    let _: Result<(), klamm_process::Error> =
        any::<&klamm_process::blocking::Broker<'_>>().silent_power_loss();
}

fn pin_blocking_cluster() {
    let _: Result<klamm_process::NodeId, klamm_process::Error> =
        any::<&klamm_process::blocking::Cluster>().fail_over(any::<&str>(), any::<i32>());
    let _: Result<(), klamm_process::Error> = any::<&mut klamm_process::blocking::Cluster>().reset();
    let _: Result<(), klamm_process::Error> = any::<&klamm_process::blocking::Cluster>().restore();
}

fn pin_blocking_controller() {
    let _: Result<(), klamm_process::Error> =
        any::<&klamm_process::blocking::Controller<'_>>().silent_power_loss();
}

async fn pin_broker() {
    let _: Result<(), klamm_process::Error> = any::<&klamm_process::Broker<'_>>().silent_power_loss().await;
}

fn pin_builder() {
    let _: klamm_process::Builder = any::<klamm_process::Builder>().compose(into::<PathBuf>());
    let _: klamm_process::Builder = any::<klamm_process::Builder>().published_ports();
    let _: klamm_process::Builder = any::<klamm_process::Builder>().listener(into::<String>());
    let _: klamm_process::Builder = any::<klamm_process::Builder>().arg(into::<OsString>());
    let _: klamm_process::Builder = any::<klamm_process::Builder>().legacy_behavior(into::<String>());
    let _: klamm_process::Builder = any::<klamm_process::Builder>().schema_registry();
    let _: klamm_process::Builder = any::<klamm_process::Builder>().schemas(into::<PathBuf>());
}

async fn pin_cluster() {
    let _: Option<String> = any::<&klamm_process::Cluster>().listener(any::<&str>());
    let _: Option<&str> = any::<&klamm_process::Cluster>().schema_registry_url();
    let _: Result<BTreeMap<String, String>, klamm_process::Error> =
        any::<&klamm_process::Cluster>().default_client_config();
    let _: Result<klamm_process::NodeId, klamm_process::Error> =
        any::<&klamm_process::Cluster>().fail_over(any::<&str>(), any::<i32>()).await;
    let _: Result<klamm_process::Analysis, klamm_process::Error> =
        any::<&klamm_process::Cluster>().findings();
    any::<&klamm_process::Cluster>().clear_findings();
    any::<&klamm_process::Cluster>().assert_no_findings();
    any::<&klamm_process::Cluster>().assert_no_findings_except(any::<&[klamm_process::FindingKind]>());
    let _: u8 = any::<&klamm_process::Cluster>().inspect(|_: &klamm_process::World| any::<u8>());
    let _: Result<klamm_process::FaultHandle<'_>, klamm_process::Error> =
        any::<&klamm_process::Cluster>().lose_ack(any::<&str>());
    let _: Result<klamm_process::FaultHandle<'_>, klamm_process::Error> =
        any::<&klamm_process::Cluster>().reject_produce(any::<&str>(), any::<klamm_process::ErrorCode>());
    let _: Result<klamm_process::FaultHandle<'_>, klamm_process::Error> =
        any::<&klamm_process::Cluster>().lose_unreplicated_records(any::<&str>(), any::<i32>());
    let _: Result<klamm_process::FaultHandle<'_>, klamm_process::Error> =
        any::<&klamm_process::Cluster>().rebalance_mid_batch(any::<&str>());
    let _: Result<(), klamm_process::Error> =
        any::<&klamm_process::Cluster>().redeliver(any::<&str>(), any::<u32>());
    let _: Result<(), klamm_process::Error> =
        any::<&klamm_process::Cluster>().time_out_transaction(any::<&str>());
    let _: Result<klamm_process::FaultHandle<'_>, klamm_process::Error> =
        any::<&klamm_process::Cluster>().time_out_next_transaction(any::<&str>());
    let _: Result<(), klamm_process::Error> =
        any::<&klamm_process::Cluster>().move_group_coordinator(any::<&str>());
    let _: Result<(), klamm_process::Error> =
        any::<&klamm_process::Cluster>().move_transaction_coordinator(any::<&str>());
    let _: Result<(), klamm_process::Error> =
        any::<&klamm_process::Cluster>().insert_tombstone(any::<&str>(), any::<i32>(), any::<Option<&str>>());
    let _: Result<(), klamm_process::Error> = any::<&klamm_process::Cluster>().insert_poison_pill(
        any::<&str>(),
        any::<i32>(),
        any::<Option<&str>>(),
    );
    let _: Result<(), klamm_process::Error> =
        any::<&klamm_process::Cluster>().restart_at_new_address(into::<klamm_process::BrokerId>());
    let _: Result<(), klamm_process::Error> = any::<&klamm_process::Cluster>().add_broker(any::<i32>());
    let _: Result<(), klamm_process::Error> = any::<&klamm_process::Cluster>().replay_fault(any::<&str>());
    let _: Result<(), klamm_process::Error> = any::<&mut klamm_process::Cluster>().reset().await;
    let _: Result<(), klamm_process::Error> = any::<&klamm_process::Cluster>().restore().await;
}

async fn pin_controller() {
    let _: Result<(), klamm_process::Error> =
        any::<&klamm_process::Controller<'_>>().silent_power_loss().await;
}

fn pin_faults() {
    let _: klamm_process::SchemaRegistryRule<'_> = any::<klamm_process::Faults<'_>>().on_schema_registry();
    let _: Vec<klamm_process::FaultStatus> = any::<klamm_process::Faults<'_>>().unfired();
}

fn pin_finding() {
    let _: klamm_process::FindingKind = any::<klamm_process::Finding>().kind;
    let _: klamm_process::Severity = any::<klamm_process::Finding>().severity;
    let _: Option<klamm_process::Guarantee> = any::<klamm_process::Finding>().breaks;
    let _: Option<String> = any::<klamm_process::Finding>().client;
    let _: Option<String> = any::<klamm_process::Finding>().group;
    let _: Option<String> = any::<klamm_process::Finding>().transactional_id;
    let _: Option<String> = any::<klamm_process::Finding>().topic;
    let _: Option<i32> = any::<klamm_process::Finding>().partition;
    let _: Vec<i64> = any::<klamm_process::Finding>().offsets;
    let _: u64 = any::<klamm_process::Finding>().count;
    let _: i64 = any::<klamm_process::Finding>().at_ms;
    let _: u64 = any::<klamm_process::Finding>().event;
    let _: Option<String> = any::<klamm_process::Finding>().record;
    let _: String = any::<klamm_process::Finding>().message;
    let _: Option<String> = any::<klamm_process::Finding>().cause;
    let _: Option<klamm_process::FiredFault> = any::<klamm_process::Finding>().fault;
    let _: String = any::<klamm_process::Finding>().fix;
    implements!(klamm_process::Finding: Clone + Debug + Eq + PartialEq + Send + Sync);
}

fn pin_finding_kind() {
    let _: klamm_process::FindingKind = klamm_process::FindingKind::RecordLost;
    let _: klamm_process::FindingKind = klamm_process::FindingKind::RecordDuplicated;
    let _: klamm_process::FindingKind = klamm_process::FindingKind::RecordsReordered;
    let _: klamm_process::FindingKind = klamm_process::FindingKind::RecordNotRetried;
    let _: klamm_process::FindingKind = klamm_process::FindingKind::RecordsRedelivered;
    let _: klamm_process::FindingKind = klamm_process::FindingKind::RecordsSkipped;
    let _: klamm_process::FindingKind = klamm_process::FindingKind::CommitRejected;
    let _: klamm_process::FindingKind = klamm_process::FindingKind::MemberEvicted;
    let _: klamm_process::FindingKind = klamm_process::FindingKind::LagLeft;
    let _: klamm_process::FindingKind = klamm_process::FindingKind::ConsumerStuck;
    let _: klamm_process::FindingKind = klamm_process::FindingKind::TransactionLeftOpen;
    let _: klamm_process::FindingKind = klamm_process::FindingKind::ProducerFenced;
    let _: klamm_process::FindingKind = klamm_process::FindingKind::AbortedRecordsRead;
    let _: klamm_process::FindingKind = klamm_process::FindingKind::WeakAcks;
    let _: klamm_process::FindingKind = klamm_process::FindingKind::NoIdempotence;
    let _: &'static [klamm_process::FindingKind] = klamm_process::FindingKind::ALL;
    let _: &'static str = any::<klamm_process::FindingKind>().name();
    implements!(klamm_process::FindingKind: Clone + Copy + Debug + Display + Eq + Hash + Ord + Send + Sync);
}

fn pin_fired_fault() {
    let _: Option<u32> = any::<klamm_process::FiredFault>().id;
    let _: String = any::<klamm_process::FiredFault>().description;
    let _: u64 = any::<klamm_process::FiredFault>().fired;
    let _: i64 = any::<klamm_process::FiredFault>().at_ms;
    let _: u64 = any::<klamm_process::FiredFault>().event;
    implements!(klamm_process::FiredFault: Clone + Debug + Eq + PartialEq + Send + Sync);
}

fn pin_guarantee() {
    match any::<klamm_process::Guarantee>() {
        klamm_process::Guarantee::AtLeastOnce => {}
        klamm_process::Guarantee::ExactlyOnce => {}
    }
    let _: &'static [klamm_process::Guarantee] = klamm_process::Guarantee::ALL;
    let _: &'static str = any::<klamm_process::Guarantee>().name();
    implements!(klamm_process::Guarantee: Clone + Copy + Debug + Display + Eq + Hash + Ord + Send + Sync);
}

fn pin_log_record() {
    let _: klamm_process::LogRecord = any::<klamm_process::StoredRecord>();
}

fn pin_node() {
    let _: Result<(), klamm_process::Error> = any::<klamm_process::Node<'_>>().silent_power_loss();
}

fn pin_record_header() {
    let _: String = any::<klamm_process::RecordHeader>().key;
    let _: Option<Vec<u8>> = any::<klamm_process::RecordHeader>().value;
    implements!(klamm_process::RecordHeader: Clone + Debug + Eq + PartialEq + Send + Sync);
}

fn pin_request_rule() {
    let _: Result<klamm_process::FaultHandle<'_>, klamm_process::Error> =
        any::<klamm_process::RequestRule<'_>>().drop_response();
    let _: Result<klamm_process::FaultHandle<'_>, klamm_process::Error> =
        any::<klamm_process::RequestRule<'_>>().hold_response();
    let _: Result<klamm_process::FaultHandle<'_>, klamm_process::Error> =
        any::<klamm_process::RequestRule<'_>>().delay_response(any::<Duration>());
    let _: Result<klamm_process::FaultHandle<'_>, klamm_process::Error> =
        any::<klamm_process::RequestRule<'_>>().truncate_response(any::<u32>());
    let _: Result<klamm_process::FaultHandle<'_>, klamm_process::Error> =
        any::<klamm_process::RequestRule<'_>>().corrupt_response(any::<u32>());
}

fn pin_schema_registry_rule() {
    let _: klamm_process::SchemaRegistryRule<'_> =
        any::<klamm_process::SchemaRegistryRule<'_>>().method(any::<&str>());
    let _: klamm_process::SchemaRegistryRule<'_> =
        any::<klamm_process::SchemaRegistryRule<'_>>().path(any::<&str>());
    let _: klamm_process::SchemaRegistryRule<'_> =
        any::<klamm_process::SchemaRegistryRule<'_>>().user(any::<&str>());
    let _: klamm_process::SchemaRegistryRule<'_> =
        any::<klamm_process::SchemaRegistryRule<'_>>().nth(any::<u32>());
    let _: klamm_process::SchemaRegistryRule<'_> =
        any::<klamm_process::SchemaRegistryRule<'_>>().skip(any::<u32>());
    let _: klamm_process::SchemaRegistryRule<'_> =
        any::<klamm_process::SchemaRegistryRule<'_>>().first(any::<u32>());
    let _: klamm_process::SchemaRegistryRule<'_> =
        any::<klamm_process::SchemaRegistryRule<'_>>().may_not_fire();
    let _: Result<klamm_process::FaultHandle<'_>, klamm_process::Error> =
        any::<klamm_process::SchemaRegistryRule<'_>>().down();
    let _: Result<klamm_process::FaultHandle<'_>, klamm_process::Error> =
        any::<klamm_process::SchemaRegistryRule<'_>>().delay(any::<Duration>());
    let _: Result<klamm_process::FaultHandle<'_>, klamm_process::Error> =
        any::<klamm_process::SchemaRegistryRule<'_>>().status(any::<u16>());
    implements!(klamm_process::SchemaRegistryRule<'_>: Clone + Debug + Send + Sync);
}

fn pin_severity() {
    match any::<klamm_process::Severity>() {
        klamm_process::Severity::Note => {}
        klamm_process::Severity::Warning => {}
        klamm_process::Severity::Error => {}
    }
    let _: &'static [klamm_process::Severity] = klamm_process::Severity::ALL;
    let _: &'static str = any::<klamm_process::Severity>().name();
    implements!(klamm_process::Severity: Clone + Copy + Debug + Display + Eq + Hash + Ord + Send + Sync);
}

fn pin_stored_record() {
    let _: i64 = any::<klamm_process::StoredRecord>().timestamp;
    let _: bool = any::<klamm_process::StoredRecord>().is_log_append_time;
    let _: Vec<klamm_process::RecordHeader> = any::<klamm_process::StoredRecord>().headers;
}
