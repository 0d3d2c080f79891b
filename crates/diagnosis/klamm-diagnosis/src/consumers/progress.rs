//! The progress of one group or standalone consumer in one partition.

use std::ops::Range;

use klamm_sorted::{SortedMap, SortedSet};
use klamm_wire::{Compression, StrBytes};

#[cfg(feature = "activity")]
use super::activity::Journal;
use super::commits::{Rewind, failure};
use super::handover::Handover;
use super::members::{JoinedGroup, Removal};
use crate::cause::Cause;
use crate::logs::EntryId;
use crate::observer::Model;
use klamm_history::Commit;
use klamm_history::FaultRef;
use klamm_history::Moment;
use klamm_history::Sent;

/// The way in which a consumer arrived at a fetch offset.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Move {
    /// It continues after the records of its previous fetch.
    Continue,
    /// It fetches some of the records of its previous fetch again.
    Retry,
    /// It starts on the partition, at the committed offset if there is one.
    Resume {
        has_commit: bool,
    },
    /// It applied `auto.offset.reset`, because its position was below the log start offset.
    Reset {
        /// The fault that returned the error for a valid position.
        injected: Option<FaultRef>,
    },
    Seek,
}

/// The records of one partition in a Fetch response.
pub(super) struct Delivery<'a> {
    pub(super) client: &'a StrBytes,
    pub(super) entries: Vec<EntryId>,
    pub(super) log_start: i64,
    /// The codec of the first batch that has one.
    pub(super) codec: Option<Compression>,
    /// Whether the group has rebalanced since the request. A consumer then discards the response.
    pub(super) is_stale: bool,
    /// The offset after the last batch.
    pub(super) next: i64,
    /// Whether the isolation level is `read_uncommitted`.
    pub(super) is_uncommitted: bool,
}

/// A forward jump of the position. It skips the records in it unless they are fetched later.
#[derive(Debug)]
pub(super) struct Gap {
    pub(super) client: StrBytes,
    pub(super) at: Moment,
    pub(super) offsets: Range<i64>,
    pub(super) cause: GapCause,
    /// The log start offset in the next response.
    pub(super) log_start: Option<i64>,
}

#[derive(Debug)]
pub(super) enum GapCause {
    /// The group had no committed offset. `had_committed` is set if it had one earlier.
    NoCommit {
        had_committed: bool,
    },
    /// The committed offset is past the records. `by_consumer` is set if a member that had been
    /// reading the partition committed it.
    Commit {
        by_consumer: bool,
    },
    Deleted,
    /// This fault returned `OFFSET_OUT_OF_RANGE`.
    Injected(FaultRef),
    /// The log was truncated below the position, and new records reused the offsets.
    Truncated(Option<FaultRef>),
    Seek,
}

/// A restart at an offset that the group had already fetched.
#[derive(Debug)]
pub(super) struct Redelivery {
    pub(super) client: StrBytes,
    pub(super) at: Moment,
    pub(super) cause: RedeliveryCause,
    /// The end of the previous consumer's time, unless the consumer only moved its position.
    pub(super) handover: Option<Handover>,
    /// The records that were returned again.
    pub(super) entries: Vec<EntryId>,
}

#[derive(Debug)]
pub(super) enum RedeliveryCause {
    CommitFailed(Commit),
    /// This commit was accepted, but its transaction is open or was aborted.
    TransactionNotCommitted(Commit),
    Rewound(Rewind),
    /// This fault rewound the group.
    Injected(FaultRef),
    /// This commit was accepted, but the coordinator no longer has it.
    CommitLost(Commit),
    /// The previous consumer was evicted.
    Evicted(StrBytes, Option<FaultRef>),
    /// The previous consumer gave up the partition without committing all that it had fetched.
    Uncommitted(Option<FaultRef>),
    /// The consumer moved its position below this committed offset.
    Seek(i64),
}

/// The times at which a record was first and last returned to a group or a standalone consumer.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Received {
    pub(crate) first: Moment,
    pub(crate) last: Moment,
}

/// A commit of a consumer that has taken effect.
#[derive(Debug, Clone, Copy)]
pub(crate) struct AcceptedCommit {
    pub(crate) offset: i64,
    pub(crate) at: Moment,
}

/// A record at which several fetches restarted.
#[derive(Debug)]
pub(super) struct Repetition {
    pub(super) client: StrBytes,
    pub(super) since: Moment,
    pub(super) count: usize,
}

