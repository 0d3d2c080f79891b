//! Renders the summary at the end of a run.

use std::fmt::Write as _;

use klamm_common::trace::phrases::count;

use super::{Paint, Style, render_list};
use crate::report::record_change::describe_records;
use crate::report::{AffectedRecords, LeaderBalance, LoadSummary, Summary};
use crate::run::time;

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
    let lists: [(Vec<Item>, &str); 5] = [
        (records, "lists of records"),
        (differences, "log differences"),
        (summary.loads.iter().flat_map(load_items).collect(), "results of loads"),
        (summary.leaders.iter().filter_map(leader_item).collect(), "leaders"),
        (blocked_items(summary), "blocked partitions"),
    ];
    if lists.iter().all(|(items, _)| items.is_empty()) {
        return;
    }
    let paint = Paint(style.colour);
    let _ = writeln!(out, "{}", paint.bold("Summary"));
    for (items, plural) in &lists {
        render_list(items, style.max_items(), plural, out, |item, out| {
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

fn blocked_items(summary: &Summary) -> Vec<Item> {
    let mut texts: Vec<&str> = Vec::new();
    if summary.lacks_controller {
        texts.push("There is no active controller, so no leader or ISR can change.");
    }
    texts.extend(summary.blocked.values().map(String::as_str));
    if summary.has_more_blocked {
        texts.push("Further partitions are blocked too.");
    }
    texts.extend(summary.blocked_groups.values().map(String::as_str));
    texts.into_iter().map(|text| Item { label: "blocked", text: text.to_owned() }).collect()
}
