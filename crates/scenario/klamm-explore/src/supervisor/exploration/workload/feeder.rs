//! The workload's side in the cluster's process: writes the input, and reads the output.
//!
//! Each line on stdin is a [`Target`], and the response is a [`Status`]. An empty line on stdout
//! means that the status may have changed.

use std::sync::atomic::Ordering;
use std::sync::{Arc, Mutex, mpsc};
use std::time::Duration;

use crate::service::{Delivery, Input, Output, PartitionState};
use klamm_common::TopicPartition;
use klamm_server::plan::run_dir;
use klamm_server::records::file::{Entry, RecordsFile, partition_count};
use klamm_server::{Server, block_on};
use klamm_sorted::{SortedMap, SortedSet};
use klamm_wire::BatchBuilder;
use klamm_world::World;
use tokio::sync::oneshot;

use super::scenario::{Player, ScenarioRun};
use super::status::{Part, STEPS, Status, Target};
use super::topics::{self, Groups, Log};
use super::{PARTS, aborted, lock};
use crate::supervisor::UsageError;
use crate::supervisor::application::Stage;
use crate::supervisor::exploration::cluster::announce_change;
use crate::supervisor::output;

/// The time for which a write is retried. A fault lasts at most a day.
const WRITE_TIMEOUT: Duration = Duration::from_hours(25);
/// The first producer id of the records. The controller's never get this high.
const FIRST_PRODUCER_ID: i64 = 1 << 50;
/// The default of `batch.size`, in bytes.
const BATCH_SIZE: usize = 16_384;

/// The records of one run.
pub struct Feeder<'a> {
    /// The records of each step, with their numbers within their files.
    steps: Vec<Vec<(u64, Entry<'a>)>>,
    /// The topics, with their numbers of partitions at the start.
    topics: SortedMap<&'a str, i32>,
    fed: Mutex<Fed>,
    /// The topics that are not reported.
    hidden_topics: SortedSet<String>,
    player: Option<Player>,
}

/// A record and its partition.
struct Routed<'a> {
    entry: &'a Entry<'a>,
    partition: TopicPartition,
}

/// What has been written so far.
#[derive(Default)]
struct Fed {
    steps: usize,
    error: Option<String>,
    has_aborted: bool,
    /// Whether the steps are unused, so that no record belongs to the last part.
    has_traffic: bool,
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
    pub fn new(
        server: &Server,
        files: &'a [RecordsFile],
        scenario: Option<ScenarioRun>,
    ) -> Result<Self, UsageError> {
        let lists: Result<Vec<_>, _> = files.iter().map(|file| file.parse(server)).collect();
        let (mut lists, mut hidden_topics, mut player) = (lists.map_err(UsageError)?, SortedSet::new(), None);
        if let Some(scenario) = scenario {
            let shares = scenario.divide(lists.concat()).map_err(UsageError)?;
            (lists, hidden_topics, player) = (vec![shares.entries], shares.hidden_topics, shares.player);
        }
        let mut steps: Vec<Vec<_>> = (0..PARTS * STEPS).map(|_| Vec::new()).collect();
        for entries in lists {
            let count = entries.len();
            for (number, (index, entry)) in (0..).zip(entries.into_iter().enumerate()) {
                steps[index * PARTS * STEPS / count].push((number, entry));
            }
        }
        let topics =
            files.iter().map(|file| (&*file.option.topic, partition_count(server, &file.option.topic)));
        Ok(Self { steps, topics: topics.collect(), fed: Mutex::default(), hidden_topics, player })
    }

