//! Adds explanations to failed expectations about partitions.

use klamm_node::TopicPartition;
use klamm_world::Question;

use super::Runner;
use crate::expect::{Expectation, PartitionFact, ReplicaFact};
use crate::report::Failure;
use crate::theatre::Theatre;

impl<T: Theatre> Runner<T> {
    /// Returns the failures of an expectation, with an explanation for those about a leader, an ISR
    /// or a high watermark.
    pub(super) fn check_and_explain(&self, expectation: &Expectation) -> Vec<Failure> {
        let explained = |(part, question): (Expectation, Option<Question>)| {
            let mut failures = self.check_one(&part);
            if let (Some(failure), Some(question)) = (failures.first_mut(), question) {
                let answer = self.stage.look(|world| world.why(&question)).flatten();
                failure.why = answer.map(|answer| answer.to_string());
            }
            failures
        };
        let mut failures: Vec<_> = self.parts(expectation).into_iter().flat_map(explained).collect();
        // A missing partition fails every property in the same way.
        failures.dedup();
        failures
    }

    /// Splits an expectation into one per property, each with the query that explains its failure.
    fn parts(&self, expectation: &Expectation) -> Vec<(Expectation, Option<Question>)> {
        match expectation {
            Expectation::Partition { partition, facts } => {
                let part = |fact: &PartitionFact| {
                    let facts = vec![fact.clone()];
                    (Expectation::Partition { partition: partition.clone(), facts }, about(partition, fact))
                };
                facts.iter().map(part).collect()
            }
            Expectation::Replica { partition, broker, facts } => {
                let status = self.stage.partition(&partition.topic, partition.partition);
                let leads = status.is_some_and(|status| status.leader == Some(*broker));
                let part = |fact: &ReplicaFact| {
                    let (partition, broker, facts) = (partition.clone(), *broker, vec![fact.clone()]);
                    let asks = leads && matches!(fact, ReplicaFact::HighWatermark(_));
                    let question = asks.then(|| Question::HighWatermark(partition.clone()));
                    (Expectation::Replica { partition, broker, facts }, question)
                };
                facts.iter().map(part).collect()
            }
            _ => vec![(expectation.clone(), None)],
        }
    }
}

fn about(partition: &TopicPartition, fact: &PartitionFact) -> Option<Question> {
    let partition = partition.clone();
    Some(match fact {
        PartitionFact::Leader(_) => Question::Leader(partition),
        PartitionFact::Isr(_) => Question::Isr(partition, None),
        PartitionFact::HighWatermark(_) => Question::HighWatermark(partition),
        PartitionFact::LastStableOffset(_) => {
            Question::Consume { partition, offset: None, read_committed: true }
        }
        _ => return None,
    })
}

#[cfg(test)]
mod tests;
