//! A message of a playback, and whether it is worth showing.

use klamm_common::{NodeId, TopicPartition};
use klamm_diagnosis::report::history::error_name;
use klamm_wire::{Api, ApiKey, Response};
use klamm_world::World;
use klamm_world::fault::CutMode;
use klamm_world::observer::{ObservedMessage, Payload, Requester};
use serde::Serialize;

use super::fields::{self, Fields, Part};

/// A request or a response. `from` or `to` is `None` for a client.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub(super) struct Message {
    from: Option<i32>,
    pub(super) to: Option<i32>,
    client: Option<String>,
    api: &'static str,
    kind: Kind,
    delivery: Delivery,
    /// The first error of a response that is not in one of `parts`.
    error: Option<String>,
    /// Whether this is a fetch of the metadata log.
    is_metadata: bool,
    parts: Vec<Part>,
    /// The receiver's metadata before a response from the metadata log.
    #[serde(skip)]
    metadata_before: Option<Vec<Part>>,
    #[serde(skip)]
    pub(super) visibility: Visibility,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "lowercase")]
enum Kind {
    Request,
    Response,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
#[serde(rename_all = "lowercase")]
enum Delivery {
    Arrives,
    Held,
    Lost,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Visibility {
    Always,
    /// The message is periodic, and is shown only if it changes something.
    WithEffect,
}

/// The messages of one kind between two parties.
#[derive(Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Channel {
    from: Option<i32>,
    to: Option<i32>,
    client: Option<String>,
    api: &'static str,
    kind: Kind,
}

impl Message {
    /// Returns `None` for a message that concerns only other partitions.
    pub(super) fn of(
        world: &World,
        observed: &ObservedMessage<'_>,
        client: Option<String>,
        partitions: &[TopicPartition],
    ) -> Option<Self> {
        let requester: Option<NodeId> = match observed.requester {
            Requester::Node(node) => Some(node),
            Requester::Client(_) => None,
        };
        let responder = Some(observed.responder.0);
        let (kind, from, to) = match observed.payload {
            Payload::Request { .. } => (Kind::Request, requester.map(|node| node.0), responder),
            Payload::Response(_) => (Kind::Response, responder, requester.map(|node| node.0)),
        };
        let is_metadata =
            observed.api == ApiKey::Fetch && world.settings().controllers.contains(&observed.responder);
        let has_parts = fields::has_parts(observed.api) && !is_metadata;
        let parts: Vec<Part> =
            if has_parts { fields::parts(world, observed, partitions) } else { Vec::new() };
        let error: Option<String> = match observed.payload {
            Payload::Response(response) if parts.is_empty() => first_error(response, has_parts),
            _ => None,
        };
        if has_parts && parts.is_empty() && error.is_none() {
            return None;
        }
        let is_routine = match requester {
            _ if is_metadata => true,
            Some(follower) if observed.api == ApiKey::Fetch && observed.stopped.is_none() => {
                parts.iter().all(|part| is_idle_fetch(world, follower, observed.responder, part))
            }
            _ => is_periodic(observed.api),
        };
        let is_notable = !is_routine || (error.is_some() && !is_metadata);
        let metadata_receiver = requester.filter(|_| is_metadata && kind == Kind::Response);
        Some(Self {
            metadata_before: metadata_receiver
                .map(|broker| fields::applied_metadata(world, broker, partitions)),
            from,
            to,
            client,
            api: Api::of(observed.api).name,
            kind,
            delivery: match observed.stopped {
                None => Delivery::Arrives,
                Some(CutMode::Held) => Delivery::Held,
                Some(CutMode::Lost) => Delivery::Lost,
            },
            error,
            is_metadata,
            parts,
            visibility: if is_notable { Visibility::Always } else { Visibility::WithEffect },
        })
    }

    /// Adds the changes that a response from the metadata log has caused, after it was handled.
    pub(super) fn add_metadata_changes(&mut self, world: &World, partitions: &[TopicPartition]) {
        let (Some(before), Some(broker)) = (self.metadata_before.take(), self.to) else { return };
        self.parts = fields::applied_metadata(world, NodeId(broker), partitions);
        self.parts.retain(|part| !before.contains(part));
        if !self.parts.is_empty() {
            self.visibility = Visibility::Always;
        }
    }

    pub(super) fn is_broker_heartbeat(&self) -> bool {
        self.api == Api::of(ApiKey::BrokerHeartbeat).name && self.kind == Kind::Request
    }

    pub(super) fn channel(&self) -> Channel {
        Channel { from: self.from, to: self.to, client: self.client.clone(), api: self.api, kind: self.kind }
    }
}

/// Returns whether clients or nodes send this request all the time.
const fn is_periodic(api: ApiKey) -> bool {
    matches!(
        api,
        ApiKey::ApiVersions
            | ApiKey::Metadata
            | ApiKey::Heartbeat
            | ApiKey::ConsumerGroupHeartbeat
            | ApiKey::ShareGroupHeartbeat
            | ApiKey::BrokerHeartbeat
            | ApiKey::BeginQuorumEpoch
    )
}

/// Returns whether a fetch repeats the leader's log end offset, or its response is empty.
fn is_idle_fetch(world: &World, follower: NodeId, leader: NodeId, part: &Part) -> bool {
    match &part.fields {
        Fields::Fetch { offset, .. } => {
            let Some(view) = world.replica_view(leader, &part.name) else { return false };
            let is_at_end = view.log_end == *offset;
            // Outside the ISR, even a repeated offset shows that the follower has caught up.
            let is_in_isr = view.leading.is_some_and(|leading| leading.maximal_isr.contains(&follower));
            is_at_end
                && is_in_isr
                && fields::known_offset(world, leader, follower, &part.name) == Some(*offset)
        }
        Fields::FetchResult { records, diverging, error, .. } => {
            records.count == 0 && diverging.is_none() && error.is_none()
        }
        _ => false,
    }
}

/// Returns a response's error. With `has_parts`, the errors of other partitions do not count.
fn first_error(response: &Response, has_parts: bool) -> Option<String> {
    match response {
        Response::Fetch(fetch) => error_name(fetch.error_code.code()),
        Response::Other(_) if has_parts => None,
        Response::Other(other) => other.error_codes().into_iter().find_map(error_name),
    }
}
