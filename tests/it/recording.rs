//! Records a run with real clients and replays it.

use std::process::Command;

use klamm::blocking::Cluster;
use klamm_tests::{TIMEOUT, clients, process, serve, toolchain};

#[test]
fn run_with_real_clients_replays_to_final_state() {
    let names = ["confluent-kafka", "java", "franz-go"];
    let chosen = names.map(|name| clients::find(name).unwrap());
    if chosen.iter().any(|client| toolchain::skip("recording", client.toolchain())) {
        return;
    }
    let directory = tempfile::tempdir().unwrap();
    let file = directory.path().join("run");
    let cluster = Cluster::builder().brokers(3).record(&file).start_blocking().unwrap();
    // Run the clients concurrently, so that only the recording determines the order of their
    // requests.
    let bootstrap = &cluster.bootstrap_servers();
    std::thread::scope(|scope| {
        for client in chosen {
            let run = move || client.run_with(bootstrap, &[("KLAMM_CLIENT_KEEP", "1")]).unwrap();
            scope.spawn(run);
        }
    });

    // Nothing may happen between the end of the recording and the snapshot of the live state.
    cluster.wait_until_for(TIMEOUT, |world| world.connections() == 0).unwrap();
    cluster.clock().pause();
    cluster.end_recording();
    let live = cluster.look(|world| world.status().to_string());
    for name in names {
        assert!(live.contains(&format!("{name}-")), "the topic of {name} must still exist:\n{live}");
    }

    let mut replay = Command::new(serve::binary().unwrap());
    replay.arg("replay").arg(&file);
    let output = process::run("klamm-replay", replay, directory.path(), 2 * TIMEOUT).unwrap();
    assert_eq!(output.trim_end(), live.trim_end());
}
