//! Finds input that was committed although its output was never acknowledged.
//!
//! Nothing in the protocol links a send to the record that caused it. The input of a send is
//! therefore one of the records that a group had received before it: those with the same value, or
//! else those with the same key, or else any of them. It is committed only if all of those are.

use std::collections::BTreeMap;
use std::time::Duration;

use klamm_sorted::{SortedMap, SortedSet};
use klamm_wire::StrBytes;

use super::Producers;
use super::findings::Unwritten;
use crate::cause::{Cause, FailedAttempt};
use crate::consumers::{AcceptedCommit, Read};
use crate::finding::{Finding, FindingKind, Severity};
use crate::fix::Fix;
use crate::library::is_managed_by_streams;
use crate::logs::{EntryId, LogId};
use crate::observer::Model;
use crate::text::{count, offsets};

/// What an output has in common with its input, from the strongest evidence.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Link {
    Value,
    Key,
    /// Only the client: the producer and the consumer have one `client.id`, or exited together.
    Client,
}

/// The maximum time between the disconnects of two clients in one process, in milliseconds.
const SAME_EXIT_MS: u64 = 200;
/// The time within which a process disconnects if a failed send ends it.
const EXIT_TIME: Duration = Duration::from_secs(1);

/// A record that may be the input of a send.
#[derive(Debug, Clone, Copy)]
struct Source<'a> {
    read: &'a Read<'a>,
    id: EntryId,
    /// The commit that moved past it, unless the group has received it again since the send.
    commit: Option<&'a AcceptedCommit>,
}

/// The committed input of a record that was never written.
#[derive(Debug)]
pub(super) struct CommittedInput<'a> {
    group: &'a StrBytes,
    link: Link,
    sources: Vec<Source<'a>>,
    /// Whether the application may have stored the output before its commit, as in an outbox.
    may_be_stored: bool,
    pub(super) fix: Option<Fix>,
}

impl CommittedInput<'_> {
    /// Returns the cause of the failed send.
    pub(super) fn cause(&self, attempt: FailedAttempt) -> Cause {
        let is_certain = self.link != Link::Client;
        Cause::SendFailedAfterCommit { attempt, group: self.group.to_string(), is_certain }
    }
}

/// Returns the first commit of a group that moved past a record.
fn passing_commit<'a>(
    model: &Model,
    reads: &'a [Read<'a>],
    read: &Read<'_>,
    id: EntryId,
) -> Option<&'a AcceptedCommit> {
    let same = reads.iter().filter(|other| other.log == read.log && other.group == read.group);
    same.flat_map(|other| other.commits).find(|commit| commit.offset > model.logs[id].offset)
}

fn link(model: &Model, output: &Unwritten<'_>, read: &Read<'_>, id: EntryId) -> Option<Link> {
    let (input, attempt) = (&model.logs[id].content, output.last.attempt);
    if input.value.is_some() && input.value == output.last.content.value {
        return Some(Link::Value);
    }
    if input.key.is_some() && input.key == output.last.content.key {
        return Some(Link::Key);
    }
    let exited_together = model.history.closed_by_client(attempt.connection).is_some_and(|exit| {
        let mut exits = read.connections.iter().filter_map(|id| model.history.closed_by_client(*id));
        exits.any(|other| other.time.as_millis().abs_diff(exit.time.as_millis()) <= SAME_EXIT_MS)
    });
    (*read.client == attempt.client || exited_together).then_some(Link::Client)
}

