//! Parses source text into lines: KDL extended with durations, validated against the grammar table.

pub mod grammar;
mod hints;
pub(crate) mod nearest;
pub(crate) mod render;
pub(crate) mod secrets;
pub(crate) mod time;
mod typed;
pub(crate) mod validate;

pub use nearest::nearest;
pub use secrets::has_secrets;
pub use time::parse as time;
pub use typed::convert_durations;

use kdl::{KdlDocument, KdlEntry, KdlNode, KdlValue};
use klamm_sorted::SortedSet;
use miette::SourceSpan;

use crate::error::{ScenarioError, ScenarioErrors};
use crate::line::{Line, Scenario, Span, Spanned, Value};

/// Maximum size of a scenario, in bytes.
pub const MAX_LEN: usize = 1 << 20;

/// Parses a scenario. `name` identifies the file in error messages.
///
/// # Errors
///
/// Returns all syntax errors: invalid KDL, and unknown keywords, arguments or properties.
pub fn parse(name: &str, text: &str) -> Result<Scenario, ScenarioErrors> {
    let to_errors = |diagnostics| ScenarioErrors::new(name, text, diagnostics);
    if text.len() > MAX_LEN {
        return Err(to_errors(vec![ScenarioError::new(
            "the scenario is too large",
            Span::default(),
            "the limit is 1 MiB",
        )]));
    }
    let scanned = time::scan(text);
    if let Some(at) = scanned.too_deep {
        return Err(to_errors(vec![ScenarioError::new(
            "blocks are nested too deeply",
            Span { start: at, len: 1 },
            "here",
        )]));
    }
    let document = KdlDocument::parse_v2(&scanned.text).map_err(|error| {
        let parser_errors =
            error.diagnostics.into_iter().map(|kdl_diagnostic| kdl_error(kdl_diagnostic, text));
        let hints = hints::find(text);
        // Parser errors from the first hinted line on may be caused by that problem.
        let first = hints.iter().map(|hint| line_start(text, hint.span.start)).min().unwrap_or(usize::MAX);
        let before = |diagnostic: &ScenarioError| diagnostic.span.start + diagnostic.span.len <= first;
        to_errors(parser_errors.filter(before).chain(hints).collect())
    })?;
    let reader = Reader { text, times: &scanned.times };
    let mut diagnostics = Vec::new();
    let lines: Vec<_> = document.nodes().iter().map(|node| reader.line(node, &mut diagnostics)).collect();
    validate::check(&lines, &mut diagnostics);
    if diagnostics.is_empty() { Ok(Scenario { lines }) } else { Err(to_errors(diagnostics)) }
}

fn kdl_error(kdl_diagnostic: kdl::KdlDiagnostic, text: &str) -> ScenarioError {
    let location = clip(span(kdl_diagnostic.span), text);
    let found = text.get(location.start..location.start + location.len).unwrap_or_default().trim();
    let number = found.trim_start_matches(['-', '+']);
    if number.starts_with(|c: char| c.is_ascii_digit()) && number.ends_with(|c: char| c.is_ascii_alphabetic())
    {
        return ScenarioError::new(
            format!("`{found}` is not a valid number or duration"),
            location,
            "invalid value",
        )
        .help(
            "a duration is a non-negative number followed by ns, us, ms, s, m, h or d, such as 30s; \
             for a string, add quotes",
        );
    }
    let message = kdl_diagnostic.message.unwrap_or_else(|| "invalid KDL".to_owned());
    let mut diagnostic =
        ScenarioError::new(message, location, kdl_diagnostic.label.unwrap_or_else(|| "here".to_owned()));
    diagnostic.help = kdl_diagnostic.help;
    diagnostic
}

/// Returns the offset of the start of the line that contains `at`.
fn line_start(text: &str, at: usize) -> usize {
    text[..at].rfind('\n').map_or(0, |end| end + 1)
}

const fn span(span: SourceSpan) -> Span {
    Span { start: span.offset(), len: span.len() }
}

/// Clamps a span to the source and to character boundaries.
fn clip(span: Span, text: &str) -> Span {
    let boundary = |mut at: usize| {
        at = at.min(text.len());
        while !text.is_char_boundary(at) {
            at -= 1;
        }
        at
    };
    let start = boundary(span.start);
    Span { start, len: boundary(span.start.saturating_add(span.len)).saturating_sub(start) }
}

struct Reader<'a> {
    text: &'a str,
    times: &'a SortedSet<usize>,
}

impl Reader<'_> {
    fn line(&self, node: &KdlNode, diagnostics: &mut Vec<ScenarioError>) -> Line {
        let at = self.trimmed(clip(span(node.name().span()), self.text));
        let quoted = self.text[at.start..].starts_with(['"', '#']);
        let alone = node.entries().is_empty() && node.children().is_none();
        let mut line = if quoted && alone {
            // A line that consists only of a quoted string is a note.
            let mut note = Line::new("note");
            note.args.push(Spanned { value: Value::Text(node.name().value().to_owned()), span: at });
            note
        } else {
            Line::new(node.name().value())
        };
        line.span = at;
        if let Some(ty) = node.ty() {
            diagnostics.push(ScenarioError::new(
                "type annotations are not supported",
                clip(span(ty.span()), self.text),
                "remove this",
            ));
        }
        for entry in node.entries() {
            let Some(value) = self.value(entry, diagnostics) else { continue };
            match entry.name() {
                Some(name) if line.props.iter().any(|(other, _)| other == name.value()) => {
                    diagnostics.push(ScenarioError::new(
                        format!("`{}` is specified more than once", name.value()),
                        value.span,
                        "duplicate property",
                    ));
                }
                Some(name) => line.props.push((name.value().to_owned(), value)),
                None => line.args.push(value),
            }
        }
        let children = node.children().map(KdlDocument::nodes).unwrap_or_default();
        line.block = children.iter().map(|child| self.line(child, diagnostics)).collect();
        line
    }

    fn value(&self, entry: &KdlEntry, diagnostics: &mut Vec<ScenarioError>) -> Option<Spanned> {
        let span = self.trimmed(clip(span(entry.span()), self.text));
        let value = match entry.value() {
            KdlValue::String(text) if text.starts_with('_') => {
                self.time(span).unwrap_or_else(|| Value::Text(text.clone()))
            }
            KdlValue::String(text) => Value::Text(text.clone()),
            KdlValue::Integer(number) => match i64::try_from(*number) {
                Ok(number) => Value::Int(number),
                Err(_) => {
                    diagnostics.push(ScenarioError::new(
                        "the number is too large",
                        span,
                        "the maximum is 9223372036854775807",
                    ));
                    return None;
                }
            },
            KdlValue::Float(number) => Value::Real(*number),
            KdlValue::Bool(flag) => Value::Flag(*flag),
            KdlValue::Null => {
                diagnostics.push(ScenarioError::new(
                    "#null is not supported",
                    span,
                    "use `none`, or omit the value",
                ));
                return None;
            }
        };
        Some(Spanned { value, span })
    }

    /// Returns the span without surrounding whitespace.
    fn trimmed(&self, span: Span) -> Span {
        let text = self.text.get(span.start..span.start + span.len).unwrap_or_default();
        let head = text.len() - text.trim_start().len();
        Span { start: span.start + head, len: text.trim().len() }
    }

    /// Returns the entry's value as a duration, if it is one.
    fn time(&self, span: Span) -> Option<Value> {
        let start = *self.times.range(span.start..span.start + span.len).next()?;
        let text = &self.text[start..span.start + span.len];
        time::parse(text.trim_end()).map(Value::Time)
    }
}
