//! Generates the Java classes `Steps`, `Expected`, `Kept`, `Placed` and `On` in
//! `packages/java/src/main/java/klamm`.

use std::fmt::Write as _;

use klamm_scenario::syntax::grammar::{Arg, Count, Kind, Place, Word};

use super::shared::{DO, agrees, capital, fault, is_action, is_many, pascal, words_of, wrapped};

/// The maximum width of a comment line.
const WIDTH: usize = 118;

const HEAD: &str = "// Written from the table of the scenario language by `KLAMM_WRITE_DOCS=1 cargo test -p klamm-control words`.\npackage klamm;\n\n";

/// For each scope: the factory class, the type of the lines that it creates, and its Javadoc.
const CLASSES: [(Place, &str, &str, &str); 4] = [
    (Place::Step, "Steps", "Step", "Every step of the scenario language, for {@link Klamm#run(Step...)}."),
    (
        Place::Expect,
        "Expected",
        "Expectation",
        "Every expectation of the scenario language, for {@link Klamm#expect(Expectation...)}.",
    ),
    (Place::PowerLoss, "Kept", "Keep", "The data that survives a power loss, for {@link Steps#powerLoss}."),
    (
        Place::Topic,
        "Placed",
        "Placement",
        "The replica placement of partitions, for {@link Steps#createTopic}.",
    ),
];

#[test]
fn the_java_package_has_the_grammars_words() {
    for (place, class, line, doc) in CLASSES {
        agrees(&file(class), &factory(place, class, line, doc));
    }
    agrees(&file("On"), &chain());
}

fn file(class: &str) -> String {
    format!("packages/java/src/main/java/klamm/{class}.java")
}

/// Converts a keyword or property name to a Java identifier.
fn camel(word: &str) -> String {
    let name = pascal(word);
    let (first, rest) = name.split_at(1);
    let name = format!("{}{rest}", first.to_lowercase());
    let is_keyword =
        ["byte", "case", "default", "do", "final", "for", "if", "new", "switch"].contains(&&*name);
    if is_keyword { name + "_" } else { name }
}

/// Returns the Java types that a value may have, each with the expression that converts it for the
/// API, in which `$` stands for the variable.
fn types(kind: Kind) -> &'static [(&'static str, &'static str)] {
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
fn ways(word: &Word) -> Vec<Vec<Parameter>> {
    let last = word.args.len().saturating_sub(1);
    let choices = |at: usize, arg: &Arg| if is_many(arg) && at < last { 2 } else { types(arg.kind).len() };
    let count = word.args.iter().enumerate().map(|(at, arg)| choices(at, arg)).max().unwrap_or(1);
    let way = |choice: usize| {
        let parameter = |(at, arg): (usize, &Arg)| {
            let (of, value) = types(arg.kind)[choice.min(types(arg.kind).len() - 1)];
            let name = camel(arg.name);
            let (of, value) = match (is_many(arg), at == last) {
                (true, true) if value == "Values.node($)" => (format!("{of}..."), "Values.nodes($)"),
                (true, true) if last == 0 => (format!("{of}..."), "(Object) $"),
                (true, true) => (format!("{of}..."), value),
                (true, false) if choice == 1 => (format!("List<{}>", of.replace("int", "Integer")), value),
                _ => (of.to_owned(), value),
            };
            Parameter { value: value.replace('$', &name), doc: prose(arg.kind.describe()), name, of }
        };
        word.args.iter().enumerate().map(parameter).collect::<Vec<_>>()
    };
    let mut ways: Vec<_> = (0..count).map(way).collect();
    if word.args.last().is_some_and(|arg| arg.count == Count::Optional) {
        let mut without = way(0);
        without.pop();
        ways.insert(0, without);
    }
    ways
}

/// Converts a description from the grammar table to Javadoc.
fn prose(text: &str) -> String {
    let text = text.replace("#true", "true").replace("#false", "false");
    let escape = |text: &str| text.replace('&', "&amp;").replace('<', "&lt;").replace('>', "&gt;");
    let parts = text.split('`').enumerate();
    parts.map(|(at, part)| if at % 2 == 1 { format!("{{@code {part}}}") } else { escape(part) }).collect()
}

