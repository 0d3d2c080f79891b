//! Checks that predictions come true, unless the condition that they state occurs.

use std::time::Duration;

use klamm_common::{GroupEvent, NodeId, Timestamp, TopicPartition, TraceEvent, TraceKind};
use klamm_diagnosis::explain::{Fact, Question};

use super::play::Play;
use super::symptom::SYMPTOMS;
use super::{Verdicts, claims};

/// The time by which messages and commits may delay a predicted event.
const TOLERANCE: Duration = Duration::from_millis(2500);
/// The longest time for which a follower lags before it leaves the ISR.
const MAX_LAG: Duration = Duration::from_secs(45);
const FENCING_CHECK_INTERVAL: Duration = Duration::from_millis(1125);
const SAMPLE_INTERVAL: Duration = Duration::from_millis(500);

/// What a fork of the cluster did when it was left alone.
struct Future {
    start: Timestamp,
    events: Vec<TraceEvent>,
    /// The times at which the leader first knew that a follower had reached its former end.
    caught_up: Vec<(NodeId, Timestamp)>,
}

impl Future {
    fn of(play: &Play, time: Duration) -> Self {
        let mut fork = play.fork();
        let start = play.now();
        let mut recorded = play.inspect(|world| world.trace().recorded());
        let status = play.partition(&play.subject);
        let leader = status.as_ref().and_then(|status| status.leader);
        let end = status.as_ref().and_then(|status| status.log_end());
        let epoch = status.and_then(|status| Some(status.logs.get(&leader?)?.leader_epoch));
        let (mut caught_up, mut events) = (Vec::new(), Vec::<TraceEvent>::new());
        while fork.now() < start + time {
            let before = fork.now();
            fork.advance(SAMPLE_INTERVAL);
            // The trace keeps only its latest events.
            fork.inspect(|world| {
                let new =
                    Vec::from_iter(world.trace().events().rev().take_while(|event| event.id.0 > recorded));
                events.extend(new.into_iter().rev().cloned());
                recorded = world.trace().recorded();
            });
            let view =
                leader.and_then(|leader| fork.inspect(|world| world.replica_view(leader, &play.subject)));
            let leading = view.filter(|view| Some(view.leader_epoch) >= epoch).and_then(|view| view.leading);
            for follower in leading.map(|leading| leading.followers).unwrap_or_default() {
                if Some(follower.log_end) >= end && !caught_up.iter().any(|(id, _)| *id == follower.id) {
                    caught_up.push((follower.id, before));
                }
            }
        }
        // A deposed controller that is cut off still appends changes, which are never committed.
        let mut deposed = play.inspect(|world| world.settings().controllers.clone());
        deposed.retain(|id| Some(*id) != play.inspect(klamm_world::World::active_controller));
        events.retain(|event| {
            if matches!(event.kind, TraceKind::ControllerElected { .. }) {
                deposed.retain(|id| Some(*id) != event.node);
            }
            event.node.is_none_or(|node| !deposed.contains(&node))
        });
        Self { start, events, caught_up }
    }

    /// Returns the time until the first matching event.
    fn first(&self, matches: impl Fn(&TraceKind) -> bool) -> Option<Duration> {
        self.events.iter().find(|event| matches(&event.kind)).map(|event| event.at.since(self.start))
    }

    fn happens(&self, after: Duration, matches: impl Fn(&TraceKind) -> bool) -> bool {
        self.first(matches)
            .is_some_and(|time| time + Duration::from_millis(2) >= after && time <= after + TOLERANCE)
    }

    fn catches_up(&self, replica: NodeId, within: Duration) -> bool {
        self.caught_up.iter().any(|(id, at)| *id == replica && at.since(self.start) <= within)
    }
}

fn leaves(kind: &TraceKind, at: &TopicPartition, replica: NodeId) -> bool {
    matches!(kind, TraceKind::IsrChanged { partition, to, .. } if partition == at && !to.contains(&replica))
}

pub(super) fn check(play: &Play, verdicts: &mut Verdicts) {
    let mut questions = Vec::from_iter(SYMPTOMS.map(|symptom| symptom.question()));
    questions.push(Question::Isr(play.subject.clone(), None));
    questions.push(Question::Balance);
    check_answers(play, &questions, play.everything().len() == 1, verdicts);
}

