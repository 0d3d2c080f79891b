//! Tests that recordings round-trip and replay to the recorded state.

use std::time::Duration;

use klamm_common::{
    Address, ClientAddress, ConnectionId, LegacyBehavior, LegacyBehaviors, NodeId, TopicPartition, WallTime,
};
use klamm_log::disk::{DiskError, DiskErrorKind, FlushId, FlushOutcome};
use klamm_sim_client::sasl::{Credentials, Mechanism};
use klamm_sim_client::scripted::{
    AdminSpec, Assignor, ClientOp, ClientSettings, ConsumerOp, GroupProtocol, GroupSettings, NewRecord,
    RequestOp, ScriptedConsumerSpec, ScriptedProducerSpec, SeekTo, SendOp, Target,
};
use klamm_sim_client::{ClientId, ClientSpec, ConsumerSpec, ProducerSpec, TransactionalSpec, WatcherSpec};
use klamm_wire::messages::MetadataRequest;
use klamm_wire::{ApiKey, KafkaVersion, Request};

use super::*;
use crate::FaultId;
use crate::input::{ClientRequest, Command};
use crate::settings::{BrokerSpec, LinkSettings};
use crate::world::World;

fn settings() -> WorldSettings {
    WorldSettings {
        seed: u64::MAX - 5,
        cluster_id: Some("a cluster".into()),
        brokers: vec![
            BrokerSpec { node: NodeId(1), host: "hier".into(), port: 65_535, rack: Some("r".into()) },
            BrokerSpec { node: NodeId(2), host: "dort".into(), port: 1, rack: None },
        ],
        controllers: vec![NodeId(100), NodeId(-7)],
        combined: crate::CombinedNodes::new(&[NodeId(2)], &[NodeId(100)]),
        controller_addresses: [(NodeId(100), Address { host: "::1".into(), port: 9_093 })].into(),
        listeners: [(NodeId(1), "SSL://[::1]:9092".into())].into(),
        own_certificates: true,
        config: [("a.b".to_owned(), "c".to_owned())].into(),
        kafka_version: KafkaVersion::V3_6,
        legacy_behaviors: LegacyBehaviors::NEWEST
            .with_old(LegacyBehavior::Elr)
            .with_old(LegacyBehavior::TruncateToHw),
        link: LinkSettings { latency: Duration::from_micros(3), jitter: Duration::from_secs(9) },
        wall_epoch: WallTime(-1),
        load_times: [("t".to_owned(), 1 << 41)].into(),
        trace_capacity: 17,
        client_history: 18,
        deferred_flush: true,
        step_budget: 99,
        ignores_keys_of_0_6: false,
    }
}

fn client_op(op: ClientOp) -> Input {
    Input::Command(Command::Client { client: ClientId(2), op: Box::new(op) })
}

