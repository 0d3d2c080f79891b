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
use crate::suites::requests::{Producer as Who, init, transactional_id, transactions, wait_for_completion};

const BY: &[(&str, u64)] = &[("t1", 8), ("t2", 4)];
const EPOCH: &[(&str, u64)] = &[("right", 20), ("older", 1), ("newer", 1)];
const GROUPS: &[(&str, u64)] = &[("g1", 6), ("g2", 5), ("g3", 1), ("g4", 2)];

/// Returns whether a symbolic producer name is transactional.
pub(super) fn transactional(symbol: &str) -> bool {
    symbol.starts_with('t')
}

/// Switches to the coordinator of a step's producer. Returns its transactional id and state.
fn at(w: &mut Walk, step: &Step) -> anyhow::Result<(String, Producer)> {
    let symbol = step.value("by");
    let producer = producer(w, symbol)?;
    let name = w.resource_name(symbol);
    w.at_coordinator(true, &name)?;
    if step.value("broker") == "other" {
        w.s.use_other_broker();
    }
    Ok((name, producer))
}

/// Waits for a transaction to complete and, if `adopt` is set, adopts the new producer id and
/// epoch.
fn ended(w: &mut Walk, symbol: &'static str, name: &str, adopt: bool) -> anyhow::Result<()> {
    let found = wait_for_completion(&mut w.s, name)?;
    if adopt
        && let Some(producer) = w.producers.get_mut(symbol)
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
    weight: 3,
    fields: &[
        ("by", &[("t1", 6), ("t2", 3), ("i1", 2)]),
        ("as", &[("new", 6), ("itself", 3), ("older", 1), ("newer", 1)]),
        ("broker", BROKER),
    ],
    run: |w, step| {
        let symbol = step.value("by");
        let (name, known) = at(w, step)?;
        let mut request =
            if transactional(symbol) { init(&name) } else { init(&name).with_transactional_id(None) };
        if step.value("as") != "new" && step.version >= 3 {
            request.producer_id = ProducerId(known.id);
            request.producer_epoch = match step.value("as") {
                "older" => known.epoch - 1,
                "newer" => known.epoch + 1,
                _ => known.epoch,
            };
        }
        let response: Option<InitProducerIdResponse> = w.call(step, request)?;
        match response {
            Some(response) if response.error_code == 0 => {
                w.producers.insert(symbol, Producer::new(response.producer_id.0, response.producer_epoch));
            }
            Some(response) if response.error_code == ErrorCode::ConcurrentTransactions.code() => {
                ended(w, symbol, &name, false)?;
            }
            _ => {}
        }
        Ok(())
    },
};

/// Converts a producer to the type that the suites' request builders use.
fn identity<'a>(name: &'a str, producer: &Producer, step: &Step) -> Who<'a> {
    Who { name, id: producer.id, epoch: producer.epoch(step) }
}

pub(crate) const ADD: Kind = Kind {
    name: "add-partitions",
    area: Area::Transactions,
    api: ApiKey::AddPartitionsToTxn,
    // Newer versions are for brokers.
    versions: Some((0, 3)),
    weight: 4,
    fields: &[("by", BY), ("epoch", EPOCH), ("topic", TOPIC), ("partition", PARTITION), ("broker", BROKER)],
    run: |w, step| {
        let (to, _) = w.topic(step.value("topic"))?;
        let (name, producer) = at(w, step)?;
        let partition = [step.number("partition")?];
        let request = identity(&name, &producer, step).add(step.version, &[(&to, &partition)]);
        w.call(step, request).map(drop)
    },
};

pub(crate) const VERIFY: Kind = Kind {
    name: "verify-partitions",
    area: Area::Transactions,
    api: ApiKey::AddPartitionsToTxn,
    // The inter-broker versions.
    versions: Some((4, 5)),
    weight: 1,
    fields: &[
        ("by", BY),
        ("epoch", EPOCH),
        ("topic", TOPIC),
        ("partition", PARTITION),
        ("add", &[("no", 1), ("yes", 1)]),
        ("broker", BROKER),
    ],
    run: |w, step| {
        let (to, _) = w.topic(step.value("topic"))?;
        let (name, producer) = at(w, step)?;
        let partition = [step.number("partition")?];
        let identity = identity(&name, &producer, step);
        let to = [(to.as_str(), &partition[..])];
        let request =
            if step.value("add") == "yes" { identity.add(step.version, &to) } else { identity.verify(&to) };
        w.call(step, request).map(drop)
    },
};

