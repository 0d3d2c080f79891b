//! Builds the syntax tree from a `FileDescriptorProto` whose options are all uninterpreted.

use klamm_sorted::{DynSort as _, SortedMap};
use prost_reflect::prost_types::source_code_info::Location;
use prost_reflect::prost_types::{
    DescriptorProto, EnumDescriptorProto, FieldDescriptorProto, FileDescriptorProto, ServiceDescriptorProto,
};

use super::file::{
    Constant, Enum, Extend, Field, FieldType, File, Import, Label, Message, Method, Oneof, ProtoOption,
    Reserved, Scalar, Scope, Service, TypeName, ValueType, join,
};
use super::source::check_name;
use crate::schema::data::{is_identifier, quote};
use crate::schema::limits::MAX_PROTOBUF_DEPTH;

/// Returns the options of a descriptor. Each kind of descriptor has its own type for them.
macro_rules! options {
    ($proto:expr) => {
        check_options($proto.options.as_ref().map_or(&[][..], |options| &options.uninterpreted_option))
    };
}

/// Converts the output of `protox`.
pub(super) fn from_source(proto: &FileDescriptorProto) -> Result<File, String> {
    let locations = proto.source_code_info.as_ref().map_or(&[][..], |info| &info.location);
    let converter = Converter { locations, is_proto3: proto.syntax() == "proto3", is_source: true };
    let mut file = converter.file(proto)?;
    // 12 is the number of `FileDescriptorProto.syntax`.
    file.syntax = file.syntax.filter(|_| !converter.locations_of(&[12]).is_empty());
    Ok(file)
}

/// Converts a descriptor that a client sent.
pub(super) fn from_descriptor(proto: &FileDescriptorProto) -> Result<File, String> {
    if *proto == FileDescriptorProto::default() {
        return Err("it is empty".to_owned());
    }
    Converter { locations: &[], is_proto3: proto.syntax() == "proto3", is_source: false }.file(proto)
}

struct Converter<'a> {
    /// The source locations, sorted by their paths, which consist of field numbers and indexes.
    locations: &'a [Location],
    is_proto3: bool,
    is_source: bool,
}

