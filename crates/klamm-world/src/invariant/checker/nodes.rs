//! Tracks node starts and stops, committed metadata, and replica changes.

use bytes::Bytes;
use klamm_broker::{Broker, ReplicaInspection};
use klamm_controller::Controller;
use klamm_metadata::{ConfigResource, MetadataRecord, PartitionRegistration};
use klamm_node::config::topic;
use klamm_node::{NodeId, TopicPartition, WallTime};
use klamm_sorted::{SortedMap, SortedSet};
use klamm_wire::Uuid;
use klamm_wire::record::batch::BatchIter;

use super::Checker;
use crate::input::Output;
use crate::invariant::ghost::{Entry, Mirror, Partition, Replica, Retention};
use crate::invariant::rules::{
    k09_metadata, p06_producer_state, s12_well_formed, s13_single_writer, s14_epochs, s15_registration,
    s16_truncation, s17_unclean_exclusion, s21_retention, s22_compaction,
};
use crate::world::World;

/// The context of a broker's step.
#[derive(Debug, Clone, Copy)]
struct Seen {
    /// Whether the broker has registered in this incarnation.
    running: bool,
    /// Whether the broker applied metadata in this step.
    learned: bool,
    /// The broker's wall clock time in milliseconds.
    wall_ms: i64,
}

/// Returns the producers that have a batch in the log or an entry in its producer state. The state
/// can include producers whose batches were removed by compaction.
fn known_producers(inspection: &ReplicaInspection<'_>, log: &[Entry]) -> SortedSet<i64> {
    let named = inspection.producers().into_iter().map(|producer| producer.producer_id);
    named.chain(log.iter().map(|entry| entry.producer_id)).filter(|id| *id >= 0).collect()
}

impl Checker {
    /// Updates the model for nodes that started or stopped.
    pub(super) fn follow_nodes(&mut self, world: &World, out: &[Output]) {
        for output in out {
            if let Output::NodeStopped { node, cause } = output {
                self.nodes.entry(*node).or_default().lost_power = *cause == "power loss";
            }
        }
        let turns = world.turns();
        if std::mem::replace(&mut self.turns, turns) == turns {
            return;
        }
        for (node, incarnation, up) in world.lives() {
            let ghost = self.nodes.entry(node).or_default();
            if (up, incarnation) == (ghost.up, ghost.incarnation) {
                continue;
            }
            let is_new = incarnation != ghost.incarnation;
            (ghost.up, ghost.incarnation, ghost.registered) = (up, incarnation, false);
            ghost.marks.clear();
            ghost.touches = None;
            ghost.led_epoch = None;
            let lossy = ghost.lost_power;
            self.waiting.forget(node);
            self.writes.forget(node);
            self.doors.forget(node);
            for (index, partition) in self.partitions.iter_mut().enumerate() {
                let Some(replica) = partition.replicas.get_mut(&node) else { continue };
                replica.running = false;
                replica.reloaded = None;
                if !up && lossy {
                    partition.lossy.insert(node);
                    self.touched.push((index, None));
                }
            }
            if lossy && world.settings().controllers.contains(&node) {
                self.quorum.lossy.insert(node);
            }
            if up && is_new {
                self.follow_node(world, node);
            }
        }
    }

    /// Updates the model of a node after its step.
    pub(super) fn follow_node(&mut self, world: &World, node: NodeId) {
        if let Some(broker) = world.broker(node) {
            self.follow_broker(world, node, broker);
        } else if let Some(controller) = world.controller(node) {
            self.follow_controller(world, node, controller);
        }
    }

