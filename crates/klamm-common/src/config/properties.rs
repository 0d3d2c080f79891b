//! Parses Java `.properties` files like `Properties.load`.

use std::char::{REPLACEMENT_CHARACTER, decode_utf16};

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

/// A syntax error in a `.properties` file.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("line {line}: {why}")]
pub struct PropertiesError {
    /// The 1-based line number.
    pub line: usize,
    /// A description of the error.
    pub why: String,
}

/// Parses a `.properties` file. The encoding is UTF-16 (as saved by Windows) or UTF-8, with a
/// fallback to Latin-1 for lines that are not valid UTF-8. Duplicate names are all returned; Java
/// uses the last one.
///
/// # Errors
///
/// Returns an error if the file is binary or has a `\u` escape without four hexadecimal digits.
pub fn read_properties(bytes: &[u8]) -> Result<Vec<Property>, PropertiesError> {
    let text = decode(bytes);
    let mut lines = (1..).zip(lines(&text));
    let mut properties = Vec::new();
    while let Some((line, first)) = lines.next() {
        let invalid = |why: String| PropertiesError { line, why };
        if first.contains('\0') {
            return Err(invalid("not a text file (found a NUL character)".to_owned()));
        }
        let mut part = first.trim_start_matches(WHITESPACE);
        if part.is_empty() || part.starts_with(['#', '!']) {
            continue;
        }
        let mut whole = part.to_owned();
        while has_continuation(part) {
            whole.pop();
            part = lines.next().map_or("", |(_, next)| next.trim_start_matches(WHITESPACE));
            whole.push_str(part);
        }
        let (name, value) = split(&whole);
        let [name, value] = [unescape(name), unescape(value)];
        properties.push(Property { name: name.map_err(invalid)?, value: value.map_err(invalid)?, line });
    }
    Ok(properties)
}

fn decode(bytes: &[u8]) -> String {
    let wide = |bytes: &[u8], read: fn([u8; 2]) -> u16| {
        let units = bytes.chunks_exact(2).map(|pair| read([pair[0], pair[1]]));
        decode_utf16(units).map(|c| c.unwrap_or(REPLACEMENT_CHARACTER)).collect()
    };
    match bytes {
        [0xFF, 0xFE, rest @ ..] => wide(rest, u16::from_le_bytes),
        [0xFE, 0xFF, rest @ ..] => wide(rest, u16::from_be_bytes),
        // Without a byte order mark, assume that the first character is ASCII.
        [_, 0, ..] => wide(bytes, u16::from_le_bytes),
        [0, _, ..] => wide(bytes, u16::from_be_bytes),
        _ => {
            let rest = bytes.strip_prefix(b"\xEF\xBB\xBF").unwrap_or(bytes);
            // Decode each line separately, so that a line added in another encoding does not affect
            // the others.
            let lines =
                rest.split_inclusive(|byte| *byte == b'\n').map(|line| match std::str::from_utf8(line) {
                    Ok(text) => text.to_owned(),
                    Err(_) => line.iter().copied().map(char::from).collect(),
                });
            lines.collect()
        }
    }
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
    fn utf8_utf16_and_latin1_are_decoded() {
        let text = "broker.rack=Zürich\nnode.id=1\n";
        let expected = pairs(&[("broker.rack", "Zürich"), ("node.id", "1")]);
        let wide = |order: fn(u16) -> [u8; 2]| text.encode_utf16().flat_map(order).collect::<Vec<u8>>();
        let latin_1 = text.chars().map(|c| u8::try_from(u32::from(c)).unwrap()).collect::<Vec<u8>>();
        for bytes in [
            text.as_bytes().to_vec(),
            [b"\xEF\xBB\xBF", text.as_bytes()].concat(),
            latin_1,
            [&[0xFF, 0xFE], &*wide(u16::to_le_bytes)].concat(),
            [&[0xFE, 0xFF], &*wide(u16::to_be_bytes)].concat(),
            wide(u16::to_le_bytes),
            wide(u16::to_be_bytes),
        ] {
            assert_eq!(read(&bytes), expected, "{bytes:?}");
        }
        assert_eq!(read(b"a=\xC3\xBC\nb=\xFC\n"), pairs(&[("a", "ü"), ("b", "ü")]));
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
        assert_eq!(error(b"PK\x03\x04\0\0\0\0"), "line 1: not a text file (found a NUL character)");
    }
}
