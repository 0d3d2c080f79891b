//! Property tests of classic groups. For any sequence of actions: the log matches the coordinator's
//! state, every request gets exactly one response (or none, where Kafka drops it), and the same
//! inputs give the same outputs.

use klamm_wire::ErrorCode;
use klamm_wire::StrBytes;
use proptest::prelude::*;

use super::harness::{COMMIT, Harness, JOIN, LEAVE, Token, commit_request, join_request, protocols, s};
use crate::CoordinatorTimer;
use crate::group::GroupTimer;
use crate::group::classic::state::ClassicState;
use crate::group::offsets::store::View;
use crate::group::records::GroupValue;

const GROUPS: [&str; 2] = ["g", "h"];
const TOPICS: [&str; 2] = ["orders", "other"];
const INSTANCES: [&str; 2] = ["i0", "i1"];

/// A test action. Members are identified by their index among the assigned ids.
#[derive(Debug, Clone)]
enum Action {
    JoinNew { group: usize, version: i16, instance: Option<usize>, rebalance_timeout: i32 },
    Rejoin { group: usize, member: usize, changed: bool },
    Sync { group: usize, member: usize, stale: bool },
    Heartbeat { group: usize, member: usize },
    Leave { group: usize, member: usize },
    LeaveInstance { group: usize, instance: usize },
    Commit { group: usize, member: Option<usize>, topic: usize, offset: i64, retention: i64 },
    DeleteGroup { group: usize },
    Advance { millis: u64 },
    PauseCommits,
    ResumeCommits,
    FailAppends,
    AllowAppends,
}

fn actions() -> impl Strategy<Value = Vec<Action>> {
    let group = 0..GROUPS.len();
    let member = 0..6_usize;
    let rebalance_timeout =
        prop_oneof![6 => Just(60_000), 1 => Just(0), 1 => Just(i32::MIN), 1 => Just(i32::MAX)];
    let retention = prop_oneof![6 => Just(-1), 1 => Just(0), 1 => Just(i64::MIN), 1 => Just(i64::MAX)];
    let action = prop_oneof![
        4 => (group.clone(), 3_i16..=9, proptest::option::weighted(0.4, 0..INSTANCES.len()), rebalance_timeout)
            .prop_map(|(group, version, instance, rebalance_timeout)| {
                Action::JoinNew { group, version, instance, rebalance_timeout }
            }),
        6 => (group.clone(), member.clone(), any::<bool>())
            .prop_map(|(group, member, changed)| Action::Rejoin { group, member, changed }),
        8 => (group.clone(), member.clone(), proptest::bool::weighted(0.1))
            .prop_map(|(group, member, stale)| Action::Sync { group, member, stale }),
        4 => (group.clone(), member.clone()).prop_map(|(group, member)| Action::Heartbeat { group, member }),
        2 => (group.clone(), member.clone()).prop_map(|(group, member)| Action::Leave { group, member }),
        1 => (group.clone(), 0..INSTANCES.len())
            .prop_map(|(group, instance)| Action::LeaveInstance { group, instance }),
        4 => (group.clone(), proptest::option::of(member), 0..TOPICS.len(), -2..100_i64, retention)
            .prop_map(|(group, member, topic, offset, retention)| {
                Action::Commit { group, member, topic, offset, retention }
            }),
        1 => group.prop_map(|group| Action::DeleteGroup { group }),
        4 => (0..30_000_u64).prop_map(|millis| Action::Advance { millis }),
        1 => Just(Action::Advance { millis: 8 * 24 * 60 * 60 * 1000 }),
        2 => Just(Action::PauseCommits),
        3 => Just(Action::ResumeCommits),
        1 => Just(Action::FailAppends),
        2 => Just(Action::AllowAppends),
    ];
    proptest::collection::vec(action, 1..120)
}

/// Runs a script of actions and tracks the assigned member ids.
struct Runner {
    h: Harness,
    ids: [Vec<(StrBytes, Option<usize>)>; 2],
    joins: Vec<(usize, Token, Option<usize>)>,
}

