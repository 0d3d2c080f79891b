//! Renders the brokers and partitions that a step has changed. Partitions that look alike share
//! their rows.

use std::fmt::Write as _;

use klamm_common::{NodeId, TopicPartition};
use klamm_sorted::{DynSort as _, SortedMap};

use super::{Paint, Style, partition_names, render_list};
use crate::report::{BrokerState, LogState, PartitionState, State, TimelineEntry};

/// The brokers and partitions after the earlier steps.
#[derive(Default)]
pub(super) struct KnownState<'a> {
    brokers: Option<&'a SortedMap<NodeId, BrokerState>>,
    partitions: SortedMap<&'a TopicPartition, &'a PartitionState>,
}

impl<'a> KnownState<'a> {
    /// Applies the state after a step.
    pub(super) fn update(&mut self, state: &'a State) {
        self.brokers = Some(&state.brokers);
        if !state.omits_unchanged {
            self.partitions.clear();
        }
        self.partitions.extend(&state.partitions);
    }
}

/// Partitions with the same rows.
struct Group<'a> {
    names: Vec<&'a TopicPartition>,
    /// The state of the first partition.
    state: &'a PartitionState,
}

/// What the rows of a partition show, regardless of the order of its replicas.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct Appearance<'a> {
    leader: Option<NodeId>,
    epochs: [i32; 2],
    replica_sets: [Vec<NodeId>; 5],
    logs: Vec<(NodeId, Option<LogAppearance<'a>>)>,
}

#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct LogAppearance<'a> {
    offsets: [i64; 3],
    outline: &'a str,
}

