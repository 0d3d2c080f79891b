//! G8: members whose session expires are removed.

use std::time::Duration;

use klamm_broker::{GroupInspection, GroupMemberInspection};
use klamm_common::Timestamp;
use klamm_common::state::GroupType;
use klamm_sorted::{SortedMap, SortedSet};
use klamm_wire::StrBytes;

use crate::invariant::exemption::Exemption;
use crate::invariant::report::{Invariant, Report, When};

pub(crate) const G8: Invariant = Invariant {
    id: "G8",
    name: "SessionsExpire",
    statement: "a member is removed once the coordinator has received nothing from it for its session timeout",
    when: When::Checkpoint,
};

/// The number of consecutive checks in which a member must be overdue. This gives a coordinator
/// that was paused time to catch up.
const STRIKES: u32 = 3;

/// The timeout of a new classic member until its first JoinGroup response
/// (`GroupCoordinatorConfig.CLASSIC_GROUP_NEW_MEMBER_JOIN_TIMEOUT_MS`).
const NEW_MEMBER_JOIN_TIMEOUT: Duration = Duration::from_mins(5);

/// The time of each member's last activity.
#[derive(Debug, Clone, Default)]
pub(crate) struct Sessions {
    last_active: SortedMap<(StrBytes, StrBytes), Timestamp>,
    /// For each group, the last inspected coordinator and the time at which it was first seen.
    coordinators: SortedMap<StrBytes, (i32, Timestamp)>,
    /// The consecutive checks in which a member was overdue, and whether it had no timer in them.
    overdue: SortedMap<(StrBytes, StrBytes), (u32, bool)>,
    /// The members that were sent a successful JoinGroup response.
    joined: SortedSet<(StrBytes, StrBytes)>,
    /// The other classic members of consumer groups, with the coordinator that they were first seen
    /// at.
    joining: SortedMap<(StrBytes, StrBytes), i32>,
}

impl Sessions {
    /// Records that a coordinator received a request from a member.
    pub(crate) fn last_active(&mut self, group: &StrBytes, member: &StrBytes, at: Timestamp) {
        self.last_active.insert((group.clone(), member.clone()), at);
    }

    /// Records that a coordinator sent a successful JoinGroup response to a member.
    pub(crate) fn joined(&mut self, group: &StrBytes, member: &StrBytes, at: Timestamp) {
        self.last_active(group, member, at);
        self.joined.insert((group.clone(), member.clone()));
    }

    /// Returns `true` if a member has no session timer. A classic member of a consumer group gets
    /// its first one when its join is committed in time
    /// (`GroupMetadataManager.classicGroupJoinToConsumerGroup`), or from the next coordinator.
    pub(crate) fn has_no_timer(
        &mut self,
        name: &StrBytes,
        coordinator: i32,
        group: &GroupInspection,
        member: &GroupMemberInspection,
    ) -> bool {
        let key = (name.clone(), member.id.clone());
        group.kind == Some(GroupType::Consumer)
            && member.is_classic
            && !self.joined.contains(&key)
            && *self.joining.entry(key).or_insert(coordinator) == coordinator
    }

    /// Checks a group's state at its coordinator. `exempt` is set if the coordinator is currently
    /// unable to expire members.
    pub(crate) fn check(
        &mut self,
        name: &StrBytes,
        coordinator: i32,
        group: &GroupInspection,
        exempt: bool,
        now: Timestamp,
        report: &mut Report,
    ) {
        let since = self.coordinators.entry(name.clone()).or_insert((coordinator, now));
        if since.0 != coordinator {
            *since = (coordinator, now);
        }
        let since = since.1;
        let mut overdue = SortedMap::new();
        for member in &group.members {
            let has_no_timer = self.has_no_timer(name, coordinator, group, member);
            if member.awaits_response || exempt {
                continue;
            }
            let key = (name.clone(), member.id.clone());
            let last_active = self.last_active.get(&key).copied().unwrap_or_default().max(since);
            let session = Duration::from_millis(u64::try_from(member.session_timeout_ms).unwrap_or(0));
            if now.since(last_active) <= session {
                continue;
            }
            // Other members with a parked JoinGroup are exempt, so this one is new.
            if member.parked_api == Some("JoinGroup") && now.since(last_active) <= NEW_MEMBER_JOIN_TIMEOUT {
                report.exempt(Exemption::NewMemberJoinTimeout, name);
                continue;
            }
            let strikes = self
                .overdue
                .get(&key)
                .filter(|(_, had_no_timer)| *had_no_timer == has_no_timer)
                .map_or(1, |(strikes, _)| strikes + 1);
            if strikes >= STRIKES && has_no_timer {
                report.exempt(Exemption::MemberWithoutSession, name);
            } else if strikes >= STRIKES {
                let detail = format!(
                    "{} is still a member, but its last request was at {last_active} and its session \
                         timeout is {session:?}",
                    member.id
                );
                report.violation(G8, name, detail);
            }
            overdue.insert(key, (strikes, has_no_timer));
        }
        self.overdue.retain(|(of, _), _| of != name);
        self.overdue.append(&mut overdue);
        self.last_active.retain(|(of, id), at| {
            of != name || group.member(id).is_some() || now.since(*at) < Duration::from_secs(60)
        });
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::invariant::fixture::violations;

    #[test]
    fn detects_member_that_outlives_its_session() {
        let (name, id) = (StrBytes::from_static_str("g"), StrBytes::from_static_str("a"));
        let member =
            GroupMemberInspection { id: id.clone(), session_timeout_ms: 10_000, ..Default::default() };
        let group = GroupInspection { members: vec![member], ..GroupInspection::default() };
        let mut sessions = Sessions::default();
        let mut run_check = |seconds: u64, coordinator, exempt| {
            let now = Timestamp::from_millis(seconds * 1_000);
            if seconds == 12 {
                sessions.last_active(&name, &id, now);
            }
            violations(|report| sessions.check(&name, coordinator, &group, exempt, now, report))
        };
        for at in [1, 6, 11, 12, 17, 22, 27, 32] {
            assert!(run_check(at, 0, false).is_empty(), "{at}");
        }
        assert!(run_check(37, 0, true).is_empty(), "the coordinator is blocked");
        assert!(run_check(42, 0, false).is_empty() && run_check(47, 0, false).is_empty());
        assert_eq!(run_check(52, 0, false), ["G8"]);
        assert!(run_check(57, 1, false).is_empty(), "the next coordinator restarts the session timeout");
    }

    #[test]
    fn classic_member_of_consumer_group_has_no_session_until_it_has_joined() {
        let (name, id) = (StrBytes::from_static_str("g"), StrBytes::from_static_str("a"));
        let member = GroupMemberInspection { id: id.clone(), is_classic: true, ..Default::default() };
        let group =
            GroupInspection { kind: Some(GroupType::Consumer), members: vec![member], ..Default::default() };
        let is_overdue = |sessions: &mut Sessions, coordinator| {
            let mut times = (1..=4).map(|seconds| Timestamp::from_millis(seconds * 1_000));
            times.any(|now| {
                !violations(|report| sessions.check(&name, coordinator, &group, false, now, report))
                    .is_empty()
            })
        };
        let mut sessions = Sessions::default();
        assert!(!is_overdue(&mut sessions, 0));
        assert!(is_overdue(&mut sessions.clone(), 1), "the next coordinator starts a timer");
        sessions.joined(&name, &id, Timestamp::ZERO);
        assert!(is_overdue(&mut sessions, 0));
    }
}
