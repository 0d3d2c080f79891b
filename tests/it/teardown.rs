//! Tests that librdkafka's consumers can close after their in-process cluster has been dropped.

use std::time::Instant;

use klamm::Cluster;
use klamm_tests::{clients, toolchain, wait_until};

#[test]
fn final_commits_fail_instead_of_waiting_for_a_coordinator() {
    let program = "confluent_teardown.py";
    if toolchain::skip(program, clients::find("confluent-kafka").unwrap().toolchain()) {
        return;
    }
    let cluster = Cluster::builder().topic("orders", 1, 3).start_blocking().unwrap();
    cluster.produce("orders", "a book").unwrap();
    let started = Instant::now();
    let running = clients::start_extra("confluent-kafka", program, &[&cluster.bootstrap_servers()]).unwrap();
    let has_consumed = wait_until(clients::DEADLINE, || running.stdout().contains('\n').then_some(()));
    assert!(has_consumed.is_some(), "{}", running.stderr());
    drop(cluster);
    let finished = running.finish(clients::DEADLINE).unwrap();
    clients::check_result(program, &finished, started.elapsed()).unwrap();
}
