//! Adds explanations to failed steps and expectations about partitions.

use klamm_common::{NodeId, TopicPartition};
use klamm_diagnosis::experiment::{self, Experiment};
use klamm_diagnosis::explain::{Explain as _, Question, Reason};
use klamm_wire::ErrorCode;

use super::{Experiments, Runner};
use crate::backend::Backend;
use crate::expect::{Expectation, PartitionFact, RecordPattern, ReplicaFact};
use crate::report::{Failure, Record};
use crate::step::Step;

impl<T: Backend> Runner<T> {
    /// Returns the failures of an expectation, with an explanation for those about a leader, an
    /// ISR, a high watermark, an assignment, a group or records that are still in a log.
    pub(super) fn check_and_explain(&self, expectation: &Expectation) -> Vec<Failure> {
        let explained = |(part, question): (Expectation, Option<Question>)| {
            let mut failures = self.check_one(&part);
            if let Some(failure) = failures.first_mut() {
                failure.explanation = match (question, &part) {
                    (Some(question), _) => self.why(&question),
                    (None, Expectation::Partition { partition, facts })
                        if facts.iter().any(is_assignment) =>
                    {
                        self.blockers(partition)
                    }
                    _ => None,
                };
            }
            failures
        };
        let mut failures: Vec<_> = self.parts(expectation).into_iter().flat_map(explained).collect();
        // A missing partition fails every property in the same way.
        failures.dedup();
        failures
    }

    /// Explains the first failure of a read or of `settle`.
    pub(super) fn explain_step(&self, step: &Step, failures: &mut [Failure]) {
        let Some(failure) = failures.first_mut() else { return };
        match step {
            Step::Consume(consume) if failure.actual == ErrorCode::CorruptMessage.name() => {
                failure.explanation = self.blockers(&consume.partition);
            }
            // The explanation describes the leader's log.
            Step::Consume(consume)
                if failure.actual == ErrorCode::OffsetOutOfRange.name() && consume.broker.is_none() =>
            {
                let partition = consume.partition.clone();
                let position =
                    self.consumers.get(&consume.client).and_then(|consumer| consumer.position(&partition));
                let offset = position.map(|position| position.next);
                failure.explanation =
                    self.why(&Question::Consume { partition, offset, read_committed: false });
            }
            Step::Settle(_) => {
                let unsettled = self.partitions().into_iter().find(|at| !self.is_partition_settled(at));
                failure.explanation = unsettled
                    .and_then(|at| self.blockers(&at).or_else(|| self.why(&Question::Isr(at, None))));
            }
            _ => {}
        }
    }

    /// Returns the explanation of a failure, with its experiment.
    fn why(&self, question: &Question) -> Option<String> {
        let mut explanation = self.backend.with_world(|world| world.why(question))??;
        if self.experiments != Experiments::Never {
            explanation.reasons.extend(self.experiment(question, None));
        }
        Some(explanation.to_string())
    }

    /// Runs the experiment for a question, outside the lock of a live cluster.
    pub(super) fn experiment(&self, question: &Question, client_id: Option<&str>) -> Vec<Reason> {
        let prepared = self.backend.with_world(|world| Experiment::prepare(world, question, client_id));
        experiment::reasons(prepared.flatten())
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
                let log_start = status.as_ref().and_then(|status| Some(status.logs.get(broker)?.log_start));
                let is_leader = status.is_some_and(|status| status.leader == Some(*broker));
                let part = |fact: &ReplicaFact| {
                    let (partition, broker, facts) = (partition.clone(), *broker, vec![fact.clone()]);
                    let question = match fact {
                        ReplicaFact::HighWatermark(_) if is_leader => {
                            Some(Question::HighWatermark(partition.clone()))
                        }
                        ReplicaFact::LogStart(expected)
                            if log_start.is_some_and(|start| start < *expected) =>
                        {
                            Some(Question::Retention {
                                partition: partition.clone(),
                                offset: Some(expected - 1),
                                replica: Some(broker),
                            })
                        }
                        _ => None,
                    };
                    (Expectation::Replica { partition, broker, facts }, question)
                };
                facts.iter().map(part).collect()
            }
            Expectation::Log { partition, broker, from, records } => {
                let offset = self.first_unexpected_offset(partition, *broker, *from, records);
                let question = offset.map(|offset| Question::Retention {
                    partition: partition.clone(),
                    offset: Some(offset),
                    replica: Some(*broker),
                });
                vec![(expectation.clone(), question)]
            }
            Expectation::Group { group, .. } => {
                vec![(expectation.clone(), Some(Question::Group(group.clone().into())))]
            }
            _ => vec![(expectation.clone(), None)],
        }
    }

    /// Returns the first record that a log should no longer have, if the log would match without
    /// some of its records, and not only the last ones.
    fn first_unexpected_offset(
        &self,
        at: &TopicPartition,
        broker: NodeId,
        from: Option<i64>,
        expected: &[RecordPattern],
    ) -> Option<i64> {
        let mut remaining = expected.iter().peekable();
        let mut unexpected = None;
        for Record { offset, value, .. } in self.records(broker, at) {
            let is_before_the_end = remaining.peek().is_some() || expected.is_empty();
            if from.is_none_or(|from| offset >= from)
                && remaining.next_if(|record| *record.value == *value).is_none()
                && is_before_the_end
            {
                unexpected.get_or_insert(offset);
            }
        }
        unexpected.filter(|_| remaining.peek().is_none())
    }
}

const fn is_assignment(fact: &PartitionFact) -> bool {
    matches!(fact, PartitionFact::Replicas(_) | PartitionFact::Adding(_) | PartitionFact::Removing(_))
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
