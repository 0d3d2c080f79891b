//! Generates `packages/javascript/src/generated.ts`.

use std::fmt::Write as _;

use klamm_scenario::syntax::grammar::{Arg, Count, Keyword, Kind, Prop, Scope, keywords};

use super::python::WIDTH;
use super::shared::{DO_ACTIONS, File, builder_props, capitalize, is_action, keywords_in, sentence, wrapped};

const FILE: &str = "packages/javascript/src/generated.ts";

/// The line width of the package's formatter.
const CODE_WIDTH: usize = 120;

const HEAD: &str = r#"// The steps of the scenario language as methods.
//
// Generated from the scenario grammar by `cargo xtask codegen packages`. Do not edit.

import { Line, type Many, type Nodes, type Peer, type Scalar, type Time } from "./line.js";
"#;

const FAULT: &str = r#"
/** The filters and actions of a request fault. */
export abstract class RequestWords<Chain, Handle> {
  protected abstract filter(name: string, value: Scalar): Chain;
  protected abstract inject(name: string, value: Scalar): Handle;
"#;

/// The class that holds the keywords of one scope.
struct Class {
    name: &'static str,
    doc: &'static str,
    /// Whether the methods are instance methods, so that a subclass decides what to do with each
    /// line.
    is_steps: bool,
}

/// Returns the generated files.
pub(super) fn files() -> Vec<File> {
    vec![(FILE.to_owned(), module())]
}

fn module() -> String {
    let mut out = HEAD.to_owned();
    let class = Class { name: "Steps", doc: "Every step, as a method.", is_steps: true };
    class.write(&keywords_in(Scope::Step).collect::<Vec<_>>(), &mut out);
    for (scope, name, doc) in [
        (Scope::Expect, "Expected", "The expectations to pass to `expect`."),
        (Scope::PowerLoss, "Kept", "The lines to pass to `powerLoss`, which specify the data that survives."),
        (Scope::Topic, "Placed", "The lines to pass to `createTopic`, which specify the replica placement."),
    ] {
        let in_scope: Vec<_> = keywords().filter(|keyword| keyword.scope == scope).collect();
        Class { name, doc, is_steps: false }.write(&in_scope, &mut out);
    }
    out.push_str(FAULT);
    builder_props().iter().for_each(|prop| write_builder_method(prop, &mut out));
    out.push_str("}\n");
    out
}

impl Class {
    fn write(&self, keywords: &[&Keyword], out: &mut String) {
        for keyword in keywords {
            self.options(keyword, out);
        }
        let _ = write!(out, "\n/** {} */\n", self.doc);
        if self.is_steps {
            let _ = writeln!(out, "export abstract class {}<T> {{", self.name);
            out.push_str("  protected abstract line(keyword: string, values: unknown[]): T;\n");
        } else {
            let _ = writeln!(out, "export class {} {{", self.name);
        }
        for keyword in keywords {
            self.method(keyword, out);
        }
        out.push_str("}\n");
    }

    /// Returns the name of the options interface for a keyword's properties.
    fn options_of(&self, keyword: &Keyword) -> String {
        format!("{}{}", self.name, capitalize(&name(keyword.name)))
    }

    fn options(&self, keyword: &Keyword, out: &mut String) {
        if !has_options(keyword) {
            return;
        }
        let _ = writeln!(out, "\n/** The options of `{}`. */", keyword.name);
        let _ = writeln!(out, "export interface {} {{", self.options_of(keyword));
        for prop in keyword.props {
            let _ = writeln!(out, "{}", comment(&[sentence(prop.doc)], "  "));
            let _ = writeln!(out, "  {}?: {};", name(prop.name), kind(prop.kind));
        }
        if keyword.configs {
            out.push_str("  /** Configs, by their Kafka names. */\n  config?: Record<string, Scalar>;\n");
        }
        out.push_str("}\n");
    }

