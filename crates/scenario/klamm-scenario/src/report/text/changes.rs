//! Renders the changes of a step, with one line for the partitions that change alike.

use std::fmt::Write as _;
use std::time::Duration;

use klamm_common::{Timestamp, TopicPartition};
use klamm_diagnosis::explain::ExplainedChange;
use klamm_sorted::SortedMap;

use super::{Style, partition_names, render_list};
use crate::report::TimelineEntry;
use crate::run::time;

/// The maximum time between the first and the last change of a line.
const MAX_SPREAD: Duration = Duration::from_secs(1);

/// Equal changes of different partitions, or a single change.
struct Group<'a> {
    first: &'a ExplainedChange,
    last_at: Timestamp,
    partitions: Vec<&'a TopicPartition>,
}

pub(super) fn render(entry: &TimelineEntry, style: Style, out: &mut String) {
    render_list(&groups(&entry.changes, style), style.max_items(), "changes", out, |group, out| {
        let [from, to] = [group.first.at, group.last_at].map(|at| time(at.since(entry.started_at)));
        let until: String = if from == to { String::new() } else { format!(" to +{to}") };
        let _ = write!(out, "                +{from}{until} ");
        let _ = match &group.first.of_partition {
            Some(change) if group.partitions.len() > 1 => {
                writeln!(out, "{}: {}", partition_names(&group.partitions), change.description)
            }
            _ => writeln!(out, "{}", group.first.text),
        };
    });
}

/// Groups equal changes, and keeps the order of each partition's changes.
fn groups(changes: &[ExplainedChange], style: Style) -> Vec<Group<'_>> {
    let mut groups: Vec<Group<'_>> = Vec::new();
    // The index of the latest group with each description, and with each partition.
    let mut by_description: SortedMap<&str, usize> = SortedMap::new();
    let mut by_partition: SortedMap<&TopicPartition, usize> = SortedMap::new();
    for change in changes {
        let new_group = Group { first: change, last_at: change.at, partitions: Vec::new() };
        let Some(of_partition) = change.of_partition.as_ref().filter(|_| !style.trace) else {
            groups.push(new_group);
            continue;
        };
        let (partition, description) = (&of_partition.partition, of_partition.description.as_str());
        let index: usize = match by_description.get(&description) {
            Some(index)
                if Some(index) > by_partition.get(&partition)
                    && change.at.since(groups[*index].first.at) <= MAX_SPREAD =>
            {
                *index
            }
            _ => {
                groups.push(new_group);
                groups.len() - 1
            }
        };
        groups[index].last_at = change.at;
        groups[index].partitions.push(partition);
        by_description.insert(description, index);
        by_partition.insert(partition, index);
    }
    groups
}
