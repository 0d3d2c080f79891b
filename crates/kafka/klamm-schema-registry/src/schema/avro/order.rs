//! Serializes decoded data with each record's fields in the schema's order. A [`Value`] sorts them.

use serde::{Serialize, Serializer};
use serde_json::Value;

use super::types::{Body, Definitions, Type, is_optional};

/// A value and its type. A part that does not match its type is serialized unchanged.
pub(super) struct Ordered<'a> {
    pub(super) definitions: &'a Definitions,
    pub(super) ty: &'a Type,
    pub(super) value: &'a Value,
}

impl Serialize for Ordered<'_> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let Self { definitions, ty, value } = *self;
        let ordered = |ty, value| Ordered { definitions, ty, value };
        match (ty, value) {
            (Type::Array(items, _), Value::Array(elements)) => {
                return serializer.collect_seq(elements.iter().map(|element| ordered(items, element)));
            }
            (Type::Map(values, _), Value::Object(entries)) => {
                return serializer
                    .collect_map(entries.iter().map(|(key, entry)| (key, ordered(values, entry))));
            }
            (Type::Union(branches), _) if is_optional(branches) => {
                if let Some(branch) = branches.values().find(|branch| !branch.is_null()) {
                    return ordered(branch, value).serialize(serializer);
                }
            }
            (Type::Union(branches), Value::Object(wrapper))
                if wrapper.keys().all(|name| branches.contains_key(name)) =>
            {
                let entries = wrapper.iter().map(|(name, inner)| (name, ordered(&branches[name], inner)));
                return serializer.collect_map(entries);
            }
            (Type::Named(name), Value::Object(record)) => {
                if let Body::Record { fields, .. } = &definitions[name].body
                    && record.keys().all(|name| fields.contains_key(name))
                {
                    let present =
                        fields.iter().filter_map(|(name, field)| Some((name, field, record.get(name)?)));
                    return serializer
                        .collect_map(present.map(|(name, field, inner)| (name, ordered(&field.ty, inner))));
                }
            }
            _ => {}
        }
        value.serialize(serializer)
    }
}
