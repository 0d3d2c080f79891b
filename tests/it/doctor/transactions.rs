//! Findings about transactions.

use std::time::Duration;

use super::client::{Manners, begin_transaction};
use super::{find, healthy, kinds, limits, names, wrong};

#[test]
fn a_transaction_that_is_open_for_long() {
    let cluster = healthy().start_blocking().unwrap();
    let at = cluster.bootstrap_servers();
    begin_transaction(&at, "copier", "orders", Manners::Good);
    assert_eq!(kinds(&wrong(&at, &limits())), [""; 0]);
    cluster.clock().advance(Duration::from_secs(61));
    let long = find(&cluster, "transaction-long");
    assert_eq!(names(&long), ["copier"]);
    assert_eq!(long.subjects[0].detail, "Ongoing, blocking orders-0");
    assert!(long.since.is_some());
}

#[test]
fn a_transaction_that_nobody_will_end() {
    let cluster = healthy().config("transaction.partition.verification.enable", "false");
    let cluster = cluster.start_blocking().unwrap();
    begin_transaction(&cluster.bootstrap_servers(), "copier", "orders", Manners::Bad);
    let hanging = find(&cluster, "transaction-hangs");
    assert_eq!(names(&hanging), ["orders-0"]);
    assert!(
        hanging.commands[0].ends_with("abort --topic orders --partition 0 --start-offset 0"),
        "{hanging:?}"
    );
}
