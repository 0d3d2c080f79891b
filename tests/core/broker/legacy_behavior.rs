//! Each legacy behavior switch: the same steps under the current rule and under the old one.

use std::time::Duration;

use klamm_common::{LegacyBehavior, LegacyBehaviors, NodeId};
use klamm_wire::ErrorCode;
use klamm_wire::messages::alter_partition_reassignments_request::{ReassignablePartition, ReassignableTopic};
use klamm_wire::messages::elect_leaders_request::TopicPartitions;
use klamm_wire::messages::incremental_alter_configs_request::{AlterConfigsResource, AlterableConfig};
use klamm_wire::messages::list_offsets_request::{ListOffsetsPartition, ListOffsetsTopic};
use klamm_wire::messages::{
    AlterPartitionReassignmentsRequest, ElectLeadersRequest, IncrementalAlterConfigsRequest,
    ListOffsetsRequest, ResponseKind,
};
use klamm_wire::record::batch::BatchIter;
use klamm_world::{Command, LinkSettings};

use crate::cluster::{Cluster, fetch, topic_name};

/// A link delay longer than any of these tests.
const CUT: LinkSettings = LinkSettings { latency: Duration::from_secs(1_000_000), jitter: Duration::ZERO };
const CONTROLLER: i32 = 100;
const SECOND: Duration = Duration::from_secs(1);

fn old(behavior: LegacyBehavior) -> LegacyBehaviors {
    LegacyBehaviors::NEWEST.with_old(behavior)
}

fn error(code: i16) -> ErrorCode {
    ErrorCode::from_code(code).expect("a known code")
}

fn ids(ids: &[i32]) -> Vec<NodeId> {
    ids.iter().map(|id| NodeId(*id)).collect()
}

impl Cluster {
    /// Starts three brokers with a single-partition topic led by broker 1 in epoch 0. Every replica
    /// has `records` records and knows that they are committed.
    fn led_by_1(legacy: LegacyBehaviors, min_isr: &'static str, records: i64) -> Self {
        let mut c = Self::with_legacy_behavior(3, &[], legacy);
        // Placement is random, so create topics until the replicas are 1, 2, 3.
        for name in ["t", "t2", "t3", "t4", "t5", "t6"] {
            c.create_topic(name, 1, 3, &[("min.insync.replicas", min_isr)]);
            if c.status(name, 0).replicas == ids(&[1, 2, 3]) {
                c.topic = name;
                break;
            }
        }
        for at in 0..records {
            assert_eq!(c.produce(c.topic, 0, "committed"), at);
        }
        c.run(SECOND);
        let (status, topic) = (c.status(c.topic, 0), c.topic);
        assert!(status.is_settled() && status.leader_epoch == 0, "{topic}: {status}");
        c
    }

    fn link(&mut self, from: i32, to: i32, link: LinkSettings) {
        self.command(Command::SetLink { from: NodeId(from), to: NodeId(to), link });
    }

    fn cut(&mut self, from: i32, to: i32) {
        self.link(from, to, CUT);
    }

    fn crash(&mut self, broker: i32) {
        self.command(Command::Crash(NodeId(broker)));
    }

    fn boot(&mut self, broker: i32) {
        self.command(Command::Start(NodeId(broker)));
    }

    fn wait_for_isr(&mut self, isr: &[i32]) {
        let (topic, isr) = (self.topic, ids(isr));
        self.wait_for("the ISR", 60 * SECOND, |c| {
            let mut now = c.status(topic, 0).isr;
            now.sort_unstable();
            now == isr
        });
    }

    fn wait_for_leader(&mut self, leader: i32) {
        let topic = self.topic;
        self.wait_for("the leader", 60 * SECOND, |c| {
            let node = NodeId(leader);
            let status = c.status(topic, 0);
            let leads = |log: &klamm_world::ReplicaStatus| log.leader_epoch == status.leader_epoch;
            status.leader == Some(node) && status.logs.get(&node).is_some_and(leads)
        });
    }

