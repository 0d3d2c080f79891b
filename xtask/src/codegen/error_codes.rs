//! Generates `ResponseKind::error_codes`, which collects the error codes at all levels of a
//! response.

use std::fmt::Write;

use anyhow::{Context, Result};

use super::limits::structure;
use super::rust::{BANNER, snake};
use super::schema::{Field, Message, Type};

/// Returns the module `messages/error_codes.rs`.
pub(super) fn module(messages: &[Message]) -> Result<String> {
    let mut arms = String::new();
    for message in messages.iter().filter(|message| message.kind == "response") {
        let api = message.name.strip_suffix("Response").context("a response without that suffix")?;
        let body = statements(message, &message.fields, "response")?;
        let binding = if body.is_empty() { "_" } else { "response" };
        writeln!(arms, "Self::{api}({binding}) => {{ {body} }}")?;
    }
    Ok(format!(
        "//! The error codes of each response.\n\n{BANNER}\n
        use super::ResponseKind;

        impl ResponseKind {{
            /// Returns the error codes at all levels of the response, in the order of its fields.
            /// They include 0, which is success.
            pub fn error_codes(&self) -> Vec<i16> {{
                let mut codes = Vec::new();
                match self {{ {arms} }}
                codes
            }}
        }}"
    ))
}

/// Returns the statements that collect the error codes of the struct in the variable `owner`.
fn statements(message: &Message, fields: &[Field], owner: &str) -> Result<String> {
    let mut out = String::new();
    for field in fields.iter().filter(|field| !field.versions.and(message.versions).is_empty()) {
        let path = format!("{owner}.{}", snake(&field.name));
        let Some(name) = field.kind.struct_name() else {
            if field.name.ends_with("ErrorCode") {
                writeln!(out, "codes.push({path});")?;
            }
            continue;
        };
        let inner = statements(message, structure(message, name)?, "entry")?;
        if inner.is_empty() {
            continue;
        }
        let is_array = matches!(field.kind, Type::Array(_));
        let is_nullable = !field.nullable.is_empty();
        let head = match (is_array, is_nullable) {
            (true, false) => format!("for entry in &{path} {{"),
            (true, true) => format!("for entry in {path}.iter().flatten() {{"),
            (false, true) => format!("if let Some(entry) = &{path} {{"),
            (false, false) => format!("{{ let entry = &{path};"),
        };
        writeln!(out, "{head} {inner} }}")?;
    }
    Ok(out)
}
