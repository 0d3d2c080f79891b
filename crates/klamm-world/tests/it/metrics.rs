//! Tests that metrics agree with the clients' activity, the trace and the clock.

use std::time::Duration;

use klamm_node::{NodeId, PausePoint, Timestamp, TopicPartition};
use klamm_wire::messages::alter_client_quotas_request::{EntityData, EntryData, OpData};
use klamm_wire::messages::{AlterClientQuotasRequest, ResponseKind};
use klamm_wire::{ApiKey, StrBytes};
use klamm_world::fault::{Breakpoint, ClusterFault, NodeFault};
use klamm_world::scripted::{ClientSettings, ScriptedProducerSpec};
use klamm_world::{
    ClientSpec, Command, Fault, FaultId, Input, MetricError, TransactionalSpec, World, WorldSettings,
};

use crate::quorum::{CONTROLLERS, Cluster, settings};
use crate::scripted::{CONTROLLER, Stage};

const MINUTE: Duration = Duration::from_secs(60);

fn metric(world: &World, name: &str) -> f64 {
    world.metric(name, None).unwrap_or_else(|error| panic!("{error}")).value
}

fn of(world: &World, node: i32, name: &str) -> f64 {
    world.metric(name, Some(NodeId(node))).unwrap_or_else(|error| panic!("{error}")).value
}

#[test]
fn records_and_requests_are_counted_as_the_clients_saw_them() {
    let mut stage = Stage::with_topic(1, &[("min.insync.replicas", "2")]);
    let producer = stage.producer(ScriptedProducerSpec::default());
    for value in ["a", "bb", "ccc", "dddd", "eeeee"] {
        stage.sent(producer, value);
    }
    stage.run(Duration::from_secs(1));
    let world = &stage.world;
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

    stage.crash(2);
    stage.crash(3);
    stage.run_until("an ISR with only the leader", |world| metric(world, "UnderMinIsrPartitionCount") == 1.0);
    let refused = ScriptedProducerSpec { retries: 0, idempotent: false, ..ScriptedProducerSpec::default() };
    let producer = stage.producer(refused);
    assert_eq!(stage.refused(producer, "f"), "NOT_ENOUGH_REPLICAS");
    let world = &stage.world;
    assert_eq!(metric(world, "FailedProduceRequestsPerSec"), 1.0);
    assert_eq!(metric(world, "MessagesInPerSec"), 5.0);
    assert_eq!(metric(world, "UnderReplicatedPartitions"), 1.0);
    assert_eq!(metric(world, "FencedBrokerCount"), 2.0);
}

#[test]
fn isr_changes_are_those_of_the_trace_and_a_crash_forgets_them() {
    let mut stage = Stage::with_topic(2, &[("replica.lag.time.max.ms", "3000")]);
    let pause = Fault::Node { node: NodeId(3), fault: NodeFault::Pause };
    stage.command(Command::Inject { id: FaultId(1), fault: Box::new(pause) });
    stage.run_until("the ISR to shrink", |world| metric(world, "UnderReplicatedPartitions") == 1.0);
    assert!(stage.world.metrics(NodeId(3)).is_none(), "a paused process reports no metrics");
    stage.command(Command::Heal(FaultId(1)));
    stage.run_until("the ISR to grow", |world| metric(world, "UnderReplicatedPartitions") == 0.0);
    let proposed = |cause: &str| {
        let events = stage.world.trace().events();
        events
            .filter(|event| event.kind.name() == "IsrProposed" && event.kind.to_string().contains(cause))
            .count()
    };
    let (expands, shrinks) =
        (of(&stage.world, 1, "IsrExpandsPerSec"), of(&stage.world, 1, "IsrShrinksPerSec"));
    assert_eq!(expands, proposed("follower caught up") as f64);
    assert_eq!(expands, 1.0);
    // The controller may have fenced the broker before the leader noticed the lag.
    assert!(shrinks <= proposed("replica lags") as f64);

    stage.crash(1);
    assert!(matches!(
        stage.world.metric("IsrExpandsPerSec", Some(NodeId(1))),
        Err(MetricError::NoSuchTags { .. })
    ));
    stage.start(1);
    stage.run(Duration::from_secs(20));
    assert_eq!(of(&stage.world, 1, "IsrExpandsPerSec"), 0.0);
}

