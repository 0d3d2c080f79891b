//! The JSON form of a record, printed by `consume --json` and read by `produce --json`.
//!
//! Keys and values are bytes, but JSON has only strings. If the bytes are not valid UTF-8, the
//! string contains replacement characters, and a second field with the suffix `_base64` holds the
//! exact bytes. Data with a schema id also has fields with the suffixes `_schema_id`, and
//! `_decoded` or `_error`.

use std::borrow::Cow;
use std::collections::BTreeMap;
use std::time::{SystemTime, UNIX_EPOCH};

use base64::Engine as _;
use base64::prelude::BASE64_STANDARD;
use klamm_wire::{BatchBuilder, Record};
use serde_json::value::RawValue;
use serde_json::{Map, Value, json};

use super::{Encoder, Encoders};

/// A header's key and value.
pub type Header = (Vec<u8>, Option<Vec<u8>>);

/// A record to be produced.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct ProducerRecord<'a> {
    /// The partition, if the input specifies one.
    pub partition: Option<i32>,
    /// The offset that the record had when it was dumped.
    pub offset: Option<i64>,
    /// Milliseconds since the Unix epoch, if the input specifies a timestamp.
    pub timestamp: Option<i64>,
    pub key: Option<Cow<'a, [u8]>>,
    /// `None` is a tombstone.
    pub value: Option<Cow<'a, [u8]>>,
    pub headers: Vec<Header>,
}

impl ProducerRecord<'_> {
    /// Returns the partition that Kafka's producer chooses for the key (`BuiltInPartitioner`).
    /// Records without a key are distributed round-robin, by their `number`.
    pub fn default_partition(&self, number: u64, partitions: usize) -> usize {
        match &self.key {
            Some(key) => klamm_wire::partition_for_key(key, partitions),
            None => usize::try_from(number).unwrap_or(0) % partitions,
        }
    }

    /// Adds the record to a batch, with `headers` before its own.
    pub fn push_to(&self, batch: &mut BatchBuilder, headers: &[Header]) {
        let headers = headers.iter().chain(&self.headers);
        let headers: Vec<_> = headers.map(|(name, value)| (name.as_slice(), value.as_deref())).collect();
        batch.push(self.timestamp.unwrap_or_else(now), self.key.as_deref(), self.value.as_deref(), &headers);
    }
}

/// Returns the time in milliseconds since the Unix epoch.
pub fn now() -> i64 {
    let since = SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default();
    i64::try_from(since.as_millis()).unwrap_or(i64::MAX)
}

/// Converts a fetched record to JSON.
pub fn to_json(partition: i32, offset: i64, timestamp: i64, record: &Record<'_>) -> Value {
    let text = |bytes: Option<&[u8]>| bytes.map(|bytes| String::from_utf8_lossy(bytes).into_owned());
    let headers: Vec<_> = record
        .headers
        .iter()
        .map(|header| (String::from_utf8_lossy(header.key).into_owned(), text(header.value)))
        .collect();
    let mut object = json!({
        "partition": partition, "offset": offset, "timestamp": timestamp,
        "key": text(record.key), "value": text(record.value), "headers": headers,
    });
    let is_text = |bytes: Option<&[u8]>| bytes.is_none_or(|bytes| str::from_utf8(bytes).is_ok());
    let base64 = |bytes: &[u8]| BASE64_STANDARD.encode(bytes);
    for (name, bytes) in [("key_base64", record.key), ("value_base64", record.value)] {
        if !is_text(bytes) {
            object[name] = bytes.map(base64).into();
        }
    }
    if !record.headers.iter().all(|header| is_text(header.value)) {
        let headers = record.headers.iter();
        object["headers_base64"] = headers
            .map(|header| json!([String::from_utf8_lossy(header.key), header.value.map(base64)]))
            .collect();
    }
    object
}