/// Returns one fault of every kind, covering every type of field.
fn faults() -> Vec<crate::Fault> {
    use crate::fault::*;
    use klamm_common::{BreakpointKind, TopicPartition};
    use klamm_wire::ErrorCode;

    let (t, ms) = (TopicPartition::new("t", 7), Duration::from_millis(1_234));
    let node = |fault| Fault::Node { node: NodeId(-3), fault };
    let disk = |fault| Fault::Disk { node: NodeId(2), fault };
    let link = Link { from: Peer::Node(NodeId(1)), to: Peer::Client(ClientId(4)), both_ways: true };
    let all = RequestMatch::api(ApiKey::Fetch)
        .client_id("me")
        .connection(ConnectionId(u64::MAX))
        .from_node(NodeId(9))
        .to(NodeId(1))
        .topic_partition(&t)
        .first(3)
        .chance(Chance::percent(12));
    let actions = [
        RequestAction::Error(ErrorCode::UnknownServerError),
        RequestAction::Delay(ms),
        RequestAction::DelayResponse(ms),
        RequestAction::Drop,
        RequestAction::DropResponse,
        RequestAction::Hold,
        RequestAction::HoldResponse,
        RequestAction::CloseBefore,
        RequestAction::CloseAfter,
        RequestAction::Truncate { bytes: u32::MAX },
        RequestAction::Corrupt { byte: 3, mask: 255 },
        RequestAction::Throttle(ms),
    ];
    let mut faults: Vec<Fault> = actions.map(|action| all.clone().then(action).into()).into();
    faults.push(RequestMatch::any().from_clients().nth(5).then(RequestAction::Drop).into());
    faults.push(RequestMatch::api(ApiKey::Fetch).from_any().then(RequestAction::Drop).into());
    faults.push(RequestMatch::any().from_nodes().then(RequestAction::Drop).into());
    faults.extend(
        [
            NodeFault::Stop,
            NodeFault::Start,
            NodeFault::Restart,
            NodeFault::Crash,
            NodeFault::PowerLoss,
            NodeFault::Pause,
            NodeFault::Resume,
            NodeFault::Slow { by: ms },
            NodeFault::WallClock { millis: i64::MIN },
            NodeFault::MonotonicClock { by: ms },
            NodeFault::Drift { ppm: -1 },
            NodeFault::Fence,
            NodeFault::ExpireSession,
            NodeFault::Certificate { wrong: WrongCertificate::UnknownAuthority },
            NodeFault::Certificate { wrong: WrongCertificate::OtherHost },
        ]
        .map(node),
    );
    let (messages, fate) = (MessageFilter::Responses, CutMode::Lost);
    faults.extend(
        [
            NetworkFault::cut(Link::between(Peer::Clients, Peer::Anyone)),
            NetworkFault::Cut { link, messages, fate },
            NetworkFault::Cut { link, messages: MessageFilter::Requests, fate },
            NetworkFault::Partition { groups: vec![vec![], vec![1.into(), Peer::Clients]], fate },
            NetworkFault::Latency { link, by: ms },
            NetworkFault::Jitter { link, up_to: ms },
            NetworkFault::Bandwidth { link, bytes_per_second: 9 },
            NetworkFault::Reset { link },
        ]
        .map(Fault::Network),
    );
    let scopes = [DiskScope::Everything, DiskScope::Partition(t.clone()), DiskScope::Path("a/b".to_owned())];
    for scope in scopes {
        faults.extend(
            [
                DiskFault::Full { scope: scope.clone(), after_bytes: 5 },
                DiskFault::Error { scope: scope.clone(), on: DiskOperation::Read, times: Some(2) },
                DiskFault::Error { scope: scope.clone(), on: DiskOperation::Flush, times: None },
                DiskFault::Slow { scope: scope.clone(), on: DiskOperation::Write, by: ms },
                DiskFault::LostDirectory { scope: scope.clone() },
            ]
            .map(disk),
        );
        let keeps = [
            PowerLossPolicy::Nothing,
            PowerLossPolicy::Everything,
            PowerLossPolicy::Bytes(4),
            PowerLossPolicy::UpTo { offset: 8 },
            PowerLossPolicy::Torn { offset: 8, bytes: 3 },
        ];
        faults.extend(keeps.map(|keep| disk(DiskFault::AtPowerLoss { scope: scope.clone(), keep })));
    }
    let place = DiskLocation::Batch { partition: t.clone(), offset: 3, byte: 61 };
    faults.push(disk(DiskFault::BitRot { place, mask: 1 }));
    faults.push(disk(DiskFault::BitRot {
        place: DiskLocation::File { path: "p".to_owned(), position: 5 },
        mask: 0,
    }));
    faults.extend(
        [
            ClusterFault::MoveLeader { partition: t.clone(), to: NodeId(1) },
            ClusterFault::MoveCoordinator { group: "g".into(), to: NodeId(1) },
            ClusterFault::HoldIsr { partition: t.clone() },
            ClusterFault::SetIsr { partition: t.clone(), isr: vec![NodeId(1), NodeId(2)] },
            ClusterFault::Log { partition: t.clone(), work: LogWork::Roll },
            ClusterFault::Log { partition: t.clone(), work: LogWork::ApplyRetention },
            ClusterFault::Log { partition: t.clone(), work: LogWork::Compact },
            ClusterFault::ForceRebalance { group: "g".into() },
            ClusterFault::ExpireMember { group: "g".into(), member: "m".into() },
            ClusterFault::AddController { node: NodeId(103) },
        ]
        .map(Fault::Cluster),
    );
    faults.extend(
        BreakpointKind::ALL
            .iter()
            .map(|at| Breakpoint::at(*at).node(NodeId(1)).partition(t.clone()).nth(2).into()),
    );
    faults
}

