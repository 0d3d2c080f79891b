//! Tracks what consumers fetch and commit.
//!
//! A fetched record is not necessarily processed, because consumers prefetch. Only a commit, even a
//! rejected one, shows that a group is done with a record.

#[cfg(feature = "activity")]
mod activity;
mod commits;
mod findings;
mod handover;
#[cfg_attr(not(feature = "activity"), expect(dead_code, unreachable_pub, reason = "that feature exports it"))]
mod interference;
mod members;
mod progress;
mod readers;

use klamm_common::{ConnectionId, GroupEvent};
use klamm_sorted::{SortedMap, SortedSet};
use klamm_wire::messages::ResponseKind;
use klamm_wire::{Compression, Request, Response, StrBytes};
use klamm_world::World;

use self::commits::{PendingCommit, Rewind};
#[cfg(feature = "activity")]
pub use self::interference::Interference;
use self::members::Members;
pub(crate) use self::progress::{AcceptedCommit, Received};
use self::progress::{GapCause, Progress};
use self::readers::Readers;
use crate::cause::Cause;
use crate::logs::{EntryId, LogId};
use crate::observer::Model;
use klamm_history::FaultRef;
use klamm_history::Moment;
use klamm_history::{RemovedMember, Sent};

/// The unit that progress is tracked for.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
enum Owner {
    Group(StrBytes),
    /// The consumers with this `client.id` that have no known group.
    Client(StrBytes),
}

impl Owner {
    const fn group(&self) -> Option<&StrBytes> {
        match self {
            Self::Group(group) => Some(group),
            Self::Client(_) => None,
        }
    }
}

/// What a group or a standalone consumer has read from one partition.
#[derive(Debug)]
pub(crate) struct Read<'a> {
    pub(crate) group: Option<&'a StrBytes>,
    /// The client of the latest fetch.
    pub(crate) client: &'a StrBytes,
    pub(crate) log: LogId,
    /// The times of the first fetch, of the latest one, and of the latest consumer's first one.
    pub(crate) started: Moment,
    pub(crate) last_fetch: Moment,
    pub(crate) resumed: Moment,
    /// The time at which the clients had closed all connections on which they fetched.
    pub(crate) disconnected: Option<Moment>,
    /// The offset and the time at which a consumer without a committed offset skipped ahead.
    pub(crate) uncommitted_start: Option<(i64, Moment)>,
    /// The highest offset that was reached.
    pub(crate) position: i64,
    pub(crate) delivered: &'a SortedMap<EntryId, Received>,
    /// The codec of the latest delivery, if the consumer may lack it.
    pub(crate) doubtful_codec: Option<Compression>,
    /// The connections on which the records were fetched.
    pub(crate) connections: Vec<ConnectionId>,
    /// The commits of the consumers that have taken effect, in order.
    pub(crate) commits: &'a [AcceptedCommit],
    pub(crate) first_delivery: Option<Moment>,
    pub(crate) last_delivery: Option<Moment>,
    /// The offset and the time of the latest commit that has taken effect.
    pub(crate) committed: Option<(i64, Moment)>,
    /// The commit with which the latest consumer has lowered the committed offset.
    pub(crate) rewind: Option<&'a Rewind>,
    /// The reason that the latest commit has not taken effect, and the fault behind it.
    pub(crate) ineffective_commit: Option<(Cause, Option<FaultRef>)>,
}

impl Read<'_> {
    pub(crate) fn committed_offset(&self) -> i64 {
        self.committed.map_or(0, |(offset, _)| offset)
    }
}

/// The state of all consumers and groups.
#[derive(Debug, Default)]
pub(crate) struct Consumers {
    members: Members,
    readers: Readers,
    progress: SortedMap<(Owner, LogId), Progress>,
    /// The groups that commit offsets in transactions.
    transactional: SortedSet<StrBytes>,
    pending_commits: Vec<PendingCommit>,
    changes: SortedMap<StrBytes, interference::Changes>,
}

