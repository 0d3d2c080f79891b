//! Plain-English explanations of a cluster's state.

use crate::explain::{Explanation, Fact, Question};
use klamm_common::TopicPartition;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// The aspect of a partition to explain.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum About {
    /// The current position of the high watermark.
    #[default]
    HighWatermark,
    /// The choice of the current leader, or the lack of one.
    Leader,
    /// The reason that replicas are not in the ISR.
    Isr,
    /// The reason that a produce request with acks=all is delayed or rejected.
    Produce,
    /// The reason that a consumer does not see a record.
    Consume,
    /// The reason that retention and compaction have not removed a record.
    Retention,
}

impl About {
    /// Returns the query for a partition, with default values for all optional parameters.
    pub const fn question(self, partition: TopicPartition) -> Question {
        match self {
            Self::HighWatermark => Question::HighWatermark(partition),
            Self::Leader => Question::Leader(partition),
            Self::Isr => Question::Isr(partition, None),
            Self::Produce => Question::Produce(partition),
            Self::Consume => Question::Consume { partition, offset: None, read_committed: false },
            Self::Retention => Question::Retention { partition, offset: None, replica: None },
        }
    }
}

/// An explanation, as a list of sentences.
#[derive(Debug, Serialize, JsonSchema)]
pub struct Why {
    /// The sentences. An explanation of the current state starts with the conclusion, and an
    /// explanation of an event starts with its root cause.
    pub sentences: Vec<Sentence>,
}

/// One sentence of an explanation.
#[derive(Debug, Serialize, JsonSchema)]
pub struct Sentence {
    /// The text of the sentence.
    pub text: String,
    /// The ids of the trace events that support the sentence, as far as they are retained.
    pub events: Vec<u64>,
    /// The cause or timer that the sentence states, if it states one.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub fact: Option<Fact>,
}

impl From<Explanation> for Why {
    fn from(explanation: Explanation) -> Self {
        let sentences = explanation.reasons.into_iter().map(|reason| Sentence {
            text: reason.sentence,
            events: reason.events.iter().map(|event| event.0).collect(),
            fact: reason.fact,
        });
        Self { sentences: sentences.collect() }
    }
}

/// Parses a partition name such as `orders-0`.
pub fn partition(name: &str) -> Option<TopicPartition> {
    let (topic, at) = name.rsplit_once('-')?;
    Some(TopicPartition::new(topic.to_owned(), at.parse::<i32>().ok()?))
}
