//! The requests that precede a Produce: InitProducerId, FindCoordinator, AddPartitionsToTxn and
//! Metadata.

use klamm_node::{NodeId, Timestamp};
use klamm_wire::{ApiKey, ErrorCode, Request};

use super::{Batch, Producer, State};
use crate::run::{ask, txn};
use crate::theatre::{Answer, Ticket, Wire};

/// The state of a discovery request.
#[derive(Debug)]
pub(super) enum Heard {
    /// Still in flight.
    Nothing,
    Answer(Answer),
    /// No response within `request.timeout.ms`. The connection was closed.
    Silence,
}

impl Producer {
    /// Sends a discovery request for a batch.
    fn question(
        &mut self,
        at: usize,
        broker: NodeId,
        (key, version, request): (ApiKey, i16, Request),
        wire: &mut impl Wire,
    ) -> Ticket {
        let until = wire.now() + self.spec.request_timeout;
        (self.batches[at].asked, self.batches[at].patience) = (Some(broker), until);
        wire.ask(self.client, broker, key, version, request)
    }

    /// Polls a discovery request.
    pub(super) fn hear(&mut self, at: usize, ticket: Ticket, wire: &mut impl Wire) -> Heard {
        let Batch { asked, patience, .. } = self.batches[at];
        match wire.answer(ticket) {
            Some(Answer::Response(response)) if ask::refusal(&response).is_some() => {
                let error = ask::refusal(&response).map_or("", ErrorCode::name);
                // Kafka's producer does not retry after an authentication failure.
                self.failed(at, error.to_owned(), false, wire.now());
                Heard::Nothing
            }
            Some(answer) => {
                if matches!(answer, Answer::Response(_)) {
                    self.silent.retain(|silent| Some(*silent) != asked);
                }
                Heard::Answer(answer)
            }
            None if patience <= wire.now() => {
                wire.give_up(ticket);
                self.silent.extend(asked);
                Heard::Silence
            }
            None => Heard::Nothing,
        }
    }

    /// Returns the broker at an index, with unresponsive brokers ordered last. Kafka's producer
    /// also moves on to another broker (`NetworkClient.leastLoadedNode`).
    fn any_broker(&self, place: usize, wire: &impl Wire) -> Option<NodeId> {
        let mut brokers = wire.brokers();
        brokers.sort_by_key(|broker| self.silent.contains(broker));
        brokers.get(place).copied()
    }

    /// Returns the deadline of a batch's discovery request.
    pub(super) fn patience(batch: &Batch) -> Timestamp {
        batch.patience.min(batch.delivered_by)
    }

    pub(super) fn identify(&mut self, at: usize, place: usize, wire: &mut impl Wire) -> bool {
        let Some(broker) = self.any_broker(place, wire) else {
            return self.failed(at, "DISCONNECTED".to_owned(), true, wire.now());
        };
        let (key, version) = ask::INIT_PRODUCER_ID;
        let ticket = self.question(at, broker, (key, version, ask::init_producer_id()), wire);
        self.batches[at].state = State::Identifying(ticket, place);
        true
    }

    pub(super) fn identified(
        &mut self,
        at: usize,
        place: usize,
        answer: &Answer,
        wire: &mut impl Wire,
    ) -> bool {
        let Answer::Response(response) = answer else { return self.identify(at, place + 1, wire) };
        match ask::identity(response) {
            Ok(identity) => {
                self.identity = Some(identity);
                self.ask(at, wire)
            }
            // The broker is fetching its first block of producer ids. Kafka's producer retries this
            // regardless of `retries`.
            Err(error) if error == ErrorCode::CoordinatorLoadInProgress.name() => {
                self.batches[at].state = State::Waiting(wire.now() + self.spec.retry_backoff);
                false
            }
            Err(error) => self.failed(at, error, true, wire.now()),
        }
    }

    /// Returns `true` if leaders add their partitions to transactions (KIP-890).
    pub(super) fn leaders_add(&self) -> bool {
        self.spec.transactional.as_ref().is_some_and(|transactional| transactional.v2)
    }

    pub(super) fn find(&mut self, at: usize, place: usize, wire: &mut impl Wire) -> bool {
        let Some(broker) = self.any_broker(place, wire) else {
            return self.failed(at, "DISCONNECTED".to_owned(), true, wire.now());
        };
        let id = self.spec.transactional.as_ref().map_or("", |transactional| &transactional.id);
        let ticket = self.question(at, broker, txn::find_coordinator(id, true), wire);
        self.batches[at].state = State::Finding(ticket, place);
        true
    }

    pub(super) fn found(&mut self, at: usize, place: usize, answer: &Answer, wire: &mut impl Wire) -> bool {
        let Answer::Response(response) = answer else { return self.find(at, place + 1, wire) };
        match txn::coordinator(response) {
            Ok(coordinator) => {
                self.txn.coordinator = Some(coordinator);
                self.ask(at, wire)
            }
            Err(_) => self.later(at, wire.now()),
        }
    }

    pub(super) fn add(&mut self, at: usize, coordinator: NodeId, wire: &mut impl Wire) -> bool {
        let Some((transactional, identity)) = self.spec.transactional.as_ref().zip(self.identity) else {
            return false;
        };
        let batch = &self.batches[at];
        let identity = (identity.0, batch.forged.1.unwrap_or(identity.1));
        let request = txn::add_partition(&transactional.id, identity, &batch.to);
        let ticket = self.question(at, coordinator, request, wire);
        self.batches[at].state = State::Adding(ticket);
        true
    }

    pub(super) fn added(&mut self, at: usize, answer: &Answer, wire: &mut impl Wire) -> bool {
        let error = match answer {
            Answer::Response(response) => txn::error(response),
            _ => ErrorCode::NetworkException,
        };
        match error {
            ErrorCode::None => {
                let to = self.batches[at].to.clone();
                self.txn.added.insert(to);
                self.ask(at, wire)
            }
            error if error.is_retriable() => {
                if error != ErrorCode::ConcurrentTransactions {
                    self.txn.coordinator = None;
                }
                self.later(at, wire.now())
            }
            error => self.failed(at, error.name().to_owned(), false, wire.now()),
        }
    }

    /// Retries after a short backoff, without counting it against `retries`.
    pub(super) fn later(&mut self, at: usize, now: Timestamp) -> bool {
        self.batches[at].state = State::Waiting(now + txn::BACKOFF);
        false
    }

    pub(super) fn locate(&mut self, at: usize, place: usize, wire: &mut impl Wire) -> bool {
        let Some(broker) = self.any_broker(place, wire) else {
            return self.failed(at, "DISCONNECTED".to_owned(), true, wire.now());
        };
        let (key, version) = ask::METADATA;
        let request = ask::metadata(&self.batches[at].to.topic, false);
        let ticket = self.question(at, broker, (key, version, request), wire);
        self.batches[at].state = State::Locating(ticket, place);
        true
    }

    pub(super) fn located(&mut self, at: usize, place: usize, answer: &Answer, wire: &mut impl Wire) -> bool {
        let Answer::Response(response) = answer else { return self.locate(at, place + 1, wire) };
        match ask::leader(response, self.batches[at].to.partition) {
            Ok(leader) => self.produce(at, leader, wire),
            Err(error) => self.failed(at, error, true, wire.now()),
        }
    }
}
