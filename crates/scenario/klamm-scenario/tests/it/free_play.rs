//! Compares record results and explanations with logs and responses, for seeded sequences of the
//! actions of the studio's free play.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use klamm_common::{NodeId, Rng, TopicPartition};
use klamm_diagnosis::explain::Explain as _;
use klamm_diagnosis::explain::Question;
use klamm_scenario::backend::Backend as _;
use klamm_scenario::report::{RecordStatus, SendStatus, TimelineEntry};
use klamm_scenario::{IncrementalRunner, OpenOptions, Session, SimulatedBackend};
use klamm_world::PartitionStatus;

const BROKERS: [NodeId; 3] = [NodeId(1), NodeId(2), NodeId(3)];
const CONTROLLER: NodeId = NodeId(100);

/// A cluster, with what the test has done to it and what the engine has reported.
struct Play {
    session: Session<SimulatedBackend>,
    script: String,
    down: BTreeSet<NodeId>,
    paused: BTreeSet<NodeId>,
    /// The pairs of a follower and a broker that it cannot fetch from.
    blocked: BTreeSet<[NodeId; 2]>,
    statuses: BTreeMap<String, SendStatus>,
    first_seen: BTreeMap<String, Duration>,
    lost: BTreeSet<String>,
    duplicated: BTreeSet<String>,
}

impl Play {
    fn new(topic_config: &str) -> Self {
        let script = format!("topic t replicas=\"1,2,3\" {topic_config}\n");
        let (session, _) =
            IncrementalRunner::default().open("play", &script, OpenOptions::default()).unwrap();
        let mut play = Self {
            session,
            script,
            down: BTreeSet::new(),
            paused: BTreeSet::new(),
            blocked: BTreeSet::new(),
            statuses: BTreeMap::new(),
            first_seen: BTreeMap::new(),
            lost: BTreeSet::new(),
            duplicated: BTreeSet::new(),
        };
        for producer in ["safe", "fast acks=1", "traffic"] {
            play.run(&format!("producer {producer} java-defaults=#true"));
        }
        play.run("produce safe first\nadvance 1s");
        play
    }

    fn run(&mut self, steps: &str) {
        assert!(self.try_run(steps), "invalid: {steps}\n{}", self.script);
    }

    /// Runs steps, unless they are invalid in the current state.
    fn try_run(&mut self, steps: &str) -> bool {
        let Ok(entries) = self.session.run_steps("play", steps) else { return false };
        self.script.extend([steps, "\n"]);
        for entry in &entries {
            self.apply(entry);
        }
        true
    }

    fn apply(&mut self, entry: &TimelineEntry) {
        let script = &self.script;
        for result in &entry.record_results {
            for (name, position) in result.names.iter().zip(0..) {
                let mut status = result.status.clone();
                if let SendStatus::Acknowledged { offset } = &mut status {
                    *offset += position;
                }
                self.first_seen.entry(name.clone()).or_insert(entry.at);
                let before = self.statuses.insert(name.clone(), status);
                assert!(matches!(before, None | Some(SendStatus::Waiting { .. })), "{name}\n{script}");
            }
        }
        for line in entry.client_results.iter().filter(|line| !line.text.ends_with("retrying")) {
            let Some(name) = line.text.split('"').nth(1) else { continue };
            let agrees = match &self.statuses[name] {
                SendStatus::Acknowledged { offset } => {
                    line.text.ends_with(&format!("at offset {offset}"))
                        || line.text.contains(&format!("at offsets {offset} "))
                }
                SendStatus::Failed { error, .. } => line.text.ends_with(error),
                _ => false,
            };
            assert!(agrees, "{line:?}\n{script}");
        }
        for (name, status) in &self.statuses {
            let is_expired = entry.at > self.first_seen[name] + Duration::from_secs(120);
            assert!(!is_expired || !matches!(status, SendStatus::Waiting { .. }), "{name}\n{script}");
        }
        for change in &entry.record_changes {
            for record in &change.records {
                match change.status {
                    RecordStatus::Lost => self.lost.insert(record.name.clone()),
                    RecordStatus::Restored => self.lost.remove(&record.name),
                    RecordStatus::Duplicated => self.duplicated.insert(record.name.clone()),
                };
            }
        }
    }

    fn partition(&mut self) -> Option<PartitionStatus> {
        self.session.backend().with_world(|world| world.last_known_partition(&t0())).unwrap()
    }

    fn why(&mut self, question: &Question) -> String {
        self.session.backend().with_world(|world| world.why(question)).unwrap().unwrap().to_string()
    }

