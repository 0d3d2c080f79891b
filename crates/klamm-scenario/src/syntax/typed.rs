//! Converts lines built by a client in another language, which passes durations as strings.

use super::grammar::{self, Count, Kind, Place, Word};
use super::time;
use crate::line::{Line, Value};

/// Parses strings as durations wherever the grammar expects a duration.
pub fn typed(mut lines: Vec<Line>) -> Vec<Line> {
    type_block(&mut lines, Place::Step);
    lines
}

fn type_block(lines: &mut [Line], place: Place) {
    for line in lines {
        // Unknown keywords are rejected later, by validation.
        let Some(word) = grammar::word(place, &line.word) else { continue };
        for at in 0..line.args.len() {
            type_value(argument(word, at), &mut line.args[at].value);
        }
        for (name, value) in &mut line.props {
            let prop = word.props.iter().find(|prop| prop.name == name);
            type_value(prop.map(|prop| prop.kind), &mut value.value);
        }
        if let Some(inner) = word.block {
            type_block(&mut line.block, inner);
        }
    }
}

/// Returns the type of the argument at an index. No keyword has a duration after a variadic
/// argument.
fn argument(word: &Word, at: usize) -> Option<Kind> {
    let arg = word.args.get(at).or_else(|| word.args.last())?;
    (at < word.args.len() || matches!(arg.count, Count::Some | Count::Any)).then_some(arg.kind)
}

fn type_value(kind: Option<Kind>, value: &mut Value) {
    if let (Some(Kind::Time | Kind::Moment), Value::Text(text)) = (kind, &value)
        && let Some(time) = time::parse(text)
    {
        *value = Value::Time(time);
    }
}
