//! Validates each line's keyword, arguments and properties against the grammar.

use super::grammar::{self, Count, Keyword, Kind, Scope};
use super::hints;
use crate::error::{MAX_ERRORS, ScenarioError};
use crate::line::{Line, Spanned, Value};
use crate::run::step_error::{StepError, error_names};

/// The offset lookups that are allowed in addition to a duration.
pub(crate) const OFFSET_SPECS: [&str; 3] = ["earliest", "latest", "max-timestamp"];

pub(super) fn check(lines: &[Line], diagnostics: &mut Vec<ScenarioError>) {
    check_block(lines, Scope::Step, diagnostics);
}

fn check_block(lines: &[Line], scope: Scope, diagnostics: &mut Vec<ScenarioError>) {
    for line in lines {
        if diagnostics.len() > MAX_ERRORS {
            return;
        }
        let Some(keyword) = grammar::keyword(scope, &line.keyword) else {
            let known = grammar::keywords()
                .filter(|keyword| grammar::is_allowed_in(keyword.scope, scope))
                .map(|keyword| keyword.name);
            let elsewhere: Vec<_> =
                grammar::keywords().filter(|keyword| keyword.name == line.keyword).collect();
            let noun = if scope == Scope::Step { "step" } else { "keyword" };
            let diagnostic =
                ScenarioError::new(format!("unknown {noun} `{}`", line.keyword), line.span, "not valid here");
            diagnostics.push(match hints::hint_for(&line.keyword) {
                _ if !elsewhere.is_empty() => diagnostic.help(misplaced_help(line, scope, &elsewhere)),
                Some(hint) if scope == Scope::Step => diagnostic.help(hint),
                _ => diagnostic.suggest(&line.keyword, known),
            });
            continue;
        };
        check_args(keyword, line, diagnostics);
        check_props(keyword, line, diagnostics);
        match keyword.block {
            Some(inner) => check_block(&line.block, inner, diagnostics),
            None if !line.block.is_empty() => diagnostics.push(ScenarioError::new(
                format!("`{}` does not take a block", keyword.name),
                line.block[0].span,
                "unexpected block",
            )),
            None => {}
        }
    }
}

/// Describes where a line belongs. `candidates` are the keywords with its name in other scopes.
fn misplaced_help(line: &Line, scope: Scope, candidates: &[&Keyword]) -> String {
    let is_valid_as = |keyword: &&Keyword| {
        let mut diagnostics = Vec::new();
        check_args(keyword, line, &mut diagnostics);
        check_props(keyword, line, &mut diagnostics);
        diagnostics.is_empty()
    };
    let name = &line.keyword;
    let fitting: Vec<_> = candidates.iter().copied().filter(is_valid_as).collect();
    let keywords = if fitting.is_empty() { candidates } else { &fitting };
    if scope == Scope::Step && keywords.iter().all(|keyword| keyword.scope == Scope::Expect) {
        return format!("this is an expectation; put it in an `expect` block: `expect {{ {name} … }}`");
    }
    let places: Vec<_> = keywords.iter().map(|keyword| describe_scope(keyword.scope)).collect();
    format!("`{name}` is allowed only {}", places.join(" or "))
}

const fn describe_scope(scope: Scope) -> &'static str {
    match scope {
        Scope::Head => "in the file header",
        Scope::Step => "as a step",
        Scope::Cluster => "in a `cluster` block",
        Scope::Topic => "in a `topic` block",
        Scope::PowerLoss => "in a `power-loss` block",
        Scope::Expect => "in an `expect` block",
    }
}

fn check_args(keyword: &Keyword, line: &Line, diagnostics: &mut Vec<ScenarioError>) {
    let mut at = 0;
    for arg in keyword.args {
        let max = match arg.count {
            Count::One | Count::Optional => 1,
            Count::Some | Count::Any => usize::MAX,
        };
        let from = at;
        while at < line.args.len() && at - from < max {
            // In a list of brokers followed by records, the first non-integer ends the brokers.
            if arg.kind == Kind::Node && at > from && !matches!(line.args[at].value, Value::Int(_)) {
                break;
            }
            check_value(arg.kind, arg.name, &line.args[at], diagnostics);
            at += 1;
        }
        if at == from && matches!(arg.count, Count::One | Count::Some) {
            diagnostics.push(
                ScenarioError::new(
                    format!("`{}` requires {}", keyword.name, article(arg.name)),
                    line.span,
                    "missing argument",
                )
                .help(format!(
                    "expected {}; for example: {}",
                    arg.kind.describe(),
                    keyword.example
                )),
            );
            return;
        }
    }
    for extra in line.args[at..].iter().take(MAX_ERRORS + 1) {
        diagnostics.push(
            ScenarioError::new(
                format!("too many arguments for `{}`", keyword.name),
                extra.span,
                "unexpected argument",
            )
            .help(format!("for example: {}", keyword.example)),
        );
    }
}

