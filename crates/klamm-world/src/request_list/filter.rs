//! Selects the requests that a test lists, with the filters of a request fault.

use std::fmt;

use klamm_common::{EventId, NodeId, TopicPartition};
use klamm_sorted::SortedSet;
use klamm_wire::StrBytes;
use klamm_wire::request_topics::{TopicRef, any_topic_matches};
use klamm_world::fault::{RequestFaultOptions, RequestMatch, RequestOrigin};
use klamm_world::{ClientRequest, World};

use super::fetch_sessions::FetchSessions;
use super::topic_name;

/// The filters of a list of requests. A request must match all of them.
#[derive(Debug, Clone, Default)]
#[non_exhaustive]
pub struct RequestFilter {
    pub on: RequestMatch,
    /// The group and the transactional id.
    pub options: RequestFaultOptions,
    /// The trace event that ended the previous test. Earlier requests do not match.
    pub since: Option<EventId>,
}

impl RequestFilter {
    /// Rejects the filters that apply only to faults, or that no request can match.
    pub(super) fn validate(&self) -> Result<(), String> {
        let on = &self.on;
        if on.skip > 0 || on.count.is_some() || on.chance.is_some() {
            return Err(
                "nth, first, skip and chance apply only to faults; remove them to list requests".into()
            );
        }
        if matches!(on.from, Some(RequestOrigin::Nodes | RequestOrigin::Node(_))) {
            return Err("only the requests of clients can be listed; remove the filter for the sender".into());
        }
        self.options.validate(on.api)
    }

    fn matches(&self, broker: NodeId, sent: &ClientRequest, resources: &Resources) -> bool {
        let on = &self.on;
        on.api.is_none_or(|api| api == sent.api_key)
            && on.to.is_none_or(|to| to == broker)
            && on.connection.is_none_or(|connection| connection == sent.connection)
            && (on.client_id.is_none() || on.client_id == sent.client_id)
            && (!on.names_topics() || resources.matches(on))
            && self.options.matches(&sent.request)
    }
}

impl fmt::Display for RequestFilter {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}", self.on)?;
        if let Some(group) = &self.options.group {
            write!(f, " of group {group}")?;
        }
        if let Some(id) = &self.options.transactional_id {
            write!(f, " of transactional id {id}")?;
        }
        Ok(())
    }
}

/// The topics and partitions that a request is about.
#[derive(Debug, Default)]
pub(super) struct Resources {
    /// The topics that are named without a partition, as in a Metadata request.
    whole_topics: SortedSet<StrBytes>,
    pub(super) partitions: SortedSet<TopicPartition>,
}

impl Resources {
    /// Returns the names of all topics, sorted.
    pub(super) fn topics(&self) -> Vec<String> {
        let mut topics = self.whole_topics.clone();
        for partition in &self.partitions {
            topics.insert(partition.topic.clone());
        }
        topics.iter().map(ToString::to_string).collect()
    }

    fn matches(&self, on: &RequestMatch) -> bool {
        let is_topic = |name: &StrBytes| on.topic.as_ref().is_none_or(|topic| topic == name);
        let is_partition = |partition: &TopicPartition| {
            is_topic(&partition.topic) && on.partition.is_none_or(|index| index == partition.partition)
        };
        self.whole_topics.iter().any(is_topic) || self.partitions.iter().any(is_partition)
    }
}

/// A filter, with the state that it needs during a replay.
#[derive(Debug)]
pub(super) struct Selection {
    pub(super) filter: RequestFilter,
    pub(super) sessions: FetchSessions,
}

impl Selection {
    /// Observes a request, and returns its resources if it matches.
    pub(super) fn select(
        &mut self,
        world: &World,
        broker: NodeId,
        sent: &ClientRequest,
    ) -> Option<Resources> {
        let mut resources = Resources::default();
        any_topic_matches(&sent.request, &mut |topic, index| {
            let name = match topic {
                TopicRef::Name(name) => name.clone(),
                TopicRef::Id(id) => topic_name(world, &StrBytes::default(), id),
            };
            match index {
                Some(index) => resources.partitions.insert(TopicPartition::new(name, index)),
                None => resources.whole_topics.insert(name),
            };
            false
        });
        resources.partitions = self.sessions.observe_request(world, broker, sent, resources.partitions);
        let is_current = self.filter.since.is_none_or(|since| world.trace().recorded() >= since.0);
        (is_current && self.filter.matches(broker, sent, &resources)).then_some(resources)
    }
}
