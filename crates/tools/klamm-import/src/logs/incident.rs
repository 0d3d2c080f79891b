//! Reports what the files show of the cluster's state, and what will change by itself.

use klamm_common::config::topic;
use klamm_common::trace::phrases::{count, replicas};
use klamm_common::{NodeId, is_internal_topic};
use klamm_metadata::{ConfigResource, MetadataImage};
use klamm_sorted::SortedMap;
use klamm_wire::StrBytes;

use super::partition::{Partition, Start, common_end};
use super::replica::Replica;
use crate::Notes;

/// The problems in the files.
pub(super) struct Incident<'a> {
    image: &'a MetadataImage,
    start: &'a Start,
    transactional_ids: &'a SortedMap<i64, StrBytes>,
    problems: Notes,
    /// What the import cannot keep as it was.
    warnings: Notes,
    has_lagging_replicas: bool,
    has_open_transactions: bool,
}

impl<'a> Incident<'a> {
    pub(super) fn new(
        image: &'a MetadataImage,
        start: &'a Start,
        transactional_ids: &'a SortedMap<i64, StrBytes>,
    ) -> Self {
        let mut problems = Notes::default();
        for broker in image.cluster.brokers().filter(|broker| broker.fenced && start.has_live_isrs) {
            problems.list("fenced brokers", broker.id);
        }
        let mut warnings = Notes::default();
        if image.cluster.brokers().len() > 0 && !start.has_live_isrs {
            warnings.add(
                "all brokers are fenced, as after a shutdown, so the files do not show which partitions were offline \
                 or under-replicated before it",
            );
        }
        Self {
            image,
            start,
            transactional_ids,
            problems,
            warnings,
            has_lagging_replicas: false,
            has_open_transactions: false,
        }
    }

    pub(super) fn add(&mut self, partition: &Partition<'_>) {
        self.add_stored_state(partition);
        let Some(leader) = partition.leader(self.start) else { return };
        let name = &partition.name;
        if !partition.electable().contains(&leader.broker) {
            self.warnings.list("no imported replica of these partitions was in the ISR; unlike in Kafka, one leads anyway, and it may lack records", name);
        }
        for follower in partition.replicas {
            let (common, end) = (common_end(&leader.log, &follower.log), follower.log.log_end_offset());
            if common < end {
                self.has_lagging_replicas = true;
                self.problems.add(format!(
                    "the log of {name} on broker {} has diverged from that of its leader, {}; when it fetches, the follower \
                     truncates offsets {common} to {}; to read them, import that broker's directory alone",
                    follower.broker, leader.broker, end - 1
                ));
            }
        }
        self.add_records(partition, leader);
    }

    fn add_stored_state(&mut self, Partition { name, stored, replicas: imported, .. }: &Partition<'_>) {
        if !stored.adding_replicas.is_empty() || !stored.removing_replicas.is_empty() {
            let is_target = |id: &NodeId| !stored.removing_replicas.contains(id);
            let target = Vec::from_iter(stored.replicas.iter().copied().filter(is_target));
            let resource = ConfigResource::topic(name.topic.clone());
            let is_throttled = [
                topic::LEADER_REPLICATION_THROTTLED_REPLICAS,
                topic::FOLLOWER_REPLICATION_THROTTLED_REPLICAS,
            ]
            .iter()
            .any(|key| {
                self.image.configs.value(&resource, key.name()).is_some_and(|value| !value.is_empty())
            });
            let throttle = if is_throttled { " (throttled)" } else { "" };
            self.problems
                .list("reassignments in progress", format!("{name} to {}{throttle}", replicas(&target)));
        }
        for member in
            stored.isr.iter().filter(|member| imported.iter().all(|replica| replica.broker != **member))
        {
            if self.image.cluster.broker(*member).is_some() {
                self.problems.list(
                    &format!(
                        "broker {member} is in the ISR of these partitions, but its directory is missing"
                    ),
                    name,
                );
            }
        }
        if !self.start.has_live_isrs {
            return;
        }
        let missing = Vec::from_iter(stored.replicas.iter().copied().filter(|id| !stored.isr.contains(id)));
        self.has_lagging_replicas |= !missing.is_empty();
        if !stored.has_leader() {
            self.problems.list("offline partitions", name);
        } else if stored.isr.len() + stored.adding_replicas.len() < stored.replicas.len() {
            self.problems.list(&format!("under-replicated partitions, without {}", replicas(&missing)), name);
        }
    }

    fn add_records(&mut self, partition: &Partition<'_>, Replica { log, contents, .. }: &Replica) {
        let name = &partition.name;
        for producer in log.active_producers() {
            let Some(first) = producer.current_txn_start_offset else { continue };
            let id = producer.producer_id;
            let owner =
                self.transactional_ids.get(&id).map_or_else(|| format!("producer {id}"), ToString::to_string);
            self.problems.list("open transactions", format!("{owner} in {name} from offset {first}"));
            self.has_open_transactions = true;
        }
        if let Some(first) = contents.first_undecodable.filter(|_| is_internal_topic(&name.topic)) {
            self.warnings.list(
                "klamm cannot decode these records, so the groups or transactions in them are incomplete",
                format!("{} in {name} from offset {first}", count(contents.undecodable, "record")),
            );
        }
    }

    pub(super) fn report(self) -> Notes {
        let mut notes = self.problems;
        if notes.notes.is_empty() {
            notes.add(if self.start.has_live_isrs {
                "the files show no fenced broker, offline or under-replicated partition, open transaction, reassignment or diverged replica"
            } else {
                "the files show no open transaction and no diverged replica"
            });
        }
        notes.extend(self.warnings);
        if self.start.is_frozen {
            notes.add("the cluster is frozen, and changes only through clients and steps; the step `heal` lets replication, retention and expiry continue");
            return notes;
        }
        let mut changes: Vec<String> = Vec::new();
        let is_fenced = |id: &NodeId| self.image.cluster.broker(*id).is_some_and(|broker| broker.fenced);
        if self.start.has_live_isrs && self.start.imported.iter().any(is_fenced) {
            changes.push("the fenced brokers start".to_owned());
        }
        if self.has_lagging_replicas {
            changes.push("the replicas catch up".to_owned());
        }
        if self.has_open_transactions {
            changes.push("the open transactions time out".to_owned());
        }
        changes.push("leaders are balanced, and the sessions of old members expire".to_owned());
        notes.add(format!(
            "as on a restarted Kafka, {}; to prevent that, add --import-frozen",
            changes.join(", ")
        ));
        notes
    }
}
