//! The partitions of fetch sessions (KIP-227) and share sessions (KIP-932). An incremental request
//! names only the partitions that changed, but reads all partitions of its session.

use klamm_common::{ConnectionId, NodeId, TopicPartition};
use klamm_sorted::{SortedMap, SortedSet};
use klamm_wire::{Request, Response, StrBytes};

use super::partition_of;
use crate::{ClientRequest, Output, World};

#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
enum SessionKey {
    Fetch { broker: NodeId, id: i32 },
    Share { broker: NodeId, group: Option<StrBytes>, member: Option<StrBytes> },
}

/// A full Fetch request, whose response has the id of its new session.
#[derive(Debug)]
struct NewSession {
    broker: NodeId,
    partitions: SortedSet<TopicPartition>,
}

/// The sessions as the clients know them. A session that a broker has evicted remains here.
#[derive(Debug, Default)]
pub struct FetchSessions {
    sessions: SortedMap<SessionKey, SortedSet<TopicPartition>>,
    /// The requested sessions, by connection and correlation id.
    requested: SortedMap<(ConnectionId, i32), NewSession>,
}

impl FetchSessions {
    /// Updates a request's session. Returns the `named` partitions and those of the session.
    pub(super) fn observe_request(
        &mut self,
        world: &World,
        broker: NodeId,
        sent: &ClientRequest,
        mut named: SortedSet<TopicPartition>,
    ) -> SortedSet<TopicPartition> {
        let mut forgotten = Vec::new();
        let key = match &sent.request {
            Request::Fetch(request) if request.session_epoch == 0 => {
                let session = NewSession { broker, partitions: named.clone() };
                self.requested.insert((sent.connection, sent.correlation_id), session);
                return named;
            }
            Request::Fetch(request) if request.session_epoch > 0 => {
                for topic in &request.forgotten_topics_data {
                    for index in &topic.partitions {
                        forgotten.push(partition_of(world, &topic.topic, topic.topic_id, *index));
                    }
                }
                SessionKey::Fetch { broker, id: request.session_id }
            }
            Request::ShareFetch(request) => {
                for topic in &request.forgotten_topics_data {
                    for index in &topic.partitions {
                        forgotten.push(partition_of(world, &StrBytes::default(), topic.topic_id, *index));
                    }
                }
                let group = request.group_id.as_ref().map(|group| group.0.clone());
                let key = SessionKey::Share { broker, group, member: request.member_id.clone() };
                if request.share_session_epoch <= 0 {
                    self.sessions.remove(&key);
                }
                key
            }
            _ => return named,
        };
        named.append(&mut self.sessions.remove(&key).unwrap_or_default());
        named.retain(|partition| !forgotten.contains(partition));
        self.sessions.insert(key, named.clone());
        named
    }

    /// Adds the session that a response creates.
    pub fn observe_output(&mut self, output: &Output) {
        if let Output::Response { connection, correlation_id, response, .. }
        | Output::Damaged { connection, correlation_id, response, .. } = output
            && let Some(NewSession { broker, partitions }) =
                self.requested.remove(&(*connection, *correlation_id))
            && let Response::Fetch(response) = response
        {
            self.sessions.insert(SessionKey::Fetch { broker, id: response.session_id }, partitions);
        }
    }
}
