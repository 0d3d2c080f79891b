//! Diagnoses about the choice of partitions: one that does not exist, or two for one key.

use std::collections::BTreeMap;
use std::iter::repeat;

use klamm_wire::StrBytes;

use super::{Case, Diagnosis, Rank, note};
use crate::finding::FindingKind;
use crate::fix::Fix;
use crate::producers::Attempt;
use crate::text::count;

impl Case<'_> {
    pub(super) fn partition_diagnoses(&self) -> Vec<Diagnosis> {
        self.missing_partition().into_iter().chain(self.split_key()).collect()
    }

    fn missing_partition(&self) -> Option<Diagnosis> {
        let logs = &self.model.logs;
        let clients = self.clients.by_id.iter();
        for (client, (partition, at)) in clients.flat_map(|(id, it)| repeat(id).zip(&it.missing_partitions)) {
            let existing = logs.of_topic(&partition.topic).count();
            if existing == 0 || logs.find_latest(partition).is_some() {
                continue;
            }
            let finding = note(
                FindingKind::PartitionMissing,
                *at,
                &format!("{client} requested the committed offset of {partition}, which does not exist"),
                &format!("{} has {}, numbered from 0", partition.topic, count(existing, "partition")),
                Some(Fix::ExistingPartition),
            );
            return Some((Rank::Likely, finding.with_client(client).with_partition(partition)));
        }
        None
    }

    /// Finds two producers that have written the records of one key to different partitions.
    fn split_key(&self) -> Option<Diagnosis> {
        // This can get millions of keys in random order, for which a B-tree is faster.
        let mut first_of_key: BTreeMap<(&StrBytes, u64), &Attempt> = BTreeMap::new();
        let (logs, mut split) = (&self.model.logs, None);
        for second in self.producers.attempts().iter().filter(|attempt| self.is_in_test(attempt.sent)) {
            let topic = &second.partition.topic;
            for &id in &second.appended {
                let Some(key) = logs[id].content.key else { continue };
                let first = *first_of_key.entry((topic, key)).or_insert(second);
                if first.partition == second.partition {
                    continue;
                }
                let has_grown = logs
                    .of_topic(topic)
                    .any(|log| first.sent < logs[log].created && logs[log].created < second.sent);
                // A producer that does not choose partitions by the key means to spread its
                // records.
                if first.client == second.client && !has_grown {
                    return None;
                }
                split = split.or(Some((first, second, id, has_grown)));
            }
        }
        let (first, second, id, has_grown) = split?;
        let cause = if has_grown {
            "partitions were added in between, which changes the partition of most keys"
        } else {
            "possibly the producers hash keys differently: by default, librdkafka uses CRC32, sarama FNV-1a, \
             and the Java client murmur2"
        };
        let message = format!(
            "one key is in two partitions: {} wrote it to {}, and {} to {}",
            first.client, first.partition, second.client, second.partition
        );
        let finding = note(FindingKind::KeySplit, second.sent, &message, cause, None)
            .with_client(&second.client)
            .with_partition(&second.partition)
            .with_records(&[&logs[id]], &self.model.schemas);
        Some((if has_grown { Rank::Possible } else { Rank::Likely }, finding))
    }
}
