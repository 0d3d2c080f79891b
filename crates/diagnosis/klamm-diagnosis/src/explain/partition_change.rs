//! Describes one change of a partition by the controller, with its reason.

use std::time::Duration;

use klamm_common::trace::cause::MetadataCause;
use klamm_common::trace::phrases::{count, replicas, seconds};
use klamm_common::trace::{ElectionBasis, EventDetail};
use klamm_common::{NodeId, TopicPartition, TraceEvent, TraceKind};
use klamm_sorted::DynSort as _;
use klamm_wire::ApiKey;

use super::history::History;
use super::routes::Route;
use super::without;
use klamm_world::World;

/// The trace events of one `PartitionChangeRecord`.
pub(super) struct PartitionChange<'a> {
    first: &'a TraceEvent,
    pub(super) partition: &'a TopicPartition,
    cause: MetadataCause,
    effects: Vec<Effect>,
    left: Vec<NodeId>,
    joined: Vec<NodeId>,
    has_new_replicas: bool,
    election: Option<Election>,
}

/// Something that has changed.
enum Effect {
    Isr {
        from: Vec<NodeId>,
        to: Vec<NodeId>,
    },
    /// A description, such as `leader 1 -> 2`.
    Other(String),
}

/// The order in which a description lists the members of an ISR.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum IsrOrder {
    Stored,
    ById,
}

impl Effect {
    fn describe(&self, order: IsrOrder) -> String {
        match self {
            Self::Isr { from, to } => {
                let [from, to] = [from.clone(), to.clone()].map(|mut isr| {
                    if order == IsrOrder::ById {
                        isr.dyn_sort();
                    }
                    ids(&isr)
                });
                format!("ISR {from} -> {to}")
            }
            Self::Other(description) => description.clone(),
        }
    }
}

#[derive(Clone, Copy)]
struct Election {
    former: NodeId,
    leader: NodeId,
    basis: ElectionBasis,
}

impl<'a> PartitionChange<'a> {
    /// Returns the change that starts with an event, if the event changes an existing partition.
    pub(super) fn start(first: &'a TraceEvent, detail: Option<EventDetail>) -> Option<Self> {
        let (partition, cause) = partition_and_cause(first)?;
        if matches!(cause, MetadataCause::TopicCreated | MetadataCause::PartitionsAdded) {
            return None;
        }
        let mut change = Self {
            first,
            partition,
            cause,
            effects: Vec::new(),
            left: Vec::new(),
            joined: Vec::new(),
            has_new_replicas: false,
            election: None,
        };
        change.add(first, detail).then_some(change)
    }

    /// Adds the next event of the trace. Returns `false` if it belongs to another change. The
    /// controller traces the ISR, the replicas and the leader in this order.
    pub(super) fn add(&mut self, event: &TraceEvent, detail: Option<EventDetail>) -> bool {
        let is_same_write =
            event.at == self.first.at && partition_and_cause(event) == Some((self.partition, self.cause));
        if !is_same_write || self.election.is_some() {
            return false;
        }
        match (&event.kind, detail) {
            (TraceKind::IsrChanged { from, to, .. }, _) if self.effects.is_empty() => {
                self.left = without(from, to);
                self.joined = without(to, from);
                self.effects.push(Effect::Isr { from: from.clone(), to: to.clone() });
            }
            (TraceKind::ReplicasChanged { replicas, adding, removing, .. }, _) if !self.has_new_replicas => {
                self.has_new_replicas = true;
                self.effects.push(Effect::Other(match adding.is_empty() && removing.is_empty() {
                    true => format!("replicas now {}", ids(replicas)),
                    false => format!("reassignment to {} started", ids(&without(replicas, removing))),
                }));
            }
            (
                &TraceKind::LeaderElected { leader, epoch, .. },
                Some(EventDetail::Election { former, basis }),
            ) => {
                self.election = Some(Election { former, leader, basis });
                if former == leader {
                    self.effects.push(Effect::Other(format!("leader epoch now {epoch}")));
                } else {
                    self.effects.insert(
                        0,
                        Effect::Other(format!("leader {} -> {}", id_or_none(former), id_or_none(leader))),
                    );
                }
            }
            _ => return false,
        }
        true
    }

    /// Returns `true` if the change elects a leader that may be missing committed records.
    pub(super) fn is_unclean(&self) -> bool {
        let basis = self.election.map(|election| election.basis);
        matches!(basis, Some(ElectionBasis::Unclean | ElectionBasis::LastKnownLeader))
    }

