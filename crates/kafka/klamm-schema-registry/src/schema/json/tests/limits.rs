//! Huge, deep and exponentially expanding schemas. Test threads have a 2 MiB stack, like tokio's.

use serde_json::{Value, json};

use super::super::limits::{MAX_SUBSCHEMAS, MAX_VALIDATION_DEPTH};
use super::{parse, parse_text, validate, violations};

/// Returns `length` definitions, of which each uses the next, followed by `last`.
fn chain(length: usize, link: impl Fn(Value) -> Value, last: Value) -> Value {
    let reference = |index: usize| json!({ "$ref": format!("#/definitions/{index}") });
    let definitions = (0..length).map(|index| (index.to_string(), link(reference(index + 1))));
    let definitions: Value = definitions.chain([(length.to_string(), last)]).collect();
    json!({ "$ref": "#/definitions/0", "definitions": definitions })
}

#[test]
fn deep_and_huge_schemas_are_rejected() {
    for depth in [101, 100_000] {
        let text = r#"{"not":"#.repeat(depth) + "true" + &"}".repeat(depth);
        assert!(parse_text(&text).unwrap_err().contains("more than 100 levels deep"));
    }
    let wide = json!({ "anyOf": vec![true; MAX_SUBSCHEMAS] });
    assert!(parse(&wide).unwrap_err().contains("more than 10000 subschemas"));
    let patterns = json!({ "anyOf": vec![json!({ "pattern": "((a{999}){999}){999}" }); 100] });
    assert!(parse(&patterns).unwrap_err().contains("regular expressions"));
    let long_id = json!({ "$id": "a".repeat(3000), "items": { "$ref": "#" } });
    assert!(parse(&long_id).unwrap_err().contains("more than 2048 bytes"));
}

#[test]
fn a_long_chain_of_references_does_not_overflow_the_stack() {
    let aliases = parse(&chain(5000, |next| next, json!({ "type": "string" }))).unwrap();
    assert_eq!(violations(&aliases, &aliases), "");
    assert!(validate(&aliases, &json!("a")).unwrap_err().contains("more than 100 nested subschemas"));
    let links: [fn(Value) -> Value; 3] = [
        |next| json!({ "properties": { "next": next } }),
        |next| json!({ "anyOf": [next] }),
        |next| json!({ "not": next }),
    ];
    for link in links {
        let nested = parse(&chain(500, link, json!({ "type": "string" }))).unwrap();
        assert_eq!(violations(&nested, &nested), "TOO_COMPLEX #");
    }
    let cycle = chain(5000, |next| next, json!({ "$ref": "#/definitions/0" }));
    assert!(parse(&cycle).unwrap_err().contains("never ends"));
}

#[test]
fn validation_at_the_depth_limit_fits_the_stack() {
    let depth = MAX_VALIDATION_DEPTH / 2 - 1;
    let schema = parse(&chain(depth, |next| json!({ "properties": { "a": next } }), json!(false))).unwrap();
    let document = (0..depth).fold(json!(1), |inner, _| json!({ "a": inner }));
    assert!(validate(&schema, &document).unwrap_err().contains("allows no value here"));
    let recursive = parse(&json!({ "additionalProperties": { "$ref": "#" } })).unwrap();
    assert_eq!(validate(&recursive, &document), Ok(()));
    assert!(validate(&recursive, &json!({ "a": document })).unwrap_err().contains("nested subschemas"));
}

#[test]
fn exponential_expansion_gets_a_verdict_or_an_error() {
    let links: [fn(Value) -> Value; 3] = [
        |next| json!({ "allOf": [next, next] }),
        |next| json!({ "anyOf": [next, next] }),
        |next| json!({ "properties": { "left": next, "right": next } }),
    ];
    for (index, link) in links.into_iter().enumerate() {
        let [narrow, wide] =
            ["integer", "number"].map(|kind| parse(&chain(40, link, json!({ "type": kind }))));
        let (narrow, wide) = (narrow.unwrap(), wide.unwrap());
        assert_eq!(violations(&wide, &narrow), "");
        assert_ne!(violations(&narrow, &wide), "");
        assert_eq!(validate(&wide, &json!(1)).is_err_and(|error| error.contains("steps")), index < 2);
    }
}

#[test]
fn large_unions_are_compared_up_to_the_step_limit() {
    let union = |tags: Vec<usize>| {
        parse(&json!({ "oneOf": tags.into_iter().map(|tag| json!({ "const": tag })).collect::<Value>() }))
            .unwrap()
    };
    let old = union((0..1000).collect());
    assert_eq!(violations(&union((0..1001).collect()), &old), "");
    assert_eq!(violations(&union((0..1000).rev().collect()), &old), "TOO_COMPLEX #");
}
