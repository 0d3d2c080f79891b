//! Helpers shared by the code generators of all languages.

use std::fmt::Write as _;

use klamm_scenario::syntax::grammar::{Arg, Count, Keyword, Prop, Scope, keywords};

/// The values of the `do` property of `fault`, each of which becomes a method, with their doc
/// comments.
const DO_ACTIONS: [(&str, &str); 6] = [
    ("drop", "drop the request without processing it; the connection goes silent"),
    ("drop-response", "process the request but drop the response, like a lost acknowledgement"),
    ("hold", "hold the request until the fault is healed"),
    ("hold-response", "process the request but hold the response until the fault is healed"),
    ("close-before", "close the connection without processing the request"),
    ("close-after", "process the request, then close the connection instead of responding"),
];

/// A generated file: its path from the repository root, and its contents.
pub(super) type File = (String, String);

/// The generated methods of a handwritten file: its path, and each method after an empty line.
pub(super) type Section = (&'static str, String);

/// The old names of `do` values, which remain as methods, with their doc comments.
const OLD_DO_ACTIONS: [(&str, &str); 2] =
    [("drop-answer", "an alias of `drop-response`"), ("hold-answer", "an alias of `hold-response`")];

/// Returns every value of `do` that has a method, with its doc comment.
pub(super) fn do_actions() -> impl Iterator<Item = (&'static str, &'static str)> {
    DO_ACTIONS.into_iter().chain(OLD_DO_ACTIONS)
}

/// Returns the properties of a keyword. Each renamed one is followed by an alias with its old name.
pub(super) fn props(keyword: &Keyword) -> Vec<Prop> {
    let mut props = Vec::new();
    for prop in keyword.props {
        props.push(Prop { ..*prop });
        if let Some(name) = keyword.old_name_of(prop) {
            props.push(Prop { name, kind: prop.kind, doc: format!("an alias of `{}`", prop.name).leak() });
        }
    }
    props
}

/// Returns the properties that become methods of the request fault builder.
pub(super) fn builder_props() -> Vec<Prop> {
    // The method for `answer` has always been called `error`.
    props(fault()).into_iter().filter(|prop| prop.name != "answer").collect()
}

/// Returns `true` if this is the old name of a property of `fault`, or of a value of `do`.
pub(super) fn is_alias(name: &str) -> bool {
    OLD_DO_ACTIONS.iter().any(|(old, _)| *old == name)
        || fault().props.iter().any(|prop| fault().old_name_of(prop) == Some(name))
}

/// Returns all keywords. Each renamed one is followed by an alias with its old name.
pub(super) fn keywords_with_aliases() -> impl Iterator<Item = &'static Keyword> {
    keywords().flat_map(|keyword| {
        let alias = keyword.old_name().map(|name| {
            let doc = format!("An alias of `{}`.", keyword.name).leak();
            &*Box::leak(Box::new(Keyword { name, doc, ..*keyword }))
        });
        std::iter::once(keyword).chain(alias)
    })
}

/// Returns the keywords of a scope that work on a running cluster.
pub(super) fn keywords_in(scope: Scope) -> impl Iterator<Item = &'static Keyword> {
    // Clients can be created at any time. The other header keywords configure a new cluster, and
    // `when` distinguishes the runs of a scenario file.
    let is_client = |keyword: &Keyword| matches!(keyword.name, "producer" | "consumer" | "share-consumer");
    keywords_with_aliases().filter(move |keyword| {
        (keyword.scope == scope && keyword.name != "when") || (scope == Scope::Step && is_client(keyword))
    })
}

/// Returns the `fault` keyword, whose properties become the methods of the request fault builder.
fn fault() -> &'static Keyword {
    let fault = keywords().find(|keyword| keyword.name == "fault").expect("the grammar has `fault`");
    let values = fault.props.iter().find(|prop| prop.name == "do").expect("`fault` has `do`").doc;
    let known = DO_ACTIONS.map(|(value, _)| value).join(", ").replace(", close-after", " or close-after");
    assert_eq!(values, known, "a value of `do` has no method");
    fault
}

/// Returns `true` if a property of `fault` is an action rather than a filter.
pub(super) fn is_action(prop: &Prop) -> bool {
    let actions = [
        "error",
        "error-after",
        "delay",
        "delay-response",
        "truncate-response",
        "corrupt-response",
        "throttle",
    ];
    actions.contains(&prop.name) || is_alias(prop.name)
}

/// Returns `true` if an argument is variadic.
pub(super) fn is_variadic(arg: &Arg) -> bool {
    matches!(arg.count, Count::Some | Count::Any)
}

/// Converts `close-before` to `CloseBefore`.
pub(super) fn pascal(word: &str) -> String {
    word.split(['-', '_', '.']).map(capitalize).collect()
}

pub(super) fn capitalize(text: &str) -> String {
    let (first, rest) = text.split_at(text.len().min(1));
    format!("{}{rest}", first.to_uppercase())
}

/// Wraps text to lines of at most `width` columns, each prefixed with `indent`.
pub(super) fn wrapped(text: &str, indent: &str, width: usize) -> String {
    let (mut out, mut column) = (String::from(indent), indent.len());
    for (at, word) in text.split_whitespace().enumerate() {
        if at > 0 && column + 1 + word.len() > width {
            let _ = write!(out, "\n{indent}");
            column = indent.len();
        } else if at > 0 {
            out.push(' ');
            column += 1;
        }
        out.push_str(word);
        column += word.len();
    }
    out
}

/// Capitalizes the first letter and appends a period.
pub(super) fn sentence(text: &str) -> String {
    capitalize(text) + "."
}
