//! Validates documents with boon.
//!
//! boon gets the graph as one flat document of draft 2020-12, so it never sees a URI from a user.

use std::error::Error;

use boon::{Compiler, ErrorKind, SchemaIndex, Schemas, UrlLoader, ValidationError};
use serde_json::{Map, Value, json};

use super::abbreviate;
use super::graph::{Graph, Node, NodeId, ROOT, Types};
use crate::schema::DataError;

const URL: &str = "klamm:schema";

pub(super) struct Validator {
    schemas: Schemas,
    root: SchemaIndex,
}

/// A replacement for boon's default loader, which reads files.
struct NoLoader;

impl UrlLoader for NoLoader {
    fn load(&self, _url: &str) -> Result<Value, Box<dyn Error>> {
        Err("schemas are never loaded from the network or the disk".into())
    }
}

impl Validator {
    pub(super) fn compile(graph: &Graph) -> Result<Self, DataError> {
        let mut compiler = Compiler::new();
        compiler.use_loader(Box::new(NoLoader));
        let mut schemas = Schemas::new();
        let unusable = |error| DataError::new(format!("the schema cannot validate documents: {error}"));
        compiler.add_resource(URL, flatten(graph)).map_err(unusable)?;
        let root = compiler.compile(URL, &mut schemas).map_err(unusable)?;
        Ok(Self { schemas, root })
    }

    pub(super) fn validate(&self, value: &Value) -> Result<(), DataError> {
        self.schemas.validate(value, self.root).map_err(|error| {
            let cause = most_specific(&error);
            let reason = match &cause.kind {
                ErrorKind::FalseSchema => "the schema allows no value here".to_owned(),
                ErrorKind::Not => "the value matches the schema in \"not\"".to_owned(),
                kind => abbreviate(&kind.to_string()),
            };
            let path = abbreviate(&cause.instance_location.to_string());
            DataError::new(format!("the document does not match the schema at #{path}: {reason}"))
        })
    }
}

/// Returns the cause that is deepest in the document. Of the branches of a union, that is usually
/// the intended one.
fn most_specific<'a, 's, 'v>(error: &'a ValidationError<'s, 'v>) -> &'a ValidationError<'s, 'v> {
    if matches!(
        error.kind,
        ErrorKind::PropertyName { .. } | ErrorKind::Contains | ErrorKind::MinContains { .. }
    ) {
        return error;
    }
    let rank = |cause: &&ValidationError<'_, '_>| {
        let is_other_branch = matches!(cause.kind, ErrorKind::Type { .. } | ErrorKind::Const { .. });
        (cause.instance_location.tokens.len(), !is_other_branch)
    };
    error.causes.iter().rev().map(most_specific).max_by_key(rank).unwrap_or(error)
}

/// Returns a document with a definition for each subschema.
fn flatten(graph: &Graph) -> Value {
    let definitions = graph.nodes.iter().enumerate();
    let definitions = definitions.map(|(id, node)| (id.to_string(), definition(graph, node)));
    json!({
        "$schema": "https://json-schema.org/draft/2020-12/schema",
        "$ref": format!("#/$defs/{ROOT}"),
        "$defs": definitions.collect::<Value>(),
    })
}

fn definition(graph: &Graph, node: &Node) -> Value {
    if node.types == Some(Types::NONE) {
        return Value::Bool(false);
    }
    // With a literal `false`, boon names the additional properties in its error.
    let link = |child: NodeId| match graph[child].types {
        Some(Types::NONE) => Value::Bool(false),
        _ => json!({ "$ref": format!("#/$defs/{child}") }),
    };
    let mut keywords = Map::new();
    let mut set =
        |keyword: &str, value: Option<Value>| keywords.extend(value.map(|it| (keyword.to_owned(), it)));
    let list = |nodes: &[NodeId]| (!nodes.is_empty()).then(|| nodes.iter().copied().map(link).collect());

    set("type", node.types.map(|types| types.split().map(|(name, _)| name).collect()));
    set("enum", node.enumeration.as_ref().map(|values| values.values().cloned().collect()));
    set("const", node.constant.as_ref().and_then(|values| values.values().next().cloned()));
    for (keyword, bound) in &node.bounds {
        set(keyword, Some(bound.clone().into()));
    }
    // boon divides floats, and would reject 19.99 as a multiple of 0.01.
    let divisor =
        node.multiple_of.clone().filter(|number| number.as_f64().is_some_and(|value| value.fract() == 0.0));
    set("multipleOf", divisor.map(Value::Number));
    set("pattern", node.pattern.as_ref().and_then(|it| Some(it.regex.as_ref()?.as_str().into())));

    for (keyword, children) in
        [("properties", &node.properties), ("dependentSchemas", &node.dependent_schemas)]
    {
        let links = || children.iter().map(|(name, child)| (name.clone(), link(*child))).collect();
        set(keyword, (!children.is_empty()).then(links));
    }
    let patterns = node
        .pattern_properties
        .iter()
        .filter_map(|(pattern, child)| Some((pattern.regex.as_ref()?.as_str().to_owned(), link(*child))));
    set("patternProperties", (!node.pattern_properties.is_empty()).then(|| patterns.collect()));
    if node.pattern_properties.iter().all(|(pattern, _)| pattern.regex.is_some()) {
        set("additionalProperties", node.additional_properties.map(link));
    } else {
        // It is unknown which properties are additional.
        set("additionalProperties", Some(Value::Bool(true)));
    }
    set("unevaluatedProperties", node.unevaluated_properties.map(link));
    set("propertyNames", node.property_names.map(link));
    set("required", (!node.required.is_empty()).then(|| json!(node.required)));
    set("dependentRequired", (!node.dependent_required.is_empty()).then(|| json!(node.dependent_required)));

    set("prefixItems", list(&node.prefix_items));
    set("items", node.items.map(link));
    set("unevaluatedItems", node.unevaluated_items.map(link));
    set("contains", node.contains.map(link));
    set("uniqueItems", node.unique_items.then_some(Value::Bool(true)));

    set("$ref", node.reference.map(|target| format!("#/$defs/{target}").into()));
    set("allOf", list(&node.all_of));
    set("anyOf", list(&node.any_of));
    set("oneOf", list(&node.one_of));
    set("not", node.not.map(link));
    for (keyword, child) in ["if", "then", "else"].into_iter().zip(node.conditional.into_iter().flatten()) {
        set(keyword, Some(link(child)));
    }
    Value::Object(keywords)
}
