//! The summary line at the end of a simulation, which is also printed on interruption.

use std::sync::{Arc, Mutex, PoisonError};
use std::time::Instant;

use serde_json::Value;
use tokio::signal::unix::{SignalKind, signal};

/// The results accumulated so far.
pub(super) trait Summary: Send + 'static {
    /// Formats the summary as text. `seconds` is the elapsed time.
    fn text(&self, seconds: f64) -> String;
    /// Formats the summary as JSON.
    fn json(&self, seconds: f64, interrupted: bool) -> Value;
}

/// Prints a summary at the end of a simulation, or when it is interrupted.
pub(super) struct SummaryPrinter<S> {
    /// `None` once the summary has been printed.
    summary: Arc<Mutex<Option<S>>>,
    started_at: Instant,
    json: bool,
}

impl<S: Summary> SummaryPrinter<S> {
    /// Starts timing and installs signal handlers. From now on, SIGINT and SIGTERM print the
    /// current summary and exit with 128 plus the signal number, as in a shell.
    pub(super) fn start(summary: S, json: bool) -> std::io::Result<Self> {
        let printer = Self { summary: Arc::new(Mutex::new(Some(summary))), started_at: Instant::now(), json };
        let runtime = tokio::runtime::Builder::new_current_thread().enable_io().build()?;
        let entered = runtime.enter();
        let mut interrupt = signal(SignalKind::interrupt())?;
        let mut terminate = signal(SignalKind::terminate())?;
        drop(entered);
        let shared = Self { summary: Arc::clone(&printer.summary), ..printer };
        std::thread::spawn(move || {
            let signal = runtime.block_on(async {
                tokio::select! {
                    _ = interrupt.recv() => SignalKind::interrupt(),
                    _ = terminate.recv() => SignalKind::terminate(),
                }
            });
            shared.print(true);
            std::process::exit(128 + signal.as_raw_value());
        });
        Ok(printer)
    }

    /// Calls `f` to update the summary and print progress, unless the summary has been printed. The
    /// summary is therefore always the last output.
    pub(super) fn update(&self, f: impl FnOnce(&mut S)) {
        if let Some(summary) = &mut *self.summary.lock().unwrap_or_else(PoisonError::into_inner) {
            f(summary);
        }
    }

    /// Prints the summary, at most once.
    pub(super) fn print(&self, interrupted: bool) {
        let mut summary = self.summary.lock().unwrap_or_else(PoisonError::into_inner);
        let seconds = self.started_at.elapsed().as_secs_f64();
        match summary.take() {
            Some(summary) if self.json => println!("{}", summary.json(seconds, interrupted)),
            Some(summary) if interrupted => println!("interrupted: {}", summary.text(seconds)),
            Some(summary) => println!("{}", summary.text(seconds)),
            None => {}
        }
    }
}
