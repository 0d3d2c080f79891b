//! A follower's state for each leader: the partitions that it fetches, and their fetch session
//! (`AbstractFetcherManager`, `FetchSessionHandler`).

use klamm_common::{LegacyBehavior, LegacyBehaviors, NodeId, Timestamp, TopicIdPartition};
use klamm_sorted::{SortedMap, SortedSet};
use klamm_wire::{ErrorCode, FetchResponse};
use rustc_hash::FxHashMap;

use super::fetch_session::{FINAL_EPOCH, INITIAL_EPOCH, INVALID_SESSION_ID, next_epoch};
use super::partition::Slot;

/// The fetch state of one followed partition.
#[derive(Debug, Clone)]
pub(super) struct PartitionFetchState {
    pub(super) key: TopicIdPartition,
    pub(super) leader_epoch: i32,
    /// Whether the partition is in the leader's session.
    pub(super) in_session: bool,
    /// The end of the delay after an error from the leader.
    pub(super) delayed_until: Option<Timestamp>,
    /// The fetch offset and leader epoch of the in-flight or most recent fetch.
    pub(super) requested_position: Option<(i64, i32)>,
    /// Whether a ListOffsets request is in flight after `OFFSET_OUT_OF_RANGE`.
    pub(super) resetting: bool,
    /// Whether the leader found no diverging epoch, or the single truncation that
    /// [`LegacyBehavior::Kip101Only`] allows has been done.
    pub(super) reconciled: bool,
    /// Whether the partition is excluded from fetches because the follower replication quota is
    /// exceeded.
    pub(super) throttled: bool,
    /// The lag behind the leader's high watermark, as of the last response.
    pub(super) lag: Option<i64>,
}

impl PartitionFetchState {
    /// Whether a fetch includes the last fetched epoch, which lets the leader detect divergence.
    pub(super) const fn sends_last_fetched_epoch(&self, legacy: LegacyBehaviors) -> bool {
        let once = legacy.on(LegacyBehavior::Kip101Only) || legacy.on(LegacyBehavior::NoFetchFencing);
        !(legacy.on(LegacyBehavior::TruncateToHw) || once && self.reconciled)
    }
}

/// The fetcher for one leader.
#[derive(Debug, Clone, Default)]
pub(super) struct ReplicaFetcher {
    pub(super) session_id: i32,
    pub(super) session_epoch: i32,
    pub(super) partitions: SortedMap<Slot, PartitionFetchState>,
    /// Partitions that the next fetch must include.
    pub(super) to_send: SortedSet<Slot>,
    /// Partitions to remove from the leader's session.
    pub(super) to_forget: SortedSet<TopicIdPartition>,
    pub(super) in_flight: bool,
    /// Whether any partition is throttled.
    pub(super) has_throttled: bool,
    /// The end of the backoff after the leader was unreachable.
    pub(super) backoff_until: Option<Timestamp>,
}

impl ReplicaFetcher {
    pub(super) fn restart_session(&mut self, session_id: i32) {
        self.session_id = session_id;
        self.session_epoch = INITIAL_EPOCH;
        self.to_forget.clear();
        for (slot, fetch_state) in &mut self.partitions {
            fetch_state.in_session = false;
            if fetch_state.delayed_until.is_none() && !fetch_state.resetting && !fetch_state.throttled {
                self.to_send.insert(*slot);
            }
        }
    }

    /// Includes a previously throttled partition in fetches again.
    pub(super) fn unthrottle(&mut self, slot: Slot) {
        if let Some(fetch_state) = self.partitions.get_mut(&slot)
            && fetch_state.delayed_until.is_none()
            && !fetch_state.resetting
        {
            fetch_state.in_session |= self.to_forget.remove(&fetch_state.key);
            self.to_send.insert(slot);
        }
    }

    /// Excludes a partition from subsequent fetches.
    pub(super) fn drop_from_session(&mut self, slot: Slot) {
        self.to_send.remove(&slot);
        if let Some(fetch_state) = self.partitions.get_mut(&slot)
            && std::mem::take(&mut fetch_state.in_session)
        {
            self.to_forget.insert(fetch_state.key);
        }
    }

    pub(super) fn remove(&mut self, slot: Slot) {
        self.drop_from_session(slot);
        self.partitions.remove(&slot);
    }

    pub(super) fn delay(&mut self, slot: Slot, until: Timestamp) {
        self.drop_from_session(slot);
        if let Some(fetch_state) = self.partitions.get_mut(&slot) {
            fetch_state.delayed_until = Some(until);
        }
    }

