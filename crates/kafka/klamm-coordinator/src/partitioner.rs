//! Maps a group id or another coordinator key to a partition of an internal topic.

/// Computes Kafka's `Utils.abs(groupId.hashCode()) % partitions`.
pub fn partition_for(group: &str, partitions: i32) -> i32 {
    let hash = klamm_common::java_hash_code(group);
    let positive = if hash == i32::MIN { 0 } else { hash.abs() };
    positive % partitions.max(1)
}

#[cfg(test)]
mod tests {
    use super::partition_for;

    #[test]
    fn partition_matches_java_hash_code() {
        // "polygenelubricants".hashCode() is Integer.MIN_VALUE. The other values come from
        // `jshell`.
        assert_eq!(partition_for("polygenelubricants", 50), 0);
        assert_eq!(partition_for("", 50), 0);
        assert_eq!(partition_for("a", 50), 97 % 50);
        assert_eq!(partition_for("hello", 50), 99_162_322 % 50);
        // A character outside the Basic Multilingual Plane is two code units.
        assert_eq!(partition_for("\u{1f600}", 1_000_003), 1_772_899 % 1_000_003);
    }
}
