//! The syntax tree of a `.proto` file, without comments.

use std::fmt;
use std::ops::RangeInclusive;

pub(super) use prost_reflect::prost_types::UninterpretedOption as ProtoOption;
pub(super) use prost_reflect::prost_types::field_descriptor_proto::{Label, Type as Scalar};

/// The value of `max` in a range of field numbers.
pub(super) const MAX_FIELD_NUMBER: i32 = (1 << 29) - 1;

#[derive(Clone)]
pub(super) struct File {
    /// `proto2` or `proto3`, or `None` if the file has no `syntax` statement.
    pub(super) syntax: Option<&'static str>,
    pub(super) package: String,
    pub(super) imports: Vec<Import>,
    pub(super) options: Vec<ProtoOption>,
    pub(super) scope: Scope,
    pub(super) services: Vec<Service>,
}

impl File {
    pub(super) fn is_proto3(&self) -> bool {
        self.syntax == Some("proto3")
    }
}

#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Import {
    pub(super) path: String,
    /// `public` or `weak`.
    pub(super) modifier: Option<&'static str>,
}

/// The declarations that both a file and a message can have.
#[derive(Clone, Default)]
pub(super) struct Scope {
    pub(super) messages: Vec<Message>,
    pub(super) enums: Vec<Enum>,
    pub(super) extends: Vec<Extend>,
}

impl Scope {
    pub(super) fn extensions(&self) -> impl Iterator<Item = &Field> {
        self.extends.iter().flat_map(|extend| &extend.fields)
    }

    /// Returns the messages and groups at all levels.
    pub(super) fn all_messages(&self) -> Vec<&Message> {
        let mut all: Vec<_> =
            self.messages.iter().chain(self.extensions().filter_map(Field::group)).collect();
        let mut next = 0;
        while let Some(&message) = all.get(next) {
            all.extend(&message.scope.messages);
            all.extend(message.all_fields().chain(message.scope.extensions()).filter_map(Field::group));
            next += 1;
        }
        all
    }

    /// Returns the full name of each type at all levels, and whether it is an enum.
    pub(super) fn all_types(&self) -> Vec<(&str, bool)> {
        let messages = self.all_messages();
        let enums = self.enums.iter().chain(messages.iter().flat_map(|message| &message.scope.enums));
        let enums = enums.map(|enumeration| (enumeration.full_name.as_str(), true));
        messages.iter().map(|message| (message.full_name.as_str(), false)).chain(enums).collect()
    }

    /// Returns the full names of the types that fields and extensions at all levels use.
    pub(super) fn used_types(&self) -> Vec<&str> {
        let messages = self.all_messages();
        let extends = self.extends.iter().chain(messages.iter().flat_map(|message| &message.scope.extends));
        let fields = messages.iter().flat_map(|message| message.all_fields());
        let fields = fields.chain(extends.clone().flat_map(|extend| &extend.fields));
        let names = fields.filter_map(Field::type_name).chain(extends.map(|extend| &extend.extendee));
        names.map(|name| name.full.as_str()).collect()
    }
}

#[derive(Clone, Default)]
pub(super) struct Message {
    pub(super) name: String,
    pub(super) full_name: String,
    pub(super) reserved: Reserved,
    pub(super) options: Vec<ProtoOption>,
    /// The fields that are not in a oneof.
    pub(super) fields: Vec<Field>,
    pub(super) oneofs: Vec<Oneof>,
    pub(super) extension_ranges: Vec<(RangeInclusive<i32>, Vec<ProtoOption>)>,
    pub(super) scope: Scope,
}

impl Message {
    /// Returns the fields of the oneofs, and then the others.
    pub(super) fn all_fields(&self) -> impl Iterator<Item = &Field> {
        self.oneofs.iter().flat_map(|oneof| &oneof.fields).chain(&self.fields)
    }
}

/// The items of each `reserved` statement.
#[derive(Clone, Default)]
pub(super) struct Reserved {
    pub(super) ranges: Vec<Vec<RangeInclusive<i32>>>,
    pub(super) names: Vec<Vec<String>>,
}

