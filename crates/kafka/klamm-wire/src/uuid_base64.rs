//! Kafka's text format for UUIDs (`Uuid.toString`, `Uuid.fromString`).

use uuid::Uuid;

const ALPHABET: &[u8; 64] = b"ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_";

/// Encodes a UUID as Kafka does: 22 characters of URL-safe base64 without padding
/// (`Uuid.toString`).
pub fn encode_uuid(id: Uuid) -> String {
    // 18 bytes encode to 24 digits. The last two contain only the padding added here.
    let (mut bytes, mut text) = ([0; 18], [0; 24]);
    bytes[..16].copy_from_slice(id.as_bytes());
    for (digits, group) in text.as_chunks_mut::<4>().0.iter_mut().zip(bytes.as_chunks::<3>().0) {
        let word = u32::from_be_bytes([0, group[0], group[1], group[2]]);
        for (n, digit) in digits.iter_mut().enumerate() {
            *digit = ALPHABET[(word >> (18 - 6 * n) & 63) as usize];
        }
    }
    std::str::from_utf8(&text[..22]).unwrap_or_default().to_owned()
}

/// Parses a UUID in Kafka's base64 format.
pub fn decode_uuid(text: &str) -> Option<Uuid> {
    if text.len() != 22 {
        return None;
    }
    let mut value = 0_u128;
    for (n, c) in text.bytes().enumerate() {
        let digit = ALPHABET.iter().position(|a| *a == c)? as u128;
        // 22 digits are 132 bits: the last one carries two bits, its lower four are padding.
        value = if n == 21 { value << 2 | digit >> 4 } else { value << 6 | digit };
    }
    Some(Uuid::from_u128(value))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn uuid_round_trips_in_kafka_base64_format() {
        let id = Uuid::from_u128(0x0123_4567_89ab_cdef_fedc_ba98_7654_3210);
        assert_eq!(encode_uuid(id), "ASNFZ4mrze_-3LqYdlQyEA");
        assert_eq!(decode_uuid("ASNFZ4mrze_-3LqYdlQyEA"), Some(id));
        assert_eq!(decode_uuid("too short"), None);
    }

    #[test]
    fn leading_zeros_are_encoded() {
        assert_eq!(encode_uuid(Uuid::nil()), "AAAAAAAAAAAAAAAAAAAAAA");
        assert_eq!(encode_uuid(Uuid::from_u128(1)), "AAAAAAAAAAAAAAAAAAAAAQ");
    }
}
