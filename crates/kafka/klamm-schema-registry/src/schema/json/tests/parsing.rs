//! The stored text, invalid schemas, and the resolution of references.

use std::io::ErrorKind;
use std::net::TcpListener;

use serde_json::json;
use url::Url;

use super::{DRAFT_4, DRAFT_2020, parse, parse_text, parse_with, validate};

#[test]
fn stored_text_keeps_key_order_and_normalized_text_sorts_keys() {
    let schema = parse_text(
        "{ \"type\": \"object\",\n \"required\": [\"id\", \"at\"], \"x\": {\"b\": 1, \"a\": []} }",
    );
    let schema = schema.unwrap();
    assert_eq!(schema.text(), r#"{"type":"object","required":["id","at"],"x":{"b":1,"a":[]}}"#);
    assert_eq!(schema.normalized_text(), r#"{"required":["id","at"],"type":"object","x":{"a":[],"b":1}}"#);
    assert_eq!(parse_text(" true ").unwrap().text(), "true");
}

#[test]
fn stored_text_prints_numbers_and_strings_as_confluents_registry_does() {
    let schema = parse_text(r#"{"minimum":1.50,"maximum":1e3,"title":"Gr\u00f6\u00dfe \/ kg"}"#).unwrap();
    assert_eq!(schema.text(), r#"{"minimum":1.50,"maximum":1E+3,"title":"Größe / kg"}"#);
    let schema =
        parse_text(r#"{"x":[-0,-0.0,0.000001,0.0000001,12.5e-1,-125e1,15e0,123456789012345678901]}"#);
    assert_eq!(
        schema.unwrap().text(),
        r#"{"x":[0,0.0,0.000001,1E-7,1.25,-1.25E+3,15,123456789012345678901]}"#
    );
}

#[test]
fn an_invalid_schema_is_rejected_with_its_location() {
    for (text, expected) in [
        ("{", "not valid JSON"),
        ("[]", "the schema at # is []; it must be an object or a boolean"),
        (r#"{"type":"text"}"#, r#""type" at # is "text"; it must be one or more of object"#),
        (r#"{"items":{"maxLength":"ten"}}"#, r#""maxLength" at #/items is "ten"; it must be a non-negative"#),
        (r#"{"properties":{"a":{"required":true}}}"#, r#""required" at #/properties/a is true"#),
        (r#"{"multipleOf":0}"#, "it must be a positive number"),
        (r##"{"$ref":"#/definitions/Missing"}"##, "points to a subschema that does not exist"),
        (r#"{"$ref":"address.json"}"#, r#"no reference is named "address.json""#),
        (r##"{"$ref":"#"}"##, "the $ref cycle through # never ends"),
        (
            r##"{"items":{"anyOf":[{"not":{"$ref":"#/items"}}]}}"##,
            "the $ref cycle through #/items never ends",
        ),
    ] {
        let error = parse_text(text).unwrap_err();
        assert!(error.contains(expected), "{text}: {error}");
    }
}

#[test]
fn a_reference_is_found_by_its_name_or_its_id() {
    let address = || {
        let city = json!({ "type": "string" });
        parse(&json!({ "$id": "urn:shop:address", "definitions": { "City": city } })).unwrap()
    };
    for (id, name, uri) in [
        ("", "address.json", "address.json"),
        ("", "../common/address.json", "./../common/address.json"),
        ("urn:shop:customer", "address.json", "address.json"),
        ("https://shop.example/customer.json", "https://shop.example/address.json", "address.json"),
        ("https://shop.example/customer.json", "address.json", "/address.json"),
        ("", "address-v1", "urn:shop:address"),
    ] {
        let schema = json!({ "$id": id, "items": { "$ref": format!("{uri}#/definitions/City") } });
        let schema = parse_with(&schema, vec![(name, address())]);
        assert!(
            validate(&schema, &json!(["Oslo"])).is_ok() && validate(&schema, &json!([1])).is_err(),
            "{uri}"
        );
    }
}

#[test]
fn each_reference_keeps_its_own_draft_and_references() {
    let wrapper = |id| parse_with(&json!({ "$ref": "id.json" }), vec![("id.json", parse(&id).unwrap())]);
    let old = wrapper(json!({ "$schema": DRAFT_4, "minimum": 0, "exclusiveMinimum": true }));
    let new = wrapper(json!({ "type": "string" }));
    let pair = json!({ "$schema": DRAFT_2020, "prefixItems": [{ "$ref": "old" }, { "$ref": "new" }] });
    let pair = parse_with(&pair, vec![("old", old), ("new", new)]);
    assert_eq!(validate(&pair, &json!([1, "a"])), Ok(()));
    assert!(validate(&pair, &json!([0, "a"])).unwrap_err().contains("at #/0"));
    assert!(validate(&pair, &json!([1, 1])).unwrap_err().contains("at #/1"));
}

#[test]
fn nothing_is_loaded_from_the_disk_or_the_network() {
    let directory = tempfile::tempdir().unwrap();
    let file = directory.path().join("string.json");
    std::fs::write(&file, r#"{"type":"string"}"#).unwrap();
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    listener.set_nonblocking(true).unwrap();
    let http = format!("http://{}/string.json", listener.local_addr().unwrap());

    for url in [Url::from_file_path(&file).unwrap().as_str(), &http] {
        let relative = json!({ "$id": url.replace("string.json", "root.json"), "$ref": "string.json" });
        for schema in [json!({ "$ref": url }), json!({ "$schema": DRAFT_2020, "$dynamicRef": url }), relative]
        {
            assert!(parse(&schema).unwrap_err().contains("never loaded from the network or the disk"));
        }
        assert_eq!(validate(&parse(&json!({ "$schema": url })).unwrap(), &json!(1)), Ok(()));
        // A reference with this name is used in place of what the URL has.
        let schema =
            parse_with(&json!({ "$ref": url }), vec![(url, parse(&json!({ "type": "null" })).unwrap())]);
        assert_eq!(validate(&schema, &json!(null)), Ok(()));
    }
    assert_eq!(listener.accept().unwrap_err().kind(), ErrorKind::WouldBlock);
}
