//! Redacts passwords and keys.

use std::borrow::Cow;

use klamm_common::secrets::is_secret_config;

/// The placeholder for a secret.
pub(crate) const REDACTED: &str = "…";

/// The delimiter of a multi-line string.
const MULTILINE_QUOTES: &str = "\"\"\"";

/// Returns `true` if the property's value is a secret.
pub(crate) fn is_secret(name: &str) -> bool {
    // Without a dot, it is a step's own property, such as a record's `key`.
    name.ends_with("password") || name.contains('.') && is_secret_config(name)
}

/// Returns `true` if the source contains a secret.
pub fn has_secrets(text: &str) -> bool {
    matches!(redact(text), Cow::Owned(_))
}

/// Replaces each byte of every secret with `*`, so that all offsets stay valid.
pub(crate) fn redact(text: &str) -> Cow<'_, str> {
    let mut redacted = Cow::Borrowed(text);
    let mut from = 0;
    while let Some(found) = text[from..].find('=') {
        let equals = from + found;
        from = equals + 1;
        let name = text[..equals].trim_end().trim_end_matches('"');
        let is_separator = |letter: char| letter.is_whitespace() || matches!(letter, '"' | '{' | ';' | '=');
        if !name.rsplit(is_separator).next().is_some_and(is_secret) {
            continue;
        }
        let begin = from + text[from..].len() - text[from..].trim_start_matches([' ', '\t']).len();
        let end = begin + value_len(&text[begin..]);
        redacted.to_mut().replace_range(begin..end, &stars(&text[begin..end]));
        from = end;
    }
    redacted
}

/// Returns the length of the value at the start of `text`.
fn value_len(text: &str) -> usize {
    if let Some(lines) = text.strip_prefix(MULTILINE_QUOTES) {
        return lines.find(MULTILINE_QUOTES).map_or(text.len(), |end| end + 2 * MULTILINE_QUOTES.len());
    }
    let hashes = &text[..text.len() - text.trim_start_matches('#').len()];
    if !hashes.is_empty()
        && let Some(raw) = text[hashes.len()..].strip_prefix('"')
    {
        // A raw string can contain quotes, as a JAAS configuration does.
        let closing = format!("\"{hashes}");
        return raw.find(&closing).map_or(text.len(), |end| end + 2 * closing.len());
    }
    let Some(quoted) = text.strip_prefix('"') else {
        return text.find([' ', '\t', '\r', '\n', ';', '}']).unwrap_or(text.len());
    };
    let mut is_escaped = false;
    let end = quoted.find(|c| {
        let ends = c == '"' && !is_escaped;
        is_escaped = c == '\\' && !is_escaped;
        ends
    });
    end.map_or(text.len(), |end| end + 2)
}

fn stars(text: &str) -> String {
    text.bytes().map(|byte| if byte == b'\n' { '\n' } else { '*' }).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn secrets_are_redacted_without_changing_offsets() {
        for (text, shown) in [
            ("user alice password=secret\ntopic t", "user alice password=******\ntopic t"),
            ("user a password = \"se \\\" cret\" x=1", "user a password = ************ x=1"),
            ("user a \"password\"=ä; topic t", "user a \"password\"=**; topic t"),
            ("config a.sasl.jaas.config=\"x\" b=y", "config a.sasl.jaas.config=*** b=y"),
            ("user a password=\"open\nnext", "user a password=*****\n****"),
            ("user a password=\"\"\"\na\n\"\"\" x=1", "user a password=***\n*\n*** x=1"),
            ("alter-config ssl.keystore.key=k acks=1", "alter-config ssl.keystore.key=* acks=1"),
            ("config a.sasl.jaas.config=#\"u=\"x\";\"# b=y", "config a.sasl.jaas.config=********** b=y"),
            ("user a password=", "user a password="),
        ] {
            assert_eq!(redact(text), shown);
            assert_eq!(shown.len(), text.len());
            assert!(has_secrets(text));
        }
        assert!(!has_secrets("note \"a password is=secret\"\ntopic t x=1\nproduce a t key=k"));
    }
}
