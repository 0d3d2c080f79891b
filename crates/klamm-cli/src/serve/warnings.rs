//! Collects the warnings that are logged during startup, for the JSON ready line.

use std::io::{self, Write};
use std::sync::{Arc, Mutex, MutexGuard, OnceLock, PoisonError};

use tracing_subscriber::layer::SubscriberExt as _;
use tracing_subscriber::util::SubscriberInitExt as _;

use super::stderr_log;

/// The warnings so far, or `None` once startup has finished.
pub(super) struct StartupWarnings(Mutex<Option<Vec<String>>>);

/// The log is global, so the clusters that a process starts one after another share it.
static INSTALLED: OnceLock<Arc<StartupWarnings>> = OnceLock::new();

impl StartupWarnings {
    /// Prints `notes` to stderr, and installs a log that writes to stderr and the returned value.
    pub(super) fn install(notes: Vec<String>) -> Arc<Self> {
        for note in &notes {
            // Ignore errors: stderr may be closed.
            let _ = writeln!(io::stderr(), "klamm: {}", klamm_common::printable_lines(&note.to_string()));
        }
        let warnings = INSTALLED.get_or_init(Self::install_log);
        *warnings.lock() = Some(notes);
        Arc::clone(warnings)
    }

    fn install_log() -> Arc<Self> {
        let warnings = Arc::new(Self(Mutex::new(None)));
        let messages = tracing_subscriber::fmt::layer().without_time().with_level(false).with_target(false);
        stderr_log().with(messages.with_ansi(false).with_writer(warnings.clone())).init();
        warnings
    }

    /// Returns the warnings, and stops collecting them.
    pub(super) fn finish(&self) -> Vec<String> {
        self.lock().take().unwrap_or_default()
    }

    fn lock(&self) -> MutexGuard<'_, Option<Vec<String>>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// The log writes each event with one call.
impl Write for &StartupWarnings {
    fn write(&mut self, event: &[u8]) -> io::Result<usize> {
        if let Some(warnings) = &mut *self.lock() {
            warnings.push(String::from_utf8_lossy(event).trim().to_owned());
        }
        Ok(event.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}
