//! Compaction retains the latest value of each key.

use klamm_log::disk::{DiskErrorKind, FlushOutcome};
use klamm_log::{AppendOrigin, CleanerSettings, Disk, DiskError, FileDisk, Log, LogOpenOptions, MemoryDisk};
use klamm_sorted::SortedMap;
use klamm_wire::record::batch::BatchIter;
use klamm_wire::record::builder::BatchBuilder;
use klamm_wire::record::compress::Compression;
use proptest::prelude::*;

use crate::support::*;

const DAY: i64 = 86_400_000;

type Write = (u8, Option<u8>);

/// Returns the (offset, key, value) of every record.
fn read_records(log: &Log, disk: &dyn Disk) -> Vec<(i64, String, Option<String>)> {
    let mut out = Vec::new();
    let mut offset = log.log_start_offset();
    while offset < log.log_end_offset() {
        let data = log.read(disk, offset, 1 << 20, klamm_log::FetchIsolation::LogEnd, true).unwrap();
        if data.size == 0 {
            break;
        }
        for batch in BatchIter::new(join(&data.records)) {
            let batch = batch.unwrap();
            for record in &batch.records(1 << 20).unwrap() {
                let record = record.unwrap();
                let text = |b: &[u8]| String::from_utf8(b.to_vec()).unwrap();
                let at = batch.header.base_offset + i64::from(record.offset_delta);
                out.push((at, text(record.key.unwrap_or_default()), record.value.map(text)));
            }
            offset = batch.header.next_offset();
        }
    }
    out
}

fn latest_by_key(read_records: &[(i64, String, Option<String>)]) -> SortedMap<String, (i64, String)> {
    let mut latest_by_key = SortedMap::new();
    for (offset, key, value) in read_records {
        match value {
            Some(value) => latest_by_key.insert(key.clone(), (*offset, value.clone())),
            None => latest_by_key.remove(key),
        };
    }
    latest_by_key
}

fn write(log: &mut Log, disk: &mut dyn Disk, batch: &[Write], codec: Compression, now: i64) {
    let mut builder = BatchBuilder::new().compression(codec, None);
    for (key, value) in batch {
        let value = value.map(|v| format!("value {v}"));
        builder.push(now, Some(format!("key {key}").as_bytes()), value.as_deref().map(str::as_bytes), &[]);
    }
    log.append_as_leader(disk, &[inspected(builder)], 0, now, AppendOrigin::Client).unwrap();
    log.update_high_watermark(log.log_end_offset());
}

fn compacted() -> std::sync::Arc<klamm_log::LogConfig> {
    config(&[
        ("cleanup.policy", "compact"),
        ("internal.segment.bytes", "600"),
        ("index.interval.bytes", "100"),
        ("min.cleanable.dirty.ratio", "0"),
        ("message.timestamp.after.max.ms", &i64::MAX.to_string()),
    ])
}

fn check(disk: &mut dyn Disk, batches: &[Vec<Write>], codec: Compression, memory: u64, increment_bytes: u64) {
    let settings = CleanerSettings { dedupe_buffer_bytes: memory, ..CleanerSettings::default() };
    let mut log = open(disk, compacted());
    let mut now = NOW;
    for (n, batch) in batches.iter().enumerate() {
        write(&mut log, disk, batch, codec, now);
        if n % 7 != 6 {
            continue;
        }
        now += DAY / 2;
        let before = read_records(&log, disk);
        let end = log.log_end_offset();
        let cleanable = log.cleanable(now);
        let report = clean_incrementally(&mut log, disk, &settings, now, increment_bytes);
        if let Some(part) = cleanable.filter(|part| part.first_dirty_offset < part.first_uncleanable_offset) {
            assert!(report.end_offset > part.first_dirty_offset, "every compaction must make progress");
        }
        let after = read_records(&log, disk);
        assert!(after.iter().all(|row| before.contains(row)), "compaction must not add records");
        assert!(after.is_sorted_by(|a, b| a.0 < b.0));
        assert_eq!(latest_by_key(&after), latest_by_key(&before));
        assert_eq!(log.log_end_offset(), end);
        assert_eq!(log.verify(disk).unwrap(), Vec::<String>::new());
    }
    let before = read_records(&log, disk);
    disk.crash();
    let log = open_with(
        disk,
        compacted(),
        LogOpenOptions { high_watermark: i64::MAX, ..LogOpenOptions::default() },
    );
    assert_eq!(read_records(&log, disk), before);
}

