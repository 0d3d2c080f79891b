//! Property tests. `PROPTEST_RNG_SEED` selects their seed.

use std::sync::LazyLock;

use base64::Engine as _;
use base64::prelude::BASE64_STANDARD;
use klamm_schema_registry::schema::SchemaType;
use proptest::collection::vec;
use proptest::prelude::*;
use proptest::sample::Index;
use serde_json::{Value, json};

use super::invariants::{check_payload, check_schema};
use super::pairs::{Pair, pairs};
use super::protobuf::EVERY_CONSTRUCT;
use super::{avro, parse};

static PAIRS: LazyLock<Vec<Pair>> = LazyLock::new(pairs);

/// Returns an Avro schema with a value in decoded form. Named types are called `NAME`.
fn avro_with_value() -> impl Strategy<Value = (Value, Value)> {
    let leaf = prop_oneof![
        any::<bool>().prop_map(|value| (json!("boolean"), json!(value))),
        any::<i32>().prop_map(|value| (json!("int"), json!(value))),
        any::<i64>().prop_map(|value| (json!("long"), json!(value))),
        any::<i16>().prop_map(|value| (json!("float"), json!(f64::from(value) / 4.0))),
        proptest::num::f64::NORMAL.prop_map(|value| (json!("double"), json!(value))),
        ".*".prop_map(|value| (json!("string"), json!(value))),
        "[\\x00-\\xff]*".prop_map(|value| (json!("bytes"), json!(value))),
        "[\\x00-\\xff]{3}"
            .prop_map(|value| (json!({"type": "fixed", "name": "NAME", "size": 3}), json!(value))),
        "[AB]"
            .prop_map(|value| (json!({"type": "enum", "name": "NAME", "symbols": ["A", "B"]}), json!(value))),
        (-999..1000, 0..100).prop_map(|(whole, cents): (i32, i32)| {
            let schema = json!({"type": "bytes", "logicalType": "decimal", "precision": 5, "scale": 2});
            (schema, json!(format!("{whole}.{cents:02}")))
        }),
    ];
    let nested = leaf.prop_recursive(4, 24, 4, |inner| {
        prop_oneof![
            (inner.clone(), 0..3_usize).prop_map(|((ty, value), len)| (
                json!({"type": "array", "items": ty}),
                json!(vec![value; len])
            )),
            (inner.clone(), ".*")
                .prop_map(|((ty, value), key)| (json!({"type": "map", "values": ty}), json!({key: value}))),
            (inner.clone(), any::<bool>()).prop_map(|((ty, value), is_null)| match ty {
                Value::Array(_) => (ty, value),
                _ => (json!(["null", ty]), if is_null { Value::Null } else { value }),
            }),
            vec(inner, 0..4).prop_map(record),
        ]
    });
    vec(nested, 1..4).prop_map(record)
}

fn record(fields: Vec<(Value, Value)>) -> (Value, Value) {
    let fields = fields.into_iter().enumerate();
    let (types, values): (Vec<_>, Vec<_>) = fields
        .map(|(index, (ty, value))| {
            (json!({"name": format!("f{index}"), "type": ty}), (format!("f{index}"), value))
        })
        .unzip();
    (json!({"type": "record", "name": "NAME", "fields": types}), values.into_iter().collect())
}

/// Returns edits, each of which replaces a few bytes with bytes from elsewhere or with one byte.
fn edits() -> impl Strategy<Value = Vec<(Index, usize, Index, usize, Option<u8>)>> {
    vec(
        (any::<Index>(), 0..6_usize, any::<Index>(), 0..24_usize, proptest::option::weighted(0.3, 0..128_u8)),
        0..3,
    )
}

fn edit(original: &[u8], edits: &[(Index, usize, Index, usize, Option<u8>)]) -> Vec<u8> {
    let mut bytes = original.to_vec();
    for (at, removed, from, copied, byte) in edits {
        let at = at.index(bytes.len() + 1);
        let copied = original[from.index(original.len())..].iter().take(*copied).copied();
        match byte {
            Some(byte) => drop(bytes.splice(at..bytes.len().min(at + 1), [*byte])),
            None => drop(bytes.splice(at..bytes.len().min(at + removed), copied)),
        }
    }
    bytes
}

proptest! {
    #[test]
    fn avro_data_survives_a_round_trip((schema, value) in avro_with_value()) {
        let text = schema.to_string();
        let text: String = text.split_inclusive("NAME").zip(0..).map(|(part, n)| part.replace("NAME", &format!("n.T{n}"))).collect();
        let ours = avro(&serde_json::from_str(&text).unwrap());
        let encoded = ours.encode(&value, None).unwrap();
        prop_assert_eq!(ours.decode(&encoded).unwrap(), value);
        prop_assert_eq!(ours.incompatibilities(&ours), []);

        #[cfg(feature = "apache-avro")]
        {
            let theirs = apache_avro::Schema::parse_str(ours.text()).unwrap();
            prop_assert_eq!(theirs.canonical_form(), apache_avro::Schema::parse_str(&text).unwrap().canonical_form());
            let reader = apache_avro::reader::datum::GenericDatumReader::builder(&theirs).build().unwrap();
            let writer = apache_avro::writer::datum::GenericDatumWriter::builder(&theirs).build().unwrap();
            let decoded = reader.read_value(&mut &encoded[..]).unwrap();
            prop_assert_eq!(writer.write_value_to_vec(decoded).unwrap(), encoded);
        }
    }

    #[test]
    fn edited_schemas_and_random_payloads_keep_the_invariants(
        pair in any::<Index>(),
        edits in edits(),
        payloads in vec(vec(prop_oneof![0..20_u8, any::<u8>()], 0..24), 4),
    ) {
        let pair = pair.get(&PAIRS);
        let text = edit(pair.new.as_bytes(), &edits);
        if let Some(schema) = check_schema(pair.kind, &String::from_utf8_lossy(&text)) {
            schema.incompatibilities(&parse(pair.kind, &pair.old, &[]));
            payloads.iter().for_each(|payload| check_payload(&schema, payload));
        }
    }
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(ProptestConfig::default().cases / 4))]

    #[test]
    fn edited_protobuf_source_descriptors_and_payloads_keep_the_invariants(edits in edits()) {
        let schema = parse(SchemaType::Protobuf, EVERY_CONSTRUCT, &[]);
        let value = json!({"text": "t", "numbers": [1], "line": [{"next": {"text": ""}}],
            "things": {"1": {"@type": "t/p.M", "text": "inner"}}});
        let payload = schema.encode(&value, None).unwrap();
        check_payload(&schema, &edit(&payload, &edits));
        let descriptor = BASE64_STANDARD.decode(schema.serialized().unwrap()).unwrap();
        let source = String::from_utf8_lossy(&edit(EVERY_CONSTRUCT.as_bytes(), &edits)).into_owned();
        for text in [source, BASE64_STANDARD.encode(edit(&descriptor, &edits))] {
            if let Some(edited) = check_schema(SchemaType::Protobuf, &text) {
                check_payload(&edited, &payload);
            }
        }
    }
}
