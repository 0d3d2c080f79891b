//! What must be true for any input. The property tests and the fuzz target `schema` check this.

use klamm_schema_registry::schema::{Schema, SchemaType};

/// Checks that nothing panics, and that the forms of an accepted schema are accepted too.
pub(crate) fn check_schema(kind: SchemaType, text: &str) -> Option<Schema> {
    let schema = Schema::parse(kind, text, &[]).ok()?;
    let parse = |text: &str| Schema::parse(kind, text, &[]);
    let stored = parse(schema.text()).unwrap_or_else(|error| panic!("{error}\n{}", schema.text()));
    assert_eq!(stored.text(), schema.text());
    // The other forms can be longer, and so exceed a limit.
    if let Ok(normalized) = parse(&schema.normalized_text()) {
        assert_eq!(normalized.normalized_text(), normalized.text());
        normalized.incompatibilities(&schema);
    }
    if let Some(Ok(descriptor)) = schema.serialized().as_deref().map(parse) {
        descriptor.incompatibilities(&schema);
    }
    Some(schema)
}

/// Checks that nothing panics, and that what is encoded can be decoded.
pub(crate) fn check_payload(schema: &Schema, payload: &[u8]) {
    let values = [schema.decode(payload).ok(), serde_json::from_slice(payload).ok()];
    for value in values.into_iter().flatten() {
        // Protobuf's JSON mapping can read some values that it cannot write, such as field masks.
        if let Ok(Err(error)) = schema.encode(&value, None).map(|encoded| schema.decode(&encoded)) {
            let is_limit = error.to_string().contains("more than");
            assert!(is_limit || schema.kind() == SchemaType::Protobuf, "{value}: {error}");
        }
    }
}
