//! Subscribes to a live cluster's trace.

use std::sync::Arc;

use klamm_common::TraceEvent;
use tokio::sync::broadcast::{self, error};

use crate::runtime::block_on;

/// A stream of a cluster's trace events, starting when it was created. Dropping it ends the
/// subscription.
#[derive(Debug)]
pub struct TraceStream {
    events: broadcast::Receiver<Arc<TraceEvent>>,
    missed: u64,
}

impl TraceStream {
    pub(crate) const fn new(events: broadcast::Receiver<Arc<TraceEvent>>) -> Self {
        Self { events, missed: 0 }
    }

    /// Waits for the next event. Returns `None` once the cluster has stopped.
    pub async fn recv(&mut self) -> Option<Arc<TraceEvent>> {
        loop {
            match self.events.recv().await {
                Ok(event) => return Some(event),
                Err(error::RecvError::Lagged(count)) => self.missed += count,
                Err(error::RecvError::Closed) => return None,
            }
        }
    }

    /// Returns the next event if one is available, without waiting.
    pub fn try_next(&mut self) -> Option<Arc<TraceEvent>> {
        loop {
            match self.events.try_recv() {
                Ok(event) => return Some(event),
                Err(error::TryRecvError::Lagged(count)) => self.missed += count,
                Err(error::TryRecvError::Empty | error::TryRecvError::Closed) => return None,
            }
        }
    }

    /// Returns the number of events that were dropped because they were not read in time. The
    /// stream buffers the latest 65,536.
    pub const fn missed(&self) -> u64 {
        self.missed
    }
}

/// Blocks until each event arrives, and ends when the cluster stops.
impl Iterator for TraceStream {
    type Item = Arc<TraceEvent>;

    fn next(&mut self) -> Option<Arc<TraceEvent>> {
        block_on(self.recv())
    }
}
