//! An index of a history's sends, transactions and reads.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

use super::event::{End, Event, History, Outcome};

/// An indexed history.
pub(super) struct HistoryIndex<'a> {
    pub(super) history: &'a History,
    /// The sends, by value.
    pub(super) sends: BTreeMap<u64, Send<'a>>,
    /// The transactions, by name.
    pub(super) transactions: BTreeMap<&'a str, Transaction>,
    /// Every record that was polled, in order.
    pub(super) reads: Vec<Read<'a>>,
    /// The partitions and offsets at which any client saw each value.
    pub(super) locations: BTreeMap<u64, BTreeSet<(&'a str, i64)>>,
    /// The values seen by a `read_committed` consumer.
    pub(super) seen_committed: BTreeSet<u64>,
    /// For each partition, the exclusive offset up to which a `read_committed` consumer has read.
    pub(super) read_up_to: BTreeMap<&'a str, i64>,
    /// The end offsets of the partitions that the final read covered.
    pub(super) ends: BTreeMap<&'a str, i64>,
    /// The partitions in which a missing value is not an anomaly.
    pub(super) compacted: BTreeSet<&'a str>,
    producers: BTreeMap<&'a str, Producer>,
    /// The producer and event index of each epoch bump.
    bumps: Vec<(&'a str, usize)>,
    committed_readers: BTreeSet<&'a str>,
}

/// One send.
pub(super) struct Send<'a> {
    pub(super) client: &'a str,
    pub(super) to: &'a str,
    pub(super) transaction: Option<&'a str>,
    /// The event index.
    pub(super) at: usize,
    pub(super) outcome: Outcome,
    /// The index of the event with the outcome.
    outcome_at: usize,
}

/// One transaction.
pub(super) struct Transaction {
    /// The values sent in the transaction.
    pub(super) values: Vec<u64>,
    /// The index of the commit request event.
    pub(super) commit_requested_at: Option<usize>,
    /// The reported result, if any.
    end: Option<End>,
}

impl Transaction {
    /// Returns the result. A transaction without a commit request counts as aborted.
    pub(super) fn end(&self) -> End {
        match self.end {
            Some(End::Aborted) => End::Aborted,
            _ if self.commit_requested_at.is_none() => End::Aborted,
            Some(End::Committed) => End::Committed,
            Some(End::Unknown) | None => End::Unknown,
        }
    }
}

/// One record that was polled.
pub(super) struct Read<'a> {
    pub(super) client: &'a str,
    pub(super) read_committed: bool,
    pub(super) partition: &'a str,
    pub(super) offset: i64,
    pub(super) value: u64,
    /// The event index.
    pub(super) at: usize,
}

#[derive(Clone, Copy)]
struct Producer {
    acks_all: bool,
    idempotent: bool,
}

/// Whether a value is known to be readable.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Visibility {
    Committed,
    Aborted,
    Unknown,
}

impl<'a> HistoryIndex<'a> {
    pub(super) fn new(history: &'a History) -> Self {
        let mut known = Self {
            history,
            sends: BTreeMap::new(),
            transactions: BTreeMap::new(),
            reads: Vec::new(),
            locations: BTreeMap::new(),
            seen_committed: BTreeSet::new(),
            read_up_to: BTreeMap::new(),
            ends: BTreeMap::new(),
            compacted: BTreeSet::new(),
            producers: BTreeMap::new(),
            bumps: Vec::new(),
            committed_readers: BTreeSet::new(),
        };
        for (at, event) in history.events.iter().enumerate() {
            known.index_event(at, event);
        }
        known
    }

    fn index_event(&mut self, at: usize, event: &'a Event) {
        match event {
            Event::Producer { client, acks_all, idempotent } => {
                let producer = Producer { acks_all: *acks_all, idempotent: *idempotent };
                self.producers.insert(client, producer);
            }
            Event::Consumer { client, read_committed: true } => {
                self.committed_readers.insert(client);
            }
            Event::Consumer { .. } | Event::PositionReset { .. } => {}
            Event::Send { client, value, to, transaction } => {
                let transaction = transaction.as_deref();
                let send =
                    Send { client, to, transaction, at, outcome: Outcome::Unknown, outcome_at: usize::MAX };
                self.sends.insert(*value, send);
                if let Some(name) = transaction {
                    self.transaction(name).values.push(*value);
                }
            }
            Event::Sent { value, outcome } => {
                let Some(send) = self.sends.get_mut(value) else { return };
                (send.outcome, send.outcome_at) = (*outcome, at);
                if let Outcome::Acked { offset: Some(offset) } = outcome {
                    let location = (send.to, *offset);
                    self.locations.entry(*value).or_default().insert(location);
                }
            }
            Event::Compacted { partition } => _ = self.compacted.insert(partition),
            Event::Bumped { client } => self.bumps.push((client, at)),
            Event::EndRequested { transaction, commit } => {
                let transaction = self.transaction(transaction);
                if *commit && transaction.commit_requested_at.is_none() {
                    transaction.commit_requested_at = Some(at);
                }
            }
            Event::Ended { transaction, end } => self.transaction(transaction).end = Some(*end),
            Event::Polled { client, records } => {
                let read_committed = self.committed_readers.contains(client.as_str());
                for (partition, records) in records {
                    for record in records {
                        let (offset, value) = (record.offset, record.value);
                        self.reads.push(Read { client, read_committed, partition, offset, value, at });
                        self.locations.entry(value).or_default().insert((partition, offset));
                        if read_committed {
                            self.seen_committed.insert(value);
                            self.reaches(partition, offset + 1);
                        }
                    }
                }
            }
            Event::ReadAll { ends, .. } => {
                for (partition, end) in ends {
                    self.ends.insert(partition, *end);
                    self.reaches(partition, *end);
                }
            }
        }
    }

