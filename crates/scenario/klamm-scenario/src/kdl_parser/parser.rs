//! Builds a document from tokens. It never backtracks, and recurses only into blocks.

use std::ops::Range;

use kdl::{KdlDocument, KdlEntry, KdlIdentifier, KdlNode, KdlValue};

use crate::kdl_parser::lexer::{Kind, Lexer, Token};
use crate::kdl_parser::{MAX_DEPTH, MAX_ERRORS, SyntaxError, literal};

pub(crate) fn parse(text: &str, is_string: fn(&str) -> bool) -> Result<KdlDocument, Vec<SyntaxError>> {
    let token = Token { kind: Kind::Newline, span: 0..0 };
    let mut parser =
        Parser { text, is_string, lexer: Lexer::new(text), token, previous: 0..0, errors: Vec::new() };
    match parser.document() {
        Ok(document) if parser.errors.is_empty() => return Ok(document),
        Ok(_) => {}
        Err(error) => parser.errors.push(error),
    }
    parser.errors.sort_by_key(|error| error.span.start);
    Err(parser.errors)
}

struct Parser<'a> {
    text: &'a str,
    is_string: fn(&str) -> bool,
    lexer: Lexer<'a>,
    /// The next token.
    token: Token,
    /// The span of the token before it.
    previous: Range<usize>,
    /// The invalid literals so far.
    errors: Vec<SyntaxError>,
}

