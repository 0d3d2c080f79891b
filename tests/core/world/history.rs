//! The history agrees with what the simulated clients themselves know.
//!
//! The history sees only what a real client would show: its `client.id` and its requests. The truth
//! comes from the clients' own histories and positions, and from the owner of each connection.

use std::time::Duration;

use klamm_common::{ConnectionId, NodeId, Rng, TopicPartition};
use klamm_history::wait::{LogEnds, RecordCounter, group_progress};
use klamm_history::{Clients, Event, History, MemberKey, Outcome, PartitionId, Reader, ReaderOf, Retention};
use klamm_sorted::{SortedMap, SortedSet};
use klamm_wire::messages::fetch_request::{FetchPartition, FetchTopic};
use klamm_wire::messages::{FetchRequest, GroupId, HeartbeatRequest, TopicName};
use klamm_wire::{ApiKey, ErrorCode, Request, StrBytes};
use klamm_world::fault::{
    ClusterFault, CutMode, Link, MessageFilter, NetworkFault, Peer, RequestAction, RequestMatch,
};
use klamm_world::scripted::{
    Assignor, ClientOp, ClientSettings, ConsumerOp, GroupProtocol, GroupSettings, HistoryEvent, OffsetReset,
    OpId, ScriptedConsumerSpec, ScriptedProducerSpec, SeekTo, SendOp,
};
use klamm_world::{
    ClientId, ClientRequest, ClientSpec, Command, Fault, Input, TransactionOutcome, TransactionalSpec,
};

use crate::scripted::{Harness, TOPIC};
use crate::seeds;

const GROUPS: [&str; 3] = ["billing", "audit", "search"];
const TRANSACTIONAL_ID: &str = "copier";
const SECOND: Duration = Duration::from_secs(1);

fn partitions() -> [TopicPartition; 2] {
    [0, 1].map(|index| TopicPartition::new(TOPIC, index))
}

fn owner(connection: ConnectionId) -> ClientId {
    klamm_sim_client::owner(connection).unwrap()
}

/// A consumer of the run.
struct Consumer {
    id: ClientId,
    name: StrBytes,
    reader: Reader,
    is_member: bool,
    is_running: bool,
    last_op: OpId,
}

/// What one client knows about one partition.
#[derive(Debug, Default)]
struct Knowledge {
    /// Every position that it has had.
    positions: SortedSet<i64>,
    /// The offset after the record that it has just read, unless it has moved since.
    read_to: Option<i64>,
    committed: Option<i64>,
    acknowledged: Vec<Option<i64>>,
}

/// How often the history has given each kind of result. `--nocapture` shows it.
#[derive(Debug, Default)]
struct Counts {
    certain: usize,
    ambiguous: usize,
    caught_up: usize,
    behind: usize,
    undecided: usize,
}

struct Run<'a> {
    harness: Harness,
    /// The history that the reader of a replay would have.
    complete: History,
    rng: Rng,
    seed: u64,
    /// The `client.id` that most clients share, if any.
    shared_id: Option<&'static str>,
    consumers: Vec<Consumer>,
    producers: Vec<ClientId>,
    /// The sends of each producer to each partition.
    sends: SortedMap<(ClientId, i32), Vec<OpId>>,
    /// A transactional client that copies the topic, unless one writes to it.
    copier: Option<ClientId>,
    knowledge: SortedMap<(ClientId, TopicPartition), Knowledge>,
    history_read: u64,
    counts: &'a mut Counts,
}

