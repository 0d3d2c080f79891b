//! Recognizes a service that processes the records of a partition concurrently.

use super::{ExpectedOutput, records};
use crate::service::{Input, Output, Position};

impl ExpectedOutput {
    /// Returns whether a record's output precedes that of an earlier record in the same partition.
    pub(crate) fn has_overtaken_record(&self, output: &Output, inputs: &[Input]) -> bool {
        for (name, topic) in &self.topics {
            let origins = topic.origins();
            let (mut partition, mut sources) = (None, Vec::<&Position>::new());
            for arrival in topic.arrivals(records(output, name)) {
                let current = arrival.record.position.as_ref().map(|position| position.partition);
                if std::mem::replace(&mut partition, current) != current {
                    sources.clear();
                }
                let input = origins[arrival.expected].and_then(|index| inputs.get(index));
                let Some(source) = input.and_then(|input| input.record.position.as_ref()) else { continue };
                if sources
                    .iter()
                    .any(|other| other.is_in_partition_of(source) && other.offset > source.offset)
                {
                    return true;
                }
                sources.push(source);
            }
        }
        false
    }
}
