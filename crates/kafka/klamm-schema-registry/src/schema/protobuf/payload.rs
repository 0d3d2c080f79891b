//! Converts Protobuf payloads to and from JSON, by Protobuf's JSON mapping.
//!
//! A payload starts with the position of its message in the file: the number of indexes and then
//! the indexes, as zigzag varints. A single zero stands for the first message.

use klamm_sorted::SortedMap;
use prost::Message as _;
use prost_reflect::{DescriptorPool, DynamicMessage, Kind, MessageDescriptor, SerializeOptions};
use serde_json::Value;

use super::file::{File, Message};
use super::wire_check;
use crate::schema::data::{Budget, Input, Mismatch, quote, write_zigzag};
use crate::schema::document::{Json, nearest};
use crate::schema::limits::MAX_PAYLOAD_BYTES;

pub(super) fn decode(file: &File, pool: &DescriptorPool, payload: &[u8]) -> Result<Value, Mismatch> {
    let mut input = Input(payload);
    let indexed = read_indexes(file, &mut input).and_then(|message| decode_message(message, pool, input.0));
    // KafkaJS's library writes no indexes. A message cannot start with a byte below 8.
    if indexed.is_err() && payload.first().is_none_or(|first| *first >= 8) {
        return decode_message(first_message(file)?, pool, payload);
    }
    indexed
}

fn read_indexes<'a>(file: &'a File, input: &mut Input<'_>) -> Result<&'a Message, Mismatch> {
    let count = input.zigzag()?;
    if count < 0 {
        return Err(Mismatch::new(format!("the number of message indexes is {count}")));
    }
    let (mut message, mut scope) = (first_message(file)?, &file.scope);
    for _ in 0..count {
        let index = input.zigzag()?;
        let found = usize::try_from(index).ok().and_then(|index| scope.messages.get(index));
        message = found
            .ok_or_else(|| Mismatch::new(format!("the schema has no message with the index {index}")))?;
        scope = &message.scope;
    }
    Ok(message)
}

fn first_message(file: &File) -> Result<&Message, Mismatch> {
    file.scope.messages.first().ok_or_else(|| Mismatch::new("the schema has no message"))
}

fn descriptor(message: &Message, pool: &DescriptorPool) -> Result<MessageDescriptor, Mismatch> {
    let name = &message.full_name;
    pool.get_message_by_name(name)
        .ok_or_else(|| Mismatch::new(format!("{name} cannot be the message of a record")))
}

fn decode_message(message: &Message, pool: &DescriptorPool, bytes: &[u8]) -> Result<Value, Mismatch> {
    let descriptor = descriptor(message, pool)?;
    wire_check::check(&descriptor, bytes)?;
    let message =
        DynamicMessage::decode(descriptor, bytes).map_err(|error| Mismatch::new(error.to_string()))?;
    let options = SerializeOptions::new().use_proto_field_name(true);
    let mut value = message
        .serialize_with_options(serde_json::value::Serializer, &options)
        .map_err(|error| Mismatch::new(error.to_string()))?;
    shorten_floats(&mut value, &message);
    Ok(value)
}

/// Replaces each `float`, which `serde_json` widens to 0.10000000149011612, with 0.1.
fn shorten_floats(json: &mut Value, message: &DynamicMessage) {
    fn shorten(json: &mut Value, value: &prost_reflect::Value) {
        match (json, value) {
            (json, prost_reflect::Value::F32(float)) if float.is_finite() => {
                *json = float.to_string().parse::<f64>().ok().into()
            }
            (json, prost_reflect::Value::Message(message)) => shorten_floats(json, message),
            (Value::Array(elements), prost_reflect::Value::List(values)) => {
                elements.iter_mut().zip(values).for_each(|(json, value)| shorten(json, value));
            }
            (Value::Object(entries), prost_reflect::Value::Map(values)) => {
                for (key, value) in values.iter().collect::<SortedMap<_, _>>() {
                    let key = key
                        .as_str()
                        .map_or_else(|| prost_reflect::Value::from(key.clone()).to_string(), str::to_owned);
                    entries.get_mut(&key).into_iter().for_each(|json| shorten(json, value));
                }
            }
            _ => {}
        }
    }
    for (field, value) in message.fields() {
        if let Some(json) = json.get_mut(field.name()) {
            shorten(json, value);
        }
    }
}

