//! Renders the grammar table as reference documentation.

use std::collections::BTreeSet;
use std::fmt::Write as _;

use klamm_scenario::syntax::grammar::{Arg, Count, Keyword, Kind, Prop, Scope, keywords};

/// The number of keywords from which a property that they share is described only once.
const MIN_SHARED: usize = 5;

/// The number of repeated properties from which a keyword refers to the earlier keyword that
/// describes them.
const MIN_REPEATED: usize = 4;

/// Returns the reference of all keywords, as Markdown.
pub(crate) fn reference() -> String {
    let mut out =
        "## Values and shared properties\n\nA value without a stated type is a string.\n\n".to_owned();
    let kinds = keywords().flat_map(|keyword| {
        keyword.args.iter().map(|arg| arg.kind).chain(keyword.props.iter().map(|prop| prop.kind))
    });
    let types = kinds.filter_map(|kind| Some(format!("- *{}*: {}\n", type_name(kind)?, kind.describe())));
    out.extend(BTreeSet::from_iter(types));
    out.push_str(
        "\nThese properties mean the same for every keyword that lists them without a description:\n\n",
    );
    out.extend(BTreeSet::from_iter(all_props().filter(|prop| is_shared(prop)).map(list_item)));
    out.push('\n');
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
        let _ = writeln!(out, "## {title}\n");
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
    let _ = writeln!(out, "### `{usage}`\n\n{}\n", keyword.doc);
    let typed = |arg: &Arg| Some(format!("- {}: *{}*\n", argument(arg), type_name(arg.kind)?));
    out.extend(keyword.args.iter().filter(|arg| !is_typed_by_name(arg)).filter_map(typed));
    let (shared, own): (Vec<_>, Vec<&Prop>) = keyword.props.iter().partition(|prop| is_shared(prop));
    let original = keywords()
        .take_while(|other| (other.scope, other.name) != (keyword.scope, keyword.name))
        .find(|other| own.iter().filter(|prop| has_prop(other, prop)).count() >= MIN_REPEATED);
    let (repeated, own): (Vec<_>, Vec<_>) =
        own.into_iter().partition(|prop| original.is_some_and(|other| has_prop(other, prop)));
    out.extend(own.into_iter().map(list_item));
    if let Some(original) = original {
        let _ = writeln!(out, "- {}: as for `{}`", prop_names(&repeated), original.name);
    }
    if !shared.is_empty() {
        let _ = writeln!(out, "- [{}](#values-and-shared-properties)", prop_names(&shared));
    }
    if keyword.configs {
        let _ = writeln!(out, "- any property with a dot in its name: a Kafka configuration key");
    }
    if !out.ends_with("\n\n") {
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

/// Returns whether the argument's name states its type, as the introduction of the page explains.
fn is_typed_by_name(arg: &Arg) -> bool {
    match arg.kind {
        Kind::Partition => arg.name == "partition",
        Kind::Node => matches!(arg.name, "node" | "broker" | "controller" | "follower"),
        _ => false,
    }
}

fn has_prop(keyword: &Keyword, prop: &Prop) -> bool {
    keyword.props.iter().any(|other| (other.name, other.doc) == (prop.name, prop.doc))
}

fn prop_names(props: &[&Prop]) -> String {
    Vec::from_iter(props.iter().map(|prop| format!("`{}=`", prop.name))).join(", ")
}

fn all_props() -> impl Iterator<Item = &'static Prop> {
    keywords().flat_map(|keyword| keyword.props)
}

fn is_shared(prop: &Prop) -> bool {
    all_props().filter(|other| (other.name, other.doc) == (prop.name, prop.doc)).count() >= MIN_SHARED
}

fn list_item(prop: &Prop) -> String {
    let of = type_name(prop.kind).map(|name| format!("*{name}*")).unwrap_or_default();
    format!("- `{}=`{of}: {}\n", prop.name, prop.doc)
}

/// Returns the name of a type, unless it is a string.
const fn type_name(kind: Kind) -> Option<&'static str> {
    Some(match kind {
        Kind::Text | Kind::Name => return None,
        Kind::Count => "count",
        Kind::Int => "integer",
        Kind::Share => "fraction",
        Kind::Time => "duration",
        Kind::Moment => "timestamp",
        Kind::Flag => "boolean",
        Kind::Node => "node",
        Kind::Nodes => "nodes",
        Kind::NodeOrNone => "node-or-none",
        Kind::Peer => "peer",
        Kind::Partition => "partition",
        Kind::Acks => "acks",
        Kind::Error => "error",
        Kind::Version => "version",
        Kind::Any => "value",
    })
}
