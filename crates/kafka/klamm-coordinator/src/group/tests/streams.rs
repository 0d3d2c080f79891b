//! Streams groups (KIP-1071): internal topic creation and task assignment, across membership
//! changes and coordinator failover.

use klamm_wire::messages::offset_commit_request::{OffsetCommitRequestPartition, OffsetCommitRequestTopic};
use klamm_wire::messages::streams_group_heartbeat_request::{Subtopology, TaskIds, TopicInfo, Topology};
use klamm_wire::messages::{
    GroupId, OffsetCommitRequest, ResponseKind, StreamsGroupHeartbeatRequest, StreamsGroupHeartbeatResponse,
    TopicName,
};
use klamm_wire::{ErrorCode, StrBytes};

use super::harness::{COMMIT, Harness, error, s};

const REPARTITION: &str = "app-by-word-repartition";
const CHANGELOG: &str = "app-counts-changelog";

/// Returns a word count topology: one subtopology writes to a repartition topic, and the other
/// counts from it.
fn topology() -> Topology {
    let topic = |name: &str| TopicInfo::default().with_name(TopicName(s(name)));
    let split = Subtopology::default()
        .with_subtopology_id(s("0"))
        .with_source_topics(vec![TopicName(s("lines"))])
        .with_repartition_sink_topics(vec![TopicName(s(REPARTITION))]);
    let count = Subtopology::default()
        .with_subtopology_id(s("1"))
        .with_repartition_source_topics(vec![topic(REPARTITION)])
        .with_state_changelog_topics(vec![topic(CHANGELOG)]);
    Topology::default().with_subtopologies(vec![split, count])
}

/// A simulated stream thread.
#[derive(Debug, Clone)]
struct StreamThread {
    id: StrBytes,
    process: StrBytes,
    epoch: i32,
    active: Vec<String>,
    standby: Vec<String>,
    statuses: Vec<(i8, String)>,
}

impl StreamThread {
    fn new(process: &str, id: &str) -> Self {
        let (active, standby, statuses) = (Vec::new(), Vec::new(), Vec::new());
        Self { id: s(id), process: s(process), epoch: 0, active, standby, statuses }
    }

    fn request(&self) -> StreamsGroupHeartbeatRequest {
        let request = StreamsGroupHeartbeatRequest::default()
            .with_group_id(GroupId(s("app")))
            .with_member_id(self.id.clone())
            .with_member_epoch(self.epoch);
        if self.epoch < 0 {
            return request;
        }
        let request = request
            .with_active_tasks(Some(ids(&self.active)))
            .with_standby_tasks(Some(ids(&self.standby)))
            .with_warmup_tasks(Some(Vec::new()));
        match self.epoch {
            0 => request
                .with_rebalance_timeout_ms(60_000)
                .with_process_id(Some(self.process.clone()))
                .with_topology(Some(topology())),
            _ => request,
        }
    }

    /// Sends one heartbeat. Tasks are revoked immediately, and the next heartbeat reports that.
    fn heartbeat(&mut self, h: &mut Harness) -> ErrorCode {
        let response = h.streams_heartbeat(self.request());
        if response.error_code == 0 {
            self.epoch = response.member_epoch;
            if let (Some(active), Some(standby)) = (&response.active_tasks, &response.standby_tasks) {
                let names = |ids: Vec<(StrBytes, Vec<i32>)>| {
                    let names = ids
                        .into_iter()
                        .flat_map(|(id, all)| all.into_iter().map(move |p| format!("{id}_{p}")));
                    names.collect()
                };
                self.active =
                    names(active.iter().map(|t| (t.subtopology_id.clone(), t.partitions.clone())).collect());
                self.standby =
                    names(standby.iter().map(|t| (t.subtopology_id.clone(), t.partitions.clone())).collect());
            }
            let statuses = response.status.unwrap_or_default();
            self.statuses =
                statuses.into_iter().map(|s| (s.status_code, s.status_detail.to_string())).collect();
        }
        error(response.error_code)
    }
}

fn ids(names: &[String]) -> Vec<TaskIds> {
    let ids = names.iter().map(|name| {
        let (subtopology, partition) = name.split_once('_').unwrap();
        TaskIds::default()
            .with_subtopology_id(s(subtopology))
            .with_partitions(vec![partition.parse().unwrap()])
    });
    ids.collect()
}

impl Harness {
    fn streams_heartbeat(&mut self, request: StreamsGroupHeartbeatRequest) -> StreamsGroupHeartbeatResponse {
        let rc = self.rc(1);
        self.step(|coordinator, broker, ctx| coordinator.streams_heartbeat(broker, ctx, &rc, request));
        match self.response(self.last()) {
            Some(ResponseKind::StreamsGroupHeartbeat(response)) => response.clone(),
            other => panic!("{other:?}"),
        }
    }

    fn streams_state(&self) -> &'static str {
        self.shard().groups.streams(&s("app")).expect("a streams group").state().name()
    }
}

