//! Plans: a run's options, and its faults with their start times.

use std::fmt;
use std::time::Duration;

use klamm_common::breakpoint::BreakpointKind;
use klamm_common::trace::phrases::count;
use klamm_common::{NodeId, Rng, Timestamp};
use klamm_world::WorldSettings;

use crate::fault_kind::FaultKind;
use crate::options::{Options, PlanParams, Profile};
use crate::request::RequestFaultSpec;
use crate::strict;

/// A fault or admin operation in a plan. It is reverted when its duration ends.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Action {
    /// A node's process is killed, and restarts.
    Crash(NodeId),
    /// A node loses power, and restarts.
    PowerLoss(NodeId),
    /// A broker shuts down gracefully, and restarts.
    Stop(NodeId),
    /// A node is paused.
    Pause(NodeId),
    /// The link from one node to another is cut.
    Cut {
        from: NodeId,
        to: NodeId,
        /// Whether the reverse direction is cut too.
        both: bool,
        /// Whether messages are dropped, rather than held and delivered late.
        lost: bool,
    },
    /// A node is partitioned from all other nodes.
    Isolate(NodeId),
    /// The latency of a link increases.
    Slow {
        from: NodeId,
        to: NodeId,
        /// The additional latency.
        by: Duration,
    },
    /// A node's wall clock is ahead by this many milliseconds.
    Skew(NodeId, i64),
    /// A disk is full (`true`) or fails (`false`).
    Disk(NodeId, bool),
    /// An extra topic is created, and later deleted.
    Topic(u32),
    /// A topic's `min.insync.replicas` is set.
    MinIsr {
        /// The topic's index in the options.
        topic: usize,
        value: i32,
    },
    /// Preferred leaders are elected, for every partition.
    Elect,
    /// A partition is reassigned.
    Reassign {
        /// The topic's index in the options.
        topic: usize,
        partition: i32,
        /// The target replicas.
        replicas: Vec<i32>,
    },
    /// Records are deleted, up to the high watermark.
    DeleteRecords {
        /// The topic's index in the options.
        topic: usize,
        partition: i32,
    },
    /// A fault is applied to requests.
    Request(RequestFaultSpec),
    /// A node is held when it reaches a breakpoint.
    Breakpoint(NodeId, BreakpointKind),
    /// The current leader of a partition of a coordinator's topic is killed and restarts, or is
    /// paused.
    Coordinator {
        /// Whether it is the transaction coordinator, rather than the group coordinator.
        transactions: bool,
        partition: i32,
        /// Whether the broker is paused, rather than killed.
        pause: bool,
    },
    /// A voter is removed from the metadata quorum and later added again, or a non-voter is added
    /// and later removed.
    Voter(NodeId),
}

/// The number of additional controllers that may join the quorum.
pub(crate) const SPARE_CONTROLLERS: i32 = 2;

/// One fault in a plan. Its id is stable: removing other faults does not change it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct PlannedFault {
    pub id: u32,
    /// The start time, relative to the start of the run.
    pub at: Timestamp,
    pub action: Action,
    /// The duration. All faults also end when the cluster is healed.
    pub duration: Duration,
}

/// The complete description of a run.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Plan {
    pub options: Options,
    /// The faults, in order of start time.
    pub faults: Vec<PlannedFault>,
}

/// The time allowed for the cluster to start and its topics to be created.
pub(crate) const WARM_UP: Duration = Duration::from_secs(5);

impl Plan {
    /// Generates the plan for a seed.
    pub fn from_seed(seed: u64, params: &PlanParams) -> Self {
        let options = Options::from_seed(seed, params);
        let mut pace = Rng::stream(seed, "sim pace");
        let mut faults = Vec::new();
        let mut at = WARM_UP;
        let end = WARM_UP + options.duration;
        let mean = u64::try_from(options.mean_fault_interval.as_millis()).unwrap_or(u64::MAX);
        let total: u64 = options.weights.values().sum();
        if total == 0 {
            return Self { options, faults };
        }
        loop {
            at += Duration::from_millis(1 + pace.below(2 * mean));
            if at >= end {
                break;
            }
            let id = faults.len() as u32;
            let mut rng = Rng::stream(seed, &format!("sim decision {id}"));
            let mut pick = rng.below(total);
            let kind = options.weights.iter().find(|(_, weight)| {
                let hit = pick < **weight;
                pick = pick.saturating_sub(**weight);
                hit
            });
            let Some((kind, _)) = kind else { break };
            let mut action = random_action(*kind, &options, id, &mut rng);
            if options.profile == Profile::Strict {
                action = strict::restrict_action(action, &options);
            }
            let duration =
                Duration::from_millis([200, 2_000, 8_000, 25_000][rng.below(4) as usize] + rng.below(1_000));
            faults.push(PlannedFault { id, at: Timestamp::ZERO + at, action, duration });
        }
        Self { options, faults }
    }

    /// Whether the plan changes the voters of the metadata quorum.
    pub(crate) fn changes_voters(&self) -> bool {
        self.faults.iter().any(|planned| matches!(planned.action, Action::Voter(_)))
    }

    /// Summarizes the plan's size for comparison: faults, producers, partitions and brokers.
    pub fn size(&self) -> String {
        let partitions: i32 = self.options.topics.iter().map(|topic| topic.partitions).sum();
        format!(
            "{}, {}, {}, {}",
            count(self.faults.len(), "fault"),
            count(self.options.producers.len() + self.options.transactional.len(), "producer"),
            count(partitions as usize, "partition"),
            count(self.options.brokers as usize, "broker"),
        )
    }
}

