//! Explains why retention and compaction have not removed a record.

use std::time::Duration;

use klamm_broker::{PeriodicTask, RetentionReasons};
use klamm_common::trace::phrases::{count, offsets, seconds};
use klamm_common::{EventKind, NodeId, TopicPartition};
use klamm_log::SegmentOutlook;
use klamm_sorted::SortedSet;

use super::{Explainer, Fact, ago, as_ms};

/// The number of later records that are searched for a record's key.
const MAX_SEARCHED: usize = 10_000;

/// A segment of a replica, with the inputs to the broker's decisions about it.
struct Subject<'a> {
    at: &'a TopicPartition,
    broker: NodeId,
    offset: i64,
    segment: SegmentOutlook,
    reasons: &'a RetentionReasons,
    /// The broker's wall clock.
    now_ms: i64,
}

impl Subject<'_> {
    /// Returns the time until the broker's wall clock reads `at_ms`.
    fn until(&self, at_ms: i64) -> Duration {
        millis(at_ms.saturating_sub(self.now_ms))
    }
}

fn millis(value: i64) -> Duration {
    Duration::from_millis(value.max(0).unsigned_abs())
}

/// Formats a duration, which can be as long as a retention time.
fn span(time: Duration) -> String {
    match time.as_secs() {
        ..7_200 => seconds(time),
        7_200..172_800 => format!("{:.1} h", time.as_secs_f64() / 3_600.0),
        _ => format!("{:.1} days", time.as_secs_f64() / 86_400.0),
    }
}

