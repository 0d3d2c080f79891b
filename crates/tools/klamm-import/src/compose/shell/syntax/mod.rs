//! The syntax of the supported part of bash, and a parser that accepts nothing else.
//!
//! The parser never backtracks and limits its recursion, so its time is linear in the script's
//! size.

mod commands;
mod words;

use std::rc::Rc;

pub(super) use self::commands::Parser;
pub(super) use self::words::name_length;

pub(super) enum Command {
    Simple(Simple),
    List(Vec<Self>),
    /// Commands that `&&` and `||` join. The first one has [`Link::And`].
    Chain(Vec<(Link, Self)>),
    Not(Box<Self>),
    Pipeline(Vec<Self>),
    Background(Box<Self>),
    Subshell(Box<Self>),
    Redirected(Box<Self>, Vec<Redirect>),
    If {
        condition: Box<Self>,
        then: Box<Self>,
        otherwise: Box<Self>,
    },
    While(Box<Loop>),
    For {
        name: String,
        words: Vec<Word>,
        body: Box<Self>,
    },
    Case {
        word: Word,
        branches: Vec<(Vec<Word>, Self)>,
    },
    Function(String, Rc<Self>),
    /// `[[ … ]]` or `(( … ))`.
    Conditional(Box<Self>),
    /// One comparison in `[[ … ]]`, with up to two operands.
    Test(String, Vec<Word>),
    Arithmetic(Word),
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Link {
    And,
    Or,
}

#[derive(Default)]
pub(super) struct Simple {
    pub(super) assignments: Vec<Assignment>,
    pub(super) words: Vec<Word>,
    /// The assignments among the arguments of `local`, `export` and similar builtins.
    pub(super) declarations: Vec<Assignment>,
    pub(super) redirects: Vec<Redirect>,
}

pub(super) struct Loop {
    pub(super) condition: Command,
    pub(super) body: Command,
    /// The third expression of `for (( … ))`.
    pub(super) step: Word,
}

pub(super) struct Assignment {
    pub(super) name: String,
    pub(super) appends: bool,
    /// Whether the elements are in parentheses. Otherwise there is one.
    pub(super) is_array: bool,
    /// The subscripts and the values.
    pub(super) elements: Vec<(Option<Word>, Word)>,
}

pub(super) enum Redirect {
    /// An operator, the descriptor in front of it, and the word or the here-document after it.
    Word { descriptor: Option<char>, operator: &'static str, word: Word },
    /// `< <(COMMAND)`.
    Output(Command),
}

pub(super) type Word = Vec<Part>;

pub(super) enum Part {
    /// Text without quotes, in which `*` has a meaning.
    Literal(String),
    Quoted(String),
    /// The text between the braces of `{a,b}` or `{1..3}`.
    Braces(String),
    Expansion {
        expansion: Box<Expansion>,
        is_quoted: bool,
    },
}

pub(super) enum Expansion {
    Parameter(Parameter),
    Command(Command),
    Arithmetic(Word),
    /// A value that klamm cannot know, such as `~`.
    Unknown,
}

/// `${NAME[SUBSCRIPT] OPERATOR OPERAND}`. Only the name is required.
#[derive(Default)]
pub(super) struct Parameter {
    /// `#` for the length, or `!` for the keys.
    pub(super) prefix: &'static str,
    pub(super) name: String,
    pub(super) subscript: Option<Word>,
    /// `@` or `*`, if the parameter stands for all elements.
    pub(super) all: &'static str,
    pub(super) operator: &'static str,
    pub(super) operand: Word,
    /// The replacement of a pattern, or the length of a substring.
    pub(super) second_operand: Option<Word>,
}