#[test]
fn what_goes_on_while_time_is_passed_over_is_counted() {
    let names = [
        "TotalFetchRequestsPerSec",
        "RequestsPerSec,request=Fetch",
        "RequestsPerSec,request=BrokerHeartbeat",
        "request-total",
        "incoming-byte-total",
    ];
    let run = |pass: bool| {
        let mut stage = Stage::with_topic(3, &[]);
        stage.run(MINUTE);
        let before = names.map(|name| metric(&stage.world, name));
        let end = stage.world.now() + 60 * MINUTE;
        if pass {
            stage.world.handle(end, Input::Pass { from: Timestamp::ZERO }, &mut Vec::new());
            assert!(stage.story().contains("nothing happens until"), "{}", stage.story());
        } else {
            stage.run(60 * MINUTE);
        }
        std::array::from_fn::<_, 5, _>(|at| metric(&stage.world, names[at]) - before[at])
    };
    let (lived, passed) = (run(false), run(true));
    for ((name, lived), passed) in names.iter().zip(lived).zip(passed) {
        assert!(lived > 1_000.0, "{name}: {lived}");
        assert!(
            (lived - passed).abs() <= lived * 0.002,
            "{name}: {lived} without skipping, {passed} with skipping"
        );
    }
}

#[test]
fn elections_are_counted_by_the_controllers() {
    let mut stage = Stage::new(4, &[("unclean.leader.election.enable", "true")]);
    stage.create_topic("u", &[&[1, 2]]);
    assert_eq!(of(&stage.world, CONTROLLER.0, "UncleanLeaderElectionsPerSec"), 0.0);
    assert_eq!(metric(&stage.world, "ActiveControllerCount"), 1.0);
    stage.crash(2);
    stage.run_until("the ISR to shrink", |world| metric(world, "UnderReplicatedPartitions") == 1.0);
    stage.crash(1);
    stage.start(2);
    stage.run_until("an unclean leader election", |world| {
        world.partition("u", 0).is_some_and(|partition| partition.leader == Some(NodeId(2)))
    });
    assert_eq!(metric(&stage.world, "UncleanLeaderElectionsPerSec"), 1.0);
    assert_eq!(metric(&stage.world, "OfflinePartitionsCount"), 0.0);
}

#[test]
fn requests_that_wait_and_replicas_that_lag_are_counted() {
    // Followers fetch one batch at a time.
    let mut stage = Stage::with_topic(6, &[("replica.fetch.max.bytes", "1")]);
    let delayed = |world: &World, kind: &str| {
        let of = |name: &str| metric(world, &format!("{name},delayedOperation={kind}"));
        (of("NumDelayedOperations"), of("PurgatorySize"))
    };
    assert_eq!(delayed(&stage.world, "Produce"), (0.0, 0.0));
    assert_eq!(delayed(&stage.world, "Fetch"), (2.0, 2.0), "both followers wait for records");
    let producer = stage.producer(ScriptedProducerSpec::default());
    stage.sent(producer, "first");
    let pause = Fault::Node { node: NodeId(3), fault: NodeFault::Pause };
    stage.command(Command::Inject { id: FaultId(1), fault: Box::new(pause) });
    let sent = stage.send(producer, "a");
    stage.run(Duration::from_secs(1));
    assert_eq!(delayed(&stage.world, "Produce"), (1.0, 1.0), "the produce waits for the third replica");
    stage.command(Command::Heal(FaultId(1)));
    assert!(stage.result(producer, sent).is_ok());
    assert_eq!(delayed(&stage.world, "Produce"), (0.0, 0.0));

    stage.crash(3);
    for value in ["b", "c", "d", "e", "f"] {
        stage.sent(producer, value);
    }
    assert_eq!(metric(&stage.world, "MaxLag"), 0.0);
    stage.start(3);
    stage.run_until("the first of five batches", |world| metric(world, "MaxLag") == 4.0);
    stage.run_until("the last batch", |world| metric(world, "MaxLag") == 0.0);
}

