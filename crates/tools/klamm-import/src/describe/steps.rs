//! Chooses the steps that lead from healthy partitions to the described leaders and ISRs.

use klamm_scenario::Line;
use klamm_sorted::{DynSort as _, SortedSet};

use super::{Description, Partition, nodes};
use crate::Notes;

/// The steps of all partitions, by phase.
#[derive(Default)]
struct Phases {
    moves: Vec<Line>,
    fetch_faults: Vec<Line>,
    shrinks: Vec<Line>,
    after_stops: Vec<Line>,
}

pub(super) fn steps(description: &Description, notes: &mut Notes) -> Vec<Line> {
    let down: Vec<i32> = stopped_brokers(description, notes);
    let mut phases = Phases::default();
    for (topic, described) in &description.topics {
        for (index, partition) in &described.partitions {
            phases.add(&format!("{topic}-{index}"), partition, &down);
        }
    }
    let mut steps: Vec<Line> = phases.moves;
    if !phases.fetch_faults.is_empty() {
        notes.add("The reason why running replicas are out of sync is unknown. Here, their fetches fail until `heal`.");
        steps.extend(phases.fetch_faults);
        // A fetch that is waiting at the leader would bring the follower back into the ISR.
        steps.push(Line::new("advance").arg(std::time::Duration::from_secs(1)));
    }
    steps.extend(phases.shrinks);
    steps.extend(down.iter().map(|broker| Line::new("stop").arg(*broker)));
    steps.extend(phases.after_stops);
    steps
}

/// Returns the steps that end the quorum, and then the brokers that it could no longer fence.
/// `hosts` has the broker of each combined controller.
pub(super) fn lose_quorum(description: &Description, controllers: &[i32], hosts: &[i32]) -> Vec<Line> {
    let Some(crashed) = &description.lost_quorum else { return Vec::new() };
    let is_running = |broker: &i32| {
        !crashed.contains(broker)
            && description.running.as_ref().is_some_and(|running| running.contains_key(broker))
    };
    let mut surviving: Vec<i32> = Vec::new();
    for (index, controller) in controllers.iter().enumerate() {
        if hosts.get(index).is_none_or(is_running) {
            surviving.push(*controller);
        }
    }
    let excess = surviving.len().saturating_sub(controllers.len() / 2);
    let nodes = Vec::from_iter(surviving.iter().take(excess).chain(crashed).copied());
    Vec::from_iter((!nodes.is_empty()).then(|| nodes.into_iter().fold(Line::new("crash"), Line::arg)))
}

/// Returns the brokers that are down, in the order in which to stop them.
fn stopped_brokers(description: &Description, notes: &mut Notes) -> Vec<i32> {
    let (mut in_sync, mut stopped_last) = (SortedSet::<i32>::new(), SortedSet::<i32>::new());
    for partition in description.partitions() {
        match partition.leader {
            Some(leader) => in_sync.extend(partition.isr.iter().copied().chain([leader])),
            None => stopped_last.extend(partition.isr.iter().copied()),
        }
        // Only the replicas that leave an ISR at its minimum size become eligible leaders.
        stopped_last.extend(partition.elr.iter().flatten().copied());
    }
    let mut down: Vec<i32> = description.brokers().into_iter().collect();
    if let Some(running) = &description.running {
        down.retain(|broker| !running.contains_key(broker));
    } else if let Some(offline) = &description.offline {
        // A replica is also offline if only its log directory has failed.
        down.retain(|broker| offline.contains(broker) && !in_sync.contains(broker));
    } else {
        down.retain(|broker| !in_sync.contains(broker));
        for broker in &down {
            notes.list(
                "These brokers are assumed to be down, because they are in sync with no leader",
                broker,
            );
        }
    }
    down.dyn_sort_by_key(|broker| stopped_last.contains(broker));
    down
}

impl Phases {
    fn add(&mut self, name: &str, partition: &Partition, down: &[i32]) {
        let Partition { leader, replicas, isr, elr, .. } = partition;
        // A partition without a leader was last led by one of these.
        let stopped_replicas = down.iter().rev().filter(|broker| replicas.contains(broker));
        let mut candidates = leader
            .iter()
            .chain(isr)
            .chain(elr.iter().flatten())
            .chain(stopped_replicas.clone())
            .chain(replicas);
        let Some(&last_leader) = candidates.find(|broker| replicas.contains(broker)) else { return };
        let is_lagging =
            |broker: &i32| !isr.contains(broker) && !down.contains(broker) && *broker != last_leader;
        let (lagging, others): (Vec<i32>, Vec<i32>) = replicas.iter().copied().partition(is_lagging);

        let natural_leader = replicas.iter().find(|broker| !lagging.is_empty() || !down.contains(broker));
        if natural_leader.is_some_and(|natural| *natural != last_leader) && replicas[0] != last_leader {
            self.moves.push(Line::new("move-leader").arg(name).arg(last_leader));
        }
        for follower in &lagging {
            let fault = Line::new("fault").arg("Fetch").prop("from", *follower).prop("of", name);
            self.fetch_faults.push(fault.prop("error", "UNKNOWN_SERVER_ERROR"));
        }
        if !lagging.is_empty() {
            self.shrinks.push(Line::new("set-isr").arg(name).arg(nodes(&others)));
        }

        if leader.is_none() && others.iter().any(|broker| !down.contains(broker)) {
            self.after_stops.push(Line::new("remove-leader").arg(name));
        }
        let is_last_to_stop = isr.iter().eq(stopped_replicas.take(1));
        if isr.iter().any(|broker| down.contains(broker))
            && !is_last_to_stop
            && isr.iter().all(|broker| replicas.contains(broker))
        {
            self.after_stops.push(Line::new("set-isr").arg(name).arg(nodes(isr)));
        }
    }
}
