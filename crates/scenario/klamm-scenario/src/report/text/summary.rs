//! Renders the summary at the end of a run.

use std::fmt::Write as _;

use klamm_common::TopicPartition;
use klamm_diagnosis::explain::Outage;
use klamm_diagnosis::summary::{NO_ACTIVE_CONTROLLER, describe_leaders, describe_outage};
use klamm_sorted::{SortedMap, SortedSet};

use super::{Paint, Style, render_list};
use crate::report::record_change::describe_records;
use crate::report::{AffectedRecords, BlockedAlike, LeaderBalance, LoadSummary, SkippedRecords, Summary};
use crate::run::time;

/// A fact of the summary. Its text can have several lines.
struct Item {
    label: &'static str,
    text: String,
}

impl Item {
    /// Removes the lines that earlier items have. Returns `true` if any line remains.
    fn remove_repeated_lines(&mut self, earlier: &mut SortedSet<String>) -> bool {
        let new_lines = self.text.lines().filter(|line| earlier.insert((*line).to_owned()));
        self.text = Vec::from_iter(new_lines).join("\n");
        !self.text.is_empty()
    }
}

/// Renders the notable facts of a summary, or nothing if it has none.
pub(super) fn render(summary: &Summary, style: Style, out: &mut String) {
    let mut records: Vec<Item> = Vec::new();
    for AffectedRecords { status, producer, partition, records: affected } in &summary.records {
        let text = format!("{} in {partition}, acknowledged to {producer}", describe_records(affected));
        records.push(Item { label: status.name(), text });
    }
    records.extend(summary.skipped.iter().map(skipped_item));
    let rejected = summary.rejected.iter().map(|text| Item { label: "rejected", text: text.clone() });
    let mut differences: Vec<Item> = Vec::new();
    for (partition, difference) in &summary.log_differences {
        differences.push(Item { label: "logs", text: format!("{partition}: {difference}") });
    }
    let loads: Vec<Item> = summary.loads.iter().flat_map(load_items).collect();
    let mut lists: [(Vec<Item>, usize, &str); 7] = [
        (records, style.max_items(), "lists of records"),
        (rejected.collect(), style.max_items(), "rejections"),
        (differences, style.max_items(), "log differences"),
        (outage_items(summary), usize::MAX, "blocked partitions"),
        (loads, style.max_items(), "results of loads"),
        (client_items(summary), usize::MAX, "stalled clients"),
        (summary.leaders.iter().filter_map(leader_item).collect(), usize::MAX, "leaders"),
    ];
    let mut earlier_lines = SortedSet::new();
    for (items, ..) in &mut lists {
        items.retain_mut(|item| item.remove_repeated_lines(&mut earlier_lines));
    }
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

fn skipped_item(skipped: &SkippedRecords) -> Item {
    let SkippedRecords { group, partition, records, still_in_log, cause } = skipped;
    let mut text = format!("{} in {partition}, by group {group}", describe_records(records));
    if let Some(cause) = cause {
        let _ = write!(text, " ({cause})");
    }
    match *still_in_log {
        None => {}
        Some(0) => text.push_str("; no longer in the log"),
        Some(kept) if kept == records.len() => text.push_str("; still in the log"),
        Some(kept) => drop(write!(text, "; {kept} of them still in the log")),
    }
    Item { label: "skipped", text }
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
    if !balance.is_unbalanced() || !balance.has_changed {
        return None;
    }
    let led = balance.brokers.iter().map(|(id, broker)| (*id, broker.leads));
    let mut lines = vec![describe_leaders(balance.partitions, led)];
    lines.extend(balance.explanation.clone());
    Some(Item { label: "leaders", text: lines.join("\n") })
}

fn outage_items(summary: &Summary) -> Vec<Item> {
    let mut texts: Vec<String> = Vec::new();
    if summary.lacks_controller {
        texts.push(NO_ACTIVE_CONTROLLER.to_owned());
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
