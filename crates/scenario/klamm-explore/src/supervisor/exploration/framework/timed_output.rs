//! Notes the time at which each line of a command's output starts.

use std::fs::File;
use std::io::{self, BufRead as _, BufReader, Write as _};
use std::process::Command;
use std::sync::mpsc::{self, Receiver};
use std::time::Duration;

use klamm_server::records::record::now;

use crate::supervisor::exploration::excerpt;

/// The time to wait for the end of the output. A daemon that the command has started, such as a
/// compiler cache, keeps it open.
const DRAIN_TIME: Duration = Duration::from_secs(1);

/// A line of output, without colors.
pub(super) struct Line {
    pub(super) text: String,
    /// The time of its first character, in milliseconds since the Unix epoch.
    pub(super) at_ms: u64,
}

/// The output of a command, which a thread copies to its log.
pub(crate) struct TimedOutput(Receiver<Line>);

impl TimedOutput {
    /// Redirects a command's stdout and stderr.
    pub(super) fn attach(command: &mut Command, mut log: File) -> io::Result<Self> {
        let (reader, writer) = io::pipe()?;
        command.stdout(writer.try_clone()?).stderr(writer);
        let (sender, receiver) = mpsc::channel();
        std::thread::spawn(move || {
            let mut reader = BufReader::new(reader);
            while reader.fill_buf().is_ok_and(|bytes| !bytes.is_empty()) {
                let (at_ms, mut bytes) = (now().unsigned_abs(), Vec::new());
                let is_copied =
                    reader.read_until(b'\n', &mut bytes).and_then(|_| log.write_all(&bytes)).is_ok();
                let text =
                    excerpt::without_colors(String::from_utf8_lossy(&bytes).trim_end_matches(['\n', '\r']));
                if !is_copied || sender.send(Line { text, at_ms }).is_err() {
                    break;
                }
            }
        });
        Ok(Self(receiver))
    }

    /// Returns the lines, once the command's processes have ended.
    pub(super) fn finish(self) -> Vec<Line> {
        std::iter::from_fn(|| self.0.recv_timeout(DRAIN_TIME).ok()).collect()
    }
}
