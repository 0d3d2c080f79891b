//! Decides which records the application has left, from the progress of its groups.

use std::time::Duration;

use klamm_common::TopicPartition;
use klamm_common::state::GroupType;
use klamm_diagnosis::activity::Activity;
use klamm_history::wait::{
    Ambiguity, Blocker, LeaderLog, LogEnds, PartitionProgress, RecordCounter, RecordsLeft, group_progress,
    partitions_of,
};
use klamm_history::{Connection, Host, PartitionReaders, Reader};
use klamm_scenario_live::ClientOwner;
use klamm_server::Server;
use klamm_sorted::{SortedMap, SortedSet};
use klamm_wire::StrBytes;
use klamm_world::{GroupLookup, World};

use super::excuses::{is_by_fault, latest_commit};
use crate::supervisor::application::Steps;
use crate::verdict::FailedCommit;

/// The time without a request after which a consumer has stopped fetching.
const FETCH_SILENCE: Duration = Duration::from_secs(10);

/// The partitions that each reader must consume.
type Assignments = SortedMap<Reader, SortedSet<TopicPartition>>;

/// What the application has left in a partition.
#[derive(Debug)]
pub(super) struct Lag {
    pub(super) reader: Reader,
    pub(super) partition: TopicPartition,
    pub(super) kind: LagKind,
    /// A measure of what is left, which falls while the application makes progress.
    pub(super) work: usize,
}

#[derive(Debug, PartialEq, Eq)]
pub(super) enum LagKind {
    /// The partition has no readable leader or has acknowledged records above its high watermark,
    /// or the group has no coordinator.
    Unreadable,
    Unfetched(usize),
    Uncommitted {
        records: usize,
        /// Whether the group has ever tried to commit the partition.
        has_commit: bool,
    },
    /// The reader or one of the `others` with its `client.id` has records to fetch.
    UnfetchedByOne {
        others: Vec<Reader>,
        client_id: StrBytes,
    },
    /// The reader has records left, unless the fetches of another consumer with its `client.id` are
    /// its own.
    Ambiguous {
        client_id: StrBytes,
    },
}

/// The application's fetches of a partition.
pub(super) struct Read {
    reader: Reader,
    pub(super) partition: TopicPartition,
    pub(super) has_received: bool,
}

/// Returns the partitions that the application has fetched, each with its likely reader.
pub(super) fn reads(server: &Server, steps: &Steps) -> anyhow::Result<Vec<Read>> {
    let all = server.inspect(|world| {
        let mut all = Vec::new();
        for partition in world.history().partitions().filter_map(|partition| partition.name(world)) {
            // The members of the scenario's groups are simulated.
            for reach in world.history().readers_of(world, &partition).connections {
                if reach.identity.host != Host::Simulated {
                    let has_received = reach.fetch.first_received.is_some();
                    all.push(Read {
                        reader: reach.readers[0].clone(),
                        partition: partition.clone(),
                        has_received,
                    });
                }
            }
        }
        all
    });
    let mut reads = Vec::new();
    for read in all {
        match &read.reader {
            Reader::Client(id) if steps.own_requests.owner(server, id)? == ClientOwner::Scenario => {}
            _ => reads.push(read),
        }
    }
    Ok(reads)
}

/// Returns the partitions that each reader has fetched or subscribes to.
fn assignments(world: &World, steps: &Steps, reads: &[Read]) -> Assignments {
    let mut assignments = Assignments::new();
    for read in reads {
        assignments.entry(read.reader.clone()).or_default().insert(read.partition.clone());
    }
    for id in world.groups().into_keys() {
        let GroupLookup::Found(group) = world.look_up_group(&id) else { continue };
        let reader = Reader::Group(id);
        let has_real_member =
            group.view.members.values().any(|client_id| !steps.own_requests.has_client(client_id));
        if group.kind == GroupType::Share || !(has_real_member || assignments.contains_key(&reader)) {
            continue;
        }
        let partitions = assignments.entry(reader).or_default();
        let mut topics = group.subscribed_topics;
        // A member that has left may never have seen a new partition of its topics.
        if !group.is_simple {
            topics.extend(partitions.iter().map(|partition| partition.topic.clone()));
        }
        for topic in &topics {
            partitions.extend(partitions_of(world, topic).unwrap_or_default());
        }
    }
    assignments
}

