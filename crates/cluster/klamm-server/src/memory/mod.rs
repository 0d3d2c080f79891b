//! Watches the memory of a process whose clusters keep their logs in memory.
//!
//! At the limit, the monitor injects a full-disk fault into every broker. The faults are ordinary
//! inputs, so a recording replays without the monitor.

mod usage;

use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::{Duration, Instant};

use klamm_common::NodeId;
use klamm_sorted::SortedMap;
use klamm_world::fault::{DiskFault, DiskScope};
use klamm_world::{Fault, FaultId};
use parking_lot::Mutex;

use crate::config::settings::StartError;
use crate::driver::{Driver, State, is_in_virtual_time};

/// The fastest growth that is expected, in bytes per second. It determines the sampling interval.
const MAX_GROWTH: f64 = 2e9;
const MIN_INTERVAL: Duration = Duration::from_millis(5);
const MAX_INTERVAL: Duration = Duration::from_millis(200);
/// The amount by which a cluster may always grow the process. During a reset, it starts before the
/// previous cluster's memory is freed.
const MIN_GROWTH: u64 = 4 << 20;
/// Below this usage, the logs are not the reason that memory is scarce.
const MIN_USAGE_TO_WARN: u64 = 64 << 20;
const REMEDY: &str = "store the logs in files with --data-dir, or lower the retention \
                      (log.retention.bytes or log.retention.ms, and log.segment.bytes)";

/// The monitor that each new server copies.
static PROCESS_MONITOR: Mutex<Option<MemoryMonitor>> = Mutex::new(None);

/// Makes the in-memory clusters that start from now on watch this process's memory.
///
/// They log a warning once the process uses half of the memory that is available to it. If its
/// resident size exceeds `limit` bytes, their brokers' disks become full. Before that,
/// they call `release_free_memory`, which should make the allocator return its unused pages.
///
/// # Errors
///
/// Returns an error if there is a limit, and the process already exceeds it or its memory cannot be
/// measured. Measuring requires Linux.
pub fn monitor_memory(limit: Option<u64>, release_free_memory: fn()) -> Result<(), StartError> {
    let root = Path::new("/");
    let problem = match (limit, usage::used(root)) {
        (Some(_), None) => {
            "a memory limit requires Linux's /proc/self/status, which cannot be read".to_owned()
        }
        (Some(limit), Some(used)) if used >= limit => format!(
            "the memory limit of {} is too low: klamm needs more than {} to start",
            mebibytes(limit),
            mebibytes(used)
        ),
        (_, used) => {
            *PROCESS_MONITOR.lock() = used.map(|_| MemoryMonitor::new(root, limit, release_free_memory));
            return Ok(());
        }
    };
    Err(StartError::Settings(problem))
}

/// Returns the bytes that this process can still allocate, within the limit of [`monitor_memory`].
/// Returns `None` if that is unknown.
pub fn available_memory() -> Option<u64> {
    let root = Path::new("/");
    let limit = MemoryMonitor::for_process().and_then(|monitor| monitor.limit);
    let within_limit = limit.zip(usage::used(root)).map(|(limit, used)| limit.saturating_sub(used));
    usage::available(root).into_iter().chain(within_limit).min()
}

/// The state of one cluster's memory checks.
#[derive(Debug, Clone)]
pub(crate) struct MemoryMonitor {
    /// The root of the file system.
    root: PathBuf,
    limit: Option<u64>,
    release_free_memory: fn(),
    has_warned: bool,
    /// The fault that has filled each broker's disk.
    faults: SortedMap<NodeId, FaultId>,
}

impl MemoryMonitor {
    fn new(root: &Path, limit: Option<u64>, release_free_memory: fn()) -> Self {
        Self {
            root: root.to_owned(),
            limit,
            release_free_memory,
            has_warned: false,
            faults: SortedMap::new(),
        }
    }

    /// Returns a monitor if [`monitor_memory`] was called.
    pub(crate) fn for_process() -> Option<Self> {
        PROCESS_MONITOR.lock().clone()
    }

