//! Tests of parsing, printing, decoding and encoding Protobuf.

use klamm_schema_registry::schema::{Schema, SchemaType};
use serde_json::json;

use super::{assert_error, parse, proto2, proto3};

/// A file in normalized form that uses every construct of proto2.
pub(super) const EVERY_CONSTRUCT: &str = r#"syntax = "proto2";
package p;

import public "confluent/meta.proto";
import weak "google/protobuf/any.proto";
import "google/protobuf/descriptor.proto";

option (p.weight) = -1.5;
option optimize_for = CODE_SIZE;

message M {
  reserved 20 to 29;
  reserved "old";

  option (confluent.message_meta) = { doc: "a \"b\"", params { key: "z", value: "1" }, tags: "PII" };

  required string text = 1 [default = "é\n"];
  optional bytes data = 2 [default = "\000\377"];
  optional double big = 3 [default = 1e300];
  repeated sint64 numbers = 4 [
    packed = true,
    json_name = "n"
  ];
  optional .p.E e = 5 [default = B];
  repeated group Line = 6 {
    optional .p.M next = 1;
  }
  map<int32, .google.protobuf.Any> things = 7;

  oneof choice {
    float f = 8;
    .p.M.Empty empty = 9;
  }

  extensions 100 to max;

  message Empty {}
}
enum E {
  reserved 5 to max;

  option allow_alias = true;
  A = -1;
  B = 1 [deprecated = true];
  C = 1;
}

extend .google.protobuf.FileOptions {
  optional double weight = 5000;
}
extend .p.M {
  optional int32 extra = 100;
}

service S {
  rpc Call (stream .p.M) returns (.p.M) {
    option deprecated = true;
  }
}
"#;

#[test]
fn every_construct_survives_printing_and_a_descriptor() {
    let schema = parse(SchemaType::Protobuf, EVERY_CONSTRUCT, &[]);
    assert_eq!(schema.text(), EVERY_CONSTRUCT);
    let normalized = EVERY_CONSTRUCT.replace("params {", "params: {");
    assert_eq!(schema.normalized_text(), normalized);
    let descriptor = parse(SchemaType::Protobuf, &schema.serialized().unwrap(), &[]);
    assert_eq!(descriptor.normalized_text(), normalized);
}

#[test]
fn every_construct_round_trips_as_data() {
    let schema = parse(SchemaType::Protobuf, EVERY_CONSTRUCT, &[]);
    let value = json!({
        "text": "t", "data": "AP8=", "numbers": ["-1"], "e": "A", "line": [{"next": {"text": "", "f": 0.1}}],
        "things": {"1": {"@type": "type.googleapis.com/p.M", "text": "inner"}}, "empty": {}, "[p.extra]": 5,
    });
    assert_eq!(schema.decode(&schema.encode(&value, None).unwrap()).unwrap(), value);
}

#[test]
fn undefined_option_is_kept() {
    let schema = proto3("message M { int32 a = 1 [(no.such).option = { min: 1 }]; }");
    let words = Vec::from_iter(schema.text().split_whitespace());
    assert!(words.join(" ").contains("int32 a = 1 [(no.such).option = { min: 1 }];"), "{}", schema.text());
    assert_eq!(parse(SchemaType::Protobuf, &schema.serialized().unwrap(), &[]).text(), schema.text());
}

#[test]
fn names_resolve_from_the_innermost_scope() {
    let schema = proto3(
        "message A { /* see /* and // */ message B {} B b = 1; p.B c = 2; A.B d = 3; } enum B { X = 0; }",
    );
    assert!(schema.normalized_text().contains("  .p.A.B b = 1;\n  .p.B c = 2;\n  .p.A.B d = 3;\n"));
}

#[test]
fn message_indexes_select_the_message() {
    let schema = proto3(
        "message A { int32 a = 1; } message B { map<string, string> m = 1; message C { string c = 1; } }",
    );
    assert_eq!(schema.encode(&json!({"a": 150}), None).unwrap(), b"\0\x08\x96\x01");
    for name in ["B.C", "p.B.C", ".p.B.C"] {
        assert_eq!(schema.encode(&json!({"c": "x"}), Some(name)).unwrap(), b"\x04\x02\0\x0a\x01x");
    }
    assert_eq!(schema.decode(b"\x04\x02\0\x0a\x01x").unwrap(), json!({"c": "x"}));
    assert_eq!(schema.decode(b"\x02\0\x08\x01").unwrap(), json!({"a": 1}));
    assert_error(schema.decode(b"\x02\x04"), "no message with the index 2");
    assert_error(schema.encode(&json!({}), Some("C")), "no message \"C\"; it has A, B");
}

