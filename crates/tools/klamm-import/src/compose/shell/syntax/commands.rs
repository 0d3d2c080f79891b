//! Parses commands. Each function returns `None` for syntax that is invalid or not supported.

use std::rc::Rc;

use super::words::{MAX_NAME_BYTES, Quoting, SEPARATORS};
use super::{Command, Link, Loop, Part, Redirect, Simple, Word};
use crate::compose::shell::variables::DECLARATIONS;

const MAX_NESTING: usize = 64;
const LIST_ENDS: [&str; 8] = ["}", "do", "done", "elif", "else", "esac", "fi", "then"];
const REDIRECTS: [&str; 10] = ["<<<", "<<-", "<<", "<>", "<", "&>>", "&>", ">>", ">&", ">"];

pub(in crate::compose::shell) struct Parser<'a> {
    /// The text that has not been parsed.
    pub(in crate::compose::shell) rest: &'a str,
    /// Whether the syntax so far includes an extension of bash, which `sh` may lack.
    pub(in crate::compose::shell) needs_bash: bool,
    /// The number of words and parts of words in the current line, which decides its memory.
    pub(in crate::compose::shell) size: usize,
    pub(super) depth: usize,
    /// The text from the end of a line with a here-document on, and the text after the document.
    here_document: Option<(&'a str, &'a str)>,
}

impl<'a> Parser<'a> {
    pub(in crate::compose::shell) const fn new(text: &'a str, depth: usize) -> Self {
        Self { rest: text, needs_bash: false, size: 0, depth, here_document: None }
    }

    /// Parses the commands up to the end of a line, which a shell runs before it reads on.
    pub(in crate::compose::shell) fn line(&mut self) -> Option<Command> {
        self.size = 0;
        self.list(true).map(Command::List)
    }

    pub(super) fn nested<T>(&mut self, parse: impl FnOnce(&mut Self) -> Option<T>) -> Option<T> {
        self.depth += 1;
        let result = if self.depth > MAX_NESTING { None } else { parse(self) };
        self.depth -= 1;
        result
    }

