//! Records a run with real clients and replays it.

use std::process::Command;

use klamm::blocking::Cluster;
use klamm_tests::{TIMEOUT, clients, process, serve, toolchain};
use klamm_world::recording::{RecordingReader, replay};

#[test]
fn run_with_real_clients_replays_to_final_state_and_table_of_clients() {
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
    let live = cluster.engine().inspect(|world| world.status().to_string());
    for name in names {
        assert!(live.contains(&format!("{name}-")), "the topic of {name} must still exist:\n{live}");
    }

    let table = cluster.engine().inspect(|world| world.history().clone());
    for name in names {
        let (mut has_write, mut has_fetch, mut has_commit) = (false, false, false);
        cluster.engine().inspect(|world| {
            for id in table.partitions() {
                let Some(partition) = id.name(world).filter(|partition| partition.topic.contains(name))
                else {
                    continue;
                };
                let topic_id = world.metadata().unwrap().topics.id(&partition.topic).unwrap();
                let mut clients = table.connections().map(|(_, connection)| &connection.identity);
                has_write |= clients.any(|client| table.latest_write(client, &partition, topic_id).is_some());
                has_fetch |= table.activities(id).any(|(_, activity)| !activity.fetches.is_empty());
                has_commit |= !table.commits(id).is_empty();
            }
        });
        assert!(has_write && has_fetch && has_commit, "{name}: {has_write} {has_fetch} {has_commit}");
    }
    let replayed = replay(RecordingReader::start(std::fs::File::open(&file).unwrap()).unwrap()).unwrap();
    assert!(*replayed.history() == table, "the replay has another history");

    let mut replay = Command::new(serve::binary().unwrap());
    replay.arg("replay").arg(&file);
    let output = process::run("klamm-replay", replay, directory.path(), 2 * TIMEOUT).unwrap();
    assert_eq!(output.trim_end(), live.trim_end());
}
