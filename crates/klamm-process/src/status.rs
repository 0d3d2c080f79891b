//! Reads the status types from the control API's responses.

use klamm_types::StrBytes;
use klamm_types::state::{
    DecodedRecord, GroupState, GroupStatus, GroupType, GroupView, LeaderRecoveryState, LogRecord, NodeRole,
    NodeState, NodeStatus, PartitionStatus, RecordHeader, ReplicaStatus,
};
use tinyjson::JsonValue;

use crate::fault::{AppliedFault, FaultId, FaultStatus, SentRequest};
use crate::json::{Json, collect_map};
use crate::{NodeId, TopicPartition, base64};

/// The name of a group type or state that a later release has added.
const UNKNOWN: &str = "Unknown";

pub(crate) fn node_id(value: &JsonValue) -> Option<NodeId> {
    value.integer().map(NodeId)
}

pub(crate) fn topic_partition(value: &JsonValue) -> TopicPartition {
    TopicPartition::new(value.at("topic").string_or_empty(), value.at("partition").int_or_minus_one())
}

/// Returns an offset, or -1 if it is missing.
fn offset(value: &JsonValue) -> i64 {
    value.number().unwrap_or(-1)
}

pub(crate) fn node(value: &JsonValue) -> NodeStatus {
    NodeStatus {
        node: NodeId(value.at("id").int_or_minus_one()),
        role: if value.at("role").as_text() == Some("controller") {
            NodeRole::Controller
        } else {
            NodeRole::Broker
        },
        up: value.at("up").is_true(),
        ready: value.at("ready").is_true(),
        state: match value.at("state").as_text() {
            Some("down") => NodeState::Down,
            Some("paused") => NodeState::Paused,
            Some("waiting") => NodeState::Waiting,
            Some("up") => NodeState::Up,
            _ => NodeState::NotReady,
        },
        incarnation: value.at("incarnation").integer().unwrap_or_default(),
    }
}

pub(crate) fn partition(value: &JsonValue) -> PartitionStatus {
    let nodes = |name| value.at(name).elements().iter().filter_map(node_id).collect();
    let log = |log: &JsonValue| Some((node_id(log.at("broker"))?, replica(log)));
    PartitionStatus {
        leader: node_id(value.at("leader")),
        leader_epoch: value.at("leader_epoch").int_or_minus_one(),
        partition_epoch: value.at("partition_epoch").int_or_minus_one(),
        replicas: nodes("replicas"),
        isr: nodes("isr"),
        elr: nodes("elr"),
        last_known_elr: nodes("last_known_elr"),
        adding_replicas: nodes("adding_replicas"),
        removing_replicas: nodes("removing_replicas"),
        leader_recovery_state: if value.at("recovering").is_true() {
            LeaderRecoveryState::Recovering
        } else {
            LeaderRecoveryState::Recovered
        },
        logs: collect_map(value.at("logs").elements().iter().filter_map(log)),
    }
}

fn replica(value: &JsonValue) -> ReplicaStatus {
    ReplicaStatus {
        leader_epoch: value.at("leader_epoch").int_or_minus_one(),
        log_start: offset(value.at("log_start_offset")),
        log_end: offset(value.at("log_end_offset")),
        high_watermark: offset(value.at("high_watermark")),
        last_stable_offset: offset(value.at("last_stable_offset")),
    }
}

pub(crate) fn group(value: &JsonValue) -> GroupStatus {
    let text = |value: &JsonValue| StrBytes::from(value.string_or_empty());
    let members = || value.at("members").elements().iter().map(|member| (text(member.at("id")), member));
    let assigned =
        |member: &JsonValue| Vec::from_iter(member.at("assigned").elements().iter().map(topic_partition));
    let assigned = members().map(|(id, member)| (id, assigned(member)));
    let offsets = value.at("offsets").elements().iter();
    GroupStatus {
        coordinator: NodeId(value.at("coordinator").int_or_minus_one()),
        group: GroupView {
            coordinator_epoch: value.at("coordinator_epoch").int_or_minus_one(),
            kind: GroupType::from_name(&text(value.at("kind"))).map_or(UNKNOWN, GroupType::name),
            state: GroupState::from_name(&text(value.at("state"))).map_or(UNKNOWN, GroupState::name),
            generation: value.at("generation").int_or_minus_one(),
            protocol: value.at("protocol").as_text().map(|protocol| protocol.to_owned().into()),
            members: collect_map(members().map(|(id, member)| (id, text(member.at("client_id"))))),
            assigned: collect_map(assigned.filter(|(_, partitions)| !partitions.is_empty())),
            offsets: collect_map(offsets.map(|at| (topic_partition(at), offset(at.at("offset"))))),
        },
    }
}

