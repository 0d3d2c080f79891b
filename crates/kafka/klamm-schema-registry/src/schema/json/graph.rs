//! A schema as a graph of subschemas, independent of its draft and of how it is split into files.

use std::fmt;
use std::ops::Index;

use klamm_sorted::{SortedMap, SortedSet};
use regex::Regex;
use serde_json::{Number, Value};

/// The index of a subschema in its [`Graph`].
pub(super) type NodeId = usize;

/// The schema `true`, which stands in for absent keywords such as `additionalProperties`.
pub(super) const ANY: NodeId = 0;
pub(super) const ROOT: NodeId = 1;

pub(super) struct Graph {
    pub(super) nodes: Vec<Node>,
    pub(super) locations: Vec<Location>,
}

/// The position of a subschema: `text` is a `$ref`, or a JSON pointer relative to `parent`.
pub(super) struct Location {
    pub(super) parent: Option<NodeId>,
    pub(super) text: String,
}

impl Graph {
    /// Returns the position of a subschema as a URI reference, such as `#/properties/id`.
    pub(super) fn path(&self, node: NodeId) -> String {
        let ancestors = std::iter::successors(Some(node), |&node| self.locations[node].parent);
        let parts: Vec<&str> = ancestors.map(|node| self.locations[node].text.as_str()).collect();
        parts.into_iter().rev().collect()
    }
}

impl Index<NodeId> for Graph {
    type Output = Node;

    fn index(&self, node: NodeId) -> &Node {
        &self.nodes[node]
    }
}

/// A subschema, with the keywords of draft 2020-12.
#[derive(Default)]
pub(super) struct Node {
    /// The schema `false` has an empty set.
    pub(super) types: Option<Types>,
    pub(super) enumeration: Option<Values>,
    pub(super) constant: Option<Values>,
    /// The keywords of [`BOUNDS`].
    pub(super) bounds: SortedMap<&'static str, Number>,
    pub(super) multiple_of: Option<Number>,
    pub(super) pattern: Option<Pattern>,

    pub(super) properties: SortedMap<String, NodeId>,
    pub(super) pattern_properties: Vec<(Pattern, NodeId)>,
    pub(super) additional_properties: Option<NodeId>,
    pub(super) unevaluated_properties: Option<NodeId>,
    pub(super) property_names: Option<NodeId>,
    pub(super) required: SortedSet<String>,
    pub(super) dependent_required: SortedMap<String, SortedSet<String>>,
    pub(super) dependent_schemas: SortedMap<String, NodeId>,

    pub(super) prefix_items: Vec<NodeId>,
    pub(super) items: Option<NodeId>,
    pub(super) unevaluated_items: Option<NodeId>,
    pub(super) contains: Option<NodeId>,
    pub(super) unique_items: bool,

    pub(super) reference: Option<NodeId>,
    pub(super) all_of: Vec<NodeId>,
    pub(super) any_of: Vec<NodeId>,
    pub(super) one_of: Vec<NodeId>,
    pub(super) not: Option<NodeId>,
    /// `if`, `then` and `else`.
    pub(super) conditional: Option<[NodeId; 3]>,

    pub(super) has_default: bool,
    /// Whether the subschema has a keyword for one type of value, such as `properties`.
    pub(super) has_structure: bool,
}

impl Node {
    /// Returns the subschemas that apply to the same value as this one.
    pub(super) fn in_place(&self) -> impl Iterator<Item = NodeId> {
        let lists = [&self.all_of, &self.any_of, &self.one_of].into_iter().flatten();
        let others = self.reference.iter().chain(&self.not).chain(self.conditional.iter().flatten());
        lists.chain(others).chain(self.dependent_schemas.values()).copied()
    }

    /// Returns the subschemas of `patternProperties` that apply to a property.
    pub(super) fn patterns_matching(&self, name: &str) -> impl Iterator<Item = NodeId> {
        let matches = move |pattern: &Pattern| pattern.regex.as_ref().is_some_and(|it| it.is_match(name));
        self.pattern_properties.iter().filter(move |(pattern, _)| matches(pattern)).map(|(_, node)| *node)
    }
}