#[test]
fn payload_without_message_indexes_is_the_first_message() {
    let schema = proto3("message A { int32 a = 1; string b = 2; }");
    assert_eq!(schema.decode(b"\x08\x96\x01").unwrap(), json!({"a": 150}));
    assert_eq!(schema.decode(b"\x12\x01x").unwrap(), json!({"b": "x"}));
    assert_eq!(schema.decode(b"").unwrap(), json!({}));
}

#[test]
fn imported_and_well_known_types_are_decoded() {
    let common =
        proto3("import 'google/type/money.proto'; message Price { google.type.Money net_amount = 1; }");
    let text = "syntax = 'proto3'; import 'common.proto'; import 'google/protobuf/timestamp.proto';
        message Order { p.Price price = 1; google.protobuf.Timestamp at = 2; }";
    let schema = parse(SchemaType::Protobuf, text, &[("common.proto", &common)]);
    let encoded =
        schema.encode(&json!({"price": {"netAmount": {"units": 3}}, "at": "2024-01-02T03:04:05Z"}), None);
    let expected = json!({"price": {"net_amount": {"units": "3"}}, "at": "2024-01-02T03:04:05Z"});
    assert_eq!(schema.decode(&encoded.unwrap()).unwrap(), expected);
}

#[test]
fn floats_have_their_shortest_form() {
    let schema = proto3(
        "message M { float a = 1; repeated float b = 2; map<int32, float> c = 3; map<string, M> d = 4; }",
    );
    let value = json!({"a": 0.1, "b": [0.2], "c": {"-1": 0.3}, "d": {"k": {"a": "NaN", "b": [0.7]}}});
    assert_eq!(schema.decode(&schema.encode(&value, None).unwrap()).unwrap(), value);
}

#[test]
fn mismatches_name_the_path() {
    let schema = proto2("message M { repeated Line lines = 1; } message Line { required int32 count = 1; }");
    assert_error(
        schema.encode(&json!({"lines": [{"count": 1}, {"count": true}]}), None),
        "lines[1].count: invalid type",
    );
    assert_error(
        schema.encode(&json!({"lines": [{"cuont": 1}]}), None),
        "lines[0]: unrecognized field name 'cuont'",
    );
    assert_error(schema.encode(&json!({"lines": [{}]}), None), "lines.count: the required field is missing");
    assert_error(schema.decode(b"\0\x0a\x02\x10\x01"), "lines: p.Line has no field with the number 2");
    assert_error(schema.decode(b"\0\x08\x01"), "lines: the wire type is 0");
    assert_error(schema.decode(b"\0\x0a\x09"), "lines: expected 9 bytes, but 0 remain");
    assert_error(proto3("message M { int32 a = 1; int32 b = 1; }").decode(b"\0"), "does not compile");
}

#[test]
fn invalid_schemas_are_explained() {
    for (text, expected) in [
        ("// one\nmessage M {\n  optional int32 a = ;\n}", "line 3:22: expected an integer"),
        (
            "import 'a.proto'; message M { optional A a = 1; }",
            "M uses the unknown type A; add a reference for the import \"a.proto\"",
        ),
        ("message M {} enum M { A = 0; }", "M is defined twice"),
        ("// nothing", "it is empty"),
        ("", "it is empty"),
        ("hello", "neither .proto source nor a base64 descriptor"),
    ] {
        assert_error(Schema::parse(SchemaType::Protobuf, text, &[]), expected);
    }
}

#[test]
fn option_values_have_one_normalized_spelling() {
    let normalized =
        |options: &str| proto3(&format!("message M {{ int32 a = 1 [{options}]; }}")).normalized_text();
    let expected = normalized(r#"(r) = { high: 9, inner: { ids: 1, ids: 2, name: "a" }, low: -1.5 }"#);
    for options in [
        "(r) = { low: -1.5 inner < name: 'a'; ids: [1, 2] > high: 9 }",
        r#"(r).low = -1.5, (r).inner.ids = 1, (r).inner.name = "a", (r).inner.ids = 2, (r).high = 9"#,
    ] {
        assert_eq!(normalized(options), expected);
    }
    assert_ne!(normalized("(r) = { a: 1 }, (r) = { b: 2 }"), normalized("(r) = { a: 1, b: 2 }"));
}

#[test]
fn normalized_option_value_is_the_text_that_its_schema_stores() {
    for value in ["{ min: -1 }", "{ [p.extra]: 1 }", "{ ta.s: 1 }", "{}"] {
        let normalized = proto3(&format!("message M {{ int32 a = 1 [(r) = {value}]; }}")).normalized_text();
        assert_eq!(parse(SchemaType::Protobuf, &normalized, &[]).text(), normalized);
    }
}

#[test]
fn editions_are_rejected_by_name() {
    assert_error(
        Schema::parse(SchemaType::Protobuf, "// a\nedition = \"2023\"; message M {}", &[]),
        "editions are not supported",
    );
}