    /// Responds to the lines of stdin, and stops the cluster at its end.
    pub fn serve(&self, server: &Arc<Server>) {
        let listener = Some(run_dir::TEST_LISTENER);
        let stage = &Stage { server: Arc::clone(server), listener, is_cancelled: Arc::default() };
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
                let result = wanted.into_iter().try_for_each(|target| self.feed(server, &target));
                lock(&self.fed).error = result.err();
                announce_change();
            });
            let (mut reported, mut player) = (Reported::default(), self.player.as_ref());
            for line in std::io::stdin().lines().map_while(Result::ok) {
                let target: Target = serde_json::from_str(&line).unwrap_or_default();
                if let Some(player) = player.take_if(|_| target.plays) {
                    scope.spawn(move || player.play(stage));
                }
                // The status has the reason that the thread has ended.
                let _ = targets.send(target);
                let status = self.status(server, &mut reported);
                if serde_json::to_string(&status).map(|line| output::line(&line)).is_err() {
                    break;
                }
            }
            drop(stop_watching);
            stage.is_cancelled.store(true, Ordering::Relaxed);
            // This also ends a write that waits for the end of a fault.
            server.close();
            drop(targets);
        });
    }

    fn feed(&self, server: &Server, target: &Target) -> Result<(), String> {
        match target.records {
            Some(records) => self.feed_together(server, records)?,
            None => self.feed_steps(server, target.steps)?,
        }
        let Some(topic) = target.aborted.as_ref().filter(|_| !lock(&self.fed).has_aborted) else {
            return Ok(());
        };
        let last = self.steps.iter().flatten().rfind(|(_, entry)| entry.file.topic == *topic);
        let (number, entry) = last.ok_or_else(|| format!("--records has no file for the topic {topic}"))?;
        aborted::write(server, entry, &self.route(server, *number, entry, false)?.partition)?;
        lock(&self.fed).has_aborted = true;
        announce_change();
        Ok(())
    }

    /// Writes the records of the steps before `target`, one at a time.
    fn feed_steps(&self, server: &Server, target: usize) -> Result<(), String> {
        let done = lock(&self.fed).steps;
        for (step, entries) in self.steps.iter().enumerate().take(target).skip(done) {
            let is_late = step >= Part::During.end();
            for (number, entry) in entries {
                self.write(server, &[self.route(server, *number, entry, is_late)?], is_late)?;
            }
            lock(&self.fed).steps = step + 1;
            announce_change();
        }
        Ok(())
    }

    /// Writes the records that are left of the first `target`, so that one fetch returns them.
    fn feed_together(&self, server: &Server, target: usize) -> Result<(), String> {
        let (done, mut records) = (lock(&self.fed).inputs.len(), Vec::new());
        for (number, entry) in self.steps.iter().flatten().take(target).skip(done) {
            records.push(self.route(server, *number, entry, false)?);
        }
        self.write(server, &records, false)?;
        let mut fed = lock(&self.fed);
        fed.has_traffic = true;
        if target >= self.steps.iter().flatten().count() {
            fed.steps = self.steps.len();
        }
        if !records.is_empty() {
            announce_change();
        }
        Ok(())
    }

    /// Chooses the partition of the record with this number in its file.
    fn route<'e>(
        &self,
        server: &Server,
        number: u64,
        entry: &'e Entry<'e>,
        is_late: bool,
    ) -> Result<Routed<'e>, String> {
        let topic = &*entry.file.topic;
        let (initial, count) = (self.topics[topic], partition_count(server, topic));
        let newest = TopicPartition::new(topic.to_owned(), count - 1);
        // A partition that a fault has added must get a record, whatever the keys are.
        if count > initial && is_late && !lock(&self.fed).late.contains(&newest) {
            return Ok(Routed { entry, partition: newest });
        }
        // Only `late-topic` leaves an input without partitions at the start.
        if let Some(index) = entry.record.partition.filter(|index| initial == 0 && *index >= count) {
            return Err(format!(
                "the service created the topic {topic} itself, without the partition {index} that {} needs",
                entry.source()
            ));
        }
        Ok(Routed { entry, partition: entry.partition(number, count.max(initial))? })
    }

    /// Writes records in as few batches as a producer would, and adds them to the inputs.
    fn write(&self, server: &Server, records: &[Routed<'_>], is_late: bool) -> Result<(), String> {
        let (known, mut offsets) = (lock(&self.fed).inputs.len(), SortedMap::<usize, i64>::new());
        for (first, Routed { entry, partition }) in records.iter().enumerate() {
            if offsets.contains_key(&first) {
                continue;
            }
            // With a producer id, a retry writes no duplicate.
            let producer_id = FIRST_PRODUCER_ID + i64::try_from(known + first).unwrap_or(0);
            let (mut batch, mut members) = (BatchBuilder::new().producer(producer_id, 0, 0), Vec::new());
            for index in (first..records.len()).filter(|index| records[*index].partition == *partition) {
                let record = &records[index].entry.record;
                if index > first && batch.size() + record.value.as_deref().map_or(0, <[u8]>::len) > BATCH_SIZE
                {
                    break;
                }
                record.push_to(&mut batch, &[]);
                members.push(index);
            }
            let batch = entry.build(partition.clone(), batch)?;
            let offset = block_on(server.append(&batch, WRITE_TIMEOUT)).map_err(|error| error.to_string())?;
            offsets.extend(members.into_iter().zip(offset..));
        }
        for (Routed { entry, partition }, offset) in records.iter().zip(offsets.values()) {
            let mut record =
                topics::record(server, entry.record.key.as_deref(), entry.record.value.as_deref());
            record.position = Some(topics::position(partition, *offset));
            let mut fed = lock(&self.fed);
            let place = format!("{partition} offset {offset}");
            fed.inputs.push(Input { place, record, delivery: Delivery::Written });
            fed.late.extend(is_late.then(|| partition.clone()));
        }
        Ok(())
    }

    /// Returns the status, without the output and the inputs if they have been reported.
    fn status(&self, server: &Server, reported: &mut Reported) -> Status {
        let mut status = self.status_of_topics(server, reported);
        if let Some(player) = &self.player {
            let (scenario, inputs) = player.status(server, &mut status.partitions);
            (status.scenario, status.inputs) = (Some(scenario), inputs);
        }
        status
    }

    fn status_of_topics(&self, server: &Server, reported: &mut Reported) -> Status {
        let fed = lock(&self.fed);
        let (groups, logs) = server.inspect(|world| (world.groups(), topics::logs(world)));
        let has_new_inputs = std::mem::replace(&mut reported.inputs, fed.inputs.len()) != fed.inputs.len();
        let mut status = Status {
            steps: fed.steps,
            has_aborted: fed.has_aborted,
            error: fed.error.clone(),
            is_rebalancing: topics::is_rebalancing(&groups),
            inputs: has_new_inputs.then(|| fed.inputs.clone()),
            ..Status::default()
        };
        let with_members = groups.iter().filter(|(_, status)| !status.group.members.is_empty());
        status.groups = with_members.map(|(id, _)| id.to_string()).collect();
        let Some(mut logs) = logs else { return status };
        logs.retain(|log| !self.hidden_topics.contains(&*log.partition.topic));
        let (inputs, others): (Vec<_>, Vec<_>) =
            logs.into_iter().partition(|log| self.topics.contains_key(&*log.partition.topic));
        status.output = reported.read_output(server, &others, &groups);
        // With `--feed`, the steps have no records here.
        let has_late_input =
            if self.topics.is_empty() { fed.steps > Part::During.end() } else { !fed.late.is_empty() };
        if !has_late_input || fed.has_traffic {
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
