//! Ctrl-C, SIGTERM and SIGHUP, which end an exploration with the results so far.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use super::wakeup::Wakeup;
use crate::supervisor::ShutdownSignal;
use crate::supervisor::platform::{Parent, hangup};

/// A flag that is set when a signal arrives.
pub(super) struct Interrupt(Arc<AtomicBool>);

impl Interrupt {
    /// Installs the signal handlers. A signal also wakes these workers.
    pub(super) fn install(with_parent: bool, wakeups: Vec<Wakeup>) -> anyhow::Result<Self> {
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
        let parent = with_parent.then(Parent::current).transpose()?;
        let mut signal = runtime.block_on(async { ShutdownSignal::install(parent, false) })?;
        let hangup = runtime.block_on(async { hangup() })?;
        let flag = Arc::new(AtomicBool::new(false));
        let shared = flag.clone();
        std::thread::Builder::new().name("klamm signals".to_owned()).spawn(move || {
            runtime.block_on(async {
                tokio::select! {
                    () = signal.recv() => {}
                    () = hangup => {}
                }
            });
            shared.store(true, Ordering::Relaxed);
            wakeups.iter().for_each(Wakeup::notify);
        })?;
        Ok(Self(flag))
    }

    pub(super) fn is_set(&self) -> bool {
        self.0.load(Ordering::Relaxed)
    }
}
