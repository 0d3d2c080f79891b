//! File and directory names (`LogFileUtils`, `LocalLog`).

/// The log file, which contains the record batches.
pub(crate) const LOG: &str = ".log";
/// The offset index.
pub(crate) const INDEX: &str = ".index";
/// The time index.
pub(crate) const TIME_INDEX: &str = ".timeindex";
/// The index of aborted transactions.
pub(crate) const TXN_INDEX: &str = ".txnindex";
/// A producer state snapshot.
pub(crate) const SNAPSHOT: &str = ".snapshot";
/// A file scheduled for deletion.
pub(crate) const DELETED: &str = ".deleted";
/// A segment that compaction is writing.
pub(crate) const CLEANED: &str = ".cleaned";
/// A compacted segment that is about to replace its source segments.
pub(crate) const SWAP: &str = ".swap";
/// A partition directory scheduled for deletion.
pub(crate) const DELETE_DIR: &str = "-delete";
/// The directory of a log that is not in the cluster metadata (`LogFileUtils.STRAY_DIR_SUFFIX`).
pub(crate) const STRAY_DIR: &str = "-stray";

/// The directory of a future log, which will replace a log in another log directory
/// (`UnifiedLog.FUTURE_DIR_SUFFIX`).
const FUTURE_DIR: &str = "-future";

/// The suffixes of all files of a segment, including the transaction index.
pub(crate) const SEGMENT_FILES: [&str; 4] = [LOG, INDEX, TIME_INDEX, TXN_INDEX];

/// `dir/00000000000000000042.log`
pub(crate) fn file(dir: &str, offset: i64, suffix: &str) -> String {
    let mut path = String::with_capacity(dir.len() + 1 + 20 + suffix.len());
    path.push_str(dir);
    path.push_str("/00000000000000000000");
    // Avoid `format!`, which is slow: each new partition needs several file names.
    let mut digits = [0; 20];
    let digits = decimal(offset, &mut digits);
    path.truncate(path.len() - digits.len());
    path.push_str(digits);
    path.push_str(suffix);
    path
}

/// `dir/name`
pub(crate) fn in_dir(dir: &str, name: &str) -> String {
    [dir, "/", name].concat()
}

/// `dir/topic-0`
pub(crate) fn partition_dir(dir: &str, topic: &str, partition: i32) -> String {
    let mut digits = [0; 20];
    [dir, "/", topic, "-", decimal(partition.into(), &mut digits)].concat()
}

/// Formats a number into `buffer`. Faster than `format!`, for paths and lines that are written by
/// the thousand.
pub(crate) fn decimal(number: i64, buffer: &mut [u8; 20]) -> &str {
    let (mut left, mut at) = (number.unsigned_abs(), buffer.len());
    while left > 0 || at == buffer.len() {
        at -= 1;
        buffer[at] = b'0' + (left % 10) as u8;
        left /= 10;
    }
    if number < 0 {
        at -= 1;
        buffer[at] = b'-';
    }
    std::str::from_utf8(&buffer[at..]).unwrap_or_default()
}

/// Parses the offset from a file name. Returns `None` unless the name starts with 20 digits and a
/// dot.
pub fn offset_of(name: &str) -> Option<i64> {
    let (digits, rest) = name.split_at_checked(20)?;
    if !rest.starts_with('.') || !digits.bytes().all(|b| b.is_ascii_digit()) {
        return None;
    }
    digits.parse().ok()
}

/// Returns the directory name of a future log: `topic-0.<unique>-future`.
pub(crate) fn future_dir(topic: &str, partition: i32, unique: &str) -> String {
    format!("{topic}-{partition}.{unique}{FUTURE_DIR}")
}

/// Parses the topic and partition from the directory name of a future log.
pub(crate) fn future_partition_of(name: &str) -> Option<(String, i32)> {
    let (of, _) = name.strip_suffix(FUTURE_DIR)?.rsplit_once('.')?;
    topic_partition_of(of)
}

/// Parses the topic and partition from a directory name such as `topic-0`.
pub fn topic_partition_of(name: &str) -> Option<(String, i32)> {
    let (topic, partition) = name.rsplit_once('-')?;
    let digits = !partition.is_empty() && partition.bytes().all(|b| b.is_ascii_digit());
    if topic.is_empty() || !digits {
        return None;
    }
    Some((topic.to_owned(), partition.parse().ok()?))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn decimal_matches_std_formatting() {
        for number in [0, 7, 10, 42, -1, 1_000_000, i64::MAX, i64::MIN] {
            assert_eq!(decimal(number, &mut [0; 20]), number.to_string());
        }
        assert_eq!(file("d", 42, LOG), "d/00000000000000000042.log");
        assert_eq!(file("d", i64::MAX, ""), format!("d/{:020}", i64::MAX));
        assert_eq!(partition_dir("logs", "a-b", 10), "logs/a-b-10");
    }
}
