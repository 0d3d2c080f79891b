//! Transactions and share groups: with `share.isolation.level=read_committed` a group receives only
//! committed records.

use std::time::Duration;

use klamm_wire::ErrorCode;

use super::requests::{add, coordinator, end_as, init, produce_in, wait_for_committed};
use crate::cluster::Cluster;
use crate::share::{Member, cluster};

/// `group.share.record.lock.duration.ms`
const LOCK: Duration = Duration::from_secs(30);

/// Fills the topic `t` with records of a committed, an aborted and an open transaction. Returns the
/// open transaction's coordinator and producer. The log by offset:
///
/// | 0 | 1 | 2 | 3 | 4 | 5 | 6 | 7 |
/// |---|---|---|---|---|---|---|---|
/// | plain | aborted | committed | aborted | abort marker | commit marker | open | plain |
fn log(c: &mut Cluster) -> (i32, (i64, i16)) {
    c.produce("t", 0, "plain");
    let mut producers = Vec::new();
    for id in ["aborted", "committed", "open"] {
        let at = coordinator(c, 1, id);
        let producer = init(c, at, id);
        assert_eq!(add(c, at, id, producer, "t"), ErrorCode::None);
        producers.push((at, producer));
    }
    let [aborted, committed, open] = producers[..] else { panic!("expected three producers") };
    assert_eq!(produce_in(c, 11, "aborted", aborted.1, 0, "t"), ErrorCode::None);
    assert_eq!(produce_in(c, 11, "committed", committed.1, 0, "t"), ErrorCode::None);
    assert_eq!(produce_in(c, 11, "aborted", aborted.1, 1, "t"), ErrorCode::None);
    assert_eq!(end_as(c, aborted.0, 4, "aborted", aborted.1, false), Ok((-1, -1)));
    wait_for_committed(c, "t", (1, 2));
    assert_eq!(end_as(c, committed.0, 4, "committed", committed.1, true), Ok((-1, -1)));
    wait_for_committed(c, "t", (2, 6));
    assert_eq!(produce_in(c, 11, "open", open.1, 0, "t"), ErrorCode::None);
    c.produce("t", 0, "plain");
    open
}

#[test]
fn read_committed_group_skips_aborted_and_open_transactions() {
    let (mut c, leader) = cluster(3, &[]);
    c.alter_config(32, "g", "share.isolation.level", Some("read_committed"));
    let (at, open) = log(&mut c);
    let mut member = Member::new(&mut c, "one", leader);
    let committed = |deliveries| [(0, 0, deliveries), (2, 2, deliveries), (4, 5, deliveries)];
    assert_eq!(member.fetch(&mut c), committed(1));
    c.run(LOCK);
    assert_eq!(member.fetch(&mut c), committed(2), "aborted records are not redelivered either");
    let accept: Vec<_> = committed(2).iter().map(|(first, last, _)| (*first, *last, &[1][..])).collect();
    assert_eq!(member.acknowledge(&mut c, &accept), ErrorCode::None);

    let waiting = member.send(&mut c, &[]);
    assert!(c.outcome(waiting).is_none(), "a transaction is open");
    assert_eq!(end_as(&mut c, at, 4, "open", open, true), Ok((-1, -1)));
    assert_eq!(member.received(&mut c, waiting), [(6, 8, 1)], "the commit marker completes the fetch");
}

#[test]
fn group_reads_uncommitted_records_by_default() {
    let (mut c, leader) = cluster(3, &[]);
    log(&mut c);
    let mut member = Member::new(&mut c, "one", leader);
    assert_eq!(member.fetch(&mut c), [(0, 7, 1)]);
}
