//! Exports the grammar as JSON, for the web UI's menus and help.

use serde_json::{Value, json};

use super::{Arg, Keyword, Prop, keywords};

/// Returns all keywords as a JSON array, in the order of the reference.
pub fn keywords_json() -> Value {
    keywords().map(keyword).collect()
}

fn keyword(keyword: &Keyword) -> Value {
    let arg = |arg: &Arg| {
        json!({
            "name": arg.name,
            "kind": name(arg.kind),
            "is": arg.kind.describe(),
            "count": name(arg.count),
        })
    };
    let prop = |prop: &Prop| {
        json!({
            "name": prop.name,
            "kind": name(prop.kind),
            "is": prop.kind.describe(),
            "doc": prop.doc,
        })
    };
    json!({
        "name": keyword.name,
        "place": name(keyword.scope),
        "live": keyword.is_live(),
        "args": keyword.args.iter().map(arg).collect::<Vec<_>>(),
        "props": keyword.props.iter().map(prop).collect::<Vec<_>>(),
        "configs": keyword.configs,
        "block": keyword.block.map(name),
        "doc": keyword.doc,
        "example": keyword.example,
    })
}

/// Converts a variant name to kebab case: `NodeOrNone` becomes `node-or-none`.
fn name(variant: impl std::fmt::Debug) -> String {
    let mut name = String::new();
    for letter in format!("{variant:?}").chars() {
        if letter.is_ascii_uppercase() && !name.is_empty() {
            name.push('-');
        }
        name.push(letter.to_ascii_lowercase());
    }
    name
}
