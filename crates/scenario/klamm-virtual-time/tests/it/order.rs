//! Tests the order of timers in generated programs.
//!
//! A busy machine can reorder timers in real time too. So the test asserts what keeps their order
//! on any machine: no timer is early, and no skip passes one before its thread has handled it.

use std::sync::Barrier;
use std::thread;
use std::time::Duration;

use libc::*;

use crate::support::{call, in_virtual_time, now, takes, timespec};
use crate::timers::{can_follow_timerfds, expirations, setting};

const THREADS: u64 = 5;

/// Returns a pseudo-random number below `limit`, with Knuth's linear congruential generator.
fn random(state: &mut u64, limit: u64) -> u64 {
    *state = state.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1_442_695_040_888_963_407);
    (*state >> 33) % limit
}

const WAITS: [fn(Duration); 7] = [
    thread::sleep,
    thread::park_timeout,
    |duration| _ = call!(SYS_poll, 0, 0, duration.as_millis()),
    |duration| {
        let mut timeout = timespec(duration);
        call!(SYS_pselect6, 0, 0, 0, 0, &raw mut timeout);
    },
    |duration| {
        let end = timespec(now(CLOCK_REALTIME) + duration);
        call!(SYS_clock_nanosleep, CLOCK_REALTIME, TIMER_ABSTIME, &raw const end);
    },
    |duration| {
        let (epoll, mut event) = (call!(SYS_epoll_create1, 0), [0_u64; 2]);
        call!(SYS_epoll_wait, epoll, &raw mut event, 1, duration.as_millis());
        call!(SYS_close, epoll);
    },
    |duration| {
        if !can_follow_timerfds() {
            return thread::sleep(duration);
        }
        let (timer, once) =
            (call!(SYS_timerfd_create, CLOCK_MONOTONIC, 0), setting(duration, Duration::ZERO));
        call!(SYS_timerfd_settime, timer, 0, &raw const once, 0);
        expirations(timer);
        call!(SYS_close, timer);
    },
];

#[test]
fn skip_passes_no_timer_of_a_generated_program() {
    in_virtual_time(|| {
        for seed in 0..30 {
            let (base, start) = (10_u64.pow(1 + seed as u32 % 5), &Barrier::new(THREADS as usize));
            thread::scope(|scope| {
                for mut state in seed * THREADS..(seed + 1) * THREADS {
                    scope.spawn(move || {
                        start.wait();
                        for _ in 0..4 {
                            let duration = Duration::from_millis(base + random(&mut state, 20));
                            let wait = WAITS[random(&mut state, WAITS.len() as u64) as usize];
                            takes(duration, || wait(duration));
                        }
                    });
                }
            });
        }
    });
}
