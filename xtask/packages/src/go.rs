//! Generates the Go packages `steps` and `expected` and the `On` builder in `packages/go`.

use std::fmt::Write as _;

use klamm_scenario::syntax::grammar::{Arg, Count, Keyword, Kind, Prop, Scope};

use super::shared::{self, DO_ACTIONS, File, builder_props, is_action, is_variadic, keywords_in, wrapped};

/// The maximum width of a comment line.
const WIDTH: usize = 130;

const HEADER: &str =
    "// Generated from the scenario grammar by `cargo xtask codegen packages`. Do not edit.\n\n";

/// The Go interface for the lines of each scope, with its doc comment.
const INTERFACES: [(Scope, &str, &str); 4] = [
    (Scope::Step, "Step", "is an action on a cluster or a check of its state."),
    (Scope::Expect, "Expectation", "is a condition to check."),
    (Scope::PowerLoss, "Keep", "is the part of a partition's log that survives a power loss."),
    (Scope::Topic, "Placement", "is the replica placement of a partition."),
];

/// Returns the generated files.
pub(super) fn files() -> Vec<File> {
    let steps = "steps provides every step of the scenario language, for use with klamm.Cluster.Do.";
    let scopes = [Scope::Step, Scope::PowerLoss, Scope::Topic];
    let expected = "expected provides every expectation of the scenario language, for use with steps.Expect.";
    vec![
        ("packages/go/steps/steps.go".to_owned(), package("steps", steps, &scopes)),
        ("packages/go/expected/expected.go".to_owned(), package("expected", expected, &[Scope::Expect])),
        ("packages/go/on.go".to_owned(), request_fault_builder()),
    ]
}

fn interface(scope: Scope) -> &'static str {
    INTERFACES.iter().find(|(of, ..)| *of == scope).expect("the scope has an interface").1
}

/// Converts a keyword to an exported Go name, with initialisms in upper case.
pub(super) fn pascal(keyword: &str) -> String {
    let part = |part: &str| match part {
        "id" | "isr" | "elr" => part.to_uppercase(),
        _ => shared::pascal(part),
    };
    keyword.split(['-', '_', '.']).map(part).collect()
}

/// Converts an argument name to a Go parameter name.
pub(super) fn camel(keyword: &str) -> String {
    let name = shared::pascal(keyword);
    let (first, rest) = name.split_at(1);
    format!("{}{rest}", first.to_lowercase())
}

/// Returns the Go type of a value and the expression that converts it for the API, in which `$`
/// stands for the variable.
pub(super) fn typed(kind: Kind) -> (&'static str, &'static str) {
    match kind {
        Kind::Text | Kind::Name | Kind::Partition | Kind::Error | Kind::Version | Kind::Moment => {
            ("string", "$")
        }
        Kind::Count | Kind::Int | Kind::Node => ("int", "$"),
        Kind::Share => ("float64", "$"),
        Kind::Flag => ("bool", "$"),
        Kind::Time => ("time.Duration", "line.Time($)"),
        Kind::Peer => ("Peer", "$"),
        Kind::NodeOrNone => ("int", "line.NodeOrNone($)"),
        Kind::Nodes => ("...int", "line.Nodes($...)"),
        Kind::Acks => ("string", "line.Number($)"),
        Kind::Any => ("any", "$"),
    }
}

/// Describes a value type, using Go's notation where it differs from the scenario language.
fn describe(kind: Kind) -> &'static str {
    match kind {
        Kind::Time => "a duration",
        Kind::Flag => "true or false",
        Kind::Nodes => "node ids, or no arguments for an empty list",
        Kind::NodeOrNone => "a node id, or -1 for none",
        Kind::Peer => "a node id, Clients or Anyone",
        _ => kind.describe(),
    }
}

pub(super) fn prose(text: &str) -> String {
    text.replace("#true", "true").replace("#false", "false").replace('`', "")
}

pub(super) fn comment(text: &str, out: &mut String) {
    let _ = writeln!(out, "{}", wrapped(text, "// ", WIDTH));
}