#[test]
fn clients_with_a_quota_are_measured() {
    let mut stage = Stage::with_topic(7, &[]);
    let client = ClientSettings::named("shop");
    let producer = stage.producer(ScriptedProducerSpec { client, ..ScriptedProducerSpec::default() });
    stage.sent(producer, "a");
    let rate = "byte-rate,type=Produce";
    assert!(
        matches!(stage.world.metric(rate, None), Err(MetricError::NoSuchTags { .. })),
        "no client has a quota"
    );

    let entity = EntityData::default()
        .with_entity_type("client-id".into())
        .with_entity_name(Some(StrBytes::from_static_str("shop")));
    let op = OpData::default().with_key("producer_byte_rate".into()).with_value(5.0);
    let entry = EntryData::default().with_entity(vec![entity]).with_ops(vec![op]);
    let request = AlterClientQuotasRequest::default().with_entries(vec![entry]);
    let ResponseKind::AlterClientQuotas(answer) = stage.request(ApiKey::AlterClientQuotas, request.into())
    else {
        panic!("unexpected response")
    };
    assert_eq!(answer.entries[0].error_code, 0, "{answer:?}");
    stage.run(Duration::from_secs(1));
    stage.sent(producer, "a");
    // A request of a few hundred bytes, averaged over ten seconds.
    let measured = metric(&stage.world, "byte-rate,type=Produce,client-id=shop");
    assert!((8.0..60.0).contains(&measured), "{measured}");
    let throttled = metric(&stage.world, "throttle-time,type=Produce");
    assert!(
        (throttled - (measured - 5.0) / 5.0 * 10_000.0).abs() < 1_000.0,
        "{throttled} ms for {measured} B/s"
    );
    let unclear = stage.world.metric("byte-rate", None).unwrap_err().to_string();
    assert!(unclear.ends_with("add one, as in \"byte-rate,type=Produce\""), "{unclear}");

    stage.run(2 * MINUTE);
    assert_eq!(metric(&stage.world, rate), 0.0);
    let throttled = stage.world.metric("throttle-time,type=Produce", None);
    assert!(matches!(throttled, Err(MetricError::NoValue { .. })), "{throttled:?}");
    stage.run(60 * MINUTE);
    assert!(
        matches!(stage.world.metric(rate, None), Err(MetricError::NoSuchTags { .. })),
        "the idle client's metrics have expired"
    );
}

#[test]
fn what_three_controllers_tell_of_one_cluster_is_not_added_up() {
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
fn a_coordinator_tells_how_long_it_took_to_load() {
    let mut stage = Stage::new(8, &[]);
    stage.create_topic("__transaction_state", &[&[1, 2, 3]]);
    stage.run(2 * MINUTE);
    let longest = "partition-load-time-max";
    assert!(matches!(stage.world.metric(longest, None), Err(MetricError::NoValue { .. })));
    let hold = stage.inject(Breakpoint::at(PausePoint::CoordinatorLoading).node(NodeId(2)));
    let partition = TopicPartition::new("__transaction_state", 0);
    stage.inject(ClusterFault::MoveLeader { partition, to: NodeId(2) });
    stage.run(Duration::from_secs(3));
    stage.heal(hold);
    stage.run(Duration::from_secs(1));
    let took = metric(&stage.world, longest);
    assert!((2_900.0..=3_000.0).contains(&took), "{took}");
    assert_eq!(metric(&stage.world, "partition-load-time-avg"), took);
}

#[test]
fn markers_that_have_nowhere_to_go_are_counted() {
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
        let is_there = (0..200).any(|_| {
            cluster.run_for(Duration::from_secs(1));
            metric(&cluster.world, queue) == at
        });
        assert!(is_there, "{queue} never reached {at}:\n{}", cluster.story());
    };
    settle(&mut cluster, 1.0);
    cluster.command(Command::Start(leader));
    settle(&mut cluster, 0.0);
}

#[test]
fn a_wrong_name_is_answered_with_the_nearest() {
    let stage = Stage::with_topic(5, &[]);
    let said = |question: &str| stage.world.metric(question, None).unwrap_err().to_string();
    assert_eq!(
        said("UnderReplicatedPartition"),
        "unknown metric \"UnderReplicatedPartition\"; did you mean \"UnderReplicatedPartitions\"?"
    );
    assert_eq!(said("xyzzy"), "unknown metric \"xyzzy\"");
    assert!(said(&"a".repeat(1 << 20)).len() < 200);
    assert!(said("MessagesInPerSec,t").contains("expected tag=value after the metric name"));
    assert_eq!(
        said("MessagesInPerSec,topic=x"),
        "MessagesInPerSec has no value for topic=x; available tags: topic=t"
    );
    assert_eq!(said("current-state"), "current-state is a string, not a number");
}