    /// Describes the change without naming its partition. `proposal` is the leader's latest
    /// proposal to change the ISR.
    pub(super) fn describe(
        &self,
        world: &World,
        history: &History,
        proposal: Option<&TraceEvent>,
        order: IsrOrder,
    ) -> String {
        let effects: Vec<String> = self.effects.iter().map(|effect| effect.describe(order)).collect();
        let mut clauses =
            vec![format!("{}, because {}", effects.join(", "), self.reason(world, history, proposal))];
        if self.has_new_replicas && self.cause != MetadataCause::Reassignment {
            clauses.push("this completed the reassignment".to_owned());
        }
        if let Some(Election { former, leader, basis }) = self.election.filter(|it| it.former != it.leader) {
            if leader.0 < 0 && self.cause != MetadataCause::LeaderRemoval {
                clauses.push("no other replica was eligible".to_owned());
            } else if former.0 < 0 && basis == ElectionBasis::Isr {
                clauses.push(format!("broker {leader} was still in the ISR"));
            }
            clauses.extend(describe_basis(leader, basis, self.cause));
        }
        clauses.join("; ")
    }

    fn reason(&self, world: &World, history: &History, proposal: Option<&TraceEvent>) -> String {
        let now = self.first;
        let former = self.election.map(|election| election.former).filter(|former| former.0 >= 0);
        let elected = self.election.map(|election| election.leader).filter(|leader| leader.0 >= 0);
        // Without ELR, the last member stays in the ISR when it loses the leadership.
        let departed = match self.left[..] {
            [] => former,
            [broker] => Some(broker),
            _ => None,
        };
        match (self.cause, departed, elected) {
            (MetadataCause::ProposedByLeader, ..) if self.joined.is_empty() => {
                self.lag(world, history, proposal)
            }
            (MetadataCause::ProposedByLeader, ..) => {
                // A proposal can predate the follower's restart (KIP-903).
                let outages = self.joined.iter().filter_map(|id| history.describe_current_outage(*id, now));
                let joined = replicas(&self.joined);
                let reason = match proposal.and_then(|proposal| world.trace().detail(proposal.id)) {
                    Some(EventDetail::JoinsBehind { records, high_watermark }) => format!(
                        "{joined} had reached the high watermark, which was stuck at {high_watermark} below \
                         min.insync.replicas, although it lacked {} of the leader",
                        count(usize::try_from(records).unwrap_or(0), "record")
                    ),
                    _ => format!("the leader saw {joined} catch up"),
                };
                with_facts(reason, outages)
            }
            (MetadataCause::SessionTimedOut, Some(from), _) => {
                let route = Route {
                    api: ApiKey::BrokerHeartbeat,
                    from,
                    to: now.node.unwrap_or(from),
                    partition: None,
                };
                with_facts(
                    format!(
                        "the controller received no heartbeat from broker {from} within broker.session.timeout.ms"
                    ),
                    history.obstacles(world, route, now, Duration::ZERO),
                )
            }
            (MetadataCause::SessionExpiredByFault, Some(broker), _) => with_facts(
                format!("a fault fenced broker {broker}"),
                history.describe_current_outage(broker, now),
            ),
            (MetadataCause::ControlledShutdown | MetadataCause::Shutdown, Some(broker), _) => {
                format!("broker {broker} is shutting down gracefully")
            }
            (MetadataCause::FencingRequested, Some(broker), _) => {
                format!("broker {broker} requested to be fenced")
            }
            (MetadataCause::BrokerUnregistered, Some(broker), _) => {
                format!("broker {broker} was unregistered")
            }
            (MetadataCause::NewIncarnation, Some(broker), _) => {
                with_facts(format!("broker {broker} restarted"), history.describe_outage(broker, now))
            }
            (MetadataCause::NewIncarnation, None, Some(_)) if self.is_unclean() => {
                "a broker left the ELR when it restarted after an unclean shutdown".to_owned()
            }
            (
                MetadataCause::Unfenced
                | MetadataCause::LogDirectoryAssigned
                | MetadataCause::LogDirectoryOffline,
                _,
                Some(leader),
            ) if former.is_none() => match history.outage_predicate(leader, now) {
                Some(outage) => format!("broker {leader} is back after it {outage}"),
                None => format!("broker {leader} is available"),
            },
            (MetadataCause::LogDirectoryOffline | MetadataCause::LogDirectoryAssigned, Some(broker), _) => {
                format!("the replica's log directory on broker {broker} is offline")
            }
            (MetadataCause::ElectionRequested, ..) => "a client requested an election".to_owned(),
            (MetadataCause::PreferredElection, ..) => {
                "auto.leader.rebalance.enable returns the leadership to the preferred replica".to_owned()
            }
            (MetadataCause::UncleanElection, ..) => {
                "the controller's periodic check found no leader".to_owned()
            }
            (MetadataCause::Reassignment, ..) => "a client changed the assignment".to_owned(),
            (MetadataCause::LeaderMovedByFault | MetadataCause::IsrSetByFault, ..) => {
                "a fault forced this change".to_owned()
            }
            (MetadataCause::LeaderRemoval, _, None) => "a fault removed the leader".to_owned(),
            (MetadataCause::LeaderRemoval, _, Some(_)) => {
                "the fault that removed the leader was healed".to_owned()
            }
            // The events do not show which broker the change is about.
            (
                MetadataCause::SessionTimedOut
                | MetadataCause::SessionExpiredByFault
                | MetadataCause::ControlledShutdown
                | MetadataCause::Shutdown
                | MetadataCause::FencingRequested
                | MetadataCause::Unfenced
                | MetadataCause::NewIncarnation
                | MetadataCause::BrokerUnregistered
                | MetadataCause::ClusterRestarted
                | MetadataCause::LogDirectoryOffline
                | MetadataCause::LogDirectoryAssigned
                | MetadataCause::TopicCreated
                | MetadataCause::PartitionsAdded
                | MetadataCause::Other,
                ..,
            ) => format!("of this event: {}", self.cause.as_str()),
        }
    }

