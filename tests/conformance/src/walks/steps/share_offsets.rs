//! Steps that describe, alter and delete share group offsets.

use klamm_wire::ApiKey;

use super::{Area, BROKER, Kind};
use crate::suites::requests::{alter_share_offsets, delete_share_offsets, share_offsets};

const GROUPS: &[(&str, u64)] = &[("g3", 12), ("g1", 1), ("g4", 2)];
const TOPIC: &[(&str, u64)] = &[("a", 8), ("b", 1), ("none", 1)];

pub(crate) const DESCRIBE: Kind = Kind {
    name: "share-offsets",
    area: Area::Share,
    api: ApiKey::DescribeShareGroupOffsets,
    versions: None,
    weight: 2,
    fields: &[
        ("group", GROUPS),
        ("topic", &[("a", 6), ("b", 1), ("none", 1), ("all", 2)]),
        ("broker", BROKER),
    ],
    run: |w, step| {
        let symbol = step.value("topic");
        let topic = if symbol == "all" { None } else { Some(w.topic(symbol)?.0) };
        let name = w.resource_name(step.value("group"));
        w.at_group(step, &name)?;
        let requested = topic.as_ref().map(|topic| [(topic.as_str(), &[0, 1][..])]);
        w.call(step, share_offsets(&name, requested.as_ref().map(|requested| &requested[..]))).map(drop)
    },
};

pub(crate) const ALTER: Kind = Kind {
    name: "alter-share-offsets",
    area: Area::Share,
    api: ApiKey::AlterShareGroupOffsets,
    versions: None,
    weight: 1,
    fields: &[
        ("group", GROUPS),
        ("topic", TOPIC),
        ("partition", &[("0", 6), ("1", 2), ("9", 1)]),
        ("to", &[("0", 3), ("2", 2), ("100", 1)]),
        ("broker", BROKER),
    ],
    run: |w, step| {
        let (topic, _) = w.topic(step.value("topic"))?;
        let name = w.resource_name(step.value("group"));
        w.at_group(step, &name)?;
        let to = [(step.number("partition")?, step.number("to")?)];
        w.call(step, alter_share_offsets(&name, &[(&topic, &to)])).map(drop)
    },
};

pub(crate) const DELETE: Kind = Kind {
    name: "delete-share-offsets",
    area: Area::Share,
    api: ApiKey::DeleteShareGroupOffsets,
    versions: None,
    weight: 1,
    fields: &[("group", GROUPS), ("topic", TOPIC), ("broker", BROKER)],
    run: |w, step| {
        let (topic, _) = w.topic(step.value("topic"))?;
        let name = w.resource_name(step.value("group"));
        w.at_group(step, &name)?;
        w.call(step, delete_share_offsets(&name, &[&topic])).map(drop)
    },
};
