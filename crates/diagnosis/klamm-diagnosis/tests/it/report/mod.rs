//! Tests the history of a recording through the JSON that a report reads.
#![expect(clippy::unwrap_used, reason = "a panic in a helper fails the test")]

mod groups;
mod recorder;
mod request_counts;
mod request_list;

use std::collections::BTreeMap;
use std::time::Duration;

use klamm_common::{EventId, NodeId, TopicPartition};
use klamm_diagnosis::report::history::{DecodedPayloads, RunHistory};
use klamm_wire::messages::metadata_request::MetadataRequestTopic;
use klamm_wire::messages::{
    FindCoordinatorRequest, GroupId, HeartbeatRequest, InitProducerIdRequest, MetadataRequest,
    ProduceRequest, TopicName, TransactionalId,
};
use klamm_wire::{ApiKey, BatchBuilder};
use klamm_world::Command;
use klamm_world::Fault;
use serde_json::{Value, json};

use self::recorder::{Recorder, lost_record};

struct Exported {
    overview: Value,
    parts: BTreeMap<String, Value>,
}

fn export(recorder: &Recorder) -> Exported {
    let history = RunHistory::replay(&recorder.recording(), EventId(0), DecodedPayloads::default()).unwrap();
    let mut parts = BTreeMap::new();
    let overview = history.export(&[], &mut |name, json| {
        assert_eq!(parts.insert(name.to_owned(), serde_json::from_slice(json).unwrap()), None);
    });
    Exported { overview, parts }
}

/// Returns the value that a list of changes has at a moment.
fn value_at<'a>(changes: &'a Value, moment: &Value) -> &'a Value {
    let mut changes = changes.as_array().unwrap().iter();
    &changes.rfind(|change| change[0].as_u64() <= moment.as_u64()).unwrap()[1]
}

impl Exported {
    fn requests(&self, api: &str) -> Vec<&Value> {
        self.overview["requests"].as_array().unwrap().iter().filter(|request| request["api"] == api).collect()
    }

    fn records(&self) -> &[Value] {
        self.parts["log-0"]["records"].as_array().unwrap()
    }

    fn details(&self, location: &Value) -> &Value {
        &self.parts[&format!("details-{}", location[0])]
            [usize::try_from(location[1].as_u64().unwrap()).unwrap()]
    }

    /// Returns the values in each replica's log at a moment, as in `a b | a | a`.
    fn values(&self, moment: &Value) -> String {
        let moment = moment.as_u64();
        let log = |broker: i32| {
            let covers = |stored: &Value| {
                let is_removed = stored[2].as_u64().is_some_and(|removed| Some(removed) <= moment);
                stored[0] == broker && stored[1].as_u64() <= moment && !is_removed
            };
            let records = self.records().iter();
            let records = records.filter(|record| record["stored"].as_array().unwrap().iter().any(covers));
            records.map(|record| record["value"].as_str().unwrap()).collect::<Vec<_>>().join(" ")
        };
        [1, 2, 3].map(log).join(" | ")
    }
}

#[test]
fn every_record_of_a_finding_is_marked() {
    let mut recorder = Recorder::start();
    recorder.inject(Fault::lose_unreplicated_records(TopicPartition::new(recorder::TOPIC, 0)));
    recorder.produce_with_acks(1, 1, &[&b"a"[..]; 150]);
    recorder.advance_secs(20);
    assert_eq!(export(&recorder).overview["findings"][0]["offsets"], json!(Vec::from_iter(0..150)));
}

