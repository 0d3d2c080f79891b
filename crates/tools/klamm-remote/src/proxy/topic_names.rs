//! Resolves the topic ids that newer clients send to topic names.

use klamm_net::client::ClientSecurityConfig;
use klamm_sorted::SortedMap;
use klamm_wire::request_topics::{TopicRef, any_topic_matches};
use klamm_wire::{Request, StrBytes, Uuid};
use parking_lot::Mutex;

use crate::proxy::upstream;

/// A cache of topic names by id. An id is never reused for another topic.
#[derive(Debug, Default)]
pub(crate) struct TopicNames(Mutex<SortedMap<Uuid, StrBytes>>);

impl TopicNames {
    /// Returns the name and id of each topic that a request refers to by id. Unknown ids are looked
    /// up on `broker`.
    pub(crate) async fn resolve(
        &self,
        request: &Request,
        broker: &str,
        security: &ClientSecurityConfig,
    ) -> SortedMap<StrBytes, Uuid> {
        let mut ids = Vec::new();
        any_topic_matches(request, &mut |topic, _| {
            if let TopicRef::Id(id) = topic {
                ids.push(id);
            }
            false
        });
        let unknown: Vec<_> = {
            let names = self.0.lock();
            ids.iter().filter(|id| !names.contains_key(id)).copied().collect()
        };
        if !unknown.is_empty() {
            match upstream::topic_names(broker, security, &unknown).await {
                Ok(found) => self.0.lock().extend(found),
                Err(error) => {
                    tracing::warn!(
                        "cannot resolve topic ids at {broker}, so faults that filter by topic may \
                         miss requests: {error}"
                    );
                }
            }
        }
        let names = self.0.lock();
        ids.into_iter().filter_map(|id| Some((names.get(&id)?.clone(), id))).collect()
    }
}