    fn act(&mut self, rng: &mut Rng) {
        let nodes = [BROKERS[0], BROKERS[1], BROKERS[2], CONTROLLER];
        let [node, other] = [0; 2].map(|_| nodes[usize::try_from(rng.below(7) / 2).unwrap()]);
        match rng.below(14) {
            0..=3 if self.down.remove(&node) => self.run(&format!("start {node}")),
            0..=3 if self.paused.remove(&node) => self.run(&format!("resume {node}")),
            choice @ 0..=2 => {
                self.run(&format!("{} {node}", if choice == 0 { "stop" } else { "crash" }));
                self.down.insert(node);
            }
            3 => {
                self.run(&format!("pause {node}"));
                self.paused.insert(node);
            }
            4 | 5 => {
                let leader = self.partition().and_then(|status| status.leader);
                if leader != Some(node) && self.try_run(&format!("hold-fetches {node}\nadvance 1s")) {
                    self.blocked.extend(leader.map(|leader| [node, leader]));
                }
            }
            6 if node != other => {
                self.run(&format!("cut {node} {other}\nadvance 1s"));
                self.blocked.extend([[node, other], [other, node]]);
            }
            7 => self.heal(),
            choice @ 8..=10 => {
                let producer = if choice == 8 { "fast" } else { "safe" };
                let name = format!("{producer}{}", self.statuses.len());
                if self.try_run(&format!("send {producer} {name}")) {
                    assert!(self.statuses.contains_key(&name), "{}", self.script);
                }
            }
            11 => self.run("advance 10s"),
            12 => self.run("advance 30s"),
            _ => self.run("advance 60s"),
        }
    }

    fn heal(&mut self) {
        for node in std::mem::take(&mut self.paused) {
            self.run(&format!("resume {node}"));
        }
        self.try_run("heal");
        self.blocked.clear();
    }

    fn check_explanations(&mut self) {
        let Some(status) = self.partition() else { return };
        let isr = self.why(&Question::Isr(t0(), None));
        let high_watermark = self.why(&Question::HighWatermark(t0()));
        let produce = self.why(&Question::Produce(t0()));
        let context = format!("{}\n{isr}\n\n{high_watermark}\n\n{produce}", self.script);
        let is_stopped = |node: &NodeId| self.down.contains(node) || self.paused.contains(node);
        for id in status.isr.iter().filter(|id| is_stopped(id)) {
            let is_explained = isr.contains(&format!("The session of broker {id} expires"));
            assert!(is_explained || isr.contains("no active controller"), "stopped {id}\n{context}");
        }
        let Some(leader) = status.leader.filter(|leader| !is_stopped(leader)) else {
            assert!(
                high_watermark.contains("cannot advance") && produce.contains("cannot write"),
                "{context}"
            );
            return;
        };
        if high_watermark.contains("cannot advance") {
            let has_restarted = self.script.contains(&format!("start {leader}\n"));
            let is_cut_off = self.blocked.contains(&[leader, CONTROLLER]);
            assert!(has_restarted || is_cut_off, "healthy leader\n{context}");
            return;
        }
        let log = status.logs[&leader];
        let is_committed = log.high_watermark == log.log_end;
        assert_eq!(high_watermark.contains("all records are committed"), is_committed, "{context}");
        assert!(is_committed || high_watermark.contains(", because "), "no cause\n{context}");
        for id in status.isr.iter().filter(|id| **id != leader && !is_stopped(id)) {
            let stays =
                isr.contains(&format!("Replica {id} is still in the ISR, because it has fetched every"));
            let is_behind = status.logs.get(id).is_some_and(|own| own.log_end < log.log_end);
            assert!(!(stays && is_behind), "behind {id}\n{context}");
            if is_behind || self.blocked.contains(&[*id, leader]) {
                let lags = isr.contains(&format!("Replica {id} was last caught up"));
                assert!(stays || lags || isr.contains("has proposed an ISR"), "blocked {id}\n{context}");
            }
        }
        for (name, status) in &self.statuses {
            let SendStatus::Waiting { reason, .. } = status else { continue };
            for id in BROKERS.iter().filter(|id| reason.contains(&format!("of broker {id}"))) {
                assert_eq!(
                    reason.contains("paused"),
                    self.paused.contains(id),
                    "{name}: {reason}\n{context}"
                );
            }
            assert!(!(reason.contains("only committed") && is_committed), "{name}: {reason}\n{context}");
        }
    }