#[test]
fn crashed_broker_keeps_its_lost_record_until_it_truncates() {
    let mut recorder = lost_record();
    recorder.command(Command::Start(NodeId(1)));
    recorder.advance_secs(20);
    let history = export(&recorder);
    let finding = &history.overview["findings"][0];
    assert_eq!((&finding["kind"], &finding["offsets"]), (&json!("record-lost"), &json!([1])));

    let produced = history.requests("Produce");
    assert_eq!(history.values(&produced[1]["moment"]), "a b | a | a");
    let [a, b, c] = history.records() else { panic!("{:?}", history.records()) };
    assert_eq!([&a["lost"], &b["lost"], &c["lost"]], [&Value::Null, &finding["moment"], &Value::Null]);
    assert_eq!(history.details(&b["details"])["request"], produced[1]["id"]);
    assert_eq!(history.details(&c["details"])["request"], produced[2]["id"]);

    let (log, outages) = (&history.parts["log-0"], &history.overview["outages"]["1"]);
    let diverged = &produced[2]["end_moment"];
    assert_eq!(history.values(diverged), "a b | a c | a c");
    assert_eq!(value_at(&log["assignments"], diverged)["leader"], 2);
    assert_eq!(value_at(outages, diverged), "crash");
    assert_eq!(value_at(&log["replicas"]["1"], diverged), &json!([0, 2, 1, 1]));

    let end = &history.overview["end"]["moment"];
    assert_eq!(history.values(end), "a c | a c | a c");
    assert_eq!(value_at(outages, end), &Value::Null);
    assert!(value_at(&log["assignments"], end)["isr"].as_array().unwrap().contains(&json!(1)));
}

#[test]
fn requests_have_their_error_codes_and_fields() {
    let mut recorder = Recorder::start();
    recorder.produce(2, &[b"a"]);
    // Text that looks like a field must not count as an error code.
    let group = GroupId("error_code: 3,".into());
    recorder.send(1, ApiKey::Heartbeat, 4, HeartbeatRequest::default().with_group_id(group));
    recorder.send(3, ApiKey::Metadata, 12, MetadataRequest::default().with_topics(None));
    recorder.advance_secs(1);
    let history = export(&recorder);
    let produce = history.requests("Produce")[0];
    assert_eq!(produce["request"], "a to orders-0 (acks=all)");
    assert_eq!(produce["errors"], json!(["NOT_LEADER_OR_FOLLOWER"]));
    assert_eq!(history.requests("Heartbeat")[0]["errors"].as_array().unwrap().len(), 1);
    assert_eq!(history.requests("Metadata")[0]["errors"], json!([]));

    let fields = history.details(&produce["fields"]);
    let (request, response) = (fields[0].as_str().unwrap(), fields[1].as_str().unwrap());
    assert!(request.contains("acks: -1\ntimeout_ms: 5000\ntopic_data:\n  - name: \"orders\"\n"), "{request}");
    assert!(response.contains("\n        error_code: 6 (NOT_LEADER_OR_FOLLOWER)\n"), "{response}");
}

/// Gives the transactional id `tx` the producer id 0 with epoch 0, and a timeout of 10 s.
fn init_transactions(recorder: &mut Recorder) {
    let id = Some(TransactionalId("tx".into()));
    let find = FindCoordinatorRequest::default().with_key("tx".into()).with_key_type(1);
    recorder.send(1, ApiKey::FindCoordinator, 3, find);
    let init = InitProducerIdRequest::default().with_transactional_id(id);
    // The first request can fail while the coordinator gets its producer ids.
    let has_id = |request: &&Value| request["response"] == "producer id 0, epoch 0";
    let is_initialized = (0..5).any(|_| {
        for broker in 1..=3 {
            recorder.send(
                broker,
                ApiKey::InitProducerId,
                4,
                init.clone().with_transaction_timeout_ms(10_000),
            );
        }
        recorder.advance_secs(1);
        export(recorder).requests("InitProducerId").iter().any(has_id)
    });
    assert!(is_initialized);
}

/// Records `a`, an open transaction of `tx` with `b` and `c`, and `d`. It times out after 10 s.
fn open_transaction() -> Recorder {
    let mut recorder = Recorder::start();
    init_transactions(&mut recorder);
    let id = Some(TransactionalId("tx".into()));
    recorder.produce(1, &[b"a"]);
    recorder.advance_secs(1);
    let produce = ProduceRequest::default().with_acks(-1).with_transactional_id(id);
    recorder.send_batch(1, produce, BatchBuilder::new().producer(0, 0, 0).transactional(), &[b"b", b"c"]);
    recorder.advance_secs(1);
    recorder.produce(1, &[b"d"]);
    recorder.advance_secs(1);
    recorder
}

