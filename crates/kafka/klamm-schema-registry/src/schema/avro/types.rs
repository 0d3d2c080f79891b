//! The types of a parsed Avro schema. Named types are used by name, so recursion needs no cycles.

use std::fmt;
use std::sync::Arc;

use indexmap::{IndexMap, IndexSet};
use klamm_sorted::SortedMap;

use crate::schema::document::{Json, Object};

/// Named types by their full names. Every name that a [`Type`] uses is present.
pub(super) type Definitions = SortedMap<Name, Arc<Definition>>;

#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Name {
    /// Empty for the null namespace.
    pub(super) namespace: Arc<str>,
    pub(super) simple: Arc<str>,
}

impl fmt::Display for Name {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let dot = if self.namespace.is_empty() { "" } else { "." };
        write!(f, "{}{dot}{}", self.namespace, self.simple)
    }
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Primitive {
    Null,
    Boolean,
    Int,
    Long,
    Float,
    Double,
    Bytes,
    String,
}

impl Primitive {
    pub(super) fn from_name(name: &str) -> Option<Self> {
        use Primitive::{Boolean, Bytes, Double, Float, Int, Long, Null, String};
        [Null, Boolean, Int, Long, Float, Double, Bytes, String].into_iter().find(|kind| kind.name() == name)
    }

    pub(super) fn name(self) -> &'static str {
        match self {
            Self::Null => "null",
            Self::Boolean => "boolean",
            Self::Int => "int",
            Self::Long => "long",
            Self::Float => "float",
            Self::Double => "double",
            Self::Bytes => "bytes",
            Self::String => "string",
        }
    }
}

/// A type. An [`Object`] has the custom properties, which include the logical type.
#[derive(Debug, PartialEq)]
pub(super) enum Type {
    Primitive(Primitive, Object),
    Array(Box<Self>, Object),
    Map(Box<Self>, Object),
    /// The branches, by the names that identify them in Avro's JSON encoding.
    Union(IndexMap<String, Self>),
    Named(Name),
}

impl Type {
    pub(super) fn is_null(&self) -> bool {
        matches!(self, Self::Primitive(Primitive::Null, _))
    }
}

/// Formats the type's name.
impl fmt::Display for Type {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Primitive(primitive, _) => f.write_str(primitive.name()),
            Self::Array(..) => f.write_str("array"),
            Self::Map(..) => f.write_str("map"),
            Self::Union(_) => f.write_str("union"),
            Self::Named(name) => name.fmt(f),
        }
    }
}

/// Returns whether a union has only one branch other than `null`.
pub(super) fn is_optional(branches: &IndexMap<String, Type>) -> bool {
    branches.len() - usize::from(branches.contains_key("null")) <= 1
}

/// A record, an enum or a fixed.
#[derive(Debug)]
pub(super) struct Definition {
    pub(super) name: Name,
    pub(super) doc: Option<String>,
    pub(super) aliases: Vec<Name>,
    pub(super) properties: Object,
    pub(super) body: Body,
}

#[derive(Debug)]
pub(super) enum Body {
    Record { fields: IndexMap<String, Field>, is_error: bool },
    Enum { symbols: IndexSet<String>, default: Option<String> },
    Fixed { size: u32 },
}

impl Body {
    /// Returns whether two definitions describe the same data, as Java's `Schema.equals` does.
    pub(super) fn is_equivalent(&self, other: &Self) -> bool {
        match (self, other) {
            (Self::Record { fields, .. }, Self::Record { fields: others, .. }) => {
                fields.keys().eq(others.keys())
                    && fields.values().zip(others.values()).all(|(a, b)| {
                        (&a.ty, &a.default, &a.order, &a.properties)
                            == (&b.ty, &b.default, &b.order, &b.properties)
                    })
            }
            (Self::Enum { symbols, .. }, Self::Enum { symbols: others, .. }) => symbols.iter().eq(others),
            (Self::Fixed { size }, Self::Fixed { size: other }) => size == other,
            _ => false,
        }
    }

    pub(super) fn keyword(&self) -> &'static str {
        match self {
            Self::Record { is_error: false, .. } => "record",
            Self::Record { is_error: true, .. } => "error",
            Self::Enum { .. } => "enum",
            Self::Fixed { .. } => "fixed",
        }
    }
}

#[derive(Debug)]
pub(super) struct Field {
    pub(super) ty: Type,
    pub(super) doc: Option<String>,
    pub(super) default: Option<Json>,
    /// The sort order, unless it is `ascending`.
    pub(super) order: Option<String>,
    pub(super) aliases: IndexSet<String>,
    pub(super) properties: Object,
}
