//! G8: members whose session expires are removed.

use std::time::Duration;

use klamm_broker::GroupInspection;
use klamm_common::Timestamp;
use klamm_sorted::SortedMap;
use klamm_wire::StrBytes;

use crate::invariant::report::{Invariant, Report, When};

pub(crate) const G8: Invariant = Invariant {
    id: "G8",
    name: "SilentMembersGo",
    statement: "a member is removed once the coordinator has received nothing from it for its session timeout",
    when: When::Checkpoint,
};

/// The number of consecutive checks in which a member must be overdue. This gives a coordinator
/// that was paused time to catch up.
const STRIKES: u32 = 3;

/// The time of each member's last activity.
#[derive(Debug, Clone, Default)]
pub(crate) struct Sessions {
    last_active: SortedMap<(StrBytes, StrBytes), Timestamp>,
    /// For each group, the last inspected coordinator and the time at which it was first seen.
    coordinators: SortedMap<StrBytes, (i32, Timestamp)>,
    overdue: SortedMap<(StrBytes, StrBytes), u32>,
}

impl Sessions {
    /// Records that a coordinator received a request from a member.
    pub(crate) fn last_active(&mut self, group: &StrBytes, member: &StrBytes, at: Timestamp) {
        self.last_active.insert((group.clone(), member.clone()), at);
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
        for member in group.members.iter().filter(|member| !member.awaits_response && !exempt) {
            let key = (name.clone(), member.id.clone());
            let last_active = self.last_active.get(&key).copied().unwrap_or_default().max(since);
            let session = Duration::from_millis(u64::try_from(member.session_timeout_ms).unwrap_or(0));
            if now.since(last_active) <= session {
                continue;
            }
            let strikes = self.overdue.get(&key).copied().unwrap_or(0) + 1;
            if strikes >= STRIKES {
                let detail = format!(
                    "{} is still a member, but its last request was at {last_active} and its session \
                         timeout is {session:?}",
                    member.id
                );
                report.violation(G8, name, detail);
            }
            overdue.insert(key, strikes);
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
    use klamm_broker::GroupMemberInspection;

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
}
