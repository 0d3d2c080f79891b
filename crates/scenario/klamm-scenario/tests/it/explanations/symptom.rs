//! The questions about progress, each with a way to find out whether it is possible.

use std::time::Duration;

use klamm_common::NodeId;
use klamm_diagnosis::explain::Question;
use klamm_world::{NodeState, World};

use super::play::{Play, t0};

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Symptom {
    Produce,
    Consume,
    Group,
    Transaction,
    LastStableOffset,
    Leader,
    HighWatermark,
    Isr(NodeId),
}

pub(super) const SYMPTOMS: [Symptom; 10] = [
    Symptom::Produce,
    Symptom::Consume,
    Symptom::Group,
    Symptom::Transaction,
    Symptom::LastStableOffset,
    Symptom::Leader,
    Symptom::HighWatermark,
    Symptom::Isr(NodeId(1)),
    Symptom::Isr(NodeId(2)),
    Symptom::Isr(NodeId(3)),
];

impl Symptom {
    pub(super) fn question(self) -> Question {
        match self {
            Self::Produce => Question::Produce(t0()),
            Self::Consume => Question::Consume { partition: t0(), offset: None, read_committed: false },
            Self::Group => Question::Group("g".into()),
            Self::Transaction => Question::Transaction("T".into()),
            Self::LastStableOffset => {
                Question::Consume { partition: t0(), offset: None, read_committed: true }
            }
            Self::Leader => Question::Leader(t0()),
            Self::HighWatermark => Question::HighWatermark(t0()),
            Self::Isr(replica) => Question::Isr(t0(), Some(replica)),
        }
    }

    pub(super) const fn has_client(self) -> bool {
        matches!(self, Self::Produce | Self::Consume | Self::Group | Self::Transaction)
    }

    /// Lets a new client try for this many seconds, or waits that long for the cluster. Returns
    /// `true` if there was progress.
    pub(super) fn attempt(self, play: &mut Play, seconds: u64) -> bool {
        // Steps cannot name a topic while no node is running.
        if self.has_client() && play.partition(&t0()).is_none() {
            play.advance(Duration::from_secs(seconds));
            return false;
        }
        let name = format!("probe{}", play.script.len());
        let steps = match self {
            Self::Produce => format!(
                "producer {name} java-defaults=#true idempotence=#false request-timeout=4s delivery-timeout={seconds}s
produce {name} x to=t-0"
            ),
            Self::Consume => return consume(play, &name, seconds),
            Self::Group => return join_and_commit(play, &name, seconds),
            Self::Transaction => format!(
                "producer {name} transactional-id=T java-defaults=#true request-timeout=4s\ntransaction {name} init within={seconds}s"
            ),
            Self::LastStableOffset | Self::Leader | Self::HighWatermark | Self::Isr(_) => {
                return self.wait(play, seconds);
            }
        };
        play.run(&steps)
    }

    fn wait(self, play: &mut Play, seconds: u64) -> bool {
        let end = play.partition(&t0()).and_then(|status| status.log_end());
        for _ in 0..=seconds {
            if let Some(status) = play.partition(&t0()) {
                let nodes = play.inspect(World::nodes);
                let is_served = nodes.iter().any(|node| Some(node.node) == status.leader && node.ready);
                let is_done = match self {
                    Self::Isr(replica) => status.isr.contains(&replica),
                    Self::HighWatermark => {
                        let target = status.log_end().min(end.or_else(|| status.log_end()));
                        is_served && target.is_some() && status.high_watermark() >= target
                    }
                    Self::LastStableOffset => {
                        let log = status.leader.and_then(|leader| status.logs.get(&leader));
                        // A leader that is shutting down still ends transactions.
                        let is_up = nodes.iter().any(|node| {
                            Some(node.node) == status.leader
                                && (node.ready || node.state == NodeState::NotReady)
                        });
                        is_up && log.is_some_and(|log| log.last_stable_offset == log.high_watermark)
                    }
                    _ => status.leader.is_some(),
                };
                if is_done {
                    return true;
                }
            }
            play.advance(Duration::from_secs(1));
        }
        false
    }
}

fn consume(play: &mut Play, name: &str, seconds: u64) -> bool {
    play.run(&format!(
        "consumer {name} reset=earliest request-timeout=4s\nassign {name} t-0\npoll {name} stop-after=1 within={seconds}s"
    ));
    // A disk failure can leave nothing to read.
    let is_empty = play.partition(&t0()).is_some_and(|status| status.log_end() == Some(0));
    let has_read = !play.fork().run(&format!("expect {{ consumed {name} of=t-0; }}"));
    has_read || is_empty
}

fn join_and_commit(play: &mut Play, name: &str, seconds: u64) -> bool {
    let protocol = if play.script.contains("protocol=consumer") { "consumer" } else { "classic" };
    let end = play.now() + Duration::from_secs(seconds);
    play.run(&format!(
        "consumer {name} group=g protocol={protocol} max-poll-interval=30s request-timeout=4s\nsubscribe {name} t"
    ));
    while play.now() < end {
        play.run(&format!("poll {name} within=5s"));
        let group = play.inspect(|world| world.group("g"));
        let is_member =
            group.is_some_and(|status| status.group.members.values().any(|client| **client == *name));
        if is_member
            && play.try_run(&format!("commit {name} t-0 offset=0")).is_ok_and(|has_passed| has_passed)
        {
            return true;
        }
        // A poll that fails takes no time.
        play.advance(Duration::from_millis(500));
    }
    false
}