impl<'a> Run<'a> {
    fn new(seed: u64, counts: &'a mut Counts) -> Self {
        let config = [
            ("group.initial.rebalance.delay.ms", "0"),
            ("offsets.topic.num.partitions", "3"),
            ("transaction.state.log.num.partitions", "1"),
            ("min.insync.replicas", "2"),
            ("group.consumer.min.session.timeout.ms", "6000"),
            ("group.consumer.session.timeout.ms", "8000"),
            ("group.consumer.min.heartbeat.interval.ms", "1000"),
            ("group.consumer.heartbeat.interval.ms", "1000"),
        ];
        let mut harness = Harness::new(seed, &config);
        harness.world.subscribe(Clients::All);
        harness.create_topic(TOPIC, &[&[1, 2, 3], &[2, 3, 1]]);
        harness.create_topic("copies", &[&[3, 1, 2]]);
        let mut rng = Rng::stream(seed, "client table");
        let shared_id = [None, Some("rdkafka"), Some("service")][(seed % 3) as usize];
        let is_copying = rng.chance(0.5);
        let transactional = harness.add(ClientSpec::Transactional(TransactionalSpec {
            id: TRANSACTIONAL_ID.into(),
            topic: if is_copying { "copies" } else { TOPIC }.into(),
            reads: is_copying.then(|| TOPIC.into()),
            timeout: 5 * SECOND,
            transactions: 10,
            batches: 2,
            batch: 2,
            interval: SECOND / 2,
            aborts: 40,
            rest: SECOND,
            v2: true,
            hasty: false,
        }));
        let copier = is_copying.then_some(transactional);
        let (consumers, producers, sends, knowledge) = Default::default();
        let mut run = Self {
            harness,
            complete: History::new(Retention::Complete),
            rng,
            seed,
            shared_id,
            consumers,
            producers,
            sends,
            copier,
            knowledge,
            history_read: 0,
            counts,
        };
        for _ in 0..2 {
            let spec = ScriptedProducerSpec { client: run.settings(), ..ScriptedProducerSpec::default() };
            run.producers.push(run.harness.producer(spec));
        }
        // No request distinguishes such a consumer from a member that is about to fetch, so it
        // starts first. It shares only a default id, because a chosen one is presumed to be unique.
        if run.rng.chance(0.4) {
            let mut client = run.settings();
            if shared_id == Some("service") {
                client.client_id = "inspector".into();
            }
            let reader = Reader::Client(client.client_id.clone());
            let spec = ScriptedConsumerSpec {
                client,
                auto_offset_reset: OffsetReset::Earliest,
                ..Default::default()
            };
            run.add(spec, reader, false);
            run.advance(SECOND);
        }
        run
    }

    fn pick<T: Copy>(&mut self, values: &[T]) -> T {
        values[self.rng.below(values.len() as u64) as usize]
    }

    fn settings(&mut self) -> ClientSettings {
        let own = format!("app-{}", self.producers.len() + self.consumers.len());
        let name = self.shared_id.filter(|_| self.rng.chance(0.85)).map_or(own, str::to_owned);
        ClientSettings { request_timeout: 4 * SECOND, ..ClientSettings::named(name) }
    }

    fn add(&mut self, spec: ScriptedConsumerSpec, reader: Reader, is_member: bool) {
        let name = spec.client.client_id.clone();
        let id = self.harness.consumer(spec);
        let op = match is_member {
            true => ConsumerOp::Subscribe(vec![TOPIC.into()]),
            false => ConsumerOp::Assign(partitions().into()),
        };
        let last_op = self.harness.start_op(id, op.into());
        self.consumers.push(Consumer { id, name, reader, is_member, is_running: true, last_op });
    }

    fn add_group_consumer(&mut self) {
        let index = self.rng.below(GROUPS.len() as u64) as usize;
        // A group's protocol is the same for all of its consumers.
        let protocol = (self.seed / 3 + index as u64) % 4;
        let group = GroupSettings {
            protocol: if protocol == 0 { GroupProtocol::Consumer } else { GroupProtocol::Classic },
            assignors: vec![if protocol == 1 { Assignor::CooperativeSticky } else { Assignor::Range }],
            session_timeout: 6 * SECOND,
            heartbeat_interval: SECOND,
            max_poll_interval: 10 * SECOND,
            ..GroupSettings::new(GROUPS[index])
        };
        let spec = ScriptedConsumerSpec {
            client: self.settings(),
            read_committed: self.rng.chance(0.5),
            auto_offset_reset: self.pick(&[
                OffsetReset::Earliest,
                OffsetReset::Earliest,
                OffsetReset::Latest,
            ]),
            group: Some(Box::new(group)),
            ..ScriptedConsumerSpec::default()
        };
        self.add(spec, Reader::Group(GROUPS[index].into()), protocol != 3);
    }

    fn inject(&mut self, fault: impl Into<Fault>) {
        let fault = Box::new(fault.into());
        if self.harness.world.check_fault(&fault).is_ok() {
            self.harness.command(Command::Inject { id: self.harness.world.next_fault_id(), fault });
        }
    }