    /// Reorders the partition's replicas and elects the first one.
    fn prefer(&mut self, replicas: &[i32]) {
        let ids = replicas.iter().map(|id| (*id).into()).collect();
        let partition = ReassignablePartition::default().with_replicas(Some(ids));
        let topic =
            ReassignableTopic::default().with_name(topic_name(self.topic)).with_partitions(vec![partition]);
        let request =
            AlterPartitionReassignmentsRequest::default().with_timeout_ms(5_000).with_topics(vec![topic]);
        let ResponseKind::AlterPartitionReassignments(response) = self.call(1, 0, request) else {
            panic!("unexpected response type")
        };
        assert_eq!(response.responses[0].partitions[0].error_code, 0, "{response:?}");
        let topic = TopicPartitions::default().with_topic(topic_name(self.topic)).with_partitions(vec![0]);
        let request = ElectLeadersRequest::default().with_topic_partitions(Some(vec![topic]));
        self.send(1, 2, request.with_timeout_ms(5_000));
        self.wait_for_leader(replicas[0]);
    }

    fn log_end(&self, broker: i32) -> i64 {
        self.status(self.topic, 0).logs[&NodeId(broker)].log_end
    }

    fn high_watermark_of(&self, broker: i32) -> i64 {
        self.status(self.topic, 0).logs[&NodeId(broker)].high_watermark
    }

    /// Produces one value to a broker and returns the error code.
    fn produce_to(&mut self, broker: i32, acks: i16, value: &str) -> ErrorCode {
        let sent = self.send_produce(broker, self.topic, 0, acks, value);
        self.wait_for("a response", 100 * SECOND, |c| c.outcome(sent).is_some());
        error(self.produced(sent).error_code)
    }

    /// Returns every value that a consumer reads from the leader.
    fn consume(&mut self) -> Vec<String> {
        let leader = self.leader(self.topic, 0);
        let sent = self.send(leader, 12, fetch(self.topic, 0, 0, 0));
        self.wait_for("records", SECOND, |c| c.outcome(sent).is_some());
        let response = &self.fetched(sent).topics[0].partitions[0];
        let mut values = Vec::new();
        for batch in BatchIter::new(response.records.concat().into()) {
            let records = batch.expect("a batch").records(1 << 20).expect("records");
            let text = |value: &[u8]| String::from_utf8(value.to_vec()).expect("text");
            values
                .extend(records.iter().map(|record| text(record.expect("a record").value.expect("a value"))));
        }
        values
    }
}

/// ACK-05.
#[test]
fn strict_min_isr_freezes_the_high_watermark_below_min_isr() {
    for (legacy, high_watermark) in [(LegacyBehaviors::NEWEST, 1), (old(LegacyBehavior::StrictMinIsr), 2)] {
        let mut c = Cluster::led_by_1(legacy, "2", 1);
        c.crash(2);
        c.crash(3);
        c.wait_for_isr(&[1]);
        assert_eq!(c.produce_to(1, -1, "all"), ErrorCode::NotEnoughReplicas);
        assert_eq!(c.produce_to(1, 1, "one"), ErrorCode::None);
        assert_eq!((c.log_end(1), c.high_watermark_of(1)), (2, high_watermark), "{legacy}");
    }
}

/// ACK-06.
#[test]
fn strict_min_isr_determines_the_error_of_a_produce_whose_isr_shrinks() {
    for (legacy, outcome, high_watermark) in [
        (LegacyBehaviors::NEWEST, ErrorCode::RequestTimedOut, 10),
        (old(LegacyBehavior::StrictMinIsr), ErrorCode::NotEnoughReplicasAfterAppend, 11),
    ] {
        let mut c = Cluster::led_by_1(legacy, "2", 10);
        c.produce_timeout_ms = 60_000;
        c.crash(3);
        c.wait_for_isr(&[1, 2]);
        c.crash(2);
        assert_eq!(c.produce_to(1, -1, "r10"), outcome);
        assert_eq!((c.log_end(1), c.high_watermark_of(1)), (11, high_watermark), "{legacy}");
    }
}