impl Runner {
    fn new(delay_ms: &str) -> Self {
        let h = Harness::with(&[("group.initial.rebalance.delay.ms", delay_ms)]);
        Self { h, ids: [Vec::new(), Vec::new()], joins: Vec::new() }
    }

    fn member(&self, group: usize, member: usize) -> (StrBytes, Option<usize>) {
        let ids = &self.ids[group];
        match ids.len() {
            0 => (s("stranger"), None),
            len => ids[len - 1 - member % len].clone(),
        }
    }

    fn apply(&mut self, action: &Action) {
        match *action {
            Action::JoinNew { group, version, instance, rebalance_timeout } => {
                let version = if instance.is_some() { version.max(5) } else { version };
                let request = join_request(GROUPS[group], "")
                    .with_rebalance_timeout_ms(rebalance_timeout)
                    .with_group_instance_id(instance.map(|i| s(INSTANCES[i])));
                let token = self.h.send_join(version, request);
                self.joins.push((group, token, instance));
            }
            Action::Rejoin { group, member, changed } => {
                let (id, instance) = self.member(group, member);
                let mut request = join_request(GROUPS[group], &id)
                    .with_group_instance_id(instance.map(|i| s(INSTANCES[i])));
                if changed {
                    request.protocols = protocols(&[("range", "other"), ("sticky", "orders")]);
                }
                self.h.send_join(JOIN, request);
            }
            Action::Sync { group, member, stale } => {
                if !self.h.has_group(GROUPS[group]) {
                    return;
                }
                let (id, _) = self.member(group, member);
                let generation = self.h.generation(GROUPS[group]) - i32::from(stale);
                let members: Vec<StrBytes> = self.h.member_ids(GROUPS[group]);
                let members: Vec<&str> = members.iter().map(|m| m.as_str()).collect();
                self.h.sync_leader(GROUPS[group], generation, &id, &members);
            }
            Action::Heartbeat { group, member } => {
                if self.h.has_group(GROUPS[group]) {
                    let (id, _) = self.member(group, member);
                    let generation = self.h.generation(GROUPS[group]);
                    self.h.send_heartbeat(GROUPS[group], generation, &id, None);
                }
            }
            Action::Leave { group, member } => {
                let (id, _) = self.member(group, member);
                self.h.send_leave(LEAVE, GROUPS[group], &[(&id, None)]);
            }
            Action::LeaveInstance { group, instance } => {
                self.h.send_leave(LEAVE, GROUPS[group], &[("", Some(INSTANCES[instance]))]);
            }
            Action::Commit { group, member, topic, offset, retention } => {
                let (id, generation) = match member {
                    Some(member) if self.h.has_group(GROUPS[group]) => {
                        (self.member(group, member).0, self.h.generation(GROUPS[group]))
                    }
                    _ => (s(""), -1),
                };
                let request = commit_request(GROUPS[group], generation, &id, TOPICS[topic], offset, "")
                    .with_retention_time_ms(retention);
                self.h.send_commit_request(COMMIT, request);
            }
            Action::DeleteGroup { group } => {
                let rc = self.h.rc(2);
                let groups = vec![klamm_wire::messages::GroupId(s(GROUPS[group]))];
                self.h.step(|c, broker, ctx| c.delete_groups(broker, ctx, &rc, groups));
            }
            Action::Advance { millis } => self.h.advance(millis),
            Action::PauseCommits => self.h.broker.auto_commit = false,
            Action::ResumeCommits => {
                self.h.broker.auto_commit = true;
                self.h.commit_log();
            }
            Action::FailAppends => self.h.broker.append_error = Some(ErrorCode::NotEnoughReplicas),
            Action::AllowAppends => self.h.broker.append_error = None,
        }
        self.collect_ids();
    }

    fn collect_ids(&mut self) {
        let (h, ids) = (&self.h, &mut self.ids);
        self.joins.retain(|(group, token, instance)| {
            if !h.has_response(*token) {
                return true;
            }
            let id = h.join_response(*token).member_id;
            if !id.is_empty() {
                ids[*group].push((id, *instance));
            }
            false
        });
    }