    fn disturb(&mut self) {
        let node = NodeId(self.pick(&[1, 2, 3]));
        let group = StrBytes::from(self.pick(&GROUPS));
        let index = self.rng.below(self.consumers.len() as u64) as usize;
        let consumer = self.consumers[index].id;
        match self.rng.below(16) {
            0 | 1 if self.consumers.len() < 8 => self.add_group_consumer(),
            2 => {
                if self.rng.chance(0.5) {
                    self.consumers[index].last_op =
                        self.harness.start_op(consumer, ConsumerOp::Unsubscribe.into());
                    self.advance(2 * SECOND);
                }
                self.harness.command(Command::StopClient(consumer));
                self.consumers[index].is_running = false;
            }
            3 if self.harness.world.is_ready() => self.harness.command(Command::Crash(node)),
            4 => {
                let partition = partitions()[self.pick(&[0, 1])].clone();
                self.inject(ClusterFault::MoveLeader { partition, to: node });
            }
            5 => self.inject(ClusterFault::MoveCoordinator { group, to: node }),
            6 => self.inject(ClusterFault::ForceRebalance { group }),
            7 => {
                if let Some(member) = self.harness.world.client_member(consumer) {
                    self.inject(ClusterFault::ExpireMember { group, member: member.member_id });
                }
            }
            8 => {
                let to = self.pick(&[Peer::Node(node), Peer::Anyone]);
                let fate = self.pick(&[CutMode::Held, CutMode::Lost]);
                let link = Link::between(Peer::Client(consumer), to);
                self.inject(NetworkFault::Cut { link, messages: MessageFilter::All, fate });
            }
            9 => self.inject(NetworkFault::Reset { link: Link::between(Peer::Clients, node) }),
            10 | 11 => {
                let api =
                    self.pick(&[ApiKey::Fetch, ApiKey::OffsetCommit, ApiKey::Produce, ApiKey::OffsetFetch]);
                let timeout = RequestAction::Error(ErrorCode::RequestTimedOut);
                let action = self.pick(&[timeout, RequestAction::DropResponse, RequestAction::CloseAfter]);
                self.inject(RequestMatch::api(api).from_clients().first(2).then(action));
            }
            12 | 13 => self.heal(),
            _ => {}
        }
    }

    fn heal(&mut self) {
        self.harness.command(Command::HealAll);
        (1..=3).for_each(|node| self.harness.start(node));
    }

    fn produce(&mut self, partition: i32) {
        let producer = self.pick(&self.producers.clone());
        let op = self.harness.start_op(producer, ClientOp::Send(SendOp::new(TOPIC, partition, ["a", "b"])));
        self.sends.entry((producer, partition)).or_default().push(op);
    }

    /// Runs the world and checks the history. The consumers that are not `paused` keep polling.
    fn advance_except(&mut self, time: Duration, paused: &[Reader], may_commit: bool) {
        let end = self.harness.world.now() + time;
        while self.harness.world.now() < end {
            for index in 0..self.consumers.len() {
                let Consumer { id, ref reader, is_running, last_op, .. } = self.consumers[index];
                let is_idle = self.harness.world.client_op(id, last_op).is_none_or(|op| op.ended.is_some());
                if !is_running || !is_idle || paused.contains(reader) {
                    continue;
                }
                let has_group = matches!(reader, Reader::Group(_));
                let positioned =
                    self.harness.world.client_positions(id).into_iter().find(|(_, at)| *at > Some(0));
                let op = match (self.rng.below(12), positioned) {
                    (0..3, _) if has_group && may_commit => ConsumerOp::Commit(None),
                    (3, Some((partition, _))) if may_commit => {
                        ConsumerOp::Seek { partition, to: SeekTo::offset(0) }
                    }
                    _ => ConsumerOp::Consume { within: SECOND },
                };
                self.consumers[index].last_op = self.harness.start_op(id, op.into());
            }
            self.harness.run(SECOND / 4);
            self.follow_events();
            self.read_history();
            self.check_fetches();
            self.check_commits_and_writes();
            self.check_members(false);
        }
    }

    fn advance(&mut self, time: Duration) {
        self.advance_except(time, &[], true);
    }

    fn follow_events(&mut self) {
        for event in self.harness.world.take_instant().events() {
            match event {
                Event::Trace(event) => drop(self.complete.follow_trace(event, None)),
                Event::Client(id, event) => {
                    drop(self.complete.follow_client(&self.harness.world, id, event, None))
                }
            }
        }
    }