/// Parses the output of [`to_json`], in which only `value` is required. Also parses the output of
/// `kcat -J`.
///
/// # Errors
///
/// Returns a human-readable message if the input is invalid.
pub fn from_json(text: &[u8], encoders: &Encoders) -> Result<ProducerRecord<'static>, String> {
    let text = &*encode_kcat_bytes(text);
    let value: Value = serde_json::from_slice(text).map_err(|error| format!("invalid JSON: {error}"))?;
    let Value::Object(mut object) = value else {
        return Err("a record must be a JSON object, such as {\"key\": \"k\", \"value\": \"v\"}".to_owned());
    };
    // An encoder gets the text of a field, because a `Value` rounds large numbers.
    let mut texts: BTreeMap<String, &RawValue> = serde_json::from_slice(text).unwrap_or_default();
    if let Some(&payload) = texts.get("payload").filter(|_| !object.contains_key("value")) {
        texts.insert("value".to_owned(), payload);
        convert_kcat_envelope(&mut object);
    }
    let value = bytes(&mut object, &texts, "value", encoders.value.as_ref())?;
    let Some(value) = value else {
        return Err("missing field \"value\"; use null for a tombstone".to_owned());
    };
    let mut record = ProducerRecord {
        partition: number(&mut object, "partition")?,
        offset: object.remove("offset").and_then(|offset| offset.as_i64()),
        timestamp: number(&mut object, "timestamp")?,
        key: bytes(&mut object, &texts, "key", encoders.key.as_ref())?.flatten().map(Cow::Owned),
        value: value.map(Cow::Owned),
        headers: headers(&mut object)?,
    };
    // An encoder writes the schema id as a prefix, which a copied header would override.
    for encoder in encoders.key.iter().chain(&encoders.value) {
        record.headers.retain(|(name, _)| name != encoder.id_header.as_bytes());
    }
    match object.keys().next() {
        None => Ok(record),
        Some(unknown) => Err(format!(
            "unknown field {unknown:?}: expected key, value, headers, partition or timestamp, or \
             key_base64, value_base64 or headers_base64 for binary data"
        )),
    }
}

/// Converts a line of `kcat -J` with binary data to valid JSON with `_base64` fields. kcat escapes
/// only ASCII characters, and copies all other bytes into its strings. Other lines are unchanged.
pub(crate) fn encode_kcat_bytes(line: &[u8]) -> Cow<'_, [u8]> {
    if str::from_utf8(line).is_ok() {
        return line.into();
    }
    // In Latin-1, each byte is one character.
    let latin_1: String = line.iter().copied().map(char::from).collect();
    let mut object: Map<String, Value> = serde_json::from_str(&latin_1).unwrap_or_default();
    if !["payload", "offset", "partition"].iter().all(|name| object.contains_key(*name)) {
        return line.into();
    }
    let bytes = |text: &Value| -> Option<Vec<u8>> {
        text.as_str()?.chars().map(|character| u8::try_from(character).ok()).collect()
    };
    convert_kcat_envelope(&mut object);
    for name in ["key", "value"] {
        match object.get(name).and_then(bytes).map(String::from_utf8) {
            Some(Ok(text)) => object.insert(name.to_owned(), text.into()),
            Some(Err(binary)) => {
                object.insert(format!("{name}_base64"), BASE64_STANDARD.encode(binary.as_bytes()).into())
            }
            None => None,
        };
    }
    if let Some(Value::Array(headers)) = object.remove("headers") {
        let mut encoded = Vec::new();
        for header in &headers {
            let name = bytes(&header[0]).and_then(|name| String::from_utf8(name).ok());
            encoded.push(json!([name, bytes(&header[1]).map(|value| BASE64_STANDARD.encode(value))]));
        }
        object.insert("headers_base64".to_owned(), encoded.into());
    }
    Value::Object(object).to_string().into_bytes().into()
}