    /// Checks the memory until the task is cancelled, more often close to the limit.
    pub(crate) async fn run(mut self, driver: Arc<Driver>) {
        let (mut previous, mut lowest) = (u64::MAX, u64::MAX);
        loop {
            // Reading fails while the process has no free file descriptor.
            let used = self.measure().unwrap_or(previous);
            lowest = lowest.min(used);
            if used > previous && used - lowest > MIN_GROWTH {
                if let Some(warning) = self.warning(used) {
                    tracing::warn!("{warning}");
                }
                if let Some(limit) = self.limit.filter(|limit| used > *limit) {
                    driver.with("memory limit", |state| self.fill_disks(state, limit));
                }
            }
            previous = used;
            // After a reset, the process can be above the limit while the disks are not full.
            let is_enforced = used > self.limit.unwrap_or(0) && !self.faults.is_empty();
            let headroom = self.limit.filter(|_| !is_enforced).map(|limit| limit.saturating_sub(used));
            let interval =
                headroom.map_or(MAX_INTERVAL, |bytes| Duration::from_secs_f64(bytes as f64 / MAX_GROWTH));
            wait(&driver, interval.clamp(MIN_INTERVAL, MAX_INTERVAL)).await;
        }
    }

    /// Returns the memory in use. Memory that is free does not count against the limit.
    fn measure(&self) -> Option<u64> {
        let used = usage::used(&self.root)?;
        if self.limit.is_none_or(|limit| used <= limit) {
            return Some(used);
        }
        (self.release_free_memory)();
        usage::used(&self.root)
    }

    /// Returns a warning the first time that the process uses more memory than remains.
    fn warning(&mut self, used: u64) -> Option<String> {
        if self.has_warned || used < MIN_USAGE_TO_WARN {
            return None;
        }
        let available = usage::available(&self.root).filter(|available| used > *available)?;
        self.has_warned = true;
        Some(format!(
            "klamm keeps its logs in memory and uses {}; only {} more are available on this machine or \
             in its container. To avoid being killed, {REMEDY}. --max-memory sets a limit",
            mebibytes(used),
            mebibytes(available)
        ))
    }

    /// Fills the disk of each broker, unless the previous fault is still armed.
    fn fill_disks(&mut self, state: &mut State, limit: u64) {
        let is_full = |node: &NodeId| {
            self.faults.get(node).and_then(|id| state.world.fault(*id)).is_some_and(|fault| fault.armed)
        };
        let brokers = state.world.settings().brokers.iter().map(|broker| broker.node);
        let brokers: Vec<_> = brokers.filter(|node| !is_full(node)).collect();
        if brokers.is_empty() {
            return;
        }
        tracing::error!(
            "the memory limit of {} is reached. As with a full disk, each broker stops at its next \
             write. Raise --max-memory, {REMEDY}",
            mebibytes(limit)
        );
        for node in brokers {
            let fault = DiskFault::Full { scope: DiskScope::Everything, after_bytes: 0 };
            // The driver logs a rejected fault.
            if let Ok(id) = state.inject(Fault::Disk { node, fault }) {
                self.faults.insert(node, id);
            }
        }
    }
}

/// Waits for at least `interval`. In virtual time, a timer would end each skip, so this waits for
/// the first change of the cluster after that time.
async fn wait(driver: &Driver, interval: Duration) {
    if !is_in_virtual_time() {
        return tokio::time::sleep(interval).await;
    }
    let (started, mut changes) = (Instant::now(), driver.changes());
    while started.elapsed() < interval && changes.changed().await.is_ok() {}
}

fn mebibytes(bytes: u64) -> String {
    format!("{} MiB", bytes >> 20)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn warns_once_when_half_of_the_available_memory_is_used() {
        let dir = tempfile::tempdir().unwrap();
        usage::tests::write(dir.path(), &[("proc/meminfo", "MemAvailable: 512000 kB\n")]);
        let mut monitor = MemoryMonitor::new(dir.path(), None, || {});
        assert_eq!(monitor.warning(499 << 20), None);
        let warning = monitor.warning(501 << 20).unwrap();
        for part in ["uses 501 MiB; only 500 MiB more", "--data-dir", "log.retention.bytes", "--max-memory"] {
            assert!(warning.contains(part), "{warning}");
        }
        assert_eq!(monitor.warning(600 << 20), None);
    }
}
