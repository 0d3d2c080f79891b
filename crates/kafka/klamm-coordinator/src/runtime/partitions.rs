//! The partitions of a coordinator's topic that this broker leads.

use klamm_common::{Blocker, Ctx, Rejection};
use klamm_sorted::SortedMap;
use klamm_wire::ErrorCode;

use super::log::{LoadedChunk, StateLog};
use super::topic::StateTopic;
use crate::host::Host;

/// The partitions that this broker leads, by index. `S` is the state built from a partition's
/// records, and `W` is the type of deferred events.
#[derive(Debug, Clone)]
pub(crate) struct CoordinatorRuntime<S, W> {
    topic: &'static StateTopic,
    owned: SortedMap<i32, OwnedPartition<S, W>>,
    /// The topic's partition count, or the configured count until the topic exists.
    count: i32,
}

/// A partition that this broker leads.
#[derive(Debug, Clone)]
pub(crate) struct OwnedPartition<S, W> {
    pub(crate) log: StateLog<W>,
    /// The state built by replaying the log.
    pub(crate) state: S,
}

/// The progress of loading a partition.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum LoadProgress {
    /// There is more to read. A timer continues the load, so that other work can run between
    /// chunks.
    Partial,
    /// The log is fully loaded, and the partition serves requests.
    Complete,
    /// The log cannot be read, so this broker cannot be its coordinator.
    Unreadable,
}

/// A partition whose requests this broker cannot serve.
#[derive(Debug, Clone, Copy)]
pub(crate) struct NotServing {
    topic: &'static StateTopic,
    partition: i32,
    /// Whether this broker leads the partition, and is still loading it.
    is_loading: bool,
}

impl NotServing {
    /// Returns `COORDINATOR_LOAD_IN_PROGRESS` or `NOT_COORDINATOR` for a request about something
    /// that the partition stores, such as the `group` with this id.
    #[cold]
    pub(crate) fn rejection(self, kind: &str, id: &str) -> Rejection {
        let name = self.topic.partition(self.partition);
        let (code, state) = match self.is_loading {
            true => (ErrorCode::CoordinatorLoadInProgress, "is still loading"),
            false => (ErrorCode::NotCoordinator, "is not the coordinator for"),
        };
        Rejection::new(code, format!("the broker {state} {name}, which stores {kind} {id}"))
            .blocked_by(Blocker::Partition(name))
    }
}

impl<S, W> CoordinatorRuntime<S, W> {
    /// Creates a runtime with no partitions, for a topic that is configured to have `count`.
    pub(crate) const fn new(topic: &'static StateTopic, count: i32) -> Self {
        Self { topic, owned: SortedMap::new(), count }
    }

    /// Returns the topic's partition count.
    pub(crate) const fn count(&self) -> i32 {
        self.count
    }

    /// Updates the partition count from the metadata, if the topic exists.
    pub(crate) fn refresh_partition_count(&mut self, host: &dyn Host) {
        if let Some(topic) = host.topic(self.topic.name) {
            self.count = topic.partitions;
        }
    }

    /// Handles an election or a leader epoch bump. Returns `true` if the partition must be loaded
    /// now.
    ///
    /// A broker that remains the leader keeps its state, because no other broker wrote to the log
    /// in between. A coordinator that reloads in every epoch calls [`Self::on_resignation`] first.
    pub(crate) fn on_election(
        &mut self,
        host: &mut dyn Host,
        ctx: &mut Ctx<'_>,
        partition: i32,
        epoch: i32,
        state: S,
    ) -> bool {
        if let Some(owned) = self.owned.get_mut(&partition) {
            owned.log.update_epoch(epoch);
            return false;
        }
        let log = StateLog::new(host, self.topic, partition, epoch);
        let name = log.name();
        self.owned.insert(partition, OwnedPartition { log, state });
        !host.is_paused_before_loading(ctx, &name)
    }

