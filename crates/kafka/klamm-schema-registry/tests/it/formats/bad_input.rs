//! Huge, deeply nested and cyclic schemas and payloads. Tests run with a stack of 2 MiB.

use std::sync::Arc;

use base64::Engine as _;
use base64::prelude::BASE64_STANDARD;
use klamm_schema_registry::schema::limits::{
    MAX_DECODED_BYTES, MAX_PAYLOAD_BYTES, MAX_REFERENCE_DEPTH, MAX_SCHEMA_BYTES,
};
use klamm_schema_registry::schema::{Schema, SchemaType};
use serde_json::{Value, json};

use super::{assert_error, avro, broken_rules, parse, proto3};

const MIB: usize = 1 << 20;

/// Checks that `operation` fails with `expected`, and uses at most `memory` bytes at any time.
#[track_caller]
fn assert_rejected<T, E: ToString>(memory: usize, expected: &str, operation: impl FnOnce() -> Result<T, E>) {
    let peak = allocation_counter::measure(|| assert_error(operation(), expected)).bytes_max;
    assert!(peak <= memory as u64, "{expected}: {peak} bytes");
}

#[track_caller]
fn assert_schema_rejected(kind: SchemaType, text: &str, expected: &str) {
    assert_rejected(16 * MIB, expected, || Schema::parse(kind, text, &[]));
}

fn nest(open: &str, inner: &str, close: &str, depth: usize) -> String {
    format!("{}{inner}{}", open.repeat(depth), close.repeat(depth))
}

/// Returns a length-delimited Protobuf field.
fn field(number: u8, content: &[u8]) -> Vec<u8> {
    let mut out = vec![number << 3 | 2];
    prost::encode_length_delimiter(content.len(), &mut out).expect("a vector grows");
    [&out, content].concat()
}

/// Returns a union of records in which each record contains the previous one `width` times.
fn chain(len: usize, width: usize, first: &str) -> Value {
    let record = |index: usize| {
        let fields = (0..width).map(|field| match index {
            0 => json!({"name": format!("f{field}"), "type": first, "default": 0}),
            _ => json!({"name": format!("f{field}"), "type": format!("T{}", index - 1), "default": {}}),
        });
        json!({"type": "record", "name": format!("T{index}"), "fields": fields.collect::<Vec<_>>()})
    };
    (0..len).map(record).collect()
}

#[test]
fn huge_schemas_and_long_chains_of_references_are_rejected() {
    for kind in [SchemaType::Avro, SchemaType::Protobuf, SchemaType::Json] {
        assert_schema_rejected(kind, &" ".repeat(MAX_SCHEMA_BYTES + 1), "the limit is 1048576");
    }
    // Each schema references the previous one twice, so there are 2^50 paths.
    let twice = |schema: &Arc<Schema>| [("a".to_owned(), schema.clone()), ("b".to_owned(), schema.clone())];
    let mut schema = avro(&json!("int"));
    for _ in 0..MAX_REFERENCE_DEPTH {
        schema = Arc::new(Schema::parse(SchemaType::Avro, "\"int\"", &twice(&schema)).unwrap());
    }
    assert_error(Schema::parse(SchemaType::Avro, "\"int\"", &twice(&schema)), "a chain of 51 references");
}

