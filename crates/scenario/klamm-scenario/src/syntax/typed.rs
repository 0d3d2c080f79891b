//! Converts durations that are written as strings, as in standard KDL and in the JSON of steps.

use super::grammar::{self, Count, Keyword, Kind, Scope};
use super::time;
use crate::line::{Line, Value};

/// Parses strings as durations wherever the grammar expects a duration.
pub fn convert_durations(mut lines: Vec<Line>) -> Vec<Line> {
    convert_block(&mut lines, Scope::Step);
    lines
}

fn convert_block(lines: &mut [Line], scope: Scope) {
    for line in lines {
        // Unknown keywords are rejected later, by validation.
        let Some(keyword) = grammar::keyword(scope, &line.keyword) else { continue };
        for at in 0..line.args.len() {
            convert_value(argument(keyword, at), &mut line.args[at].value);
        }
        for (name, value) in &mut line.props {
            let prop = keyword.prop(name);
            convert_value(prop.map(|prop| prop.kind), &mut value.value);
        }
        if let Some(inner) = keyword.block {
            convert_block(&mut line.block, inner);
        }
    }
}

/// Returns the type of the argument at an index. No keyword has a duration after a variadic
/// argument.
fn argument(keyword: &Keyword, at: usize) -> Option<Kind> {
    let arg = keyword.args.get(at).or_else(|| keyword.args.last())?;
    (at < keyword.args.len() || matches!(arg.count, Count::Some | Count::Any)).then_some(arg.kind)
}

fn convert_value(kind: Option<Kind>, value: &mut Value) {
    if let (Some(Kind::Time | Kind::Moment), Value::Text(text)) = (kind, &value)
        && let Some(time) = time::parse(text)
    {
        *value = Value::Time(time);
    }
}
