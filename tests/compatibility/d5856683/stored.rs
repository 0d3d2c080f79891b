//! A data directory, a recording and a trace file written by d5856683.
//!
//! In both runs, librdkafka created two topics, produced with every codec, consumed in a group,
//! committed one transaction and aborted another. The recorded run continues with request,
//! network, disk and node faults, a breakpoint, a broker crash and a restart.

use klamm_server::{Extent, replay_run, replay_world};

use crate::support::unpack;
use crate::transcript;

#[test]
fn data_directory_opens_with_all_its_contents() {
    transcript::run("data-directory.txt");
}

#[test]
fn recording_replays_identically() {
    let dir = unpack();
    let path = dir.path().join("run.rec");
    let replayed = replay_run(&path, Extent::All).unwrap();
    // `klamm_server` does not export `Fidelity`, so its variant cannot be named.
    assert_eq!(format!("{:?}", replayed.fidelity), "Same");
    let worlds: [klamm::World; 2] = [replayed.world, replay_world(&path).unwrap()];
    assert_eq!(worlds[0].now(), worlds[1].now());
}