fn inputs() -> Vec<(Timestamp, Input)> {
    let link = LinkSettings { latency: Duration::from_millis(5), jitter: Duration::ZERO };
    let (one, two) = (NodeId(1), NodeId(2));
    let flushed =
        |id, result| Input::Flushed { node: one, outcome: FlushOutcome { id: FlushId(id), result } };
    let inputs = [
        flushed(0, Ok(())),
        flushed(u64::MAX, Err(DiskError::new(DiskErrorKind::Full, "a/b", "no space left"))),
        Input::Command(Command::Start(one)),
        Input::Command(Command::Stop(two)),
        Input::Command(Command::Crash(one)),
        Input::Command(Command::PowerLoss(two)),
        Input::Command(Command::SetLink { from: one, to: two, link }),
        Input::Command(Command::SetWallSkew { node: one, millis: -3_600_000 }),
        Input::Command(Command::AddClient(ClientSpec::Producer(ProducerSpec {
            topic: "t".into(),
            acks: -1,
            idempotent: true,
            records: u64::MAX,
            batch: 3,
            interval: Duration::from_millis(7),
            in_flight: 5,
        }))),
        Input::Command(Command::AddClient(ClientSpec::Consumer(ConsumerSpec {
            topic: "t".into(),
            max_wait_ms: 500,
            read_committed: true,
        }))),
        Input::Command(Command::AddClient(ClientSpec::Watcher(WatcherSpec {
            topic: "t".into(),
            interval: Duration::from_millis(50),
        }))),
        Input::Command(Command::AddClient(ClientSpec::Transactional(TransactionalSpec {
            id: "id".into(),
            topic: "t".into(),
            reads: Some("u".into()),
            timeout: Duration::from_secs(5),
            transactions: 7,
            batches: 3,
            batch: 2,
            interval: Duration::from_millis(50),
            aborts: 30,
            rest: Duration::from_secs(2),
            v2: true,
            hasty: false,
        }))),
        Input::Command(Command::AddClient(ClientSpec::ScriptedProducer(ScriptedProducerSpec::default()))),
        Input::Command(Command::AddClient(ClientSpec::Admin(AdminSpec::default()))),
        Input::Command(Command::AddClient(ClientSpec::Admin(AdminSpec {
            client: ClientSettings {
                login: Some(Credentials {
                    mechanism: Mechanism::ALL[2],
                    user: "alice".into(),
                    password: "secret".into(),
                    renews: true,
                }),
                ..ClientSettings::named("alice's")
            },
        }))),
        client_op(ClientOp::Send(SendOp {
            records: vec![NewRecord::keyed("k", "v"), NewRecord::default()],
            ..SendOp::new("t", 3, ["x"]).to(two)
        })),
        client_op(ClientOp::Flush),
        client_op(ClientOp::FreezeMetadata(true)),
        client_op(ClientOp::Request(RequestOp {
            to: Target::Leader(TopicPartition::new("t", 1)),
            timeout: Some(Duration::from_secs(1)),
            ..RequestOp::any(ApiKey::Metadata, Request::Metadata(MetadataRequest::default()))
        })),
        Input::Command(Command::AddClient(ClientSpec::ScriptedConsumer(ScriptedConsumerSpec::default()))),
        Input::Command(Command::AddClient(ClientSpec::ScriptedConsumer(ScriptedConsumerSpec {
            group: Some(Box::new(GroupSettings {
                protocol: GroupProtocol::Consumer,
                instance_id: Some("i".into()),
                assignors: vec![Assignor::CooperativeSticky, Assignor::Range],
                remote_assignor: Some("range".into()),
                ..GroupSettings::new("g")
            })),
            ..ScriptedConsumerSpec::default()
        }))),
        client_op(ClientOp::Consumer(ConsumerOp::Subscribe(vec!["t".into()]))),
        client_op(ClientOp::Consumer(ConsumerOp::Commit(Some(vec![(
            TopicPartition::new("t", 0),
            7.into(),
        )])))),
        client_op(ClientOp::Consumer(ConsumerOp::Assign(vec![TopicPartition::new("t", 0)]))),
        client_op(ClientOp::Consumer(ConsumerOp::Seek {
            partition: TopicPartition::new("t", 0),
            to: SeekTo::Offset { offset: 7, leader_epoch: Some(3) },
        })),
        client_op(ClientOp::Consumer(ConsumerOp::Poll { at_least: 3, within: Duration::from_secs(1) })),
        Input::Command(Command::StopClient(ClientId(1))),
        Input::Connect { connection: ConnectionId(7), broker: one, host: "::1".into(), login: None },
        connect(None, Some(5_000)),
        connect(Some("SASL_PLAINTEXT"), None),
        connect(Some("SASL_PLAINTEXT"), Some(65_535)),
        Input::Request(ClientRequest {
            connection: ConnectionId(7),
            correlation_id: -2,
            api_key: ApiKey::Metadata,
            api_version: 12,
            client_id: Some("ich".into()),
            request: Request::Metadata(MetadataRequest::default().with_topics(None)),
            inspected: None,
        }),
        Input::Certificate { connection: ConnectionId(7), listener: "SSL".into(), name: "CN=ich".into() },
        Input::WrongCertificate { fault: FaultId(300) },
        Input::Disconnect { connection: ConnectionId(7) },
        Input::Tick,
        Input::Pass { from: Timestamp(7) },
    ];
    let injected = faults().into_iter().enumerate().map(|(id, fault)| {
        Input::Command(Command::Inject { id: FaultId(id as u32), fault: Box::new(fault) })
    });
    let address = Address { host: "h".into(), port: 7 };
    let healed = [
        Input::Command(Command::Heal(FaultId(3))),
        Input::Command(Command::HealAll),
        Input::Command(Command::SetControllerAddress { node: NodeId(103), address }),
        Input::Command(Command::SetKeys { url: "file:///keys".into(), keys: "{}".into() }),
    ];
    let inputs = inputs.into_iter().chain(injected).chain(healed);
    inputs.enumerate().map(|(i, input)| (Timestamp(i as u64 * 1_000_003), input)).collect()
}

