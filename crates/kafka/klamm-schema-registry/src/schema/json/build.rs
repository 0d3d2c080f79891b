//! Builds the [`Graph`] of a document, and checks the type of each keyword's value.
//!
//! Only the subschemas that the root uses are read. A work list replaces recursion, because a chain
//! of references can be much longer than a document is deep.

use std::ptr;

use boon::Draft;
use klamm_sorted::{SortedMap, SortedSet};
use serde_json::{Map, Number, Value};

use super::abbreviate;
use super::graph::{ANY, BOUNDS, Graph, Location, Node, NodeId, Pattern, Types, Values};
use super::limits::MAX_SUBSCHEMAS;
use super::pattern::Patterns;
use super::resolve::{Document, Resolver, Target};
use crate::schema::InvalidSchema;

type Result<T> = std::result::Result<T, InvalidSchema>;

pub(super) fn graph(document: &Document) -> Result<Graph> {
    let root = Target { document, value: &document.value };
    let location = || Location { parent: None, text: "#".to_owned() };
    let mut builder = Builder {
        graph: Graph { nodes: vec![Node::default()], locations: vec![location()] },
        targets: vec![root],
        ids: SortedMap::new(),
        names: SortedMap::new(),
        resolver: Resolver::default(),
        patterns: Patterns::default(),
    };
    builder.add(root, location())?;
    while let Some(&target) = builder.targets.get(builder.graph.nodes.len()) {
        let id = builder.graph.nodes.len();
        let node = builder.node(id, target)?;
        builder.graph.nodes.push(node);
    }
    check_cycles(&builder.graph)?;
    Ok(builder.graph)
}

struct Builder<'a> {
    graph: Graph,
    /// The source of each node, including those that are not built yet.
    targets: Vec<Target<'a>>,
    ids: SortedMap<*const Value, NodeId>,
    /// The name under which each referenced document was first used.
    names: SortedMap<*const Document, String>,
    resolver: Resolver<'a>,
    patterns: Patterns,
}

impl<'a> Builder<'a> {
    fn add(&mut self, target: Target<'a>, location: Location) -> Result<NodeId> {
        let next = self.targets.len();
        let id = *self.ids.entry(ptr::from_ref(target.value)).or_insert(next);
        if id > MAX_SUBSCHEMAS {
            return Err(InvalidSchema::new(format!(
                "the schema and its references have more than {MAX_SUBSCHEMAS} subschemas; move repeated \
                 ones to definitions"
            )));
        }
        if id == next {
            self.targets.push(target);
            self.graph.locations.push(location);
        }
        Ok(id)
    }

    fn node(&mut self, id: NodeId, target: Target<'a>) -> Result<Node> {
        match target.value {
            Value::Bool(true) => Ok(Node::default()),
            Value::Bool(false) => Ok(Node { types: Some(Types::NONE), ..Node::default() }),
            Value::Object(keywords) => {
                Subschema { builder: self, id, target, keywords, draft: target.document.draft() }.node()
            }
            other => Err(InvalidSchema::new(format!(
                "the schema at {} is {}; it must be an object or a boolean",
                self.graph.path(id),
                abbreviate(&other.to_string())
            ))),
        }
    }
}

/// The keywords of one subschema.
struct Subschema<'a, 'b> {
    builder: &'b mut Builder<'a>,
    id: NodeId,
    target: Target<'a>,
    keywords: &'a Map<String, Value>,
    draft: Draft,
}

