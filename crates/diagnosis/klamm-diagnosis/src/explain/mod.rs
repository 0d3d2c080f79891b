//! Explanations of a cluster's state in plain sentences: what holds back a high watermark, why a
//! partition has no leader, why a consumer does not see a record.
//!
//! An explanation predicts nothing. It states the state of the nodes, the reasons that they have
//! recorded and their blockers, the faults that have fired on that path, and the timers that are
//! armed. Each cause and timer is also a [`Fact`].

mod balance;
mod brokers;
mod changes;
mod client;
mod clients;
mod consume;
mod coordinator;
mod evictions;
mod fact;
mod fetch;
mod group;
mod high_watermark;
mod history;
mod idleness;
mod isr;
mod leader;
mod members;
mod no_leader;
mod partition_change;
mod produce;
mod progress;
mod quorum;
mod rejections;
mod requests;
mod retention;
mod routes;
mod transaction;
mod wait_blockers;
mod waits;

use std::fmt;
use std::time::Duration;

use klamm_common::trace::phrases::{replicas, seconds};
use klamm_common::{
    EventId, EventKind, GroupEvent, NodeId, Removed, TopicPartition, TraceEvent, TraceKind, TracePattern,
};
use klamm_wire::StrBytes;

pub use self::changes::{ChangeOfPartition, ChangeReader, ExplainedChange};
pub use self::clients::recent_client_faults;
pub use self::fact::Fact;
pub use self::progress::{Outage, blockers, blockers_within, outage};
pub use self::rejections::describe_rejection;
pub use self::wait_blockers::{describe_blockers, describe_wait};
use klamm_world::World;

/// A question about the cluster's current state.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Question {
    /// Why is a partition's high watermark at its current offset?
    HighWatermark(TopicPartition),
    /// Why does a partition have its current leader, or no leader?
    Leader(TopicPartition),
    /// Why is a replica in or out of the ISR? `None` covers every replica.
    Isr(TopicPartition, Option<NodeId>),
    /// Why is a Produce request with `acks=all` waiting or being rejected?
    Produce(TopicPartition),
    /// Why does a consumer not see a record?
    Consume {
        partition: TopicPartition,
        /// The record's offset, or `None` to explain how far consumers can read.
        offset: Option<i64>,
        /// Whether the consumer has `isolation.level=read_committed`.
        read_committed: bool,
    },
    /// Why is a group rebalancing or stalled?
    Group(StrBytes),
    /// Why can the producer with this `transactional.id` not start or end a transaction?
    Transaction(StrBytes),
    /// Why have retention and compaction not removed a record?
    Retention {
        partition: TopicPartition,
        /// The record's offset, or `None` for the oldest record.
        offset: Option<i64>,
        /// The replica, or `None` for the leader.
        replica: Option<NodeId>,
    },
    /// Why do some brokers lead more partitions than others?
    Balance,
    /// Why is a partition's high watermark at its current offset, and what blocks its writes and
    /// reads?
    Partition(TopicPartition),
    /// What has happened to the latest requests of the clients with this `client.id`?
    Client(StrBytes),
}

/// The limits of an explanation.
#[derive(Debug, Clone, Copy, Default)]
pub struct Scope<'a> {
    /// The `client.id` that the question is about. Faults that select other clients are left out.
    pub client_id: Option<&'a str>,
    /// Whether to leave out what only the trace shows. The cost then does not grow with the trace.
    pub omits_history: bool,
}

/// One sentence of an explanation.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Reason {
    pub sentence: String,
    /// The trace events that support the sentence, if they are still in the trace.
    pub events: Vec<EventId>,
    /// The cause or timer that the sentence states, if it states one.
    pub fact: Option<Fact>,
}

/// The explanation for a [`Question`]. Times in it are relative to the time of the question.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Explanation {
    /// The sentences, starting with the conclusion.
    pub reasons: Vec<Reason>,
}

impl Explanation {
    /// Iterates over the facts that the sentences state.
    pub fn facts(&self) -> impl Iterator<Item = &Fact> {
        self.reasons.iter().filter_map(|reason| reason.fact.as_ref())
    }
}

/// Prints one sentence per line.
impl fmt::Display for Explanation {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        for (at, reason) in self.reasons.iter().enumerate() {
            write!(f, "{}{}", if at > 0 { "\n" } else { "" }, reason.sentence)?;
        }
        Ok(())
    }
}

