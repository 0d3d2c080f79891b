//! Translates the syntax of `java.util.regex.Pattern` to that of the `regex` crate, where the same
//! text would otherwise match different strings.

use regex::Regex;

/// Java's POSIX classes, such as `\p{Alpha}`, which match only ASCII characters.
const POSIX_CLASSES: [&str; 13] = [
    "Lower", "Upper", "ASCII", "Alpha", "Digit", "Alnum", "Punct", "Graph", "Print", "Blank", "Cntrl",
    "XDigit", "Space",
];

/// Returns the equivalent of a Java pattern.
///
/// # Errors
///
/// Returns the reason if the pattern is invalid, or uses a construct that has no equivalent.
pub(super) fn translate(pattern: &str) -> Result<String, String> {
    let unsupported = |what: &str| Err(format!("klamm does not support {what}; rewrite the rule without it"));
    let (mut translated, mut rest) = (String::new(), pattern);
    let (mut class_depth, mut follows_quantifier) = (0_usize, false);
    while let Some(letter) = take_char(&mut rest) {
        let in_class = class_depth > 0;
        match letter {
            '\\' => match take_char(&mut rest) {
                Some('1'..='9' | 'k') => return unsupported("a backreference in a pattern"),
                Some(escaped) => translated += &translate_escape(escaped, &mut rest),
                None => translated.push('\\'),
            },
            '(' if !in_class && ["?=", "?!", "?<=", "?<!"].iter().any(|start| rest.starts_with(start)) => {
                return unsupported("look-ahead or look-behind");
            }
            '(' if !in_class && flags(rest).contains('U') => return unsupported("the flag U"),
            '+' if follows_quantifier => return unsupported("a possessive quantifier"),
            // In a class, the `regex` crate gives `--`, `~~` and `[:alpha:]` a special meaning.
            '-' if in_class && rest.starts_with('-') => return unsupported("-- in a character class"),
            '~' | ':' if in_class => translated += &format!(r"\x{:02X}", u32::from(letter)),
            _ => translated.push(letter),
        }
        match letter {
            '[' => class_depth += 1,
            ']' => class_depth = class_depth.saturating_sub(1),
            _ => {}
        }
        follows_quantifier = !in_class && matches!(letter, '*' | '+' | '?' | '}');
    }
    match Regex::new(&translated) {
        Ok(_) => Ok(translated),
        // The reason is the last line of the error, after a picture of the pattern.
        Err(error) => {
            let error = error.to_string();
            Err(error.lines().last().unwrap_or_default().trim_start_matches("error: ").to_owned())
        }
    }
}

fn take_char(rest: &mut &str) -> Option<char> {
    let mut letters = rest.chars();
    let letter = letters.next();
    *rest = letters.as_str();
    letter
}

/// Returns the flags at the start of a group such as `(?i)`, given the text after its parenthesis.
fn flags(group: &str) -> &str {
    let flags = group.strip_prefix('?').unwrap_or_default();
    flags.split([':', ')', '<']).next().unwrap_or_default()
}

/// Translates the escape sequence `\letter`, and consumes its argument from `rest`.
fn translate_escape(letter: char, rest: &mut &str) -> String {
    let negation = if letter.is_ascii_uppercase() { "^" } else { "" };
    match letter {
        'd' | 'D' => format!("[{negation}0-9]"),
        'w' | 'W' => format!("[{negation}0-9A-Za-z_]"),
        's' | 'S' => format!(r"[{negation}\x20\t-\r]"),
        'v' | 'V' => format!(r"[{negation}\n-\r\x85\u2028\u2029]"),
        '<' | '>' => letter.to_string(),
        'Q' => {
            let (literal, after) = rest.split_once(r"\E").unwrap_or((rest, ""));
            *rest = after;
            regex::escape(literal)
        }
        'p' | 'P' | 'x' => {
            let Some((name, after)) = rest.strip_prefix('{').and_then(|rest| rest.split_once('}')) else {
                return format!(r"\{letter}");
            };
            *rest = after;
            match POSIX_CLASSES.contains(&name) {
                true => format!("[{negation}[:{}:]]", name.to_lowercase()),
                false => format!(r"\{letter}{{{name}}}"),
            }
        }
        _ => format!(r"\{letter}"),
    }
}
