//! The syntax tree of a scenario. Each line has a keyword, arguments, properties and a block of
//! child lines.
//!
//! A scenario can be parsed or built by a program. [`Scenario::to_kdl`] serializes it, and parsing
//! the result gives an equal scenario.

use std::fmt;
use std::time::Duration;

/// A parsed scenario.
#[derive(Debug, Clone, Default)]
pub struct Scenario {
    /// The top-level lines, in order.
    pub lines: Vec<Line>,
}

/// A byte range in the source.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub struct Span {
    /// The offset of the first byte.
    pub start: usize,
    /// The length in bytes.
    pub len: usize,
}

/// One line of a scenario (a KDL node).
#[derive(Debug, Clone)]
pub struct Line {
    /// The keyword, such as `crash`, `expect` or `topic`.
    pub keyword: String,
    /// The location of the keyword.
    pub span: Span,
    /// The arguments, in order.
    pub args: Vec<Spanned>,
    /// The properties, in order.
    pub props: Vec<(String, Spanned)>,
    /// The child lines, in order.
    pub block: Vec<Self>,
}

/// A value with its location.
#[derive(Debug, Clone)]
pub struct Spanned {
    pub value: Value,
    /// The location. For a property, it includes the name.
    pub span: Span,
}

/// The value of an argument or property.
#[derive(Debug, Clone, PartialEq)]
pub enum Value {
    /// A string: `t-0`, `"two words"`.
    Text(String),
    /// An integer: `3`.
    Int(i64),
    /// A floating-point number: `0.5`.
    Real(f64),
    /// `#true` or `#false`.
    Flag(bool),
    /// A duration: `30s`, `250ms`.
    Time(Duration),
}

impl PartialEq for Scenario {
    /// Ignores source locations.
    fn eq(&self, other: &Self) -> bool {
        self.lines == other.lines
    }
}

impl PartialEq for Line {
    fn eq(&self, other: &Self) -> bool {
        (&self.keyword, &self.args, &self.props, &self.block)
            == (&other.keyword, &other.args, &other.props, &other.block)
    }
}

impl PartialEq for Spanned {
    fn eq(&self, other: &Self) -> bool {
        self.value == other.value
    }
}

impl Line {
    /// Creates a line with only a keyword.
    pub fn new(keyword: impl Into<String>) -> Self {
        Self {
            keyword: keyword.into(),
            span: Span::default(),
            args: Vec::new(),
            props: Vec::new(),
            block: Vec::new(),
        }
    }

    /// Appends an argument.
    #[must_use]
    pub fn arg(mut self, value: impl Into<Value>) -> Self {
        self.args.push(Spanned { value: value.into(), span: Span::default() });
        self
    }

    /// Appends a property.
    #[must_use]
    pub fn prop(mut self, name: impl Into<String>, value: impl Into<Value>) -> Self {
        self.props.push((name.into(), Spanned { value: value.into(), span: Span::default() }));
        self
    }

    /// Appends a child line.
    #[must_use]
    pub fn child(mut self, line: Self) -> Self {
        self.block.push(line);
        self
    }
}

impl From<&str> for Value {
    fn from(text: &str) -> Self {
        Self::Text(text.to_owned())
    }
}

impl From<String> for Value {
    fn from(text: String) -> Self {
        Self::Text(text)
    }
}

impl From<i64> for Value {
    fn from(number: i64) -> Self {
        Self::Int(number)
    }
}

impl From<i32> for Value {
    fn from(number: i32) -> Self {
        Self::Int(number.into())
    }
}

impl From<f64> for Value {
    fn from(number: f64) -> Self {
        Self::Real(number)
    }
}

impl From<bool> for Value {
    fn from(flag: bool) -> Self {
        Self::Flag(flag)
    }
}

impl From<Duration> for Value {
    fn from(time: Duration) -> Self {
        Self::Time(time)
    }
}

impl fmt::Display for Value {
    /// Formats the value in scenario syntax.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Text(text) => f.write_str(&crate::syntax::render::text(text)),
            Self::Int(number) => number.fmt(f),
            Self::Real(number) => write!(f, "{number:?}"),
            Self::Flag(flag) => write!(f, "#{flag}"),
            Self::Time(time) => f.write_str(&crate::syntax::time::show(*time)),
        }
    }
}
