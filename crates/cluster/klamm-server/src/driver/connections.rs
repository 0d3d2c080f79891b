//! Passes connections and their requests to the world, and decides how each connection ends.

use std::collections::VecDeque;
use std::sync::Arc;
use std::time::{Duration, Instant};

use klamm_common::trace::cause::StopCause;
use klamm_common::{ClientAddress, ConnectionId, NodeId};
use klamm_history::ConsumerUse;
use klamm_sorted::SortedSet;
use klamm_wire::StrBytes;
use klamm_wire::record::recompress::Codecs;
use klamm_world::fault::LinkExt as _;
use klamm_world::fault::{NetworkFault, OUTSIDE};
use klamm_world::{ClientRequest, Fault, Input, Output};

use super::State;
use crate::net::outbox::{CloseReason, Outbox};
use crate::net::stream::Ending;

/// Time for which one connection's requests may hold the lock. The last batch of
/// [`REQUESTS_PER_TIME_CHECK`] may exceed it.
const TIME_SLICE: Duration = Duration::from_micros(250);

/// Number of requests handled between checks of the elapsed time.
const REQUESTS_PER_TIME_CHECK: usize = 4;

/// The number of failed handshakes that are recorded, because the world keeps them all.
const MAX_FAILED_HANDSHAKES: usize = 10_000;

impl State {
    /// Registers a new connection.
    pub(crate) fn connect(
        &mut self,
        connection: ConnectionId,
        broker: NodeId,
        host: ClientAddress,
        sasl_listener: Option<StrBytes>,
        outbox: Arc<Outbox>,
    ) {
        if self.dead.is_some() {
            outbox.close(CloseReason::Closed("the cluster is no longer running"));
            self.wakes.push(outbox);
            return;
        }
        self.connections.insert(connection, (broker, outbox));
        self.input(Input::Connect { connection, broker, host, login: sasl_listener });
    }

    /// Reports the distinguished name of the certificate that a connection's client presented.
    pub(crate) fn set_client_certificate(
        &mut self,
        connection: ConnectionId,
        listener: StrBytes,
        name: StrBytes,
    ) {
        self.input(Input::Certificate { connection, listener, name });
    }

    /// Records why a connection failed before a broker could decode a request, to diagnose a failed
    /// test.
    pub(crate) fn fail_handshake(&mut self, reason: &str) {
        if self.world.failed_handshakes().len() < MAX_FAILED_HANDSHAKES {
            self.input(Input::HandshakeFailed(reason.to_owned().into()));
        }
    }

    /// Returns whether a client's connection is open.
    pub(crate) fn is_connected(&self, connection: ConnectionId) -> bool {
        self.connections.contains_key(&connection)
    }

    /// Reports that a connection's client has disconnected.
    pub(crate) fn disconnect(&mut self, connection: ConnectionId) {
        if self.connections.remove(&connection).is_some() {
            self.input(Input::Disconnect { connection });
            self.waits.on_close_by_client(&self.world, connection);
        } else {
            self.waits.on_close_by_broker(&self.world, connection);
        }
        self.ended_connections.remove(&connection);
    }

    /// Reports that a client has closed a connection that stays open for its pending requests.
    pub(crate) fn end_input(&mut self, connection: ConnectionId) {
        self.ended_connections.insert(connection, self.world.history().now().sequence + 1);
    }

    /// Reports that the broker is about to close an idle or invalid connection, whose client may
    /// well be running.
    pub(crate) fn expect_reconnect(&mut self, connection: ConnectionId) {
        self.waits.on_close_by_broker(&self.world, connection);
    }

    /// Handles a request. The caller is the connection's task, which checks its outbox afterwards.
    pub(crate) fn request(&mut self, connection: ConnectionId, request: ClientRequest) {
        self.lock_holder = Some(connection);
        self.input(Input::Request(request));
        self.lock_holder = None;
    }

    /// Like [`State::request`], for several requests.
    ///
    /// Stops at the first request whose records need recompression, which must not run under the
    /// lock, and returns its codecs. Also stops when the time slice is used up. Unhandled requests
    /// remain in `requests`.
    pub(crate) fn requests(
        &mut self,
        connection: ConnectionId,
        requests: &mut VecDeque<ClientRequest>,
    ) -> Option<Codecs> {
        // A few requests cannot be interrupted, so they need no clock.
        let started_at = (requests.len() > REQUESTS_PER_TIME_CHECK).then(Instant::now);
        let mut handled = 0;
        loop {
            if let Some(codecs) = self.world.codecs(requests.front()?) {
                return Some(codecs);
            }
            let mut request = requests.pop_front()?;
            self.waits.on_request(&self.world, &self.clock, &mut request);
            self.explored_request(connection, request);
            handled += 1;
            if handled % REQUESTS_PER_TIME_CHECK == 0
                && started_at.is_some_and(|at| at.elapsed() > TIME_SLICE)
            {
                return None;
            }
        }
    }

    /// Makes the connections that `fault` is about to reset end with a TCP reset.
    pub(super) fn mark_reset_connections(&mut self, fault: &Fault) {
        if let Fault::Network(NetworkFault::Reset { link }) = fault
            && self.world.check_fault(fault).is_ok()
        {
            for status in self.world.nodes().iter().filter(|status| link.joins(OUTSIDE, status.node)) {
                *self.resets.entry(status.node).or_default() += 1;
                self.set_ending(status.node, Ending::Reset);
            }
        }
    }

    /// Returns the number of times that a fault has reset a node's client connections.
    #[cfg(feature = "tls")]
    pub(crate) fn resets(&self, node: NodeId) -> u64 {
        self.resets.get(&node).copied().unwrap_or(0)
    }

    /// Makes the connections of the nodes that were killed end abruptly. Call this before routing
    /// `outputs`, in which the closes precede their cause.
    pub(super) fn mark_killed_connections(&self, outputs: &[Output]) {
        for output in outputs {
            if let Output::NodeStopped { node, cause } = *output
                && cause != StopCause::Shutdown
            {
                // A machine that comes back resets the connections that it no longer knows.
                let is_silent = self.world.silencing_fault(node).is_some();
                self.set_ending(node, if is_silent { Ending::Reset } else { Ending::Abrupt });
            }
        }
    }

    fn set_ending(&self, node: NodeId, ending: Ending) {
        let connections = self.connections.values().filter(|(broker, _)| *broker == node);
        connections.for_each(|(_, outbox)| outbox.set_ending(ending));
    }

    /// Detaches the connections of the clients that use a group's coordinator from the world.
    pub(crate) fn detach_consumers(&mut self) {
        let table = self.world.history();
        let mut consumers = SortedSet::new();
        for (id, connection) in table.connections() {
            if connection.consumer_use == Some(ConsumerUse::Coordinator) && self.connections.contains_key(&id)
            {
                consumers.insert(&connection.identity);
            }
        }
        self.connections.retain(|id, (_, outbox)| {
            let is_detached = table
                .connection(*id)
                .is_some_and(|open| open.consumer_use.is_some() && consumers.contains(&open.identity));
            if is_detached {
                outbox.abort(CloseReason::Detached);
                self.wakes.push(outbox.clone());
            }
            !is_detached
        });
    }

    /// Closes every connection, discarding the responses that wait for writes.
    pub(super) fn abort_connections(&mut self, reason: &'static str) {
        #[expect(clippy::iter_over_hash_type, reason = "the order in which sockets close does not matter")]
        for (_, (_, outbox)) in self.connections.drain() {
            outbox.abort(CloseReason::Closed(reason));
            self.wakes.push(outbox);
        }
    }
}
