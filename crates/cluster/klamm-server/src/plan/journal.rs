//! A cluster's log of the points that it saw and the faults that it injected.

use std::fmt;
use std::str::FromStr;
use std::time::Duration;

use crate::plan::names::{escape, unescape};
use crate::plan::point::{Api, Point};
use crate::plan::token::{ParseError, Step};

/// The circumstances of a request that determine which actions apply to it.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct Traits {
    /// The service sent the request.
    pub from_service: bool,
    /// Another broker can take over the partition or the coordinator.
    pub is_replicated: bool,
    /// The client is a member of a group.
    pub is_member: bool,
    /// The partition already has records at the fetch offset.
    pub has_records: bool,
    /// The producer uses `acks=all`.
    pub has_acks_all: bool,
    /// The producer is idempotent.
    pub is_idempotent: bool,
    /// The producer writes, or the request to the Schema Registry is sent, while a client is
    /// reading another topic that has records.
    pub follows_read: bool,
    /// The fetched topic is compacted.
    pub is_compacted: bool,
    /// The committing group reads every topic of another group, and further ones.
    pub reads_more: bool,
    /// Clients authenticate with SASL.
    pub uses_sasl: bool,
}

impl Traits {
    const fn flags(&mut self) -> [&mut bool; 10] {
        [
            &mut self.from_service,
            &mut self.is_replicated,
            &mut self.is_member,
            &mut self.has_records,
            &mut self.has_acks_all,
            &mut self.is_idempotent,
            &mut self.follows_read,
            &mut self.is_compacted,
            &mut self.reads_more,
            &mut self.uses_sasl,
        ]
    }

    fn to_bits(mut self) -> u16 {
        self.flags().into_iter().rfold(0, |bits, flag| (bits << 1) | u16::from(*flag))
    }

    fn from_bits(bits: u16) -> Self {
        let mut traits = Self::default();
        for (index, flag) in traits.flags().into_iter().enumerate() {
            *flag = (bits >> index) & 1 == 1;
        }
        traits
    }
}

/// A request at a point.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Sighting {
    pub point: Point,
    /// The last position that the request covers.
    pub last: i64,
    pub traits: Traits,
    /// The request's number in its cluster. A request for several partitions has several sightings.
    pub request: u64,
    /// The number of the request's connection in its cluster.
    pub connection: u64,
    /// The real time, in milliseconds since the Unix epoch.
    pub at_ms: u64,
}

impl Sighting {
    /// Creates a sighting that covers one position.
    pub fn new(point: Point, request: u64) -> Self {
        Self { last: point.position, point, traits: Traits::default(), request, connection: 0, at_ms: 0 }
    }

    /// Returns whether the request writes or fetches records.
    pub fn has_records(&self) -> bool {
        self.point.api == Api::Produce || self.traits.has_records
    }
}

/// A line of a journal.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Entry {
    Seen(Sighting),
    /// Records were written or fetched at this real time, by a request that is no new point.
    Active(u64),
    /// The plan's next step fired, at this point and this real time.
    Fired(Step, u64),
    /// The lasting fault that fired last has ended, at this real time.
    Ended(u64),
    /// The service first connected this many milliseconds after the cluster had started.
    Connected(u64),
    /// A consumer has joined a group with this session timeout, in milliseconds.
    Session(u64),
    /// The plan's next step could not be injected, for this reason.
    Rejected(String),
    /// The cluster has more brokers or replicas than the test asked for.
    Enlarged,
    /// The cluster stopped because of a bug in klamm.
    Died(String),
}

impl fmt::Display for Entry {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Seen(Sighting { point, last, traits, request, connection, at_ms }) => {
                write!(f, "seen {point} {last} {} {request} {connection} {at_ms}", traits.to_bits())
            }
            Self::Fired(step, at_ms) => write!(f, "fired {step} {at_ms}"),
            Self::Ended(at_ms) => write!(f, "ended {at_ms}"),
            Self::Connected(after_ms) => write!(f, "connected {after_ms}"),
            Self::Session(timeout_ms) => write!(f, "session {timeout_ms}"),
            Self::Rejected(reason) => write!(f, "rejected {}", escape(reason)),
            Self::Active(at_ms) => write!(f, "active {at_ms}"),
            Self::Enlarged => f.write_str("enlarged"),
            Self::Died(reason) => write!(f, "died {}", escape(reason)),
        }
    }
}

