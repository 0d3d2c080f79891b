//! A line reader that handles CRLF, byte-order marks and UTF-16.

use std::io::{self, BufRead as _, BufReader, Read};

use klamm_common::text::{Encoding, TextError};

/// The problem of input for which [`Lines::has_cr_endings`] is true, with its remedy.
pub const CR_ENDINGS: &str = "its lines end with CR alone; convert them with tr '\\r' '\\n'";

/// A reader that yields lines as bytes.
///
/// Line endings (LF or CRLF) and a leading byte-order mark are removed. Input with a UTF-16
/// byte-order mark, as written by Windows shells, is converted to UTF-8. All other bytes are
/// unchanged.
pub struct Lines<R> {
    input: BufReader<R>,
    /// The number of lines read so far.
    count: u64,
    /// `None` unless the input is UTF-16.
    utf16: Option<&'static Encoding>,
    has_cr_endings: bool,
}

impl<R: Read> Lines<R> {
    /// Creates a reader with a buffer of `capacity` bytes.
    pub fn new(capacity: usize, input: R) -> Self {
        Self {
            input: BufReader::with_capacity(capacity, input),
            count: 0,
            utf16: None,
            has_cr_endings: false,
        }
    }

    /// Reads the next line into `line`. Returns `false` at the end of the input.
    ///
    /// # Errors
    ///
    /// Returns an error if reading fails, or if input with a UTF-16 byte-order mark is not valid
    /// UTF-16.
    pub fn next(&mut self, line: &mut Vec<u8>) -> io::Result<bool> {
        line.clear();
        if self.input.read_until(b'\n', line)? == 0 {
            return Ok(false);
        }
        if self.count == 0 {
            self.strip_bom(line);
            if line.is_empty() {
                return Ok(false);
            }
        }
        self.count += 1;
        if let Some(encoding) = self.utf16 {
            self.read_utf16_line(encoding, line)?;
        }
        if line.last() == Some(&b'\n') {
            line.pop();
            if line.last() == Some(&b'\r') {
                line.pop();
            }
        } else if self.count == 1 {
            self.has_cr_endings = str::from_utf8(line).is_ok_and(|text| text.trim_end().contains('\r'));
        }
        Ok(true)
    }

    /// Returns whether the input was text with several lines that end with CR, and so has been read
    /// as one line.
    pub const fn has_cr_endings(&self) -> bool {
        self.has_cr_endings
    }

    /// Returns the number of lines read, which is the 1-based number of the last line.
    pub const fn count(&self) -> u64 {
        self.count
    }

    /// Returns whether the buffer is empty, so that the next read may block, for example on
    /// interactive input.
    pub fn may_block(&self) -> bool {
        self.input.buffer().is_empty()
    }

    /// Removes a byte-order mark and records the encoding that it indicates.
    fn strip_bom(&mut self, line: &mut Vec<u8>) {
        if let Some((encoding, length)) = Encoding::for_bom(line) {
            line.drain(..length);
            self.utf16 = Some(encoding).filter(|encoding| !encoding.is_ascii_compatible());
        }
    }

    /// Reads the rest of a UTF-16 line and converts it to UTF-8. On entry, `line` ends at the first
    /// `0x0A` byte, which may be part of another character.
    fn read_utf16_line(&mut self, encoding: &'static Encoding, line: &mut Vec<u8>) -> io::Result<()> {
        loop {
            if line.len() % 2 == 1 {
                self.input.by_ref().take(1).read_to_end(line)?;
            }
            let (pairs, rest) = line.as_chunks::<2>();
            let ended = pairs.last().is_some_and(|pair| encoding.decode_without_bom_handling(pair).0 == "\n");
            if ended || !rest.is_empty() || self.input.read_until(b'\n', line)? == 0 {
                break;
            }
        }
        let Some(text) = encoding.decode_without_bom_handling_and_without_replacement(line) else {
            let error = TextError::Invalid { line: self.count as usize, encoding: encoding.name() };
            return Err(io::Error::new(io::ErrorKind::InvalidData, error));
        };
        *line = text.into_owned().into_bytes();
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn lines(input: &[u8]) -> Vec<String> {
        // A one-byte buffer splits byte-order marks, code units and line endings across reads.
        let mut lines = Lines::new(1, input);
        let (mut line, mut all) = (Vec::new(), Vec::new());
        while lines.next(&mut line).unwrap() {
            all.push(String::from_utf8(line.clone()).unwrap());
        }
        assert_eq!(lines.count(), all.len() as u64);
        all
    }

    #[test]
    fn line_endings_and_bom_are_stripped() {
        assert_eq!(lines(b"a\nb\n\nc"), ["a", "b", "", "c"]);
        assert_eq!(lines(b"a\r\nb\r\n\r\nc\r\n"), ["a", "b", "", "c"]);
        assert_eq!(lines(b"a\rb\r\r\n"), ["a\rb\r"]);
        assert_eq!(lines("\u{feff}a\n\u{feff}b\n".as_bytes()), ["a", "\u{feff}b"]);
        assert_eq!(lines("\u{feff}".as_bytes()), [""; 0]);
        assert_eq!(lines("\u{feff}\n".as_bytes()), [""]);
    }

    #[test]
    fn utf_16_is_converted_to_utf_8() {
        // 0x0A is the low byte of the first character and the high byte of the second.
        let text = "\u{feff}\u{010a}\u{0a05} 🦀\r\n\nend";
        let bytes = |unit: fn(u16) -> [u8; 2]| text.encode_utf16().flat_map(unit).collect::<Vec<_>>();
        for input in [bytes(u16::to_le_bytes), bytes(u16::to_be_bytes)] {
            assert_eq!(lines(&input), ["\u{010a}\u{0a05} 🦀", "", "end"]);
        }
        let error = Lines::new(8, &b"\xFF\xFEa\0b"[..]).next(&mut Vec::new()).unwrap_err();
        assert_eq!(error.to_string(), "line 1 is not valid UTF-16LE; encode the text as UTF-8");
    }

    #[test]
    fn non_utf_8_bytes_are_preserved() {
        let mut line = Vec::new();
        Lines::new(8, &b"caf\xe9 \0\xff\n"[..]).next(&mut line).unwrap();
        assert_eq!(line, b"caf\xe9 \0\xff");
    }
}