    /// Consumes the first of these strings that comes next.
    pub(super) fn one_of(&mut self, strings: &[&'static str]) -> Option<&'static str> {
        let found = strings.iter().find(|string| self.rest.starts_with(**string))?;
        self.rest = &self.rest[found.len()..];
        Some(found)
    }

    pub(super) fn eat(&mut self, string: &'static str) -> bool {
        self.one_of(&[string]).is_some()
    }

    /// Skips blanks and a comment, and returns the next word if it is one without quotes.
    pub(super) fn peek(&mut self) -> &'a str {
        while self.one_of(&[" ", "\t", "\\\n"]).is_some() {}
        if self.rest.starts_with('#') {
            self.rest = self.rest.trim_start_matches(|character| character != '\n');
        }
        self.rest.split(|character| SEPARATORS.contains(character)).next().unwrap_or_default()
    }

    pub(super) fn operator(&mut self, operator: &'static str) -> bool {
        self.peek();
        self.eat(operator)
    }

    fn keyword(&mut self, keyword: &'static str) -> bool {
        self.peek() == keyword && self.eat(keyword)
    }

    /// Skips line breaks, and returns whether there were any.
    pub(super) fn newlines(&mut self) -> Option<bool> {
        let mut found = false;
        while self.operator("\n") {
            found = true;
            if let Some((line_end, after)) = self.here_document.take() {
                self.rest = (line_end.len() == self.rest.len()).then_some(after)?;
            }
        }
        Some(found)
    }

    pub(super) fn list(&mut self, is_line: bool) -> Option<Vec<Command>> {
        let mut commands = Vec::new();
        self.newlines()?;
        while !LIST_ENDS.contains(&self.peek()) && !self.rest.is_empty() && !self.rest.starts_with([')', ';'])
        {
            let command = self.chain(&["&&", "||"], Self::pipeline)?;
            let is_background = self.operator("&");
            commands.push(if is_background { Command::Background(command.into()) } else { command });
            let has_separator = is_background || !self.rest.starts_with(";;") && self.eat(";");
            match self.newlines()? {
                true if is_line => return Some(commands),
                false if !has_separator => break,
                _ => {}
            }
        }
        (!is_line || self.rest.is_empty()).then_some(commands)
    }

    /// Parses at least one command, and the keyword or parenthesis `end` unless that is empty.
    fn body(&mut self, end: &'static str) -> Option<Command> {
        let commands = self.list(false)?;
        let is_closed = end.is_empty() || if end == ")" { self.eat(end) } else { self.keyword(end) };
        (is_closed && !commands.is_empty()).then_some(Command::List(commands))
    }

    fn chain(&mut self, links: &[&'static str], item: fn(&mut Self) -> Option<Command>) -> Option<Command> {
        let mut items = vec![(Link::And, item(self)?)];
        while let Some(link) = links.iter().find(|link| self.operator(link)) {
            self.newlines()?;
            items.push((if *link == "&&" { Link::And } else { Link::Or }, item(self)?));
        }
        Some(if items.len() == 1 { items.pop()?.1 } else { Command::Chain(items) })
    }

    fn pipeline(&mut self) -> Option<Command> {
        let is_negated = self.keyword("!");
        let mut commands = vec![self.nested(Self::command)?];
        while !self.rest.starts_with("||") && self.eat("|") {
            self.newlines()?;
            commands.push(self.nested(Self::command)?);
        }
        let command = if commands.len() == 1 { commands.pop()? } else { Command::Pipeline(commands) };
        Some(if is_negated { Command::Not(command.into()) } else { command })
    }

    fn command(&mut self) -> Option<Command> {
        let word = self.peek();
        let command = if self.starts_arithmetic() {
            self.needs_bash = true;
            Command::Conditional(Command::Arithmetic(self.arithmetic("))")?).into())
        } else if self.eat("(") {
            Command::Subshell(self.body(")")?.into())
        } else if self.keyword("{") {
            self.body("}")?
        } else if self.keyword("[[") {
            self.needs_bash = true;
            let tests = self.tests()?;
            self.keyword("]]").then(|| Command::Conditional(tests.into()))?
        } else if self.keyword("if") {
            self.if_clause()?
        } else if self.keyword("while") || self.keyword("until") {
            let condition = self.body("do")?;
            let condition = if word == "until" { Command::Not(condition.into()) } else { condition };
            Command::While(Loop { condition, body: self.body("done")?, step: Word::new() }.into())
        } else if self.keyword("for") {
            self.for_clause()?
        } else if self.keyword("case") {
            self.case_clause()?
        } else if self.keyword("function")
            || self.rest[word.len()..].trim_start_matches(' ').starts_with("()") && !word.contains('=')
        {
            self.needs_bash |= word == "function";
            let name = self.peek();
            self.take(name.len()).filter(|name| name.len() <= MAX_NAME_BYTES)?;
            self.operator("()");
            self.newlines()?;
            let has_body = self.peek() == "{" || self.rest.starts_with('(');
            return Some(Command::Function(
                name.to_owned(),
                Rc::new(self.nested(Self::command).filter(|_| has_body)?),
            ));
        } else if LIST_ENDS.contains(&word) {
            return None;
        } else {
            return self.simple().map(Command::Simple);
        };
        let mut redirects = Vec::new();
        while self.redirect(&mut redirects)? {}
        Some(if redirects.is_empty() { command } else { Command::Redirected(command.into(), redirects) })
    }

    fn if_clause(&mut self) -> Option<Command> {
        let (condition, then) = (self.body("then")?, self.body("")?);
        let otherwise = if self.keyword("elif") {
            self.nested(Self::if_clause)?
        } else if self.keyword("else") {
            self.body("fi")?
        } else {
            self.keyword("fi").then_some(Command::List(Vec::new()))?
        };
        Some(Command::If { condition: condition.into(), then: then.into(), otherwise: otherwise.into() })
    }

    fn for_clause(&mut self) -> Option<Command> {
        if self.operator("((") {
            self.needs_bash = true;
            let (start, condition, step) =
                (self.arithmetic(";")?, self.arithmetic(";")?, self.arithmetic("))")?);
            let is_endless =
                condition.iter().all(|part| matches!(part, Part::Quoted(text) if text.trim().is_empty()));
            let condition =
                if is_endless { Command::List(Vec::new()) } else { Command::Arithmetic(condition) };
            let repeated = Command::While(Loop { condition, step, body: self.loop_body()? }.into());
            return Some(Command::List(vec![Command::Arithmetic(start), repeated]));
        }
        let name = self.name()?.to_owned();
        self.newlines()?;
        let words = if self.keyword("in") { self.words()? } else { Parser::new("\"$@\"", 0).words()? };
        Some(Command::For { name, words, body: self.loop_body()?.into() })
    }

    fn loop_body(&mut self) -> Option<Command> {
        self.operator(";");
        self.newlines()?;
        self.keyword("do").then(|| self.body("done"))?
    }

    fn case_clause(&mut self) -> Option<Command> {
        let (word, mut branches) = (self.word()?, Vec::new());
        self.newlines()?;
        self.keyword("in").then(|| self.newlines())??;
        while !self.keyword("esac") {
            self.eat("(");
            let mut patterns = vec![self.word()?];
            while self.operator("|") {
                patterns.push(self.word()?);
            }
            branches.push((patterns, Command::List(self.operator(")").then(|| self.list(false))??)));
            (self.operator(";;") || self.peek() == "esac").then(|| self.newlines())??;
        }
        Some(Command::Case { word, branches })
    }

    /// Parses the contents of `[[ … ]]`, in which `&&` takes precedence over `||`.
    fn tests(&mut self) -> Option<Command> {
        self.chain(&["||"], |parser| parser.chain(&["&&"], |parser| parser.nested(Self::test)))
    }

    fn test(&mut self) -> Option<Command> {
        if self.keyword("!") {
            return Some(Command::Not(self.nested(Self::test)?.into()));
        }
        if self.eat("(") {
            return self.tests().filter(|_| self.operator(")"));
        }
        let (first, mut operands) = (self.peek(), vec![self.word()?]);
        let second = self.peek();
        if second.is_empty() || second == "]]" {
            return (!first.starts_with('-')).then(|| Command::Test("-n".to_owned(), operands));
        }
        if first.len() == 2 && first.starts_with('-') && !first.ends_with(char::is_numeric) {
            return Some(Command::Test(first.to_owned(), vec![self.word()?]));
        }
        self.rest = &self.rest[second.len()..];
        self.peek();
        operands.push(if second == "=~" { self.parts(" \t\n;&", Quoting::Regex)? } else { self.word()? });
        Some(Command::Test(second.to_owned(), operands))
    }

    fn simple(&mut self) -> Option<Simple> {
        let (mut simple, mut declares) = (Simple::default(), false);
        loop {
            if self.redirect(&mut simple.redirects)? {
                continue;
            }
            let word = self.peek();
            if word.is_empty() {
                let count = simple.words.len() + simple.assignments.len() + simple.redirects.len();
                return (count > 0).then_some(simple);
            } else if simple.words.is_empty() && self.has_assignment() {
                simple.assignments.push(self.assignment()?);
            } else if declares && self.has_assignment() {
                simple.declarations.push(self.assignment()?);
            } else {
                declares |= simple.words.is_empty() && DECLARATIONS.contains(&word);
                simple.words.push(self.word()?);
            }
        }
    }

    /// Parses a redirection, and returns whether there is one.
    fn redirect(&mut self, redirects: &mut Vec<Redirect>) -> Option<bool> {
        let digits = self.peek();
        let is_number = digits.bytes().all(|byte| byte.is_ascii_digit());
        let mut descriptor = None;
        if is_number && !digits.is_empty() && self.rest[digits.len()..].starts_with(['<', '>']) {
            (descriptor, self.rest) = (Some(digits.parse().ok()?), &self.rest[digits.len()..]);
        }
        let Some(operator) = self.one_of(&REDIRECTS) else { return Some(false) };
        self.needs_bash |= matches!(operator, "<<<" | "&>>" | "&>");
        let word = match operator {
            "<" if descriptor.is_none() && self.operator("<(") => {
                self.needs_bash = true;
                redirects.push(Redirect::Output(self.body(")")?));
                return Some(true);
            }
            "<<" | "<<-" => self.here_document(operator == "<<-")?,
            _ => self.word()?,
        };
        redirects.push(Redirect::Word { descriptor, operator, word });
        Some(true)
    }

    /// Parses a delimiter, and the document that starts on the next line.
    fn here_document(&mut self, strips_tabs: bool) -> Option<Word> {
        let written = self.peek();
        self.rest = &self.rest[written.len()..];
        let tag = written.trim_matches(['"', '\'', '\\']);
        let mut breaks = self.rest.match_indices('\n').map(|(at, _)| at);
        let line_end = &self.rest[breaks.find(|at| !self.rest[..*at].ends_with('\\'))? + 1..];
        let (mut text, mut after) = (String::new(), line_end);
        for line in line_end.split_inclusive('\n') {
            after = &after[line.len()..];
            let is_continuation = written == tag && text.ends_with("\\\n");
            let line = if strips_tabs && !is_continuation { line.trim_start_matches('\t') } else { line };
            if line.trim_end_matches('\n') != tag || is_continuation {
                text += line;
            } else if self.here_document.replace((line_end, after)).is_some() {
                return None;
            } else if written == tag {
                return self.inner(&text, |parser| parser.parts("", Quoting::HereDocument));
            } else {
                return Some(vec![Part::Quoted(text)]);
            }
        }
        None
    }
}