    /// Lets the cluster recover, and compares the status of each record with the leader's log.
    fn check_records(&mut self) {
        self.heal();
        for node in std::mem::take(&mut self.down) {
            self.run(&format!("start {node}"));
        }
        self.try_run("end-load traffic");
        self.run("advance 45s");
        let leader = self.partition().unwrap().leader.unwrap();
        let log = self.session.backend().with_world(|world| world.records(leader, "t", 0, 0, usize::MAX));
        let mut copies = BTreeMap::<String, Vec<i64>>::new();
        for record in log.flatten().unwrap() {
            let name = String::from_utf8(record.value.unwrap().to_vec()).unwrap();
            copies.entry(name).or_default().push(record.offset);
        }
        // A producer snapshot has only the last batch, so a restarted broker can miss a duplicate.
        let has_restarted = BROKERS.iter().any(|id| self.script.contains(&format!("start {id}\n")));
        for (name, status) in &self.statuses {
            let offsets = copies.remove(name).unwrap_or_default();
            let context = format!("{name} is {status:?} and at {offsets:?}\n{}", self.script);
            assert!(
                offsets.len() < 2 || name.starts_with("fast") || has_restarted,
                "not idempotent: {context}"
            );
            if let SendStatus::Failed { may_be_written, .. } = status {
                assert!(*may_be_written || offsets.is_empty(), "{context}");
                continue;
            }
            assert!(matches!(status, SendStatus::Acknowledged { .. }), "{context}");
            assert_eq!(self.lost.contains(name), offsets.is_empty(), "lost: {context}");
            assert_eq!(self.duplicated.contains(name), offsets.len() > 1, "duplicated: {context}");
        }
        assert!(copies.is_empty(), "no status: {copies:?}\n{}", self.script);
    }
}

fn t0() -> TopicPartition {
    TopicPartition::new("t", 0)
}

fn check_seed(seed: u64) {
    let mut rng = Rng::stream(seed, "free play");
    let config =
        if rng.below(3) == 0 { "unclean.leader.election.enable=#true" } else { "min.insync.replicas=2" };
    let mut play = Play::new(config);
    if rng.below(2) == 0 {
        play.run("load traffic every=1s");
    }
    for _ in 0..14 {
        play.act(&mut rng);
        play.run("advance 1s");
        play.check_explanations();
    }
    play.check_records();
}

#[test]
fn results_and_explanations_match_logs_and_responses() {
    (0..16).for_each(check_seed);
}

#[test]
fn send_is_retried_until_a_new_leader_acknowledges_it() {
    let mut play = Play::new("min.insync.replicas=2");
    play.run("crash 1\nsend safe c");
    assert!(
        matches!(&play.statuses["c"], SendStatus::Waiting { error: Some(error), .. } if error == "DISCONNECTED")
    );
    play.run("advance 12s");
    assert_eq!(play.statuses["c"], SendStatus::Acknowledged { offset: 1 });
}

#[test]
fn producer_finds_the_new_leader_although_the_former_one_has_stale_metadata() {
    let mut play = Play::new("min.insync.replicas=2");
    play.run("cut 1 100\nadvance 15s\nsend safe c\nadvance 1s");
    assert!(
        matches!(&play.statuses["c"], SendStatus::Waiting { reason, .. } if reason.contains("not the current leader"))
    );
    assert!(play.why(&Question::Produce(t0())).contains("Broker 1 still considers itself the leader"));
    play.run("advance 31s");
    assert_eq!(play.statuses["c"], SendStatus::Acknowledged { offset: 1 });
}

#[test]
fn failed_send_may_be_written_unless_every_attempt_was_rejected() {
    let mut play = Play::new("min.insync.replicas=2");
    play.run("crash 2 3\nsend safe written\nadvance 40s\nsend safe rejected\nadvance 121s");
    for (name, may_be_written) in [("written", true), ("rejected", false)] {
        let error = "REQUEST_TIMED_OUT".to_owned();
        assert_eq!(play.statuses[name], SendStatus::Failed { error, may_be_written });
    }
    assert_eq!(play.partition().unwrap().log_end(), Some(2));
}

#[test]
fn running_broker_without_heartbeats_leaves_the_isr_when_its_session_expires() {
    for steps in ["cut 3 100\nadvance 2s", "crash 3\nstart 3"] {
        let mut play = Play::new("");
        play.run(steps);
        let isr = play.why(&Question::Isr(t0(), None));
        let (_, rest) = isr.split_once("The session of broker 3 expires ").unwrap();
        let left = Duration::from_secs_f64(rest.split(' ').nth(1).unwrap().parse().unwrap());
        play.run(&format!("advance {}ms", left.as_millis() - 50));
        assert_eq!(play.partition().unwrap().isr.len(), 3, "{isr}");
        play.run("advance 60ms");
        assert_eq!(play.partition().unwrap().isr.len(), 2, "{isr}");
    }
}
