//! Observes the cluster, for the report and to detect when it has settled.

use std::time::Duration;

use klamm_common::{NodeId, TopicPartition, TraceEvent, is_internal_topic};
use klamm_metadata::MetadataImage;
use klamm_wire::Uuid;
use klamm_world::World;

use super::{Runner, StateDetail, acknowledged};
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

    /// Returns `true` if every running replica is in sync and has caught up with its leader.
    pub(super) fn is_settled(&self) -> bool {
        self.partitions().iter().all(|partition| self.is_partition_settled(partition))
            && self.fenced_but_up().is_empty()
    }

    /// Returns the running brokers that are still fenced. A partition can look settled while all
    /// its replicas are restarting.
    fn fenced_but_up(&self) -> Vec<NodeId> {
        let mut up = self.backend.brokers();
        up.retain(|broker| self.backend.is_up(*broker));
        // After a crash and an immediate restart, the previous incarnation stays unfenced until its
        // session expires.
        let unready = |world: &World| {
            let nodes = world.nodes().into_iter().filter(|node| node.up && !node.ready);
            nodes.map(|node| node.node).collect::<Vec<_>>()
        };
        let waiting = || up.iter().copied().filter(|broker| self.backend.is_waiting(*broker)).collect();
        let unready = self.backend.with_world(unready).unwrap_or_else(waiting);
        let is_fenced = |image: &MetadataImage, id| {
            unready.contains(&id) || image.cluster.broker(id).is_none_or(|broker| broker.fenced)
        };
        let fenced =
            self.backend.metadata(|image| up.into_iter().filter(|id| is_fenced(image, *id)).collect());
        fenced.unwrap_or_default()
    }

    pub(super) fn is_partition_settled(&self, at: &TopicPartition) -> bool {
        let Some(status) = self.backend.partition(&at.topic, at.partition) else { return false };
        let end = status.log_end();
        end.is_some()
            && status.adding_replicas.is_empty()
            && status.removing_replicas.is_empty()
            && status.replicas.iter().filter(|replica| self.backend.is_up(**replica)).all(|replica| {
                let log = status.logs.get(replica);
                status.isr.contains(replica)
                    && log.is_some_and(|log| Some(log.log_end) == end && Some(log.high_watermark) == end)
            })
            && status.isr.iter().all(|replica| self.backend.is_up(*replica))
    }

    pub(super) fn describe_unsettled(&self) -> String {
        let partitions = self.partitions();
        let unsettled = partitions.iter().filter(|partition| !self.is_partition_settled(partition));
        let lines = unsettled.map(|at| match self.backend.partition(&at.topic, at.partition) {
            Some(status) => format!("{at}: {status}"),
            None => format!("{at} is unknown"),
        });
        let fenced = self.fenced_but_up();
        let fenced = fenced.iter().map(|broker| {
            let status_text = match (self.backend.is_paused(*broker), self.backend.is_waiting(*broker)) {
                (true, _) => "is paused",
                (false, true) => "is waiting to be admitted by the controller",
                (false, false) => "is running but fenced",
            };
            format!("broker {broker} {status_text}")
        });
        lines.chain(fenced).collect::<Vec<_>>().join("\n")
    }

    /// Returns the state for a step's timeline entry. `events` are the step's trace events, or
    /// `None` if the trace has dropped some.
    pub(super) fn state_after_step(&mut self, events: Option<&[TraceEvent]>, has_failed: bool) -> State {
        if self.is_live {
            return self.snapshot();
        }
        let state: Option<State> = self.backend.with_world(|world| {
            self.tracked.update(world, events);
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
        stored.records.into_iter().map(Record::from).collect()
    }
}

/// Formats a duration as seconds with millisecond precision.
pub(crate) fn time(time: Duration) -> String {
    format!("{}.{:03}s", time.as_secs(), time.subsec_millis())
}
