//! Tracks the loaded, written and committed offsets of one partition of a coordinator's topic.

use klamm_common::{Blocker, Ctx, Rejection, Timestamp, TopicPartition, WaitReason};
use klamm_log::{AppendOptions, AppendOrigin};
use klamm_wire::{ErrorCode, RecordBatch};

use super::deferred_queue::DeferredEventQueue;
use super::topic::StateTopic;
use crate::host::{Host, InternalAppend};
use crate::reason::duration;

/// A coordinator's handle to a partition's log. `W` is the type of deferred events.
#[derive(Debug, Clone)]
pub(crate) struct StateLog<W> {
    topic: &'static StateTopic,
    partition: i32,
    /// The leader epoch.
    epoch: i32,
    load_state: LoadState,
    /// The log end offset after this coordinator's last append.
    written: i64,
    /// The last high watermark reported to the coordinator.
    committed: i64,
    pending_events: DeferredEventQueue<W>,
}

/// The load state of a partition.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum LoadState {
    /// The log is being loaded, and the next read starts at this offset.
    Loading(i64),
    /// The log is fully loaded, and the partition serves requests.
    Serving,
}

/// A chunk of a log that is being loaded.
#[derive(Debug)]
pub(crate) struct LoadedChunk {
    /// The batches to replay, in order.
    pub(crate) batches: Vec<RecordBatch>,
    /// The high watermark at the time of the read.
    pub(crate) high_watermark: i64,
}

impl<W> StateLog<W> {
    /// Creates a handle that loads the log from its start offset.
    pub(super) fn new(host: &dyn Host, topic: &'static StateTopic, partition: i32, epoch: i32) -> Self {
        let start = host.log_start(&topic.partition(partition)).unwrap_or(0);
        Self {
            topic,
            partition,
            epoch,
            load_state: LoadState::Loading(start),
            written: start,
            committed: start,
            pending_events: DeferredEventQueue::new(),
        }
    }

    /// Returns the topic and partition.
    pub(crate) fn name(&self) -> TopicPartition {
        self.topic.partition(self.partition)
    }

    /// Returns the leader epoch.
    pub(crate) const fn epoch(&self) -> i32 {
        self.epoch
    }

    /// Updates the leader epoch when this broker remains the leader.
    pub(super) fn update_epoch(&mut self, epoch: i32) {
        self.epoch = self.epoch.max(epoch);
    }

    /// Whether the log is fully loaded.
    pub(crate) fn is_serving(&self) -> bool {
        self.load_state == LoadState::Serving
    }

    /// Returns the last high watermark reported to the coordinator.
    pub(crate) const fn committed(&self) -> i64 {
        self.committed
    }

    /// Reads the next chunk. Returns `None` at the end of the log, after which the partition serves
    /// requests.
    pub(super) fn read_next_chunk(
        &mut self,
        host: &mut dyn Host,
        ctx: &mut Ctx<'_>,
        max_bytes: usize,
    ) -> Result<Option<LoadedChunk>, ErrorCode> {
        let LoadState::Loading(offset) = self.load_state else { return Ok(None) };
        let name = self.name();
        let chunk = host.read(ctx, &name, offset, max_bytes)?;
        let high_watermark = host.high_watermark(&name).unwrap_or(0);
        if !chunk.batches.is_empty() && chunk.next_offset > offset {
            self.load_state = LoadState::Loading(chunk.next_offset);
            return Ok(Some(LoadedChunk { batches: chunk.batches, high_watermark }));
        }
        self.load_state = LoadState::Serving;
        self.written = offset;
        self.committed = high_watermark.min(offset);
        Ok(None)
    }

    /// Appends a batch.
    ///
    /// # Errors
    ///
    /// Returns the log's error. [`coordinator_error`](super::coordinator_error) maps it for
    /// clients.
    pub(crate) fn append(
        &mut self,
        host: &mut dyn Host,
        ctx: &mut Ctx<'_>,
        batch: RecordBatch,
    ) -> Result<InternalAppend, Rejection> {
        self.append_as(host, ctx, batch, AppendOrigin::Coordinator.into())
    }

