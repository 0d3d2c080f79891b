//! Lenient JSON accessors, which treat a missing value as null.

use std::collections::BTreeMap;

use tinyjson::JsonValue;

static NULL: JsonValue = JsonValue::Null;

/// Accessors that return a default if a value is missing or has another type.
pub(crate) trait Json {
    /// Returns an object's field, or null.
    fn at(&self, name: &str) -> &JsonValue;
    /// Returns an array's elements, or an empty slice.
    fn elements(&self) -> &[JsonValue];
    /// Returns the value if it is a string.
    fn as_text(&self) -> Option<&str>;
    /// Returns a number as an integer. Offsets are far too small to lose precision as floats.
    fn number(&self) -> Option<i64>;
    /// Returns `true` if the value is the boolean `true`.
    fn is_true(&self) -> bool;

    /// Returns the string, or an empty string.
    fn string_or_empty(&self) -> String {
        self.as_text().unwrap_or_default().to_owned()
    }

    /// Returns the number as an `i32`, or Kafka's sentinel -1 if it is missing or out of range.
    fn int_or_minus_one(&self) -> i32 {
        self.integer().unwrap_or(-1)
    }

    /// Returns the number if it is in the range of `T`.
    fn integer<T: TryFrom<i64>>(&self) -> Option<T> {
        self.number()?.try_into().ok()
    }
}

impl Json for JsonValue {
    fn at(&self, name: &str) -> &JsonValue {
        match self {
            Self::Object(values) => values.get(name).unwrap_or(&NULL),
            _ => &NULL,
        }
    }

    fn elements(&self) -> &[JsonValue] {
        match self {
            Self::Array(values) => values,
            _ => &[],
        }
    }

    fn as_text(&self) -> Option<&str> {
        self.get::<String>().map(String::as_str)
    }

    fn number(&self) -> Option<i64> {
        self.get().map(|number: &f64| *number as i64)
    }

    fn is_true(&self) -> bool {
        matches!(self, Self::Boolean(true))
    }
}

/// Builds a `BTreeMap` by insertion. `collect` instantiates a sort for each type, which takes
/// longer to compile than the rest of this crate.
pub(crate) fn collect_map<K: Ord, V>(entries: impl Iterator<Item = (K, V)>) -> BTreeMap<K, V> {
    let mut map = BTreeMap::new();
    for (key, value) in entries {
        map.insert(key, value);
    }
    map
}

/// Serializes a JSON object.
pub(crate) fn object<const N: usize>(values: [(&str, JsonValue); N]) -> String {
    let values = values.into_iter().map(|(name, value)| (name.to_owned(), value)).collect();
    // NaN and infinity cannot be serialized. The body is then empty, and klamm rejects the request.
    JsonValue::Object(values).stringify().unwrap_or_default()
}
