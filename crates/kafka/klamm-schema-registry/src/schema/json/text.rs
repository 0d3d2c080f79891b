//! The stored form of a schema: JSON without whitespace, with the keys in their original order.
//!
//! The text determines a schema's id and GUID, so strings and numbers are printed as Confluent's
//! registry prints them. A `serde_json::Value` keeps neither the key order nor a number's digits.

use std::fmt::Write;

use indexmap::IndexMap;
use klamm_sorted::DynSort as _;
use serde_json::Value;

use crate::schema::InvalidSchema;
use crate::schema::limits::MAX_DEPTH;

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum KeyOrder {
    AsWritten,
    Sorted,
}

/// A JSON value as it was written.
pub(super) enum Source<'a> {
    /// `true`, `false`, `null` or a number.
    Literal(&'a str),
    String(String),
    Array(Vec<Self>),
    Object(IndexMap<String, Self>),
}

/// Parses `text` into its meaning and its written form.
pub(super) fn parse(text: &str) -> Result<(Value, Source<'_>), InvalidSchema> {
    let value = serde_json::from_str(text).map_err(|error| {
        if error.to_string().starts_with("recursion limit") { too_deep() } else { not_json(&error) }
    })?;
    Ok((value, Reader { rest: text }.value(1)?))
}

fn too_deep() -> InvalidSchema {
    InvalidSchema::new(format!(
        "the schema is nested more than {MAX_DEPTH} levels deep; move parts of it to definitions"
    ))
}

fn not_json(error: &serde_json::Error) -> InvalidSchema {
    InvalidSchema::new(format!("the schema is not valid JSON: {error}"))
}

/// A reader of text that `serde_json` has accepted, so separators need no checks.
struct Reader<'a> {
    rest: &'a str,
}

impl<'a> Reader<'a> {
    fn value(&mut self, depth: usize) -> Result<Source<'a>, InvalidSchema> {
        if depth > MAX_DEPTH {
            return Err(too_deep());
        }
        if self.skip('{') {
            let mut members = IndexMap::new();
            while !self.skip('}') {
                members.insert(self.string()?, self.value(depth + 1)?);
            }
            Ok(Source::Object(members))
        } else if self.skip('[') {
            let mut items = Vec::new();
            while !self.skip(']') {
                items.push(self.value(depth + 1)?);
            }
            Ok(Source::Array(items))
        } else if self.rest.starts_with('"') {
            self.string().map(Source::String)
        } else {
            let end = self.rest.find(|c| is_separator(c) || c == ']' || c == '}');
            let (literal, rest) = self.rest.split_at(end.unwrap_or(self.rest.len()));
            self.rest = rest;
            Ok(Source::Literal(literal))
        }
    }

    /// Skips separators, and then `expected` if it is next.
    fn skip(&mut self, expected: char) -> bool {
        self.rest = self.rest.trim_start_matches(is_separator);
        self.rest.strip_prefix(expected).inspect(|rest| self.rest = rest).is_some()
    }

    fn string(&mut self) -> Result<String, InvalidSchema> {
        let mut strings = serde_json::Deserializer::from_str(self.rest).into_iter();
        let string = strings.next().ok_or_else(|| InvalidSchema::new("the schema ends unexpectedly"))?;
        self.rest = &self.rest[strings.byte_offset()..];
        string.map_err(|error| not_json(&error))
    }
}

fn is_separator(c: char) -> bool {
    c.is_ascii_whitespace() || c == ',' || c == ':'
}

impl Source<'_> {
    pub(super) fn print(&self, order: KeyOrder) -> String {
        let mut out = String::new();
        self.write(order, &mut out);
        out
    }

    fn write(&self, order: KeyOrder, out: &mut String) {
        match self {
            Self::Literal(word @ ("true" | "false" | "null")) => out.push_str(word),
            Self::Literal(number) => out.push_str(&decimal(number)),
            Self::String(string) => write_string(string, out),
            Self::Array(items) => {
                out.push('[');
                for (index, item) in items.iter().enumerate() {
                    out.push_str(if index == 0 { "" } else { "," });
                    item.write(order, out);
                }
                out.push(']');
            }
            Self::Object(members) => {
                let mut members: Vec<_> = members.iter().collect();
                if order == KeyOrder::Sorted {
                    members.dyn_sort_by(|(a, _), (b, _)| a.encode_utf16().cmp(b.encode_utf16()));
                }
                out.push('{');
                for (index, (key, value)) in members.into_iter().enumerate() {
                    out.push_str(if index == 0 { "" } else { "," });
                    write_string(key, out);
                    out.push(':');
                    value.write(order, out);
                }
                out.push('}');
            }
        }
    }
}

fn write_string(string: &str, out: &mut String) {
    out.push('"');
    for c in string.chars() {
        match c {
            '"' => out.push_str("\\\""),
            '\\' => out.push_str("\\\\"),
            '\u{8}' => out.push_str("\\b"),
            '\u{c}' => out.push_str("\\f"),
            '\n' => out.push_str("\\n"),
            '\r' => out.push_str("\\r"),
            '\t' => out.push_str("\\t"),
            '\0'..='\u{1f}' => _ = write!(out, "\\u{:04X}", u32::from(c)),
            _ => out.push(c),
        }
    }
    out.push('"');
}

/// Formats a number like Java's `BigDecimal.toString`: `1.50` stays, and `1e3` becomes `1E+3`.
fn decimal(number: &str) -> String {
    let (mantissa, exponent) = number.split_once(['e', 'E']).unwrap_or((number, "0"));
    let Ok(exponent) = exponent.parse::<i32>() else { return number.to_owned() };
    let unsigned = mantissa.trim_start_matches('-');
    let (whole, fraction) = unsigned.split_once('.').unwrap_or((unsigned, ""));
    let digits = format!("{whole}{fraction}");
    let digits = Some(digits.trim_start_matches('0')).filter(|digits| !digits.is_empty()).unwrap_or("0");
    let sign = if mantissa.starts_with('-') && digits != "0" { "-" } else { "" };
    let scale = fraction.len() as i64 - i64::from(exponent);
    let magnitude = digits.len() as i64 - 1 - scale;
    if scale == 0 {
        format!("{sign}{digits}")
    } else if scale < 0 || magnitude < -6 {
        let (first, rest) = digits.split_at(1);
        let point = if rest.is_empty() { "" } else { "." };
        format!("{sign}{first}{point}{rest}E{magnitude:+}")
    } else if magnitude >= 0 {
        let (whole, fraction) = digits.split_at(magnitude as usize + 1);
        format!("{sign}{whole}.{fraction}")
    } else {
        format!("{sign}0.{}{digits}", "0".repeat((-magnitude - 1) as usize))
    }
}