fn connect(sasl_listener: Option<&'static str>, port: Option<u16>) -> Input {
    let host = ClientAddress { host: "::1".into(), port, listener: port.map(|_| "OUTSIDE".into()) };
    Input::Connect {
        connection: ConnectionId(8),
        broker: NodeId(1),
        host,
        login: sasl_listener.map(Into::into),
    }
}

fn recorded() -> Vec<u8> {
    let mut file = Vec::new();
    let mut writer = RecordingWriter::start(&mut file, &settings()).unwrap();
    for (now, input) in &inputs() {
        writer.input(*now, input).unwrap();
    }
    file
}

#[test]
fn settings_and_inputs_round_trip() {
    let file = recorded();
    let mut reader = RecordingReader::start(&file[..]).unwrap();
    assert_eq!(*reader.settings(), settings());
    for (now, expected) in inputs() {
        assert_eq!(reader.next_input().unwrap(), Some((now, expected)));
    }
    assert_eq!(reader.next_input().unwrap(), None);
}

#[test]
fn fault_specs_round_trip() {
    use crate::fault::{RequestAction, RequestMatch};
    use crate::fault::{SchemaRegistryAction, SchemaRegistryMatch, SchemaRegistryRequest};
    use crate::{Fault, SchemaRegistryInput};

    let on = || SchemaRegistryMatch { path: Some("/subjects".into()), skip: 1, ..Default::default() };
    let partition = || klamm_common::TopicPartition::new("t", 1);
    let address = klamm_common::Address { host: "new".into(), port: 19092 };
    let specs = [
        Fault::lose_ack("t"),
        Fault::Request(crate::fault::RequestFault {
            on: RequestMatch::any().group("g").transactional_id("tx"),
            action: RequestAction::Error(klamm_wire::ErrorCode::RequestTimedOut),
            errors_after_handling: true,
        }),
        Fault::lose_unreplicated_records(partition()).nth(2),
        Fault::rebalance_mid_batch("g").client_id("c"),
        Fault::time_out_next_transaction("x"),
        Fault::time_out_transaction("x"),
        Fault::redeliver("g", 3),
        Fault::remove_leader(partition()),
        Fault::stale_metadata(NodeId(2)),
        Fault::Freeze,
        Fault::FreezeReplica { broker: NodeId(2), partition: partition() },
        Fault::limit_api_version(NodeId(2), ApiKey::Produce, 7),
        RequestMatch::any().group("g").nth(2).then(RequestAction::Hold).into(),
        Fault::insert_tombstone(partition(), Some("k".into())),
        Fault::insert_poison_pill(partition(), None),
        Fault::restart_at_new_address(NodeId(2)).with_address(address),
        Fault::replace_disk(NodeId(2)),
        Fault::EndBrokerRole { broker: NodeId(2), is_graceful: true },
        Fault::disk_capacity(NodeId(2), 1 << 40, Some("d1".to_owned())),
        Fault::skip_offsets(TopicPartition::new("t", 1), 1 << 40),
        Fault::add_broker(NodeId(4), Some("b".into())),
        Fault::SchemaRegistry(on().then(SchemaRegistryAction::Down)),
        Fault::SchemaRegistry(on().then(SchemaRegistryAction::Delay(Duration::from_secs(2)))).nth(3),
        Fault::SchemaRegistry(on().then(SchemaRegistryAction::Status(429))),
    ];
    let request = SchemaRegistryRequest { method: "GET".into(), path: "/".into(), user: "a".into() };
    let events = [
        SchemaRegistryInput::Start,
        SchemaRegistryInput::Change("{}".into()),
        SchemaRegistryInput::Request(request),
    ];
    let faults = specs.into_iter().map(|spec| Input::inject(FaultId(7), spec));
    let inputs: Vec<_> = faults.chain(events.map(Input::SchemaRegistry)).collect();
    let mut writer = RecordingWriter::start(Vec::new(), &settings()).unwrap();
    for input in &inputs {
        writer.input(Timestamp(1), input).unwrap();
    }
    let mut reader = RecordingReader::start(&writer.get_ref()[..]).unwrap();
    for expected in inputs {
        assert_eq!(reader.next_input().unwrap(), Some((Timestamp(1), expected)));
    }
}

