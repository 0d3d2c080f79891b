//! Generates the filters and actions of the builder for faults of the Schema Registry.

use std::fmt::Write as _;

use klamm_scenario::syntax::grammar::{Kind, Prop, keywords};

use super::shared::{Section, sentence};
use super::{go, java, python, typescript};

pub(super) fn sections() -> [Section; 4] {
    let all = |method: fn(&Method) -> String| {
        let props = keywords()
            .filter(|keyword| keyword.name == "schema-registry-fault")
            .flat_map(|keyword| keyword.props);
        props.filter(|prop| prop.name != "as").map(|prop| method(&Method::new(prop))).collect()
    };
    [
        ("packages/go/schema_registry.go", all(go_method)),
        ("packages/java/src/main/java/klamm/SchemaRegistryRule.java", all(java_methods)),
        ("packages/javascript/src/schema-registry.ts", all(typescript_method)),
        ("packages/python/src/klamm/_schema_registry.py", all(python_method)),
    ]
}

/// The method for a property. That of a flag has no parameter.
struct Method {
    name: &'static str,
    kind: Kind,
    parameter: &'static str,
    doc: String,
    /// Whether the method injects the fault, as opposed to adding a filter.
    is_action: bool,
}

impl Method {
    fn new(&Prop { name, kind, doc }: &Prop) -> Self {
        // These names are part of the Python API.
        let parameter = match name {
            "path" => "prefix",
            "user" => "name",
            "nth" => "n",
            "skip" | "first" => "count",
            "delay" => "duration",
            _ => name,
        };
        let doc = if name == "may-not-fire" {
            "allow the fault to never fire without failing the test"
        } else {
            doc
        };
        Self {
            name,
            kind,
            parameter,
            doc: sentence(doc),
            is_action: ["down", "delay", "status"].contains(&name),
        }
    }
}

fn python_method(Method { name, kind, parameter, doc, is_action }: &Method) -> String {
    let (declared, value) = match kind {
        Kind::Flag => (String::new(), "True".to_owned()),
        _ => (format!(", {parameter}: {}", python::kind(*kind)), python::value(*kind, parameter)),
    };
    let (result, call) =
        if *is_action { ("Fault", "_inject") } else { ("SchemaRegistryRequests", "_filter") };
    let (method, doc) = (python::name(name), python::docstring(doc));
    format!(
        "\n    def {method}(self{declared}) -> {result}:\n{doc}\n        return self.{call}({name:?}, {value})\n"
    )
}

fn typescript_method(Method { name, kind, doc, is_action, .. }: &Method) -> String {
    let (name, doc) = (typescript::name(name), typescript::comment(std::slice::from_ref(doc), "  "));
    let (declared, value) = match kind {
        Kind::Flag => (String::new(), ": true"),
        _ => (format!("{name}: {}", typescript::kind(*kind)), ""),
    };
    let (result, call) =
        if *is_action { ("Promise<Fault>", "inject") } else { ("SchemaRegistryRequests", "filter") };
    format!(
        "\n{doc}\n  {name}({declared}): {result} {{\n    return this.#{call}({{ {name}{value} }});\n  }}\n"
    )
}

fn go_method(Method { name, kind, parameter, doc, is_action }: &Method) -> String {
    let (declared, value) = match (kind, go::typed(*kind)) {
        (Kind::Flag, _) => (String::new(), "true".to_owned()),
        (_, (of, value)) => (format!("{parameter} {of}"), value.replace('$', parameter)),
    };
    let (result, call) = if *is_action {
        ("Fault", "r.on.api.Helper()\n\treturn r.on.inject")
    } else {
        ("SchemaRegistryRule", "return r.put")
    };
    let (method, mut out) = (go::pascal(name), "\n".to_owned());
    go::comment(&format!("{method} makes the rule {}{}", doc[..1].to_lowercase(), &doc[1..]), &mut out);
    out + &format!(
        "func (r *SchemaRegistryRule) {method}({declared}) *{result} {{\n\t{call}({name:?}, {value})\n}}\n"
    )
}

fn java_methods(Method { name, kind, parameter, doc, is_action }: &Method) -> String {
    let mut out = String::new();
    for (of, value) in java::types(*kind) {
        let (declared, value, mut tags) = match kind {
            Kind::Flag => (String::new(), "true".to_owned(), Vec::new()),
            _ => (
                format!("{of} {parameter}"),
                value.replace('$', parameter),
                vec![format!("@param {parameter} {}", java::prose(kind.describe()))],
            ),
        };
        let (result, returns, body) = match is_action {
            true => ("Fault", "the fault", format!("return inject({name:?}, {value});")),
            false => {
                ("SchemaRegistryRule", "this builder", format!("put({name:?}, {value});\n    return this;"))
            }
        };
        tags.push(format!("@return {returns}"));
        out.push('\n');
        java::javadoc(&java::prose(doc), &tags, "  ", &mut out);
        let _ = writeln!(out, "  public {result} {}({declared}) {{\n    {body}\n  }}", java::camel(name));
    }
    out
}