#[derive(Clone)]
pub(super) struct Oneof {
    pub(super) name: String,
    pub(super) options: Vec<ProtoOption>,
    pub(super) fields: Vec<Field>,
}

#[derive(Clone)]
pub(super) struct Field {
    /// The label, if the source has one.
    pub(super) label: Option<Label>,
    pub(super) ty: FieldType,
    pub(super) name: String,
    pub(super) number: i32,
    pub(super) options: Vec<ProtoOption>,
    /// The default in the notation of `FieldDescriptorProto.default_value`.
    pub(super) default: Option<String>,
    pub(super) json_name: Option<String>,
}

impl Field {
    pub(super) fn group(&self) -> Option<&Message> {
        if let FieldType::Group(group) = &self.ty { Some(group) } else { None }
    }

    /// Returns the message or enum type of the field, or of its values if it is a map.
    pub(super) fn type_name(&self) -> Option<&TypeName> {
        match &self.ty {
            FieldType::Value(ValueType::Named(name)) | FieldType::Map(_, ValueType::Named(name)) => {
                Some(name)
            }
            _ => None,
        }
    }
}

#[derive(Clone)]
pub(super) enum FieldType {
    Value(ValueType),
    Map(Scalar, ValueType),
    Group(Box<Message>),
}

impl fmt::Display for FieldType {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Value(ty) => ty.fmt(f),
            Self::Map(key, value) => write!(f, "map<{}, {value}>", ValueType::Scalar(*key)),
            Self::Group(group) => write!(f, "group {}", group.name),
        }
    }
}

#[derive(Clone)]
pub(super) enum ValueType {
    Scalar(Scalar),
    Named(TypeName),
}

impl fmt::Display for ValueType {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Scalar(scalar) => f.write_str(&scalar.as_str_name()["TYPE_".len()..].to_ascii_lowercase()),
            Self::Named(name) => f.write_str(&name.written),
        }
    }
}

/// The use of a message or an enum. Linking sets `full` and `is_enum`.
#[derive(Clone, Default)]
pub(super) struct TypeName {
    pub(super) written: String,
    pub(super) full: String,
    pub(super) is_enum: bool,
}

#[derive(Clone)]
pub(super) struct Enum {
    pub(super) name: String,
    pub(super) full_name: String,
    pub(super) reserved: Reserved,
    pub(super) options: Vec<ProtoOption>,
    pub(super) constants: Vec<Constant>,
}

#[derive(Clone)]
pub(super) struct Constant {
    pub(super) name: String,
    pub(super) number: i32,
    pub(super) options: Vec<ProtoOption>,
}

#[derive(Clone)]
pub(super) struct Extend {
    pub(super) extendee: TypeName,
    pub(super) fields: Vec<Field>,
}

#[derive(Clone)]
pub(super) struct Service {
    pub(super) name: String,
    pub(super) options: Vec<ProtoOption>,
    pub(super) methods: Vec<Method>,
}

#[derive(Clone)]
pub(super) struct Method {
    pub(super) name: String,
    /// The request's and the response's type, each with whether it is a stream.
    pub(super) types: [(TypeName, bool); 2],
    pub(super) options: Vec<ProtoOption>,
}

/// Returns the full name of `name`, which is declared in `scope`.
pub(super) fn join(scope: &str, name: &str) -> String {
    if scope.is_empty() { name.to_owned() } else { format!("{scope}.{name}") }
}

/// Returns the full names that `name` can denote in `scope`, from the innermost to the outermost.
pub(super) fn candidates<'a>(scope: &'a str, name: &'a str) -> impl Iterator<Item = String> + 'a {
    let (scope, name) = name.strip_prefix('.').map_or((scope, name), |absolute| ("", absolute));
    let parent = |scope: &&'a str| {
        (!scope.is_empty()).then(|| scope.rsplit_once('.').map_or("", |(parent, _)| parent))
    };
    std::iter::successors(Some(scope), parent).map(move |scope| join(scope, name))
}
