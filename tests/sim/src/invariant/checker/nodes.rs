//! Tracks node starts and stops, committed metadata, and replica changes.

use bytes::Bytes;
use klamm_broker::{Broker, ReplicaInspection};
use klamm_common::config::topic;
use klamm_common::state::QuorumState;
use klamm_common::trace::cause::StopCause;
use klamm_common::{NodeId, TopicPartition, WallTime};
use klamm_controller::Controller;
use klamm_metadata::{ConfigResource, MetadataRecord, PartitionRegistration};
use klamm_sorted::{SortedMap, SortedSet};
use klamm_wire::Uuid;
use klamm_wire::record::batch::BatchIter;

use super::Checker;
use crate::invariant::model::{Entry, LogModel, Partition, Replica, Retention};
use crate::invariant::rules::{
    k09_metadata, p06_producer_state, s12_well_formed, s13_single_writer, s14_epochs, s15_registration,
    s16_truncation, s17_unclean_exclusion, s21_retention, s22_compaction,
};
use klamm_world::Output;
use klamm_world::World;

/// The context of a broker's step.
#[derive(Debug, Clone, Copy)]
struct BrokerStep {
    /// Whether the broker has registered in this incarnation.
    running: bool,
    /// Whether the broker applied metadata in this step.
    applied_metadata: bool,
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
    pub(super) fn track_node_lifecycles(&mut self, world: &World, out: &[Output]) {
        for output in out {
            if let Output::NodeStopped { node, cause } = output {
                self.nodes.entry(*node).or_default().lost_power = *cause == StopCause::PowerLoss;
            }
        }
        let turns = world.lifecycle_changes();
        if std::mem::replace(&mut self.lifecycle_changes, turns) == turns {
            return;
        }
        for (node, incarnation, up) in world.incarnations() {
            let model = self.nodes.entry(node).or_default();
            if (up, incarnation) == (model.up, model.incarnation) {
                continue;
            }
            let is_new = incarnation != model.incarnation;
            (model.up, model.incarnation, model.registered) = (up, incarnation, false);
            model.marks.clear();
            model.change_count = None;
            model.led_epoch = None;
            let lost_power = model.lost_power;
            self.waiting.remove_node(node);
            self.writes.remove_node(node);
            self.in_flight.remove_node(node);
            for (index, partition) in self.partitions.iter_mut().enumerate() {
                let Some(replica) = partition.replicas.get_mut(&node) else { continue };
                replica.running = false;
                replica.reloaded = None;
                if !up && lost_power {
                    partition.lost_power.insert(node);
                    let end =
                        partition.ends_at_power_loss.entry((node, replica.view.leader_epoch)).or_default();
                    *end = replica.end_offset().max(*end);
                    self.touched.push((index, None));
                }
            }
            if lost_power && world.settings().controllers.contains(&node) {
                self.quorum.lost_power.insert(node);
            }
            if up && is_new {
                self.track_node(world, node);
            }
        }
    }

    /// Updates the model of a node after its step.
    pub(super) fn track_node(&mut self, world: &World, node: NodeId) {
        if let Some(broker) = world.broker(node) {
            self.track_broker(world, node, broker);
            self.apply_group_changes(node);
        } else if let Some(controller) = world.controller(node) {
            self.track_controller(world, node, controller);
        }
    }

