//! Explains why the members of a group with a working coordinator do not read their records.

use std::time::Duration;

use klamm_broker::{GroupDetails, GroupReasons};
use klamm_common::TopicPartition;
use klamm_common::state::{GroupState, GroupType};
use klamm_common::trace::phrases::{List, seconds};
use klamm_sorted::SortedSet;
use klamm_wire::{ErrorCode, StrBytes};

use super::coordinator::Coordinator;
use super::requests::MIN_STALL;
use super::{Explainer, Fact, as_ms};
use klamm_history::wait::partitions_of;
use klamm_history::{Member, MemberKey, Reader};

/// The number of members that are explained.
const MAX_MEMBERS: usize = 3;

/// A partition with records that a group has not fetched.
struct Unread {
    partition: TopicPartition,
    /// The first of those records.
    offset: i64,
    reads_committed: bool,
}

impl Explainer<'_> {
    pub(super) fn explain_members(
        &mut self,
        group: &StrBytes,
        coordinator: &Coordinator,
        reasons: &GroupReasons,
        details: &GroupDetails,
    ) {
        let (mut stalled, mut behind) = (0, Vec::new());
        let mut is_explained = SortedSet::new();
        for id in details.view.members.keys() {
            let key = MemberKey { group: group.clone(), id: id.clone() };
            let Some(member) = self.world.history().member(&key) else {
                stalled +=
                    usize::from(stalled < MAX_MEMBERS && self.explain_loaded_member(group, id, details));
                continue;
            };
            let unread = Vec::from_iter(member.owned().filter_map(|at| self.unread(group, at, details)));
            // A broker also responds to the last fetch of a process that has died.
            let is_unfinished = |at: &&TopicPartition| {
                unread.iter().any(|unread| unread.partition == **at)
                    || self.has_uncommitted(group, at, details)
            };
            let unfinished = Vec::from_iter(member.owned().filter(is_unfinished));
            let mut sentences =
                self.draft(|draft| draft.explain_silence(id, member, &unfinished, coordinator, reasons));
            // Members can share a `client.id`.
            if sentences.is_empty() && is_explained.insert(&member.identity.client_id) {
                let has_work = !unread.is_empty() || details.kind == GroupType::Share;
                sentences = self.draft(|draft| {
                    draft.explain_own_requests(group, member, has_work);
                    draft.explain_pending_offsets(group, coordinator, reasons);
                });
            }
            if !sentences.iter().any(|reason| matches!(reason.fact, Some(Fact::SilentMember { .. }))) {
                sentences.extend(self.draft(|draft| draft.explain_first_blocked(&unread)));
            }
            if !sentences.is_empty() {
                self.reasons.extend(sentences);
                stalled += 1;
            } else if let Some(first) = unread.into_iter().next() {
                behind.push((id, member, first));
            }
            if stalled >= MAX_MEMBERS {
                return;
            }
        }
        for (id, member, Unread { partition, offset, .. }) in behind.into_iter().take(MAX_MEMBERS) {
            self.add(format!("Member {id} owns {partition}, and has not fetched offset {offset} yet."));
            let Some(client) = self.find_client(&member.identity.client_id, Some(group)) else { continue };
            let has_fetched = client.connections.values().any(|connection| connection.has_fetched);
            let since = if has_fetched { client.last_fetch() } else { member.assigned };
            let pause = since.map(|since| self.world.now().since(since));
            if let Some(pause) = pause.filter(|pause| *pause >= MIN_STALL && !client.is_fetching()) {
                let sentence = format!(
                    "It is still a member, but has not fetched for {}, as a consumer does that is paused or does not poll.",
                    seconds(pause)
                );
                self.add_fact(Fact::NotFetching { member: id.to_string() }, sentence);
            } else {
                self.describe_last_requests(&client);
            }
        }
    }

    /// Explains a member that is known only from the coordinator's log. Returns `false` if it has
    /// no unread records.
    fn explain_loaded_member(&mut self, group: &StrBytes, id: &StrBytes, details: &GroupDetails) -> bool {
        let mut owned = details.view.assigned.get(id).into_iter().flatten();
        let Some(Unread { partition, offset, .. }) = owned.find_map(|at| self.unread(group, at, details))
        else {
            return false;
        };
        self.add_fact(
            Fact::SilentMember { member: id.to_string() },
            format!("Member {id} has sent no request since the cluster started, but still owns {partition}, which is unread from offset {offset}."),
        );
        self.explain_freeze("Its session does not expire");
        true
    }

    /// Explains the first subscribed partition with records that a stable group has not assigned.
    pub(super) fn explain_unowned_partition(&mut self, group: &StrBytes, details: &GroupDetails) {
        if details.state != GroupState::Stable || details.kind != GroupType::Classic {
            return;
        }
        let assigned = SortedSet::from_iter(details.view.assigned.values().flatten());
        for topic in &details.subscribed_topics {
            for at in partitions_of(self.world, topic).unwrap_or_default() {
                if !assigned.contains(&at) && self.unread(group, &at, details).is_some() {
                    let sentence = format!(
                        "{at} has unread records, but group {group} has assigned it to no member. A group's leader \
                         notices a new partition only at its next metadata refresh (metadata.max.age.ms)."
                    );
                    return self.add_fact(Fact::Unowned { partition: at.to_string() }, sentence);
                }
            }
        }
    }

    fn unread(&self, group: &StrBytes, at: &TopicPartition, details: &GroupDetails) -> Option<Unread> {
        let facts = self.leader_reasons(at, self.serving_leader(at)?)?;
        let (readers, reader) =
            (self.world.history().readers_like_members(self.world, at, group), Reader::Group(group.clone()));
        let latest = readers.possibly_of(&reader).max_by_key(|reach| reach.fetch.last);
        let connection = latest.and_then(|reach| self.world.history().connection(reach.fetch.connection));
        let position = latest.map(|reach| reach.position).or_else(|| details.view.offsets.get(at).copied());
        let offset = position.unwrap_or(facts.log_start).max(facts.log_start);
        let reads_committed = connection.is_some_and(|connection| connection.reads_committed);
        (offset < facts.log_end).then(|| Unread { partition: at.clone(), offset, reads_committed })
    }

    /// Returns `true` if a group has been sent records that it has not committed.
    fn has_uncommitted(&self, group: &StrBytes, at: &TopicPartition, details: &GroupDetails) -> bool {
        let (readers, reader) =
            (self.world.history().readers_like_members(self.world, at, group), Reader::Group(group.clone()));
        let committed = details.view.offsets.get(at).copied();
        let mut recipients =
            readers.possibly_of(&reader).filter(|reach| reach.fetch.first_received.is_some());
        recipients.any(|reach| Some(reach.position) > committed)
    }

    /// Explains a member that has unfinished partitions and sends no heartbeats.
    fn explain_silence(
        &mut self,
        id: &StrBytes,
        member: &Member,
        partitions: &[&TopicPartition],
        coordinator: &Coordinator,
        reasons: &GroupReasons,
    ) {
        let silence = self.world.now().since(member.last_request.time);
        let timeout_ms = reasons.group.member(id).map_or(0, |known| known.session_timeout_ms);
        let timeout = Duration::from_millis(timeout_ms.unsigned_abs().into());
        let is_waiting = member
            .connections
            .iter()
            .any(|id| self.world.history().connection(*id).is_some_and(|it| it.pending().next().is_some()));
        // Clients send a heartbeat after at most a third of their session timeout.
        let is_missing = member.disconnected.is_some() || silence > timeout / 3;
        if partitions.is_empty() || silence < MIN_STALL || is_waiting || !is_missing {
            return;
        }
        let kind = if member.is_static { "Static member" } else { "Member" };
        self.add_fact(
            Fact::SilentMember { member: id.to_string() },
            format!(
                "{kind} {id} has sent its coordinator no request for {}, but still owns the unfinished records of {}.",
                seconds(silence),
                List(partitions)
            ),
        );
        let after =
            reasons.session_deadlines.get(id).map(|end| self.world.time_until(coordinator.broker, *end));
        if after.is_none() {
            self.explain_freeze("Its session does not expire");
        }
        if let Some(after) = after {
            self.add_fact(Fact::MemberRemoved { member: id.to_string(), in_ms: as_ms(after) }, format!(
                "Unless it returns, it keeps them until its session expires in {} (its session timeout is {}).",
                seconds(after),
                seconds(timeout)
            ));
        }
    }

    fn explain_own_requests(&mut self, group: &StrBytes, member: &Member, has_work: bool) {
        if let Some(client) = self.find_client(&member.identity.client_id, Some(group)) {
            self.explain_requests(&client, if has_work { Duration::MAX } else { MIN_STALL });
        }
        // A consumer that has caught up is not held up by its quota.
        self.reasons.retain(|reason| has_work || !matches!(reason.fact, Some(Fact::QuotaExceeded { .. })));
    }

    /// Names the transaction that makes a group's offsets unstable, if a member has been rejected
    /// for that.
    fn explain_pending_offsets(
        &mut self,
        group: &StrBytes,
        coordinator: &Coordinator,
        reasons: &GroupReasons,
    ) -> Option<()> {
        self.facts()
            .find(|fact| matches!(fact, Fact::Rejected { error: ErrorCode::UnstableOffsetCommit, .. }))?;
        let (at, producers) = reasons.pending_offsets.iter().next()?;
        let starts = self.leader_reasons(&coordinator.partition, coordinator.broker)?.transaction_starts;
        let subject = format!("The offset of group {group} for {at}");
        for producer in producers {
            self.explain_open_transaction(
                &coordinator.partition,
                *producer,
                *starts.get(producer)?,
                &subject,
            );
        }
        Some(())
    }

    /// Explains the first partition whose leader does not return the next record.
    fn explain_first_blocked(&mut self, unread: &[Unread]) {
        for Unread { partition, offset, reads_committed } in unread {
            let Some(leader) = self.serving_leader(partition) else { continue };
            let Some(facts) = self.leader_reasons(partition, leader) else { continue };
            let explain = |draft: &mut Self| {
                draft.explain_visibility(partition, Some(*offset), *reads_committed, (leader, &facts));
            };
            if self.add_if_blocked(explain) {
                return;
            }
        }
    }
}
