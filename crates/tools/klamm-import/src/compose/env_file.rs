//! Parses `.env` and the files in `env_file`.

use std::path::Path;

use crate::compose::interpolation::Interpolator;
use crate::compose::{StringMap, files};

/// Adds the variables in a file to `variables`. A value can refer to the variables before it.
pub(crate) fn read(
    path: &Path,
    interpolator: &mut Interpolator,
    variables: &mut StringMap,
) -> Result<(), String> {
    let text = files::read_text(path)?;
    let mut rest = text.trim_start();
    while !rest.is_empty() {
        let start = text.len() - rest.len();
        let invalid = |reason: &str| {
            format!("{}, line {}: {reason}", path.display(), 1 + text[..start].matches('\n').count())
        };
        let (line, mut next) = split_line(rest);
        let name_of = |text: &str| text.strip_prefix("export ").unwrap_or(text).trim().to_owned();
        match line.split_once(['=', ':']) {
            _ if line.starts_with('#') => {}
            // A name without a value takes the value from the environment.
            None => {
                let name = name_of(line);
                variables.extend(interpolator.variables.get(&name).map(|value| (name, value.clone())));
            }
            Some((name, unquoted)) => {
                let value = rest[name.len() + 1..].trim_start_matches([' ', '\t']);
                let value = match value.chars().next() {
                    Some(quote @ ('"' | '\'')) => {
                        let (value, after) = split_quoted(&value[1..], quote)
                            .ok_or_else(|| invalid("the value has no closing quote; add it"))?;
                        next = split_line(after).1;
                        if quote == '"' { interpolator.expand(&value, variables) } else { Ok(value) }
                    }
                    _ => interpolator.expand(unquoted.split(" #").next().unwrap_or("").trim(), variables),
                };
                variables.insert(name_of(name), value.map_err(|reason| invalid(&reason))?);
            }
        }
        rest = next.trim_start();
    }
    Ok(())
}

fn split_line(text: &str) -> (&str, &str) {
    text.split_once('\n').unwrap_or((text, ""))
}

/// Returns the unescaped text before the closing quote, and the text after it.
fn split_quoted(text: &str, quote: char) -> Option<(String, &str)> {
    let mut value = String::new();
    let mut chars = text.chars();
    loop {
        match chars.next()? {
            c if c == quote => return Some((value, chars.as_str())),
            '\\' => match (chars.next()?, quote) {
                (c, _) if c == quote => value.push(c),
                ('n', '"') => value.push('\n'),
                ('t', '"') => value.push('\t'),
                ('\\', '"') => value.push('\\'),
                ('$', '"') => value += "$$",
                (c, _) => value.extend(['\\', c]),
            },
            c => value.push(c),
        }
    }
}
