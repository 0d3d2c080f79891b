//! Counts requests as they arrive, so that the number of matches of any filter is known without a
//! replay.

use klamm_common::{EventId, NodeId};
use klamm_history::Host;
use klamm_sorted::SortedMap;
use klamm_wire::request_groups::any_group_matches;
use klamm_wire::request_transactions::any_transactional_id_matches;
use klamm_wire::{ApiKey, StrBytes};

use super::{FetchSessions, RequestFilter, Resources};
use crate::{ClientRequest, Input, Output, World};

/// All that a filter reads from a request, except for its topics. The names are copies, because a
/// slice would keep the request's records in memory.
#[derive(Debug, PartialEq, Eq, PartialOrd, Ord)]
struct RequestKey {
    api: ApiKey,
    broker: NodeId,
    client_id: Option<String>,
    groups: Vec<String>,
    transactional_ids: Vec<String>,
}

impl RequestKey {
    fn new(broker: NodeId, sent: &ClientRequest) -> Self {
        let (mut groups, mut transactional_ids) = (Vec::new(), Vec::new());
        any_group_matches(&sent.request, &mut |id| {
            groups.extend((!id.is_empty()).then(|| id.as_str().to_owned()));
            false
        });
        any_transactional_id_matches(&sent.request, &mut |id| {
            transactional_ids.extend((!id.is_empty()).then(|| id.as_str().to_owned()));
            false
        });
        let client_id = sent.client_id.as_deref().map(str::to_owned);
        Self { api: sent.api_key, broker, client_id, groups, transactional_ids }
    }

    fn matches(&self, RequestFilter { on, .. }: &RequestFilter) -> bool {
        on.api.is_none_or(|api| api == self.api)
            && on.to.is_none_or(|to| to == self.broker)
            && allows(on.client_id.as_ref(), self.client_id.as_slice())
            && allows(on.group.as_ref(), &self.groups)
            && allows(on.transactional_id.as_ref(), &self.transactional_ids)
    }
}

/// Returns `true` if a filter is not set, or matches one of the names.
fn allows(filter: Option<&StrBytes>, names: &[String]) -> bool {
    filter.is_none_or(|wanted| names.iter().any(|name| klamm_types::matches_glob(wanted, name)))
}

/// The number of requests that are about one topic.
#[derive(Debug, Default)]
struct TopicCounts {
    total: u64,
    /// The requests that name the topic without a partition. They match each of its partitions.
    whole_topic: u64,
    /// The other requests, by partition.
    partitions: SortedMap<i32, u64>,
}

/// The number of requests that have the same key.
#[derive(Debug, Default)]
struct KeyCounts {
    total: u64,
    topics: SortedMap<String, TopicCounts>,
}

impl KeyCounts {
    fn add(&mut self, resources: &Resources) {
        self.total += 1;
        for topic in &resources.whole_topics {
            let counts = self.topics.entry(topic.as_str().to_owned()).or_default();
            counts.total += 1;
            counts.whole_topic += 1;
        }
        let mut partitions = resources.partitions.iter().peekable();
        while let Some(topic) = partitions.peek().map(|&first| &first.topic) {
            let is_counted = resources.whole_topics.contains(topic);
            let counts = self.topics.entry(topic.as_str().to_owned()).or_default();
            let increment = u64::from(!is_counted);
            counts.total += increment;
            while let Some(partition) = partitions.next_if(|next| next.topic == *topic) {
                *counts.partitions.entry(partition.partition).or_default() += increment;
            }
        }
    }

    fn count(&self, filter: &RequestFilter) -> u64 {
        let Some(topic) = &filter.on.topic else { return self.total };
        let Some(counts) = self.topics.get(topic.as_str()) else { return 0 };
        match filter.on.partition {
            Some(index) => counts.whole_topic + counts.partitions.get(&index).copied().unwrap_or(0),
            None => counts.total,
        }
    }
}

/// The requests of one test.
#[derive(Debug)]
struct TestCounts {
    /// The trace event that ended the previous test.
    since: EventId,
    by_key: SortedMap<RequestKey, KeyCounts>,
}

/// The number of requests that external clients have sent. Its size depends on the number of
/// clients, groups and partitions, but not on the number of requests.
#[derive(Debug)]
pub struct RequestCounts {
    sessions: FetchSessions,
    /// The request that the world is handling.
    arriving: Option<ClientRequest>,
    is_test_ending: bool,
    current_test: TestCounts,
    earlier_tests: Vec<TestCounts>,
}

impl Default for RequestCounts {
    fn default() -> Self {
        Self {
            sessions: FetchSessions::default(),
            arriving: None,
            is_test_ending: false,
            current_test: TestCounts { since: EventId(0), by_key: SortedMap::new() },
            earlier_tests: Vec::new(),
        }
    }
}

impl RequestCounts {
    /// Observes an input before the world handles it.
    pub fn input(&mut self, input: &Input) {
        match input {
            Input::Request(sent) => self.arriving = Some(sent.clone()),
            Input::TestEnded => self.is_test_ending = true,
            _ => {}
        }
    }

    /// Observes the state and the outputs after that input. A request is counted only now, because
    /// a list resolves its topic ids in this state too.
    pub fn handled(&mut self, world: &World, outputs: &[Output]) {
        if let Some(sent) = self.arriving.take()
            && let Some(connection) = world.history().connection(sent.connection)
            && connection.identity.host != Host::InProcess
        {
            let broker = connection.broker;
            let resources = Resources::of(world, broker, &sent, &mut self.sessions);
            self.current_test.by_key.entry(RequestKey::new(broker, &sent)).or_default().add(&resources);
        }
        for output in outputs {
            self.sessions.observe_output(output);
        }
        if std::mem::take(&mut self.is_test_ending) {
            let next = TestCounts { since: EventId(world.trace().recorded()), by_key: SortedMap::new() };
            self.earlier_tests.push(std::mem::replace(&mut self.current_test, next));
        }
    }

    /// Returns the number of requests that match a [valid](RequestFilter::validate) filter.
    pub fn count(&self, filter: &RequestFilter) -> u64 {
        let mut count = 0;
        for test in std::iter::once(&self.current_test).chain(self.earlier_tests.iter().rev()) {
            if filter.since.is_some_and(|since| test.since < since) {
                break;
            }
            for (key, counts) in &test.by_key {
                if key.matches(filter) {
                    count += counts.count(filter);
                }
            }
        }
        count
    }
}
