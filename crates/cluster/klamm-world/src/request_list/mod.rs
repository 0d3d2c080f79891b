//! Selects and counts the requests of external clients, for the tests that list or wait for them.
//!
//! A list comes from a replay, whose cost grows with the run. A live cluster therefore keeps
//! [`RequestCounts`], so that a wait replays the run only once it has enough requests.

mod counts;
mod fetch_sessions;
mod filter;
mod resources;

use klamm_common::TopicPartition;
use klamm_wire::{StrBytes, Uuid};

pub use self::counts::RequestCounts;
pub use self::fetch_sessions::FetchSessions;
pub use self::filter::RequestFilter;
pub use self::resources::Resources;
use crate::World;

/// Returns the name of a topic that a message identifies by name or by id.
pub fn topic_name(world: &World, name: &StrBytes, id: Uuid) -> StrBytes {
    let by_id = || Some(world.metadata()?.topics.by_id(id)?.name.clone());
    if name.is_empty() { by_id().unwrap_or_else(|| "(unknown topic)".into()) } else { name.clone() }
}

/// Returns the partition that a message identifies by topic name or by topic id.
pub fn partition_of(world: &World, name: &StrBytes, id: Uuid, index: i32) -> TopicPartition {
    TopicPartition::new(topic_name(world, name, id), index)
}
