//! Tests findings and their assertion on a running cluster.

use std::panic::{AssertUnwindSafe, catch_unwind};

use klamm::ApiKey;
use klamm::blocking::Cluster;
use klamm::findings::FindingKind;

use crate::client::{Client, batch, produce};

/// Returns a cluster in which a retry has duplicated a record.
pub(crate) fn with_duplicate() -> Cluster {
    let cluster = Cluster::builder().brokers(1).topic("t", 1, 1).start_blocking().unwrap();
    let _fault = cluster.faults().on(ApiKey::Produce).nth(1).close_after().unwrap();
    let mut client = Client::connect(&cluster.bootstrap_servers());
    client.send(ApiKey::Produce, 9, &produce("t", 0, batch(&["a"]), -1));
    assert!(client.is_closed());
    Client::connect(&cluster.bootstrap_servers()).produce("t", 0, &["a"], -1).unwrap();
    cluster
}

#[test]
fn duplicate_fails_the_assertion_unless_allowed() {
    let cluster = with_duplicate();
    assert_eq!(cluster.findings().unwrap().findings[0].offsets, [0, 1]);
    cluster.assert_no_findings_except(&[FindingKind::RecordDuplicated]);
    assert!(catch_unwind(AssertUnwindSafe(|| cluster.assert_no_findings())).is_err());
    cluster.clear_findings();
    cluster.assert_no_findings();
}

#[test]
fn request_without_a_trace_event_belongs_to_the_test_that_sent_it() {
    let cluster = Cluster::builder().brokers(1).start_blocking().unwrap();
    cluster.clock().pause();
    let request = klamm_wire::messages::MetadataRequest::default().into();
    Client::connect(&cluster.bootstrap_servers()).call(ApiKey::Metadata, 9, &request);
    let explanation = cluster.findings().unwrap().explanation();
    assert!(explanation.contains("clients: ") && !explanation.contains("sent a request"), "{explanation}");
    cluster.clear_findings();
    let explanation = cluster.findings().unwrap().explanation();
    assert!(explanation.contains("no client has sent a request"), "{explanation}");
}

#[test]
fn discarded_recording_is_an_error_instead_of_no_findings() {
    let cluster = Cluster::builder().brokers(1).topic("t", 1, 1).start_blocking().unwrap();
    let (mut client, value) = (Client::connect(&cluster.bootstrap_servers()), "x".repeat(1_000_000));
    for _ in 0..34 {
        client.produce("t", 0, &[&value], -1).unwrap();
    }
    let error = cluster.findings().unwrap_err().to_string();
    assert!(error.contains("exceeded 32 MiB") && error.contains("klamm findings FILE"), "{error}");
}
