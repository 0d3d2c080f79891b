//! Builds and validates the types of an Avro schema.

use std::sync::Arc;

use indexmap::{IndexMap, IndexSet};
use klamm_sorted::SortedSet;

use super::types::{Body, Definition, Definitions, Field, Name, Primitive, Type};
use crate::schema::data::quote;
use crate::schema::document::{Json, Object};
use crate::schema::limits::{MAX_NAME_BYTES, MAX_VALUES};

/// Returns the root type and the named types that `json` defines, and adds those to `all`.
pub(super) fn parse(json: &Json, all: &mut Definitions) -> Result<(Type, Definitions), String> {
    let mut parser = Parser {
        referenced: all,
        declared: SortedSet::new(),
        own: Definitions::new(),
        used_early: Vec::new(),
    };
    let root = parser.parse_type(json, &Arc::from(""))?;
    if let Some((_, message)) = parser.used_early.into_iter().find(|(name, _)| !parser.own.contains_key(name))
    {
        return Err(message);
    }
    let own = parser.own;
    all.extend(own.clone());
    check_defaults(&own, all)?;
    Ok((root, own))
}

struct Parser<'a> {
    referenced: &'a Definitions,
    /// The names in `own`, and those of the records that are being parsed.
    declared: SortedSet<Name>,
    own: Definitions,
    /// The names that are used before their definition, each with the error if there is none.
    used_early: Vec<(Name, String)>,
}

impl Parser<'_> {
    fn parse_type(&mut self, json: &Json, namespace: &Arc<str>) -> Result<Type, String> {
        let object = match json {
            Json::String(name) => return self.find(name, namespace, Object::new()),
            Json::Array(branches) => return self.parse_union(branches, namespace),
            Json::Object(object) => object,
            other => return Err(format!("a type must be a name, an object or an array, not {other}")),
        };
        match required_string(object, "type")? {
            "array" => {
                let items = self.parse_type(required(object, "items")?, namespace)?;
                Ok(Type::Array(Box::new(items), properties(object, &[])))
            }
            "map" => {
                let values = self.parse_type(required(object, "values")?, namespace)?;
                Ok(Type::Map(Box::new(values), properties(object, &[])))
            }
            keyword @ ("record" | "error" | "enum" | "fixed") => self.define(keyword, object, namespace),
            name => self.find(name, namespace, properties(object, &[])),
        }
    }

    /// Returns the primitive type or the named type with this name, which may be defined later.
    fn find(&mut self, text: &str, namespace: &Arc<str>, properties: Object) -> Result<Type, String> {
        if let Some(primitive) = Primitive::from_name(text) {
            return Ok(Type::Primitive(primitive, properties));
        }
        let lookup = |name: Name| {
            let referenced = || self.referenced.get_key_value(&name).map(|(name, _)| name);
            self.declared.get(&name).or_else(referenced).cloned()
        };
        let found = lookup(qualify(text, namespace)).or_else(|| lookup(qualify(text, &Arc::from(""))));
        let name = found.unwrap_or_else(|| {
            let name = qualify(text, namespace);
            self.used_early.push((
                name.clone(),
                format!("unknown type {}; define it, or add a reference to it", quote(text)),
            ));
            name
        });
        Ok(Type::Named(name))
    }

    fn parse_union(&mut self, list: &[Json], namespace: &Arc<str>) -> Result<Type, String> {
        let mut branches = IndexMap::new();
        for json in list {
            let branch = self.parse_type(json, namespace)?;
            if matches!(branch, Type::Union(_)) {
                return Err("a union cannot directly contain another union".to_owned());
            }
            if let Some(duplicate) = branches.insert(branch.to_string(), branch) {
                return Err(format!("a union contains {duplicate} twice"));
            }
        }
        Ok(Type::Union(branches))
    }

    fn define(&mut self, keyword: &str, object: &Object, enclosing: &Arc<str>) -> Result<Type, String> {
        let namespace = optional_string(object, "namespace").map_or_else(|| enclosing.clone(), Arc::from);
        let name = qualify(required_string(object, "name")?, &namespace);
        check_name(&name.simple)?;
        if !name.namespace.is_empty() {
            name.namespace.split('.').try_for_each(check_name)?;
        }
        if name.to_string().len() > MAX_NAME_BYTES {
            return Err(format!(
                "the name {} is longer than {MAX_NAME_BYTES} bytes",
                quote(&name.to_string())
            ));
        }
        if Primitive::from_name(&name.simple).is_some() {
            return Err(format!("{} is a primitive type and cannot name a {keyword}", name.simple));
        }
        let is_repeated = !self.declared.insert(name.clone());
        let in_type = |message| format!("{keyword} {name}: {message}");
        let body = match keyword {
            "enum" => parse_enum(object).map_err(in_type)?,
            "fixed" => parse_fixed(object).map_err(in_type)?,
            _ => Body::Record { fields: self.parse_fields(object, &name)?, is_error: keyword == "error" },
        };
        let aliases = strings(object, "aliases").map_err(in_type)?;
        let mut seen = SortedSet::new();
        let aliases = aliases.into_iter().map(|alias| qualify(alias, &name.namespace));
        let definition = Definition {
            name: name.clone(),
            doc: optional_string(object, "doc").map(str::to_owned),
            aliases: aliases.filter(|alias| seen.insert(alias.clone())).collect(),
            properties: properties(object, if keyword == "enum" { &["default"] } else { &[] }),
            body,
        };
        let is_same = |first: &Arc<Definition>| {
            first.body.is_equivalent(&definition.body) && first.properties == definition.properties
        };
        if is_repeated && !self.own.get(&name).is_some_and(is_same) {
            return Err(format!(
                "{name} is defined twice, with differences; use only its name the second time"
            ));
        }
        self.own.entry(name.clone()).or_insert_with(|| Arc::new(definition));
        Ok(Type::Named(name))
    }

    fn parse_fields(&mut self, object: &Object, record: &Name) -> Result<IndexMap<String, Field>, String> {
        let in_record = |message| format!("record {record}: {message}");
        let Some(Json::Array(list)) = object.get("fields") else {
            return Err(in_record("\"fields\" must be an array".to_owned()));
        };
        let mut fields = IndexMap::new();
        for json in list {
            let Json::Object(object) = json else {
                return Err(in_record("each field must be an object".to_owned()));
            };
            let name = required_string(object, "name").map_err(in_record)?;
            check_name(name).map_err(in_record)?;
            let in_field = |message: &str| format!("field {}.{name}: {message}", record.simple);
            let known = self.used_early.len();
            let field = self.parse_field(object, &record.namespace).map_err(|message| in_field(&message))?;
            // The innermost field locates an unknown type.
            for (_, message) in
                self.used_early[known..].iter_mut().filter(|(_, message)| !message.starts_with("field"))
            {
                *message = in_field(message);
            }
            if fields.insert(name.to_owned(), field).is_some() {
                return Err(in_record(format!("the field {name} is defined twice")));
            }
        }
        Ok(fields)
    }

    fn parse_field(&mut self, object: &Object, namespace: &Arc<str>) -> Result<Field, String> {
        let order = match object.get("order").map(|order| order.as_str().map(str::to_ascii_lowercase)) {
            None => None,
            Some(Some(order)) if order == "ascending" => None,
            Some(Some(order)) if order == "descending" || order == "ignore" => Some(order),
            Some(_) => return Err("\"order\" must be ascending, descending or ignore".to_owned()),
        };
        let ty = self.parse_type(required(object, "type")?, namespace)?;
        Ok(Field {
            doc: optional_string(object, "doc").map(str::to_owned),
            default: object.get("default").map(|default| parse_default(default, &ty)),
            ty,
            order,
            aliases: strings(object, "aliases")?.into_iter().map(str::to_owned).collect(),
            properties: without(object, &["name", "type", "doc", "default", "order", "aliases"]),
        })
    }
}

