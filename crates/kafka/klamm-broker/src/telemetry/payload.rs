//! Parses pushed OpenTelemetry metrics (`opentelemetry/proto/metrics/v1`). Only the fields that
//! Kafka clients send are read, and the others are skipped.

use std::borrow::Cow;

use bytes::Bytes;
use klamm_wire::Compression;
use klamm_wire::record::compress::decompress;

use super::protobuf::{Fields, Malformed, Value};

/// The way in which a value is merged into its series.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Merge {
    /// The value replaces the previous one.
    Replace,
    /// The value is added to the previous one.
    Add,
}

/// A label's name and value.
pub(super) type Label<'a> = (&'a str, Cow<'a, str>);

/// One pushed value.
#[derive(Debug)]
pub(super) struct DataPoint<'a> {
    pub(super) name: &'a str,
    /// The data point's labels, followed by the client's resource labels.
    pub(super) labels: [&'a [Label<'a>]; 2],
    pub(super) value: f64,
    /// Whether the series is a monotonic counter.
    pub(super) monotonic: bool,
    pub(super) merge: Merge,
}

/// The maximum number of values accepted from one push.
const MAX_VALUES: usize = 5_000;
/// The maximum number of labels per series.
const MAX_LABELS: usize = 30;
/// The maximum length of a series name, label name or label value, in bytes.
const MAX_TEXT: usize = 256;
/// `AGGREGATION_TEMPORALITY_DELTA`: a sum covers the period since the last push.
const DELTA: u64 = 1;

/// A decompressed payload that has been validated.
#[derive(Debug)]
pub(super) struct Payload(Bytes);

impl Payload {
    /// Parses a payload. Returns `None` if it is malformed or exceeds `limit` bytes when
    /// decompressed.
    pub(super) fn read(codec: Compression, bytes: &Bytes, limit: usize) -> Option<Self> {
        let plain = decompress(codec, bytes, limit).ok()?;
        walk(&plain, &mut |_| {}).ok()?;
        Some(Self(plain))
    }

    /// Calls `visit` for each value. Returns the number of values skipped for exceeding the limits.
    pub(super) fn for_each(&self, mut visit: impl FnMut(&DataPoint<'_>)) -> usize {
        walk(&self.0, &mut visit).unwrap_or(0)
    }
}

/// The callback and counters of [`walk`].
struct Walk<'t> {
    visit: &'t mut dyn FnMut(&DataPoint<'_>),
    taken: usize,
    skipped: usize,
}

/// Traverses a `MetricsData` message.
fn walk(data: &[u8], visit: &mut dyn FnMut(&DataPoint<'_>)) -> Result<usize, Malformed> {
    let mut walk = Walk { visit, taken: 0, skipped: 0 };
    for field in Fields(data) {
        if let (1, resource_metrics) = field? {
            walk.resource_metrics(resource_metrics.fields()?)?;
        }
    }
    Ok(walk.skipped)
}

impl Walk<'_> {
    fn resource_metrics(&mut self, fields: Fields<'_>) -> Result<(), Malformed> {
        // Protobuf fields may appear in any order.
        let mut resource_labels = Vec::new();
        for resource in fields_numbered(fields, 1) {
            attributes(resource?.fields()?, 1, &mut resource_labels)?;
        }
        for scope_metrics in fields_numbered(fields, 2) {
            for metric in fields_numbered(scope_metrics?.fields()?, 2) {
                self.metric(metric?.fields()?, &resource_labels)?;
            }
        }
        Ok(())
    }

    fn metric(&mut self, fields: Fields<'_>, resource_labels: &[Label<'_>]) -> Result<(), Malformed> {
        let name = fields_numbered(fields, 1).last().transpose()?.map_or(Ok(""), Value::text)?;
        for field in fields {
            let (data, is_sum) = match field? {
                (5, gauge) => (gauge.fields()?, false),
                (7, sum) => (sum.fields()?, true),
                _ => continue,
            };
            let flag =
                |number| fields_numbered(data, number).last().transpose()?.map_or(Ok(0), Value::varint);
            let merge = if is_sum && flag(2)? == DELTA { Merge::Add } else { Merge::Replace };
            let monotonic = is_sum && flag(3)? != 0;
            for point in fields_numbered(data, 1) {
                self.point(point?.fields()?, (name, monotonic, merge), resource_labels)?;
            }
        }
        Ok(())
    }

    fn point(
        &mut self,
        fields: Fields<'_>,
        (name, monotonic, merge): (&str, bool, Merge),
        resource_labels: &[Label<'_>],
    ) -> Result<(), Malformed> {
        let mut value = None;
        for field in fields {
            match field? {
                (4, double) => value = Some(f64::from_le_bytes(double.fixed64()?)),
                (6, integer) => value = Some(i64::from_le_bytes(integer.fixed64()?) as f64),
                _ => {}
            }
        }
        let mut own = Vec::new();
        attributes(fields, 7, &mut own)?;
        let Some(value) = value else { return Ok(()) };
        let labels = own.len() + resource_labels.len();
        let short =
            own.iter().chain(resource_labels).all(|(name, value)| name.len().max(value.len()) <= MAX_TEXT);
        if self.taken < MAX_VALUES && labels <= MAX_LABELS && short && name.len() <= MAX_TEXT {
            (self.visit)(&DataPoint { name, labels: [&own, resource_labels], value, monotonic, merge });
            self.taken += 1;
        } else {
            self.skipped += 1;
        }
        Ok(())
    }
}

