//! The order in which Kafka lists client quotas: that of Java's `HashMap`.
//!
//! The protocol does not define an order, but the test suites of clients rely on it. The order
//! here is that of a map that was filled in one step. Kafka's can differ after removals, and
//! among keys that share a bucket.

use klamm_common::java_hash_code;
use klamm_metadata::QuotaEntity;

/// The capacity of a `HashMap` that was created without one.
const DEFAULT_CAPACITY: u32 = 16;

/// Returns the hash code of Kafka's `ClientQuotaEntity`.
pub(crate) fn entity_hash_code(entity: &QuotaEntity) -> i32 {
    let entries =
        entity.parts().map(|(kind, name)| java_hash_code(kind) ^ name.map_or(0, |name| java_hash_code(name)));
    entries.fold(31, i32::wrapping_add)
}

/// Returns `items` in the order of a `HashMap` of the smallest capacity that has room for them,
/// which was filled from a map of the default capacity.
pub(crate) fn hash_map_order<T>(items: impl Iterator<Item = T>, hash_code: impl Fn(&T) -> i32) -> Vec<T> {
    let mut items: Vec<T> = items.collect();
    // The load factor is 0.75.
    let capacity = u32::try_from((items.len() * 4).div_ceil(3).next_power_of_two()).unwrap_or(1 << 30);
    items.sort_by_cached_key(|item| {
        let hash = hash_code(item).cast_unsigned();
        let spread = hash ^ (hash >> 16);
        (spread % capacity, spread % DEFAULT_CAPACITY)
    });
    items
}

/// The expected orders are those of Kafka 4.4's `ClientQuotasImage`.
#[cfg(test)]
mod tests {
    use klamm_wire::StrBytes;

    use super::*;

    #[test]
    fn quota_keys_are_in_kafka_order() {
        let [consumer, producer, request, mutation] =
            ["consumer_byte_rate", "producer_byte_rate", "request_percentage", "controller_mutation_rate"];
        for expected in [
            vec![consumer, producer],
            vec![consumer, request, producer],
            vec![producer, consumer, mutation, request],
        ] {
            let sorted: klamm_sorted::SortedSet<_> = expected.iter().copied().collect();
            assert_eq!(hash_map_order(sorted.iter().copied(), |key| java_hash_code(key)), expected);
        }
    }

    #[test]
    fn entities_are_in_kafka_order() {
        for users in [&["alice", "bob", "carol"][..], &["bob", "carol", "", "alice", "dave"]] {
            let entity = |user: &&'static str| {
                let part = |kind, name: &'static str| {
                    (
                        StrBytes::from_static_str(kind),
                        (!name.is_empty()).then(|| StrBytes::from_static_str(name)),
                    )
                };
                let client = (*user == "carol").then(|| part("client-id", "app"));
                QuotaEntity::new(client.into_iter().chain([part("user", user)]))
            };
            let expected: Vec<_> = users.iter().map(entity).collect();
            let mut sorted = expected.clone();
            sorted.sort();
            assert_eq!(hash_map_order(sorted.into_iter(), entity_hash_code), expected);
        }
    }
}
