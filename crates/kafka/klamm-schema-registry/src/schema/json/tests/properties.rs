//! Property tests. `PROPTEST_RNG_SEED` selects their seed.

use proptest::prelude::*;
use proptest::sample::{select, subsequence};
use serde_json::{Value, json};

use super::{parse, parse_text, validate, violations};

const TYPES: [&str; 6] = ["object", "array", "string", "number", "integer", "null"];

/// Generates schemas without the keywords for which Confluent's rules accept too much.
fn schema() -> impl Strategy<Value = Value> {
    let leaf = prop_oneof![
        any::<bool>().prop_map(Value::Bool),
        subsequence(&TYPES, 1..4).prop_map(|types| json!({ "type": types })),
        (
            select(&["minimum", "maximum", "exclusiveMinimum", "multipleOf"]),
            1..4,
            select(&["number", "integer"])
        )
            .prop_map(|(keyword, bound, kind)| json!({ "type": kind, keyword: bound })),
        (select(&["minLength", "maxLength"]), 0..3)
            .prop_map(|(keyword, bound)| json!({ "type": ["string", "null"], keyword: bound })),
        subsequence(vec![json!(1), json!(2), json!("a")], 1..3).prop_map(|values| json!({ "enum": values })),
    ];
    leaf.prop_recursive(3, 12, 2, |inner| {
        let member = prop_oneof![4 => inner.clone(), 1 => Just(json!({ "$ref": "#" }))];
        let properties = prop::collection::btree_map(select(&["a", "b"]), member.clone(), 0..3);
        let list = || prop::collection::vec(inner.clone(), 1..3);
        prop_oneof![
            (properties, inner.clone(), any::<bool>()).prop_map(|(properties, rest, is_required)| {
                let required: Vec<_> = properties.keys().filter(|_| is_required).collect();
                json!({ "type": "object", "properties": properties, "required": required, "additionalProperties": rest })
            }),
            member.prop_map(|items| json!({ "type": "array", "items": items })),
            (list(), inner.clone())
                .prop_map(|(items, rest)| json!({ "type": "array", "items": items, "additionalItems": rest })),
            (select(&["anyOf", "allOf"]), list()).prop_map(|(keyword, parts)| json!({ keyword: parts })),
            inner.clone().prop_map(|excluded| json!({ "not": excluded })),
            (inner.clone(), inner.clone()).prop_map(|(condition, then)| json!({ "if": condition, "then": then })),
        ]
    })
}

fn document() -> impl Strategy<Value = Value> {
    let leaf =
        select(vec![json!(null), json!(0), json!(1), json!(2), json!(2.5), json!(6), json!(""), json!("a")]);
    leaf.prop_recursive(2, 6, 2, |inner| {
        prop_oneof![
            prop::collection::vec(inner.clone(), 0..3).prop_map(Value::from),
            prop::collection::btree_map(select(&["a", "b", "c"]), inner, 0..3).prop_map(Value::from_iter),
        ]
    })
}

/// Generates JSON from keywords and fragments, which is seldom a valid schema.
fn keyword_soup() -> impl Strategy<Value = Value> {
    let keywords = "$ref $id $anchor $schema $dynamicRef type enum const items prefixItems properties required \
                    patternProperties dependencies oneOf allOf not if then pattern minimum exclusiveMinimum \
                    maxLength multipleOf contains minContains definitions a";
    let keywords: Vec<&str> = keywords.split_whitespace().collect();
    let strings = vec![
        "#",
        "#/a",
        "#/not",
        "#a",
        "a",
        "a#a",
        "urn:a",
        "//[",
        "%ff",
        "object",
        "(",
        "\\",
        super::DRAFT_2020,
    ];
    let leaf = prop_oneof![
        select(strings).prop_map(Value::from),
        "\\PC{0,3}|[\\x00-\\x22]".prop_map(Value::from),
        any::<bool>().prop_map(Value::from),
        select(vec![0.0, -1.0, 2.0, 1e-9, 1e300]).prop_map(Value::from),
        Just(json!({})),
    ];
    leaf.prop_recursive(4, 16, 3, move |inner| {
        prop_oneof![
            1 => prop::collection::vec(inner.clone(), 0..3).prop_map(Value::from),
            4 => prop::collection::btree_map(select(keywords.clone()), inner, 0..3).prop_map(Value::from_iter),
        ]
    })
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(64))]

    #[test]
    fn a_compatible_reader_accepts_the_writers_documents(
        schemas in prop::collection::vec(schema(), 6),
        documents in prop::collection::vec(document(), 30),
    ) {
        let schemas: Vec<_> = schemas.iter().map(|schema| parse(schema).unwrap()).collect();
        let validity = |schema| documents.iter().map(|document| validate(schema, document).is_ok()).collect::<Vec<_>>();
        let schemas: Vec<_> = schemas.iter().map(|schema| (schema, validity(schema))).collect();
        for (writer, written) in &schemas {
            prop_assert_eq!(violations(writer, writer), "");
            for (reader, read) in schemas.iter().filter(|(reader, _)| violations(reader, writer).is_empty()) {
                let lost = (0..documents.len()).find(|&index| written[index] && !read[index]);
                prop_assert_eq!(lost.map(|index| &documents[index]), None, "{:?} reads {:?}", reader, writer);
            }
        }
    }
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(1000))]

    #[test]
    fn any_json_is_rejected_or_usable(source in keyword_soup(), document in document()) {
        if let Ok(schema) = parse_text(&format!("{source:#}")) {
            let reparsed = parse_text(schema.text()).unwrap();
            prop_assert_eq!(reparsed.text(), schema.text());
            prop_assert_eq!(violations(&reparsed, &schema), "");
            let normalized = parse_text(&schema.normalized_text()).unwrap();
            prop_assert_eq!(normalized.text(), schema.normalized_text());
            let result = validate(&schema, &document);
            prop_assert!(!result.as_ref().is_err_and(|error| error.contains("cannot validate")), "{:?}", result);
        }
    }

    #[test]
    fn stored_numbers_keep_their_value(number in r"-?(0|[1-9][0-9]{0,4})(\.[0-9]{1,8})?([eE][-+]?[0-9]{1,2})?") {
        let schema = parse_text(&format!(r#"{{"x":{number}}}"#)).unwrap();
        let stored = schema.text().trim_start_matches(r#"{"x":"#).trim_end_matches('}');
        prop_assert_eq!(stored.parse::<f64>(), number.parse::<f64>());
    }
}
