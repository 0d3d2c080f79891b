//! The workload's side in the cluster's process: writes the input, and reads the output.
//!
//! Each line on stdin is the number of steps to feed, and the response is a [`Status`]. An empty
//! line on stdout means that the status may have changed.

use std::sync::{Mutex, mpsc};
use std::time::Duration;

use klamm_common::TopicPartition;
use klamm_explore::service::{Delivery, Input, Output, PartitionState};
use klamm_server::records::file::{Entry, RecordsFile, partition_count};
use klamm_server::{Server, block_on};
use klamm_sorted::{SortedMap, SortedSet};
use klamm_wire::BatchBuilder;
use klamm_world::World;
use tokio::sync::oneshot;

use super::status::{STEPS, Status};
use super::topics::{self, Groups, Log};
use super::{PARTS, lock};
use crate::errors::UsageError;
use crate::explore::cluster::announce_change;
use crate::output;

/// The time for which a write is retried. A fault lasts at most a day.
const WRITE_TIMEOUT: Duration = Duration::from_hours(25);
/// The first producer id of the records. The controller's never get this high.
const FIRST_PRODUCER_ID: i64 = 1 << 50;

/// The records of one run.
pub(in crate::explore) struct Feeder<'a> {
    /// The records of each step, with their numbers within their files.
    steps: Vec<Vec<(u64, Entry<'a>)>>,
    /// The topics, with their numbers of partitions at the start.
    topics: SortedMap<&'a str, i32>,
    fed: Mutex<Fed>,
}

/// What has been written so far.
#[derive(Default)]
struct Fed {
    steps: usize,
    error: Option<String>,
    inputs: Vec<Input>,
    /// The partitions with records of the last part.
    late: SortedSet<TopicPartition>,
}

/// What the earlier statuses have reported.
#[derive(Default)]
struct Reported {
    inputs: usize,
    /// The logs of the topics that klamm does not feed.
    logs: Option<Vec<Log>>,
    /// The offset after the last record of each of those.
    ends: SortedMap<TopicPartition, i64>,
    /// The same before the last part of the records was fed.
    earlier_ends: SortedMap<TopicPartition, i64>,
    /// The topics that are known to have the state of Kafka Streams. An empty group does not show
    /// its protocol.
    streams_topics: SortedSet<String>,
}

impl<'a> Feeder<'a> {
    pub(in crate::explore) fn new(server: &Server, files: &'a [RecordsFile]) -> Result<Self, UsageError> {
        let mut steps: Vec<Vec<_>> = (0..PARTS * STEPS).map(|_| Vec::new()).collect();
        for file in files {
            let entries = file.parse(server).map_err(UsageError)?;
            let count = entries.len();
            for (number, (index, entry)) in (0..).zip(entries.into_iter().enumerate()) {
                steps[index * PARTS * STEPS / count].push((number, entry));
            }
        }
        let topics =
            files.iter().map(|file| (&*file.option.topic, partition_count(server, &file.option.topic)));
        Ok(Self { steps, topics: topics.collect(), fed: Mutex::default() })
    }

    /// Responds to the lines of stdin, and stops the cluster at its end.
    pub(in crate::explore) fn serve(&self, server: &Server) {
        let (targets, wanted) = mpsc::channel();
        let (stop_watching, has_stopped) = oneshot::channel::<()>();
        std::thread::scope(|scope| {
            scope.spawn(move || {
                block_on(async {
                    tokio::select! {
                        () = announce_changes(server) => {}
                        _ = has_stopped => {}
                    }
                });
            });
            scope.spawn(move || {
                let result = wanted.into_iter().try_for_each(|target| self.feed(server, target));
                lock(&self.fed).error = result.err();
                announce_change();
            });
            let mut reported = Reported::default();
            for line in std::io::stdin().lines().map_while(Result::ok) {
                // The status has the reason that the thread has ended.
                let _ = targets.send(line.parse().unwrap_or(0));
                let status = self.status(server, &mut reported);
                if serde_json::to_string(&status).map(|line| output::line(&line)).is_err() {
                    break;
                }
            }
            drop(stop_watching);
            // This also ends a write that waits for the end of a fault.
            server.close();
            drop(targets);
        });
    }

