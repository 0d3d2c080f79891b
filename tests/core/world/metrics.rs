//! Tests that metrics agree with the clients' activity, the trace and the clock.

use std::time::Duration;

use klamm_common::{BreakpointKind, NodeId, Timestamp, TopicPartition};
use klamm_wire::messages::alter_client_quotas_request::{EntityData, EntryData, OpData};
use klamm_wire::messages::{AlterClientQuotasRequest, ResponseKind};
use klamm_wire::{ApiKey, StrBytes};
use klamm_world::fault::{Breakpoint, ClusterFault, NodeFault};
use klamm_world::scripted::{ClientSettings, ScriptedProducerSpec};
use klamm_world::{
    ClientSpec, Command, Fault, FaultId, Input, MetricError, TransactionalSpec, World, WorldSettings,
};

use crate::quorum::{CONTROLLERS, Cluster, settings};
use crate::scripted::{CONTROLLER, Harness};

const MINUTE: Duration = Duration::from_secs(60);

fn metric(world: &World, name: &str) -> f64 {
    world.metric(name, None).unwrap_or_else(|error| panic!("{error}")).value
}

fn of(world: &World, node: i32, name: &str) -> f64 {
    world.metric(name, Some(NodeId(node))).unwrap_or_else(|error| panic!("{error}")).value
}

#[test]
fn record_and_request_counts_match_client_activity() {
    let mut harness = Harness::with_topic(1, &[("min.insync.replicas", "2")]);
    let producer = harness.producer(ScriptedProducerSpec::default());
    for value in ["a", "bb", "ccc", "dddd", "eeeee"] {
        harness.sent(producer, value);
    }
    harness.run(Duration::from_secs(1));
    let world = &harness.world;
    assert_eq!(metric(world, "MessagesInPerSec"), 5.0);
    assert_eq!(metric(world, "MessagesInPerSec,topic=t"), 5.0);
    assert_eq!(metric(world, "TotalProduceRequestsPerSec"), 5.0);
    assert_eq!(metric(world, "FailedProduceRequestsPerSec"), 0.0);
    let bytes = of(world, 1, "Size,topic=t");
    assert!(bytes > 5.0 * 61.0, "{bytes}");
    assert_eq!(metric(world, "BytesInPerSec"), bytes);
    assert_eq!(
        metric(world, "ReplicationBytesInPerSec"),
        2.0 * bytes,
        "both followers have replicated everything"
    );
    assert_eq!(metric(world, "ReplicationBytesOutPerSec"), 2.0 * bytes);
    assert_eq!(metric(world, "RequestsPerSec,request=Produce"), 5.0);
    // With 1 ms links: the response to a follower, and its next fetch back.
    let remote = metric(world, "RemoteTimeMs,request=Produce");
    assert!((1.0..=4.0).contains(&remote), "{remote}");
    assert_eq!(metric(world, "TotalTimeMs,request=Produce"), remote);
    assert_eq!(metric(world, "LeaderCount"), 1.0);
    assert_eq!(metric(world, "kafka_topic_partition_current_offset"), 5.0);

    harness.crash(2);
    harness.crash(3);
    harness
        .run_until("an ISR with only the leader", |world| metric(world, "UnderMinIsrPartitionCount") == 1.0);
    let no_retries =
        ScriptedProducerSpec { retries: 0, idempotent: false, ..ScriptedProducerSpec::default() };
    let producer = harness.producer(no_retries);
    assert_eq!(harness.send_error(producer, "f"), "NOT_ENOUGH_REPLICAS");
    let world = &harness.world;
    assert_eq!(metric(world, "FailedProduceRequestsPerSec"), 1.0);
    assert_eq!(metric(world, "MessagesInPerSec"), 5.0);
    assert_eq!(metric(world, "UnderReplicatedPartitions"), 1.0);
    assert_eq!(metric(world, "FencedBrokerCount"), 2.0);
}