/// The leader epoch bumps of KAFKA-15021.
#[test]
fn epoch_bump_on_shrink_bumps_the_leader_epoch_when_a_replica_leaves_the_isr() {
    for (legacy, epoch) in [(LegacyBehaviors::NEWEST, 0), (old(LegacyBehavior::EpochBumpOnShrink), 1)] {
        let mut c = Cluster::led_by_1(legacy, "1", 1);
        c.crash(3);
        c.wait_for_isr(&[1, 2]);
        let status = c.status(c.topic, 0);
        assert_eq!((status.leader_epoch, status.partition_epoch), (epoch, 1), "{legacy}");
        // Broker 3 rejoins without an epoch bump under either rule.
        c.boot(3);
        c.wait_for_isr(&[1, 2, 3]);
        assert_eq!(c.status(c.topic, 0).leader_epoch, epoch);
    }
}

/// EPO-01. The legacy epoch bump on ISR shrink is what makes broker 2 become a follower again.
#[test]
fn truncate_to_hw_loses_records_above_a_followers_high_watermark() {
    let both = old(LegacyBehavior::TruncateToHw).with_old(LegacyBehavior::EpochBumpOnShrink);
    for (legacy, survivors) in
        [(old(LegacyBehavior::EpochBumpOnShrink), vec!["committed", "m2"]), (both, vec!["committed"])]
    {
        let mut c = Cluster::led_by_1(legacy, "1", 1);
        assert_eq!(c.produce_to(1, -1, "m2"), ErrorCode::None);
        assert_eq!(
            (c.log_end(2), c.high_watermark_of(2)),
            (2, 1),
            "broker 2 has m2 but does not know that it is committed"
        );
        // Nothing from broker 1 reaches broker 2 before broker 1 crashes.
        c.link(1, 2, LinkSettings { latency: 25 * SECOND, jitter: Duration::ZERO });
        c.crash(3);
        c.wait_for_isr(&[1, 2]);
        c.run(SECOND);
        c.crash(1);
        c.wait_for_leader(2);
        c.link(1, 2, LinkSettings::default());
        c.boot(1);
        c.wait_for_isr(&[1, 2]);
        assert_eq!(c.consume(), survivors, "{legacy}");
        assert_eq!(c.log_end(1), survivors.len() as i64);
    }
}

/// EPO-03.
#[test]
fn kip101_only_leaves_divergent_logs_after_two_quick_elections() {
    for (legacy, broker_2_values) in [
        (LegacyBehaviors::NEWEST, ["a", "c1", "c2", "c3", "f1", "f2"]),
        (old(LegacyBehavior::Kip101Only), ["a", "b", "d", "c3", "f1", "f2"]),
    ] {
        let mut c = Cluster::with_legacy_behavior(2, &[], legacy);
        c.topic = "t";
        c.create_topic("t", 1, 2, &[("unclean.leader.election.enable", "true")]);
        let (first, second) = (c.leader("t", 0), 3 - c.leader("t", 0));
        assert_eq!(c.produce_to(first, -1, "a"), ErrorCode::None);
        let lead = |c: &mut Cluster, down: i32, up: i32, values: &[&str]| {
            c.crash(down);
            // Wait for the broker's session to expire before starting the other one.
            c.wait_for("the broker to be fenced", 20 * SECOND, |c| {
                c.status("t", 0).leader != Some(NodeId(down))
            });
            c.boot(up);
            c.wait_for_leader(up);
            for value in values {
                assert_eq!(c.produce_to(up, 1, value), ErrorCode::None);
            }
            c.status("t", 0).leader_epoch
        };
        assert_eq!(lead(&mut c, first, second, &["b"]), 1);
        assert_eq!(lead(&mut c, second, first, &["c1", "c2", "c3"]), 3);
        assert_eq!(lead(&mut c, first, second, &["d"]), 5);
        assert_eq!(lead(&mut c, second, first, &["f1", "f2"]), 7);
        c.boot(second);
        c.wait_for("both to be in sync", 60 * SECOND, |c| c.status("t", 0).is_settled());
        assert_eq!(c.consume(), ["a", "c1", "c2", "c3", "f1", "f2"]);
        c.crash(first);
        c.wait_for_leader(second);
        assert_eq!(c.consume(), broker_2_values, "{legacy}");
    }
}

