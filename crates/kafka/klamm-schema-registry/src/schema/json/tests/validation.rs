//! Decoding and encoding of documents.

use serde_json::json;

use super::{parse, validate};

#[test]
fn a_valid_document_round_trips() {
    let price = json!({ "type": "number", "multipleOf": 0.01 });
    let schema =
        parse(&json!({ "properties": { "price": price, "at": { "format": "date-time" } } })).unwrap();
    let order = json!({ "price": 19.99, "at": "2024-01-01T00:00:00" });
    assert_eq!(schema.decode(&schema.encode(&order, None).unwrap()), Ok(order));
}

#[test]
fn an_invalid_document_is_rejected_with_its_location() {
    let line = json!({
        "type": "object",
        "properties": { "sku": { "pattern": "^\\d+$" } },
        "required": ["sku"],
        "additionalProperties": false,
    });
    let schema = parse(&json!({ "items": { "oneOf": [{ "type": "null" }, line] } })).unwrap();
    for (document, expected) in [
        (json!([null, { "sku": "٣" }]), "at #/1/sku: '٣' does not match pattern"),
        (json!([{}]), "at #/0: missing properties 'sku'"),
        (json!([{ "sku": "1", "gift": true }]), "'gift' not allowed"),
    ] {
        let error = validate(&schema, &document).unwrap_err();
        assert!(error.contains(expected), "{error}");
        assert_eq!(schema.encode(&document, None).unwrap_err().to_string(), error);
    }
    assert!(schema.decode(b"\x02ab").unwrap_err().to_string().starts_with("the payload is not JSON"));
}

#[test]
fn a_pattern_with_lookahead_is_accepted_and_not_checked() {
    let schema = json!({
        "properties": { "email": { "type": "string", "pattern": "^(?!\\.).+@.+$" } },
        "patternProperties": { "^(?=x-)": true },
        "additionalProperties": false,
    });
    let schema = parse(&schema).unwrap();
    assert_eq!(validate(&schema, &json!({ "email": "a@b", "x-trace": 1 })), Ok(()));
    assert!(validate(&schema, &json!({ "email": 1 })).is_err());
}
