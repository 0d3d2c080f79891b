//! Tests each system call that blocks with a timeout.

use std::io::Write as _;
use std::os::fd::AsRawFd as _;
use std::sync::atomic::{AtomicU32, Ordering};
use std::time::{Duration, Instant};
use std::{mem, thread};

use libc::*;

use crate::support::{HOUR, MINUTE, call, error, in_virtual_time, now, takes, timespec};

const HOUR_MS: u128 = HOUR.as_millis();

#[test]
fn sleeps_end_on_time() {
    in_virtual_time(|| {
        let hour = timespec(HOUR);
        assert_eq!(takes(HOUR, || call!(SYS_nanosleep, &raw const hour)), 0);
        for clock in [CLOCK_REALTIME, CLOCK_MONOTONIC, CLOCK_BOOTTIME, CLOCK_TAI] {
            assert_eq!(takes(HOUR, || call!(SYS_clock_nanosleep, clock, 0, &raw const hour)), 0);
            takes(HOUR, || {
                let end = timespec(now(clock) + HOUR);
                assert_eq!(call!(SYS_clock_nanosleep, clock, TIMER_ABSTIME, &raw const end), 0);
            });
        }
        let past = timespec(now(CLOCK_MONOTONIC) - MINUTE);
        takes(Duration::ZERO, || call!(SYS_clock_nanosleep, CLOCK_MONOTONIC, TIMER_ABSTIME, &raw const past));
        let invalid = libc::timespec { tv_sec: 0, tv_nsec: -1 };
        assert_eq!(call!(SYS_nanosleep, &raw const invalid), error(EINVAL));
        assert_eq!(call!(SYS_nanosleep, 8), error(EFAULT));
    });
}

#[test]
fn futex_waits_time_out() {
    in_virtual_time(|| {
        let (word, other, hour) = (0_u32, 0_u32, timespec(HOUR));
        assert_eq!(
            takes(HOUR, || call!(SYS_futex, &raw const word, FUTEX_WAIT, 0, &raw const hour)),
            error(ETIMEDOUT)
        );
        // A priority-inheritance lock has the id of its owner.
        let locked = std::process::id();
        for (operation, clock, word) in [
            (FUTEX_WAIT_BITSET | FUTEX_PRIVATE_FLAG, CLOCK_MONOTONIC, &word),
            (FUTEX_WAIT_BITSET | FUTEX_CLOCK_REALTIME, CLOCK_REALTIME, &word),
            (FUTEX_WAIT_REQUEUE_PI, CLOCK_MONOTONIC, &word),
            (FUTEX_LOCK_PI, CLOCK_REALTIME, &locked),
        ] {
            let word = AtomicU32::new(*word);
            let result = thread::scope(|scope| {
                let wait = || {
                    let end = timespec(now(clock) + HOUR);
                    call!(SYS_futex, word.as_ptr(), operation, 0, &raw const end, &raw const other, u32::MAX)
                };
                takes(HOUR, || scope.spawn(wait).join().unwrap())
            });
            assert_eq!(result, error(ETIMEDOUT), "{operation}");
        }
    });
}

#[test]
fn newer_futex_calls_time_out_where_the_kernel_has_them() {
    in_virtual_time(|| {
        const SYS_FUTEX_WAIT: c_long = 455;
        const SIZE_U32: u64 = 2;
        let word = 0_u32;
        let waiter = [0, &raw const word as u64, SIZE_U32];
        let calls: [&dyn Fn(libc::timespec) -> i64; 2] = [
            &|end| call!(SYS_futex_waitv, &raw const waiter, 1, 0, &raw const end, CLOCK_REALTIME),
            &|end| {
                call!(SYS_FUTEX_WAIT, &raw const word, 0, u32::MAX, SIZE_U32, &raw const end, CLOCK_REALTIME)
            },
        ];
        for wait in calls {
            if wait(timespec(Duration::ZERO)) == error(ETIMEDOUT) {
                assert_eq!(takes(HOUR, || wait(timespec(now(CLOCK_REALTIME) + HOUR))), error(ETIMEDOUT));
            }
        }
    });
}

