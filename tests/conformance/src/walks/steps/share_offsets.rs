//! Steps that describe, alter and delete share group offsets.

use klamm_wire::ApiKey;

use super::{Area, BROKER, Kind};
use crate::subjects::requests::{alter_share_offsets, delete_share_offsets, share_offsets};

const GROUPS: &[(&str, u64)] = &[("g3", 12), ("g1", 1), ("g4", 2)];
const TOPIC: &[(&str, u64)] = &[("a", 8), ("b", 1), ("none", 1)];

pub(crate) const DESCRIBE: Kind = Kind {
    name: "share-offsets",
    area: Area::Share,
    api: ApiKey::DescribeShareGroupOffsets,
    versions: None,
    often: 2,
    fields: &[
        ("group", GROUPS),
        ("topic", &[("a", 6), ("b", 1), ("none", 1), ("all", 2)]),
        ("broker", BROKER),
    ],
    run: |w, step| {
        let word = step.word("topic");
        let topic = if word == "all" { None } else { Some(w.topic(word)?.0) };
        let name = w.called(step.word("group"));
        w.at_group(step, &name)?;
        let asked = topic.as_ref().map(|topic| [(topic.as_str(), &[0, 1][..])]);
        w.ask(step, share_offsets(&name, asked.as_ref().map(|asked| &asked[..]))).map(drop)
    },
};

pub(crate) const ALTER: Kind = Kind {
    name: "alter-share-offsets",
    area: Area::Share,
    api: ApiKey::AlterShareGroupOffsets,
    versions: None,
    often: 1,
    fields: &[
        ("group", GROUPS),
        ("topic", TOPIC),
        ("partition", &[("0", 6), ("1", 2), ("9", 1)]),
        ("to", &[("0", 3), ("2", 2), ("100", 1)]),
        ("broker", BROKER),
    ],
    run: |w, step| {
        let (topic, _) = w.topic(step.word("topic"))?;
        let name = w.called(step.word("group"));
        w.at_group(step, &name)?;
        let to = [(step.number("partition")?, step.number("to")?)];
        w.ask(step, alter_share_offsets(&name, &[(&topic, &to)])).map(drop)
    },
};

pub(crate) const DELETE: Kind = Kind {
    name: "delete-share-offsets",
    area: Area::Share,
    api: ApiKey::DeleteShareGroupOffsets,
    versions: None,
    often: 1,
    fields: &[("group", GROUPS), ("topic", TOPIC), ("broker", BROKER)],
    run: |w, step| {
        let (topic, _) = w.topic(step.word("topic"))?;
        let name = w.called(step.word("group"));
        w.at_group(step, &name)?;
        w.ask(step, delete_share_offsets(&name, &[&topic])).map(drop)
    },
};
