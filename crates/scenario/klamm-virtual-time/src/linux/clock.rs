//! The virtual clock: the offset from real time, in a page that every process of the tree maps.

use std::io;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use libc::{c_int, clockid_t};
use nix::time::ClockId;

use super::system::{self, PAGE_WORDS};

/// The clocks that measure elapsed time, as opposed to CPU time. All have the same offset.
pub(super) const WALL_CLOCKS: [clockid_t; 9] = [
    libc::CLOCK_REALTIME,
    libc::CLOCK_MONOTONIC,
    libc::CLOCK_MONOTONIC_RAW,
    libc::CLOCK_REALTIME_COARSE,
    libc::CLOCK_MONOTONIC_COARSE,
    libc::CLOCK_BOOTTIME,
    libc::CLOCK_REALTIME_ALARM,
    libc::CLOCK_BOOTTIME_ALARM,
    libc::CLOCK_TAI,
];

/// [`WALL_CLOCKS`], with one bit for each id.
pub(super) const WALL_CLOCK_MASK: u32 = {
    let (mut mask, mut index) = (0, 0);
    while index < WALL_CLOCKS.len() {
        mask |= 1 << WALL_CLOCKS[index];
        index += 1;
    }
    mask
};

/// The word of the page that has the offset, in nanoseconds.
const OFFSET_WORD: usize = 0;
/// The word that identifies the page. In another IPC namespace, its id can name other memory.
pub(super) const SIGNATURE_WORD: usize = 1;
/// The number of words of a slot, which is the size of an `itimerspec`. The first slot is taken by
/// the words above.
pub(super) const SLOT_WORDS: usize = 4;

/// A time of the virtual `CLOCK_MONOTONIC`.
pub(super) type Time = Duration;

pub(super) struct Clock {
    pub(super) page_id: c_int,
    page: &'static [AtomicU64; PAGE_WORDS],
    last_slot: usize,
}

impl Clock {
    pub(super) fn new() -> io::Result<Self> {
        let (page_id, page) = system::create_shared_page()
            .map_err(|error| super::context("cannot create shared memory", error))?;
        page[SIGNATURE_WORD].store(nanoseconds(real_time(libc::CLOCK_REALTIME)), Ordering::Relaxed);
        Ok(Self { page_id, page, last_slot: 0 })
    }

    pub(super) fn signature(&self) -> u64 {
        self.page[SIGNATURE_WORD].load(Ordering::Relaxed)
    }

    /// Returns the time that has been skipped.
    pub(super) fn offset(&self) -> Duration {
        Duration::from_nanos(self.page[OFFSET_WORD].load(Ordering::Relaxed))
    }

    pub(super) fn skip(&self, by: Duration) {
        self.page[OFFSET_WORD].fetch_add(nanoseconds(by), Ordering::SeqCst);
    }

    pub(super) fn now(&self) -> Time {
        self.read(libc::CLOCK_MONOTONIC)
    }

    /// Returns the virtual time of one of [`WALL_CLOCKS`].
    pub(super) fn read(&self, clock: clockid_t) -> Duration {
        real_time(clock) + self.offset()
    }

    /// Returns the time at which `clock` shows `time`, or slightly later. It can be in the past.
    pub(super) fn when(&self, clock: clockid_t, time: Duration) -> Time {
        let (shown, now) = (self.read(clock), self.now());
        now.saturating_add(time).saturating_sub(shown)
    }

    /// Stores an argument for a tracee's system call, and returns its position in the page, in
    /// bytes. The slots are reused in turn, long after the kernel has read them.
    pub(super) fn store_argument(&mut self, words: [u64; SLOT_WORDS]) -> u64 {
        self.last_slot = self.last_slot % (PAGE_WORDS / SLOT_WORDS - 1) + 1;
        let first = self.last_slot * SLOT_WORDS;
        for (index, word) in words.into_iter().enumerate() {
            self.page[first + index].store(word, Ordering::Relaxed);
        }
        first as u64 * 8
    }
}

/// Returns the real time of a clock, or zero if the clock does not exist.
pub(super) fn real_time(clock: clockid_t) -> Duration {
    ClockId::from_raw(clock).now().map(Duration::from).unwrap_or_default()
}

pub(super) fn nanoseconds(duration: Duration) -> u64 {
    u64::try_from(duration.as_nanos()).unwrap_or(u64::MAX)
}
