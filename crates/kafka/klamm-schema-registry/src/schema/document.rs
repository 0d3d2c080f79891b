//! JSON that keeps the order of its keys and the exact value of its numbers. Both are part of
//! an Avro schema's identity, and data must not be rounded.

use std::fmt;

use indexmap::IndexMap;
use serde::de::{DeserializeSeed, Error, MapAccess, SeqAccess, Visitor};
use serde_json::Value;

use super::data::{Mismatch, QUOTED_CHARS, quote};
use super::limits::MAX_DEPTH;

#[derive(Debug, Clone, PartialEq)]
pub(super) enum Json {
    Null,
    Bool(bool),
    /// The digits of an integer of any size.
    Integer(String),
    /// A number with a fraction or an exponent, as it was written.
    Float(String),
    String(String),
    Array(Vec<Self>),
    Object(Object),
}

pub(super) type Object = IndexMap<String, Json>;

impl Json {
    pub(super) fn as_str(&self) -> Option<&str> {
        if let Self::String(text) = self { Some(text) } else { None }
    }

    pub(super) fn as_integer<T: std::str::FromStr>(&self) -> Option<T> {
        if let Self::Integer(digits) = self { digits.parse().ok() } else { None }
    }

    /// Returns the text of a number.
    pub(super) fn as_number(&self) -> Option<&str> {
        if let Self::Integer(text) | Self::Float(text) = self { Some(text) } else { None }
    }

    /// Converts the value, in which `number` converts the text of each number.
    pub(super) fn to_value(&self, number: fn(&str) -> Value) -> Value {
        match self {
            Self::Null => Value::Null,
            Self::Bool(value) => (*value).into(),
            Self::Integer(text) | Self::Float(text) => number(text),
            Self::String(text) => text.as_str().into(),
            Self::Array(elements) => elements.iter().map(|element| element.to_value(number)).collect(),
            Self::Object(fields) => fields.iter().map(|(key, value)| (key, value.to_value(number))).collect(),
        }
    }

    /// Returns the error for a value of another kind.
    pub(super) fn expected(&self, expected: &str) -> Mismatch {
        let found = match self {
            Self::Array(_) => "an array".to_owned(),
            Self::Object(_) => "an object".to_owned(),
            Self::String(text) => quote(text),
            other => format!("{other:#}").chars().take(QUOTED_CHARS).collect(),
        };
        Mismatch::new(format!("expected {expected}, found {found}"))
    }

    /// Sorts the keys of all objects.
    pub(super) fn sort_keys(&mut self) {
        match self {
            Self::Array(elements) => elements.iter_mut().for_each(Self::sort_keys),
            Self::Object(fields) => {
                fields.sort_keys();
                fields.values_mut().for_each(Self::sort_keys);
            }
            _ => {}
        }
    }

    /// Returns the number of nested arrays and objects.
    pub(super) fn depth(&self) -> usize {
        match self {
            Self::Array(elements) => 1 + elements.iter().map(Self::depth).max().unwrap_or(0),
            Self::Object(fields) => 1 + fields.values().map(Self::depth).max().unwrap_or(0),
            _ => 0,
        }
    }
}

/// Formats the value without whitespace. The alternate form keeps the notation of numbers.
impl fmt::Display for Json {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let comma = |index| if index == 0 { "" } else { "," };
        match self {
            Self::Null => f.write_str("null"),
            Self::Bool(value) => write!(f, "{value}"),
            Self::Integer(digits) => f.write_str(digits),
            Self::Float(text) if f.alternate() => f.write_str(text),
            Self::Float(text) => write_float(f, text.parse().unwrap_or_default()),
            Self::String(text) => write!(f, "{}", Value::from(text.as_str())),
            Self::Array(elements) => {
                f.write_str("[")?;
                for (index, element) in elements.iter().enumerate() {
                    f.write_str(comma(index))?;
                    element.fmt(f)?;
                }
                f.write_str("]")
            }
            Self::Object(fields) => {
                f.write_str("{")?;
                for (index, (key, value)) in fields.iter().enumerate() {
                    write!(f, "{}{}:", comma(index), Value::from(key.as_str()))?;
                    value.fmt(f)?;
                }
                f.write_str("}")
            }
        }
    }
}

/// Converts a number to a 64-bit integer, or else to the nearest double.
pub(super) fn nearest(number: &str) -> Value {
    serde_json::from_str(number).unwrap_or_default()
}

/// Formats a finite number like Java's `Double.toString`.
fn write_float(f: &mut fmt::Formatter<'_>, value: f64) -> fmt::Result {
    if value == 0.0 || (1e-3..1e7).contains(&value.abs()) {
        return write!(f, "{value:?}");
    }
    let text = format!("{value:E}");
    f.write_str(&if text.contains('.') { text } else { text.replace('E', ".0E") })
}

