//! P5: records rejected with a definite error are not in the log.

use klamm_wire::ErrorCode;
use rustc_hash::FxHashMap;

use crate::invariant::model::Entry;
use crate::invariant::model::Partition;
use crate::invariant::report::{Invariant, Report, When};

pub(crate) const P5: Invariant = Invariant {
    id: "P5",
    name: "DefiniteError",
    statement: "if every attempt to send a batch failed with a definite error, the batch does not end up in \
         the log",
    when: When::Checkpoint,
};

/// Returns `true` if the records may have been appended despite this error code.
const fn is_indefinite(error: ErrorCode) -> bool {
    matches!(
        error,
        ErrorCode::NotEnoughReplicasAfterAppend
            | ErrorCode::RequestTimedOut
            | ErrorCode::NotLeaderOrFollower
            | ErrorCode::KafkaStorageError
            | ErrorCode::DuplicateSequenceNumber
            | ErrorCode::UnknownServerError
            | ErrorCode::None
    )
}

/// The send attempts of each batch, keyed by producer id, epoch and sequence, or by CRC if it has
/// no producer id. A hash map, because it grows with the run and is never iterated.
#[derive(Debug, Clone, Default)]
pub(crate) struct Sends(FxHashMap<(usize, i64, i16, i64), Attempts>);

#[derive(Debug, Clone, Copy, Default)]
struct Attempts {
    sent: u32,
    rejected: u32,
    error: Option<ErrorCode>,
}

fn key(partition: usize, entry: &Entry) -> (usize, i64, i16, i64) {
    let last = if entry.producer_id >= 0 { i64::from(entry.sequence) } else { i64::from(entry.crc) };
    (partition, entry.producer_id, entry.producer_epoch, last)
}

impl Sends {
    /// Records that a batch reached a broker.
    pub(crate) fn sent(&mut self, partition: usize, entry: &Entry) {
        self.0.entry(key(partition, entry)).or_default().sent += 1;
    }

    /// Returns `true` if a batch has reached brokers more than once.
    pub(crate) fn is_retried(&self, partition: usize, entry: &Entry) -> bool {
        self.0.get(&key(partition, entry)).is_some_and(|attempts| attempts.sent > 1)
    }

    /// Records the response to a batch.
    pub(crate) fn on_response(&mut self, partition: usize, entry: &Entry, error: ErrorCode) {
        let attempts = self.0.entry(key(partition, entry)).or_default();
        if !is_indefinite(error) {
            attempts.rejected += 1;
            attempts.error = Some(error);
        }
    }

    /// Checks that the leader's log contains no batch that was rejected on every attempt.
    pub(crate) fn scan(&self, index: usize, partition: &Partition, report: &mut Report) {
        let Some((id, leader)) = partition.current_leader() else { return };
        for entry in leader.log.entries() {
            if let Some(attempts) = self.0.get(&key(index, entry))
                && attempts.sent > 0
                && attempts.rejected == attempts.sent
            {
                let detail = format!(
                    "leader {id} has a batch at offset {} that was rejected on every attempt, last \
                     with {:?}",
                    entry.base, attempts.error
                );
                report.violation(P5, &partition.name, detail);
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::invariant::fixture::{entry, healthy, violations};

    #[test]
    fn detects_rejected_batch_in_log() {
        let partition = healthy();
        let mut sends = Sends::default();
        let sent = entry(5, 9, 0);
        sends.sent(0, &sent);
        sends.on_response(0, &sent, ErrorCode::NotEnoughReplicas);
        assert_eq!(violations(|report| sends.scan(0, &partition, report)), ["P5"]);
        sends.sent(0, &sent);
        sends.on_response(0, &sent, ErrorCode::RequestTimedOut);
        assert!(
            violations(|report| sends.scan(0, &partition, report)).is_empty(),
            "the outcome of the second attempt is unknown"
        );
    }

    #[test]
    fn retry_of_appended_batch_may_be_rejected() {
        let partition = healthy();
        let mut sends = Sends::default();
        let sent = entry(5, 9, 0);
        for error in [ErrorCode::None, ErrorCode::NotEnoughReplicas] {
            sends.sent(0, &sent);
            sends.on_response(0, &sent, error);
            assert!(violations(|report| sends.scan(0, &partition, report)).is_empty(), "after {error:?}");
        }
    }
}
