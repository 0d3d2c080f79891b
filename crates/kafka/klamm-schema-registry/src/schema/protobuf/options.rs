//! Converts options between their source form and their binary form in a descriptor.

use std::fmt::Write as _;

use klamm_sorted::DynSort as _;
use prost::Message as _;
use prost_reflect::prost_types::FileDescriptorProto;
use prost_reflect::prost_types::uninterpreted_option::NamePart;
use prost_reflect::{DescriptorPool, DynamicMessage, Kind, MessageDescriptor, ReflectMessage as _, Value};

use super::file::{ProtoOption, candidates};
use super::source::{simplify, tokens};
use super::wire_check;
use crate::schema::DataError;
use crate::schema::data::write_varint;

/// The number of `uninterpreted_option` in every message of options.
const UNINTERPRETED: u32 = 999;

/// Returns the option's name as source, such as `(my.option).field`.
pub(super) fn name(option: &ProtoOption) -> String {
    let part = |part: &NamePart| {
        if part.is_extension { format!("({})", part.name_part) } else { part.name_part.clone() }
    };
    option.name.iter().map(part).collect::<Vec<_>>().join(".")
}

/// Returns the option's value as source.
pub(super) fn value(option: &ProtoOption) -> String {
    (option.identifier_value.clone())
        .or_else(|| option.positive_int_value.map(|value| value.to_string()))
        .or_else(|| option.negative_int_value.map(|value| value.to_string()))
        .or_else(|| option.double_value.map(float_literal))
        .or_else(|| option.string_value.as_deref().map(string_literal))
        .unwrap_or_else(|| aggregate_literal(option.aggregate_value()))
}

/// Returns the value of the standard boolean option `name`, if it is set.
pub(super) fn flag(options: &[ProtoOption], name: &str) -> Option<bool> {
    options.iter().find(|option| self::name(option) == name)?.identifier_value().parse().ok()
}

pub(super) fn float_literal(value: f64) -> String {
    match value {
        // `protox` accepts `-inf` only as a default.
        f64::NEG_INFINITY => "-1e999".to_owned(),
        _ => format!("{value:?}").to_ascii_lowercase(),
    }
}

pub(super) fn string_literal(bytes: &[u8]) -> String {
    let mut literal = String::from('"');
    for chunk in bytes.utf8_chunks() {
        for c in chunk.valid().chars() {
            match c {
                '"' | '\\' | '\n' | '\r' | '\t' => literal.extend(c.escape_default()),
                _ if c.is_ascii_control() => _ = write!(literal, "\\{:03o}", u32::from(c)),
                _ => literal.push(c),
            }
        }
        chunk.invalid().iter().for_each(|byte| _ = write!(literal, "\\{byte:03o}"));
    }
    literal + "\""
}

/// Adds braces to an aggregate value, and removes the spaces in front of its separators.
fn aggregate_literal(aggregate: &str) -> String {
    let (mut literal, mut rest) = (String::from("{ "), aggregate);
    for token in tokens(aggregate) {
        let (gap, after) = rest.split_once(token).unwrap_or_default();
        if !gap.is_empty() && !matches!(token, ":" | "," | ";") {
            literal.push(' ');
        }
        literal.push_str(token);
        rest = after;
    }
    if aggregate.is_empty() { "{}".to_owned() } else { literal + " }" }
}

/// Encodes options as the message `google.protobuf.{kind}Options`.
///
/// `custom` returns the pool that defines the custom options. An option without a definition, or
/// with an invalid value, is encoded as an uninterpreted option.
pub(super) fn encode(
    options: &[ProtoOption],
    kind: &str,
    scope: &str,
    custom: &dyn Fn() -> Option<DescriptorPool>,
) -> Vec<u8> {
    let is_custom = options.iter().flat_map(|option| &option.name).any(|part| part.is_extension);
    let pool = is_custom.then(custom).flatten().unwrap_or_else(DescriptorPool::global);
    let descriptor = pool.get_message_by_name(&format!("google.protobuf.{kind}Options"));
    let mut out = Vec::new();
    for option in options {
        match descriptor.clone().and_then(|descriptor| interpret(option, descriptor, scope)) {
            Some(message) => out.extend(message.encode_to_vec()),
            None => {
                write_varint(&mut out, u64::from(UNINTERPRETED) << 3 | 2);
                out.extend(option.encode_length_delimited_to_vec());
            }
        }
    }
    out
}

/// Returns a message in which only `option` is set.
fn interpret(option: &ProtoOption, descriptor: MessageDescriptor, scope: &str) -> Option<DynamicMessage> {
    let pool = descriptor.parent_pool();
    let mut text = value(option);
    for (index, NamePart { name_part, is_extension }) in option.name.iter().enumerate().rev() {
        let field = match is_extension {
            true => format!(
                "[{}]",
                candidates(scope, name_part).find(|name| pool.get_extension_by_name(name).is_some())?
            ),
            false => name_part.clone(),
        };
        text = if index == 0 { format!("{field}: {text}") } else { format!("{{ {field}: {text} }}") };
    }
    DynamicMessage::parse_text_format(descriptor, &simplify(&text)).ok()
}

