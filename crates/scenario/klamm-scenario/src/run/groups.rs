//! Checks expectations about groups and their members.

use klamm_common::TopicPartition;
use klamm_sorted::DynSort as _;
use klamm_world::FaultError;

use super::Runner;
use super::check::{Check, node, or_empty};
use crate::backend::Backend;
use crate::expect::{GroupFact, MemberFact};
use crate::report::Failure;

impl<T: Backend> Runner<T> {
    pub(super) fn check_member(&self, client: &str, facts: &[MemberFact]) -> Vec<Failure> {
        let mut check = Check::new(format!("member {client}"));
        let id = self.member_id(client);
        let Some(member) = id.and_then(|id| self.backend.client_member(id)) else {
            return check.require(false, "a member of a group".to_owned(), "never joined a group".to_owned());
        };
        for fact in facts {
            match fact {
                MemberFact::Generation(generation) => {
                    check.number("generation", *generation, Some(member.generation.into()));
                }
                MemberFact::Leads(leads) => check.flag("leads", *leads, member.leads),
                MemberFact::Coordinator(broker) => {
                    check.text("coordinator", &node(*broker), &node(member.coordinator));
                }
                MemberFact::Assigned(expected) => {
                    let actual = id.map(|id| self.backend.client_positions(id)).unwrap_or_default();
                    let names = |partitions: Vec<String>| or_empty(partitions.join(" "));
                    let mut expected: Vec<_> = expected.iter().map(ToString::to_string).collect();
                    let mut actual: Vec<_> = actual.keys().map(ToString::to_string).collect();
                    expected.dyn_sort();
                    actual.dyn_sort();
                    check.text("assigned", &names(expected), &names(actual));
                }
            }
        }
        check.failures
    }

    pub(super) fn check_committed(
        &self,
        group: &str,
        partition: &TopicPartition,
        expected: Option<i64>,
    ) -> Vec<Failure> {
        let shown =
            |offset: Option<i64>| offset.map_or_else(|| "none".to_owned(), |offset| offset.to_string());
        let actual = match self.backend.groups().get(group.as_bytes()) {
            Some(status) => shown(status.group.offsets.get(partition).copied()),
            None => self
                .coordinator_error(group)
                .map_or_else(|| shown(None), |error| format!("unknown ({error})")),
        };
        let mut check = Check::new(format!("committed offset of group {group} for {partition}"));
        check.text("offset", &shown(expected), &actual);
        check.failures
    }

    /// Returns the reason that a group has no coordinator, if any offsets can have been committed.
    fn coordinator_error(&self, group: &str) -> Option<FaultError> {
        self.backend.with_world(|world| {
            world.partition("__consumer_offsets", 0)?;
            world.group_coordinator(group).err()
        })?
    }

    pub(super) fn check_group(&self, group: &str, facts: &[GroupFact]) -> Vec<Failure> {
        // An application without commits need not have a group.
        if let [GroupFact::CaughtUp(true)] = facts
            && self.topics_to_fetch(group).is_some()
        {
            return Vec::from_iter(self.check_caught_up(group, true));
        }
        let groups = self.backend.groups();
        let mut check = Check::new(format!("group {group}"));
        let Some(status) = groups.get(group.as_bytes()) else {
            return check.require(
                false,
                "the group exists".to_owned(),
                "no coordinator knows the group".to_owned(),
            );
        };
        for fact in facts {
            match fact {
                GroupFact::State(state) => check.text("state", state.name(), status.group.state),
                GroupFact::Generation(generation) => {
                    check.number("generation", *generation, Some(status.group.generation.into()));
                }
                GroupFact::Members(members) => {
                    check.number("members", *members, i64::try_from(status.group.members.len()).ok());
                }
                GroupFact::CaughtUp(expected) => {
                    check.failures.extend(self.check_caught_up(group, *expected))
                }
                GroupFact::Coordinator(broker) => {
                    check.text("coordinator", &broker.to_string(), &status.coordinator.to_string());
                }
            }
        }
        check.failures
    }
}
