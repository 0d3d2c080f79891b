//! The rules for keywords that have no subschemas: bounds, `pattern`, `enum` and `const`.

use std::cmp::Ordering;

use serde_json::Number;

use super::super::abbreviate;
use super::super::graph::{BOUNDS, Node, NodeId, Types};
use super::{Kind, Term, Violations};

/// Compares the keywords that apply to `types`. `node` is the reader's subschema.
pub(super) fn compare(node: NodeId, reader: &Node, writer: &Node, types: Types) -> Violations {
    let mut violations = Violations::default();
    let mut report = |rule, keyword: &str, expected: String, found: Option<String>| {
        let found = found.unwrap_or_else(|| "none".to_owned());
        violations.add(
            node,
            rule,
            format!("the reader has {keyword} {expected}, and the writer has {found}"),
        );
    };
    for bound in BOUNDS.iter().filter(|bound| types.overlaps(bound.applies_to)) {
        let Some(expected) = reader.bounds.get(bound.keyword) else { continue };
        let looser = if bound.is_lower { Ordering::Less } else { Ordering::Greater };
        let found = writer.bounds.get(bound.keyword);
        if found.is_none_or(|found| order(found, expected) == Some(looser)) {
            let rule = if found.is_some() { "BOUND_NARROWED" } else { "BOUND_ADDED" };
            report(rule, bound.keyword, expected.to_string(), found.map(Number::to_string));
        }
    }
    if let Some(expected) = reader.multiple_of.as_ref().filter(|_| types.overlaps(Types::NUMBER)) {
        let found = writer.multiple_of.as_ref();
        if !found.is_some_and(|found| is_multiple(found, expected)) {
            report("MULTIPLE_OF_CHANGED", "multipleOf", expected.to_string(), found.map(Number::to_string));
        }
    }
    if let Some(expected) = reader.pattern.as_ref().filter(|_| types.overlaps(Types::STRING)) {
        let found = writer.pattern.as_ref().map(|pattern| pattern.source.as_str());
        if found != Some(&expected.source) {
            let quote = |source| format!("{:?}", abbreviate(source));
            report("PATTERN_CHANGED", "the pattern", quote(&expected.source), found.map(quote));
        }
    }
    violations
}

/// Compares `enum` with `enum`, or `const` with `const`.
pub(super) fn compare_values(term: Term, reader: &Node, writer: &Node) -> Violations {
    let (keyword, rule, expected, found) = match term.kind {
        Kind::Enum => ("enum", "ENUM_NARROWED", &reader.enumeration, &writer.enumeration),
        _ => ("const", "CONST_CHANGED", &reader.constant, &writer.constant),
    };
    let (Some(expected), Some(found)) = (expected, found) else {
        return Violations::one(
            term.node,
            rule,
            format!("the reader has {keyword}, and the writer does not"),
        );
    };
    let missing = found.keys().filter(|value| !expected.contains_key(*value));
    let missing: Vec<String> = missing.take(10).map(|value| abbreviate(value)).collect();
    if missing.is_empty() {
        return Violations::default();
    }
    let message = format!("the reader's {keyword} does not allow the writer's {}", missing.join(", "));
    Violations::one(term.node, rule, message)
}

fn order(a: &Number, b: &Number) -> Option<Ordering> {
    match (a.as_i128(), b.as_i128()) {
        (Some(a), Some(b)) => Some(a.cmp(&b)),
        _ => a.as_f64().partial_cmp(&b.as_f64()),
    }
}

/// Returns whether one positive number is a multiple of another, allowing for binary rounding.
fn is_multiple(multiple: &Number, divisor: &Number) -> bool {
    if let (Some(multiple), Some(divisor)) = (multiple.as_u64(), divisor.as_u64()) {
        return multiple.is_multiple_of(divisor);
    }
    multiple.as_f64().zip(divisor.as_f64()).is_some_and(|(multiple, divisor)| {
        let quotient = multiple / divisor;
        quotient > 0.5 && (quotient - quotient.round()).abs() <= 4.0 * f64::EPSILON * quotient
    })
}
