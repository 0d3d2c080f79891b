//! Regular expressions of `pattern` and `patternProperties`, under a budget for their compilation.

use regex::{Error, Regex, RegexBuilder};

use super::limits::{LARGE_PATTERN_COST, MAX_PATTERNS};
use crate::schema::InvalidSchema;

const SMALL_PATTERN_BYTES: usize = 32 << 10;
const MAX_SOURCE_BYTES: usize = 4096;

/// A compiler that counts the regular expressions of one schema.
#[derive(Default)]
pub(super) struct Patterns {
    spent: usize,
}

impl Patterns {
    /// Compiles an ECMA-262 regular expression. Returns `None` if the `regex` crate cannot match
    /// it, which is so for lookaround and backreferences. Such a schema is still valid.
    pub(super) fn compile(&mut self, source: &str) -> Result<Option<Regex>, InvalidSchema> {
        let Some(source) = translate(source) else { return Ok(None) };
        for cost in [1, LARGE_PATTERN_COST] {
            self.spent += cost;
            if self.spent > MAX_PATTERNS {
                return Err(InvalidSchema::new(format!(
                    "the schema has more than {MAX_PATTERNS} regular expressions, or too many large ones; \
                     move repeated ones to definitions"
                )));
            }
            match RegexBuilder::new(&source).size_limit(cost * SMALL_PATTERN_BYTES).build() {
                Err(Error::CompiledTooBig(_)) => {}
                compiled => return Ok(compiled.ok()),
            }
        }
        Ok(None)
    }
}

/// Rewrites the character classes that have a different meaning in the `regex` crate.
fn translate(source: &str) -> Option<String> {
    const SPACE: &str =
        r"\t-\r \xA0\x{1680}\x{2000}-\x{200A}\x{2028}\x{2029}\x{202F}\x{205F}\x{3000}\x{FEFF}";
    if source.len() > MAX_SOURCE_BYTES {
        return None;
    }
    let mut out = String::new();
    let mut chars = source.chars();
    while let Some(c) = chars.next() {
        if c != '\\' {
            out.push(c);
            continue;
        }
        match chars.next()? {
            'd' => out.push_str("[0-9]"),
            'D' => out.push_str("[^0-9]"),
            'w' => out.push_str("[0-9A-Za-z_]"),
            'W' => out.push_str("[^0-9A-Za-z_]"),
            's' => out.extend(["[", SPACE, "]"]),
            'S' => out.extend(["[^", SPACE, "]"]),
            // `\<` and `\>` would be word boundaries.
            literal @ ('<' | '>') => out.push(literal),
            // boon rejects `\a`.
            'a' => return None,
            other => out.extend(['\\', other]),
        }
    }
    Some(out)
}