/// Converts a number in a string, which Avro's Java library accepts for a `float` or a `double`.
fn parse_default(default: &Json, ty: &Type) -> Json {
    let is_float = matches!(ty, Type::Primitive(Primitive::Float | Primitive::Double, _));
    match default.as_str().filter(|_| is_float).map(|text| (text, text.trim().parse::<f64>())) {
        Some(("+Infinity", _)) => Json::String("Infinity".to_owned()),
        Some((_, Ok(value))) if value.is_finite() => Json::Float(format!("{value:?}")),
        _ => default.clone(),
    }
}

fn parse_enum(object: &Object) -> Result<Body, String> {
    required(object, "symbols")?;
    let mut symbols = IndexSet::new();
    for symbol in strings(object, "symbols")? {
        check_name(symbol)?;
        if !symbols.insert(symbol.to_owned()) {
            return Err(format!("the symbol {symbol} is listed twice"));
        }
    }
    match optional_string(object, "default") {
        Some(default) if !symbols.contains(default) => {
            Err(format!("the default {} is not one of the symbols", quote(default)))
        }
        default => Ok(Body::Enum { symbols, default: default.map(str::to_owned) }),
    }
}

fn parse_fixed(object: &Object) -> Result<Body, String> {
    let size = required(object, "size")?.as_integer::<i32>().and_then(|size| u32::try_from(size).ok());
    size.map(|size| Body::Fixed { size }).ok_or_else(|| format!("\"size\" must be from 0 to {}", i32::MAX))
}

