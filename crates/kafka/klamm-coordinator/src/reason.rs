//! Formatting of the values in the coordinators' reasons.

use std::time::Duration;

use klamm_common::trace::phrases::seconds;

/// Formats a number of milliseconds, such as `45 s`. A negative number counts as 0.
pub(crate) fn duration(millis: impl TryInto<u64>) -> String {
    seconds(Duration::from_millis(millis.try_into().unwrap_or(0)))
}
