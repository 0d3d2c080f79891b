//! Observes the cluster for the report.

use std::time::Duration;

use klamm_common::{NodeId, TopicPartition, is_internal_topic};
use klamm_wire::Uuid;

use super::{Runner, StateDetail, Touched, acknowledged};
use crate::backend::Backend;
use crate::report::{LogState, PartitionState, Record, State};

impl<T: Backend> Runner<T> {
    /// Returns the partitions of all non-internal topics.
    pub(super) fn partitions(&self) -> Vec<TopicPartition> {
        let topics = self.backend.topics().into_iter().filter(|(topic, _)| !is_internal_topic(topic));
        topics
            .flat_map(|(topic, count)| (0..count).map(move |at| TopicPartition::new(topic.clone(), at)))
            .collect()
    }

    /// Returns the current id of a partition's topic, if the backend has a world.
    pub(super) fn current_topic_id(&self, partition: &TopicPartition) -> Option<Uuid> {
        self.backend.with_world(|world| acknowledged::topic_id(world, partition)).flatten()
    }

    /// Returns the state for a step's timeline entry, and adds the partitions that have changed
    /// without an event to `touched`.
    pub(super) fn state_after_step(&mut self, has_failed: bool, touched: &mut Touched) -> State {
        if self.is_live {
            return self.snapshot();
        }
        let state: Option<State> = self.backend.with_world(|world| {
            self.tracked.update(world, touched);
            match self.states {
                StateDetail::Full | StateDetail::FullUpTo { .. } => self.tracked.full(world),
                StateDetail::Abbreviated => self.tracked.abbreviated(world, has_failed),
            }
        });
        state.unwrap_or_else(|| self.snapshot())
    }

    pub(super) fn snapshot(&self) -> State {
        if let Some(state) = self.backend.with_world(|world| State::of(world, self.max_records)) {
            return state;
        }
        // For an external cluster, only the client-visible metadata is available.
        let partitions = self.partitions().into_iter().filter_map(|at| {
            let status = self.backend.partition(&at.topic, at.partition)?;
            Some((at, PartitionState::new(&status, |_, log| Some(LogState::new(log, Vec::<Record>::new())))))
        });
        State { partitions: partitions.collect(), ..State::default() }
    }

    /// Returns a replica's records.
    pub(super) fn records(&self, broker: NodeId, at: &TopicPartition) -> Vec<Record> {
        let stored = self.backend.stored_log(broker, &at.topic, at.partition).unwrap_or_default();
        let mut records: Vec<Record> = Vec::new();
        for mut record in stored.records {
            if let Some(name) = record.value.as_deref().and_then(|value| self.supplied.supplied_name(value)) {
                record.value = Some(name.as_bytes().to_vec().into());
            }
            records.push(record.into());
        }
        records
    }
}

/// Formats a duration as seconds with millisecond precision.
pub(crate) fn time(time: Duration) -> String {
    format!("{}.{:03}s", time.as_secs(), time.subsec_millis())
}