/// Rewrites the JSON envelope of `kcat -J` with klamm's field names.
fn convert_kcat_envelope(object: &mut Map<String, Value>) {
    for origin in ["topic", "broker", "tstype"] {
        object.remove(origin);
    }
    // A timestamp of -1 is unknown.
    for (kcat, ours) in [("payload", "value"), ("ts", "timestamp")] {
        if let Some(value) = object.remove(kcat).filter(|value| kcat != "ts" || *value != -1) {
            object.insert(ours.to_owned(), value);
        }
    }
    // Header names and values alternate in one list.
    if let Some(Value::Array(headers)) = object.get_mut("headers") {
        *headers = headers.chunks(2).map(Value::from).collect();
    }
}

fn number<T: TryFrom<i64>>(object: &mut Map<String, Value>, name: &str) -> Result<Option<T>, String> {
    match object.remove(name) {
        None | Some(Value::Null) => Ok(None),
        Some(value) => match value.as_i64().and_then(|number| T::try_from(number).ok()) {
            Some(number) => Ok(Some(number)),
            None => Err(format!("{name:?} must be an integer, not {value}")),
        },
    }
}

/// Removes and returns a field. Its `_base64` variant takes precedence, or with an encoder its
/// `_decoded` variant. Returns `None` if the field is absent, and `Some(None)` for null.
fn bytes(
    object: &mut Map<String, Value>,
    texts: &BTreeMap<String, &RawValue>,
    name: &str,
    encoder: Option<&Encoder>,
) -> Result<Option<Option<Vec<u8>>>, String> {
    let [plain, base64, decoded, error, _] = ["", "_base64", "_decoded", "_error", "_schema_id"]
        .map(|suffix| object.remove(&format!("{name}{suffix}")));
    let base64 = base64.filter(|base64| !base64.is_null());
    let text = |suffix: &str| texts.get(&format!("{name}{suffix}")).map_or("", |text| text.get()).as_bytes();
    match (encoder, decoded, base64) {
        (None, _, Some(base64)) => base64_bytes(base64, name).map(Some),
        (None, _, None) => plain.map(|text| string_bytes(text, name)).transpose(),
        (Some(encoder), Some(_), _) => encoder.encode(text("_decoded")).map(|bytes| Some(Some(bytes))),
        (Some(_), None, base64) if base64.is_some() || error.is_some() => {
            Err(format!("the {name} is given as bytes, but --{name}-subject needs JSON in {name:?}"))
        }
        (Some(encoder), None, _) => {
            plain.map(|value| (!value.is_null()).then(|| encoder.encode(text(""))).transpose()).transpose()
        }
    }
}

fn headers(object: &mut Map<String, Value>) -> Result<Vec<Header>, String> {
    type Read = fn(Value, &str) -> Result<Option<Vec<u8>>, String>;
    let text = object.remove("headers");
    let (headers, read): (_, Read) = match object.remove("headers_base64") {
        None | Some(Value::Null) => (text, string_bytes),
        Some(encoded) => (Some(encoded), base64_bytes),
    };
    let invalid_headers = "\"headers\" must be a list of pairs, such as [[\"name\", \"value\"]]";
    let pairs = match headers {
        None | Some(Value::Null) => Vec::new(),
        Some(Value::Array(pairs)) => pairs
            .into_iter()
            .map(|pair| match pair.as_array().map(Vec::as_slice) {
                Some([Value::String(name), value]) => Ok((name.clone(), value.clone())),
                _ => Err(invalid_headers.to_owned()),
            })
            .collect::<Result<_, _>>()?,
        Some(Value::Object(pairs)) => pairs.into_iter().collect(),
        Some(_) => return Err(invalid_headers.to_owned()),
    };
    let header = |(name, value): (String, Value)| {
        let value = read(value, &format!("headers.{name}"))?;
        Ok((name.into_bytes(), value))
    };
    pairs.into_iter().map(header).collect()
}

fn string_bytes(value: Value, name: &str) -> Result<Option<Vec<u8>>, String> {
    match value {
        Value::Null => Ok(None),
        Value::String(text) => Ok(Some(text.into_bytes())),
        other => {
            Err(format!("{name:?} must be a string or null, not {other}; encode nested JSON as a string"))
        }
    }
}

