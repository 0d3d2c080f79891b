//! Scenario validation errors and their rendering.

use std::fmt;
use std::sync::Arc;

pub(crate) use crate::kdl_parser::MAX_ERRORS;
use klamm_sorted::DynSort as _;
use miette::{Diagnostic, LabeledSpan, NamedSource, SourceCode};

use crate::line::Span;

/// Source lines are not shown if one is longer than this many bytes.
const MAX_LINE_LEN: usize = 1_000;
/// Messages that quote a long name or value are shortened to this many bytes.
const MAX_MESSAGE_LEN: usize = 1_000;

/// One error in a scenario's source.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ScenarioError {
    /// The error message.
    pub message: String,
    /// The location in the source.
    pub span: Span,
    /// The label shown at the location.
    pub label: String,
    /// A suggested fix.
    pub help: Option<String>,
    /// A machine-readable name, if callers handle this error specially.
    pub code: Option<&'static str>,
}

impl ScenarioError {
    pub(crate) fn new(message: impl Into<String>, span: Span, label: impl Into<String>) -> Self {
        Self {
            message: shortened(message.into()),
            span,
            label: shortened(label.into()),
            help: None,
            code: None,
        }
    }

    pub(crate) fn help(mut self, help: impl Into<String>) -> Self {
        self.help = Some(shortened(help.into()));
        self
    }

    /// Adds a help text with the closest known name, or else the list of known names.
    pub(crate) fn suggest<'a>(self, given: &str, known: impl IntoIterator<Item = &'a str>) -> Self {
        let known: Vec<_> = known.into_iter().collect();
        match crate::syntax::nearest(given, known.iter().copied()) {
            Some(nearest) => self.help(format!("did you mean `{nearest}`?")),
            // A list this long would not be read.
            None if known.is_empty() || known.len() > 40 => {
                match known.iter().find(|known| known.starts_with(given) && !given.is_empty()) {
                    Some(longer) => self.help(format!("did you mean `{longer}`?")),
                    None => self,
                }
            }
            None => self.help(format!("expected one of: {}", known.join(", "))),
        }
    }
}

/// Removes the middle of a message that is too long.
fn shortened(message: String) -> String {
    if message.len() <= MAX_MESSAGE_LEN {
        return message;
    }
    let head = message.floor_char_boundary(MAX_MESSAGE_LEN / 2);
    let tail = message.ceil_char_boundary(message.len() - MAX_MESSAGE_LEN / 2);
    format!("{}…{}", &message[..head], &message[tail..])
}

impl fmt::Display for ScenarioError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.message)
    }
}

/// All errors in one scenario, rendered with their source lines. Nothing in the scenario was run.
#[derive(Debug, Clone, thiserror::Error)]
#[error("{name} is not a valid scenario: {} {}", .diagnostics.len(), if .diagnostics.len() == 1 { "error" } else { "errors" })]
pub struct ScenarioErrors {
    name: String,
    source_code: Arc<NamedSource<String>>,
    diagnostics: Vec<SourcedError>,
}

#[derive(Debug, Clone)]
struct SourcedError {
    diagnostic: ScenarioError,
    source_code: Arc<NamedSource<String>>,
    /// `file:line:column`, used if the source is not shown.
    location: Option<String>,
}

impl ScenarioErrors {
    pub(crate) fn new(name: &str, text: &str, mut diagnostics: Vec<ScenarioError>) -> Self {
        let text = &*crate::syntax::secrets::redact(text);
        diagnostics.dyn_sort_by_key(|diagnostic| diagnostic.span.start);
        diagnostics.dedup();
        if let Some(first_omitted) = diagnostics.get(MAX_ERRORS) {
            let message = format!("too many errors: only the first {MAX_ERRORS} are shown");
            let notice = ScenarioError::new(message, first_omitted.span, "the next error is here");
            diagnostics.truncate(MAX_ERRORS);
            diagnostics.push(notice);
        }
        let source_code = Arc::new(NamedSource::new(name, text.to_owned()));
        let long = text.lines().any(|line| line.len() > MAX_LINE_LEN);
        let sourced = |diagnostic: ScenarioError| {
            let location = long.then(|| {
                let (line, column) = location(text, diagnostic.span.start);
                format!("{name}:{line}:{column}")
            });
            SourcedError { diagnostic, source_code: source_code.clone(), location }
        };
        let diagnostics = diagnostics.into_iter().map(sourced).collect();
        Self { name: name.to_owned(), source_code, diagnostics }
    }

    /// Returns the errors in source order.
    pub fn iter(&self) -> impl ExactSizeIterator<Item = &ScenarioError> {
        self.diagnostics.iter().map(|sourced| &sourced.diagnostic)
    }

    /// Returns the name of the source.
    pub fn name(&self) -> &str {
        &self.name
    }

    /// Returns each error with its 1-based line and column.
    pub fn with_locations(&self) -> impl Iterator<Item = (usize, usize, &ScenarioError)> {
        let text = self.source_code.inner();
        self.iter().map(move |diagnostic| {
            let (line, column) = location(text, diagnostic.span.start);
            (line, column, diagnostic)
        })
    }

    /// Renders all errors with their source lines, in color if `colour` is set.
    pub fn render(&self, colour: bool) -> String {
        crate::report::text::escaped(colour, |colour| self.render_unescaped(colour))
    }

    fn render_unescaped(&self, colour: bool) -> String {
        let theme = if colour {
            miette::GraphicalTheme::unicode()
        } else {
            miette::GraphicalTheme::unicode_nocolor()
        };
        let handler = miette::GraphicalReportHandler::new_themed(theme).with_width(120).with_links(false);
        let mut out = String::new();
        for sourced in &self.diagnostics {
            // Writing to a `String` cannot fail.
            let _ = handler.render_report(&mut out, sourced);
            out.push('\n');
        }
        out
    }
}

/// Returns the 1-based line and column of a byte offset.
fn location(text: &str, at: usize) -> (usize, usize) {
    let before = text.get(..at).unwrap_or(text);
    let line = 1 + before.matches('\n').count();
    (line, 1 + before.rsplit('\n').next().unwrap_or_default().chars().count())
}

impl Diagnostic for ScenarioErrors {
    fn source_code(&self) -> Option<&dyn SourceCode> {
        Some(&*self.source_code)
    }

    fn related<'a>(&'a self) -> Option<Box<dyn Iterator<Item = &'a dyn Diagnostic> + 'a>> {
        Some(Box::new(self.diagnostics.iter().map(|sourced| sourced as &dyn Diagnostic)))
    }
}

impl fmt::Display for SourcedError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match &self.location {
            Some(location) => write!(f, "{location}: {}", self.diagnostic),
            None => self.diagnostic.fmt(f),
        }
    }
}

impl std::error::Error for SourcedError {}

impl Diagnostic for SourcedError {
    fn source_code(&self) -> Option<&dyn SourceCode> {
        self.location.is_none().then_some(&*self.source_code as &dyn SourceCode)
    }

    fn labels(&self) -> Option<Box<dyn Iterator<Item = LabeledSpan> + '_>> {
        let ScenarioError { span, label, .. } = &self.diagnostic;
        Some(Box::new(std::iter::once(LabeledSpan::new(Some(label.clone()), span.start, span.len.max(1)))))
    }

    fn help<'a>(&'a self) -> Option<Box<dyn fmt::Display + 'a>> {
        self.diagnostic.help.as_ref().map(|help| Box::new(help) as Box<dyn fmt::Display>)
    }
}
