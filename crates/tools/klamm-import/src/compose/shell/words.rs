//! Expands words: braces, parameters and substitutions, followed by field splitting and globbing.

use super::frames::{Doubt, Kind, Status};
use super::patterns::glob_to_regex;
use super::syntax::{Expansion, Parameter, Part, Word, name_length};
use super::variables::{ARGUMENTS, ERREXIT, NOUNSET, POSIX, Shape};
use super::{ITEM_COST, Shell, UNKNOWN};

const MAX_BRACES: usize = 8;

/// A piece of an expanded word.
enum Piece {
    Literal(String),
    Quoted(String),
    /// The result of an expansion without quotes, which is split into fields.
    Expanded(String),
    /// The boundary between two items of an array.
    Boundary,
}

/// A field before globbing.
#[derive(Default)]
struct Field {
    text: String,
    /// The text with its quoted characters escaped.
    pattern: String,
    has_wildcard: bool,
}

impl Field {
    fn push(&mut self, text: &str, is_quoted: bool) {
        self.text += text;
        self.has_wildcard |= !is_quoted && text.contains(['*', '?', '[']);
        if is_quoted { self.pattern += &regex::escape(text) } else { self.pattern += text }
    }
}

/// Returns whether a value is empty, if that is known.
pub(super) fn is_empty(text: &str) -> Option<bool> {
    // A substitution drops line breaks in front of an unknown end that turns out to be empty.
    (!text.contains(UNKNOWN) || !text.trim_matches(['\0', '\n']).is_empty()).then_some(text.is_empty())
}

pub(super) fn known(text: String) -> Option<String> {
    Some(text).filter(|text| !text.contains(UNKNOWN))
}

impl Shell<'_, '_> {
    /// Expands words to the arguments of a command.
    pub(super) fn fields(&mut self, words: &[Word]) -> Vec<String> {
        let mut fields = Vec::new();
        for word in words {
            self.expand_braces(&Vec::from_iter(word), 0, &mut fields);
        }
        fields
    }

    fn expand_braces(&mut self, word: &[&Part], depth: usize, fields: &mut Vec<String>) {
        let braces = word.iter().position(|part| matches!(part, Part::Braces(_)));
        let Some((at, Part::Braces(text))) = braces.filter(|_| depth < MAX_BRACES).map(|at| (at, word[at]))
        else {
            let pieces = self.pieces(word.iter().copied());
            return self.split(pieces, fields);
        };
        let range =
            text.split_once("..").and_then(|(first, last)| first.parse::<i64>().ok().zip(last.parse().ok()));
        let choices: Box<dyn Iterator<Item = String>> = match range {
            Some((first, last)) if first <= last => Box::new((first..=last).map(|number| number.to_string())),
            Some((first, last)) => Box::new((last..=first).rev().map(|number| number.to_string())),
            None => Box::new(text.split(',').map(str::to_owned)),
        };
        for choice in choices.map(Part::Literal) {
            if !self.spend(ITEM_COST * word.len()) {
                break;
            }
            self.expand_braces(&[&word[..at], &[&choice], &word[at + 1..]].concat(), depth + 1, fields);
        }
    }

    pub(super) fn separators(&mut self) -> String {
        let separators = self.get("IFS").unwrap_or_else(|| " \t\n".to_owned());
        // Splitting compares each character with each separator.
        if separators.len() > 16 { UNKNOWN.to_owned() } else { separators }
    }

