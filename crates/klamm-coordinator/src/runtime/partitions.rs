//! The partitions of a coordinator's topic that this broker leads.

use klamm_node::Ctx;
use klamm_sorted::SortedMap;
use klamm_wire::ErrorCode;

use super::log::{Piece, StateLog};
use super::topic::StateTopic;
use crate::host::Host;

/// The partitions that this broker leads, by index. `S` is the state built from a partition's
/// records, and `W` is the type of deferred events.
#[derive(Debug, Clone)]
pub(crate) struct Partitions<S, W> {
    topic: &'static StateTopic,
    led: SortedMap<i32, Led<S, W>>,
    /// The topic's partition count, or the configured count until the topic exists.
    count: i32,
}

/// A partition that this broker leads.
#[derive(Debug, Clone)]
pub(crate) struct Led<S, W> {
    pub(crate) log: StateLog<W>,
    /// The state built by replaying the log.
    pub(crate) state: S,
}

/// The progress of loading a partition.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Loaded {
    /// There is more to read. A timer continues the load, so that other work can run between
    /// chunks.
    InPart,
    /// The log is fully loaded, and the partition serves requests.
    Whole,
    /// The log cannot be read, so this broker cannot be its coordinator.
    Unreadable,
}

impl<S, W> Partitions<S, W> {
    /// Creates a runtime with no partitions, for a topic that is configured to have `count`.
    pub(crate) const fn new(topic: &'static StateTopic, count: i32) -> Self {
        Self { topic, led: SortedMap::new(), count }
    }

    /// Returns the topic's partition count.
    pub(crate) const fn count(&self) -> i32 {
        self.count
    }

    /// Updates the partition count from the metadata, if the topic exists.
    pub(crate) fn learn_count(&mut self, host: &dyn Host) {
        if let Some(topic) = host.topic(self.topic.name) {
            self.count = topic.partitions;
        }
    }

    /// Handles an election or a leader epoch bump. Returns `true` if the partition must be loaded
    /// now.
    ///
    /// A broker that remains the leader keeps its state, because no other broker wrote to the log
    /// in between. A coordinator that reloads in every epoch calls [`Self::on_resignation`] first.
    pub(crate) fn elected(
        &mut self,
        host: &mut dyn Host,
        ctx: &mut Ctx<'_>,
        partition: i32,
        epoch: i32,
        state: S,
    ) -> bool {
        if let Some(led) = self.led.get_mut(&partition) {
            led.log.lead_on(epoch);
            return false;
        }
        let log = StateLog::new(host, self.topic, partition, epoch);
        let name = log.name();
        self.led.insert(partition, Led { log, state });
        !host.is_held_before_loading(ctx, &name)
    }

    /// Continues loading a partition, passing each chunk to `replay` in order. Returns `None` if
    /// there is nothing to load.
    pub(crate) fn load(
        &mut self,
        host: &mut dyn Host,
        ctx: &mut Ctx<'_>,
        partition: i32,
        max_bytes: usize,
        mut replay: impl FnMut(&mut S, Piece),
    ) -> Option<Loaded> {
        let Led { log, state } = self.led.get_mut(&partition).filter(|led| !led.log.is_serving())?;
        // Read twice, so that a short log (the common case) loads in one call: the second read
        // finds its end.
        for _ in 0..2 {
            match log.read_on(host, ctx, max_bytes) {
                Ok(Some(piece)) => replay(state, piece),
                Ok(None) => return Some(Loaded::Whole),
                Err(_) => return Some(Loaded::Unreadable),
            }
        }
        host.set_timer((self.topic.load)(partition), ctx.now);
        Some(Loaded::InPart)
    }

    /// Removes a partition that this broker no longer leads, cancels its timers, and returns it
    /// with its deferred events.
    pub(crate) fn resigned(&mut self, host: &mut dyn Host, partition: i32) -> Option<Led<S, W>> {
        let led = self.led.remove(&partition)?;
        for timer in [self.topic.load, self.topic.write_timeout] {
            host.cancel_timer(&timer(partition));
        }
        Some(led)
    }

    /// Returns a fully loaded partition.
    ///
    /// # Errors
    ///
    /// Returns `NOT_COORDINATOR` if this broker does not lead the partition, and
    /// `COORDINATOR_LOAD_IN_PROGRESS` while it is loading.
    pub(crate) fn serving(&self, partition: i32) -> Result<&Led<S, W>, ErrorCode> {
        let led = self.led.get(&partition).ok_or(ErrorCode::NotCoordinator)?;
        if led.log.is_serving() { Ok(led) } else { Err(ErrorCode::CoordinatorLoadInProgress) }
    }

    /// The mutable version of [`Self::serving`].
    pub(crate) fn serving_mut(&mut self, partition: i32) -> Result<&mut Led<S, W>, ErrorCode> {
        let led = self.led.get_mut(&partition).ok_or(ErrorCode::NotCoordinator)?;
        if led.log.is_serving() { Ok(led) } else { Err(ErrorCode::CoordinatorLoadInProgress) }
    }

    /// Returns all partitions that this broker leads in index order, including those still loading.
    pub(crate) fn iter(&self) -> impl Iterator<Item = &Led<S, W>> {
        self.led.values()
    }

    /// Returns the indexes of the partitions that this broker leads, in order.
    pub(crate) fn numbers(&self) -> impl Iterator<Item = i32> {
        self.led.keys().copied()
    }

    /// Returns all fully loaded partitions in index order.
    pub(crate) fn all_serving(&self) -> impl Iterator<Item = &Led<S, W>> {
        self.iter().filter(|led| led.log.is_serving())
    }

    /// The mutable version of [`Self::all_serving`].
    pub(crate) fn all_serving_mut(&mut self) -> impl Iterator<Item = &mut Led<S, W>> {
        self.led.values_mut().filter(|led| led.log.is_serving())
    }

    /// Whether this broker leads no partition of the topic.
    pub(crate) fn is_empty(&self) -> bool {
        self.led.is_empty()
    }
}
