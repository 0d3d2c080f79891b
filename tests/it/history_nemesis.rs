//! A nemesis that injects a minute of mixed faults, chosen from a seed. None of them may lose
//! acknowledged records: at most one broker is down at a time, and no log loses data.

use std::time::{Duration, Instant, SystemTime};

use klamm_common::{NodeId, TopicPartition};
use klamm_wire::{ApiKey, ErrorCode, StrBytes};
use klamm_world::FaultId;
use klamm_world::World;
use klamm_world::fault::{
    ClusterFault, CutMode, Fault, Link, MessageFilter, NetworkFault, NodeFault, Peer, RequestAction,
    RequestMatch,
};

use crate::history_harness::{GROUPS, Harness, PARTITIONS, TOPIC};

/// The minimum duration of fault injection.
const LENGTH: Duration = Duration::from_secs(60);
const BROKERS: [NodeId; 3] = [NodeId(1), NodeId(2), NodeId(3)];
const CONTROLLERS: [NodeId; 3] = [NodeId(100), NodeId(101), NodeId(102)];

/// A node or cluster fault. One is active at a time.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum MajorFault {
    LeaderCrash,
    LeaderPause,
    LeaderCutFromController,
    LeaderIsolated,
    LeaderMove,
    BrokerRestart,
    LeaderUnreachable,
    LeaderResponsesLost,
    BrokerExpired,
    ControllerCrash,
    CoordinatorMove,
    CoordinatorCrash,
    TransactionCoordinatorCrash,
}

/// A request or link fault that accompanies a major fault.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum MinorFault {
    LostAcks,
    SilentAck,
    LostCommit,
    LostEnd,
    LateEnd,
    LostMarkers,
    NotLeaderErrors,
    SlowFollower,
    SlowClients,
    Resets,
    Rebalance,
}

const MAJOR_FAULTS: [MajorFault; 13] = [
    MajorFault::LeaderCrash,
    MajorFault::LeaderPause,
    MajorFault::LeaderCutFromController,
    MajorFault::LeaderIsolated,
    MajorFault::LeaderMove,
    MajorFault::BrokerRestart,
    MajorFault::LeaderUnreachable,
    MajorFault::LeaderResponsesLost,
    MajorFault::BrokerExpired,
    MajorFault::ControllerCrash,
    MajorFault::CoordinatorMove,
    MajorFault::CoordinatorCrash,
    MajorFault::TransactionCoordinatorCrash,
];

const MINOR_FAULTS: [MinorFault; 11] = [
    MinorFault::LostAcks,
    MinorFault::SilentAck,
    MinorFault::LostCommit,
    MinorFault::LostEnd,
    MinorFault::LateEnd,
    MinorFault::LostMarkers,
    MinorFault::NotLeaderErrors,
    MinorFault::SlowFollower,
    MinorFault::SlowClients,
    MinorFault::Resets,
    MinorFault::Rebalance,
];

/// The fault schedule of one run.
pub(crate) struct Nemesis {
    seed: u64,
    rng_state: u64,
    minors: Vec<MinorFault>,
}

impl Nemesis {
    /// Creates a schedule from `KLAMM_HISTORY_SEED`, or from a new seed. With `late_ends`, an
    /// EndTxn request may arrive after its producer has retried it and started another transaction.
    /// Only clients that use `transaction.version` 2 (KIP-890) survive that.
    pub(crate) fn new(late_ends: bool) -> Self {
        let given = std::env::var("KLAMM_HISTORY_SEED").ok().map(|seed| seed.parse().unwrap());
        let random_seed = || SystemTime::UNIX_EPOCH.elapsed().unwrap().as_micros() as u64 % 1_000_000_000;
        let seed = given.unwrap_or_else(random_seed);
        eprintln!("KLAMM_HISTORY_SEED={seed}");
        let minors = MINOR_FAULTS.into_iter().filter(|it| late_ends || *it != MinorFault::LateEnd).collect();
        Self { seed, rng_state: seed, minors }
    }

    pub(crate) const fn seed(&self) -> u64 {
        self.seed
    }

