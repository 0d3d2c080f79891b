//! What an experiment tries, or waits for, to find out whether a question's block has ended.

use std::time::Duration;

use klamm_broker::{GROUP_METADATA_TOPIC, GroupLookup, TRANSACTION_STATE_TOPIC, partition_for_group};
use klamm_common::state::{GroupState, GroupType};
use klamm_common::{NodeId, TopicPartition, is_internal_topic};
use klamm_history::Host;
use klamm_sim_client::scripted::GroupProtocol;
use klamm_sorted::SortedSet;
use klamm_wire::StrBytes;
use klamm_world::World;

use crate::explain::{Outage, Question, outage};

/// The simulated time that a trial gets, which is the default of `delivery.timeout.ms`.
const TIME_LIMIT: Duration = Duration::from_secs(120);
/// The time limit for joining a group. A rebalance can wait for `max.poll.interval.ms`, whose
/// default is 300 s.
const JOIN_TIME_LIMIT: Duration = Duration::from_secs(330);

#[derive(Debug, Clone)]
pub(super) enum Probe {
    /// A new producer writes a record with `acks=all`.
    Write(TopicPartition),
    /// A new consumer reads the record at an offset, or else the first one.
    Read { partition: TopicPartition, offset: Option<i64>, read_committed: bool },
    /// A new consumer joins a group, and commits an offset. It has at least one topic.
    Join { group: StrBytes, protocol: GroupProtocol, topics: Vec<StrBytes> },
    /// A new producer initializes a transactional id.
    InitTransactions(StrBytes),
    /// A partition gets a leader that serves it.
    Leader(TopicPartition),
    /// The leader's high watermark reaches an offset.
    HighWatermark(TopicPartition, i64),
    /// Replicas join the ISR.
    Isr(TopicPartition, Vec<NodeId>),
}

impl Probe {
    /// Returns the probe for a question, if a copy of the world can show its result.
    pub(super) fn of(world: &World, question: &Question) -> Option<Self> {
        let probe = match question {
            Question::Leader(at) => Self::Leader(at.clone()),
            Question::HighWatermark(at) => Self::high_watermark(world, at),
            // Clients cannot write to an internal topic.
            Question::Produce(at) | Question::Partition(at) if is_internal_topic(&at.topic) => {
                Self::high_watermark(world, at)
            }
            Question::Produce(at) | Question::Partition(at) => Self::Write(at.clone()),
            Question::Isr(at, replica) => Self::isr(world, at, *replica)?,
            Question::Consume { partition, offset, read_committed } => {
                Self::read(world, partition, *offset, *read_committed)?
            }
            Question::Group(group) => Self::group(world, group)?,
            Question::Client(id) => Self::group(world, group_of_simulated_client(world, id)?)?,
            Question::Transaction(id) => Self::InitTransactions(id.clone()),
            Question::Retention { .. } | Question::Balance => return None,
        };
        let has_client = !matches!(probe, Self::Leader(_) | Self::HighWatermark(..) | Self::Isr(..));
        // A probe has no credentials, so an authorizer would not treat it like the user's clients.
        (!has_client || !world.settings().has_authorizer()).then_some(probe)
    }

    fn high_watermark(world: &World, at: &TopicPartition) -> Self {
        let log_end = world.last_known_partition(at).and_then(|status| status.log_end());
        match log_end.filter(|_| has_working_leader(world, at)) {
            Some(log_end) => Self::HighWatermark(at.clone(), log_end),
            None => Self::Leader(at.clone()),
        }
    }

    fn isr(world: &World, at: &TopicPartition, replica: Option<NodeId>) -> Option<Self> {
        let status = world.last_known_partition(at)?;
        let mut missing = status.replicas;
        missing.retain(|id| !status.isr.contains(id) && replica.is_none_or(|replica| replica == *id));
        (!missing.is_empty()).then(|| Self::Isr(at.clone(), missing))
    }

