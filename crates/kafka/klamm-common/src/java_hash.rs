//! Java's hash code of a string, on which some of Kafka's behavior depends.

/// Computes `String.hashCode()`, which hashes the UTF-16 code units.
pub fn java_hash_code(text: &str) -> i32 {
    text.encode_utf16().fold(0_i32, |hash, unit| hash.wrapping_mul(31).wrapping_add(i32::from(unit)))
}
