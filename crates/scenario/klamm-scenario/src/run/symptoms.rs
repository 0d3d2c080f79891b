//! Finds what a scenario's clients are trying to do, so that a report can explain why they cannot.

use std::time::Duration;

use klamm_common::TopicPartition;
use klamm_diagnosis::explain::{Explain as _, Explanation, Question, Scope};
use klamm_world::World;

use super::Runner;
use crate::backend::Backend;
use crate::step::Step;

/// Something that a client needs of the cluster.
#[derive(Debug, Clone)]
pub(super) struct Symptom {
    pub(super) question: Question,
    /// The client's name, unless the question is about all members of a group.
    client: Option<String>,
}

impl Symptom {
    fn of_client(question: Question, client: &str) -> Self {
        Self { question, client: Some(client.to_owned()) }
    }

    pub(super) fn explain(&self, world: &World, omits_history: bool) -> Option<Explanation> {
        world.why_for(&self.question, Scope { client_id: self.client.as_deref(), omits_history })
    }

    pub(super) const fn partition(&self) -> Option<&TopicPartition> {
        match &self.question {
            Question::Produce(partition) | Question::Consume { partition, .. } => Some(partition),
            _ => None,
        }
    }
}

impl<T: Backend> Runner<T> {
    /// Returns what the client of a step needs.
    pub(super) fn symptoms_of_step(&self, step: &Step) -> Vec<Symptom> {
        match step {
            Step::Send { send, .. } => self.producer_symptoms(&send.client, std::slice::from_ref(&send.to)),
            Step::Await { client, .. } | Step::EndLoad { client, .. } => {
                self.producer_symptoms(client, self.blocked.targets.get(client).cloned().as_slice())
            }
            Step::Transaction(transaction) => self.producer_symptoms(&transaction.client, &[]),
            Step::Consume(consume) => vec![self.read_symptom(&consume.client, consume.partition.clone())],
            Step::Member { client, .. } => self.member_symptoms(client),
            _ => Vec::new(),
        }
    }

    /// Returns what the clients need that keep running between steps.
    pub(super) fn background_symptoms(&self) -> Vec<Symptom> {
        let mut symptoms = Vec::new();
        for (name, producer) in self.producers.active() {
            let partitions = Vec::from_iter(producer.pending_partitions());
            if !partitions.is_empty() {
                symptoms.extend(self.producer_symptoms(name, &partitions));
            }
        }
        for group in self.members.of_group.keys() {
            symptoms.push(Symptom { question: Question::Group(group.clone().into()), client: None });
        }
        symptoms
    }

    pub(super) fn producer_symptoms(&self, name: &str, partitions: &[TopicPartition]) -> Vec<Symptom> {
        let Some(producer) = self.producers.get(name) else { return Vec::new() };
        let mut symptoms = Vec::from_iter(
            partitions.iter().map(|at| Symptom::of_client(Question::Produce(at.clone()), name)),
        );
        match &producer.spec().transactional {
            Some(transactional) => symptoms
                .push(Symptom::of_client(Question::Transaction(transactional.id.clone().into()), name)),
            None if producer.needs_producer_id() => {
                symptoms.push(Symptom::of_client(Question::Client(name.to_owned().into()), name))
            }
            None => {}
        }
        symptoms
    }

    pub(super) fn member_symptoms(&self, name: &str) -> Vec<Symptom> {
        let Some((client, spec)) = self.member_and_spec(name) else { return Vec::new() };
        let mut symptoms = Vec::new();
        if let Some(group) = &spec.member.group {
            symptoms.push(Symptom { question: Question::Group(group.group_id.clone()), client: None });
        }
        let positions = self.backend.with_world(|world| world.client_positions(client)).unwrap_or_default();
        symptoms.extend(positions.into_keys().map(|at| self.read_symptom(name, at)));
        symptoms
    }

    fn read_symptom(&self, name: &str, partition: TopicPartition) -> Symptom {
        let read_committed = self.member_spec(name).is_some_and(|spec| spec.read_committed);
        Symptom::of_client(Question::Consume { partition, offset: None, read_committed }, name)
    }

    /// Returns the `request.timeout.ms` of a step's producer, whose records can predate the step.
    pub(super) fn request_timeout_of(&self, step: &Step) -> Duration {
        let producer = match step {
            Step::Await { client, .. } | Step::EndLoad { client, .. } => self.producers.get(client),
            _ => None,
        };
        producer.map_or(Duration::ZERO, |producer| producer.spec().request_timeout)
    }
}
