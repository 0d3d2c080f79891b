//! Suggests the known key that a misspelled one most likely means.

pub use strsim::levenshtein as edit_distance;

use super::{broker_keys, topic_key};

/// Names longer than this many bytes get no suggestion. No key is this long.
const MAX_NAME_LEN: usize = 200;

/// Suggests a broker key for `name`. For a topic key, this is the broker key that provides its
/// default. Otherwise it is the key with the smallest edit distance, if that is small enough.
pub fn suggest_key(name: &str) -> Option<&'static str> {
    if name.len() > MAX_NAME_LEN {
        return None;
    }
    if let Some(synonym) = topic_key(name).and_then(|key| key.synonyms.first())
        && super::broker_key(synonym.name).is_some()
    {
        return Some(synonym.name);
    }
    let tolerated = (name.chars().count() / 3).max(2);
    broker_keys()
        .into_iter()
        .map(|key| (edit_distance(name, key.name), key.name))
        .min()
        .filter(|(distance, _)| *distance <= tolerated)
        .map(|(_, key)| key)
}

#[cfg(test)]
mod tests {
    use super::suggest_key;

    #[test]
    fn misspelled_keys_get_suggestions() {
        assert_eq!(suggest_key("min.insync.replica"), Some("min.insync.replicas"));
        assert_eq!(suggest_key("num.partition"), Some("num.partitions"));
        assert_eq!(suggest_key("auto.create.topic.enable"), Some("auto.create.topics.enable"));
        assert_eq!(suggest_key("retention.ms"), Some("log.retention.ms"));
        assert_eq!(suggest_key("xyzzy"), None);
        assert_eq!(suggest_key(""), None);
        assert_eq!(suggest_key(&"num.partitions".repeat(1_000_000)), None);
    }
}