impl Producers {
    /// Returns the input of a record that its producer has given up, if that is committed.
    pub(super) fn committed_input<'a>(
        &self,
        model: &Model,
        reads: &'a [Read<'a>],
        output: &Unwritten<'_>,
    ) -> Option<CommittedInput<'a>> {
        let attempt = output.last.attempt;
        // A transaction commits its input together with its output.
        if !output.is_abandoned() || attempt.is_transactional() {
            return None;
        }
        // This can get millions of keys in random order, for which a B-tree is faster.
        let mut candidates: BTreeMap<Link, SortedMap<&StrBytes, Vec<Source<'a>>>> = BTreeMap::new();
        for read in
            reads.iter().filter(|read| model.logs[read.log].partition.topic != attempt.partition.topic)
        {
            let Some(group) = read.group else { continue };
            for (&id, received) in
                read.delivered.iter().filter(|(_, received)| received.first < output.first_sent)
            {
                let Some(link) = link(model, output, read, id) else { continue };
                let commit =
                    passing_commit(model, reads, read, id).filter(|_| received.last < output.first_sent);
                candidates.entry(link).or_default().entry(group).or_default().push(Source {
                    read,
                    id,
                    commit,
                });
            }
        }
        let (link, mut groups) = candidates.pop_first()?;
        // If several groups read the input, any of them can be the producer's.
        if groups.values().flatten().any(|source| source.commit.is_none()) || self.was_diverted(output) {
            return None;
        }
        let own =
            groups.iter().find(|(_, sources)| *sources[0].read.client == attempt.client).map(|(id, _)| *id);
        let group = own.or_else(|| groups.keys().next().copied())?;
        let mut sources = groups.remove(group)?;
        if link != Link::Value {
            // The earlier ones have probably had an output of their own.
            let previous = self.attempts.iter().rfind(|other| {
                other.client == attempt.client && other.has_succeeded() && other.sent < output.first_sent
            });
            let since = previous.map(|previous| previous.sent).unwrap_or_default();
            sources.retain(|source| source.commit.is_some_and(|commit| commit.at > since));
        }
        let consumer = sources.first()?.read.client;
        // An application that commits after the final failure has waited, but ignored the result.
        // A record from a retry topic has several sources, of which only the last one shows that.
        let has_waited =
            sources.iter().any(|source| source.commit.is_some_and(|commit| commit.at > attempt.ended));
        // An outbox commits before it sends, by design. If its process has outlived the failure, it
        // could have sent the record again.
        let is_committed_first =
            sources.iter().all(|source| source.commit.is_some_and(|commit| commit.at < output.first_sent));
        let exit = model.history.closed_by_client(attempt.connection).unwrap_or_else(|| model.now());
        let may_be_stored =
            is_committed_first && output.is_final() && exit.time.since(attempt.ended.time) >= EXIT_TIME;
        let fix = match output.fix() {
            Some(fix) if has_waited && output.is_final() => Some(fix),
            fix if may_be_stored || link == Link::Client => fix,
            _ if is_managed_by_streams(&attempt.client) => None,
            _ => Some(model.library(consumer).commit_after_sends()),
        };
        Some(CommittedInput { group, link, sources, may_be_stored, fix })
    }

    /// Returns `true` if the client later wrote the value elsewhere, as to a dead-letter topic.
    fn was_diverted(&self, output: &Unwritten<'_>) -> bool {
        let (failed, value) = (output.last.attempt, output.last.content.value);
        let later = &self.attempts[self.attempts.partition_point(|other| other.sent <= failed.sent)..];
        later.iter().any(|other| {
            other.client == failed.client
                && other.has_succeeded()
                && other.partition.topic != failed.partition.topic
                && other.records.iter().any(|record| record.value == value)
        })
    }

    /// Returns one diagnosis for each partition whose records were committed before their output
    /// was acknowledged.
    pub(crate) fn premature_commits(&self, model: &Model, reads: &[Read<'_>]) -> Vec<Finding> {
        let mut premature: SortedMap<(&StrBytes, LogId), PrematureCommit<'_>> = SortedMap::new();
        let records = super::retries::link(&self.attempts);
        let outputs = self.unwritten(model, &records);
        for output in outputs.iter().filter(|output| output.last.attempt.ended >= model.test_start) {
            let Some(input) = self.committed_input(model, reads, output).filter(|it| !it.may_be_stored)
            else {
                continue;
            };
            for source in &input.sources {
                let Some(commit) = source.commit else { continue };
                let (link, fix, records) = (input.link, input.fix, SortedSet::new());
                let entry = premature.entry((input.group, source.read.log));
                let entry = entry.or_insert(PrematureCommit { output, link, fix, commit, records });
                entry.records.insert(source.id);
                if commit.offset > entry.commit.offset {
                    entry.commit = commit;
                }
            }
        }
        premature.iter().map(|((group, log), commit)| commit.finding(model, group, *log)).collect()
    }
}

/// The records of one partition that a group committed before their output was acknowledged.
struct PrematureCommit<'a> {
    /// The first of the outputs.
    output: &'a Unwritten<'a>,
    link: Link,
    fix: Option<Fix>,
    /// The commit that moved past the last of the records.
    commit: &'a AcceptedCommit,
    records: SortedSet<EntryId>,
}

impl PrematureCommit<'_> {
    fn finding(&self, model: &Model, group: &StrBytes, log: LogId) -> Finding {
        let (attempt, partition) = (self.output.last.attempt, &model.logs[log].partition);
        let records = model.logs.sorted(self.records.iter().copied());
        let (doubt, whose) = match self.link {
            Link::Value => ("", "the output of"),
            Link::Key => ("", "an output for"),
            Link::Client => ("possibly ", "an output for"),
        };
        let message = format!(
            "group {group} committed offset {} of {partition}, {doubt}before {whose} {} at {} was acknowledged",
            self.commit.offset,
            count(records.len(), "record"),
            offsets(&records)
        );
        let cause = format!(
            "{} failed to write to {}{}; the group does not read committed records again",
            attempt.client,
            attempt.partition,
            self.output.ending()
        );
        Finding::new(FindingKind::CommittedBeforeAck, Severity::Note, self.commit.at, &message, self.fix)
            .with_client(&attempt.client)
            .with_group(Some(group))
            .with_partition(partition)
            .with_records(&records, &model.schemas)
            .with_evidence(&cause, model.faults.get(attempt.fault))
    }
}