    fn transaction(&mut self, name: &'a str) -> &mut Transaction {
        let new = || Transaction { values: Vec::new(), commit_requested_at: None, end: None };
        self.transactions.entry(name).or_insert_with(new)
    }

    fn reaches(&mut self, partition: &'a str, end: i64) {
        let up_to = self.read_up_to.entry(partition).or_insert(0);
        *up_to = (*up_to).max(end);
    }

    /// Derives a value's status from the results that its producer received.
    pub(super) fn visibility(&self, send: &Send<'_>) -> Visibility {
        let end = send.transaction.map(|name| self.transactions[name].end());
        match (send.outcome, end) {
            (Outcome::Failed, _) | (_, Some(End::Aborted)) => Visibility::Aborted,
            // A commit implies that all of the transaction's sends succeeded.
            (_, Some(End::Committed)) | (Outcome::Acked { .. }, None) => Visibility::Committed,
            (_, Some(End::Unknown)) | (Outcome::Unknown, None) => Visibility::Unknown,
        }
    }

    /// Returns the offset at which a value was acknowledged or read.
    pub(super) fn offset(&self, value: u64) -> Option<i64> {
        self.locations.get(&value)?.first().map(|(_, offset)| *offset)
    }

    /// Returns the reason that this producer's values may be lost, if any.
    pub(super) fn may_lose(&self, client: &str) -> Option<&'static str> {
        let unsafe_producer = self.producers.get(client).is_some_and(|producer| !producer.acks_all);
        unsafe_producer.then_some("without acks=all an acknowledged record may be lost on leader failure")
    }

    /// Returns the reason that these values may be duplicated or reordered, if any.
    pub(super) fn may_repeat(&self, values: &[u64]) -> Option<&'static str> {
        let sends: Vec<_> = values.iter().filter_map(|value| self.sends.get(value)).collect();
        let unsafe_producer =
            |send: &&Send<'_>| self.producers.get(send.client).is_some_and(|producer| !producer.idempotent);
        if sends.iter().any(unsafe_producer) {
            return Some("without idempotence retries may be duplicated or reordered");
        }
        let bumped = |send: &&Send<'_>| {
            self.bumps
                .iter()
                .any(|(client, at)| *client == send.client && (send.at..send.outcome_at).contains(at))
        };
        sends.iter().any(bumped).then_some("retries are not deduplicated across an epoch bump")
    }

    pub(super) fn counts(&self) -> Counts {
        let acked = |send: &&Send<'_>| matches!(send.outcome, Outcome::Acked { .. });
        let ended =
            |end: End| self.transactions.values().filter(|transaction| transaction.end() == end).count();
        Counts {
            sent: self.sends.len(),
            acked: self.sends.values().filter(acked).count(),
            polled: self.reads.len(),
            committed: ended(End::Committed),
            aborted: ended(End::Aborted),
            undecided: ended(End::Unknown),
            producers: self.producers.len(),
            moved: self
                .history
                .events
                .iter()
                .filter(|event| matches!(event, Event::PositionReset { .. }))
                .count(),
        }
    }
}

/// Event counts of a history.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Counts {
    /// Values that were sent.
    pub sent: usize,
    /// Values that were acknowledged.
    pub acked: usize,
    /// Records that were polled, by all consumers.
    pub polled: usize,
    /// Transactions that were committed.
    pub committed: usize,
    /// Transactions that were aborted.
    pub aborted: usize,
    /// Transactions with an unknown result.
    pub undecided: usize,
    /// Producers, including replacements.
    pub producers: usize,
    /// Consumer position resets.
    pub moved: usize,
}

impl fmt::Display for Counts {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { sent, acked, polled, committed, aborted, undecided, producers, moved } = self;
        write!(
            f,
            "{sent} sent by {producers} producers, {acked} acknowledged, {polled} polled in {moved} assignments; "
        )?;
        write!(f, "transactions: {committed} committed, {aborted} aborted, {undecided} unknown")
    }
}
