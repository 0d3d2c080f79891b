//! Fields and methods of the types that `klamm` returns but does not export.
//!
//! The types are inferred, so they can be renamed. Their members cannot.

use super::{any, first, like, payload};

fn pin_access_control_entry_record() {
    let value = any::<&klamm::Acl>().record(any());
    let _ = like(&value).id;
    let _: i8 = like(&value).resource_type;
    let _: klamm::StrBytes = like(&value).resource_name;
    let _: i8 = like(&value).pattern_type;
    let _: klamm::StrBytes = like(&value).principal;
    let _: klamm::StrBytes = like(&value).host;
    let _: i8 = like(&value).operation;
    let _: i8 = like(&value).permission_type;
}

fn pin_acknowledged() {
    let value = first(any::<klamm::ProducerReport>().acknowledged);
    let _: i32 = like(&value).partition;
    let _: i64 = like(&value).base_offset;
    let _: std::ops::Range<u64> = like(&value).values;
}

fn pin_address() {
    let value = payload!(klamm::Command::SetControllerAddress, address);
    let _: klamm::StrBytes = like(&value).host;
    let _: u16 = like(&value).port;
}

fn pin_client_series() {
    let value = first(first(any::<&klamm::World>().client_metrics(any::<klamm::NodeId>())));
    let _: String = like(&value).name;
    let _: Vec<(String, String)> = like(&value).whose;
    let _: Vec<(String, String)> = like(&value).labels;
    let _: f64 = like(&value).value;
    let _: bool = like(&value).counts;
}

fn pin_epoch_entry() {
    let value = first(any::<klamm::StoredLog>().epochs);
    let _: i32 = like(&value).epoch;
    let _: i64 = like(&value).start_offset;
}

fn pin_explanation() {
    let value = first(any::<&klamm::World>().why(any()));
    let _: Vec<_> = like(&value).reasons;
}

fn pin_flight() {
    let value = first(any::<&mut klamm::World>().take_flights());
    let _: klamm::Timestamp = like(&value).sent;
    let _: Result<klamm::Timestamp, klamm::vocabulary::Fate> = like(&value).arrives;
    let _: klamm::NodeId = like(&value).from;
    let _: klamm::NodeId = like(&value).to;
    let _ = like(&value).says;
    let _: &'static str = like(&value).api;
    let _: Option<klamm::StrBytes> = like(&value).client;
}

fn pin_flush_job() {
    let value = first(any::<&mut klamm::World>().take_flush_jobs()).1;
    let _ = like(&value).id;
    let _: Option<u64> = like(&value).writes;
    let _ = like(&value).run();
}

fn pin_flush_outcome() {
    let value = payload!(klamm::Input::Flushed, outcome);
    let _ = like(&value).id;
    let _: Result<(), _> = like(&value).result;
}

fn pin_measured() {
    let value = first(any::<&klamm::World>().all_metrics()).1;
    let _: f64 = like(&value).value;
    let _: Vec<(Option<klamm::NodeId>, _)> = like(&value).series;
}

fn pin_metadata_image() {
    let value = like(first(any::<&klamm::World>().metadata()));
    let _ = like(&value).provenance;
    let _: std::sync::Arc<_> = like(&value).features;
    let _: std::sync::Arc<_> = like(&value).cluster;
    let _: std::sync::Arc<_> = like(&value).controllers;
    let _: std::sync::Arc<_> = like(&value).topics;
    let _: std::sync::Arc<_> = like(&value).configs;
    let _: std::sync::Arc<_> = like(&value).acls;
    let _: std::sync::Arc<_> = like(&value).client_quotas;
    let _: std::sync::Arc<_> = like(&value).scram;
    let _: std::sync::Arc<_> = like(&value).tokens;
    let _: std::sync::Arc<_> = like(&value).quorum;
    let _ = like(&value).producer_ids;
    let _: Result<(), _> = like(&value).apply(any(), any());
    let _: Result<(), _> = like(&value).apply_control(any());
}

fn pin_metric() {
    let value = like(first(any::<&klamm::World>().all_metrics()).0);
    let _: &'static str = like(&value).domain;
    let _: &'static str = like(&value).kind;
    let _: &'static str = like(&value).name;
    let _ = like(&value).shape;
    let _: &'static str = like(&value).doc;
    let _: String = like(&value).exposed();
    let _: bool = like(&value).counts();
}

