//! Explains why a transaction cannot start or end, and so holds back the last stable offset.

use std::time::Duration;

use klamm_broker::{Broker, LeaderReasons, TRANSACTION_STATE_TOPIC, TransactionView};
use klamm_common::state::TransactionState;
use klamm_common::trace::cause::TransactionCause;
use klamm_common::trace::phrases::{List, seconds};
use klamm_common::{EventKind, NodeId, TopicPartition, TraceEvent, TraceKind, TransactionEvent, WallTime};
use klamm_sorted::SortedSet;
use klamm_wire::{ApiKey, StrBytes};

use super::clients::ClientRequests;
use super::coordinator::{Coordinated, Coordinator};
use super::fencing::Session;
use super::fetch::replica_fetch;
use super::obstacles::{Impact, worst};
use super::recovery::{Needs, Replicas};
use super::routes::Route;
use super::{Explainer, Fact, ago};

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
            match self.transaction_view(coordinator.broker, id) {
                Some(view) => {
                    self.add(format!(
                        "Transaction {id} is in state {} at its coordinator (broker {}).",
                        view.state, coordinator.broker
                    ));
                    self.explain_end(&coordinator, &view);
                }
                None => self.explain_producer_ids(coordinator.broker),
            }
            self.explain_client_delays(coordinator.broker, "its coordinator", requests);
            let needs = Needs { replicas: Replicas::MinIsr, clients: Some(requests) };
            self.explain_recovery(&coordinator.partition, needs);
        } else if let Some(view) =
            self.world.running_brokers().find_map(|(broker, _)| self.transaction_view(broker, id))
        {
            self.explain_markers(None, &view);
        } else if self.has_trouble() {
            self.explain_hidden_markers();
        }
        (!self.reasons.is_empty()).then_some(())
    }

    /// Describes the latest change that has ended a producer's epoch against its will.
    pub(super) fn explain_epoch_bump(&mut self, id: &StrBytes) {
        let is_bump = |event: &TraceEvent| {
            let TraceKind::Transaction(TransactionEvent::TransactionState {
                transactional_id, cause, ..
            }) = &event.kind
            else {
                return false;
            };
            let cause = *cause;
            transactional_id == id
                && matches!(cause, TransactionCause::TimedOut | TransactionCause::FencedByNewProducer)
        };
        self.add_event(self.last(EventKind::TransactionState, is_bump));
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

    /// Explains why a broker cannot give a new producer an id. Adds nothing if it can.
    pub(super) fn explain_producer_ids(&mut self, id: NodeId) {
        let lacks_ids = self.world.broker(id).is_some_and(klamm_broker::Broker::lacks_producer_ids);
        if lacks_ids && !self.reaches_controller(id, ApiKey::AllocateProducerIds, None) {
            self.add(format!(
                "Broker {id} needs the controller to give a new idempotent or transactional producer an id."
            ));
            self.explain_controller_route(id, ApiKey::AllocateProducerIds, None);
        }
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
                 {first} of {at}. Its coordinator does not list that partition, so no timeout will end it."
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
        // The block of the consumer is no reason to look for hidden causes at the coordinator.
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
        let mut partitions = topic
            .into_iter()
            .flat_map(|topic| topic.iter())
            .map(|(index, _)| TopicPartition::new(TRANSACTION_STATE_TOPIC, index));
        let subject = format!(
            "Producer {producer} started a transaction at offset {first} that no running coordinator knows about."
        );
        let Some(unavailable) = partitions.find(|own| self.serving_leader(own).is_none()) else {
            self.add_fact(
                Fact::MayBePermanent,
                format!("{subject} Unless its coordinator is still loading it, it is a hanging transaction."),
            );
            return self.advise_abort(at, first);
        };
        self.add(subject);
        self.leader_state(&unavailable, "Its coordinator may be unavailable");
        self.explain_recovery(&unavailable, Needs { replicas: Replicas::MinIsr, clients: None });
        let replicas =
            self.world.last_known_partition(&unavailable).map(|status| status.replicas).unwrap_or_default();
        if replicas.iter().all(|id| self.may_have_lost_data(*id)) {
            self.add_fact(
                Fact::MayBePermanent,
                format!("If {unavailable} has lost the transaction's records, it is a hanging transaction."),
            );
        }
        self.explain_hidden_markers();
    }

    /// Names what would keep an unavailable coordinator from ending a transaction. Only the leaders
    /// of the partitions show that it is open.
    fn explain_hidden_markers(&mut self) {
        let is_known = |producer: i64| {
            self.world
                .running_brokers()
                .any(|(_, broker)| broker.transactions().values().any(|view| view.producer_id == producer))
        };
        for (id, broker) in self.world.running_brokers() {
            for (at, view) in broker.partitions() {
                let is_open = view.last_stable_offset < view.log_end
                    && self
                        .leader_reasons(&at, id)
                        .and_then(|facts| facts.open_transaction)
                        .is_none_or(|producer| !is_known(producer));
                if !is_open {
                    continue;
                }
                let obstacles = self.draft(|draft| draft.explain_marker(None, &at));
                if self.adds_cause(&obstacles) {
                    self.add(format!("{at} has an open transaction, which may belong to this coordinator."));
                    return self.reasons.extend(obstacles);
                }
            }
        }
    }

    fn age(&self, coordinator: NodeId, view: &TransactionView) -> Duration {
        let now = self.world.wall_clock(coordinator).map_or(0, WallTime::millis);
        Duration::from_millis((now - view.start_ms).max(0).unsigned_abs())
    }

    /// Explains when an open transaction times out, and what keeps its markers from being written.
    fn explain_end(&mut self, Coordinator { broker, partition }: &Coordinator, view: &TransactionView) {
        if view.state == TransactionState::Ongoing && !self.explain_freeze("It does not time out") {
            let limit = Duration::from_millis(view.timeout_ms.max(0).unsigned_abs().into());
            let after = limit.saturating_sub(self.age(*broker, view));
            let can_write = self.writes_promptly(partition, *broker);
            let timeout = seconds(limit);
            let interval =
                self.world.broker(*broker).map(Broker::transaction_check_interval).unwrap_or_default();
            if can_write && self.leads_for(partition, *broker) > after + interval && view.pending.is_none() {
                self.add_fact(Fact::TransactionTimesOut { after }, format!(
                    "Unless the producer commits or aborts it, the coordinator (broker {broker}) will abort \
                     it once it has been open for longer than transaction.timeout.ms ({timeout}). It checks that every {}.",
                    seconds(interval)
                ));
            } else {
                self.add(format!(
                    "Its transaction.timeout.ms is {timeout}, but aborting it takes a write to {partition}."
                ));
                self.explain_hidden_causes(partition, Needs { replicas: Replicas::MinIsr, clients: None });
            }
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

    /// Returns `true` if nothing delays a coordinator's writes to its partition, now or later.
    pub(super) fn writes_promptly(&self, at: &TopicPartition, broker: NodeId) -> bool {
        let Some(facts) = self.leader_reasons(at, broker).filter(|facts| facts.produce_error.is_none())
        else {
            return false;
        };
        let is_prompt = |id: &NodeId| {
            let fetch = replica_fetch(at, *id, broker);
            if *id == broker {
                worst(&self.link_obstacles(fetch)) <= Some(Impact::Slight)
            } else {
                self.is_clear(fetch)
                    && !self.cannot_fetch(at, *id, broker)
                    && !self.misses_leader_epoch(at, *id)
            }
        };
        let joining = facts.followers.iter().filter(|follower| follower.limits_high_watermark);
        let mut awaited = facts.isr.iter().chain(joining.map(|follower| &follower.id));
        awaited.all(|id| self.session(*id) == Session::Unchanged && is_prompt(id))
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
            if !self.is_clear(route) {
                self.add(format!("The coordinator's WriteTxnMarkers requests to broker {leader}, which leads {at}, are delayed or fail."));
                self.explain_route(route);
            }
            if facts.produce_error.is_some() {
                self.add_block(format!("The transaction's marker cannot be written to {at}, because its ISR is smaller than min.insync.replicas ({}).", facts.min_isr), None);
                self.explain_missing_replicas(at, leader, &facts);
            } else {
                self.explain_next_write(at, leader, &facts, &format!("The transaction's marker in {at}"));
            }
        }
        self.explain_hidden_causes(at, Needs { replicas: Replicas::MinIsr, clients: None });
        let Some(status) = self.world.last_known_partition(at) else { return };
        self.explain_unreachable_min_isr(at, &status);
        for leader in self.leaders_during_recovery(at, &status) {
            for from in self.next_coordinators(coordinator) {
                let route = Route { api: ApiKey::WriteTxnMarkers, from, to: leader, partition: Some(at) };
                let obstacles = self.draft(|draft| draft.explain_route(route));
                if !self.is_clear(route) && self.adds_cause(&obstacles) {
                    self.add(format!("WriteTxnMarkers requests from broker {from} to broker {leader} would also be delayed or fail."));
                    self.reasons.extend(obstacles);
                }
            }
        }
    }

    /// Returns a transaction's coordinator, and the brokers that can replace one that is
    /// unavailable.
    fn next_coordinators(&self, coordinator: Option<NodeId>) -> SortedSet<NodeId> {
        let mut brokers = SortedSet::from_iter(coordinator);
        let topic =
            self.world.last_known_metadata().and_then(|image| image.topics.by_name(TRANSACTION_STATE_TOPIC));
        for (index, _) in topic.into_iter().flat_map(|topic| topic.iter()) {
            let at = TopicPartition::new(TRANSACTION_STATE_TOPIC, index);
            let Some(status) = self.world.last_known_partition(&at) else { continue };
            let is_candidate = match coordinator {
                Some(_) => status.leader == coordinator,
                None => self.serving_leader(&at).is_none(),
            };
            if is_candidate {
                brokers.extend(self.next_leaders(&at, &status));
            }
        }
        brokers
    }
}
