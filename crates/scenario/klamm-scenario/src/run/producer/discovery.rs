//! The requests that precede a Produce: InitProducerId, FindCoordinator, AddPartitionsToTxn and
//! Metadata.

use klamm_common::{NodeId, Timestamp};
use klamm_sim_client::rules::metadata::{self, CoordinatorType};
use klamm_sim_client::rules::{errors, transaction};
use klamm_sorted::DynSort as _;
use klamm_wire::{ApiKey, ErrorCode, Request, Response};

use super::{Batch, Producer, State};
use crate::backend::{RequestOutcome, Ticket, Transport};
use crate::run::step_error::StepError;
use crate::run::{requests, txn};

/// The state of a discovery request.
#[derive(Debug)]
pub(super) enum DiscoveryPoll {
    /// Still in flight.
    Pending,
    Ready(RequestOutcome),
    /// No response within `request.timeout.ms`. The connection was closed.
    TimedOut,
}

/// A discovery request that any broker can serve.
#[derive(Debug, Clone, Copy)]
pub(super) enum Lookup {
    ProducerId,
    Coordinator,
    Metadata,
}

impl Producer {
    /// Sends a discovery request for a batch.
    fn send_discovery(
        &mut self,
        at: usize,
        broker: NodeId,
        (key, version, request): (ApiKey, i16, Request),
        transport: &mut impl Transport,
    ) -> Ticket {
        let until = transport.now() + self.spec.request_timeout;
        (self.batches[at].last_broker, self.batches[at].request_deadline) = (Some(broker), until);
        transport.send(self.client, broker, key, version, request)
    }

    /// Polls a discovery request.
    pub(super) fn poll_discovery(
        &mut self,
        at: usize,
        ticket: Ticket,
        transport: &mut impl Transport,
    ) -> DiscoveryPoll {
        let Batch { last_broker, request_deadline, .. } = self.batches[at];
        match transport.poll_response(ticket) {
            Some(RequestOutcome::Response(response))
                if requests::authentication_error(&response).is_some() =>
            {
                let error = requests::authentication_error(&response)
                    .map_or(StepError::Disconnected, StepError::Kafka);
                // Kafka's producer does not retry after an authentication failure.
                self.retry_or_fail(at, error, false, transport.now());
                DiscoveryPoll::Pending
            }
            Some(reply) => {
                if matches!(reply, RequestOutcome::Response(_)) {
                    self.unresponsive.retain(|unresponsive| Some(*unresponsive) != last_broker);
                }
                DiscoveryPoll::Ready(reply)
            }
            None if request_deadline <= transport.now() => {
                transport.cancel(ticket);
                self.unresponsive.extend(last_broker);
                DiscoveryPoll::TimedOut
            }
            None => DiscoveryPoll::Pending,
        }
    }

    /// Returns the broker at an index, with unresponsive brokers ordered last. Kafka's producer
    /// also moves on to another broker (`NetworkClient.leastLoadedNode`).
    fn broker_at(&self, broker_index: usize, transport: &impl Transport) -> Option<NodeId> {
        let mut brokers = transport.brokers();
        self.leaders.rotate(&mut brokers);
        brokers.dyn_sort_by_key(|broker| self.unresponsive.contains(broker));
        brokers.get(broker_index).copied()
    }

    /// Returns the deadline of a batch's discovery request.
    pub(super) fn discovery_deadline(batch: &Batch) -> Timestamp {
        batch.request_deadline.min(batch.delivery_deadline)
    }

    /// Sends a lookup to the broker at an index.
    pub(super) fn send_lookup(
        &mut self,
        at: usize,
        lookup: Lookup,
        broker_index: usize,
        transport: &mut impl Transport,
    ) -> bool {
        let Some(broker) = self.broker_at(broker_index, transport) else {
            return self.retry_or_fail(at, StepError::Disconnected, true, transport.now());
        };
        let request = match lookup {
            Lookup::ProducerId => {
                let (key, version) = requests::INIT_PRODUCER_ID;
                (key, version, transaction::init_idempotent_producer())
            }
            Lookup::Coordinator => {
                let id = self.spec.transactional.as_ref().map_or("", |transactional| &transactional.id);
                txn::find_coordinator(CoordinatorType::Transaction, id)
            }
            Lookup::Metadata => {
                let (key, version) = requests::METADATA;
                (key, version, requests::metadata(&self.batches[at].to.topic, false))
            }
        };
        let ticket = self.send_discovery(at, broker, request, transport);
        self.batches[at].state = State::AwaitingLookup { lookup, ticket, broker_index };
        true
    }

