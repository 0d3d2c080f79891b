//! Tests of the wall clock of a cluster that runs in real time.

use std::time::{SystemTime, UNIX_EPOCH};

use klamm_server::{Server, ServerSettings};

/// A broker that is behind its clients rejects their new OAuth tokens as issued in the future.
#[test]
fn wall_clock_is_never_behind_the_system_clock() {
    let server = Server::start(ServerSettings { brokers: 1, ..ServerSettings::default() }).unwrap();
    let epoch = u128::try_from(server.inspect(|world| world.settings().wall_epoch.millis())).unwrap();
    // An error of less than a millisecond shows only in some of the readings.
    for _ in 0..10_000 {
        let system = SystemTime::now().duration_since(UNIX_EPOCH).unwrap().as_millis();
        let cluster = epoch + server.elapsed().as_millis();
        assert!(cluster >= system, "the cluster is {} ms behind", system - cluster);
    }
}
