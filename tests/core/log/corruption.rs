//! Corrupt files: recovery leaves a subset of the original records, and nothing panics.

use klamm_log::{
    Disk, FetchIsolation, FileDisk, Log, LogLimits, LogManager, LogManagerSettings, LogOpenOptions,
    MemoryDisk, special_timestamp,
};
use klamm_wire::record::builder::BatchBuilder;
use proptest::prelude::*;

use crate::support::*;

/// A corruption of one file.
#[derive(Debug, Clone)]
enum Corruption {
    Flip { file: u16, at: u32, with: u8 },
    Truncate { file: u16, at: u32 },
    Delete { file: u16 },
    Garbage { file: u16, bytes: Vec<u8> },
}

fn damage() -> impl Strategy<Value = Corruption> {
    prop_oneof![
        4 => (any::<u16>(), any::<u32>(), 1..=255_u8).prop_map(|(file, at, with)| Corruption::Flip { file, at, with }),
        2 => (any::<u16>(), any::<u32>()).prop_map(|(file, at)| Corruption::Truncate { file, at }),
        1 => any::<u16>().prop_map(|file| Corruption::Delete { file }),
        1 => (any::<u16>(), prop::collection::vec(any::<u8>(), 0..200))
            .prop_map(|(file, bytes)| Corruption::Garbage { file, bytes }),
    ]
}

fn fill(disk: &mut dyn Disk, log: &mut Log) {
    for n in 0..40_i32 {
        let mut builder = BatchBuilder::new().producer(i64::from(n % 2), 0, n / 2 * 2);
        for i in 0..2 {
            builder.push(NOW + i64::from(n), Some(b"k"), Some(format!("value {n}.{i}").as_bytes()), &[]);
        }
        let batch = [inspected(builder)];
        log.append_as_leader(disk, &batch, n / 10, NOW, klamm_log::AppendOrigin::Client).unwrap();
    }
}

/// Returns whether a byte of a log file is part of a base offset or leader epoch. As in Kafka, the
/// CRC does not cover these fields.
fn is_outside_crc(bytes: &[u8], at: usize) -> bool {
    let mut start = 0;
    while let Some(header) = klamm_wire::BatchHeader::read(&bytes[start..]) {
        let end = start + header.size();
        if at < end {
            return (at - start) < 8 || (12..16).contains(&(at - start));
        }
        start = end;
    }
    false
}

/// Applies the corruption and returns the name of the affected file.
fn apply(disk: &mut dyn Disk, damage: &Corruption) -> String {
    let names: Vec<_> = disk.list("logs/t-0").unwrap().into_iter().map(|e| e.name).collect();
    let pick = |file: u16| names[usize::from(file) % names.len()].clone();
    let path = |name: &str| format!("logs/t-0/{name}");
    match damage {
        Corruption::Flip { file, at, with } => {
            let name = pick(*file);
            let mut bytes = disk.read_file(&path(&name)).unwrap().unwrap();
            if !bytes.is_empty() {
                let at = *at as usize % bytes.len();
                if !(name.ends_with(".log") && is_outside_crc(&bytes, at)) {
                    bytes[at] ^= with;
                }
            }
            disk.write_file(&path(&name), &bytes).unwrap();
            name
        }
        Corruption::Truncate { file, at } => {
            let name = pick(*file);
            let mut bytes = disk.read_file(&path(&name)).unwrap().unwrap();
            bytes.truncate(*at as usize % (bytes.len() + 1));
            disk.write_file(&path(&name), &bytes).unwrap();
            name
        }
        Corruption::Delete { file } => {
            let name = pick(*file);
            disk.delete(&path(&name)).unwrap();
            name
        }
        Corruption::Garbage { file, bytes } => {
            let name = pick(*file);
            disk.write_file(&path(&name), bytes).unwrap();
            name
        }
    }
}

