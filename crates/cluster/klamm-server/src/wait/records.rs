//! The wait for a topic's records. Its caller polls for pages, and applies the test's condition.

use std::str::FromStr;
use std::sync::LazyLock;
use std::time::{Duration, Instant};
use std::{fmt, mem};

use klamm_common::TopicPartition;
use klamm_common::trace::phrases::count;
use klamm_history::wait::{AcknowledgedRecords, Blocker, LeaderLog, NotYet, partitions_of, visit_partitions};
use klamm_wire::Uuid;
use klamm_world::{LogRecord, World};

use super::{DescribeWait, Expected, WaitError, run};
use crate::Server;
use crate::driver::{Driver, State};

/// The size at which a page is complete.
const PAGE_BYTES: usize = 1 << 20;
/// The size that a record counts for in addition to its contents.
const RECORD_OVERHEAD: usize = 200;
/// The number of records to read while their size is unknown.
const FIRST_READ: usize = 16;
/// The time after the timeout for which a caller may still read the records that are there.
const READ_GRACE: Duration = Duration::from_secs(30);
/// The number of records that a timeout shows, and the characters of each key and value.
const SHOWN_RECORDS: usize = 5;
const SHOWN_CHARS: usize = 200;

/// The origin of the times in cursors.
static EPOCH: LazyLock<Instant> = LazyLock::new(Instant::now);

/// What a test waits for.
#[derive(Debug, Clone, Copy)]
pub struct RecordWait<'a> {
    pub topic: &'a str,
    pub count: usize,
    /// Whether only some records count.
    pub has_condition: bool,
    pub timeout: Duration,
    pub describe: DescribeWait,
}

/// Committed records that no earlier page had.
#[derive(Debug)]
pub struct Page {
    pub records: Vec<LogRecord>,
    /// Whether all partitions have been read to their end, so that the wait may return.
    pub is_complete: bool,
}

/// The progress of a wait.
#[derive(Debug, Clone)]
pub struct Cursor {
    /// The start of the wait, since [`EPOCH`].
    started: Duration,
    topic_id: Uuid,
    /// The next offset of each partition.
    offsets: Vec<i64>,
    /// The number and the size of the records so far.
    records: usize,
    bytes: usize,
    /// The partitions and offsets of the latest records.
    latest: Vec<(i32, i64)>,
    /// Whether the caller has got all records that arrived within the timeout.
    has_expired: bool,
}

impl Cursor {
    /// Starts a wait now.
    pub fn start() -> Self {
        let (started, topic_id) = (EPOCH.elapsed(), Uuid::nil());
        Self {
            started,
            topic_id,
            offsets: Vec::new(),
            records: 0,
            bytes: 0,
            latest: Vec::new(),
            has_expired: false,
        }
    }

    fn add(&mut self, record: &LogRecord) -> usize {
        let headers = record.headers.iter().filter_map(|header| header.value.as_ref());
        let contents = record.key.iter().chain(&record.value).chain(headers);
        let size = RECORD_OVERHEAD + contents.map(|bytes| bytes.len()).sum::<usize>();
        self.records += 1;
        self.bytes += size;
        if self.latest.len() == SHOWN_RECORDS {
            self.latest.remove(0);
        }
        self.latest.push((record.partition, record.offset));
        size
    }

    /// Returns the number of records that probably fill this many bytes.
    fn records_in(&self, bytes: usize) -> usize {
        match self.bytes.checked_div(self.records) {
            Some(average) if average > 0 => bytes / average + 1,
            _ => FIRST_READ,
        }
    }
}

impl fmt::Display for Cursor {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { started, topic_id, offsets, records, bytes, latest, has_expired } = self;
        serde_json::json!([started, topic_id.to_string(), offsets, records, bytes, latest, has_expired])
            .fmt(f)
    }
}

impl FromStr for Cursor {
    type Err = &'static str;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        let invalid = "invalid cursor; pass the cursor of the previous response unchanged";
        let (started, topic_id, offsets, records, bytes, latest, has_expired) =
            serde_json::from_str(text).map_err(|_| invalid)?;
        let topic_id = Uuid::parse_str(topic_id).map_err(|_| invalid)?;
        let cursor = Self { started, topic_id, offsets, records, bytes, latest, has_expired };
        let is_plausible = started <= EPOCH.elapsed()
            && cursor.latest.len() <= SHOWN_RECORDS
            && cursor.offsets.iter().all(|offset| *offset >= 0);
        is_plausible.then_some(cursor).ok_or(invalid)
    }
}

/// Reads one page.
struct Reader<'a> {
    state: &'a State,
    cursor: &'a mut Cursor,
    records: Vec<LogRecord>,
    free_bytes: usize,
}

impl Reader<'_> {
    /// Reads a partition up to its last stable offset, or until the page is full.
    fn read(&mut self, log: &LeaderLog) -> Result<(), Blocker> {
        if mem::replace(&mut self.cursor.topic_id, log.topic_id) != log.topic_id {
            self.cursor.offsets.clear();
        }
        let (world, index) = (&self.state.world, log.partition.partition as usize);
        self.cursor.offsets.resize(self.cursor.offsets.len().max(index + 1), 0);
        let (mut next, end) = (self.cursor.offsets[index], log.status.last_stable_offset);
        if next >= end {
            return Ok(());
        }
        let mut hidden = self.state.scopes.of_other_tests(world, log).into_iter().peekable();
        while next < end && self.free_bytes > 0 {
            if let Some(skipped) = hidden.next_if(|range| range.start <= next) {
                next = next.max(skipped.end);
                continue;
            }
            let until = hidden.peek().map_or(end, |range| range.start.min(end));
            let offsets_left = usize::try_from(until - next).unwrap_or(usize::MAX);
            let limit = self.cursor.records_in(self.free_bytes).min(offsets_left);
            let mut records = committed_records(world, log, next, limit)?;
            records.retain(|record| record.offset < until);
            next = records.get(limit - 1).map_or(until, |last| last.offset + 1);
            self.cursor.offsets[index] = next;
            for record in &records {
                self.free_bytes = self.free_bytes.saturating_sub(self.cursor.add(record));
            }
            self.records.append(&mut records);
        }
        self.cursor.offsets[index] = next;
        Ok(())
    }
}