    fn read_history(&mut self) {
        let history = self.harness.world.client_history();
        for entry in history.since(self.history_read) {
            let mut update = |partition: &TopicPartition, change: &dyn Fn(&mut Knowledge)| {
                change(self.knowledge.entry((entry.client, partition.clone())).or_default());
            };
            match &entry.event {
                HistoryEvent::Positioned { partition, to, .. } => update(partition, &|known| {
                    known.positions.insert(*to);
                    known.read_to = None;
                }),
                HistoryEvent::Read { partition, offset, .. } => update(partition, &|known| {
                    known.positions.insert(offset + 1);
                    known.read_to = Some(offset + 1);
                }),
                HistoryEvent::Committed { offsets, .. } => {
                    for (partition, committed) in offsets {
                        update(partition, &|known| known.committed = Some(committed.offset));
                    }
                }
                HistoryEvent::Acked { partition, base_offset, .. } => {
                    update(partition, &|known| known.acknowledged.push(*base_offset));
                }
                _ => {}
            }
        }
        self.history_read = history.recorded();
    }

    fn check_fetches(&mut self) {
        let (world, seed) = (&self.harness.world, self.seed);
        for partition in partitions() {
            let readers = world.history().readers_of(world, &partition);
            for reach in &readers.connections {
                let client = owner(reach.fetch.connection);
                let consumer = self.consumers.iter().find(|consumer| consumer.id == client);
                let truth = consumer.map_or_else(copier_group, |consumer| consumer.reader.clone());
                let context = || {
                    format!(
                        "KLAMM_TEST_SEEDS={seed}: at {}, {truth} has {reach:#?} of {readers:#?}",
                        world.now()
                    )
                };
                match readers.reader_of(reach.fetch.connection).unwrap() {
                    ReaderOf::Certain(reader) => {
                        assert_eq!(reader, truth, "{}", context());
                        self.counts.certain += 1;
                    }
                    ReaderOf::Ambiguous { .. } => {
                        assert_eq!(Some(&*reach.identity.client_id), self.shared_id, "{}", context());
                        assert!(reach.readers.contains(&truth), "{}", context());
                        self.counts.ambiguous += 1;
                    }
                }
                // A consumer passes markers and aborted records without an event.
                if consumer.is_some() && self.copier.is_some() {
                    let known = &self.knowledge[&(client, partition.clone())];
                    assert!(known.positions.contains(&reach.fetch.offset), "{known:?} {}", context());
                }
            }
            for consumer in &self.consumers {
                let known = self.knowledge.get(&(consumer.id, partition.clone()));
                let Some(read_to) = known.and_then(|known| known.read_to) else { continue };
                let mut own =
                    readers.connections.iter().filter(|reach| owner(reach.fetch.connection) == consumer.id);
                assert!(
                    own.any(|reach| reach.position >= read_to),
                    "KLAMM_TEST_SEEDS={seed}: {read_to} {readers:#?}"
                );
            }
        }
    }

    fn check_commits_and_writes(&self) {
        let (world, seed) = (&self.harness.world, self.seed);
        for partition in partitions() {
            let topic_id = world.last_known_metadata().unwrap().topics.id(TOPIC).unwrap();
            let known = |connection| self.knowledge.get(&(owner(connection), partition.clone()));
            let (mut committers, mut writers) = (Vec::new(), Vec::new());
            let mut commits = world.history().commits(PartitionId::new(topic_id, partition.partition));
            commits.sort_by_key(|(_, commit)| std::cmp::Reverse(commit.sent));
            for (_, commit) in commits {
                let (client, context) =
                    (owner(commit.connection), format!("KLAMM_TEST_SEEDS={seed}: {commit:?}"));
                assert_eq!(commit.producer_id.is_some(), Some(client) == self.copier, "{context}");
                let is_latest = !committers.contains(&client);
                if is_latest && commit.outcome == Outcome::Succeeded && commit.producer_id.is_none() {
                    assert_eq!(known(commit.connection).unwrap().committed, Some(commit.offset), "{context}");
                }
                committers.push(client);
            }
            let connections = world.history().connections();
            for client in SortedSet::from_iter(connections.map(|(_, connection)| &connection.identity)) {
                let Some(write) = world.history().latest_write(client, &partition, topic_id) else {
                    continue;
                };
                writers.push(owner(write.connection));
                if !self.producers.contains(&owner(write.connection)) {
                    continue;
                }
                let acknowledged = known(write.connection).map_or(&[][..], |known| &known.acknowledged);
                let is_acknowledged = acknowledged.last() == Some(&write.base_offset);
                // The latest write can be the retry of any batch.
                let producer = owner(write.connection);
                let has_succeeded =
                    |op: &OpId| world.client_op(producer, *op).unwrap().result().is_some_and(Result::is_ok);
                let is_idle = self.sends[&(producer, partition.partition)].iter().all(has_succeeded);
                let context = format!("KLAMM_TEST_SEEDS={seed}: {write:?}");
                assert!(
                    if write.outcome == Outcome::Succeeded { is_acknowledged } else { !is_idle },
                    "{context}"
                );
            }
            // Clients with one id share an entry.
            for ((client, _), known) in self.knowledge.iter().filter(|((_, of), _)| *of == partition) {
                let is_missing = (known.committed.is_some() && !committers.contains(client))
                    || (!known.acknowledged.is_empty() && !writers.contains(client));
                assert!(
                    !is_missing || self.shared_id.is_some(),
                    "KLAMM_TEST_SEEDS={seed}: {client:?} {known:?}"
                );
            }
        }
    }