fn pin_partition_registration() {
    let value = first(any::<klamm::PartitionSnapshot>().registration);
    let _: Vec<klamm::NodeId> = like(&value).replicas;
    let _: Vec<_> = like(&value).directories;
    let _: Vec<klamm::NodeId> = like(&value).isr;
    let _: Vec<klamm::NodeId> = like(&value).elr;
    let _: Vec<klamm::NodeId> = like(&value).last_known_elr;
    let _: Vec<klamm::NodeId> = like(&value).removing_replicas;
    let _: Vec<klamm::NodeId> = like(&value).adding_replicas;
    let _: klamm::NodeId = like(&value).leader;
    let _: i32 = like(&value).leader_epoch;
    let _: i32 = like(&value).partition_epoch;
    let _: klamm::LeaderRecoveryState = like(&value).leader_recovery_state;
    let _: bool = like(&value).has_replica(any::<klamm::NodeId>());
    let _: bool = like(&value).has_leader();
    let _: klamm::NodeId = like(&value).preferred_replica();
    let _: bool = like(&value).is_reassigning();
    let _: Option<_> = like(&value).directory(any::<klamm::NodeId>());
    let _: Result<_, _> = like(&value).merge(any());
}

fn pin_principal() {
    let value = payload!(klamm::TraceKind::ClientLoggedIn, principal);
    let _: klamm::StrBytes = like(&value).kind;
    let _: klamm::StrBytes = like(&value).name;
    let _: bool = like(&value).by_token;
}

fn pin_request_kind() {
    let value = any::<klamm::ClientRequest>().request;
    let _: Result<(), _> = like(&value).encode(any(), any::<i16>());
}

fn pin_scram_mechanism() {
    let value = payload!(klamm::login::Mechanism::Scram, 0);
    let _: &'static str = like(&value).name();
    let _: i8 = like(&value).id();
    let _: Vec<u8> = like(&value).hmac(any::<&[u8]>(), any::<&[u8]>());
    let _: Vec<u8> = like(&value).hash(any::<&[u8]>());
    let _: Vec<u8> = like(&value).salt(any::<&str>(), any::<&[u8]>(), any::<i32>());
    let _ = like(&value).upsertion(any::<&str>(), any::<&str>(), any::<&[u8]>());
    let _: (Vec<u8>, Vec<u8>) = like(&value).prove(any::<&[u8]>(), any::<&str>());
    let _ = like(&value).credential(any::<&[u8]>(), any::<bytes::Bytes>(), any::<i32>());
}

fn pin_seen_record() {
    let value = first(like(first(any::<klamm::ConsumerReport>().records.values())));
    let _: i64 = like(&value).offset;
    let _: u32 = like(&value).producer;
    let _: u64 = like(&value).number;
}

fn pin_series() {
    let value = first(any::<&klamm::World>().exporter_metrics());
    let _: &'static _ = like(&value).metric;
    let _: Vec<(&'static str, String)> = like(&value).tags;
    let _ = like(&value).value;
}

fn pin_source() {
    let value = payload!(klamm::Input::Connect, host);
    let _: klamm::StrBytes = like(&value).host;
    let _: Option<u16> = like(&value).port;
}

fn pin_world_settings() {
    let value = like(any::<&klamm::World>().settings());
    let _: u64 = like(&value).seed;
    let _: Option<klamm::StrBytes> = like(&value).cluster_id;
    let _: Vec<_> = like(&value).brokers;
    let _: Vec<klamm::NodeId> = like(&value).controllers;
    let _ = like(&value).controller_addresses;
    let _ = like(&value).listeners;
    let _: bool = like(&value).own_certificates;
    let _ = like(&value).config;
    let _ = like(&value).kafka_version;
    let _ = like(&value).eras;
    let _: klamm::LinkSettings = like(&value).link;
    let _ = like(&value).wall_epoch;
    let _: usize = like(&value).trace_capacity;
    let _: usize = like(&value).client_history;
    let _: bool = like(&value).deferred_flush;
    let _: u64 = like(&value).step_budget;
    let _: String = like(&value).bootstrap_controllers();
    let _ = like(&value).of_release(any());
}
