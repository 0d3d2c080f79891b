//! Serializes a scenario as KDL.

use std::fmt::Write as _;

use super::secrets;
use crate::line::{Line, Scenario, Value};

impl Scenario {
    /// Serializes the scenario. Parsing the result gives an equal scenario.
    pub fn to_kdl(&self) -> String {
        let mut out = String::new();
        for line in &self.lines {
            render(line, 0, &mut out);
        }
        out
    }
}

impl Line {
    /// Like [`Line::head`], but with secrets redacted for reports.
    pub(crate) fn redacted(&self) -> String {
        let mut line = Self { block: Vec::new(), ..self.clone() };
        for (_, value) in line.props.iter_mut().filter(|(name, _)| secrets::is_secret(name)) {
            value.value = Value::Text(secrets::REDACTED.to_owned());
        }
        line.head()
    }

    /// Serializes the line without its block.
    pub fn head(&self) -> String {
        let mut out = text(&self.keyword);
        for arg in &self.args {
            let _ = write!(out, " {}", arg.value);
        }
        for (name, value) in &self.props {
            let _ = write!(out, " {}={}", text(name), value.value);
        }
        out
    }
}

fn render(line: &Line, depth: usize, out: &mut String) {
    let indent = "    ".repeat(depth);
    out.push_str(&indent);
    out.push_str(&line.head());
    if line.block.is_empty() {
        out.push('\n');
        return;
    }
    out.push_str(" {\n");
    for child in &line.block {
        render(child, depth + 1, out);
    }
    out.push_str(&indent);
    out.push_str("}\n");
}

/// Formats a keyword or string, quoting it if necessary.
pub(crate) fn text(text: &str) -> String {
    if is_bare(text) {
        return text.to_owned();
    }
    let mut out = String::from("\"");
    for c in text.chars() {
        match c {
            '"' => out.push_str("\\\""),
            '\\' => out.push_str("\\\\"),
            '\n' => out.push_str("\\n"),
            '\r' => out.push_str("\\r"),
            '\t' => out.push_str("\\t"),
            // Escape the code points that KDL forbids in strings (`disallowed-literal-code-points`)
            // or treats as newlines.
            c if c.is_control()
                || matches!(c, '\u{200e}' | '\u{200f}' | '\u{202a}'..='\u{202e}' | '\u{2028}' | '\u{2029}' | '\u{2066}'..='\u{2069}' | '\u{feff}') =>
            {
                let _ = write!(out, "\\u{{{:x}}}", u32::from(c));
            }
            c => out.push(c),
        }
    }
    out.push('"');
    out
}

/// Returns `true` if a string needs no quotes. Stricter than KDL, for readability.
fn is_bare(text: &str) -> bool {
    let mut chars = text.chars();
    chars.next().is_some_and(|c| c.is_ascii_alphabetic())
        && chars.all(|c| c.is_ascii_alphanumeric() || matches!(c, '-' | '_' | '.'))
        && !matches!(text, "true" | "false" | "null" | "inf" | "nan")
}

impl From<&String> for Value {
    fn from(text: &String) -> Self {
        Self::Text(text.clone())
    }
}