/// A follower's metadata is two elections old. It has a record that its leader had in the first of
/// those epochs and lost in the second. EPO-05.
#[test]
fn no_fetch_fencing_counts_a_zombie_replica_towards_the_high_watermark() {
    for (legacy, committed) in [(LegacyBehaviors::NEWEST, false), (old(LegacyBehavior::NoFetchFencing), true)]
    {
        let mut c = Cluster::led_by_1(legacy, "1", 10);
        // Broker 3 receives all metadata six seconds late.
        c.link(CONTROLLER, 3, LinkSettings { latency: 6 * SECOND, jitter: Duration::ZERO });
        // Broker 2 does not get this record in time; broker 3 does.
        c.link(1, 2, LinkSettings { latency: SECOND / 2, jitter: Duration::ZERO });
        assert_eq!(c.produce_to(1, 1, "of epoch 0"), ErrorCode::None);
        assert_eq!((c.log_end(2), c.log_end(3)), (10, 11));
        c.prefer(&[2, 3, 1]);
        c.link(1, 2, LinkSettings::default());
        assert_eq!(c.produce_to(2, 1, "of epoch 1"), ErrorCode::None);
        c.run(SECOND);
        assert_eq!(c.log_end(1), 11, "broker 1 has the other record now");
        c.prefer(&[1, 2, 3]);
        assert_eq!(c.status(c.topic, 0).leader_epoch, 2);
        c.run(2 * SECOND);
        let zombie = c.status(c.topic, 0).logs[&NodeId(3)];
        assert_eq!((zombie.leader_epoch, zombie.log_end), (0, 11), "broker 3 has not seen the elections");
        assert_eq!(c.high_watermark_of(1) == 11, committed, "{legacy}");
    }
}

/// Makes broker 2 the leader with a high watermark of 5, although offsets up to 10 were already
/// committed. ISR-02.
fn leader_with_lagging_high_watermark(legacy: LegacyBehaviors) -> Cluster {
    let mut c = Cluster::led_by_1(legacy, "2", 5);
    for (from, to) in [(1, 3), (3, 1)] {
        c.cut(from, to);
    }
    for _ in 0..5 {
        assert_eq!(c.produce_to(1, 1, "known to 1 and 2"), ErrorCode::None);
    }
    // Broker 2 has all records, but does not learn that they are committed.
    c.cut(1, 2);
    c.wait_for_isr(&[1, 2]);
    assert_eq!((c.high_watermark_of(1), c.log_end(2), c.high_watermark_of(2)), (10, 10, 5));
    // Broker 3 fetches from broker 2, whose responses are slow.
    c.link(2, 3, LinkSettings { latency: 20 * SECOND, jitter: Duration::ZERO });
    c.crash(1);
    c.wait_for_leader(2);
    // Broker 3's first fetch may arrive before broker 2 knows that it is the leader.
    c.run(15 * SECOND);
    assert_eq!(c.log_end(3), 5);
    c
}

#[test]
fn isr_expand_hw_only_admits_a_replica_that_lacks_committed_records() {
    for (legacy, isr) in
        [(LegacyBehaviors::NEWEST, [2].as_slice()), (old(LegacyBehavior::IsrExpandHwOnly), &[2, 3])]
    {
        let c = leader_with_lagging_high_watermark(legacy);
        assert_eq!(c.status(c.topic, 0).isr, ids(isr), "{legacy}");
    }
}