    /// Checks that each member owns what its client has. Until a client polls, it may not have
    /// applied its latest assignment.
    fn check_members(&self, is_settled: bool) {
        let (world, seed) = (&self.harness.world, self.seed);
        for consumer in self.consumers.iter().filter(|consumer| consumer.is_running && consumer.is_member) {
            let (Some(status), Reader::Group(group)) = (world.client_member(consumer.id), &consumer.reader)
            else {
                unreachable!("a member has a group");
            };
            let key = MemberKey { group: group.clone(), id: status.member_id };
            let assigned = SortedSet::from_iter(world.client_positions(consumer.id).into_keys());
            if status.generation <= 0 && !is_settled {
                continue;
            }
            let member = world.history().member(&key);
            let context =
                format!("KLAMM_TEST_SEEDS={seed}: at {}, {key:?} has {assigned:?}: {member:?}", world.now());
            let member = member.expect(&context);
            let owned = SortedSet::from_iter(member.owned().cloned());
            assert_eq!(
                (&member.identity.client_id, owner(member.last_connection)),
                (&consumer.name, consumer.id)
            );
            assert!(if is_settled { owned == assigned } else { assigned.is_subset(&owned) }, "{context}");
            if is_settled {
                let mut current = self.complete.group(group).expect(&context).current(&self.complete);
                let member = current.find(|member| member.id == key.id).expect(&context);
                let (_, partitions) = member.assignments.last().expect(&context);
                assert_eq!(SortedSet::from_iter(partitions.iter().cloned()), assigned, "{context}");
                assert_eq!(
                    (owner(member.heartbeat_connection), member.left),
                    (consumer.id, None),
                    "{context}"
                );
                assert_eq!(Vec::from_iter(&member.topics), [TOPIC], "{context}");
            }
        }
    }

    /// Checks the progress of each reader, once the running ones have read everything.
    fn check_progress(&mut self, partition: &TopicPartition) {
        let (world, seed) = (&self.harness.world, self.seed);
        let (readers, end) = (
            world.history().readers_of(world, partition),
            world.partition(TOPIC, partition.partition).unwrap().log_end(),
        );
        let all = SortedSet::from_iter(self.consumers.iter().map(|consumer| &consumer.reader));
        let is_at_end =
            |consumer: &&Consumer| world.client_positions(consumer.id).get(partition) == Some(&end);
        let done =
            SortedSet::from_iter(self.consumers.iter().filter(is_at_end).map(|consumer| &consumer.reader));
        let context =
            |reader| format!("KLAMM_TEST_SEEDS={seed}: {reader} of {done:?} in {partition}: {readers:#?}");
        assert!(readers.can_all_have_reached(&Vec::from_iter(done.iter().copied()), end.unwrap()), "{seed}");
        // A manual consumer, or a member that has vanished, may still be fetching.
        let is_healthy =
            done == all && self.consumers.iter().all(|consumer| consumer.is_member && consumer.is_running);
        for reader in all {
            let (ends, mut counter) = (LogEnds::default(), RecordCounter::default());
            let mut progress = group_progress(world, reader, [partition.clone()], &ends, &mut counter);
            let Ok(left) = progress.partitions.remove(0).records else { panic!("{}", context(reader)) };
            assert!(
                left.ambiguity.is_none() || (self.shared_id.is_some() && !is_healthy),
                "{}",
                context(reader)
            );
            assert!(left.uncommitted > 0 && left.unreplicated.is_none(), "{}", context(reader));
            if left.unfetched == 0 && left.ambiguity.is_some() {
                self.counts.undecided += 1;
                continue;
            }
            assert_eq!(left.unfetched == 0, done.contains(&reader), "{}", context(reader));
            *if left.unfetched == 0 { &mut self.counts.caught_up } else { &mut self.counts.behind } += 1;
        }
    }

