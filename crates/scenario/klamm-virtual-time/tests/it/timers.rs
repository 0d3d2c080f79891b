//! Tests the timers that send a signal or make a descriptor readable, and those that are not
//! followed.

use std::io::{ErrorKind, Read as _};
use std::os::unix::net::UnixStream;
use std::sync::atomic::{AtomicI64, Ordering};
use std::thread;
use std::time::Duration;

use libc::*;

use crate::support::{
    HOUR, MINUTE, Subprocess, again, call, error, in_virtual_time, inside, now, skipped, takes, timespec,
};

pub(crate) fn setting(value: Duration, interval: Duration) -> itimerspec {
    itimerspec { it_value: timespec(value), it_interval: timespec(interval) }
}

/// Returns a pipe's descriptor that gets one byte for each SIGALRM, whichever thread handles it.
fn alarms() -> impl FnMut() {
    static WRITER: AtomicI64 = AtomicI64::new(0);
    extern "C" fn notify(_: c_int) {
        call!(SYS_write, WRITER.load(Ordering::Relaxed), b"x".as_ptr(), 1);
    }
    let (mut reader, writer) = std::io::pipe().unwrap();
    WRITER.store(std::os::fd::IntoRawFd::into_raw_fd(writer).into(), Ordering::Relaxed);
    // SAFETY: the handler only makes a system call.
    unsafe { signal(SIGALRM, notify as *const () as usize) };
    move || reader.read_exact(&mut [0]).unwrap()
}

#[test]
fn alarm_fires_on_time_and_reports_what_remains() {
    in_virtual_time(|| {
        let mut next_alarm = alarms();
        assert_eq!(call!(SYS_alarm, 7_200), 0);
        thread::sleep(HOUR);
        takes(MINUTE, || {
            assert_eq!((call!(SYS_alarm, 60) + 30) / 60, 60);
            next_alarm();
        });
        assert_eq!(call!(SYS_alarm, 0), 0);
    });
}

#[test]
fn interval_timer_repeats() {
    in_virtual_time(|| {
        let (mut next_alarm, mut current) = (alarms(), setting(HOUR, MINUTE));
        takes(HOUR + 2 * MINUTE, || {
            assert_eq!(call!(SYS_setitimer, ITIMER_REAL, &raw const current, 0), 0);
            (0..3).for_each(|_| next_alarm());
        });
        assert_eq!(call!(SYS_getitimer, ITIMER_REAL, &raw mut current), 0);
        assert!(current.it_interval.tv_sec == 60 && (30..60).contains(&current.it_value.tv_sec));
    });
}

#[test]
fn posix_timer_signals_a_thread_with_its_value_and_counts_overruns() {
    in_virtual_time(|| {
        let (signal, mut timer, mut info) = (SIGRTMIN() + 1, 0_i32, [0_u64; 16]);
        let signals = 1_u64 << (signal - 1);
        call!(SYS_rt_sigprocmask, SIG_BLOCK, &raw const signals, 0, 8);
        let event =
            [42, (SIGEV_THREAD_ID as u64) << 32 | signal as u64, call!(SYS_gettid, 0) as u64, 0, 0, 0, 0, 0];
        assert_eq!(call!(SYS_timer_create, CLOCK_REALTIME, &raw const event, &raw mut timer), 0);
        takes(HOUR, || {
            let once = setting(now(CLOCK_REALTIME) + HOUR, Duration::ZERO);
            assert_eq!(call!(SYS_timer_settime, timer, TIMER_ABSTIME, &raw const once, 0), 0);
            assert_eq!(
                call!(SYS_rt_sigtimedwait, &raw const signals, &raw mut info, 0, 8),
                i64::from(signal)
            );
        });
        assert_eq!((info[1] as i32, info[3]), (SI_TIMER, 42));

        let mut periodic = setting(MINUTE, MINUTE);
        call!(SYS_timer_settime, timer, 0, &raw const periodic, 0);
        thread::sleep(5 * MINUTE + Duration::from_secs(10));
        let immediately = timespec(Duration::ZERO);
        let take_signal = || call!(SYS_rt_sigtimedwait, &raw const signals, 0, &raw const immediately, 8);
        assert_eq!([take_signal(), take_signal()], [i64::from(signal), error(EAGAIN)]);
        assert_eq!(call!(SYS_timer_getoverrun, timer), 4);
        call!(SYS_timer_gettime, timer, &raw mut periodic);
        assert!((20..50).contains(&periodic.it_value.tv_sec));

        assert_eq!(call!(SYS_timer_delete, timer), 0);
        thread::sleep(HOUR);
        assert_eq!(
            (take_signal(), call!(SYS_timer_gettime, timer, &raw mut periodic)),
            (error(EAGAIN), error(EINVAL))
        );
    });
}

