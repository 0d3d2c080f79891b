//! Explains why a consumer receives no records, although nothing blocks it.

use klamm_broker::{GroupDetails, GroupLookup};
use klamm_common::TopicPartition;
use klamm_common::state::{GroupState, GroupType};
use klamm_common::trace::phrases::{List, count};
use klamm_sorted::SortedSet;
use klamm_wire::StrBytes;

use super::client::Client;
use super::{Explainer, Fact};
use klamm_history::MemberKey;

/// The number of a partition's last offsets that are checked for aborted records.
const MAX_INSPECTED: i64 = 1000;

impl Explainer<'_> {
    pub(super) fn explain_idleness(&mut self, client: &Client<'_>) {
        for (key, member) in self.members_of(client) {
            if member.owned().next().is_none()
                && let GroupLookup::Found(group) = self.world.look_up_group(&key.group)
            {
                self.explain_empty_assignment(key, &group);
            }
        }
        for (at, fetch) in &self.fetches_of(client) {
            if client.connections.get(&fetch.connection).is_some_and(|connection| connection.reads_committed)
            {
                self.explain_aborted_records(client, at);
            }
        }
        self.explain_start_at_end(client);
    }

    /// Explains the first member of a group that has started after the records of a partition.
    pub(super) fn explain_idle_group(&mut self, group: &StrBytes) {
        let GroupLookup::Found(details) = self.world.look_up_group(group) else { return };
        for id in details.view.members.keys() {
            let key = MemberKey { group: group.clone(), id: id.clone() };
            let Some(member) = self.world.history().member(&key) else { continue };
            let Some(client) = self.find_client(&member.identity.client_id, Some(group)) else { continue };
            let reasons = self.draft(|draft| draft.explain_start_at_end(&client));
            if !reasons.is_empty() {
                return self.reasons.extend(reasons);
            }
        }
    }

    /// Explains a consumer that has received no record, because it has skipped them all.
    fn explain_start_at_end(&mut self, client: &Client<'_>) {
        let fetches = self.fetches_of(client);
        if fetches.iter().any(|(_, fetch)| fetch.first_received.is_some()) {
            return;
        }
        for (at, fetch) in &fetches {
            let group = fetch.group.as_ref().map(|group| self.world.look_up_group(group));
            let may_have_offset = match group {
                Some(GroupLookup::Found(group)) => group.view.offsets.contains_key(at),
                Some(GroupLookup::NoCoordinator) => true,
                Some(GroupLookup::NotFound) | None => false,
            };
            let Some(facts) = self.serving_leader(at).and_then(|leader| self.leader_reasons(at, leader))
            else {
                continue;
            };
            if !may_have_offset && facts.log_start < fetch.offset && fetch.offset == facts.high_watermark {
                return self.add_fact(
                    Fact::StartedAtEnd { client_id: client.id.to_string(), partition: at.to_string() },
                    format!(
                        "Client {} has received no record, because it started at offset {} of {at}, after all of its \
                         records. A consumer does that after a seek, or with auto.offset.reset=latest.",
                        client.id, fetch.offset
                    ),
                );
            }
        }
    }

    /// Explains a partition whose latest records a `read_committed` consumer skips.
    fn explain_aborted_records(&mut self, client: &Client<'_>, at: &TopicPartition) -> Option<()> {
        let leader = self.serving_leader(at)?;
        let facts = self.leader_reasons(at, leader)?;
        let start = (facts.last_stable_offset - MAX_INSPECTED).max(facts.log_start);
        let limit = usize::try_from(facts.last_stable_offset - start).ok()?;
        let committed = self.world.committed_records(leader, &at.topic, at.partition, start, limit)?;
        let stable = committed.last().map_or(start, |record| record.offset + 1)..facts.last_stable_offset;
        let mut aborted = self.world.records(leader, &at.topic, at.partition, start, limit)?;
        aborted.retain(|record| !record.control && stable.contains(&record.offset));
        let sentence = format!(
            "Client {} has isolation.level=read_committed, and {at} has only aborted records from offset {} up to its last stable offset.",
            client.id,
            aborted.first()?.offset
        );
        self.add_fact(Fact::OnlyAborted { partition: at.to_string() }, sentence);
        Some(())
    }

    fn explain_empty_assignment(&mut self, MemberKey { group, id }: &MemberKey, details: &GroupDetails) {
        let has_assignments = matches!(details.kind, GroupType::Classic | GroupType::Consumer);
        if !has_assignments || details.state != GroupState::Stable || !details.view.members.contains_key(id) {
            return;
        }
        let (mut owners, mut partitions) = (SortedSet::new(), 0);
        for (key, member) in self.world.history().members_of(group) {
            if details.view.members.contains_key(&key.id) && member.owned().next().is_some() {
                owners.insert(&member.identity.client_id);
                partitions += member.owned().count();
            }
        }
        if partitions > 0 {
            self.add_fact(
                Fact::Unassigned { member: id.to_string() },
                format!(
                    "Member {id} owns no partition. Group {group} has {} for {}, and has assigned {} to {} {}.",
                    count(details.view.members.len(), "member"),
                    count(partitions, "partition"),
                    if partitions == 1 { "it" } else { "them" },
                    if owners.len() == 1 { "client" } else { "clients" },
                    List(&Vec::from_iter(owners))
                ),
            );
        }
    }
}
