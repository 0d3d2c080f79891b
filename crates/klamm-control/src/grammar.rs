//! Generates JSON schemas from the scenario language's grammar table, so that new keywords are
//! documented automatically.

use klamm_scenario::syntax::grammar::{Count, Kind, Place, Word, words};
use klamm_wire::ErrorCode;
use serde_json::{Map, Value, json};

/// The name of the schema that accepts any step.
pub(crate) const STEP: &str = "Step";
/// The regular expression for a duration with its unit.
pub(crate) const TIME: &str = r"^[0-9]+(\.[0-9]{1,9})?(ns|us|ms|s|m|h|d)$";
/// The scopes in which a keyword can appear, each with the name and description of the schema that
/// accepts any line in it.
const PLACES: [(Place, &str, &str); 4] = [
    (Place::Step, STEP, "A step of the scenario language."),
    (Place::Expect, "Expectation", "A condition that is checked in an `expect` step."),
    (Place::Topic, "PartitionLine", "The replica placement of one partition of a new topic."),
    (Place::PowerLoss, "KeepsLine", "The part of a partition's log that survives a power loss."),
];
/// Results that a step can expect in addition to Kafka's error names, such as when it has received
/// no response.
const OTHER_RESULTS: [&str; 3] = ["PENDING", "DISCONNECTED", "DIVERGING_EPOCH"];

/// Returns a `$ref` to the named schema.
pub(crate) fn refer(name: &str) -> Value {
    json!({ "$ref": format!("#/components/schemas/{name}") })
}

/// Returns the schemas of all keywords that work on a running cluster, of each scope and of each
/// value type.
pub(crate) fn schemas() -> Map<String, Value> {
    let mut schemas = Map::new();
    for (place, ending, description) in PLACES {
        let stands = |word: &&Word| {
            word.is_live() && (word.place == place || (place, word.place) == (Place::Step, Place::Head))
        };
        let mut any = Vec::new();
        for word in words().filter(stands) {
            let name = format!("{}{ending}", pascal(word.name));
            any.push(refer(&name));
            schemas.insert(name, line(word));
            let kinds = word.args.iter().map(|arg| arg.kind).chain(word.props.iter().map(|prop| prop.kind));
            for kind in kinds.chain([Kind::Any]) {
                schemas.entry(kind_name(kind)).or_insert_with(|| value(kind));
            }
        }
        schemas.insert(ending.to_owned(), json!({ "description": description, "anyOf": any }));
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
fn line(word: &Word) -> Value {
    let open = |count| matches!(count, Count::Some | Count::Any);
    let fixed = word.args.iter().take_while(|arg| !open(arg.count));
    let fixed: Vec<_> =
        fixed.map(|arg| json!({ "title": arg.name, "allOf": [refer(&kind_name(arg.kind))] })).collect();
    // The remaining arguments are variadic.
    let rest: Vec<_> = word.args[fixed.len()..].iter().map(|arg| refer(&kind_name(arg.kind))).collect();
    let least = word.args.iter().filter(|arg| matches!(arg.count, Count::One | Count::Some)).count();
    let mut args =
        json!({ "type": "array", "minItems": least, "description": "The positional arguments, in order." });
    if !fixed.is_empty() {
        args["prefixItems"] = fixed.into();
    }
    args["items"] = if rest.is_empty() { false.into() } else { json!({ "anyOf": rest }) };
    let prop = |prop: &klamm_scenario::syntax::grammar::Prop| {
        let schema = json!({ "description": prop.doc, "allOf": [refer(&kind_name(prop.kind))] });
        (prop.name.to_owned(), schema)
    };
    let mut props = json!({
        "type": "object",
        "description": "The named properties.",
        "properties": word.props.iter().map(prop).collect::<Map<_, _>>(),
        "additionalProperties": false,
    });
    if word.configs {
        // Kafka config names, such as `retention.ms`.
        props["patternProperties"] = json!({ r"\.": refer(&kind_name(Kind::Any)) });
    }
    let mut fields = json!({ "word": { "const": word.name }, "args": args, "props": props });
    let block = word.block.and_then(|place| PLACES.iter().find(|(known, ..)| *known == place));
    if let Some((_, any, _)) = block {
        fields["block"] = json!({ "type": "array", "items": refer(any), "description": "The nested lines." });
    }
    json!({
        "type": "object",
        "title": word.name,
        "description": format!("{}\n\nExample:\n\n    {}", word.doc, word.example.replace('\n', "\n    ")),
        "properties": fields,
        "required": if least > 0 { vec!["word", "args"] } else { vec!["word"] },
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
        Kind::Error => {
            let names = ErrorCode::ALL.iter().map(|code| code.name()).chain(OTHER_RESULTS);
            json!({ "enum": names.collect::<Vec<_>>() })
        }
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
