//! Explains why a group or a transactional id has no working coordinator.

use klamm_common::{EventKind, NodeId, TopicPartition};
use klamm_wire::ApiKey;

use super::clients::ClientRequests;
use super::{Explainer, replicas_are};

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

    /// Explains why no FindCoordinator request has created an internal topic. Adds nothing if no
    /// client has tried.
    fn explain_missing_topic(&mut self, Coordinated { subject, topic, id, .. }: Coordinated<'_>) {
        for (number, connection) in self.world.history().connections() {
            let has_named_it =
                connection.groups().chain(&connection.transactional_id).any(|own| **own == *id);
            if !has_named_it {
                continue;
            }
            let Some(client) = self.find_client(&connection.identity.client_id, None) else { continue };
            let failures = self.draft(|draft| {
                for setback in connection.setbacks() {
                    draft.explain_rejection(&client, number, setback);
                }
                draft.name_faults_of(&client, connection.broker, ApiKey::FindCoordinator, None);
            });
            if !failures.is_empty() {
                self.add_block(
                    format!("{subject} has no coordinator, because {topic} does not exist."),
                    None,
                );
                return self.reasons.extend(failures);
            }
        }
    }
}