fn batches() -> impl Strategy<Value = (Vec<Vec<Write>>, usize, u64, u64)> {
    let record = (0..8_u8, prop::option::weighted(0.8, any::<u8>()));
    (prop::collection::vec(prop::collection::vec(record, 1..5), 1..60), 0..3_usize, 0..400_u64, 1..2000_u64)
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 60, ..ProptestConfig::default() })]

    #[test]
    fn compaction_retains_latest_value_of_each_key((batches, codec, memory, increment_bytes) in batches()) {
        let codec = [Compression::None, Compression::Gzip, Compression::Lz4][codec];
        check(&mut MemoryDisk::new(), &batches, codec, memory, increment_bytes);
    }
}

proptest! {
    // Few cases, because each compaction waits for real fsyncs.
    #![proptest_config(ProptestConfig { cases: 6, ..ProptestConfig::default() })]

    #[test]
    fn compaction_retains_latest_value_of_each_key_on_file_disk((batches, _, memory, increment_bytes) in batches()) {
        let dir = tempfile::tempdir().unwrap();
        check(&mut FileDisk::open(dir.path()).unwrap(), &batches, Compression::None, memory, increment_bytes);
    }
}

#[test]
fn tombstone_is_retained_for_delete_retention_ms_after_first_compaction() {
    let mut disk = MemoryDisk::new();
    let mut log = open(&mut disk, compacted());
    write(&mut log, &mut disk, &[(1, Some(1))], Compression::None, NOW);
    write(&mut log, &mut disk, &[(1, None)], Compression::None, NOW);
    let tombstones = |log: &Log, disk: &MemoryDisk| {
        read_records(log, disk).into_iter().filter(|r| r.1 == "key 1").collect::<Vec<_>>()
    };
    let clean_at = |log: &mut Log, disk: &mut MemoryDisk, now: i64| {
        write(log, disk, &[(2, Some(2))], Compression::None, now);
        log.roll(disk, now).unwrap();
        log.clean(disk, &CleanerSettings::default(), now).unwrap();
    };
    clean_at(&mut log, &mut disk, NOW);
    assert_eq!(tombstones(&log, &disk), [(1, "key 1".to_owned(), None)]);
    clean_at(&mut log, &mut disk, NOW + DAY - 1);
    assert_eq!(tombstones(&log, &disk).len(), 1);
    clean_at(&mut log, &mut disk, NOW + DAY);
    assert_eq!(tombstones(&log, &disk), []);
}

#[test]
fn delete_retention_ms_of_an_imported_tombstone_counts_from_the_import() {
    let mut disk = MemoryDisk::new();
    let mut log = open(&mut disk, compacted());
    write(&mut log, &mut disk, &[(1, None)], Compression::None, NOW);
    let mut survives_compaction_at = |log: &mut Log, now: i64| {
        write(log, &mut disk, &[(2, Some(2))], Compression::None, now);
        log.roll(&mut disk, now).unwrap();
        log.clean(&mut disk, &CleanerSettings::default(), now).unwrap();
        read_records(log, &disk).iter().any(|record| record.1 == "key 1")
    };
    assert!(survives_compaction_at(&mut log, NOW));
    let imported_at = NOW + 10 * DAY;
    log.update_config(
        klamm_log::LogConfig { loaded_at_ms: Some(imported_at), ..(*compacted()).clone() }.into(),
    );
    assert!(survives_compaction_at(&mut log, imported_at + DAY - 1));
    assert!(!survives_compaction_at(&mut log, imported_at + DAY));
}

#[test]
fn compaction_is_due_above_min_dirty_ratio() {
    let mut disk = MemoryDisk::new();
    let mut log = open(&mut disk, config(&[("cleanup.policy", "compact")]));
    assert_eq!(log.cleanable(NOW), None);
    write(&mut log, &mut disk, &[(1, Some(1))], Compression::None, NOW);
    assert_eq!(log.cleanable(NOW), None, "the active segment is not cleanable");
    log.roll(&mut disk, NOW).unwrap();
    assert!(log.cleanable(NOW).unwrap().is_due);
    log.clean(&mut disk, &CleanerSettings::default(), NOW).unwrap();
    assert!(!log.cleanable(NOW).unwrap().is_due);
}

