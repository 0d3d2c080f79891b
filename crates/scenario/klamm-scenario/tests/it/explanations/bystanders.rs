//! Checks that an explanation names no fault that has no effect on its question. A fault has none
//! if the run without it is the same: now, later, and after the effective fault has been removed.
//! A fault that decides a race has an effect only with some timings, so several are compared.

use std::time::Duration;

use klamm_common::{Rng, TopicPartition, TraceKind};
use klamm_diagnosis::explain::Fact;
use klamm_world::PartitionStatus;

use super::Verdicts;
use super::generate::{self, pick};
use super::play::{Play, t0};
use super::symptom::{SYMPTOMS, Symptom};

/// Describes the state that a symptom depends on, when its ISR has changed, and how long progress
/// takes from there.
fn behavior(play: &Play, symptom: Symptom) -> String {
    let at = match symptom {
        Symptom::Group => TopicPartition::new("__consumer_offsets", 0),
        Symptom::Transaction | Symptom::LastStableOffset => TopicPartition::new("__transaction_state", 0),
        _ => t0(),
    };
    // A group's members also read, a transaction ends with writes, and a write moves the high
    // watermark.
    let symptoms = match symptom {
        Symptom::Group => vec![symptom, Symptom::Consume],
        Symptom::LastStableOffset => vec![symptom, Symptom::Consume, Symptom::Produce, Symptom::Transaction],
        Symptom::Transaction | Symptom::HighWatermark => vec![symptom, Symptom::Produce],
        _ => vec![symptom],
    };
    let mut fork = play.fork();
    let mut text = String::new();
    for wait in [Duration::from_millis(1), Duration::from_secs(70)] {
        fork.advance(wait);
        for at in [&at, &t0()] {
            let status = fork.partition(at);
            text +=
                &format!("{:?} ", status.map(|status| (status.leader, status.high_watermark(), status.isr)));
        }
        for symptom in &symptoms {
            let mut probed = fork.fork();
            let has_succeeded = symptom.attempt(&mut probed, 20);
            text += &format!("{has_succeeded} {:?}\n", probed.now().since(fork.now()));
        }
    }
    fork.inspect(|world| {
        for event in world.trace().events() {
            if let TraceKind::IsrChanged { partition, to, .. } = &event.kind
                && [&at, &t0()].contains(&partition)
            {
                text += &format!("{:?} {to:?}\n", event.at);
            }
        }
    });
    if symptom == Symptom::Transaction {
        let steps = "producer last transactional-id=T request-timeout=4s\ntransaction last init within=20s\ntransaction last begin\n\
                     produce last x to=t-0\ntransaction last commit within=20s";
        text += &format!("{:?}", fork.try_run(steps).ok());
    }
    text
}

/// Returns the run after `faults`, and its behavior with and without the `effective` causes.
fn outcome(
    start: &Play,
    faults: &str,
    later: &str,
    effective: &[Fact],
    symptom: Symptom,
) -> Option<(Play, String)> {
    let mut play = start.fork();
    play.try_run(&format!("{faults}{later}")).ok()?;
    let mut repaired = play.fork();
    repaired.remove(effective);
    let mut repaired_later = play.fork();
    repaired_later.advance(Duration::from_secs(15));
    repaired_later.remove(effective);
    let text = behavior(&play, symptom) + &behavior(&repaired, symptom) + &behavior(&repaired_later, symptom);
    Some((play, text))
}

/// Returns `true` if two runs differ after a later repair, or while a record is being written.
fn differs_with_other_timing(one: &Play, other: &Play, effective: &[Fact], symptom: Symptom) -> bool {
    for seconds in [0, 4, 8, 23, 30, 45, 70] {
        let mut behaviors = Vec::new();
        for play in [one, other] {
            let mut play = play.fork();
            play.advance(Duration::from_secs(seconds));
            play.remove(effective);
            let _ = play.try_run("send safe concurrent to=t-0");
            behaviors.push(behavior(&play, symptom));
        }
        if behaviors[0] != behaviors[1] {
            return true;
        }
    }
    false
}

pub(super) fn check(rng: &mut Rng, verdicts: &mut Verdicts) {
    let healthy = generate::cluster(rng);
    let later = format!("advance 600ms\nsend safe late to=t-0\nadvance {}s", pick(rng, &[2, 5, 20, 60]));
    for _ in 0..6 {
        let mut start = healthy.fork();
        let _ = start.try_run(&generate::fault(&healthy, rng));
        let mut alone = start.fork();
        let _ = alone.try_run(&later);
        let is_blocked =
            |symptom: &Symptom| alone.why(&symptom.question()).facts().any(|fact| *fact == Fact::Blocked);
        let blocked = Vec::from_iter(SYMPTOMS.into_iter().filter(is_blocked));
        if !blocked.is_empty() {
            let symptom = pick(rng, &blocked);
            return add_bystanders(&start, &later, &alone.everything(), symptom, rng, verdicts);
        }
    }
}

fn add_bystanders(
    start: &Play,
    later: &str,
    effective: &[Fact],
    symptom: Symptom,
    rng: &mut Rng,
    verdicts: &mut Verdicts,
) {
    let Some((alone, expected)) = outcome(start, "", later, effective, symptom) else { return };
    let mut bystanders = String::new();
    for _ in 0..4 {
        let fault = generate::fault(start, rng);
        // Exempt: whether a broker that was cut off recovers without the controller's responses
        // depends on the timing of its other requests.
        if fault.starts_with("cut 10") && fault.ends_with("one-way=#true") && start.script.contains("\ncut ")
        {
            continue;
        }
        let faults = format!("{bystanders}{fault}\n");
        let Some((crowded, actual)) = outcome(start, &faults, later, effective, symptom) else { continue };
        if actual != expected {
            continue;
        }
        // Exempt: any of several fenced brokers can be elected, and this run shows only one.
        let is_race = |status: PartitionStatus| status.leader.is_none() && status.elr.len() > 1;
        if crowded.partition(&t0()).is_some_and(is_race) {
            return;
        }
        let explanation = crowded.why(&symptom.question());
        let mut named = explanation.facts().filter(|fact| matches!(fact, Fact::Fault(_) | Fact::NodeDown(_)));
        let names_only_effective = named.all(|cause| effective.contains(cause));
        if !names_only_effective && differs_with_other_timing(&alone, &crowded, effective, symptom) {
            continue;
        }
        bystanders = faults;
        verdicts.check("bystanders", names_only_effective, || {
            format!("{symptom:?}\n{}\n{explanation}", crowded.script)
        });
        if !names_only_effective {
            return;
        }
    }
}
