//! Decodes one literal with the `kdl` crate.

use std::ops::Range;

use kdl::{KdlEntry, KdlValue};

use crate::kdl_parser::SyntaxError;

/// The words that KDL forbids without quotes, because they look like its keywords.
const RESERVED: [&str; 5] = ["true", "false", "null", "inf", "nan"];

/// Returns `true` if a literal is a quoted, raw or multi-line string.
pub(crate) fn is_quoted(literal: &str) -> bool {
    literal.trim_start_matches('#').starts_with('"')
}

/// Decodes the literal at `span`.
pub(crate) fn decode(literal: &str, span: Range<usize>) -> Result<KdlValue, SyntaxError> {
    // Most literals are plain integers and names, for which `kdl` is slow.
    if let Ok(integer) = literal.parse::<i64>() {
        return Ok(KdlValue::Integer(integer.into()));
    }
    let is_name = literal.starts_with(|c: char| c.is_ascii_alphabetic())
        && literal.bytes().all(|byte| byte.is_ascii_alphanumeric() || matches!(byte, b'-' | b'_' | b'.'));
    if is_name && !RESERVED.contains(&literal) {
        return Ok(literal.into());
    }
    let parse = |text: &str| {
        KdlEntry::parse(text).map_err(|error| {
            if !is_quoted(literal) {
                return SyntaxError::new(span.clone(), "invalid value", "for a string, add quotes");
            }
            let help = error.diagnostics.into_iter().find_map(|diagnostic| diagnostic.help);
            let default = "write a backslash as \\\\, and a control character as \\u{…}";
            SyntaxError::new(span.clone(), "invalid string", help.as_deref().unwrap_or(default))
        })
    };
    // After an error in a string, `kdl` would parse a `/*` in the rest as a comment, recursively.
    // Like a slash, a bracket is valid only in a string, so this copy has the same errors.
    if literal.contains('/') {
        parse(&literal.replace('/', "["))?;
    }
    Ok(parse(literal)?.value().clone())
}