/// Creates a coordinator with no assignment interval, and all of the application's topics.
fn with_topics(config: &[(&str, &str)]) -> Harness {
    let mut h = Harness::with(&[&[("group.streams.assignment.interval.ms", "0")], config].concat());
    for topic in ["lines", REPARTITION, CHANGELOG] {
        h.broker.set_topic(topic, 4);
    }
    h
}

fn sorted(threads: &[&StreamThread]) -> Vec<String> {
    let mut tasks: Vec<String> = threads.iter().flat_map(|thread| thread.active.clone()).collect();
    tasks.sort();
    tasks
}

const ALL: [&str; 8] = ["0_0", "0_1", "0_2", "0_3", "1_0", "1_1", "1_2", "1_3"];

#[test]
fn missing_internal_topics_are_created_before_tasks_are_assigned() {
    let mut h = Harness::with(&[("group.streams.assignment.interval.ms", "0")]);
    let mut thread = StreamThread::new("p", "a");
    assert_eq!(thread.heartbeat(&mut h), ErrorCode::None);
    assert_eq!(thread.statuses, [(1, "Source topics lines are missing.".to_owned())]);
    assert_eq!(h.streams_state(), "NotReady");
    h.broker.set_topic("lines", 4);
    h.broker.topic_creation_errors.insert(s(CHANGELOG), "there is no room".to_owned());
    thread.heartbeat(&mut h);
    let text = format!(
        "Internal topics are missing: {REPARTITION}, {CHANGELOG}; Creation failed: {CHANGELOG} (there is no room)."
    );
    assert_eq!(thread.statuses, [(3, text)]);
    let wanted: Vec<(String, i32)> = h
        .broker
        .requested_topics
        .iter()
        .map(|topic| (topic.name.0.to_string(), topic.num_partitions))
        .collect();
    assert_eq!(wanted, [(REPARTITION.to_owned(), 4), (CHANGELOG.to_owned(), 4)]);
    assert_eq!(thread.active, [""; 0]);
    for (topic, partitions) in wanted {
        h.broker.set_topic(&topic, partitions);
    }
    thread.heartbeat(&mut h);
    assert_eq!((thread.active.clone(), thread.statuses.len()), (ALL.map(str::to_owned).to_vec(), 0));
    assert_eq!(h.streams_state(), "Stable");
}

#[test]
fn tasks_move_incrementally_and_are_never_active_twice() {
    let mut h = with_topics(&[("group.streams.num.standby.replicas", "1")]);
    let (mut a, mut b) = (StreamThread::new("p", "a"), StreamThread::new("q", "b"));
    a.heartbeat(&mut h);
    b.heartbeat(&mut h);
    assert_eq!((a.active.len(), b.active.len()), (8, 0), "the first thread still owns all tasks");
    for round in 0..6 {
        let before = b.active.clone();
        a.heartbeat(&mut h);
        assert!(a.active.iter().all(|task| !before.contains(task)), "round {round}: {a:?} {b:?}");
        b.heartbeat(&mut h);
        assert!(b.active.iter().all(|task| !a.active.contains(task)), "round {round}: {a:?} {b:?}");
    }
    assert_eq!((a.active.len(), b.active.len()), (4, 4));
    assert_eq!(sorted(&[&a, &b]), ALL);
    let standbys = [&a, &b].iter().flat_map(|thread| thread.standby.clone()).count();
    assert_eq!(standbys, 4, "each stateful task has a standby: {a:?} {b:?}");
    assert!(a.standby.iter().all(|task| b.active.contains(task)), "{a:?} {b:?}");
    assert_eq!(h.streams_state(), "Stable");

    let left = b.epoch;
    b.epoch = -1;
    assert_eq!(b.heartbeat(&mut h), ErrorCode::None);
    for _ in 0..3 {
        a.heartbeat(&mut h);
    }
    assert_eq!((sorted(&[&a]), a.standby.len()), (ALL.map(str::to_owned).to_vec(), 0));
    assert!(a.epoch > left);
}

#[test]
fn streams_group_survives_failover() {
    let mut h = with_topics(&[]);
    let (mut a, mut b) = (StreamThread::new("p", "a"), StreamThread::new("q", "b"));
    for _ in 0..4 {
        a.heartbeat(&mut h);
        b.heartbeat(&mut h);
    }
    let describe = |h: &Harness| h.coordinator.describe_streams(&GroupId(s("app"))).unwrap();
    let before = describe(&h);
    assert_eq!(before.members.len(), 2);
    h.resign();
    h.elect();
    let mut after = describe(&h);
    // Partition counts are resolved on the next heartbeat.
    assert_eq!(after.topology.as_ref().map(|t| t.epoch), Some(0));
    after.topology.clone_from(&before.topology);
    assert_eq!(after, before);
    let (epoch, tasks) = (a.epoch, a.active.clone());
    a.heartbeat(&mut h);
    assert_eq!((a.epoch, &a.active), (epoch, &tasks));
    assert_eq!(describe(&h), before);
}

