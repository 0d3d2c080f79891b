//! Pairs of schemas: those observed on Confluent's registry, and others from the specification.

use serde_json::{Value, json};

use super::{DRAFT_4, DRAFT_2020, parse, parse_text, parse_with, violations};

#[test]
fn verdicts_match_those_observed_on_confluents_registry() {
    let pairs: Vec<Value> = serde_json::from_str(include_str!("../../../../tests/data/pairs.json")).unwrap();
    let pairs: Vec<_> = pairs.iter().filter(|pair| pair["type"] == "JSON").collect();
    assert_eq!(pairs.len(), 81);
    for pair in pairs {
        let [old, new] = ["old", "new"].map(|key| parse_text(pair[key].as_str().unwrap()).unwrap());
        for (level, found) in [("backward", violations(&new, &old)), ("forward", violations(&old, &new))] {
            assert_eq!(pair[level], found.is_empty(), "{}, {level}: {found}", pair["case"]);
        }
    }
}

/// Asserts the violations when `new` reads `old`, and when `old` reads `new`.
#[track_caller]
fn assert_pair(old: Value, new: Value, backward: &str, forward: &str) {
    let (old, new) = (parse(&old).unwrap(), parse(&new).unwrap());
    assert_eq!((violations(&new, &old).as_str(), violations(&old, &new).as_str()), (backward, forward));
}

#[test]
fn bounds_may_only_widen() {
    let widened = |kind: &str, keyword: &str, old: Value, new: Value| {
        let schema = |bound| json!({ "type": kind, keyword: bound });
        assert_pair(schema(old.clone()), schema(new), "", "BOUND_NARROWED #");
        assert_pair(schema(old), json!({ "type": kind }), "", "BOUND_ADDED #");
    };
    widened("number", "minimum", json!(0.5), json!(-1));
    widened("number", "exclusiveMinimum", json!(1), json!(0));
    widened("number", "exclusiveMaximum", json!(1), json!(1.5));
    widened("integer", "maximum", json!(u64::MAX - 1), json!(u64::MAX));
    widened("string", "minLength", json!(2), json!(1));
    widened("array", "maxItems", json!(2), json!(3));
    widened("object", "minProperties", json!(2), json!(1));
    let draft_4 =
        |is_exclusive| json!({ "$schema": DRAFT_4, "maximum": 5, "exclusiveMaximum": is_exclusive });
    assert_pair(draft_4(true), draft_4(false), "", "BOUND_ADDED #");
    assert_pair(draft_4(true), json!({ "exclusiveMaximum": 5 }), "", "BOUND_ADDED #");
}

#[test]
fn keywords_for_types_that_are_never_written_do_not_matter() {
    let new = json!({ "type": ["string", "integer"], "minimum": 1 });
    assert_pair(json!({ "type": "string" }), new, "", "TYPE_MISMATCH #");
    assert_pair(json!(false), json!({ "type": "null" }), "", "TYPE_MISMATCH #");
    assert_pair(json!({ "maxLength": 5 }), json!({ "type": "string" }), "TYPE_MISMATCH #", "BOUND_ADDED #");
    assert_pair(json!(true), json!({ "title": "anything" }), "", "");
}

#[test]
fn scalar_constraints_compare_by_value() {
    let multiple = |divisor: f64| json!({ "type": "number", "multipleOf": divisor });
    assert_pair(multiple(0.3), multiple(0.1), "", "MULTIPLE_OF_CHANGED #");
    assert_pair(multiple(6.0), multiple(4.0), "MULTIPLE_OF_CHANGED #", "MULTIPLE_OF_CHANGED #");
    assert_pair(json!({ "enum": [1, { "a": [2] }] }), json!({ "enum": [{ "a": [2.0] }, 1.0] }), "", "");
    assert_pair(json!({ "enum": [1] }), json!({ "enum": ["1"] }), "ENUM_NARROWED #", "ENUM_NARROWED #");
    assert_pair(
        json!({ "pattern": "^a" }),
        json!({ "pattern": "^b" }),
        "PATTERN_CHANGED #",
        "PATTERN_CHANGED #",
    );
}