/// A segment partly deleted by DeleteRecords counts as both clean and dirty (`LogToClean`).
#[test]
fn partly_deleted_segment_counts_as_clean_and_dirty() {
    let mut disk = MemoryDisk::new();
    let mut log = open(&mut disk, config(&[("cleanup.policy", "compact")]));
    for _ in 0..2 {
        write(&mut log, &mut disk, &[(1, Some(1)), (2, Some(2))], Compression::None, NOW);
        write(&mut log, &mut disk, &[(1, Some(3)), (2, Some(4))], Compression::None, NOW);
        log.roll(&mut disk, NOW).unwrap();
    }
    let ratio = |log: &Log| log.cleanable(NOW).map(|cleanable| (cleanable.ratio, cleanable.is_due));
    assert_eq!(ratio(&log), Some((1.0, true)));
    log.maybe_increment_log_start_offset(&mut disk, 1).unwrap();
    assert_eq!(ratio(&log), Some((2.0 / 3.0, true)));
    log.maybe_increment_log_start_offset(&mut disk, 5).unwrap();
    assert_eq!(ratio(&log), Some((1.0 / 3.0, false)));
}

#[test]
fn log_accepts_appends_during_compaction() {
    let mut disk = MemoryDisk::new();
    let mut log = open(&mut disk, compacted());
    for n in 0..40 {
        write(&mut log, &mut disk, &[(n % 3, Some(n)), (n % 5, None)], Compression::None, NOW);
    }
    let before = latest_by_key(&read_records(&log, &disk));
    assert!(log.start_cleaning(&CleanerSettings::default(), NOW));
    assert!(!log.start_cleaning(&CleanerSettings::default(), NOW), "only one compaction can run at a time");
    assert_eq!(log.cleanable(NOW), None);
    let (mut increments, mut writes) = (0, 0);
    let report = loop {
        increments += 1;
        if increments % 10 == 0 {
            write(&mut log, &mut disk, &[(9, Some(increments))], Compression::None, NOW);
            writes += 1;
        }
        assert_eq!(
            log.delete_old_segments(&mut disk, NOW + 30 * DAY).unwrap().total(),
            0,
            "retention waits for the compaction"
        );
        if let Some(report) = log.continue_cleaning(&mut disk, 1, NOW).unwrap() {
            break report;
        }
    };
    assert!(increments > 60 && writes > 6, "each increment reads one batch, and there are two passes");
    assert!(report.bytes_after < report.bytes_before && report.end_offset <= 80);
    let mut after = latest_by_key(&read_records(&log, &disk));
    after.remove("key 9").unwrap();
    assert_eq!(after, before);
    assert_eq!(log.verify(&disk).unwrap(), Vec::<String>::new());
}

#[test]
fn truncation_aborts_compaction() {
    let mut disk = MemoryDisk::new();
    let mut log = open(&mut disk, compacted());
    for n in 0..40 {
        write(&mut log, &mut disk, &[(n % 3, Some(n))], Compression::None, NOW);
    }
    for increments in [1, 20, 36] {
        assert!(log.start_cleaning(&CleanerSettings::default(), NOW));
        for _ in 0..increments {
            assert_eq!(log.continue_cleaning(&mut disk, 1, NOW).unwrap(), None);
        }
        let end = log.log_end_offset() - 1;
        assert!(log.truncate_to(&mut disk, end, NOW).unwrap());
        assert!(!log.is_cleaning() && log.cleaner_checkpoint().is_none());
        let left = disk.list("logs/t-0").unwrap().into_iter().filter(|file| file.name.ends_with(".cleaned"));
        assert_eq!(left.count(), 0);
        assert_eq!(log.verify(&disk).unwrap(), Vec::<String>::new());
    }
}