    /// Updates the session state from a response (`FetchSessionHandler.handleResponse`). Returns
    /// `false` if the response has a top-level error.
    pub(super) fn update_session(&mut self, response: &FetchResponse) -> bool {
        if response.error_code != ErrorCode::None {
            let id = match response.error_code {
                ErrorCode::FetchSessionIdNotFound => INVALID_SESSION_ID,
                _ => self.session_id,
            };
            self.restart_session(id);
            return false;
        }
        if self.session_epoch == INITIAL_EPOCH {
            self.session_id = response.session_id;
            if response.session_id == INVALID_SESSION_ID {
                // The leader has no room for a session, so the next fetch is also a full fetch.
                self.restart_session(INVALID_SESSION_ID);
            } else {
                self.session_epoch = next_epoch(INITIAL_EPOCH);
            }
        } else {
            self.session_epoch = next_epoch(self.session_epoch);
        }
        true
    }

    pub(super) fn next_delay(&self) -> Option<Timestamp> {
        self.partitions.values().filter_map(|fetch_state| fetch_state.delayed_until).min()
    }
}

/// All replica fetchers of a broker (`ReplicaFetcherManager`).
#[derive(Debug, Clone, Default)]
pub(crate) struct ReplicaFetcherManager {
    pub(super) by_leader: SortedMap<NodeId, ReplicaFetcher>,
    pub(super) leaders: FxHashMap<Slot, NodeId>,
    /// Fetchers that may have a request to send.
    pub(super) ready: SortedSet<NodeId>,
}

impl ReplicaFetcherManager {
    /// Starts fetching a partition from `leader` in `leader_epoch`.
    pub(crate) fn add_partition(
        &mut self,
        slot: Slot,
        key: TopicIdPartition,
        leader: NodeId,
        leader_epoch: i32,
    ) {
        if let Some(old) = self.leaders.insert(slot, leader).filter(|old| *old != leader) {
            self.remove_from_fetcher(old, slot);
        }
        let fetcher = self.by_leader.entry(leader).or_default();
        // A partition whose removal has not been sent is still in the leader's session.
        let in_session = fetcher.to_forget.remove(&key)
            || fetcher.partitions.get(&slot).is_some_and(|before| before.in_session);
        let fetch_state = PartitionFetchState {
            key,
            leader_epoch,
            in_session,
            delayed_until: None,
            requested_position: None,
            resetting: false,
            reconciled: false,
            throttled: false,
            lag: None,
        };
        fetcher.partitions.insert(slot, fetch_state);
        fetcher.to_send.insert(slot);
        self.ready.insert(leader);
    }

    /// Includes a partition in the next fetch, because its log end offset has changed.
    pub(crate) fn resend(&mut self, slot: Slot) {
        if let Some(leader) = self.leaders.get(&slot)
            && let Some(fetcher) = self.by_leader.get_mut(leader)
            && fetcher.partitions.get(&slot).is_some_and(|state| state.in_session)
        {
            fetcher.to_send.insert(slot);
        }
    }

    /// Stops fetching a partition.
    pub(crate) fn remove(&mut self, slot: Slot) {
        if let Some(leader) = self.leaders.remove(&slot) {
            self.remove_from_fetcher(leader, slot);
        }
    }

    pub(super) fn remove_from_fetcher(&mut self, leader: NodeId, slot: Slot) {
        if let Some(fetcher) = self.by_leader.get_mut(&leader) {
            fetcher.remove(slot);
            self.ready.insert(leader);
        }
    }

    /// Whether an empty response from this leader would be followed by an identical fetch.
    pub(crate) fn is_idle(&self, leader: NodeId) -> bool {
        !self.ready.contains(&leader)
            && self.by_leader.get(&leader).is_some_and(|fetcher| {
                fetcher.in_flight
                    && !fetcher.has_throttled
                    && fetcher.backoff_until.is_none()
                    && fetcher.to_send.is_empty()
                    && fetcher.to_forget.is_empty()
                    && fetcher.session_epoch != INITIAL_EPOCH
                    && fetcher.session_epoch != FINAL_EPOCH
                    && fetcher.partitions.values().any(|fetch_state| fetch_state.in_session)
            })
    }

    /// Returns the largest lag of any follower replica, in committed records, as of its leader's
    /// last response (`MaxLag`).
    pub(crate) fn max_lag(&self) -> i64 {
        let followed = self.by_leader.values().flat_map(|fetcher| fetcher.partitions.values());
        followed.filter_map(|fetch_state| fetch_state.lag).max().unwrap_or(0).max(0)
    }

    /// Whether the partition is assigned to a fetcher.
    pub(crate) fn is_following(&self, slot: Slot) -> bool {
        self.leaders.contains_key(&slot)
    }
}