/// Checks the predictions in the answers to these questions.
pub(super) fn check_answers(
    play: &Play,
    questions: &[Question],
    has_one_cause: bool,
    verdicts: &mut Verdicts,
) {
    let mut predictions: Vec<(Fact, String)> = Vec::new();
    for question in questions {
        let explanation = play.why(question);
        claims::check(&explanation, verdicts);
        let is_about_t0 = !matches!(
            question,
            Question::Group(_) | Question::Transaction(_) | Question::Consume { read_committed: true, .. }
        );
        for fact in explanation.facts().filter(|fact| claims::horizon(fact).is_some()) {
            let is_about_a_partition = matches!(
                fact,
                Fact::LeavesIsr { .. }
                    | Fact::JoinsIsr { .. }
                    | Fact::UncleanElection { .. }
                    | Fact::ProduceTimesOut { .. }
            );
            if (is_about_t0 || !is_about_a_partition) && !predictions.iter().any(|(known, _)| known == fact) {
                predictions.push((fact.clone(), explanation.to_string()));
            }
        }
    }
    let horizons = predictions.iter().filter_map(|(fact, _)| claims::horizon(fact));
    let Some(longest) = horizons.chain(has_one_cause.then_some(MAX_LAG)).max() else { return };
    let future = Future::of(play, longest + Duration::from_secs(15));
    if has_one_cause {
        check_completeness(play, &future, verdicts);
    }
    for (fact, text) in &predictions {
        if let Some((name, is_true)) = judge(fact, play, &future) {
            verdicts.check(name, is_true, || format!("{fact:?}\n{}\n{text}", play.script));
        }
    }
}

/// Checks that the removal of a lagging or silent replica is predicted, if it has one certain
/// cause.
fn check_completeness(play: &Play, future: &Future, verdicts: &mut Verdicts) {
    let Some(status) = play.partition(&play.subject) else { return };
    let is_certain = !["delay", "slow=", "full=", "capacity=", "-response", "one-way", "begin-stop", "heal"]
        .iter()
        .any(|word| play.script.contains(word));
    let explanation = play.why(&Question::Isr(play.subject.clone(), None));
    let election = future.first(|kind| matches!(kind, TraceKind::LeaderElected { partition, leader, .. } if *partition == play.subject && Some(*leader) != status.leader));
    let keeps_controller = future.first(|kind| matches!(kind, TraceKind::ControllerElected { .. })).is_none();
    for id in status.isr.iter().filter(|_| is_certain && keeps_controller) {
        let Some(time) = future.first(|kind| leaves(kind, &play.subject, *id)) else { continue };
        let is_lagging =
            explanation.facts().any(|fact| matches!(fact, Fact::Lagging { replica, .. } if replica == id));
        let is_fenced = future
            .happens(time, |kind| matches!(kind, TraceKind::BrokerFenced { broker, .. } if broker == id));
        let is_due = time > TOLERANCE
            && election.is_none_or(|election| election > time + TOLERANCE)
            && !future.catches_up(*id, time);
        if (is_lagging && is_due) || (is_fenced && time < Duration::from_secs(11)) {
            let is_predicted = explanation.facts().any(|fact| matches!(fact, Fact::LeavesIsr { replica, .. } | Fact::Fenced { broker: replica, .. } if replica == id));
            verdicts.check("is predicted", is_predicted, || {
                format!("replica {id} after {time:?}\n{}\n{explanation}", play.script)
            });
        }
    }
}

