//! Golden bytes written by Kafka 4.4.0. To regenerate them, run `java -cp $KAFKA_JARS Golden.java >
//! kafka-4.4.0.txt` in `tests/golden`.

use bytes::Bytes;

const LINES: &str = include_str!("../golden/kafka-4.4.0.txt");

/// Returns the golden bytes with this name.
pub(crate) fn golden(name: &str) -> Bytes {
    let mut lines = LINES.lines().filter_map(|line| line.split_once(' '));
    let (_, hex) = lines.find(|(known, _)| *known == name).unwrap_or_else(|| panic!("no golden {name:?}"));
    let byte = |i| u8::from_str_radix(&hex[i..i + 2], 16).expect("hex digits");
    (0..hex.len()).step_by(2).map(byte).collect::<Vec<_>>().into()
}