    /// Writes the records of the steps before `target`.
    fn feed(&self, server: &Server, target: usize) -> Result<(), String> {
        let done = lock(&self.fed).steps;
        for (step, entries) in self.steps.iter().enumerate().take(target).skip(done) {
            let is_late = step >= (PARTS - 1) * STEPS;
            for (number, entry) in entries {
                let (topic, known) = (&*entry.file.topic, lock(&self.fed).inputs.len());
                let count = partition_count(server, topic).max(self.topics[topic]);
                let newest = TopicPartition::new(topic.to_owned(), count - 1);
                // A partition that a fault has added must get a record, whatever the keys are.
                let is_unused =
                    count > self.topics[topic] && is_late && !lock(&self.fed).late.contains(&newest);
                let partition = if is_unused { newest } else { entry.partition(*number, count)? };
                // With a producer id, a retry writes no duplicate.
                let producer_id = FIRST_PRODUCER_ID + i64::try_from(known).unwrap_or(0);
                let mut batch = BatchBuilder::new().producer(producer_id, 0, 0);
                entry.record.push_to(&mut batch, &[]);
                let batch = entry.build(partition.clone(), batch)?;
                let offset =
                    block_on(server.append(&batch, WRITE_TIMEOUT)).map_err(|error| error.to_string())?;
                let record =
                    topics::record(server, entry.record.key.as_deref(), entry.record.value.as_deref());
                let mut fed = lock(&self.fed);
                let place = format!("{partition} offset {offset}");
                fed.inputs.push(Input { place, record, delivery: Delivery::Written });
                fed.late.extend(is_late.then_some(partition));
            }
            lock(&self.fed).steps = step + 1;
            announce_change();
        }
        Ok(())
    }

    /// Returns the status, without the output and the inputs if they have been reported.
    fn status(&self, server: &Server, reported: &mut Reported) -> Status {
        let fed = lock(&self.fed);
        let (groups, logs) = server.inspect(|world| (world.groups(), topics::logs(world)));
        let has_new_inputs = std::mem::replace(&mut reported.inputs, fed.inputs.len()) != fed.inputs.len();
        let mut status = Status {
            steps: fed.steps,
            error: fed.error.clone(),
            is_rebalancing: topics::is_rebalancing(&groups),
            inputs: has_new_inputs.then(|| fed.inputs.clone()),
            ..Status::default()
        };
        let Some(logs) = logs else { return status };
        let (inputs, others): (Vec<_>, Vec<_>) =
            logs.into_iter().partition(|log| self.topics.contains_key(&*log.partition.topic));
        status.output = reported.read_output(server, &others, &groups);
        // With `--feed`, the steps have no records here.
        let has_late_input =
            if self.topics.is_empty() { fed.steps > (PARTS - 1) * STEPS } else { !fed.late.is_empty() };
        if !has_late_input {
            reported.earlier_ends.clone_from(&reported.ends);
        }
        for Log { partition, high_watermark, .. } in &inputs {
            let state = topics::partition_state(partition, *high_watermark, &groups);
            let has_late_records = fed.late.contains(partition);
            status.partitions.push(PartitionState { is_input: true, has_late_records, ..state });
        }
        for Log { partition, .. } in &others {
            let end = reported.ends.get(partition);
            let state = topics::partition_state(partition, end.copied().unwrap_or(0), &groups);
            let has_late_records = end > reported.earlier_ends.get(partition);
            status.partitions.push(PartitionState { has_late_records, ..state });
        }
        status
    }
}

/// Calls [`announce_change`] whenever a log or a group changes.
async fn announce_changes(server: &Server) {
    let mut known = None;
    let compare = |world: &World| {
        let (groups, logs) = (world.groups(), topics::logs(world));
        let states = logs.iter().flatten().map(|log| topics::partition_state(&log.partition, 0, &groups));
        let current = Some((Vec::from_iter(states), topics::is_rebalancing(&groups), logs));
        if current != known {
            known = current;
            announce_change();
        }
    };
    server.watch(compare).await;
}

impl Reported {
    /// Returns the records of these logs, unless they have been reported.
    fn read_output(&mut self, server: &Server, logs: &[Log], groups: &Groups) -> Option<Output> {
        if self.logs.as_deref() == Some(logs) {
            return None;
        }
        let mut contents = topics::read(server, logs);
        let names = logs.iter().map(|log| log.partition.topic.to_string());
        self.streams_topics.extend(names.filter(|topic| topics::is_streams_state(topic, groups)));
        contents.output.retain(|topic, _| !self.streams_topics.contains(topic));
        (self.logs, self.ends) = (Some(logs.to_vec()), contents.ends);
        Some(contents.output)
    }
}
