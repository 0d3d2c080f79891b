//! Collects skipped tests, which the test harness reports as `ok`, for a summary after the run.

use std::sync::{Mutex, PoisonError};

/// The prefix of the line that a skipped test writes to stderr.
const PREFIX: &str = "SKIPPED: ";

static SKIPPED: Mutex<Vec<String>> = Mutex::new(Vec::new());

/// Records a skipped test or check, with the reason.
pub(crate) fn record(description: &str) {
    SKIPPED.lock().unwrap_or_else(PoisonError::into_inner).push(description.to_owned());
}

/// Records the skips that a test reported on stderr. Returns `true` if there are any.
pub(crate) fn record_from(stderr: &str) -> bool {
    stderr
        .lines()
        .filter_map(|line| line.split_once(PREFIX))
        .for_each(|(_, description)| record(description));
    stderr.contains(PREFIX)
}

/// Returns the sorted list of all skips so far.
pub(crate) fn summary() -> String {
    let mut skipped = SKIPPED.lock().unwrap_or_else(PoisonError::into_inner).clone();
    if skipped.is_empty() {
        return "nothing was skipped".to_owned();
    }
    skipped.sort_unstable();
    skipped.dedup();
    format!("skipped:\n    {}", skipped.join("\n    "))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn summary_lists_each_skip_once() {
        assert_eq!(summary(), "nothing was skipped");
        assert!(!record_from("a warning\n"));
        assert!(record_from("a warning\nSKIPPED: kcat: no kcat\nSKIPPED: go: no go\nSKIPPED: go: no go\n"));
        record("fuzz targets: no c++");
        assert_eq!(summary(), "skipped:\n    fuzz targets: no c++\n    go: no go\n    kcat: no kcat");
    }
}
