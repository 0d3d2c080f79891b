//! Steps that commit, fetch and delete group offsets.

use klamm_wire::ApiKey;

use super::{Area, BROKER, Kind, Step, TOPIC, Walk};
use crate::session::text;
use crate::suites::requests::{commit, committed, delete_offsets};

const GROUPS: &[(&str, u64)] = &[("g1", 6), ("g2", 5), ("g3", 1), ("g4", 2)];
const PARTITION: &[(&str, u64)] = &[("0", 6), ("1", 4), ("9", 1), ("-1", 1)];
/// Classic group members, consumer group members and non-members.
const MEMBER: &[(&str, u64)] = &[("none", 5), ("m1", 4), ("m2", 2), ("n1", 4), ("n2", 2), ("nobody", 1)];

pub(crate) const COMMIT: Kind = Kind {
    name: "commit",
    area: Area::Consumer,
    api: ApiKey::OffsetCommit,
    versions: None,
    weight: 4,
    fields: &[
        ("group", GROUPS),
        ("topic", TOPIC),
        ("partition", PARTITION),
        ("offset", &[("5", 4), ("7", 4), ("0", 1), ("-1", 1)]),
        ("member", MEMBER),
        ("generation", &[("right", 12), ("older", 1), ("newer", 1), ("-1", 1)]),
        ("broker", BROKER),
    ],
    run: |w, step| {
        let (to, id) = w.topic(step.value("topic"))?;
        let name = w.resource_name(step.value("group"));
        w.at_group(step, &name)?;
        let (member, generation) = member(w, step);
        let mut request = commit(step.version, &name, &to, step.number("partition")?, step.number("offset")?)
            .with_member_id(text(&member))
            .with_generation_id_or_member_epoch(generation);
        if step.version >= 10 {
            request.topics.iter_mut().for_each(|topic| topic.topic_id = id);
        }
        w.call(step, request).map(drop)
    },
};

pub(crate) const FETCH: Kind = Kind {
    name: "committed",
    area: Area::Consumer,
    api: ApiKey::OffsetFetch,
    versions: None,
    weight: 4,
    fields: &[
        ("group", GROUPS),
        ("topic", &[("a", 8), ("b", 2), ("none", 1), ("all", 4)]),
        ("stable", &[("no", 3), ("yes", 1)]),
        ("member", MEMBER),
        ("generation", &[("right", 12), ("older", 1), ("newer", 1), ("-1", 1)]),
        ("broker", BROKER),
    ],
    run: |w, step| {
        let symbol = step.value("topic");
        // Version 1 cannot fetch all topics.
        let symbol = if symbol == "all" && step.version < 2 { "a" } else { symbol };
        let topic = if symbol == "all" { None } else { Some(w.topic(symbol)?) };
        let name = w.resource_name(step.value("group"));
        w.at_group(step, &name)?;
        let (member, generation) = member(w, step);
        let requested = topic.as_ref().map(|(name, _)| [(name.as_str(), &[0, 1][..])]);
        let mut request = committed(step.version, &name, requested.as_ref().map(|requested| &requested[..]));
        if step.version >= 7 {
            request.require_stable = step.value("stable") == "yes";
        }
        for group in &mut request.groups {
            if step.version >= 9 && !member.is_empty() {
                group.member_id = Some(text(&member));
                group.member_epoch = generation;
            }
            if let Some((_, id)) = &topic
                && step.version >= 10
            {
                group.topics.iter_mut().flatten().for_each(|topic| topic.topic_id = *id);
            }
        }
        w.call(step, request).map(drop)
    },
};

pub(crate) const DELETE: Kind = Kind {
    name: "delete-offsets",
    area: Area::Consumer,
    api: ApiKey::OffsetDelete,
    versions: None,
    weight: 1,
    fields: &[("group", GROUPS), ("topic", TOPIC), ("partition", PARTITION), ("broker", BROKER)],
    run: |w, step| {
        let (from, _) = w.topic(step.value("topic"))?;
        let name = w.resource_name(step.value("group"));
        w.at_group(step, &name)?;
        w.call(step, delete_offsets(&name, &from, &[step.number("partition")?])).map(drop)
    },
};

/// Returns the id and the generation or epoch of a step's member.
pub(super) fn member(w: &Walk, step: &Step) -> (String, i32) {
    let (group, symbol) = (step.value("group"), step.value("member"));
    let (id, right) = match symbol {
        "none" => (String::new(), -1),
        _ if symbol.starts_with('n') && symbol != "nobody" => w.consumers.id_and_epoch(group, symbol),
        _ => {
            let member = w.classic.member(group, symbol);
            (member.id.clone(), member.generation)
        }
    };
    let generation = match step.value("generation") {
        "older" => right - 1,
        "newer" => right + 1,
        "-1" => -1,
        _ => right,
    };
    (id, generation)
}
