//! Share group lag (KIP-1226): the records in a partition that are not complete, in whatever order
//! they were acknowledged.

use std::time::Duration;

use klamm_common::NodeId;
use klamm_wire::{ApiKey, ErrorCode};
use klamm_world::fault::{RequestAction, RequestMatch};
use klamm_world::{Command, FaultId};

use crate::cluster::Cluster;
use crate::share::{Member, error};
use crate::share_groups::{described_offsets, group_coordinator, heartbeat};
use crate::share_offsets::{alter, altered, join};

/// Returns the start offset and lag of the group `g` in partition 0 of a topic.
fn lag(c: &mut Cluster, at: i32, topic: &str) -> Result<(i64, i64), ErrorCode> {
    let described = &described_offsets(c, at, 1, Some(&[(topic, 0)]))[0].partitions[0];
    if described.error_code != 0 {
        assert!(described.error_message.is_some());
        assert_eq!((described.start_offset, described.lag), (0, -1));
        return Err(error(described.error_code));
    }
    Ok((described.start_offset, described.lag))
}

#[test]
fn lag_counts_all_incomplete_records() {
    let mut c = Cluster::start(3, &[]);
    c.create_topic("t", 1, 3, &[]);
    let at = group_coordinator(&mut c);
    assert_eq!(lag(&mut c, at, "no-topic"), Ok((-1, -1)));
    join(&mut c, at, "one", &[0]);
    assert_eq!(lag(&mut c, at, "t"), Ok((-1, -1)), "no member has fetched yet");
    assert_eq!(error(heartbeat(&mut c, at, "one", -1, None).error_code), ErrorCode::None);
    for value in ["a", "b", "c", "d", "e", "f", "g", "h"] {
        c.produce("t", 0, value);
    }
    assert_eq!(alter(&mut c, at, &[("t", &[(0, 1)])]), altered("t", 0));
    assert_eq!(lag(&mut c, at, "t"), Ok((1, 7)));

    join(&mut c, at, "one", &[0]);
    let leader = c.leader("t", 0);
    let mut one = Member::new(&mut c, "one", leader);
    assert_eq!(one.fetch(&mut c), [(1, 7, 1)]);
    assert_eq!(lag(&mut c, at, "t"), Ok((1, 7)), "acquired records still count as lag");
    // Accept one, reject one and release one. The first record is still incomplete, so the start
    // offset stays.
    assert_eq!(one.acknowledge(&mut c, &[(3, 5, &[1, 3, 2])]), ErrorCode::None);
    assert_eq!(lag(&mut c, at, "t"), Ok((1, 5)));
    assert_eq!(one.acknowledge(&mut c, &[(1, 1, &[1])]), ErrorCode::None);
    assert_eq!(lag(&mut c, at, "t"), Ok((1, 4)));
    // The start offset moved past 1 after the last write, so it is persisted with the next change.
    assert_eq!(one.acknowledge(&mut c, &[(6, 6, &[1])]), ErrorCode::None);
    assert_eq!(lag(&mut c, at, "t"), Ok((2, 3)));
    c.produce("t", 0, "i");
    assert_eq!(lag(&mut c, at, "t"), Ok((2, 4)));

    // The lag is the same after the leader and coordinators fail over.
    c.command(Command::Crash(NodeId(leader)));
    c.wait_for("a new leader and coordinator", Duration::from_secs(30), |c| {
        let groups = c.world.groups();
        groups.get("g".as_bytes()).is_some_and(|group| group.coordinator != NodeId(leader))
            && c.status("t", 0).leader.is_some_and(|now| now != NodeId(leader))
    });
    c.run(Duration::from_secs(15));
    let at = c.world.groups()["g".as_bytes()].coordinator.0;
    assert_eq!(lag(&mut c, at, "t"), Ok((2, 4)));
    let leader = c.leader("t", 0);
    let mut two = Member::new(&mut c, "two", leader);
    let mut got = Vec::new();
    while got.is_empty() {
        got = two.fetch(&mut c);
    }
    // Offset 7 was acquired when the old leader crashed, so its delivery was not persisted.
    assert_eq!(got.first().map(|(first, last, _)| (*first, *last)), Some((2, 2)));
    assert_eq!(two.acknowledge(&mut c, &[(2, 2, &[1])]), ErrorCode::None);
    assert_eq!(lag(&mut c, at, "t"), Ok((2, 3)));
}

#[test]
fn lag_is_unavailable_without_the_partitions_end_offset() {
    let mut c = Cluster::start(3, &[]);
    c.create_topic("t", 1, 3, &[]);
    let at = group_coordinator(&mut c);
    c.create_assigned("alone", &[at % 3 + 1], &[]);
    for topic in ["t", "alone"] {
        c.produce(topic, 0, "a");
        assert_eq!(alter(&mut c, at, &[(topic, &[(0, 0)])]), altered(topic, 0));
    }
    assert_eq!(lag(&mut c, at, "alone"), Ok((0, 1)));
    // A request to an unreachable leader is retried after two seconds.
    let unreachable = RequestMatch { count: Some(1), ..RequestMatch::api(ApiKey::ListOffsets) }
        .then(RequestAction::CloseBefore);
    c.command(Command::Inject { id: FaultId(1), fault: Box::new(unreachable.into()) });
    let before = c.world.now();
    assert_eq!(lag(&mut c, at, "alone"), Ok((0, 1)));
    assert_eq!((c.world.now() - before).as_secs(), 2);

    c.command(Command::Crash(NodeId(at % 3 + 1)));
    c.run(Duration::from_secs(15));
    assert_eq!(lag(&mut c, at, "alone"), Err(ErrorCode::LeaderNotAvailable));
    assert_eq!(lag(&mut c, at, "t"), Ok((0, 1)), "other partitions are unaffected");
}