/// Returns the name of a prediction's check and its result, or `None` if the exception that the
/// prediction states has occurred.
fn judge(fact: &Fact, play: &Play, future: &Future) -> Option<(&'static str, bool)> {
    Some(match fact {
        Fact::LeavesIsr { replica, after } if future.catches_up(*replica, *after) => return None,
        Fact::LeavesIsr { replica, after } => {
            ("leaves the ISR", future.happens(*after, |kind| leaves(kind, &play.subject, *replica)))
        }
        Fact::JoinsIsr { replica } => {
            let joins = |kind: &TraceKind| matches!(kind, TraceKind::IsrChanged { partition, to, .. } if *partition == play.subject && to.contains(replica));
            ("joins the ISR", future.happens(Duration::ZERO, joins))
        }
        Fact::Fenced { broker, after } => {
            let is_fenced =
                |kind: &TraceKind| matches!(kind, TraceKind::BrokerFenced { broker: id, .. } if id == broker);
            let has_restarted = play.inspect(|world| world.is_up(*broker) && !world.is_registered(*broker));
            let is_earlier = future.first(is_fenced).is_some_and(|time| time <= *after);
            // The sentence says "about" if another broker is fenced first.
            let is_second = future
                .first(|kind| matches!(kind, TraceKind::BrokerFenced { broker: id, .. } if id != broker))
                .is_some_and(|time| time <= *after);
            let is_about_right =
                is_second && future.happens(after.saturating_sub(FENCING_CHECK_INTERVAL), is_fenced);
            ("fenced", future.happens(*after, is_fenced) || is_about_right || (has_restarted && is_earlier))
        }
        Fact::UncleanElection { after } => {
            let is_elected = |kind: &TraceKind| matches!(kind, TraceKind::LeaderElected { partition, leader, .. } if *partition == play.subject && leader.0 >= 0);
            ("unclean election", future.first(is_elected).is_some_and(|time| time <= *after + TOLERANCE))
        }
        Fact::PreferredElection { partitions, after } => {
            let at = partitions.first()?;
            let changes =
                |kind: &TraceKind| matches!(kind, TraceKind::IsrChanged { partition, .. } if partition == at);
            if future.first(changes).is_some_and(|time| time <= *after) {
                return None;
            }
            let preferred = play.partition(at)?.replicas[0];
            let returns = |kind: &TraceKind| matches!(kind, TraceKind::LeaderElected { partition, leader, .. } if partition == at && *leader == preferred);
            ("preferred election", future.happens(*after, returns))
        }
        Fact::ProduceTimesOut { after } => {
            let leader = play.partition(&play.subject)?.leader?;
            let is_before =
                |event: &&TraceEvent| event.node == Some(leader) && event.at.since(future.start) < *after;
            let mut earlier = future.events.iter().filter(is_before);
            // A leader that steps down or stops responds with another error, or not at all.
            let end = earlier.find_map(|event| match &event.kind {
                TraceKind::HighWatermarkMoved { partition, .. } if *partition == play.subject => Some(true),
                TraceKind::BecameFollower { partition, .. } if *partition == play.subject => Some(false),
                TraceKind::NodeStopped { .. } => Some(false),
                _ => None,
            });
            if end == Some(true) {
                return None;
            }
            ("produce times out", end.is_none())
        }
        Fact::MemberRemoved { member, after } => {
            let client = play.inspect(|world| world.group(&play.group))?.group.members.remove(member)?;
            if !play.script.contains(&format!("kill-consumer {client}")) {
                return None;
            }
            let is_removed = |kind: &TraceKind| matches!(kind, TraceKind::Group(GroupEvent::MemberRemoved { member: id, .. }) if id == member);
            // A former coordinator that misses the metadata has its own copy of the group.
            let coordinator =
                play.partition(&play.inspect(|world| world.partition_of_group(&play.group)).ok()?)?.leader;
            let events = future.events.iter().filter(|event| event.node == coordinator).cloned().collect();
            let at_coordinator = Future { events, caught_up: Vec::new(), ..*future };
            ("member removed", at_coordinator.happens(*after, is_removed))
        }
        Fact::RebalanceProceeds { within } => {
            let proceeds =
                future.first(|kind| matches!(kind, TraceKind::Group(GroupEvent::GroupState { .. })));
            ("rebalance proceeds", proceeds.is_some_and(|time| time <= *within + TOLERANCE))
        }
        Fact::TransactionTimesOut { after } => {
            let aborts = |kind: &TraceKind| {
                matches!(
                    kind,
                    TraceKind::Transaction(klamm_common::TransactionEvent::TransactionState {
                        to: "PrepareAbort",
                        ..
                    })
                )
            };
            let check_interval = Duration::from_secs(10);
            // The sentence states a longer interval, which is too long to wait for.
            if play.script.contains("transaction.cleanup.interval.ms") {
                return None;
            }
            (
                "transaction times out",
                future
                    .first(aborts)
                    .is_some_and(|time| time >= *after && time <= *after + check_interval + TOLERANCE),
            )
        }
        _ => return None,
    })
}