pub(super) fn encode(
    file: &File,
    pool: &DescriptorPool,
    json: &Json,
    name: Option<&str>,
) -> Result<Vec<u8>, Mismatch> {
    let (indexes, message) = match name {
        Some(name) => find(file, name)?,
        None => (vec![0], first_message(file)?),
    };
    let descriptor = descriptor(message, pool)?;
    let value = &json.to_value(nearest);
    Budget::default().add_json(value, 0)?;
    let message = DynamicMessage::deserialize(descriptor.clone(), value)
        .map_err(|error| locate(&descriptor, value, &error))?;
    // An integer field accepts a rounded double, but checks the digits of a string.
    let quoted = json.to_value(quote_if_rounded);
    if quoted != *value {
        DynamicMessage::deserialize(descriptor.clone(), &quoted)
            .map_err(|error| locate(&descriptor, &quoted, &error))?;
    }
    let body = message.encode_to_vec();
    if body.len() > MAX_PAYLOAD_BYTES {
        return Err(Mismatch::limit(format!("the encoded data has more than {MAX_PAYLOAD_BYTES} bytes")));
    }
    wire_check::check(&descriptor, &body)?;
    let mut out = Vec::new();
    if indexes != [0] {
        write_zigzag(&mut out, indexes.len() as i64);
    }
    indexes.into_iter().for_each(|index| write_zigzag(&mut out, index));
    out.extend(body);
    Ok(out)
}

/// Converts a number to a string if it becomes a double that is too large to be an exact integer.
fn quote_if_rounded(number: &str) -> Value {
    match nearest(number) {
        value if value.is_f64() && value.as_f64().is_some_and(|double| double.abs() >= 2_f64.powi(53)) => {
            number.into()
        }
        value => value,
    }
}

/// Returns the message with this full name, or this name within the package, and its indexes.
fn find<'a>(file: &'a File, name: &str) -> Result<(Vec<i64>, &'a Message), Mismatch> {
    let search = |name: &str| {
        let (mut indexes, mut found, mut scope) = (Vec::new(), None, &file.scope);
        for part in name.split('.') {
            let (message, index) =
                scope.messages.iter().zip(0..).find(|(message, _)| message.name == part)?;
            indexes.push(index);
            (found, scope) = (Some(message), &message.scope);
        }
        Some((indexes, found?))
    };
    let in_package =
        name.trim_start_matches('.').strip_prefix(&file.package).map(|name| name.trim_start_matches('.'));
    search(name).or_else(|| search(in_package?)).ok_or_else(|| {
        let names: Vec<_> = file.scope.messages.iter().map(|message| &*message.name).collect();
        Mismatch::new(format!("the schema has no message {}; it has {}", quote(name), names.join(", ")))
    })
}

/// Adds the path to an error of `prost-reflect`, by converting the fields one at a time.
fn locate(descriptor: &MessageDescriptor, value: &Value, error: &serde_json::Error) -> Mismatch {
    let fields = value.as_object().filter(|_| descriptor.package_name() != "google.protobuf");
    for (name, value) in fields.into_iter().flatten() {
        let Some(field) =
            descriptor.get_field_by_json_name(name).or_else(|| descriptor.get_field_by_name(name))
        else {
            continue;
        };
        let attempt = |value: Value| {
            DynamicMessage::deserialize(descriptor.clone(), Value::from_iter([(name, value)])).err()
        };
        let Some(error) = attempt(value.clone()) else { continue };
        let within = |value: &Value, error: &serde_json::Error| match field.kind() {
            Kind::Message(message) if !field.is_map() => locate(&message, value, error),
            _ => Mismatch::new(error.to_string()),
        };
        let mut elements = value.as_array().filter(|_| field.is_list()).into_iter().flatten().enumerate();
        let in_element = elements.find_map(|(index, element)| {
            attempt(Value::Array(vec![element.clone()]))
                .map(|error| within(element, &error).in_element(index))
        });
        return in_element.unwrap_or_else(|| within(value, &error)).in_field(name);
    }
    Mismatch::new(error.to_string())
}