    /// Returns the reason for a shrink that the leader proposed.
    fn lag(&self, world: &World, history: &History, proposal: Option<&TraceEvent>) -> String {
        let detail = proposal.and_then(|proposal| world.trace().detail(proposal.id));
        let (Some(proposal @ &TraceEvent { node: Some(leader), .. }), Some(EventDetail::MaxLag(max_lag))) =
            (proposal, detail)
        else {
            return "the leader requested it".to_owned();
        };
        let window = self.first.at.since(proposal.at) + max_lag;
        let mut facts = Vec::new();
        for follower in &self.left {
            let route =
                Route { api: ApiKey::Fetch, from: *follower, to: leader, partition: Some(self.partition) };
            facts.extend(history.obstacles(world, route, self.first, window));
        }
        let reason = format!(
            "leader {leader} saw {} lag for longer than the {} of replica.lag.time.max.ms",
            replicas(&self.left),
            seconds(max_lag)
        );
        with_facts(reason, facts)
    }
}

/// Describes the election of a replica from outside the ISR.
pub(super) fn describe_basis(leader: NodeId, basis: ElectionBasis, cause: MetadataCause) -> Option<String> {
    let unclean = format!("the election was unclean: broker {leader} was not in the ISR");
    Some(match basis {
        ElectionBasis::Isr => return None,
        ElectionBasis::Elr => format!("broker {leader} was an eligible leader replica (ELR)"),
        ElectionBasis::LastKnownLeader => format!("{unclean} or the ELR, but was the last known leader"),
        ElectionBasis::Unclean if cause == MetadataCause::ElectionRequested => unclean,
        ElectionBasis::Unclean => format!("{unclean}, which unclean.leader.election.enable allows"),
    })
}

/// Appends distinct facts to a reason, in parentheses.
pub(super) fn with_facts(reason: String, facts: impl IntoIterator<Item = String>) -> String {
    let mut distinct = Vec::new();
    for fact in facts {
        if !distinct.contains(&fact) {
            distinct.push(fact);
        }
    }
    if distinct.is_empty() { reason } else { format!("{reason} ({})", distinct.join("; ")) }
}

fn partition_and_cause(event: &TraceEvent) -> Option<(&TopicPartition, MetadataCause)> {
    match &event.kind {
        TraceKind::IsrChanged { partition, cause, .. }
        | TraceKind::ReplicasChanged { partition, cause, .. }
        | TraceKind::LeaderElected { partition, cause, .. } => Some((partition, *cause)),
        _ => None,
    }
}

fn id_or_none(id: NodeId) -> String {
    if id.0 < 0 { "none".to_owned() } else { id.to_string() }
}

fn ids(ids: &[NodeId]) -> String {
    if ids.is_empty() {
        "none".to_owned()
    } else {
        Vec::from_iter(ids.iter().map(NodeId::to_string)).join(",")
    }
}