    /// Returns a read of `offset`, or else of the first record that the leader does not serve yet.
    fn read(world: &World, at: &TopicPartition, offset: Option<i64>, read_committed: bool) -> Option<Self> {
        let status = world.last_known_partition(at)?;
        let mut first_hidden = None;
        if let Some(log) = status.leader.and_then(|leader| status.logs.get(&leader)) {
            if offset.is_some_and(|offset| !(log.log_start..log.log_end).contains(&offset)) {
                return None;
            }
            let visible_end = if read_committed { log.last_stable_offset } else { log.high_watermark };
            first_hidden = (visible_end < log.log_end).then_some(visible_end);
        }
        Some(Self::Read { partition: at.clone(), offset: offset.or(first_hidden), read_committed })
    }

    fn group(world: &World, group: &StrBytes) -> Option<Self> {
        // Real members would fall silent in a copy.
        for (_, connection) in world.history().connections() {
            let is_real_member = connection.has_member && connection.identity.host != Host::Simulated;
            if is_real_member && connection.groups().any(|own| own == group) {
                return None;
            }
        }
        let mut topics = SortedSet::new();
        for client in world.client_names().into_keys().filter_map(|id| world.client(id)) {
            topics.extend(client.member_of(group).into_iter().flat_map(|(_, topics)| topics));
        }
        let mut members = world.history().members().filter(|(key, _)| key.group == *group);
        let mut kind = members.find_map(|(_, member)| member.protocol);
        if let GroupLookup::Found(details) = world.look_up_group(group) {
            kind = Some(details.kind);
            topics.extend(details.view.offsets.into_keys().map(|at| at.topic));
            // A new member would not show what the members of a stable group are waiting for.
            if details.state == GroupState::Stable
                && let Some(at) =
                    details.view.assigned.values().flatten().find(|at| !has_working_leader(world, at))
            {
                return Self::read(world, at, None, false);
            }
        }
        let protocol = match kind {
            None | Some(GroupType::Classic) => GroupProtocol::Classic,
            Some(GroupType::Consumer) => GroupProtocol::Consumer,
            Some(GroupType::Share | GroupType::Streams) => return None,
        };
        let topics = Vec::from_iter(topics);
        (!topics.is_empty()).then(|| Self::Join { group: group.clone(), protocol, topics })
    }

    pub(super) const fn time_limit(&self) -> Duration {
        if matches!(self, Self::Join { .. }) { JOIN_TIME_LIMIT } else { TIME_LIMIT }
    }

    /// Returns `true` if a slow success shows a problem. A rebalance takes time in any cluster, and
    /// so does the end of a producer's open transaction.
    pub(super) const fn is_prompt_when_healthy(&self) -> bool {
        !matches!(self, Self::Join { .. } | Self::InitTransactions(_))
    }

    /// Returns the partition that the probe needs, which is the coordinator's for a group or a
    /// transactional id.
    pub(super) fn partition(&self, world: &World) -> Option<TopicPartition> {
        let (topic, key) = match self {
            Self::Write(at)
            | Self::Read { partition: at, .. }
            | Self::Leader(at)
            | Self::HighWatermark(at, _)
            | Self::Isr(at, _) => return Some(at.clone()),
            Self::Join { group, .. } => (GROUP_METADATA_TOPIC, group),
            Self::InitTransactions(id) => (TRANSACTION_STATE_TOPIC, id),
        };
        let count = world.last_known_metadata()?.topics.by_name(topic)?.iter().len();
        Some(TopicPartition::new(topic, partition_for_group(key, i32::try_from(count).ok()?)))
    }
}

pub(super) fn has_working_leader(world: &World, at: &TopicPartition) -> bool {
    outage(world, at) != Some(Outage::NoLeader)
}

/// Returns the group of the consumers with a `client.id`, if all of them run inside the world.
fn group_of_simulated_client<'a>(world: &'a World, id: &StrBytes) -> Option<&'a StrBytes> {
    let mut group = None;
    for (_, connection) in world.history().connections().filter(|(_, it)| it.identity.client_id == *id) {
        if connection.identity.host != Host::Simulated {
            return None;
        }
        group = connection.only_group().or(group);
    }
    group
}
