//! Job control: shares the controlling terminal with the command, as a shell does with a job.

use std::fs::File;
use std::io::{self, IsTerminal as _};
use std::os::fd::{AsRawFd as _, RawFd};
use std::time::Duration;

use libc::{SIGCONT, SIGTSTP, SIGTTIN, SIGTTOU, c_int};

use super::system::{self, ProcessGroup};

/// Delay before a command continues in the background. Without a shell, klamm cannot be suspended,
/// and a command that reads from the terminal would stop and continue in a busy loop.
const BACKGROUND_DELAY: Duration = Duration::from_millis(100);

/// The controlling terminal. Dropping it takes it back from the command.
pub(super) struct Terminal {
    file: File,
    /// Whether klamm has made the command's group the foreground process group.
    is_lent: bool,
}

impl Terminal {
    /// Returns `None` if this process has no controlling terminal.
    pub(super) fn open() -> Option<Self> {
        File::open("/dev/tty").ok().map(|file| Self { file, is_lent: false })
    }

    /// Returns the descriptor with which the command must move itself to the foreground, if it is
    /// interactive. In a pipeline or a script's background job, other processes may need the
    /// terminal, so the command gets it only when it tries to use it.
    pub(super) fn lend_at_start(&mut self) -> Option<RawFd> {
        self.is_lent = is_interactive() && self.is_foreground();
        self.is_lent.then(|| self.file.as_raw_fd())
    }

    /// Continues a command that `signal` has stopped. After Ctrl-Z, or if the command needs the
    /// terminal while klamm is in the background, first suspends klamm until the shell resumes it.
    pub(super) fn handle_stop(&mut self, command: ProcessGroup, signal: c_int) {
        let needs_terminal = matches!(signal, SIGTTIN | SIGTTOU);
        if !needs_terminal && signal != SIGTSTP && !self.is_lent {
            // The sender of SIGSTOP, such as a debugger, continues the command.
            return;
        }
        self.take_back();
        if !(needs_terminal && self.is_foreground()) {
            system::suspend_own_group();
        }
        if !self.is_foreground() {
            std::thread::sleep(BACKGROUND_DELAY);
        } else if needs_terminal || is_interactive() {
            command.move_to_foreground(self.file.as_raw_fd());
            self.is_lent = true;
        }
        command.signal(SIGCONT);
    }

    fn is_foreground(&self) -> bool {
        ProcessGroup::own().is_foreground(self.file.as_raw_fd())
    }

    fn take_back(&mut self) {
        if std::mem::take(&mut self.is_lent) {
            ProcessGroup::own().move_to_foreground(self.file.as_raw_fd());
        }
    }
}

impl Drop for Terminal {
    fn drop(&mut self) {
        self.take_back();
    }
}

fn is_interactive() -> bool {
    io::stdin().is_terminal() && io::stdout().is_terminal()
}
