//! Compiles the regular expressions that clients send.
//!
//! Kafka uses RE2J, and the `regex` crate also derives from RE2. Both reject expressions that need
//! more than linear time or unbounded memory.

use regex::{Regex, RegexBuilder};

/// The maximum length of an expression in bytes, limited by the size of its record key.
const MAX_LENGTH: usize = i16::MAX as usize;
/// The maximum size of a compiled expression, in bytes.
const MAX_COMPILED: usize = 1 << 20;

/// Compiles an expression so that it must match a whole topic name. The error describes why it is
/// invalid.
pub(crate) fn compile(expression: &str) -> Result<Regex, String> {
    if expression.len() > MAX_LENGTH {
        return Err(format!("expression is {} bytes long, the maximum is {MAX_LENGTH}", expression.len()));
    }
    let anchored = format!("^(?:{})$", unquote(expression));
    let compiled = RegexBuilder::new(&anchored).size_limit(MAX_COMPILED).dfa_size_limit(MAX_COMPILED).build();
    compiled.map_err(|error| match error {
        regex::Error::CompiledTooBig(_) => "expression too large".to_owned(),
        error => {
            let text = error.to_string();
            let last = text.lines().last().unwrap_or_default();
            last.strip_prefix("error: ").unwrap_or(last).to_owned()
        }
    })
}

/// Replaces `\Q…\E`, which RE2 supports and the `regex` crate does not, with escaped characters.
fn unquote(expression: &str) -> String {
    let mut plain = String::with_capacity(expression.len());
    let mut rest = expression;
    while let Some(at) = find_quote(rest) {
        let (before, quoted) = rest.split_at(at);
        let quoted = &quoted[2..];
        let (text, after) = quoted.split_once("\\E").unwrap_or((quoted, ""));
        plain.push_str(before);
        plain.push_str(&regex::escape(text));
        rest = after;
    }
    plain.push_str(rest);
    plain
}

/// Returns the position of the first `\Q` whose backslash is not itself escaped.
fn find_quote(text: &str) -> Option<usize> {
    let mut characters = text.char_indices();
    while let Some((at, character)) = characters.next() {
        if character == '\\' && characters.next().is_some_and(|(_, next)| next == 'Q') {
            return Some(at);
        }
    }
    None
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn regex_must_match_whole_name() {
        let matches = |expression: &str, name: &str| compile(expression).unwrap().is_match(name);
        assert!(matches("foo.*", "foobar") && !matches("foo", "foobar") && !matches("bar|foo", "foobar"));
        assert!(matches(r"\Qa.b\E.", "a.bc") && !matches(r"\Qa.b\E.", "axbc"));
        assert!(matches(r"\\Qa", r"\Qa"));
        assert!(matches(r"(?i)ORDERS-\d+", "orders-7"));
    }
}