    /// Like [`Self::append`], for a batch that belongs to a transaction.
    ///
    /// # Errors
    ///
    /// See [`Self::append`].
    pub(crate) fn append_as(
        &mut self,
        host: &mut dyn Host,
        ctx: &mut Ctx<'_>,
        batch: RecordBatch,
        append_as: AppendOptions,
    ) -> Result<InternalAppend, Rejection> {
        let append = host.append(ctx, &self.name(), batch, append_as)?;
        Ok(self.appended(append))
    }

    fn appended(&mut self, append: InternalAppend) -> InternalAppend {
        debug_assert!(self.is_serving(), "append to {} before it was fully loaded", self.name());
        self.written = append.next_offset;
        append
    }

    /// Whether all writes are committed.
    pub(crate) const fn is_committed(&self) -> bool {
        self.committed >= self.written
    }

    /// Defers `event` until all previous writes are committed, or until `deadline`. Call
    /// [`Self::update_write_timer`] to enforce the deadline.
    pub(crate) fn defer(&mut self, deadline: Timestamp, event: W) {
        self.pending_events.push(self.written, deadline, event);
    }

    /// States that the request which is being handled waits for the previous writes, if they are
    /// still not committed.
    pub(crate) fn state_wait(&self, ctx: &mut Ctx<'_>) {
        if !self.is_committed() {
            ctx.wait(WaitReason::Replication { partition: self.name(), offset: self.written });
        }
    }

    /// Advances the high watermark to `offset`. Returns `false` if it did not move.
    pub(crate) fn commit(&mut self, offset: i64) -> bool {
        let has_moved = offset > self.committed;
        self.committed = self.committed.max(offset);
        has_moved
    }

    /// Pops the next deferred event whose writes are committed.
    pub(crate) fn pop_committed(&mut self) -> Option<W> {
        self.pending_events.pop_committed(self.committed)
    }

    /// Pops the next deferred event whose deadline has passed. Its records may still be committed
    /// later.
    pub(crate) fn pop_expired(&mut self, now: Timestamp) -> Option<W> {
        self.pending_events.pop_expired(now)
    }

    /// Returns `REQUEST_TIMED_OUT` for an expired event. `setting` is the name of its timeout.
    #[cold]
    pub(crate) fn timed_out(&self, timeout_ms: impl TryInto<u64>, setting: &str) -> Rejection {
        let (name, timeout) = (self.name(), duration(timeout_ms));
        let reason = format!(
            "a write to {name} was not replicated within {timeout} ({setting}): the high watermark is {}, \
             and the log end offset is {}",
            self.committed, self.written
        );
        Rejection::new(ErrorCode::RequestTimedOut, reason).blocked_by(Blocker::Partition(name))
    }

    /// Returns `NOT_COORDINATOR` for the requests that were waiting when the partition was
    /// unloaded.
    #[cold]
    pub(crate) fn unloaded(&self) -> Rejection {
        let (name, epoch) = (self.name(), self.epoch);
        let reason =
            format!("the broker unloaded {name}, which it led in epoch {epoch}, while the request waited");
        Rejection::new(ErrorCode::NotCoordinator, reason).blocked_by(Blocker::Partition(name))
    }

    /// Pops the next deferred event, committed or not, after a loss of leadership.
    pub(crate) fn pop_abandoned(&mut self) -> Option<W> {
        self.pending_events.pop()
    }

    /// Returns the number of deferred events.
    pub(crate) fn pending_events(&self) -> usize {
        self.pending_events.len()
    }

    /// Sets the write timer to the earliest deadline of the deferred events, or cancels it if there
    /// are none.
    pub(crate) fn update_write_timer(&self, host: &mut dyn Host) {
        let timer = (self.topic.write_timeout)(self.partition);
        match self.pending_events.first_deadline() {
            Some(first) => host.set_timer(timer, first),
            None => host.cancel_timer(&timer),
        }
    }
}
