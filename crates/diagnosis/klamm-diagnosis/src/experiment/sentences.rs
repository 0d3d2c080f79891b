//! Reports the trials of an experiment. Every sentence states that it is about a copy.

use klamm_common::trace::phrases::{List, replicas, seconds};
use klamm_world::World;

use super::probe::Probe;
use super::trial::{Change, MAX_EVENTS};
use super::{Repair, Trial};

/// A probe's success in words.
struct Goal {
    subject: String,
    infinitive: String,
    past: String,
}

impl Goal {
    fn of(probe: &Probe) -> Self {
        let succeeds = |subject| (subject, "succeed".to_owned(), "succeeded".to_owned());
        let (subject, infinitive, past) = match probe {
            Probe::Write(at) => succeeds(format!("a write to {at} with acks=all")),
            Probe::Read { partition, offset: None, .. } => succeeds(format!("a read of {partition}")),
            Probe::Read { partition, offset: Some(offset), .. } => (
                "a consumer".to_owned(),
                format!("get past offset {offset} of {partition}"),
                format!("got past offset {offset} of {partition}"),
            ),
            Probe::Join { group, .. } => (
                "a new member".to_owned(),
                format!("join group {group} and commit"),
                format!("joined group {group} and committed"),
            ),
            Probe::InitTransactions(id) => (
                "a new producer".to_owned(),
                format!("initialize transactional id {id}"),
                format!("initialized transactional id {id}"),
            ),
            Probe::Leader(at) => {
                (at.to_string(), "get a working leader".to_owned(), "got a working leader".to_owned())
            }
            Probe::HighWatermark(at, offset) => (
                format!("the high watermark of {at}"),
                format!("reach {offset}"),
                format!("reached {offset}"),
            ),
            Probe::Isr(at, ids) => {
                (replicas(ids), format!("join the ISR of {at}"), format!("joined the ISR of {at}"))
            }
        };
        Self { subject, infinitive, past }
    }
}

/// Describes the trials that have started from `world`.
pub(super) fn report(
    world: &World,
    probe: &Probe,
    unchanged: &Trial,
    repaired: Option<&Trial>,
) -> Vec<String> {
    let Goal { subject, infinitive, past } = Goal::of(probe);
    let result = if unchanged.has_succeeded { past } else { format!("did not {infinitive}") };
    let mut sentences = vec![format!(
        "In a copy of this cluster without any repair, {subject} {result} {}.",
        time_of(unchanged)
    )];
    for Change { after, clause } in &unchanged.changes {
        sentences.push(format!("After {} in that copy, {clause}", seconds(*after)));
    }
    if let Some(trial) = repaired {
        let effect = if trial.has_succeeded {
            let repairs = Vec::from_iter(trial.repairs.iter().map(|repair| describe(world, *repair)));
            format!("{} let", List(&repairs))
        } else {
            format!("even {} did not let", describe_all(&trial.repairs))
        };
        sentences
            .push(format!("In a copy of this cluster, {effect} {subject} {infinitive} {}.", time_of(trial)));
    }
    sentences
}

fn time_of(trial: &Trial) -> String {
    let time = seconds(trial.duration);
    if !trial.has_succeeded && trial.events >= MAX_EVENTS {
        format!("within the limit of {MAX_EVENTS} events, which took {time}")
    } else if !trial.has_succeeded {
        format!("within {time}")
    } else if trial.duration.is_zero() {
        "immediately".to_owned()
    } else {
        format!("after {time}")
    }
}

fn describe(world: &World, repair: Repair) -> String {
    match repair {
        Repair::Heal(id) => match world.fault(id) {
            Some(status) => format!("healing fault {id} ({})", status.fault),
            None => format!("healing fault {id}"),
        },
        Repair::Start(node) if world.settings().controllers.contains(&node) => {
            format!("starting controller {node}")
        }
        Repair::Start(node) => format!("starting broker {node}"),
    }
}

fn describe_all(repairs: &[Repair]) -> &'static str {
    let heals = repairs.iter().any(|repair| matches!(repair, Repair::Heal(_)));
    let starts = repairs.iter().any(|repair| matches!(repair, Repair::Start(_)));
    match (heals, starts) {
        (true, true) => "healing every fault and starting every node",
        (true, false) => "healing every fault",
        (false, _) => "starting every node",
    }
}
