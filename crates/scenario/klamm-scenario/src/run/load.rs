//! The steps and expectations for background loads.

use std::time::Duration;

use klamm_common::TopicPartition;
use klamm_sorted::SortedMap;

use super::Runner;
use super::check::Check;
use crate::backend::Backend;
use crate::report::Failure;

impl<T: Backend> Runner<T> {
    pub(super) fn end_load(&mut self, client: &str, wait: bool, within: Option<Duration>) -> Vec<Failure> {
        let Some(producer) = self.producers.get_mut(client) else { return Vec::new() };
        producer.end_load();
        if !wait {
            return Vec::new();
        }
        let within = within.unwrap_or_else(|| producer.spec().delivery_timeout + Duration::from_secs(1));
        let pending = |runner: &Self| {
            runner.producers.get(client).map_or(0, |producer| producer.pending_load_records())
        };
        if self.wait(within + self.backend.tolerance(), |runner| pending(runner) == 0) {
            return Vec::new();
        }
        let actual = format!("{} records are still pending", pending(self));
        vec![Failure::new(format!("{client}'s load"), "every record has a result", actual)]
    }

    pub(super) fn check_load(
        &self,
        client: &str,
        at_least: Option<i64>,
        failed: Option<i64>,
        lost: Option<i64>,
    ) -> Vec<Failure> {
        let Some(producer) = self.producers.get(client) else { return Vec::new() };
        let mut check = Check::new(format!("{client}'s load"));
        let count = |count: usize| i64::try_from(count).unwrap_or(i64::MAX);
        let acknowledged = count(producer.load_acknowledged().len());
        if let Some(at_least) = at_least.filter(|at_least| acknowledged < *at_least) {
            check.text("acknowledged", &format!("at least {at_least}"), &acknowledged.to_string());
        }
        if let Some(failed) = failed {
            check.number("failed", failed, i64::try_from(producer.load_failed()).ok());
        }
        if let Some(lost) = lost {
            check.number(
                "acknowledged and lost",
                lost,
                self.count_lost(producer.load_acknowledged()).map(count),
            );
        }
        check.failures
    }

    /// Counts the records that are missing from their partition leader's log. Returns `None` if a
    /// partition has no leader.
    fn count_lost(&self, acknowledged: &[(TopicPartition, i64, String)]) -> Option<usize> {
        let mut logs = SortedMap::new();
        let mut lost = 0;
        for (partition, offset, value) in acknowledged {
            if !logs.contains_key(partition) {
                let leader = self.backend.partition(&partition.topic, partition.partition)?.leader?;
                let records = self.records(leader, partition).into_iter();
                logs.insert(
                    partition,
                    records.map(|record| (record.offset, record.value)).collect::<SortedMap<_, _>>(),
                );
            }
            let log = logs.get(partition)?;
            let is_present = match offset {
                // With `acks=0` the offset is unknown.
                -1 => log.values().any(|stored| **stored == **value),
                offset => log.get(offset).is_some_and(|stored| **stored == **value),
            };
            lost += usize::from(!is_present);
        }
        Some(lost)
    }
}