    /// Checks that only the offsets of committed transactions count.
    fn check_transactions(&self) {
        let world = &self.harness.world;
        let Some(report) = self.copier.and_then(|copier| world.transactional(copier)) else { return };
        let (mut certain, mut possible) = (0, 0);
        for outcome in report.outcomes.values() {
            match outcome {
                TransactionOutcome::Committed { records } => certain += records,
                TransactionOutcome::Unknown { records } => possible += records,
                TransactionOutcome::Aborted => {}
            }
        }
        let mut counter = RecordCounter::default();
        let progress =
            group_progress(world, &copier_group(), partitions(), &LogEnds::default(), &mut counter);
        let committed: i64 = progress.partitions.iter().filter_map(|partition| partition.committed).sum();
        assert!(
            (certain..=certain + possible).contains(&(committed as u64)),
            "KLAMM_TEST_SEEDS={}: {committed} {report:?}",
            self.seed
        );
    }
}

/// The seeds that have failed before.
const SAVED_SEEDS: [u64; 1] = [5611];

fn copier_group() -> Reader {
    Reader::Group(format!("of-{TRANSACTIONAL_ID}").into())
}

#[test]
fn history_agrees_with_the_simulated_clients_or_reports_an_ambiguity() {
    let mut counts = Counts::default();
    for seed in seeds(0..24).into_iter().chain(SAVED_SEEDS) {
        let mut run = Run::new(seed, &mut counts);
        (0..3).for_each(|_| run.add_group_consumer());
        for _ in 0..30 {
            let partition = run.pick(&[0, 1]);
            run.produce(partition);
            run.disturb();
            let time = Duration::from_millis(run.rng.below(2_000));
            run.advance(time);
        }
        run.heal();
        run.advance(30 * SECOND);
        run.advance_except(5 * SECOND, &[], false);
        run.check_members(true);

        // Some readers stop polling. The records of their last fetches are followed by further
        // ones.
        let mut paused = Vec::from_iter(run.consumers.iter().map(|consumer| consumer.reader.clone()));
        paused.retain(|_| run.rng.chance(0.15));
        for _ in 0..2 {
            run.advance_except(2 * SECOND, &paused, false);
            (0..2).for_each(|partition| run.produce(partition));
        }
        run.advance_except(2 * SECOND, &paused, false);
        partitions().iter().for_each(|partition| run.check_progress(partition));
        run.check_transactions();
    }
    eprintln!("{counts:?}");
}

#[test]
fn history_is_bounded_however_many_clients_come_and_go() {
    let mut harness = Harness::with_topic(1, &[]);
    let (mut largest, mut sizes) = (0, Vec::new());
    for number in 1..=12_000 {
        let connection = ConnectionId(number);
        // Half of the clients share an id.
        let client_id = if number % 2 == 0 { format!("client-{number}") } else { "rdkafka".to_owned() };
        let topic = FetchTopic::default().with_topic(TopicName(TOPIC.into())).with_partitions(vec![
            FetchPartition::default(),
            FetchPartition::default().with_partition(number as i32),
        ]);
        let heartbeat = HeartbeatRequest::default()
            .with_group_id(GroupId(format!("group-{number}").into()))
            .with_member_id(format!("member-{number}").into());
        harness.input(Input::Connect {
            connection,
            broker: NodeId(1),
            host: "127.0.0.1".into(),
            login: None,
        });
        for (api_key, api_version, request) in [
            (ApiKey::Fetch, 11, Request::Fetch(FetchRequest::default().with_topics(vec![topic]))),
            (ApiKey::Heartbeat, 3, Request::Heartbeat(heartbeat)),
        ] {
            let client_id = Some(client_id.clone().into());
            let correlation_id = api_version.into();
            let request = ClientRequest {
                connection,
                correlation_id,
                api_key,
                api_version,
                client_id,
                request,
                inspected: None,
            };
            harness.input(Input::Request(request));
        }
        harness.input(Input::Disconnect { connection });
        if number % 20 == 0 {
            largest = largest.max(harness.world.history().entries());
        }
        if number % 4_000 == 0 {
            sizes.push(std::mem::take(&mut largest));
        }
    }
    assert!(sizes.iter().all(|size| (1_000..3_000).contains(size)), "{sizes:?}");
    assert!(harness.world.history().has_forgotten_reader());
}
