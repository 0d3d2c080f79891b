//! Transaction steps, sent to the transaction and group coordinators.

use klamm_wire::messages::txn_offset_commit_request::{
    TxnOffsetCommitRequestPartition, TxnOffsetCommitRequestTopic,
};
use klamm_wire::messages::{
    InitProducerIdResponse, ListTransactionsRequest, ProducerId, TxnOffsetCommitRequest,
};
use klamm_wire::{ApiKey, ErrorCode};

use super::produce::{Producer, producer};
use super::{Area, BROKER, Kind, PARTITION, Step, TOPIC, Walk, count, offsets};
use crate::session::{group, text, topic};
use crate::subjects::requests::{Producer as Who, init, settled, transactional_id, transactions};

const BY: &[(&str, u64)] = &[("t1", 8), ("t2", 4)];
const EPOCH: &[(&str, u64)] = &[("right", 20), ("older", 1), ("newer", 1)];
const GROUPS: &[(&str, u64)] = &[("g1", 6), ("g2", 5), ("g3", 1), ("g4", 2)];

/// Returns whether a symbolic producer name is transactional.
pub(super) fn transactional(word: &str) -> bool {
    word.starts_with('t')
}

/// Switches to the coordinator of a step's producer. Returns its transactional id and state.
fn at(w: &mut Walk, step: &Step) -> anyhow::Result<(String, Producer)> {
    let word = step.word("by");
    let producer = producer(w, word)?;
    let name = w.called(word);
    w.at_coordinator(true, &name)?;
    if step.word("broker") == "other" {
        w.s.elsewhere();
    }
    Ok((name, producer))
}

/// Waits for a transaction to complete and, if `adopt` is set, adopts the new producer id and
/// epoch.
fn ended(w: &mut Walk, word: &'static str, name: &str, adopt: bool) -> anyhow::Result<()> {
    let found = settled(&mut w.s, name)?;
    if adopt
        && let Some(producer) = w.producers.get_mut(word)
        && (producer.id, producer.epoch) != (found.producer_id.0, found.producer_epoch)
    {
        *producer = Producer::new(found.producer_id.0, found.producer_epoch);
    }
    Ok(())
}

pub(crate) const INIT: Kind = Kind {
    name: "init-producer",
    area: Area::Transactions,
    api: ApiKey::InitProducerId,
    versions: None,
    often: 3,
    fields: &[
        ("by", &[("t1", 6), ("t2", 3), ("i1", 2)]),
        ("as", &[("new", 6), ("itself", 3), ("older", 1), ("newer", 1)]),
        ("broker", BROKER),
    ],
    run: |w, step| {
        let word = step.word("by");
        let (name, known) = at(w, step)?;
        let mut request =
            if transactional(word) { init(&name) } else { init(&name).with_transactional_id(None) };
        if step.word("as") != "new" && step.version >= 3 {
            request.producer_id = ProducerId(known.id);
            request.producer_epoch = match step.word("as") {
                "older" => known.epoch - 1,
                "newer" => known.epoch + 1,
                _ => known.epoch,
            };
        }
        let answer: Option<InitProducerIdResponse> = w.ask(step, request)?;
        match answer {
            Some(answer) if answer.error_code == 0 => {
                w.producers.insert(word, Producer::new(answer.producer_id.0, answer.producer_epoch));
            }
            Some(answer) if answer.error_code == ErrorCode::ConcurrentTransactions.code() => {
                ended(w, word, &name, false)?;
            }
            _ => {}
        }
        Ok(())
    },
};

/// Converts a producer to the type that the suites' request builders use.
fn who<'a>(name: &'a str, producer: &Producer, step: &Step) -> Who<'a> {
    Who { name, id: producer.id, epoch: producer.epoch(step) }
}

pub(crate) const ADD: Kind = Kind {
    name: "add-partitions",
    area: Area::Transactions,
    api: ApiKey::AddPartitionsToTxn,
    // Newer versions are for brokers.
    versions: Some((0, 3)),
    often: 4,
    fields: &[("by", BY), ("epoch", EPOCH), ("topic", TOPIC), ("partition", PARTITION), ("broker", BROKER)],
    run: |w, step| {
        let (to, _) = w.topic(step.word("topic"))?;
        let (name, producer) = at(w, step)?;
        let partition = [step.number("partition")?];
        let request = who(&name, &producer, step).add(step.version, &[(&to, &partition)]);
        w.ask(step, request).map(drop)
    },
};

pub(crate) const VERIFY: Kind = Kind {
    name: "verify-partitions",
    area: Area::Transactions,
    api: ApiKey::AddPartitionsToTxn,
    // The inter-broker versions.
    versions: Some((4, 5)),
    often: 1,
    fields: &[
        ("by", BY),
        ("epoch", EPOCH),
        ("topic", TOPIC),
        ("partition", PARTITION),
        ("add", &[("no", 1), ("yes", 1)]),
        ("broker", BROKER),
    ],
    run: |w, step| {
        let (to, _) = w.topic(step.word("topic"))?;
        let (name, producer) = at(w, step)?;
        let partition = [step.number("partition")?];
        let who = who(&name, &producer, step);
        let to = [(to.as_str(), &partition[..])];
        let request = if step.word("add") == "yes" { who.add(step.version, &to) } else { who.verify(&to) };
        w.ask(step, request).map(drop)
    },
};

