//! Checks what explanations state against the nodes, the faults' counters and new clients.

use std::time::Duration;

use klamm_common::{NodeId, Rng};
use klamm_diagnosis::explain::{Explanation, Fact, Question};
use klamm_world::{FaultId, NodeState, World};

use super::Verdicts;
use super::generate::pick;
use super::play::Play;
use super::symptom::SYMPTOMS;

/// Faults that fire, but only at requests that no symptom needs.
const BYSTANDERS: &str = "producer other java-defaults=#true idempotence=#false
fault Produce client=other topic=u error=NOT_ENOUGH_REPLICAS
fault Fetch from=4 topic=u error=OFFSET_NOT_AVAILABLE
fault DescribeConfigs do=hold
fault JoinGroup group=other do=drop
send other x to=u-0";

/// A request that a fault has dropped outlasts that fault. A JoinGroup request waits longest: for
/// the default `max.poll.interval.ms` of five minutes, and then some.
const LONGEST_REQUEST_TIMEOUT: Duration = Duration::from_secs(330);

pub(super) fn add_bystanders(play: &mut Play) -> Vec<FaultId> {
    assert!(play.run(BYSTANDERS), "{}", play.script);
    play.inspect(World::faults).iter().map(|fault| fault.id).collect()
}

pub(super) fn check(play: &Play, bystanders: &[FaultId], verdicts: &mut Verdicts) {
    let questions = SYMPTOMS.map(|symptom| symptom.question());
    for question in questions.iter().chain(&[Question::Balance]) {
        let explanation = play.why(question);
        check_facts(play, &explanation, verdicts);
        // The question about the balance includes the topic of the bystanders.
        if *question != Question::Balance && explanation.facts().any(Fact::is_cause) {
            let is_bystander =
                |fact: &Fact| matches!(fact, Fact::Fault { fault } if bystanders.contains(&FaultId(*fault)));
            verdicts.check("no bystander is named", !explanation.facts().any(is_bystander), || {
                format!("{}\n{explanation}", play.script)
            });
        }
    }
}

pub(super) fn check_facts(play: &Play, explanation: &Explanation, verdicts: &mut Verdicts) {
    let context = || format!("{}\n{explanation}", play.script);
    verdicts.check("nothing is predicted", !explanation.to_string().contains(" will "), context);
    for fact in explanation.facts() {
        match fact {
            Fact::Fault { fault } => {
                let has_fired =
                    play.inspect(|world| world.fault(FaultId(*fault))).is_some_and(|fault| fault.fired > 0);
                verdicts.check("a named fault has fired", has_fired, context);
            }
            Fact::NodeDown { node } => {
                let id = &NodeId(*node);
                let is_ready = play
                    .inspect(World::nodes)
                    .iter()
                    .any(|node| node.node == *id && node.state == NodeState::Up);
                let is_stopping = play.inspect(|world| world.has_queued_stop(*id));
                verdicts.check("a named node is not ready", !is_ready || is_stopping, context);
            }
            _ => {}
        }
    }
}

/// Lets a new client try, and requires an explanation if it fails. Then repairs everything, after
/// which no fault or node may be a cause.
pub(super) fn check_attempt(mut play: Play, rng: &mut Rng, verdicts: &mut Verdicts) {
    let symptom = pick(rng, &SYMPTOMS);
    // A second attempt fails too, unless the cluster was about to recover.
    if !symptom.attempt(&mut play, 40) {
        let explanation = play.why(&symptom.question());
        if !symptom.attempt(&mut play, 40) {
            let later = play.why(&symptom.question());
            let is_explained = explanation.facts().chain(later.facts()).any(Fact::is_trouble);
            verdicts.check("a failed attempt is explained", is_explained, || {
                format!("{symptom:?}\n{}\n{explanation}\n--\n{later}", play.script)
            });
        }
    }
    play.repair();
    play.advance(LONGEST_REQUEST_TIMEOUT);
    let is_repaired = play.inspect(World::nodes).iter().all(|node| node.state == NodeState::Up);
    for symptom in SYMPTOMS.into_iter().filter(|_| is_repaired) {
        let explanation = play.why(&symptom.question());
        let is_named = |fact: &Fact| matches!(fact, Fact::Fault { .. } | Fact::NodeDown { .. });
        verdicts.check("a repaired cluster has no cause", !explanation.facts().any(is_named), || {
            format!("{}\n{explanation}", play.script)
        });
    }
}
