//! Encodes a file as a `FileDescriptorProto`. The field numbers are those of `descriptor.proto`.
//!
//! The generated descriptor types cannot hold custom options, so the bytes are written directly.

use klamm_sorted::{DynSort as _, SortedSet};
use prost_reflect::DescriptorPool;

use super::file::{
    Enum, Field, FieldType, File, Label, Message, ProtoOption, Scalar, Scope, Service, ValueType,
};
use super::options;
use super::pool::Maps;
use crate::schema::data::write_varint;

/// Returns the descriptor that the registry serves: type names and labels are as in the source.
/// `custom` returns the pool that defines the custom options.
pub(super) fn as_written(file: &File, custom: &dyn Fn() -> Option<DescriptorPool>) -> Vec<u8> {
    let writer = Writer { is_proto3: file.is_proto3(), purpose: Purpose::Client(custom) };
    let mut out = writer.file(file, "default", file.imports.iter().map(|import| import.path.as_str()));
    for service in &file.services {
        out.bytes(6, writer.service(service, &file.package));
    }
    writer.extensions(&mut out, 7, &file.scope, &file.package);
    writer.options(&mut out, 8, "File", &file.options, &file.package);
    for (number, modifier) in [(10, "public"), (11, "weak")] {
        let imports = file.imports.iter().zip(0..).filter(|(import, _)| import.modifier == Some(modifier));
        imports.for_each(|(_, index)| out.int(number, index));
    }
    file.syntax.inspect(|syntax| out.bytes(12, syntax));
    out.0
}

/// Appends a normalized file to a `FileDescriptorSet`, with only what affects its data.
pub(super) fn add_to_set(set: &mut Vec<u8>, file: &File, name: &str, imports: SortedSet<&str>, maps: Maps) {
    let writer = Writer { is_proto3: file.is_proto3(), purpose: Purpose::Data(maps) };
    let mut out = writer.file(file, name, imports.into_iter());
    writer.extensions(&mut out, 7, &file.scope, &file.package);
    file.syntax.inspect(|syntax| out.bytes(12, syntax));
    let mut element = Out::default();
    element.bytes(1, out);
    set.extend(element.0);
}

#[derive(Default)]
struct Out(Vec<u8>);

impl Out {
    fn named(name: &str) -> Self {
        let mut out = Self::default();
        out.bytes(1, name);
        out
    }

    fn with_int(mut self, number: u64, value: i32) -> Self {
        self.int(number, value);
        self
    }

    fn range(start: i32, end: i32) -> Self {
        Self::default().with_int(1, start).with_int(2, end)
    }

    fn int(&mut self, number: u64, value: i32) {
        write_varint(&mut self.0, number << 3);
        write_varint(&mut self.0, i64::from(value).cast_unsigned());
    }

    fn bytes(&mut self, number: u64, value: impl AsRef<[u8]>) {
        write_varint(&mut self.0, number << 3 | 2);
        write_varint(&mut self.0, value.as_ref().len() as u64);
        self.0.extend_from_slice(value.as_ref());
    }
}

impl AsRef<[u8]> for Out {
    fn as_ref(&self) -> &[u8] {
        &self.0
    }
}

#[derive(Clone, Copy)]
enum Purpose<'a> {
    Client(&'a dyn Fn() -> Option<DescriptorPool>),
    Data(Maps),
}

/// What a field belongs to, besides its message.
enum Owner<'a> {
    Message,
    Oneof(i32),
    Extendee(&'a str),
}

struct Writer<'a> {
    is_proto3: bool,
    purpose: Purpose<'a>,
}

