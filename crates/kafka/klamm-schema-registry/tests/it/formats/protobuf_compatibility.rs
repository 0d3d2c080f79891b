//! Pairs of Protobuf schemas, with verdicts from "Updating A Message Type" in the language guide.

use klamm_schema_registry::schema::SchemaType;

use super::{broken_rules, parse, proto2, proto3};

#[test]
fn scalars_are_compatible_within_their_encoding() {
    let groups: [&[&str]; 7] = [
        &["int32", "uint32", "int64", "uint64", "bool", "E"],
        &["sint32", "sint64"],
        &["fixed32", "sfixed32"],
        &["fixed64", "sfixed64"],
        &["string", "bytes"],
        &["float"],
        &["double"],
    ];
    let schema = |ty| proto3(&format!("message M {{ {ty} a = 1; }} enum E {{ A = 0; }}"));
    let schemas: Vec<_> =
        groups.iter().flat_map(|group| group.iter().map(move |ty| (group, ty, schema(*ty)))).collect();
    for (reader_group, reader_type, reader) in &schemas {
        for (writer_group, writer_type, writer) in &schemas {
            let expected = if reader_group == writer_group { "" } else { "FIELD_SCALAR_KIND_CHANGED p.M.a" };
            assert_eq!(broken_rules(reader, writer), expected, "{writer_type} to {reader_type}");
        }
    }
}

#[test]
fn rejections_name_the_rule_and_the_path() {
    let schema = |body| proto2(&format!("message M {{ {body} }} message A {{}} message B {{}}"));
    for (reader, writer, expected) in [
        ("", "message N { message O {} }", "MESSAGE_REMOVED p.M.N"),
        ("", "enum E { X = 0; }", ""),
        ("optional A a = 1;", "optional B a = 1;", "FIELD_NAMED_TYPE_CHANGED p.M.a"),
        ("map<string, A> a = 1;", "map<string, B> a = 1;", "FIELD_NAMED_TYPE_CHANGED p.M.a"),
        ("map<string, A> a = 1;", "map<string, int32> a = 1;", "FIELD_KIND_CHANGED p.M.a"),
        ("optional group G = 1 {}", "optional A g = 1;", "FIELD_KIND_CHANGED p.M.g"),
        ("optional double a = 1;", "repeated double a = 1;", "FIELD_NUMERIC_LABEL_CHANGED p.M.a"),
        ("optional bytes a = 1;", "repeated string a = 1;", ""),
        ("required int32 a = 1;", "oneof o { int32 a = 1; }", "REQUIRED_FIELD_ADDED p.M.a"),
        ("", "required int32 a = 1;", "REQUIRED_FIELD_REMOVED p.M.a"),
        ("required int64 b = 1;", "required int32 a = 1;", ""),
        ("oneof o { A a = 1; }", "oneof o { A a = 1; B b = 2; }", "ONEOF_FIELD_REMOVED p.M.b"),
        (
            "oneof o { A a = 1; B b = 2; }",
            "oneof o { A a = 1; } optional B b = 2;",
            "FIELD_MOVED_TO_EXISTING_ONEOF p.M.b",
        ),
        (
            "oneof o { A a = 1; B b = 2; }",
            "oneof x { A a = 1; } oneof y { B b = 2; }",
            "MULTIPLE_FIELDS_MOVED_TO_ONEOF p.M.o",
        ),
        ("oneof o { A a = 1; }", "oneof o { int32 a = 1; }", "FIELD_KIND_CHANGED p.M.a"),
    ] {
        assert_eq!(broken_rules(&schema(reader), &schema(writer)), expected, "{writer} to {reader}");
    }
}

#[test]
fn imported_messages_are_compared_if_a_field_uses_them() {
    let order = |used: &str, unused: &str| {
        let money = proto3(&format!(
            "message Money {{ Unit unit = 1; }} message Unit {{ {used} a = 1; }} message Other {{ {unused} a = 1; }}"
        ));
        let text =
            "syntax = 'proto3'; import 'money.proto'; message Order { map<string, p.Money> totals = 1; }";
        parse(SchemaType::Protobuf, text, &[("money.proto", &money)])
    };
    assert_eq!(broken_rules(&order("int32", "int32"), &order("int64", "string")), "");
    assert_eq!(
        broken_rules(&order("int32", "int32"), &order("string", "int32")),
        "FIELD_SCALAR_KIND_CHANGED p.Unit.a"
    );
}

#[test]
fn map_of_a_descriptor_equals_map_of_the_source() {
    let source = proto3("message M { map<string, int32> counts = 1; }");
    let descriptor = parse(SchemaType::Protobuf, &source.serialized().unwrap(), &[]);
    assert!(descriptor.text().contains("option map_entry = true;"));
    assert_eq!(broken_rules(&source, &descriptor) + &broken_rules(&descriptor, &source), "");
    let retyped = proto3("message M { map<string, string> counts = 1; }");
    assert_eq!(broken_rules(&retyped, &descriptor), "FIELD_SCALAR_KIND_CHANGED p.M.counts");
}
