//! Adds explanations to failed expectations about partitions.

use klamm_common::TopicPartition;
use klamm_world::Question;

use super::Runner;
use crate::backend::Backend;
use crate::expect::{Expectation, PartitionFact, ReplicaFact};
use crate::report::Failure;

impl<T: Backend> Runner<T> {
    /// Returns the failures of an expectation, with an explanation for those about a leader, an ISR
    /// or a high watermark.
    pub(super) fn check_and_explain(&self, expectation: &Expectation) -> Vec<Failure> {
        let explained = |(part, question): (Expectation, Option<Question>)| {
            let mut failures = self.check_one(&part);
            if let (Some(failure), Some(question)) = (failures.first_mut(), question) {
                let explanation = self.backend.with_world(|world| world.why(&question)).flatten();
                failure.explanation = explanation.map(|explanation| explanation.to_string());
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
                    (
                        Expectation::Partition { partition: partition.clone(), facts },
                        query_for(partition, fact),
                    )
                };
                facts.iter().map(part).collect()
            }
            Expectation::Replica { partition, broker, facts } => {
                let status = self.backend.partition(&partition.topic, partition.partition);
                let is_leader = status.is_some_and(|status| status.leader == Some(*broker));
                let part = |fact: &ReplicaFact| {
                    let (partition, broker, facts) = (partition.clone(), *broker, vec![fact.clone()]);
                    let is_explainable = is_leader && matches!(fact, ReplicaFact::HighWatermark(_));
                    let question = is_explainable.then(|| Question::HighWatermark(partition.clone()));
                    (Expectation::Replica { partition, broker, facts }, question)
                };
                facts.iter().map(part).collect()
            }
            _ => vec![(expectation.clone(), None)],
        }
    }
}

fn query_for(partition: &TopicPartition, fact: &PartitionFact) -> Option<Question> {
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