impl Consumers {
    /// Returns the progress in each partition that was fetched or committed.
    pub(crate) fn reads(&self, model: &Model) -> Vec<Read<'_>> {
        let mut reads = Vec::new();
        for ((owner, log), progress) in &self.progress {
            let committed = progress.committed.as_ref();
            let fetched = progress.last_fetch.as_ref().map(|(client, at)| (client, *at));
            let Some((client, last_fetch)) =
                fetched.or_else(|| Some((&committed?.client, Moment::default())))
            else {
                continue;
            };
            let start = progress.gaps.iter().find(|gap| matches!(gap.cause, GapCause::NoCommit { .. }));
            reads.push(Read {
                group: owner.group().or(progress.assigned_group.as_ref()),
                client,
                log: *log,
                started: progress.started.unwrap_or_default(),
                last_fetch,
                resumed: progress.resumed,
                disconnected: self.readers.stopped(model, owner, *log),
                uncommitted_start: start.map(|gap| (gap.offsets.end, gap.at)),
                position: progress.frontier.unwrap_or(0),
                delivered: &progress.delivered,
                doubtful_codec: progress.doubtful_codec(),
                connections: self.readers.connections(owner, *log).collect(),
                commits: &progress.commits,
                first_delivery: progress.deliveries.map(|(first, _)| first),
                last_delivery: progress.deliveries.map(|(_, last)| last),
                committed: committed.map(|commit| (commit.offset, commit.sent)),
                rewind: progress
                    .rewind
                    .as_ref()
                    .filter(|rewind| rewind.by_application && rewind.at > progress.resumed),
                ineffective_commit: progress.ineffective_commit(),
            });
        }
        reads
    }

    /// Returns `true` if a client had looked up this offset as the end of a partition.
    pub(crate) fn is_latest_offset(&self, client: &StrBytes, log: LogId, offset: i64) -> bool {
        self.readers.is_latest_offset(client, log, offset)
    }

    pub(crate) fn on_request(&mut self, model: &Model, world: &World, sent: &Sent) {
        self.on_admin_request(sent);
        match &sent.request {
            Request::Fetch(_) => self.on_fetch_request(model, world, sent),
            Request::OffsetCommit(_) | Request::TxnOffsetCommit(_) => self.on_commit_request(model, sent),
            Request::ApiVersions(request) if !request.client_software_name.is_empty() => {
                self.members.named_clients.insert(sent.client.clone());
            }
            _ => {}
        }
    }

    pub(crate) fn on_outcome(
        &mut self,
        model: &Model,
        world: &World,
        sent: &Sent,
        response: Option<&Response>,
    ) {
        let other = match response {
            Some(Response::Fetch(response)) => return self.on_fetch_response(model, world, sent, response),
            Some(Response::Other(response)) => Some(&**response),
            None => None,
        };
        match (&sent.request, other) {
            (Request::OffsetCommit(_) | Request::TxnOffsetCommit(_), _) => {
                self.on_commit_outcome(model, world, sent);
            }
            (Request::ListOffsets(request), Some(ResponseKind::ListOffsets(response))) => {
                self.readers.on_list_offsets(model, sent, (request, response));
            }
            _ => {}
        }
    }

    pub(crate) fn on_event(
        &mut self,
        model: &Model,
        world: &World,
        event: &GroupEvent,
        removed: Option<RemovedMember>,
        fault: Option<FaultRef>,
    ) {
        if let Some(removed) = removed {
            self.members.on_removal(model, removed, fault);
        }
        self.on_group_change(model, world, event, fault);
    }

    /// Observes a fault that rewinds a group without a client's request.
    pub(crate) fn on_rewind(&mut self, model: &Model, group: &StrBytes, fault: FaultRef) {
        self.on_cluster_change_of_offsets(model, group);
        for (_, progress) in self.progress.iter_mut().filter(|((owner, _), _)| owner.group() == Some(group)) {
            progress.rewound_by = Some(fault);
        }
    }

    /// Observes that a new leader does not have the records from `offset` onwards.
    pub(crate) fn on_truncation(&mut self, log: LogId, offset: i64, fault: Option<FaultRef>) {
        for (_, progress) in self.progress.iter_mut().filter(|((_, of), _)| *of == log) {
            progress.truncate(offset, fault);
        }
    }
}
