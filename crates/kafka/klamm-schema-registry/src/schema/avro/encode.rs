//! Converts JSON to Avro's binary encoding.
//!
//! A union's value can be given with or without the wrapper of Avro's JSON encoding. A field that
//! is missing gets its default.

use std::str::FromStr;

use indexmap::IndexMap;

use super::AvroSchema;
use super::decimal::{Decimal, Digits};
use super::types::{Body, Definition, Definitions, Field, Primitive, Type, is_optional};
use crate::schema::data::{Budget, Mismatch, quote, write_zigzag};
use crate::schema::document::{Json, Object};
use crate::schema::limits::MAX_PAYLOAD_BYTES;

/// The maximum number of symbols or branches that an error message lists.
const LISTED_NAMES: usize = 10;

pub(super) fn encode(schema: &AvroSchema, value: &Json) -> Result<Vec<u8>, Mismatch> {
    let mut encoder =
        Encoder { definitions: &schema.all, out: Vec::new(), budget: Budget::default(), in_default: false };
    // Serializers write the data of the schema `"bytes"` without a length.
    if let Type::Primitive(Primitive::Bytes, properties) = &schema.root {
        return encoder.bytes(value, properties, None);
    }
    encoder.value(&schema.root, value, 0)?;
    Ok(encoder.out)
}

/// Returns the nearest float to a number that is in its range, or the value of `"NaN"`,
/// `"Infinity"` or `"-Infinity"`.
pub(super) fn float<F: FromStr + Into<f64> + Copy>(value: &Json) -> Option<F> {
    match value.as_str() {
        Some(text @ ("NaN" | "Infinity" | "-Infinity")) => text.parse().ok(),
        _ => value.as_number()?.parse().ok().filter(|float: &F| (*float).into().is_finite()),
    }
}

/// Returns whether a type is a `float` or a `double` that lacks some digits of a number.
fn rounds(ty: &Type, value: &Json) -> bool {
    let nearest = match ty {
        Type::Primitive(Primitive::Float, _) => float::<f32>(value).map(|float| float.to_string()),
        Type::Primitive(Primitive::Double, _) => float::<f64>(value).map(|float| float.to_string()),
        _ => None,
    };
    nearest
        .zip(value.as_number())
        .is_some_and(|(nearest, text)| Digits::parse(&nearest) != Digits::parse(text))
}

/// A branch of a union, and the value to encode with it.
#[derive(Clone, Copy)]
struct Candidate<'a> {
    index: usize,
    value: &'a Json,
    depth: usize,
}

/// Returns the branch that a value names, if it has the form `{"BRANCH": VALUE}`.
fn wrapped_candidate<'a>(
    branches: &IndexMap<String, Type>,
    value: &'a Json,
    depth: usize,
) -> Option<Candidate<'a>> {
    let Json::Object(object) = value else { return None };
    if object.len() != 1 {
        return None;
    }
    let (name, value) = object.first()?;
    Some(Candidate { index: branches.get_index_of(name)?, value, depth: depth + 1 })
}

/// Returns the indexes of the branches to try for a value without a wrapper, the best one first.
fn plain_branches(branches: &IndexMap<String, Type>, value: &Json) -> Vec<usize> {
    if *value == Json::Null {
        return Vec::from_iter(branches.get_index_of("null"));
    }
    let mut indexes = Vec::new();
    for (index, (name, ty)) in branches.iter().enumerate() {
        if name != "null" && !rounds(ty, value) {
            indexes.push(index);
        }
    }
    // A branch that would round a number is the last resort.
    for name in ["double", "float"] {
        if let Some((index, _, ty)) = branches.get_full(name)
            && rounds(ty, value)
        {
            indexes.push(index);
        }
    }
    indexes
}

struct Encoder<'a> {
    definitions: &'a Definitions,
    out: Vec<u8>,
    /// Also counts the branches of unions that were tried without success.
    budget: Budget,
    /// Whether the value is a default, in which unions have no wrapper and decimals are bytes.
    in_default: bool,
}

