//! Matches requests against the faults, and applies the errors that fail a part of a request.

use klamm_common::{IN_PROCESS_HOST, Incoming, NodeId, Origin, ReplyTo};
use klamm_wire::api::api_of;
use klamm_wire::resource_error::Remainder;
use klamm_wire::{ApiKey, ErrorCode, Request, Response, StrBytes};

use crate::fault::RequestFault;
use crate::fault::armed::{Arrival, ExtraFilter, PendingResponseFault, PendingSelection, RequestRule};
use crate::fault::armed::{Selection, prepare_throttled};
use crate::fault::matching::IdSyntax;
use crate::fault::release::FormerRelease;
use crate::fault::{Fault, FaultId, MatchedRequest, RequestAction, RequestOrigin};
use crate::input::Output;
use crate::node::Node;
use crate::world::World;

/// The APIs that both clients and nodes send.
const SHARED_APIS: [ApiKey; 7] = [
    ApiKey::AddPartitionsToTxn,
    ApiKey::CreateTopics,
    ApiKey::Fetch,
    ApiKey::FindCoordinator,
    ApiKey::ListOffsets,
    ApiKey::OffsetForLeaderEpoch,
    ApiKey::Produce,
];

impl World {
    /// Applies request faults to a request that arrives at a node. Returns the request if the node
    /// should handle it.
    pub(crate) fn apply_request_faults(
        &mut self,
        node: NodeId,
        mut incoming: Box<Incoming>,
        out: &mut Vec<Output>,
    ) -> Option<Box<Incoming>> {
        let (api, to) = (api_of(&incoming.request).key, incoming.reply_to);
        if let (ApiKey::Fetch, Origin::Node(follower)) = (api, &incoming.origin)
            && !self.faults.frozen_replicas.is_empty()
        {
            self.release_repaired_replicas(*follower, out);
        }
        let selection = self.select_faults(node, api, &incoming);
        let (correlation_id, client_request) = (self.correlation_id(to), incoming.client_request());
        for (id, error) in &selection.errors {
            self.emit_injected_error(*id, client_request, error.code());
            let action = RequestAction::Error(error.code());
            self.fired_at_request(
                PendingResponseFault { id: *id, action, api, node, correlation_id },
                to,
                false,
            );
            self.warn_about_sender(*id, api, to);
        }
        let action = selection.action;
        if selection.needs_response() {
            let expects_response =
                !matches!(&*incoming.request, Request::Produce(produce) if produce.acks == 0);
            let remainder = selection.remove_failed(&mut incoming.request);
            if !selection.errors.is_empty() {
                // The inspected batches are listed by their positions in the whole request.
                incoming.inspected = None;
            }
            if let (ApiKey::AddPartitionsToTxn, Some((id, _))) = (api, selection.errors.first()) {
                // The other partitions of the request fail too.
                self.emit_injected_error(*id, client_request, ErrorCode::OperationNotAttempted);
            }
            self.faults.selections.insert(to, PendingSelection { node, api, client_request, selection });
            if let Remainder::Respond(response) = remainder {
                let mut response = response.filter(|_| expects_response);
                self.complete_selection(to, response.as_mut());
                match response {
                    Some(response) => self.reply(node, to, response, None, out),
                    // Kafka closes the connection when it cannot return the error in a response.
                    None => self.disconnect_caller(node, to, out),
                }
                return None;
            }
        }
        let Some((id, action)) = action else { return Some(incoming) };
        self.warn_about_sender(id, api, to);
        if matches!(action, RequestAction::Throttle(_)) && self.throttles_like_a_quota(to) {
            prepare_throttled(&mut incoming.request);
        }
        self.act_on_request(PendingResponseFault { id, action, api, node, correlation_id }, incoming, out)
    }

    fn select_faults(&mut self, node: NodeId, api: ApiKey, incoming: &Incoming) -> Selection {
        let (connection, from) = match &incoming.origin {
            Origin::Client { connection, .. } => (Some(*connection), None),
            Origin::Node(node) | Origin::Forwarded { by: node, .. } => (None, Some(*node)),
        };
        let client_id = incoming.client_id.as_ref();
        let header = MatchedRequest { api: Some(api), client_id, connection, from, to: node };
        if !self.faults.requests.iter().any(|rule| rule.may_match(&header)) {
            return Selection::default();
        }
        let mut rules = std::mem::take(&mut self.faults.requests);
        let is_uncorrected = self.faults.is_uncorrected;
        let is_controller = |node: NodeId| self.settings.controllers.contains(&node);
        let is_between_brokers = !is_controller(node) && from.is_some_and(|node| !is_controller(node));
        let is_forwarded = !is_uncorrected
            && matches!(incoming.reply_to, ReplyTo::Node { node, call }
                if self.broker(node).is_some_and(|broker| broker.is_forwarding(call)));
        let is_eligible = |rule: &RequestRule| {
            let matches_any_sender = matches!(rule.on.from, None | Some(RequestOrigin::Any));
            let was_counted = is_forwarded && matches_any_sender && rule.on.to.is_none();
            !was_counted && (rule.extra_filter != ExtraFilter::ReplicaFetches || is_between_brokers)
        };
        let expanded = self
            .broker(node)
            .and_then(|broker| broker.with_session_partitions(&incoming.request, is_uncorrected));
        let arrival = Arrival {
            header,
            version: incoming.api_version,
            request: Some(expanded.as_ref().unwrap_or(&incoming.request)),
            topic_id: &|topic: &StrBytes| self.metadata()?.topics.id(topic),
            // The metadata log has a single partition.
            is_indivisible: is_uncorrected || api == ApiKey::Fetch && is_controller(node),
        };
        let selection = Selection::new(&mut rules, arrival, &is_eligible);
        self.faults.requests = rules;
        self.disarm_exhausted_rules();
        selection
    }