    fn follow_controller(&mut self, world: &World, node: NodeId, controller: &Controller) {
        let view = controller.quorum_view();
        self.nodes.entry(node).or_default().log_end = view.log_end;
        let voters = controller.voters();
        let log_end = |id: &NodeId| self.nodes.get(id).map_or(0, |ghost| ghost.log_end);
        let log_ends: Vec<i64> = voters.iter().map(log_end).collect();
        self.quorum.check(node, view, &log_ends, &mut self.report);
        if view.log_end >= self.quorum.committed.end() {
            self.quorum.lossy.remove(&node);
        }
        let ghost = self.nodes.entry(node).or_default();
        if view.state == "Leader" {
            self.stability.leads(node, view.epoch, voters, world.now(), &mut self.report);
            if ghost.led_epoch != Some(view.epoch) {
                ghost.led_epoch = Some(view.epoch);
                self.quorum.leads(node, view.log_end, voters.len(), &mut self.report);
            }
        } else if view.state != "Resigned" || ghost.led_epoch != Some(view.epoch) {
            // A leader that is removed from the voter set resigns in the step in which the removal
            // commits.
            return;
        }
        if view.high_watermark <= self.quorum.committed.end() {
            return;
        }
        let from = self.quorum.committed.end();
        let headers = controller.metadata_headers(from);
        let entries: Vec<_> = headers
            .iter()
            .map(Entry::from)
            .filter(|entry| entry.base >= from && entry.last < view.high_watermark)
            .collect();
        self.quorum.commit(node, view.epoch, &entries, &mut self.report);
        self.load_metadata(controller, view.high_watermark);
    }

    /// Replays the newly committed metadata records.
    fn load_metadata(&mut self, controller: &Controller, high_watermark: i64) {
        let (mut changed, mut all) = (Vec::new(), false);
        while self.metadata.next_offset() < high_watermark {
            let from = self.metadata.next_offset();
            let batches: Vec<Bytes> = controller.metadata_batches(from);
            for batch in BatchIter::new(batches.concat().into()).flatten() {
                let header = &batch.header;
                if header.next_offset() > high_watermark || header.last_offset() < self.metadata.next_offset()
                {
                    continue;
                }
                if !header.is_control()
                    && let Ok(records) = batch.records(64 << 20)
                {
                    for record in records.into_iter().flatten() {
                        let value = record.value.map(Bytes::copy_from_slice).unwrap_or_default();
                        let offset = header.base_offset + i64::from(record.offset_delta);
                        if let Ok((record, _)) = MetadataRecord::decode(&value) {
                            all |=
                                self.load_record(offset, header.partition_leader_epoch, record, &mut changed);
                        }
                    }
                }
                self.metadata.skip(header.last_offset(), header.partition_leader_epoch);
            }
            if self.metadata.next_offset() == from {
                break;
            }
        }
        if all {
            changed = self.index.values().copied().collect();
        }
        changed.sort_unstable();
        changed.dedup();
        for index in changed {
            self.register(index);
            self.touched.push((index, None));
            s15_registration::check(
                &self.partitions[index],
                &self.metadata.image().cluster,
                &mut self.report,
            );
        }
    }

    /// Replays one metadata record. Returns `true` if it may affect all partitions.
    fn load_record(
        &mut self,
        offset: i64,
        epoch: i32,
        record: MetadataRecord,
        changed: &mut Vec<usize>,
    ) -> bool {
        let mut change = None;
        let mut all = false;
        let mut unfenced = None;
        match &record {
            MetadataRecord::PartitionChange(r) => change = Some((r.topic_id, r.partition_id)),
            MetadataRecord::Partition(r) => {
                let key = (r.topic_id, r.partition_id);
                let index = self.place(key);
                self.partitions[index].true_hw = 0;
                self.partitions[index].since = offset + 1;
                changed.push(index);
            }
            MetadataRecord::RegisterBroker(r) => {
                let broker = NodeId(r.broker_id);
                self.broker_epochs.registered(broker, r.broker_epoch, r.incarnation_id, &mut self.report);
                all = true;
            }
            MetadataRecord::BrokerRegistrationChange(r) => {
                all = true;
                if r.fenced == -1 {
                    unfenced = Some(NodeId(r.broker_id));
                }
            }
            MetadataRecord::RemoveTopic(_)
            | MetadataRecord::Config(_)
            | MetadataRecord::FeatureLevel(_)
            | MetadataRecord::UnregisterBroker(_)
            | MetadataRecord::FenceBroker(_)
            | MetadataRecord::UnfenceBroker(_) => all = true,
            _ => {}
        }
        let registration = |checker: &Self, (id, partition): (Uuid, i32)| {
            checker.metadata.image().topics.partition(id, partition).cloned()
        };
        let before = change.and_then(|key| registration(self, key));
        if let Some(broker) = unfenced {
            let registered = self.metadata.register_offsets().get(&broker).copied().unwrap_or(-1);
            if let Some(told) = self.doors.told(broker) {
                k09_metadata::unfenced(broker, told, registered, &mut self.report);
            }
        }
        // A record that cannot be replayed would already have failed on the controller.
        let _ = self.metadata.load(offset, epoch, record);
        if let (Some(key), Some(before)) = (change, before)
            && let Some(after) = registration(self, key)
            && before != after
        {
            let index = self.place(key);
            changed.push(index);
            self.changed(index, &before, &after);
        }
        all
    }

