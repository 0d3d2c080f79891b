//! L8: after the faults have healed, groups become stable and consume all records.

use klamm_broker::GroupInspection;
use klamm_common::state::GroupState;
use klamm_sim_client::scripted::{MemberState, MemberStatus};
use klamm_wire::StrBytes;

use crate::invariant::model::Partition;
use crate::invariant::report::{Invariant, Report, When};

pub(crate) const L8: Invariant = Invariant {
    id: "L8",
    name: "GroupsSettle",
    statement: "a group becomes stable with all running consumers as members, receives every record, and \
         commits up to the end of each partition",
    when: When::Healed,
};

/// Compares a group's membership with the running consumers. `members` has each consumer's status
/// and subscribed topics.
pub(crate) fn members(
    name: &StrBytes,
    group: &GroupInspection,
    members: &[(MemberStatus, Vec<StrBytes>)],
    report: &mut Report,
) {
    if members.is_empty() {
        return;
    }
    if group.state != Some(GroupState::Stable) {
        let state = group.state.map_or("missing", GroupState::name);
        report.violation(L8, name, format!("the group is {state} in epoch {}", group.epoch));
    }
    for (status, _) in members {
        let known = group.member(&status.member_id);
        if status.state != MemberState::Stable || known.is_none() {
            let detail = format!(
                "consumer {} is {:?} in generation {}, and its member epoch at the coordinator is {:?}",
                status.member_id,
                status.state,
                status.generation,
                known.map(|member| member.epoch)
            );
            report.violation(L8, name, detail);
        }
    }
    if let Some(orphan) =
        group.members.iter().find(|member| !members.iter().any(|(status, _)| status.member_id == member.id))
    {
        report.violation(L8, name, format!("member {} does not belong to any running consumer", orphan.id));
    }
}

/// Checks a group's progress in a partition that its members consume. `first_undelivered` returns
/// the first offset below a limit that no member received.
pub(crate) fn partition(
    name: &StrBytes,
    group: &GroupInspection,
    partition: &Partition,
    first_undelivered: impl FnOnce(i64) -> Option<i64>,
    report: &mut Report,
) {
    let Some((_, leader)) = partition.current_leader() else { return };
    let end = leader.view.high_watermark;
    let committed = group.offsets.get(&partition.name).copied();
    if end > leader.view.log_start && committed.is_none_or(|committed| committed < end) {
        let detail = format!(
            "the committed offset is {committed:?} for {}, but the high watermark is {end}",
            partition.name
        );
        report.violation(L8, name, detail);
    } else if let Some(offset) = first_undelivered(end) {
        report.violation(L8, name, format!("offset {offset} of {} was never delivered", partition.name));
    }
}

#[cfg(test)]
mod tests {
    use klamm_broker::GroupMemberInspection;

    use super::*;
    use crate::invariant::fixture::{healthy, violations};

    #[test]
    fn detects_group_that_does_not_stabilize() {
        let name = StrBytes::from_static_str("g");
        let status = MemberStatus {
            state: MemberState::Stable,
            member_id: StrBytes::from_static_str("a"),
            generation: 4,
            leads: false,
            coordinator: None,
        };
        let known = GroupMemberInspection { id: status.member_id.clone(), ..Default::default() };
        let group =
            GroupInspection { state: Some(GroupState::Stable), members: vec![known], ..Default::default() };
        let run_check = |group: &GroupInspection, status: &MemberStatus| {
            violations(|report| members(&name, group, &[(status.clone(), Vec::new())], report))
        };
        assert!(run_check(&group, &status).is_empty());
        assert_eq!(
            run_check(&GroupInspection { state: Some(GroupState::Reconciling), ..group.clone() }, &status),
            ["L8"]
        );
        assert_eq!(run_check(&GroupInspection { members: Vec::new(), ..group.clone() }, &status), ["L8"]);
        assert_eq!(
            run_check(&group, &MemberStatus { state: MemberState::Joining, ..status.clone() }),
            ["L8"]
        );
        let other = StrBytes::from_static_str("b");
        assert_eq!(run_check(&group, &MemberStatus { member_id: other, ..status }), ["L8"]);
    }

    #[test]
    fn detects_persistent_lag() {
        let (name, p) = (StrBytes::from_static_str("g"), healthy());
        let run_check = |offset: i64, first_undelivered: Option<i64>| {
            let group = GroupInspection { offsets: [(p.name.clone(), offset)].into(), ..Default::default() };
            violations(|report| partition(&name, &group, &p, |_| first_undelivered, report))
        };
        assert!(run_check(10, None).is_empty());
        assert_eq!((run_check(9, None), run_check(10, Some(4))), (vec!["L8"], vec!["L8"]));
    }
}
