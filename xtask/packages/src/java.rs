//! Generates the Java classes `Steps`, `Expected`, `Kept`, `Placed` and `On` in
//! `packages/java/src/main/java/klamm`.

use std::fmt::Write as _;

use klamm_scenario::syntax::grammar::{Arg, Count, Keyword, Kind, Scope};

use super::shared::{
    DO_ACTIONS, File, builder_props, capitalize, is_action, is_variadic, keywords_in, pascal, wrapped,
};

/// The maximum width of a comment line.
const WIDTH: usize = 118;

const HEAD: &str = "// Generated from the scenario grammar by `cargo xtask codegen packages`. Do not edit.\npackage klamm;\n\n";

/// For each scope: the factory class, the type of the lines that it creates, and its Javadoc.
const CLASSES: [(Scope, &str, &str, &str); 4] = [
    (Scope::Step, "Steps", "Step", "Every step of the scenario language, for {@link Klamm#run(Step...)}."),
    (
        Scope::Expect,
        "Expected",
        "Expectation",
        "Every expectation of the scenario language, for {@link Klamm#expect(Expectation...)}.",
    ),
    (Scope::PowerLoss, "Kept", "Keep", "The data that survives a power loss, for {@link Steps#powerLoss}."),
    (
        Scope::Topic,
        "Placed",
        "Placement",
        "The replica placement of partitions, for {@link Steps#createTopic}.",
    ),
];

/// Returns the generated files.
pub(super) fn files() -> Vec<File> {
    let classes = CLASSES.map(|(scope, class, line, doc)| (file(class), factory(scope, class, line, doc)));
    classes.into_iter().chain([(file("On"), request_fault_builder())]).collect()
}

fn file(class: &str) -> String {
    format!("packages/java/src/main/java/klamm/{class}.java")
}

/// Converts a keyword or property name to a Java identifier.
pub(super) fn camel(keyword: &str) -> String {
    let name = pascal(keyword);
    let (first, rest) = name.split_at(1);
    let name = format!("{}{rest}", first.to_lowercase());
    let is_keyword =
        ["byte", "case", "default", "do", "final", "for", "if", "new", "switch"].contains(&&*name);
    if is_keyword { name + "_" } else { name }
}

/// Returns the Java types that a value may have, each with the expression that converts it for the
/// API, in which `$` stands for the variable.
pub(super) fn types(kind: Kind) -> &'static [(&'static str, &'static str)] {
    match kind {
        Kind::Text | Kind::Name | Kind::Partition | Kind::Error | Kind::Version | Kind::Moment => {
            &[("String", "$")]
        }
        Kind::Count | Kind::Int => &[("long", "$")],
        Kind::Node => &[("int", "$")],
        Kind::Share => &[("double", "$")],
        Kind::Flag => &[("boolean", "$")],
        Kind::Time => &[("String", "$"), ("Duration", "Values.time($)")],
        Kind::Peer | Kind::NodeOrNone => &[("int", "$"), ("String", "Values.node($)")],
        Kind::Nodes | Kind::Acks => &[("String", "Values.node($)")],
        Kind::Any => &[("Object", "$")],
    }
}

/// A method parameter and the expression for its value.
struct Parameter {
    name: String,
    doc: String,
    of: String,
    value: String,
}

/// Returns the parameter list of each overload of a keyword's method.
fn overloads(keyword: &Keyword) -> Vec<Vec<Parameter>> {
    let last = keyword.args.len().saturating_sub(1);
    let choices =
        |at: usize, arg: &Arg| if is_variadic(arg) && at < last { 2 } else { types(arg.kind).len() };
    let count = keyword.args.iter().enumerate().map(|(at, arg)| choices(at, arg)).max().unwrap_or(1);
    let overload = |choice: usize| {
        let parameter = |(at, arg): (usize, &Arg)| {
            let (of, value) = types(arg.kind)[choice.min(types(arg.kind).len() - 1)];
            let name = camel(arg.name);
            let (of, value) = match (is_variadic(arg), at == last) {
                (true, true) if value == "Values.node($)" => (format!("{of}..."), "Values.nodes($)"),
                (true, true) if last == 0 => (format!("{of}..."), "(Object) $"),
                (true, true) => (format!("{of}..."), value),
                (true, false) if choice == 1 => (format!("List<{}>", of.replace("int", "Integer")), value),
                _ => (of.to_owned(), value),
            };
            Parameter { value: value.replace('$', &name), doc: prose(arg.kind.describe()), name, of }
        };
        keyword.args.iter().enumerate().map(parameter).collect::<Vec<_>>()
    };
    let mut overloads: Vec<_> = (0..count).map(overload).collect();
    if keyword.args.last().is_some_and(|arg| arg.count == Count::Optional) {
        let mut without = overload(0);
        without.pop();
        overloads.insert(0, without);
    }
    overloads
}

