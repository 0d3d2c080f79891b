//! Lists the records that were sent to the partition of a finding.

use std::time::Duration;

use klamm_common::TopicPartition;
use klamm_wire::ErrorCode;

use super::findings::{has_timed_out, is_resend};
use super::retries::{Try, link};
use super::{Outcome, Producers};
use crate::activity::{Action, Operation, SentRecord};
use crate::finding::Finding;
use crate::observer::Model;

impl Producers {
    pub(crate) fn operations(
        &self,
        model: &Model,
        finding: &Finding,
        partition: &TopicPartition,
    ) -> Vec<Operation> {
        let mut operations = Vec::new();
        for mut tries in link(&self.attempts) {
            tries.retain(|tried| tried.attempt.partition == *partition);
            if finding.group.is_some() {
                // A consumer sees only the attempts that were written.
                tries.retain(|tried| tried.entry.is_some());
            }
            let Some(first) = tries.first() else { continue };
            operations.push(Operation {
                at: first.attempt.sent,
                client: first.attempt.client.clone(),
                action: Action::Send(sent_record(model, finding, &tries)),
                faults: tries.iter().filter_map(|tried| model.faults.get(tried.attempt.fault)?.id).collect(),
            });
        }
        operations
    }
}

fn sent_record(model: &Model, finding: &Finding, tries: &[Try<'_>]) -> SentRecord {
    let first = tries[0];
    let sent_ms = model.wall_epoch_ms + first.attempt.sent.time.as_millis();
    let age_ms = sent_ms.saturating_sub(first.content.timestamp.filter(|ms| *ms >= 0).unwrap_or(sent_ms));
    let mut record = SentRecord {
        acks: first.attempt.acks,
        is_idempotent: first.attempt.producer_id() >= 0,
        was_retried: false,
        resent: None,
        acknowledged: tries
            .iter()
            .rfind(|tried| tried.attempt.outcome == Outcome::Acknowledged)
            .map(|tried| tried.attempt.ended),
        broker_timeout: None,
        client_timeout: None,
        stale_broker: None,
        unwritten_size: None,
        age: Duration::from_millis(u64::try_from(age_ms).unwrap_or(0)),
        offset: None,
        is_affected: false,
    };
    for (failed, retry) in tries.iter().zip(&tries[1..]) {
        if has_timed_out(model, failed.attempt, retry.attempt) {
            record
                .client_timeout
                .get_or_insert_with(|| retry.attempt.sent.time.since(failed.attempt.sent.time));
        }
        let is_second_copy = record.is_idempotent
            && record.resent.is_none()
            && retry.entry.is_some()
            && tries.iter().any(|earlier| {
                earlier.attempt.sent < retry.attempt.sent
                    && earlier.entry.is_some_and(|id| model.logs[id].survives())
            });
        if is_resend(model, *failed, *retry) || is_second_copy {
            record.resent = Some(retry.attempt.sent);
        } else {
            record.was_retried = true;
        }
    }
    for Try { attempt, entry, .. } in tries {
        let duration = attempt.ended.time.since(attempt.sent.time);
        if attempt.outcome == Outcome::Rejected(ErrorCode::RequestTimedOut) && attempt.fault.is_none() {
            record.broker_timeout = Some(duration);
        }
        let Some(entry) = entry.map(|id| &model.logs[id]) else {
            if attempt.acks == 0 {
                record.unwritten_size = attempt.header.as_ref().map(|header| header.batch_length);
                record.stale_broker = Some(attempt.broker);
                record.is_affected = finding.offsets.is_empty() && attempt.ended.event == finding.event;
            }
            continue;
        };
        record.is_affected |= finding.offsets.first() == Some(&entry.offset);
        match entry.fate.loss() {
            Some(election) if election.at < entry.appended && tries.len() == 1 => {
                record.stale_broker = Some(attempt.broker)
            }
            Some(_) => {}
            None => record.offset = record.offset.or(Some(entry.offset)),
        }
    }
    record
}
