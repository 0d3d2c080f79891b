//! Findings about brokers, partitions and controllers.

use std::time::Duration;

use klamm::blocking::Cluster;
use klamm_remote::doctor::{CollectOptions, Severity, Thresholds, collect, findings};
use klamm_tests::ports::ReservedPorts;
use klamm_tests::serve::Serve;

use super::{diagnose, find, find_with, healthy, kinds, limits, names};

/// Longer than both the broker session timeout and the maximum replica lag time.
const LONG: Duration = Duration::from_secs(40);

#[test]
fn offline_broker_and_affected_partitions_are_reported() {
    let cluster = healthy().topic("alone", 3, 1).start_blocking().unwrap();
    let one = find(&cluster, "one-replica");
    assert_eq!(names(&one), ["alone"]);
    assert!(one.commands[0].contains(r#""partition":0,"replicas":["#), "{one:?}");
    let lost = cluster.partition("alone", 0).unwrap().leader.unwrap();
    cluster.broker(lost).unwrap().crash().unwrap();
    cluster.clock().advance(LONG);
    let away = find(&cluster, "broker-away");
    assert_eq!(names(&away), [format!("broker {lost}")]);
    let leaderless = find(&cluster, "no-leader");
    assert_eq!(names(&leaderless), ["alone-0"]);
    assert_eq!(leaderless.severity, Severity::Critical);
    assert!(leaderless.advice.starts_with(&format!("Start broker {lost} on its host")), "{leaderless:?}");
    let under = find(&cluster, "under-replicated");
    assert_eq!(under.subjects.len(), 6);

    let other = (1..=3).find(|id| *id != lost.0).unwrap();
    cluster.broker(other).unwrap().crash().unwrap();
    cluster.clock().advance(LONG);
    let below = find(&cluster, "below-min-isr");
    assert_eq!(below.subjects.len(), 6);
    assert_eq!(below.severity, Severity::Critical);
}

#[test]
fn non_preferred_leader_is_reported() {
    let cluster = healthy().config("auto.leader.rebalance.enable", "false").start_blocking().unwrap();
    let leader = cluster.partition("orders", 2).unwrap().leader.unwrap();
    let other = (1..=3).find(|id| *id != leader.0).unwrap();
    cluster.faults().move_leader("orders", 2, other).unwrap();
    let finding = find(&cluster, "unpreferred-leader");
    assert_eq!(names(&finding), ["orders-2"]);
    assert_eq!(finding.subjects[0].detail, format!("led by {other} instead of {leader}"));
    assert!(finding.commands[0].ends_with("--election-type preferred --topic orders --partition 2"));
    // The replicas are evenly assigned, so nothing needs to be reassigned.
    let limits = Thresholds { leader_skew_percent: 10, leader_skew_partitions: 0, ..limits() };
    let uneven = find_with(&cluster, "leaders-uneven", &limits);
    assert!(
        matches!(&uneven.commands[..], [elect] if elect.contains("--election-type preferred")),
        "{uneven:?}"
    );
}

#[test]
fn too_high_and_too_low_min_isr_are_reported() {
    let topic =
        |name: &str, minimum: &str| klamm::TopicSpec::new(name, 1, 3).config("min.insync.replicas", minimum);
    let cluster = healthy().topic_spec(topic("brittle", "3")).topic_spec(topic("lax", "1"));
    let cluster = cluster.start_blocking().unwrap();
    let high = find(&cluster, "min-isr-too-high");
    assert_eq!(names(&high), ["brittle"]);
    assert!(high.commands[0].ends_with("--entity-name brittle --add-config min.insync.replicas=2"));
    assert_eq!(names(&find(&cluster, "min-isr-too-low")), ["lax"]);
}

#[test]
fn leader_skew_is_reported() {
    let cluster = healthy().config("auto.leader.rebalance.enable", "false").start_blocking().unwrap();
    assert_eq!(kinds(&diagnose(&cluster.bootstrap_servers(), &limits())), [""; 0]);
    for partition in 0..6 {
        if cluster.partition("orders", partition).unwrap().leader.unwrap().0 != 1 {
            cluster.faults().move_leader("orders", partition, 1).unwrap();
        }
    }
    let limits = Thresholds { leader_skew_partitions: 3, ..limits() };
    assert_eq!(find_with(&cluster, "leaders-uneven", &limits).subjects[0].detail, "leads 6 partitions");
}

#[test]
fn lagging_and_unavailable_controllers_are_reported() {
    let cluster = healthy().controllers(3).start_blocking().unwrap();
    let leader = cluster.active_controller().unwrap();
    let cut_off = (100..103).find(|id| *id != leader.0).unwrap();
    cluster.node(cut_off).crash().unwrap();
    cluster.clock().advance(LONG);
    let late = find(&cluster, "controller-behind");
    assert_eq!(names(&late), [format!("controller {cut_off}")]);

    (100..103).for_each(|id| cluster.controller(id).unwrap().crash().unwrap());
    let options = CollectOptions {
        sample_duration: Duration::ZERO,
        timeout: Duration::from_secs(1),
        ..CollectOptions::default()
    };
    let seen = collect(&cluster.bootstrap_servers(), &options).unwrap();
    assert_eq!(findings(&seen, &limits())[0].kind, "no-controller", "{seen:?}");
}

/// The most common problem: the bootstrap broker responds, but advertises an address that is
/// unreachable or belongs to another broker.
#[test]
fn bad_advertised_addresses_are_reported() {
    // Nothing listens on port 1.
    let (_served, listener) = start_advertising("127.0.0.1:1");
    let found = diagnose(&listener, &limits());
    assert_eq!(found[0].kind, "unreachable");
    assert!(found[0].subjects[0].detail.starts_with("127.0.0.1:1: cannot connect to a broker"), "{found:?}");

    let other = Cluster::builder().brokers(2).start_blocking().unwrap();
    let second = other.broker(2).unwrap().address().to_owned();
    let (_served, listener) = start_advertising(&second);
    let found = diagnose(&listener, &limits());
    assert_eq!(
        found[0].subjects[0].detail,
        format!("{second}: a different broker is listening at this address")
    );
}

/// Starts a broker that advertises `address`. Also returns the address that it really listens on.
fn start_advertising(address: &str) -> (Serve, String) {
    let mut reserved = ReservedPorts::default();
    let free = format!("127.0.0.1:{}", reserved.reserve().unwrap());
    let served = Serve::start(&["--brokers", "1", "--listener", &format!("out={free}@{address}")]);
    (served.unwrap(), free)
}

#[test]
fn single_broker_cluster_is_reported() {
    let cluster = Cluster::builder().brokers(1).topic("orders", 6, 1).start_blocking().unwrap();
    let found = diagnose(&cluster.bootstrap_servers(), &limits());
    assert_eq!((kinds(&found), names(&found[0])), (vec!["one-broker"], vec!["broker 1"]));
    assert_eq!(found[0].subjects[0].detail, cluster.bootstrap_servers());
    assert_eq!(klamm_remote::doctor::score(&found, &[]).level, klamm_remote::doctor::Level::Healthy);

    // A two-broker cluster with one broker offline gets a different finding.
    let cluster = Cluster::builder().brokers(2).topic("orders", 6, 2).start_blocking().unwrap();
    cluster.broker(2).unwrap().crash().unwrap();
    cluster.clock().advance(LONG);
    find(&cluster, "broker-away");
    assert!(!kinds(&diagnose(&cluster.bootstrap_servers(), &limits())).contains(&"one-broker"));
}
