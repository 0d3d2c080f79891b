//! The parts of the state that only one chapter of the course draws.

mod quorum;
mod records;
mod share;

use klamm_common::{TopicPartition, TraceKind};
use klamm_diagnosis::report::views::{GroupWithLag, groups_with_lag};
use klamm_world::World;
use serde::{Deserialize, Serialize};

use self::quorum::Voter;
use self::records::WrittenRecord;
use self::share::SharedRecord;

#[derive(Debug, Clone, Copy, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "lowercase")]
pub(crate) enum Subject {
    Sequences,
    Keys,
    Transactions,
    Heartbeats,
    Groups,
    Deliveries,
    Quorum,
}

#[derive(Debug, Serialize)]
#[serde(tag = "name", rename_all = "lowercase")]
pub(super) enum SubjectState {
    Sequences {
        records: Vec<WrittenRecord>,
    },
    Keys {
        records: Vec<WrittenRecord>,
    },
    Transactions {
        records: Vec<WrittenRecord>,
    },
    /// `timeout_ms` is `None` without an active controller.
    Heartbeats {
        timeout_ms: Option<u128>,
        sessions: Vec<BrokerSession>,
        /// The brokers that have requested a controlled shutdown.
        leaving: Vec<i32>,
    },
    Groups {
        groups: Vec<GroupWithLag>,
        positions: Vec<Position>,
    },
    Deliveries {
        groups: Vec<GroupWithLag>,
        records: Vec<SharedRecord>,
    },
    Quorum {
        voters: Vec<Voter>,
    },
}

/// A broker that has a session with the active controller.
#[derive(Debug, Serialize)]
pub(super) struct BrokerSession {
    broker: i32,
    /// The time since its latest heartbeat.
    silent_ms: u128,
}

/// The next offset that a running consumer reads.
#[derive(Debug, Serialize)]
pub(super) struct Position {
    client: String,
    partition: String,
    offset: i64,
}

impl Subject {
    pub(super) fn read(self, world: &World, partitions: &[TopicPartition]) -> SubjectState {
        match self {
            Self::Sequences => SubjectState::Sequences { records: records::read(world, partitions) },
            Self::Keys => SubjectState::Keys { records: records::read(world, partitions) },
            Self::Transactions => SubjectState::Transactions { records: records::read(world, partitions) },
            Self::Heartbeats => SubjectState::Heartbeats {
                timeout_ms: world.broker_session_timeout().map(|timeout| timeout.as_millis()),
                sessions: sessions(world),
                leaving: leaving(world),
            },
            Self::Groups => {
                SubjectState::Groups { groups: groups_with_lag(world), positions: positions(world) }
            }
            Self::Deliveries => SubjectState::Deliveries {
                groups: groups_with_lag(world),
                records: share::read(world, partitions),
            },
            Self::Quorum => SubjectState::Quorum { voters: quorum::read(world) },
        }
    }

    /// Returns whether an event changes this subject, although it does not change a partition.
    pub(super) const fn is_changed_by(self, event: &TraceKind) -> bool {
        match event {
            TraceKind::Group(_) => matches!(self, Self::Groups),
            TraceKind::Share(_) => matches!(self, Self::Deliveries),
            TraceKind::QuorumState { .. } | TraceKind::VoteAnswered { .. } => matches!(self, Self::Quorum),
            _ => false,
        }
    }
}

fn sessions(world: &World) -> Vec<BrokerSession> {
    let mut sessions = Vec::new();
    for node in world.nodes() {
        if let Some(silent) = world.since_heartbeat(node.node) {
            sessions.push(BrokerSession { broker: node.node.0, silent_ms: silent.as_millis() });
        }
    }
    sessions
}

fn leaving(world: &World) -> Vec<i32> {
    let mut brokers = Vec::new();
    for node in world.nodes() {
        let registration = world.metadata().and_then(|image| image.cluster.broker(node.node));
        if registration.is_some_and(|registration| registration.in_controlled_shutdown) {
            brokers.push(node.node.0);
        }
    }
    brokers
}

fn positions(world: &World) -> Vec<Position> {
    let mut positions = Vec::new();
    for (id, name) in world.client_names() {
        for (partition, position) in world.client_positions(id) {
            if let Some(offset) = position {
                positions.push(Position {
                    client: name.to_string(),
                    partition: partition.to_string(),
                    offset,
                });
            }
        }
    }
    positions
}