fn random_action(kind: FaultKind, options: &Options, id: u32, rng: &mut Rng) -> Action {
    let broker = |rng: &mut Rng| NodeId(1 + rng.below(options.brokers as u64) as i32);
    let controller = |rng: &mut Rng| NodeId(100 + rng.below(options.controllers as u64) as i32);
    let node = |rng: &mut Rng| if rng.chance(0.15) { controller(rng) } else { broker(rng) };
    match kind {
        FaultKind::Crash => Action::Crash(node(rng)),
        FaultKind::Power => Action::PowerLoss(NodeId(1 + rng.below(options.brokers as u64) as i32)),
        FaultKind::Stop => Action::Stop(NodeId(1 + rng.below(options.brokers as u64) as i32)),
        FaultKind::Pause => Action::Pause(node(rng)),
        FaultKind::Cut if rng.chance(0.3) => Action::Isolate(node(rng)),
        FaultKind::Cut | FaultKind::Slow => {
            let from = node(rng);
            let to = loop {
                let to = node(rng);
                if to != from {
                    break to;
                }
            };
            if kind == FaultKind::Slow {
                return Action::Slow {
                    from,
                    to,
                    by: Duration::from_millis([20, 200, 2_000][rng.below(3) as usize]),
                };
            }
            Action::Cut { from, to, both: rng.chance(0.5), lost: rng.chance(0.5) }
        }
        FaultKind::Skew => Action::Skew(node(rng), rng.below(20_000) as i64 - 10_000),
        FaultKind::Disk => {
            Action::Disk(NodeId(1 + rng.below(options.brokers as u64) as i32), rng.chance(0.5))
        }
        FaultKind::Controller if rng.chance(0.4) => Action::Isolate(controller(rng)),
        FaultKind::Controller => Action::Crash(controller(rng)),
        FaultKind::Admin => {
            let topic = rng.below(options.topics.len() as u64) as usize;
            let t = &options.topics[topic];
            let partition = rng.below(t.partitions as u64) as i32;
            match rng.below(5) {
                0 => Action::Topic(id),
                1 => Action::MinIsr { topic, value: (1 + rng.below(2) as i32).min(i32::from(t.replicas)) },
                2 => Action::Elect,
                3 => {
                    let mut ids: Vec<i32> = (1..=options.brokers).collect();
                    let first = rng.below(ids.len() as u64) as usize;
                    ids.rotate_left(first);
                    ids.truncate(t.replicas.unsigned_abs().into());
                    Action::Reassign { topic, partition, replicas: ids }
                }
                _ => Action::DeleteRecords { topic, partition },
            }
        }
        FaultKind::Request => {
            let to = broker(rng);
            Action::Request(RequestFaultSpec::random(rng, to, !options.transactional.is_empty()))
        }
        FaultKind::Coordinator => Action::Coordinator {
            transactions: rng.chance(0.75),
            partition: rng.below(2) as i32,
            pause: rng.chance(0.4),
        },
        FaultKind::Voters => {
            let all = options.controllers + SPARE_CONTROLLERS;
            Action::Voter(NodeId(WorldSettings::FIRST_CONTROLLER + rng.below(all as u64) as i32))
        }
        FaultKind::Breakpoint => {
            let at = BreakpointKind::ALL[rng.below(BreakpointKind::ALL.len() as u64) as usize];
            let is_controller_breakpoint = matches!(
                at,
                BreakpointKind::AlterPartitionResponseInFlight
                    | BreakpointKind::AfterMetadataAppendBeforeReplication
            );
            Action::Breakpoint(if is_controller_breakpoint { controller(rng) } else { broker(rng) }, at)
        }
    }
}

/// Returns the internal topic of the transaction or group coordinator.
pub(crate) const fn coordinator_topic(transactions: bool) -> &'static str {
    if transactions { "__transaction_state" } else { "__consumer_offsets" }
}

impl fmt::Display for Action {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Crash(node) => write!(f, "crash {node}"),
            Self::PowerLoss(node) => write!(f, "power-loss {node}"),
            Self::Stop(node) => write!(f, "stop {node}"),
            Self::Pause(node) => write!(f, "pause {node}"),
            Self::Cut { from, to, both, lost } => {
                write!(
                    f,
                    "cut {from} {} {to}{}",
                    if *both { "<->" } else { "->" },
                    if *lost { " lost" } else { "" }
                )
            }
            Self::Isolate(node) => write!(f, "isolate {node}"),
            Self::Slow { from, to, by } => write!(f, "slow {from} -> {to} by {by:?}"),
            Self::Skew(node, millis) => write!(f, "skew wall clock of node {node} by {millis:+} ms"),
            Self::Disk(node, true) => write!(f, "fill disk of node {node}"),
            Self::Disk(node, false) => write!(f, "fail disk of node {node}"),
            Self::Topic(id) => write!(f, "create and later delete topic x{id}"),
            Self::MinIsr { topic, value } => write!(f, "t{topic} min.insync.replicas={value}"),
            Self::Elect => f.write_str("elect preferred leaders"),
            Self::Reassign { topic, partition, replicas } => {
                write!(f, "reassign t{topic}-{partition} to {replicas:?}")
            }
            Self::DeleteRecords { topic, partition } => write!(f, "delete records of t{topic}-{partition}"),
            Self::Request(hit) => write!(f, "{hit}"),
            Self::Breakpoint(node, at) => write!(f, "hold node {node} at breakpoint {at}"),
            Self::Voter(node) => write!(f, "add or remove voter {node}"),
            Self::Coordinator { transactions, partition, pause } => write!(
                f,
                "{} the leader of {}-{partition}",
                if *pause { "pause" } else { "crash" },
                coordinator_topic(*transactions)
            ),
        }
    }
}

impl fmt::Display for PlannedFault {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "at {} #{} {} for {:?}", self.at, self.id, self.action, self.duration)
    }
}
