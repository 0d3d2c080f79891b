//! Checks whether one Protobuf schema can read the data of another.
//!
//! The rules follow "Updating A Message Type" in Protobuf's language guide. Where the observed
//! verdicts of Confluent's registry differ, a comment says so and the verdict applies.

use std::collections::VecDeque;

use klamm_sorted::{SortedMap, SortedSet};

use super::ProtobufSchema;
use super::file::{Field, FieldType, Label, Message, Oneof, Scalar, ValueType};
use crate::schema::Incompatibility;
use crate::schema::limits::MAX_INCOMPATIBILITIES;

pub(super) fn check(reader: &ProtobufSchema, writer: &ProtobufSchema) -> Vec<Incompatibility> {
    let (reader_file, writer_file) = (&reader.normalized, &writer.normalized);
    if reader_file.package != writer_file.package {
        let message = format!(
            "the reader's package is {:?}, the writer's is {:?}",
            reader_file.package, writer_file.package
        );
        return vec![Incompatibility { path: "package".to_owned(), rule: "PACKAGE_CHANGED", message }];
    }
    let (readers, writers) = (messages(reader), messages(writer));
    let mut checker = Checker::default();
    checker.messages(&reader_file.scope.messages, &writer_file.scope.messages);
    let mut visited = SortedSet::new();
    while let Some(name) = checker.pending.pop_front() {
        if let (true, Some(reader), Some(writer)) =
            (visited.insert(name), readers.get(name), writers.get(name))
        {
            checker.message(reader, writer);
        }
    }
    checker.found
}

/// Returns the messages of a schema and of its imports, by full name.
fn messages(schema: &ProtobufSchema) -> SortedMap<&str, &Message> {
    let mut messages = SortedMap::new();
    for message in schema.files().flat_map(|file| file.scope.all_messages()) {
        messages.entry(message.full_name.as_str()).or_insert(message);
    }
    messages
}

/// A field, and the name of its oneof.
type Member<'a> = (&'a Field, Option<&'a str>);

fn members(message: &Message) -> SortedMap<i32, Member<'_>> {
    let in_oneofs =
        message.oneofs.iter().flat_map(|oneof| oneof.fields.iter().map(|field| (field, Some(&*oneof.name))));
    let members = message.fields.iter().map(|field| (field, None)).chain(in_oneofs);
    members.map(|member| (member.0.number, member)).collect()
}

#[derive(Default)]
struct Checker<'a> {
    /// The full names of the messages to compare: those of the file, and those that fields use.
    pending: VecDeque<&'a str>,
    found: Vec<Incompatibility>,
}

impl<'a> Checker<'a> {
    fn add(&mut self, path: &[&str], rule: &'static str, message: String) {
        if self.found.len() < MAX_INCOMPATIBILITIES {
            self.found.push(Incompatibility { path: path.join("."), rule, message });
        }
    }

    /// Checks the messages of one scope. A payload can be any of the writer's messages.
    fn messages(&mut self, readers: &'a [Message], writers: &'a [Message]) {
        let readers: SortedMap<_, _> = readers.iter().map(|message| (&message.name, message)).collect();
        for writer in writers {
            match readers.get(&writer.name) {
                Some(reader) => {
                    self.pending.push_back(&writer.full_name);
                    self.messages(&reader.scope.messages, &writer.scope.messages);
                }
                None => {
                    let message = format!("the reader does not define the writer's message {}", writer.name);
                    self.add(&[&writer.full_name], "MESSAGE_REMOVED", message);
                }
            }
        }
    }

    fn message(&mut self, reader: &'a Message, writer: &'a Message) {
        let name = &reader.full_name;
        let (readers, writers) = (members(reader), members(writer));
        let reader_oneofs: SortedSet<_> = reader.oneofs.iter().map(|oneof| &*oneof.name).collect();
        let writer_oneofs: SortedSet<_> = writer.oneofs.iter().map(|oneof| &*oneof.name).collect();
        for (number, &(field, oneof)) in &readers {
            let written = writers.get(number);
            if is_required(field) && may_be_absent(written) {
                let message = format!("the reader requires field {number}, but the writer can omit it");
                self.add(&[name, &field.name], "REQUIRED_FIELD_ADDED", message);
            }
            match (written, oneof) {
                (Some(&(written, written_oneof)), _) if written_oneof == oneof => {
                    self.field(name, field, written)
                }
                (Some(_), Some(oneof)) if writer_oneofs.contains(oneof) => {
                    let message = format!(
                        "the writer can set field {number} together with the other fields of {oneof}"
                    );
                    self.add(&[name, &field.name], "FIELD_MOVED_TO_EXISTING_ONEOF", message);
                }
                // Confluent's registry does not compare the types of a field that changes oneof.
                _ => {}
            }
        }
        for (number, &(field, oneof)) in &writers {
            let read = readers.get(number);
            if is_required(field) && may_be_absent(read) {
                let message = format!("the writer requires field {number}, but the reader does not");
                self.add(&[name, &field.name], "REQUIRED_FIELD_REMOVED", message);
            }
            if let Some(oneof) = oneof.filter(|oneof| reader_oneofs.contains(oneof))
                && read.and_then(|(_, oneof)| *oneof) != Some(oneof)
            {
                let message = format!("the reader's oneof {oneof} does not have the writer's field {number}");
                self.add(&[name, &field.name], "ONEOF_FIELD_REMOVED", message);
            }
        }
        for oneof in reader.oneofs.iter().filter(|oneof| !writer_oneofs.contains(&*oneof.name)) {
            self.new_oneof(name, oneof, &writers);
        }
    }

