//! Checks a Protobuf message against its descriptor and the limits, before it is decoded.
//!
//! `prost-reflect` bounds neither its memory nor the nesting of `Any`, and skips unknown fields.

use klamm_sorted::{SortedMap, SortedSet};
use prost_reflect::{Cardinality, FieldDescriptor, Kind, MessageDescriptor};

use crate::schema::data::{Budget, Input, Mismatch, quote};

const VARINT: u64 = 0;
const I64: u64 = 1;
const LEN: u64 = 2;
const START_GROUP: u64 = 3;
const END_GROUP: u64 = 4;
const I32: u64 = 5;

pub(super) fn check(descriptor: &MessageDescriptor, bytes: &[u8]) -> Result<(), Mismatch> {
    Checker::default().message(descriptor, &mut Input(bytes), None, 0)
}

/// Checks only the limits of a `FileDescriptorProto`, whose options can have unknown fields.
pub(super) fn check_descriptor(descriptor: &MessageDescriptor, bytes: &[u8]) -> Result<(), Mismatch> {
    Checker { is_descriptor: true, ..Checker::default() }.message(descriptor, &mut Input(bytes), None, 0)
}

/// A field or an extension.
struct Slot {
    name: String,
    kind: Kind,
    is_group: bool,
    is_repeated: bool,
}

impl Slot {
    fn find(descriptor: &MessageDescriptor, number: u32) -> Option<Self> {
        let new = |name: &str, kind, is_group, cardinality| Self {
            name: name.to_owned(),
            kind,
            is_group,
            is_repeated: cardinality == Cardinality::Repeated,
        };
        let field = descriptor
            .get_field(number)
            .map(|field| new(field.name(), field.kind(), field.is_group(), field.cardinality()));
        field.or_else(|| {
            let extension = descriptor.get_extension(number)?;
            Some(new(extension.json_name(), extension.kind(), extension.is_group(), extension.cardinality()))
        })
    }

    fn wire_type(&self) -> u64 {
        match self.kind {
            _ if self.is_group => START_GROUP,
            Kind::Double | Kind::Fixed64 | Kind::Sfixed64 => I64,
            Kind::Float | Kind::Fixed32 | Kind::Sfixed32 => I32,
            Kind::String | Kind::Bytes | Kind::Message(_) => LEN,
            _ => VARINT,
        }
    }
}

#[derive(Default)]
struct Checker {
    budget: Budget,
    is_descriptor: bool,
    /// The required fields of each message that has occurred.
    required: SortedMap<String, Vec<FieldDescriptor>>,
}

impl Checker {
    /// Checks the fields up to the end of the input, or of the group with the number `group`.
    fn message(
        &mut self,
        descriptor: &MessageDescriptor,
        input: &mut Input<'_>,
        group: Option<u32>,
        depth: usize,
    ) -> Result<(), Mismatch> {
        self.budget.add_value(depth)?;
        // Both the decoded message and its JSON are B-trees.
        self.budget.add_bytes(2 * Budget::OBJECT_BYTES)?;
        let mut seen = SortedSet::new();
        // The last content of the fields 1 and 2, which in an `Any` are the type and the message.
        let mut any: [&[u8]; 2] = [&[], &[]];
        while group.is_some() || !input.0.is_empty() {
            let key = input.varint()?;
            let (number, wire_type) = (u32::try_from(key >> 3).unwrap_or(0), key & 7);
            if wire_type == END_GROUP && group == Some(number) {
                break;
            }
            let slot = Slot::find(descriptor, number);
            if slot.is_none() && self.is_descriptor {
                self.budget.add_value(depth)?;
                skip(wire_type, input)?;
                continue;
            }
            let slot = slot.ok_or_else(|| {
                Mismatch::new(format!("{} has no field with the number {}", descriptor.full_name(), key >> 3))
            })?;
            // Each occurrence would be checked separately, but they would be decoded as one.
            if !seen.insert(number)
                && !slot.is_repeated
                && slot.kind.as_message().is_some()
                && !self.is_descriptor
            {
                return Err(Mismatch::new("the field occurs twice, but is not repeated").in_field(&slot.name));
            }
            // Setting a field of a oneof takes time for each of the others, and so does finding
            // an extension.
            let others = match descriptor.get_field(number) {
                Some(field) => field.containing_oneof().map_or(0, |oneof| oneof.fields().len()),
                None => descriptor.extensions().len(),
            };
            self.budget.add_bytes(slot.name.len() + 8 * others)?;
            let content = self
                .field(&slot, number, wire_type, input, depth)
                .map_err(|error| error.in_field(&slot.name))?;
            if let 1 | 2 = number {
                any[number as usize - 1] = content;
            }
        }
        match descriptor.full_name() {
            _ if self.is_descriptor => Ok(()),
            "google.protobuf.Any" => self.any(descriptor, any, depth),
            _ => self.check_required(descriptor, &seen),
        }
    }

