//! Parses input lines into records.

use std::borrow::Cow;

use super::record::{Header, ProducerRecord, from_json};
use super::{Encoder, Encoders};

/// The input format.
pub enum Format {
    /// Each line is a value, or a key and a value.
    Text {
        /// The separator between key and value. Empty if lines have no keys.
        separator: Vec<u8>,
        /// The string that stands for a null key or value.
        null: Option<String>,
        /// Whether a line without the separator is an error.
        requires_key: bool,
    },
    /// Each line is a JSON object, as printed by `consume --json`.
    Json,
}

impl Format {
    /// Parses a line into a record.
    ///
    /// # Errors
    ///
    /// Returns a human-readable message if the line is invalid.
    pub fn parse<'a>(&self, line: &'a [u8], encoders: &Encoders) -> Result<ProducerRecord<'a>, String> {
        let Self::Text { separator, null, requires_key } = self else { return from_json(line, encoders) };
        let (key, value) = split(line, separator);
        if *requires_key && key.is_none() {
            return Err(format!("no key separator {:?} found", String::from_utf8_lossy(separator)));
        }
        let field = |bytes: Option<&'a [u8]>, encoder: &Option<Encoder>| match (
            bytes.filter(|bytes| null.as_ref().is_none_or(|null| null.as_bytes() != *bytes)),
            encoder,
        ) {
            (Some(text), Some(encoder)) => encoder.encode(text).map(|bytes| Some(Cow::Owned(bytes))),
            (bytes, _) => Ok(bytes.map(Cow::Borrowed)),
        };
        let (key, value) = (field(key, &encoders.key)?, field(Some(value), &encoders.value)?);
        Ok(ProducerRecord { key, value, ..ProducerRecord::default() })
    }

    /// Returns whether the line is ignored. Blank lines are ignored in JSON input.
    pub fn skips(&self, line: &[u8], encoders: &Encoders) -> bool {
        let is_json = match self {
            Self::Json => true,
            Self::Text { null, .. } => {
                encoders.value.is_some() && null.as_ref().is_none_or(|null| null.as_bytes() != line)
            }
        };
        is_json && line.trim_ascii().is_empty()
    }
}

fn split<'a>(line: &'a [u8], separator: &[u8]) -> (Option<&'a [u8]>, &'a [u8]) {
    if separator.is_empty() {
        return (None, line);
    }
    let at = line.windows(separator.len()).position(|window| window == separator);
    at.map_or((None, line), |at| (Some(&line[..at]), &line[at + separator.len()..]))
}

/// Parses a separator and expands the escapes `\t` and `\xNN`, which the shell passes on literally.
pub fn separator(input: &str) -> Result<String, std::convert::Infallible> {
    let mut text = String::new();
    let mut rest = input;
    while let Some(first) = rest.chars().next() {
        let hex = rest.strip_prefix("\\x").and_then(|hex| u8::from_str_radix(hex.get(..2)?, 16).ok());
        let (unescaped, len) = match hex {
            Some(byte) if byte.is_ascii() => (char::from(byte), 4),
            _ if rest.starts_with("\\t") => ('\t', 2),
            _ => (first, first.len_utf8()),
        };
        text.push(unescaped);
        rest = &rest[len..];
    }
    Ok(text)
}

/// Parses `NAME=VALUE`.
pub fn header(input: &str) -> Result<Header, String> {
    match input.split_once('=') {
        Some((name, value)) if !name.is_empty() => Ok((name.into(), Some(value.into()))),
        _ => Err("expected NAME=VALUE".to_owned()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn splits_at_the_first_separator() {
        assert_eq!(split(b"k:v:w", b":"), (Some(&b"k"[..]), &b"v:w"[..]));
        assert_eq!(split(b"no key", b":"), (None, &b"no key"[..]));
        assert_eq!(split(b"k:v", b""), (None, &b"k:v"[..]));
    }

    #[test]
    fn separator_escapes_are_expanded() {
        for (input, unescaped) in [
            (":", ":"),
            ("\\t", "\t"),
            ("\\x01", "\x01"),
            ("-\\t\\x7c", "-\t|"),
            ("\\x", "\\x"),
            ("\\|é", "\\|é"),
        ] {
            assert_eq!(separator(input).unwrap(), unescaped, "{input}");
        }
    }
}