#[test]
fn partially_open_objects_cover_added_and_removed_properties() {
    let object = |properties: Value| {
        json!({
            "properties": properties,
            "patternProperties": { "^n_\\d$": { "type": "integer" } },
            "additionalProperties": { "type": "string" },
        })
    };
    assert_pair(object(json!({})), object(json!({ "note": { "type": "string" } })), "", "");
    assert_pair(
        object(json!({})),
        object(json!({ "n_1": { "type": "number" } })),
        "",
        "PROPERTY_NOT_COVERED #, TYPE_MISMATCH #/patternProperties/^n_\\d$",
    );
    assert_pair(
        object(json!({})),
        object(json!({ "a/b": { "type": "string", "maxLength": 3 } })),
        "PROPERTY_NOT_COVERED #/properties/a~1b, BOUND_ADDED #/properties/a~1b",
        "",
    );
}

#[test]
fn every_violation_is_reported_with_its_path_and_reason() {
    let old = json!({ "type": "object", "properties": { "id": { "type": "number" } } });
    let new = json!({
        "type": "object",
        "properties": { "id": { "$ref": "#/definitions/Id" }, "note": { "type": "string" } },
        "required": ["id"],
        "additionalProperties": false,
        "definitions": { "Id": { "type": "integer" } },
    });
    let found = parse(&new).unwrap().incompatibilities(&parse(&old).unwrap());
    assert_eq!(
        found[0].to_string(),
        "TYPE_MISMATCH at #/definitions/Id: the writer allows number, but the reader accepts integer"
    );
    assert_pair(
        old,
        new,
        "TYPE_MISMATCH #/definitions/Id, PROPERTY_ADDED_TO_OPEN_CONTENT_MODEL #/properties/note, \
         CONTENT_MODEL_CLOSED #, REQUIRED_PROPERTY_ADDED #/properties/id",
        "",
    );
}

#[test]
fn dependencies_compare_across_drafts() {
    let old = json!({ "dependencies": { "card": ["expiry"], "iban": { "minProperties": 2 } } });
    let new = json!({
        "$schema": DRAFT_2020,
        "dependentRequired": { "card": ["expiry"] },
        "dependentSchemas": { "iban": { "minProperties": 2 } },
    });
    assert_pair(old.clone(), new, "", "");
    assert_pair(old, json!({}), "", "DEPENDENCY_ADDED #, DEPENDENCY_ADDED #/dependencies/iban");
}

#[test]
fn tuples_follow_their_content_model() {
    let (text, number) = (json!({ "type": "string" }), json!({ "type": "number" }));
    let tuple =
        |items: Value, rest: Value| json!({ "type": "array", "items": items, "additionalItems": rest });
    let (short, long) = (json!([text]), json!([text, number]));
    let open = |items: &Value| tuple(items.clone(), json!(true));
    let closed = |items: &Value| tuple(items.clone(), json!(false));
    assert_pair(open(&short), open(&long), "ITEM_ADDED_TO_OPEN_TUPLE #/items/1", "");
    assert_pair(closed(&short), closed(&long), "", "TUPLE_SHORTENED #");
    assert_pair(closed(&long), open(&long), "", "TUPLE_SHORTENED #");
    assert_pair(open(&short), json!({ "type": "array" }), "", "ITEM_ADDED_TO_OPEN_TUPLE #/items/0");
    assert_pair(
        tuple(short.clone(), text.clone()),
        json!({ "type": "array", "items": text }),
        "TUPLE_CHANGED_TO_LIST #",
        "",
    );
}

