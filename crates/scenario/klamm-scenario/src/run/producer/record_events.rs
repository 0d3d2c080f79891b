//! Reports the records that a producer sends and has acknowledged.

use super::{Batch, Producer};
use crate::run::acknowledged::{Content, RecordEvent, SentRecord};
use crate::{RecordContent, SuppliedRecords};

impl Batch {
    fn sent_records(&self, producer: &str, supplied: &SuppliedRecords) -> Vec<SentRecord> {
        let record = |name: &String| {
            let RecordContent { key, value, .. } = self.content(name, supplied);
            SentRecord {
                producer: producer.to_owned(),
                name: name.clone(),
                partition: self.to.clone(),
                topic_id: self.topic_id,
                content: Content { key, value },
                attempts: self.attempts.clone(),
            }
        };
        self.records.iter().map(record).collect()
    }
}

impl Producer {
    /// Notes that a batch is sent with this timestamp.
    pub(super) fn on_attempt(&mut self, at: usize, timestamp: i64) {
        let batch = &mut self.batches[at];
        batch.attempts.push(timestamp);
        if batch.attempts.len() == 1 {
            self.record_events.extend(
                batch.sent_records(&self.spec.name, &self.supplied).into_iter().map(RecordEvent::Sent),
            );
        }
    }

    /// Notes that a broker has acknowledged a batch.
    pub(super) fn on_acknowledged(&mut self, at: usize, base_offset: i64) {
        let batch = &self.batches[at];
        // A batch with `sequence=` can stand for the retry of an earlier one, under a new name.
        let (sequence_override, _) = batch.overrides;
        if sequence_override.is_some() || base_offset < 0 {
            return;
        }
        let events = if batch.transactional { &mut self.uncommitted } else { &mut self.record_events };
        for (record, offset) in
            batch.sent_records(&self.spec.name, &self.supplied).into_iter().zip(base_offset..)
        {
            events.push(RecordEvent::Acknowledged { record, offset });
        }
    }

    /// Forgets the records of transactions that were not committed.
    pub(in crate::run) fn on_transaction_begun(&mut self) {
        self.uncommitted.clear();
    }

    /// Notes that the coordinator has committed the open transaction.
    pub(in crate::run) fn on_transaction_committed(&mut self) {
        self.record_events.append(&mut self.uncommitted);
    }

    /// Takes the events since the last call.
    pub(in crate::run) fn take_record_events(&mut self) -> Vec<RecordEvent> {
        std::mem::take(&mut self.record_events)
    }
}