#[test]
fn deep_and_expensive_avro_schemas_are_rejected() {
    let arrays = |depth| nest(r#"{"type":"array","items":"#, "\"int\"", "}", depth);
    parse(SchemaType::Avro, &arrays(100), &[]);
    assert_schema_rejected(SchemaType::Avro, &arrays(101), "more than 100 levels");
    assert_schema_rejected(SchemaType::Avro, &"[".repeat(500_000), "more than 100 levels");
    let long = json!({"type": "fixed", "size": 1, "name": "F", "namespace": "n.".repeat(1000) + "n"});
    assert_schema_rejected(SchemaType::Avro, &long.to_string(), "longer than 512 bytes");

    // Each level of the default matches two branches, and the innermost value matches none.
    let default: Value = serde_json::from_str(&nest(r#"{"x":"#, "1", "}", 60)).unwrap();
    let other = json!({"type": "record", "name": "B", "fields": [{"name": "x", "type": ["A", "B"]}]});
    let schema = json!({"type": "record", "name": "A", "fields": [{"name": "x", "type": ["A", other], "default": default}]});
    assert_schema_rejected(SchemaType::Avro, &schema.to_string(), "steps to validate");

    let references = [("chain".to_owned(), avro(&chain(2000, 1, "int")))];
    assert_error(Schema::parse(SchemaType::Avro, "\"T1999\"", &references), "with its references is nested");
}

#[test]
fn long_chains_of_avro_types_are_compared_without_recursion() {
    let schema = |first| {
        let fields = json!([{"name": format!("only_{first}"), "type": ["null", {"type": "array", "items": chain(5000, 1, first)}], "default": null},
            {"name": "last", "type": "T4999"}]);
        avro(&json!({"type": "record", "name": "R", "fields": fields}))
    };
    let (narrow, wide) = (schema("int"), schema("long"));
    assert_eq!(broken_rules(&wide, &narrow), "");
    assert_eq!(broken_rules(&narrow, &wide), format!("TYPE_MISMATCH R..{}", ".f0".repeat(100)));

    let aliases: Vec<_> = (0..2000).map(|index| format!("A{index}")).collect();
    let reader = avro(&json!([{"type": "record", "name": "R", "aliases": aliases, "fields": []}]));
    assert_eq!(broken_rules(&reader, &avro(&chain(1000, 0, "int"))), "SCHEMA_TOO_COMPLEX union");
}

#[test]
fn avro_payloads_with_huge_counts_or_endless_recursion_are_rejected() {
    let huge = b"\xfe\xff\xff\xff\xff\xff\xff\xff\x7f";
    let endless =
        json!({"type": "record", "name": "R", "fields": [{"name": "r", "type": "R", "default": {}}]});
    for (schema, payload, expected) in [
        (json!("string"), &huge[..], "bytes, but 0 remain"),
        (json!("string"), b"\x01", "the length -1 is negative"),
        (json!("long"), &[0xff; 11], "more than 64 bits"),
        (json!({"type": "array", "items": "null"}), huge, "more than 1000000 values"),
        (json!({"type": "map", "values": "null"}), huge, "more than 1000000 values"),
        (json!({"type": "fixed", "name": "F", "size": i32::MAX}), b"", "bytes, but 0 remain"),
        (endless.clone(), b"", "more than 100 levels"),
        (json!("bytes"), &vec![0; MAX_PAYLOAD_BYTES + 1], "at most 16777216 are decoded"),
    ] {
        let schema = avro(&schema);
        assert_rejected(MIB, expected, || schema.decode(payload));
    }
    assert_rejected(MIB, "more than 100 levels", || avro(&endless).encode(&json!({}), None));
    let decimal = avro(
        &json!({"type": "fixed", "name": "F", "size": i32::MAX, "logicalType": "decimal", "precision": 1}),
    );
    assert_rejected(MIB, "more than 16777216 bytes", || decimal.encode(&json!(1), None));
}

#[test]
fn avro_values_that_expand_exponentially_are_rejected() {
    let schema = avro(&chain(60, 2, "int"));
    assert_rejected(16 * MIB, "more than 1000000 values", || schema.encode(&json!({"T59": {}}), None));
    let schema =
        avro(&serde_json::from_str(&chain(60, 2, "null").to_string().replace(":0", ":null")).unwrap());
    assert_rejected(MAX_DECODED_BYTES, "bytes of memory", || schema.decode(&[59 * 2]));
}

#[test]
fn deep_and_expensive_protobuf_schemas_are_rejected() {
    let long = "n".repeat(100_000);
    parse(SchemaType::Protobuf, &nest("message M {", "", "}", 31), &[]);
    let nested_descriptor = |depth| {
        (0..depth).fold(Vec::new(), |inner, _| {
            [field(1, b"M"), if inner.is_empty() { inner } else { field(3, &inner) }].concat()
        })
    };
    for (text, expected) in [
        (nest("message M {", "", "}", 10_000), "more than 31 levels"),
        (format!("option (a) = {{ {} }};", nest("a <", "", ">", 10_000)), "more than 31 levels"),
        (format!("option {}a = 1;", "(a).".repeat(10_000)), "more than 31 parts"),
        (format!("package {}a;", "a.".repeat(10_000)), "or 31 parts"),
        (format!("extend {long} {{ {} }}", "optional int32 a = 1;".repeat(10_000)), "more than 512 bytes"),
        (
            format!("message M {{ extensions {}1 [(a) = '{long}']; }}", "1,".repeat(10_000)),
            "more than 1048576 bytes",
        ),
        (format!("message M {{ reserved {}1; }}", "1,".repeat(60_000)), "more than 100000 tokens"),
        (BASE64_STANDARD.encode(field(4, &nested_descriptor(50))), "or 31 parts"),
        (BASE64_STANDARD.encode(field(4, &nested_descriptor(1000))), "more than 100 levels"),
        (BASE64_STANDARD.encode(b"\x22\xff\xff\xff\xff\x7f"), "not a valid FileDescriptorProto"),
    ] {
        assert_schema_rejected(SchemaType::Protobuf, &text, expected);
    }
}

#[test]
fn descriptors_that_expand_in_memory_are_rejected() {
    let name = "n".repeat(500);
    let flags = proto3(&format!(
        "import 'google/protobuf/descriptor.proto'; extend google.protobuf.FileOptions {{ repeated bool {name} = 1000; }}"
    ));
    let mut file = BASE64_STANDARD.decode(flags.serialized().unwrap()).unwrap();
    // The key of field 1000 has one more byte than that of field 0.
    file.extend(field(8, &[b"\xc2\x3e", &field(0, &vec![1; 500_000])[1..]].concat()));
    for descriptor in [file, field(4, &field(2, &field(1, b""))).repeat(100_000)] {
        assert_schema_rejected(SchemaType::Protobuf, &BASE64_STANDARD.encode(descriptor), "bytes of memory");
    }
}

#[test]
fn long_protobuf_comments_and_strings_do_not_overflow_the_stack() {
    let long = "é".repeat(50_000);
    let schema = proto3(&format!("// {long}\n option java_package = '{long}'; message M {{}}"));
    assert!(parse(SchemaType::Protobuf, &schema.serialized().unwrap(), &[]).text().contains(&long));
    assert_schema_rejected(SchemaType::Protobuf, &format!("# {long}\n message M {{}}"), "line 1:1");
}

#[test]
fn protobuf_payloads_with_huge_counts_or_deep_nesting_are_rejected() {
    let schema = proto3(
        "import 'google/protobuf/any.proto';
        message M { M next = 1; google.protobuf.Any any = 2; repeated M all = 3; repeated bool flags = 4; }",
    );
    let decode = |body: &[u8]| schema.decode(&[&[0], body].concat());
    let nested = |depth| (0..depth).fold(Vec::new(), |inner, _| field(1, &inner));
    let in_any = |depth| {
        (0..depth).fold(Vec::new(), |inner, _| field(2, &[field(1, b"t/p.M"), field(2, &inner)].concat()))
    };
    let deepest = decode(&nested(100)).unwrap();
    schema.encode(&deepest, None).unwrap();
    schema.encode(&decode(&in_any(50)).unwrap(), None).unwrap();
    assert_error(schema.encode(&json!({"next": deepest}), None), "more than 100 levels");
    for (body, expected) in [
        (nested(101), "more than 100 levels"),
        (in_any(2000), "more than 100 levels"),
        ([in_any(1), in_any(1)].concat(), "occurs twice"),
        (field(3, b"").repeat(200_000), "bytes of memory"),
        (field(4, &vec![1; 1_000_001]), "more than 1000000 values"),
        (b"\x0a\xff\xff\xff\xff\x7f".to_vec(), "bytes, but 0 remain"),
    ] {
        assert_rejected(2 * MIB, expected, || decode(&body));
    }
    assert_rejected(MIB, "no message with the index", || schema.decode(b"\x06\0\0\0"));
}