#[test]
fn isr_counters_match_trace_and_reset_on_crash() {
    let mut harness = Harness::with_topic(2, &[("replica.lag.time.max.ms", "3000")]);
    let pause = Fault::Node { node: NodeId(3), fault: NodeFault::Pause };
    harness.command(Command::Inject { id: FaultId(1), fault: Box::new(pause) });
    harness.run_until("the ISR to shrink", |world| metric(world, "UnderReplicatedPartitions") == 1.0);
    assert!(harness.world.metrics(NodeId(3)).is_none(), "a paused process reports no metrics");
    harness.command(Command::Heal(FaultId(1)));
    harness.run_until("the ISR to grow", |world| metric(world, "UnderReplicatedPartitions") == 0.0);
    let proposed = |cause: &str| {
        let events = harness.world.trace().events();
        events
            .filter(|event| event.kind.name() == "IsrProposed" && event.kind.to_string().contains(cause))
            .count()
    };
    let (expands, shrinks) =
        (of(&harness.world, 1, "IsrExpandsPerSec"), of(&harness.world, 1, "IsrShrinksPerSec"));
    assert_eq!(expands, proposed("follower caught up") as f64);
    assert_eq!(expands, 1.0);
    // The controller may have fenced the broker before the leader noticed the lag.
    assert!(shrinks <= proposed("replica lags") as f64);

    harness.crash(1);
    assert!(matches!(
        harness.world.metric("IsrExpandsPerSec", Some(NodeId(1))),
        Err(MetricError::NoSuchTags { .. })
    ));
    harness.start(1);
    harness.run(Duration::from_secs(20));
    assert_eq!(of(&harness.world, 1, "IsrExpandsPerSec"), 0.0);
}

#[test]
fn traffic_in_skipped_idle_time_is_counted() {
    let names = [
        "TotalFetchRequestsPerSec",
        "RequestsPerSec,request=Fetch",
        "RequestsPerSec,request=BrokerHeartbeat",
        "request-total",
        "incoming-byte-total",
    ];
    let run = |pass: bool| {
        let mut harness = Harness::with_topic(3, &[]);
        harness.run(MINUTE);
        let before = names.map(|name| metric(&harness.world, name));
        let end = harness.world.now() + 60 * MINUTE;
        if pass {
            harness.world.handle(end, Input::Pass { from: Timestamp::ZERO }, &mut Vec::new());
            assert!(harness.trace_text().contains("idle time skipped until"), "{}", harness.trace_text());
        } else {
            harness.run(60 * MINUTE);
        }
        std::array::from_fn::<_, 5, _>(|at| metric(&harness.world, names[at]) - before[at])
    };
    let (stepped, skipped) = (run(false), run(true));
    for ((name, stepped), skipped) in names.iter().zip(stepped).zip(skipped) {
        assert!(stepped > 1_000.0, "{name}: {stepped}");
        assert!(
            (stepped - skipped).abs() <= stepped * 0.002,
            "{name}: {stepped} without skipping, {skipped} with skipping"
        );
    }
}

#[test]
fn controllers_count_unclean_elections() {
    let mut harness = Harness::new(4, &[("unclean.leader.election.enable", "true")]);
    harness.create_topic("u", &[&[1, 2]]);
    assert_eq!(of(&harness.world, CONTROLLER.0, "UncleanLeaderElectionsPerSec"), 0.0);
    assert_eq!(metric(&harness.world, "ActiveControllerCount"), 1.0);
    harness.crash(2);
    harness.run_until("the ISR to shrink", |world| metric(world, "UnderReplicatedPartitions") == 1.0);
    harness.crash(1);
    harness.start(2);
    harness.run_until("an unclean leader election", |world| {
        world.partition("u", 0).is_some_and(|partition| partition.leader == Some(NodeId(2)))
    });
    assert_eq!(metric(&harness.world, "UncleanLeaderElectionsPerSec"), 1.0);
    assert_eq!(metric(&harness.world, "OfflinePartitionsCount"), 0.0);
}