#[derive(Debug, Default)]
pub(super) struct Progress {
    /// The time of the first fetch.
    pub(super) started: Option<Moment>,
    /// The client and time of the latest fetch.
    pub(super) last_fetch: Option<(StrBytes, Moment)>,
    /// The time at which a consumer last started on the partition.
    pub(super) resumed: Moment,
    /// The member id of that consumer, if it is known.
    pub(super) member: Option<StrBytes>,
    /// The group of a consumer that has chosen its offset itself.
    pub(super) assigned_group: Option<StrBytes>,
    /// The highest offset that a consumer has reached.
    pub(super) frontier: Option<i64>,
    /// Set if a truncation lowered `frontier`, with the fault that caused it.
    truncation: Option<Option<FaultRef>>,
    pub(super) delivered: SortedMap<EntryId, Received>,
    /// The codec of the latest delivery, and those that a consumer has continued after.
    codec: Option<Compression>,
    known_codecs: Vec<Compression>,
    /// The records that were returned only in stale responses.
    discarded: SortedSet<EntryId>,
    /// The times of the first and the latest response with records.
    pub(super) deliveries: Option<(Moment, Moment)>,
    /// The records that were returned with `read_uncommitted`, with the time of the first delivery.
    pub(super) read_uncommitted: SortedMap<EntryId, Moment>,
    /// The latest commit that has taken effect. That of a transaction does so at its commit marker.
    pub(super) committed: Option<Commit>,
    pub(super) commits: Vec<AcceptedCommit>,
    /// Whether a consumer has since found a lower committed offset, or none.
    is_commit_lost: bool,
    /// The latest accepted commit, if its transaction is open or was aborted.
    pub(super) uncommitted_transaction: Option<Commit>,
    /// The commit that has lowered the committed offset, until the group has recovered from it.
    pub(super) rewind: Option<Rewind>,
    /// The fault that has rewound the group since a consumer last started on the partition.
    pub(super) rewound_by: Option<FaultRef>,
    /// The latest commit, unless it was accepted.
    pub(super) unconfirmed: Option<Commit>,
    pub(super) rejected: Vec<Commit>,
    pub(super) gaps: Vec<Gap>,
    pub(super) redeliveries: Vec<Redelivery>,
    /// Whether the current consumer's records count towards the last of `redeliveries`.
    is_redelivering: bool,
    /// Whether the next delivery counts towards `repetitions`.
    may_repeat: bool,
    pub(super) repetitions: SortedMap<EntryId, Repetition>,
    #[cfg(feature = "activity")]
    pub(super) journal: Journal,
}

impl Progress {
    /// Returns the codec of the latest delivery, unless the consumer is known to support it. Every
    /// client supports gzip.
    pub(super) fn doubtful_codec(&self) -> Option<Compression> {
        self.codec.filter(|codec| *codec != Compression::Gzip && !self.known_codecs.contains(codec))
    }

    /// Returns `false` for an admin client's commit, which does not show that records were
    /// processed. A transaction's commit comes from a producer, and need not name a member.
    pub(super) fn is_by_consumer(&self, commit: &Commit) -> bool {
        let is_by_reader = self.last_fetch.as_ref().is_some_and(|(client, _)| *client == commit.client);
        commit.is_by_member() || commit.producer_id.is_some() || is_by_reader
    }

    pub(super) fn on_commit_sent(&mut self, commit: Commit) {
        if self.is_by_consumer(&commit) {
            self.unconfirmed = Some(commit);
        }
    }

    pub(super) fn committed_offset(&self) -> Option<i64> {
        self.committed.as_ref().map(|commit| commit.offset)
    }

    /// Observes that the coordinator has accepted a commit, which may not have taken effect yet.
    pub(super) fn on_commit_accepted(&mut self, commit: &Commit) {
        self.unconfirmed.take_if(|unconfirmed| unconfirmed.sent <= commit.sent);
        if commit.producer_id.is_some() {
            self.uncommitted_transaction = Some(commit.clone());
        }
    }