    fn track_controller(&mut self, world: &World, node: NodeId, controller: &Controller) {
        let view = controller.quorum_view();
        self.nodes.entry(node).or_default().log_end = view.log_end;
        let voters = controller.voters();
        let log_end = |id: &NodeId| self.nodes.get(id).map_or(0, |model| model.log_end);
        let log_ends: Vec<i64> = voters.iter().map(log_end).collect();
        self.quorum.check(node, view, &log_ends, &mut self.report);
        if view.log_end >= self.quorum.committed.end() {
            self.quorum.lost_power.remove(&node);
        }
        let model = self.nodes.entry(node).or_default();
        let state = QuorumState::from_name(view.state);
        if state == Some(QuorumState::Leader) {
            self.stability.check_leader(node, view.epoch, voters, world.now(), &mut self.report);
            if model.led_epoch != Some(view.epoch) {
                model.led_epoch = Some(view.epoch);
                self.quorum.check_new_leader(node, view.log_end, voters.len(), &mut self.report);
            }
        } else if state != Some(QuorumState::Resigned) || model.led_epoch != Some(view.epoch) {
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
            self.refresh_registration(index);
            self.touched.push((index, None));
            s15_registration::check(
                &self.partitions[index],
                &self.metadata.image().cluster,
                &self.unfenced_in_shutdown,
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
                let index = self.partition_index(key);
                self.partitions[index].committed_end = 0;
                self.partitions[index].created_at = offset + 1;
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
            if let Some(heartbeat_offset) = self.in_flight.heartbeat_offset(broker) {
                k09_metadata::unfenced(broker, heartbeat_offset, registered, &mut self.report);
            }
        }
        // A record that cannot be replayed would already have failed on the controller.
        let _ = self.metadata.load(offset, epoch, record);
        let cluster = &self.metadata.image().cluster;
        self.unfenced_in_shutdown.extend(unfenced);
        self.unfenced_in_shutdown.retain(|id| cluster.is_unfenced(*id) && !cluster.is_active(*id));
        if let (Some(key), Some(before)) = (change, before)
            && let Some(after) = registration(self, key)
            && before != after
        {
            let index = self.partition_index(key);
            changed.push(index);
            self.on_registration_change(index, &before, &after);
        }
        all
    }

    fn on_registration_change(
        &mut self,
        index: usize,
        before: &PartitionRegistration,
        after: &PartitionRegistration,
    ) {
        // Refresh the configuration first: a change is committed after the configuration that
        // allowed it.
        self.refresh_registration(index);
        let partition = &mut self.partitions[index];
        s14_epochs::changed(partition, before, after, &mut self.report);
        let cause = s17_unclean_exclusion::elected(partition, before, after, &mut self.report);
        partition.loss_exemption = cause.or(partition.loss_exemption);
    }

    /// Returns a partition's index in `partitions`, adding the partition if it is new.
    fn partition_index(&mut self, key: (Uuid, i32)) -> usize {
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
    fn refresh_registration(&mut self, index: usize) {
        let image = self.metadata.image();
        let partition = &mut self.partitions[index];
        let earlier_min_isr = partition.registration.is_some().then(|| partition.durable_min_isr());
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
        partition.earlier_min_isr = earlier_min_isr.filter(|earlier| *earlier < partition.min_isr);
        partition.unclean_allowed = config.get(topic::UNCLEAN_LEADER_ELECTION_ENABLE);
        partition.retention = Retention {
            deletes: config.get(topic::CLEANUP_POLICY).iter().any(|policy| policy == "delete"),
            ms: config.get(topic::RETENTION_MS),
            bytes: config.get(topic::RETENTION_BYTES),
        };
        partition.elr_enabled = image.features.level("eligible.leader.replicas.version") > 0;
        partition.elr_guaranteed = partition.elr_enabled || self.elr_disabled;
        let replicas = &registration.replicas;
        partition.lost_power.retain(|id| replicas.contains(id));
    }

    fn track_broker(&mut self, world: &World, node: NodeId, broker: &Broker) {
        k09_metadata::applied(node, broker.applied_metadata(), self.metadata.next_offset(), &mut self.report);
        let epoch = broker.epoch();
        let registered =
            epoch >= 0 && self.metadata.image().cluster.epoch(node) == Some(epoch) && !broker.is_offline();
        let model = self.nodes.entry(node).or_default();
        let fresh = std::mem::replace(&mut model.registered, registered) != registered;
        let applied_metadata =
            std::mem::replace(&mut model.applied, broker.applied_metadata()) < model.applied;
        let since = model.change_count.replace(broker.modification_count());
        if !fresh && since == model.change_count {
            debug_assert!(
                model.is_unchanged(broker),
                "a replica of broker {node} changed without incrementing the change counter"
            );
            return;
        }
        let mut marks = std::mem::take(&mut model.marks);
        let wall_ms = world.wall_clock(node).map_or(0, WallTime::millis);
        let seen = BrokerStep { running: registered, applied_metadata, wall_ms };
        if let Some(touched) = since.filter(|_| !fresh).and_then(|since| broker.inspect_modified(since)) {
            for (at, inspection) in touched {
                let (_, index, mark) = &mut marks[at];
                if std::mem::replace(mark, inspection.fingerprint()) != *mark {
                    self.track_replica(*index, node, &inspection, seen);
                }
            }
        } else {
            self.track_replicas(&mut marks, node, broker, seen, fresh);
        }
        let model = self.nodes.entry(node).or_default();
        model.marks = marks;
        debug_assert!(
            model.is_unchanged(broker),
            "a replica of broker {node} changed without incrementing the change counter"
        );
    }

    /// Scans all replicas of a broker. Used when replicas were added or removed, or when all must
    /// be read again (`fresh`).
    fn track_replicas(
        &mut self,
        marks: &mut Vec<((Uuid, i32), usize, u64)>,
        node: NodeId,
        broker: &Broker,
        seen: BrokerStep,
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
                    self.track_replica(index, node, &inspection, seen);
                }
                _ => {
                    let index = self.partition_index(key);
                    self.drop_marks(node, marks.drain(at..));
                    marks.push((key, index, mark));
                    self.track_replica(index, node, &inspection, seen);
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

    fn track_replica(
        &mut self,
        index: usize,
        node: NodeId,
        inspection: &ReplicaInspection<'_>,
        BrokerStep { running, applied_metadata, wall_ms }: BrokerStep,
    ) {
        let lost_power = self.nodes.get(&node).is_some_and(|model| model.lost_power);
        let partition = &mut self.partitions[index];
        if partition.registration.is_none()
            && self.metadata.image().topics.by_id(partition.topic_id).is_none()
        {
            return;
        }
        let mut view = self.previous.spare();
        inspection.read_into(&mut view);
        self.touched.push((index, Some(node)));
        let known = partition.replicas.get(&node).filter(|replica| replica.running);
        let Some(before) = known.map(|replica| &replica.view) else {
            // A new incarnation, or a replica seen for the first time: read the whole log.
            let mut log = LogModel::default();
            inspection.headers(0).iter().for_each(|header| log.push(Entry::from(header)));
            self.transactions.observe_batches(
                index,
                inspection,
                log.entries(),
                &mut self.coordinators,
                &mut self.report,
            );
            let old = partition.replicas.remove(&node);
            let known = known_producers(inspection, log.entries());
            let mut replica = Replica::rebuild(old.as_ref(), running, lost_power, view, log, known);
            if let Some(old) = old {
                replica.inherit_forgotten_members(old, applied_metadata);
            }
            partition.replicas.insert(node, replica);
            return;
        };
        let starts = (before.log_start, view.log_start);
        let previous_end = before.log_end;
        if view.log_end < before.high_watermark {
            // This also covers records that only a stale leader committed.
            partition.newest.exempt_epochs_before(view.leader_epoch);
        }
        let was_empty = before.log_start == previous_end;
        let leads =
            view.leading.is_some() && before.leading.is_some() && view.leader_epoch == before.leader_epoch;
        s21_retention::advanced(partition, node, starts, wall_ms, &mut self.report);
        if view.log_end < previous_end {
            s16_truncation::truncated(partition, node, previous_end, view.log_end, &mut self.report);
            partition.truncate_replica(node, view.log_end);
        }
        // An empty follower that receives a batch which contains its log end offset restarts at
        // that batch (`Partition.appendRecordsToFollowerOrFutureReplica`).
        let first_appended = (was_empty && view.log_end > previous_end)
            .then(|| inspection.headers(previous_end).first().map(|header| header.base_offset));
        let restarted_at = first_appended.flatten().filter(|base| *base < previous_end);
        if let Some(base) = restarted_at {
            partition.truncate_replica(node, base);
        }
        let Some(replica) = partition.replicas.get_mut(&node) else { return };
        // Otherwise, a replica that truncated fully restarts at its leader's log start offset.
        let truncated_fully = restarted_at.is_some() || view.log_start > replica.log.end();
        if truncated_fully {
            replica.log = LogModel::default();
            replica.prune_tolerated();
        }
        if view.log_end < previous_end || truncated_fully {
            replica.reloaded = Some(view.log_end);
            // Read the stored log, because the model does not reflect in-place compaction.
            let stored: Vec<_> = inspection.headers(0).iter().map(Entry::from).collect();
            replica.known = known_producers(inspection, &stored);
        }
        let start = restarted_at.unwrap_or(view.log_start);
        let end = if replica.log.entries().is_empty() { start } else { replica.log.end() };
        let mut new = Vec::new();
        if view.log_end > end && view.log_end > view.log_start {
            new.extend(inspection.headers(end).iter().map(Entry::from).filter(|entry| entry.base >= end));
            new.iter().for_each(|entry| replica.log.push(*entry));
        }
        self.previous.insert((index, node), replica.update(view, applied_metadata));
        replica.running = running;
        if !new.is_empty() {
            if !self.retains_epoch_starts {
                partition.track_kept_in_gap(node, end);
            }
            partition.track_restored_offsets(node);
        }
        self.transactions.observe_batches(index, inspection, &new, &mut self.coordinators, &mut self.report);
        if leads {
            s13_single_writer::wrote(partition, node, &new, &mut self.report);
        }
    }

    /// Reads the records of compacted partitions to check their keys.
    pub(super) fn scan_compacted(&mut self, world: &World) {
        for partition in &mut self.partitions {
            let name = partition.name.clone();
            if partition.registration.is_none() || !partition.is_compacted() || name.topic.starts_with("__") {
                continue;
            }
            let stored = |node| world.stored_log(node, &name.topic, name.partition).map(|log| log.records);
            let leader = partition.current_leader().map(|(node, _)| node);
            if let Some(records) = leader.and_then(stored) {
                partition.newest.read(partition.committed_end, &records);
            }
            for node in partition.replicas.keys().copied().collect::<Vec<_>>() {
                if let Some(records) = stored(node) {
                    s22_compaction::scan(partition, node, &records, &mut self.report);
                }
            }
        }
    }

    /// Compares every replica's stored log with its model, batch by batch.
    pub(super) fn compare_stored_logs(&mut self, world: &World) {
        let log_of = |headers: Vec<klamm_wire::record::batch::BatchHeader>| {
            let mut log = LogModel::default();
            headers.iter().for_each(|header| log.push(Entry::from(header)));
            log
        };
        for (node, controller) in world.controllers() {
            let view = controller.quorum_view();
            let log = log_of(controller.metadata_headers(0));
            self.quorum.check_copy(node, &log, view.log_start, view.high_watermark, &mut self.report);
        }
        for (node, broker) in world.running_brokers() {
            let below = broker.metadata_high_watermark();
            let log = log_of(broker.metadata_headers(0));
            let start = log.entries().first().map_or(0, |entry| entry.base);
            self.quorum.check_copy(node, &log, start, below.min(log.end()), &mut self.report);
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
                    let detail = format!("the log of broker {node} changed in place at offset {offset}");
                    self.report.violation(s12_well_formed::S12, &partition.name, detail);
                }
            }
        }
    }
}