#[test]
fn no_offset_guard_exposes_a_decreasing_end_offset() {
    let ended_at_5 = (ErrorCode::None, 5);
    for (legacy, response) in [
        (LegacyBehaviors::NEWEST, (ErrorCode::OffsetNotAvailable, -1)),
        (old(LegacyBehavior::NoOffsetGuard), ended_at_5),
    ] {
        let mut c = leader_with_lagging_high_watermark(legacy);
        let latest = ListOffsetsPartition::default().with_current_leader_epoch(-1).with_timestamp(-1);
        let topic = ListOffsetsTopic::default().with_name(topic_name(c.topic)).with_partitions(vec![latest]);
        let request = ListOffsetsRequest::default().with_replica_id((-1).into()).with_topics(vec![topic]);
        let ResponseKind::ListOffsets(listed) = c.call(2, 8, request) else {
            panic!("unexpected response type")
        };
        let listed = &listed.topics[0].partitions[0];
        assert_eq!((error(listed.error_code), listed.offset), response, "{legacy}");
    }
}

/// NET-01 with the followers also partitioned: the leader shrinks its ISR without any other node
/// knowing. ISR-03.
#[test]
fn no_maximal_isr_lets_a_zombie_leader_commit_alone() {
    for (legacy, outcome) in [
        (LegacyBehaviors::NEWEST, ErrorCode::RequestTimedOut),
        (old(LegacyBehavior::NoMaximalIsr), ErrorCode::None),
    ] {
        let mut c = Cluster::led_by_1(legacy, "1", 10);
        c.produce_timeout_ms = 60_000;
        for other in [2, 3, CONTROLLER] {
            c.cut(1, other);
            c.cut(other, 1);
        }
        assert_eq!(c.produce_to(1, -1, "acknowledged by a zombie"), outcome, "{legacy}");
        assert_eq!((c.leader(c.topic, 0), c.log_end(2)), (2, 10), "the cluster has elected a new leader");
    }
}

/// ISR-04.
#[test]
fn no_isr_fencing_lets_a_fenced_broker_into_the_isr() {
    for (legacy, isr) in
        [(LegacyBehaviors::NEWEST, [1, 2].as_slice()), (old(LegacyBehavior::NoIsrFencing), &[1, 2, 3])]
    {
        let mut c = Cluster::led_by_1(legacy, "2", 1);
        c.cut(3, CONTROLLER);
        c.wait_for_isr(&[1, 2]);
        c.produce(c.topic, 0, "fetched by the fenced broker too");
        c.run(5 * SECOND);
        assert_eq!(c.log_end(3), 2);
        assert_eq!(c.status(c.topic, 0).isr, ids(isr), "{legacy}");
    }
}

/// ISR-05: a fetch outlives the incarnation that sent it.
#[test]
fn no_broker_epoch_lets_a_stale_fetch_admit_a_broker_that_lost_records() {
    for (legacy, isr) in
        [(LegacyBehaviors::NEWEST, [1, 2].as_slice()), (old(LegacyBehavior::NoBrokerEpoch), &[1, 2, 3])]
    {
        let mut c = Cluster::led_by_1(legacy, "1", 9);
        // The fetch that reports ten records on broker 3 is delayed by half a minute.
        c.link(3, 1, LinkSettings { latency: 30 * SECOND, jitter: Duration::ZERO });
        assert_eq!(c.produce_to(1, 1, "r9"), ErrorCode::None);
        assert_eq!(c.log_end(3), 10);
        c.cut(3, 1);
        c.command(Command::PowerLoss(NodeId(3)));
        c.boot(3);
        c.wait_for_isr(&[1, 2]);
        c.run(40 * SECOND);
        assert!(c.log_end(3) < 10, "the power loss discarded records");
        assert_eq!(c.status(c.topic, 0).isr, ids(isr), "{legacy}");
    }
}