/// Converts a description from the grammar table to Javadoc.
pub(super) fn prose(text: &str) -> String {
    let text = text.replace("#true", "true").replace("#false", "false");
    let escape = |text: &str| text.replace('&', "&amp;").replace('<', "&lt;").replace('>', "&gt;");
    let parts = text.split('`').enumerate();
    parts.map(|(at, part)| if at % 2 == 1 { format!("{{@code {part}}}") } else { escape(part) }).collect()
}

/// Writes a Javadoc comment with a summary and a line for each tag.
pub(super) fn javadoc(text: &str, tags: &[String], indent: &str, out: &mut String) {
    let prefix = format!("{indent} * ");
    if tags.is_empty() && indent.len() + text.len() + 7 <= WIDTH {
        let _ = writeln!(out, "{indent}/** {text} */");
        return;
    }
    let _ = writeln!(out, "{indent}/**\n{}", wrapped(text, &prefix, WIDTH));
    if !tags.is_empty() {
        let _ = writeln!(out, "{indent} *");
    }
    for tag in tags {
        let _ = writeln!(out, "{}", wrapped(tag, &prefix, WIDTH));
    }
    let _ = writeln!(out, "{indent} */");
}

fn factory(scope: Scope, class: &str, line: &str, doc: &str) -> String {
    let mut body = String::new();
    keywords_in(scope).for_each(|keyword| write_factory_methods(keyword, line, &mut body));
    keywords_in(scope)
        .filter(|keyword| has_class(keyword))
        .for_each(|keyword| write_builder_class(keyword, line, &mut body));
    let mut out = HEAD.to_owned();
    for import in ["java.time.Duration", "java.util.List"] {
        let class = import.rsplit('.').next().unwrap_or(import);
        if body.contains(&format!("{class} ")) || body.contains(&format!("{class}<")) {
            let _ = writeln!(out, "import {import};");
        }
    }
    if !out.ends_with("\n\n") {
        out.push('\n');
    }
    javadoc(doc, &[], "", &mut out);
    let _ = write!(out, "public final class {class} {{\n  private {class}() {{}}\n{body}}}\n");
    out
}

/// Returns the type of the lines in a keyword's block.
fn inner(keyword: &Keyword) -> Option<&'static str> {
    let inner = keyword.block?;
    CLASSES.iter().find(|(scope, ..)| *scope == inner).map(|(_, _, line, _)| *line)
}

/// Returns `true` if the block needs its own method, because no parameter can follow varargs.
fn block_follows(keyword: &Keyword) -> bool {
    keyword.args.last().is_some_and(is_variadic)
}

/// Returns `true` if a keyword needs a builder class for its properties, configs or block.
fn has_class(keyword: &Keyword) -> bool {
    !keyword.props.is_empty() || keyword.configs || (keyword.block.is_some() && block_follows(keyword))
}

/// Writes a keyword's factory methods.
fn write_factory_methods(keyword: &Keyword, line: &str, out: &mut String) {
    let of = if has_class(keyword) { pascal(keyword.name) } else { line.to_owned() };
    for overload in overloads(keyword) {
        let mut tags: Vec<_> =
            overload.iter().map(|parameter| format!("@param {} {}", parameter.name, parameter.doc)).collect();
        let mut parameters: Vec<_> =
            overload.iter().map(|parameter| format!("{} {}", parameter.of, parameter.name)).collect();
        let block = inner(keyword).filter(|_| !block_follows(keyword));
        if let Some(inner) = block {
            tags.push("@param block the nested lines".to_owned());
            parameters.push(format!("{inner}... block"));
        }
        tags.push("@return the line".to_owned());
        out.push('\n');
        javadoc(&prose(keyword.doc), &tags, "  ", out);
        let values: String = overload.iter().map(|parameter| format!(", {}", parameter.value)).collect();
        let _ = writeln!(out, "  public static {of} {}({}) {{", camel(keyword.name), parameters.join(", "));
        let new = if has_class(keyword) {
            format!("new {of}({})", values.trim_start_matches(", "))
        } else {
            format!("new {of}(\"{}\"{values})", keyword.name)
        };
        match block {
            Some(_) => {
                let _ =
                    writeln!(out, "    {of} line = {new};\n    line.hold(block);\n    return line;\n  }}");
            }
            None => {
                let _ = writeln!(out, "    return {new};\n  }}");
            }
        }
    }
}