/// The nested messages of a scope by name, each with its path. Maps and groups remove theirs.
type Nested<'a> = SortedMap<&'a str, (Vec<i32>, &'a DescriptorProto)>;

impl Converter<'_> {
    fn file(&self, proto: &FileDescriptorProto) -> Result<File, String> {
        let syntax = match proto.syntax() {
            "" | "proto2" => "proto2",
            "proto3" => "proto3",
            other => {
                return Err(format!("the syntax {} is not supported; use proto2 or proto3", quote(other)));
            }
        };
        let package = proto.package();
        if !package.is_empty() {
            type_name(package)?;
        }
        let mut imports: Vec<_> =
            proto.dependency.iter().map(|path| Import { path: path.clone(), modifier: None }).collect();
        for (indexes, modifier) in [(&proto.public_dependency, "public"), (&proto.weak_dependency, "weak")] {
            for &index in indexes {
                let import = usize::try_from(index).ok().and_then(|index| imports.get_mut(index));
                import.ok_or_else(|| format!("the {modifier} import {index} does not exist"))?.modifier =
                    Some(modifier);
            }
        }
        let nested = nested(&proto.message_type, &[4])?;
        Ok(File {
            syntax: Some(syntax),
            package: package.to_owned(),
            imports,
            options: options!(proto)?,
            scope: self.scope(package, nested, &proto.enum_type, &[5], &proto.extension)?,
            services: proto.service.iter().map(service).collect::<Result<_, _>>()?,
        })
    }

    fn scope(
        &self,
        scope: &str,
        mut nested: Nested<'_>,
        enums: &[EnumDescriptorProto],
        enums_path: &[i32],
        extensions: &[FieldDescriptorProto],
    ) -> Result<Scope, String> {
        let mut extends = Vec::new();
        for fields in extensions.chunk_by(|a, b| a.extendee == b.extendee) {
            extends.push(Extend {
                extendee: type_name(fields[0].extendee())?,
                fields: fields
                    .iter()
                    .map(|field| self.field(scope, field, &mut nested))
                    .collect::<Result<_, _>>()?,
            });
        }
        let mut nested: Vec<_> = nested.into_values().collect();
        nested.dyn_sort_by(|(a, _), (b, _)| a.cmp(b));
        let enums = enums
            .iter()
            .zip(0..)
            .map(|(proto, index)| self.enumeration(scope, proto, &child(enums_path, index)));
        Ok(Scope {
            messages: nested
                .iter()
                .map(|(path, proto)| self.message(scope, proto, path))
                .collect::<Result<_, _>>()?,
            enums: enums.collect::<Result<_, _>>()?,
            extends,
        })
    }

    fn message(&self, scope: &str, proto: &DescriptorProto, path: &[i32]) -> Result<Message, String> {
        let full_name = declare(scope, proto.name())?;
        let mut nested = nested(&proto.nested_type, &child(path, 3))?;
        let mut fields = Vec::new();
        let mut oneofs = Vec::new();
        for oneof in &proto.oneof_decl {
            oneofs.push(Oneof {
                name: identifier(oneof.name())?,
                options: options!(oneof)?,
                fields: Vec::new(),
            });
        }
        for field in &proto.field {
            let list = match field.oneof_index.filter(|_| !field.proto3_optional()) {
                None => &mut fields,
                Some(index) => {
                    let oneof = usize::try_from(index).ok().and_then(|index| oneofs.get_mut(index));
                    &mut oneof
                        .ok_or_else(|| format!("{full_name} has no oneof with the index {index}"))?
                        .fields
                }
            };
            list.push(self.field(&full_name, field, &mut nested)?);
        }
        // The oneofs of proto3's optional fields are not part of the source.
        oneofs.retain(|oneof| !oneof.fields.is_empty());
        let ranges = proto.reserved_range.iter().map(|range| range.start()..=range.end().saturating_sub(1));
        let extension_ranges = proto
            .extension_range
            .iter()
            .map(|range| Ok((range.start()..=range.end().saturating_sub(1), options!(range)?)));
        Ok(Message {
            name: proto.name().to_owned(),
            reserved: Reserved {
                ranges: self.statements(&child(path, 9), ranges),
                names: self.statements(&child(path, 10), proto.reserved_name.iter().cloned()),
            },
            options: options!(proto)?,
            fields,
            oneofs,
            extension_ranges: extension_ranges.collect::<Result<_, String>>()?,
            scope: self.scope(&full_name, nested, &proto.enum_type, &child(path, 4), &proto.extension)?,
            full_name,
        })
    }

    fn field(
        &self,
        scope: &str,
        proto: &FieldDescriptorProto,
        nested: &mut Nested<'_>,
    ) -> Result<Field, String> {
        let name = identifier(proto.name())?;
        let simple_name = proto.type_name().rsplit('.').next().unwrap_or_default();
        let ty = match proto.r#type() {
            Scalar::Group => {
                let (path, group) =
                    nested.remove(simple_name).ok_or_else(|| format!("the group {name} has no message"))?;
                FieldType::Group(Box::new(self.message(scope, group, &path)?))
            }
            // In the output of `protox`, only `map<K, V>` has this type before linking.
            Scalar::Message if self.is_source => {
                match nested.remove(simple_name).map(|(_, entry)| &entry.field[..]) {
                    Some([key, value]) => FieldType::Map(key.r#type(), value_type(value)?),
                    _ => return Err(format!("the map {name} has no entry type")),
                }
            }
            _ => FieldType::Value(value_type(proto)?),
        };
        let label = match proto.label() {
            _ if matches!(ty, FieldType::Map(..)) => None,
            _ if proto.proto3_optional() => Some(Label::Optional),
            Label::Optional if self.is_proto3 || proto.oneof_index.is_some() => None,
            label => Some(label),
        };
        if proto.type_name.is_some() && proto.default_value.as_ref().is_some_and(|name| !is_identifier(name))
        {
            return Err(format!("the default of the field {name} must be an enum constant"));
        }
        Ok(Field {
            label,
            ty,
            number: proto.number(),
            options: options!(proto)?,
            default: proto.default_value.clone(),
            json_name: proto
                .json_name
                .clone()
                .filter(|json_name| self.is_source || *json_name != camel_case(&name)),
            name,
        })
    }

    fn enumeration(&self, scope: &str, proto: &EnumDescriptorProto, path: &[i32]) -> Result<Enum, String> {
        let constants = proto.value.iter().map(|value| {
            Ok(Constant {
                name: identifier(value.name())?,
                number: value.number(),
                options: options!(value)?,
            })
        });
        let ranges = proto.reserved_range.iter().map(|range| range.start()..=range.end());
        Ok(Enum {
            name: proto.name().to_owned(),
            full_name: declare(scope, proto.name())?,
            reserved: Reserved {
                ranges: self.statements(&child(path, 4), ranges),
                names: self.statements(&child(path, 5), proto.reserved_name.iter().cloned()),
            },
            options: options!(proto)?,
            constants: constants.collect::<Result<_, String>>()?,
        })
    }

    /// Groups the items of the list at `path` by the statements that declared them.
    fn statements<T>(&self, path: &[i32], items: impl Iterator<Item = T>) -> Vec<Vec<T>> {
        let mut starts: Vec<_> =
            self.locations_of(path).iter().map(|location| location.span.get(..2)).collect();
        starts.dyn_sort();
        let mut statements: SortedMap<usize, Vec<T>> = SortedMap::new();
        for (item, index) in items.zip(0..) {
            let statement = match self.locations_of(&child(path, index)) {
                [location, ..] => starts.partition_point(|start| *start <= location.span.get(..2)),
                [] => statements.len(),
            };
            statements.entry(statement).or_default().push(item);
        }
        statements.into_values().collect()
    }

    fn locations_of(&self, path: &[i32]) -> &[Location] {
        let rest = &self.locations[self.locations.partition_point(|location| *location.path < *path)..];
        &rest[..rest.partition_point(|location| location.path == path)]
    }
}