    pub(super) fn on_init_producer_id(
        &mut self,
        at: usize,
        response: &Response,
        transport: &mut impl Transport,
    ) -> bool {
        match errors::first_error(response) {
            ErrorCode::None => {
                self.id_and_epoch = transaction::assigned_producer(response);
                self.send_next_request(at, transport)
            }
            // The broker is fetching its first block of producer ids. Kafka's producer retries this
            // regardless of `retries`.
            ErrorCode::CoordinatorLoadInProgress => {
                self.batches[at].state = State::Waiting(transport.now() + self.spec.retry_backoff);
                false
            }
            error => self.retry_or_fail(at, error.into(), true, transport.now()),
        }
    }

    /// Returns `true` if leaders add their partitions to transactions (KIP-890).
    pub(super) fn uses_transaction_v2(&self) -> bool {
        self.spec.transactional.as_ref().is_some_and(|transactional| transactional.v2)
    }

    pub(super) fn on_find_coordinator(
        &mut self,
        at: usize,
        response: &Response,
        transport: &mut impl Transport,
    ) -> bool {
        match metadata::coordinator(response) {
            Ok(coordinator) => {
                self.txn.coordinator = Some(coordinator);
                self.send_next_request(at, transport)
            }
            Err(_) => self.back_off(at, transport.now()),
        }
    }

    pub(super) fn send_add_partition(
        &mut self,
        at: usize,
        coordinator: NodeId,
        transport: &mut impl Transport,
    ) -> bool {
        let Some((transactional, identity)) = self.spec.transactional.as_ref().zip(self.id_and_epoch) else {
            return false;
        };
        let batch = &self.batches[at];
        let identity = txn::identity(transactional, txn::with_epoch(identity, batch.overrides.1));
        let request = identity.add_partitions(&batch.to.topic, vec![batch.to.partition]);
        let request = txn::versioned(transactional, ApiKey::AddPartitionsToTxn, request);
        let ticket = self.send_discovery(at, coordinator, request, transport);
        self.batches[at].state = State::AwaitingAddPartition(ticket);
        true
    }

    pub(super) fn on_add_partition(
        &mut self,
        at: usize,
        reply: &RequestOutcome,
        transport: &mut impl Transport,
    ) -> bool {
        let error = match reply {
            RequestOutcome::Response(response) => errors::first_error(response),
            _ => ErrorCode::NetworkException,
        };
        match error {
            ErrorCode::None => {
                let to = self.batches[at].to.clone();
                self.txn.added.insert(to);
                self.send_next_request(at, transport)
            }
            error if error.is_retriable() => {
                if error != ErrorCode::ConcurrentTransactions {
                    self.txn.coordinator = None;
                }
                self.back_off(at, transport.now())
            }
            error => self.retry_or_fail(at, error.into(), false, transport.now()),
        }
    }

    /// Retries after a short backoff, without counting it against `retries`.
    pub(super) fn back_off(&mut self, at: usize, now: Timestamp) -> bool {
        self.batches[at].state = State::Waiting(now + txn::BACKOFF);
        false
    }

    pub(super) fn on_metadata(
        &mut self,
        at: usize,
        response: &Response,
        transport: &mut impl Transport,
    ) -> bool {
        let to = &self.batches[at].to;
        let leader = if self.spec.java_defaults {
            self.leaders.update(to, response, transport.now())
        } else {
            requests::leader(response, to.partition)
        };
        match leader {
            Ok(leader) => self.produce(at, leader, transport),
            Err(error) => self.retry_or_fail(at, error, true, transport.now()),
        }
    }
}