pub(crate) fn record(value: &JsonValue) -> LogRecord {
    let header = |header: &JsonValue| RecordHeader {
        key: header.at("key").string_or_empty(),
        value: bytes(header, "value").map(Into::into),
    };
    let decoded = |json: &str, error: &str| {
        let text = |field| value.at(field).as_text().map(str::to_owned);
        text(json).map(Ok).or_else(|| text(error).map(Err))
    };
    let (key, decoded_value) = (decoded("decoded_key", "key_error"), decoded("decoded_value", "value_error"));
    LogRecord {
        partition: value.at("partition").int_or_minus_one(),
        offset: offset(value.at("offset")),
        leader_epoch: value.at("leader_epoch").int_or_minus_one(),
        control: value.at("control").is_true(),
        key: bytes(value, "key").map(Into::into),
        value: bytes(value, "value").map(Into::into),
        timestamp: value.at("timestamp").number().unwrap_or(-1),
        is_log_append_time: value.at("timestamp_type").as_text() == Some("LogAppendTime"),
        headers: value.at("headers").elements().iter().map(header).collect(),
        decoded: (key.is_some() || decoded_value.is_some())
            .then(|| Box::new(DecodedRecord { key, value: decoded_value })),
    }
}

/// Returns the bytes of a key or value. The API sends them as a string, or as base64 if they
/// are not valid UTF-8.
fn bytes(record: &JsonValue, field: &str) -> Option<Vec<u8>> {
    let decoded = record.at(&format!("{field}_base64")).as_text().and_then(base64::decode);
    decoded.or_else(|| Some(record.at(field).as_text()?.as_bytes().to_vec()))
}

pub(crate) fn fault(value: &JsonValue) -> FaultStatus {
    FaultStatus {
        id: FaultId(value.at("id").integer().unwrap_or_default()),
        fault: value.at("text").string_or_empty(),
        armed: value.at("armed").is_true(),
        fired: value.at("fired").integer().unwrap_or_default(),
        held: value.at("held").integer().unwrap_or_default(),
    }
}

pub(crate) fn request(value: &JsonValue) -> SentRequest {
    let strings = |name| value.at(name).elements().iter().map(Json::string_or_empty).collect();
    let applied = |fault: &JsonValue| AppliedFault {
        id: fault.at("id").integer().unwrap_or_default(),
        effect: fault.at("effect").string_or_empty(),
    };
    SentRequest {
        at_ms: value.at("at_ms").get().copied().unwrap_or_default(),
        client: value.at("client").string_or_empty(),
        broker: value.at("broker").int_or_minus_one(),
        api: value.at("api").string_or_empty(),
        version: value.at("version").integer().unwrap_or(-1),
        topics: strings("topics"),
        partitions: strings("partitions"),
        summary: value.at("summary").string_or_empty(),
        outcome: value.at("outcome").string_or_empty(),
        errors: strings("errors"),
        faults: value.at("faults").elements().iter().map(applied).collect(),
    }
}

#[cfg(test)]
mod tests {
    #[test]
    fn value_is_read_from_string_base64_or_null() {
        let read = |text: &str| super::record(&text.parse().unwrap()).value;
        assert_eq!(read(r#"{ "value": "a book" }"#).as_deref(), Some(&b"a book"[..]));
        assert_eq!(read(r#"{ "value": "\ufffd", "value_base64": "/wA=" }"#).as_deref(), Some(&[255, 0][..]));
        assert_eq!(read(r#"{ "value": null }"#), None);
    }
}