    /// Continues loading a partition, passing each chunk to `replay` in order. Returns `None` if
    /// there is nothing to load.
    pub(crate) fn load(
        &mut self,
        host: &mut dyn Host,
        ctx: &mut Ctx<'_>,
        partition: i32,
        max_bytes: usize,
        mut replay: impl FnMut(&mut S, LoadedChunk),
    ) -> Option<LoadProgress> {
        let OwnedPartition { log, state } =
            self.owned.get_mut(&partition).filter(|owned| !owned.log.is_serving())?;
        // Read twice, so that a short log (the common case) loads in one call: the second read
        // finds its end.
        for _ in 0..2 {
            match log.read_next_chunk(host, ctx, max_bytes) {
                Ok(Some(chunk)) => replay(state, chunk),
                Ok(None) => return Some(LoadProgress::Complete),
                Err(_) => return Some(LoadProgress::Unreadable),
            }
        }
        host.set_timer((self.topic.load)(partition), ctx.now);
        Some(LoadProgress::Partial)
    }

    /// Removes a partition that this broker no longer leads, cancels its timers, and returns it
    /// with its deferred events.
    pub(crate) fn on_resignation(
        &mut self,
        host: &mut dyn Host,
        partition: i32,
    ) -> Option<OwnedPartition<S, W>> {
        let owned = self.owned.remove(&partition)?;
        for timer in [self.topic.load, self.topic.write_timeout] {
            host.cancel_timer(&timer(partition));
        }
        Some(owned)
    }

    /// Returns a fully loaded partition.
    ///
    /// # Errors
    ///
    /// Returns an error if this broker does not lead the partition, or is still loading it.
    pub(crate) fn serving(&self, partition: i32) -> Result<&OwnedPartition<S, W>, NotServing> {
        match self.owned.get(&partition) {
            Some(owned) if owned.log.is_serving() => Ok(owned),
            owned => Err(NotServing { topic: self.topic, partition, is_loading: owned.is_some() }),
        }
    }

    /// The mutable version of [`Self::serving`].
    pub(crate) fn serving_mut(&mut self, partition: i32) -> Result<&mut OwnedPartition<S, W>, NotServing> {
        let topic = self.topic;
        let owned =
            self.owned.get_mut(&partition).ok_or(NotServing { topic, partition, is_loading: false })?;
        if owned.log.is_serving() {
            Ok(owned)
        } else {
            Err(NotServing { topic, partition, is_loading: true })
        }
    }

    /// Checks that a list of everything that this broker coordinates would be complete.
    ///
    /// # Errors
    ///
    /// Returns `COORDINATOR_LOAD_IN_PROGRESS` while any partition is loading.
    pub(crate) fn require_all_loaded(&self) -> Result<(), Rejection> {
        let Some(loading) = self.iter().find(|owned| !owned.log.is_serving()) else { return Ok(()) };
        let name = loading.log.name();
        let reason = format!("the broker is still loading {name}, so its list would be incomplete");
        Err(Rejection::new(ErrorCode::CoordinatorLoadInProgress, reason).blocked_by(Blocker::Partition(name)))
    }

    /// Returns all partitions that this broker leads in index order, including those still loading.
    pub(crate) fn iter(&self) -> impl Iterator<Item = &OwnedPartition<S, W>> {
        self.owned.values()
    }

    /// Returns the indexes of the partitions that this broker leads, in order.
    pub(crate) fn indexes(&self) -> impl Iterator<Item = i32> {
        self.owned.keys().copied()
    }

    /// Returns all fully loaded partitions in index order.
    pub(crate) fn all_serving(&self) -> impl Iterator<Item = &OwnedPartition<S, W>> {
        self.iter().filter(|owned| owned.log.is_serving())
    }

    /// The mutable version of [`Self::all_serving`].
    pub(crate) fn all_serving_mut(&mut self) -> impl Iterator<Item = &mut OwnedPartition<S, W>> {
        self.owned.values_mut().filter(|owned| owned.log.is_serving())
    }

    /// Whether this broker leads no partition of the topic.
    pub(crate) fn is_empty(&self) -> bool {
        self.owned.is_empty()
    }
}
