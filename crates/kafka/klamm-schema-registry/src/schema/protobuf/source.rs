//! Parses `.proto` source with `protox`, after checking the limits that bound its memory.

use std::fmt::Write as _;

use super::convert;
use super::file::File;
use crate::schema::data::quote;
use crate::schema::limits::{MAX_NAME_BYTES, MAX_PROTOBUF_DEPTH, MAX_PROTOBUF_TOKENS, MAX_SCHEMA_BYTES};

pub(super) fn parse(text: &str) -> Result<File, String> {
    check_limits(text)?;
    if tokens(text.trim_start_matches('\u{feff}')).next() == Some("edition") {
        return Err("editions are not supported; use syntax = \"proto3\" or \"proto2\"".to_owned());
    }
    // The `Debug` form of the error starts with the file name, the line and the column.
    let file = protox::file::File::from_source("schema", &simplify(text))
        .map_err(|error| format!("{error:?}").replacen("schema:", "line ", 1))?;
    convert::from_source(file.file_descriptor_proto())
}

/// Checks the size, the number of tokens, the nesting depth and the length of names.
pub(super) fn check_limits(text: &str) -> Result<(), String> {
    let tokens: Vec<_> = tokens(text).take(MAX_PROTOBUF_TOKENS + 1).collect();
    let (mut count, mut bytes) = (tokens.len(), text.len());
    for (copies, options) in copied_options(&tokens) {
        count = count.saturating_add(copies.saturating_mul(options.len()));
        bytes = bytes.saturating_add(copies.saturating_mul(options.iter().map(|token| token.len()).sum()));
    }
    if bytes > MAX_SCHEMA_BYTES {
        return Err(format!("its stored form has more than {MAX_SCHEMA_BYTES} bytes"));
    }
    if count > MAX_PROTOBUF_TOKENS {
        return Err(format!("it has more than {MAX_PROTOBUF_TOKENS} tokens; split it with references"));
    }
    let mut depth = 0_usize;
    for token in &tokens {
        match *token {
            "{" | "<" => depth += 1,
            "}" | ">" => depth = depth.saturating_sub(1),
            _ => {}
        }
        if depth > MAX_PROTOBUF_DEPTH {
            return Err(format!("it is nested more than {MAX_PROTOBUF_DEPTH} levels deep"));
        }
    }
    let is_name = |token: &str| token == "." || token.starts_with(is_word_character);
    let continues = |a: &&str, b: &&str| is_name(a) && is_name(b) && (*a == "." || *b == ".");
    for name in tokens.chunk_by(continues).filter(|name| is_name(name[0])) {
        // A keyword is part of the chunk if an absolute name follows it.
        let name = if matches!(name[0], "optional" | "repeated" | "required" | "extend" | "stream") {
            &name[1..]
        } else {
            name
        };
        check_name(name.concat().trim_start_matches('.'))?;
    }
    Ok(())
}

/// Checks the length of a name that can have several parts.
pub(super) fn check_name(name: &str) -> Result<(), String> {
    if name.len() > MAX_NAME_BYTES || name.split('.').count() > MAX_PROTOBUF_DEPTH {
        return Err(format!(
            "the name {} has more than {MAX_NAME_BYTES} bytes or {MAX_PROTOBUF_DEPTH} parts",
            quote(name)
        ));
    }
    Ok(())
}

/// Returns the options of each `extensions` statement, with the number of additional copies that
/// the parser makes of them: one for each range after the first.
fn copied_options<'a>(mut tokens: &'a [&'a str]) -> Vec<(usize, &'a [&'a str])> {
    let mut found = Vec::new();
    while let Some(start) = tokens.iter().position(|token| *token == "extensions") {
        let ranges = &tokens[start + 1..];
        let is_in_range = |token: &&&str| {
            matches!(**token, "," | "to" | "max" | "-") || token.as_bytes()[0].is_ascii_digit()
        };
        let (ranges, rest) = ranges.split_at(ranges.iter().take_while(is_in_range).count());
        let copies = ranges.iter().filter(|token| **token == ",").count();
        tokens = rest;
        if copies > 0 && rest.first() == Some(&"[") {
            // Brackets within an option's value need not be balanced, but braces must be.
            let mut depth = 0;
            let end = rest.iter().position(|token| {
                depth += i32::from(*token == "{") - i32::from(*token == "}");
                depth == 0 && *token == "]"
            });
            let options;
            (options, tokens) = rest.split_at(end.unwrap_or(rest.len()));
            found.push((copies, options));
        }
    }
    found
}

/// Replaces comments with spaces, and escapes the characters of strings that are not ASCII.
///
/// `protox` rejects `/*` within a comment. Without optimization, its lexer and that of
/// `prost-reflect` also use a stack frame for each character that is not ASCII.
pub(super) fn simplify(text: &str) -> String {
    let mut out = String::with_capacity(text.len());
    for piece in pieces(text.trim_start_matches('\u{feff}')) {
        let (is_comment, is_string) = (is_comment(piece), piece.starts_with(['"', '\'']));
        let mut is_escaped = false;
        for c in piece.chars() {
            match c {
                _ if is_comment && c != '\n' => out.push(' '),
                _ if c.is_ascii() || piece.len() == c.len_utf8() => out.push(c),
                _ if is_string && !is_escaped => {
                    c.encode_utf8(&mut [0; 4]).bytes().for_each(|byte| _ = write!(out, "\\{byte:03o}"))
                }
                _ => out.push('_'),
            }
            is_escaped = c == '\\' && !is_escaped;
        }
    }
    out
}

/// Returns the words, string literals and punctuation marks of `text`.
pub(super) fn tokens(text: &str) -> impl Iterator<Item = &str> {
    pieces(text).filter(|piece| !is_comment(piece) && !piece.starts_with(char::is_whitespace))
}

/// Splits `text` into tokens, comments and whitespace.
fn pieces(mut text: &str) -> impl Iterator<Item = &str> {
    std::iter::from_fn(move || {
        let first = text.chars().next()?;
        let len = match first {
            '#' => text.find('\n'),
            '/' if text.starts_with("//") => text.find('\n'),
            '/' if text.starts_with("/*") => text[2..].find("*/").map(|end| end + 4),
            '"' | '\'' => {
                let mut is_escaped = false;
                let end = text.bytes().skip(1).position(|byte| {
                    let is_end = byte == b'\n' || (char::from(byte) == first && !is_escaped);
                    is_escaped = byte == b'\\' && !is_escaped;
                    is_end
                });
                end.map(|end| end + 2)
            }
            _ if is_word_character(first) => text.find(|c| !is_word_character(c)),
            _ => Some(first.len_utf8()),
        };
        let piece;
        (piece, text) = text.split_at(len.unwrap_or(text.len()));
        Some(piece)
    })
}

/// Returns whether `piece` is a complete comment. The parser reports one that has no end.
fn is_comment(piece: &str) -> bool {
    piece.starts_with("//") || piece.strip_prefix("/*").is_some_and(|rest| rest.ends_with("*/"))
}

fn is_word_character(c: char) -> bool {
    c.is_ascii_alphanumeric() || c == '_'
}
