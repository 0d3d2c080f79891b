//! Helpers shared by the code generators of all languages.

use std::fmt::Write as _;

use klamm_scenario::syntax::grammar::{Arg, Count, Keyword, Prop, Scope, keywords};

/// The values of the `do` property of `fault`, each of which becomes a method, with their doc
/// comments.
pub(super) const DO_ACTIONS: [(&str, &str); 6] = [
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

/// Returns the properties that become methods of the request fault builder.
pub(super) fn builder_props() -> &'static [Prop] {
    fault().props
}

/// Returns the keywords of a scope that work on a running cluster.
pub(super) fn keywords_in(scope: Scope) -> impl Iterator<Item = &'static Keyword> {
    // Clients can be created at any time. The other header keywords configure a new cluster, and
    // `when` distinguishes the runs of a scenario file.
    let is_client = |keyword: &Keyword| matches!(keyword.name, "producer" | "consumer" | "share-consumer");
    keywords().filter(move |keyword| {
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
    actions.contains(&prop.name)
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