/// Parses a document in which at most `levels` arrays and objects are nested.
pub(super) fn parse(text: &str, levels: usize) -> Result<Json, String> {
    let mut deserializer = serde_json::Deserializer::from_str(text);
    let json = Seed { numbers: &mut Numbers(text), levels }.deserialize(&mut deserializer);
    json.and_then(|json| deserializer.end().map(|()| json)).map_err(|error| error.to_string())
}

/// Replaces the comments of C and Java with spaces, so that errors keep their positions.
pub(crate) fn without_comments(text: &str) -> String {
    let (mut result, mut rest) = (String::with_capacity(text.len()), text);
    let (mut in_string, mut is_escaped) = (false, false);
    while let Some(character) = rest.chars().next() {
        let comment_length = match rest.get(..2).filter(|_| !in_string) {
            Some("//") => Some(rest.find('\n').unwrap_or(rest.len())),
            Some("/*") => rest[2..].find("*/").map(|end| end + 4),
            _ => None,
        };
        let piece;
        (piece, rest) = rest.split_at(comment_length.unwrap_or_else(|| character.len_utf8()));
        match comment_length {
            Some(_) => result.extend(piece.chars().map(|inner| if inner == '\n' { inner } else { ' ' })),
            // The parser rejects a comment without an end.
            None if !in_string && character == '/' => return result + piece + rest,
            None => result.push(character),
        }
        in_string ^= character == '"' && !is_escaped;
        is_escaped = character == '\\' && !is_escaped;
    }
    result
}

/// The number literals of a document, which `serde_json` would round to 64 bits.
struct Numbers<'a>(&'a str);

impl Numbers<'_> {
    fn next(&mut self) -> Option<Json> {
        let (mut in_string, mut is_escaped) = (false, false);
        let start = self.0.bytes().position(|byte| {
            in_string ^= byte == b'"' && !is_escaped;
            is_escaped = byte == b'\\' && !is_escaped;
            !in_string && matches!(byte, b'-' | b'0'..=b'9')
        })?;
        let rest = &self.0[start..];
        let len = rest.find(|c| !matches!(c, '0'..='9' | '-' | '+' | '.' | 'e' | 'E')).unwrap_or(rest.len());
        let literal;
        (literal, self.0) = rest.split_at(len);
        match literal.contains(['.', 'e', 'E']) {
            true => Some(Json::Float(literal.to_owned())),
            false => Some(Json::Integer(literal.to_owned())),
        }
    }
}

struct Seed<'a, 'text> {
    numbers: &'a mut Numbers<'text>,
    /// The number of arrays and objects that can still be nested.
    levels: usize,
}

impl Seed<'_, '_> {
    fn number<E: Error>(self) -> Result<Json, E> {
        self.numbers.next().ok_or_else(|| E::custom("invalid number"))
    }

    fn inner_levels<E: Error>(&self) -> Result<usize, E> {
        let error = || E::custom(format_args!("the JSON is nested more than {MAX_DEPTH} levels deep"));
        self.levels.checked_sub(1).ok_or_else(error)
    }
}

impl<'de> DeserializeSeed<'de> for Seed<'_, '_> {
    type Value = Json;

    fn deserialize<D: serde::Deserializer<'de>>(self, deserializer: D) -> Result<Json, D::Error> {
        deserializer.deserialize_any(self)
    }
}

impl<'de> Visitor<'de> for Seed<'_, '_> {
    type Value = Json;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("JSON")
    }

    fn visit_unit<E: Error>(self) -> Result<Json, E> {
        Ok(Json::Null)
    }

    fn visit_bool<E: Error>(self, value: bool) -> Result<Json, E> {
        Ok(Json::Bool(value))
    }

    fn visit_i64<E: Error>(self, _: i64) -> Result<Json, E> {
        self.number()
    }

    fn visit_u64<E: Error>(self, _: u64) -> Result<Json, E> {
        self.number()
    }

    fn visit_f64<E: Error>(self, _: f64) -> Result<Json, E> {
        self.number()
    }

    fn visit_str<E: Error>(self, text: &str) -> Result<Json, E> {
        Ok(Json::String(text.to_owned()))
    }

    fn visit_seq<A: SeqAccess<'de>>(self, mut access: A) -> Result<Json, A::Error> {
        let (levels, mut elements) = (self.inner_levels()?, Vec::new());
        while let Some(element) = access.next_element_seed(Seed { numbers: self.numbers, levels })? {
            elements.push(element);
        }
        Ok(Json::Array(elements))
    }

    fn visit_map<A: MapAccess<'de>>(self, mut access: A) -> Result<Json, A::Error> {
        let (levels, mut fields) = (self.inner_levels()?, Object::new());
        while let Some(key) = access.next_key()? {
            fields.insert(key, access.next_value_seed(Seed { numbers: self.numbers, levels })?);
        }
        Ok(Json::Object(fields))
    }
}