/// ELE-04.
#[test]
fn elr_elects_a_complete_replica_instead_of_the_last_isr_member() {
    for (legacy, lost) in [(LegacyBehaviors::NEWEST, false), (old(LegacyBehavior::Elr), true)] {
        let mut c = Cluster::led_by_1(legacy, "2", 10);
        c.crash(3);
        c.wait_for_isr(&[1, 2]);
        // Shut down gracefully, so that broker 2 is known to have all committed records when it
        // returns.
        c.command(Command::Stop(NodeId(2)));
        c.wait_for_isr(&[1]);
        c.wait_for("broker 2 to stop", 20 * SECOND, |c| !c.world.is_up(NodeId(2)));
        let elr = |c: &Cluster| c.status(c.topic, 0).elr;
        assert_eq!(elr(&c), if lost { ids(&[]) } else { ids(&[2]) }, "{legacy}");
        assert_eq!(c.produce_to(1, 1, "@10"), ErrorCode::None);
        assert_eq!((c.log_end(1), c.high_watermark_of(1)), (11, 10));
        c.command(Command::PowerLoss(NodeId(1)));
        let topic = c.topic;
        c.wait_for("the broker to be fenced", 20 * SECOND, |c| c.status(topic, 0).leader.is_none());
        let status = c.status(topic, 0);
        assert_eq!((status.leader_epoch, status.partition_epoch), (1, 3));
        if lost {
            assert_eq!(status.isr, ids(&[1]));
        } else {
            assert_eq!((status.isr, elr(&c)), (ids(&[]), ids(&[1, 2])));
        }
        c.boot(1);
        c.run(20 * SECOND);
        assert_eq!(c.status(topic, 0).leader, lost.then_some(NodeId(1)));
        let kept = c.log_end(1);
        assert!(kept < 10, "the power loss discarded records");
        c.boot(2);
        c.wait_for_leader(if lost { 1 } else { 2 });
        assert_eq!(c.status(topic, 0).leader_epoch, 2);
        c.wait_for("both to be in sync", 60 * SECOND, |c| c.status(topic, 0).isr.len() == 2);
        c.run(SECOND);
        let expected = if lost { kept } else { 10 };
        assert_eq!((c.log_end(1), c.log_end(2)), (expected, expected), "{legacy}");
        assert_eq!(c.status(topic, 0).high_watermark(), Some(expected));
    }
}

/// Unclean election is enabled on a topic while it has no leader. ELE-02.
#[test]
fn unclean_sweep_elects_a_leader_after_unclean_election_is_enabled() {
    for (legacy, leader) in
        [(LegacyBehaviors::NEWEST, Some(NodeId(2))), (old(LegacyBehavior::UncleanSweep), None)]
    {
        let mut c = Cluster::led_by_1(legacy, "1", 6);
        c.crash(3);
        c.crash(2);
        c.wait_for_isr(&[1]);
        for _ in 0..4 {
            assert_eq!(c.produce_to(1, -1, "acknowledged by all of one"), ErrorCode::None);
        }
        c.crash(1);
        c.boot(2);
        c.run(20 * SECOND);
        assert_eq!(c.status(c.topic, 0).leader, None);
        let key = AlterableConfig::default()
            .with_name("unclean.leader.election.enable".into())
            .with_value(Some("true".into()));
        let resource = AlterConfigsResource::default()
            .with_resource_type(2)
            .with_resource_name(c.topic.into())
            .with_configs(vec![key]);
        let request = IncrementalAlterConfigsRequest::default().with_resources(vec![resource]);
        let ResponseKind::IncrementalAlterConfigs(response) = c.call(2, 1, request) else {
            panic!("unexpected response type")
        };
        assert_eq!(response.responses[0].error_code, 0);
        c.run(301 * SECOND);
        assert_eq!(c.status(c.topic, 0).leader, leader, "{legacy}");
    }
}