/// Writes a keyword's builder class, with a method for each property.
fn write_builder_class(keyword: &Keyword, line: &str, out: &mut String) {
    let class = pascal(keyword.name);
    out.push('\n');
    javadoc(&format!("A {{@code {}}} line, with methods to set its options.", keyword.name), &[], "  ", out);
    let _ = writeln!(out, "  public static final class {class} extends {line} {{");
    let _ = writeln!(
        out,
        "    private {class}(Object... args) {{\n      super(\"{}\", args);\n    }}",
        keyword.name
    );
    let mut method = |name: &str, doc: &str, parameters: &[(&str, &str, &str)], call: &str| {
        let mut tags: Vec<_> =
            parameters.iter().map(|(_, name, doc)| format!("@param {name} {doc}")).collect();
        tags.push("@return this line".to_owned());
        let typed: Vec<_> = parameters.iter().map(|(of, name, _)| format!("{of} {name}")).collect();
        out.push('\n');
        javadoc(&format!("{}.", capitalize(doc)), &tags, "    ", out);
        let _ = writeln!(
            out,
            "    public {class} {name}({}) {{\n      {call};\n      return this;\n    }}",
            typed.join(", ")
        );
    };
    for prop in keyword.props {
        let (name, doc, of) = (camel(prop.name), prose(prop.doc), prose(prop.kind.describe()));
        for (typed, value) in types(prop.kind) {
            let call = format!("put(\"{}\", {})", prop.name, value.replace('$', "value"));
            method(&name, &doc, &[(typed, "value", &of)], &call);
        }
        if prop.kind == Kind::Nodes {
            let call = format!("put(\"{}\", Values.nodes(ids))", prop.name);
            method(&name, &doc, &[("int...", "ids", "node ids, or no arguments for an empty list")], &call);
        }
    }
    if keyword.configs {
        let parameters =
            [("String", "key", "the Kafka config name"), ("Object", "value", "the config value")];
        method("config", "sets a config", &parameters, "put(key, value)");
    }
    if let Some(inner) = inner(keyword).filter(|_| block_follows(keyword)) {
        let parameters = [(&*format!("{inner}..."), "lines", "the lines")];
        method("block", "adds nested lines", &parameters, "hold(lines)");
    }
    out.push_str("  }\n");
}

/// Generates the `On` builder, with the filters and actions of a request fault.
fn request_fault_builder() -> String {
    let mut out = format!("{HEAD}import java.time.Duration;\n\n");
    let doc = "A request fault builder: {@code on(\"Produce\").topic(\"orders\").nth(1).dropResponse()}. \
               Add filters, then call an action, which injects the fault immediately.";
    javadoc(doc, &[], "", &mut out);
    out.push_str("public final class On extends RequestQuery {\n  On(Api api, String name) {\n    super(api, name);\n  }\n");
    let mut method = |name: &str, doc: &str, parameters: &[(&str, &str, &str)], fault: bool, call: &str| {
        let mut tags: Vec<_> =
            parameters.iter().map(|(_, name, doc)| format!("@param {name} {doc}")).collect();
        let (of, returned) = if fault { ("Fault", "the fault") } else { ("On", "this builder") };
        tags.push(format!("@return {returned}"));
        let typed: Vec<_> = parameters.iter().map(|(of, name, _)| format!("{of} {name}")).collect();
        out.push('\n');
        javadoc(&format!("{}.", capitalize(doc)), &tags, "  ", &mut out);
        let _ = writeln!(out, "  public {of} {name}({}) {{", typed.join(", "));
        let _ = if fault {
            writeln!(out, "    return inject({call});\n  }}")
        } else {
            writeln!(out, "    put({call});\n    return this;\n  }}")
        };
    };
    for prop in builder_props() {
        let (name, doc, of) = (camel(prop.name), prose(prop.doc), prose(prop.kind.describe()));
        match prop.name {
            "do" => {
                for (value, doc) in DO_ACTIONS {
                    method(&camel(value), doc, &[], true, &format!("\"do\", \"{value}\""));
                }
            }
            "of" => {
                let parameters = [
                    ("String", "topic", "the topic name"),
                    ("int", "partition", "the partition index, starting at 0"),
                ];
                method("partition", &doc, &parameters, false, "\"of\", topic + \"-\" + partition");
            }
            "may-not-fire" => {
                method(
                    &name,
                    "allow the fault to never fire without failing the test",
                    &[],
                    false,
                    "\"may-not-fire\", true",
                );
            }
            _ => {
                // The value is `clients`, `nodes`, `any` or a node id.
                let kind = if prop.name == "from" { Kind::Peer } else { prop.kind };
                for (typed, value) in types(kind) {
                    let call = format!("\"{}\", {}", prop.name, value.replace('$', "value"));
                    method(&name, &doc, &[(typed, "value", &of)], is_action(prop), &call);
                }
            }
        }
    }
    out.push_str("}\n");
    out
}
