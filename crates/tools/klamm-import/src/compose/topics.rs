//! Parses the variables with which some images create topics.

use crate::compose::StringMap;

/// A topic to create at startup.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct Topic {
    pub name: String,
    /// `None` means the broker's default.
    pub partitions: Option<i32>,
    /// `None` means the broker's default.
    pub replication_factor: Option<i16>,
    pub config: StringMap,
}

/// Parses `KAFKA_CREATE_TOPICS`. Each character of `separators` separates topics.
pub(crate) fn from_variable(specs: &str, separators: &str) -> Result<Vec<Topic>, String> {
    let parse = |spec: &str| {
        let mut parts = spec.split(':');
        Some(Topic {
            name: parts.next()?.to_owned(),
            partitions: parts.next().map(str::parse).transpose().ok()?,
            replication_factor: parts.next().map(str::parse).transpose().ok()?,
            config: config(parts.next().unwrap_or_default())?,
        })
    };
    let separators = separators.replace("$'\\n'", "\n").replace("$'\n'", "\n");
    let specs = specs.split(|c| separators.contains(c)).map(|spec| spec.trim().trim_matches(['"', '\'']));
    let invalid = |spec: &str| {
        format!(
            "KAFKA_CREATE_TOPICS: invalid topic {spec:?}: expected NAME:PARTITIONS:REPLICAS[:CLEANUP_POLICY]"
        )
    };
    specs.filter(|spec| !spec.is_empty()).map(|spec| parse(spec).ok_or_else(|| invalid(spec))).collect()
}

/// Parses a cleanup policy. The images pass it to a shell, so further `--config` options can
/// follow.
fn config(text: &str) -> Option<StringMap> {
    let mut words = text.split_whitespace();
    let mut config =
        StringMap::from_iter(words.next().map(|policy| ("cleanup.policy".to_owned(), policy.to_owned())));
    while let Some(word) = words.next() {
        let pair = if word == "--config" { words.next() } else { word.strip_prefix("--config=") };
        let (key, value) = pair?.split_once('=')?;
        config.insert(key.to_owned(), value.to_owned());
    }
    Some(config)
}
