//! Splits a document into tokens, skipping whitespace and comments.

use std::ops::Range;

use crate::kdl_parser::SyntaxError;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Kind {
    /// A string, a number or a keyword, which may be invalid.
    Literal,
    Newline,
    Semicolon,
    Equals,
    OpenBrace,
    CloseBrace,
    OpenParen,
    CloseParen,
    /// `/-`, which comments out the next node, entry or block.
    Slashdash,
    End,
}

#[derive(Debug, Clone)]
pub(crate) struct Token {
    pub(crate) kind: Kind,
    pub(crate) span: Range<usize>,
}

pub(crate) struct Lexer<'a> {
    text: &'a str,
    at: usize,
}

const fn is_newline(c: char) -> bool {
    matches!(c, '\n' | '\r' | '\u{b}' | '\u{c}' | '\u{85}' | '\u{2028}' | '\u{2029}')
}

/// Returns `true` for KDL's `unicode-space`: Unicode's white space, without the newlines.
const fn is_space(c: char) -> bool {
    c.is_whitespace() && !is_newline(c)
}

impl<'a> Lexer<'a> {
    pub(crate) fn new(text: &'a str) -> Self {
        let mut lexer = Self { text, at: 0 };
        lexer.eat("\u{feff}");
        lexer
    }

    pub(crate) fn next_token(&mut self) -> Result<Token, SyntaxError> {
        self.skip_space()?;
        while self.rest().starts_with('\\') {
            self.skip_line_continuation()?;
            self.skip_space()?;
        }
        self.skip_line_comment();
        let start = self.at;
        let punctuation = [
            (";", Kind::Semicolon),
            ("=", Kind::Equals),
            ("{", Kind::OpenBrace),
            ("}", Kind::CloseBrace),
            ("(", Kind::OpenParen),
            (")", Kind::CloseParen),
            ("/-", Kind::Slashdash),
        ];
        let kind = if self.rest().is_empty() {
            Kind::End
        } else if self.eat_newline() {
            Kind::Newline
        } else if let Some((_, kind)) = punctuation.into_iter().find(|(text, _)| self.eat(text)) {
            kind
        } else {
            self.skip_string()?;
            self.skip_word();
            Kind::Literal
        };
        Ok(Token { kind, span: start..self.at })
    }

    /// Skips to the end of the line, and returns its offset.
    pub(crate) fn skip_line(&mut self) -> usize {
        self.skip_while(|c| !is_newline(c));
        self.at
    }

    fn rest(&self) -> &'a str {
        &self.text[self.at..]
    }

    /// Skips `prefix` if the input continues with it.
    fn eat(&mut self, prefix: &str) -> bool {
        let matches = self.rest().starts_with(prefix);
        self.at += if matches { prefix.len() } else { 0 };
        matches
    }

    fn eat_newline(&mut self) -> bool {
        self.eat("\r\n") || (self.rest().starts_with(is_newline) && self.skip_char())
    }

    /// Skips one character. Returns `false` at the end of the input.
    fn skip_char(&mut self) -> bool {
        let len = self.rest().chars().next().map_or(0, char::len_utf8);
        self.at += len;
        len > 0
    }

    fn skip_while(&mut self, predicate: impl Fn(char) -> bool) {
        self.at = self.text.len() - self.rest().trim_start_matches(predicate).len();
    }

    fn skip_line_comment(&mut self) {
        if self.eat("//") {
            self.skip_line();
        }
    }

    /// Skips spaces and block comments, which nest.
    fn skip_space(&mut self) -> Result<(), SyntaxError> {
        loop {
            self.skip_while(is_space);
            let start = self.at;
            let mut depth = usize::from(self.eat("/*"));
            if depth == 0 {
                return Ok(());
            }
            while depth > 0 {
                if self.eat("*/") {
                    depth -= 1;
                } else if self.eat("/*") {
                    depth += 1;
                } else if !self.skip_char() {
                    return Err(SyntaxError::new(start..start + 2, "unclosed comment", "end it with `*/`"));
                }
            }
        }
    }

    fn skip_line_continuation(&mut self) -> Result<(), SyntaxError> {
        let start = self.at;
        self.skip_char();
        self.skip_space()?;
        self.skip_line_comment();
        if self.eat_newline() || self.rest().is_empty() {
            return Ok(());
        }
        let help = "outside a string, a backslash continues the line and must be its last character";
        Err(SyntaxError::new(start..start + 1, "unexpected `\\`", help))
    }

    /// Skips a quoted, raw or multi-line string, if the input continues with one.
    fn skip_string(&mut self) -> Result<(), SyntaxError> {
        let start = self.at;
        self.skip_while(|c| c == '#');
        let hashes = &self.text[start..self.at];
        let is_multiline =
            self.rest().strip_prefix("\"\"\"").is_some_and(|body| body.starts_with(is_newline));
        if let Some(body) = self.rest().strip_prefix("\"\"\"").filter(|_| !is_multiline)
            && let after = body.trim_start_matches([' ', '\t'])
            && after.starts_with(is_newline)
        {
            let spaces = self.at + 3..self.text.len() - after.len();
            return Err(SyntaxError::new(
                spaces,
                "space after the opening \"\"\"",
                "remove it; the line must end there",
            ));
        }
        let quotes = if is_multiline { "\"\"\"" } else { "\"" };
        if !self.eat(quotes) {
            return Ok(());
        }
        let (opening, closing) = (start..self.at, format!("{quotes}{hashes}"));
        while !(self.rest().starts_with('"') && self.eat(&closing)) {
            if hashes.is_empty() && self.eat("\\") {
                // A backslash escapes one character, or all the whitespace that follows it.
                if self.rest().starts_with(char::is_whitespace) {
                    self.skip_while(char::is_whitespace);
                } else {
                    self.skip_char();
                }
            } else if (!is_multiline && self.rest().starts_with(is_newline)) || !self.skip_char() {
                let help = "add the closing quotes; a string with several lines starts and ends with \
                            \"\"\" on a line of its own";
                return Err(SyntaxError::new(opening, "unclosed string", help));
            }
        }
        Ok(())
    }

    /// Skips to the next character that ends a literal.
    fn skip_word(&mut self) {
        let is_end = |rest: &str| {
            rest.starts_with(|c: char| c.is_whitespace() || "{}();=\\".contains(c))
                || rest.starts_with("//")
                || rest.starts_with("/*")
        };
        while !is_end(self.rest()) && self.skip_char() {}
    }
}
