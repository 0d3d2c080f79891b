//! Compaction of a log with transactions: a `read_committed` consumer sees the same latest values
//! before and after.

use klamm_log::{AppendOrigin, CleanerSettings, FetchIsolation, Log, LogOpenOptions, MemoryDisk};
use klamm_sorted::{SortedMap, SortedSet};
use klamm_wire::record::batch::BatchIter;
use klamm_wire::record::builder::BatchBuilder;
use klamm_wire::record::control::EndTxnMarker;
use klamm_wire::record::inspect::inspect_batches;
use proptest::prelude::*;

use crate::support::*;

const DAY: i64 = 86_400_000;

#[derive(Debug, Clone)]
enum Step {
    Write { producer: Option<u8>, key: u8, value: Option<u8> },
    End { producer: u8, commit: bool },
    Clean { days: u8 },
}

fn step() -> impl Strategy<Value = Step> {
    prop_oneof![
        8 => (prop::option::weighted(0.8, 0..3_u8), 0..4_u8, prop::option::weighted(0.85, any::<u8>()))
            .prop_map(|(producer, key, value)| Step::Write { producer, key, value }),
        4 => (0..3_u8, any::<bool>()).prop_map(|(producer, commit)| Step::End { producer, commit }),
        1 => (0..3_u8).prop_map(|days| Step::Clean { days }),
    ]
}

/// Returns the latest value of each key as seen by a consumer with `isolation.level=read_committed`
/// (`CompletedFetch`).
fn read_committed_values(log: &Log, disk: &MemoryDisk) -> SortedMap<String, String> {
    let mut read_committed_values = SortedMap::new();
    let mut offset = log.log_start_offset();
    while offset < log.last_stable_offset() {
        let data = log.read(disk, offset, 400, FetchIsolation::TxnCommitted, true).unwrap();
        if data.size == 0 {
            break;
        }
        let mut upcoming: Vec<_> =
            data.aborted_transactions.iter().map(|t| (t.first_offset, t.producer_id)).collect();
        upcoming.sort_unstable();
        let mut upcoming = upcoming.into_iter().peekable();
        let mut aborted = SortedSet::new();
        for batch in BatchIter::new(join(&data.records)) {
            let batch = batch.unwrap();
            let header = batch.header;
            offset = header.next_offset();
            while let Some((_, producer)) = upcoming.next_if(|(first, _)| *first <= header.last_offset()) {
                aborted.insert(producer);
            }
            for record in &batch.records(1 << 20).unwrap() {
                let record = record.unwrap();
                if header.is_control() {
                    if record.key.unwrap()[3] == 0 {
                        aborted.remove(&header.producer_id);
                    }
                } else if !(header.is_transactional() && aborted.contains(&header.producer_id)) {
                    let text = |b: &[u8]| String::from_utf8(b.to_vec()).unwrap();
                    let key = text(record.key.unwrap());
                    match record.value {
                        Some(value) => read_committed_values.insert(key, text(value)),
                        None => read_committed_values.remove(&key),
                    };
                }
            }
        }
    }
    read_committed_values
}

fn check(steps: &[Step]) {
    let config = config(&[
        ("cleanup.policy", "compact"),
        ("internal.segment.bytes", "500"),
        ("index.interval.bytes", "100"),
        ("min.cleanable.dirty.ratio", "0"),
    ]);
    let mut disk = MemoryDisk::new();
    let mut log = open(&mut disk, config.clone());
    let mut now = NOW;
    let mut sequences = [0; 3];
    let mut open_txns = SortedSet::new();
    for step in steps {
        match step {
            Step::Write { producer, key, value } => {
                let mut builder = BatchBuilder::new();
                if let Some(id) = producer {
                    let sequence = &mut sequences[usize::from(*id)];
                    builder = builder.producer(i64::from(*id), 0, *sequence).transactional();
                    *sequence += 1;
                    open_txns.insert(*id);
                }
                let value = value.map(|v| v.to_string());
                builder.push(now, Some(&[b'a' + key]), value.as_deref().map(str::as_bytes), &[]);
                log.append_as_leader(&mut disk, &[inspected(builder)], 0, now, AppendOrigin::Client).unwrap();
            }
            Step::End { producer, commit } => {
                open_txns.remove(producer);
                let marker = EndTxnMarker { committed: *commit, coordinator_epoch: 0 };
                let marker = marker.batch(i64::from(*producer), 0, now).to_bytes();
                let marker = inspect_batches(&marker).unwrap();
                log.append_as_leader(&mut disk, &marker, 0, now, AppendOrigin::Coordinator).unwrap();
            }
            Step::Clean { days } => {
                now += i64::from(*days) * DAY;
                let before = read_committed_values(&log, &disk);
                let aborted = log.aborted_transactions(&disk, 0, i64::MAX).unwrap();
                clean_incrementally(&mut log, &mut disk, &CleanerSettings::default(), now, 300);
                assert_eq!(read_committed_values(&log, &disk), before);
                let left = log.aborted_transactions(&disk, 0, i64::MAX).unwrap();
                assert!(left.iter().all(|txn| aborted.contains(txn)));
            }
        }
        log.update_high_watermark(log.log_end_offset());
        assert_eq!(log.first_unstable_offset().is_some(), !open_txns.is_empty());
    }
    assert_eq!(log.verify(&disk).unwrap(), Vec::<String>::new());
    // Recovery restores the same state: every producer's last sequence and the open transactions.
    let sequences = |log: &Log| {
        log.active_producers().iter().map(|p| (p.producer_id, p.last_sequence)).collect::<Vec<_>>()
    };
    let (known, stable, seen) =
        (sequences(&log), log.last_stable_offset(), read_committed_values(&log, &disk));
    let options =
        LogOpenOptions { high_watermark: i64::MAX, cleaner_offset: Some(0), ..LogOpenOptions::default() };
    let log = open_with(&mut disk, config, options);
    assert_eq!(
        (sequences(&log), log.last_stable_offset(), read_committed_values(&log, &disk)),
        (known, stable, seen)
    );
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 150, ..ProptestConfig::default() })]

    #[test]
    fn compaction_preserves_read_committed_view(steps in prop::collection::vec(step(), 1..120)) {
        check(&steps);
    }
}