impl Writer<'_> {
    fn is_for_client(&self) -> bool {
        matches!(self.purpose, Purpose::Client(_))
    }

    fn options(&self, out: &mut Out, number: u64, kind: &str, options: &[ProtoOption], scope: &str) {
        if let Purpose::Client(custom) = self.purpose
            && !options.is_empty()
        {
            out.bytes(number, options::encode(options, kind, scope, custom));
        }
    }

    /// Writes the fields of a file up to its enums.
    fn file<'i>(&self, file: &File, name: &str, imports: impl Iterator<Item = &'i str>) -> Out {
        let mut out = Out::named(name);
        if !file.package.is_empty() {
            out.bytes(2, &file.package);
        }
        imports.for_each(|import| out.bytes(3, import));
        self.types(&mut out, 4, &file.scope, file.scope.extensions());
        out
    }

    /// Writes the messages as the field `number` and the enums as the next one. The messages that
    /// `fields` imply come last, so that the others have the same indexes as in the source.
    fn types<'f>(&self, out: &mut Out, number: u64, scope: &Scope, fields: impl Iterator<Item = &'f Field>) {
        scope.messages.iter().for_each(|message| out.bytes(number, self.message(message)));
        for field in fields {
            match &field.ty {
                FieldType::Group(group) => out.bytes(number, self.message(group)),
                FieldType::Map(key, value) => out.bytes(number, self.map_entry(field, *key, value)),
                FieldType::Value(_) => {}
            }
        }
        scope.enums.iter().for_each(|enumeration| out.bytes(number + 1, self.enumeration(enumeration)));
    }

    fn message(&self, message: &Message) -> Out {
        let scope = &message.full_name;
        let mut out = Out::named(&message.name);
        let mut oneofs = Vec::new();
        for (oneof, index) in message.oneofs.iter().zip(0..) {
            oneof
                .fields
                .iter()
                .for_each(|field| out.bytes(2, self.field(field, &Owner::Oneof(index), scope)));
            oneofs.push((oneof.name.clone(), &oneof.options[..]));
        }
        for field in &message.fields {
            let mut owner = Owner::Message;
            if self.is_proto3_optional(field) {
                owner = Owner::Oneof(oneofs.len() as i32);
                oneofs.push((format!("_{}", field.name), &[]));
            }
            out.bytes(2, self.field(field, &owner, scope));
        }
        self.types(&mut out, 3, &message.scope, message.all_fields().chain(message.scope.extensions()));
        for (numbers, options) in &message.extension_ranges {
            let mut range = Out::range(*numbers.start(), numbers.end().saturating_add(1));
            self.options(&mut range, 3, "ExtensionRange", options, scope);
            out.bytes(5, range);
        }
        self.extensions(&mut out, 6, &message.scope, scope);
        self.options(&mut out, 7, "Message", &message.options, scope);
        for (name, options) in oneofs {
            let mut oneof = Out::named(&name);
            match options.is_empty() {
                // Confluent's registry writes the options of a oneof even if there are none.
                true => oneof.bytes(2, ""),
                false => self.options(&mut oneof, 2, "Oneof", options, scope),
            }
            out.bytes(8, oneof);
        }
        if self.is_for_client() {
            for numbers in message.reserved.ranges.iter().flatten() {
                out.bytes(9, Out::range(*numbers.start(), numbers.end().saturating_add(1)));
            }
            message.reserved.names.iter().flatten().for_each(|name| out.bytes(10, name));
        }
        out
    }

    fn map_entry(&self, field: &Field, key: Scalar, value: &ValueType) -> Out {
        let mut out = Out::named(&entry_name(field));
        for (name, number, ty) in [("key", 1, &ValueType::Scalar(key)), ("value", 2, value)] {
            let mut field = Out::named(name).with_int(3, number);
            value_type(&mut field, ty);
            out.bytes(2, field);
        }
        if !matches!(self.purpose, Purpose::Data(Maps::AsLists)) {
            // 7 is also the number of `map_entry`.
            out.bytes(7, Out::default().with_int(7, 1));
        }
        out
    }

    fn extensions(&self, out: &mut Out, number: u64, scope: &Scope, name: &str) {
        for extend in &scope.extends {
            let owner = Owner::Extendee(&extend.extendee.written);
            extend.fields.iter().for_each(|field| out.bytes(number, self.field(field, &owner, name)));
        }
    }

    fn is_proto3_optional(&self, field: &Field) -> bool {
        self.is_proto3 && field.label == Some(Label::Optional)
    }

    fn field(&self, field: &Field, owner: &Owner<'_>, scope: &str) -> Out {
        let mut out = Out::named(&field.name);
        if let Owner::Extendee(extendee) = owner {
            out.bytes(2, extendee);
        }
        out.int(3, field.number);
        let label = match (&field.ty, owner) {
            (FieldType::Map(..), _) => Some(Label::Repeated),
            (_, Owner::Oneof(_)) => Some(Label::Optional),
            _ => field.label,
        };
        label.inspect(|label| out.int(4, (*label).into()));
        match &field.ty {
            FieldType::Value(ty) => value_type(&mut out, ty),
            FieldType::Map(..) => out.bytes(6, entry_name(field)),
            FieldType::Group(group) => {
                out.int(5, Scalar::Group.into());
                out.bytes(6, &group.name);
            }
        }
        if self.is_for_client() {
            field.default.as_ref().inspect(|default| out.bytes(7, default));
            self.options(&mut out, 8, "Field", &field.options, scope);
        } else if let Some(packed) = options::flag(&field.options, "packed") {
            out.bytes(8, Out::default().with_int(2, packed.into()));
        }
        if let Owner::Oneof(index) = owner {
            out.int(9, *index);
        }
        field.json_name.as_ref().inspect(|name| out.bytes(10, name));
        if self.is_proto3_optional(field) {
            out.int(17, 1);
        }
        out
    }

    fn enumeration(&self, enumeration: &Enum) -> Out {
        let scope = &enumeration.full_name;
        let mut out = Out::named(&enumeration.name);
        let mut constants: Vec<_> = enumeration.constants.iter().collect();
        if !self.is_for_client() {
            // Normalizing moves negative constants in front of zero, which proto3 requires first.
            constants.dyn_sort_by_key(|constant| constant.number != 0);
        }
        for constant in constants {
            let mut value = Out::named(&constant.name).with_int(2, constant.number);
            self.options(&mut value, 3, "EnumValue", &constant.options, scope);
            out.bytes(2, value);
        }
        if !self.is_for_client() {
            // Sets `allow_alias`.
            out.bytes(3, Out::default().with_int(2, 1));
            return out;
        }
        self.options(&mut out, 3, "Enum", &enumeration.options, scope);
        for numbers in enumeration.reserved.ranges.iter().flatten() {
            out.bytes(4, Out::range(*numbers.start(), *numbers.end()));
        }
        enumeration.reserved.names.iter().flatten().for_each(|name| out.bytes(5, name));
        out
    }

    fn service(&self, service: &Service, package: &str) -> Out {
        let mut out = Out::named(&service.name);
        for method in &service.methods {
            let mut encoded = Out::named(&method.name);
            method.types.iter().zip(2..).for_each(|((name, _), number)| encoded.bytes(number, &name.written));
            self.options(&mut encoded, 4, "Method", &method.options, package);
            let streams = method.types.iter().zip(5..).filter(|((_, is_stream), _)| *is_stream);
            streams.for_each(|(_, number)| encoded.int(number, 1));
            out.bytes(2, encoded);
        }
        self.options(&mut out, 3, "Service", &service.options, package);
        out
    }
}

fn value_type(out: &mut Out, ty: &ValueType) {
    match ty {
        ValueType::Scalar(scalar) => out.int(5, (*scalar).into()),
        ValueType::Named(name) => {
            out.int(5, if name.is_enum { Scalar::Enum } else { Scalar::Message }.into());
            out.bytes(6, &name.written);
        }
    }
}

/// Returns the name of a map's entry message. Unlike `protoc`, the registry does not capitalize it.
fn entry_name(field: &Field) -> String {
    format!("{}Entry", field.name)
}