#[test]
fn truncated_recording_is_rejected_or_read_to_last_complete_entry() {
    let file = recorded();
    let (mut counts, mut rejected) = (Vec::new(), 0);
    for len in 12..=file.len() {
        let Ok(reader) = RecordingReader::start(&file[..len]) else { continue };
        let mut reader = reader.allow_truncated();
        let mut count = 0;
        while reader.next_input().unwrap().is_some() {
            count += 1;
        }
        counts.push(count);
        let mut strict = RecordingReader::start(&file[..len]).unwrap();
        let end = loop {
            match strict.next_input() {
                Ok(Some(_)) => {}
                Ok(None) => break None,
                Err(RecordingError::CutShort { entry, bytes }) => break Some((entry, bytes)),
                Err(error) => panic!("{error}"),
            }
        };
        if let Some((entry, bytes)) = end {
            rejected += 1;
            assert_eq!((entry, bytes), (count as u64 + 1, len as u64));
        }
    }
    assert!(counts.is_sorted());
    assert_eq!((counts[0], counts[counts.len() - 1]), (0, inputs().len()));
    // Truncation is undetectable only at an entry boundary.
    assert_eq!(counts.len() - rejected, inputs().len() + 1);
    let settings = RecordingReader::start(&file[..20]);
    assert!(matches!(settings, Err(RecordingError::CutShort { entry: 0, bytes: 20 })), "{settings:?}");
}