/// Returns an argument's parameter declaration and the expression for its value.
fn parameter(arg: &Arg, is_last: bool) -> (String, String) {
    let (name, (of, value)) = (camel(arg.name), typed(arg.kind));
    match (arg.count, is_last) {
        // Each variadic value is itself a list of nodes.
        (Count::Some | Count::Any, true) if arg.kind == Kind::Nodes => {
            (format!("{name} ...[]int"), format!("line.Groups({name}...)"))
        }
        (Count::Some | Count::Any | Count::Optional, true) if value == "$" => {
            (format!("{name} ...{of}"), format!("line.Any({name})"))
        }
        (Count::Some | Count::Any, false) => (format!("{name} []{of}"), format!("line.Any({name})")),
        _ => (format!("{name} {of}"), value.replace('$', &name)),
    }
}

fn package(name: &str, doc: &str, scopes: &[Scope]) -> String {
    let mut body = String::new();
    for scope in scopes {
        let (_, interface, doc) =
            INTERFACES.iter().find(|(of, ..)| of == scope).expect("the scope has an interface");
        comment(&format!("{interface} {doc}"), &mut body);
        let _ = writeln!(
            body,
            "type {interface} interface {{\n\t// {interface} returns the line in the control API's \
             format.\n\t{interface}() *line.Line\n}}\n"
        );
    }
    for scope in scopes {
        keywords_in(*scope).for_each(|keyword| write_keyword(keyword, *scope, &mut body));
    }
    let mut out = format!("{HEADER}// Package {doc}\npackage {name}\n\nimport (\n");
    if body.contains("time.Duration") {
        out.push_str("\t\"time\"\n\n");
    }
    if body.contains("expected.") {
        out.push_str("\t\"klamm/expected\"\n");
    }
    let _ = write!(out, "\t\"klamm/internal/line\"\n)\n\n{}\n", body.trim_end());
    out
}

/// Writes a keyword's constructor, its type, and a method for each property.
fn write_keyword(keyword: &Keyword, scope: Scope, out: &mut String) {
    let (name, interface) = (pascal(keyword.name), interface(scope));
    let of = format!("{name}{interface}");
    let last = keyword.args.len().saturating_sub(1);
    let args: Vec<_> = keyword.args.iter().enumerate().map(|(at, arg)| parameter(arg, at == last)).collect();
    let mut parameters: Vec<_> = args.iter().map(|(parameter, _)| parameter.clone()).collect();
    let inner = keyword.block.map(self::interface);
    let qualified = inner
        .map(|inner| if inner == "Expectation" { format!("expected.{inner}") } else { inner.to_owned() });
    // No parameter can follow a variadic one.
    let block_follows = keyword.args.last().is_some_and(is_variadic);
    if let Some(inner) = qualified.as_ref().filter(|_| !block_follows) {
        parameters.push(format!("block ...{inner}"));
    }
    let doc = prose(keyword.doc);
    comment(&format!("{name}: {doc}"), out);
    for (at, arg) in keyword.args.iter().enumerate() {
        let text = match arg.count {
            Count::Optional => format!("{} (optional)", describe(arg.kind)),
            _ => describe(arg.kind).to_owned(),
        };
        let item = wrapped(&format!("{}: {}", camel(arg.name), prose(&text)), "//     ", WIDTH);
        let _ =
            writeln!(out, "{}{}", if at == 0 { "//\n" } else { "" }, item.replacen("//     ", "//   - ", 1));
    }
    let values: String = args.iter().map(|(_, value)| format!(", {value}")).collect();
    let _ = writeln!(out, "func {name}({}) *{of} {{", parameters.join(", "));
    let new = format!("&{of}{{line.New(\"{}\"{values})}}", keyword.name);
    match inner.filter(|_| !block_follows) {
        Some(_) => {
            let _ = writeln!(out, "\tmade := {new}\n\tmade.hold(block)\n\treturn made\n}}\n");
        }
        None => {
            let _ = writeln!(out, "\treturn {new}\n}}\n");
        }
    }
    comment(&format!("{of} is the line that [{name}] returns."), out);
    let _ = writeln!(out, "type {of} struct {{\n\tline *line.Line\n}}\n");
    let _ = writeln!(out, "// {interface} returns the line in the control API's format.");
    let _ = writeln!(out, "func (l *{of}) {interface}() *line.Line {{\n\treturn l.line\n}}\n");
    let mut method = |name: &str, doc: &str, parameters: &str, key: &str, value: &str| {
        comment(&format!("{name}: {doc}."), out);
        let _ = writeln!(
            out,
            "func (l *{of}) {name}({parameters}) *{of} {{\n\tl.line.Props[{key}] = {value}\n\treturn l\n}}\n"
        );
    };
    for prop in keyword.props {
        let (typed, value) = typed(prop.kind);
        // The other types need no description beyond their Go type.
        let needs_description = matches!(
            prop.kind,
            Kind::Moment | Kind::Nodes | Kind::NodeOrNone | Kind::Partition | Kind::Error | Kind::Share
        );
        let of = if needs_description { format!(": {}", describe(prop.kind)) } else { String::new() };
        let doc = format!("{}{of}", prose(prop.doc));
        let key = format!("\"{}\"", prop.name);
        method(&pascal(prop.name), &doc, &format!("value {typed}"), &key, &value.replace('$', "value"));
    }
    if keyword.configs {
        method("Config", "sets a config, using Kafka's name for it", "key string, value any", "key", "value");
    }
    if let (Some(inner), Some(qualified)) = (inner, qualified) {
        if block_follows {
            let _ = writeln!(
                out,
                "// Block: adds nested lines.\nfunc (l *{of}) Block(lines ...{qualified}) *{of} \
                 {{\n\tl.hold(lines)\n\treturn l\n}}\n"
            );
        }
        let _ = writeln!(
            out,
            "func (l *{of}) hold(lines []{qualified}) {{\n\tfor _, inner := range lines {{\n\t\tl.line.Block = append(l.line.Block, inner.{inner}())\n\t}}\n}}\n"
        );
    }
}

