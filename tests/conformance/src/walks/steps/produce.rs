//! Produce steps with every codec, from plain, idempotent and transactional producers.

use std::collections::BTreeMap;

use klamm_wire::{ApiKey, BatchBuilder, Compression};

use super::transactions::transactional;
use super::{Area, BROKER, Kind, PARTITION, Step, TOPIC, Walk};
use crate::suites::requests::{BASE_TIMESTAMP, TopicRef, init, transactional_id};

pub(crate) const PRODUCE: Kind = Kind {
    name: "produce",
    area: Area::Records,
    api: ApiKey::Produce,
    versions: None,
    weight: 12,
    fields: &[
        ("topic", TOPIC),
        ("partition", PARTITION),
        ("by", &[("nobody", 6), ("i1", 4), ("i2", 2), ("t1", 4), ("t2", 2)]),
        ("epoch", &[("right", 20), ("older", 1), ("newer", 1)]),
        ("sequence", &[("next", 16), ("again", 3), ("ahead", 1), ("0", 1)]),
        ("records", &[("1", 3), ("2", 3), ("5", 1)]),
        ("codec", &[("none", 2), ("gzip", 1), ("snappy", 1), ("lz4", 1), ("zstd", 1)]),
        ("keys", &[("some", 15), ("none", 1)]),
        ("acks", &[("-1", 8), ("1", 2), ("0", 1), ("2", 1)]),
        ("broker", BROKER),
    ],
    run: produce,
};

/// An idempotent producer: its id, epoch and per-partition sequences.
#[derive(Debug, Clone, Default)]
pub(crate) struct Producer {
    pub(crate) id: i64,
    pub(crate) epoch: i16,
    /// The base sequence of the last batch, and the next sequence.
    sent: BTreeMap<(String, i32), (i32, i32)>,
}

impl Producer {
    pub(crate) const fn new(id: i64, epoch: i16) -> Self {
        Self { id, epoch, sent: BTreeMap::new() }
    }

    /// Returns the epoch that a step selects, which is at least 0.
    pub(crate) fn epoch(&self, step: &Step) -> i16 {
        match step.value("epoch") {
            "older" => (self.epoch - 1).max(0),
            "newer" => self.epoch + 1,
            _ => self.epoch,
        }
    }
}

/// Returns a producer by its symbolic name, and initializes it on first use.
pub(super) fn producer(w: &mut Walk, symbol: &'static str) -> anyhow::Result<Producer> {
    if let Some(known) = w.producers.get(symbol) {
        return Ok(known.clone());
    }
    let before = w.s.current_broker();
    let name = w.resource_name(symbol);
    w.at_coordinator(true, &name)?;
    let request = if transactional(symbol) { init(&name) } else { init(&name).with_transactional_id(None) };
    let response = w.s.call_unrecorded(5, &request)?;
    anyhow::ensure!(response.error_code == 0, "InitProducerId failed for {symbol}: {response:?}");
    w.s.on(before);
    let new = Producer::new(response.producer_id.0, response.producer_epoch);
    w.producers.insert(symbol, new.clone());
    Ok(new)
}

fn produce(w: &mut Walk, step: &Step) -> anyhow::Result<()> {
    let target = w.use_leader(step)?;
    let by = step.value("by");
    let count: i32 = step.number("records")?;
    let codec = Compression::from_name(step.value("codec")).unwrap_or_default();
    let mut builder = BatchBuilder::new().compression(codec, None);
    let key = (target.name.clone(), target.partition);
    let mut sent = None;
    if by != "nobody" {
        let producer = producer(w, by)?;
        let epoch = producer.epoch(step);
        let (last, next) = producer.sent.get(&key).copied().unwrap_or_default();
        let sequence = match step.value("sequence") {
            "again" => last,
            "ahead" => next + 3,
            "0" => 0,
            _ if epoch == producer.epoch => next,
            _ => 0,
        };
        builder = builder.producer(producer.id, epoch, sequence);
        if transactional(by) {
            builder = builder.transactional();
        }
        sent = Some((epoch, sequence));
    }
    let keyed = (step.value("keys") == "some").then_some(&b"k"[..]);
    for (index, timestamp) in (0..count).zip((BASE_TIMESTAMP..).step_by(1000)) {
        builder.push(timestamp, keyed, Some(format!("v{index}").as_bytes()), &[]);
    }
    let acks = step.number("acks")?;
    let records = Some(builder.build()?.to_bytes());
    let request = TopicRef(&target.name, target.id).produce(step.version, acks, target.partition, records);
    let request = if transactional(by) {
        request.with_transactional_id(Some(transactional_id(&w.resource_name(by))))
    } else {
        request
    };
    let accepted = if acks == 0 {
        w.s.send_one_way(step.version, &request)?;
        let open = w.s.is_open()?;
        w.note(&if open { "no response" } else { "no response, and the connection is closed" });
        open
    } else {
        w.call(step, request)?.is_some_and(|response| {
            let mut partitions = response.responses.iter().flat_map(|topic| &topic.partition_responses);
            partitions.all(|partition| partition.error_code == 0)
        })
    };
    if let (Some((epoch, sequence)), true) = (sent, accepted)
        && let Some(producer) = w.producers.get_mut(by)
    {
        if epoch != producer.epoch {
            producer.sent.clear();
            producer.epoch = epoch;
        }
        let previous_next = producer.sent.get(&key).map_or(0, |(_, next)| *next);
        producer.sent.insert(key, (sequence, previous_next.max(sequence + count)));
    }
    Ok(())
}
