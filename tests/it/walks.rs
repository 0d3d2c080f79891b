//! Compares klamm's responses to random walks with Apache Kafka's, as recorded by `cargo xtask
//! conformance --walks SEEDS --record`.

use std::path::Path;

use klamm_conformance::walks::{GRACE, first_unexpected, klamm_arguments, read, recorded, walk};

use crate::reasons::RecordedServe;

#[test]
fn recorded_walks_match_kafka() {
    let arguments = klamm_arguments();
    let klamm = RecordedServe::start(&arguments);
    let mut paths: Vec<_> = recorded().read_dir().unwrap().map(|entry| entry.unwrap().path()).collect();
    paths.sort();
    assert!(!paths.is_empty(), "no walk is recorded");
    // Run the walks in parallel: they are independent and mostly wait.
    let differences: Vec<String> = std::thread::scope(|scope| {
        let bootstrap = klamm.serve.bootstrap();
        let walking = paths.iter().zip(0..);
        let walking = walking.map(|(path, number)| scope.spawn(move || replay(path, number, bootstrap)));
        let walking: Vec<_> = walking.collect();
        walking.into_iter().filter_map(|walk| walk.join().unwrap()).collect()
    });
    assert!(
        differences.is_empty(),
        "{} of {} walks differ\n{}",
        differences.len(),
        paths.len(),
        differences.join("\n")
    );
    klamm.stop_and_check_reasons();
}

/// Replays a walk and returns the first difference from Kafka, if any.
fn replay(path: &Path, number: i32, bootstrap: &str) -> Option<String> {
    let (plan, kafka) = read(path).unwrap();
    // On a busy machine, even an immediate response may take a while.
    let output = walk(&plan, bootstrap, &format!("walks-{number}"), GRACE * 5).unwrap();
    let first = first_unexpected(&kafka, &output.responses).0.map(|first| first.to_string());
    output.stopped.or(first).map(|differences| format!("{}: {differences}", path.display()))
}
