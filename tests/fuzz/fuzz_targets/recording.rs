//! A recording: any input is rejected or replayed, without a panic. A valid one can cover years, so
//! only its first instants are replayed.

#![no_main]

use klamm_world::recording::{RecordingReader, Replay};
use libfuzzer_sys::fuzz_target;

const MAX_INSTANTS: usize = 2_000;

fuzz_target!(|data: &[u8]| {
    let Ok(reader) = RecordingReader::start(data) else { return };
    let mut replay = Replay::start(reader);
    for _ in 0..MAX_INSTANTS {
        if !matches!(replay.step_instant(|_| {}), Ok(true)) {
            break;
        }
    }
});
