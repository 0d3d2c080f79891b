//! Logs the operating system errors of the nodes' file disks.

use std::io;
use std::path::Path;

use klamm_common::NodeId;
use klamm_sorted::SortedMap;
use parking_lot::Mutex;

use crate::os_error::explain;

/// The first error of each kind since each node last started. One cause, such as a full disk, fails
/// many files, so later errors with the same code are not logged.
#[derive(Debug, Default)]
pub(crate) struct DiskErrors(Mutex<SortedMap<NodeId, Vec<LoggedError>>>);

#[derive(Debug)]
struct LoggedError {
    code: Option<i32>,
    message: String,
}

impl DiskErrors {
    /// Logs an error on one of a node's files, unless it repeats an earlier one.
    pub(crate) fn report(&self, node: NodeId, path: &Path, error: &io::Error) {
        let mut nodes = self.0.lock();
        let (logged, code) = (nodes.entry(node).or_default(), error.raw_os_error());
        if logged.iter().all(|earlier| earlier.code != code) {
            let message = format!("{}: {}", path.display(), explain(error));
            tracing::error!("disk error on node {node}: {message}");
            logged.push(LoggedError { code, message });
        }
    }

    /// Returns the message of a node's first error.
    pub(crate) fn first(&self, node: NodeId) -> Option<String> {
        Some(self.0.lock().get(&node)?.first()?.message.clone())
    }

    /// Discards the errors of a node that is about to start.
    pub(crate) fn clear(&self, node: NodeId) {
        self.0.lock().remove(&node);
    }
}