    fn split(&mut self, pieces: Vec<Piece>, result: &mut Vec<String>) {
        let (mut fields, mut field) = (Vec::new(), None::<Field>);
        // Whether white space has ended a field, so that a further separator starts no empty one.
        let mut is_after_space = false;
        for piece in pieces {
            let text = match piece {
                Piece::Literal(text) if text.is_empty() => continue,
                Piece::Expanded(text) => text,
                Piece::Boundary => {
                    fields.extend(field.take());
                    continue;
                }
                Piece::Literal(ref text) | Piece::Quoted(ref text) => {
                    field.get_or_insert_default().push(text, matches!(piece, Piece::Quoted(_)));
                    continue;
                }
            };
            let separators = self.separators();
            if separators.contains(UNKNOWN) {
                field.get_or_insert_default().push(UNKNOWN, true);
                continue;
            }
            for chunk in text.split_inclusive(|character| separators.contains(character)) {
                let separator = chunk.chars().next_back().filter(|last| separators.contains(*last));
                let chunk = &chunk[..chunk.len() - separator.map_or(0, char::len_utf8)];
                if !chunk.is_empty() {
                    field.get_or_insert_default().push(chunk, false);
                }
                match separator {
                    _ if !self.spend(4 * ITEM_COST) => break,
                    Some(space) if space.is_ascii_whitespace() => is_after_space |= field.is_some(),
                    Some(_) if std::mem::take(&mut is_after_space) && field.is_none() => {}
                    Some(_) => _ = field.get_or_insert_default(),
                    None => break,
                }
                fields.extend(field.take());
            }
        }
        for Field { text, pattern, has_wildcard } in fields.into_iter().chain(field) {
            if has_wildcard { result.extend(self.glob(text, &pattern)) } else { result.push(text) }
        }
    }

    /// Expands a word to one string, as in an assignment.
    pub(super) fn text(&mut self, word: &Word) -> String {
        self.join(word).text
    }

    /// Expands a word to a pattern, in which the quoted characters are escaped.
    pub(super) fn pattern(&mut self, word: &Word) -> String {
        self.join(word).pattern
    }

    fn join(&mut self, word: &Word) -> Field {
        let mut field = Field::default();
        for piece in self.pieces(word) {
            match piece {
                Piece::Literal(text) | Piece::Expanded(text) => field.push(&text, false),
                Piece::Quoted(text) => field.push(&text, true),
                Piece::Boundary => field.push(" ", true),
            }
        }
        field
    }

