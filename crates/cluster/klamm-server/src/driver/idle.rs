//! Lets the timer task sleep through idle traffic in virtual time, where every wakeup ends a skip.
//!
//! No client can observe the fetches and heartbeats between idle nodes. The world processes them,
//! each at its own time, before it is next used.

use std::sync::LazyLock;
use std::time::Duration;

use klamm_common::Timestamp;
use klamm_world::Input;

use super::{Driver, State};

/// The most idle traffic that is deferred, because processing it delays the next request.
const MAX_DEFERRED: Duration = Duration::from_secs(10);
/// The number of searches for an idle period between two of the world's timers. A search visits
/// every partition, so a busy cluster must not repeat it for each request.
const MAX_SEARCHES: u32 = 16;

/// Returns whether `klamm-virtual-time` has started this process or one of its ancestors.
pub fn is_in_virtual_time() -> bool {
    static IS_SET: LazyLock<bool> = LazyLock::new(|| std::env::var_os("KLAMM_IN_VIRTUAL_TIME").is_some());
    *IS_SET
}

impl Driver {
    /// Processes the deferred idle traffic, before the state is read.
    pub(super) fn catch_up(&self) {
        if is_in_virtual_time()
            && !self.is_locked_by_this_thread()
            && self.state.lock().borrow().has_deferred_traffic()
        {
            // Taking the lock processes it.
            self.with("idle traffic", |_| {});
        }
    }
}

impl State {
    /// Returns the time of the world's next event for which the timer task must wake.
    pub(super) fn next_world_deadline(&mut self) -> Option<Timestamp> {
        let next = self.world.next_deadline()?;
        let can_defer = is_in_virtual_time()
            && next < self.timer_deadline
            && self.idle_searches < MAX_SEARCHES
            && !self.clock.is_fast()
            && !self.clock.is_paused()
            && self.publisher.is_none()
            && !self.explorer.as_ref().is_some_and(|explorer| explorer.needs_ticks());
        if !can_defer {
            return Some(next);
        }
        self.idle_searches += 1;
        Some(next.max(self.world.only_idle_traffic_until(self.world.now() + MAX_DEFERRED)))
    }

    pub(super) fn process_deferred_traffic(&mut self) {
        if is_in_virtual_time() && self.has_deferred_traffic() {
            self.idle_searches = 0;
            self.input(Input::Tick);
        }
    }

    fn has_deferred_traffic(&self) -> bool {
        self.idle_searches > 0
            && self.dead.is_none()
            && self.world.next_deadline().is_some_and(|next| next <= self.clock.now())
    }
}