#[test]
fn purgatory_and_replica_lag_are_reported() {
    // Followers fetch one batch at a time.
    let mut harness = Harness::with_topic(6, &[("replica.fetch.max.bytes", "1")]);
    let delayed = |world: &World, kind: &str| {
        let of = |name: &str| metric(world, &format!("{name},delayedOperation={kind}"));
        (of("NumDelayedOperations"), of("PurgatorySize"))
    };
    assert_eq!(delayed(&harness.world, "Produce"), (0.0, 0.0));
    assert_eq!(delayed(&harness.world, "Fetch"), (2.0, 2.0), "both followers wait for records");
    let producer = harness.producer(ScriptedProducerSpec::default());
    harness.sent(producer, "first");
    let pause = Fault::Node { node: NodeId(3), fault: NodeFault::Pause };
    harness.command(Command::Inject { id: FaultId(1), fault: Box::new(pause) });
    let sent = harness.send(producer, "a");
    harness.run(Duration::from_secs(1));
    assert_eq!(delayed(&harness.world, "Produce"), (1.0, 1.0), "the produce waits for the third replica");
    harness.command(Command::Heal(FaultId(1)));
    assert!(harness.result(producer, sent).is_ok());
    assert_eq!(delayed(&harness.world, "Produce"), (0.0, 0.0));

    harness.crash(3);
    for value in ["b", "c", "d", "e", "f"] {
        harness.sent(producer, value);
    }
    assert_eq!(metric(&harness.world, "MaxLag"), 0.0);
    harness.start(3);
    harness.run_until("the first of five batches", |world| metric(world, "MaxLag") == 4.0);
    harness.run_until("the last batch", |world| metric(world, "MaxLag") == 0.0);
}

#[test]
fn quota_metrics_are_reported_per_client() {
    let mut harness = Harness::with_topic(7, &[]);
    let client = ClientSettings::named("shop");
    let producer = harness.producer(ScriptedProducerSpec { client, ..ScriptedProducerSpec::default() });
    harness.sent(producer, "a");
    let rate = "byte-rate,type=Produce";
    assert!(
        matches!(harness.world.metric(rate, None), Err(MetricError::NoSuchTags { .. })),
        "no client has a quota"
    );

    let entity = EntityData::default()
        .with_entity_type("client-id".into())
        .with_entity_name(Some(StrBytes::from_static_str("shop")));
    let op = OpData::default().with_key("producer_byte_rate".into()).with_value(5.0);
    let entry = EntryData::default().with_entity(vec![entity]).with_ops(vec![op]);
    let request = AlterClientQuotasRequest::default().with_entries(vec![entry]);
    let ResponseKind::AlterClientQuotas(response) =
        harness.request(ApiKey::AlterClientQuotas, request.into())
    else {
        panic!("unexpected response")
    };
    assert_eq!(response.entries[0].error_code, 0, "{response:?}");
    harness.run(Duration::from_secs(1));
    harness.sent(producer, "a");
    // A request of a few hundred bytes, averaged over ten seconds.
    let measured = metric(&harness.world, "byte-rate,type=Produce,client-id=shop");
    assert!((8.0..60.0).contains(&measured), "{measured}");
    let throttled = metric(&harness.world, "throttle-time,type=Produce");
    assert!(
        (throttled - (measured - 5.0) / 5.0 * 10_000.0).abs() < 1_000.0,
        "{throttled} ms for {measured} B/s"
    );
    let ambiguous = harness.world.metric("byte-rate", None).unwrap_err().to_string();
    assert!(ambiguous.ends_with("add one, as in \"byte-rate,type=Produce\""), "{ambiguous}");

    harness.run(2 * MINUTE);
    assert_eq!(metric(&harness.world, rate), 0.0);
    let throttled = harness.world.metric("throttle-time,type=Produce", None);
    assert!(matches!(throttled, Err(MetricError::NoValue { .. })), "{throttled:?}");
    harness.run(60 * MINUTE);
    assert!(
        matches!(harness.world.metric(rate, None), Err(MetricError::NoSuchTags { .. })),
        "the idle client's metrics have expired"
    );
}