impl<'a> Subschema<'a, '_> {
    fn node(mut self) -> Result<Node> {
        let mut node = Node { has_default: self.get("default").is_some(), ..Node::default() };
        node.reference = self.reference("$ref")?;
        if node.reference.is_some() && self.draft <= Draft::V7 {
            return Ok(node);
        }
        self.scalars(&mut node)?;
        self.object(&mut node)?;
        self.array(&mut node)?;
        self.combinators(&mut node)?;
        node.has_structure = self.keywords.keys().any(|it| is_structural(it) && self.get(it).is_some());
        Ok(node)
    }

    fn scalars(&mut self, node: &mut Node) -> Result<()> {
        let expected = "one or more of object, array, string, number, integer, boolean and null";
        node.types = self.read("type", expected, |value| match value {
            Value::Array(names) if !names.is_empty() => {
                names.iter().try_fold(Types::NONE, |all, name| Some(all.union(Types::named(name.as_str()?)?)))
            }
            name => Types::named(name.as_str()?),
        })?;
        node.enumeration = self.read("enum", "an array", Value::as_array)?.map(values);
        node.constant = self.get("const").map(|value| values([value]));
        node.multiple_of = self.read("multipleOf", "a positive number", |value| {
            value.as_number().filter(|_| value.as_f64() > Some(0.0)).cloned()
        })?;
        if let Some(source) = self.read("pattern", "a string", Value::as_str)? {
            node.pattern = Some(self.pattern(source)?);
        }
        for bound in &BOUNDS {
            let number = match (bound.keyword, self.get(bound.keyword)) {
                // In draft 4, these are flags for `minimum` and `maximum`.
                ("exclusiveMinimum" | "exclusiveMaximum", Some(&Value::Bool(is_exclusive))) => {
                    let inclusive = if bound.is_lower { "minimum" } else { "maximum" };
                    node.bounds.get(inclusive).filter(|_| is_exclusive)
                }
                _ if bound.applies_to == Types::NUMBER => {
                    self.read(bound.keyword, "a number", Value::as_number)?
                }
                _ => self.read(bound.keyword, "a non-negative integer", as_count)?,
            };
            node.bounds.extend(number.cloned().map(|number| (bound.keyword, number)));
        }
        Ok(())
    }

    fn object(&mut self, node: &mut Node) -> Result<()> {
        node.properties = self.children_by_name("properties")?;
        for (source, child) in self.children_by_name("patternProperties")? {
            node.pattern_properties.push((self.pattern(&source)?, child));
        }
        node.additional_properties = self.child("additionalProperties")?;
        node.unevaluated_properties = self.child("unevaluatedProperties")?;
        node.property_names = self.child("propertyNames")?;
        node.required = self.read("required", "an array of strings", as_names)?.unwrap_or_default();
        node.dependent_schemas = self.children_by_name("dependentSchemas")?;
        for keyword in ["dependencies", "dependentRequired"] {
            for (name, value) in self.read(keyword, "an object", Value::as_object)?.into_iter().flatten() {
                if let Some(names) = as_names(value) {
                    node.dependent_required.entry(name.clone()).or_default().extend(names);
                } else if keyword == "dependencies" {
                    let child = self.add(value, format!("/{keyword}/{}", escape(name)))?;
                    node.dependent_schemas.insert(name.clone(), child);
                } else {
                    return Err(self.invalid(keyword, value, "an array of strings for each property"));
                }
            }
        }
        Ok(())
    }

    fn array(&mut self, node: &mut Node) -> Result<()> {
        let (prefix, rest) = match self.get("items") {
            Some(Value::Array(_)) if self.draft < Draft::V2020_12 => ("items", "additionalItems"),
            _ => ("prefixItems", "items"),
        };
        node.prefix_items = self.children(prefix)?;
        node.items = self.child(rest)?;
        node.unevaluated_items = self.child("unevaluatedItems")?;
        node.contains = self.child("contains")?;
        node.unique_items = self.read("uniqueItems", "a boolean", Value::as_bool)?.unwrap_or(false);
        Ok(())
    }

    fn combinators(&mut self, node: &mut Node) -> Result<()> {
        node.all_of = self.children("allOf")?;
        node.any_of = self.children("anyOf")?;
        node.one_of = self.children("oneOf")?;
        node.not = self.child("not")?;
        // The dynamic scope is not tracked, so these two behave like `$ref`.
        node.all_of.extend(self.reference("$recursiveRef")?);
        node.all_of.extend(self.reference("$dynamicRef")?);
        if let Some(condition) = self.child("if")? {
            let (then, otherwise) = (self.child("then")?, self.child("else")?);
            node.conditional = Some([condition, then.unwrap_or(ANY), otherwise.unwrap_or(ANY)]);
        }
        Ok(())
    }

    /// Returns a keyword's value, unless the keyword is newer than the document's draft.
    fn get(&self, keyword: &str) -> Option<&'a Value> {
        self.keywords.get(keyword).filter(|_| self.draft >= first_draft(keyword))
    }

    fn read<T>(
        &self,
        keyword: &str,
        expected: &str,
        convert: impl Fn(&'a Value) -> Option<T>,
    ) -> Result<Option<T>> {
        let convert = |value| convert(value).ok_or_else(|| self.invalid(keyword, value, expected));
        self.get(keyword).map(convert).transpose()
    }

    fn invalid(&self, keyword: &str, value: &Value, expected: &str) -> InvalidSchema {
        let (path, value) = (self.builder.graph.path(self.id), abbreviate(&value.to_string()));
        InvalidSchema::new(format!("{keyword:?} at {path} is {value}; it must be {expected}"))
    }

    fn pattern(&mut self, source: &str) -> Result<Pattern> {
        Ok(Pattern { source: source.to_owned(), regex: self.builder.patterns.compile(source)? })
    }

    fn add(&mut self, value: &'a Value, pointer: String) -> Result<NodeId> {
        self.builder.add(Target { value, ..self.target }, Location { parent: Some(self.id), text: pointer })
    }

    fn child(&mut self, keyword: &str) -> Result<Option<NodeId>> {
        self.get(keyword).map(|value| self.add(value, format!("/{keyword}"))).transpose()
    }

    fn children(&mut self, keyword: &str) -> Result<Vec<NodeId>> {
        let values = self.read(keyword, "an array of schemas", Value::as_array)?.into_iter().flatten();
        values.enumerate().map(|(index, value)| self.add(value, format!("/{keyword}/{index}"))).collect()
    }

    fn children_by_name(&mut self, keyword: &str) -> Result<SortedMap<String, NodeId>> {
        let members = self.read(keyword, "an object of schemas", Value::as_object)?.into_iter().flatten();
        members
            .map(|(name, value)| Ok((name.clone(), self.add(value, format!("/{keyword}/{}", escape(name)))?)))
            .collect()
    }

    fn reference(&mut self, keyword: &str) -> Result<Option<NodeId>> {
        let Some(reference) = self.read(keyword, "a string", Value::as_str)? else { return Ok(None) };
        let builder = &mut *self.builder;
        let target = builder.resolver.resolve(self.target, reference).map_err(|reason| {
            let (reference, path) = (abbreviate(reference), builder.graph.path(self.id));
            InvalidSchema::new(format!("cannot resolve the {keyword} {reference:?} at {path}: {reason}"))
        })?;
        let Some(target) = target else { return Ok(Some(ANY)) };
        let (uri, fragment) = reference.split_once('#').unwrap_or((reference, ""));
        let name = match builder.targets.first() {
            Some(root) if ptr::eq(root.document, target.document) => uri,
            _ => builder.names.entry(ptr::from_ref(target.document)).or_insert_with(|| abbreviate(uri)),
        };
        let text = abbreviate(&format!("{name}#{fragment}"));
        builder.add(target, Location { parent: None, text }).map(Some)
    }
}