/// Answers questions about a world.
pub trait Explain {
    /// Explains an aspect of the current state. Returns `None` if the partition, the group, the
    /// transactional id or the client does not exist.
    fn why(&self, question: &Question) -> Option<Explanation> {
        self.why_for(question, Scope::default())
    }

    /// Like [`Explain::why`], for one client or without the history.
    fn why_for(&self, question: &Question, scope: Scope<'_>) -> Option<Explanation>;
}

impl Explain for World {
    fn why_for(&self, question: &Question, scope: Scope<'_>) -> Option<Explanation> {
        let mut explainer = Explainer::new(self, scope);
        match question {
            Question::HighWatermark(at) => explainer.high_watermark(at)?,
            Question::Partition(at) => explainer.partition(at)?,
            Question::Client(id) => explainer.client(id)?,
            Question::Leader(at) => explainer.leader(at)?,
            Question::Isr(at, replica) => explainer.isr(at, *replica)?,
            Question::Produce(at) => explainer.produce(at)?,
            Question::Consume { partition, offset, read_committed } => {
                explainer.consume(partition, *offset, *read_committed)?;
            }
            Question::Group(group) => {
                explainer.group(group)?;
                if !explainer.has_trouble() {
                    explainer.explain_idle_group(group);
                }
            }
            Question::Transaction(id) => explainer.transaction(id)?,
            Question::Retention { partition, offset, replica } => {
                explainer.retention(partition, *offset, *replica)?
            }
            Question::Balance => explainer.balance()?,
        }
        Some(explainer.finish())
    }
}

/// A builder for an explanation.
struct Explainer<'a> {
    world: &'a World,
    scope: Scope<'a>,
    reasons: Vec<Reason>,
}

impl<'a> Explainer<'a> {
    const fn new(world: &'a World, scope: Scope<'a>) -> Self {
        Self { world, scope, reasons: Vec::new() }
    }

    /// Returns the sentences that `explain` would add.
    fn draft(&self, explain: impl FnOnce(&mut Self)) -> Vec<Reason> {
        let mut draft = Self::new(self.world, self.scope);
        explain(&mut draft);
        draft.reasons
    }

    fn states(&self, fact: &Fact) -> bool {
        self.reasons.iter().any(|reason| reason.fact.as_ref() == Some(fact))
    }

    /// Returns `true` if these sentences name a cause that has not been named yet.
    fn adds_cause(&self, reasons: &[Reason]) -> bool {
        let mut facts = reasons.iter().filter_map(|reason| reason.fact.as_ref());
        facts.any(|fact| fact.is_cause() && !self.states(fact))
    }

    /// Adds the sentences of `explain` if they state a block. Returns `true` if they do.
    fn add_if_blocked(&mut self, explain: impl FnOnce(&mut Self)) -> bool {
        let reasons = self.draft(explain);
        let is_blocked = reasons.iter().any(|reason| reason.fact == Some(Fact::Blocked));
        if is_blocked {
            self.reasons.extend(reasons);
        }
        is_blocked
    }

    /// Adds the sentences of `explain` if they state a block, a stall or a cause. Returns `true` if
    /// they do.
    fn add_if_troubled(&mut self, explain: impl FnOnce(&mut Self)) -> bool {
        let reasons = self.draft(explain);
        let is_troubled = reasons.iter().any(|reason| reason.fact.as_ref().is_some_and(Fact::is_trouble));
        if is_troubled {
            self.reasons.extend(reasons);
        }
        is_troubled
    }

    fn facts(&self) -> impl Iterator<Item = &Fact> {
        self.reasons.iter().filter_map(|reason| reason.fact.as_ref())
    }

    /// Returns `true` if a block or a cause has been stated.
    fn has_trouble(&self) -> bool {
        self.facts().any(Fact::is_trouble)
    }

    fn finish(self) -> Explanation {
        // Remove duplicates, which occur when the same sentence applies to two replicas.
        let mut reasons: Vec<Reason> = Vec::new();
        for reason in self.reasons {
            let names_fault = matches!(reason.fact, Some(Fact::Fault { .. }));
            let repeats = |existing: &Reason| {
                existing.sentence == reason.sentence || (names_fault && existing.fact == reason.fact)
            };
            if !reasons.iter().any(repeats) {
                reasons.push(reason);
            }
        }
        Explanation { reasons }
    }