pub(crate) const ADD_OFFSETS: Kind = Kind {
    name: "add-offsets",
    area: Area::Transactions,
    api: ApiKey::AddOffsetsToTxn,
    versions: None,
    often: 3,
    fields: &[("by", BY), ("epoch", EPOCH), ("group", GROUPS), ("broker", BROKER)],
    run: |w, step| {
        let of = w.called(step.word("group"));
        let (name, producer) = at(w, step)?;
        w.ask(step, who(&name, &producer, step).add_offsets(&of)).map(drop)
    },
};

pub(crate) const COMMIT_OFFSETS: Kind = Kind {
    name: "commit-in-transaction",
    area: Area::Transactions,
    api: ApiKey::TxnOffsetCommit,
    versions: None,
    often: 4,
    fields: &[
        ("by", BY),
        ("epoch", EPOCH),
        ("group", GROUPS),
        ("topic", TOPIC),
        ("partition", &[("0", 6), ("1", 4), ("9", 1)]),
        ("offset", &[("5", 4), ("7", 4), ("-1", 1)]),
        ("member", &[("none", 8), ("m1", 3), ("n1", 3), ("nobody", 1)]),
        ("generation", &[("right", 12), ("older", 1), ("newer", 1), ("-1", 1)]),
        ("broker", BROKER),
    ],
    run: |w, step| {
        let (to, id) = w.topic(step.word("topic"))?;
        let word = step.word("by");
        let producer = producer(w, word)?;
        let name = w.called(word);
        let of = w.called(step.word("group"));
        w.at_group(step, &of)?;
        let mut partition = TxnOffsetCommitRequestPartition::default()
            .with_partition_index(step.number("partition")?)
            .with_committed_offset(step.number("offset")?)
            .with_committed_metadata(Some(text("note")));
        if step.version >= 2 {
            partition.committed_leader_epoch = 0;
        }
        let asked = TxnOffsetCommitRequestTopic::default().with_partitions(vec![partition]);
        let asked = if step.version < 6 { asked.with_name(topic(&to)) } else { asked.with_topic_id(id) };
        let mut request = TxnOffsetCommitRequest::default()
            .with_transactional_id(transactional_id(&name))
            .with_group_id(group(&of))
            .with_producer_id(ProducerId(producer.id))
            .with_producer_epoch(producer.epoch(step))
            .with_topics(vec![asked]);
        if step.version >= 3 {
            let (member, generation) = offsets::member(w, step);
            request = request.with_member_id(text(&member)).with_generation_id_or_member_epoch(generation);
        }
        w.ask(step, request).map(drop)
    },
};

pub(crate) const END: Kind = Kind {
    name: "end-transaction",
    area: Area::Transactions,
    api: ApiKey::EndTxn,
    versions: None,
    often: 5,
    fields: &[("by", BY), ("epoch", EPOCH), ("how", &[("commit", 3), ("abort", 2)]), ("broker", BROKER)],
    run: |w, step| {
        let (name, producer) = at(w, step)?;
        let request = who(&name, &producer, step).end(step.word("how") == "commit");
        if w.ask(step, request)?.is_some_and(|answer| answer.error_code == 0) {
            ended(w, step.word("by"), &name, true)?;
        }
        Ok(())
    },
};

pub(crate) const DESCRIBE: Kind = Kind {
    name: "describe-transaction",
    area: Area::Transactions,
    api: ApiKey::DescribeTransactions,
    versions: None,
    often: 2,
    fields: &[("by", BY), ("broker", BROKER)],
    run: |w, step| {
        let (name, _) = at(w, step)?;
        w.ask_part(step, &transactions(&[&name]), |answer| {
            for topic in answer.transaction_states.iter_mut().flat_map(|state| &mut state.topics) {
                // Kafka returns hash order, and a group's offsets partition depends on the run
                // name.
                topic.partitions.sort_unstable();
                if topic.topic.starts_with("__") {
                    count(&mut topic.partitions);
                }
            }
        })
        .map(drop)
    },
};

pub(crate) const LIST: Kind = Kind {
    name: "list-transactions",
    area: Area::Transactions,
    api: ApiKey::ListTransactions,
    versions: None,
    often: 1,
    fields: &[
        ("by", BY),
        ("state", &[("any", 3), ("Ongoing", 2), ("Empty", 1), ("CompleteCommit", 1), ("Nonsense", 1)]),
        ("broker", BROKER),
    ],
    run: |w, step| {
        let (name, _) = at(w, step)?;
        let mut request = ListTransactionsRequest::default();
        request.state_filters.extend(Some(step.word("state")).filter(|word| *word != "any").map(text));
        let mut answer = w.s.quiet(step.version, &request)?;
        answer.transaction_states.retain(|listed| *listed.transactional_id.0 == *name);
        w.note(&answer);
        Ok(())
    },
};