fn first_draft(keyword: &str) -> Draft {
    match keyword {
        "const" | "contains" | "propertyNames" => Draft::V6,
        "if" => Draft::V7,
        "$recursiveRef" | "dependentRequired" | "dependentSchemas" | "minContains" | "maxContains" => {
            Draft::V2019_09
        }
        "unevaluatedItems" | "unevaluatedProperties" => Draft::V2019_09,
        "$dynamicRef" | "prefixItems" => Draft::V2020_12,
        _ => Draft::V4,
    }
}

/// Returns whether a keyword constrains one type of value, and is compared for compatibility.
fn is_structural(keyword: &str) -> bool {
    match keyword {
        "properties" | "patternProperties" | "additionalProperties" | "required" => true,
        "dependencies" | "dependentRequired" | "dependentSchemas" => true,
        "items" | "prefixItems" | "uniqueItems" | "pattern" | "multipleOf" => true,
        _ => BOUNDS.iter().any(|bound| bound.keyword == keyword),
    }
}

fn as_count(value: &Value) -> Option<&Number> {
    value.as_number().filter(|count| count.as_f64().is_some_and(|it| it >= 0.0 && it.fract() == 0.0))
}

fn as_names(value: &Value) -> Option<SortedSet<String>> {
    value.as_array()?.iter().map(|name| name.as_str().map(str::to_owned)).collect()
}

fn values<'v>(values: impl IntoIterator<Item = &'v Value>) -> Values {
    values.into_iter().map(|value| (canonical(value).to_string(), value.clone())).collect()
}

/// Replaces numbers such as `1.0` with the integers that they equal.
fn canonical(value: &Value) -> Value {
    match value {
        Value::Number(number) if number.is_f64() => match number.as_f64() {
            Some(float) if float as i64 as f64 == float => Value::from(float as i64),
            _ => value.clone(),
        },
        Value::Array(items) => items.iter().map(canonical).collect(),
        Value::Object(members) => {
            members.iter().map(|(key, value)| (key.clone(), canonical(value))).collect()
        }
        _ => value.clone(),
    }
}

/// Escapes a property name for a JSON pointer.
fn escape(name: &str) -> String {
    abbreviate(name).replace('~', "~0").replace('/', "~1")
}

/// Rejects a subschema that applies itself to the same value, which no validator can evaluate.
fn check_cycles(graph: &Graph) -> Result<()> {
    #[derive(Clone, Copy, PartialEq)]
    enum State {
        Unvisited,
        OnPath,
        Done,
    }
    let mut states = vec![State::Unvisited; graph.nodes.len()];
    for start in 0..graph.nodes.len() {
        let mut path = vec![(start, graph[start].in_place())];
        while let Some((node, children)) = path.last_mut() {
            states[*node] = State::OnPath;
            match children.find(|&child| states[child] != State::Done) {
                Some(child) if states[child] == State::OnPath => {
                    return Err(InvalidSchema::new(format!(
                        "the $ref cycle through {} never ends; a recursive $ref must be inside a property \
                         or an item",
                        graph.path(child)
                    )));
                }
                Some(child) => path.push((child, graph[child].in_place())),
                None => {
                    states[*node] = State::Done;
                    path.pop();
                }
            }
        }
    }
    Ok(())
}
