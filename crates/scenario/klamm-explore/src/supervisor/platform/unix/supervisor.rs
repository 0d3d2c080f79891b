//! Runs a command: process groups, signals and the terminal.
//!
//! The command leads its own process group. A signal therefore reaches each of its processes
//! exactly once, whether it was sent to klamm or to klamm's group, and leftover processes can be
//! found.

use std::io;
use std::os::unix::process::CommandExt as _;
use std::pin::pin;
use std::process::Command;
use std::sync::OnceLock;
use std::task::Poll;
use std::time::Duration;

use libc::{SIGCONT, SIGHUP, SIGINT, SIGKILL, SIGQUIT, SIGTERM, SIGTSTP, c_int};
use tokio::signal::unix::{Signal, SignalKind, signal};
use tokio::time::{Instant, sleep, sleep_until, timeout};

use super::ProcessTree;
use super::system::{self, FileLimit};
use super::terminal::Terminal;
use crate::supervisor::Exit;

/// Time that the processes which outlive the command have to exit after a signal.
const GRACE_PERIOD: Duration = Duration::from_secs(5);
/// Interval for checking whether those processes have exited.
const POLL_INTERVAL: Duration = Duration::from_millis(10);

/// The limit on open files from before the first cluster has raised it.
static FILE_LIMIT: OnceLock<FileLimit> = OnceLock::new();

/// Runs a command, and forwards this process's signals to it.
pub struct Supervisor {
    forwarded: Vec<(c_int, Signal)>,
    file_limit: FileLimit,
}

impl Supervisor {
    /// Installs the signal handlers, and saves the limit on open files. Call this before the
    /// cluster starts, which raises the limit.
    pub fn install() -> io::Result<Self> {
        // A handler would undo `nohup`, because a command inherits only ignored signals.
        let optional = [SIGHUP, SIGQUIT, SIGTSTP].into_iter().filter(|number| !system::is_ignored(*number));
        let listen = |number| Ok((number, signal(SignalKind::from_raw(number))?));
        let forwarded =
            [SIGINT, SIGTERM].into_iter().chain(optional).map(listen).collect::<io::Result<_>>()?;
        let current = FileLimit::current()?;
        Ok(Self { forwarded, file_limit: *FILE_LIMIT.get_or_init(|| current) })
    }

    /// Returns the exit for an interrupted startup. The exit of the parent counts as SIGTERM.
    pub async fn interruption(&mut self) -> Exit {
        Exit::Signal(timeout(Duration::ZERO, self.next_signal()).await.unwrap_or(SIGTERM))
    }

    /// Runs the command until all processes of its group have exited. Sends SIGTERM to them when
    /// `cancelled` completes. `on_start` gets its process id.
    ///
    /// With `service_shutdown`, the command is a service. It gets SIGKILL that long after the
    /// SIGTERM, and its descendants in other groups end with it.
    pub async fn run(
        &mut self,
        mut command: Command,
        cancelled: impl Future<Output = ()>,
        service_shutdown: Option<Duration>,
        on_start: impl FnOnce(u32),
    ) -> io::Result<Exit> {
        let mut child_changed = signal(SignalKind::child())?;
        // Process 1 reaps in real time, so a command that waits for a daemon's end would time out.
        #[cfg(target_os = "linux")]
        if crate::supervisor::virtual_time::is_entered() {
            system::inherit_orphans();
        }
        let mut terminal = Terminal::open();
        let foreground = terminal.as_mut().and_then(Terminal::lend_at_start);
        system::prepare(command.process_group(0), self.file_limit, foreground);
        let spawn = if service_shutdown.is_some() { ProcessTree::spawn_service } else { ProcessTree::spawn };
        let tree = match spawn(&mut command) {
            Ok(tree) => tree,
            Err(error) => return Ok(Exit::NotStarted(error)),
        };
        on_start(tree.leader().id());
        let mut cancelled = pin!(cancelled);
        let (mut is_cancelled, mut is_signalled) = (false, false);
        let mut kill_at: Option<Instant> = None;
        let exit = loop {
            if let Some(stop) = tree.reap()?
                && let Some(terminal) = &mut terminal
            {
                terminal.handle_stop(tree.group(), stop);
            }
            if let Some(exit) = tree.exit()? {
                break exit;
            }
            let number = tokio::select! {
                _ = child_changed.recv() => continue,
                number = self.next_signal() => number,
                () = &mut cancelled, if !is_cancelled => {
                    is_cancelled = true;
                    kill_at = service_shutdown.map(|delay| Instant::now() + delay);
                    SIGTERM
                }
                () = sleep_until(kill_at.unwrap_or_else(Instant::now)), if kill_at.is_some() => {
                    kill_at = None;
                    SIGKILL
                }
            };
            tree.signal_group(number);
            if number != SIGTSTP {
                is_signalled = true;
                // A stopped process handles the signal only after it continues.
                tree.signal_group(SIGCONT);
            }
        };
        // Take the terminal back, so that another Ctrl-C shortens the cleanup.
        drop(terminal);
        // The terminal sends Ctrl-C directly to a command in the foreground.
        is_signalled |= matches!(exit, Exit::Signal(SIGINT));
        self.end_leftovers(&tree, is_signalled).await?;
        Ok(exit)
    }

    /// Ends the processes that outlive the command. If they have received a signal, they may be
    /// shutting down, and get time to finish first.
    async fn end_leftovers(&mut self, tree: &ProcessTree, is_signalled: bool) -> io::Result<()> {
        if is_signalled {
            self.wait_until(|| tree.has_group_ended()).await?;
        }
        for end in [ProcessTree::terminate, ProcessTree::kill] {
            if !tree.is_empty()? {
                end(tree);
                self.wait_until(|| tree.is_empty()).await?;
            }
        }
        Ok(())
    }

    /// Waits until no process is left, the grace period ends, or a signal arrives.
    async fn wait_until(&mut self, is_empty: impl Fn() -> io::Result<bool>) -> io::Result<()> {
        let emptied = async {
            while !is_empty()? {
                sleep(POLL_INTERVAL).await;
            }
            Ok(())
        };
        tokio::select! {
            result = timeout(GRACE_PERIOD, emptied) => result.unwrap_or(Ok(())),
            _ = self.next_signal() => Ok(()),
        }
    }

    async fn next_signal(&mut self) -> c_int {
        std::future::poll_fn(|context| {
            let mut signals = self.forwarded.iter_mut();
            let received =
                signals.find_map(|(number, signal)| signal.poll_recv(context).is_ready().then_some(*number));
            received.map_or(Poll::Pending, Poll::Ready)
        })
        .await
    }
}
