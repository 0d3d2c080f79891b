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
struct Thread {
    id: StrBytes,
    process: StrBytes,
    epoch: i32,
    active: Vec<String>,
    standby: Vec<String>,
    statuses: Vec<(i8, String)>,
}

impl Thread {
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
    fn beat(&mut self, h: &mut Harness) -> ErrorCode {
        let response = h.streams_beat(self.request());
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
    fn streams_beat(&mut self, request: StreamsGroupHeartbeatRequest) -> StreamsGroupHeartbeatResponse {
        let rc = self.rc(1);
        self.step(|coordinator, broker, ctx| coordinator.streams_heartbeat(broker, ctx, &rc, request));
        match self.answer(self.last()) {
            Some(ResponseKind::StreamsGroupHeartbeat(response)) => response.clone(),
            other => panic!("{other:?}"),
        }
    }

    fn streams_state(&self) -> &'static str {
        self.shard().groups.streams(&s("app")).expect("a streams group").state_name()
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

fn sorted(threads: &[&Thread]) -> Vec<String> {
    let mut tasks: Vec<String> = threads.iter().flat_map(|thread| thread.active.clone()).collect();
    tasks.sort();
    tasks
}

const ALL: [&str; 8] = ["0_0", "0_1", "0_2", "0_3", "1_0", "1_1", "1_2", "1_3"];

#[test]
fn an_application_gets_the_topics_that_it_lacks_and_then_its_tasks() {
    let mut h = Harness::with(&[("group.streams.assignment.interval.ms", "0")]);
    let mut thread = Thread::new("p", "a");
    assert_eq!(thread.beat(&mut h), ErrorCode::None);
    assert_eq!(thread.statuses, [(1, "Source topics lines are missing.".to_owned())]);
    assert_eq!(h.streams_state(), "NotReady");
    h.broker.set_topic("lines", 4);
    h.broker.refused_topics.insert(s(CHANGELOG), "there is no room".to_owned());
    thread.beat(&mut h);
    let text = format!(
        "Internal topics are missing: {REPARTITION}, {CHANGELOG}; Creation failed: {CHANGELOG} (there is no room)."
    );
    assert_eq!(thread.statuses, [(3, text)]);
    let wanted: Vec<(String, i32)> =
        h.broker.wanted_topics.iter().map(|topic| (topic.name.0.to_string(), topic.num_partitions)).collect();
    assert_eq!(wanted, [(REPARTITION.to_owned(), 4), (CHANGELOG.to_owned(), 4)]);
    assert_eq!(thread.active, [""; 0]);
    for (topic, partitions) in wanted {
        h.broker.set_topic(&topic, partitions);
    }
    thread.beat(&mut h);
    assert_eq!((thread.active.clone(), thread.statuses.len()), (ALL.map(str::to_owned).to_vec(), 0));
    assert_eq!(h.streams_state(), "Stable");
}

#[test]
fn tasks_move_one_step_at_a_time_and_none_is_run_twice() {
    let mut h = with_topics(&[("group.streams.num.standby.replicas", "1")]);
    let (mut a, mut b) = (Thread::new("p", "a"), Thread::new("q", "b"));
    a.beat(&mut h);
    b.beat(&mut h);
    assert_eq!((a.active.len(), b.active.len()), (8, 0), "the first thread still owns all tasks");
    for round in 0..6 {
        let before = b.active.clone();
        a.beat(&mut h);
        assert!(a.active.iter().all(|task| !before.contains(task)), "round {round}: {a:?} {b:?}");
        b.beat(&mut h);
        assert!(b.active.iter().all(|task| !a.active.contains(task)), "round {round}: {a:?} {b:?}");
    }
    assert_eq!((a.active.len(), b.active.len()), (4, 4));
    assert_eq!(sorted(&[&a, &b]), ALL);
    let copied = [&a, &b].iter().flat_map(|thread| thread.standby.clone()).count();
    assert_eq!(copied, 4, "each stateful task has a standby: {a:?} {b:?}");
    assert!(a.standby.iter().all(|task| b.active.contains(task)), "{a:?} {b:?}");
    assert_eq!(h.streams_state(), "Stable");

    let left = b.epoch;
    b.epoch = -1;
    assert_eq!(b.beat(&mut h), ErrorCode::None);
    for _ in 0..3 {
        a.beat(&mut h);
    }
    assert_eq!((sorted(&[&a]), a.standby.len()), (ALL.map(str::to_owned).to_vec(), 0));
    assert!(a.epoch > left);
}

#[test]
fn the_next_coordinator_knows_the_same_group() {
    let mut h = with_topics(&[]);
    let (mut a, mut b) = (Thread::new("p", "a"), Thread::new("q", "b"));
    for _ in 0..4 {
        a.beat(&mut h);
        b.beat(&mut h);
    }
    let describe = |h: &Harness| h.coordinator.describe_streams(&GroupId(s("app")));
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
    a.beat(&mut h);
    assert_eq!((a.epoch, &a.active), (epoch, &tasks));
    assert_eq!(describe(&h), before);
}

#[test]
fn whoever_is_silent_or_slow_goes() {
    let mut h = with_topics(&[]);
    let (mut a, mut b) = (Thread::new("p", "a"), Thread::new("q", "b"));
    a.beat(&mut h);
    b.beat(&mut h);
    a.beat(&mut h);
    // The member must revoke tasks, but keeps reporting them as owned.
    let owned = ALL.map(str::to_owned).to_vec();
    for _ in 0..7 {
        a.active.clone_from(&owned);
        a.beat(&mut h);
        b.beat(&mut h);
        h.advance(10_000);
    }
    assert_eq!(a.beat(&mut h), ErrorCode::UnknownMemberId);
    b.beat(&mut h);
    assert_eq!(sorted(&[&b]), ALL);
    h.advance(45_000);
    assert_eq!(b.beat(&mut h), ErrorCode::UnknownMemberId);
    assert_eq!(h.streams_state(), "Empty");
    // A classic member reuses the group id.
    h.join_new("app");
    assert_eq!(h.state("app").name(), "CompletingRebalance");
}

#[test]
fn a_member_commits_what_it_has_and_nothing_else() {
    let mut h = with_topics(&[]);
    let mut a = Thread::new("p", "a");
    a.beat(&mut h);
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
        h.committed(token)
    };
    assert_eq!(commit(a.epoch, "lines", 1), ErrorCode::None);
    assert_eq!(commit(a.epoch + 1, "lines", 1), ErrorCode::StaleMemberEpoch);
    assert_eq!(commit(a.epoch - 1, "lines", 1), ErrorCode::StaleMemberEpoch);
    assert_eq!(h.delete_group("app"), ErrorCode::NonEmptyGroup);
    a.epoch = -1;
    a.beat(&mut h);
    assert_eq!(h.fetch("app", "lines"), -1, "partition 0");
    assert_eq!(h.delete_group("app"), ErrorCode::None);
    assert!(!h.has_group("app"));
}

#[test]
fn a_request_that_makes_no_sense_is_refused_in_kafkas_words() {
    let mut h = with_topics(&[]);
    let mut a = Thread::new("p", "a");
    let mut refused = |request: StreamsGroupHeartbeatRequest| {
        let response = h.streams_beat(request);
        (error(response.error_code), response.error_message.map(|text| text.to_string()).unwrap_or_default())
    };
    let join = a.request();
    let text = |(error, text): (ErrorCode, String)| (error, text);
    let invalid = |text: &str| (ErrorCode::InvalidRequest, text.to_owned());
    assert_eq!(
        text(refused(join.clone().with_topology(None))),
        invalid("Topology must be non-null when (re-)joining.")
    );
    assert_eq!(text(refused(join.clone().with_member_id(s(" ")))), invalid("MemberId can't be empty."));
    let mut fixed = topology();
    fixed.subtopologies[1].state_changelog_topics[0].partitions = 3;
    let wrong =
        format!("Changelog topic {CHANGELOG} must have an undefined partition count, but it is set to 3.");
    assert_eq!(
        text(refused(join.clone().with_topology(Some(fixed)))),
        (ErrorCode::StreamsInvalidTopology, wrong)
    );
    let mut endless = topology();
    endless.subtopologies[0].source_topics.clear();
    endless.subtopologies[0].repartition_source_topics =
        endless.subtopologies[1].repartition_source_topics.clone();
    let loops = "Failed to compute number of partitions for all repartition topics. There may be loops in the \
                 topology that cannot be resolved.";
    assert_eq!(
        text(refused(join.clone().with_topology(Some(endless)))),
        (ErrorCode::StreamsInvalidTopology, loops.to_owned())
    );
    a.epoch = 3;
    assert_eq!(
        text(refused(a.request())),
        (ErrorCode::GroupIdNotFound, "Streams group app not found.".to_owned())
    );
    assert_eq!(refused(join.clone()).0, ErrorCode::None);
    assert_eq!(
        text(refused(a.request())),
        (
            ErrorCode::FencedMemberEpoch,
            "The streams group member has a greater member epoch (3) than the one known by the group coordinator (2). \
             The member must abandon all its partitions and rejoin."
                .to_owned()
        )
    );
    a.epoch = 2;
    a.active = vec!["0_4".to_owned()];
    let wrong = "Task 4 for subtopology 0 is invalid. Number of tasks for this subtopology: 4";
    assert_eq!(text(refused(a.request())), invalid(wrong));
    let other = topology().with_epoch(1);
    assert_eq!(
        text(refused(join.with_topology(Some(other)))),
        invalid("Topology updates are not supported yet.")
    );
}
