//! Validation and rewriting of batches on the leader.

use klamm_log::{
    AppendError, AppendOrigin, FetchIsolation, LogAppendInfo, LogConfig, MemoryDisk, RecordError,
};
use klamm_wire::record::batch::BatchIter;
use klamm_wire::record::builder::BatchBuilder;
use klamm_wire::record::compress::Compression;
use klamm_wire::record::inspect::InspectedBatch;
use klamm_wire::{ErrorCode, RecordBatch};

use crate::support::*;

fn append_and_read_back(
    pairs: &[(&str, &str)],
    batch: &InspectedBatch,
) -> (Result<LogAppendInfo, AppendError>, Vec<RecordBatch>) {
    let mut disk = MemoryDisk::new();
    let mut log = open(&mut disk, config(pairs));
    let result = log.append_as_leader(&mut disk, std::slice::from_ref(batch), 4, NOW, AppendOrigin::Client);
    let data = log.read(&disk, 0, usize::MAX, FetchIsolation::LogEnd, true).unwrap();
    (result, BatchIter::new(join(&data.records)).map(Result::unwrap).collect())
}

#[test]
fn log_append_time_overwrites_batch_timestamp() {
    let sent = batch(&[(5, "a"), (NOW + 9, "b")]);
    let (info, stored) = append_and_read_back(&[("message.timestamp.type", "LogAppendTime")], &sent);
    assert_eq!(info.unwrap().log_append_time, NOW);
    assert!(stored[0].crc_holds() && stored[0].header.is_log_append_time());
    assert_eq!((stored[0].header.max_timestamp, stored[0].header.partition_leader_epoch), (NOW, 4));
    assert_eq!(stored[0].body, sent.batch.body);
}

#[test]
fn incorrect_max_timestamp_is_corrected() {
    let mut sent = batch(&[(NOW, "a"), (NOW - 7, "b")]);
    sent.batch = sent.batch.with_max_timestamp(false, NOW + 1000);
    let (info, stored) = append_and_read_back(&[], &sent);
    assert_eq!(info.unwrap().max_timestamp, NOW);
    assert!(stored[0].crc_holds());
    assert_eq!(stored[0].header.max_timestamp, NOW);
}

fn record_errors(error: &AppendError) -> &[RecordError] {
    error.invalid_records.as_ref().map_or(&[], |invalid| &invalid.errors)
}

#[test]
fn out_of_range_timestamps_are_reported_as_record_errors() {
    let hour = 3_600_000;
    let sent = batch(&[(NOW, "a"), (NOW + hour + 1, "b"), (NOW + hour, "c")]);
    let error = append_and_read_back(&[], &sent).0.unwrap_err();
    assert_eq!(error.code, ErrorCode::InvalidTimestamp);
    assert_eq!(record_errors(&error).iter().map(|i| i.batch_index).collect::<Vec<_>>(), [1]);
    let reason = "which is 3600001 ms after the broker's time, and message.timestamp.after.max.ms is 3600000";
    assert!(error.message.ends_with(reason), "{error}");
    let before = [("message.timestamp.before.max.ms", "10")];
    assert_eq!(append_and_read_back(&before, &batch(&[(NOW - 10, "a")])).0.map(|i| i.records), Ok(1));
    let error = append_and_read_back(&before, &batch(&[(NOW, "a"), (NOW - 11, "b")])).0.unwrap_err();
    assert_eq!((error.code, record_errors(&error)[0].batch_index), (ErrorCode::InvalidTimestamp, 1));
    let any = [("message.timestamp.type", "LogAppendTime")];
    assert!(
        append_and_read_back(&any, &batch(&[(0, "a")])).0.is_ok(),
        "LogAppendTime ignores the producer's timestamp"
    );
}

#[test]
fn batch_with_log_append_time_attribute_is_rejected() {
    let mut builder = BatchBuilder::new().log_append_time(NOW);
    builder.push(NOW, None, Some(b"a"), &[]);
    let error = append_and_read_back(&[("message.timestamp.type", "LogAppendTime")], &inspected(builder))
        .0
        .unwrap_err();
    assert_eq!(error.code, ErrorCode::InvalidTimestamp);
}

#[test]
fn compacted_log_rejects_records_without_key() {
    let mut builder = BatchBuilder::new();
    builder.push(NOW, Some(b"k"), Some(b"a"), &[]);
    builder.push(NOW, None, Some(b"b"), &[]);
    let sent = inspected(builder);
    let error = append_and_read_back(&[("cleanup.policy", "compact,delete")], &sent).0.unwrap_err();
    assert_eq!((error.code, record_errors(&error)[0].batch_index), (ErrorCode::InvalidRecord, 1));
    assert!(append_and_read_back(&[], &sent).0.is_ok());
}

#[test]
fn invalid_timestamp_takes_precedence_over_missing_key_and_both_are_reported() {
    let pairs = [("cleanup.policy", "compact"), ("message.timestamp.before.max.ms", "10")];
    let rejection = |records: &[(i64, Option<&[u8]>)]| {
        let mut builder = BatchBuilder::new();
        for (timestamp, key) in records {
            builder.push(*timestamp, *key, Some(b"v"), &[]);
        }
        let error = append_and_read_back(&pairs, &inspected(builder)).0.unwrap_err();
        let summarize = |i: &RecordError| (i.batch_index, i.message.contains("without key"));
        (error.code, record_errors(&error).iter().map(summarize).collect::<Vec<_>>())
    };
    let key: Option<&[u8]> = Some(b"k");
    let both = rejection(&[(NOW, None), (NOW, key), (NOW - 11, key)]);
    assert_eq!(both, (ErrorCode::InvalidTimestamp, vec![(0, true), (2, false)]));
    // The timestamp of a record without a key is not checked.
    assert_eq!(rejection(&[(NOW - 11, None), (NOW, key)]), (ErrorCode::InvalidRecord, vec![(0, true)]));
}

