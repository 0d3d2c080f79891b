//! CRC-32C (Castagnoli), the checksum of magic v2 batches.

pub use crc32c::crc32c;

/// Returns the CRC-32C of the concatenation of two slices.
pub fn crc32c_of_two(first: &[u8], second: &[u8]) -> u32 {
    crc32c::crc32c_append(crc32c(first), second)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn crc32c_matches_standard_check_value() {
        assert_eq!(crc32c(b"123456789"), 0xe306_9283);
        assert_eq!(crc32c_of_two(b"12345", b"6789"), 0xe306_9283);
        assert_eq!(crc32c_of_two(b"", b""), 0);
    }
}
