//! Random clusters, clients and faults.

use klamm_common::{NodeId, Rng};
use klamm_world::World;

use super::play::{Play, t0};

pub(super) fn pick<T: Copy>(rng: &mut Rng, choices: &[T]) -> T {
    choices[usize::try_from(rng.below(choices.len() as u64)).unwrap()]
}

/// Returns a cluster in which the topic `t` has a record, the group `g` has two members, and the
/// transactional id `T` has a producer. The topic `u` shares some of the brokers.
pub(super) fn cluster(rng: &mut Rng) -> Play {
    let internal_replicas = pick(rng, &[1, 3, 3]);
    let mut play = Play::new(&format!(
        "versions \"{}\"
cluster brokers=4 controllers={} combined=#{} seed={}
config offsets.topic.num.partitions=1 transaction.state.log.num.partitions=1 min.insync.replicas={}
config offsets.topic.replication.factor={internal_replicas} transaction.state.log.replication.factor={internal_replicas}
config transaction.state.log.min.isr={} leader.imbalance.check.interval.seconds={}
topic t replicas=\"1,2,3\" min.insync.replicas={} unclean.leader.election.enable=#{}
topic u replicas=\"{}\"
",
        pick(rng, &["4.4", "4.4", "4.4", "3.6"]),
        pick(rng, &[1, 1, 3]),
        rng.chance(0.15),
        rng.below(1000),
        internal_replicas.min(pick(rng, &[1, 2])),
        internal_replicas.min(2),
        pick(rng, &[30, 300]),
        pick(rng, &[1, 2, 2, 3]),
        rng.chance(0.2),
        pick(rng, &["4", "1,3,4", "4,2"]),
    ));
    let protocol = if play.script.contains("4.4") { pick(rng, &["classic", "consumer"]) } else { "classic" };
    let clients = format!(
        "producer safe java-defaults=#true
producer fast acks=1 java-defaults=#true
producer tx transactional-id=T transaction-timeout=40s java-defaults=#true
produce safe first to=t-0
transaction tx init
consumer a group=g protocol={protocol} reset=earliest
consumer b group=g protocol={protocol} reset=earliest max-poll-interval=30s
subscribe a t
subscribe b t
poll a within=1h wait=#false
poll b within=1h wait=#false
advance 6s"
    );
    assert!(play.run(&clients), "{}", play.script);
    if rng.chance(0.3) {
        play.run("transaction tx begin\nproduce tx open to=t-0");
    }
    if rng.chance(0.5) {
        play.run("producer traffic java-defaults=#true\nload traffic to=t-0 every=2s");
    }
    play
}

fn broker(rng: &mut Rng) -> i32 {
    pick(rng, &[1, 1, 2, 3, 3, 4])
}

fn controller(play: &Play, rng: &mut Rng) -> i32 {
    let any = pick(rng, &play.inspect(|world| world.settings().controllers.clone()));
    play.inspect(World::active_controller).filter(|_| rng.chance(0.6)).unwrap_or(any).0
}

fn node(play: &Play, rng: &mut Rng) -> i32 {
    if rng.chance(0.25) { controller(play, rng) } else { broker(rng) }
}