    /// Observes that a commit takes effect.
    pub(super) fn on_committed(&mut self, commit: Commit) {
        self.uncommitted_transaction.take_if(|uncommitted| uncommitted.sent <= commit.sent);
        // A transaction does not overwrite a later commit
        // (`OffsetMetadataManager.replayEndTransactionMarker`).
        if commit.producer_id.is_some()
            && self.committed.as_ref().is_some_and(|later| later.sent > commit.sent)
        {
            return;
        }
        if self.is_by_consumer(&commit) {
            self.commits.push(AcceptedCommit { offset: commit.offset, at: commit.sent });
        }
        let is_lost = std::mem::take(&mut self.is_commit_lost);
        let previous = self.committed_offset().filter(|_| !is_lost);
        // A consumer that has started at the lower offset commits its new progress.
        self.rewind.take_if(|rewind| {
            commit.offset >= rewind.from || (self.resumed > rewind.at && Some(commit.offset) != previous)
        });
        if let Some(previous) = previous.filter(|previous| commit.offset < *previous) {
            let from = self.rewind.as_ref().map_or(previous, |earlier| earlier.from);
            self.rewind = Some(Rewind::new(self, &commit, from));
        }
        self.committed = Some(commit);
    }

    /// Returns the reason that the latest commit has not taken effect, and the fault behind it.
    pub(super) fn ineffective_commit(&self) -> Option<(Cause, Option<FaultRef>)> {
        let is_ahead = |commit: &&Commit| Some(commit.offset) > self.committed_offset();
        if let Some(commit) = self.unconfirmed.as_ref().filter(is_ahead) {
            return Some((failure(commit, None), commit.fault));
        }
        let commit = self.uncommitted_transaction.as_ref().filter(is_ahead)?;
        Some((Cause::TransactionNotCommitted { offset: commit.offset }, None))
    }

    /// Observes a commit that was rejected, or that got no response if it has no error.
    pub(super) fn on_commit_failed(&mut self, commit: Commit) {
        if let Some(unconfirmed) =
            self.unconfirmed.as_mut().filter(|unconfirmed| unconfirmed.sent == commit.sent)
        {
            unconfirmed.clone_from(&commit);
        }
        if commit.outcome.error().is_some() {
            self.rejected.push(commit);
        }
    }

    pub(super) fn truncate(&mut self, offset: i64, fault: Option<FaultRef>) {
        if self.frontier.is_some_and(|frontier| frontier > offset) {
            (self.frontier, self.truncation) = (Some(offset), Some(fault));
        }
    }

    /// Observes a fetch at `offset`. `is_in_log` is `false` if that is past the log end offset.
    pub(super) fn on_fetch(
        &mut self,
        model: &Model,
        sent: &Sent,
        (offset, is_in_log): (i64, bool),
        kind: Move,
        group: Option<JoinedGroup<'_>>,
    ) {
        let is_handover = matches!(kind, Move::Resume { .. }) && self.started.is_some();
        let handover = is_handover.then(|| Handover::new(model, self, group));
        #[cfg(feature = "activity")]
        self.journal.on_fetch(sent, offset, kind, handover);
        match kind {
            Move::Resume { has_commit } => {
                let injected = self.rewound_by.take().map(RedeliveryCause::Injected);
                let cause = injected.unwrap_or_else(|| self.redelivery_cause(offset, group));
                // Consumers that never commit, such as a test's own, start from the beginning.
                self.may_repeat = has_commit || !matches!(cause, RedeliveryCause::Uncommitted(_));
                self.is_redelivering = self.frontier.is_some_and(|frontier| offset < frontier);
                if self.is_redelivering {
                    let (client, entries) = (sent.client.clone(), Vec::new());
                    self.redeliveries.push(Redelivery { client, at: sent.at, cause, handover, entries });
                }
                self.resumed = sent.at;
                self.is_commit_lost = self.committed_offset() > has_commit.then_some(offset);
            }
            Move::Seek | Move::Retry => {
                self.may_repeat = true;
                self.is_redelivering &= kind == Move::Retry;
                if let Some(commit) =
                    self.committed.as_ref().filter(|it| it.offset > offset && !self.is_redelivering)
                {
                    let (client, cause) = (sent.client.clone(), RedeliveryCause::Seek(commit.offset));
                    self.redeliveries.push(Redelivery {
                        client,
                        at: sent.at,
                        cause,
                        handover,
                        entries: Vec::new(),
                    });
                    self.is_redelivering = true;
                }
            }
            Move::Continue => self.known_codecs.extend(self.doubtful_codec()),
            Move::Reset { .. } => {}
        }
        if is_in_log {
            let from = self.frontier.unwrap_or(0);
            if from < offset {
                let cause = self.gap_cause(kind);
                self.gaps.push(Gap {
                    client: sent.client.clone(),
                    at: sent.at,
                    offsets: from..offset,
                    cause,
                    log_start: None,
                });
            }
            (self.frontier, self.truncation) = (Some(from.max(offset)), None);
        }
        self.started.get_or_insert(sent.at);
        self.last_fetch = Some((sent.client.clone(), sent.at));
    }

