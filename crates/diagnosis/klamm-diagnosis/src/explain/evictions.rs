//! Explains a group that makes no progress because it keeps losing its members.

use std::time::Duration;

use klamm_broker::GroupDetails;
use klamm_common::trace::cause::RemovalCause;
use klamm_common::trace::phrases::List;
use klamm_common::{GroupEvent, Removed, Timestamp, TopicPartition, TraceEvent, TraceKind};
use klamm_sorted::SortedSet;
use klamm_wire::StrBytes;

use super::{Explainer, Fact, ago};
use klamm_history::{LeaveReason, MemberKey, Outcome};

/// The age from which the removal of a member is left out.
const MAX_AGE: Duration = Duration::from_mins(30);

impl<'a> Explainer<'a> {
    /// Explains the evictions since a group's last commit, if it has records left and they have
    /// emptied it or keep recurring.
    pub(super) fn explain_evictions(&mut self, group: &StrBytes, details: &GroupDetails) -> Option<()> {
        // Without a departure, the search of the whole trace is not needed.
        let history = self.world.history();
        history.members_of(group).find(|(key, member)| {
            let removed = Removed::Member { group: group.clone(), member: key.id.clone() };
            !details.view.members.contains_key(&key.id)
                || member.leave_reason.is_some()
                || history.removal(&removed).is_some()
        })?;
        let uncommitted = self.uncommitted_partitions(group, details);
        if uncommitted.is_empty() {
            return None;
        }
        let evictions = self.evictions_since(group, self.last_commit(group));
        let (latest, first) = (evictions.first()?, evictions.last()?);
        if evictions.len() == 1 && !details.view.members.is_empty() {
            return None;
        }
        let since = ago(self.world.now().since(first.at));
        let losses = match evictions.len() {
            1 => "a member".to_owned(),
            times => format!("a member {times} times, starting {since}"),
        };
        self.add_fact(
            Fact::Evicted { group: group.to_string(), times: evictions.len() },
            format!(
                "Group {group} has not committed the last records of {}, and has lost {losses}.",
                List(&Vec::from_iter(&uncommitted))
            ),
        );
        self.add_event(Some(latest));
        Some(())
    }

    /// Returns the partitions that a group's members have owned and not committed to the end.
    fn uncommitted_partitions(&self, group: &StrBytes, details: &GroupDetails) -> SortedSet<TopicPartition> {
        let mut partitions = SortedSet::new();
        for (_, member) in self.world.history().members_of(group) {
            for at in member.ever_owned() {
                let Some(facts) = self.serving_leader(at).and_then(|id| self.leader_reasons(at, id)) else {
                    continue;
                };
                let committed = details.view.offsets.get(at).copied().unwrap_or(0);
                if committed.max(facts.log_start) < facts.last_stable_offset {
                    partitions.insert(at.clone());
                }
            }
        }
        partitions
    }

    /// Returns the time of a group's latest commit that is known to have succeeded.
    fn last_commit(&self, group: &StrBytes) -> Option<Timestamp> {
        let table = self.world.history();
        let commits = table.partitions().flat_map(|partition| table.commits(partition));
        let accepted =
            commits.filter(|(_, commit)| commit.group == *group && commit.outcome == Outcome::Succeeded);
        accepted.map(|(_, commit)| commit.sent.time).max()
    }

    /// Returns a group's evictions, starting with the latest.
    fn evictions_since(&self, group: &StrBytes, since: Option<Timestamp>) -> Vec<&'a TraceEvent> {
        let is_recent =
            |event: &&TraceEvent| Some(event.at) > since && self.world.now().since(event.at) <= MAX_AGE;
        let mut evictions = Vec::new();
        for event in self.history().take_while(is_recent) {
            let TraceKind::Group(GroupEvent::MemberRemoved { group: own, member, cause }) = &event.kind
            else {
                continue;
            };
            let known = self.world.history().member(&MemberKey { group: own.clone(), id: member.clone() });
            let is_poll_timeout =
                known.is_some_and(|member| member.leave_reason == Some(LeaveReason::PollTimeout));
            let has_left = matches!(
                *cause,
                RemovalCause::Left | RemovalCause::LeftBeforeJoining | RemovalCause::PendingIdExpired
            );
            if own == group && (is_poll_timeout || !has_left) {
                evictions.push(event);
            }
        }
        evictions
    }
}
