//! Generates a method for each cluster option in Go, Java and Rust.

use std::fmt::Write as _;

use super::definition::{Builder, ClusterOption, OPTIONS, PairValue, Value};
use crate::shared::wrapped;
use crate::{go, java};

pub(super) fn all(builder: Builder) -> String {
    let mut out = String::new();
    for option in OPTIONS {
        if option.handwritten.contains(&builder) {
            continue;
        }
        out.push('\n');
        match builder {
            Builder::Go => write_go(option, &mut out),
            Builder::Java => write_java(option, &mut out),
            Builder::Rust => write_rust(option, &mut out),
        }
    }
    out
}

/// The parameter list and the body of a method.
struct Method {
    parameters: String,
    body: String,
}

impl PairValue {
    const fn parameter(self) -> &'static str {
        match self {
            Self::Text(name) => name,
            Self::Scalar => "value",
            Self::Path => "file",
        }
    }
}

fn go_name(option: &ClusterOption) -> String {
    match option.name {
        // `Record` is a type.
        "record" => "RecordFile".to_owned(),
        "broker-ids" => "BrokerIDs".to_owned(),
        name => go::pascal(name),
    }
}

fn write_go(option: &ClusterOption, out: &mut String) {
    let flag = option.name;
    let with_value =
        |parameters, value: &str| Method { parameters, body: format!("option({flag:?}, {value})") };
    let Method { parameters, body } = match option.value {
        Value::Switch(suffix) => {
            Method { parameters: String::new(), body: format!("Arg(\"--{flag}{suffix}\")") }
        }
        Value::Number { parameter, .. } => with_value(format!("{parameter} int"), parameter),
        Value::Text(name)
        | Value::OneOf(name, _)
        | Value::Path(name)
        | Value::PathOrId(name)
        | Value::Repeated { parameter: name, .. } => {
            with_value(format!("{} string", go::camel(name)), &go::camel(name))
        }
        Value::Numbers(name) => with_value(format!("{name} ...int"), &format!("commaSeparated({name})")),
        Value::Texts(name) => with_value(format!("{name} ...string"), &format!("commaSeparated({name})")),
        Value::Pairs { key, separator, value, .. } => {
            let value = value.parameter();
            with_value(format!("{key}, {value} string"), &format!("{key}+\"{separator}\"+{value}"))
        }
        Value::Verbatim => panic!("`{}` needs a handwritten function", option.name),
    };
    let name = go_name(option);
    let doc = option.doc_with(|other| format!("[{}]", go_name(other))).replace('`', "");
    go::comment(&format!("{name} {}{}", doc[..1].to_lowercase(), &doc[1..]), out);
    let _ = writeln!(out, "func {name}({parameters}) Option {{\n\treturn {body}\n}}");
}

fn write_java(option: &ClusterOption, out: &mut String) {
    let flag = option.name;
    let with_value = |parameters, value: &str| Method { parameters, body: format!("add({flag:?}, {value})") };
    let Method { parameters, body } = match option.value {
        Value::Switch(suffix) => {
            Method { parameters: String::new(), body: format!("args(\"--{flag}{suffix}\")") }
        }
        Value::Number { parameter, .. } => with_value(format!("int {parameter}"), parameter),
        Value::Text(name)
        | Value::OneOf(name, _)
        | Value::PathOrId(name)
        | Value::Repeated { parameter: name, .. } => {
            with_value(format!("String {}", java::camel(name)), &java::camel(name))
        }
        Value::Path(name) => with_value(format!("Path {name}"), name),
        Value::Numbers(name) => with_value(format!("int... {name}"), &format!("commaSeparated({name})")),
        Value::Texts(name) => with_value(format!("String... {name}"), &format!("String.join(\",\", {name})")),
        Value::Pairs { key, separator, value, .. } => {
            let value_type = if matches!(value, PairValue::Path) { "Path" } else { "String" };
            let value = value.parameter();
            with_value(
                format!("String {key}, {value_type} {value}"),
                &format!("{key} + \"{separator}\" + {value}"),
            )
        }
        Value::Verbatim => panic!("`{}` needs a handwritten method", option.name),
    };
    let mut tags = Vec::new();
    for parameter in parameters.split(", ") {
        if let Some((_, name)) = parameter.split_once(' ') {
            tags.push(format!("@param {name} the {}", words(name)));
        }
    }
    tags.push("@return these options".to_owned());
    let doc = option.doc_with(|other| format!("{{@link #{}}}", java::camel(other.name)));
    java::javadoc(&java::prose(&doc), &tags, "  ", out);
    let name = java::camel(option.name);
    let _ = writeln!(out, "  public KlammOptions {name}({parameters}) {{\n    return {body};\n  }}");
}

/// Converts `bootstrapServers` to `bootstrap servers`.
fn words(name: &str) -> String {
    let mut words = String::new();
    for letter in name.chars() {
        if letter.is_uppercase() {
            words.push(' ');
        }
        words.push(letter.to_ascii_lowercase());
    }
    words
}

fn write_rust(option: &ClusterOption, out: &mut String) {
    const TEXT: &str = "impl Into<String>";
    const PATH: &str = "impl Into<PathBuf>";
    let flag = option.name;
    let with_value =
        |parameters, value: &str| Method { parameters, body: format!("self.with_flag({flag:?}, {value})") };
    let Method { parameters, body } = match option.value {
        Value::Switch(suffix) => {
            Method { parameters: String::new(), body: format!("self.arg(\"--{flag}{suffix}\")") }
        }
        Value::Number { parameter, rust, .. } => with_value(format!(", {parameter}: {rust}"), parameter),
        Value::Text(name) | Value::OneOf(name, _) | Value::Repeated { parameter: name, .. } => {
            with_value(format!(", {name}: {TEXT}"), &format!("{name}.into()"))
        }
        Value::Path(name) | Value::PathOrId(name) => Method {
            parameters: format!(", {name}: {PATH}"),
            body: format!("self.with_path_flag({flag:?}, {name}.into())"),
        },
        Value::Numbers(name) => with_value(
            format!(", {name}: impl IntoIterator<Item = i32>"),
            &format!("comma_separated({name})"),
        ),
        Value::Texts(name) => with_value(
            format!(", {name}: impl IntoIterator<Item = R>"),
            &format!("comma_separated({name}.into_iter().map(Into::<String>::into))"),
        ),
        Value::Pairs { key, separator, value: PairValue::Path, .. } => Method {
            parameters: format!(", {key}: &str, file: {PATH}"),
            body: format!("self.with_path_flag(&format!(\"{flag}{separator}{{{key}}}\"), file.into())"),
        },
        Value::Pairs { key, separator, value, .. } => {
            let value = value.parameter();
            with_value(
                format!(", {key}: {TEXT}, {value}: {TEXT}"),
                &format!("format_args!(\"{{}}{separator}{{}}\", {key}.into(), {value}.into())"),
            )
        }
        Value::Verbatim => panic!("`{}` needs a handwritten method", option.name),
    };
    let generics = if matches!(option.value, Value::Texts(_)) { "<R: Into<String>>" } else { "" };
    let doc = option.doc_with(|other| format!("[`Builder::{}`]", other.name.replace('-', "_")));
    let (name, doc) = (option.name.replace('-', "_"), wrapped(&doc, "    /// ", 100));
    let _ = writeln!(
        out,
        "{doc}\n    pub fn {name}{generics}(self{parameters}) -> Self {{\n        {body}\n    }}"
    );
}