pub(crate) const ADD_OFFSETS: Kind = Kind {
    name: "add-offsets",
    area: Area::Transactions,
    api: ApiKey::AddOffsetsToTxn,
    versions: None,
    weight: 3,
    fields: &[("by", BY), ("epoch", EPOCH), ("group", GROUPS), ("broker", BROKER)],
    run: |w, step| {
        let of = w.resource_name(step.value("group"));
        let (name, producer) = at(w, step)?;
        w.call(step, identity(&name, &producer, step).add_offsets(&of)).map(drop)
    },
};

pub(crate) const COMMIT_OFFSETS: Kind = Kind {
    name: "commit-in-transaction",
    area: Area::Transactions,
    api: ApiKey::TxnOffsetCommit,
    versions: None,
    weight: 4,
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
        let (to, id) = w.topic(step.value("topic"))?;
        let symbol = step.value("by");
        let producer = producer(w, symbol)?;
        let name = w.resource_name(symbol);
        let of = w.resource_name(step.value("group"));
        w.at_group(step, &of)?;
        let mut partition = TxnOffsetCommitRequestPartition::default()
            .with_partition_index(step.number("partition")?)
            .with_committed_offset(step.number("offset")?)
            .with_committed_metadata(Some(text("note")));
        if step.version >= 2 {
            partition.committed_leader_epoch = 0;
        }
        let requested = TxnOffsetCommitRequestTopic::default().with_partitions(vec![partition]);
        let requested =
            if step.version < 6 { requested.with_name(topic(&to)) } else { requested.with_topic_id(id) };
        let mut request = TxnOffsetCommitRequest::default()
            .with_transactional_id(transactional_id(&name))
            .with_group_id(group(&of))
            .with_producer_id(ProducerId(producer.id))
            .with_producer_epoch(producer.epoch(step))
            .with_topics(vec![requested]);
        if step.version >= 3 {
            let (member, generation) = offsets::member(w, step);
            request = request.with_member_id(text(&member)).with_generation_id_or_member_epoch(generation);
        }
        w.call(step, request).map(drop)
    },
};

pub(crate) const END: Kind = Kind {
    name: "end-transaction",
    area: Area::Transactions,
    api: ApiKey::EndTxn,
    versions: None,
    weight: 5,
    fields: &[("by", BY), ("epoch", EPOCH), ("how", &[("commit", 3), ("abort", 2)]), ("broker", BROKER)],
    run: |w, step| {
        let (name, producer) = at(w, step)?;
        let request = identity(&name, &producer, step).end(step.value("how") == "commit");
        if w.call(step, request)?.is_some_and(|response| response.error_code == 0) {
            ended(w, step.value("by"), &name, true)?;
        }
        Ok(())
    },
};

pub(crate) const DESCRIBE: Kind = Kind {
    name: "describe-transaction",
    area: Area::Transactions,
    api: ApiKey::DescribeTransactions,
    versions: None,
    weight: 2,
    fields: &[("by", BY), ("broker", BROKER)],
    run: |w, step| {
        let (name, _) = at(w, step)?;
        w.call_redacted(step, &transactions(&[&name]), |response| {
            for topic in response.transaction_states.iter_mut().flat_map(|state| &mut state.topics) {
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
    weight: 1,
    fields: &[
        ("by", BY),
        ("state", &[("any", 3), ("Ongoing", 2), ("Empty", 1), ("CompleteCommit", 1), ("Nonsense", 1)]),
        ("broker", BROKER),
    ],
    run: |w, step| {
        let (name, _) = at(w, step)?;
        let mut request = ListTransactionsRequest::default();
        request.state_filters.extend(Some(step.value("state")).filter(|symbol| *symbol != "any").map(text));
        let mut response = w.s.call_unrecorded(step.version, &request)?;
        response.transaction_states.retain(|listed| *listed.transactional_id.0 == *name);
        w.note(&response);
        Ok(())
    },
};
