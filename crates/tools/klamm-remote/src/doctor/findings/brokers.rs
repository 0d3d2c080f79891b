//! Findings about unreachable or offline brokers.

use super::reassignment::reassignment_commands;
use super::{Area, Fallback, Finding, RuleContext, Severity, Subject, count, list};
use crate::doctor::observed::Topic;
use crate::doctor::shell::ToolCommand;

/// Detects the most common problem: clients can reach the bootstrap broker, but not the advertised
/// addresses.
pub(super) fn unreachable(context: RuleContext<'_>) -> Option<Finding> {
    let subject = |broker: &crate::doctor::observed::Broker| {
        let reason = broker.unreachable.as_ref()?;
        Some(Subject::new(format!("broker {}", broker.id), format!("{}: {reason}", broker.address)))
    };
    let subjects: Vec<_> = context.observed.brokers.iter().filter_map(subject).collect();
    if subjects.is_empty() {
        return None;
    }
    let refused = context.observed.brokers.iter().filter(|broker| broker.is_refused);
    let refused: Vec<_> = refused.map(|broker| broker.id).collect();
    let check_address = "that this host can reach the address, and that the broker listens and responds there. If \
         the address is wrong, correct advertised.listeners in the broker's server.properties, and restart it.";
    let (advice, commands) = if refused.is_empty() {
        (format!("Check {check_address}"), Vec::new())
    } else {
        let advice = format!(
            "Broker {} is probably down, because nothing listens at its address: start it on its host. If \
             it is running, check {check_address}",
            list(refused)
        );
        (advice, vec![START_BROKER.to_owned()])
    };
    Some(Finding {
        kind: "unreachable",
        severity: Severity::Critical,
        area: Area::Brokers,
        title: format!("{} unreachable at the advertised address", count(subjects.len(), "broker")),
        impact: "After bootstrapping, clients connect to each broker's advertised address. Partitions led \
             by these brokers cannot be read or written from this host.",
        since: None,
        subjects,
        advice,
        commands,
        fallback: None,
    })
}

/// The command that starts a broker. Run it on the broker's host, in the Kafka installation
/// directory.
pub(super) const START_BROKER: &str = "bin/kafka-server-start.sh -daemon config/server.properties";

/// The advice for an offline broker, which may only be cut off.
pub(super) const IF_RUNNING: &str = "If it is already running, check that it can reach the controllers.";

pub(super) fn offline(context: RuleContext<'_>) -> Option<Finding> {
    let offline = &context.observed.offline_brokers;
    let first_offline = offline.first()?;
    let affected = |id: &i32| {
        let partitions =
            context.observed.partitions().filter(|(_, partition)| partition.replicas.contains(id));
        let at_least = if context.observed.has_hidden_topics { "at least " } else { "" };
        Subject::new(format!("broker {id}"), format!("{at_least}{}", count(partitions.count(), "replica")))
    };
    Some(Finding {
        kind: "broker-away",
        severity: Severity::Warning,
        area: Area::Brokers,
        title: format!(
            "{} offline",
            match offline.len() {
                1 => format!("Broker {first_offline} is"),
                _ => format!("Brokers {} are", list(offline)),
            }
        ),
        impact: "The broker has stopped, or its heartbeats no longer reach the controller. Its replicas \
             are falling behind.",
        since: None,
        subjects: offline.iter().map(affected).collect(),
        advice: format!(
            "If the broker has stopped, start it on its host. {IF_RUNNING} If the host is permanently lost, start a \
             replacement with the same node.id."
        ),
        commands: vec![START_BROKER.to_owned()],
        fallback: decommission(context),
    })
}

/// Returns the commands that move replicas off the offline brokers and unregister them, if enough
/// brokers remain and no partition may need them.
fn decommission(context: RuleContext<'_>) -> Option<Fallback> {
    let has_offline_partitions =
        context.observed.partitions().any(|(_, partition)| partition.leader.is_none());
    if has_offline_partitions || context.observed.has_hidden_topics {
        return None;
    }
    let offline = &context.observed.offline_brokers;
    let is_affected = |topic: &&Topic| {
        topic.partitions.iter().any(|partition| partition.replicas.iter().any(|id| offline.contains(id)))
    };
    let affected: Vec<_> = context.observed.topics.iter().filter(is_affected).collect();
    let replicas =
        affected.iter().flat_map(|topic| &topic.partitions).map(|partition| partition.replicas.len());
    if replicas.max().unwrap_or(0) > context.observed.brokers.len() {
        return None;
    }
    let mut commands = Vec::new();
    if !affected.is_empty() {
        commands.extend(reassignment_commands(context, affected.into_iter()));
    }
    let unregister =
        |id| ToolCommand::with_subcommand("kafka-cluster", "unregister", context.observed).option("--id", id);
    commands.extend(offline.iter().map(|id| unregister(id).text()));
    Some(Fallback {
        when: "If the broker will not return, reassign its replicas and unregister it".to_owned(),
        command: commands.join(" && "),
    })
}
