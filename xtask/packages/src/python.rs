//! Generates `packages/python/src/klamm/_generated.py`.

use std::fmt::Write as _;

use klamm_scenario::syntax::grammar::{Arg, Count, Keyword, Kind, Prop, Scope, keywords};

use super::shared::{DO_ACTIONS, File, builder_props, is_action, keywords_in, sentence, wrapped};

const FILE: &str = "packages/python/src/klamm/_generated.py";

/// The maximum width of a docstring line, which leaves room for the closing quotes.
pub(super) const WIDTH: usize = 97;

const HEAD: &str = r#""""The steps of the scenario language as methods.

Generated from the scenario grammar by `cargo xtask codegen packages`. Do not edit.
"""

from __future__ import annotations

from abc import ABC, abstractmethod
from collections.abc import Mapping, Sequence

from klamm._line import Line, NodeOrNone, Nodes, Peer, Scalar, Time, as_nodes, as_time, many

__tracebackhide__ = True
"#;

const STEPS: &str = r#"

class Steps[T](ABC):
    """Every step, as a method."""

    @abstractmethod
    def _line(
        self,
        keyword: str,
        args: Sequence[Scalar | None],
        props: Mapping[str, Scalar | None],
        block: Sequence[Line] = (),
    ) -> T: ...
"#;

const FAULT: &str = r#"

class RequestWords[Chain, Handle](ABC):
    """The filters and actions of a request fault."""

    @abstractmethod
    def _filter(self, name: str, value: Scalar | None) -> Chain: ...

    @abstractmethod
    def _inject(self, name: str, value: Scalar | None) -> Handle: ...
"#;

/// Returns the generated files.
pub(super) fn files() -> Vec<File> {
    vec![(FILE.to_owned(), module())]
}

fn module() -> String {
    let mut out = HEAD.to_owned();
    out.push_str(STEPS);
    keywords_in(Scope::Step).for_each(|keyword| method(keyword, true, &mut out));
    for (scope, name, doc) in [
        (Scope::Expect, "Expected", "The expectations to pass to `expect`."),
        (
            Scope::PowerLoss,
            "Kept",
            "The lines to pass to `power_loss`, which specify the data that survives.",
        ),
        (Scope::Topic, "Placed", "The lines to pass to `create_topic`, which specify the replica placement."),
    ] {
        let _ = write!(out, "\n\nclass {name}:\n    \"\"\"{doc}\"\"\"\n");
        keywords()
            .filter(|keyword| keyword.scope == scope)
            .for_each(|keyword| method(keyword, false, &mut out));
    }
    out.push_str(FAULT);
    builder_props().iter().for_each(|prop| write_builder_method(prop, &mut out));
    out
}

/// Converts a keyword or property name to a Python identifier.
pub(super) fn name(keyword: &str) -> String {
    let name = keyword.replace(['-', '.'], "_");
    let reserved =
        ["as", "from", "await", "with", "for", "in", "is", "not", "or", "and", "if", "pass", "def"];
    if reserved.contains(&&*name) { name + "_" } else { name }
}

pub(super) fn kind(kind: Kind) -> &'static str {
    match kind {
        Kind::Text | Kind::Name | Kind::Partition | Kind::Error | Kind::Version | Kind::Moment => "str",
        Kind::Count | Kind::Int | Kind::Node => "int",
        Kind::Share => "float",
        Kind::Time => "Time",
        Kind::Flag => "bool",
        Kind::Nodes => "Nodes",
        Kind::NodeOrNone => "NodeOrNone",
        Kind::Peer | Kind::Acks => "Peer",
        Kind::Any => "Scalar",
    }
}

/// Returns the expression that converts a Python value for the API.
pub(super) fn value(kind: Kind, name: &str) -> String {
    match kind {
        Kind::Time => format!("as_time({name})"),
        Kind::Nodes => format!("as_nodes({name})"),
        _ => name.to_owned(),
    }
}

/// Converts `#true` and `#false` to Python's notation, and checks that the text is safe in a
/// docstring.
fn prose(text: &str) -> String {
    assert!(!text.contains(['\\']) && !text.contains("\"\"\""), "{text}");
    text.replace("#true", "True").replace("#false", "False")
}

/// Returns an argument's parameter declaration and its entry in the argument list.
fn argument(arg: &Arg, last: bool) -> (String, String) {
    let (name, kind_of) = (name(arg.name), kind(arg.kind));
    match arg.count {
        Count::One => (format!("{name}: {kind_of}"), value(arg.kind, &name)),
        Count::Optional => (format!("{name}: {kind_of} | None = None"), value(arg.kind, &name)),
        Count::Some | Count::Any if last && arg.kind == Kind::Nodes => {
            (format!("*{name}: {kind_of}"), format!("*map(as_nodes, {name})"))
        }
        Count::Some | Count::Any if last => (format!("*{name}: {kind_of}"), format!("*{name}")),
        Count::Some | Count::Any => {
            (format!("{name}: {kind_of} | Sequence[{kind_of}]"), format!("*many({name})"))
        }
    }
}

fn method(keyword: &Keyword, is_step: bool, out: &mut String) {
    let args: Vec<_> = keyword
        .args
        .iter()
        .enumerate()
        .map(|(at, arg)| argument(arg, at + 1 == keyword.args.len()))
        .collect();
    let mut parameters: Vec<_> = args.iter().map(|(parameter, _)| parameter.clone()).collect();
    let takes_many = parameters.iter().any(|parameter| parameter.starts_with('*'));
    let block = keyword.block.is_some();
    if block && !takes_many {
        parameters.push("*block: Line".to_owned());
    }
    if !takes_many && !block && (!keyword.props.is_empty() || keyword.configs) {
        parameters.push("*".to_owned());
    }
    if block && takes_many {
        parameters.push("block: Sequence[Line] = ()".to_owned());
    }
    for prop in keyword.props {
        parameters.push(format!("{}: {} | None = None", name(prop.name), kind(prop.kind)));
    }
    if keyword.configs {
        parameters.push("config: Mapping[str, Scalar] | None = None".to_owned());
    }
    let (result, call) = if is_step { ("T", "self._line") } else { ("Line", "Line.of") };
    if is_step {
        parameters.insert(0, "self".to_owned());
    }
    let decorator = if is_step { "" } else { "    @staticmethod\n" };
    let _ = write!(out, "\n{decorator}    def {}(", name(keyword.name));
    if parameters.len() < 2 {
        out.push_str(&parameters.concat());
    } else {
        let _ = write!(out, "\n        {},\n    ", parameters.join(",\n        "));
    }
    let _ = writeln!(out, ") -> {result}:");
    documentation(keyword, out);
    let _ = writeln!(out, "        return {call}(\n            \"{}\",", keyword.name);
    let values: Vec<_> = args.into_iter().map(|(_, value)| value).collect();
    let _ = writeln!(out, "            [{}],", values.join(", "));
    if keyword.props.is_empty() && !keyword.configs {
        out.push_str("            {},\n");
    } else {
        out.push_str("            {\n");
        for prop in keyword.props {
            let value = value(prop.kind, &name(prop.name));
            let _ = writeln!(out, "                \"{}\": {value},", prop.name);
        }
        if keyword.configs {
            out.push_str("                **(config or {}),\n");
        }
        out.push_str("            },\n");
    }
    if block {
        out.push_str("            block,\n");
    }
    out.push_str("        )\n");
}

/// Formats a method's docstring.
pub(super) fn docstring(text: &str) -> String {
    let text = wrapped(&format!("\"\"\"{}", prose(text)), "        ", WIDTH);
    let end = if text.contains('\n') { "\n        " } else { "" };
    format!("{text}{end}\"\"\"")
}

fn documentation(keyword: &Keyword, out: &mut String) {
    let indent = "        ";
    let mut lines = Vec::new();
    // A string argument needs no description beyond its type.
    for arg in keyword.args.iter().filter(|arg| !matches!(arg.kind, Kind::Text | Kind::Name)) {
        lines.push(format!("{}: {}", name(arg.name), prose(arg.kind.describe())));
    }
    for prop in keyword.props {
        lines.push(format!("{}: {}", name(prop.name), prose(prop.doc)));
    }
    if keyword.configs {
        lines.push("config: configs, by their Kafka names".to_owned());
    }
    let first = wrapped(&format!("\"\"\"{}", prose(keyword.doc)), indent, WIDTH);
    if lines.is_empty() && !first.contains('\n') {
        let _ = writeln!(out, "{first}\"\"\"");
        return;
    }
    let _ = writeln!(out, "{first}");
    if !lines.is_empty() {
        out.push('\n');
    }
    for line in lines {
        // Indent continuation lines further.
        let line = wrapped(&line, "            ", WIDTH);
        let _ = writeln!(out, "{indent}{}", line.trim_start());
    }
    let _ = writeln!(out, "{indent}\"\"\"");
}

/// Writes the builder method for a property of `fault`.
fn write_builder_method(prop: &Prop, out: &mut String) {
    let mut add = |name: &str, parameter: &str, doc: &str, result: &str, call: &str| {
        let _ = writeln!(out, "\n    def {name}(self{parameter}) -> {result}:");
        let _ = writeln!(out, "{}\n        return self.{call}", docstring(doc));
    };
    let method_name = name(prop.name);
    match prop.name {
        "do" => {
            for (value, doc) in DO_ACTIONS {
                add(&name(value), "", &sentence(doc), "Handle", &format!("_inject(\"do\", \"{value}\")"));
            }
        }
        "of" => {
            let parameters = ", topic: str, partition: int";
            let doc = sentence(prop.doc);
            add("partition", parameters, &doc, "Chain", "_filter(\"of\", f\"{topic}-{partition}\")");
        }
        "may-not-fire" => {
            let doc = "Allow the fault to never fire without failing the test.";
            add(&method_name, "", doc, "Chain", "_filter(\"may-not-fire\", True)");
        }
        _ => {
            let parameter = match (prop.name, prop.kind) {
                ("from", _) => "Peer",
                (_, of) => kind(of),
            };
            let (result, call) = if is_action(prop) { ("Handle", "_inject") } else { ("Chain", "_filter") };
            let call = format!("{call}(\"{}\", {})", prop.name, value(prop.kind, "value"));
            add(&method_name, &format!(", value: {parameter}"), &sentence(prop.doc), result, &call);
        }
    }
}