#[test]
fn polls_time_out_without_events() {
    in_virtual_time(|| {
        let (reader, _writer) = std::io::pipe().unwrap();
        let mut polled = pollfd { fd: reader.as_raw_fd(), events: POLLIN, revents: POLLIN };
        assert_eq!(takes(HOUR, || call!(SYS_poll, &raw mut polled, 1, HOUR_MS)), 0);
        assert_eq!(polled.revents, 0);
        let mut hour = timespec(HOUR);
        assert_eq!(takes(HOUR, || call!(SYS_ppoll, &raw mut polled, 1, &raw mut hour)), 0);

        for number in [SYS_select, SYS_pselect6] {
            let (mut readable, mut hour) = (1_u64 << reader.as_raw_fd(), timespec(HOUR));
            assert_eq!(takes(HOUR, || call!(number, 64, &raw mut readable, 0, 0, &raw mut hour)), 0);
            assert_eq!((readable, hour.tv_sec, hour.tv_nsec), (0, 0, 0));
        }

        let (epoll, mut event, hour) = (call!(SYS_epoll_create1, 0), [0_u64; 2], timespec(HOUR));
        assert_eq!(takes(HOUR, || call!(SYS_epoll_wait, epoll, &raw mut event, 1, HOUR_MS)), 0);
        assert_eq!(takes(HOUR, || call!(SYS_epoll_pwait, epoll, &raw mut event, 1, HOUR_MS)), 0);
        if call!(SYS_epoll_pwait2, u32::MAX) != error(ENOSYS) {
            assert_eq!(takes(HOUR, || call!(SYS_epoll_pwait2, epoll, &raw mut event, 1, &raw const hour)), 0);
        }
    });
}

#[test]
fn select_that_returns_early_reports_the_remaining_virtual_time() {
    in_virtual_time(|| {
        let (reader, mut writer) = std::io::pipe().unwrap();
        let (mut readable, mut remaining) = (1_u64 << reader.as_raw_fd(), timespec(HOUR));
        takes(10 * MINUTE, || {
            thread::spawn(move || {
                thread::sleep(10 * MINUTE);
                writer.write_all(b"x")
            });
            assert_eq!(call!(SYS_pselect6, 64, &raw mut readable, 0, 0, &raw mut remaining), 1);
        });
        assert_eq!((remaining.tv_sec + 30) / 60, 50);
    });
}

#[test]
fn waits_for_signals_semaphores_and_messages_time_out() {
    in_virtual_time(|| {
        let (signals, hour) = (1_u64 << (SIGUSR1 - 1), timespec(HOUR));
        assert_eq!(
            takes(HOUR, || call!(SYS_rt_sigtimedwait, &raw const signals, 0, &raw const hour, 8)),
            error(EAGAIN)
        );

        let (set, decrement) =
            (call!(SYS_semget, IPC_PRIVATE, 1, 0o600), sembuf { sem_num: 0, sem_op: -1, sem_flg: 0 });
        let result = takes(HOUR, || call!(SYS_semtimedop, set, &raw const decrement, 1, &raw const hour));
        call!(SYS_semctl, set, 0, IPC_RMID);
        assert_eq!(result, error(EAGAIN));

        // The queue holds one message of one byte.
        let (name, attributes) =
            (format!("virtual-time-{}\0", std::process::id()), [0_u64, 1, 1, 0, 0, 0, 0, 0]);
        let queue = call!(SYS_mq_open, name.as_ptr(), O_CREAT | O_RDWR, 0o600, &raw const attributes);
        if queue == error(ENOSYS) {
            return;
        }
        call!(SYS_mq_unlink, name.as_ptr());
        let mut message = 0_u8;
        let mut transfer = |number| {
            let end = timespec(now(CLOCK_REALTIME) + HOUR);
            call!(number, queue, &raw mut message, 1, 0, &raw const end)
        };
        assert_eq!(takes(HOUR, || transfer(SYS_mq_timedreceive)), error(ETIMEDOUT));
        assert_eq!(transfer(SYS_mq_timedsend), 0);
        assert_eq!(takes(HOUR, || transfer(SYS_mq_timedsend)), error(ETIMEDOUT));
    });
}

/// Sends a signal to the calling thread after ten minutes.
fn signal_later(signal: c_int) {
    let thread = call!(SYS_gettid, 0);
    thread::spawn(move || {
        thread::sleep(10 * MINUTE);
        call!(SYS_tgkill, std::process::id(), thread, signal)
    });
}

