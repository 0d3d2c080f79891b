//! Words for commands that a user may paste into a shell.

use std::fmt::Write as _;

/// Quotes a word if necessary. Control characters, which a terminal might interpret, are escaped
/// with the `$'…'` syntax, so the result is one line.
pub fn quote(word: &str) -> String {
    let is_plain = |character: char| character.is_ascii_alphanumeric() || "@%+=:,./_-".contains(character);
    if !word.is_empty() && word.chars().all(is_plain) {
        return word.to_owned();
    }
    if !word.contains(char::is_control) {
        return format!("'{}'", word.replace('\'', r"'\''"));
    }
    let mut quoted = "$'".to_owned();
    for character in word.chars() {
        match character {
            '\n' | '\t' | '\r' | '\\' | '\'' => quoted.extend(character.escape_default()),
            _ if character.is_control() => {
                for byte in character.encode_utf8(&mut [0; 4]).bytes() {
                    let _ = write!(quoted, "\\{byte:03o}");
                }
            }
            _ => quoted.push(character),
        }
    }
    quoted + "'"
}

#[cfg(test)]
mod tests {
    use std::process::Command;

    use super::*;

    #[test]
    fn quoted_arguments_round_trip_through_bash() {
        let names =
            ["orders", "", "a b", "it's", "$(touch x)`id`", "a\nb\x1b[31m", "'\\\n", "ü\u{85}f", "*;&|"];
        for name in names {
            let command = format!("printf %s {}", quote(name));
            assert!(!command.contains(char::is_control), "{command:?}");
            let output = Command::new("bash").args(["-c", &command]).output().unwrap();
            assert_eq!(String::from_utf8(output.stdout).unwrap(), name, "{command}");
        }
    }
}