/// Generates the `On` builder, with the filters and actions of a request fault.
fn request_fault_builder() -> String {
    let mut out = format!(
        "{HEADER}package klamm\n\nimport (\n\t\"fmt\"\n\t\"time\"\n\n\t\"klamm/internal/line\"\n)\n\n"
    );
    let doc =
        "On builds a request fault. Add filters, then call an action, which injects the fault immediately.";
    comment(doc, &mut out);
    out.push_str("type On struct {\n\tapi  api\n\tline *line.Line\n}\n\n");
    builder_props().iter().for_each(|prop| write_builder_method(prop, &mut out));
    out.truncate(out.trim_end().len());
    out.push('\n');
    out
}

fn write_builder_method(prop: &Prop, out: &mut String) {
    let mut method = |name: &str, doc: &str, parameters: &str, injects: bool, call: &str| {
        comment(&format!("{name}: {}.", prose(doc)), out);
        let _ = if injects {
            writeln!(
                out,
                "func (o *On) {name}({parameters}) *Fault {{\n\to.api.Helper()\n\treturn o.inject({call})\n}}\n"
            )
        } else {
            writeln!(out, "func (o *On) {name}({parameters}) *On {{\n\treturn o.put({call})\n}}\n")
        };
    };
    let name = pascal(prop.name);
    match prop.name {
        "do" => {
            for (value, doc) in DO_ACTIONS {
                method(&pascal(value), doc, "", true, &format!("\"do\", \"{value}\""));
            }
        }
        "of" => {
            let call = "\"of\", fmt.Sprintf(\"%s-%d\", topic, partition)";
            method("Partition", prop.doc, "topic string, partition int", false, call);
        }
        "may-not-fire" => {
            method(
                &name,
                "allow the fault to never fire without failing the test",
                "",
                false,
                "\"may-not-fire\", true",
            );
        }
        _ => {
            // The value is `clients`, `nodes`, `any` or a node id.
            let kind = if prop.name == "from" { Kind::Acks } else { prop.kind };
            let (typed, value) = typed(kind);
            let call = format!("\"{}\", {}", prop.name, value.replace('$', "value"));
            method(&name, prop.doc, &format!("value {typed}"), is_action(prop), &call);
        }
    }
}
