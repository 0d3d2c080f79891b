//! Turns the description of a cluster's topics into a scenario that reaches the same leaders and
//! ISRs.

mod draft;
mod parse;
mod steps;

use klamm_sorted::{SortedMap, SortedSet};
use klamm_wire::KafkaVersion;

pub use self::draft::GeneratedScenario;
pub use self::parse::configs;
use crate::Notes;

/// What is known of a cluster, from `kafka-topics --describe` or from its brokers.
#[derive(Debug, Default)]
pub struct Description {
    pub topics: SortedMap<String, Topic>,
    /// The running brokers and their racks. The output of `kafka-topics` does not have them.
    pub running: Option<SortedMap<i32, Option<String>>>,
    /// The brokers that the output lists as `Offline`, if it has that column.
    pub offline: Option<SortedSet<i32>>,
    /// The brokers that are down although they are not fenced, if there is no active controller.
    pub lost_quorum: Option<SortedSet<i32>>,
    /// The node ids of the metadata quorum's voters, if they are known.
    pub voters: SortedSet<i32>,
    /// The server properties.
    pub config: SortedMap<String, String>,
    pub release: Option<KafkaVersion>,
    pub notes: Notes,
}

#[derive(Debug, Default)]
pub struct Topic {
    /// The stated number of partitions. An excerpt describes fewer.
    pub partition_count: i32,
    pub config: SortedMap<String, String>,
    pub partitions: SortedMap<i32, Partition>,
}

#[derive(Debug, Default, PartialEq, Eq)]
pub struct Partition {
    pub leader: Option<i32>,
    pub replicas: Vec<i32>,
    pub isr: Vec<i32>,
    /// The eligible leader replicas, if the cluster reports them.
    pub elr: Option<Vec<i32>>,
    pub is_reassigning: bool,
}

impl Description {
    fn partitions(&self) -> impl Iterator<Item = &Partition> {
        self.topics.values().flat_map(|topic| topic.partitions.values())
    }

    /// Returns the brokers that are running or have a replica.
    pub fn brokers(&self) -> SortedSet<i32> {
        let replicas = self.partitions().flat_map(|partition| &partition.replicas);
        replicas.chain(self.running.iter().flat_map(SortedMap::keys)).copied().collect()
    }
}

/// Formats node ids as a value of the scenario language.
fn nodes(ids: &[i32]) -> String {
    if ids.is_empty() { "none".to_owned() } else { Vec::from_iter(ids.iter().map(i32::to_string)).join(",") }
}