fn committed_records(
    world: &World,
    log: &LeaderLog,
    first: i64,
    limit: usize,
) -> Result<Vec<LogRecord>, Blocker> {
    let TopicPartition { topic, partition } = &log.partition;
    let records = world.committed_records(log.leader, topic, *partition, first, limit);
    records.ok_or_else(|| Blocker::Unreadable(log.partition.clone()))
}

/// Returns the next page, if it has records or ends the wait.
fn check(
    state: &State,
    wait: RecordWait<'_>,
    matched: usize,
    cursor: &mut Cursor,
    acknowledged: &mut AcknowledgedRecords,
) -> Result<Page, NotYet> {
    let free_bytes = if cursor.has_expired { 0 } else { PAGE_BYTES };
    let mut reader = Reader { state, cursor, records: Vec::new(), free_bytes };
    let visit = visit_partitions(&state.world, wait.topic, acknowledged, &mut |log| reader.read(log))?;
    let Reader { records, free_bytes, .. } = reader;
    let is_complete = visit.is_complete() && free_bytes > 0;
    if !records.is_empty() || (is_complete && matched >= wait.count) {
        let elapsed = EPOCH.elapsed().saturating_sub(cursor.started);
        let grace = if free_bytes > 0 { Duration::ZERO } else { READ_GRACE };
        cursor.has_expired = elapsed >= wait.timeout.saturating_add(grace);
        return Ok(Page { records, is_complete });
    }
    Err(visit.into_blocked(cursor.records))
}

/// Waits for the next page. The caller has found `matched` records in the earlier pages.
pub(crate) async fn poll_records(
    (server, driver): (&Server, &Driver),
    wait: RecordWait<'_>,
    matched: usize,
    cursor: &mut Cursor,
) -> Result<Page, WaitError> {
    let condition = if wait.has_condition { " for which the condition is true" } else { "" };
    let text = format!("topic {} to have {}{condition}", wait.topic, count(wait.count, "committed record"));
    let expected = Expected { text, group: None, describe: wait.describe };
    let (started, mut acknowledged) = (*EPOCH + cursor.started, AcknowledgedRecords::default());
    let next_page = |state: &State| check(state, wait, matched, cursor, &mut acknowledged);
    match run(driver, &expected, (started, wait.timeout), next_page).await {
        Ok(mut page) => {
            server.decode_records(wait.topic, &mut page.records);
            Ok(page)
        }
        Err(WaitError::Timeout(message)) => {
            Err(WaitError::Timeout(message + &describe_arrivals((server, driver), wait, matched, cursor)))
        }
        Err(error) => Err(error),
    }
}

/// Shows the latest records that a wait has read, and mentions those that it has omitted.
fn describe_arrivals(
    (server, driver): (&Server, &Driver),
    wait: RecordWait<'_>,
    matched: usize,
    cursor: &Cursor,
) -> String {
    let (mut latest, mut has_omitted) = (Vec::new(), false);
    driver.read(|state| {
        for partition in partitions_of(&state.world, wait.topic).unwrap_or_default() {
            let Ok(log) = LeaderLog::of(&state.world, &partition) else { continue };
            let others = state.scopes.of_other_tests(&state.world, &log);
            has_omitted |= others.iter().any(|range| range.end > log.status.log_start);
            for (_, offset) in cursor.latest.iter().filter(|(index, _)| *index == partition.partition) {
                let found = committed_records(&state.world, &log, *offset, 1).unwrap_or_default();
                latest.extend(found.into_iter().filter(|record| record.offset == *offset));
            }
        }
    });
    server.decode_records(wait.topic, &mut latest);
    let mut text = String::new();
    if wait.has_condition && cursor.records > 0 {
        text += &format!("\nThe condition is true for {matched} of them.");
    }
    if !latest.is_empty() {
        text +=
            if latest.len() < cursor.records { "\nThe latest records are:" } else { "\nThe records are:" };
    }
    for record in &latest {
        text += &format!("\n  {}-{} at offset {}: ", wait.topic, record.partition, record.offset);
        if let Some(key) = &record.key {
            text += &format!("key {}, ", excerpt(record.decoded_key().ok(), key));
        }
        text += &match &record.value {
            Some(value) => format!("value {}", excerpt(record.decoded_value().ok(), value)),
            None => "a tombstone".to_owned(),
        };
    }
    if has_omitted {
        text += "\nThe records that earlier tests wrote to this topic do not count.";
    }
    text
}

/// Returns the start of a key or a value, on one line.
fn excerpt(decoded: Option<&str>, bytes: &[u8]) -> String {
    let escaped = || bytes[..bytes.len().min(SHOWN_CHARS + 1)].escape_ascii().to_string();
    let text = decoded.map_or_else(escaped, str::to_owned);
    let mut shown = String::new();
    for character in text.chars().take(SHOWN_CHARS) {
        if character.is_control() {
            shown.extend(character.escape_default());
        } else {
            shown.push(character);
        }
    }
    if text.chars().nth(SHOWN_CHARS).is_some() { shown + "…" } else { shown }
}
