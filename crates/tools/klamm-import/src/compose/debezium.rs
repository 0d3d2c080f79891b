//! The variables that Debezium's Kafka image reads in addition to `KAFKA_*`.

use crate::compose::StringMap;

/// Adds the `KAFKA_*` variables that the image's start script derives.
pub(crate) fn complete(variables: &mut StringMap) {
    let value = |names: &[&str]| {
        names.iter().find_map(|name| variables.get(*name).filter(|value| !value.is_empty()).cloned())
    };
    let roles = match value(&["NODE_ROLE"]).as_deref() {
        None | Some("combined") => value(&["CLUSTER_ID"]).map(|_| "broker,controller".to_owned()),
        Some(role) => Some(role.to_owned()),
    };
    let derived = [
        ("KAFKA_NODE_ID", value(&["NODE_ID", "BROKER_ID"])),
        ("KAFKA_PROCESS_ROLES", roles),
        ("KAFKA_PORT", value(&["PORT"])),
        ("KAFKA_ADVERTISED_HOST_NAME", value(&["ADVERTISED_HOST_NAME"])),
        ("KAFKA_ADVERTISED_PORT", value(&["ADVERTISED_PORT"])),
    ];
    for (name, value) in derived {
        if let Some(value) = value {
            variables.entry(name.to_owned()).or_insert(value);
        }
    }
}
