//! Runs a part of a test in virtual time.

use std::io::{BufRead as _, BufReader, Read as _};
use std::process::{Child, ChildStderr, Command, Stdio};
use std::time::{Duration, Instant};

use klamm_tests::{TIMEOUT, wait_until};
use klamm_virtual_time::{Note, Settings};

/// The variable that is set in the subprocess, with an argument for the test.
const VARIABLE: &str = "VIRTUAL_TIME_TEST";
/// The variable that sets [`Settings::ignores_udp`].
pub(crate) const IGNORE_UDP: &str = "VIRTUAL_TIME_TEST_IGNORE_UDP";

pub(crate) const HOUR: Duration = Duration::from_hours(1);
pub(crate) const MINUTE: Duration = Duration::from_mins(1);

/// Enters virtual time before `main`, which starts the harness's threads.
#[used]
// SAFETY: the C runtime calls each function in this section once, and this one ignores arguments.
#[unsafe(link_section = ".init_array")]
static ENTER: extern "C" fn() = {
    extern "C" fn enter() {
        let settings = Settings {
            ignores_udp: std::env::var_os(IGNORE_UDP).is_some(),
            report_after: Duration::from_millis(200),
        };
        if std::env::var_os(VARIABLE).is_some()
            && let Err(reason) = klamm_virtual_time::enter(settings, |note| match note {
                Note::Hold(hold) => eprintln!("hold: {hold}"),
                Note::Limit(text) => eprintln!("limit: {text}"),
            })
        {
            eprintln!("unavailable: {reason}");
        }
    }
    enter
};

/// Returns the test's argument, if this is its subprocess.
pub(crate) fn inside() -> Option<String> {
    std::env::var(VARIABLE).ok()
}

/// Returns a command that runs the current test again in virtual time.
pub(crate) fn again(argument: &str) -> Command {
    let mut command = Command::new(std::env::current_exe().unwrap());
    command.args(["--exact", std::thread::current().name().unwrap(), "--nocapture", "--test-threads=1"]);
    command.env(VARIABLE, argument).stdin(Stdio::null()).stdout(Stdio::null()).stderr(Stdio::piped());
    klamm_tests::process::reset_signals(&mut command);
    command
}

/// A running subprocess. Dropping it kills the process.
pub(crate) struct Subprocess {
    pub(crate) child: Child,
    errors: BufReader<ChildStderr>,
}

impl Subprocess {
    pub(crate) fn start(command: &mut Command) -> Self {
        let mut child = command.spawn().unwrap();
        Self { errors: BufReader::new(child.stderr.take().unwrap()), child }
    }

    /// Returns the next line of standard error.
    pub(crate) fn line(&mut self) -> String {
        let mut line = String::new();
        self.errors.read_line(&mut line).unwrap();
        line.trim_end().to_owned()
    }

    /// Asserts that the test passes, and returns the rest of its standard error.
    #[track_caller]
    pub(crate) fn passes(mut self) -> String {
        let status = wait_until(TIMEOUT, || self.child.try_wait().unwrap());
        let _ = self.child.kill();
        let mut errors = String::new();
        self.errors.read_to_string(&mut errors).unwrap();
        assert!(status.is_some_and(|status| status.success()), "{status:?}: {errors}");
        errors
    }
}

impl Drop for Subprocess {
    fn drop(&mut self) {
        let _ = self.child.kill().and_then(|()| self.child.wait());
    }
}

/// Runs `test` in virtual time.
#[track_caller]
pub(crate) fn in_virtual_time(test: impl FnOnce()) {
    if inside().is_some() {
        // An absolute time differs from the kernel's only once time has been skipped.
        std::thread::sleep(HOUR);
        test();
    } else {
        Subprocess::start(&mut again("")).passes();
    }
}

pub(crate) fn skipped() -> Duration {
    klamm_virtual_time::skipped().unwrap()
}

/// Asserts that `wait` takes at least `duration`, and that no skip has made it late.
#[track_caller]
pub(crate) fn takes<T>(duration: Duration, wait: impl FnOnce() -> T) -> T {
    let (started, skipped_before) = (Instant::now(), skipped());
    let result = wait();
    let (elapsed, skipped) = (started.elapsed(), skipped() - skipped_before);
    assert!(elapsed >= duration, "it took {elapsed:?} instead of {duration:?}");
    assert!(skipped <= duration, "{skipped:?} were skipped for {duration:?}");
    result
}

pub(crate) fn timespec(duration: Duration) -> libc::timespec {
    libc::timespec { tv_sec: duration.as_secs().cast_signed(), tv_nsec: duration.subsec_nanos().into() }
}

pub(crate) fn now(clock: libc::clockid_t) -> Duration {
    nix::time::ClockId::from_raw(clock).now().unwrap().into()
}

/// Makes a system call, and returns its result or its negated error code.
macro_rules! call {
    ($number:expr $(, $argument:expr)*) => {{
        let (number, arguments) = ($number, [$($argument as usize),*]);
        let argument = |index: usize| arguments.get(index).copied().unwrap_or(0);
        // SAFETY: each test passes pointers to local variables of the types that the call expects.
        let result =
            unsafe { libc::syscall(number, argument(0), argument(1), argument(2), argument(3), argument(4), argument(5)) };
        if result < 0 { -i64::from(nix::errno::Errno::last_raw()) } else { result }
    }};
}
pub(crate) use call;

/// Returns the result of a call that fails with an error code.
pub(crate) fn error(code: i32) -> i64 {
    -i64::from(code)
}