    /// Checks that the writer can set at most one field of a oneof that only the reader has.
    fn new_oneof(&mut self, message: &str, oneof: &Oneof, writers: &SortedMap<i32, Member<'_>>) {
        let written = oneof.fields.iter().filter_map(|field| writers.get(&field.number));
        let independent: SortedSet<_> = written.map(|(field, oneof)| oneof.ok_or(field.number)).collect();
        if independent.len() > 1 {
            let text =
                format!("the writer can set {} fields of the reader's oneof together", independent.len());
            self.add(&[message, &oneof.name], "MULTIPLE_FIELDS_MOVED_TO_ONEOF", text);
        }
    }

    fn field(&mut self, message: &str, reader: &'a Field, writer: &'a Field) {
        let rule = match (&reader.ty, &writer.ty) {
            (FieldType::Value(reader), FieldType::Value(writer)) => self.value_type(reader, writer),
            (FieldType::Map(reader_key, reader), FieldType::Map(writer_key, writer)) => {
                scalar_rule(*reader_key, *writer_key).or_else(|| self.value_type(reader, writer))
            }
            // Confluent's registry does not compare the fields of groups.
            (FieldType::Group(_), FieldType::Group(_)) => None,
            _ => Some("FIELD_KIND_CHANGED"),
        };
        let (path, number) = ([message, &reader.name], reader.number);
        if let Some(rule) = rule {
            let text =
                format!("field {number} is {} in the reader and {} in the writer", reader.ty, writer.ty);
            self.add(&path, rule, text);
        } else if let (Some(reader_label), Some(writer_label)) = (reader.label, writer.label)
            && (reader_label == Label::Repeated) != (writer_label == Label::Repeated)
            && is_numeric(&reader.ty)
        {
            // Confluent's registry accepts this change for a proto3 field without a label.
            let side = if reader_label == Label::Repeated { "reader" } else { "writer" };
            let text = format!("the numeric field {number} is repeated only in the {side}");
            self.add(&path, "FIELD_NUMERIC_LABEL_CHANGED", text);
        }
    }

    /// Returns the rule that a change of type breaks.
    fn value_type(&mut self, reader: &'a ValueType, writer: &'a ValueType) -> Option<&'static str> {
        match (scalar(reader), scalar(writer)) {
            (Ok(reader), Ok(writer)) => scalar_rule(reader, writer),
            (Err(reader), Err(writer)) if reader == writer => {
                self.pending.push_back(reader);
                None
            }
            (Err(_), Err(_)) => Some("FIELD_NAMED_TYPE_CHANGED"),
            _ => Some("FIELD_KIND_CHANGED"),
        }
    }
}

fn is_required(field: &Field) -> bool {
    field.label == Some(Label::Required)
}

/// Confluent's registry accepts a change between `required` and `repeated`.
fn may_be_absent(member: Option<&Member<'_>>) -> bool {
    member.is_none_or(|(field, _)| matches!(field.label, None | Some(Label::Optional)))
}

/// Returns the scalar type, which for an enum is `int32`, or the full name of a message.
fn scalar(ty: &ValueType) -> Result<Scalar, &str> {
    match ty {
        ValueType::Scalar(scalar) => Ok(*scalar),
        ValueType::Named(name) if name.is_enum => Ok(Scalar::Int32),
        ValueType::Named(name) => Err(&name.full),
    }
}

fn is_numeric(ty: &FieldType) -> bool {
    matches!(ty, FieldType::Value(ty) if scalar(ty).is_ok_and(|scalar| encoding(scalar) != Scalar::Bytes))
}

fn scalar_rule(reader: Scalar, writer: Scalar) -> Option<&'static str> {
    (encoding(reader) != encoding(writer)).then_some("FIELD_SCALAR_KIND_CHANGED")
}

/// Returns one representative for all scalar types that can read each other's data.
fn encoding(scalar: Scalar) -> Scalar {
    match scalar {
        Scalar::Int32 | Scalar::Uint32 | Scalar::Uint64 | Scalar::Bool => Scalar::Int64,
        Scalar::Sint32 => Scalar::Sint64,
        Scalar::Sfixed32 => Scalar::Fixed32,
        Scalar::Sfixed64 => Scalar::Fixed64,
        Scalar::String => Scalar::Bytes,
        other => other,
    }
}
