//! Parses words, the expansions in them, and assignments.

use std::sync::LazyLock;

use regex::Regex;

use super::{Assignment, Command, Expansion, Parameter, Parser, Part, Redirect, Word};
use crate::compose::shell::arithmetic::MAX_EXPRESSION_BYTES;
use crate::compose::shell::utilities::unescape;

pub(super) const SEPARATORS: &str = " \t\n;&|<>()";
pub(super) const MAX_NAME_BYTES: usize = 256;
const MAX_SIZE: usize = 300_000;
const SPECIAL_PARAMETERS: [&str; 7] = ["@", "*", "#", "?", "-", "$", "!"];
const OPERATORS: [&str; 17] =
    [":-", ":=", ":+", ":?", "-", "=", "+", "?", "##", "#", "%%", "%", "//", "/", "^^", ",,", ":"];
/// The brace expansions that are supported, without the opening brace.
static BRACES: LazyLock<Regex> = LazyLock::new(|| {
    Regex::new(
        r"^(?:(?:0|[1-9][0-9]{0,8})\.\.(?:0|[1-9][0-9]{0,8})|[\-./0-9:=A-Z_a-z]*(?:,[\-./0-9:=A-Z_a-z]*)+)\}",
    )
    .expect("the expression is valid")
});

/// The surroundings of a piece of text.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Quoting {
    None,
    /// The right side of `=~`, which is not quoted and has no brace expansion.
    Regex,
    Double,
    HereDocument,
}

impl<'a> Parser<'a> {
    /// Parses all of another text.
    pub(super) fn inner<T>(&mut self, text: &str, parse: fn(&mut Parser<'_>) -> Option<T>) -> Option<T> {
        let mut parser = Parser::new(text, self.depth);
        parser.size = self.size;
        let result = parser.nested(parse).filter(|_| parser.rest.is_empty());
        self.needs_bash |= parser.needs_bash;
        self.size = parser.size;
        result
    }

    /// Parses the name of a variable after optional blanks.
    pub(super) fn name(&mut self) -> Option<&'a str> {
        self.peek();
        self.take(name_length(self.rest))
    }

