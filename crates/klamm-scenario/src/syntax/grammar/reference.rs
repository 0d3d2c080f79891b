//! Renders the grammar table as reference documentation.

use std::fmt::Write as _;

use super::{Arg, Count, Keyword, Scope, keywords};

/// Returns the reference of all keywords, as Markdown.
pub fn reference() -> String {
    let mut out = String::new();
    for (place, title) in [
        (Scope::Head, "File header"),
        (Scope::Cluster, "Inside `cluster`"),
        (Scope::Topic, "Inside `topic` and `create-topic`"),
        (Scope::Step, "Steps"),
        (Scope::PowerLoss, "Inside `power-loss`"),
        (Scope::Expect, "Expectations"),
    ] {
        let words: Vec<_> = keywords().filter(|keyword| keyword.scope == place).collect();
        if words.is_empty() {
            continue;
        }
        let _ = writeln!(out, "### {title}\n");
        for keyword in words {
            write_entry(keyword, &mut out);
        }
    }
    out
}

fn write_entry(keyword: &Keyword, out: &mut String) {
    let mut usage = keyword.name.to_owned();
    for arg in keyword.args {
        let _ = write!(usage, " {}", argument(arg));
    }
    let _ = writeln!(out, "#### `{usage}`\n\n{}\n", keyword.doc);
    for arg in keyword.args {
        let _ = writeln!(out, "- {}: {}", argument(arg), arg.kind.describe());
    }
    for prop in keyword.props {
        let _ = writeln!(out, "- `{}=`: {}. {}", prop.name, prop.doc, to_sentence(prop.kind.describe()));
    }
    if keyword.configs {
        let _ = writeln!(out, "- any property with a dot in its name: a Kafka configuration key");
    }
    if !keyword.args.is_empty() || !keyword.props.is_empty() || keyword.configs {
        out.push('\n');
    }
    let _ = writeln!(out, "```kdl\n{}\n```\n", keyword.example);
}

fn argument(arg: &Arg) -> String {
    match arg.count {
        Count::One => arg.name.to_uppercase(),
        Count::Optional => format!("[{}]", arg.name.to_uppercase()),
        Count::Some => format!("{}…", arg.name.to_uppercase()),
        Count::Any => format!("[{}…]", arg.name.to_uppercase()),
    }
}

fn to_sentence(text: &str) -> String {
    let mut chars = text.chars();
    let first = chars.next().map(|c| c.to_uppercase().to_string()).unwrap_or_default();
    format!("{first}{}.", chars.as_str())
}
