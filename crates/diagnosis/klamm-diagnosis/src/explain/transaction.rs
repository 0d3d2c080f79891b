//! Explains why a transaction cannot start or end, and so holds back the last stable offset.

use std::time::Duration;

use klamm_broker::{Broker, LeaderReasons, TRANSACTION_STATE_TOPIC, TransactionView};
use klamm_common::state::TransactionState;
use klamm_common::trace::phrases::{List, seconds};
use klamm_common::{EventKind, NodeId, TopicPartition, TraceKind, TransactionEvent, WallTime};
use klamm_sorted::SortedSet;
use klamm_wire::{ApiKey, StrBytes};

use super::clients::ClientRequests;
use super::coordinator::{Coordinated, Coordinator};
use super::routes::Route;
use super::{Explainer, Fact, ago, as_ms};

/// The requests that every transactional producer sends to its coordinator.
const PRODUCER_APIS: [ApiKey; 2] = [ApiKey::InitProducerId, ApiKey::EndTxn];

impl Explainer<'_> {
    pub(super) fn transaction(&mut self, id: &StrBytes) -> Option<()> {
        let requests = ClientRequests {
            apis: &PRODUCER_APIS,
            discovery: &[ApiKey::FindCoordinator],
            partition: None,
            group: None,
            transactional_id: Some(id),
        };
        if let Some(coordinator) = self.explain_transaction_coordinator(id, Some(requests)) {
            if let Some(view) = self.transaction_view(coordinator.broker, id) {
                self.add(format!(
                    "Transaction {id} is in state {} at its coordinator (broker {}).",
                    view.state, coordinator.broker
                ));
                self.explain_end(&coordinator, &view);
            } else {
                // A new transactional id needs a producer id.
                self.explain_controller_route(coordinator.broker, ApiKey::AllocateProducerIds, None);
            }
            self.explain_client_delays(coordinator.broker, "its coordinator", requests);
        } else if let Some(view) =
            self.world.running_brokers().find_map(|(broker, _)| self.transaction_view(broker, id))
        {
            self.explain_markers(None, &view);
        }
        (!self.reasons.is_empty()).then_some(())
    }

    /// Names the clients that have used a transactional id, if there are several.
    pub(super) fn explain_shared_id(&mut self, id: &StrBytes) {
        let connections = self.world.history().connections().map(|(_, connection)| connection);
        let users = connections.filter(|connection| connection.transactional_id.as_ref() == Some(id));
        let clients = SortedSet::from_iter(users.map(|connection| &connection.identity.client_id));
        if clients.len() > 1 {
            let clients = Vec::from_iter(clients);
            self.add(format!("Clients {} have used the same transactional.id, {id}.", List(&clients)));
        }
    }

    fn transaction_view(&self, coordinator: NodeId, id: &StrBytes) -> Option<TransactionView> {
        self.world.broker(coordinator)?.transactions().remove(id)
    }

    pub(super) fn explain_transaction_coordinator(
        &mut self,
        id: &str,
        clients: Option<ClientRequests<'_>>,
    ) -> Option<Coordinator> {
        let subject = format!("Transactional id {id}");
        self.explain_coordinator(Coordinated {
            topic: TRANSACTION_STATE_TOPIC,
            id,
            subject: &subject,
            writes: "start or end a transaction",
            clients,
        })
    }

    /// Explains which transaction holds back the last stable offset.
    pub(super) fn open_transaction(&mut self, at: &TopicPartition, facts: &LeaderReasons) {
        let first = facts.last_stable_offset;
        let Some(producer) = facts.open_transaction else {
            self.add(format!("The transaction that started at offset {first} has ended, but its marker is not below the high watermark yet."));
            self.high_watermark(at);
            return;
        };
        self.explain_open_transaction(at, producer, first, "The last stable offset");
    }

    /// Explains when a producer's transaction ends, which starts at offset `first` and holds back
    /// `subject`.
    pub(super) fn explain_open_transaction(
        &mut self,
        at: &TopicPartition,
        producer: i64,
        first: i64,
        subject: &str,
    ) {
        let mut transactions = Vec::new();
        for (node, broker) in self.world.running_brokers() {
            let own = broker.transactions().into_iter().filter(|(_, view)| view.producer_id == producer);
            transactions.extend(own.map(|(id, view)| (node, id, view)));
        }
        // A former coordinator has an outdated state.
        let Some((node, id, view)) = transactions.into_iter().max_by_key(|(.., view)| view.coordinator_epoch)
        else {
            return self.explain_unknown_transaction(at, producer, first);
        };
        if !view.partitions.contains(at) && view.pending.is_none() && self.is_coordinator(node, &id) {
            self.add_fact(Fact::Permanent, format!(
                "{subject} is held back by a hanging transaction, which the producer of {id} started at offset \
                 {first} of {at}. Its coordinator does not list that partition, so no timeout applies to it."
            ));
            return self.advise_abort(at, first);
        }
        let latest_change = self.last(EventKind::TransactionState, |event| {
            matches!(&event.kind, TraceKind::Transaction(TransactionEvent::TransactionState { transactional_id, .. }) if *transactional_id == id)
        });
        self.add_with_event(
            format!(
                "{subject} is held back by transaction {id}, which started {} and is in state {}.",
                ago(self.age(node, &view)),
                view.state
            ),
            latest_change,
        );
        // A draft does not count the consumer's block as one of the coordinator.
        let mut coordinator = None;
        let obstacles = self.draft(|draft| coordinator = draft.explain_transaction_coordinator(&id, None));
        self.reasons.extend(obstacles);
        if let Some(coordinator) = coordinator {
            let view = self.transaction_view(coordinator.broker, &id).unwrap_or(view);
            self.explain_end(&coordinator, &view);
        } else {
            self.explain_markers(None, &view);
        }
    }

    fn is_coordinator(&self, broker: NodeId, id: &StrBytes) -> bool {
        let mut coordinator = None;
        self.draft(|draft| coordinator = draft.explain_transaction_coordinator(id, None));
        coordinator.is_some_and(|coordinator| coordinator.broker == broker)
    }

    fn advise_abort(&mut self, at: &TopicPartition, first: i64) {
        self.add(format!(
            "To abort it, use the step `abort-transaction {at}`, or `kafka-transactions.sh abort --topic {} \
             --partition {} --start-offset {first}`.",
            at.topic, at.partition
        ));
    }

    fn explain_unknown_transaction(&mut self, at: &TopicPartition, producer: i64, first: i64) {
        let topic =
            self.world.last_known_metadata().and_then(|image| image.topics.by_name(TRANSACTION_STATE_TOPIC));
        let partitions = topic
            .into_iter()
            .flat_map(|topic| topic.iter())
            .map(|(index, _)| TopicPartition::new(TRANSACTION_STATE_TOPIC, index));
        let subject = format!(
            "Producer {producer} started a transaction at offset {first} that no running coordinator knows about."
        );
        for own in partitions {
            let Some(leader) = self.serving_leader(&own) else {
                self.add(subject);
                self.leader_state(&own, "Its coordinator may be unavailable");
                return;
            };
            let broker = self.world.broker(leader);
            if broker.is_some_and(|broker| !broker.has_loaded_transactions(own.partition)) {
                self.add(format!("{subject} Broker {leader} is still loading {own}, which may have it."));
                return self.name_node_faults(leader);
            }
        }
        self.add_fact(Fact::Permanent, format!("{subject} It is a hanging transaction."));
        self.advise_abort(at, first);
    }

    fn age(&self, coordinator: NodeId, view: &TransactionView) -> Duration {
        let now = self.world.wall_clock(coordinator).map_or(0, WallTime::millis);
        Duration::from_millis((now - view.start_ms).max(0).unsigned_abs())
    }

    /// Explains when an open transaction times out, and what keeps its markers from being written.
    fn explain_end(&mut self, Coordinator { broker, .. }: &Coordinator, view: &TransactionView) {
        if view.state == TransactionState::Ongoing && !self.explain_freeze("It does not time out") {
            let limit = Duration::from_millis(view.timeout_ms.max(0).unsigned_abs().into());
            let after = limit.saturating_sub(self.age(*broker, view));
            let interval =
                self.world.broker(*broker).map(Broker::transaction_check_interval).unwrap_or_default();
            self.add_fact(Fact::TransactionTimesOut { in_ms: as_ms(after) }, format!(
                "Unless the producer commits or aborts it, it exceeds transaction.timeout.ms ({}) in {}. The \
                 coordinator (broker {broker}) checks every {} for such transactions, to abort them.",
                seconds(limit),
                seconds(after),
                seconds(interval)
            ));
        }
        self.explain_markers(Some(*broker), view);
    }

    /// Explains the first partition of a transaction that cannot get its marker.
    fn explain_markers(&mut self, coordinator: Option<NodeId>, view: &TransactionView) {
        for at in &view.partitions {
            let obstacles = self.draft(|draft| draft.explain_marker(coordinator, at));
            if obstacles.iter().any(|reason| reason.fact.as_ref().is_some_and(Fact::is_trouble)) {
                self.reasons.extend(obstacles);
                return;
            }
        }
    }

    /// Explains what keeps a coordinator from writing a transaction marker to a partition.
    fn explain_marker(&mut self, coordinator: Option<NodeId>, at: &TopicPartition) {
        if let Some(Some((leader, facts))) =
            self.leader_state(at, &format!("The transaction's marker cannot be written to {at}"))
        {
            let route = Route {
                api: ApiKey::WriteTxnMarkers,
                from: coordinator.unwrap_or(leader),
                to: leader,
                partition: Some(at),
            };
            let obstacles = self.draft(|draft| draft.explain_route(route));
            if self.adds_cause(&obstacles) {
                self.add(format!("The coordinator's WriteTxnMarkers requests to broker {leader}, which leads {at}, are delayed or fail."));
                self.reasons.extend(obstacles);
            }
            if facts.produce_error.is_some() {
                self.add_block(format!("The transaction's marker cannot be written to {at}, because its ISR is smaller than min.insync.replicas ({}).", facts.min_isr), None);
                self.explain_missing_replicas(at, leader, &facts);
            } else {
                self.explain_next_write(at, leader, &facts, &format!("The transaction's marker in {at}"));
            }
        }
    }
}