/// Returns the values of all fields with this number.
fn fields_numbered(fields: Fields<'_>, number: u64) -> impl Iterator<Item = Result<Value<'_>, Malformed>> {
    fields.filter_map(move |field| match field {
        Ok((found, value)) => (found == number).then_some(Ok(value)),
        Err(malformed) => Some(Err(malformed)),
    })
}

/// Appends attributes as labels. At most one beyond [`MAX_LABELS`] is kept, to signal that there
/// are too many.
fn attributes<'a>(fields: Fields<'a>, number: u64, labels: &mut Vec<Label<'a>>) -> Result<(), Malformed> {
    for attribute in fields_numbered(fields, number) {
        let (mut name, mut value) = ("", None);
        for field in attribute?.fields()? {
            match field? {
                (1, key) => name = key.text()?,
                (2, any) => value = plain(any.fields()?)?,
                _ => {}
            }
        }
        if let Some(value) = value.filter(|_| labels.len() <= MAX_LABELS) {
            labels.push((name, value));
        }
    }
    Ok(())
}

/// Formats an `AnyValue` as a string. Returns `None` for lists and other non-scalar values.
fn plain(fields: Fields<'_>) -> Result<Option<Cow<'_, str>>, Malformed> {
    let mut plain = None;
    for field in fields {
        plain = match field? {
            (1, text) => Some(text.text()?.into()),
            (2, flag) => Some((flag.varint()? != 0).to_string().into()),
            (3, integer) => Some(integer.varint()?.cast_signed().to_string().into()),
            (4, double) => Some(f64::from_le_bytes(double.fixed64()?).to_string().into()),
            _ => None,
        };
    }
    Ok(plain)
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    /// Encodes a length-delimited field.
    fn field(number: u8, bytes: &[u8]) -> Vec<u8> {
        let length = u8::try_from(bytes.len()).expect("short").min(127);
        [&[number << 3 | 2, length], bytes].concat()
    }

    fn attribute(number: u8, name: &str, any: &[u8]) -> Vec<u8> {
        field(number, &[field(1, name.as_bytes()), field(2, any)].concat())
    }

    fn seen(data: Vec<u8>) -> Option<(Vec<String>, usize)> {
        let payload = Payload::read(Compression::None, &data.into(), 1 << 20)?;
        let mut seen = Vec::new();
        let skipped = payload.for_each(|pushed| seen.push(format!("{pushed:?}")));
        Some((seen, skipped))
    }

    #[test]
    fn fields_are_accepted_in_any_order() {
        let point = [&[6 << 3 | 1, 3, 0, 0, 0, 0, 0, 0, 0][..], &attribute(7, "node", &[3 << 3, 2])].concat();
        let gauge = field(5, &field(1, &point));
        let resource = field(1, &attribute(1, "rack", &[2 << 3, 1]));
        let metrics = |metric: &[u8]| field(2, &field(2, metric));
        let name = field(1, b"m");
        let one = field(1, &[resource.clone(), metrics(&[name.clone(), gauge.clone()].concat())].concat());
        let other = field(1, &[metrics(&[gauge, name].concat()), resource].concat());
        let expected = "DataPoint { name: \"m\", labels: [[(\"node\", \"2\")], [(\"rack\", \"true\")]], value: \
             3.0, monotonic: false, merge: Replace }";
        assert_eq!(seen(one.clone()), Some((vec![expected.to_owned()], 0)));
        assert_eq!(seen(other), seen(one));
    }

    #[test]
    fn non_protobuf_payload_is_rejected() {
        for text in ["hello", "{\"resourceMetrics\":[]}", "org.apache.kafka.producer 1\n", "\n"] {
            assert_eq!(seen(text.as_bytes().to_vec()), None, "{text}");
        }
        assert_eq!(seen(vec![]), Some((vec![], 0)));
    }

    proptest! {
        #[test]
        fn arbitrary_bytes_do_not_panic(bytes in proptest::collection::vec(any::<u8>(), 0..200)) {
            seen(bytes.clone());
            // The same bytes nested in a metric, which exercises more of the parser.
            for number in [1, 5, 7] {
                seen(field(1, &field(2, &field(2, &field(number, &bytes[..bytes.len().min(100)])))));
            }
        }
    }
}
