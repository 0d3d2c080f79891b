//! Tests of the faults that affect a group and its coordinator.

use std::time::Duration;

use klamm_common::NodeId;
use klamm_world::ClientId;
use klamm_world::fault::ClusterFault;
use klamm_world::scripted::{ClientSettings, ConsumerOp, GroupSettings, MemberState, ScriptedConsumerSpec};

use crate::scripted::{Harness, TOPIC};

const CONFIG: &[(&str, &str)] = &[
    ("group.initial.rebalance.delay.ms", "0"),
    ("offsets.topic.replication.factor", "3"),
    ("offsets.topic.num.partitions", "1"),
];

/// Returns a stable group of two members that poll for an hour.
fn with_group(seed: u64) -> (Harness, [ClientId; 2]) {
    let mut harness = Harness::new(seed, CONFIG);
    harness.create_topic(TOPIC, &[&[1, 2, 3], &[2, 3, 1]]);
    let members = ["first", "second"].map(|name| {
        let spec = ScriptedConsumerSpec {
            client: ClientSettings::named(name),
            group: Some(Box::new(GroupSettings::new("g"))),
            ..ScriptedConsumerSpec::default()
        };
        let member = harness.consumer(spec);
        harness.start_op(member, ConsumerOp::Subscribe(vec![TOPIC.into()]).into());
        harness.start_op(member, ConsumerOp::Consume { within: Duration::from_secs(3_600) }.into());
        member
    });
    settle(&mut harness, &members, -1);
    (harness, members)
}

fn settle(harness: &mut Harness, members: &[ClientId], beyond: i32) {
    harness.run_until("a generation", |world| {
        members.iter().all(|member| {
            let now = world.client_member(*member).unwrap();
            now.state == MemberState::Stable
                && now.generation > beyond
                && world.client_positions(*member).len() == 1
        })
    });
}

fn generation(harness: &Harness, member: ClientId) -> i32 {
    harness.world.client_member(member).unwrap().generation
}

#[test]
fn force_rebalance_starts_a_new_generation() {
    let (mut harness, members) = with_group(1);
    let before = generation(&harness, members[0]);
    let id = harness.inject(ClusterFault::ForceRebalance { group: "g".into() });
    settle(&mut harness, &members, before);
    assert_eq!(harness.fired(id), 1);
    assert!(harness.trace_text().contains("forced by a fault"));
}

#[test]
fn expired_member_rejoins() {
    let (mut harness, members) = with_group(2);
    let before = generation(&harness, members[0]);
    let id = harness.inject(ClusterFault::ExpireMember { group: "g".into(), member: "second".into() });
    assert!(harness.trace_text().contains("session expired by a fault"), "{}", harness.trace_text());
    settle(&mut harness, &members, before);
    assert_eq!(harness.fired(id), 1);
    let error = harness.try_inject(ClusterFault::ExpireMember { group: "g".into(), member: "nobody".into() });
    assert!(error.unwrap_err().to_string().starts_with("group g has no member nobody; known members: "));
}

#[test]
fn group_follows_moved_coordinator() {
    let (mut harness, members) = with_group(3);
    let group = harness.world.groups().remove(&klamm_wire::StrBytes::from_static_str("g")).unwrap();
    let to = NodeId(group.coordinator.0 % 3 + 1);
    let id = harness.inject(ClusterFault::MoveCoordinator { group: "g".into(), to });
    harness.run_until("the new coordinator", |world| {
        world
            .groups()
            .get(&klamm_wire::StrBytes::from_static_str("g"))
            .is_some_and(|group| group.coordinator == to && group.group.state == "Stable")
    });
    harness.run(Duration::from_secs(10));
    assert_eq!(harness.fired(id), 1);
    assert_eq!(
        harness
            .world
            .groups()
            .remove(&klamm_wire::StrBytes::from_static_str("g"))
            .unwrap()
            .group
            .members
            .len(),
        members.len()
    );
}