/// Decodes a descriptor and turns the options that `pool` defines into uninterpreted options.
/// Also returns whether there were other options, which are dropped.
pub(super) fn decode_descriptor(
    bytes: &[u8],
    pool: &DescriptorPool,
) -> Result<(FileDescriptorProto, bool), String> {
    let invalid = |error| format!("it is not a valid FileDescriptorProto: {error}");
    let descriptor = pool.get_message_by_name("google.protobuf.FileDescriptorProto");
    let descriptor = descriptor.expect("every pool extends the global pool");
    wire_check::check_descriptor(&descriptor, bytes)
        .map_err(|error| format!("it is not a valid FileDescriptorProto: {}", DataError::from(error)))?;
    let mut file = DynamicMessage::decode(descriptor, bytes).map_err(invalid)?;
    let mut has_unknown = false;
    uninterpret_all(&mut file, &mut has_unknown).map_err(invalid)?;
    Ok((file.transcode_to().map_err(invalid)?, has_unknown))
}

fn uninterpret_all(message: &mut DynamicMessage, has_unknown: &mut bool) -> Result<(), prost::DecodeError> {
    for (field, value) in message.fields_mut() {
        match value {
            Value::Message(options) if field.name() == "options" => {
                *has_unknown |= options.unknown_fields().next().is_some();
                *options = uninterpret(options)?;
            }
            Value::List(list) => {
                let mut messages = list.iter_mut().filter_map(Value::as_message_mut);
                messages.try_for_each(|message| uninterpret_all(message, has_unknown))?;
            }
            _ => {}
        }
    }
    Ok(())
}

fn uninterpret(options: &DynamicMessage) -> Result<DynamicMessage, prost::DecodeError> {
    let mut out = Vec::new();
    for (name, kind, value) in entries(options) {
        let option = match value {
            Value::Message(option) if name.name_part == "uninterpreted_option" => option.transcode_to()?,
            // `value` prints an identifier as it is, so it can hold any literal.
            _ => ProtoOption {
                name: vec![name],
                identifier_value: Some(literal(&kind, value)),
                ..ProtoOption::default()
            },
        };
        write_varint(&mut out, u64::from(UNINTERPRETED) << 3 | 2);
        out.extend(option.encode_length_delimited_to_vec());
    }
    DynamicMessage::decode(options.descriptor(), &out[..])
}

/// Returns the fields and extensions that are set, with one entry for each element of a list.
fn entries(message: &DynamicMessage) -> impl Iterator<Item = (NamePart, Kind, &Value)> {
    let part = |name: &str, is_extension| NamePart { name_part: name.to_owned(), is_extension };
    let fields = message.fields().map(move |(field, value)| (part(field.name(), false), field.kind(), value));
    let extensions =
        message.extensions().map(move |(field, value)| (part(field.full_name(), true), field.kind(), value));
    fields.chain(extensions).flat_map(|(name, kind, value)| {
        let values = value.as_list().unwrap_or_else(|| std::slice::from_ref(value));
        values.iter().map(move |value| (name.clone(), kind.clone(), value))
    })
}

/// Returns a value in Protobuf's text format.
fn literal(kind: &Kind, value: &Value) -> String {
    match value {
        Value::F32(value) => float_literal(value.to_string().parse().unwrap_or(f64::NAN)),
        Value::F64(value) => float_literal(*value),
        Value::String(text) => string_literal(text.as_bytes()),
        Value::Bytes(bytes) => string_literal(bytes),
        Value::EnumNumber(number) => {
            let constant = kind.as_enum().and_then(|enumeration| enumeration.get_value(*number));
            constant.map_or_else(|| number.to_string(), |constant| constant.name().to_owned())
        }
        Value::Message(message) => {
            let fields =
                entries(message).map(
                    |(NamePart { name_part, is_extension }, kind, value)| match is_extension {
                        true => format!("[{name_part}]: {}", literal(&kind, value)),
                        false => format!("{name_part}: {}", literal(&kind, value)),
                    },
                );
            format!("{{ {} }}", fields.collect::<Vec<_>>().join(", "))
        }
        Value::Map(map) => {
            let kind = kind.as_message().map_or(Kind::Bytes, |entry| entry.map_entry_value_field().kind());
            let mut entries: Vec<_> = map.iter().collect();
            entries.dyn_sort_by_key(|(key, _)| *key);
            let entries = entries.into_iter().map(|(key, value)| {
                format!(
                    "{{ key: {}, value: {} }}",
                    literal(&kind, &key.clone().into()),
                    literal(&kind, value)
                )
            });
            format!("[{}]", entries.collect::<Vec<_>>().join(", "))
        }
        other => other.to_string(),
    }
}