/// Writes a Javadoc comment with a summary and a line for each tag.
fn javadoc(text: &str, tags: &[String], indent: &str, out: &mut String) {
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

fn factory(place: Place, class: &str, line: &str, doc: &str) -> String {
    let mut body = String::new();
    words_of(place).for_each(|word| make(word, line, &mut body));
    words_of(place).filter(|word| has_class(word)).for_each(|word| properties(word, line, &mut body));
    let mut out = HEAD.to_owned();
    for import in ["java.time.Duration", "java.util.List"] {
        let class = import.rsplit('.').next().unwrap();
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
fn inner(word: &Word) -> Option<&'static str> {
    let inner = word.block?;
    CLASSES.iter().find(|(place, ..)| *place == inner).map(|(_, _, line, _)| *line)
}

/// Returns `true` if the block needs its own method, because no parameter can follow varargs.
fn block_follows(word: &Word) -> bool {
    word.args.last().is_some_and(is_many)
}

/// Returns `true` if a keyword needs a builder class for its properties, configs or block.
fn has_class(word: &Word) -> bool {
    !word.props.is_empty() || word.configs || (word.block.is_some() && block_follows(word))
}

/// Writes a keyword's factory methods.
fn make(word: &Word, line: &str, out: &mut String) {
    let of = if has_class(word) { pascal(word.name) } else { line.to_owned() };
    for way in ways(word) {
        let mut tags: Vec<_> =
            way.iter().map(|parameter| format!("@param {} {}", parameter.name, parameter.doc)).collect();
        let mut parameters: Vec<_> =
            way.iter().map(|parameter| format!("{} {}", parameter.of, parameter.name)).collect();
        let block = inner(word).filter(|_| !block_follows(word));
        if let Some(inner) = block {
            tags.push("@param block the nested lines".to_owned());
            parameters.push(format!("{inner}... block"));
        }
        tags.push("@return the line".to_owned());
        out.push('\n');
        javadoc(&prose(word.doc), &tags, "  ", out);
        let values: String = way.iter().map(|parameter| format!(", {}", parameter.value)).collect();
        let _ = writeln!(out, "  public static {of} {}({}) {{", camel(word.name), parameters.join(", "));
        let new = if has_class(word) {
            format!("new {of}({})", values.trim_start_matches(", "))
        } else {
            format!("new {of}(\"{}\"{values})", word.name)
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
fn properties(word: &Word, line: &str, out: &mut String) {
    let class = pascal(word.name);
    out.push('\n');
    javadoc(&format!("A {{@code {}}} line, with methods to set its options.", word.name), &[], "  ", out);
    let _ = writeln!(out, "  public static final class {class} extends {line} {{");
    let _ = writeln!(
        out,
        "    private {class}(Object... args) {{\n      super(\"{}\", args);\n    }}",
        word.name
    );
    let mut method = |name: &str, doc: &str, parameters: &[(&str, &str, &str)], call: &str| {
        let mut tags: Vec<_> =
            parameters.iter().map(|(_, name, doc)| format!("@param {name} {doc}")).collect();
        tags.push("@return this line".to_owned());
        let typed: Vec<_> = parameters.iter().map(|(of, name, _)| format!("{of} {name}")).collect();
        out.push('\n');
        javadoc(&format!("{}.", capital(doc)), &tags, "    ", out);
        let _ = writeln!(
            out,
            "    public {class} {name}({}) {{\n      {call};\n      return this;\n    }}",
            typed.join(", ")
        );
    };
    for prop in word.props {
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
    if word.configs {
        let parameters =
            [("String", "key", "the Kafka config name"), ("Object", "value", "the config value")];
        method("config", "sets a config", &parameters, "put(key, value)");
    }
    if let Some(inner) = inner(word).filter(|_| block_follows(word)) {
        let parameters = [(&*format!("{inner}..."), "lines", "the lines")];
        method("block", "adds nested lines", &parameters, "hold(lines)");
    }
    out.push_str("  }\n");
}

/// Generates the `On` builder, with the filters and actions of a request fault.
fn chain() -> String {
    let mut out = format!("{HEAD}import java.time.Duration;\n\n");
    let doc = "A request fault builder: {@code on(\"Produce\").topic(\"orders\").nth(1).dropResponse()}. \
               Add filters, then call an action, which injects the fault immediately.";
    javadoc(doc, &[], "", &mut out);
    out.push_str("public final class On extends RequestFault {\n  On(Api api, String name) {\n    super(api, name);\n  }\n");
    let mut method = |name: &str, doc: &str, parameters: &[(&str, &str, &str)], fault: bool, call: &str| {
        let mut tags: Vec<_> =
            parameters.iter().map(|(_, name, doc)| format!("@param {name} {doc}")).collect();
        let (of, returned) = if fault { ("Fault", "the fault") } else { ("On", "this builder") };
        tags.push(format!("@return {returned}"));
        let typed: Vec<_> = parameters.iter().map(|(of, name, _)| format!("{of} {name}")).collect();
        out.push('\n');
        javadoc(&format!("{}.", capital(doc)), &tags, "  ", &mut out);
        let _ = writeln!(out, "  public {of} {name}({}) {{", typed.join(", "));
        let _ = if fault {
            writeln!(out, "    return happen({call});\n  }}")
        } else {
            writeln!(out, "    put({call});\n    return this;\n  }}")
        };
    };
    for prop in fault().props {
        let (name, doc, of) = (camel(prop.name), prose(prop.doc), prose(prop.kind.describe()));
        match prop.name {
            "do" => {
                for (value, doc) in DO {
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
                let name = if prop.name == "answer" { "error" } else { &*name };
                // The value is `clients`, `nodes` or a node id.
                let kind = if prop.name == "from" { Kind::Peer } else { prop.kind };
                for (typed, value) in types(kind) {
                    let call = format!("\"{}\", {}", prop.name, value.replace('$', "value"));
                    method(name, &doc, &[(typed, "value", &of)], is_action(prop), &call);
                }
            }
        }
    }
    out.push_str("}\n");
    out
}