    fn gap_cause(&self, kind: Move) -> GapCause {
        match (self.truncation, kind) {
            (Some(fault), _) => GapCause::Truncated(fault),
            (None, Move::Resume { has_commit: false }) => {
                GapCause::NoCommit { had_committed: self.committed.is_some() }
            }
            (None, Move::Resume { has_commit: true }) => {
                let by_member = self.committed.as_ref().is_some_and(|commit| commit.is_by_member());
                GapCause::Commit { by_consumer: by_member && self.frontier.is_some() }
            }
            (None, Move::Reset { injected }) => injected.map_or(GapCause::Deleted, GapCause::Injected),
            (None, Move::Seek | Move::Continue | Move::Retry) => GapCause::Seek,
        }
    }

    fn redelivery_cause(&self, offset: i64, group: Option<JoinedGroup<'_>>) -> RedeliveryCause {
        let if_ahead = |commit: &Option<Commit>| commit.clone().filter(|commit| commit.offset > offset);
        if let Some(commit) = if_ahead(&self.unconfirmed) {
            RedeliveryCause::CommitFailed(commit)
        } else if let Some(commit) = if_ahead(&self.uncommitted_transaction) {
            RedeliveryCause::TransactionNotCommitted(commit)
        } else if let Some(commit) = if_ahead(&self.committed) {
            RedeliveryCause::CommitLost(commit)
        } else if let Some(rewind) = self.rewind.as_ref().filter(|rewind| rewind.at > self.resumed) {
            RedeliveryCause::Rewound(rewind.clone())
        } else if let Some(eviction) = self.eviction(group) {
            RedeliveryCause::Evicted(eviction.client.clone(), eviction.fault)
        } else {
            RedeliveryCause::Uncommitted(group.and_then(|group| group.history.rebalance_fault))
        }
    }

    /// Returns the unexpected eviction of the partition's latest consumer, if there was one.
    pub(super) fn eviction<'a>(&self, group: Option<JoinedGroup<'a>>) -> Option<&'a Removal> {
        let mut recent = group?.removals_since(self.resumed).iter();
        recent.rfind(|removal| removal.is_unexpected_eviction() && self.is_of_consumer(removal))
    }

    /// Returns `true` if a removed member was the partition's latest consumer.
    pub(super) fn is_of_consumer(&self, removal: &Removal) -> bool {
        match &self.member {
            Some(member) => removal.member == *member,
            None => self.last_fetch.as_ref().is_some_and(|(client, _)| removal.client == *client),
        }
    }

    pub(super) fn on_delivery(&mut self, model: &Model, delivery: Delivery<'_>) {
        if let Some(gap) = self.gaps.last_mut().filter(|_| delivery.log_start >= 0) {
            gap.log_start.get_or_insert(delivery.log_start);
        }
        let Some(first) = delivery.entries.first() else { return };
        self.deliveries =
            Some((self.deliveries.map_or_else(|| model.now(), |(first, _)| first), model.now()));
        self.frontier = self.frontier.max(Some(delivery.next));
        self.codec = delivery.codec;
        #[cfg(feature = "activity")]
        self.journal.on_delivery(model.now(), delivery.next);
        if std::mem::take(&mut self.may_repeat) && self.delivered.contains_key(first) {
            let repetition = Repetition { client: delivery.client.clone(), since: model.now(), count: 0 };
            self.repetitions.entry(*first).or_insert(repetition).count += 1;
        }
        let mut redelivery = self.redeliveries.last_mut().filter(|_| self.is_redelivering);
        for id in delivery.entries {
            let was_discarded = self.discarded.remove(&id);
            let is_new = !self.delivered.contains_key(&id);
            self.delivered.entry(id).or_insert(Received { first: model.now(), last: model.now() }).last =
                model.now();
            if is_new {
                self.discarded.extend(delivery.is_stale.then_some(id));
            } else if let Some(redelivery) = &mut redelivery
                && !(was_discarded && matches!(redelivery.cause, RedeliveryCause::Uncommitted(_)))
            {
                redelivery.entries.push(id);
            }
            if delivery.is_uncommitted && model.logs[id].producer_id >= 0 {
                self.read_uncommitted.entry(id).or_insert(model.now());
            }
        }
    }
}
