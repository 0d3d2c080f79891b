//! Findings about consumer groups.

use std::time::Duration;

use klamm_remote::doctor::{Thresholds, findings};
use klamm_tests::{TIMEOUT, wait_until};

use super::client::{Member, commit_without_member, produce};
use super::{diagnose, find, healthy, kinds, limits, names, observe};

const WATCH: Duration = Duration::from_millis(300);

#[test]
fn lagging_and_stuck_group_is_reported() {
    let cluster = healthy().start_blocking().unwrap();
    let at = cluster.bootstrap_servers();
    let mut member = Member::join(&at, "billing", "orders", 6);
    produce(&at, "orders", 1, 20);
    member.commit("orders", 1, 5);
    // The lag is small, and a single sample cannot show whether the group makes progress.
    assert_eq!(kinds(&diagnose(&at, &limits())), [""; 0]);
    let strict = Thresholds { lag_records: 14, ..limits() };
    let found = diagnose(&at, &strict);
    assert_eq!((kinds(&found), names(&found[0])), (vec!["group-behind"], vec!["billing"]));
    assert_eq!(found[0].subjects[0].detail, "15 records behind");
    // Another consumer could not share one partition's backlog.
    assert!(!found[0].advice.contains("add consumers"), "{found:?}");
    let found = findings(&observe(&at, WATCH), &strict);
    let behind = found.iter().find(|finding| finding.kind == "group-behind").unwrap();
    assert!(behind.advice.contains("commit nothing"), "{behind:?}");
    let found = findings(&observe(&at, WATCH), &limits());
    assert_eq!((kinds(&found), names(&found[0])), (vec!["group-stands-still"], vec!["billing in orders-1"]));
    assert!(found[0].subjects[0].detail.starts_with("stuck at offset 5 with lag 15, assigned to klamm "));
    produce(&at, "orders", 2, 20);
    member.commit("orders", 2, 5);
    assert!(diagnose(&at, &strict)[0].advice.contains("add consumers"));
}

#[test]
fn constantly_rebalancing_group_is_reported() {
    for (max_bytes, is_limit_named) in [("1048588", false), ("5000", true)] {
        let cluster = healthy().config("message.max.bytes", max_bytes).start_blocking().unwrap();
        let at = cluster.bootstrap_servers();
        let member = Member::join(&at, "billing", "orders", 6);
        let other = member.start_rebalance(&at);
        let found = wait_until(TIMEOUT, || {
            findings(&observe(&at, WATCH), &limits()).into_iter().find(|finding| {
                finding.kind == "group-rebalances" && finding.advice.contains("is 5000") == is_limit_named
            })
        });
        let found = found.unwrap();
        assert_eq!(found.subjects[0].detail, "PreparingRebalance, rebalanced in 3 of 3 samples");
        assert!(!found.advice.contains("max.poll"), "{found:?}");
        drop(cluster);
        other.join().unwrap();
    }
}

#[test]
fn groups_without_members_are_reported() {
    let cluster = healthy().start_blocking().unwrap();
    let at = cluster.bootstrap_servers();
    produce(&at, "orders", 0, 7);
    commit_without_member(&at, "it's done", "orders", 7);
    commit_without_member(&at, "given up", "orders", 0);
    let abandoned = find(&cluster, "group-abandoned");
    assert_eq!(names(&abandoned), ["given up"]);
    assert!(abandoned.commands[0].ends_with("--describe --group 'given up'"), "{abandoned:?}");
    assert!(abandoned.fallback.unwrap().command.ends_with("--delete --group 'given up'"));
    let empty = find(&cluster, "group-empty");
    assert_eq!(names(&empty), ["it's done"]);
    assert!(empty.fallback.unwrap().command.ends_with(r"--delete --group 'it'\''s done'"));
}
