//! Message capture: records every request and response that is sent, and whether and when it
//! arrives.

use std::collections::VecDeque;

use klamm_common::{CallId, ConnectionId, NodeId, Timestamp};
use klamm_sim_client::ClientEvent;
use klamm_sorted::SortedMap;
use klamm_wire::StrBytes;
use klamm_wire::api::api_of;

use crate::event::Event;
use crate::fault::CutMode;
use crate::input::{ClientRequest, Output};
use crate::network::Body;

/// The maximum number of captured messages to buffer. The oldest are dropped first.
const MAX_MESSAGES: usize = 20_000;

/// A captured message.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct CapturedMessage {
    /// The time at which the message was sent.
    pub sent: Timestamp,
    /// The arrival time, or the reason why the message does not arrive. A held message is sent
    /// again when its fault is healed.
    pub arrives: Result<Timestamp, CutMode>,
    /// The sender. Clients that are not simulated are [`OUTSIDE`](crate::fault::OUTSIDE).
    pub from: NodeId,
    /// The receiver.
    pub to: NodeId,
    pub says: MessageSummary,
    /// Kafka's name for the request's API, such as `Fetch`.
    pub api: &'static str,
    /// The `client.id`, if a client sent the request.
    pub client: Option<StrBytes>,
}

/// The kind of a captured message.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum MessageSummary {
    Request,
    Response,
    /// A notification that the receiver's connection has failed.
    Failure,
}

/// The key that pairs a request with its response.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Exchange {
    Nodes(NodeId, CallId),
    Client(ConnectionId, i32),
}

/// A request's API name and the `client.id` of its sender.
type RequestInfo = (&'static str, Option<StrBytes>);

/// The captured messages, and the requests that are waiting for a response.
#[derive(Debug, Default)]
pub(crate) struct MessageCapture {
    pub(crate) messages: VecDeque<CapturedMessage>,
    pending: SortedMap<Exchange, RequestInfo>,
}

impl MessageCapture {
    /// Returns an empty capture that also gets the responses to this one's pending requests.
    pub(crate) fn continuation(&self) -> Self {
        Self { messages: VecDeque::new(), pending: self.pending.clone() }
    }

    /// Captures an event that is being sent. Ignores everything except requests, and responses and
    /// failures for captured requests.
    pub(crate) fn capture(
        &mut self,
        sent: Timestamp,
        arrives: Result<Timestamp, CutMode>,
        (from, to): (NodeId, NodeId),
        event: &Event,
    ) {
        let (kind, (api, client)) = match event {
            Event::Arrival(message) => match &message.body {
                Body::Request { call, request, identity, .. } => {
                    let client = identity.as_ref().and_then(|identity| identity.client_id.clone());
                    let info = (api_of(request).name, client);
                    self.pending.insert(Exchange::Nodes(from, *call), info.clone());
                    (MessageSummary::Request, info)
                }
                Body::Response { call, .. } => {
                    let Some(info) = self.complete(Exchange::Nodes(to, *call), arrives) else { return };
                    (MessageSummary::Response, info)
                }
                Body::Failure { call, .. } => {
                    let Some(info) = self.complete(Exchange::Nodes(to, *call), arrives) else { return };
                    (MessageSummary::Failure, info)
                }
            },
            Event::FromClient { request, .. } | Event::FromExternalClient { request, .. } => {
                (MessageSummary::Request, self.track_request(request))
            }
            Event::ToClient(_, ClientEvent::Response { connection, correlation_id, .. }) => {
                let exchange = Exchange::Client(*connection, *correlation_id);
                let Some(info) = self.complete(exchange, arrives) else { return };
                (MessageSummary::Response, info)
            }
            Event::ToExternalClient { output, .. } => {
                let Some(info) = self.match_response(output, arrives) else { return };
                (MessageSummary::Response, info)
            }
            _ => return,
        };
        self.push(CapturedMessage { sent, arrives, from, to, says: kind, api, client });
    }

    fn push(&mut self, message: CapturedMessage) {
        if self.messages.len() == MAX_MESSAGES {
            self.messages.pop_front();
        }
        self.messages.push_back(message);
    }

    fn track_request(&mut self, request: &ClientRequest) -> RequestInfo {
        let info = (api_of(&request.request).name, request.client_id.clone());
        self.pending.insert(Exchange::Client(request.connection, request.correlation_id), info.clone());
        info
    }

    fn match_response(
        &mut self,
        output: &Output,
        arrives: Result<Timestamp, CutMode>,
    ) -> Option<RequestInfo> {
        match output {
            Output::Response { connection, correlation_id, .. }
            | Output::Damaged { connection, correlation_id, .. } => {
                self.complete(Exchange::Client(*connection, *correlation_id), arrives)
            }
            _ => None,
        }
    }

    /// Returns the request that a response belongs to. The request stays pending if the response is
    /// held, because it will be sent again.
    fn complete(&mut self, exchange: Exchange, arrives: Result<Timestamp, CutMode>) -> Option<RequestInfo> {
        if arrives == Err(CutMode::Held) {
            self.pending.get(&exchange).cloned()
        } else {
            self.pending.remove(&exchange)
        }
    }

    /// Captures an external client's request that arrives immediately.
    pub(crate) fn capture_request(
        &mut self,
        now: Timestamp,
        (from, to): (NodeId, NodeId),
        request: &ClientRequest,
    ) {
        let (api, client) = self.track_request(request);
        self.push(CapturedMessage {
            sent: now,
            arrives: Ok(now),
            from,
            to,
            says: MessageSummary::Request,
            api,
            client,
        });
    }

    /// Captures a response to an external client that arrives immediately.
    pub(crate) fn capture_response(&mut self, now: Timestamp, (from, to): (NodeId, NodeId), output: &Output) {
        if let Some((api, client)) = self.match_response(output, Ok(now)) {
            self.push(CapturedMessage {
                sent: now,
                arrives: Ok(now),
                from,
                to,
                says: MessageSummary::Response,
                api,
                client,
            });
        }
    }
}
