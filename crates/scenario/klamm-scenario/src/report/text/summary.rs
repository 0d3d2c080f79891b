//! Renders the summary at the end of a run.

use std::fmt::Write as _;

use klamm_common::TopicPartition;
use klamm_common::trace::phrases::{List, count};
use klamm_diagnosis::explain::Outage;
use klamm_sorted::SortedMap;

use super::{Paint, Style, render_list};
use crate::report::record_change::describe_records;
use crate::report::{AffectedRecords, BlockedAlike, LeaderBalance, LoadSummary, Summary};
use crate::run::time;

/// The number of partitions that an outage names.
const MAX_NAMED: usize = 3;

/// A fact of the summary. Its text can have several lines.
struct Item {
    label: &'static str,
    text: String,
}

/// Renders the notable facts of a summary, or nothing if it has none.
pub(super) fn render(summary: &Summary, style: Style, out: &mut String) {
    let mut records: Vec<Item> = Vec::new();
    for AffectedRecords { status, producer, partition, records: affected } in &summary.records {
        let text = format!("{} in {partition}, acknowledged to {producer}", describe_records(affected));
        records.push(Item { label: status.name(), text });
    }
    let mut differences: Vec<Item> = Vec::new();
    for (partition, difference) in &summary.log_differences {
        differences.push(Item { label: "logs", text: format!("{partition}: {difference}") });
    }
    let loads: Vec<Item> = summary.loads.iter().flat_map(load_items).collect();
    let lists: [(Vec<Item>, usize, &str); 6] = [
        (records, style.max_items(), "lists of records"),
        (differences, style.max_items(), "log differences"),
        (outage_items(summary), usize::MAX, "blocked partitions"),
        (loads, style.max_items(), "results of loads"),
        (client_items(summary), usize::MAX, "stalled clients"),
        (summary.leaders.iter().filter_map(leader_item).collect(), usize::MAX, "leaders"),
    ];
    if lists.iter().all(|(items, ..)| items.is_empty()) {
        return;
    }
    let paint = Paint(style.colour);
    let _ = writeln!(out, "{}", paint.bold("Summary"));
    for (items, limit, plural) in &lists {
        render_list(items, *limit, plural, out, |item, out| {
            let label: String = paint.yellow(&format!("{:<10}", item.label));
            let _ = writeln!(out, "  {label}  {}", item.text.replace('\n', "\n              "));
        });
    }
}

fn load_items(load: &LoadSummary) -> Vec<Item> {
    let LoadSummary { producer, scheduled, unsent, failed, longest_stall } = load;
    let mut items: Vec<Item> = Vec::new();
    if let Some(stall) = longest_stall {
        let end: &str = if stall.is_ongoing { " until the end of the run" } else { "" };
        let text = format!(
            "{producer}'s load: no write to {} succeeded for {}, from +{}{end}",
            stall.partition,
            time(stall.duration),
            time(stall.from)
        );
        items.push(Item { label: "stalled", text });
    }
    if *unsent > 0 {
        let text = format!(
            "{producer}'s load: {unsent} of {scheduled} scheduled records, because too many were pending"
        );
        items.push(Item { label: "not sent", text });
    }
    if *failed > 0 {
        let text = format!("{producer}'s load: {failed} of {scheduled} scheduled records");
        items.push(Item { label: "failed", text });
    }
    items
}

fn leader_item(balance: &LeaderBalance) -> Option<Item> {
    if !balance.is_unbalanced() {
        return None;
    }
    let mut lines: Vec<String> = Vec::new();
    for (id, broker) in &balance.brokers {
        lines.push(format!(
            "broker {id}{} leads {} of {}, and is the preferred leader of {}",
            if broker.up { "" } else { " (down)" },
            broker.leads,
            count(balance.partitions, "partition"),
            broker.preferred
        ));
    }
    lines.extend(balance.explanation.clone());
    Some(Item { label: "leaders", text: lines.join("\n") })
}

fn outage_items(summary: &Summary) -> Vec<Item> {
    let mut texts: Vec<String> = Vec::new();
    if summary.lacks_controller {
        texts.push("There is no active controller, so no leader or ISR can change.".to_owned());
    }
    let mut unexplained: SortedMap<Option<Outage>, Vec<TopicPartition>> = SortedMap::new();
    for BlockedAlike { outage, partitions, explanation } in &summary.outages {
        match explanation {
            Some(text) if partitions.len() == 1 => texts.push(text.clone()),
            Some(text) => {
                texts.push(format!("{}, for the same cause.\n{text}", describe_outage(*outage, partitions)))
            }
            None => unexplained.entry(*outage).or_default().extend(partitions.iter().cloned()),
        }
    }
    for (outage, partitions) in &unexplained {
        texts.push(format!("{}, for other causes.", describe_outage(*outage, partitions)));
    }
    texts.into_iter().map(|text| Item { label: "blocked", text }).collect()
}

/// Returns a clause such as `5 partitions (t-0, t-1, t-2 and 2 more) have no working leader`.
fn describe_outage(outage: Option<Outage>, partitions: &[TopicPartition]) -> String {
    let mut names: Vec<String> = partitions.iter().take(MAX_NAMED).map(ToString::to_string).collect();
    if partitions.len() > MAX_NAMED {
        names.push(format!("{} more", partitions.len() - MAX_NAMED));
    }
    let (singular, plural) = match outage {
        Some(Outage::NoLeader) => ("has no working leader", "have no working leader"),
        Some(Outage::RejectsWrites) => ("rejects writes with acks=all", "reject writes with acks=all"),
        None => ("is held up", "are held up"),
    };
    let predicate = if partitions.len() == 1 { singular } else { plural };
    format!("{} ({}) {predicate}", count(partitions.len(), "partition"), List(&names))
}

fn client_items(summary: &Summary) -> Vec<Item> {
    let mut items: Vec<Item> = Vec::new();
    for text in summary.stalled_clients.values().chain(summary.blocked_groups.values()) {
        items.push(Item { label: "blocked", text: text.clone() });
    }
    for text in summary.idle_consumers.values() {
        items.push(Item { label: "idle", text: text.clone() });
    }
    items
}
