//! Prints an Avro schema as Confluent's registry does: without whitespace, with the standard keys
//! in a fixed order, and with names relative to the enclosing namespace.

use std::sync::Arc;

use klamm_sorted::{DynSort as _, SortedSet};

use super::AvroSchema;
use super::types::{Body, Definition, Field, Name, Primitive, Type};
use crate::schema::document::{Json, Object};
use crate::schema::limits::MAX_DEPTH;

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Form {
    Stored,
    /// With sorted properties and aliases, and with defaults in the notation of their types.
    Normalized,
    /// With the types of the references defined at their first use.
    Resolved,
}

/// Returns the schema's text, or an error if the inlined references are nested too deeply.
pub(super) fn print(schema: &AvroSchema, form: Form) -> Result<String, String> {
    let json = Printer { schema, form, printed: SortedSet::new() }.ty(&schema.root, "", 0);
    let json = json.filter(|json| json.depth() <= MAX_DEPTH);
    json.map(|json| json.to_string())
        .ok_or_else(|| format!("the schema with its references is nested more than {MAX_DEPTH} levels deep"))
}

struct Printer<'a> {
    schema: &'a AvroSchema,
    form: Form,
    printed: SortedSet<&'a Name>,
}

impl<'a> Printer<'a> {
    fn ty(&mut self, ty: &'a Type, namespace: &str, depth: usize) -> Option<Json> {
        if depth > MAX_DEPTH {
            return None;
        }
        let mut object = Object::from([("type".to_owned(), string(ty))]);
        let properties = match ty {
            Type::Primitive(_, properties) if properties.is_empty() => return Some(string(ty)),
            Type::Primitive(_, properties) => properties,
            Type::Array(inner, properties) | Type::Map(inner, properties) => {
                let key = if matches!(ty, Type::Array(..)) { "items" } else { "values" };
                object.insert(key.to_owned(), self.ty(inner, namespace, depth + 1)?);
                properties
            }
            Type::Union(branches) => {
                let branches = branches.values().map(|branch| self.ty(branch, namespace, depth + 1));
                return branches.collect::<Option<_>>().map(Json::Array);
            }
            Type::Named(name) => {
                let inlined = if self.form == Form::Resolved { &self.schema.all } else { &self.schema.own };
                return match inlined.get(name) {
                    Some(definition) if self.printed.insert(name) => {
                        self.definition(definition, namespace, depth)
                    }
                    _ => Some(self.type_name(name, namespace)),
                };
            }
        };
        self.add_properties(&mut object, properties);
        Some(Json::Object(object))
    }

    /// Returns how a type that is already defined is written in `namespace`.
    fn type_name(&self, name: &Name, namespace: &str) -> Json {
        // A simple name falls back to the null namespace, unless this namespace has it too.
        let in_namespace = || Name { namespace: Arc::from(namespace), simple: name.simple.clone() };
        match name.namespace.is_empty() && !self.schema.all.contains_key(&in_namespace()) {
            true => string(name),
            false => relative(name, namespace),
        }
    }

    fn definition(&mut self, definition: &'a Definition, enclosing: &str, depth: usize) -> Option<Json> {
        let Name { namespace, simple } = &definition.name;
        let mut object = Object::new();
        let mut add =
            |key: &str, value: Option<Json>| object.extend(value.map(|value| (key.to_owned(), value)));
        add("type", Some(string(definition.body.keyword())));
        add("name", Some(string(simple)));
        add("namespace", (**namespace != *enclosing).then(|| string(namespace)));
        add("doc", definition.doc.as_ref().map(string));
        match &definition.body {
            Body::Record { fields, .. } => {
                let fields = fields.iter().map(|(name, field)| self.field(name, field, namespace, depth));
                add("fields", Some(Json::Array(fields.collect::<Option<_>>()?)));
            }
            Body::Enum { symbols, default } => {
                add("symbols", Some(Json::Array(symbols.iter().map(string).collect())));
                add("default", default.as_ref().map(string));
            }
            Body::Fixed { size } => add("size", Some(Json::Integer(size.to_string()))),
        }
        self.add_properties(&mut object, &definition.properties);
        self.add_aliases(&mut object, definition.aliases.iter().collect(), |alias| {
            relative(alias, namespace)
        });
        Some(Json::Object(object))
    }

    fn field(&mut self, name: &str, field: &'a Field, namespace: &str, depth: usize) -> Option<Json> {
        let mut object = Object::new();
        let mut add =
            |key: &str, value: Option<Json>| object.extend(value.map(|value| (key.to_owned(), value)));
        add("name", Some(string(name)));
        add("type", Some(self.ty(&field.ty, namespace, depth + 1)?));
        add("doc", field.doc.as_ref().map(string));
        add("default", field.default.as_ref().map(|default| self.default(default, &field.ty)));
        add("order", field.order.as_ref().map(string));
        self.add_aliases(&mut object, field.aliases.iter().collect(), string);
        self.add_properties(&mut object, &field.properties);
        Some(Json::Object(object))
    }

    fn default(&self, default: &Json, ty: &Type) -> Json {
        if self.form != Form::Normalized {
            return default.clone();
        }
        match (ty, default) {
            (Type::Primitive(Primitive::Float | Primitive::Double, _), _) => {
                let float = default.as_integer().filter(|value: &f64| value.is_finite());
                float.map_or_else(|| default.clone(), |value| Json::Float(format!("{value:?}")))
            }
            (Type::Array(items, _), Json::Array(elements)) => {
                Json::Array(elements.iter().map(|element| self.default(element, items)).collect())
            }
            _ => default.clone(),
        }
    }

    fn add_aliases<T: Ord>(&self, object: &mut Object, mut aliases: Vec<T>, print: impl Fn(T) -> Json) {
        if self.form == Form::Normalized {
            aliases.dyn_sort();
        }
        if !aliases.is_empty() {
            object.insert("aliases".to_owned(), Json::Array(aliases.into_iter().map(print).collect()));
        }
    }

    fn add_properties(&self, object: &mut Object, properties: &Object) {
        let mut properties = properties.clone();
        if self.form == Form::Normalized {
            properties.sort_keys();
        }
        object.extend(properties);
    }
}

fn relative(name: &Name, namespace: &str) -> Json {
    match *name.namespace == *namespace {
        true => string(&name.simple),
        false => Json::String(format!("{}.{}", name.namespace, name.simple)),
    }
}

fn string(text: impl ToString) -> Json {
    Json::String(text.to_string())
}
