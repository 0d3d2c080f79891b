//! Translates globs and POSIX regular expressions. `None` is a form that is not supported.

use std::rc::Rc;

use regex::{Captures, NoExpand, Regex, RegexBuilder};

use super::syntax::Word;
use super::{ITEM_COST, PATTERN_COST, Shell, UNKNOWN};

const KEPT_PATTERNS: usize = 16;
const MAX_PATTERN_BYTES: usize = 1024;
const MAX_COMPILED_BYTES: usize = 256 << 10;

/// Translates a glob. `star` is the translation of `*`.
pub(super) fn glob_to_regex(glob: &str, star: &str) -> Option<String> {
    let (mut regex, mut characters) =
        (String::new(), Some(glob).filter(|glob| glob.len() <= MAX_PATTERN_BYTES)?.chars());
    while let Some(character) = characters.next() {
        match character {
            '*' => regex += star,
            '?' => regex.push('.'),
            '[' if characters.as_str().contains(']') => regex += &bracket(&mut characters, &['!', '^'])?,
            // This may be an extended glob, and another bracket would take quadratic time.
            '(' | '[' if characters.as_str().contains([')', '[']) => return None,
            '\\' => regex += &regex::escape(&characters.next()?.to_string()),
            _ => regex += &regex::escape(&character.to_string()),
        }
    }
    Some(regex)
}

/// Translates a basic or an extended regular expression.
pub(super) fn posix_to_regex(pattern: &str, is_extended: bool) -> Option<String> {
    let (mut regex, mut characters) = (String::new(), pattern.chars());
    while let Some(character) = characters.next() {
        let is_last = characters.as_str().is_empty();
        match character {
            '[' => regex += &bracket(&mut characters, &['^'])?,
            '\\' => match characters.next()? {
                operator @ ('+' | '?' | '|' | '(' | ')' | '{' | '}') if !is_extended => regex.push(operator),
                '<' | '>' | '`' | '\'' => return None,
                'w' => regex += "[[:word:]]",
                'b' => regex += "(?-u:\\b)",
                other if other.is_ascii_punctuation() || "sS".contains(other) => regex.extend(['\\', other]),
                _ => return None,
            },
            '+' | '?' | '|' | '(' | ')' | '{' | '}' if !is_extended => regex.extend(['\\', character]),
            // These have another meaning in the `regex` crate, or differ between implementations.
            '?' if regex.ends_with(['(', '*', '+', '?', '}']) => return None,
            '*' if regex.ends_with('^') => return None,
            '^' if !is_extended && !regex.is_empty() && !regex.ends_with('|') => return None,
            '$' if !is_extended && !is_last && !characters.as_str().starts_with("\\|") => return None,
            _ => regex.push(character),
        }
    }
    Some(regex)
}

/// Translates a bracket expression whose `[` has been read.
fn bracket(characters: &mut std::str::Chars<'_>, negations: &[char]) -> Option<String> {
    let text = characters.as_str();
    let mut rest = text.strip_prefix(negations).unwrap_or(text);
    let mut regex = String::from(if rest.len() < text.len() { "[^" } else { "[" });
    while !rest.starts_with(']') {
        let length = match rest.chars().next()? {
            '[' if rest.starts_with("[:") => rest.find(":]")? + 2,
            '[' | '\\' => return None,
            '&' | '~' | '-' if regex.ends_with(&rest[..1]) => return None,
            other => other.len_utf8(),
        };
        regex += &rest[..length];
        rest = &rest[length..];
    }
    *characters = rest[1..].chars();
    (!matches!(&*regex, "[" | "[^")).then(|| regex + "]")
}

/// Estimates the number of states of a pattern. A repetition with a count multiplies them.
fn size(pattern: &str) -> usize {
    let has_count = pattern.matches('{').count() > pattern.matches("\\{").count();
    (1 + pattern.len()) * if has_count { 32 } else { 1 }
}

impl Shell<'_, '_> {
    /// Compiles a translated pattern.
    pub(super) fn regex(&mut self, pattern: &str) -> Option<Rc<Regex>> {
        if let Some(regex) = self.patterns.iter().find(|regex| regex.as_str() == pattern) {
            return Some(regex.clone());
        }
        if pattern.contains(UNKNOWN) || !self.spend(PATTERN_COST + 256 * size(pattern)) {
            return None;
        }
        let regex = RegexBuilder::new(pattern)
            .dot_matches_new_line(true)
            .size_limit(MAX_COMPILED_BYTES)
            .build()
            .ok()?;
        self.patterns.insert(0, Rc::new(regex));
        self.patterns.truncate(KEPT_PATTERNS);
        self.patterns.first().cloned()
    }

    /// Returns the first match in a string, or `None` if the result is not known.
    pub(super) fn search<'t>(&mut self, regex: &Regex, text: &'t str) -> Option<Option<Captures<'t>>> {
        let is_known =
            self.spend((4 + 2 * text.len()).saturating_mul(size(regex.as_str()))) && !text.contains(UNKNOWN);
        is_known.then(|| regex.captures(text))
    }

    /// Replaces the first match, or all of them.
    pub(super) fn replace(
        &mut self,
        regex: &Regex,
        text: &str,
        replacement: &str,
        replaces_all: bool,
    ) -> Option<String> {
        let most_matches = if replaces_all { 1 + text.len() } else { 1 };
        self.search(regex, text)?;
        self.spend(most_matches.saturating_mul(ITEM_COST + replacement.len()))
            .then(|| regex.replacen(text, usize::from(!replaces_all), NoExpand(replacement)).into_owned())
    }

    /// Returns whether a value matches a glob, if that is known.
    pub(super) fn matches(&mut self, value: &str, glob: &Word) -> Option<bool> {
        let glob = self.pattern(glob);
        if !glob.contains(['*', '?', '[', '\\', '(', '\0']) && !value.contains(UNKNOWN) {
            return Some(value == glob);
        }
        let regex = self.regex(&format!("^{}$", glob_to_regex(&glob, ".*")?))?;
        Some(self.search(&regex, value)?.is_some())
    }
}