#[test]
fn ignored_signal_does_not_change_a_deadline() {
    in_virtual_time(|| {
        let (epoll, signals, hour) = (call!(SYS_epoll_create1, 0), 0_u64, timespec(HOUR));
        let waits: [&dyn Fn() -> i64; 5] = [
            &|| call!(SYS_epoll_wait, epoll, Box::leak(Box::new([0_u64; 2])).as_mut_ptr(), 1, HOUR_MS),
            &|| call!(SYS_rt_sigtimedwait, &raw const signals, 0, &raw const hour, 8) - error(EAGAIN),
            &|| call!(SYS_poll, 0, 0, HOUR_MS),
            &|| call!(SYS_nanosleep, &raw const *Box::new(timespec(HOUR))),
            &|| call!(SYS_select, 0, 0, 0, 0, &raw mut *Box::new(timespec(HOUR))),
        ];
        for wait in waits {
            signal_later(SIGWINCH);
            assert_eq!(takes(HOUR, wait), 0);
        }
    });
}

#[test]
fn ignored_signal_does_not_end_a_wait_without_a_timeout() {
    in_virtual_time(|| {
        let signals = 1_u64 << (SIGUSR1 - 1);
        call!(SYS_rt_sigprocmask, SIG_BLOCK, &raw const signals, 0, 8);
        signal_later(SIGCHLD);
        thread::sleep(MINUTE);
        signal_later(SIGUSR1);
        assert_eq!(call!(SYS_rt_sigtimedwait, &raw const signals, 0, 0, 8), i64::from(SIGUSR1));
    });
}

#[test]
fn socket_times_out_although_ignored_signals_keep_arriving() {
    in_virtual_time(|| {
        let (socket, _peer) = std::os::unix::net::UnixStream::pair().unwrap();
        socket.set_read_timeout(Some(Duration::from_millis(100))).unwrap();
        let (reader, mut byte) = (call!(SYS_gettid, 0), 0_u8);
        thread::spawn(move || {
            while call!(SYS_tgkill, std::process::id(), reader, SIGCHLD) == 0 {
                thread::sleep(Duration::from_millis(10));
            }
        });
        assert_eq!(call!(SYS_read, socket.as_raw_fd(), &raw mut byte, 1), error(EAGAIN));
    });
}

#[test]
fn handled_signal_ends_a_sleep_with_its_remaining_virtual_time() {
    static SIGNALS: AtomicU32 = AtomicU32::new(0);
    extern "C" fn count(_: c_int) {
        SIGNALS.fetch_add(1, Ordering::Relaxed);
    }
    in_virtual_time(|| {
        // SAFETY: the handler only changes an atomic, and a `timespec` is valid when zeroed.
        let mut remaining: libc::timespec = unsafe {
            signal(SIGRTMIN() + 2, count as *const () as usize);
            mem::zeroed()
        };
        let hour = timespec(HOUR);
        takes(10 * MINUTE, || {
            signal_later(SIGRTMIN() + 2);
            assert_eq!(call!(SYS_nanosleep, &raw const hour, &raw mut remaining), error(EINTR));
        });
        assert_eq!(((remaining.tv_sec + 30) / 60, SIGNALS.load(Ordering::Relaxed)), (50, 1));

        // The same call after the handler has a new deadline.
        let (epoll, mut event) = (call!(SYS_epoll_create1, 0), [0_u64; 2]);
        let mut wait = || call!(SYS_epoll_wait, epoll, &raw mut event, 1, HOUR_MS);
        signal_later(SIGRTMIN() + 2);
        assert_eq!(wait(), error(EINTR));
        assert_eq!(takes(HOUR, wait), 0);
    });
}

#[test]
fn concurrent_timers_are_never_early() {
    in_virtual_time(|| {
        thread::scope(|scope| {
            for thread in 1..=8 {
                scope.spawn(move || {
                    for round in 0..100 {
                        let (duration, started) =
                            (Duration::from_micros(thread * 7_919 + round * 997), Instant::now());
                        thread::sleep(duration);
                        assert!(started.elapsed() >= duration);
                    }
                });
            }
        });
    });
}