fn service(proto: &ServiceDescriptorProto) -> Result<Service, String> {
    let methods = proto.method.iter().map(|method| {
        let request = (type_name(method.input_type())?, method.client_streaming());
        let response = (type_name(method.output_type())?, method.server_streaming());
        Ok(Method {
            name: identifier(method.name())?,
            types: [request, response],
            options: options!(method)?,
        })
    });
    Ok(Service {
        name: identifier(proto.name())?,
        options: options!(proto)?,
        methods: methods.collect::<Result<_, String>>()?,
    })
}

fn nested<'a>(messages: &'a [DescriptorProto], path: &[i32]) -> Result<Nested<'a>, String> {
    let mut nested = Nested::new();
    for (message, index) in messages.iter().zip(0..) {
        if nested.insert(message.name(), (child(path, index), message)).is_some() {
            return Err(format!("the message {} is defined twice", quote(message.name())));
        }
    }
    Ok(nested)
}

fn value_type(proto: &FieldDescriptorProto) -> Result<ValueType, String> {
    match (&proto.type_name, proto.r#type.map(Scalar::try_from)) {
        (Some(name), _) => type_name(name).map(ValueType::Named),
        (None, Some(Ok(scalar))) if !matches!(scalar, Scalar::Message | Scalar::Enum | Scalar::Group) => {
            Ok(ValueType::Scalar(scalar))
        }
        _ => Err(format!("the field {} has no type", proto.name())),
    }
}

fn check_options(options: &[ProtoOption]) -> Result<Vec<ProtoOption>, String> {
    if options.iter().any(|option| option.name.len() > MAX_PROTOBUF_DEPTH) {
        return Err(format!("the name of an option has more than {MAX_PROTOBUF_DEPTH} parts"));
    }
    Ok(options.to_vec())
}

fn type_name(name: &str) -> Result<TypeName, String> {
    let relative = name.strip_prefix('.').unwrap_or(name);
    check_name(relative)?;
    match relative.split('.').all(is_identifier) {
        true => Ok(TypeName { written: name.to_owned(), ..TypeName::default() }),
        false => Err(format!("{} is not a valid name", quote(name))),
    }
}

/// Returns the full name of a type that is declared in `scope`.
fn declare(scope: &str, name: &str) -> Result<String, String> {
    let full_name = join(scope, &identifier(name)?);
    check_name(&full_name).map(|()| full_name)
}

fn identifier(name: &str) -> Result<String, String> {
    check_name(name)?;
    is_identifier(name).then(|| name.to_owned()).ok_or_else(|| format!("{} is not a valid name", quote(name)))
}

fn child(path: &[i32], element: i32) -> Vec<i32> {
    [path, &[element]].concat()
}

/// Returns the JSON name that `protoc` gives to a field.
fn camel_case(name: &str) -> String {
    let mut words = name.split('_');
    let mut result = words.next().unwrap_or_default().to_owned();
    for word in words.filter(|word| !word.is_empty()) {
        result.push_str(&word[..1].to_ascii_uppercase());
        result.push_str(&word[1..]);
    }
    result
}
