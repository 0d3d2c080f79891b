//! Topic and group config steps.

use klamm_wire::ApiKey;
use klamm_wire::messages::AlterConfigsRequest;
use klamm_wire::messages::alter_configs_request::{AlterConfigsResource, AlterableConfig};

use super::{Area, Kind, Step, Walk};
use crate::session::text;
use crate::suites::requests::{DELETE, GROUP, SET, TOPIC, change, configs};

/// The resources to configure (no other step uses group `g9`), followed by valid and invalid keys
/// and values.
const OF: &[(&str, u64)] = &[("a", 3), ("b", 2), ("c", 2), ("d", 2), ("none", 1), ("g9", 3)];
const KEYS: &[(&str, u64)] = &[
    ("retention.ms", 3),
    ("cleanup.policy", 3),
    ("max.message.bytes", 1),
    ("segment.bytes", 1),
    ("min.insync.replicas", 1),
    ("no.such.key", 1),
    ("consumer.session.timeout.ms", 2),
    ("share.record.lock.duration.ms", 1),
];
const VALUES: &[(&str, u64)] =
    &[("60000", 4), ("delete", 2), ("compact", 2), ("compact,delete", 1), ("-1", 1), ("x", 1), ("null", 1)];

pub(crate) const DESCRIBE: Kind = Kind {
    name: "describe-configs",
    area: Area::Topics,
    api: ApiKey::DescribeConfigs,
    versions: None,
    weight: 2,
    fields: &[("of", OF), ("key", KEYS), ("synonyms", &[("no", 2), ("yes", 1)])],
    run: |w, step| {
        let (kind, name) = resource(w, step)?;
        let request = configs(kind, &name, Some(&[step.value("key")]));
        w.call(step, request.with_include_synonyms(step.value("synonyms") == "yes")).map(drop)
    },
};

pub(crate) const ALTER: Kind = Kind {
    name: "alter-configs",
    area: Area::Topics,
    api: ApiKey::IncrementalAlterConfigs,
    versions: None,
    weight: 3,
    fields: &[
        ("of", OF),
        ("key", KEYS),
        ("value", VALUES),
        ("operation", &[("set", 5), ("delete", 2), ("append", 2), ("subtract", 2)]),
        ("validate", &[("no", 5), ("yes", 1)]),
    ],
    run: |w, step| {
        let (kind, name) = resource(w, step)?;
        let operation = match step.value("operation") {
            "delete" => DELETE,
            "append" => 2,
            "subtract" => 3,
            _ => SET,
        };
        let value = value(step).filter(|_| operation != DELETE);
        let request = change(kind, &name, &[(operation, step.value("key"), value)]);
        w.call(step, request.with_validate_only(step.value("validate") == "yes"))?;
        w.wait_for_metadata()
    },
};

pub(crate) const REPLACE: Kind = Kind {
    name: "replace-configs",
    area: Area::Topics,
    api: ApiKey::AlterConfigs,
    versions: None,
    weight: 1,
    fields: &[("of", OF), ("key", KEYS), ("value", VALUES)],
    run: |w, step| {
        let (kind, name) = resource(w, step)?;
        let config =
            AlterableConfig::default().with_name(text(step.value("key"))).with_value(value(step).map(text));
        let resource = AlterConfigsResource::default()
            .with_resource_type(kind)
            .with_resource_name(text(&name))
            .with_configs(vec![config]);
        w.call(step, AlterConfigsRequest::default().with_resources(vec![resource]))?;
        w.wait_for_metadata()
    },
};

fn value(step: &Step) -> Option<&'static str> {
    Some(step.value("value")).filter(|value| *value != "null")
}

/// Returns the type and name of the resource that a step configures.
fn resource(w: &mut Walk, step: &Step) -> anyhow::Result<(i8, String)> {
    let symbol = step.value("of");
    let resource =
        if symbol.starts_with('g') { (GROUP, w.resource_name(symbol)) } else { (TOPIC, w.topic(symbol)?.0) };
    w.s.on(1);
    Ok(resource)
}
