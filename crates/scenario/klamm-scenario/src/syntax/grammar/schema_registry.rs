//! The keyword that injects a fault into the Schema Registry.

use super::faults::{AS, MAY_NOT_FIRE};
use super::{DEFAULTS, Keyword, Kind, prop};

pub(super) const KEYWORDS: &[Keyword] = &[Keyword {
    name: "schema-registry-fault",
    props: &[
        prop("method", Kind::Text, "match requests with this HTTP method, such as POST"),
        prop("path", Kind::Text, "match requests whose path starts with this prefix, such as /schemas/ids/"),
        prop("user", Kind::Text, "match requests with this user name in their Basic credentials"),
        prop("nth", Kind::Count, "affect only the nth matching request, counting from 1"),
        prop("skip", Kind::Count, "skip this many matching requests first"),
        prop("first", Kind::Count, "affect only this many matching requests (default: all)"),
        prop("down", Kind::Flag, "close the connection without handling the request"),
        prop("delay", Kind::Time, "delay the request by this duration"),
        prop("status", Kind::Count, "respond with this HTTP status, such as 429 or 503"),
        AS,
        MAY_NOT_FIRE,
    ],
    doc: "Applies one action (`down`, `delay` or `status`) to matching requests to the Schema Registry, \
         until the fault is healed or has reached its count. Requires a running cluster with a registry \
         (`klamm serve --schema-registry 0`), because the clients in a scenario file do not use one.",
    example: "schema-registry-fault status=503 path=\"/schemas/ids/\" first=2",
    ..DEFAULTS
}];
