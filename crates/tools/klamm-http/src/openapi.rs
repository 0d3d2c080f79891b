//! Generates the OpenAPI description from the route table and the scenario grammar.

use schemars::SchemaGenerator;
use schemars::generate::SchemaSettings;
use serde_json::{Map, Value, json};

use crate::error::ApiError;
use crate::grammar;
use crate::route::{ResponseFormat, Route};
use crate::routes::routes;

/// The name, type and description of each path parameter.
const PATH_PARAMS: [(&str, &str, &str); 9] = [
    ("node", "integer", "The node id, as listed by `GET /v1/nodes`."),
    ("topic", "string", "The topic name."),
    ("partition", "integer", "The partition index, starting at 0."),
    ("group", "string", "The group id."),
    ("transactional_id", "string", "The transactional id."),
    ("subject", "string", "The name of a subject in the Schema Registry."),
    (
        "metric",
        "string",
        "The metric name as in Kafka's MBeans, optionally with tags, such as \
         `MessagesInPerSec,topic=orders`.",
    ),
    ("test", "integer", "The test id that was returned when the test began."),
    ("fault", "integer", "The fault id that was returned when the fault was injected."),
];

/// Returns the API's OpenAPI 3.1 description.
pub fn openapi() -> Value {
    let settings = SchemaSettings::draft2020_12().with(|settings| {
        settings.definitions_path = "/components/schemas".into();
    });
    let mut generator = settings.into_generator();
    let error_schema = generator.subschema_for::<ApiError>();
    let mut paths = Map::new();
    for route in routes() {
        let operation = operation(&route, &error_schema.clone().to_value(), &mut generator);
        let path = paths.entry(route.path).or_insert_with(|| json!({}));
        path[route.method.to_lowercase()] = operation;
    }
    let mut schemas = generator.take_definitions(true);
    schemas.extend(grammar::schemas());
    json!({
        "openapi": "3.1.0",
        "info": {
            "title": "klamm",
            "version": env!("CARGO_PKG_VERSION"),
            "description": "Controls and inspects a Kafka-compatible cluster for tests.",
        },
        "paths": paths,
        "components": { "schemas": schemas },
    })
}

fn operation(route: &Route, error_schema: &Value, generator: &mut SchemaGenerator) -> Value {
    let mut parameters: Vec<Value> = Vec::new();
    for name in route.path.split('/').filter_map(|part| part.strip_prefix('{')?.strip_suffix('}')) {
        let (_, kind, doc) =
            PATH_PARAMS.iter().find(|(known, ..)| *known == name).copied().unwrap_or((name, "string", ""));
        let schema = match kind {
            "integer" => json!({ "type": kind, "minimum": 0, "maximum": i32::MAX }),
            _ => json!({ "type": kind, "minLength": 1 }),
        };
        parameters.push(
            json!({ "name": name, "in": "path", "required": true, "description": doc, "schema": schema }),
        );
    }
    if let Some(query) = route.query {
        parameters.extend(query_parameters(query(generator).to_value(), generator));
    }
    let schema = |kind: &str, schema: Value| json!({ kind: { "schema": schema } });
    let content = match route.format {
        ResponseFormat::Json(schema_fn) => schema("application/json", schema_fn(generator).to_value()),
        ResponseFormat::Lines(schema_fn) => schema("application/x-ndjson", schema_fn(generator).to_value()),
        ResponseFormat::Text => schema("text/plain", json!({ "type": "string" })),
        ResponseFormat::Html => schema("text/html", json!({ "type": "string" })),
        ResponseFormat::File => {
            schema("application/octet-stream", json!({ "type": "string", "format": "binary" }))
        }
    };
    let mut operation = json!({
        "operationId": route.name,
        "summary": route.doc,
        "parameters": parameters,
        "responses": {
            "200": { "description": "Success.", "content": content },
            "default": { "description": "Error.", "content": schema("application/json", error_schema.clone()) },
        },
    });
    if let Some(body) = route.body {
        let mut content = schema("application/json", body(generator).to_value());
        if route.text_field.is_some() {
            content["text/plain"] = json!({ "schema": { "type": "string" } });
        }
        operation["requestBody"] = json!({ "required": true, "content": content });
    }
    operation
}

/// Converts each field of a query schema to a parameter.
fn query_parameters(schema: Value, generator: &SchemaGenerator) -> Vec<Value> {
    let name = schema["$ref"].as_str().and_then(|path| path.rsplit('/').next()).unwrap_or_default();
    let fields = generator.definitions().get(name).and_then(|schema| schema.get("properties")?.as_object());
    let parameter = |(name, schema): (&String, &Value)| {
        let mut schema = schema.clone();
        let doc = schema.as_object_mut().and_then(|schema| schema.remove("description"));
        // A query string has no null: an unset parameter is omitted.
        if let Some(types) = schema.get_mut("type").and_then(Value::as_array_mut) {
            types.retain(|kind| kind != "null");
        }
        json!({ "name": name, "in": "query", "required": false, "description": doc, "schema": schema })
    };
    fields.into_iter().flatten().map(parameter).collect()
}
