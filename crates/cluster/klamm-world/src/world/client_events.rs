//! Emits what the clients do to the world's own history, and to the reader of a replay.

use std::borrow::Cow;

use klamm_broker::Broker;
use klamm_common::{
    ConnectionId, NodeId, Rejection, Removed, ReplyTo, StatedReason, Timestamp, TopicPartition,
};
use klamm_history::{
    ClientEvent, Clients, ClosedBy, Cluster, History, Instant, Nodes, Removal, Subscription,
};
use klamm_metadata::MetadataImage;

use super::World;
use crate::input::{Output, ResponseCorruption};
use crate::nodes::Slots;
use crate::status::PartitionStatus;

impl World {
    /// Returns what the clients have done.
    pub const fn history(&self) -> &History {
        &self.history
    }

    /// Starts buffering the trace and the events of some clients for [`World::take_instant`].
    pub fn subscribe(&mut self, clients: Clients) {
        self.trace.listen(true);
        self.subscription = Some(Subscription::new(clients));
    }

    /// Takes the events of the latest input. A subscriber must call this after each one.
    pub fn take_instant(&mut self) -> Instant {
        let trace = self.trace.take_buffered_events();
        self.subscription.as_mut().map(|subscription| subscription.take(trace)).unwrap_or_default()
    }

    #[inline(always)]
    pub(super) fn emit(&mut self, connection: ConnectionId, event: ClientEvent<'_>) {
        self.history.apply(&Slots(&self.slots), self.now, connection, &event);
        if let Some(subscription) = &mut self.subscription {
            subscription.push(self.trace.recorded(), connection, event);
        }
    }

    /// Passes the reasons that a node has stated to the history.
    #[inline(always)]
    pub(super) fn emit_reasons(&mut self, slot: usize) {
        if self.slots[slot].reasons.is_empty() {
            return;
        }
        let node = self.slots[slot].id;
        for reason in std::mem::take(&mut self.slots[slot].reasons) {
            match reason {
                StatedReason::Rejection { request, rejection } => self.emit_rejection(request, rejection),
                StatedReason::Removal { removed, reason } => {
                    self.history.on_removal(removed, Removal { node, at: self.now, reason });
                }
            }
        }
    }

    /// Emits the reason for an error in the response to a client's request, unless that has ended.
    #[cold]
    pub(super) fn emit_rejection(&mut self, request: ReplyTo, rejection: Rejection) {
        if let ReplyTo::Client { connection, ordinal } = request
            && let Some(request) = self.connections.in_flight(connection)
            && request.ordinal == ordinal
        {
            let correlation_id = request.correlation_id;
            self.emit(connection, ClientEvent::Rejecting { correlation_id, rejection });
        }
    }

    /// Records why a broker closes an open connection.
    #[cold]
    pub(super) fn report_close(&mut self, connection: ConnectionId, reason: String) {
        let Some(node) = self.connections.get(connection).map(|open| open.broker) else { return };
        self.history.on_removal(Removed::Connection(connection), Removal { node, at: self.now, reason });
    }

    /// Emits the events of an output that reaches an external client.
    #[inline(always)]
    pub(super) fn emit_output(&mut self, output: &Output) {
        match *output {
            Output::Response { connection, correlation_id, ref response, .. } => {
                let response = Cow::Borrowed(response);
                self.emit(connection, ClientEvent::Response { correlation_id, response, is_damaged: false });
            }
            Output::Damaged { connection, correlation_id, ref response, ref damage, .. } => {
                let response = Cow::Borrowed(response);
                self.emit(connection, ClientEvent::Response { correlation_id, response, is_damaged: true });
                // The broker closes the connection after a truncated response, without an output.
                if let ResponseCorruption::Truncate { .. } = damage {
                    self.emit(connection, ClientEvent::Closed(ClosedBy::Broker));
                }
            }
            Output::NoResponse { connection, correlation_id } => {
                self.emit(connection, ClientEvent::NoResponse { correlation_id });
            }
            Output::Close { connection } => self.emit(connection, ClientEvent::Closed(ClosedBy::Broker)),
            _ => {}
        }
    }
}

impl Nodes for World {
    fn broker(&self, node: NodeId) -> Option<&Broker> {
        self.broker(node)
    }

    fn last_known_metadata(&self) -> Option<&MetadataImage> {
        self.last_known_metadata()
    }
}

impl Cluster for World {
    fn now(&self) -> Timestamp {
        self.now
    }

    fn history(&self) -> &History {
        &self.history
    }

    fn running_brokers(&self) -> Vec<&Broker> {
        self.running_brokers().map(|(_, broker)| broker).collect()
    }

    fn last_known_partition(&self, at: &TopicPartition) -> Option<PartitionStatus> {
        self.last_known_partition(at)
    }
}