fn article(name: &str) -> String {
    let vowel = name.starts_with(['a', 'e', 'i', 'o', 'u']);
    format!("{} {name}", if vowel { "an" } else { "a" })
}

/// Returns whether a property is a Kafka configuration key. Only one of those has no dot.
pub(crate) fn is_config(name: &str) -> bool {
    name.contains('.') || name == "preallocate"
}

fn check_props(keyword: &Keyword, line: &Line, diagnostics: &mut Vec<ScenarioError>) {
    for (name, value) in &line.props {
        if diagnostics.len() > MAX_ERRORS {
            return;
        }
        if let Some(prop) = keyword.prop(name) {
            check_value(prop.kind, name, value, diagnostics);
        } else if keyword.configs && is_config(name) {
            check_value(Kind::Any, name, value, diagnostics);
        } else {
            let diagnostic = ScenarioError::new(
                format!("`{}` has no property `{name}`", keyword.name),
                value.span,
                "unknown property",
            );
            diagnostics.push(diagnostic.suggest(name, keyword.props.iter().map(|prop| prop.name)));
        }
    }
}

fn check_value(kind: Kind, name: &str, value: &Spanned, diagnostics: &mut Vec<ScenarioError>) {
    let text = match &value.value {
        Value::Text(text) => Some(text.as_str()),
        _ => None,
    };
    let is_valid = match (kind, &value.value) {
        (Kind::Text | Kind::Version, Value::Text(_))
        | (Kind::Text, Value::Int(_))
        | (Kind::Time | Kind::Moment, Value::Time(_))
        | (Kind::Flag, Value::Flag(_))
        | (Kind::Int, Value::Int(_))
        | (Kind::Any, Value::Text(_) | Value::Int(_) | Value::Real(_) | Value::Flag(_)) => true,
        (Kind::Name, Value::Text(text)) => !text.is_empty(),
        (Kind::Moment, Value::Text(text)) => OFFSET_SPECS.contains(&text.as_str()),
        (Kind::Count, Value::Int(number)) => *number >= 0,
        (Kind::Share, Value::Int(number)) => (0..=1).contains(number),
        (Kind::Share, Value::Real(number)) => (0.0..=1.0).contains(number),
        (Kind::Node | Kind::NodeOrNone | Kind::Nodes | Kind::Peer, Value::Int(number)) => {
            i32::try_from(*number).is_ok_and(|id| id >= 0)
        }
        (Kind::NodeOrNone, Value::Text(text)) => text == "none",
        (Kind::Peer, Value::Text(text)) => matches!(text.as_str(), "clients" | "anyone"),
        (Kind::Nodes, Value::Text(text)) => parse_nodes(text).is_some(),
        (Kind::Partition, Value::Text(text)) => parse_partition(text).is_some(),
        (Kind::Acks, Value::Int(number)) => (-1..=1).contains(number),
        (Kind::Acks, Value::Text(text)) => text == "all",
        (Kind::Error, Value::Text(text)) => StepError::can_be_expected(text),
        _ => false,
    };
    if is_valid {
        return;
    }
    let diagnostic = ScenarioError::new(
        format!("`{name}` must be {}", kind.describe()),
        value.span,
        format!("found {}", describe(&value.value)),
    );
    diagnostics.push(match (kind, text) {
        (Kind::Error, Some(text)) => diagnostic.suggest(text, error_names().iter().map(String::as_str)),
        (Kind::Moment, Some(text)) => diagnostic.suggest(text, OFFSET_SPECS),
        _ => diagnostic,
    });
}

fn describe(value: &Value) -> String {
    match value {
        Value::Text(text) => format!("the string {text:?}"),
        Value::Int(_) | Value::Real(_) => format!("the number {value}"),
        Value::Flag(_) => value.to_string(),
        Value::Time(_) => format!("the duration {value}"),
    }
}

/// Parses a list of node ids: `"1,2,3"` or `none`.
pub(crate) fn parse_nodes(text: &str) -> Option<Vec<i32>> {
    if text == "none" {
        return Some(Vec::new());
    }
    text.split(',').map(|id| id.trim().parse().ok().filter(|id| *id >= 0)).collect()
}

/// Parses a partition name such as `t-0`.
pub(crate) fn parse_partition(text: &str) -> Option<(&str, i32)> {
    let (topic, index) = text.rsplit_once('-')?;
    let index = index.parse().ok().filter(|index| *index >= 0)?;
    (!topic.is_empty()).then_some((topic, index))
}
