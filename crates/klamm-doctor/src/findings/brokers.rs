//! Findings about unreachable or offline brokers.

use super::placement::place_anew;
use super::{Area, Case, Finding, Otherwise, Severity, Subject, count, list};
use crate::observed::Topic;
use crate::shell::Tool;

/// Detects the most common problem: clients can reach the bootstrap broker, but not the advertised
/// addresses.
pub(super) fn unreachable(case: Case<'_>) -> Option<Finding> {
    let subject = |broker: &crate::observed::Broker| {
        let why = broker.unreachable.as_ref()?;
        Some(Subject::new(format!("broker {}", broker.id), format!("{}: {why}", broker.address)))
    };
    let subjects: Vec<_> = case.seen.brokers.iter().filter_map(subject).collect();
    if subjects.is_empty() {
        return None;
    }
    Some(Finding {
        kind: "unreachable",
        severity: Severity::Critical,
        area: Area::Brokers,
        title: format!("{} unreachable at the advertised address", count(subjects.len(), "broker")),
        meaning: "After bootstrapping, clients connect to each broker's advertised address. Partitions led \
             by these brokers cannot be read or written from this host.",
        since: None,
        subjects,
        advice: "Set advertised.listeners in each broker's server.properties to an address that clients \
             can reach, and restart the broker. If the address is correct, check whether the broker is \
             hung or a firewall blocks the connection."
            .to_owned(),
        commands: vec![START.to_owned()],
        otherwise: None,
    })
}

/// The command that starts a broker. Run it on the broker's host, in the Kafka installation
/// directory.
pub(super) const START: &str = "bin/kafka-server-start.sh -daemon config/server.properties";

pub(super) fn absent(case: Case<'_>) -> Option<Finding> {
    let absent = &case.seen.absent;
    let gone = absent.first()?;
    let held = |id: &i32| {
        let partitions = case.seen.partitions().filter(|(_, partition)| partition.replicas.contains(id));
        Subject::new(format!("broker {id}"), count(partitions.count(), "replica"))
    };
    Some(Finding {
        kind: "broker-away",
        severity: Severity::Warning,
        area: Area::Brokers,
        title: format!(
            "{} offline",
            match absent.len() {
                1 => format!("Broker {gone} is"),
                _ => format!("Brokers {} are", list(absent)),
            }
        ),
        meaning: "The broker has stopped, or its heartbeats no longer reach the controller. Its replicas \
             are falling behind.",
        since: None,
        subjects: absent.iter().map(held).collect(),
        advice: "Start the broker on its host. If the host is permanently lost, start a replacement with \
             the same node.id."
            .to_owned(),
        commands: vec![START.to_owned()],
        otherwise: do_without(case),
    })
}

/// Returns the commands that move replicas off the offline brokers and unregister them, if enough
/// brokers remain.
fn do_without(case: Case<'_>) -> Option<Otherwise> {
    let absent = &case.seen.absent;
    let is_held = |topic: &&Topic| {
        topic.partitions.iter().any(|partition| partition.replicas.iter().any(|id| absent.contains(id)))
    };
    let held: Vec<_> = case.seen.topics.iter().filter(is_held).collect();
    let replicas = held.iter().flat_map(|topic| &topic.partitions).map(|partition| partition.replicas.len());
    if replicas.max().unwrap_or(0) > case.seen.brokers.len() {
        return None;
    }
    let mut commands = Vec::new();
    if !held.is_empty() {
        commands.extend(place_anew(case, held.into_iter()));
    }
    let unregister = |id| Tool::verb("kafka-cluster", "unregister", &case.seen.bootstrap).with("--id", id);
    commands.extend(absent.iter().map(|id| unregister(id).text()));
    Some(Otherwise {
        when: "If the broker will not return, reassign its replicas and unregister it".to_owned(),
        command: commands.join(" && "),
    })
}
