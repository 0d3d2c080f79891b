//! A broker's fetch sessions and their eviction policy (`FetchSessionCache`,
//! `FetchSessionCacheShard`).

use klamm_common::{Blocker, Rejection, Removed, Rng};
use klamm_sorted::SortedSet;
use klamm_wire::ErrorCode;
use rustc_hash::FxHashMap;

use super::{FetchSession, INITIAL_EPOCH, next_epoch};

/// The number of cache shards. New sessions are assigned round-robin, and each shard has an equal
/// share of the slots.
const SHARDS: usize = 8;

impl FetchSession {
    const fn evictable_key(&self, id: i32) -> EvictableKey {
        (self.shard, self.privileged, self.cached_size, id)
    }
}

/// A newly created session.
#[derive(Debug, Clone)]
pub(crate) struct Created {
    pub(crate) id: i32,
    /// The session that was evicted to make room, if any, with the reason.
    pub(crate) evicted: Option<(FetchSession, String)>,
}

/// A session's shard, followed by its eviction priority: consumers are evicted before followers,
/// and small sessions before large ones (`EvictableKey`).
type EvictableKey = (usize, bool, usize, i32);

/// All fetch sessions of a broker.
#[derive(Debug, Clone)]
pub(crate) struct FetchSessionCache {
    sessions: FxHashMap<i32, FetchSession>,
    evictable_by_all: SortedSet<EvictableKey>,
    evictable_by_privileged: SortedSet<EvictableKey>,
    /// The number of sessions in each shard.
    shard_sizes: [usize; SHARDS],
    /// `max.incremental.fetch.session.cache.slots`
    max_entries: usize,
    /// The shard for the next session.
    next_shard: usize,
    eviction_ms: i64,
}

impl FetchSessionCache {
    /// Returns all sessions, in no particular order.
    pub(crate) fn iter(&self) -> impl Iterator<Item = &FetchSession> {
        self.sessions.values()
    }

    /// Creates a cache for `max_entries` sessions (`max.incremental.fetch.session.cache.slots`),
    /// which may be evicted after `eviction_ms` of inactivity. The capacity is rounded down to a
    /// multiple of the shard count, so fewer than eight slots allow no sessions.
    pub(crate) fn new(max_entries: usize, eviction_ms: i64) -> Self {
        Self {
            sessions: FxHashMap::default(),
            evictable_by_all: SortedSet::new(),
            evictable_by_privileged: SortedSet::new(),
            shard_sizes: [0; SHARDS],
            max_entries,
            next_shard: 0,
            eviction_ms,
        }
    }

    pub(crate) fn len(&self) -> usize {
        self.sessions.len()
    }

    pub(crate) fn get(&self, id: i32) -> Option<&FetchSession> {
        self.sessions.get(&id)
    }

    pub(crate) fn get_mut(&mut self, id: i32) -> Option<&mut FetchSession> {
        self.sessions.get_mut(&id)
    }

    /// Returns the wall-clock time of a session's most recent fetch, in milliseconds.
    pub(crate) fn last_fetch_ms(&self, id: i32) -> Option<i64> {
        self.sessions.get(&id).map(|session| session.last_fetch_ms)
    }

    /// Checks that an incremental fetch can continue the session, and returns the session.
    pub(crate) fn check(
        &mut self,
        id: i32,
        epoch: i32,
        uses_topic_ids: bool,
    ) -> Result<&mut FetchSession, Rejection> {
        let session = self.sessions.get_mut(&id).ok_or_else(|| session_not_found(id))?;
        if session.epoch != epoch {
            let reason =
                format!("the request has epoch {epoch}, and fetch session {id} expects {}", session.epoch);
            return Err(Rejection::new(ErrorCode::InvalidFetchSessionEpoch, reason));
        }
        if session.uses_topic_ids != uses_topic_ids {
            let (used, expected) = if uses_topic_ids { ("ids", "names") } else { ("names", "ids") };
            let reason = format!(
                "the request has topic {used}, and fetch session {id} was created with topic {expected}"
            );
            return Err(Rejection::new(ErrorCode::FetchSessionTopicIdError, reason));
        }
        Ok(session)
    }

    /// Returns the rejection for a delayed fetch whose session has ended or advanced to a newer
    /// fetch.
    #[cold]
    pub(crate) fn superseded(&self, id: i32) -> Rejection {
        let code = ErrorCode::InvalidFetchSessionEpoch;
        if self.sessions.contains_key(&id) {
            return Rejection::new(
                code,
                format!("fetch session {id} received a newer request while this one was waiting"),
            );
        }
        session_not_found(id).with_code(code)
    }

