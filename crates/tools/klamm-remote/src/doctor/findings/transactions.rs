//! Findings about transactions that block `read_committed` consumers.

use super::{Area, Finding, RuleContext, Severity, Subject, count, list};
use crate::doctor::observed::Transaction;

/// Maximum number of transactions for which a command is suggested.
const MAX_COMMANDS: usize = 5;

pub(super) fn hanging(context: RuleContext<'_>) -> Option<Finding> {
    let (mut subjects, mut commands, mut first) = (Vec::new(), Vec::new(), None);
    for transaction in &context.observed.transactions {
        let Transaction::Hanging { partition, producer, start_offset, since } = transaction else { continue };
        subjects.push(Subject::new(partition, format!("producer {producer}, start offset {start_offset}")));
        first = first.into_iter().chain(*since).min();
        let abort = context.tool("kafka-transactions").raw_args("abort").option("--topic", &partition.topic);
        commands
            .push(abort.option("--partition", partition.index).option("--start-offset", start_offset).text());
    }
    if subjects.is_empty() {
        return None;
    }
    commands.truncate(MAX_COMMANDS);
    Some(Finding {
        kind: "transaction-hangs",
        severity: Severity::Critical,
        area: Area::Transactions,
        title: count(subjects.len(), "hanging transaction"),
        impact: "No coordinator knows about the transaction, so it will never complete. It blocks \
             consumers with isolation.level=read_committed, and log compaction, indefinitely.",
        since: first,
        subjects,
        advice: "Abort the transaction. Consumers then skip its records.".to_owned(),
        commands,
        fallback: None,
    })
}

pub(super) fn long_running(context: RuleContext<'_>) -> Option<Finding> {
    let (mut subjects, mut commands, mut first) = (Vec::new(), Vec::new(), None);
    for transaction in &context.observed.transactions {
        let Transaction::LongRunning { id, state, since, partitions } = transaction else { continue };
        subjects.push(Subject::new(id, format!("{state}, blocking {}", list(partitions))));
        first = first.into_iter().chain(*since).min();
        let end = context.tool("kafka-transactions").raw_args("forceTerminateTransaction");
        commands.push(end.option("--transactionalId", id).text());
    }
    if subjects.is_empty() {
        return None;
    }
    commands.truncate(MAX_COMMANDS);
    Some(Finding {
        kind: "transaction-long",
        severity: Severity::Warning,
        area: Area::Transactions,
        title: format!("{} open for too long", count(subjects.len(), "transaction")),
        impact: "Consumers with isolation.level=read_committed cannot read past the transaction's first \
             record until it completes.",
        since: first,
        subjects,
        advice: "Check the producer. If it will not complete the transaction, abort it with the command \
             below (Kafka 4.1 and later). A transaction in PrepareCommit or PrepareAbort is waiting \
             for its markers instead, so check the leaders and the ISRs of its partitions."
            .to_owned(),
        commands,
        fallback: None,
    })
}