#[test]
fn corrupt_recording_is_rejected_without_panicking() {
    let file = recorded();
    for at in 0..file.len() {
        for flip in [0x01, 0x80, 0xff] {
            let mut corrupt = file.clone();
            corrupt[at] ^= flip;
            let Ok(mut reader) = RecordingReader::start(&corrupt[..]) else { continue };
            while let Ok(Some(_)) = reader.next_input() {}
        }
    }
    assert!(matches!(RecordingReader::start(&b"some other file"[..]), Err(RecordingError::NotARecording)));
    let mut newer = file;
    newer[8] = 9;
    assert!(matches!(RecordingReader::start(&newer[..]), Err(RecordingError::Version { found: 9 })));
}

/// `format-4.rec` is the output of [`recorded`] in the first release with stable formats, 77211cb.
#[test]
fn recording_from_first_release_is_readable() {
    let mut reader = RecordingReader::start(&include_bytes!("format-4.rec")[..]).unwrap();
    // Controllers had no addresses in that release.
    let settings = WorldSettings {
        controller_addresses: [].into(),
        listeners: [].into(),
        own_certificates: false,
        load_times: [].into(),
        combined: crate::CombinedNodes::default(),
        ignores_keys_of_0_6: true,
        ..settings()
    };
    assert_eq!((reader.settings(), reader.origin()), (&settings, None));
    // Inputs added since then have shifted the positions and fault ids.
    let known: Vec<Input> = inputs().into_iter().map(|(_, input)| without_id(input)).collect();
    let mut count = 0;
    while let Some((_, input)) = reader.next_input().unwrap() {
        let input = match input {
            Input::InjectUncorrected { id, fault, .. } => Input::inject(id, *fault),
            Input::Command(Command::Inject { fault, .. }) if matches!(*fault, crate::Fault::Request(_)) => {
                panic!("{fault} must keep its former effect")
            }
            input => input,
        };
        let input = without_id(input);
        assert!(known.contains(&input), "{input:?}");
        count += 1;
    }
    assert_eq!(count, 117);
}

fn without_id(input: Input) -> Input {
    match input {
        Input::Command(Command::Inject { fault, .. }) => {
            Input::Command(Command::Inject { id: FaultId(0), fault })
        }
        input => input,
    }
}

/// Records 30 seconds of a cluster whose broker 1 crashes after 10 seconds, with a digest every
/// second. The file's settings entry is `claimed`.
fn digested(claimed: &WorldSettings) -> Vec<u8> {
    digested_by(RecordingOrigin::current(), claimed)
}

fn digested_by(origin: RecordingOrigin, claimed: &WorldSettings) -> Vec<u8> {
    let mut world = World::new(cluster("9000"), klamm_sorted::SortedMap::new());
    world.digest_trace(|_| true);
    let mut file = Vec::new();
    let mut writer = RecordingWriter::start_with_origin(Some(origin), &mut file, claimed).unwrap();
    let starts = [100, 1, 2].map(|node| (0, Input::Command(Command::Start(NodeId(node)))));
    let crash = (10, Input::Command(Command::Crash(NodeId(1))));
    let seconds = (1..=30).map(|second| if second == 10 { crash.clone() } else { (second, Input::Tick) });
    for (second, input) in starts.into_iter().chain(seconds) {
        let now = Timestamp::from_millis(second * 1_000);
        if input != Input::Tick {
            writer.input(now, &input).unwrap();
        }
        world.handle(now, input, &mut Vec::new());
        writer.digest(now, world.trace().digest()).unwrap();
    }
    file
}

fn cluster(session_timeout_ms: &str) -> WorldSettings {
    let broker = |id| BrokerSpec { node: NodeId(id), host: "h".into(), port: 9092, rack: None };
    WorldSettings {
        brokers: vec![broker(1), broker(2)],
        config: [("broker.session.timeout.ms".to_owned(), session_timeout_ms.to_owned())].into(),
        ..WorldSettings::default()
    }
}

