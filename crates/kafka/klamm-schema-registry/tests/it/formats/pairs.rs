//! Compares the compatibility verdicts of all formats with those of Confluent's registry.

use klamm_schema_registry::schema::SchemaType;
use serde::Deserialize;

use super::parse;

#[derive(Debug, Clone, Deserialize)]
pub(super) struct Pair {
    #[serde(rename = "type")]
    pub(super) kind: SchemaType,
    case: String,
    pub(super) old: String,
    pub(super) new: String,
    backward: bool,
    forward: bool,
}

pub(super) fn pairs() -> Vec<Pair> {
    serde_json::from_str(include_str!("../../data/pairs.json")).expect("the file is valid")
}

#[test]
fn every_verdict_agrees_with_confluent() {
    let pairs = pairs();
    assert_eq!(pairs.len(), 262);
    let mut disagreements = Vec::new();
    for pair in pairs {
        let (old, new) = (parse(pair.kind, &pair.old, &[]), parse(pair.kind, &pair.new, &[]));
        for (level, reader, writer, expected) in
            [("backward", &new, &old, pair.backward), ("forward", &old, &new, pair.forward)]
        {
            let found = reader.incompatibilities(writer);
            assert!(found.iter().all(|found| !found.path.is_empty() && !found.message.is_empty()));
            if found.is_empty() != expected {
                disagreements.push(format!("{} {}, {level}: {found:?}", pair.kind, pair.case));
            }
        }
    }
    assert!(disagreements.is_empty(), "{disagreements:#?}");
}
