//! Tests what the clocks show.

use std::process::Command;
use std::sync::atomic::{AtomicBool, Ordering};
use std::thread;
use std::time::{Duration, Instant};

use libc::*;

use crate::support::{HOUR, call, in_virtual_time, now, skipped, timespec};

#[test]
fn every_way_to_read_the_time_agrees() {
    in_virtual_time(|| {
        let before = now(CLOCK_REALTIME).as_secs().cast_signed();
        let mut times = [timespec(Duration::ZERO); 3];
        call!(SYS_clock_gettime, CLOCK_REALTIME, &raw mut times[0]);
        call!(SYS_gettimeofday, &raw mut times[1], 0);
        // SAFETY: a `timeval` has the layout of a `timespec`, and the other pointers may be null.
        let seconds = unsafe {
            gettimeofday((&raw mut times[2]).cast(), std::ptr::null_mut());
            time(std::ptr::null_mut())
        };
        let other_process = Command::new("date").arg("+%s").output().unwrap().stdout;
        let other_process = String::from_utf8(other_process).unwrap().trim().parse().unwrap();
        let all =
            times.map(|time| time.tv_sec).into_iter().chain([seconds, call!(SYS_time, 0), other_process]);
        let after = now(CLOCK_REALTIME).as_secs().cast_signed();
        for seconds in all {
            assert!((before..=after).contains(&seconds), "{seconds} is not in {before}..={after}");
        }
        assert!(times[2].tv_nsec < 1_000_000);
    });
}

#[test]
fn skip_moves_every_wall_clock_and_no_cpu_clock() {
    in_virtual_time(|| {
        let wall_clocks = [CLOCK_REALTIME, CLOCK_MONOTONIC, CLOCK_MONOTONIC_RAW, CLOCK_BOOTTIME, CLOCK_TAI];
        let clocks = [&wall_clocks[..], &[CLOCK_REALTIME_COARSE, CLOCK_MONOTONIC_COARSE]].concat();
        let before = Vec::from_iter(clocks.iter().copied().map(now));
        thread::sleep(HOUR);
        for (clock, before) in clocks.into_iter().zip(before) {
            assert_eq!(((now(clock) - before).as_secs() + 30) / 60, 60, "clock {clock}");
        }
        assert!(now(CLOCK_PROCESS_CPUTIME_ID).max(now(CLOCK_THREAD_CPUTIME_ID)) < HOUR / 60);
    });
}

#[test]
fn nothing_is_skipped_while_a_thread_can_run() {
    in_virtual_time(|| {
        let (before, is_done) = (skipped(), AtomicBool::new(false));
        thread::scope(|scope| {
            scope.spawn(|| {
                thread::sleep(Duration::from_millis(200));
                is_done.store(true, Ordering::Relaxed);
            });
            let mut previous = Instant::now();
            while !is_done.load(Ordering::Relaxed) {
                let time = Instant::now();
                assert!(time >= previous);
                previous = time;
            }
        });
        assert_eq!(skipped(), before);
    });
}

#[test]
fn nothing_is_skipped_while_two_threads_wake_each_other() {
    in_virtual_time(|| {
        thread::spawn(|| thread::sleep(HOUR));
        let (ping, pinged) = std::sync::mpsc::sync_channel(0);
        let before = skipped();
        thread::spawn(move || pinged.iter().count());
        (0..20_000).for_each(|count| ping.send(count).unwrap());
        assert_eq!(skipped(), before);
    });
}

/// rustix rejects any other vDSO.
#[test]
fn clock_function_is_in_the_loaded_segment_of_the_vdso() {
    in_virtual_time(|| {
        // SAFETY: the names end with NUL, and the vDSO is a mapped ELF image whose first program
        // header is that of its loaded segment.
        let (function, segment) = unsafe {
            let base = libc::getauxval(libc::AT_SYSINFO_EHDR);
            let header = *(base as *const libc::Elf64_Ehdr);
            let vdso = libc::dlopen(c"linux-vdso.so.1".as_ptr(), libc::RTLD_NOW | libc::RTLD_NOLOAD);
            let function = libc::dlsym(vdso, c"__vdso_time".as_ptr()) as u64;
            (function - base, *((base + header.e_phoff) as *const libc::Elf64_Phdr))
        };
        assert!(function < segment.p_filesz.min(segment.p_memsz));
    });
}
