//! Generates JSON schemas from the scenario language's grammar table, so that new keywords are
//! documented automatically.

use klamm_scenario::syntax::grammar::{Count, Keyword, Kind, Scope, keywords};
use serde_json::{Map, Value, json};

/// The name of the schema that accepts any step.
pub(crate) const STEP: &str = "Step";
/// The regular expression for a duration with its unit.
pub(crate) const TIME: &str = r"^[0-9]+(\.[0-9]{1,9})?(ns|us|ms|s|m|h|d)$";
/// The scopes in which a keyword can appear, each with the name and description of the schema that
/// accepts any line in it.
const SCOPES: [(Scope, &str, &str); 4] = [
    (Scope::Step, STEP, "A step of the scenario language."),
    (Scope::Expect, "Expectation", "A condition that is checked in an `expect` step."),
    (Scope::Topic, "PartitionLine", "The replica placement of one partition of a new topic."),
    (Scope::PowerLoss, "KeepsLine", "The part of a partition's log that survives a power loss."),
];

/// Returns a `$ref` to the named schema.
pub(crate) fn schema_ref(name: &str) -> Value {
    json!({ "$ref": format!("#/components/schemas/{name}") })
}

/// Returns the schemas of all keywords that work on a running cluster, of each scope and of each
/// value type.
pub(crate) fn schemas() -> Map<String, Value> {
    let mut schemas = Map::new();
    for (scope, suffix, description) in SCOPES {
        let is_in_scope = |keyword: &&Keyword| {
            keyword.is_live()
                && (keyword.scope == scope || (scope, keyword.scope) == (Scope::Step, Scope::Head))
        };
        let mut any = Vec::new();
        for keyword in keywords().filter(is_in_scope) {
            let name = format!("{}{suffix}", pascal(keyword.name));
            any.push(schema_ref(&name));
            schemas.insert(name, line_schema(keyword));
            let kinds =
                keyword.args.iter().map(|arg| arg.kind).chain(keyword.props.iter().map(|prop| prop.kind));
            for kind in kinds.chain([Kind::Any]) {
                schemas.entry(kind_name(kind)).or_insert_with(|| value(kind));
            }
        }
        schemas.insert(suffix.to_owned(), json!({ "description": description, "anyOf": any }));
    }
    schemas
}

/// Converts `expect-always` to `ExpectAlways`.
fn pascal(name: &str) -> String {
    let capital = |part: &str| part[..1].to_ascii_uppercase() + &part[1..];
    name.split('-').map(capital).collect()
}

fn kind_name(kind: Kind) -> String {
    format!("{kind:?}Value")
}

/// Returns the schema of a line that starts with this keyword.
fn line_schema(keyword: &Keyword) -> Value {
    let is_variadic = |count| matches!(count, Count::Some | Count::Any);
    let fixed = keyword.args.iter().take_while(|arg| !is_variadic(arg.count));
    let fixed: Vec<_> =
        fixed.map(|arg| json!({ "title": arg.name, "allOf": [schema_ref(&kind_name(arg.kind))] })).collect();
    // The remaining arguments are variadic.
    let rest: Vec<_> =
        keyword.args[fixed.len()..].iter().map(|arg| schema_ref(&kind_name(arg.kind))).collect();
    let min_items = keyword.args.iter().filter(|arg| matches!(arg.count, Count::One | Count::Some)).count();
    let mut args = json!({ "type": "array", "minItems": min_items, "description": "The positional arguments, in order." });
    if !fixed.is_empty() {
        args["prefixItems"] = fixed.into();
    }
    args["items"] = if rest.is_empty() { false.into() } else { json!({ "anyOf": rest }) };
    let prop = |prop: &klamm_scenario::syntax::grammar::Prop| {
        let schema = json!({ "description": prop.doc, "allOf": [schema_ref(&kind_name(prop.kind))] });
        (prop.name.to_owned(), schema)
    };
    let mut props = json!({
        "type": "object",
        "description": "The named properties.",
        "properties": keyword.props.iter().map(prop).collect::<Map<_, _>>(),
        "additionalProperties": false,
    });
    if keyword.configs {
        // Kafka config names, such as `retention.ms`.
        props["patternProperties"] = json!({ r"\.": schema_ref(&kind_name(Kind::Any)) });
    }
    let mut fields = json!({
        "keyword": { "const": keyword.name },
        "args": args,
        "props": props,
    });
    let block = keyword.block.and_then(|scope| SCOPES.iter().find(|(known, ..)| *known == scope));
    if let Some((_, any, _)) = block {
        fields["block"] =
            json!({ "type": "array", "items": schema_ref(any), "description": "The nested lines." });
    }
    json!({
        "type": "object",
        "title": keyword.name,
        "description": format!("{}\n\nExample:\n\n    {}", keyword.doc, keyword.example.replace('\n', "\n    ")),
        "properties": fields,
        "required": if min_items > 0 { vec!["keyword", "args"] } else { vec!["keyword"] },
        "additionalProperties": false,
    })
}

/// Returns the schema of a value type.
fn value(kind: Kind) -> Value {
    let node = json!({ "type": "integer", "minimum": 0, "maximum": i32::MAX });
    let or = |words: &[&str]| json!({ "anyOf": [node, { "enum": words }] });
    let mut schema = match kind {
        Kind::Text => json!({ "type": ["string", "integer"] }),
        Kind::Name => json!({ "type": "string", "minLength": 1 }),
        Kind::Count => json!({ "type": "integer", "minimum": 0 }),
        Kind::Int => json!({ "type": "integer" }),
        Kind::Share => json!({ "type": "number", "minimum": 0, "maximum": 1 }),
        Kind::Time => json!({ "type": "string", "pattern": TIME }),
        Kind::Moment => json!({ "anyOf": [
            { "enum": ["earliest", "latest", "max-timestamp"] },
            { "type": "string", "pattern": TIME },
        ] }),
        Kind::Flag => json!({ "type": "boolean" }),
        Kind::Node => node,
        Kind::Nodes => {
            json!({ "anyOf": [node, { "type": "string", "pattern": "^(none|[0-9]+(,[0-9]+)*)$" }] })
        }
        Kind::NodeOrNone => or(&["none"]),
        Kind::Peer => or(&["clients", "anyone"]),
        Kind::Partition => json!({ "type": "string", "pattern": "^.+-[0-9]+$" }),
        Kind::Acks => json!({ "enum": [-1, 0, 1, "all"] }),
        Kind::Error => json!({ "enum": klamm_scenario::error_names() }),
        Kind::Version => json!({ "type": "string" }),
        Kind::Any => json!({ "type": ["string", "number", "boolean"] }),
    };
    let description = match kind {
        // These types are written differently in JSON than in scenario syntax.
        Kind::Flag => "true or false",
        Kind::Version => "a Kafka version, such as 3.6",
        Kind::Any => "a string, a number, true or false",
        _ => kind.describe(),
    };
    schema["description"] = description.into();
    schema
}
