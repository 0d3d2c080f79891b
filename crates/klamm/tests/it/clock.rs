//! Tests pausing, advancing and scaling the cluster's clock.

use std::time::Duration;

use klamm::Cluster;
use klamm_wire::ApiKey;
use klamm_wire::messages::ResponseKind;

use crate::client::{Client, fetch, fetched};
use crate::cluster::leader;

const HOUR: Duration = Duration::from_secs(3600);

#[test]
fn paused_clock_delays_long_poll_until_advanced() {
    let cluster = Cluster::builder().topic("t", 1, 3).start_blocking().unwrap();
    let clock = cluster.clock();
    clock.pause();
    let at = clock.elapsed();
    let mut client = Client::connect(&leader(&cluster, "t", 0));
    // This fetch would wait ten minutes if the clock were running.
    client.send(ApiKey::Fetch, 12, &fetch("t", 0, 0, 600_000));
    Client::connect(&leader(&cluster, "t", 0)).api_versions();
    assert_eq!(clock.elapsed(), at);
    clock.advance(HOUR);
    assert_eq!(clock.elapsed(), at + HOUR);
    let ResponseKind::Fetch(response) = client.receive() else { panic!() };
    assert_eq!(fetched(&response), [""; 0]);
    clock.resume();
    cluster.wait_until(|world| world.now().0 > u64::try_from((at + HOUR).as_nanos()).unwrap()).unwrap();
}

#[test]
fn advance_reports_progress_and_can_be_stopped() {
    let cluster = Cluster::builder().topic("t", 1, 3).start_blocking().unwrap();
    // This fault counts every heartbeat, so no time can be skipped.
    let _fault =
        cluster.faults().on(ApiKey::BrokerHeartbeat).nth(1_000_000).drop_request().unwrap().may_not_fire();
    let clock = cluster.clock();
    clock.pause();
    let before = clock.elapsed();
    let mut reported = Vec::new();
    clock.advance_while(1_000 * HOUR, |done| {
        reported.push(done.as_secs());
        done.as_secs() < 3
    });
    assert_eq!(reported, [0, 1, 2, 3]);
    assert_eq!(clock.elapsed() - before, Duration::from_secs(3));
}

#[test]
fn cluster_is_healthy_after_advancing_an_hour() {
    let cluster = Cluster::builder().topic("t", 3, 3).start_blocking().unwrap();
    cluster.clock().advance(HOUR);
    assert!(cluster.inspect(|world| world.is_ready()));
    for partition in 0..3 {
        assert_eq!(cluster.partition("t", partition).unwrap().isr.len(), 3);
    }
    Client::connect(&leader(&cluster, "t", 0)).produce("t", 0, &["later"], -1).unwrap();
}

/// Takes a fraction of a second. Simulating all ten million messages would take an hour.
#[test]
fn retention_deletes_records_after_advancing_a_week() {
    let cluster = Cluster::builder().topic("t", 1, 3).trace(10_000).start_blocking().unwrap();
    let log_starts = || {
        let logs = cluster.partition("t", 0).unwrap().logs;
        logs.values().map(|log| log.log_start).collect::<Vec<_>>()
    };
    let mut client = Client::connect(&leader(&cluster, "t", 0));
    client.produce("t", 0, &["old"], -1).unwrap();
    cluster.clock().advance(167 * HOUR);
    assert_eq!(log_starts(), [0; 3], "retention.ms is a week");
    cluster.clock().advance(2 * HOUR);
    assert_eq!(log_starts(), [1; 3]);
    assert_eq!(cluster.partition("t", 0).unwrap().isr.len(), 3);
    assert_eq!(client.produce("t", 0, &["next"], -1), Ok(1));
    let skipped = |world: &klamm_world::World| {
        world.trace().events().filter(|event| event.kind.name() == "IdleTimeSkipped").count()
    };
    assert!(cluster.engine().inspect(skipped) > 0);
}

#[test]
fn scaled_clock_runs_faster_than_real_time() {
    let cluster = Cluster::builder().brokers(1).start_blocking().unwrap();
    cluster.clock().scale(100_000.0);
    cluster.wait_until(|world| world.now().as_millis() > 3_600_000).unwrap();
    assert!(cluster.inspect(|world| world.is_ready()));
}

/// If the machine cannot keep up with the scaled clock, the backlog must not grow. Otherwise, tasks
/// that share a thread with this cluster would starve.
#[test]
fn clock_scale_beyond_machine_speed_does_not_starve_clients() {
    let cluster = Cluster::builder().topic("t", 1, 3).start_blocking().unwrap();
    // This fault never fires, but idle time is not skipped while it is armed.
    let _ = cluster.faults().on(ApiKey::DeleteTopics).first(1).close_after().unwrap().may_not_fire();
    cluster.clock().scale(1e6);
    let mut before = cluster.clock().elapsed();
    for _ in 0..100 {
        Client::connect(&leader(&cluster, "t", 0)).api_versions();
        let now = cluster.clock().elapsed();
        assert!(now > before, "{now:?} after {before:?}");
        before = now;
    }
}
