//! Checks that a block has a named cause, and that removing the named causes ends it.

use std::time::Duration;

use klamm_common::TopicPartition;
use klamm_diagnosis::explain::Fact;

use super::Verdicts;
use super::play::{Play, t0};
use super::symptom::{SYMPTOMS, Symptom};

/// The time that a client tries before it gives up, in seconds. It is longer than the timeouts
/// after which a cluster recovers by itself, except for those of a rebalance.
const CLIENT_TIMEOUT: u64 = 100;
/// The time that a cluster gets to recover, in seconds. It includes a periodic election.
const RECOVERY_TIME: u64 = 420;

pub(super) fn check(play: &Play, verdicts: &mut Verdicts) {
    let answer = |symptom: Symptom| play.why(&symptom.question()).reasons.into_iter().next();
    let is_unreadable = answer(Symptom::Consume) == answer(Symptom::LastStableOffset);
    for symptom in SYMPTOMS {
        // The answer is then about the leader, as for any other consumer.
        if symptom == Symptom::LastStableOffset && is_unreadable {
            continue;
        }
        let explanation = play.why(&symptom.question());
        let facts = Vec::from_iter(explanation.facts().cloned());
        let context = || format!("{symptom:?}\n{}\n{explanation}", play.script);
        for fact in &facts {
            if let Fact::UncleanShutdown(broker) = fact {
                let is_about_t0 =
                    !matches!(symptom, Symptom::Group | Symptom::Transaction | Symptom::LastStableOffset);
                verdicts.check(
                    "lost its place in the ELR",
                    !is_about_t0 || play.started_as_eligible.contains(broker),
                    context,
                );
            }
        }
        if facts.contains(&Fact::StuckReassignment) {
            let mut healed = play.fork();
            healed.remove(&play.everything());
            healed.advance(Duration::from_secs(CLIENT_TIMEOUT));
            let remains = healed.partition(&t0()).is_some_and(|status| !status.removing_replicas.is_empty());
            verdicts.check("stuck reassignment", remains, context);
        }
        if facts.contains(&Fact::Permanent) {
            let mut healed = play.fork();
            healed.remove(&play.everything());
            let has_progressed = symptom.attempt(&mut healed, 20);
            // Without a block, it is the reassignment that cannot complete.
            let is_reassigning =
                healed.partition(&t0()).is_some_and(|status| !status.removing_replicas.is_empty());
            let is_stuck = !has_progressed || (is_reassigning && !facts.contains(&Fact::Blocked));
            verdicts.check("permanent", is_stuck, context);
        } else if facts.contains(&Fact::Blocked) {
            check_remedy("remedy", play, symptom, &facts, verdicts, &context);
        }
        if symptom.has_client() {
            check_client(play, symptom, verdicts);
        }
    }
}

fn check_remedy(
    name: &'static str,
    play: &Play,
    symptom: Symptom,
    causes: &[Fact],
    verdicts: &mut Verdicts,
    context: &dyn Fn() -> String,
) {
    let mut repaired = play.fork();
    repaired.remove(causes);
    let mut is_cleared = false;
    // A node that is shutting down can be started only between two attempts.
    for seconds in [30, 60, 120, RECOVERY_TIME] {
        is_cleared = is_cleared || symptom.attempt(&mut repaired, seconds);
        repaired.advance(Duration::from_millis(1));
        repaired.start(causes);
    }
    if causes.contains(&Fact::MayBePermanent) && !is_cleared {
        let is_hanging = repaired.why(&symptom.question()).facts().any(|fact| *fact == Fact::MayBePermanent);
        return verdicts.check("hanging transaction", is_hanging, context);
    }
    if !is_cleared && is_exempt(play, &repaired, symptom, causes) {
        return;
    }
    verdicts.check(name, is_cleared, || {
        format!(
            "{}\n--- afterwards:\n{}{}",
            context(),
            &repaired.script[play.script.len()..],
            repaired.why(&symptom.question())
        )
    });
}

/// Returns `true` for the blocks that remain although the explanation was right.
fn is_exempt(play: &Play, repaired: &Play, symptom: Symptom, causes: &[Fact]) -> bool {
    let offsets = TopicPartition::new("__consumer_offsets", 0);
    let coordinator = |play: &Play| play.partition(&offsets).and_then(|status| status.leader);
    match symptom {
        // A reassignment has removed the replica.
        Symptom::Isr(id) => repaired.partition(&t0()).is_some_and(|status| !status.replicas.contains(&id)),
        // A rebalance has outlasted the periodic election, which explanations foresee for a minute.
        Symptom::Group => {
            let is_long =
                |fact: &Fact| matches!(fact, Fact::RebalanceProceeds { within } if within.as_secs() > 60);
            let preferred = repaired.partition(&offsets).map(|status| status.replicas[0]);
            causes.iter().any(is_long) && coordinator(play) != preferred && coordinator(repaired) == preferred
        }
        _ => false,
    }
}

/// Checks the explanations after a new client has made no progress for its timeout.
fn check_client(play: &Play, symptom: Symptom, verdicts: &mut Verdicts) {
    let mut stuck = play.fork();
    if symptom.attempt(&mut stuck, CLIENT_TIMEOUT) || stuck.partition(&t0()).is_none() {
        return;
    }
    let explanation = stuck.why(&symptom.question());
    let is_named = |fact: &Fact| {
        fact.is_cause()
            || matches!(
                fact,
                Fact::UncleanElection { .. }
                    | Fact::PreferredElection { .. }
                    | Fact::RebalanceProceeds { .. }
            )
    };
    // The block may have ended just now.
    if !explanation.facts().any(is_named) && symptom.attempt(&mut stuck.fork(), 30) {
        return;
    }
    verdicts.check("names a cause", explanation.facts().any(is_named), || {
        format!("{symptom:?}\n{}\n{explanation}", stuck.script)
    });
    // A line is not repeated while its causes stay the same.
    let current = stuck.everything();
    let mut facts = stuck.blocked_facts.clone();
    facts.retain(|fact| !matches!(fact, Fact::Fault(_) | Fact::NodeDown(_)) || current.contains(fact));
    let context = || {
        format!(
            "{symptom:?}\n{}\n{}",
            stuck.script,
            stuck.blocked[stuck.blocked.len().saturating_sub(4)..].join("\n--\n")
        )
    };
    verdicts.check("blocked lines name a cause", facts.iter().any(is_named), context);
    if facts.iter().any(is_named) && !facts.contains(&Fact::Permanent) {
        check_remedy("remedy of blocked lines", &stuck, symptom, &facts, verdicts, &context);
    }
}