#[test]
fn unions_match_branches_in_any_order() {
    let (text, none) = (json!({ "type": "string" }), json!({ "type": "null" }));
    let short = json!({ "type": "string", "maxLength": 3 });
    assert_pair(json!({ "oneOf": [text, none] }), json!({ "oneOf": [none, text] }), "", "");
    assert_pair(json!({ "type": ["string", "null"] }), json!({ "anyOf": [none, text] }), "", "");
    assert_pair(
        json!({ "oneOf": [text, none] }),
        json!({ "anyOf": [text, none] }),
        "",
        "CHANGED_TO_ONE_OF #",
    );
    assert_pair(json!({ "anyOf": [text] }), text.clone(), "", "");
    assert_pair(text.clone(), json!({ "anyOf": [{ "anyOf": [none, text] }] }), "", "TYPE_MISMATCH #");
    assert_pair(
        json!({ "anyOf": [none, short] }),
        json!({ "anyOf": [none, text] }),
        "",
        "NO_MATCHING_BRANCH #, BOUND_ADDED #/anyOf/1",
    );
}

#[test]
fn a_changed_variant_is_explained_by_the_branch_with_its_tag() {
    let variant =
        |tag, amount| json!({ "properties": { "kind": { "const": tag }, "amount": { "type": amount } } });
    let events = |refund| json!({ "oneOf": [variant("order", "number"), variant("refund", refund)] });
    let backward = "NO_MATCHING_BRANCH #, TYPE_MISMATCH #/oneOf/1/properties/amount";
    assert_pair(events("number"), events("integer"), backward, "");
}

#[test]
fn conjunctions_negations_and_conditions_compare_by_part() {
    let (lower, upper) = (json!({ "minimum": 1 }), json!({ "maximum": 9 }));
    assert_pair(json!({ "allOf": [lower, upper] }), json!({ "allOf": [upper, lower] }), "", "");
    assert_pair(json!({ "allOf": [lower, upper] }), lower.clone(), "", "BOUND_ADDED #/allOf/1");
    let not = |kind| json!({ "not": { "type": kind } });
    assert_pair(not("number"), not("integer"), "", "NOT_EXTENDED #");
    let conditional = |condition: &Value, limit| json!({ "if": condition, "then": { "maximum": limit } });
    assert_pair(conditional(&lower, 5), conditional(&lower, 6), "", "BOUND_NARROWED #/then");
    assert_pair(conditional(&lower, 5), conditional(&upper, 5), "CONDITION_CHANGED #", "CONDITION_CHANGED #");
}

#[test]
fn a_recursive_schema_equals_its_unrolled_form() {
    let list = |value, next| json!({ "properties": { "value": { "type": value }, "next": next } });
    let root = || json!({ "$ref": "#" });
    assert_pair(list("number", root()), list("number", list("number", root())), "", "");
    let backward = "TYPE_MISMATCH #/properties/next/properties/value";
    assert_pair(list("number", root()), list("number", list("integer", root())), backward, "");
}

#[test]
fn an_assumption_from_a_failed_branch_is_discarded() {
    // Comparing `B` for the first branch of `first` assumes that `A` is accepted, which then fails.
    let schema = |kind| {
        json!({
            "properties": {
                "first": { "anyOf": [{ "$ref": "#/definitions/A" }, true] },
                "second": { "$ref": "#/definitions/B" },
            },
            "definitions": {
                "A": { "properties": { "b": { "$ref": "#/definitions/B" }, "z": { "type": kind } } },
                "B": { "properties": { "a": { "$ref": "#/definitions/A" } } },
            },
        })
    };
    assert_pair(schema("number"), schema("integer"), "TYPE_MISMATCH #/definitions/A/properties/z", "");
}

#[test]
fn a_violation_in_a_reference_names_the_reference() {
    let customer = |zip| {
        let address = parse(&json!({ "properties": { "zip": { "type": zip } } })).unwrap();
        let schema = json!({ "properties": { "home": { "$ref": "address.json" } } });
        parse_with(&schema, vec![("address.json", address)])
    };
    assert_eq!(violations(&customer("number"), &customer("integer")), "");
    assert_eq!(
        violations(&customer("string"), &customer("integer")),
        "TYPE_MISMATCH address.json#/properties/zip"
    );
}