#[test]
fn aborted_records_are_removed_before_their_marker() {
    let mut disk = MemoryDisk::new();
    let mut log =
        open(&mut disk, config(&[("cleanup.policy", "compact"), ("min.cleanable.dirty.ratio", "0")]));
    let written = |log: &mut Log, disk: &mut MemoryDisk, producer: i64, sequence, key: &[u8]| {
        let mut builder = BatchBuilder::new().producer(producer, 0, sequence).transactional();
        builder.push(NOW, Some(key), Some(b"value"), &[]);
        log.append_as_leader(disk, &[inspected(builder)], 0, NOW, AppendOrigin::Client).unwrap();
    };
    let end = |log: &mut Log, disk: &mut MemoryDisk, committed| {
        let marker = EndTxnMarker { committed, coordinator_epoch: 0 }.batch(1, 0, NOW).to_bytes();
        let marker = inspect_batches(&marker).unwrap();
        log.append_as_leader(disk, &marker, 0, NOW, AppendOrigin::Coordinator).unwrap();
    };
    written(&mut log, &mut disk, 1, 0, b"aborted");
    end(&mut log, &mut disk, false);
    written(&mut log, &mut disk, 1, 1, b"kept");
    end(&mut log, &mut disk, true);
    let clean_at = |log: &mut Log, disk: &mut MemoryDisk, now| {
        append(log, disk, &["more"]);
        log.update_high_watermark(log.log_end_offset());
        log.roll(disk, now).unwrap();
        log.clean(disk, &CleanerSettings::default(), now).unwrap();
        let data = log.read(disk, 0, 4096, FetchIsolation::LogEnd, true).unwrap();
        let batches: Vec<_> = BatchIter::new(join(&data.records)).map(Result::unwrap).collect();
        batches
            .iter()
            .filter(|b| b.header.records_count > 0 && b.header.is_transactional())
            .map(|b| b.header.base_offset)
            .collect::<Vec<_>>()
    };
    assert_eq!(clean_at(&mut log, &mut disk, NOW), [1, 2, 3], "the aborted record is removed");
    // The first compaction still saw the record, so the marker was needed. Its
    // `delete.retention.ms` (one day) starts at the compaction that finds it obsolete.
    assert_eq!(
        clean_at(&mut log, &mut disk, NOW + 1 + DAY),
        [1, 2, 3],
        "the abort marker is retained for another day"
    );
    assert_eq!(
        clean_at(&mut log, &mut disk, NOW + 2 + 2 * DAY),
        [2, 3],
        "a commit marker is retained as long as its records"
    );
}

#[test]
fn abort_marker_is_retained_while_its_transaction_has_a_batch() {
    let mut disk = MemoryDisk::new();
    let mut log =
        open(&mut disk, config(&[("cleanup.policy", "compact"), ("min.cleanable.dirty.ratio", "0")]));
    let mut builder = BatchBuilder::new().producer(1, 0, 0).transactional();
    builder.push(NOW, Some(b"aborted"), Some(b"value"), &[]);
    log.append_as_leader(&mut disk, &[inspected(builder)], 0, NOW, AppendOrigin::Client).unwrap();
    let marker = EndTxnMarker { committed: false, coordinator_epoch: 0 }.batch(1, 0, NOW).to_bytes();
    let marker = inspect_batches(&marker).unwrap();
    log.append_as_leader(&mut disk, &marker, 0, NOW, AppendOrigin::Coordinator).unwrap();
    for day in 0..4 {
        let now = NOW + 2 * day * DAY;
        append(&mut log, &mut disk, &["more"]);
        log.update_high_watermark(log.log_end_offset());
        log.roll(&mut disk, now).unwrap();
        log.clean(&mut disk, &CleanerSettings::default(), now).unwrap();
        // The producer's last batch is retained, empty. Without the marker, its transaction would
        // look open.
        let left = log.headers(&disk, 0).unwrap();
        let left = left.iter().filter(|h| h.producer_id == 1).map(|h| (h.base_offset, h.records_count));
        assert_eq!(left.collect::<Vec<_>>(), [(0, 0), (1, 1)], "on day {}", 2 * day);
        assert_eq!(log.aborted_transactions(&disk, 0, i64::MAX).unwrap().len(), 1);
    }
}
