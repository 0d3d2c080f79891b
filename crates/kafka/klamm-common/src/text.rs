//! Turns bytes into text. It is UTF-8 unless a byte order mark states UTF-16, as in the files that
//! Windows PowerShell writes. Nothing is guessed.

use std::borrow::Cow;

pub use encoding_rs::Encoding;
use encoding_rs::UTF_8;

/// Bytes that are no text in their encoding.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum TextError {
    #[error("line {line} is not valid {encoding}; encode the text as UTF-8")]
    Invalid { line: usize, encoding: &'static str },
    /// UTF-16 without a byte order mark looks like this.
    #[error("line {line} contains NUL characters; encode the text as UTF-8")]
    Nul { line: usize },
}

/// Text in which each invalid sequence of bytes has been replaced.
pub(crate) struct Decoded<'a> {
    pub(crate) text: Cow<'a, str>,
    encoding: &'static Encoding,
    has_replacements: bool,
}

impl<'a> Decoded<'a> {
    pub(crate) fn new(bytes: &'a [u8]) -> Self {
        let (text, encoding, has_replacements) = UTF_8.decode(bytes);
        Self { text, encoding, has_replacements }
    }

    /// Checks a line of the text, which has this 1-based number.
    pub(crate) fn check_line(&self, line: usize, text: &str) -> Result<(), TextError> {
        if text.contains('\0') {
            return Err(TextError::Nul { line });
        }
        if self.has_replacements && text.contains(char::REPLACEMENT_CHARACTER) {
            return Err(TextError::Invalid { line, encoding: self.encoding.name() });
        }
        Ok(())
    }
}

/// Decodes text, and removes its byte order mark.
///
/// # Errors
///
/// Returns an error for an invalid byte or a NUL character.
pub fn decode(bytes: &[u8]) -> Result<Cow<'_, str>, TextError> {
    let decoded = Decoded::new(bytes);
    for (number, line) in (1..).zip(decoded.text.lines()) {
        decoded.check_line(number, line)?;
    }
    Ok(decoded.text)
}

#[cfg(test)]
mod tests {
    use super::*;

    const TEXT: &str = "Zürich 🦀\r\n\u{fffd}\n";

    fn utf_16(text: &str, order: fn(u16) -> [u8; 2]) -> Vec<u8> {
        text.encode_utf16().flat_map(order).collect()
    }

    #[test]
    fn byte_order_mark_selects_the_encoding() {
        let marked = format!("\u{feff}{TEXT}");
        for bytes in [
            TEXT.as_bytes(),
            marked.as_bytes(),
            &utf_16(&marked, u16::to_le_bytes),
            &utf_16(&marked, u16::to_be_bytes),
        ] {
            assert_eq!(decode(bytes).unwrap(), TEXT, "{bytes:?}");
        }
    }

    #[test]
    fn other_encodings_are_errors_with_their_line() {
        let invalid = |line, encoding| Err(TextError::Invalid { line, encoding });
        assert_eq!(decode(b"a\nZ\xfcrich\n"), invalid(2, "UTF-8"));
        assert_eq!(decode(b"\xff\xfea\0\n\0b"), invalid(2, "UTF-16LE"));
        assert_eq!(decode(&utf_16(TEXT, u16::to_le_bytes)), Err(TextError::Nul { line: 1 }));
    }
}