    fn method(&self, keyword: &Keyword, out: &mut String) {
        let (mut parameters, mut values) = (Vec::new(), Vec::new());
        for arg in keyword.args {
            let (mut parameter, value) = argument(arg);
            if parameter.contains("?:") && has_options(keyword) {
                // The options can take the place of an omitted optional argument.
                let _ = write!(parameter, " | {}", self.options_of(keyword));
            }
            parameters.push(parameter);
            values.push(value);
        }
        if keyword.block.is_some() {
            let or =
                if has_options(keyword) { format!(" | {}", self.options_of(keyword)) } else { String::new() };
            parameters.push(format!("block?: Many<Line>{or}"));
            values.push("block".to_owned());
        }
        if has_options(keyword) {
            parameters.push(format!("options?: {}", self.options_of(keyword)));
            values.push("options".to_owned());
        }
        let mut lines = vec![prose(keyword.doc)];
        let described = keyword.args.iter().filter(|arg| !matches!(arg.kind, Kind::Text | Kind::Name));
        lines
            .extend(described.map(|arg| format!("@param {} {}", name(arg.name), prose(arg.kind.describe()))));
        // No blank line before the first method of a class.
        let gap = if out.ends_with(" {\n") { "" } else { "\n" };
        let _ = writeln!(out, "{gap}{}", comment(&lines, "  "));
        let (modifier, result, call) =
            if self.is_steps { ("", "T", "this.line") } else { ("static ", "Line", "Line.of") };
        let mut head = format!("  {modifier}{}({}): {result} {{", name(keyword.name), parameters.join(", "));
        if head.len() > CODE_WIDTH {
            let parameters = parameters.join(",\n    ");
            head = format!("  {modifier}{}(\n    {parameters},\n  ): {result} {{", name(keyword.name));
        }
        let _ = writeln!(out, "{head}");
        let _ = writeln!(out, "    return {call}(\"{}\", [{}]);\n  }}", keyword.name, values.join(", "));
    }
}

const fn has_options(keyword: &Keyword) -> bool {
    !keyword.props.is_empty() || keyword.configs
}

/// Converts a keyword or property name to a JavaScript identifier.
pub(super) fn name(keyword: &str) -> String {
    let mut parts = keyword.split('-');
    let first = parts.next().unwrap_or_default().to_owned();
    parts.fold(first, |name, part| name + &capitalize(part))
}

pub(super) fn kind(kind: Kind) -> &'static str {
    match kind {
        Kind::Text | Kind::Name | Kind::Partition | Kind::Error | Kind::Version | Kind::Moment => "string",
        Kind::Count | Kind::Int | Kind::Node | Kind::Share => "number",
        Kind::Time => "Time",
        Kind::Flag => "boolean",
        Kind::Nodes => "Nodes",
        Kind::NodeOrNone => "number | \"none\"",
        Kind::Peer | Kind::Acks => "Peer",
        Kind::Any => "Scalar",
    }
}

/// Converts `#true` and `#false` to JavaScript's notation.
fn prose(text: &str) -> String {
    assert!(!text.contains("*/"), "{text}");
    text.replace("#true", "true").replace("#false", "false")
}

/// Returns an argument's parameter declaration and its entry in the argument list.
fn argument(arg: &Arg) -> (String, String) {
    let (name, kind) = (name(arg.name), kind(arg.kind));
    match arg.count {
        // A list of node ids is a single argument, so it must not be spread.
        Count::One if arg.kind == Kind::Nodes => (format!("{name}: {kind}"), format!("[{name}]")),
        Count::One => (format!("{name}: {kind}"), name),
        Count::Optional => (format!("{name}?: {kind}"), name),
        Count::Some => (format!("{name}: Many<{kind}>"), name),
        Count::Any => (format!("{name}?: Many<{kind}>"), name),
    }
}

/// Formats a doc comment from a summary and further lines.
pub(super) fn comment(lines: &[String], indent: &str) -> String {
    let lines: Vec<_> = lines.iter().map(|line| prose(line)).collect();
    let one = format!("{indent}/** {} */", lines[0]);
    if lines.len() == 1 && one.len() <= WIDTH {
        return one;
    }
    let inner = format!("{indent} * ");
    let mut out = format!("{indent}/**\n{}", wrapped(&lines[0], &inner, WIDTH));
    for (at, line) in lines.iter().enumerate().skip(1) {
        let gap = if at == 1 { format!("\n{indent} *") } else { String::new() };
        let _ = write!(out, "{gap}\n{}", wrapped(line, &inner, WIDTH));
    }
    out + &format!("\n{indent} */")
}

/// Writes the builder method for a property of `fault`.
fn write_builder_method(prop: &Prop, out: &mut String) {
    let mut add = |name: &str, parameters: &str, doc: &str, result: &str, call: &str| {
        let _ = writeln!(out, "\n{}", comment(&[doc.to_owned()], "  "));
        let _ = writeln!(out, "  {name}({parameters}): {result} {{\n    return this.{call};\n  }}");
    };
    let method_name = name(prop.name);
    match prop.name {
        "do" => {
            for (value, doc) in DO_ACTIONS {
                add(&name(value), "", &sentence(doc), "Handle", &format!("inject(\"do\", \"{value}\")"));
            }
        }
        "of" => {
            let call = "filter(\"of\", `${topic}-${partition}`)";
            add("partition", "topic: string, partition: number", &sentence(prop.doc), "Chain", call);
        }
        "may-not-fire" => {
            let doc = "Allow the fault to never fire without failing the test.";
            add(&method_name, "", doc, "Chain", "filter(\"may-not-fire\", true)");
        }
        _ => {
            let parameter = if prop.name == "from" { "Peer" } else { kind(prop.kind) };
            let (result, call) = if is_action(prop) { ("Handle", "inject") } else { ("Chain", "filter") };
            let call = format!("{call}(\"{}\", value)", prop.name);
            add(&method_name, &format!("value: {parameter}"), &sentence(prop.doc), result, &call);
        }
    }
}
