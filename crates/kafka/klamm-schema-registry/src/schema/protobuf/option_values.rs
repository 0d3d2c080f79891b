//! Gives an option whose value is a message one spelling: a single assignment in braces, with
//! sorted fields, commas between them, and one field for each element of a list.

use std::iter::Peekable;
use std::vec::IntoIter;

use klamm_sorted::DynSort as _;

use super::file::ProtoOption;
use super::options;
use super::source::{self, tokens};

enum Value {
    Scalar(String),
    Message(Vec<(String, Self)>),
}

type Tokens = Peekable<IntoIter<String>>;

/// Normalizes options that are sorted by name. Returns `None` if a value cannot be parsed.
pub(super) fn normalize(options: &[ProtoOption]) -> Option<Vec<ProtoOption>> {
    let mut merged: Vec<(ProtoOption, Option<Value>)> = Vec::new();
    for option in options {
        let (root, path) = option.name.split_first()?;
        if path.is_empty() && option.aggregate_value.is_none() {
            merged.push((option.clone(), None));
            continue;
        }
        // `(a).b = 1` sets a field of the message that an earlier assignment has started.
        if path.is_empty()
            || merged.last().is_none_or(|(last, value)| last.name[0] != *root || value.is_none())
        {
            merged.push((
                ProtoOption { name: vec![root.clone()], ..ProtoOption::default() },
                Some(Value::Message(Vec::new())),
            ));
        }
        let names = Vec::from_iter(path.iter().map(|part| match part.is_extension {
            true => format!("[{}]", part.name_part.trim_start_matches('.')),
            false => part.name_part.clone(),
        }));
        let value = match option.aggregate_value {
            Some(_) => parse(&mut lex(&options::value(option)))?,
            None => Value::Scalar(options::value(option)),
        };
        merged.last_mut()?.1.as_mut()?.set(&names, value)?;
    }
    let mut normalized = Vec::new();
    for (mut option, value) in merged {
        if let Some(Value::Message(fields)) = value {
            option.aggregate_value = Some(with_spacing_of_parser(&print(fields))?);
        }
        normalized.push(option);
    }
    Some(normalized)
}

/// Returns a value as the parser spells it, which is the form that the registry stores.
fn with_spacing_of_parser(aggregate: &str) -> Option<String> {
    source::parse(&format!("option (a) = {{ {aggregate} }};")).ok()?.options.pop()?.aggregate_value
}

impl Value {
    /// Adds a value at a path of field names.
    fn set(&mut self, path: &[String], value: Self) -> Option<()> {
        let Self::Message(fields) = self else { return None };
        match path {
            [] => *self = value,
            [name] => fields.push((name.clone(), value)),
            [name, rest @ ..] => {
                if fields.last().is_none_or(|(last, _)| last != name) {
                    fields.push((name.clone(), Self::Message(Vec::new())));
                }
                fields.last_mut()?.1.set(rest, value)?;
            }
        }
        Some(())
    }
}

/// Splits a value into punctuation, strings and words. A word includes its sign, dots and slashes.
fn lex(text: &str) -> Tokens {
    let mut words: Vec<String> = Vec::new();
    for token in tokens(text) {
        let last = words.last().map_or("", String::as_str);
        let is_in_exponent = last.ends_with(['e', 'E'])
            && last.starts_with(|first: char| first.is_ascii_digit() || first == '-');
        let continues = match token {
            "." | "/" => last.ends_with(|end: char| end.is_ascii_alphanumeric() || end == '_'),
            "-" | "+" => is_in_exponent,
            _ => {
                last.ends_with(['-', '+', '.', '/'])
                    && token.starts_with(|first: char| first.is_ascii_alphanumeric() || first == '_')
            }
        };
        match words.last_mut().filter(|_| continues) {
            Some(last) => *last += token,
            None => words.push(token.to_owned()),
        }
    }
    words.into_iter().peekable()
}

fn parse(tokens: &mut Tokens) -> Option<Value> {
    let first = tokens.next()?;
    let end = match first.as_str() {
        "{" => "}",
        "<" => ">",
        _ => return Some(Value::Scalar(requote(first))),
    };
    let mut fields = Vec::new();
    while tokens.next_if_eq(end).is_none() {
        let name = match tokens.next()? {
            bracket if bracket == "[" => format!("[{}{}", tokens.next()?, tokens.next_if_eq("]")?),
            name => Some(name)
                .filter(|name| name.starts_with(|first: char| first.is_ascii_alphabetic() || first == '_'))?,
        };
        tokens.next_if_eq(":");
        if tokens.next_if_eq("[").is_none() {
            fields.push((name, parse(tokens)?));
        } else {
            while tokens.next_if_eq("]").is_none() {
                fields.push((name.clone(), parse(tokens)?));
                tokens.next_if_eq(",");
            }
        }
        tokens.next_if(|token| token == "," || token == ";");
    }
    Some(Value::Message(fields))
}

/// Replaces the single quotes of a string.
fn requote(scalar: String) -> String {
    match scalar.strip_prefix('\'').and_then(|rest| rest.strip_suffix('\'')) {
        Some(content) if !content.contains('"') => format!("\"{content}\""),
        _ => scalar,
    }
}

/// Formats the fields of a message, without its braces.
fn print(mut fields: Vec<(String, Value)>) -> String {
    fields.dyn_sort_by(|(a, _), (b, _)| a.cmp(b));
    let fields = fields.into_iter().map(|(name, value)| match value {
        Value::Scalar(text) => format!("{name}: {text}"),
        Value::Message(fields) if fields.is_empty() => format!("{name}: {{ }}"),
        Value::Message(fields) => format!("{name}: {{ {} }}", print(fields)),
    });
    Vec::from_iter(fields).join(", ")
}
