//! Takes the contents of a scenario's records from the user's files.

use klamm_common::trace::phrases::count;
use klamm_scenario::{ApplicationScenario, RecordContent, ShortLoad, TooFewRecords};
use klamm_server::records::file::Entry;
use klamm_sorted::SortedMap;

/// The contents for the records of each topic, in order.
pub(crate) type Contents = SortedMap<String, Vec<RecordContent>>;

pub(crate) fn content_of(entry: &Entry<'_>) -> RecordContent {
    RecordContent {
        key: entry.record.key.as_deref().map(<[u8]>::to_vec),
        value: entry.record.value.as_deref().map(<[u8]>::to_vec),
        headers: entry.record.headers.clone(),
    }
}

/// Returns the scenario with the contents from the files of an option.
///
/// # Errors
///
/// Returns a clause if the files are too short.
pub(crate) fn supply(
    scenario: &ApplicationScenario,
    contents: &Contents,
    option: &str,
) -> Result<ApplicationScenario, String> {
    scenario.with_contents(contents).map_err(|TooFewRecords { topic, needed, given }| {
        format!(
            "the scenario {} needs at least {} for the topic {topic}, and {option} has {given}; add more",
            scenario.id,
            count(needed, "record")
        )
    })
}

/// Returns a clause about a load that has used all records of an option.
pub(crate) fn describe_short_load(ShortLoad { producer, records }: &ShortLoad, option: &str) -> String {
    format!(
        "the load of {producer} ended early, after {}, because {option} has no more",
        count(usize::try_from(*records).unwrap_or(usize::MAX), "record")
    )
}
