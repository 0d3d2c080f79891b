//! Passes messages and steps to the world's [`Observer`].

use klamm_common::{CallId, Incoming, NodeId};
use klamm_sim_client::ClientEvent;
use klamm_wire::api::api_of;
use klamm_wire::{ApiKey, Response};

use super::World;
use crate::event::Event;
use crate::fault::CutMode;
use crate::input::Output;
use crate::network::{Body, Message};
use crate::observer::{ObservedMessage, Observer, Payload, Requester};

impl World {
    /// Installs or removes the observer, and returns the previous one. It does not see skipped idle
    /// time.
    pub fn replace_observer(&mut self, observer: Option<Box<dyn Observer>>) -> Option<Box<dyn Observer>> {
        std::mem::replace(&mut self.observer, observer)
    }

    pub(super) fn observe_step(&mut self) {
        self.notify_observer(|observer, world| observer.on_step(world));
    }

    pub(super) fn observe_request(&mut self, node: NodeId, incoming: &Incoming, stopped: Option<CutMode>) {
        self.notify_observer(|observer, world| {
            let payload =
                Payload::Request { request: &incoming.request, client_id: incoming.client_id.as_ref() };
            let (requester, api) = (incoming.reply_to.into(), api_of(&incoming.request).key);
            observer.on_message(world, ObservedMessage { requester, responder: node, api, payload, stopped });
        });
    }

    pub(super) fn observe_response(
        &mut self,
        responder: NodeId,
        requester: Requester,
        api: ApiKey,
        response: &Response,
        stopped: Option<CutMode>,
    ) {
        let payload = Payload::Response(response);
        let message = ObservedMessage { requester, responder, api, payload, stopped };
        self.notify_observer(|observer, world| observer.on_message(world, message));
    }

    /// Reports the response to a call, unless the caller has stopped waiting for it.
    pub(super) fn observe_call_response(
        &mut self,
        responder: NodeId,
        caller: NodeId,
        call: CallId,
        response: &Response,
        stopped: Option<CutMode>,
    ) {
        if self.observer.is_some()
            && let Some(slot) = self.slot(caller)
            && let Some(Some(request)) = self.slots[slot].calls.received(call).copied()
        {
            self.observe_response(responder, Requester::Node(caller), request.key, response, stopped);
        }
    }

    /// Reports an output if it is a response to an external client.
    pub(super) fn observe_output(&mut self, broker: NodeId, output: &Output, stopped: Option<CutMode>) {
        if let Output::Response { connection, api_key, response, .. } = output {
            self.observe_response(broker, Requester::Client(*connection), *api_key, response, stopped);
        }
    }

    /// Reports an event of a simulated client if it is a response that the client waits for.
    pub(super) fn observe_client_event(&mut self, event: &ClientEvent, stopped: Option<CutMode>) {
        if self.observer.is_some()
            && let ClientEvent::Response { connection, correlation_id, response } = event
            && let Some(open) = self.history.connection(*connection)
        {
            let request = open.pending().find(|request| request.correlation_id == *correlation_id);
            let Some(api) = request.map(|request| request.api) else { return };
            self.observe_response(open.broker, Requester::Client(*connection), api, response, stopped);
        }
    }

    /// Reports a message that a network fault has stopped.
    pub(super) fn observe_stopped(&mut self, event: &Event, mode: CutMode) {
        let stopped = Some(mode);
        let (requester, responder, request, client_id) = match event {
            Event::Arrival(Message { from, to, body: Body::Request { request, .. } }) => {
                (Requester::Node(*from), *to, &**request, None)
            }
            Event::FromClient { broker, request, .. } | Event::FromExternalClient { broker, request } => {
                (Requester::Client(request.connection), *broker, &request.request, request.client_id.as_ref())
            }
            Event::Arrival(Message { from, to, body: Body::Response { call, response } }) => {
                return self.observe_call_response(*from, *to, *call, response, stopped);
            }
            Event::ToExternalClient { broker, output } => {
                return self.observe_output(*broker, output, stopped);
            }
            Event::ToClient(_, event) => return self.observe_client_event(event, stopped),
            _ => return,
        };
        let (api, payload) = (api_of(request).key, Payload::Request { request, client_id });
        let message = ObservedMessage { requester, responder, api, payload, stopped };
        self.notify_observer(|observer, world| observer.on_message(world, message));
    }

    fn notify_observer(&mut self, notify: impl FnOnce(&mut dyn Observer, &Self)) {
        if let Some(mut observer) = self.observer.take() {
            notify(&mut *observer, self);
            self.observer = Some(observer);
        }
    }
}