fn base64_bytes(value: Value, name: &str) -> Result<Option<Vec<u8>>, String> {
    let Some(text) = string_bytes(value, name)? else { return Ok(None) };
    BASE64_STANDARD.decode(text).map(Some).map_err(|error| format!("{name:?} is not valid base64: {error}"))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn from_json(text: &[u8]) -> Result<ProducerRecord<'static>, String> {
        super::from_json(text, &Encoders::default())
    }

    #[test]
    fn record_round_trips_through_json() {
        let headers = [(&b"trace"[..], Some(&b"\xff\x00"[..])), (b"trace", None), (b"empty", Some(b""))];
        let bytes: [Option<&[u8]>; 4] = [None, Some(b""), Some("text \u{1f980}".as_bytes()), Some(b"\x80\n")];
        for key in bytes {
            for value in bytes {
                let mut batch = BatchBuilder::new();
                batch.push(7, key, value, &headers);
                let batch = batch.build().unwrap();
                let records = batch.records(1 << 20).unwrap();
                let record = records.iter().next().unwrap().unwrap();
                let json = to_json(3, 9, 7, &record);
                assert_eq!(json.get("value_base64").is_some(), value == Some(b"\x80\n"));
                let expected = ProducerRecord {
                    partition: Some(3),
                    offset: Some(9),
                    timestamp: Some(7),
                    key: key.map(Cow::Borrowed),
                    value: value.map(Cow::Borrowed),
                    headers: headers.map(|(key, value)| (key.to_vec(), value.map(<[u8]>::to_vec))).into(),
                };
                assert_eq!(from_json(json.to_string().as_bytes()).unwrap(), expected);
            }
        }
    }

    #[test]
    fn output_of_kcat_is_accepted() {
        let line = br#"{"topic":"t","partition":2,"offset":0,"tstype":"create","ts":17,"broker":1,
            "headers":["a","1","a","2","n",null],"key":"k","payload":"v"}"#;
        let header = |name: &str, value: Option<&str>| (name.into(), value.map(Vec::from));
        let expected = ProducerRecord {
            partition: Some(2),
            offset: Some(0),
            timestamp: Some(17),
            key: Some(Cow::Borrowed(b"k")),
            value: Some(Cow::Borrowed(b"v")),
            headers: vec![header("a", Some("1")), header("a", Some("2")), header("n", None)],
        };
        assert_eq!(from_json(line).unwrap(), expected);
        assert_eq!(from_json(br#"{"ts":-1,"key":null,"payload":null}"#).unwrap(), ProducerRecord::default());
    }

    #[test]
    fn minimal_json_is_accepted_and_invalid_json_is_explained() {
        let minimal = from_json(br#"{"value": "v", "headers": {"a": "b"}}"#).unwrap();
        assert_eq!(minimal.value.as_deref(), Some(&b"v"[..]));
        assert_eq!(minimal.headers, [(b"a".to_vec(), Some(b"b".to_vec()))]);
        for (text, expected) in [
            ("value", "invalid JSON"),
            ("[1]", "a record must be a JSON object"),
            (r#"{"key": "k"}"#, "missing field \"value\"; use null for a tombstone"),
            (r#"{"value": {"id": 1}}"#, "\"value\" must be a string or null, not {\"id\":1}"),
            (r#"{"value": "v", "partition": 1.5}"#, "\"partition\" must be an integer, not 1.5"),
            (r#"{"value": "v", "partition": 4294967296}"#, "\"partition\" must be an integer"),
            (r#"{"value": "v", "vlaue": "w"}"#, "unknown field \"vlaue\""),
            (r#"{"value_base64": "*"}"#, "\"value\" is not valid base64"),
            (r#"{"value": "v", "headers": ["a"]}"#, "must be a list of pairs"),
        ] {
            let message = from_json(text.as_bytes()).unwrap_err();
            assert!(message.contains(expected), "{text}: {message}");
        }
    }
}
