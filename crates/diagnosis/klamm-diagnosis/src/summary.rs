//! The sentences of a scenario's summary that are not about a single question.

use klamm_common::trace::phrases::{List, count};
use klamm_common::{NodeId, TopicPartition};
use klamm_history::RejectedRequests;
use klamm_world::World;

use crate::explain::{Outage, describe_rejection};

pub const NO_ACTIVE_CONTROLLER: &str = "There is no active controller, so no leader or ISR can change.";

/// The number of partitions that an outage names.
const MAX_NAMED: usize = 3;

/// Returns a sentence with the error and the reason of some rejected requests.
pub fn describe_rejected(world: &World, rejected: &RejectedRequests) -> String {
    let RejectedRequests { client_id, api, requests, broker, rejection, .. } = rejected;
    let (error, reason) = (rejection.code.name(), describe_rejection(world, rejection));
    match requests {
        1 => {
            format!("Broker {broker} returned {error} for 1 {api:?} request of client {client_id}: {reason}.")
        }
        _ => format!(
            "Client {client_id} got {error} for {requests} {api:?} requests, most recently from broker {broker}: {reason}."
        ),
    }
}

/// Returns a clause such as `5 partitions (t-0, t-1, t-2 and 2 more) have no working leader`.
pub fn describe_outage(outage: Option<Outage>, partitions: &[TopicPartition]) -> String {
    let mut names: Vec<String> = partitions.iter().take(MAX_NAMED).map(ToString::to_string).collect();
    if partitions.len() > MAX_NAMED {
        names.push(format!("{} more", partitions.len() - MAX_NAMED));
    }
    let (singular, plural) = match outage {
        Some(Outage::NoLeader) => ("has no working leader", "have no working leader"),
        Some(Outage::RejectsWrites) => ("rejects writes with acks=all", "reject writes with acks=all"),
        None => ("is held up", "are held up"),
    };
    let predicate = if partitions.len() == 1 { singular } else { plural };
    format!("{} ({}) {predicate}", count(partitions.len(), "partition"), List(&names))
}

/// Returns a sentence with the number of partitions that each broker leads.
pub fn describe_leaders(partitions: usize, led: impl Iterator<Item = (NodeId, usize)>) -> String {
    let clauses = Vec::from_iter(led.map(|(id, led)| format!("broker {id} leads {led}")));
    format!("Of {}, {}.", count(partitions, "partition"), List(&clauses))
}