#[test]
fn open_transaction_is_shown_at_the_last_moment_at_which_it_blocks() {
    let mut recorder = open_transaction();
    // The transaction is still open at first, and then the coordinator has aborted it.
    for (seconds, ids) in [(0, json!([null, "tx", "tx", null])), (30, json!([null, "tx", "tx", null, "tx"]))]
    {
        recorder.advance_secs(seconds);
        let history = export(&recorder);
        let mut findings = history.overview["findings"].as_array().unwrap().iter();
        let finding = findings.find(|finding| finding["kind"] == "transaction-left-open").unwrap();
        let place = json!([finding["topic"], finding["partition"], finding["offsets"]]);
        assert_eq!(place, json!(["orders", 0, [1, 2]]));
        let offsets = value_at(&history.parts["log-0"]["replicas"]["1"], &finding["moment"]);
        assert_eq!((&offsets[2], &offsets[3]), (&json!(4), &json!(1)));
        assert_eq!(
            Value::from_iter(history.records().iter().map(|record| record["transaction"].clone())),
            ids
        );
    }
}

#[test]
fn rejected_request_has_the_records_that_were_not_written() {
    let mut recorder = Recorder::start();
    recorder.produce(2, &[b"a", b"b"]);
    recorder.produce(1, &[b"c"]);
    recorder.advance_secs(1);
    let history = export(&recorder);
    let [rejected, accepted] = history.requests("Produce")[..] else { panic!("{}", history.overview) };
    let record = |value| json!({ "partition": "orders-0", "key": null, "value": value });
    assert_eq!(history.details(&rejected["unwritten"]), &json!([record("a"), record("b")]));
    assert_eq!(accepted["unwritten"], Value::Null);
}

#[test]
fn large_and_binary_records_are_exported_whole() {
    let mut recorder = Recorder::start();
    let large = ["x", "y", "z"].map(|letter| letter.repeat(600_000));
    for value in &large {
        recorder.produce(1, &[value.as_bytes()]);
    }
    recorder.produce(1, &[&[0xff, 0]]);
    recorder.advance_secs(1);
    let history = export(&recorder);
    assert!(history.parts.contains_key("details-1"), "the records do not fit into one chunk");
    let values = history.records().iter().map(|record| history.details(&record["details"])["value"].clone());
    assert!(values.eq([json!(large[0]), json!(large[1]), json!(large[2]), json!({ "base64": "/wA=" })]));
}

#[test]
fn long_run_keeps_failed_requests_and_all_records() {
    let mut recorder = Recorder::start();
    recorder.produce(2, &[b"rejected"]);
    let all: Vec<_> = (0..100).map(|offset| offset.to_string()).collect();
    recorder.produce(1, &all.iter().map(String::as_bytes).collect::<Vec<_>>());
    for _ in 0..20_000 {
        recorder.send(3, ApiKey::Metadata, 12, MetadataRequest::default());
    }
    recorder.advance(Duration::from_millis(100));
    let history = export(&recorder);
    assert_eq!((&history.overview["omitted_requests"], history.requests("Produce").len()), (&json!(3), 2));
    assert_eq!(history.values(&history.overview["end"]["moment"]), [&*all.join(" "); 3].join(" | "));
}

#[test]
fn fields_of_the_least_relevant_requests_are_omitted_first() {
    let mut recorder = Recorder::start();
    // Each request has 80 KB of fields, and fails because the topic does not exist.
    let topic = MetadataRequestTopic::default().with_name(Some(TopicName("t".repeat(200).into())));
    let metadata = MetadataRequest::default().with_topics(Some(vec![topic; 400]));
    for _ in 0..250 {
        recorder.send(3, ApiKey::Metadata, 12, metadata.clone().with_allow_auto_topic_creation(false));
    }
    recorder.send(3, ApiKey::Metadata, 12, MetadataRequest::default());
    recorder.produce(2, &[b"rejected"]);
    recorder.advance_secs(1);
    let history = export(&recorder);
    let has_fields = |request: &Value| !request["fields"].is_null();
    let metadata = history.requests("Metadata");
    assert_eq!([metadata[0], metadata[249], metadata[250]].map(has_fields), [false, true, false]);
    assert!(has_fields(history.requests("Produce")[0]));
}

#[test]
fn history_of_a_diverging_replay_is_marked_as_incomplete() {
    let mut recorder = Recorder::start();
    recorder.write_bad_digest();
    recorder.produce(1, &[b"a"]);
    recorder.advance_secs(1);
    let history = export(&recorder);
    assert!(history.overview["incomplete"].as_str().unwrap().contains("diverges"), "{}", history.overview);
    assert_eq!(history.values(&history.overview["end"]["moment"]), "a | a | a");
}
