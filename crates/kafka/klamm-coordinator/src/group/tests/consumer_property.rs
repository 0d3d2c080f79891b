//! Property test of consumer groups: for any sequence of actions, each partition has at most one
//! owner, epochs stay ordered, and the assignment converges to a balanced one.

use klamm_sorted::SortedMap;
use klamm_wire::{ErrorCode, StrBytes};
use proptest::prelude::*;

use super::consumer::Consumer;
use super::harness::{Harness, s};
use crate::group::modern::consumer::group::ConsumerGroup;

const MEMBERS: [&str; 5] = ["a", "b", "c", "d", "e"];

#[derive(Debug, Clone)]
enum Action {
    /// A member sends a heartbeat with its owned partitions, or joins if it is not in the group.
    Heartbeat(usize),
    /// A member sends a minimal heartbeat.
    MinimalHeartbeat(usize),
    /// A member sends a heartbeat whose response is lost.
    LostResponse(usize),
    Leave(usize),
    /// A member loses its state and rejoins.
    Restart(usize),
    /// A member sets the assignor that it prefers from its next join on.
    PreferAssignor(usize, bool),
    AddPartition,
    Wait(u64),
    /// Sets whether appends succeed.
    AppendsSucceed(bool),
    /// The coordinator fails over and reloads the log.
    Failover,
}

fn actions() -> impl Strategy<Value = Vec<Action>> {
    let member = 0..MEMBERS.len();
    let action = prop_oneof![
        8 => member.clone().prop_map(Action::Heartbeat),
        2 => member.clone().prop_map(Action::MinimalHeartbeat),
        2 => member.clone().prop_map(Action::LostResponse),
        2 => member.clone().prop_map(Action::Leave),
        1 => member.clone().prop_map(Action::Restart),
        1 => (member, any::<bool>()).prop_map(|(member, range)| Action::PreferAssignor(member, range)),
        1 => Just(Action::AddPartition),
        2 => (100_u64..20_000).prop_map(Action::Wait),
        1 => any::<bool>().prop_map(Action::AppendsSucceed),
        1 => Just(Action::Failover),
    ];
    proptest::collection::vec(action, 1..60)
}

struct Runner {
    h: Harness,
    members: Vec<Consumer>,
    partitions: i32,
    /// The highest group epoch and target epoch seen.
    epochs: (i32, i32),
}

impl Runner {
    fn new() -> Self {
        let mut h = Harness::new();
        h.broker.set_topic("orders", 3);
        let member = |(i, id): (usize, &&str)| {
            let mut member = Consumer::new("g", id, "orders");
            // Every second member is static.
            member.instance = (i % 2 == 1).then_some(MEMBERS[i]);
            member
        };
        Self { h, members: MEMBERS.iter().enumerate().map(member).collect(), partitions: 3, epochs: (0, 0) }
    }

    fn apply(&mut self, action: &Action) {
        let h = &mut self.h;
        match action {
            Action::Heartbeat(i) => {
                let member = &mut self.members[*i];
                match member.heartbeat(h) {
                    ErrorCode::FencedMemberEpoch | ErrorCode::UnknownMemberId => {
                        member.epoch = 0;
                        member.owned.clear();
                    }
                    _ => {}
                }
            }
            Action::MinimalHeartbeat(i) if self.members[*i].epoch > 0 && !self.members[*i].response_lost => {
                let request = self.members[*i].minimal_request();
                let response = h.consumer_heartbeat(request);
                self.members[*i].apply_response(&response);
            }
            Action::MinimalHeartbeat(_) => {}
            Action::LostResponse(i) => {
                self.members[*i].clone().heartbeat(h);
                self.members[*i].response_lost = true;
            }
            Action::Leave(i) => {
                let member = &mut self.members[*i];
                let epoch = if member.instance.is_some() { -2 } else { -1 };
                let leaving = Consumer { epoch, ..member.clone() };
                h.consumer_heartbeat(leaving.minimal_request());
                member.epoch = 0;
                member.owned.clear();
            }
            Action::Restart(i) => {
                let member = &mut self.members[*i];
                member.epoch = 0;
                member.owned.clear();
            }
            Action::PreferAssignor(i, range) => {
                self.members[*i].assignor = Some(if *range { "range" } else { "uniform" });
            }
            Action::AddPartition => {
                self.partitions += 1;
                h.broker.set_topic("orders", self.partitions);
            }
            Action::Wait(ms) => h.advance(*ms),
            Action::AppendsSucceed(succeed) => {
                h.broker.append_error = (!succeed).then_some(ErrorCode::NotEnoughReplicas);
            }
            Action::Failover => {
                h.resign();
                h.elect();
            }
        }
    }

    fn group(&self) -> Option<&ConsumerGroup> {
        self.h.has_group("g").then(|| self.h.consumer_group("g"))
    }

    fn check(&mut self) {
        let Some(group) = self.group().cloned() else { return };
        let mut owners: SortedMap<i32, &StrBytes> = SortedMap::new();
        for member in group.members() {
            for assigned in [&member.assigned, &member.revoking] {
                for partition in assigned.values().flat_map(SortedMap::keys) {
                    let before = owners.insert(*partition, &member.id);
                    assert_eq!(before, None, "partition {partition} is also owned by {}", member.id);
                    let topic = assigned.keys().next().unwrap();
                    assert_eq!(group.partition_epoch(topic, *partition), Some(member.epoch));
                }
            }
            assert!(member.epoch <= group.base.target.epoch, "{member:?} {:?}", group.base);
        }
        assert!(group.base.target.epoch <= group.base.epoch);
        let now = (group.base.epoch, group.base.target.epoch);
        assert!(now >= self.epochs, "{now:?} after {:?}", self.epochs);
        self.epochs = now;
        // Compare with the state that a new coordinator would load.
        let other = Harness::on_log(&[], self.h.broker.log.clone());
        let (mut live, mut loaded) = (group, other.consumer_group("g").clone());
        live.base.set_metadata_checked(0, 0);
        loaded.base.set_metadata_checked(0, 0);
        assert_eq!(live, loaded);
    }

    /// Runs heartbeats without faults, then checks that the assignment is balanced.
    fn converge(&mut self) {
        self.h.broker.append_error = None;
        for _ in 0..40 {
            for i in 0..self.members.len() {
                self.apply(&Action::Heartbeat(i));
                self.check();
            }
            self.h.advance(2_000);
        }
        let group = self.group().expect("all members have joined");
        assert_eq!(group.state().name(), "Stable");
        let sizes: Vec<usize> = self.members.iter().map(|member| member.owned.len()).collect();
        assert_eq!(sizes.iter().sum::<usize>(), self.partitions as usize, "{sizes:?}");
        assert!(sizes.iter().max().unwrap() - sizes.iter().min().unwrap() <= 1, "{sizes:?}");
        for member in &self.members {
            assert_eq!(group.member(&s(&member.id)).map(|known| known.epoch), Some(member.epoch));
        }
    }
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 40, ..ProptestConfig::default() })]

    #[test]
    fn partitions_have_one_owner_and_assignment_converges(script in actions()) {
        let mut runner = Runner::new();
        for action in &script {
            runner.apply(action);
            runner.check();
        }
        runner.converge();
        prop_assert_eq!(runner.h.requests_sent(), runner.h.responses_received());
    }
}
