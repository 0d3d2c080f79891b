//! A cluster's log of the points that it saw and the faults that it injected.

use std::fmt;
use std::str::FromStr;

use crate::names::{escape, unescape};
use crate::plan::{ParseError, Step};
use crate::point::Point;

/// The circumstances of a request that determine which actions apply to it.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct Traits {
    /// The service sent the request.
    pub from_service: bool,
    /// Another broker can take over the partition or the coordinator.
    pub is_replicated: bool,
    /// The client is a member of a group.
    pub is_member: bool,
    /// The partition already has records at the fetch offset.
    pub has_records: bool,
}

/// A request at a point.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct Sighting {
    pub point: Point,
    pub traits: Traits,
    /// The request's number in its cluster. A request for several partitions has several sightings.
    pub request: u64,
}

impl Sighting {
    /// Creates a sighting.
    pub const fn new(point: Point, traits: Traits, request: u64) -> Self {
        Self { point, traits, request }
    }
}

/// A line of a journal.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub enum Entry {
    Seen(Sighting),
    /// The plan's next step fired, at this point.
    Fired(Step),
    /// The plan's next step could not be injected, for this reason.
    Rejected(String),
}

impl fmt::Display for Entry {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Seen(Sighting { point, traits, request }) => {
                let Traits { from_service, is_replicated, is_member, has_records } = traits;
                write!(f, "seen {point} {request} {from_service} {is_replicated} {is_member} {has_records}")
            }
            Self::Fired(step) => write!(f, "fired {step}"),
            Self::Rejected(reason) => write!(f, "rejected {}", escape(reason)),
        }
    }
}

impl Entry {
    fn parse(line: &str) -> Option<Self> {
        Some(match line.split(' ').collect::<Vec<_>>()[..] {
            ["seen", point, request, from_service, is_replicated, is_member, has_records] => {
                let traits = Traits {
                    from_service: from_service.parse().ok()?,
                    is_replicated: is_replicated.parse().ok()?,
                    is_member: is_member.parse().ok()?,
                    has_records: has_records.parse().ok()?,
                };
                Self::Seen(Sighting::new(Point::parse(point)?, traits, request.parse().ok()?))
            }
            ["fired", step] => Self::Fired(step.parse().ok()?),
            ["rejected", reason] => Self::Rejected(unescape(reason)?),
            _ => return None,
        })
    }
}

/// The summary of a journal's entries.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct Journal {
    /// The sightings since the last step fired, at which a further step could be injected.
    pub sightings: Vec<Sighting>,
    /// The steps that fired, with the names and positions of this run.
    pub fired: Vec<Step>,
    /// The reason that the next step could not be injected.
    pub rejection: Option<String>,
}

impl Journal {
    /// Applies an entry.
    pub fn push(&mut self, entry: Entry) {
        match entry {
            Entry::Seen(sighting) => self.sightings.push(sighting),
            Entry::Fired(step) => {
                self.fired.push(step);
                self.sightings.clear();
                self.rejection = None;
            }
            Entry::Rejected(reason) => self.rejection = Some(reason),
        }
    }

    /// Combines the journals of a run's clusters. Only those in which the most steps fired count.
    pub fn merge<'a>(journals: impl IntoIterator<Item = &'a Self>) -> Self {
        let mut merged = Self::default();
        for journal in journals {
            if journal.fired.len() > merged.fired.len() {
                merged = journal.clone();
            } else if journal.fired.len() == merged.fired.len() {
                merged.sightings.extend_from_slice(&journal.sightings);
                merged.rejection = merged.rejection.or_else(|| journal.rejection.clone());
            }
        }
        merged
    }
}

/// Parses one entry per line. An unfinished last line is ignored, because the cluster may still be
/// writing it.
impl FromStr for Journal {
    type Err = ParseError;

    fn from_str(text: &str) -> Result<Self, ParseError> {
        let mut journal = Self::default();
        for line in text.split_inclusive('\n').filter_map(|line| line.strip_suffix('\n')) {
            journal.push(Entry::parse(line).ok_or_else(|| {
                ParseError(format!(
                    "a cluster reported {line:?}, which is invalid; use the same version of klamm for \
                     the command and the test's package"
                ))
            })?);
        }
        Ok(journal)
    }
}
