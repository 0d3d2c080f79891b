//! Lets a run wait for its processes without polling. In virtual time, every poll would end a skip.

use std::io::{self, BufRead as _, BufReader, Read, Write};
use std::sync::mpsc::{self, Receiver, TryRecvError};
use std::sync::{Arc, Condvar, Mutex, PoisonError};
use std::time::{Duration, Instant};

use shared_child::SharedChild;

/// Tells a worker that the state of its run may have changed.
#[derive(Clone, Default)]
pub(super) struct Wakeup(Arc<State>);

#[derive(Default)]
struct State {
    is_pending: Mutex<bool>,
    notified: Condvar,
}

impl Wakeup {
    /// Ends the current wait, or else the next one.
    pub(super) fn notify(&self) {
        *self.0.is_pending.lock().unwrap_or_else(PoisonError::into_inner) = true;
        self.0.notified.notify_all();
    }

    /// Calls [`Self::notify`] when a process has exited.
    pub(super) fn notify_at_exit(&self, process: &Arc<SharedChild>) {
        let (wakeup, process) = (self.clone(), process.clone());
        std::thread::spawn(move || {
            // The worker gets the same error when it asks for the status.
            let _ = process.wait();
            wakeup.notify();
        });
    }

    /// Waits for a notification until `deadline`, and returns whether there was one.
    pub(super) fn wait(&self, deadline: Option<Instant>) -> bool {
        let timeout = deadline.map_or(Duration::MAX, |at| at.saturating_duration_since(Instant::now()));
        let is_pending = self.0.is_pending.lock().unwrap_or_else(PoisonError::into_inner);
        let waited = self.0.notified.wait_timeout_while(is_pending, timeout, |is_pending| !*is_pending);
        std::mem::take(&mut waited.unwrap_or_else(PoisonError::into_inner).0)
    }
}

/// A connection to a process, which exchanges lines.
///
/// The process sends an empty line to wake the worker. The end of the connection wakes it too.
pub(super) struct Channel {
    writer: Option<Box<dyn Write + Send>>,
    lines: Receiver<String>,
}

impl Channel {
    pub(super) fn new(
        reader: impl Read + Send + 'static,
        writer: impl Write + Send + 'static,
        wakeup: &Wakeup,
    ) -> Self {
        let ((sender, lines), wakeup) = (mpsc::channel(), wakeup.clone());
        std::thread::spawn(move || {
            for line in BufReader::new(reader).lines().map_while(Result::ok) {
                if line.is_empty() {
                    wakeup.notify();
                } else {
                    // The process must not block if nothing needs its lines any more.
                    let _ = sender.send(line);
                }
            }
            drop(sender);
            wakeup.notify();
        });
        Self { writer: Some(Box::new(writer)), lines }
    }

    pub(super) fn send(&mut self, line: &str) -> io::Result<()> {
        self.writer.as_mut().ok_or(io::ErrorKind::BrokenPipe)?.write_all(format!("{line}\n").as_bytes())
    }

    /// Waits for the next line. Returns `None` at the end of the connection.
    pub(super) fn receive(&self) -> Option<String> {
        self.lines.recv().ok()
    }

    pub(super) fn try_receive(&self) -> Result<String, TryRecvError> {
        self.lines.try_recv()
    }

    /// Drops the writer, which ends the input of a process at the other end of a pipe.
    pub(super) fn close_writer(&mut self) {
        self.writer = None;
    }
}
