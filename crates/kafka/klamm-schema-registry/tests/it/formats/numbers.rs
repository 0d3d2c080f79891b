//! Tests that numbers keep their value.

use klamm_schema_registry::schema::{Schema, SchemaType};
use serde_json::json;

use super::{assert_error, avro, parse, proto3};

fn round_trip(schema: &Schema, text: &str) -> String {
    let bytes = schema.encode_json(text.as_bytes(), None).expect("the value matches the schema");
    schema.decode_to_json(&bytes).expect("the encoded value can be decoded")
}

#[test]
fn decimals_of_any_precision_are_exact() {
    let decimal = |precision: u32| {
        avro(&json!({"type": "bytes", "logicalType": "decimal", "precision": precision, "scale": 2}))
    };
    assert_eq!(decimal(64).encode_json(b"\"12.50\"", None).unwrap(), 1250_i16.to_be_bytes());
    let long = "-12345678901234567890123456789012345678901234567890.12";
    for (text, decoded) in
        [(long, long), ("1234567890123456.78", "1234567890123456.78"), ("15e-1", "1.50"), ("0", "0.00")]
    {
        assert_eq!(round_trip(&decimal(64), text), format!("\"{decoded}\""));
    }
    for text in ["0.001", "1000", "1e300"] {
        assert_error(decimal(5).encode_json(text.as_bytes(), None), "a decimal with precision 5 and scale 2");
    }
    assert_error(decimal(u32::MAX).encode_json(b"\"1e999999999\"", None), "expected a decimal");
    assert_error(decimal(u32::MAX).decode(&[1; 100_000]), "more than 2000 digits");

    let big = avro(&json!({"type": "bytes", "logicalType": "big-decimal"}));
    assert_eq!(big.encode_json(b"12.50", None).unwrap(), [4, 0x04, 0xe2, 4]);
    assert_eq!([round_trip(&big, "12.50"), round_trip(&big, "1e3")], ["\"12.50\"", "\"1E+3\""]);
}

#[test]
fn union_prefers_a_branch_that_does_not_round() {
    let union = avro(&json!(["float", "double", "long"]));
    for (text, branch) in [("0.1", "float"), ("0.1234567891", "double"), ("9007199254740993", "long")] {
        assert_eq!(round_trip(&union, text), format!("{{\"{branch}\":{text}}}"));
    }
}

#[test]
fn json_documents_keep_their_digits() {
    let text = "[94.95886283158103,123456789012345678901234567890,0.10000000000000000001,1.50]";
    assert_eq!(round_trip(&parse(SchemaType::Json, "{}", &[]), text), text);
}

#[test]
fn protobuf_integers_are_not_rounded() {
    let schema = proto3("message M { uint64 a = 1; double b = 2; }");
    assert_eq!(
        round_trip(&schema, r#"{"a":18446744073709551615,"b":1e300}"#),
        r#"{"a":"18446744073709551615","b":1e+300}"#
    );
    for text in [r#"{"a":18446744073709551616}"#, r#"{"a":9007199254740993.0}"#] {
        assert_error(schema.encode_json(text.as_bytes(), None), "a: ");
    }
}