fn fidelity(file: &[u8]) -> Fidelity {
    let mut replay = Replay::start(RecordingReader::start(file).unwrap());
    while replay.step().unwrap() {}
    assert_eq!(replay.world().now(), Timestamp::from_millis(30_000));
    replay.finish().1
}

#[test]
fn replay_detects_divergence() {
    let same = digested(&cluster("9000"));
    assert_eq!(fidelity(&same), Fidelity::Same);

    // With a different session timeout, the runs match until it matters: the crashed broker is
    // fenced later.
    let Fidelity::Departed { after, by, release } = fidelity(&digested(&cluster("15000"))) else { panic!() };
    let second = Timestamp::from_millis;
    assert!(second(17_000) <= after && by <= second(20_000), "{after} {by}");
    assert_eq!(by.since(after), Duration::from_secs(1));
    assert_eq!(release, env!("CARGO_PKG_VERSION"));

    // Digests that cover unknown event kinds cannot be computed.
    let mut newer = RecordingOrigin::current();
    newer.kinds.push("BrokerPraised".to_owned());
    let newer = digested_by(newer, &cluster("9000"));
    assert!(
        matches!(fidelity(&newer), Fidelity::Unknown { why } if why.contains("`BrokerPraised`")),
        "the recording is still replayed"
    );
}

#[test]
fn single_bit_flip_is_detected() {
    let read = |file: &[u8]| {
        let mut reader = RecordingReader::start(file)?;
        while reader.next_recorded()?.is_some() {}
        Ok::<_, RecordingError>(())
    };
    let file = digested(&cluster("9000"));
    read(&file).unwrap();
    // If the last digest's tag is corrupted into an input's, no later checksum can detect it.
    let last = file.len() - 13;
    for at in (0..file.len()).filter(|at| *at != last) {
        let mut corrupt = file.clone();
        corrupt[at] ^= 1 << (at % 8);
        assert!(read(&corrupt).is_err(), "byte {at} of {}", file.len());
    }
}

#[test]
fn no_entry_is_returned_before_its_checksum_is_verified() {
    let read = |file: &[u8]| {
        let mut entries = Vec::new();
        let Ok(mut reader) = RecordingReader::start(file) else { return entries };
        assert_eq!(*reader.settings(), cluster("9000"));
        while let Ok(Some(entry)) = reader.next_recorded() {
            entries.push(entry);
        }
        entries
    };
    let file = digested(&cluster("9000"));
    let intact = read(&file);
    // The last digest has no later one to protect it.
    for at in 0..file.len() - 32 {
        let mut corrupt = file.clone();
        corrupt[at..at + 8].fill(0xff);
        assert!(intact.starts_with(&read(&corrupt)), "byte {at}");
    }
}

#[test]
fn truncated_recording_has_its_entries_after_the_last_checksum() {
    let mut file = Vec::new();
    let mut writer = RecordingWriter::start_with_digests(&mut file, &settings()).unwrap();
    writer.input(Timestamp(1), &Input::Tick).unwrap();
    writer.digest(Timestamp(1), 2).unwrap();
    file.pop();
    let mut reader = RecordingReader::start(&file[..]).unwrap();
    assert_eq!(reader.next_input().unwrap(), Some((Timestamp(1), Input::Tick)));
    assert!(matches!(reader.clone().next_input(), Err(RecordingError::CutShort { entry: 2, .. })));
    assert_eq!(reader.allow_truncated().next_input().unwrap(), None);
}

#[test]
fn digests_without_checksums_are_readable() {
    let mut file = Vec::new();
    let mut writer = RecordingWriter::start_with_digests(&mut file, &settings()).unwrap();
    writer.sum = None;
    writer.digest(Timestamp(1), 2).unwrap();
    let mut reader = RecordingReader::start(&file[..]).unwrap();
    assert_eq!(reader.next_recorded().unwrap(), Some((Timestamp(1), Recorded::Digest(2))));
    assert_eq!(reader.next_recorded().unwrap(), None);
}