fn request_fault(rng: &mut Rng) -> String {
    let (from, to) = (broker(rng), broker(rng));
    let requests = match rng.below(12) {
        0 => format!("Produce to={to}"),
        1 => format!("Produce topic={}", pick(rng, &["t", "u"])),
        2 => format!("Fetch from=clients to={to}"),
        3 => format!("Fetch from={from} to={to}"),
        4 => format!("Fetch from={from} topic={}", pick(rng, &["t", "u"])),
        5 => format!(
            "{} from={from}",
            pick(rng, &["AlterPartition", "BrokerHeartbeat", "BrokerRegistration", "Fetch"])
        ),
        6 | 7 => format!(
            "{} group={}",
            pick(
                rng,
                &["JoinGroup", "SyncGroup", "OffsetCommit", "FindCoordinator", "ConsumerGroupHeartbeat"]
            ),
            pick(rng, &["g", "g", "other"])
        ),
        8 => pick(rng, &["InitProducerId", "EndTxn", "WriteTxnMarkers", "CreateTopics", "DescribeConfigs"])
            .to_owned(),
        9 => format!("Metadata{}", if rng.chance(0.5) { format!(" to={to}") } else { String::new() }),
        10 => format!("from=clients to={to}"),
        _ => "Produce client=unused".to_owned(),
    };
    let actions =
        ["do=hold", "do=drop", "do=drop-response", "do=close-before", "delay=50s", "error=REQUEST_TIMED_OUT"];
    format!("fault {requests} {}", pick(rng, &actions))
}

/// Returns a step that stops a node or injects a fault. It can be invalid in the current state.
fn fault(play: &Play, rng: &mut Rng) -> String {
    let (one, other) = (node(play, rng), node(play, rng));
    let broker = broker(rng);
    match rng.below(27) {
        0..=3 => format!("crash {one}"),
        4 => format!("begin-stop {broker}"),
        5 => format!("power-loss {broker} survives=nothing"),
        6 => format!("pause {one}"),
        7 | 8 | 24 | 25 => format!("hold-fetches {broker}"),
        9..=11 => format!("cut {one} {other}{}", pick(rng, &["", "", " lost=#true", " one-way=#true"])),
        12 | 13 => format!("cut {broker} clients{}", pick(rng, &["", " lost=#true", " one-way=#true"])),
        14 => format!("cut {one} anyone"),
        15 => format!("{} {broker}", pick(rng, &["fence", "stale-metadata", "replace-disk"])),
        16 => format!("{} {}", pick(rng, &["hold-isr", "remove-leader"]), pick(rng, &["t-0", "t-0", "u-0"])),
        17 => format!("not-enough-replicas {}", pick(rng, &["t", "u"])),
        18 => format!("disk {broker} {}", pick(rng, &["full=#true", "slow=2s", "full=#true of=u-0"])),
        26 => format!("disk {broker} capacity={}", pick(rng, &[1, 1_000_000_000])),
        19 => format!("delay-link {one} {other} latency={}", pick(rng, &["20ms", "300ms", "20s"])),
        _ => request_fault(rng),
    }
}

/// Changes the cluster, and lets a random time pass.
pub(super) fn act(play: &mut Play, rng: &mut Rng) {
    let down = play.inspect(World::nodes).into_iter().filter(|node| !node.up).map(|node| node.node);
    let down = Vec::from_iter(down);
    match rng.below(14) {
        0..=2 if !down.is_empty() => start(play, pick(rng, &down)),
        3 => drop(play.try_run("heal")),
        4 => drop(play.try_run(pick(
            rng,
            &["kill-consumer a", "force-rebalance g", "kill-consumer a\nforce-rebalance g"],
        ))),
        5 => {
            let broker = broker(rng);
            if play.try_run(&format!("crash {broker}")).is_ok() {
                start(play, NodeId(broker));
            }
        }
        6 => {
            let step = format!("reassign t-0 to=\"{}\"", pick(rng, &["2,3,4", "1,2,4", "3,1,2", "1,2"]));
            let _ = play.try_run(&step);
        }
        _ => {
            let step = fault(play, rng);
            let _ = play.try_run(&step);
        }
    }
    if rng.chance(0.6) && play.partition(&t0()).is_some() {
        let name = play.script.len();
        let _ = play.try_run(&format!("advance 600ms\nsend {} r{name} to=t-0", pick(rng, &["safe", "fast"])));
    }
    let limit = pick(rng, &[100, 3_000, 15_000, 70_000]);
    play.run(&format!("advance {}ms", 1 + rng.below(limit)));
}

fn start(play: &mut Play, node: NodeId) {
    let _ = play.try_run(&format!("start {node}"));
}