impl Explainer<'_> {
    pub(super) fn retention(
        &mut self,
        at: &TopicPartition,
        offset: Option<i64>,
        replica: Option<NodeId>,
    ) -> Option<()> {
        let status = self.world.last_known_partition(at)?;
        let Some(broker) = replica.or(status.leader).or_else(|| status.replicas.first().copied()) else {
            return Some(());
        };
        if !status.replicas.contains(&broker) {
            self.add(format!("Broker {broker} has no replica of {at}."));
            return Some(());
        }
        let now = self.world.wall_clock(broker)?;
        let reasons = self
            .world
            .broker(broker)
            .filter(|_| self.is_alive(broker))
            .and_then(|running| running.retention_reasons(at, offset, now));
        let Some(reasons) = reasons else {
            self.add_block(
                format!("Broker {broker} removes no records of {at} while its replica is unavailable."),
                None,
            );
            self.explain_replica(at, broker);
            return Some(());
        };
        let log_start = reasons.offsets.log_start_offset;
        let offset = offset.unwrap_or(log_start);
        let Some(segment) = reasons.segment else {
            self.add_with_event(
                format!("The log of {at} on broker {broker} has no offset {offset}: it starts at {log_start} and ends at {}.", reasons.offsets.log_end_offset),
                self.last_of(EventKind::SegmentsDeleted, at),
            );
            return Some(());
        };
        let which = match (segment.is_active, segment.segments) {
            (true, 1) => "the only segment, which is active".to_owned(),
            (true, all) => format!("the active segment, the last of {all}"),
            (false, all) => format!("a closed segment, one of {all}"),
        };
        self.add(format!(
            "Offset {offset} of {at} on broker {broker} is in {which}. The segment has {}, and Kafka deletes and compacts only whole segments.",
            offsets(segment.base_offset, segment.end_offset)
        ));
        if self.explain_freeze("Nothing is deleted or compacted") {
            return Some(());
        }
        let subject = Subject { at, broker, offset, segment, reasons: &reasons, now_ms: now.millis() };
        let config = &reasons.config;
        if config.compact && (reasons.cleaner.is_none() || reasons.is_uncleanable) {
            self.explain_missing_cleaner(&subject);
            return Some(());
        }
        if config.delete {
            self.explain_deletion(&subject);
        } else {
            self.add(
                "cleanup.policy does not include delete, so retention.ms and retention.bytes do not apply.",
            );
        }
        if config.compact {
            self.explain_compaction(&subject);
        }
        if let Some(rolls_at) = segment.rolls_at {
            let after = subject.until(rolls_at);
            let key = if config.max_segment_ms() == config.segment_ms {
                "segment.ms"
            } else {
                "max.compaction.lag.ms"
            };
            let when = if after.is_zero() {
                "with the next record".to_owned()
            } else {
                format!("with the first record that is written in {} or later", span(after))
            };
            self.add_fact(
                Fact::SegmentRolls { in_ms: as_ms(after) },
                format!(
                    "The segment rolls {when} ({key} is {}), or when it reaches segment.bytes ({}).",
                    span(millis(config.max_segment_ms())),
                    config.segment_bytes
                ),
            );
        }
        Some(())
    }

    fn explain_missing_cleaner(&mut self, subject: &Subject<'_>) {
        let Subject { at, broker, .. } = *subject;
        if subject.reasons.is_uncleanable {
            self.add_fact(
                Fact::Permanent,
                format!("The log cleaner of broker {broker} skips {at} until the broker restarts."),
            );
            self.add_event(self.last_of(EventKind::LogUncleanable, at));
        } else {
            self.add_fact(
                Fact::Permanent,
                "log.cleaner.enable is false, so nothing compacts this log or applies retention to it.",
            );
        }
    }

    /// Returns the time until a task's next run.
    fn next_run(&self, broker: NodeId, task: PeriodicTask) -> Option<Duration> {
        let now = self.world.idle_clock(broker)?.now;
        Some(self.world.time_until(broker, task.first_run_from(now)))
    }

    fn explain_deletion(&mut self, subject: &Subject<'_>) -> Option<()> {
        let Subject { at, broker, segment, reasons, .. } = *subject;
        let config = &reasons.config;
        let high_watermark = reasons.offsets.high_watermark;
        // A compaction can shrink the later segments first.
        let is_too_large = config.exceeds_retention_size(segment.later_size) && !config.compact;
        if config.retention_bytes >= 0 && !is_too_large {
            self.add(format!(
                "retention.bytes ({}) deletes it only if the rest of the log still has that size. The log has {} bytes, and the later segments {}.",
                config.retention_bytes, segment.log_size, segment.later_size
            ));
        }
        let until_expiry = config.expires_at(segment.largest_timestamp).map(|at| subject.until(at));
        let delay = if is_too_large { Some(Duration::ZERO) } else { until_expiry };
        let Some(delay) = delay else {
            let fact = (config.retention_bytes < 0 && !config.compact).then_some(Fact::Permanent);
            self.add("retention.ms is -1, so no record expires.");
            return fact.map(|fact| self.state_fact(fact));
        };
        if is_too_large {
            self.add(format!(
                "The later segments have {} bytes, which reaches retention.bytes ({}).",
                segment.later_size, config.retention_bytes
            ));
        } else {
            self.explain_expiry(subject);
        }
        if high_watermark < segment.end_offset {
            self.add_block(
                format!("Retention deletes only below the high watermark, which is {high_watermark}."),
                None,
            );
            return self.high_watermark(at);
        }
        if config.compact {
            self.add("The cleaner deletes it once it has expired. A compaction can merge it with newer segments first.");
            return None;
        }
        let task = reasons.retention?;
        let after = self.next_run(broker, task)?;
        let check = format!(
            "The broker's next retention check is in {} (log.retention.check.interval.ms is {}).",
            span(after),
            span(task.interval)
        );
        if delay.is_zero() {
            self.add_fact(
                Fact::SegmentDeleted { end: segment.end_offset, in_ms: as_ms(after) },
                format!("The segment is due for deletion. {check}"),
            );
        } else {
            self.add(format!("The segment expires in {}. {check}", span(delay)));
        }
        Some(())
    }

    /// Explains which timestamp `retention.ms` is measured from.
    fn explain_expiry(&mut self, subject: &Subject<'_>) {
        let Subject { segment, now_ms, .. } = *subject;
        let origin = subject.reasons.config.age_origin(segment.largest_timestamp);
        let age = now_ms - origin;
        let when = if age < 0 {
            format!("{} in the future", span(millis(-age)))
        } else if age < 7_200_000 {
            format!("from {}", ago(millis(age)))
        } else {
            format!("from {} ago", span(millis(age)))
        };
        let limit = span(millis(subject.reasons.config.retention_ms));
        if origin != segment.largest_timestamp {
            self.add(format!(
                "The records were imported or loaded, so retention.ms ({limit}) counts from the time of the cluster's first start, which is {when}."
            ));
        } else if segment.largest_timestamp_segment == segment.base_offset {
            self.add(format!(
                "retention.ms ({limit}) counts from the segment's newest timestamp, which is {when}."
            ));
        } else {
            self.add(format!(
                "Segments are deleted in order, and retention.ms ({limit}) counts from the newest timestamp of the older segment at offset {}, which is {when}.",
                segment.largest_timestamp_segment
            ));
        }
        if segment.is_active {
            self.add("Each record that the active segment receives starts that time again.");
        }
    }

    fn explain_compaction(&mut self, subject: &Subject<'_>) -> Option<()> {
        let Subject { at, broker, offset, segment, reasons, .. } = *subject;
        if !reasons.has_cleaner_threads {
            self.add("log.cleaner.threads is 0, so nothing compacts this log.");
            if !reasons.config.delete {
                self.state_fact(Fact::Permanent);
            }
            return None;
        }
        let records = self.world.records(broker, &at.topic, at.partition, offset, MAX_SEARCHED)?;
        let Some((record, later)) = records.split_first().filter(|(record, _)| record.offset == offset)
        else {
            self.add_with_event(
                format!("Compaction has already removed offset {offset}."),
                self.last_of(EventKind::LogCompacted, at),
            );
            return None;
        };
        // An aborted record replaces nothing. The outcome of an open transaction is unknown.
        let committed =
            self.world.committed_records(broker, &at.topic, at.partition, offset, MAX_SEARCHED)?;
        let committed = SortedSet::from_iter(committed.iter().map(|record| record.offset));
        let is_aborted =
            |offset: i64| offset < reasons.offsets.last_stable_offset && !committed.contains(&offset);
        let same_key =
            later.iter().filter(|newer| newer.key == record.key && !newer.control && !record.control);
        let newer = same_key.clone().find(|newer| !is_aborted(newer.offset));
        let needed = match newer {
            _ if !record.control && is_aborted(offset) => {
                self.add("Its transaction was aborted, so compaction removes it.");
                offset
            }
            Some(newer) => {
                let is_open = newer.offset >= reasons.offsets.last_stable_offset
                    && reasons.offsets.last_stable_offset < reasons.offsets.high_watermark;
                let unless =
                    if is_open { ", unless the later one is in a transaction that aborts" } else { "" };
                self.add(format!(
                    "Offset {} has the same key, so compaction removes offset {offset} once it covers both{unless}.",
                    newer.offset
                ));
                newer.offset
            }
            None if record.control => {
                self.add(format!("It is a transaction marker, which compaction keeps for delete.retention.ms ({}) after the transaction's records.", span(millis(reasons.config.delete_retention_ms))));
                offset
            }
            None if record.value.is_none() => {
                self.add(format!(
                    "It is a tombstone. A compaction removes it delete.retention.ms ({}) after the first one that covered it.",
                    span(millis(reasons.config.delete_retention_ms))
                ));
                offset
            }
            None if records.len() < MAX_SEARCHED => {
                if let Some(aborted) = same_key.map(|newer| newer.offset).next() {
                    self.add(format!("Offset {aborted} has the same key, but its transaction was aborted, so compaction keeps offset {offset}."));
                    return None;
                }
                self.add("No later record has its key. Compaction keeps the latest record of each key, so a log with ever new keys keeps growing.");
                return None;
            }
            None => {
                self.add(format!(
                    "None of the next {} has its key, and compaction keeps the latest record of each key.",
                    count(later.len(), "record")
                ));
                offset
            }
        };
        if segment.is_cleaning {
            self.add("The log is being compacted now.");
            return None;
        }
        let now = self.world.wall_clock(broker)?;
        let holder = self.world.broker(broker)?.retention_reasons(at, Some(needed), now)?.segment?;
        self.explain_cleanable(subject, needed, holder)
    }

    /// Explains when a compaction covers the offset `needed`, which is in the segment `holder`.
    fn explain_cleanable(
        &mut self,
        subject: &Subject<'_>,
        needed: i64,
        holder: SegmentOutlook,
    ) -> Option<()> {
        let Subject { broker, reasons, .. } = *subject;
        let config = &reasons.config;
        let last_stable_offset = reasons.offsets.last_stable_offset;
        let covering = holder.cleanable.filter(|range| needed < range.first_uncleanable_offset);
        match covering {
            None if holder.is_active => {
                let roll = holder.rolls_at.filter(|_| !subject.segment.is_active).map(|at| format!(" It rolls with the first record that is written in {} or later.", span(subject.until(at))));
                self.add(format!("Offset {needed} is in the active segment, which is never compacted.{}", roll.unwrap_or_default()));
            }
            None if last_stable_offset < holder.end_offset => {
                self.add_block(format!("Compaction stops at the segment with the last stable offset, which is {last_stable_offset}."), None);
                let leader = self.serving_leader(subject.at)?;
                let facts = self.leader_reasons(subject.at, leader)?;
                if facts.last_stable_offset < facts.high_watermark {
                    self.open_transaction(subject.at, &facts);
                } else {
                    self.high_watermark(subject.at);
                }
            }
            None => self.add(format!(
                "Compaction stops at the first segment with a record that is newer than min.compaction.lag.ms ({}).",
                span(millis(config.min_compaction_lag_ms))
            )),
            Some(range) if range.is_due && range.first_uncleanable_offset > range.first_dirty_offset => {
                let after = self.next_run(broker, reasons.cleaner?)?;
                self.add_fact(
                    Fact::Compacted { end: needed + 1, in_ms: as_ms(after) },
                    format!("A compaction is due, and the cleaner next looks for work in {} (log.cleaner.backoff.ms).", span(after)),
                );
            }
            Some(range) => self.add(format!(
                "The next compaction is due when the share of uncompacted bytes, now {:.2}, exceeds min.cleanable.dirty.ratio ({}){}.",
                range.ratio,
                config.min_cleanable_dirty_ratio,
                if config.max_compaction_lag_ms < i64::MAX { ", or after max.compaction.lag.ms" } else { "" }
            )),
        }
        Some(())
    }
}