/// Returns the name that `text` denotes in `namespace`.
fn qualify(text: &str, namespace: &Arc<str>) -> Name {
    match text.rsplit_once('.') {
        Some((namespace, simple)) => Name { namespace: namespace.into(), simple: simple.into() },
        None => Name { namespace: namespace.clone(), simple: text.into() },
    }
}

/// Checks a name or a part of a namespace. As in Avro's Java library, letters need not be ASCII.
fn check_name(name: &str) -> Result<(), String> {
    if name.len() > MAX_NAME_BYTES {
        return Err(format!("the name {} is longer than {MAX_NAME_BYTES} bytes", quote(name)));
    }
    let is_valid = name.starts_with(|first: char| first.is_alphabetic() || first == '_')
        && name.chars().all(|c| c.is_alphanumeric() || c == '_');
    is_valid.then_some(()).ok_or_else(|| {
        format!("invalid name {}; use letters, digits and `_`, and do not start with a digit", quote(name))
    })
}

fn required<'a>(object: &'a Object, key: &str) -> Result<&'a Json, String> {
    object.get(key).ok_or_else(|| format!("{key:?} is missing"))
}

fn required_string<'a>(object: &'a Object, key: &str) -> Result<&'a str, String> {
    required(object, key)?.as_str().ok_or_else(|| format!("{key:?} must be a string"))
}

fn optional_string<'a>(object: &'a Object, key: &str) -> Option<&'a str> {
    object.get(key).and_then(Json::as_str)
}

fn strings<'a>(object: &'a Object, key: &str) -> Result<Vec<&'a str>, String> {
    let strings = match object.get(key) {
        None => Some(Vec::new()),
        Some(Json::Array(list)) => list.iter().map(Json::as_str).collect(),
        Some(_) => None,
    };
    strings.ok_or_else(|| format!("{key:?} must be an array of strings"))
}

/// Returns the custom properties of a type.
fn properties(object: &Object, also_reserved: &[&str]) -> Object {
    let reserved =
        ["type", "name", "namespace", "doc", "aliases", "fields", "symbols", "items", "values", "size"];
    without(object, &[&reserved, also_reserved].concat())
}

fn without(object: &Object, keys: &[&str]) -> Object {
    let kept = object.iter().filter(|(key, _)| !keys.contains(&key.as_str()));
    kept.map(|(key, value)| (key.clone(), value.clone())).collect()
}

fn check_defaults(own: &Definitions, all: &Definitions) -> Result<(), String> {
    let mut steps = 0;
    for definition in own.values() {
        let Body::Record { fields, .. } = &definition.body else { continue };
        for (name, field) in fields {
            let Some(default) = &field.default else { continue };
            if !is_valid_default(&field.ty, default, all, &mut steps) {
                let problem = match steps > MAX_VALUES {
                    true => format!("the schema's defaults take more than {MAX_VALUES} steps to validate"),
                    false => format!("the default does not match the type {}", field.ty),
                };
                return Err(format!("field {}.{name}: {problem}", definition.name.simple));
            }
        }
    }
    Ok(())
}

/// Checks the JSON type of a default. As in Avro's Java library, the content of a string is not
/// checked, and the default of a union can match any branch.
fn is_valid_default(ty: &Type, value: &Json, all: &Definitions, steps: &mut usize) -> bool {
    *steps += 1;
    if *steps > MAX_VALUES {
        return false;
    }
    match (ty, value) {
        (Type::Primitive(primitive, _), _) => match primitive {
            Primitive::Null => *value == Json::Null,
            Primitive::Boolean => matches!(value, Json::Bool(_)),
            Primitive::Int => value.as_integer::<i32>().is_some(),
            Primitive::Long => value.as_integer::<i64>().is_some(),
            Primitive::Float | Primitive::Double => super::encode::float::<f64>(value).is_some(),
            Primitive::Bytes | Primitive::String => value.as_str().is_some(),
        },
        (Type::Array(items, _), Json::Array(elements)) => {
            elements.iter().all(|value| is_valid_default(items, value, all, steps))
        }
        (Type::Map(values, _), Json::Object(entries)) => {
            entries.values().all(|value| is_valid_default(values, value, all, steps))
        }
        (Type::Array(..) | Type::Map(..), _) => false,
        (Type::Union(branches), _) => branches.values().any(|ty| is_valid_default(ty, value, all, steps)),
        (Type::Named(name), _) => match (&all[name].body, value) {
            (Body::Record { fields, .. }, Json::Object(given)) => {
                *steps += fields.len();
                fields.iter().all(|(name, field)| match given.get(name) {
                    Some(value) => is_valid_default(&field.ty, value, all, steps),
                    None => field.default.is_some(),
                })
            }
            (Body::Record { .. }, _) => false,
            (Body::Enum { .. } | Body::Fixed { .. }, _) => value.as_str().is_some(),
        },
    }
}