#[test]
fn cleaned_segment_replaces_sources_only_once_durable() {
    let mut disk = MemoryDisk::with_deferred_flush();
    let mut log = open(&mut disk, compacted());
    for n in 0..40 {
        write(&mut log, &mut disk, &[(n % 3, Some(n))], Compression::None, NOW);
    }
    run_flushes(&mut log, &mut disk, NOW);
    assert!(log.start_cleaning(&CleanerSettings::default(), NOW));
    assert!(log.is_cleaning_flushed(), "nothing has been written yet");
    // Segments with no retained records need no fsync, so this call removes them.
    assert_eq!(log.continue_cleaning(&mut disk, u64::MAX, NOW).unwrap(), None);
    let before = read_records(&log, &disk);
    for _ in 0..3 {
        assert_eq!(log.continue_cleaning(&mut disk, u64::MAX, NOW).unwrap(), None);
        assert!(!log.is_cleaning_flushed());
        assert_eq!(read_records(&log, &disk), before, "reads still see the original segments");
    }
    write(&mut log, &mut disk, &[(9, Some(9))], Compression::None, NOW);
    let report = loop {
        run_flushes(&mut log, &mut disk, NOW);
        if let Some(report) = log.continue_cleaning(&mut disk, u64::MAX, NOW).unwrap() {
            break report;
        }
    };
    assert!(report.bytes_after < report.bytes_before);
    let after = read_records(&log, &disk);
    assert!(after.len() < before.len(), "{after:?}");
    assert_eq!(after.last(), Some(&(40, "key 9".to_owned(), Some("value 9".to_owned()))));
    disk.power_loss(&mut |_, _| 0);
    let log = open_with(&mut disk, compacted(), LogOpenOptions::default());
    assert_eq!(log.verify(&disk).unwrap(), Vec::<String>::new());
    assert_eq!(read_records(&log, &disk)[..2], after[..2], "the compacted segment survives a power loss");
}

#[test]
fn compaction_does_not_complete_after_failed_fsync() {
    let mut disk = MemoryDisk::with_deferred_flush();
    let mut log = open(&mut disk, compacted());
    for n in 0..40 {
        write(&mut log, &mut disk, &[(n % 3, Some(n))], Compression::None, NOW);
    }
    run_flushes(&mut log, &mut disk, NOW);
    assert!(log.start_cleaning(&CleanerSettings::default(), NOW));
    assert_eq!(log.continue_cleaning(&mut disk, u64::MAX, NOW).unwrap(), None);
    let before = read_records(&log, &disk);
    let jobs: Vec<_> = disk.take_flush_jobs().into_iter().map(|job| job.run()).collect();
    assert!(!jobs.is_empty());
    for done in jobs {
        let result = Err(DiskError::new(DiskErrorKind::Io, "", "broken"));
        let outcome = FlushOutcome { result, ..done };
        disk.complete_flush(&outcome);
        assert!(
            log.on_flushed(&outcome, NOW),
            "the log must claim the failed fsync, so that its directory goes offline"
        );
    }
    assert_eq!(log.continue_cleaning(&mut disk, u64::MAX, NOW).unwrap(), None);
    assert_eq!(read_records(&log, &disk), before);
}

/// A batch that loses no records is copied byte for byte.
#[test]
fn fully_retained_batch_is_copied_unchanged() {
    let mut disk = MemoryDisk::new();
    let mut log = open(&mut disk, compacted());
    for n in 0..12_u8 {
        write(&mut log, &mut disk, &[(2 * n, Some(n)), (2 * n + 1, Some(n))], Compression::Gzip, NOW);
    }
    write(&mut log, &mut disk, &[(0, Some(99))], Compression::Gzip, NOW);
    let stored = |log: &Log, disk: &dyn Disk| {
        let data = log.read(disk, 0, 1 << 20, klamm_log::FetchIsolation::LogEnd, true).unwrap();
        BatchIter::new(join(&data.records)).map(|batch| batch.unwrap().to_bytes()).collect::<Vec<_>>()
    };
    let before = stored(&log, &disk);
    log.roll(&mut disk, NOW).unwrap();
    log.clean(&mut disk, &CleanerSettings::default(), NOW).unwrap();
    let after = stored(&log, &disk);
    assert_eq!(after.len(), before.len());
    assert_ne!(after[0], before[0], "the first batch lost its first record");
    assert_eq!(after[1..], before[1..]);
}