    fn add(&mut self, sentence: impl Into<String>) {
        self.add_with_event(sentence, None);
    }

    /// Attaches a fact to the latest sentence.
    fn state_fact(&mut self, fact: Fact) {
        if let Some(reason) = self.reasons.last_mut() {
            reason.fact = Some(fact);
        }
    }

    /// Adds a sentence that states a block, and is supported by `event`.
    fn add_block(&mut self, sentence: impl Into<String>, event: Option<&TraceEvent>) {
        self.add_with_event(sentence, event);
        self.state_fact(Fact::Blocked);
    }

    /// Adds a sentence that is supported by `event`, if the trace still has it.
    fn add_with_event(&mut self, sentence: impl Into<String>, event: Option<&TraceEvent>) {
        let events = event.map(|event| event.id).into_iter().collect();
        self.reasons.push(Reason { sentence: sentence.into(), events, fact: None });
    }

    /// Adds a sentence that states a cause or a timer.
    fn add_fact(&mut self, fact: Fact, sentence: impl Into<String>) {
        self.reasons.push(Reason { sentence: sentence.into(), events: Vec::new(), fact: Some(fact) });
    }

    /// Adds an event's own description, prefixed with how long ago it happened.
    fn add_event(&mut self, event: Option<&TraceEvent>) {
        let Some(event) = event else { return };
        let sentence = clause(self.world, event);
        let ago = capitalize(&ago(self.world.now().since(event.at)));
        self.add_with_event(format!("{ago}, {sentence}"), Some(event));
    }

    /// Iterates over the trace, starting with the latest event.
    fn history(&self) -> impl Iterator<Item = &'a TraceEvent> + use<'a> {
        let length = if self.scope.omits_history { 0 } else { usize::MAX };
        self.world.trace().events().rev().take(length)
    }

    /// Returns the latest event of a kind that satisfies `matches`.
    fn last(&self, kind: EventKind, matches: impl Fn(&TraceEvent) -> bool) -> Option<&'a TraceEvent> {
        self.history().find(|event| event.kind.kind() == kind && matches(event))
    }

    /// Returns the latest event of a kind for a partition.
    fn last_of(&self, kind: EventKind, at: &TopicPartition) -> Option<&'a TraceEvent> {
        let of = TracePattern::kind(kind).partition(&*at.topic, at.partition);
        self.last(kind, |event| of.matches(event))
    }
}

/// Returns an event's sentence, starting with a lowercase letter.
pub(crate) fn clause(world: &World, event: &TraceEvent) -> String {
    // The trace has only the kind of a removal's cause, and its coordinator has given the values.
    if let TraceKind::Group(GroupEvent::MemberRemoved { group, member, .. }) = &event.kind {
        let removed = Removed::Member { group: group.clone(), member: member.clone() };
        if let Some(removal) = world.history().removal(&removed).filter(|removal| removal.at == event.at) {
            return rejections::describe_removal(&removed, removal);
        }
    }
    let is_controller = event.node.is_some_and(|node| world.settings().controllers.contains(&node));
    let mut sentence = event.sentence_by(if is_controller { "controller" } else { "broker" });
    if let Some(first) = sentence.get_mut(..1) {
        first.make_ascii_lowercase();
    }
    sentence
}

fn without(ids: &[NodeId], excluded: &[NodeId]) -> Vec<NodeId> {
    ids.iter().copied().filter(|id| !excluded.contains(id)).collect()
}

fn as_ms(time: Duration) -> u64 {
    u64::try_from(time.as_millis()).unwrap_or(u64::MAX)
}

/// Formats a duration as `9.5 s ago` or `just now`.
fn ago(time: Duration) -> String {
    if time < Duration::from_millis(1) { "just now".to_owned() } else { format!("{} ago", seconds(time)) }
}

/// Formats ids as `replica 1 is` or `replicas 1 and 2 are`.
fn replicas_are(ids: &[NodeId]) -> String {
    format!("{} {}", replicas(ids), if ids.len() == 1 { "is" } else { "are" })
}

fn capitalize(text: &str) -> String {
    let mut text = text.to_owned();
    if let Some(first) = text.get_mut(..1) {
        first.make_ascii_uppercase();
    }
    text
}
