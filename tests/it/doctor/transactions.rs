//! Findings about transactions.

use std::time::Duration;

use super::client::{AddPartitions, begin_transaction};
use super::{diagnose, find, healthy, kinds, limits, names};

#[test]
fn long_running_transaction_is_reported() {
    let cluster = healthy().start_blocking().unwrap();
    let at = cluster.bootstrap_servers();
    begin_transaction(&at, "copier", "orders", AddPartitions::Send);
    assert_eq!(kinds(&diagnose(&at, &limits())), [""; 0]);
    cluster.clock().advance(Duration::from_secs(61));
    let long = find(&cluster, "transaction-long");
    assert_eq!(names(&long), ["copier"]);
    assert_eq!(long.subjects[0].detail, "Ongoing, blocking orders-0");
    assert!(long.since.is_some());
}

#[test]
fn hanging_transaction_is_reported() {
    let cluster = healthy().config("transaction.partition.verification.enable", "false");
    let cluster = cluster.start_blocking().unwrap();
    begin_transaction(&cluster.bootstrap_servers(), "copier", "orders", AddPartitions::Skip);
    let hanging = find(&cluster, "transaction-hangs");
    assert_eq!(names(&hanging), ["orders-0"]);
    assert!(
        hanging.commands[0].ends_with("abort --topic orders --partition 0 --start-offset 0"),
        "{hanging:?}"
    );
}
