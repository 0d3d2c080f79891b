//! Converts Avro's binary encoding to JSON.
//!
//! The result follows Avro's JSON encoding, with two exceptions that make it easier to read: a
//! union with only one branch other than `null` has no wrapper, and a decimal is a decimal string.

use serde_json::{Map, Value};

use super::AvroSchema;
use super::decimal::Decimal;
use super::types::{Body, Definition, Definitions, Primitive, Type, is_optional};
use crate::schema::data::{Budget, Input, Mismatch};
use crate::schema::document::Object;

pub(super) fn decode(schema: &AvroSchema, payload: &[u8]) -> Result<Value, Mismatch> {
    // Serializers write the data of the schema `"bytes"` without a length.
    if let Type::Primitive(Primitive::Bytes, properties) = &schema.root {
        return bytes(payload, properties);
    }
    let mut decoder = Decoder { definitions: &schema.all, input: Input(payload), budget: Budget::default() };
    let value = decoder.value(&schema.root, 0)?;
    match decoder.input.0.len() {
        0 => Ok(value),
        extra => Err(Mismatch::new(format!("{extra} bytes remain after the end of the value"))),
    }
}

struct Decoder<'a> {
    definitions: &'a Definitions,
    input: Input<'a>,
    budget: Budget,
}

impl<'a> Decoder<'a> {
    fn value(&mut self, ty: &Type, depth: usize) -> Result<Value, Mismatch> {
        self.budget.add_value(depth)?;
        match ty {
            Type::Primitive(primitive, properties) => self.primitive(*primitive, properties),
            Type::Named(name) => self.named(&self.definitions[name], depth),
            Type::Array(items, _) => {
                let mut elements = Vec::new();
                while let count @ 1.. = self.block_count()? {
                    for _ in 0..count {
                        let element = self.value(items, depth + 1);
                        elements.push(element.map_err(|error| error.in_element(elements.len()))?);
                    }
                }
                Ok(Value::Array(elements))
            }
            Type::Map(values, _) => {
                let mut entries = self.object()?;
                while let count @ 1.. = self.block_count()? {
                    for _ in 0..count {
                        let key = self.string()?;
                        let value = self.value(values, depth + 1).map_err(|error| error.in_entry(key))?;
                        self.insert(&mut entries, key, value)?;
                    }
                }
                Ok(Value::Object(entries))
            }
            Type::Union(branches) => {
                let (name, branch) =
                    self.select("union", branches.len(), |index| branches.get_index(index))?;
                if branch.is_null() || is_optional(branches) {
                    return self.value(branch, depth);
                }
                let (mut wrapper, value) = (self.object()?, self.value(branch, depth + 1)?);
                self.insert(&mut wrapper, name, value)?;
                Ok(Value::Object(wrapper))
            }
        }
    }

    fn primitive(&mut self, primitive: Primitive, properties: &Object) -> Result<Value, Mismatch> {
        Ok(match primitive {
            Primitive::Null => Value::Null,
            Primitive::Boolean => match self.input.array()? {
                [byte @ (0 | 1)] => Value::Bool(byte == 1),
                [byte] => return Err(Mismatch::new(format!("expected a boolean, found the byte {byte}"))),
            },
            Primitive::Int => match self.input.zigzag()? {
                value if i32::try_from(value).is_ok() => value.into(),
                value => return Err(Mismatch::new(format!("expected an int, found {value}"))),
            },
            Primitive::Long => self.input.zigzag()?.into(),
            // The conversion through a string gives 0.1 instead of 0.10000000149011612.
            Primitive::Float => {
                float(f32::from_le_bytes(self.input.array()?).to_string().parse().unwrap_or(f64::NAN))
            }
            Primitive::Double => float(f64::from_le_bytes(self.input.array()?)),
            Primitive::Bytes => bytes(self.bytes()?, properties)?,
            Primitive::String => self.string()?.into(),
        })
    }

    fn named(&mut self, definition: &Definition, depth: usize) -> Result<Value, Mismatch> {
        match &definition.body {
            Body::Record { fields, .. } => {
                let mut record = self.object()?;
                for (name, field) in fields {
                    let value = self.value(&field.ty, depth + 1).map_err(|error| error.in_field(name))?;
                    self.insert(&mut record, name, value)?;
                }
                Ok(Value::Object(record))
            }
            Body::Enum { symbols, .. } => {
                let symbol = self.select("enum", symbols.len(), |index| symbols.get_index(index))?;
                self.budget.add_bytes(symbol.len())?;
                Ok(symbol.as_str().into())
            }
            Body::Fixed { size } => bytes(self.input.take(u64::from(*size))?, &definition.properties),
        }
    }

    fn object(&mut self) -> Result<Map<String, Value>, Mismatch> {
        self.budget.add_bytes(Budget::OBJECT_BYTES).map(|()| Map::new())
    }

    fn insert(&mut self, object: &mut Map<String, Value>, key: &str, value: Value) -> Result<(), Mismatch> {
        self.budget.add_bytes(size_of::<String>() + key.len())?;
        object.insert(key.to_owned(), value);
        Ok(())
    }

    /// Reads the index of one of `len` branches or symbols.
    fn select<T>(&mut self, kind: &str, len: usize, get: impl Fn(usize) -> Option<T>) -> Result<T, Mismatch> {
        let index = self.input.zigzag()?;
        let selected = usize::try_from(index).ok().and_then(get);
        selected
            .ok_or_else(|| Mismatch::new(format!("the {kind} index is {index}, but must be less than {len}")))
    }

    /// Reads the number of items in the next block of an array or a map.
    fn block_count(&mut self) -> Result<u64, Mismatch> {
        let count = self.input.zigzag()?;
        if count < 0 {
            // The size of the block in bytes follows a negative count.
            self.input.zigzag()?;
        }
        self.budget.check_count(count.unsigned_abs()).map(|()| count.unsigned_abs())
    }

    fn bytes(&mut self) -> Result<&'a [u8], Mismatch> {
        let len = self.input.zigzag()?;
        self.input
            .take(u64::try_from(len).map_err(|_| Mismatch::new(format!("the length {len} is negative")))?)
    }

    fn string(&mut self) -> Result<&'a str, Mismatch> {
        str::from_utf8(self.bytes()?).map_err(|_| Mismatch::new("the string is not valid UTF-8"))
    }
}

/// Returns a decimal string, or a string with one character from U+0000 to U+00FF for each byte.
fn bytes(bytes: &[u8], properties: &Object) -> Result<Value, Mismatch> {
    match Decimal::of(properties) {
        Some(decimal) => decimal.decode(bytes).map(Value::String),
        None => Ok(Value::String(bytes.iter().copied().map(char::from).collect())),
    }
}

fn float(value: f64) -> Value {
    match value {
        f64::INFINITY => "Infinity".into(),
        f64::NEG_INFINITY => "-Infinity".into(),
        _ if value.is_nan() => "NaN".into(),
        _ => value.into(),
    }
}
