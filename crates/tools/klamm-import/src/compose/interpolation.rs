//! Substitutes `$VAR`, `${VAR}`, `${VAR:-default}` and the other forms that Compose defines.

use klamm_sorted::SortedSet;

use crate::compose::StringMap;

/// The maximum number of bytes that substitutions may add to one compose file.
const MAX_SUBSTITUTED_BYTES: usize = 16 << 20;
const MAX_DEPTH: usize = 16;

/// The variables of a compose file.
pub(crate) struct Interpolator {
    pub(crate) variables: StringMap,
    /// The unset variables that were replaced by an empty string.
    pub(crate) unset: SortedSet<String>,
    substituted_bytes: usize,
}

impl Interpolator {
    pub(crate) const fn new(variables: StringMap) -> Self {
        Self { variables, unset: SortedSet::new(), substituted_bytes: 0 }
    }

    /// Returns `text` with its variables substituted. `local` supplies those that are unset.
    pub(crate) fn expand(&mut self, text: &str, local: &StringMap) -> Result<String, String> {
        self.expand_nested(text, local, 0)
    }

    fn expand_nested(&mut self, mut text: &str, local: &StringMap, depth: usize) -> Result<String, String> {
        if depth > MAX_DEPTH {
            return Err(format!("${{…}} is nested more than {MAX_DEPTH} levels deep; simplify it"));
        }
        let mut expanded = String::new();
        while let Some((before, after)) = text.split_once('$') {
            expanded += before;
            let (expression, rest) = match after.strip_prefix('{') {
                Some(inner) => split_at_closing_brace(inner)
                    .ok_or("a ${ has no closing brace; add it, or write $$ for a dollar sign")?,
                None if after.starts_with(|c: char| c.is_ascii_alphabetic() || c == '_') => split_name(after),
                None => {
                    expanded.push('$');
                    text = after.strip_prefix('$').unwrap_or(after);
                    continue;
                }
            };
            let value = self.evaluate(expression, local, depth)?;
            self.substituted_bytes += value.len();
            if self.substituted_bytes > MAX_SUBSTITUTED_BYTES {
                return Err("variables expand to more than 16 MiB; use fewer nested variables".to_owned());
            }
            expanded += &value;
            text = rest;
        }
        Ok(expanded + text)
    }

    /// Evaluates the text between `${` and `}`.
    fn evaluate(&mut self, expression: &str, local: &StringMap, depth: usize) -> Result<String, String> {
        let (name, modifier) = split_name(expression);
        let value = self.variables.get(name).or_else(|| local.get(name));
        // With a colon, an empty variable counts as unset.
        let (value, operation) = match modifier.strip_prefix(':') {
            Some(operation) => (value.filter(|value| !value.is_empty()).cloned(), operation),
            None => (value.cloned(), modifier),
        };
        match (operation.split_at_checked(1), value) {
            (_, value) if modifier.is_empty() && !name.is_empty() => Ok(value.unwrap_or_else(|| {
                self.unset.insert(name.to_owned());
                String::new()
            })),
            (Some(("-" | "?", _)), Some(value)) => Ok(value),
            (Some(("-", text)), None) | (Some(("+", text)), Some(_)) => {
                self.expand_nested(text, local, depth + 1)
            }
            (Some(("+", _)), None) => Ok(String::new()),
            (Some(("?", message)), None) => {
                let message = if message.is_empty() { String::new() } else { format!(" ({message})") };
                Err(format!("the variable {name} is required{message}; export it, or set it in .env"))
            }
            _ => Err(format!(
                "invalid substitution of {name:?}: expected ${{NAME}} or ${{NAME:-default}}, or $$ for a \
                 dollar sign"
            )),
        }
    }
}

/// Splits `text` after the variable name that it starts with.
fn split_name(text: &str) -> (&str, &str) {
    text.split_at(text.find(|c: char| !c.is_ascii_alphanumeric() && c != '_').unwrap_or(text.len()))
}

/// Returns the text before and after the brace that closes an expression.
fn split_at_closing_brace(text: &str) -> Option<(&str, &str)> {
    let mut depth = 0_usize;
    for (at, c) in text.char_indices() {
        match c {
            '{' => depth += 1,
            '}' if depth == 0 => return Some((&text[..at], &text[at + 1..])),
            '}' => depth -= 1,
            _ => {}
        }
    }
    None
}
