//! Parses source text into lines: KDL extended with durations, validated against the grammar table.

pub(crate) mod former_line;
pub mod grammar;
mod hints;
mod old_names;
mod old_reductions;
pub(crate) mod render;
pub(crate) mod secrets;
pub(crate) mod time;
mod typed;
pub(crate) mod validate;

pub use klamm_common::nearest;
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
/// Returns the syntax errors: invalid KDL, and unknown keywords, arguments or properties.
pub fn parse(name: &str, text: &str) -> Result<Scenario, ScenarioErrors> {
    let to_errors = |diagnostics| ScenarioErrors::new(name, text, diagnostics);
    if text.len() > MAX_LEN {
        return Err(to_errors(vec![ScenarioError::new(
            "the scenario is too large",
            Span::default(),
            "the limit is 1 MiB",
        )]));
    }
    // KDL has no durations, so they are parsed as strings.
    let document = crate::kdl_parser::parse_extended(text, |word| time::parse(word).is_some())
        .map_err(|errors| to_errors(hints::explain(&secrets::redact(text), errors)))?;
    let reader = Reader { text };
    let mut diagnostics = Vec::new();
    let mut lines: Vec<_> = document.nodes().iter().map(|node| reader.line(node, &mut diagnostics)).collect();
    if let Some(line) = lines.first().filter(|line| line.keyword == "simulation") {
        let error = ScenarioError::new("this is a plan of the simulator", line.span, "not a scenario");
        return Err(to_errors(vec![
            error.help(format!("in a checkout of klamm, run: cargo xtask sim {name}")),
        ]));
    }
    old_names::upgrade(&mut lines);
    old_reductions::upgrade(text, &mut lines);
    let lines = convert_durations(lines);
    validate::check(&lines, &mut diagnostics);
    if diagnostics.is_empty() { Ok(Scenario { lines }) } else { Err(to_errors(diagnostics)) }
}

const fn span(span: SourceSpan) -> Span {
    Span { start: span.offset(), len: span.len() }
}

struct Reader<'a> {
    text: &'a str,
}

impl Reader<'_> {
    fn line(&self, node: &KdlNode, diagnostics: &mut Vec<ScenarioError>) -> Line {
        let at = span(node.name().span());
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
                span(ty.span()),
                "remove this",
            ));
        }
        let mut names = SortedSet::new();
        for entry in node.entries() {
            let Some(value) = self.value(entry, diagnostics) else { continue };
            match entry.name() {
                Some(name) if !names.insert(name.value()) => {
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
        let span = span(entry.span());
        let value = match entry.value() {
            KdlValue::String(text) => {
                // A quoted string ends with a quote or a hash, and no duration does.
                let is_bare = self.text[..span.start + span.len].ends_with(text.as_str());
                time::parse(text).filter(|_| is_bare).map_or_else(|| Value::Text(text.clone()), Value::Time)
            }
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
}