pub(crate) fn expirations(timer: i64) -> u64 {
    let mut count = 0_u64;
    assert_eq!(call!(SYS_read, timer, &raw mut count, 8), 8);
    count
}

/// Returns whether this environment lets a process duplicate another's descriptors.
pub(crate) fn can_follow_timerfds() -> bool {
    call!(SYS_pidfd_getfd, call!(SYS_pidfd_open, std::process::id(), 0), 2, 0) >= 0
}

#[test]
fn timerfd_expires_on_time_after_many_skips() {
    if !can_follow_timerfds() {
        return klamm_tests::toolchain::report_skip("timerfds", "pidfd_getfd is not allowed");
    }
    in_virtual_time(|| {
        thread::spawn(|| (0..1_000).for_each(|_| thread::sleep(Duration::from_secs(7))));
        let timer = call!(SYS_timerfd_create, CLOCK_REALTIME, 0);
        for (flags, base) in [(0, None), (TFD_TIMER_ABSTIME, Some(CLOCK_REALTIME))] {
            takes(HOUR, || {
                let once = setting(base.map(now).unwrap_or_default() + HOUR, Duration::ZERO);
                assert_eq!(call!(SYS_timerfd_settime, timer, flags, &raw const once, 0), 0);
                assert_eq!(expirations(timer), 1);
            });
        }
        takes(6 * MINUTE, || {
            let periodic = setting(MINUTE, MINUTE);
            call!(SYS_timerfd_settime, timer, 0, &raw const periodic, 0);
            thread::sleep(5 * MINUTE + Duration::from_secs(10));
            assert_eq!([expirations(timer), expirations(timer)], [5, 1]);
        });
    });
}

#[test]
fn timerfd_prevents_skipping_where_docker_denies_access_to_it() {
    if inside().is_some() {
        thread::sleep(HOUR);
        let (timer, before) = (call!(SYS_timerfd_create, CLOCK_MONOTONIC, 0), skipped());
        let once = setting(now(CLOCK_MONOTONIC) + Duration::from_secs(3), Duration::ZERO);
        call!(SYS_timerfd_settime, timer, TFD_TIMER_ABSTIME, &raw const once, 0);
        assert_eq!((expirations(timer), skipped()), (1, before));
        return takes(HOUR, || thread::sleep(HOUR));
    }
    let errors = Subprocess::start(crate::processes::deny(&mut again(""), SYS_pidfd_getfd)).passes();
    assert!(errors.contains("has a timerfd"), "{errors}");
}

#[test]
fn socket_timeout_prevents_skipping_while_a_thread_waits_for_it() {
    in_virtual_time(|| {
        let (mut socket, _peer) = UnixStream::pair().unwrap();
        socket.set_read_timeout(Some(Duration::from_millis(200))).unwrap();
        thread::spawn(|| thread::sleep(HOUR));
        takes(Duration::ZERO, || {
            assert_eq!(socket.read(&mut [0]).unwrap_err().kind(), ErrorKind::WouldBlock)
        });
        takes(HOUR, || thread::sleep(HOUR));
    });
}

#[test]
fn unlisted_system_call_prevents_skipping() {
    in_virtual_time(|| {
        let (mut context, mut event, timeout) = (0_u64, [0_u64; 4], timespec(Duration::from_millis(200)));
        if call!(SYS_io_setup, 1, &raw mut context) == 0 {
            thread::spawn(|| thread::sleep(HOUR));
            takes(Duration::ZERO, || {
                call!(SYS_io_getevents, context, 1, 1, &raw mut event, &raw const timeout)
            });
        }
    });
}

#[test]
fn io_uring_is_unavailable() {
    in_virtual_time(|| {
        let mut parameters = [0_u64; 16];
        assert_eq!(call!(SYS_io_uring_setup, 1, &raw mut parameters), error(ENOSYS));
    });
}
