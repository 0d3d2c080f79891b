//! Tests of parsing, printing, decoding and encoding Avro.

use klamm_schema_registry::schema::{Schema, SchemaType};
use serde_json::{Value, json};

use super::{assert_error, avro, parse};

fn record(fields: Value) -> Value {
    json!({"type": "record", "name": "R", "fields": fields})
}

#[track_caller]
fn assert_encoding(schema: Value, value: Value, bytes: &[u8]) {
    let schema = avro(&schema);
    assert_eq!(schema.encode(&value, None).as_deref(), Ok(bytes), "{value}");
    assert_eq!(schema.decode(bytes), Ok(value));
}

#[test]
fn examples_of_the_specification_round_trip() {
    for (value, bytes) in [(0, &[0][..]), (-1, &[1]), (1, &[2]), (-64, &[0x7f]), (64, &[0x80, 1])] {
        assert_encoding(json!("long"), json!(value), bytes);
    }
    assert_encoding(json!("string"), json!("foo"), b"\x06foo");
    let fields = json!([{"name": "a", "type": "long"}, {"name": "b", "type": "string"}]);
    assert_encoding(record(fields), json!({"a": 27, "b": "foo"}), b"\x36\x06foo");
    assert_encoding(json!({"type": "array", "items": "long"}), json!([3, 27]), b"\x04\x06\x36\0");
    assert_encoding(json!(["null", "string"]), json!(null), b"\0");
    assert_encoding(json!(["null", "string"]), json!("a"), b"\x02\x02a");
}

#[test]
fn values_without_a_json_type_round_trip() {
    assert_encoding(json!("float"), json!(0.1), &0.1_f32.to_le_bytes());
    assert_encoding(json!("double"), json!("-Infinity"), &f64::NEG_INFINITY.to_le_bytes());
    assert_encoding(json!("long"), json!(i64::MIN), b"\xff\xff\xff\xff\xff\xff\xff\xff\xff\x01");
    assert_encoding(json!(["bytes"]), json!("\u{ff}\0"), b"\0\x04\xff\0");
    assert_encoding(json!(["int", "long"]), json!({"long": 1}), b"\x02\x02");
    // Confluent's serializers write top-level bytes without a length.
    assert_encoding(json!("bytes"), json!("ab"), b"ab");
}

#[test]
fn decimals_are_decimal_strings() {
    let bytes = json!([{"type": "bytes", "logicalType": "decimal", "precision": 5, "scale": 2}]);
    for (text, encoded) in [
        ("1.28", &b"\0\x04\0\x80"[..]),
        ("-1.28", b"\0\x02\x80"),
        ("0.00", b"\0\x02\0"),
        ("-0.01", b"\0\x02\xff"),
    ] {
        assert_encoding(bytes.clone(), json!(text), encoded);
    }
    let fixed = json!({"type": "fixed", "name": "F", "size": 3, "logicalType": "decimal", "precision": 5});
    assert_encoding(fixed, json!("-2"), b"\xff\xff\xfe");
    assert_eq!(avro(&bytes).encode(&json!(1.2), None).unwrap(), b"\0\x02\x78");
    assert_eq!(avro(&bytes).encode(&json!("12e-1"), None).unwrap(), b"\0\x02\x78");
    for invalid in ["1.234", "1000", "", "1e3", "+1"] {
        assert_error(avro(&bytes).encode(&json!(invalid), None), "a decimal with precision 5 and scale 2");
    }
}

