//! Tracks fetch sessions (KIP-227). An incremental fetch lists only the changes, but applies to
//! every partition in its session.

use klamm_common::NodeId;
use klamm_sorted::{SortedMap, SortedSet};
use klamm_wire::messages::fetch_request::{FetchPartition, FetchTopic};
use klamm_wire::messages::{FetchRequest, TopicName};
use klamm_wire::{StrBytes, Uuid};
use parking_lot::Mutex;

/// Number of sessions tracked, which matches a broker's
/// `max.incremental.fetch.session.cache.slots`.
const SLOTS: usize = 1000;

/// The clients' fetch sessions, by broker and session id.
#[derive(Debug, Default)]
pub(crate) struct FetchSessions(Mutex<State>);

#[derive(Debug, Default)]
struct State {
    sessions: SortedMap<(NodeId, i32), Session>,
    /// A logical clock for LRU eviction.
    clock: u64,
}

#[derive(Debug, Clone, Default)]
struct Session {
    last_used: u64,
    /// Keyed by topic name, or by topic id in newer versions.
    topics: SortedMap<(StrBytes, Uuid), SortedSet<i32>>,
}

impl Session {
    fn update(&mut self, fetch: &FetchRequest) {
        for topic in &fetch.topics {
            let partitions = self.topics.entry((topic.topic.0.clone(), topic.topic_id)).or_default();
            partitions.extend(topic.partitions.iter().map(|partition| partition.partition));
        }
        for forgotten in &fetch.forgotten_topics_data {
            if let Some(partitions) = self.topics.get_mut(&(forgotten.topic.0.clone(), forgotten.topic_id)) {
                partitions.retain(|partition| !forgotten.partitions.contains(partition));
            }
        }
    }
}

impl FetchSessions {
    /// Records a fetch and the session id from its response, which is 0 for no session.
    pub(crate) fn on_response(&self, broker: NodeId, fetch: &FetchRequest, session: i32) {
        let mut state = self.0.lock();
        state.clock += 1;
        let used = state.clock;
        let is_incremental = fetch.session_epoch > 0 && session == fetch.session_id;
        if !is_incremental {
            state.sessions.remove(&(broker, fetch.session_id));
        }
        if session == 0 || fetch.session_epoch < 0 {
            return;
        }
        let known = state.sessions.entry((broker, session)).or_default();
        known.last_used = used;
        known.update(fetch);
        if state.sessions.len() > SLOTS
            && let Some(oldest) =
                state.sessions.iter().min_by_key(|(_, session)| session.last_used).map(|(id, _)| *id)
        {
            state.sessions.remove(&oldest);
        }
    }

    /// Expands an incremental fetch to list every partition in its session.
    pub(crate) fn expand(&self, broker: NodeId, fetch: &FetchRequest) -> FetchRequest {
        let mut full = fetch.clone();
        if fetch.session_id == 0 || fetch.session_epoch <= 0 {
            return full;
        }
        if let Some(mut session) = self.0.lock().sessions.get(&(broker, fetch.session_id)).cloned() {
            session.update(fetch);
            let partition = |partition: &i32| FetchPartition::default().with_partition(*partition);
            full.topics.extend(session.topics.iter().map(|((name, id), partitions)| {
                FetchTopic::default()
                    .with_topic(TopicName(name.clone()))
                    .with_topic_id(*id)
                    .with_partitions(partitions.iter().map(partition).collect())
            }));
        }
        full
    }
}

#[cfg(test)]
mod tests {
    use klamm_wire::messages::fetch_request::ForgottenTopic;

    use super::*;

    fn fetch(session: i32, epoch: i32, partitions: &[i32]) -> FetchRequest {
        let partition = |partition: &i32| FetchPartition::default().with_partition(*partition);
        let topic = FetchTopic::default()
            .with_topic(TopicName("t".to_owned().into()))
            .with_partitions(partitions.iter().map(partition).collect());
        let topics = if partitions.is_empty() { Vec::new() } else { vec![topic] };
        FetchRequest::default().with_session_id(session).with_session_epoch(epoch).with_topics(topics)
    }

    fn partitions_of(sessions: &FetchSessions, fetch: &FetchRequest) -> SortedSet<i32> {
        let full = sessions.expand(NodeId(1), fetch);
        full.topics.iter().flat_map(|topic| &topic.partitions).map(|partition| partition.partition).collect()
    }

    #[test]
    fn incremental_fetch_expands_to_its_whole_session() {
        let sessions = FetchSessions::default();
        sessions.on_response(NodeId(1), &fetch(0, 0, &[0, 1]), 77);
        assert_eq!(partitions_of(&sessions, &fetch(77, 1, &[])), [0, 1].into());
        assert_eq!(partitions_of(&sessions, &fetch(78, 1, &[])), [].into());
        let forgotten =
            ForgottenTopic::default().with_topic(TopicName("t".to_owned().into())).with_partitions(vec![0]);
        sessions.on_response(NodeId(1), &fetch(77, 1, &[2]).with_forgotten_topics_data(vec![forgotten]), 77);
        assert_eq!(partitions_of(&sessions, &fetch(77, 2, &[])), [1, 2].into());
        // A full fetch replaces the session with a new one.
        sessions.on_response(NodeId(1), &fetch(77, 0, &[5]), 79);
        assert_eq!(partitions_of(&sessions, &fetch(77, 3, &[])), [].into());
        assert_eq!(partitions_of(&sessions, &fetch(79, 1, &[])), [5].into());
    }

    #[test]
    fn least_recently_used_session_is_evicted() {
        let sessions = FetchSessions::default();
        for session in 1..=1001 {
            sessions.on_response(NodeId(1), &fetch(0, 0, &[0]), session);
            sessions.on_response(NodeId(1), &fetch(1, 1, &[]), 1);
        }
        assert_eq!(partitions_of(&sessions, &fetch(1, 2, &[])), [0].into());
        assert_eq!(partitions_of(&sessions, &fetch(2, 1, &[])), [].into());
    }
}
