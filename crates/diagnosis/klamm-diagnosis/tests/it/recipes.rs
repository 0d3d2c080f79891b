//! Findings after the faults that act inside the cluster, without a client's request.

use klamm_common::TopicPartition;
use klamm_diagnosis::FindingKind::{RecordLost, RecordsRedelivered};
use klamm_diagnosis::Severity::{Error, Warning};
use klamm_world::Fault;

use crate::harness::{Harness, TOPIC};

#[test]
fn record_is_lost_if_its_leader_crashes_in_the_instant_of_the_append() {
    let mut cluster = Harness::new();
    let shop = cluster.connect("shop", 1);
    cluster.produce(shop, 1, &["a"]);
    cluster.inject(Fault::lose_unreplicated_records(TopicPartition::new(TOPIC, 0)));
    cluster.produce(shop, 1, &["b"]);
    let [finding] = cluster.expect([(RecordLost, Error)]);
    assert_eq!((finding.offsets, finding.record.as_deref()), (vec![1], Some("value=b")));
}

#[test]
fn redelivery_names_the_fault_that_rewound_the_group() {
    let mut cluster = Harness::new();
    cluster.fill(&["a", "b", "c"]);
    let first = cluster.join("billing-1", "billing");
    cluster.resume(&first, 0);
    cluster.commit(&first, 3);
    cluster.leave(&first);
    cluster.inject(Fault::redeliver("billing", 2));
    let second = cluster.join("billing-2", "billing");
    cluster.resume(&second, 0);
    let [finding] = cluster.expect([(RecordsRedelivered, Warning)]);
    assert_eq!(finding.offsets, [1, 2]);
    assert_eq!(finding.fault.unwrap().description, "redeliver the last 2 records to group billing");
}
