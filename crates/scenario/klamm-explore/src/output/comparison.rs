//! What the user has declared about a service's output.

use std::fmt;
use std::str::FromStr;

use klamm_server::plan::matches_glob;

use crate::runner::Error;
use crate::service::OBSERVED;

/// The characters that start the name of a part of a field: a member, an element or a word.
const PART_MARKS: [char; 3] = ['.', '[', '#'];

/// The options for the comparison of outputs. Topics are glob patterns.
#[derive(Debug, Clone, Default)]
pub struct Comparison {
    /// The fields that together identify a record.
    pub id_fields: Vec<FieldPattern>,
    pub ignored_fields: Vec<FieldPattern>,
    /// The topics in which only the last record of each key counts.
    pub last_per_key: Vec<String>,
    pub ignored_topics: Vec<String>,
    /// Glob patterns for the names of the headers that are not compared.
    pub ignored_headers: Vec<String>,
    /// The details in which every difference is a failure, instead of a side effect.
    pub required: Vec<Detail>,
}

/// What is compared besides the keys and the values of the records.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Detail {
    /// The order of each key's records.
    Order,
    Headers,
}

impl FromStr for Detail {
    type Err = Error;

    fn from_str(text: &str) -> Result<Self, Error> {
        match text {
            "order" => Ok(Self::Order),
            "headers" => Ok(Self::Headers),
            _ => Err(Error::new("expected headers or order")),
        }
    }
}

impl Comparison {
    pub(super) fn ignores_header(&self, name: &str) -> bool {
        self.ignored_headers.iter().any(|pattern| matches_glob(pattern, name))
    }

    pub(crate) fn ignores_topic(&self, topic: &str) -> bool {
        topic != OBSERVED && self.ignored_topics.iter().any(|pattern| matches_glob(pattern, topic))
    }

    pub(super) fn is_last_per_key(&self, topic: &str) -> bool {
        self.last_per_key.iter().any(|pattern| matches_glob(pattern, topic))
    }

    pub(super) fn ignores_field(&self, topic: &str, field: &str) -> bool {
        self.ignored_fields.iter().any(|pattern| pattern.matches(topic, field))
    }

    pub(super) fn is_id_field(&self, topic: &str, field: &str) -> bool {
        self.id_fields.iter().any(|pattern| pattern.matches(topic, field))
    }
}

/// A field and its parts, in one topic or in all: `[TOPIC=]FIELD`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct FieldPattern {
    topic: Option<String>,
    field: String,
}

impl FieldPattern {
    /// Creates the pattern for a field of a topic, or of the lines of `--observe`.
    pub(super) fn new(topic: &str, field: &str) -> Self {
        Self { topic: (topic != OBSERVED).then(|| topic.to_owned()), field: field.to_owned() }
    }

    /// Returns whether the pattern names a topic, and matches this one.
    pub(super) fn names_topic(&self, topic: &str) -> bool {
        self.topic.as_ref().is_some_and(|pattern| matches_glob(pattern, topic))
    }

    pub(super) fn matches(&self, topic: &str, field: &str) -> bool {
        let is_part = |mark: &char| matches_glob(&format!("{}{mark}*", self.field), field);
        (self.topic.is_none() || self.names_topic(topic))
            && (matches_glob(&self.field, field) || PART_MARKS.iter().any(is_part))
    }
}

impl fmt::Display for FieldPattern {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match &self.topic {
            Some(topic) => write!(f, "{topic}={}", self.field),
            None => f.write_str(&self.field),
        }
    }
}

/// A field that starts with neither `key` nor `value` is a member of the value.
impl FromStr for FieldPattern {
    type Err = Error;

    fn from_str(text: &str) -> Result<Self, Error> {
        let (topic, field) = match text.split_once('=') {
            Some((topic, field)) => (Some(topic.to_owned()), field),
            None => (None, text),
        };
        if field.is_empty() || topic.as_deref() == Some("") {
            return Err(Error::new("expected FIELD or TOPIC=FIELD, such as out=value.invoice"));
        }
        let has_root = matches!(field.split(PART_MARKS).next(), Some("key" | "value"));
        Ok(Self { topic, field: if has_root { field.to_owned() } else { format!("value.{field}") } })
    }
}