impl<'a> Appearance<'a> {
    fn of(partition: &'a PartitionState) -> Self {
        let PartitionState { isr, elr, adding, removing, offline, .. } = partition;
        let mut logs: Vec<(NodeId, Option<LogAppearance<'a>>)> = Vec::new();
        for (broker, log) in &partition.replicas {
            logs.push((*broker, log.as_ref().map(LogAppearance::of)));
        }
        logs.dyn_sort_by_key(|(broker, _)| *broker);
        Self {
            leader: partition.leader,
            epochs: [partition.leader_epoch, partition.partition_epoch],
            replica_sets: [isr, elr, adding, removing, offline].map(|ids| sorted(ids)),
            logs,
        }
    }
}

impl<'a> LogAppearance<'a> {
    fn of(log: &'a LogState) -> Self {
        Self { offsets: [log.start, log.end, log.high_watermark], outline: &log.outline }
    }
}

/// Renders the brokers and partitions that have changed. A failure shows unchanged partitions too.
pub(super) fn render(entry: &TimelineEntry, before: &KnownState<'_>, style: Style, out: &mut String) {
    let paint = Paint(style.colour);
    for (broker, state) in &entry.state.brokers {
        let old: Option<&BrokerState> = before.brokers.and_then(|brokers| brokers.get(broker));
        if old.map_or("up", |old| old.description()) != state.description() {
            let _ = writeln!(out, "                broker {broker}: {}", paint.yellow(state.description()));
        }
    }
    render_list(&groups(entry, before, style), style.max_items(), "partitions", out, |group, out| {
        let old: Option<&PartitionState> = before.partitions.get(&group.names[0]).copied();
        render_header(group, old, paint, out);
        render_replicas(group, old, &entry.state, paint, out);
    });
}

/// Returns the partitions to show. The subject of a failure comes first, on its own.
fn groups<'a>(entry: &'a TimelineEntry, before: &KnownState<'_>, style: Style) -> Vec<Group<'a>> {
    let subject: Option<&String> = entry.failures.first().map(|failure| &failure.subject);
    let mut subjects: Vec<Group<'a>> = Vec::new();
    let mut groups: Vec<Group<'a>> = Vec::new();
    let mut indexes: SortedMap<Appearance<'a>, usize> = SortedMap::new();
    for (name, state) in &entry.state.partitions {
        if let Some(subject) = subject {
            let text: String = name.to_string();
            if subject.split(' ').any(|word| word == text) {
                subjects.push(Group { names: vec![name], state });
                continue;
            }
        } else if before.partitions.get(&name) == Some(&state) {
            continue;
        }
        let mut index: usize = groups.len();
        if !style.trace && state.log_difference.is_none() {
            index = *indexes.entry(Appearance::of(state)).or_insert(index);
        }
        match groups.get_mut(index) {
            Some(group) => group.names.push(name),
            None => groups.push(Group { names: vec![name], state }),
        }
    }
    subjects.append(&mut groups);
    subjects
}

fn render_header(group: &Group<'_>, old: Option<&PartitionState>, paint: Paint, out: &mut String) {
    let partition: &PartitionState = group.state;
    let changed = |is: bool, text: String| if is { paint.yellow(&text) } else { text };
    // The partitions of a group can have their replicas in different orders.
    let list =
        |replicas: &[NodeId]| if group.names.len() > 1 { ids(&sorted(replicas)) } else { ids(replicas) };
    let leader = partition.leader.map_or_else(|| "none".to_owned(), |leader| leader.to_string());
    let head = [
        changed(
            old.is_some_and(|old| {
                (old.leader, old.leader_epoch) != (partition.leader, partition.leader_epoch)
            }),
            format!("leader {leader} epoch {}", partition.leader_epoch),
        ),
        // A client cannot observe the partition epoch.
        match partition.partition_epoch {
            -1 => "replicas not observable".to_owned(),
            epoch => changed(
                old.is_some_and(|old| old.partition_epoch != epoch),
                format!("partition epoch {epoch}"),
            ),
        },
        changed(old.is_some_and(|old| old.isr != partition.isr), format!("ISR {}", list(&partition.isr))),
        changed(old.is_some_and(|old| old.elr != partition.elr), format!("ELR {}", list(&partition.elr))),
    ];
    let shown = if partition.elr.is_empty() && old.is_none_or(|old| old.elr.is_empty()) {
        &head[..3]
    } else {
        &head[..]
    };
    let _ = write!(out, "                {}  {}", partition_names(&group.names), shown.join("  "));
    for (label, replicas) in [("adding", &partition.adding), ("removing", &partition.removing)] {
        if !replicas.is_empty() {
            let _ = write!(out, "  {}", paint.yellow(&format!("{label} {}", list(replicas))));
        }
    }
    out.push('\n');
}

fn render_replicas(
    group: &Group<'_>,
    old: Option<&PartitionState>,
    state: &State,
    paint: Paint,
    out: &mut String,
) {
    let partition: &PartitionState = group.state;
    let mut replicas: Vec<&(NodeId, Option<LogState>)> =
        partition.replicas.iter().filter(|(broker, _)| state.brokers.contains_key(broker)).collect();
    if group.names.len() > 1 {
        replicas.dyn_sort_by_key(|(broker, _)| *broker);
    }
    for (broker, log) in replicas {
        let old = old
            .and_then(|old| old.replicas.iter().find(|(other, _)| other == broker))
            .and_then(|(_, log)| log.as_ref());
        let role = match (partition.leader == Some(*broker), partition.isr.contains(broker)) {
            (true, _) => "leader  ",
            (false, true) => "in sync ",
            (false, false) => "        ",
        };
        let body = match log {
            Some(log) if old.is_some_and(|old| old != log) => paint.yellow(&render_log(log)),
            Some(log) => render_log(log),
            None if partition.offline.contains(broker) => "log directory offline".to_owned(),
            None if state.brokers.get(broker).is_some_and(|broker| broker.up) => {
                "has no replica yet".to_owned()
            }
            None => "down".to_owned(),
        };
        let _ = writeln!(out, "                  {broker} {role} {body}");
    }
    if let Some(difference) = &partition.log_difference {
        let _ = writeln!(out, "                  {}", paint.yellow(&difference.to_string()));
    }
}

fn render_log(log: &LogState) -> String {
    let start = if log.start > 0 { format!(" start {} ", log.start) } else { String::new() };
    format!("{} {start} end {}  high watermark {}", log.outline, log.end, log.high_watermark)
}

fn sorted(ids: &[NodeId]) -> Vec<NodeId> {
    let mut ids: Vec<NodeId> = ids.to_vec();
    ids.dyn_sort();
    ids
}

fn ids(ids: &[NodeId]) -> String {
    if ids.is_empty() {
        return "none".to_owned();
    }
    ids.iter().map(ToString::to_string).collect::<Vec<_>>().join(",")
}
