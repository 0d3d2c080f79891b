//! Parses KDL 2 documents in linear time and bounded stack space, whatever the input.
//!
//! The `kdl` crate's document parser recurses on invalid characters, comments and slashdashes, so a
//! few kilobytes can overflow the stack. This crate parses the structure of a document itself, and
//! passes only single literals to `kdl`.

mod lexer;
mod literal;
mod parser;

use std::ops::Range;

use kdl::KdlDocument;

/// Maximum nesting depth of blocks.
pub const MAX_DEPTH: usize = 32;
/// Parsing stops once there are more errors than this.
pub const MAX_ERRORS: usize = 100;

/// An error in a document's syntax. It never quotes the source, which may contain secrets.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct SyntaxError {
    /// The byte range in the source.
    pub span: Range<usize>,
    pub message: String,
    /// A suggested fix.
    pub help: String,
}

impl SyntaxError {
    fn new(span: Range<usize>, message: impl Into<String>, help: impl Into<String>) -> Self {
        Self { span, message: message.into(), help: help.into() }
    }
}

/// Parses a document. Names and entries have spans; comments and formatting are dropped.
///
/// # Errors
///
/// Returns the first error.
pub fn parse(text: &str) -> Result<KdlDocument, SyntaxError> {
    parse_extended(text, |_| false).map_err(|mut errors| errors.swap_remove(0))
}

/// Like [`parse`], but also reads each unquoted word for which `is_string` returns `true` as a
/// string, even if KDL forbids it.
///
/// # Errors
///
/// Returns one or more errors, in source order. Parsing continues after an invalid literal, and
/// stops at any other error.
pub fn parse_extended(text: &str, is_string: fn(&str) -> bool) -> Result<KdlDocument, Vec<SyntaxError>> {
    parser::parse(text, is_string)
}
