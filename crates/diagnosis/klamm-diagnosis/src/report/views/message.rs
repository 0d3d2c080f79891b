//! Messages between nodes and clients, for the web UI's animation.

use std::time::Duration;

use klamm_common::{NodeId, Timestamp};
use klamm_world::fault::CutMode;
use klamm_world::{CapturedMessage, MessageSummary};
use schemars::JsonSchema;
use serde::Serialize;

/// A request or response in transit.
#[derive(Debug, Serialize, JsonSchema)]
pub struct Message {
    /// The sender's node id, or null for a client.
    from: Option<i32>,
    /// The receiver's node id, or null for a client.
    to: Option<i32>,
    /// The `client.id`, if the request is from a client.
    client: Option<String>,
    /// The Kafka API name, such as `Fetch`.
    api: &'static str,
    kind: MessageKind,
    sent_ms: f64,
    /// The arrival time in milliseconds, or null if the message does not arrive.
    arrives_ms: Option<f64>,
    delivery: Delivery,
}

/// The kind of a message.
#[derive(Debug, Serialize, JsonSchema)]
#[serde(rename_all = "lowercase")]
enum MessageKind {
    Request,
    Response,
    /// The receiver sees a connection failure.
    Failure,
}

/// The delivery outcome of a message.
#[derive(Debug, Clone, Copy, Serialize, JsonSchema)]
#[serde(rename_all = "lowercase")]
enum Delivery {
    Arrives,
    /// The message is held until its fault is healed.
    Held,
    Lost,
}

/// Converts captured messages, with times relative to `start`.
pub fn messages(flights: &[CapturedMessage], start: Timestamp) -> Vec<Message> {
    flights.iter().map(|flight| message(flight, start)).collect()
}

fn message(flight: &CapturedMessage, start: Timestamp) -> Message {
    let ms = |time: Duration| time.as_secs_f64() * 1e3;
    let kind = match flight.says {
        MessageSummary::Request => MessageKind::Request,
        MessageSummary::Response => MessageKind::Response,
        MessageSummary::Failure => MessageKind::Failure,
    };
    let delivery = match flight.arrives {
        Ok(_) => Delivery::Arrives,
        Err(CutMode::Held) => Delivery::Held,
        Err(CutMode::Lost) => Delivery::Lost,
    };
    Message {
        from: node_id(flight.from),
        to: node_id(flight.to),
        client: flight.client.as_deref().map(str::to_owned),
        api: flight.api,
        kind,
        sent_ms: ms(flight.sent.since(start)),
        arrives_ms: flight.arrives.ok().map(|at| ms(at.since(start))),
        delivery,
    }
}

/// Returns a node's id, or `None` for a client.
fn node_id(NodeId(id): NodeId) -> Option<i32> {
    (id >= 0).then_some(id)
}