impl Parser<'_> {
    fn document(&mut self) -> Result<KdlDocument, SyntaxError> {
        let document = self.nodes(0)?;
        if self.token.kind == Kind::CloseBrace {
            let help = "remove it, or open a block with `{`";
            return Err(SyntaxError::new(self.token.span.clone(), "unmatched `}`", help));
        }
        Ok(document)
    }

    /// Parses nodes up to a closing brace or the end of the input.
    fn nodes(&mut self, depth: usize) -> Result<KdlDocument, SyntaxError> {
        let mut document = KdlDocument::new();
        loop {
            while self.eat(Kind::Newline)? || self.eat(Kind::Semicolon)? {}
            if matches!(self.token.kind, Kind::CloseBrace | Kind::End) {
                return Ok(document);
            }
            let is_commented_out = self.eat_slashdash()?;
            let node = self.node(depth)?;
            // As in `kdl`, a commented-out node needs no terminator after its block.
            if !is_commented_out {
                if !self.is_at_terminator() {
                    return Err(self.expected("a new line after the block"));
                }
                document.nodes_mut().push(node);
            }
        }
    }

    fn node(&mut self, depth: usize) -> Result<KdlNode, SyntaxError> {
        let ty = self.type_annotation()?;
        let mut node = KdlNode::new(self.name("a name at the start of the line")?);
        *node.ty_mut() = ty;
        let (mut has_block, mut is_rest_commented_out) = (false, false);
        while !self.is_at_terminator() {
            let is_commented_out = self.eat_slashdash()? || is_rest_commented_out;
            // Only a block can follow a block, and only one of them may be active.
            let is_allowed = self.token.kind == Kind::OpenBrace && node.children().is_none();
            if has_block && !is_commented_out && !is_allowed {
                break;
            }
            if self.token.kind == Kind::OpenBrace {
                let children = self.block(depth + 1)?;
                has_block = true;
                if !is_commented_out {
                    node.set_children(children);
                }
            } else {
                // After a block, a slashdash comments out another node on the same line.
                is_rest_commented_out = has_block;
                let entry = self.entry()?;
                if !is_commented_out {
                    node.entries_mut().push(entry);
                }
            }
        }
        Ok(node)
    }

    fn is_at_terminator(&self) -> bool {
        matches!(self.token.kind, Kind::Newline | Kind::Semicolon | Kind::CloseBrace | Kind::End)
    }

    fn block(&mut self, depth: usize) -> Result<KdlDocument, SyntaxError> {
        let opening = self.token.span.clone();
        if depth > MAX_DEPTH {
            let help = format!("the limit is {MAX_DEPTH} levels; check for missing `}}`");
            return Err(SyntaxError::new(opening, "blocks are nested too deeply", help));
        }
        self.advance()?;
        let children = self.nodes(depth)?;
        if !self.eat(Kind::CloseBrace)? {
            return Err(SyntaxError::new(opening, "unclosed block", "end it with `}`"));
        }
        Ok(children)
    }

    /// Parses an argument or a property.
    fn entry(&mut self) -> Result<KdlEntry, SyntaxError> {
        let start = self.token.span.start;
        let mut ty = self.type_annotation()?;
        let (mut value, mut name) = (self.literal("a value")?, None);
        if ty.is_none() && self.token.kind == Kind::Equals {
            name = Some(self.identifier(value)?);
            self.advance()?;
            ty = self.type_annotation()?;
            value = self.literal("a value after `=`")?;
        }
        let mut entry = KdlEntry::new(value);
        entry.set_name(name);
        entry.set_span(start..self.previous.end);
        if let Some(ty) = ty {
            entry.set_ty(ty);
        }
        Ok(entry)
    }

    fn type_annotation(&mut self) -> Result<Option<KdlIdentifier>, SyntaxError> {
        if !self.eat(Kind::OpenParen)? {
            return Ok(None);
        }
        let name = self.name("a type name after `(`")?;
        if self.eat(Kind::CloseParen)? { Ok(Some(name)) } else { Err(self.expected("`)`")) }
    }

    fn name(&mut self, expected: &str) -> Result<KdlIdentifier, SyntaxError> {
        let value = self.literal(expected)?;
        self.identifier(value)
    }

    /// Converts the value of the previous token to an identifier.
    fn identifier(&mut self, value: KdlValue) -> Result<KdlIdentifier, SyntaxError> {
        if !value.is_string() {
            self.report(SyntaxError::new(self.previous.clone(), "a name must be a string", "add quotes"))?;
        }
        let mut identifier = KdlIdentifier::from(value.as_string().unwrap_or_default());
        identifier.set_span(self.previous.clone());
        Ok(identifier)
    }

    /// Parses a literal. An invalid one is reported, and read as an empty string.
    fn literal(&mut self, expected: &str) -> Result<KdlValue, SyntaxError> {
        if self.token.kind != Kind::Literal {
            return Err(self.expected(expected));
        }
        let span = self.token.span.clone();
        let text = &self.text[span.clone()];
        let decoded =
            if (self.is_string)(text) { Ok(text.into()) } else { literal::decode(text, span.clone()) };
        let value = match decoded {
            Ok(value) => value,
            Err(mut error) => {
                let is_property = self.text[..span.start].ends_with('=');
                if text.starts_with('#') && !literal::is_quoted(text) && !is_property {
                    let line = span.start..self.lexer.skip_line();
                    error = SyntaxError::new(line, "`#` does not start a comment", "comments start with //");
                }
                self.report(error)?;
                "".into()
            }
        };
        self.advance()?;
        Ok(value)
    }

    /// Records an error after which parsing can continue. Returns it if there are too many.
    fn report(&mut self, error: SyntaxError) -> Result<(), SyntaxError> {
        if self.errors.len() >= MAX_ERRORS {
            return Err(error);
        }
        self.errors.push(error);
        Ok(())
    }

    /// Returns the error for an unexpected next token.
    fn expected(&self, expected: &str) -> SyntaxError {
        let span = self.token.span.clone();
        let (found, span) = match self.token.kind {
            Kind::End => ("the end of the input".to_owned(), self.previous.clone()),
            Kind::Newline => ("the end of the line".to_owned(), self.previous.clone()),
            Kind::Literal => ("a value".to_owned(), span),
            _ => (format!("`{}`", &self.text[span.clone()]), span),
        };
        let help = "a line has the form: name argument property=value { block }";
        SyntaxError::new(span, format!("expected {expected}, found {found}"), help)
    }

    /// Skips a slashdash and the newlines after it, if the next token is one.
    fn eat_slashdash(&mut self) -> Result<bool, SyntaxError> {
        let found = self.eat(Kind::Slashdash)?;
        while found && self.eat(Kind::Newline)? {}
        Ok(found)
    }

    /// Skips the next token if it is of this kind.
    fn eat(&mut self, kind: Kind) -> Result<bool, SyntaxError> {
        let found = self.token.kind == kind;
        if found {
            self.advance()?;
        }
        Ok(found)
    }

    fn advance(&mut self) -> Result<(), SyntaxError> {
        self.previous = std::mem::replace(&mut self.token, self.lexer.next_token()?).span;
        Ok(())
    }
}
