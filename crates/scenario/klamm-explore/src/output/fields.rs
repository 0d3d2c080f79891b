//! Splits a record into fields: the leaves of its JSON, and the words of its text.
//!
//! A field's name is its path, such as `key`, `value.items[0].sku`, or `value#2` for a word.

use klamm_sorted::SortedMap;
use serde_json::Value as Json;

use crate::service::Record;

/// The characters that separate words, besides whitespace. Times and ids have colons and hyphens.
const SEPARATORS: &str = "|,;=&\"{}";

/// The value of a field.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Value {
    pub(super) text: String,
    /// Whether it is in a JSON string, so that `"1"` differs from `1`.
    is_quoted: bool,
}

/// The fields of a record, by their names.
pub(super) type Fields = SortedMap<String, Value>;

pub(super) fn fields(record: &Record) -> Fields {
    let mut fields = Fields::new();
    if let Some(key) = &record.key {
        add_text(&mut fields, "key", key, false);
    }
    if let Some(value) = &record.value {
        add_text(&mut fields, "value", value, false);
    }
    fields
}

fn add_text(fields: &mut Fields, name: &str, text: &str, is_quoted: bool) {
    if let Ok(json @ (Json::Object(_) | Json::Array(_))) = serde_json::from_str(text) {
        return add_json(fields, name, &json);
    }
    let is_separator = |character: char| character.is_whitespace() || SEPARATORS.contains(character);
    let words: Vec<_> = text.split(is_separator).filter(|word| !word.is_empty()).collect();
    if words.len() < 2 {
        return add_leaf(fields, name.to_owned(), text, is_quoted);
    }
    for (number, word) in (1..).zip(words) {
        add_leaf(fields, format!("{name}#{number}"), word, is_quoted);
    }
}

fn add_json(fields: &mut Fields, name: &str, json: &Json) {
    match json {
        Json::Object(members) if !members.is_empty() => {
            for (member, value) in members {
                add_json(fields, &format!("{name}.{member}"), value);
            }
        }
        Json::Array(elements) if !elements.is_empty() => {
            for (index, element) in elements.iter().enumerate() {
                add_json(fields, &format!("{name}[{index}]"), element);
            }
        }
        Json::String(text) => add_text(fields, name, text, true),
        leaf => add_leaf(fields, name.to_owned(), &leaf.to_string(), false),
    }
}

fn add_leaf(fields: &mut Fields, mut name: String, text: &str, is_quoted: bool) {
    // The member `a.b` has the same path as the member `b` of `a`.
    while fields.contains_key(&name) {
        name.push('+');
    }
    fields.insert(name, Value { text: text.to_owned(), is_quoted });
}

/// Returns whether a record contains the whole value of an input: as its own value, as a JSON
/// string or, if the input is JSON, as a part of its text or among the members of an object.
pub(super) fn contains_input(record: &Record, input: &Record) -> bool {
    let (Some(text), Some(wanted)) = (&record.value, &input.value) else { return false };
    match serde_json::from_str(wanted) {
        Ok(json @ (Json::Object(_) | Json::Array(_))) => {
            let mut members = Fields::new();
            add_json(&mut members, "", &json);
            text.contains(wanted) || has_members(&fields(record), &members)
        }
        _ => text == wanted || text.contains(&Json::from(wanted.as_str()).to_string()),
    }
}

/// Returns whether the fields have all of these members under one common path.
fn has_members(fields: &Fields, members: &Fields) -> bool {
    let Some(first) = members.keys().next() else { return false };
    let mut paths = fields.keys().filter_map(|name| name.strip_suffix(first));
    paths.any(|path| {
        members.iter().all(|(member, value)| fields.get(&format!("{path}{member}")) == Some(value))
    })
}
