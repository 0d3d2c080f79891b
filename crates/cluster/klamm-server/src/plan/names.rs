//! Client ids, group ids and topic names: their identity across runs, escaping and glob patterns.

use std::fmt;

use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, percent_decode_str, utf8_percent_encode};

/// A client id, a group id, a topic or a subject.
///
/// Tests generate names, so another run may not have the same text. The order identifies the name
/// there.
#[derive(Debug, Clone, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct Name {
    pub text: String,
    /// The position of its first appearance in the run, from 1. Topics are counted among all
    /// topics, groups among all groups, and clients among those that send the same kind of request
    /// for the same group and topic.
    pub order: Option<u32>,
}

impl Name {
    /// Creates a name without an order.
    pub fn new(text: &str) -> Self {
        Self { text: text.to_owned(), order: None }
    }

    /// Returns whether this is `text`. Tokens of release 0.1 have `ID` for generated parts.
    pub(crate) fn denotes(&self, text: &str) -> bool {
        self.text == text || (self.text.contains(PLACEHOLDER) && self.text == normalize(text))
    }

    /// Returns whether a name of another run has the same text or the same order.
    pub fn resembles(&self, other: &Self) -> bool {
        self.denotes(&other.text) || (self.order.is_some() && self.order == other.order)
    }

    /// Parses the output of `Display`.
    pub(crate) fn parse(field: &str) -> Option<Self> {
        Some(match field.split_once('/') {
            Some((text, order)) => Self { text: unescape(text)?, order: Some(order.parse().ok()?) },
            None => Self { text: unescape(field)?, order: None },
        })
    }
}

/// Formats the name as `TEXT` or `TEXT/ORDER`.
impl fmt::Display for Name {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&escape(&self.text))?;
        self.order.map_or(Ok(()), |order| write!(f, "/{order}"))
    }
}

/// The replacement for a generated part of a name.
const PLACEHOLDER: &str = "ID";
/// The lengths of the groups of a UUID.
const UUID_GROUPS: [usize; 5] = [8, 4, 4, 4, 12];
const UUID_LEN: usize = 36;

/// Replaces what release 0.1 replaced in the names of its tokens: UUIDs, numbers of four or more
/// digits, and hexadecimal strings of eight or more.
fn normalize(name: &str) -> String {
    let (mut normalized, mut rest) = (String::new(), name);
    while let Some(first) = rest.chars().next() {
        let word_len = rest.find(|c: char| !c.is_ascii_alphanumeric()).unwrap_or(rest.len());
        let word = &rest[..word_len];
        let prefix = word.trim_end_matches(|c: char| c.is_ascii_digit());
        let (kept, len) = if rest.get(..UUID_LEN).is_some_and(is_uuid) {
            (Some(""), UUID_LEN)
        } else if word_len >= 8 && is_hex(word) {
            (Some(""), word_len)
        } else if word_len - prefix.len() >= 4 {
            (Some(prefix), word_len)
        } else {
            (None, word_len.max(first.len_utf8()))
        };
        match kept {
            Some(prefix) => normalized.extend([prefix, PLACEHOLDER]),
            None => normalized.push_str(&rest[..len]),
        }
        rest = &rest[len..];
    }
    normalized
}

fn is_hex(word: &str) -> bool {
    word.bytes().all(|byte| byte.is_ascii_hexdigit())
}

fn is_uuid(text: &str) -> bool {
    text.split('-').map(str::len).eq(UUID_GROUPS) && text.split('-').all(is_hex)
}

/// Percent-encodes every byte that a shell, a string literal or a token could interpret.
pub(crate) fn escape(name: &str) -> String {
    const SPECIAL: &AsciiSet = &NON_ALPHANUMERIC.remove(b'.').remove(b'_').remove(b'-');
    utf8_percent_encode(name, SPECIAL).to_string()
}

/// Reverses [`escape`].
pub(crate) fn unescape(text: &str) -> Option<String> {
    let is_escape = |part: &str| part.get(..2).is_some_and(|hex| u8::from_str_radix(hex, 16).is_ok());
    let name = percent_decode_str(text).decode_utf8().ok()?;
    text.split('%').skip(1).all(is_escape).then(|| name.into_owned())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn generated_parts_are_replaced() {
        for (name, expected) in [
            ("billing-1", "billing-1"),
            ("größe-v2", "größe-v2"),
            ("test-550e8400-e29b-abcd-a716-446655440000-in", "test-ID-in"),
            ("orders_9f8e7d6c5b", "orders_ID"),
            ("worker41873@host", "workerID@host"),
        ] {
            assert_eq!(normalize(name), expected);
            assert_eq!(normalize(expected), expected);
        }
    }
}