    /// Checks the invariants that must hold after every step.
    fn check(&self) {
        for group in GROUPS.iter().filter(|group| self.h.has_group(group)) {
            let group = self.h.shard_group(group);
            let waiting = group.members().filter(|m| m.joining.is_some()).count();
            assert_eq!(waiting, group.awaiting_join());
            if group.members().len() == 0 {
                assert!(!matches!(group.state(), ClassicState::Stable | ClassicState::CompletingRebalance));
            } else {
                assert_ne!(group.state(), ClassicState::Empty);
                assert!(group.leader().is_some_and(|leader| group.has_member(leader)));
            }
            if group.state() == ClassicState::Stable {
                assert!(group.members().all(|m| m.syncing.is_none()));
            }
        }
    }

    /// Checks that a coordinator that loads the log has the same state as this one.
    fn check_failover(&self) {
        let reloaded = Harness::on_log(&[], self.h.broker.log.clone());
        let live = self.h.shard();
        let other = reloaded.shard();
        for group in GROUPS.map(s) {
            let offsets = |shard: &crate::group::shard::Shard| {
                let all = shard.offsets.of_group(View::Latest, &group);
                all.map(|(t, p, v)| (t.clone(), p, v.clone())).collect::<Vec<_>>()
            };
            assert_eq!(offsets(live), offsets(other));
            let Some(known) = live.groups.classic(&group) else {
                assert!(!other.groups.contains(&group));
                continue;
            };
            let loaded = other.groups.classic(&group).expect("the group was loaded");
            if matches!(known.state(), ClassicState::Stable | ClassicState::Empty)
                && known.state() == loaded.state()
                && known.generation() == loaded.generation()
            {
                let value = |g| GroupValue::from_group(g, |m| m.assignment.clone()).without_timestamp();
                assert_eq!(value(known), value(loaded));
            } else {
                // The live group is moving to a generation that has not been written, or whose
                // write failed.
                assert!(known.generation() >= loaded.generation());
            }
            if known.state() == ClassicState::Stable {
                assert_eq!(loaded.state(), ClassicState::Stable);
                assert_eq!(known.generation(), loaded.generation());
            }
        }
    }

    /// Clears all faults and lets pending timeouts expire.
    fn finish(&mut self) {
        self.h.broker.append_error = None;
        self.apply(&Action::ResumeCommits);
        self.h.advance(10 * 60 * 1000);
    }
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 300, ..ProptestConfig::default() })]

    #[test]
    fn log_replay_matches_live_state(script in actions(), delayed in any::<bool>()) {
        let mut runner = Runner::new(if delayed { "500" } else { "0" });
        for action in &script {
            runner.apply(action);
            runner.check();
        }
        runner.check_failover();
        runner.finish();
        runner.check();
        runner.check_failover();
        prop_assert_eq!(runner.h.requests_sent(), runner.h.responses_received() + runner.h.requests_dropped());
        prop_assert_eq!(runner.h.coordinator.aggregator.len(), 0);
        prop_assert_eq!(runner.h.pending_events(), 0);
    }

    #[test]
    fn resignation_completes_all_pending_requests(script in actions()) {
        let mut runner = Runner::new("0");
        for action in &script {
            runner.apply(action);
        }
        runner.h.resign();
        prop_assert_eq!(runner.h.requests_sent(), runner.h.responses_received() + runner.h.requests_dropped());
        prop_assert_eq!(runner.h.coordinator.aggregator.len(), 0);
        let left: Vec<_> = std::iter::from_fn(|| runner.h.broker.timers.pop_due(klamm_common::Timestamp::MAX))
            .map(|(timer, _)| timer)
            .collect();
        prop_assert!(left.iter().all(|t| matches!(t, CoordinatorTimer::Group(GroupTimer::Session { .. }))), "{:?}", left);
    }

    #[test]
    fn same_inputs_give_same_trace_and_log(script in actions()) {
        let run = || {
            let mut runner = Runner::new("100");
            script.iter().for_each(|action| runner.apply(action));
            (runner.h.trace.hash(), runner.h.broker.log.clone())
        };
        prop_assert_eq!(run(), run());
    }
}
