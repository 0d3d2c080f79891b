//! Tracks fetch sessions (KIP-227). An incremental fetch lists only the changes, but applies to
//! every partition in its session.

use std::collections::{BTreeMap, BTreeSet};

use klamm_node::NodeId;
use klamm_wire::messages::fetch_request::{FetchPartition, FetchTopic};
use klamm_wire::messages::{FetchRequest, TopicName};
use klamm_wire::{StrBytes, Uuid};
use parking_lot::Mutex;

/// Number of sessions tracked, which matches a broker's
/// `max.incremental.fetch.session.cache.slots`.
const SLOTS: usize = 1000;

/// The clients' fetch sessions, by broker and session id.
#[derive(Debug, Default)]
pub(crate) struct Sessions(Mutex<All>);

#[derive(Debug, Default)]
struct All {
    sessions: BTreeMap<(NodeId, i32), Session>,
    /// A logical clock for LRU eviction.
    clock: u64,
}

#[derive(Debug, Default)]
struct Session {
    used: u64,
    /// Keyed by topic name, or by topic id in newer versions.
    topics: BTreeMap<(StrBytes, Uuid), BTreeSet<i32>>,
}

impl Session {
    fn update(&mut self, fetch: &FetchRequest) {
        for topic in &fetch.topics {
            let partitions = self.topics.entry((topic.topic.0.clone(), topic.topic_id)).or_default();
            partitions.extend(topic.partitions.iter().map(|partition| partition.partition));
        }
        for gone in &fetch.forgotten_topics_data {
            if let Some(partitions) = self.topics.get_mut(&(gone.topic.0.clone(), gone.topic_id)) {
                partitions.retain(|partition| !gone.partitions.contains(partition));
            }
        }
    }
}

impl Sessions {
    /// Records a fetch and the session id from its response, which is 0 for no session.
    pub(crate) fn answered(&self, broker: NodeId, fetch: &FetchRequest, session: i32) {
        let mut all = self.0.lock();
        all.clock += 1;
        let used = all.clock;
        let goes_on = fetch.session_epoch > 0 && session == fetch.session_id;
        if !goes_on {
            all.sessions.remove(&(broker, fetch.session_id));
        }
        if session == 0 || fetch.session_epoch < 0 {
            return;
        }
        let known = all.sessions.entry((broker, session)).or_default();
        known.used = used;
        known.update(fetch);
        if all.sessions.len() > SLOTS
            && let Some(oldest) =
                all.sessions.iter().min_by_key(|(_, session)| session.used).map(|(id, _)| *id)
        {
            all.sessions.remove(&oldest);
        }
    }

    /// Expands an incremental fetch to list every partition in its session.
    pub(crate) fn whole(&self, broker: NodeId, fetch: &FetchRequest) -> FetchRequest {
        let mut whole = fetch.clone();
        if fetch.session_id == 0 || fetch.session_epoch <= 0 {
            return whole;
        }
        if let Some(session) = self.0.lock().sessions.get(&(broker, fetch.session_id)) {
            let partition = |partition: &i32| FetchPartition::default().with_partition(*partition);
            whole.topics.extend(session.topics.iter().map(|((name, id), partitions)| {
                FetchTopic::default()
                    .with_topic(TopicName(name.clone()))
                    .with_topic_id(*id)
                    .with_partitions(partitions.iter().map(partition).collect())
            }));
        }
        whole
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

    fn about(sessions: &Sessions, fetch: &FetchRequest) -> BTreeSet<i32> {
        let whole = sessions.whole(NodeId(1), fetch);
        whole.topics.iter().flat_map(|topic| &topic.partitions).map(|partition| partition.partition).collect()
    }

    #[test]
    fn an_incremental_fetch_is_about_its_whole_session() {
        let sessions = Sessions::default();
        sessions.answered(NodeId(1), &fetch(0, 0, &[0, 1]), 77);
        assert_eq!(about(&sessions, &fetch(77, 1, &[])), [0, 1].into());
        assert_eq!(about(&sessions, &fetch(78, 1, &[])), [].into());
        let gone =
            ForgottenTopic::default().with_topic(TopicName("t".to_owned().into())).with_partitions(vec![0]);
        sessions.answered(NodeId(1), &fetch(77, 1, &[2]).with_forgotten_topics_data(vec![gone]), 77);
        assert_eq!(about(&sessions, &fetch(77, 2, &[])), [1, 2].into());
        // A full fetch replaces the session with a new one.
        sessions.answered(NodeId(1), &fetch(77, 0, &[5]), 79);
        assert_eq!(about(&sessions, &fetch(77, 3, &[])), [].into());
        assert_eq!(about(&sessions, &fetch(79, 1, &[])), [5].into());
    }

    #[test]
    fn the_session_that_was_used_least_recently_is_forgotten() {
        let sessions = Sessions::default();
        for session in 1..=1001 {
            sessions.answered(NodeId(1), &fetch(0, 0, &[0]), session);
            sessions.answered(NodeId(1), &fetch(1, 1, &[]), 1);
        }
        assert_eq!(about(&sessions, &fetch(1, 2, &[])), [0].into());
        assert_eq!(about(&sessions, &fetch(2, 1, &[])), [].into());
    }
}