    fn disarm_exhausted_rules(&mut self) {
        for rule in self.faults.requests.extract_if(.., |rule| rule.has_ended()) {
            self.faults.registry.disarm(rule.id);
        }
    }

    /// Keeps a broker from reading the partitions that fail in the request that it handles next.
    /// They cannot be removed from a request with a session.
    pub(in crate::world) fn deny_failed_reads(&mut self, slot: usize, to: ReplyTo) {
        if let Some(PendingSelection { api: ApiKey::Fetch | ApiKey::ShareFetch, selection, .. }) =
            self.faults.selections.get(&to)
            && let Some(Node::Broker(broker)) = &mut self.slots[slot].node
        {
            broker.deny_next_reads(selection.errors.iter().map(|(_, error)| error.scope().clone()).collect());
        }
    }

    /// Puts the errors that were selected for a request into its response, which is `None` for
    /// `acks=0`. Returns `true` if the connection must be closed instead.
    pub(super) fn complete_selection(&mut self, to: ReplyTo, mut response: Option<&mut Response>) -> bool {
        let Some(PendingSelection { node, api, client_request, selection }) =
            self.faults.selections.remove(&to)
        else {
            return false;
        };
        let correlation_id = self.correlation_id(to);
        let mut closes = response.is_none() && !selection.errors.is_empty();
        for (id, action) in selection.complete(&mut self.faults.requests, response.as_deref_mut()) {
            if let RequestAction::Error(error) = action {
                self.emit_injected_error(id, client_request, error);
            }
            let is_late = self.faults.requests.iter().any(|rule| rule.id == id && rule.errors_after_handling);
            self.fired_at_request(
                PendingResponseFault { id, action, api, node, correlation_id },
                to,
                is_late,
            );
            self.warn_about_sender(id, api, to);
            closes |= action == RequestAction::CloseAfter;
        }
        self.disarm_exhausted_rules();
        if let Some(slot) = self.slot(node)
            && let Some(Node::Broker(broker)) = &mut self.slots[slot].node
        {
            for (_, error) in &selection.errors {
                broker.record_injected_error(error, response.as_deref_mut());
            }
        }
        closes
    }

    /// Adds a warning if a fault was probably meant for the application's requests, and applies to
    /// one from a node or from klamm itself. Each fault gets at most one.
    fn warn_about_sender(&mut self, id: FaultId, api: ApiKey, to: ReplyTo) {
        let Some(spec @ Fault::Request(RequestFault { on, .. })) = self.faults.registry.get(id) else {
            return;
        };
        if on.client_id.is_some() || on.connection.is_some() || self.faults.warned.contains(&id) {
            return;
        }
        let problem = match to {
            ReplyTo::Node { node, .. } if on.from.is_none() && SHARED_APIS.contains(&api) => {
                format!("from node {node}; limit the fault to clients, or name its sender")
            }
            ReplyTo::Client { connection, .. }
                if self
                    .connections
                    .get(connection)
                    .is_some_and(|open| *open.source.host == *IN_PROCESS_HOST) =>
            {
                "that klamm sent for the test; inject the fault after that call, or name a client id"
                    .to_owned()
            }
            _ => return,
        };
        self.faults.warned.insert(id);
        self.faults.warnings.push(format!("fault {id} ({spec}) applied to a {api:?} request {problem}"));
    }

    /// Returns the warnings about faults so far, oldest first.
    pub fn fault_warnings(&self) -> &[String] {
        &self.faults.warnings
    }

    /// Makes faults act as they did up to release 0.3.0. For example, an error then fails the whole
    /// request. Recordings of those releases and the simulator's seeds depend on that.
    pub const fn use_uncorrected_faults(&mut self) {
        self.use_faults_of(FormerRelease::V0_3);
    }

    /// Makes faults act as they did in an earlier release.
    pub(crate) const fn use_faults_of(&mut self, release: FormerRelease) {
        self.faults.is_uncorrected |= matches!(release, FormerRelease::V0_3);
        self.faults.acts_as_in_0_4 |= !matches!(release, FormerRelease::V0_6);
        self.faults.id_syntax = IdSyntax::Literal;
    }
}
