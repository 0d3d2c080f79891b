//! Message capture: records every request and response that is sent, and whether and when it
//! arrives.

use std::collections::VecDeque;

use klamm_client::ClientEvent;
use klamm_node::{CallId, ConnectionId, NodeId, Timestamp};
use klamm_sorted::SortedMap;
use klamm_wire::StrBytes;
use klamm_wire::api::api_of;

use crate::event::Event;
use crate::fault::Fate;
use crate::input::{ClientRequest, Output};
use crate::network::Body;

/// The maximum number of captured messages to buffer. The oldest are dropped first.
const MOST: usize = 20_000;

/// A captured message.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Flight {
    /// The time at which the message was sent.
    pub sent: Timestamp,
    /// The arrival time, or the reason why the message does not arrive. A held message is sent
    /// again when its fault is healed.
    pub arrives: Result<Timestamp, Fate>,
    /// The sender. Clients that are not simulated are [`OUTSIDE`](crate::fault::OUTSIDE).
    pub from: NodeId,
    /// The receiver.
    pub to: NodeId,
    pub says: Says,
    /// Kafka's name for the request's API, such as `Fetch`.
    pub api: &'static str,
    /// The `client.id`, if a client sent the request.
    pub client: Option<StrBytes>,
}

/// The kind of a captured message.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Says {
    Request,
    Answer,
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
type Asked = (&'static str, Option<StrBytes>);

/// The captured messages, and the requests that are waiting for a response.
#[derive(Debug, Default)]
pub(crate) struct Film {
    pub(crate) flights: VecDeque<Flight>,
    open: SortedMap<Exchange, Asked>,
}

impl Film {
    /// Captures an event that is being sent. Ignores everything except requests, and responses and
    /// failures for captured requests.
    pub(crate) fn see(
        &mut self,
        sent: Timestamp,
        arrives: Result<Timestamp, Fate>,
        (from, to): (NodeId, NodeId),
        event: &Event,
    ) {
        let (says, (api, client)) = match event {
            Event::Arrival(message) => match &message.body {
                Body::Request { call, request, asker, .. } => {
                    let client = asker.as_ref().and_then(|asker| asker.client_id.clone());
                    let asked = (api_of(request).name, client);
                    self.open.insert(Exchange::Nodes(from, *call), asked.clone());
                    (Says::Request, asked)
                }
                Body::Response { call, .. } => {
                    let Some(asked) = self.end(Exchange::Nodes(to, *call), arrives) else { return };
                    (Says::Answer, asked)
                }
                Body::Failure { call, .. } => {
                    let Some(asked) = self.end(Exchange::Nodes(to, *call), arrives) else { return };
                    (Says::Failure, asked)
                }
            },
            Event::FromClient { request, .. } | Event::FromOutside { request, .. } => {
                (Says::Request, self.ask(request))
            }
            Event::ToClient(_, ClientEvent::Response { connection, correlation_id, .. }) => {
                let exchange = Exchange::Client(*connection, *correlation_id);
                let Some(asked) = self.end(exchange, arrives) else { return };
                (Says::Answer, asked)
            }
            Event::ToOutside { output, .. } => {
                let Some(asked) = self.answer(output, arrives) else { return };
                (Says::Answer, asked)
            }
            _ => return,
        };
        self.keep(Flight { sent, arrives, from, to, says, api, client });
    }

    fn keep(&mut self, flight: Flight) {
        if self.flights.len() == MOST {
            self.flights.pop_front();
        }
        self.flights.push_back(flight);
    }

    fn ask(&mut self, request: &ClientRequest) -> Asked {
        let asked = (api_of(&request.request).name, request.client_id.clone());
        self.open.insert(Exchange::Client(request.connection, request.correlation_id), asked.clone());
        asked
    }

    fn answer(&mut self, output: &Output, arrives: Result<Timestamp, Fate>) -> Option<Asked> {
        match output {
            Output::Response { connection, correlation_id, .. }
            | Output::Damaged { connection, correlation_id, .. } => {
                self.end(Exchange::Client(*connection, *correlation_id), arrives)
            }
            _ => None,
        }
    }

    /// Returns the request that a response belongs to. The request stays pending if the response is
    /// held, because it will be sent again.
    fn end(&mut self, exchange: Exchange, arrives: Result<Timestamp, Fate>) -> Option<Asked> {
        if arrives == Err(Fate::Held) {
            self.open.get(&exchange).cloned()
        } else {
            self.open.remove(&exchange)
        }
    }

    /// Captures an external client's request that arrives immediately.
    pub(crate) fn see_request(
        &mut self,
        now: Timestamp,
        (from, to): (NodeId, NodeId),
        request: &ClientRequest,
    ) {
        let (api, client) = self.ask(request);
        self.keep(Flight { sent: now, arrives: Ok(now), from, to, says: Says::Request, api, client });
    }

    /// Captures a response to an external client that arrives immediately.
    pub(crate) fn see_answer(&mut self, now: Timestamp, (from, to): (NodeId, NodeId), output: &Output) {
        if let Some((api, client)) = self.answer(output, Ok(now)) {
            self.keep(Flight { sent: now, arrives: Ok(now), from, to, says: Says::Answer, api, client });
        }
    }
}