/// Calls every read operation to check that none panics.
fn exercise_reads(log: &Log, disk: &dyn Disk) {
    let (start, end) = (log.log_start_offset(), log.log_end_offset());
    // If the last batch's offset delta is corrupt and recovery is skipped, the log end offset can
    // be billions of offsets away.
    let near_the_end = start.saturating_add(200).max(end.saturating_sub(20))..=end;
    for offset in (start..=end).take(200).chain(near_the_end) {
        for isolation in [FetchIsolation::LogEnd, FetchIsolation::HighWatermark, FetchIsolation::TxnCommitted]
        {
            let _ = log.read(disk, offset, 300, isolation, true);
        }
    }
    for timestamp in [NOW, NOW + 20, NOW + 1000, special_timestamp::MAX_TIMESTAMP] {
        let _ = log.fetch_offset_by_timestamp(disk, timestamp);
    }
    let _ = log.verify(disk);
}

fn recover(disk: &mut dyn Disk, damages: &[Corruption]) {
    let config = config(&[("internal.segment.bytes", "700"), ("index.interval.bytes", "100")]);
    let mut log = open(disk, config.clone());
    fill(disk, &mut log);
    let before = all(&log, disk, 4096);
    let producers = log.active_producers();
    disk.crash();
    let damaged: Vec<_> = damages.iter().map(|damage| apply(disk, damage)).collect();
    let mut log =
        Log::open(disk, "logs/t-0", config, LogLimits::default(), LogOpenOptions::default(), NOW).unwrap();
    exercise_reads(&log, disk);
    let after = all(&log, disk, 4096);
    assert_eq!(log.verify(disk).unwrap(), Vec::<String>::new());
    if damaged.iter().all(|name| !name.ends_with(".log")) {
        assert_eq!(after, before, "all batches survive");
        assert_eq!(log.active_producers(), producers);
    } else if damages.len() == 1 && !matches!(damages[0], Corruption::Delete { .. }) {
        assert!(before.starts_with(&after), "the remaining records are a prefix of the original ones");
    }
    // The log accepts new appends.
    let end = log.log_end_offset();
    assert_eq!(append(&mut log, disk, &["more"]), end);
    assert_eq!(values(&log, disk).last().map(String::as_str), Some("more"));
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 200, ..ProptestConfig::default() })]

    #[test]
    fn recovery_from_corruption_leaves_consistent_log(damages in prop::collection::vec(damage(), 1..4)) {
        recover(&mut MemoryDisk::new(), &damages);
    }

    /// Simulates bit rot that recovery does not detect.
    #[test]
    fn reading_corrupt_batches_does_not_panic(damages in prop::collection::vec(damage(), 1..4)) {
        let mut disk = MemoryDisk::new();
        let config = config(&[("internal.segment.bytes", "700"), ("index.interval.bytes", "100")]);
        let mut log = open(&mut disk, config.clone());
        fill(&mut disk, &mut log);
        log.close(&mut disk, NOW).unwrap();
        for damage in &damages {
            apply(&mut disk, damage);
        }
        // After a clean shutdown, recovery is skipped.
        let clean = LogOpenOptions { clean_shutdown: true, recovery_point: 80, ..LogOpenOptions::default() };
        let log = Log::open(&mut disk, "logs/t-0", config, LogLimits::default(), clean, NOW).unwrap();
        exercise_reads(&log, &disk);
    }

    #[test]
    fn opening_directory_of_garbage_does_not_panic(files in prop::collection::vec(("[a-z.0-9-]{1,30}", prop::collection::vec(any::<u8>(), 0..100)), 0..10)) {
        let mut disk = MemoryDisk::new();
        disk.create_dir("logs/t-0").unwrap();
        for (name, bytes) in &files {
            disk.write_file(&format!("logs/{name}"), bytes).unwrap();
            disk.write_file(&format!("logs/t-0/{name}"), bytes).unwrap();
            disk.write_file(&format!("logs/t-0/{:020}.{name}", bytes.len()), bytes).unwrap();
        }
        let _ = LogManager::open(&mut disk, LogManagerSettings::new("logs"), NOW, &mut |_| config(&[]));
    }
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 40, ..ProptestConfig::default() })]

    #[test]
    fn recovery_from_corruption_leaves_consistent_log_on_file_disk(damages in prop::collection::vec(damage(), 1..4)) {
        let dir = tempfile::tempdir().unwrap();
        recover(&mut FileDisk::open(dir.path()).unwrap(), &damages);
    }
}
