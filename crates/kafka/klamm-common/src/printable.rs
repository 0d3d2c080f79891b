//! Escapes text from clients and files before it is shown to people.

/// Escapes control characters, as in `\n` and `\u{1b}`, so that a name or a value cannot add lines,
/// send commands to a terminal or reverse the direction of the text.
pub fn printable(text: &str) -> String {
    escape_except(text, &[])
}

/// Like [`printable`], for text whose line breaks and tabs are part of its layout.
pub fn printable_lines(text: &str) -> String {
    escape_except(text, &['\n', '\t'])
}

fn escape_except(text: &str, kept: &[char]) -> String {
    let mut escaped = String::with_capacity(text.len());
    for character in text.chars() {
        let sets_direction = matches!(character, '\u{202a}'..='\u{202e}' | '\u{2066}'..='\u{2069}');
        if (character.is_control() || sets_direction) && !kept.contains(&character) {
            escaped.extend(character.escape_default());
        } else {
            escaped.push(character);
        }
    }
    escaped
}
