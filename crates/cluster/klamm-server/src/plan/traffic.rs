//! The ways in which klamm times the records that it feeds to a service.

use std::fmt;

use crate::plan::names::{escape, unescape};
use crate::plan::point::{Point, is_process_name};

/// A service and one of the topics that it consumes.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct Stage {
    /// The service's name, which may be empty.
    pub service: String,
    pub topic: String,
}

impl Stage {
    /// Returns the stage that sends a fetch or a commit.
    pub fn of(point: &Point) -> Self {
        Self { service: point.service.clone(), topic: point.topic.text.clone() }
    }
}

/// The timing of the records in a run. A run without one feeds a third of the records before the
/// fault, a third during it, and the rest after it.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub enum Traffic {
    /// The records arrive together, as soon as the service fetches.
    Backlog,
    /// The same at the first of these times, in milliseconds since the service started to fetch.
    /// The last two records arrive at the other times.
    TimedBacklog([u32; 3]),
    /// The records keep arriving while a stage commits.
    Steady(Stage),
}

impl Traffic {
    /// Returns a noun phrase.
    pub fn describe(&self) -> String {
        match self {
            Self::Backlog | Self::TimedBacklog(_) => "a backlog".to_owned(),
            Self::Steady(stage) => format!("a steady flow into the topic {}", stage.topic),
        }
    }

    /// Parses the output of `Display`.
    pub fn parse(text: &str) -> Option<Self> {
        match text.split(':').collect::<Vec<_>>()[..] {
            ["backlog"] => Some(Self::Backlog),
            ["backlog", first, second, third] => {
                let times = [first.parse().ok()?, second.parse().ok()?, third.parse().ok()?];
                times.is_sorted().then_some(Self::TimedBacklog(times))
            }
            ["steady", stage] => {
                let (service, topic) = match stage.split_once('/') {
                    Some((service, topic)) => (is_process_name(service).then_some(service)?, topic),
                    None => ("", stage),
                };
                let topic = unescape(topic).filter(|topic| !topic.is_empty())?;
                Some(Self::Steady(Stage { service: service.to_owned(), topic }))
            }
            _ => None,
        }
    }
}

/// Formats the traffic as `backlog[:MS:MS:MS]` or `steady:[SERVICE/]TOPIC`.
impl fmt::Display for Traffic {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Backlog => f.write_str("backlog"),
            Self::TimedBacklog([first, second, third]) => write!(f, "backlog:{first}:{second}:{third}"),
            Self::Steady(Stage { service, topic }) => {
                write!(f, "steady:{service}{}{}", if service.is_empty() { "" } else { "/" }, escape(topic))
            }
        }
    }
}