#[test]
fn member_is_fenced_on_rebalance_or_session_timeout() {
    let mut h = with_topics(&[]);
    let (mut a, mut b) = (StreamThread::new("p", "a"), StreamThread::new("q", "b"));
    a.heartbeat(&mut h);
    b.heartbeat(&mut h);
    a.heartbeat(&mut h);
    // The member must revoke tasks, but keeps reporting them as owned.
    let owned = ALL.map(str::to_owned).to_vec();
    for _ in 0..7 {
        a.active.clone_from(&owned);
        a.heartbeat(&mut h);
        b.heartbeat(&mut h);
        h.advance(10_000);
    }
    assert_eq!(a.heartbeat(&mut h), ErrorCode::UnknownMemberId);
    b.heartbeat(&mut h);
    assert_eq!(sorted(&[&b]), ALL);
    h.advance(45_000);
    assert_eq!(b.heartbeat(&mut h), ErrorCode::UnknownMemberId);
    assert_eq!(h.streams_state(), "Empty");
    // A classic member reuses the group id.
    h.join_new("app");
    assert_eq!(h.state("app").name(), "CompletingRebalance");
}

#[test]
fn commit_validates_member_epoch() {
    let mut h = with_topics(&[]);
    let mut a = StreamThread::new("p", "a");
    a.heartbeat(&mut h);
    let mut commit = |epoch: i32, topic: &str, partition: i32| {
        let position = OffsetCommitRequestPartition::default().with_partition_index(partition);
        let topic = OffsetCommitRequestTopic::default()
            .with_name(TopicName(s(topic)))
            .with_partitions(vec![position.with_committed_offset(5)]);
        let request = OffsetCommitRequest::default()
            .with_group_id(GroupId(s("app")))
            .with_member_id(s("a"))
            .with_generation_id_or_member_epoch(epoch)
            .with_topics(vec![topic]);
        let token = h.send_commit_request(COMMIT.max(9), request);
        h.commit_error(token)
    };
    assert_eq!(commit(a.epoch, "lines", 1), ErrorCode::None);
    assert_eq!(commit(a.epoch + 1, "lines", 1), ErrorCode::StaleMemberEpoch);
    assert_eq!(commit(a.epoch - 1, "lines", 1), ErrorCode::StaleMemberEpoch);
    assert_eq!(h.delete_group("app"), ErrorCode::NonEmptyGroup);
    a.epoch = -1;
    a.heartbeat(&mut h);
    assert_eq!(h.fetch("app", "lines"), -1, "partition 0");
    assert_eq!(h.delete_group("app"), ErrorCode::None);
    assert!(!h.has_group("app"));
}

#[test]
fn invalid_heartbeats_are_rejected_with_kafka_messages() {
    let mut h = with_topics(&[]);
    let mut a = StreamThread::new("p", "a");
    let mut error_of = |request: StreamsGroupHeartbeatRequest| {
        let response = h.streams_heartbeat(request);
        (error(response.error_code), response.error_message.map(|text| text.to_string()).unwrap_or_default())
    };
    let join = a.request();
    let text = |(error, text): (ErrorCode, String)| (error, text);
    let invalid = |text: &str| (ErrorCode::InvalidRequest, text.to_owned());
    assert_eq!(
        text(error_of(join.clone().with_topology(None))),
        invalid("Topology must be non-null when (re-)joining.")
    );
    assert_eq!(text(error_of(join.clone().with_member_id(s(" ")))), invalid("MemberId can't be empty."));
    let mut fixed = topology();
    fixed.subtopologies[1].state_changelog_topics[0].partitions = 3;
    let message =
        format!("Changelog topic {CHANGELOG} must have an undefined partition count, but it is set to 3.");
    assert_eq!(
        text(error_of(join.clone().with_topology(Some(fixed)))),
        (ErrorCode::StreamsInvalidTopology, message)
    );
    let mut cyclic = topology();
    cyclic.subtopologies[0].source_topics.clear();
    cyclic.subtopologies[0].repartition_source_topics =
        cyclic.subtopologies[1].repartition_source_topics.clone();
    let loops = "Failed to compute number of partitions for all repartition topics. There may be loops in the \
                 topology that cannot be resolved.";
    assert_eq!(
        text(error_of(join.clone().with_topology(Some(cyclic)))),
        (ErrorCode::StreamsInvalidTopology, loops.to_owned())
    );
    a.epoch = 3;
    assert_eq!(
        text(error_of(a.request())),
        (ErrorCode::GroupIdNotFound, "Streams group app not found.".to_owned())
    );
    assert_eq!(error_of(join.clone()).0, ErrorCode::None);
    assert_eq!(
        text(error_of(a.request())),
        (
            ErrorCode::FencedMemberEpoch,
            "The streams group member has a greater member epoch (3) than the one known by the group coordinator (2). \
             The member must abandon all its partitions and rejoin."
                .to_owned()
        )
    );
    a.epoch = 2;
    a.active = vec!["0_4".to_owned()];
    let message = "Task 4 for subtopology 0 is invalid. Number of tasks for this subtopology: 4";
    assert_eq!(text(error_of(a.request())), invalid(message));
    let other = topology().with_epoch(1);
    assert_eq!(
        text(error_of(join.with_topology(Some(other)))),
        invalid("Topology updates are not supported yet.")
    );
}