    fn changed(&mut self, index: usize, before: &PartitionRegistration, after: &PartitionRegistration) {
        // Refresh the configuration first: a change is committed after the configuration that
        // allowed it.
        self.register(index);
        let partition = &mut self.partitions[index];
        s14_epochs::changed(partition, before, after, &mut self.report);
        if s17_unclean_exclusion::elected(partition, before, after, &mut self.report) {
            partition.unclean = Some("an unclean leader election");
        }
    }

    /// Returns a partition's index in `partitions`, adding the partition if it is new.
    fn place(&mut self, key: (Uuid, i32)) -> usize {
        if let Some(index) = self.index.get(&key) {
            return *index;
        }
        let index = self.partitions.len();
        let name = self.metadata.image().topics.by_id(key.0).map(|topic| topic.name.clone());
        self.partitions.push(Partition::new(TopicPartition::new(name.unwrap_or_default(), key.1), key.0));
        self.index.insert(key, index);
        index
    }

    /// Updates a partition's registration and configuration from the committed metadata.
    fn register(&mut self, index: usize) {
        let image = self.metadata.image();
        let partition = &mut self.partitions[index];
        partition.registration =
            image.topics.partition(partition.topic_id, partition.name.partition).cloned();
        let Some(registration) = &partition.registration else {
            partition.replicas.clear();
            partition.acked.clear();
            partition.consumed.clear();
            return;
        };
        let keys = |resource: &ConfigResource| -> SortedMap<String, String> {
            let keys = image.configs.get(resource);
            keys.into_iter()
                .flat_map(|keys| keys.iter().map(|(k, v)| (k.to_string(), v.to_string())))
                .collect()
        };
        self.config.set_dynamic_default(keys(&ConfigResource::broker_default()));
        let own = keys(&ConfigResource::topic(partition.name.topic.clone()));
        let config = self.config.topic(&own);
        let min_isr = usize::try_from(config.get(topic::MIN_INSYNC_REPLICAS)).unwrap_or(1);
        partition.min_isr = min_isr.min(registration.replicas.len());
        partition.unclean_allowed = config.get(topic::UNCLEAN_LEADER_ELECTION_ENABLE);
        partition.retention = Retention {
            deletes: config.get(topic::CLEANUP_POLICY).iter().any(|policy| policy == "delete"),
            ms: config.get(topic::RETENTION_MS),
            bytes: config.get(topic::RETENTION_BYTES),
        };
        partition.elr_enabled = image.features.level("eligible.leader.replicas.version") > 0;
        partition.elr_promised = partition.elr_enabled || self.elr_taken;
        let replicas = &registration.replicas;
        partition.lossy.retain(|id| replicas.contains(id));
    }

