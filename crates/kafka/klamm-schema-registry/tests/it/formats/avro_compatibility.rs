//! Pairs of Avro schemas, with verdicts from the specification's section "Schema Resolution".

use serde_json::{Value, json};

use super::{avro, broken_rules};

fn record(name: &str, fields: &[(&str, Value)]) -> Value {
    let fields: Vec<_> = fields.iter().map(|(name, ty)| json!({"name": name, "type": ty})).collect();
    json!({"type": "record", "name": name, "fields": fields})
}

#[track_caller]
fn assert_rules(reader: Value, writer: Value, expected: &str) {
    assert_eq!(broken_rules(&avro(&reader), &avro(&writer)), expected);
}

#[test]
fn only_the_listed_promotions_are_allowed() {
    let promotions =
        "int>long int>float int>double long>float long>double float>double string>bytes bytes>string";
    let primitives = ["null", "boolean", "int", "long", "float", "double", "bytes", "string"];
    for (writer, reader) in primitives.iter().flat_map(|writer| primitives.map(|reader| (*writer, reader))) {
        let is_allowed =
            writer == reader || promotions.split(' ').any(|pair| pair == format!("{writer}>{reader}"));
        let expected = if is_allowed { String::new() } else { format!("TYPE_MISMATCH {reader}") };
        assert_rules(json!(reader), json!(writer), &expected);
    }
}

#[test]
fn rejections_name_the_rule_and_the_path() {
    let nested = |ty| {
        record("R", &[("a", json!({"type": "map", "values": {"type": "array", "items": ["null", ty]}}))])
    };
    let fixed = |name, size| json!({"type": "fixed", "name": name, "size": size});
    let enumeration = |symbols| json!({"type": "enum", "name": "E", "symbols": symbols});
    for (reader, writer, expected) in [
        (json!("int"), json!("long"), "MISSING_UNION_BRANCH R.a{}[]"),
        (fixed("F", 1), fixed("F", 2), "FIXED_SIZE_MISMATCH R.a{}[]"),
        (enumeration(json!(["A"])), enumeration(json!(["B", "A"])), "MISSING_ENUM_SYMBOLS R.a{}[]"),
        (enumeration(json!(["A", "B"])), enumeration(json!(["B", "A"])), ""),
        (
            record("I", &[("x", json!("int"))]),
            record("I", &[]),
            "READER_FIELD_MISSING_DEFAULT_VALUE R.a{}[].x",
        ),
        (
            record("I", &[("x", fixed("F", 1))]),
            record("I", &[("x", fixed("G", 1))]),
            "NAME_MISMATCH R.a{}[].x",
        ),
    ] {
        assert_rules(nested(reader), nested(writer), expected);
    }
    assert_rules(fixed("E", 1), enumeration(json!(["A"])), "TYPE_MISMATCH E");
    assert_rules(
        json!({"type": "map", "values": "int"}),
        json!({"type": "array", "items": "int"}),
        "TYPE_MISMATCH map",
    );
}

#[test]
fn every_problem_is_reported() {
    let reader = record("R", &[("a", json!("int")), ("b", json!("int")), ("c", json!("int"))]);
    let writer = record("R", &[("a", json!("long")), ("b", json!(["int", "null"]))]);
    assert_rules(
        reader,
        writer,
        "READER_FIELD_MISSING_DEFAULT_VALUE R.c, TYPE_MISMATCH R.a, TYPE_MISMATCH R.b",
    );
}

#[test]
fn each_branch_of_the_writer_needs_a_branch_of_the_reader() {
    assert_rules(json!("double"), json!(["int", "long", "float"]), "");
    assert_rules(json!(["string", "double"]), json!(["bytes", "int"]), "");
    assert_rules(json!("int"), json!([]), "");
    assert_rules(json!([]), json!("int"), "MISSING_UNION_BRANCH union");
    let events = |ty: &str| json!([record("A", &[]), record("B", &[("x", json!(ty))])]);
    assert_rules(events("int"), events("long"), "TYPE_MISMATCH union<B>.x");
}

#[test]
fn only_the_default_of_the_readers_enum_counts() {
    let writer = json!({"type": "enum", "name": "E", "symbols": ["A", "B"], "default": "A"});
    assert_rules(json!({"type": "enum", "name": "E", "symbols": ["A"]}), writer, "MISSING_ENUM_SYMBOLS E");
}

#[test]
fn failure_in_a_recursive_type_reaches_every_use() {
    // `v1.A` reads the first field, but `v2.A` is tried first, and with it the recursive `B`.
    let inner = record("v2.B", &[("a", json!(["null", "v2.A"]))]);
    let narrowed = record("v2.A", &[("b", inner), ("x", json!("int"))]);
    let reader = record("R", &[("first", json!([narrowed, record("v1.A", &[])])), ("second", json!("v2.B"))]);
    let inner = record("v2.B", &[("a", json!(["null", "v2.A"]))]);
    let writer = record(
        "R",
        &[("first", record("v2.A", &[("b", inner), ("x", json!("long"))])), ("second", json!("v2.B"))],
    );
    assert_rules(reader, writer, "TYPE_MISMATCH R.second.a.x");
}
