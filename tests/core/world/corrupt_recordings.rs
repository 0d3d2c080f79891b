//! A recording without checksums is replayed as it is, so any corruption of one reaches the world.

use klamm_common::Rng;
use klamm_world::recording::{RecordingReader, RecordingWriter, Replay};

/// The number of instants that are replayed. A corrupt time can be years away.
const MAX_INSTANTS: usize = 300;

/// Runs of real clients.
const RECORDINGS: [&[u8]; 4] = [
    include_bytes!("../../../crates/klamm-cli/tests/recordings/franz-unreplicated.rec"),
    include_bytes!("../../../crates/klamm-cli/tests/recordings/java-lost_ack.rec"),
    include_bytes!("../../../crates/klamm-cli/tests/recordings/librdkafka-combined_power_loss.rec"),
    include_bytes!("../../../crates/klamm-cli/tests/recordings/sarama-dynamic_config.rec"),
];

fn without_checksums(recording: &[u8]) -> Vec<u8> {
    let mut reader = RecordingReader::start(recording).unwrap();
    let mut writer = RecordingWriter::start(Vec::new(), reader.settings()).unwrap();
    while let Some((now, input)) = reader.next_input().unwrap() {
        writer.input(now, &input).unwrap();
    }
    writer.get_ref().clone()
}

fn corrupt(recording: &mut [u8], rng: &mut Rng) {
    let at = rng.below(recording.len() as u64) as usize;
    let end = recording.len().min(at + 1 + rng.below(4) as usize);
    match rng.below(3) {
        0 => recording[at] ^= 1 << rng.below(8),
        1 => recording[at..end].fill(0),
        _ => recording[at..end].fill(0xff),
    }
}

/// Returns the number of instants before the end, an error or the limit.
fn replay(recording: &[u8]) -> usize {
    let Ok(reader) = RecordingReader::start(recording) else { return 0 };
    let mut replay = Replay::start(reader);
    (0..MAX_INSTANTS).take_while(|_| matches!(replay.step_instant(|_| {}), Ok(true))).count()
}

#[test]
fn corrupt_recording_without_checksums_is_replayed_or_rejected_without_a_panic() {
    let recordings = RECORDINGS.map(without_checksums);
    let (mut instants, mut panics) = (0, Vec::new());
    for seed in crate::seeds(0..300) {
        let mut rng = Rng::stream(seed, "corruption");
        let mut recording = recordings[seed as usize % recordings.len()].clone();
        corrupt(&mut recording, &mut rng);
        match std::panic::catch_unwind(|| replay(&recording)) {
            Ok(replayed) => instants += replayed,
            Err(_) => panics.push(seed),
        }
    }
    assert!(instants > 0, "no corruption has reached the world");
    assert_eq!(panics, [0; 0], "these seeds panic");
}