    /// Creates an empty session for `size` partitions, evicting another if needed. Returns `None`
    /// if the next shard is full and none of its sessions can be evicted.
    pub(crate) fn create(
        &mut self,
        rng: &mut Rng,
        now_ms: i64,
        wall_ms: i64,
        privileged: bool,
        size: usize,
        uses_topic_ids: bool,
    ) -> Option<Created> {
        let shard = self.next_shard;
        self.next_shard = (shard + 1) % SHARDS;
        let mut evicted = None;
        if self.shard_sizes[shard] >= self.max_entries / SHARDS {
            let (id, cause) = self.evictable(shard, privileged, size, now_ms)?;
            let reason = format!(
                "a new session needed its slot, max.incremental.fetch.session.cache.slots is {}, and {cause}",
                self.max_entries
            );
            evicted = self.remove(id).map(|session| (session, reason));
        }
        let id = loop {
            let id = rng.below(i32::MAX as u64 - 1) as i32 + 1;
            if !self.sessions.contains_key(&id) {
                break id;
            }
        };
        let session = FetchSession {
            id,
            shard,
            privileged,
            uses_topic_ids,
            epoch: next_epoch(INITIAL_EPOCH),
            parked: None,
            isolation: None,
            last_fetch_ms: wall_ms,
            fetches: 0,
            partitions: Vec::with_capacity(size),
            free: Vec::new(),
            index: FxHashMap::default(),
            queue: Vec::new(),
            next_order: 0,
            created_ms: now_ms,
            last_used_ms: now_ms,
            cached_size: size,
            eviction_entry: None,
        };
        self.sessions.insert(id, session);
        self.shard_sizes[shard] += 1;
        self.touch(id, now_ms);
        Some(Created { id, evicted })
    }

    /// Returns the session that a new one may evict: a stale one, or a lower-priority one that is
    /// old enough. Also returns a clause that states which.
    fn evictable(&self, shard: usize, privileged: bool, size: usize, now_ms: i64) -> Option<(i32, String)> {
        // Search for the least recently used session only when the shard is full, so that fetches
        // need not maintain an order.
        let in_shard = self.sessions.iter().filter(|(_, session)| session.shard == shard);
        let (used, id) = in_shard.map(|(id, session)| (session.last_used_ms, *id)).min()?;
        if now_ms - used > self.eviction_ms {
            return Some((id, format!("this one was unused for {} ms", now_ms - used)));
        }
        let candidates = if privileged { &self.evictable_by_privileged } else { &self.evictable_by_all };
        let least = *candidates.range((shard, false, 0, 0)..(shard + 1, false, 0, 0)).next()?;
        if (shard, privileged, size, 0) < least {
            return None;
        }
        let (_, is_follower, own_size, id) = least;
        let cause = match privileged && !is_follower {
            true => "a follower's session has priority over a consumer's".to_owned(),
            false => format!("the new session has {size} partitions, and this one had {own_size}"),
        };
        Some((id, cause))
    }

    /// Updates a session's last-used time and cached size.
    pub(crate) fn touch(&mut self, id: i32, now_ms: i64) {
        let Some(session) = self.sessions.get_mut(&id) else { return };
        session.last_used_ms = now_ms;
        let old = session.evictable_key(id);
        session.cached_size = session.cached_size.max(session.len());
        if !session.index.is_empty() {
            session.cached_size = session.len();
        }
        let key = session.evictable_key(id);
        let is_old_enough = now_ms - session.created_ms > self.eviction_ms;
        if session.eviction_entry.replace((session.cached_size, is_old_enough))
            == Some((session.cached_size, is_old_enough))
        {
            return;
        }
        self.evictable_by_all.remove(&old);
        self.evictable_by_privileged.remove(&old);
        if !session.privileged || is_old_enough {
            self.evictable_by_privileged.insert(key);
        }
        if is_old_enough {
            self.evictable_by_all.insert(key);
        }
    }

    pub(crate) fn remove(&mut self, id: i32) -> Option<FetchSession> {
        let session = self.sessions.remove(&id)?;
        self.shard_sizes[session.shard] -= 1;
        let key = session.evictable_key(id);
        self.evictable_by_all.remove(&key);
        self.evictable_by_privileged.remove(&key);
        Some(session)
    }
}

#[cold]
fn session_not_found(id: i32) -> Rejection {
    Rejection::new(ErrorCode::FetchSessionIdNotFound, format!("the broker has no fetch session {id}"))
        .blocked_by(Blocker::Removal(Removed::FetchSession(id)))
}
