//! Redacts passwords.

use std::borrow::Cow;

/// The placeholder for a secret.
pub(crate) const HIDDEN: &str = "…";

/// The delimiter of a multi-line string.
const LINES: &str = "\"\"\"";

/// Returns `true` if the property's value is a secret.
pub(crate) fn is_secret(name: &str) -> bool {
    name.ends_with("password") || name.ends_with("jaas.config")
}

/// Returns `true` if the source contains a secret.
pub fn has_secrets(text: &str) -> bool {
    matches!(hide(text), Cow::Owned(_))
}

/// Replaces each byte of every secret with `*`, so that all offsets stay valid.
pub(crate) fn hide(text: &str) -> Cow<'_, str> {
    let mut hidden = Cow::Borrowed(text);
    let mut from = 0;
    while let Some(found) = text[from..].find('=') {
        let equals = from + found;
        from = equals + 1;
        let name = text[..equals].trim_end().trim_end_matches('"');
        if !is_secret(name) {
            continue;
        }
        let begin = from + text[from..].len() - text[from..].trim_start_matches([' ', '\t']).len();
        let end = begin + value(&text[begin..]);
        hidden.to_mut().replace_range(begin..end, &stars(&text[begin..end]));
        from = end;
    }
    hidden
}

/// Returns the length of the value at the start of `text`.
fn value(text: &str) -> usize {
    if let Some(lines) = text.strip_prefix(LINES) {
        return lines.find(LINES).map_or(text.len(), |end| end + 2 * LINES.len());
    }
    let Some(quoted) = text.trim_start_matches('#').strip_prefix('"') else {
        return text.find([' ', '\t', '\r', '\n', ';', '}']).unwrap_or(text.len());
    };
    let before = text.len() - quoted.len();
    let mut is_escaped = false;
    let end = quoted.find(|c| {
        let ends = c == '"' && !is_escaped;
        is_escaped = c == '\\' && !is_escaped;
        ends
    });
    end.map_or(text.len(), |end| before + end + 1)
}

fn stars(text: &str) -> String {
    text.bytes().map(|byte| if byte == b'\n' { '\n' } else { '*' }).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn secrets_are_hidden_and_nothing_moves() {
        for (text, shown) in [
            ("user alice password=secret\ntopic t", "user alice password=******\ntopic t"),
            ("user a password = \"se \\\" cret\" x=1", "user a password = ************ x=1"),
            ("user a \"password\"=ä; topic t", "user a \"password\"=**; topic t"),
            ("config a.sasl.jaas.config=\"x\" b=y", "config a.sasl.jaas.config=*** b=y"),
            ("user a password=\"open\nnext", "user a password=*****\n****"),
            ("user a password=\"\"\"\na\n\"\"\" x=1", "user a password=***\n*\n*** x=1"),
            ("user a password=", "user a password="),
        ] {
            assert_eq!(hide(text), shown);
            assert_eq!(shown.len(), text.len());
            assert!(has_secrets(text));
        }
        assert!(!has_secrets("note \"a password is=secret\"\ntopic t x=1"));
    }
}
