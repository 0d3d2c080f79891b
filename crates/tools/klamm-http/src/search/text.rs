//! Finds text in a key, a value or a header. In JSON, the layout does not matter, because the
//! console displays a record with other whitespace than it has.

use memchr::memmem::Finder;

/// The characters between the tokens of JSON.
const PUNCTUATION: &[u8] = b"{}[],:";

pub(super) struct TextFinder<'a> {
    exact: Finder<'a>,
    /// The text without its layout, if it can span several tokens of JSON.
    compact: Option<Finder<'static>>,
    /// A part that every match contains unchanged.
    pub(super) required: Finder<'a>,
}

impl<'a> TextFinder<'a> {
    pub(super) fn new(text: &'a str) -> Self {
        let text = text.as_bytes();
        let tokens = text.split(|byte| PUNCTUATION.contains(byte)).map(<[u8]>::trim_ascii);
        let is_one_token = !text.iter().any(|byte| PUNCTUATION.contains(byte));
        let required =
            if is_one_token { text } else { tokens.max_by_key(|token| token.len()).unwrap_or_default() };
        Self {
            exact: Finder::new(text),
            compact: (!is_one_token).then(|| Finder::new(&without_layout(text)).into_owned()),
            required: Finder::new(required),
        }
    }

    pub(super) fn is_in(&self, bytes: &[u8]) -> bool {
        if self.exact.find(bytes).is_some() {
            return true;
        }
        let Some(compact) = &self.compact else { return false };
        let is_json = matches!(bytes.trim_ascii_start().first(), Some(b'{' | b'['));
        is_json && self.required.find(bytes).is_some() && compact.find(&without_layout(bytes)).is_some()
    }
}

/// Removes the whitespace around the punctuation, and at both ends.
fn without_layout(json: &[u8]) -> Vec<u8> {
    let mut compact = Vec::with_capacity(json.len());
    for part in json.split_inclusive(|byte| PUNCTUATION.contains(byte)) {
        let ends_with_punctuation = part.last().is_some_and(|byte| PUNCTUATION.contains(byte));
        let (token, punctuation) = part.split_at(part.len() - usize::from(ends_with_punctuation));
        compact.extend(token.trim_ascii());
        compact.extend(punctuation);
    }
    compact
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn layout_is_ignored_only_in_json() {
        for (text, value, expected) in [
            (r#""id": 7"#, r#"{"id":7}"#, true),
            (r#""id":7,"a""#, "{\"id\" : 7,\n  \"a\": 1}", true),
            (r#"  "id": 7,   "a": ["#, r#"{"id":7,"a":[1]}"#, true),
            (r#""id": 8"#, r#"{"id":7}"#, false),
            (r#""a b": 7"#, r#"{"ab":7}"#, false),
            ("id: 7", "id:7", false),
            (" id", r#"{"a":"id"}"#, false),
        ] {
            assert_eq!(TextFinder::new(text).is_in(value.as_bytes()), expected, "{text} in {value}");
        }
    }
}