    fn follow_broker(&mut self, world: &World, node: NodeId, broker: &Broker) {
        k09_metadata::applied(node, broker.applied_metadata(), self.metadata.next_offset(), &mut self.report);
        let epoch = broker.epoch();
        let registered =
            epoch >= 0 && self.metadata.image().cluster.epoch(node) == Some(epoch) && !broker.is_offline();
        let ghost = self.nodes.entry(node).or_default();
        let fresh = std::mem::replace(&mut ghost.registered, registered) != registered;
        let learned = std::mem::replace(&mut ghost.applied, broker.applied_metadata()) < ghost.applied;
        let since = ghost.touches.replace(broker.modification_count());
        if !fresh && since == ghost.touches {
            debug_assert!(
                ghost.is_marked(broker),
                "a replica of broker {node} changed without incrementing the change counter"
            );
            return;
        }
        let mut marks = std::mem::take(&mut ghost.marks);
        let wall_ms = world.wall_clock(node).map_or(0, WallTime::millis);
        let seen = Seen { running: registered, learned, wall_ms };
        if let Some(touched) = since.filter(|_| !fresh).and_then(|since| broker.inspect_modified(since)) {
            for (at, inspection) in touched {
                let (_, index, mark) = &mut marks[at];
                if std::mem::replace(mark, inspection.fingerprint()) != *mark {
                    self.follow_replica(*index, node, &inspection, seen);
                }
            }
        } else {
            self.follow_replicas(&mut marks, node, broker, seen, fresh);
        }
        let ghost = self.nodes.entry(node).or_default();
        ghost.marks = marks;
        debug_assert!(
            ghost.is_marked(broker),
            "a replica of broker {node} changed without incrementing the change counter"
        );
    }

    /// Scans all replicas of a broker. Used when replicas were added or removed, or when all must
    /// be read again (`fresh`).
    fn follow_replicas(
        &mut self,
        marks: &mut Vec<((Uuid, i32), usize, u64)>,
        node: NodeId,
        broker: &Broker,
        seen: Seen,
        fresh: bool,
    ) {
        let mut at = 0;
        for inspection in broker.inspect() {
            let key = (inspection.topic_id(), inspection.name().partition);
            let mark = inspection.fingerprint();
            match marks.get(at) {
                Some((known, _, seen)) if *known == key && *seen == mark && !fresh => {}
                Some((known, index, _)) if *known == key => {
                    let index = *index;
                    marks[at].2 = mark;
                    self.follow_replica(index, node, &inspection, seen);
                }
                _ => {
                    let index = self.place(key);
                    self.drop_marks(node, marks.drain(at..));
                    marks.push((key, index, mark));
                    self.follow_replica(index, node, &inspection, seen);
                }
            }
            at += 1;
        }
        self.drop_marks(node, marks.drain(at..));
    }

    /// Marks replicas as not running when they are no longer at their position in the broker's
    /// order. They were deleted, or will be found at another position.
    fn drop_marks(&mut self, node: NodeId, marks: impl Iterator<Item = ((Uuid, i32), usize, u64)>) {
        for (_, index, _) in marks {
            if let Some(replica) = self.partitions[index].replicas.get_mut(&node) {
                replica.running = false;
            }
        }
    }