    /// Checks one occurrence of a field, and returns its content if it is a string or bytes.
    fn field<'a>(
        &mut self,
        slot: &Slot,
        number: u32,
        wire_type: u64,
        input: &mut Input<'a>,
        depth: usize,
    ) -> Result<&'a [u8], Mismatch> {
        if self.is_descriptor {
            // Each value of an option becomes a statement with the option's name, and is copied.
            self.budget.add_bytes(Budget::OBJECT_BYTES / 2 + 8 * slot.name.len())?;
        }
        let expected = slot.wire_type();
        if wire_type == LEN && slot.is_repeated && matches!(expected, VARINT | I32 | I64) {
            let mut packed = Input(delimited(input)?);
            while !packed.0.is_empty() {
                self.field(slot, number, expected, &mut packed, depth)?;
            }
            return Ok(&[]);
        }
        if wire_type != expected {
            return Err(Mismatch::new(format!(
                "the wire type is {wire_type}, but the field's type needs {expected}"
            )));
        }
        match (&slot.kind, expected) {
            (Kind::Message(group), START_GROUP) => self.message(group, input, Some(number), depth + 1)?,
            (Kind::Message(message), _) => {
                self.message(message, &mut Input(delimited(input)?), None, depth + 1)?
            }
            (_, LEN) => {
                let content = delimited(input)?;
                self.budget.add_value(depth)?;
                return self.budget.add_bytes(2 * content.len()).map(|()| content);
            }
            (kind, VARINT) => {
                let value = input.varint()?;
                let constant = kind.as_enum().and_then(|enumeration| enumeration.get_value(value as i32));
                self.budget.add_value(depth)?;
                self.budget.add_bytes(constant.map_or(0, |constant| constant.name().len()))?;
            }
            _ => {
                input.take(if expected == I32 { 4 } else { 8 })?;
                self.budget.add_value(depth)?;
            }
        }
        Ok(&[])
    }

    fn any(
        &mut self,
        any: &MessageDescriptor,
        [url, bytes]: [&[u8]; 2],
        depth: usize,
    ) -> Result<(), Mismatch> {
        let url = String::from_utf8_lossy(url);
        let descriptor =
            url.rsplit_once('/').and_then(|(_, name)| any.parent_pool().get_message_by_name(name));
        let descriptor = descriptor
            .ok_or_else(|| Mismatch::new(format!("the schema does not define the type {}", quote(&url))))?;
        self.message(&descriptor, &mut Input(bytes), None, depth + 1)
    }

    fn check_required(
        &mut self,
        descriptor: &MessageDescriptor,
        seen: &SortedSet<u32>,
    ) -> Result<(), Mismatch> {
        let required = self.required.entry(descriptor.full_name().to_owned());
        let required =
            required.or_insert_with(|| descriptor.fields().filter(FieldDescriptor::is_required).collect());
        match required.iter().find(|field| !seen.contains(&field.number())) {
            Some(missing) => Err(Mismatch::new("the required field is missing").in_field(missing.name())),
            None => Ok(()),
        }
    }
}

fn skip(wire_type: u64, input: &mut Input<'_>) -> Result<(), Mismatch> {
    match wire_type {
        VARINT => input.varint().map(drop),
        I32 => input.take(4).map(drop),
        I64 => input.take(8).map(drop),
        LEN => delimited(input).map(drop),
        _ => Err(Mismatch::new(format!("an unknown field has the wire type {wire_type}"))),
    }
}

fn delimited<'a>(input: &mut Input<'a>) -> Result<&'a [u8], Mismatch> {
    let len = input.varint()?;
    input.take(len)
}
