//! Everything in this crate that depends on the operating system.

#[cfg(unix)]
pub(crate) use unix::*;
#[cfg(windows)]
pub(crate) use windows::*;

#[cfg(unix)]
mod unix {
    use std::os::unix::fs::PermissionsExt as _;
    use std::os::unix::process::CommandExt as _;
    use std::path::Path;
    use std::process::{Child, Command, Stdio};

    const SIGTERM: i32 = 15;

    // The standard library already links libc. `kill` is safe to call with any arguments, because
    // it does not access this process's memory.
    unsafe extern "C" {
        safe fn kill(pid: i32, signal: i32) -> i32;
    }

    pub(crate) fn is_executable(file: &Path) -> bool {
        file.metadata().is_ok_and(|found| found.is_file() && found.permissions().mode() & 0o111 != 0)
    }

    /// Detaches the command from Ctrl-C, which signals the terminal's whole process group, even in
    /// a debugger.
    pub(crate) fn prepare(command: &mut Command) {
        command.stdin(Stdio::null()).process_group(0);
    }

    /// Requests a graceful shutdown. The child must not have been reaped, or its pid may be reused.
    pub(crate) fn request_stop(child: &mut Child) {
        if let Ok(pid) = i32::try_from(child.id()) {
            kill(pid, SIGTERM);
        }
    }
}

#[cfg(windows)]
mod windows {
    use std::os::windows::process::CommandExt as _;
    use std::path::Path;
    use std::process::{Child, Command, Stdio};

    const CREATE_NO_WINDOW: u32 = 0x0800_0000;

    pub(crate) fn is_executable(file: &Path) -> bool {
        file.is_file()
    }

    /// Detaches the command from Ctrl-C by giving it a hidden console of its own. Windows has no
    /// SIGTERM, so the command stops at the end of its standard input.
    pub(crate) fn prepare(command: &mut Command) {
        command.arg("--exit-with-stdin").stdin(Stdio::piped()).creation_flags(CREATE_NO_WINDOW);
    }

    /// Requests a graceful shutdown.
    pub(crate) fn request_stop(child: &mut Child) {
        drop(child.stdin.take());
    }
}
