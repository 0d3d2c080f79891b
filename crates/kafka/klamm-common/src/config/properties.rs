//! Parses Java `.properties` files like `Properties.load`.

use crate::text::{Decoded, TextError};

/// The characters that Java treats as whitespace within a line.
const WHITESPACE: [char; 3] = [' ', '\t', '\x0C'];

/// One entry of a `.properties` file.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Property {
    pub name: String,
    /// The value, including trailing whitespace.
    pub value: String,
    /// The 1-based number of the line on which the entry starts.
    pub line: usize,
}

/// An error in a `.properties` file.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum PropertiesError {
    #[error(transparent)]
    Text(#[from] TextError),
    /// A syntax error in the entry that starts on this 1-based line.
    #[error("line {line}: {why}")]
    Syntax { line: usize, why: String },
}

/// Parses a `.properties` file. Duplicate names are all returned; Java uses the last one.
///
/// # Errors
///
/// Returns an error for an invalid byte outside a comment, and for a `\u` escape without four
/// hexadecimal digits.
pub fn read_properties(bytes: &[u8]) -> Result<Vec<Property>, PropertiesError> {
    let decoded = Decoded::new(bytes);
    let mut lines = (1..).zip(lines(&decoded.text));
    let mut properties = Vec::new();
    while let Some((line, first)) = lines.next() {
        let invalid = |why: String| PropertiesError::Syntax { line, why };
        let mut part = first.trim_start_matches(WHITESPACE);
        if part.is_empty() || part.starts_with(['#', '!']) {
            continue;
        }
        decoded.check_line(line, part)?;
        let mut whole = part.to_owned();
        while has_continuation(part) {
            whole.pop();
            let (number, next) = lines.next().unwrap_or_default();
            decoded.check_line(number, next)?;
            part = next.trim_start_matches(WHITESPACE);
            whole.push_str(part);
        }
        let (name, value) = split(&whole);
        let [name, value] = [unescape(name), unescape(value)];
        properties.push(Property { name: name.map_err(invalid)?, value: value.map_err(invalid)?, line });
    }
    Ok(properties)
}

/// Splits text into lines that end with LF, CRLF or CR.
fn lines(text: &str) -> impl Iterator<Item = &str> {
    text.split('\n').flat_map(|line| line.strip_suffix('\r').unwrap_or(line).split('\r'))
}

/// Returns whether a line ends with an unescaped backslash.
fn has_continuation(line: &str) -> bool {
    line.bytes().rev().take_while(|byte| *byte == b'\\').count() % 2 == 1
}

/// Splits a line into name and value at the first unescaped `=`, `:` or whitespace.
fn split(line: &str) -> (&str, &str) {
    let mut escaped = false;
    let end = line.find(|c| {
        let ends = !escaped && (WHITESPACE.contains(&c) || matches!(c, '=' | ':'));
        escaped = !escaped && c == '\\';
        ends
    });
    let (name, rest) = line.split_at(end.unwrap_or(line.len()));
    let rest = rest.trim_start_matches(WHITESPACE);
    (name, rest.strip_prefix(['=', ':']).unwrap_or(rest).trim_start_matches(WHITESPACE))
}

fn unescape(text: &str) -> Result<String, String> {
    if !text.contains('\\') {
        return Ok(text.to_owned());
    }
    // Collect UTF-16 code units, because a surrogate pair such as `\uD83D\uDE00` is one character.
    let mut units: Vec<u16> = Vec::with_capacity(text.len());
    let mut rest = text.chars();
    while let Some(c) = rest.next() {
        let c = match c {
            '\\' => match rest.next() {
                Some('u') => {
                    let after = rest.as_str();
                    let digits = after.get(..4).filter(|four| four.bytes().all(|b| b.is_ascii_hexdigit()));
                    let unit =
                        digits.and_then(|four| u16::from_str_radix(four, 16).ok()).ok_or_else(|| {
                            let seen: String = after.chars().take(4).collect();
                            format!(
                                "invalid escape \\u{seen}: \\u must be followed by four hexadecimal \
                             digits. Write a literal backslash as \\\\, or use / in paths"
                            )
                        })?;
                    units.push(unit);
                    rest = after[4..].chars();
                    continue;
                }
                Some('t') => '\t',
                Some('n') => '\n',
                Some('r') => '\r',
                Some('f') => '\x0C',
                Some(other) => other,
                None => break,
            },
            c => c,
        };
        units.extend_from_slice(c.encode_utf16(&mut [0; 2]));
    }
    Ok(String::from_utf16_lossy(&units))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn read(bytes: &[u8]) -> Vec<(String, String)> {
        read_properties(bytes).unwrap().into_iter().map(|p| (p.name, p.value)).collect()
    }

    fn pairs(entries: &[(&str, &str)]) -> Vec<(String, String)> {
        entries.iter().map(|(name, value)| ((*name).to_owned(), (*value).to_owned())).collect()
    }

    /// The expected values are the result of `Properties.load` in Java 17.
    #[test]
    fn properties_parse_like_java() {
        let text = "# a comment \\\n! another\n\n  a = 1 \nb:2\nc 3\nd\t=\t4\ne==5\nf\n\\=g\\ h\\::=6\n\
                    i=one,\\\n   two\\\n  # three\nj=C\\:\\\\x\\\\\nk=\\u00e9\\uD83D\\uDE00\\t.\\z\nl=1\\\n\nm=é\\";
        let expected = pairs(&[
            ("a", "1 "),
            ("b", "2"),
            ("c", "3"),
            ("d", "4"),
            ("e", "=5"),
            ("f", ""),
            ("=g h:", "=6"),
            ("i", "one,two# three"),
            ("j", "C:\\x\\"),
            ("k", "é😀\t.z"),
            ("l", "1"),
            ("m", "é"),
        ]);
        assert_eq!(read(text.as_bytes()), expected);
        assert_eq!(read(text.replace('\n', "\r\n").as_bytes()), expected);
        assert_eq!(read(text.replace('\n', "\r").as_bytes()), expected);
        assert_eq!(read_properties(text.as_bytes()).unwrap()[8].line, 14);
    }

    #[test]
    fn invalid_byte_is_accepted_only_in_a_comment() {
        assert_eq!(read(b"# Z\xFCrich\na=\xC3\xBC\n"), pairs(&[("a", "ü")]));
        assert_eq!(read(b"\xFF\xFEa\0=\0\xFC\0"), pairs(&[("a", "ü")]));
        let invalid = |line| Err(TextError::Invalid { line, encoding: "UTF-8" }.into());
        assert_eq!(read_properties(b"a=1\rb=Z\xFCrich"), invalid(2));
        assert_eq!(read_properties(b"a=1\nb=x,\\\n  #Z\xFCrich"), invalid(3));
    }

    #[test]
    fn invalid_escapes_and_binary_files_are_rejected() {
        let error = |bytes: &[u8]| read_properties(bytes).unwrap_err().to_string();
        let path = error(b"a=1\nlog.dirs=C:\\users\\me\n");
        assert!(
            path.starts_with(
                "line 2: invalid escape \\users: \\u must be followed by four hexadecimal digits"
            ),
            "{path}"
        );
        assert!(error(b"a=\\u+123").contains("\\u+123"));
        assert!(error("a=\\u12é4".as_bytes()).contains("\\u12é4"));
        assert_eq!(error(b"PK\x03\x04\0\0\0\0"), "line 1 contains NUL characters; encode the text as UTF-8");
    }
}