    /// Returns a random number below `limit` (SplitMix64).
    fn below(&mut self, limit: usize) -> usize {
        self.rng_state = self.rng_state.wrapping_add(0x9e37_79b9_7f4a_7c15);
        let mut z = self.rng_state;
        z = (z ^ (z >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
        z = (z ^ (z >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
        ((z ^ (z >> 31)) % limit as u64) as usize
    }

    fn shuffled<T: Copy>(&mut self, of: &[T]) -> Vec<T> {
        let mut all = of.to_vec();
        for i in (1..all.len()).rev() {
            let j = self.below(i + 1);
            all.swap(i, j);
        }
        all
    }

    /// Injects every fault at least once, and continues for at least a minute.
    pub(crate) fn run(mut self, harness: &mut Harness) {
        let started = Instant::now();
        let all = std::mem::take(&mut self.minors);
        let (mut majors, mut minors) = (self.shuffled(&MAJOR_FAULTS), self.shuffled(&all));
        let mut round = 0;
        while round < MAJOR_FAULTS.len() || started.elapsed() < LENGTH {
            if majors.is_empty() {
                majors = self.shuffled(&MAJOR_FAULTS);
            }
            if minors.is_empty() {
                minors = self.shuffled(&all);
            }
            let (Some(major), Some(minor)) = (majors.pop(), minors.pop()) else { break };
            round += 1;
            let when = format!("{:.1?}: after {major:?} with {minor:?}", started.elapsed());
            eprintln!("{:.1?}: {major:?} with {minor:?}", started.elapsed());
            let minor_ids = self.inject_minor(harness, minor);
            self.inject_major(harness, major);
            for prick in minor_ids {
                harness.fired(prick);
                harness.heal(prick);
            }
            harness.wait_for_full_isr();
            harness.wait_for_progress(&when);
        }
        harness.cluster.faults().heal_all();
        harness.cluster.faults().assert_all_fired();
        harness.wait_for_full_isr();
        harness.wait_for_progress("in the end");
    }

    fn inject_major(&mut self, harness: &mut Harness, major: MajorFault) {
        let (leader, partition) = self.leader(harness);
        let broker = BROKERS[self.below(BROKERS.len())];
        match major {
            MajorFault::LeaderCrash => self.crash(harness, leader),
            MajorFault::LeaderPause => {
                let pause = harness.inject_node_fault(leader, NodeFault::Pause);
                self.linger(harness);
                harness.heal(pause);
            }
            // The leader's messages to the controller are cut, so it loses leadership without
            // noticing for a while.
            MajorFault::LeaderCutFromController => {
                let controller = active_controller(harness);
                self.cut(harness, vec![cut(Link::one_way(leader, controller))]);
            }
            MajorFault::LeaderIsolated => {
                let others = BROKERS.iter().chain(&CONTROLLERS).filter(|it| **it != leader);
                let groups = vec![vec![leader.into()], others.map(|it| Peer::from(*it)).collect()];
                self.cut(harness, vec![NetworkFault::Partition { groups, fate: CutMode::Held }]);
            }
            MajorFault::LeaderMove => {
                let followers: Vec<_> = BROKERS.into_iter().filter(|it| *it != leader).collect();
                let to = followers[self.below(2)];
                let partition = TopicPartition::new(StrBytes::from_static_str(TOPIC), partition);
                // Automatic leader rebalancing may have moved it already.
                harness.try_inject(ClusterFault::MoveLeader { partition, to });
            }
            MajorFault::BrokerRestart => {
                harness.inject_node_fault(broker, NodeFault::Restart);
            }
            MajorFault::LeaderUnreachable => {
                self.cut(harness, vec![cut(Link::between(Peer::Clients, leader))]);
            }
            // Requests are handled, but the responses are lost.
            MajorFault::LeaderResponsesLost => {
                let link = Link::one_way(leader, Peer::Clients);
                self.cut(
                    harness,
                    vec![NetworkFault::Cut { link, messages: MessageFilter::All, fate: CutMode::Lost }],
                );
                harness.inject(reset(leader));
            }
            MajorFault::BrokerExpired => {
                harness.inject_node_fault(broker, NodeFault::ExpireSession);
            }
            MajorFault::ControllerCrash => {
                let active = active_controller(harness);
                self.crash(harness, active);
            }
            MajorFault::CoordinatorMove => {
                let group = self.group();
                let old = coordinator(harness, &group);
                let to = NodeId(old.0 % 3 + 1);
                harness.try_inject(ClusterFault::MoveCoordinator { group, to });
            }
            MajorFault::TransactionCoordinatorCrash => {
                let states =
                    |world: &World| world.partition("__transaction_state", 0).and_then(|it| it.leader);
                harness.wait("a transaction coordinator", |world| states(world).is_some());
                let coordinator = harness.cluster.engine().inspect(states).unwrap_or(broker);
                self.crash(harness, coordinator);
            }
            MajorFault::CoordinatorCrash => {
                let coordinator = coordinator(harness, &self.group());
                self.crash(harness, coordinator);
            }
        }
    }

    fn inject_minor(&mut self, harness: &Harness, minor: MinorFault) -> Vec<FaultId> {
        let on = |api| RequestMatch::api(api).from_clients();
        let millis = 50 + 10 * self.below(30) as u64;
        let by = Duration::from_millis(millis);
        let fault: Fault = match minor {
            MinorFault::LostAcks => on(ApiKey::Produce).first(3).then(RequestAction::CloseAfter).into(),
            MinorFault::SilentAck => on(ApiKey::Produce).nth(2).then(RequestAction::DropResponse).into(),
            MinorFault::LostCommit => {
                on(ApiKey::OffsetCommit).first(2).then(RequestAction::CloseAfter).into()
            }
            MinorFault::LostEnd => on(ApiKey::EndTxn).first(2).then(RequestAction::CloseAfter).into(),
            // By the time the request arrives, the producer has retried on another connection.
            MinorFault::LateEnd => {
                let late = RequestAction::Delay(Duration::from_secs(4));
                on(ApiKey::EndTxn).first(1).then(late).into()
            }
            MinorFault::LostMarkers => {
                let markers = RequestMatch::api(ApiKey::WriteTxnMarkers).from_nodes();
                markers.first(2).then(RequestAction::CloseAfter).into()
            }
            MinorFault::NotLeaderErrors => {
                let error = RequestAction::Error(ErrorCode::NotLeaderOrFollower);
                on(ApiKey::Produce).first(3).then(error).into()
            }
            MinorFault::SlowFollower => {
                let (leader, _) = self.leader(harness);
                let follower = NodeId(leader.0 % 3 + 1);
                NetworkFault::Latency { link: Link::one_way(follower, leader), by }.into()
            }
            MinorFault::SlowClients => {
                let link = Link::between(Peer::Clients, Peer::Anyone);
                NetworkFault::Jitter { link, up_to: by }.into()
            }
            MinorFault::Resets => {
                let resets = BROKERS.map(|broker| harness.inject(reset(broker)));
                return resets.into();
            }
            MinorFault::Rebalance => {
                // Only a classic group has a rebalance to force.
                let group = StrBytes::from_static_str(GROUPS[0]);
                coordinator(harness, &group);
                return harness.try_inject(ClusterFault::ForceRebalance { group }).into_iter().collect();
            }
        };
        vec![harness.inject(fault)]
    }

    fn group(&mut self) -> StrBytes {
        StrBytes::from_static_str(GROUPS[self.below(GROUPS.len())])
    }

    /// Returns a random partition's leader, and the partition.
    fn leader(&mut self, harness: &Harness) -> (NodeId, i32) {
        let partition = self.below(PARTITIONS as usize) as i32;
        (harness.leader(partition), partition)
    }

    fn crash(&mut self, harness: &mut Harness, node: NodeId) {
        harness.inject_node_fault(node, NodeFault::Crash);
        self.linger(harness);
        harness.inject_node_fault(node, NodeFault::Start);
    }

    /// Cuts links, and heals them once a message has been affected.
    fn cut(&mut self, harness: &mut Harness, cuts: Vec<NetworkFault>) {
        let cuts: Vec<_> = cuts.into_iter().map(|cut| harness.inject(cut)).collect();
        self.linger(harness);
        let any = |world: &World| cuts.iter().any(|cut| world.fault(*cut).is_some_and(|it| it.fired > 0));
        harness.wait("a message for the cut", any);
        for cut in cuts {
            harness.heal(cut);
        }
    }

    /// Leaves a fault in place for one to three broker session timeouts of cluster time.
    fn linger(&mut self, harness: &Harness) {
        let felt = Duration::from_millis(1000 + 100 * self.below(20) as u64);
        let end = harness.cluster.engine().inspect(World::now) + felt;
        harness.wait("time", |world| world.now() >= end);
    }
}

/// Waits for an active controller and returns it.
fn active_controller(harness: &Harness) -> NodeId {
    harness.wait("an active controller", |world| world.active_controller().is_some());
    harness.cluster.active_controller().unwrap_or(CONTROLLERS[0])
}

/// Waits until the group has a coordinator, and returns it.
fn coordinator(harness: &Harness, group: &StrBytes) -> NodeId {
    let coordinator = |world: &World| world.groups().get(group).map(|it| it.coordinator);
    harness.wait("a coordinator", |world| coordinator(world).is_some());
    harness.cluster.engine().inspect(coordinator).unwrap_or(NodeId(1))
}

fn cut(link: Link) -> NetworkFault {
    NetworkFault::cut(link)
}

fn reset(broker: NodeId) -> NetworkFault {
    NetworkFault::Reset { link: Link::between(Peer::Clients, broker) }
}
