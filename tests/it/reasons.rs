//! Checks that the binary gives a reason for each error that it returns to a test's requests.

use std::fs::File;
use std::io::BufReader;

use klamm_tests::serve::Serve;
use klamm_world::recording::{Fidelity, RecordingReader, Replay};
use tempfile::TempDir;

/// A `klamm serve` process that is recorded, so that a replay has the history of its clients.
pub(crate) struct RecordedServe {
    pub(crate) serve: Serve,
    directory: TempDir,
}

const RECORDING: &str = "run.klamm";

impl RecordedServe {
    pub(crate) fn start(arguments: &[String]) -> Self {
        let directory = TempDir::new().unwrap();
        let recording = directory.path().join(RECORDING);
        let mut arguments = Vec::from_iter(arguments.iter().map(String::as_str));
        arguments.extend(["--record", recording.to_str().unwrap()]);
        Self { serve: Serve::start(&arguments).unwrap(), directory }
    }

    /// Stops the process, and panics if a client has received an error without a reason.
    pub(crate) fn stop_and_check_reasons(self) {
        assert!(self.serve.stop().unwrap().success());
        let recording = BufReader::new(File::open(self.directory.path().join(RECORDING)).unwrap());
        let mut replay = Replay::start(RecordingReader::start(recording).unwrap());
        while replay.step().unwrap() {}
        let (world, fidelity) = replay.finish();
        assert_eq!(fidelity, Fidelity::Same);
        assert_eq!(world.history().unexplained_errors(), [], "these errors have no reason");
    }
}