    fn follow_replica(
        &mut self,
        index: usize,
        node: NodeId,
        inspection: &ReplicaInspection<'_>,
        Seen { running, learned, wall_ms }: Seen,
    ) {
        let lost_power = self.nodes.get(&node).is_some_and(|ghost| ghost.lost_power);
        let partition = &mut self.partitions[index];
        if partition.registration.is_none()
            && self.metadata.image().topics.by_id(partition.topic_id).is_none()
        {
            return;
        }
        let mut view = self.before.spare();
        inspection.read_into(&mut view);
        self.touched.push((index, Some(node)));
        let known = partition.replicas.get(&node).filter(|replica| replica.running);
        let Some(before) = known.map(|replica| &replica.view) else {
            // A new incarnation, or a replica seen for the first time: read the whole log.
            let mut log = Mirror::default();
            inspection.headers(0).iter().for_each(|header| log.push(Entry::from(header)));
            self.transactions.learn(index, inspection, log.entries(), self.report.at);
            let old = partition.replicas.remove(&node);
            let known = known_producers(inspection, log.entries());
            let replica = Replica::look(old.as_ref(), running, lost_power, view, log, known);
            partition.replicas.insert(node, replica);
            return;
        };
        let starts = (before.log_start, view.log_start);
        let ended = before.log_end;
        let leads =
            view.leading.is_some() && before.leading.is_some() && view.leader_epoch == before.leader_epoch;
        s21_retention::advanced(partition, node, starts, wall_ms, &mut self.report);
        if view.log_end < ended {
            s16_truncation::truncated(partition, node, ended, view.log_end, &mut self.report);
            partition.cut(node, view.log_end);
        }
        let Some(replica) = partition.replicas.get_mut(&node) else { return };
        let begins_anew = view.log_start > replica.log.end();
        if begins_anew {
            // The replica truncated fully and restarts at its leader's log start offset.
            replica.log = Mirror::default();
            replica.drop_excused();
        }
        if view.log_end < ended || begins_anew {
            replica.reloaded = Some(view.log_end);
            // Read the stored log, because the model does not reflect in-place compaction.
            let stored: Vec<_> = inspection.headers(0).iter().map(Entry::from).collect();
            replica.known = known_producers(inspection, &stored);
        }
        let end = if replica.log.entries().is_empty() { view.log_start } else { replica.log.end() };
        let mut new = Vec::new();
        if view.log_end > end && view.log_end > view.log_start {
            new.extend(inspection.headers(end).iter().map(Entry::from).filter(|entry| entry.base >= end));
            new.iter().for_each(|entry| replica.log.push(*entry));
        }
        self.before.insert((index, node), replica.see(view, learned));
        replica.running = running;
        if !new.is_empty() {
            partition.keep_in_hole(node, end);
        }
        self.transactions.learn(index, inspection, &new, self.report.at);
        if leads {
            s13_single_writer::wrote(partition, node, &new, &mut self.report);
        }
    }

    /// Reads the records of compacted partitions to check their keys.
    pub(super) fn scan_compacted(&mut self, world: &World) {
        let known = !self.transactions.is_off();
        for partition in &mut self.partitions {
            let name = partition.name.clone();
            if partition.registration.is_none() || !partition.is_compacted() || name.topic.starts_with("__") {
                continue;
            }
            let stored = |node| world.stored_log(node, &name.topic, name.partition).map(|log| log.records);
            let leader = partition.true_leader().map(|(node, _)| node);
            if let Some(records) = leader.and_then(stored) {
                partition.newest.read(partition.true_hw, &records);
            }
            for node in partition.replicas.keys().copied().collect::<Vec<_>>() {
                if let Some(records) = stored(node) {
                    s22_compaction::scan(partition, node, &records, known, &mut self.report);
                }
            }
        }
    }

    /// Compares every replica's stored log with its model, batch by batch.
    pub(super) fn compare_copies(&mut self, world: &World) {
        let log_of = |headers: Vec<klamm_wire::record::batch::BatchHeader>| {
            let mut log = Mirror::default();
            headers.iter().for_each(|header| log.push(Entry::from(header)));
            log
        };
        for (node, controller) in world.controllers() {
            let view = controller.quorum_view();
            let log = log_of(controller.metadata_headers(0));
            self.quorum.copy(node, &log, view.log_start, view.high_watermark, &mut self.report);
        }
        for (node, broker) in world.brokers() {
            let below = broker.metadata_high_watermark();
            let log = log_of(broker.metadata_headers(0));
            let start = log.entries().first().map_or(0, |entry| entry.base);
            self.quorum.copy(node, &log, start, below.min(log.end()), &mut self.report);
            for inspection in broker.inspect() {
                let key = (inspection.topic_id(), inspection.name().partition);
                let Some(index) = self.index.get(&key) else { continue };
                let partition = &self.partitions[*index];
                p06_producer_state::scan(partition, node, &inspection.producers(), &mut self.report);
                let Some(replica) = partition.replicas.get(&node).filter(|r| r.running && !r.view.compacted)
                else {
                    continue;
                };
                let log = log_of(inspection.headers(replica.view.log_start));
                let (from, to) = (replica.view.log_start, replica.view.log_end);
                if let Some(offset) = log.first_difference(&replica.log, from, to, false) {
                    let what = format!("the log of broker {node} changed in place at offset {offset}");
                    self.report.violation(s12_well_formed::S12, &partition.name, what);
                }
            }
        }
    }
}
