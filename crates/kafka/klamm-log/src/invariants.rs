//! Kafka's log invariants, checked after each change.
//!
//! A debug build panics at the first violation, with a message that names the invariant. These
//! checks only compare a few numbers; [`Log::verify`] reads the whole log.

use crate::log::Log;

impl Log {
    /// Panics in debug builds if the log's offsets or segments are inconsistent.
    pub(crate) fn assert_invariants(&self) {
        let (start, end, high_watermark) = (self.log_start_offset, self.log_end_offset, self.high_watermark);
        debug_assert!(
            start <= high_watermark && high_watermark <= end,
            "{}: high watermark {high_watermark} is not between log start offset {start} and log end \
             offset {end}",
            self.dir
        );
        let stable = self.last_stable_offset();
        debug_assert!(
            start <= stable && stable <= high_watermark,
            "{}: last stable offset {stable} is not between log start offset {start} and high \
             watermark {high_watermark}",
            self.dir
        );
        debug_assert!(
            self.recovery_point <= end,
            "{}: recovery point {} is above log end offset {end}",
            self.dir,
            self.recovery_point
        );
        debug_assert!(
            self.producers.map_end_offset() <= end,
            "{}: producer state end offset {} is above log end offset {end}",
            self.dir,
            self.producers.map_end_offset()
        );
        let (first, active) = (self.segments[0].base_offset, self.active().base_offset);
        debug_assert!(
            first <= start && active <= end,
            "{}: segments with base offsets {first} to {active} do not cover offsets {start} to {end}",
            self.dir
        );
        if let [.., before, _] = &self.segments[..] {
            debug_assert!(
                before.base_offset < active,
                "{}: active segment's base offset {active} is not above the previous segment's",
                self.dir
            );
        }
    }
}