impl Entry {
    fn parse(line: &str) -> Option<Self> {
        Some(match line.split(' ').collect::<Vec<_>>()[..] {
            ["seen", point, last, traits, request, connection, at_ms] => Self::Seen(Sighting {
                point: Point::parse(point)?,
                last: last.parse().ok()?,
                traits: Traits::from_bits(traits.parse().ok()?),
                request: request.parse().ok()?,
                connection: connection.parse().ok()?,
                at_ms: at_ms.parse().ok()?,
            }),
            ["fired", step, at_ms] => Self::Fired(step.parse().ok()?, at_ms.parse().ok()?),
            ["ended", at_ms] => Self::Ended(at_ms.parse().ok()?),
            ["connected", after_ms] => Self::Connected(after_ms.parse().ok()?),
            ["session", timeout_ms] => Self::Session(timeout_ms.parse().ok()?),
            ["rejected", reason] => Self::Rejected(unescape(reason)?),
            ["active", at_ms] => Self::Active(at_ms.parse().ok()?),
            ["enlarged"] => Self::Enlarged,
            ["died", reason] => Self::Died(unescape(reason)?),
            _ => return None,
        })
    }
}

/// The summary of a journal's entries.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Journal {
    /// The points, except those of [`Api::Metadata`].
    pub sightings: Vec<Sighting>,
    /// The points of [`Api::Metadata`], which get faults only if no other point does.
    pub connections: Vec<Sighting>,
    /// The times of [`Entry::Active`].
    pub activity: Vec<u64>,
    /// The steps that fired, with the names and positions of this run.
    pub fired: Vec<Step>,
    /// The real time at which the last step fired, in milliseconds since the Unix epoch.
    pub fired_at_ms: u64,
    /// For each step that has fired and ended, the time for which it lasted.
    pub lengths: Vec<Duration>,
    /// The time that the service needed to connect, if it has.
    pub startup: Option<Duration>,
    /// The longest session timeout of a consumer.
    pub session_timeout: Duration,
    /// The reason that the next step could not be injected.
    pub rejection: Option<String>,
    /// Whether the cluster has more brokers or replicas than the test asked for.
    pub is_enlarged: bool,
    /// The bug in klamm that stopped the cluster.
    pub death: Option<String>,
    /// The number of sightings before the last step fired or, if it lasted, ended.
    earlier: usize,
}

impl Journal {
    /// Applies an entry.
    pub fn push(&mut self, entry: Entry) {
        match entry {
            Entry::Seen(sighting) if sighting.point.api == Api::Metadata => self.connections.push(sighting),
            Entry::Seen(sighting) => self.sightings.push(sighting),
            Entry::Fired(step, at_ms) => {
                self.lengths.extend((!step.action.is_lasting()).then_some(Duration::ZERO));
                self.fired.push(step);
                (self.fired_at_ms, self.earlier, self.rejection) = (at_ms, self.sightings.len(), None);
            }
            Entry::Ended(at_ms) => {
                self.lengths.push(Duration::from_millis(at_ms.saturating_sub(self.fired_at_ms)));
                self.earlier = self.sightings.len();
            }
            Entry::Connected(after_ms) => self.startup = Some(Duration::from_millis(after_ms)),
            Entry::Session(timeout_ms) => self.session_timeout = Duration::from_millis(timeout_ms),
            Entry::Rejected(reason) => self.rejection = Some(reason),
            Entry::Active(at_ms) => self.activity.push(at_ms),
            Entry::Enlarged => self.is_enlarged = true,
            Entry::Died(reason) => self.death = Some(reason),
        }
    }

    /// Returns the sightings, and then the connections.
    pub fn points(&self) -> impl Iterator<Item = &Sighting> {
        self.sightings.iter().chain(&self.connections)
    }

    /// Returns whether a lasting fault has fired and not ended.
    pub const fn has_active_fault(&self) -> bool {
        self.lengths.len() < self.fired.len()
    }

    /// Returns a sentence for each fault that has fired.
    pub fn describe_faults(&self) -> Vec<String> {
        let steps = self.fired.iter().enumerate();
        steps.map(|(index, step)| step.describe(self.lengths.get(index).copied())).collect()
    }

    /// Returns the sightings since the last step ended, at which a further step could be injected.
    pub fn since_fault(&self) -> &[Sighting] {
        &self.sightings[self.earlier..]
    }

    /// Combines the journals of a run's clusters. Only the sightings of those in which the most
    /// steps fired count.
    pub fn merge(journals: &[Self]) -> Self {
        let mut merged = Self::default();
        for journal in journals {
            if journal.fired.len() > merged.fired.len() {
                merged = journal.clone();
            } else if journal.fired.len() == merged.fired.len() {
                merged.sightings.extend_from_slice(journal.since_fault());
                merged.connections.extend_from_slice(&journal.connections);
                merged.activity.extend_from_slice(&journal.activity);
                merged.rejection = merged.rejection.or_else(|| journal.rejection.clone());
            }
        }
        merged.startup = journals.iter().find_map(|journal| journal.startup);
        merged.session_timeout =
            journals.iter().map(|journal| journal.session_timeout).max().unwrap_or_default();
        merged.is_enlarged = journals.iter().any(|journal| journal.is_enlarged);
        merged.death = journals.iter().find_map(|journal| journal.death.clone());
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
