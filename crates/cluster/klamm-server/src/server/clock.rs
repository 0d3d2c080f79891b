//! Control of the cluster clock.

use std::time::Duration;

use klamm_common::Timestamp;
use klamm_world::Command;
use klamm_world::Input;

use super::Server;
use crate::clock::Clock;
use crate::driver::{State, slow_advance_reason};

impl Server {
    /// Returns the cluster time since startup.
    pub fn elapsed(&self) -> Duration {
        let driver = &self.core.driver;
        // Only a fast clock needs the world to catch up, which wakes all waits.
        let now = match driver.is_locked_by_this_thread() || !driver.read(|state| state.clock.is_fast()) {
            true => driver.read(|state| state.clock.now()),
            false => driver.with("elapsed", State::current_time),
        };
        Duration::from_nanos(now.0)
    }

    /// Pauses the cluster clock. Requests are still served.
    pub fn pause_clock(&self) {
        self.core.driver.set_clock(Clock::pause);
    }

    /// Resumes the cluster clock.
    pub fn resume_clock(&self) {
        self.core.driver.set_clock(Clock::resume);
    }

    /// Returns whether the cluster clock is paused.
    pub fn is_clock_paused(&self) -> bool {
        self.core.driver.read(|state| state.clock.is_paused())
    }

    /// Returns the speed of the cluster clock relative to real time, ignoring any pause.
    pub fn clock_scale(&self) -> f64 {
        self.core.driver.read(|state| state.clock.scale())
    }

    /// Runs the cluster clock at `scale` times real time, or as fast as this machine can simulate.
    pub fn scale_clock(&self, scale: f64) {
        self.core.driver.set_clock(|clock| clock.set_scale(scale));
    }

    /// Advances the cluster clock by `by` without waiting. Every timer in that interval fires at
    /// its own time.
    pub fn advance_clock(&self, by: Duration) {
        self.core.driver.advance(by, || true);
    }

    /// Like [`Server::advance_clock`], but stops early if `should_continue` returns `false`.
    /// Simulating a long interval can be slow.
    pub fn advance_clock_while(&self, by: Duration, should_continue: impl FnMut() -> bool) {
        self.core.driver.advance(by, should_continue);
    }

    /// Returns a sentence that states why an advance cannot skip time, such as an armed fault.
    pub fn slow_advance_reason(&self) -> String {
        self.inspect(slow_advance_reason)
    }

    /// Advances the cluster clock to `at`, applies `input`, and sends a checkpoint to the mirror. A
    /// broker's listener opens or closes shortly afterwards.
    pub fn play(&self, at: Timestamp, input: Input) {
        let driver = &self.core.driver;
        if let Input::Command(Command::Inject { id, fault: spec }) = &input
            && let Some(node) = spec.broker_with_new_address()
        {
            let inject = |spec| {
                driver.play(at, Input::inject(*id, spec));
                Ok(())
            };
            if let Err(error) = self.core.inject_at_new_address(node, (**spec).clone(), inject) {
                tracing::error!(%error, "fault rejected");
                driver.play(at, Input::Tick);
            }
        } else {
            driver.play(at, input);
        }
    }
}
