//! A line of the summary, with what a terminal needs to color and wrap it.

use std::fmt;

/// The role of a line.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Style {
    /// A verdict with its exit code. It starts with a word such as `FAILED`.
    Verdict(u8),
    /// The heading of a list, with the exit code of its entries.
    Heading(u8),
    /// Sentences.
    Prose,
    /// A sentence with advice.
    Fix,
    /// A command, a token or a path, which the user copies.
    Verbatim,
}

/// A line of the summary.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Line {
    pub style: Style,
    /// The number of spaces at the start.
    pub indent: usize,
    /// What precedes the text, such as `1. ` or `Report: `. It is never wrapped or shortened.
    pub label: String,
    pub text: String,
}

impl Line {
    /// Creates a line without an indent or a label.
    pub fn new(style: Style, text: impl Into<String>) -> Self {
        Self { style, indent: 0, label: String::new(), text: text.into() }
    }

    pub(crate) fn blank() -> Self {
        Self::new(Style::Prose, "")
    }

    pub(crate) fn with_label(self, label: impl Into<String>) -> Self {
        Self { label: label.into(), ..self }
    }

    pub(crate) fn indented(self, spaces: usize) -> Self {
        Self { indent: self.indent + spaces, ..self }
    }
}

impl fmt::Display for Line {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:indent$}{}{}", "", self.label, self.text, indent = self.indent)
    }
}