#[test]
fn cluster_wide_metrics_are_not_summed_over_controllers() {
    let cluster = Cluster::ready(settings(10, 3));
    let world = &cluster.world;
    assert_eq!(metric(world, "ActiveControllerCount"), 1.0);
    assert_eq!(metric(world, "ActiveBrokerCount"), 3.0);
    assert_eq!(metric(world, "number-of-voters"), 3.0);
    let all = world.all_metrics();
    let (_, brokers) = all.iter().find(|(metric, _)| metric.name == "ActiveBrokerCount").unwrap();
    assert_eq!(brokers.value, 3.0);
    assert_eq!(of(world, CONTROLLERS[1].0, "ActiveBrokerCount"), 3.0, "every controller reports the metric");
}

#[test]
fn coordinator_reports_partition_load_time() {
    let mut harness = Harness::new(8, &[]);
    harness.create_topic("__transaction_state", &[&[1, 2, 3]]);
    harness.run(2 * MINUTE);
    let longest = "partition-load-time-max";
    assert!(matches!(harness.world.metric(longest, None), Err(MetricError::NoValue { .. })));
    let hold = harness.inject(Breakpoint::at(BreakpointKind::CoordinatorLoading).node(NodeId(2)));
    let partition = TopicPartition::new("__transaction_state", 0);
    harness.inject(ClusterFault::MoveLeader { partition, to: NodeId(2) });
    harness.run(Duration::from_secs(3));
    harness.heal(hold);
    harness.run(Duration::from_secs(1));
    let took = metric(&harness.world, longest);
    assert!((2_900.0..=3_000.0).contains(&took), "{took}");
    assert_eq!(metric(&harness.world, "partition-load-time-avg"), took);
}

#[test]
fn markers_for_leaderless_partition_are_counted() {
    let mut cluster = Cluster::ready(WorldSettings { controllers: vec![CONTROLLERS[0]], ..settings(9, 3) });
    cluster.create_topic(1, "t", 1);
    cluster.command(Command::AddClient(ClientSpec::Transactional(TransactionalSpec {
        id: "id".into(),
        topic: "t".into(),
        reads: None,
        timeout: MINUTE,
        transactions: 1_000,
        batches: 2,
        batch: 3,
        interval: Duration::from_secs(1),
        aborts: 0,
        rest: Duration::from_secs(1),
        // The producer adds the partition to its transaction before it writes to it.
        v2: false,
        hasty: false,
    })));
    cluster.run_for(Duration::from_secs(10));
    let queue = "UnknownDestinationQueueSize";
    assert_eq!(metric(&cluster.world, queue), 0.0);
    let leader = cluster.world.partition("t", 0).unwrap().leader.unwrap();
    cluster.command(Command::Crash(leader));
    // The coordinator aborts the transaction when it times out.
    let settle = |cluster: &mut Cluster, at: f64| {
        let reached = (0..200).any(|_| {
            cluster.run_for(Duration::from_secs(1));
            metric(&cluster.world, queue) == at
        });
        assert!(reached, "{queue} never reached {at}:\n{}", cluster.trace_text());
    };
    settle(&mut cluster, 1.0);
    cluster.command(Command::Start(leader));
    settle(&mut cluster, 0.0);
}

#[test]
fn invalid_metric_query_returns_helpful_error() {
    let harness = Harness::with_topic(5, &[]);
    let error_of = |query: &str| harness.world.metric(query, None).unwrap_err().to_string();
    assert_eq!(
        error_of("UnderReplicatedPartition"),
        "unknown metric \"UnderReplicatedPartition\"; did you mean \"UnderReplicatedPartitions\"?"
    );
    assert_eq!(error_of("xyzzy"), "unknown metric \"xyzzy\"");
    assert!(error_of(&"a".repeat(1 << 20)).len() < 200);
    assert!(error_of("MessagesInPerSec,t").contains("expected tag=value after the metric name"));
    assert_eq!(
        error_of("MessagesInPerSec,topic=x"),
        "MessagesInPerSec has no value for topic=x; available tags: topic=t"
    );
    assert_eq!(error_of("current-state"), "current-state is a string, not a number");
}