    pub(super) fn take(&mut self, length: usize) -> Option<&'a str> {
        let taken;
        (taken, self.rest) = self.rest.split_at_checked(length)?;
        (length > 0).then_some(taken)
    }

    pub(super) fn word(&mut self) -> Option<Word> {
        (!self.peek().is_empty()).then(|| self.parts(SEPARATORS, Quoting::None))?
    }

    pub(super) fn words(&mut self) -> Option<Vec<Word>> {
        let mut words = Vec::new();
        while !self.peek().is_empty() {
            words.push(self.word()?);
        }
        Some(words)
    }

    /// Parses text up to one of the characters in `ends`, or up to the end of the script.
    pub(super) fn parts(&mut self, ends: &str, quoting: Quoting) -> Option<Word> {
        let is_quoted = matches!(quoting, Quoting::Double | Quoting::HereDocument);
        let (mut word, mut has_brace) = (Word::new(), false);
        while let Some(character) = self.rest.chars().next().filter(|next| !ends.contains(*next)) {
            let text = self.take(character.len_utf8()).filter(|_| self.size + word.len() < MAX_SIZE)?;
            let is_start = match word.last() {
                Some(Part::Literal(before)) => before.ends_with([':', '=']),
                last => last.is_none(),
            };
            let expansion = match character {
                '\\' if self.eat("\n") => continue,
                '\\' if !is_quoted
                    || self.rest.starts_with(['$', '`', '\\'])
                    || quoting == Quoting::Double && self.rest.starts_with('"') =>
                {
                    let length = self.rest.chars().next()?.len_utf8();
                    word.push(Part::Quoted(self.take(length)?.to_owned()));
                    continue;
                }
                '\\' if ends.contains('}') => return None,
                '\'' | '$' if !is_quoted && (character == '\'' || self.eat("'")) => {
                    let text;
                    (text, self.rest) = self.rest.split_once('\'')?;
                    self.needs_bash |= character == '$';
                    if character == '$' && text.ends_with('\\') {
                        return None;
                    }
                    word.push(Part::Quoted(if character == '$' { unescape(text) } else { text.to_owned() }));
                    continue;
                }
                '"' if quoting != Quoting::HereDocument || !ends.is_empty() => {
                    let inner = self.parts("\"", Quoting::Double).filter(|_| self.eat("\""))?;
                    word.extend(if inner.is_empty() { vec![Part::Quoted(String::new())] } else { inner });
                    continue;
                }
                '{' if quoting == Quoting::None
                    && !ends.contains('}')
                    && let Some(found) = BRACES.find(self.rest) =>
                {
                    self.needs_bash = true;
                    word.push(Part::Braces(self.take(found.len())?.trim_end_matches('}').to_owned()));
                    continue;
                }
                // This may be a brace expansion of another form.
                ',' | '.' if has_brace && (character == ',' || self.rest.starts_with('.')) => {
                    Expansion::Unknown
                }
                '~' if is_start && !is_quoted => Expansion::Unknown,
                '`' => {
                    let script;
                    (script, self.rest) =
                        self.rest.split_once('`').filter(|(script, _)| !script.contains('\\'))?;
                    Expansion::Command(Command::List(self.inner(script, |parser| parser.list(false))?))
                }
                '$' if self.rest.starts_with(['[', '\\']) || !is_quoted && self.rest.starts_with('"') => {
                    return None;
                }
                '$' if self.rest.starts_with(|next: char| {
                    next.is_ascii_alphanumeric() || "_({@*#?-$!".contains(next)
                }) =>
                {
                    self.nested(|parser| parser.expansion(quoting))?
                }
                _ => {
                    has_brace |= character == '{' && quoting == Quoting::None;
                    match (word.last_mut(), is_quoted) {
                        (Some(Part::Quoted(before)), true) | (Some(Part::Literal(before)), false) => {
                            before.push(character)
                        }
                        (_, true) => word.push(Part::Quoted(text.to_owned())),
                        (_, false) => word.push(Part::Literal(text.to_owned())),
                    }
                    continue;
                }
            };
            word.push(Part::Expansion { expansion: expansion.into(), is_quoted });
        }
        self.size += 1 + word.len();
        (self.size < MAX_SIZE).then_some(word)
    }

    /// Parses what follows a `$`.
    fn expansion(&mut self, quoting: Quoting) -> Option<Expansion> {
        if self.starts_arithmetic() {
            return self.arithmetic("))").map(Expansion::Arithmetic);
        }
        if self.eat("(") {
            let mut commands = self.list(false).filter(|_| self.eat(")"))?;
            // `$(< FILE)` is a form of `cat`.
            if let [Command::Simple(simple)] = &mut commands[..]
                && let [Redirect::Word { operator: "<", .. }] = simple.redirects[..]
                && simple.words.is_empty()
            {
                simple.words.push(vec![Part::Literal("cat".to_owned())]);
            }
            return Some(Expansion::Command(Command::List(commands)));
        }
        let (mut parameter, has_braces) = (Parameter::default(), self.eat("{"));
        if has_braces && !self.rest.starts_with("#}") {
            parameter.prefix = self.one_of(&["#", "!"]).unwrap_or_default();
        }
        let digits =
            self.rest.bytes().take(if has_braces { 9 } else { 1 }).take_while(u8::is_ascii_digit).count();
        parameter.name = self
            .one_of(&SPECIAL_PARAMETERS)
            .or_else(|| self.take(digits.max(name_length(self.rest))))?
            .to_owned();
        if let Some(all) = ["@", "*"].into_iter().find(|all| *all == parameter.name) {
            parameter.all = all;
        }
        if !has_braces {
            // A brace expansion would extend the name.
            return (quoting != Quoting::None || !self.rest.starts_with('{'))
                .then_some(Expansion::Parameter(parameter));
        }
        if let Some(all) = self.one_of(&["[@]", "[*]"]) {
            parameter.all = &all[1..2];
        } else {
            parameter.subscript = self.subscript()?;
        }
        // Otherwise this would be an indirect expansion.
        if parameter.prefix == "!" && (parameter.all.is_empty() || parameter.all == parameter.name) {
            return None;
        }
        parameter.operator = self.one_of(&OPERATORS).unwrap_or_default();
        self.needs_bash |= matches!(parameter.operator, ":" | "/" | "//" | "^^" | ",,");
        // In a pattern, quotes have their meaning even inside double quotes.
        let (ends, separator, quoting) = match parameter.operator {
            "" | "^^" | ",," => return self.eat("}").then_some(Expansion::Parameter(parameter)),
            ":" => (":}", ":", Quoting::Double),
            "/" | "//" if self.rest.starts_with(['/', '#', '%']) => return None,
            "/" | "//" => ("/}", "/", Quoting::None),
            "#" | "##" | "%" | "%%" => ("}", "", Quoting::None),
            _ => ("}", "", quoting),
        };
        parameter.operand = self.parts(ends, quoting)?;
        if !separator.is_empty() && self.eat(separator) {
            parameter.second_operand = Some(self.parts("}", quoting)?);
        }
        self.eat("}").then_some(Expansion::Parameter(parameter))
    }

    /// Consumes `((`, unless it starts two subshells, as in `((sleep 9; a) &)`.
    pub(super) fn starts_arithmetic(&mut self) -> bool {
        let Some(rest) = self.rest.strip_prefix("((") else { return false };
        let mut open = 1;
        let end = rest.bytes().take(MAX_EXPRESSION_BYTES).position(|byte| {
            open += i32::from(byte == b'(') - i32::from(byte == b')');
            open == 0
        });
        end.is_none_or(|end| rest[end..].starts_with("))")) && self.eat("((")
    }

    /// Parses an arithmetic expression, and `end`.
    pub(super) fn arithmetic(&mut self, end: &'static str) -> Option<Word> {
        let (mut word, mut open) = (Word::new(), 0_usize);
        loop {
            word.extend(self.parts("();", Quoting::Double)?);
            if open == 0 && self.eat(end) {
                return Some(word);
            }
            let parenthesis = self.one_of(&["(", ")"])?;
            open = if parenthesis == "(" { open + 1 } else { open.checked_sub(1)? };
            word.push(Part::Quoted(parenthesis.to_owned()));
        }
    }

    /// Parses a subscript in brackets, if there is one.
    fn subscript(&mut self) -> Option<Option<Word>> {
        match self.eat("[") {
            true => Some(Some(self.parts("]", Quoting::None).filter(|_| self.eat("]"))?)),
            false => Some(None),
        }
    }

    pub(super) fn has_assignment(&self) -> bool {
        let (name, after) = self.rest.split_at(name_length(self.rest));
        !name.is_empty() && (after.starts_with(['=', '[']) || after.starts_with("+="))
    }

    pub(super) fn assignment(&mut self) -> Option<Assignment> {
        let (name, subscript) = (self.name()?.to_owned(), self.subscript()?);
        let appends = self.one_of(&["+=", "="])? == "+=";
        let is_array = subscript.is_none() && self.eat("(");
        self.needs_bash |= appends || is_array || subscript.is_some();
        let mut elements = Vec::new();
        if !is_array {
            elements.push((subscript, self.parts(SEPARATORS, Quoting::None)?));
        }
        while is_array && self.newlines().is_some() && !self.operator(")") {
            elements.push(match self.subscript()? {
                None => (None, self.word()?),
                key => (key, self.eat("=").then(|| self.parts(SEPARATORS, Quoting::None))??),
            });
        }
        let is_complete = self.rest.chars().next().is_none_or(|next| SEPARATORS.contains(next));
        is_complete.then_some(Assignment { name, appends, is_array, elements })
    }
}

/// Returns the length of the variable name at the start of a string, or 0.
pub(in crate::compose::shell) fn name_length(text: &str) -> usize {
    let is_part = |byte: &u8| byte.is_ascii_alphanumeric() || *byte == b'_';
    let length = text.bytes().take_while(is_part).count();
    if text.starts_with(char::is_numeric) || length > MAX_NAME_BYTES { 0 } else { length }
}