    fn pieces<'p>(&mut self, parts: impl IntoIterator<Item = &'p Part>) -> Vec<Piece> {
        let mut pieces = Vec::new();
        for part in parts {
            if !self.spend(ITEM_COST) {
                return vec![Piece::Quoted(UNKNOWN.to_owned())];
            }
            let expanded = match part {
                Part::Literal(text) => Some(vec![Piece::Literal(text.clone())]),
                Part::Quoted(text) => Some(vec![Piece::Quoted(text.clone())]),
                Part::Braces(_) => None,
                Part::Expansion { expansion, is_quoted } => self.expand(expansion, *is_quoted),
            };
            for piece in expanded.unwrap_or_else(|| vec![Piece::Quoted(UNKNOWN.to_owned())]) {
                let length = match &piece {
                    Piece::Literal(text) | Piece::Quoted(text) | Piece::Expanded(text) => text.len(),
                    Piece::Boundary => 2 * ITEM_COST,
                };
                self.spend(2 * length);
                pieces.push(piece);
            }
        }
        pieces
    }

    /// Returns the result of an expansion, or `None` if it is unknown.
    fn expand(&mut self, expansion: &Expansion, is_quoted: bool) -> Option<Vec<Piece>> {
        let text = match expansion {
            Expansion::Parameter(parameter) => return self.parameter(parameter, is_quoted),
            Expansion::Arithmetic(word) => self.arithmetic(word)?.to_string(),
            Expansion::Unknown => return None,
            Expansion::Command(command) => {
                let (flow, output) = self.capture(|shell| {
                    shell.process(Kind::Subshell, |shell| {
                        if shell.option(POSIX) == Some(false) {
                            shell.set_option(ERREXIT, false);
                        }
                        shell.run(command)
                    })
                });
                if let Err(jump) = &flow {
                    self.frames.doubt(jump.frame, Doubt::EndlessLoop);
                }
                self.status = flow.unwrap_or(Status::Unknown);
                self.substitution_status = self.status;
                output.trim_end_matches('\n').to_owned()
            }
        };
        Some(vec![if is_quoted { Piece::Quoted(text) } else { Piece::Expanded(text) }])
    }

    fn parameter(&mut self, parameter: &Parameter, is_quoted: bool) -> Option<Vec<Piece>> {
        let Parameter { prefix, name, all, operator, operand, .. } = parameter;
        let mut values = self.values(parameter).unwrap_or_else(|| vec![UNKNOWN.to_owned()]);
        if let Some(test @ ("-" | "=" | "+" | "?")) =
            prefix.is_empty().then_some(operator.trim_start_matches(':'))
        {
            let Some(is_empty) = is_empty(&values.join(" ")) else {
                self.maybe(Doubt::Condition, |shell| {
                    shell.pieces(operand);
                    Ok(Status::SUCCESS)
                });
                if test == "?" {
                    self.assume_set(name);
                }
                return None;
            };
            let is_variable = all.is_empty() && parameter.subscript.is_none() && name_length(name) > 0;
            match (test, values.is_empty() || is_empty && operator.starts_with(':')) {
                ("-", true) | ("+", false) if !operand.is_empty() => {
                    let split =
                        |piece| if let Piece::Literal(text) = piece { Piece::Expanded(text) } else { piece };
                    let quotes = is_quoted.then(|| Piece::Quoted(String::new()));
                    return Some(self.pieces(operand).into_iter().map(split).chain(quotes).collect());
                }
                ("-", true) | ("+", false) => values = vec![String::new()],
                ("=", true) if is_variable => {
                    values = vec![self.text(operand)];
                    self.set(name, &values[0]);
                }
                ("=" | "?", true) => _ = self.unsupported(name, "the variable is not set"),
                _ => {}
            }
        } else {
            if values.is_empty() && all.is_empty() {
                self.check_unset(name);
            } else if self.may_be_unset(name) && all.is_empty() && self.option(NOUNSET) != Some(false) {
                self.assume_set(name);
            }
            values = self.transform(parameter, values)?;
        }
        let separators = self.separators();
        // With other separators than blanks, bash joins the items before it splits them.
        let is_affected =
            |value: &String| value.is_empty() || value.contains(|character| separators.contains(character));
        let is_rejoined = !is_quoted && values.len() > 1 && !separators.starts_with([' ', '\n']);
        if is_rejoined && (*all == "*" || values.iter().any(is_affected)) {
            return None;
        }
        if *all != "@" {
            values = vec![values.join(&String::from_iter(separators.chars().next()))];
        }
        let mut pieces = Vec::new();
        for value in values {
            pieces.extend((!pieces.is_empty()).then_some(Piece::Boundary));
            pieces.push(if is_quoted { Piece::Quoted(value) } else { Piece::Expanded(value) });
        }
        Some(pieces)
    }

    /// Continues although the script fails if this variable is not set.
    fn assume_set(&mut self, name: &str) {
        self.unknown_test::<()>(name);
        self.assume_no_error();
    }

    /// Converts an index, an offset or a length. A negative one can be an error in bash.
    fn offset(&mut self, name: &str, number: i64) -> Option<usize> {
        usize::try_from(number)
            .inspect_err(|_| _ = self.unsupported(name, "its index or offset is negative"))
            .ok()
    }

    /// Applies `set -u` to a variable that is not set.
    pub(super) fn check_unset(&mut self, name: &str) {
        if self.option(NOUNSET) != Some(false) {
            // The image may set it.
            self.unsupported(name, "the variable is not set, which is an error with set -u");
        }
    }

    /// Returns the values of a parameter before its operator applies. An unset one has none.
    fn values(&mut self, Parameter { prefix, name, subscript, all, .. }: &Parameter) -> Option<Vec<String>> {
        let position = name.parse::<usize>().ok().and_then(|position| position.checked_sub(1));
        let is_argument = position.is_some() || matches!(&**name, "@" | "*" | "#");
        let value = self.value(if is_argument { ARGUMENTS } else { name });
        let key = subscript.as_ref().map(|subscript| self.text(subscript));
        // An unknown argument can stand for any number of them.
        let known_count = if is_argument {
            value.items.iter().take_while(|item| !item.contains(UNKNOWN)).count()
        } else {
            value.items.len()
        };
        let is_complete = known_count == value.items.len();
        self.spend(if is_argument || !value.keys.is_empty() || !all.is_empty() && *prefix != "#" {
            value
                .items
                .iter()
                .chain(&value.keys)
                .map(|item| if all.is_empty() { 1 } else { ITEM_COST } + item.len())
                .sum()
        } else {
            0
        });
        let index = match (&**name, key, value.shape) {
            (.., Shape::Unknown) => return None,
            ("?", ..) => {
                return if let Status::Code(code) = self.status {
                    Some(vec![code.to_string()])
                } else {
                    None
                };
            }
            ("#", ..) => return is_complete.then(|| vec![known_count.to_string()]),
            _ if *prefix == "#" && all != name && value.shape == Shape::Scalar && !all.is_empty() => {
                self.check_unset(name);
                return Some(vec![known_count.to_string()]);
            }
            _ if *prefix == "#" && !all.is_empty() => {
                return is_complete.then(|| vec![known_count.to_string()]);
            }
            (.., Shape::Associative) if *prefix == "!" => return Some(value.keys.clone()),
            _ if *prefix == "!" => return Some((0..known_count).map(|index| index.to_string()).collect()),
            _ if !all.is_empty() => return Some(value.items.clone()),
            (_, key, Shape::Associative) => {
                let key = known(key?)?;
                value.keys.iter().position(|own| *own == key).unwrap_or(usize::MAX)
            }
            (_, Some(key), shape) => {
                let index = self.evaluate(&key)?;
                let from_end =
                    i64::try_from(known_count).ok().filter(|_| index < 0 && shape == Shape::Indexed);
                self.offset(name, index.saturating_add(from_end.unwrap_or(0)))?
            }
            _ => position.unwrap_or(0),
        };
        let item = value.items.get(index).filter(|_| is_complete || index <= known_count);
        self.spend(item.map_or(0, String::len));
        (is_complete || item.is_some()).then(|| Vec::from_iter(item.cloned()))
    }

    /// Applies an operator that changes the values of a parameter.
    fn transform(&mut self, parameter: &Parameter, mut values: Vec<String>) -> Option<Vec<String>> {
        let Parameter { prefix, name, all, operator, operand, second_operand, .. } = parameter;
        if operator.is_empty() && (*prefix != "#" || !all.is_empty()) {
            return Some(values);
        }
        // For other characters than ASCII, the result depends on the image's locale.
        let is_ascii = values.iter().all(|value| value.is_ascii());
        if values.iter().any(|value| value.contains(UNKNOWN)) || !prefix.is_empty() && !operator.is_empty() {
            return None;
        }
        match *operator {
            "" => return is_ascii.then(|| vec![values.concat().len().to_string()]),
            "^^" if is_ascii => values.iter_mut().for_each(|value| value.make_ascii_uppercase()),
            ",," if is_ascii => values.iter_mut().for_each(|value| value.make_ascii_lowercase()),
            "^^" | ",," => return None,
            ":" => {
                let start = self.arithmetic(operand)?;
                let length =
                    second_operand.as_ref().map_or(Some(i64::MAX), |length| self.arithmetic(length))?;
                let (start, length) = (self.offset(name, start)?, self.offset(name, length)?);
                if all.is_empty() {
                    return is_ascii
                        .then(|| vec![values.concat().chars().skip(start).take(length).collect()]);
                }
                let start = if name == all {
                    start.checked_sub(1)
                } else {
                    (self.value(name).shape == Shape::Indexed).then_some(start)
                }?;
                values = values.into_iter().skip(start).take(length).collect();
            }
            "/" | "//" => {
                let pattern =
                    glob_to_regex(&self.pattern(operand), ".*").filter(|pattern| !pattern.is_empty())?;
                let replacement = second_operand.as_ref().map(|word| self.text(word)).unwrap_or_default();
                // Since bash 5.2, these characters have a meaning.
                let regex = self.regex(&pattern).filter(|_| !replacement.contains(['&', '\\']))?;
                for value in &mut values {
                    *value = self.replace(&regex, value, &replacement, *operator == "//")?;
                }
            }
            _ => {
                let pattern =
                    glob_to_regex(&self.pattern(operand), if *operator == "##" { ".*" } else { ".*?" })?;
                let regex = self.regex(&match *operator {
                    "%" => format!("^(.*){pattern}$"),
                    "%%" => format!("^(.*?){pattern}$"),
                    _ => format!("^{pattern}(.*)$"),
                })?;
                for value in &mut values {
                    if let Some(found) = self.search(&regex, value)? {
                        *value = found[1].to_owned();
                    }
                }
            }
        }
        Some(values)
    }
}
