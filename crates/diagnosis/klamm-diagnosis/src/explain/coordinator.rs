//! Explains why a group or a transactional id has no working coordinator.

use klamm_broker::GROUP_METADATA_TOPIC;
use klamm_common::trace::phrases::count;
use klamm_common::{EventKind, NodeId, TopicPartition, TraceKind};
use klamm_wire::{ApiKey, ErrorCode};

use super::clients::ClientRequests;
use super::{Explainer, Fact, replicas_are};

/// The number of events that are searched for the rejection of an internal topic.
const RECENT_EVENTS: usize = 1000;

/// A group or a transactional id, and what it needs of its coordinator.
#[derive(Debug, Clone, Copy)]
pub(super) struct Coordinated<'a> {
    /// The internal topic that stores it.
    pub(super) topic: &'static str,
    pub(super) id: &'a str,
    /// Its name at the start of a sentence, such as `Group billing`.
    pub(super) subject: &'a str,
    /// What it cannot do without writing to that topic.
    pub(super) writes: &'static str,
    /// The requests of its clients, or `None` if the coordinator acts by itself.
    pub(super) clients: Option<ClientRequests<'a>>,
}

/// A coordinator that is running and knows its role.
#[derive(Debug, Clone)]
pub(super) struct Coordinator {
    pub(super) broker: NodeId,
    pub(super) partition: TopicPartition,
}

impl Explainer<'_> {
    /// Explains what stops a coordinator or its clients. Adds nothing if nothing does.
    pub(super) fn explain_coordinator(&mut self, of: Coordinated<'_>) -> Option<Coordinator> {
        let Coordinated { subject, writes, clients, .. } = of;
        let Some(topic) = self.world.last_known_metadata()?.topics.by_name(of.topic) else {
            self.explain_missing_topic(of);
            return None;
        };
        let index = klamm_broker::partition_for_group(of.id, i32::try_from(topic.iter().len()).ok()?);
        let at = TopicPartition::new(of.topic, index);
        let leader = self.leader_state(&at, &format!("{subject} has no coordinator"))?;
        if let Some((broker, facts)) = &leader {
            if let Some(requests) = clients {
                self.explain_client_route(
                    *broker,
                    "its coordinator",
                    requests,
                    &format!("{subject} is stalled"),
                );
            }
            if facts.produce_error.is_some() {
                self.add_block(
                    format!(
                        "{subject} cannot {writes}, because only {} in the ISR of {at} and min.insync.replicas is {}.",
                        replicas_are(&facts.isr),
                        facts.min_isr
                    ),
                    self.last_of(EventKind::IsrChanged, &at),
                );
                self.explain_missing_replicas(&at, *broker, facts);
            } else {
                let delays =
                    self.draft(|draft| draft.explain_next_write(&at, *broker, facts, "Each such write"));
                if !delays.is_empty() {
                    self.add(format!("{subject} cannot {writes} without a write to {at}."));
                    self.reasons.extend(delays);
                }
            }
        }
        self.explain_detours(&at);
        leader.map(|(broker, _)| Coordinator { broker, partition: at })
    }

    /// Explains why an internal topic cannot be created. Adds nothing if it can.
    fn explain_missing_topic(&mut self, of: Coordinated<'_>) -> Option<()> {
        let Coordinated { subject, topic, .. } = of;
        let (key, factor) =
            self.world.running_brokers().find_map(|(_, broker)| broker.internal_replication_factor(topic))?;
        let brokers = &self.world.settings().brokers;
        let conclusion =
            format!("{subject} has no coordinator, because {topic} does not exist and cannot be created.");
        // Clients retry continuously, so a rejection that still applies is among the latest events.
        let mut latest = self.world.trace().events().rev().take(RECENT_EVENTS);
        let rejection = latest.find(
            |event| matches!(&event.kind, TraceKind::TopicNotCreated { topic: name, .. } if **name == *topic),
        );
        if usize::try_from(factor).is_ok_and(|factor| factor > brokers.len()) {
            self.add_block(conclusion, rejection);
            self.add_fact(
                Fact::Permanent,
                format!("{key} is {factor}, but the cluster has only {}.", count(brokers.len(), "broker")),
            );
            return Some(());
        }
        if rejection.is_some_and(|event| matches!(event.kind, TraceKind::TopicNotCreated { error, .. } if error == ErrorCode::InvalidConfig.name())) {
            self.add_block(conclusion, None);
            self.add_event(rejection);
            let key = if topic == GROUP_METADATA_TOPIC { "offsets.topic" } else { "transaction.state.log" };
            self.add_fact(Fact::Permanent, format!("The topic's configuration comes from the broker's {key}.* settings."));
            return Some(());
        }
        if self.working_controller().is_none() {
            self.add_block(conclusion, None);
            self.explain_quorum();
        } else if let Some(rejection) = rejection {
            self.add_block(conclusion, None);
            self.add_event(Some(rejection));
            brokers.iter().for_each(|broker| self.explain_broker(broker.node));
        } else {
            let obstacles = self.draft(|draft| {
                for broker in brokers {
                    draft.explain_controller_route(broker.node, ApiKey::CreateTopics, None);
                    of.clients.inspect(|requests| draft.name_client_faults(broker.node, *requests));
                }
            });
            if self.adds_cause(&obstacles) {
                self.add_block(format!("{subject} has no coordinator, because no FindCoordinator request has created {topic} yet."), None);
                self.reasons.extend(obstacles);
            }
        }
        Some(())
    }
}
