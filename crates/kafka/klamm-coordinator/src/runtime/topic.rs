//! The internal topic in which a coordinator stores its state.

use klamm_common::TopicPartition;
use klamm_wire::StrBytes;

use crate::host::CoordinatorTimer;

/// A coordinator's topic, with the timer keys that the runtime uses for each partition.
#[derive(Debug)]
pub(crate) struct StateTopic {
    pub(crate) name: &'static str,
    /// Returns the timer key for loading the next chunk of a partition.
    pub(crate) load: fn(i32) -> CoordinatorTimer,
    /// Returns the timer key for a partition's write timeout.
    pub(crate) write_timeout: fn(i32) -> CoordinatorTimer,
}

impl StateTopic {
    /// Returns the given partition of the topic.
    pub(crate) fn partition(&self, partition: i32) -> TopicPartition {
        TopicPartition::new(StrBytes::from_static_str(self.name), partition)
    }
}
