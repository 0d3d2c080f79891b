//! Exports the grammar as JSON, for the editor's menus and help.

use klamm_scenario::syntax::grammar::{Arg, Keyword, Prop, keywords};
use serde_json::{Value, json};

/// Returns all keywords, in the order of the reference.
pub(crate) fn all() -> Value {
    json!({ "words": keywords().map(keyword).collect::<Vec<_>>() })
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