#[test]
fn compressed_record_is_limited_by_decompressed_size() {
    let sized = |codec, values: &[usize]| {
        let mut builder = BatchBuilder::new().compression(codec, None);
        for size in values {
            builder.push(NOW, Some(b"k"), Some(&vec![7; *size]), &[]);
        }
        inspected(builder)
    };
    let limit = sized(Compression::Gzip, &[300]).facts.largest_record;
    let pairs = [("max.decompressed.message.bytes", &*limit.to_string())];
    for codec in Compression::ALL {
        assert!(
            append_and_read_back(&pairs, &sized(codec, &[300, 100, 300])).0.is_ok(),
            "{codec:?}: the limit applies per record"
        );
        let larger = append_and_read_back(&pairs, &sized(codec, &[1, 301])).0;
        assert_eq!(larger.is_ok(), codec == Compression::None);
        if let Err(error) = larger {
            assert_eq!(error.code, ErrorCode::InvalidRecord);
            assert!(
                error.message.ends_with(&format!("max.decompressed.message.bytes is {limit}")),
                "{error}"
            );
        }
    }
}

/// A batch of a few kilobytes can contain millions of records without keys, and each record error
/// is larger than the record itself.
#[test]
fn number_of_record_errors_is_capped() {
    for codec in Compression::ALL {
        let mut builder = BatchBuilder::new().compression(codec, None);
        for _ in 0..200_000 {
            builder.push(NOW, None, None, &[]);
        }
        let pairs = [("cleanup.policy", "compact"), ("max.message.bytes", "10000000")];
        let error = append_and_read_back(&pairs, &inspected(builder)).0.unwrap_err();
        assert_eq!(record_errors(&error).len(), 1_000, "{codec:?}");
        let message = error.invalid_records.unwrap().message;
        assert!(message.contains("due to 200000 record errors"), "{message}");
    }
}

#[test]
fn oversized_batch_is_rejected() {
    let sent = batch(&[(NOW, "0123456789")]);
    let size = sent.batch.size();
    assert!(append_and_read_back(&[("max.message.bytes", &size.to_string())], &sent).0.is_ok());
    let error = append_and_read_back(&[("max.message.bytes", &(size - 1).to_string())], &sent).0.unwrap_err();
    assert_eq!(error.code, ErrorCode::MessageTooLarge);
    let error =
        append_and_read_back(&[("internal.segment.bytes", &(size - 1).to_string())], &sent).0.unwrap_err();
    assert_eq!(error.code, ErrorCode::RecordListTooLarge);
}

#[test]
fn compression_type_recompresses_only_other_codecs() {
    let names = ["uncompressed", "gzip", "snappy", "lz4", "zstd"];
    for source in Compression::ALL {
        let mut builder = BatchBuilder::new().compression(source, None).producer(5, 1, 9);
        for n in 0..20 {
            builder.push(NOW, Some(b"key"), Some(format!("value {n}").as_bytes()), &[(b"h", None)]);
        }
        let sent = inspected(builder);
        for (target, name) in Compression::ALL.into_iter().zip(names) {
            let (info, stored) = append_and_read_back(&[("compression.type", name)], &sent);
            assert_eq!(info.unwrap().last_offset, 19);
            let header = stored[0].header;
            assert!(stored[0].crc_holds());
            assert_eq!(header.compression(), Some(target));
            assert_eq!((header.producer_id, header.producer_epoch, header.base_sequence), (5, 1, 9));
            let record_bytes = |batch: &RecordBatch| batch.records(1 << 20).unwrap().bytes().clone();
            assert_eq!(record_bytes(&stored[0]), record_bytes(&sent.batch));
            assert_eq!(source == target, stored[0].body == sent.batch.body, "{source:?} to {target:?}");
        }
        let (_, stored) = append_and_read_back(&[("compression.type", "producer")], &sent);
        assert_eq!(stored[0].body, sent.batch.body);
    }
}

#[test]
fn config_uses_kafka_defaults_and_limits() {
    let config = |key: &str, value: &str| LogConfig::from_map(&[(key.to_owned(), value.to_owned())].into());
    let defaults = LogConfig::from_map(&klamm_sorted::SortedMap::new()).unwrap();
    assert_eq!(defaults, LogConfig::default());
    assert_eq!(defaults.max_message_bytes, 1_048_588);
    assert!(config("cleanup.policy", "compact").unwrap().compact);
    assert!(!config("cleanup.policy", "compact").unwrap().delete);
    for (key, bad) in [
        ("segment.bytes", "13"),
        ("segment.ms", "0"),
        ("cleanup.policy", "shred"),
        ("compression.type", "rar"),
        ("min.cleanable.dirty.ratio", "1.5"),
        ("preallocate", "maybe"),
        ("retention.ms", "soon"),
        ("min.insync.replicas", "0"),
        ("max.decompressed.message.bytes", "0"),
        ("max.decompressed.message.bytes", "2147483640"),
    ] {
        let error = config(key, bad).unwrap_err();
        assert_eq!((error.key.as_str(), error.value.as_str()), (key, bad));
    }
    assert_eq!(config("retention.ms", "-1").unwrap().retention_ms, -1);
    let decompressed = config("max.decompressed.message.bytes", "1000").unwrap();
    assert_eq!(decompressed.max_decompressed_message_bytes, 1_000);
    assert_eq!(config("not.a.log.key", "1").unwrap(), LogConfig::default());
}