/// The progress of all of the application's readers.
#[derive(Debug, Default)]
pub(super) struct Lags {
    /// The readers that were checked.
    pub(super) readers: SortedSet<Reader>,
    pub(super) all: Vec<Lag>,
    /// Whether one of the groups is rebalancing.
    pub(super) is_rebalancing: bool,
    /// The readers that have records to fetch, and no longer send requests for them.
    pub(super) stopped: SortedSet<Reader>,
}

/// What the application must do.
pub(super) struct Requirements<'a> {
    pub(super) world: &'a World,
    pub(super) steps: &'a Steps,
    pub(super) activity: &'a Activity,
    /// The log end offsets after the last step.
    pub(super) ends: &'a LogEnds,
    pub(super) needs_commits: bool,
}

/// A reader that has fetched all of a partition only under some attributions.
struct Doubt {
    lag: Lag,
    ambiguity: Ambiguity,
}

impl Requirements<'_> {
    pub(super) fn check(&self, reads: &[Read]) -> Lags {
        let (mut lags, mut doubts) = (Lags::default(), Vec::new());
        for (reader, partitions) in assignments(self.world, self.steps, reads) {
            if matches!(&reader, Reader::Group(group) if self.steps.played.expects_lag(group)) {
                continue;
            }
            let progress =
                group_progress(self.world, &reader, partitions, self.ends, &mut RecordCounter::default());
            lags.is_rebalancing |= progress.is_rebalancing;
            for PartitionProgress { partition, committed, records } in progress.partitions {
                let lag =
                    |kind, work| Lag { reader: reader.clone(), partition: partition.clone(), kind, work };
                let checked = records.and_then(|left| Ok((self.lag(&reader, committed, &left)?, left)));
                match checked {
                    Err(_) | Ok((None, RecordsLeft { unreplicated: Some(_), .. })) => {
                        lags.all.push(lag(LagKind::Unreadable, 1));
                    }
                    Ok((Some((kind, work)), _)) => lags.all.push(lag(kind, work)),
                    Ok((None, RecordsLeft { ambiguity: Some(ambiguity), log, .. }))
                        if !self.must_commit(&reader) =>
                    {
                        let kind = LagKind::Ambiguous { client_id: ambiguity.client_id.clone() };
                        doubts.push(Doubt {
                            lag: lag(kind, 1 + self.left_on_connections(&reader, &log)),
                            ambiguity,
                        });
                    }
                    Ok((None, _)) => {}
                }
            }
            lags.readers.insert(reader);
        }
        for doubt in doubts {
            self.add_doubt(&mut lags, doubt);
        }
        let unfetched = lags.all.iter().filter(|lag| matches!(lag.kind, LagKind::Unfetched(_)));
        lags.stopped = unfetched.filter(|lag| self.has_stopped(lag)).map(|lag| lag.reader.clone()).collect();
        lags
    }

    /// Returns whether a reader has fetched a partition, and all connections for that are silent.
    fn has_stopped(&self, lag: &Lag) -> bool {
        let (table, readers) =
            (self.world.history(), self.world.history().readers_of(self.world, &lag.partition));
        let is_active = |connection: &Connection| {
            let last = connection.finished().next_back().and_then(|request| request.responded);
            let is_waiting = connection.closed.is_none() && connection.pending().next().is_some();
            is_waiting || last.is_some_and(|at| self.world.now().since(at) < FETCH_SILENCE)
        };
        let mut reaches = readers.possibly_of(&lag.reader).peekable();
        reaches.peek().is_some()
            && !reaches.any(|reach| table.connection(reach.fetch.connection).is_some_and(is_active))
    }

    const fn must_commit(&self, reader: &Reader) -> bool {
        self.needs_commits && matches!(reader, Reader::Group(_))
    }

    /// Returns what a reader has left in a partition, and the measure of that.
    fn lag(
        &self,
        reader: &Reader,
        committed: Option<i64>,
        left: &RecordsLeft,
    ) -> Result<Option<(LagKind, usize)>, Blocker> {
        let Reader::Group(group) = reader else { return Ok(unfetched(left, 0)) };
        if !self.needs_commits || left.uncommitted == 0 {
            return Ok(unfetched(left, 0));
        }
        let records_from = |offset: i64| self.ends.records_from(self.world, &left.log, offset);
        let attempt = latest_commit(self.world, self.steps, group, &left.log);
        let failed = attempt.map(|commit| FailedCommit {
            is_by_fault: is_by_fault(commit, &left.log.partition, self.activity, self.steps),
            has_later_record: !matches!(records_from(commit.offset), Ok(0)),
            may_hide_output: commit.producer_id.is_some(),
        });
        if failed.is_some_and(FailedCommit::is_excused) {
            return Ok(unfetched(left, 0));
        }
        // The findings judge a consumer that starts after some records.
        let readers = self.world.history().readers_of(self.world, &left.log.partition);
        let (earliest, latest) = possible_starts(&readers, reader);
        let records = records_from(latest)?.min(left.uncommitted);
        if left.unfetched > 0 {
            return Ok(unfetched(left, records));
        }
        if records > 0 {
            let has_commit = committed.is_some() || attempt.is_some();
            return Ok(Some((LagKind::Uncommitted { records, has_commit }, records)));
        }
        let is_in_doubt = left.ambiguity.is_some() || records_from(earliest)? > 0;
        let shared =
            readers.possibly_of(reader).find(|reach| reach.readers.len() > 1).filter(|_| is_in_doubt);
        Ok(shared.map(|reach| {
            (LagKind::Ambiguous { client_id: reach.identity.client_id.clone() }, left.uncommitted)
        }))
    }

    /// Returns the records that are left on all open connections that may be a reader's.
    fn left_on_connections(&self, reader: &Reader, log: &LeaderLog) -> usize {
        let mut records = 0;
        for reach in self.world.history().readers_of(self.world, &log.partition).possibly_of(reader) {
            let connection = self.world.history().connection(reach.fetch.connection);
            if connection.is_some_and(|connection| connection.closed.is_none()) {
                records += self.ends.records_from(self.world, log, reach.position).unwrap_or(0);
            }
        }
        records
    }

    /// Adds a doubt to the lags. It is a certain lag if too few connections have fetched the
    /// records for all readers that must.
    fn add_doubt(&self, lags: &mut Lags, Doubt { mut lag, ambiguity }: Doubt) {
        let readers = self.world.history().readers_of(self.world, &lag.partition);
        let may_have_reached = |reader: &&Reader| {
            let mut reaches = readers.possibly_of(reader);
            reaches.any(|reach| {
                reach.position >= ambiguity.offset && reach.identity.client_id == ambiguity.client_id
            })
        };
        let mut rivals = Vec::from_iter(lags.readers.iter().filter(may_have_reached));
        if !readers.can_all_have_reached(&rivals, ambiguity.offset) {
            rivals.retain(|rival| **rival != lag.reader);
            let is_listed = |other: &&mut Lag| {
                other.partition == lag.partition
                    && matches!(&other.kind, LagKind::UnfetchedByOne { others, .. } if others.contains(&lag.reader))
            };
            if let Some(listed) = lags.all.iter_mut().find(is_listed) {
                listed.work += lag.work;
                return;
            }
            let others = rivals.into_iter().cloned().collect();
            lag.kind = LagKind::UnfetchedByOne { others, client_id: ambiguity.client_id };
        }
        lags.all.push(lag);
    }
}

/// Returns the lag of a reader that has records to fetch, and `uncommitted` ones to commit.
fn unfetched(left: &RecordsLeft, uncommitted: usize) -> Option<(LagKind, usize)> {
    (left.unfetched > 0).then_some((LagKind::Unfetched(left.unfetched), left.unfetched + uncommitted))
}

/// Returns the lowest and the highest offset from which a reader may have received records. A
/// reader that has received none starts at its position.
fn possible_starts(readers: &PartitionReaders<'_>, reader: &Reader) -> (i64, i64) {
    let reaches = Vec::from_iter(readers.possibly_of(reader));
    let position = reaches.iter().map(|reach| reach.position).max();
    let earliest =
        reaches.iter().filter_map(|reach| reach.fetch.first_received).min().or(position).unwrap_or(0);
    let certain = reaches.iter().filter(|reach| reach.readers.len() == 1);
    let starts = reaches.iter().map(|reach| reach.fetch.first_received.unwrap_or(reach.position));
    let latest = certain.filter_map(|reach| reach.fetch.first_received).min().or_else(|| starts.max());
    (earliest, latest.unwrap_or(0))
}
