//! The replication fast path must leave exactly the same state as replication by messages.

use std::time::Duration;

use klamm_common::{NodeId, Rng};
use klamm_world::fault::{Fate, Link, Messages, NetworkFault, NodeFault};
use klamm_world::{Command, Fault, FaultId, Input, Output, World};

use crate::idle::{Cluster, settings};
use crate::seeds;

const BROKERS: u64 = 3;

/// Two identical clusters. One may use the fast path, and the other has a tap attached, which
/// forces messages.
struct Twins {
    seed: u64,
    fast: Cluster,
    tapped: Cluster,
}

impl Twins {
    fn start(seed: u64) -> Self {
        let start = || {
            let config = [
                ("offsets.topic.num.partitions", "2"),
                ("offsets.topic.replication.factor", "3"),
                ("replica.lag.time.max.ms", "5000"),
            ];
            let mut settings =
                settings(BROKERS as i32, 1, &config.map(|(key, value)| (key, value.to_owned())));
            settings.seed = seed;
            settings.trace_capacity = 300;
            Cluster::start(settings)
        };
        let mut twins = Self { seed, fast: start(), tapped: start() };
        twins.tapped.world.attach_tap();
        twins.compare("startup");
        twins
    }

    /// Applies the same action to both clusters and compares them.
    fn both<T: PartialEq + std::fmt::Debug>(&mut self, action_name: &str, act: impl Fn(&mut Cluster) -> T) {
        let (fast, tapped) = (act(&mut self.fast), act(&mut self.tapped));
        assert_eq!(fast, tapped, "KLAMM_SEED={}: {action_name}", self.seed);
        self.compare(action_name);
    }

    fn compare(&mut self, action_name: &str) {
        self.tapped.world.take_tapped(&mut Vec::new());
        let dump = |world: &World| format!("{:#?}", world.fork().unwrap());
        let (fast, tapped) = (dump(&self.fast.world), dump(&self.tapped.world));
        if fast == tapped {
            return;
        }
        let lines = || fast.lines().zip(tapped.lines());
        let at = lines().position(|(a, b)| a != b).unwrap_or(0);
        let above: Vec<_> = fast.lines().take(at).collect();
        let mut depth = usize::MAX;
        let path: Vec<_> = above
            .iter()
            .rev()
            .filter(|line| {
                let indent = line.len() - line.trim_start().len();
                let is_above = indent < depth;
                depth = depth.min(indent);
                is_above
            })
            .collect();
        let (a, b) = lines().nth(at).unwrap_or_default();
        panic!(
            "KLAMM_SEED={}, after {action_name}: fast path\n{a}\nbut with messages\n{b}\nin {path:#?}",
            self.seed
        );
    }
}

fn cut(link: Link, fate: Fate) -> Fault {
    Fault::Network(NetworkFault::Cut { link, messages: Messages::All, fate })
}

/// Returns a random fault that interrupts communication between nodes until it is healed.
fn fault(rng: &mut Rng, node: NodeId) -> Fault {
    let other = NodeId(1 + node.0 % BROKERS as i32);
    match rng.below(3) {
        0 => Fault::Node { node, fault: NodeFault::Pause },
        1 => cut(Link::between(node, other), Fate::Held),
        _ => cut(Link::one_way(node, other), Fate::Lost),
    }
}

#[test]
fn fast_path_matches_message_path_on_random_clusters() {
    for seed in seeds(0..3) {
        let mut rng = Rng::stream(seed, "at once");
        let mut twins = Twins::start(seed);
        for (topic, replicas) in [("t3", 3), ("t2", 2)] {
            let partitions = 1 + rng.below(3) as i32;
            twins.both("a new topic", |cluster| cluster.create(topic, partitions, replicas, &[]));
        }
        for step in 0..60 {
            // No faults at first, because commits need every broker.
            let kind = if step < 20 { 4 + rng.below(9) } else { rng.below(18) };
            let topic = ["t3", "t2"][rng.below(2) as usize];
            let (partition, node) = (rng.below(3) as i32, NodeId(1 + rng.below(BROKERS) as i32));
            let time = Duration::from_millis([0, 1, 300, 2_000][rng.below(4) as usize]);
            let command = |command: fn(NodeId) -> Command| {
                move |cluster: &mut Cluster| {
                    let out = cluster.input(Input::Command(command(node)));
                    out.iter().map(|output: &Output| format!("{output:?}")).collect::<Vec<_>>()
                }
            };
            match kind {
                0 => twins.both("a crash", command(Command::Crash)),
                1 => twins.both("a stop", command(Command::Stop)),
                2 | 3 => twins.both("a start", command(Command::Start)),
                4 if step < 20 => twins.both("a commit", |cluster| cluster.commit("group", topic)),
                5 => twins.both("a long poll", |cluster| cluster.long_poll(topic, 700)),
                6 | 7 => twins.both("time", |cluster| cluster.tick(time)),
                8 if step >= 20 => {
                    let fault = fault(&mut rng, node);
                    twins.both("a fault", |cluster| {
                        let fault = Box::new(fault.clone());
                        cluster.input(Input::Command(Command::Inject { id: FaultId(step), fault })).len()
                    });
                }
                9 => twins.both("healing all faults", |cluster| {
                    cluster.input(Input::Command(Command::HealAll)).len()
                }),
                _ => {
                    let key = format!("k{step}");
                    twins.both("a record", |cluster| cluster.produce(topic, partition, &key, None));
                }
            }
        }
    }
}