impl Encoder<'_> {
    fn value(&mut self, ty: &Type, value: &Json, depth: usize) -> Result<(), Mismatch> {
        self.budget.add_value(depth)?;
        self.budget.add_bytes(value.as_str().or_else(|| value.as_number()).map_or(0, str::len))?;
        match (ty, value) {
            (Type::Primitive(primitive, properties), _) => self.primitive(*primitive, properties, value)?,
            (Type::Named(name), _) => self.named(&self.definitions[name], value, depth)?,
            (Type::Union(branches), _) => self.union(branches, value, depth)?,
            (Type::Array(items, _), Json::Array(elements)) => {
                self.start_block(elements.len());
                for (index, element) in elements.iter().enumerate() {
                    self.value(items, element, depth + 1).map_err(|error| error.in_element(index))?;
                }
                self.out.push(0);
            }
            (Type::Map(values, _), Json::Object(entries)) => {
                self.start_block(entries.len());
                for (key, value) in entries {
                    self.budget.add_bytes(key.len())?;
                    self.write_with_length(key.as_bytes());
                    self.value(values, value, depth + 1).map_err(|error| error.in_entry(key))?;
                }
                self.out.push(0);
            }
            (Type::Array(..), _) => return Err(value.expected("an array")),
            (Type::Map(..), _) => return Err(value.expected("an object")),
        }
        check_size(self.out.len())
    }

    fn start_block(&mut self, count: usize) {
        if count > 0 {
            write_zigzag(&mut self.out, count as i64);
        }
    }

    fn write_with_length(&mut self, bytes: &[u8]) {
        write_zigzag(&mut self.out, bytes.len() as i64);
        self.out.extend_from_slice(bytes);
    }

    fn primitive(&mut self, primitive: Primitive, properties: &Object, value: &Json) -> Result<(), Mismatch> {
        let out = &mut self.out;
        let written = match primitive {
            Primitive::Null => (*value == Json::Null).then_some(()),
            Primitive::Boolean => {
                matches!(value, Json::Bool(_)).then(|| out.push((*value == Json::Bool(true)).into()))
            }
            Primitive::Int => value.as_integer::<i32>().map(|value| write_zigzag(out, value.into())),
            Primitive::Long => value.as_integer().map(|value| write_zigzag(out, value)),
            Primitive::Float => float::<f32>(value).map(|value| out.extend(value.to_le_bytes())),
            Primitive::Double => float::<f64>(value).map(|value| out.extend(value.to_le_bytes())),
            Primitive::Bytes => {
                let bytes = self.bytes(value, properties, None)?;
                self.write_with_length(&bytes);
                Some(())
            }
            Primitive::String => value.as_str().map(|text| self.write_with_length(text.as_bytes())),
        };
        written.ok_or_else(|| value.expected(primitive.name()))
    }

    /// Returns the content of a `bytes`, or of a `fixed` of the given size.
    fn bytes(&mut self, value: &Json, properties: &Object, size: Option<usize>) -> Result<Vec<u8>, Mismatch> {
        let bytes = match Decimal::of(properties).filter(|_| !self.in_default) {
            Some(decimal) => {
                let bytes = decimal.encode(value)?;
                let padding = size.unwrap_or(0).saturating_sub(bytes.len());
                check_size(padding)?;
                self.budget.add_bytes(padding)?;
                [vec![if bytes[0] >= 0x80 { 0xff } else { 0 }; padding], bytes].concat()
            }
            None => {
                let bytes =
                    value.as_str().and_then(|text| text.chars().map(|c| u8::try_from(c).ok()).collect());
                bytes.ok_or_else(|| value.expected("bytes as a string of U+0000 to U+00FF"))?
            }
        };
        match size {
            Some(size) if size != bytes.len() => {
                Err(Mismatch::new(format!("expected {size} bytes, found {}", bytes.len())))
            }
            _ => Ok(bytes),
        }
    }

    fn named(&mut self, definition: &Definition, value: &Json, depth: usize) -> Result<(), Mismatch> {
        match (&definition.body, value) {
            (Body::Record { fields, .. }, Json::Object(given)) => self.record(fields, given, depth)?,
            (Body::Record { .. }, _) => {
                return Err(value.expected(&format!("an object for {}", definition.name)));
            }
            (Body::Enum { symbols, .. }, _) => {
                let index = value.as_str().and_then(|symbol| symbols.get_index_of(symbol));
                let index = index.ok_or_else(|| self.expected_one_of(symbols.iter(), value))?;
                write_zigzag(&mut self.out, index as i64);
            }
            (Body::Fixed { size }, _) => {
                let bytes = self.bytes(value, &definition.properties, Some(*size as usize))?;
                self.out.extend(bytes);
            }
        }
        Ok(())
    }

    fn record(
        &mut self,
        fields: &IndexMap<String, Field>,
        given: &Object,
        depth: usize,
    ) -> Result<(), Mismatch> {
        for name in given.keys() {
            self.budget.add_bytes(size_of::<Json>() + name.len())?;
            if !self.in_default && !fields.contains_key(name) {
                return Err(Mismatch::new(format!("the schema has no field {}", quote(name))));
            }
        }
        for (name, field) in fields {
            let result = match (given.get(name), &field.default) {
                (Some(value), _) => self.value(&field.ty, value, depth + 1),
                (None, Some(default)) => {
                    let outer = std::mem::replace(&mut self.in_default, true);
                    let result = self.value(&field.ty, default, depth + 1);
                    self.in_default = outer;
                    result
                }
                (None, None) => Err(Mismatch::new("the field is missing and has no default")),
            };
            result.map_err(|error| error.in_field(name))?;
        }
        Ok(())
    }

    fn union(
        &mut self,
        branches: &IndexMap<String, Type>,
        value: &Json,
        depth: usize,
    ) -> Result<(), Mismatch> {
        let wrapped = if self.in_default { None } else { wrapped_candidate(branches, value, depth) };
        let mut candidates = Vec::new();
        for index in plain_branches(branches, value) {
            candidates.push(Candidate { index, value, depth });
        }
        // The form that the decoder writes is tried first. It wraps all values but optional ones.
        if let Some(wrapped) = wrapped {
            let position = if is_optional(branches) { candidates.len() } else { 0 };
            candidates.insert(position, wrapped);
        }

        let start = self.out.len();
        let mut closest: Option<Mismatch> = None;
        for Candidate { index, value, depth } in candidates {
            self.out.truncate(start);
            write_zigzag(&mut self.out, index as i64);
            match self.value(&branches[index], value, depth) {
                Err(error) if !error.is_fatal => {
                    if closest.as_ref().is_none_or(|closest| error.depth() > closest.depth()) {
                        closest = Some(error);
                    }
                }
                result => return result,
            }
        }
        let is_specific = |error: &Mismatch| error.depth() > 0 || wrapped.is_some() || is_optional(branches);
        Err(closest.filter(is_specific).unwrap_or_else(|| self.expected_one_of(branches.keys(), value)))
    }

    fn expected_one_of<'n>(
        &mut self,
        names: impl ExactSizeIterator<Item = &'n String>,
        value: &Json,
    ) -> Mismatch {
        let more = if names.len() > LISTED_NAMES { ", ..." } else { "" };
        let names = names.take(LISTED_NAMES).map(String::as_str).collect::<Vec<_>>().join(", ");
        let exhausted = self.budget.add_bytes(names.len()).err();
        exhausted.unwrap_or_else(|| value.expected(&format!("one of {names}{more}")))
    }
}

fn check_size(len: usize) -> Result<(), Mismatch> {
    if len > MAX_PAYLOAD_BYTES {
        return Err(Mismatch::limit(format!("the encoded data has more than {MAX_PAYLOAD_BYTES} bytes")));
    }
    Ok(())
}
