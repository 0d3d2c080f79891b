//! Builds lines of the scenario language.

use std::fmt::{Display, Write as _};
use std::time::Duration;

use crate::ids::Peer;

/// A keyword with its arguments and properties.
#[derive(Debug, Clone)]
pub(crate) struct Line(String);

impl Line {
    pub(crate) fn new(keyword: &str) -> Self {
        Self(keyword.to_owned())
    }

    /// Appends an argument. A string that is not a plain word must be [`quoted`].
    pub(crate) fn arg(mut self, value: &dyn Display) -> Self {
        // Writing to a `String` cannot fail.
        let _ = write!(self.0, " {value}");
        self
    }

    /// Appends a property.
    pub(crate) fn prop(mut self, name: &str, value: &dyn Display) -> Self {
        let _ = write!(self.0, " {name}={value}");
        self
    }

    pub(crate) fn text(&self) -> &str {
        &self.0
    }
}

/// Quotes and escapes a string.
pub(crate) fn quoted(text: &str) -> String {
    format!("{text:?}")
}

/// Reverses [`quoted`]. Any other value is unchanged.
pub(crate) fn unquoted(value: &str) -> String {
    let Some(escaped) = value.strip_prefix('"').and_then(|rest| rest.strip_suffix('"')) else {
        return value.to_owned();
    };
    let (mut text, mut chars) = (String::new(), escaped.chars());
    while let Some(next) = chars.next() {
        if next != '\\' {
            text.push(next);
            continue;
        }
        text.extend(match chars.next() {
            Some('0') => Some('\0'),
            Some('n') => Some('\n'),
            Some('r') => Some('\r'),
            Some('t') => Some('\t'),
            Some('u') => {
                let digits: String = chars.by_ref().skip(1).take_while(char::is_ascii_hexdigit).collect();
                u32::from_str_radix(&digits, 16).ok().and_then(char::from_u32)
            }
            other => other,
        });
    }
    text
}

/// Formats a duration with its unit.
pub(crate) fn time(time: Duration) -> String {
    if time.subsec_nanos().is_multiple_of(1_000_000) {
        format!("{}ms", time.as_millis())
    } else {
        format!("{}ns", time.as_nanos())
    }
}

/// Formats a partition as `"topic-index"`.
pub(crate) fn named(topic: &str, partition: i32) -> String {
    quoted(&format!("{topic}-{partition}"))
}

/// Formats a list of node ids.
pub(crate) fn nodes(ids: &[i32]) -> String {
    match ids {
        [] => "none".to_owned(),
        [one] => one.to_string(),
        _ => quoted(&ids.iter().map(ToString::to_string).collect::<Vec<_>>().join(",")),
    }
}

/// Formats one end of a link.
pub(crate) fn peer(peer: Peer) -> String {
    match peer {
        Peer::Node(id) => id.to_string(),
        Peer::Clients => "clients".to_owned(),
        Peer::Anyone => "anyone".to_owned(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn unquoting_restores_the_string() {
        let text = "a \"b\" \\n\0\n\r\t\u{301}ö";
        assert_eq!(unquoted(&quoted(text)), text);
    }

    #[test]
    fn strings_and_node_lists_are_quoted() {
        let line = Line::new("fault").arg(&"Produce").prop("topic", &quoted("a \"b\"")).prop("nth", &1);
        assert_eq!(line.text(), r#"fault Produce topic="a \"b\"" nth=1"#);
        assert_eq!([nodes(&[]), nodes(&[2]), nodes(&[1, 2])], ["none", "2", "\"1,2\""]);
    }

    #[test]
    fn duration_uses_nanoseconds_only_when_needed() {
        assert_eq!(time(Duration::from_secs(10)), "10000ms");
        assert_eq!(time(Duration::from_micros(1_500)), "1500000ns");
    }
}
