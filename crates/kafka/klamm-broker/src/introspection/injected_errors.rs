//! The parts of an injected error that depend on a broker's state.

use klamm_common::TopicPartition;
use klamm_wire::messages::{FetchRequest, ResponseKind, ShareFetchRequest, TopicName};
use klamm_wire::messages::{fetch_request, share_fetch_request};
use klamm_wire::resource_error::{ResourceError, Scope};
use klamm_wire::{ErrorCode, Request, Response, Uuid};

use crate::broker::Broker;
use crate::replication::metrics::is_unexpected_append_error;
use crate::replication::partition::fetch::TopicRef;

impl Broker {
    /// Returns an incremental Fetch or ShareFetch request with all partitions of its session, or
    /// `None` for any other request. With `is_uncorrected`, only a Fetch request gets them,
    /// including those that it removes from the session.
    pub fn with_session_partitions(&self, request: &Request, is_uncorrected: bool) -> Option<Request> {
        match request {
            Request::Fetch(fetch) if fetch.session_epoch > 0 => self.expand_fetch(fetch, is_uncorrected),
            Request::ShareFetch(fetch) if fetch.share_session_epoch > 0 && !is_uncorrected => {
                self.expand_share_fetch(fetch)
            }
            _ => None,
        }
    }

    fn expand_fetch(&self, request: &FetchRequest, keeps_forgotten: bool) -> Option<Request> {
        use fetch_request::{FetchPartition, FetchTopic};
        let mut expanded = request.clone();
        for (_, cached) in self.components.replica_manager.sessions.get(request.session_id)?.iter() {
            let index = cached.target.partition;
            let (name, id) = match &cached.target.topic {
                TopicRef::Name(name) => (TopicName(name.clone()), Uuid::nil()),
                TopicRef::Id(id) => (TopicName::default(), *id),
            };
            let is_forgotten = request.forgotten_topics_data.iter().any(|topic| {
                let is_topic = if id.is_nil() { topic.topic == name } else { topic.topic_id == id };
                is_topic && topic.partitions.contains(&index)
            });
            if keeps_forgotten || !is_forgotten {
                let topic = FetchTopic::default().with_topic(name).with_topic_id(id);
                expanded
                    .topics
                    .push(topic.with_partitions(vec![FetchPartition::default().with_partition(index)]));
            }
        }
        Some(expanded.into())
    }

    fn expand_share_fetch(&self, request: &ShareFetchRequest) -> Option<Request> {
        use share_fetch_request::{FetchPartition, FetchTopic};
        let key = (request.group_id.clone()?.0, request.member_id.clone()?);
        let mut expanded = request.clone();
        for (id, index) in self.components.share.session_partitions(&key) {
            let mut forgotten = request.forgotten_topics_data.iter();
            if !forgotten.any(|topic| topic.topic_id == id && topic.partitions.contains(&index)) {
                let partition = FetchPartition::default().with_partition_index(index);
                expanded
                    .topics
                    .push(FetchTopic::default().with_topic_id(id).with_partitions(vec![partition]));
            }
        }
        Some(expanded.into())
    }

    /// Treats these partitions as unauthorized in the next request, if it reads records.
    pub fn deny_next_reads(&mut self, scopes: Vec<Scope>) {
        self.components.services.denied_reads = scopes;
    }

    /// Counts the writes that an injected error rejects in the metrics, and adds the log start
    /// offsets that the real error has.
    pub fn record_injected_error(&mut self, error: &ResourceError, response: Option<&mut Response>) {
        let (Request::Produce(request), code) = (error.part(), error.code()) else { return };
        let precedes_append = matches!(
            code,
            ErrorCode::TopicAuthorizationFailed
                | ErrorCode::TransactionalIdAuthorizationFailed
                | ErrorCode::InvalidRequiredAcks
                | ErrorCode::UnknownTopicOrPartition
                | ErrorCode::UnknownTopicId
        );
        if precedes_append {
            return;
        }
        let mut results = &mut [][..];
        if let Some(Response::Other(kind)) = response
            && let ResponseKind::Produce(produce) = &mut **kind
        {
            results = &mut produce.responses[..];
        }
        let replicas = &mut self.components.replica_manager.replicas;
        for topic in &request.topic_data {
            for data in &topic.partition_data {
                let by_name =
                    || replicas.slot_by_name(&TopicPartition::new(topic.name.0.clone(), data.index));
                let slot = replicas.slot_by_id(topic.topic_id, data.index).or_else(by_name);
                let Some(replica) = slot.and_then(|slot| replicas.get_mut(slot)) else { continue };
                replica.metrics.record_append(data.records.as_ref().map_or(0, bytes::Bytes::len), Err(code));
                let of_topic =
                    results.iter_mut().filter(|it| it.name == topic.name && it.topic_id == topic.topic_id);
                for result in of_topic.flat_map(|topic| &mut topic.partition_responses) {
                    if result.index == data.index && is_unexpected_append_error(code) {
                        result.log_start_offset = replica.log.log_start_offset();
                    }
                }
            }
        }
    }
}
