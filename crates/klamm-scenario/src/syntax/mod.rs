//! Parses source text into lines: KDL extended with durations, validated against the grammar table.

pub mod grammar;
mod hints;
pub(crate) mod nearest;
pub(crate) mod render;
pub(crate) mod secrets;
pub(crate) mod shape;
pub(crate) mod time;
mod typed;

pub use nearest::nearest;
pub use secrets::has_secrets;
pub use time::parse as time;
pub use typed::typed;

use kdl::{KdlDocument, KdlEntry, KdlNode, KdlValue};
use klamm_sorted::SortedSet;
use miette::SourceSpan;

use crate::error::{Mistake, Mistakes};
use crate::line::{Line, Scenario, Span, Spanned, Value};

/// Maximum size of a scenario, in bytes.
pub const MAX_LEN: usize = 1 << 20;

/// Parses a scenario. `name` identifies the file in error messages.
///
/// # Errors
///
/// Returns all syntax errors: invalid KDL, and unknown keywords, arguments or properties.
pub fn parse(name: &str, text: &str) -> Result<Scenario, Mistakes> {
    let wrong = |mistakes| Mistakes::new(name, text, mistakes);
    if text.len() > MAX_LEN {
        return Err(wrong(vec![Mistake::new(
            "the scenario is too large",
            Span::default(),
            "the limit is 1 MiB",
        )]));
    }
    let scanned = time::scan(text);
    if let Some(at) = scanned.too_deep {
        return Err(wrong(vec![Mistake::new(
            "blocks are nested too deeply",
            Span { start: at, len: 1 },
            "here",
        )]));
    }
    let document = KdlDocument::parse_v2(&scanned.text).map_err(|error| {
        let told = error.diagnostics.into_iter().map(|diagnostic| kdl_mistake(diagnostic, text));
        let hints = hints::find(text);
        // Parser errors from the first hinted line on may be caused by that problem.
        let first = hints.iter().map(|hint| line_start(text, hint.span.start)).min().unwrap_or(usize::MAX);
        let before = |mistake: &Mistake| mistake.span.start + mistake.span.len <= first;
        wrong(told.filter(before).chain(hints).collect())
    })?;
    let reader = Reader { text, times: &scanned.times };
    let mut mistakes = Vec::new();
    let lines: Vec<_> = document.nodes().iter().map(|node| reader.line(node, &mut mistakes)).collect();
    shape::check(&lines, &mut mistakes);
    if mistakes.is_empty() { Ok(Scenario { lines }) } else { Err(wrong(mistakes)) }
}

fn kdl_mistake(diagnostic: kdl::KdlDiagnostic, text: &str) -> Mistake {
    let place = clip(span(diagnostic.span), text);
    let found = text.get(place.start..place.start + place.len).unwrap_or_default().trim();
    let number = found.trim_start_matches(['-', '+']);
    if number.starts_with(|c: char| c.is_ascii_digit()) && number.ends_with(|c: char| c.is_ascii_alphabetic())
    {
        return Mistake::new(format!("`{found}` is not a valid number or duration"), place, "invalid value")
            .help(
                "a duration is a non-negative number followed by ns, us, ms, s, m, h or d, such as 30s; \
             for a string, add quotes",
            );
    }
    let message = diagnostic.message.unwrap_or_else(|| "invalid KDL".to_owned());
    let mut mistake = Mistake::new(message, place, diagnostic.label.unwrap_or_else(|| "here".to_owned()));
    mistake.help = diagnostic.help;
    mistake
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
    let border = |mut at: usize| {
        at = at.min(text.len());
        while !text.is_char_boundary(at) {
            at -= 1;
        }
        at
    };
    let start = border(span.start);
    Span { start, len: border(span.start.saturating_add(span.len)).saturating_sub(start) }
}

struct Reader<'a> {
    text: &'a str,
    times: &'a SortedSet<usize>,
}

impl Reader<'_> {
    fn line(&self, node: &KdlNode, mistakes: &mut Vec<Mistake>) -> Line {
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
            mistakes.push(Mistake::new(
                "type annotations are not supported",
                clip(span(ty.span()), self.text),
                "remove this",
            ));
        }
        for entry in node.entries() {
            let Some(value) = self.value(entry, mistakes) else { continue };
            match entry.name() {
                Some(name) if line.props.iter().any(|(other, _)| other == name.value()) => {
                    mistakes.push(Mistake::new(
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
        line.block = children.iter().map(|child| self.line(child, mistakes)).collect();
        line
    }

    fn value(&self, entry: &KdlEntry, mistakes: &mut Vec<Mistake>) -> Option<Spanned> {
        let span = self.trimmed(clip(span(entry.span()), self.text));
        let value = match entry.value() {
            KdlValue::String(text) if text.starts_with('_') => {
                self.time(span).unwrap_or_else(|| Value::Text(text.clone()))
            }
            KdlValue::String(text) => Value::Text(text.clone()),
            KdlValue::Integer(number) => match i64::try_from(*number) {
                Ok(number) => Value::Int(number),
                Err(_) => {
                    mistakes.push(Mistake::new(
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
                mistakes.push(Mistake::new("#null is not supported", span, "use `none`, or omit the value"));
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