#[test]
fn json_has_the_fields_of_every_record_in_the_schemas_order() {
    let fields = json!([{"name": "z", "type": "int"}, {"name": "a", "type": "int"}]);
    let schema = avro(&record(json!([
        {"name": "plain", "type": {"type": "record", "name": "Inner", "fields": fields}},
        {"name": "optional", "type": ["null", "Inner"]},
        {"name": "absent", "type": ["null", "R"]},
        {"name": "union", "type": ["int", "Inner"]},
        {"name": "array", "type": {"type": "array", "items": "Inner"}},
        {"name": "map", "type": {"type": "map", "values": "Inner"}},
    ])));
    let text = r#"{"plain":@,"optional":@,"absent":null,"union":{"Inner":@},"array":[@],"map":{"k":@}}"#;
    let text = text.replace('@', r#"{"z":1,"a":2}"#);
    let bytes = schema.encode(&serde_json::from_str(&text).unwrap(), None).unwrap();
    assert_eq!(schema.to_json(&schema.decode(&bytes).unwrap()), text);
    assert_eq!(schema.to_json(&json!({"unknown": 1})), r#"{"unknown":1}"#);
}

#[test]
fn blocks_with_a_byte_size_are_decoded() {
    let schema = avro(&json!({"type": "array", "items": "int"}));
    assert_eq!(schema.decode(b"\x03\x04\x02\x04\x02\x06\0").unwrap(), json!([1, 2, 3]));
}

#[test]
fn encoding_accepts_wrapped_unions_and_fills_in_defaults() {
    let schema = avro(&record(json!([
        {"name": "note", "type": ["null", "string"], "default": null},
        {"name": "key", "type": ["int", "string"], "default": 7},
    ])));
    let round_trip = |value| schema.decode(&schema.encode(&value, None).unwrap()).unwrap();
    assert_eq!(round_trip(json!({})), json!({"note": null, "key": {"int": 7}}));
    assert_eq!(
        round_trip(json!({"note": {"string": "n"}, "key": "k"})),
        json!({"note": "n", "key": {"string": "k"}})
    );
}

#[test]
fn mismatches_name_the_path() {
    let line = json!({"type": "record", "name": "Line", "fields": [
        {"name": "count", "type": "int"},
        {"name": "size", "type": {"type": "enum", "name": "Size", "symbols": ["S", "L"]}, "default": "S"},
    ]});
    let schema =
        avro(&record(json!([{"name": "lines", "type": ["null", {"type": "array", "items": line}]}])));
    for (line, expected) in [
        (json!({"count": "2"}), "lines[0].count: expected int, found \"2\""),
        (json!({"count": 1_i64 << 31}), "lines[0].count: expected int, found 2147483648"),
        (json!({}), "lines[0].count: the field is missing and has no default"),
        (json!({"count": 1, "cuont": 1}), "lines[0]: the schema has no field \"cuont\""),
        (json!({"count": 1, "size": "M"}), "lines[0].size: expected one of S, L, found \"M\""),
    ] {
        assert_error(schema.encode(&json!({"lines": [line]}), None), expected);
    }
    assert_error(schema.decode(b"\x04"), "lines: the union index is 2, but must be less than 2");
    assert_error(schema.decode(b"\x02\x02\x02"), "lines[0].size: the data ends too early");
    assert_error(schema.decode(b"\0abc"), "3 bytes remain");
    assert_error(schema.encode(&json!({}), Some("R")), "applies only to PROTOBUF");
}

#[test]
fn invalid_schemas_are_explained() {
    let fixed = json!({"type": "fixed", "name": "F", "size": 1});
    for (schema, expected) in [
        (record(json!([{"name": "a", "type": "Missing"}])), "field R.a: unknown type \"Missing\""),
        (
            record(json!([{"name": "a", "type": "int", "default": 1.5}])),
            "field R.a: the default does not match",
        ),
        (record(json!([{"name": "a", "type": ["int"], "default": null}])), "the default does not match"),
        (record(json!([{"name": "a-b", "type": "int"}])), "invalid name \"a-b\""),
        (record(json!([{"name": "a", "type": "int", "order": "up"}])), "\"order\" must be"),
        (
            record(
                json!([{"name": "a", "type": fixed}, {"name": "b", "type": {"type": "fixed", "name": "F", "size": 99}}]),
            ),
            "F is defined twice",
        ),
        (json!(["int", ["long"]]), "cannot directly contain another union"),
        (json!(["int", {"type": "int", "logicalType": "date"}]), "contains int twice"),
        (json!({"type": "enum", "name": "E", "symbols": ["A"], "default": "B"}), "not one of the symbols"),
        (json!({"type": "enum", "name": "E", "symbols": ["A", "A"]}), "listed twice"),
        (json!({"type": "fixed", "name": "F", "size": -1}), "\"size\" must be"),
        (json!({"type": "fixed", "name": "int", "size": 1}), "is a primitive type"),
        (json!({"type": "array"}), "\"items\" is missing"),
    ] {
        assert_error(Schema::parse(SchemaType::Avro, &schema.to_string(), &[]), expected);
    }
}

#[test]
fn stored_text_keeps_numbers_and_the_order_of_properties() {
    let text = r#"{"type":"double","z":"1 \" 2","max":1.7976931348623157E308,"b":[1.0E-5,0.25,123456789012345678901234567890]}"#;
    assert_eq!(parse(SchemaType::Avro, text, &[]).text(), text);
}

#[test]
fn types_of_indirect_references_are_visible_and_can_be_inlined() {
    let city = avro(&json!({"type": "enum", "name": "geo.City", "symbols": ["OSLO"]}));
    let address =
        json!({"type": "record", "name": "geo.Address", "fields": [{"name": "city", "type": "City"}]});
    let address = parse(SchemaType::Avro, &address.to_string(), &[("geo.City", &city)]);
    let either = parse(SchemaType::Avro, r#"["geo.City", "geo.Address"]"#, &[("geo.Address", &address)]);
    assert_eq!(either.text(), r#"["geo.City","geo.Address"]"#);
    assert_eq!(either.decode(b"\x02\0").unwrap(), json!({"geo.Address": {"city": "OSLO"}}));
    let resolved = parse(SchemaType::Avro, &either.resolved_text().unwrap(), &[]);
    assert_eq!(resolved.decode(b"\x02\0"), either.decode(b"\x02\0"));
    let references = [("a".to_owned(), super::proto3("message M {}"))];
    assert_error(Schema::parse(SchemaType::Avro, "\"int\"", &references), "is of type PROTOBUF");
}

#[test]
fn forms_that_java_accepts_are_stored_in_the_standard_form() {
    let record = |fields: &str| format!(r#"{{"type":"record","name":"R","fields":[{fields}]}}"#);
    let defined = r#"{"type":"enum","name":"E","symbols":["A"]}"#;
    let two_fields =
        |a: &str, b: &str| record(&format!(r#"{{"name":"a","type":{a}}},{{"name":"b","type":{b}}}"#));
    let double = |default: &str| {
        record(&format!(r#"{{"name":"a","type":"double","doc":"a // b","default":{default}}}"#))
    };
    for (text, stored) in [
        (format!("/* \"Licence\" */\n{}", double("// 2\n1.5")), double("1.5")),
        (two_fields(defined, defined), two_fields(defined, "\"E\"")),
        (two_fields("\"E\"", defined), two_fields(defined, "\"E\"")),
        (double("\"+Infinity\""), double("\"Infinity\"")),
        (double("\"1.5\""), double("1.5")),
    ] {
        assert_eq!(super::parse(SchemaType::Avro, &text, &[]).text(), stored);
    }
}