pub(super) struct Pattern {
    pub(super) source: String,
    /// `None` if the expression cannot be matched.
    pub(super) regex: Option<Regex>,
}

/// The values of `enum` or `const`, by a JSON text that is the same for equal values.
pub(super) type Values = SortedMap<String, Value>;

/// A keyword that sets a lower or an upper bound.
pub(super) struct Bound {
    pub(super) keyword: &'static str,
    pub(super) applies_to: Types,
    pub(super) is_lower: bool,
}

pub(super) const BOUNDS: [Bound; 12] = {
    const fn bound(keyword: &'static str, applies_to: Types, is_lower: bool) -> Bound {
        Bound { keyword, applies_to, is_lower }
    }
    [
        bound("minimum", Types::NUMBER, true),
        bound("maximum", Types::NUMBER, false),
        bound("exclusiveMinimum", Types::NUMBER, true),
        bound("exclusiveMaximum", Types::NUMBER, false),
        bound("minLength", Types::STRING, true),
        bound("maxLength", Types::STRING, false),
        bound("minItems", Types::ARRAY, true),
        bound("maxItems", Types::ARRAY, false),
        bound("minContains", Types::ARRAY, true),
        bound("maxContains", Types::ARRAY, false),
        bound("minProperties", Types::OBJECT, true),
        bound("maxProperties", Types::OBJECT, false),
    ]
};

/// A set of JSON types, in which `number` includes `integer`.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Types(u8);

impl Types {
    pub(super) const NONE: Self = Self(0);
    const NULL: Self = Self(1);
    const BOOLEAN: Self = Self(2);
    pub(super) const OBJECT: Self = Self(4);
    pub(super) const ARRAY: Self = Self(8);
    pub(super) const STRING: Self = Self(16);
    const INTEGER: Self = Self(32);
    pub(super) const NUMBER: Self = Self(32 | 64);
    pub(super) const ALL: Self = Self(127);

    const NAMES: [(&'static str, Self); 7] = [
        ("object", Self::OBJECT),
        ("array", Self::ARRAY),
        ("string", Self::STRING),
        ("number", Self::NUMBER),
        ("integer", Self::INTEGER),
        ("boolean", Self::BOOLEAN),
        ("null", Self::NULL),
    ];

    pub(super) fn named(name: &str) -> Option<Self> {
        Self::NAMES.into_iter().find(|(it, _)| *it == name).map(|(_, types)| types)
    }

    /// Returns the type of a value, which is `number` for an integer too.
    pub(super) fn of(value: &Value) -> Self {
        match value {
            Value::Null => Self::NULL,
            Value::Bool(_) => Self::BOOLEAN,
            Value::Number(_) => Self::NUMBER,
            Value::String(_) => Self::STRING,
            Value::Array(_) => Self::ARRAY,
            Value::Object(_) => Self::OBJECT,
        }
    }

    pub(super) fn union(self, other: Self) -> Self {
        Self(self.0 | other.0)
    }

    pub(super) fn intersection(self, other: Self) -> Self {
        Self(self.0 & other.0)
    }

    pub(super) fn contains(self, other: Self) -> bool {
        self.intersection(other) == other
    }

    pub(super) fn overlaps(self, other: Self) -> bool {
        self.intersection(other) != Self::NONE
    }

    /// Returns the members of the set, with their names.
    pub(super) fn split(self) -> impl Iterator<Item = (&'static str, Self)> {
        let is_implied = move |types: Self| types == Self::INTEGER && self.contains(Self::NUMBER);
        Self::NAMES.into_iter().filter(move |&(_, types)| self.contains(types) && !is_implied(types))
    }
}

impl fmt::Display for Types {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match *self {
            Self::ALL => f.write_str("any type"),
            Self::NONE => f.write_str("no value"),
            _ => f.write_str(&self.split().map(|(name, _)| name).collect::<Vec<_>>().join(" or ")),
        }
    }
}
